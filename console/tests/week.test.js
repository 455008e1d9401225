// A company's first week, in Chinese: one command on an empty folder, and then only what people do in their browsers.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate';
import { choosePassword, click, DESK, isChinese, PHONE, signIn } from './newcomer.js';
import { end, isAccessible, sees, standalone } from './world.js';

after(end);

const PASSWORD = '自己选的一个足够长的登录密码';
/** The date in the browsers, which can be a day, and so a year, ahead of this machine's. */
const today = () => new Date().toLocaleDateString('sv', { timeZone: DESK.timezoneId });
const FIRST_DAY = `${today().slice(0, 8)}01`;
const DEPARTMENTS = ['销售部/华北区', '销售部/华南区', '研发部', '财务部'];
/** By their numbers. The first is the administrator and everybody's head, and the next four lead the others. */
const NAMES = { 1: '周岚', 3: '陆远', 4: '方芬', 5: '曾敏', 6: '林一诺', 8: '韩雪', 300: '=1+1<b>&' };
const GROUPS = { 4: '财务', 8: '人事；考勤' };
const idOf = number => String(number).padStart(4, '0');
const nameOf = number => NAMES[number] ?? `员工${number}`;
const STAFF = Array.from({ length: 300 }, (_, at) => {
  const manager = at === 0 ? '' : nameOf(at < 5 ? 1 : 2 + (at % 4));
  return [idOf(at + 1), nameOf(at + 1), DEPARTMENTS[at % 4], manager, '', '', GROUPS[at + 1] ?? ''];
});

/** Waits for a text, and checks the page that shows it. */
async function shows(page, text) {
  await sees(page, text);
  await page.getByRole('status', { name: '正在加载' }).first().waitFor({ state: 'detached' });
  await isChinese(page);
}

const follow = (page, name) => page.getByRole('link', { name }).first().click();

async function downloaded(page, button, within = page) {
  const [file] = await Promise.all([page.waitForEvent('download'), click(within, button)]);
  return unzipSync(readFileSync(await file.path()));
}

/** Adds rows to a sheet of a workbook, as somebody does who fills it in. */
function fillIn(workbook, sheet, rows) {
  const cell = text => `<c t="inlineStr"><is><t>${text.replace(/[&<]/g, it => `&#${it.charCodeAt(0)};`)}</t></is></c>`;
  const xml = rows.map((it, at) => `<row r="${at + 2}">${it.map(cell).join('')}</row>`).join('');
  const path = `xl/worksheets/sheet${sheet}.xml`;
  workbook[path] = strToU8(strFromU8(workbook[path]).replace('</sheetData>', `${xml}</sheetData>`));
}

/** The texts of the first sheet. A cell that names its column may follow empty ones. */
const rowsOf = (page, workbook) =>
  page.evaluate(xml => {
    const columnOf = cell => cell.getAttribute('r')?.charCodeAt(0) - 'A'.charCodeAt(0);
    const put = (texts, cell) => Object.assign(texts, { [columnOf(cell) || texts.length]: cell.textContent });
    const rows = new DOMParser().parseFromString(xml, 'text/xml').querySelectorAll('row');
    return [...rows].map(row => [...row.children].reduce(put, []));
  }, strFromU8(workbook['xl/worksheets/sheet1.xml']));

async function setUp(admin) {
  await admin.getByLabel('姓名').fill(nameOf(1));
  await admin.getByLabel('用户名').fill(idOf(1));
  await choosePassword(admin, PASSWORD, `${PASSWORD}啊`);
  await shows(admin, '两次输入的密码不一致');
  await isAccessible(admin);
  await choosePassword(admin, PASSWORD);

  await shows(admin, '公司叫什么名字');
  await admin.getByLabel('公司名称').fill('远山科技');
  await click(admin, '保存并继续');
  await sees(admin.getByRole('navigation'), '远山科技');
  assert.equal(await admin.getByLabel('时区').inputValue(), 'Asia/Shanghai');
  for (let year = Number(today().slice(0, 4)); year > 2026; year--) await click(admin, '上一年');
  await click(admin, '加入2026年法定节假日和调休');
  await click(admin, '添加假期…');
  await admin.getByLabel('第一天').fill('2027-01-01');
  await admin.getByLabel('最后一天').fill('2027-01-04');
  await shows(admin, '最后一天');
  await click(admin, '添加');
  await click(admin, '保存并继续');
}

async function importPeople(admin) {
  await shows(admin, '导入员工');
  const template = await downloaded(admin, '下载模板');
  const preview = async staff => {
    const workbook = { ...template };
    fillIn(workbook, 1, staff);
    fillIn(workbook, 2, [['01', '研发部', '', nameOf(3)]]);
    const buffer = Buffer.from(zipSync(workbook));
    await admin.getByLabel('Excel工作簿').setInputFiles({ name: '员工名单.xlsx', mimeType: 'application/zip', buffer });
    await click(admin, '预览');
  };
  await click(admin, '导入名单…');
  await preview([...STAFF, STAFF[6], ['', '无号']]);
  await shows(admin, '“员工”第302行：“0007”与第8行重复。');
  await sees(admin, '“员工”第303行：用户名或编号不能为空。');
  await preview([...STAFF, ['0301', '陆远']]);
  await shows(admin, '“员工”第7、11、15行等74行：上级或负责人“陆远”有重名（0003、0301）');
  await preview(STAFF);
  await shows(admin, '新建4个部门');
  await admin.getByRole('row', { name: '0007 员工7 研发部 方芬' }).waitFor();
  await sees(admin, '组织中现有1人');
  await isAccessible(admin);
  await click(admin, '导入');
  await shows(admin, '已导入员工名单');
  await click(admin, '关闭');
  await shows(admin, '组织中现有300人、5个部门');
  await click(admin, '下一步');
}

/** Gives the link of each person, by their user name. */
async function invite(admin) {
  await shows(admin, '邀请299人');
  const rows = (await rowsOf(admin, await downloaded(admin, '邀请299人并下载名单'))).slice(1);
  assert.deepEqual(
    rows.map(it => [it[3], it[0]]),
    STAFF.slice(1).map(it => it.slice(0, 2)),
  );
  assert.equal(new Set(rows.map(it => it[4])).size, 299);
  await shows(admin, '已邀请待激活299人');
  await click(admin, '下一步');
  return new Map(rows.map(it => [it[3], { password: it[4], link: it[5] }]));
}

/** The staff list has the people for the template's roles. This one is chosen once more, by pinyin. */
async function publish(admin, name, role, [pinyin, person]) {
  await shows(admin, '所有人都可以发起');
  await follow(admin, name);
  await shows(admin, person);
  await admin.getByRole('button', { name: new RegExp(`^${role}.+${person}`) }).click();
  await admin.getByRole('combobox', { name: role }).fill(pinyin);
  await admin.getByRole('option', { name: `${person} 财务部` }).click();
  await admin.getByRole('button', { name: '使用这个模板' }).click();
  await shows(admin, '检查没有发现问题');
  await admin.getByLabel('草稿的各部分').getByText('发布').click();
  await shows(admin, '文件没有错误');
  await click(admin, '发布第1版');
  await shows(admin, '第1版已发布');
  await follow(admin, '初始设置');
  await admin.getByRole('listitem').getByRole('link', { name: '流程' }).click();
}

async function fillLeave(page) {
  await page.getByLabel('类型').selectOption('年假');
  await page.getByLabel('请假时间 开始', { exact: true }).fill('2026-12-31');
  await page.getByLabel('请假时间 结束', { exact: true }).fill('2027-01-05');
  await shows(page, '共2天');
  await page.getByLabel('事由').fill('回家探亲');
}

async function fillExpense(page) {
  await page.getByLabel('事由').fill('拜访客户的车费');
  await page.getByLabel('报销金额').fill('860.5');
  await page.getByLabel('发票').setInputFiles({ name: '车票', mimeType: 'text/plain', buffer: Buffer.from('车票') });
  await page.getByRole('link', { name: '车票' }).waitFor();
}

async function start(page, name, fill) {
  await follow(page, '发起流程');
  await shows(page, name);
  await follow(page, name);
  await fill(page);
  await shows(page, nameOf(3));
  await click(page, '提交');
  await page.waitForURL(/instances/);
  await shows(page, '操作记录');
  await follow(page, '返回列表');
  await shows(page, '进行中');
}

/** Opens a request from the list of what there is to do, and approves it. */
async function approve(page, title) {
  await shows(page, title);
  await sees(page.getByRole('main'), nameOf(6));
  await follow(page, title);
  await shows(page, '等你处理');
  await page.getByRole('button', { name: /^同意/ }).click();
  await shows(page, '都处理完了');
}

async function handOver(admin) {
  await follow(admin, '组织');
  await shows(admin, nameOf(3));
  await admin.getByRole('link', { name: nameOf(3), exact: true }).click();
  await click(admin, '办理离职…');
  await shows(admin, '拜访客户的车费');
  await admin.getByRole('combobox', { name: '接手人' }).fill('zengm');
  await admin.getByRole('option', { name: nameOf(5) }).click();
  await click(admin, '确认交接');
  await shows(admin, `已交接给${nameOf(5)}`);
}

/** The requests of a process in this month, each as an object by the headings of its sheet. */
async function exported(admin, process) {
  await click(admin, '导出数据…');
  const dialog = admin.getByRole('dialog');
  await dialog.getByLabel('流程').selectOption(process);
  // The week may have begun before the midnight at which a month ends.
  await dialog.getByLabel('开始日期').fill(FIRST_DAY);
  await shows(admin, '导出申请数据');
  const [headings, ...rows] = await rowsOf(admin, await downloaded(admin, '导出', dialog));
  assert.doesNotMatch([headings, ...rows].join(), /[a-z]{2}/);
  return rows.map(row => Object.fromEntries(headings.map((it, at) => [it, row[at]])));
}

const has = (row, wanted) => assert.deepEqual(row, { ...row, ...wanted });

test('from an empty server to the export of the month', async t => {
  const server = await standalone();
  const link = new URL(/http\S+#key=\S+/.exec(server.child.printed)[0]);
  const admin = await server.open(t, link.pathname + link.hash, DESK);
  await setUp(admin);
  await importPeople(admin);
  const invited = await invite(admin);
  await publish(admin, '请假申请', '人事', ['hanxue', nameOf(8)]);
  await publish(admin, '费用报销', '财务', ['fangf', nameOf(4)]);

  const arrive = async (number, hasLink = true) => {
    const { link, password } = invited.get(idOf(number));
    const page = await server.open(t, hasLink ? link : '/', PHONE);
    if (!hasLink) await shows(page, '登录').then(() => signIn(page, idOf(number), password));
    await shows(page, '再输入一次');
    await choosePassword(page, PASSWORD);
    await shows(page, '密码已修改');
    await click(page, '继续');
    return page;
  };
  const clerk = await arrive(6, false);
  await start(clerk, '请假申请', fillLeave);
  await approve(await arrive(3), '请假申请');
  await start(clerk, '费用报销', fillExpense);
  await handOver(admin);
  await approve(await arrive(5), '拜访客户的车费');
  await approve(await arrive(4), '拜访客户的车费');
  await clerk.getByText('进行中', { exact: true }).filter({ visible: true }).first().waitFor({ state: 'detached' });
  await shows(clerk, '已通过');

  await follow(admin, '报表');
  await shows(admin, '平均用时');
  const [leaves, claims] = [await exported(admin, '请假申请'), await exported(admin, '费用报销')];
  assert.deepEqual([leaves.length, claims.length], [1, 1]);
  const own = { 状态: '已通过', 发起人: nameOf(6), 发起人部门: '华南区' };
  assert.match(`${leaves[0].单号} ${claims[0].单号}`, /^QJ-\d{6}-0001 BX-\d{6}-0001$/);
  has(leaves[0], { ...own, 类型: '年假', '请假时间（天数）': '2', 事由: '回家探亲', 审批人: nameOf(3) });
  has(claims[0], { ...own, 事由: '拜访客户的车费', 报销金额: '860.5', 发票: '车票', 审批人: '曾敏、方芬' });

  // The week is over. What the guide has stored is read as a program would.
  server.headers = { authorization: `Bearer ${readFileSync(join(server.data, 'root.token'), 'utf8').trim()}` };
  const { calendar } = await server.get('/v1/directory?page_size=1');
  assert.deepEqual(calendar.holidays.slice(-3), ['2026-10-07', '2027-01-01', '2027-01-04']);
  assert.deepEqual([calendar.time_zone, calendar.workdays.at(-1)], ['Asia/Shanghai', '2026-10-10']);
  assert.equal((await server.get('/v1/directory/departments/01')).department.leader, idOf(5));
});
