// From an empty folder to the first request, in Chinese, with no terminal after the first command.

import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate';
import { end, isAccessible, sees, standalone } from './world.js';

const CHINESE = { language: 'zh-CN', timezoneId: 'Asia/Shanghai' };
const PHONE = { ...CHINESE, width: 390, height: 780 };
const [OF_ADMIN, OWN, LATER] = ['管理员自己选的 long 密码', 'a password of her own', 'and a later one of hers'];
const DEPARTMENTS = ['销售部/华北区', '销售部/华南区', '研发部', '财务部'];
const idOf = number => String(number).padStart(4, '0');
const nameOf = number => (number === 300 ? '=1+1<b>&' : `员工${number}`);
const STAFF = Array.from({ length: 300 }, (_, at) => {
  const manager = at === 0 ? '' : nameOf(at < 5 ? 1 : 2 + (at % 4));
  return [idOf(at + 1), nameOf(at + 1), DEPARTMENTS[at % 4], manager];
});

let server, link, invitations;
before(async () => (server = await standalone()));
after(end);

const click = (within, name) => within.getByRole('button', { name, exact: true }).click();
const status = async (authorization, path, method = 'GET', body = undefined) => {
  const headers = { authorization, 'content-type': 'application/json' };
  return (await fetch(server.url + path, { method, headers, body: JSON.stringify(body) })).status;
};
const firstOf = user => invitations.find(it => it[3] === user)[4];
const basic = (name, password) => `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`;
const signsIn = async (name, password) => (await status(basic(name, password), '/v1/sessions', 'POST', {})) === 200;

async function downloaded(page, button) {
  const [file] = await Promise.all([page.waitForEvent('download'), click(page, button)]);
  return unzipSync(readFileSync(await file.path()));
}

/** Adds rows to a sheet of a workbook, as somebody does who fills it in. */
function fillIn(workbook, sheet, rows) {
  const cell = text => `<c t="inlineStr"><is><t>${text.replace(/[&<]/g, it => `&#${it.charCodeAt(0)};`)}</t></is></c>`;
  const xml = rows.map((it, at) => `<row r="${at + 2}">${it.map(cell).join('')}</row>`).join('');
  const path = `xl/worksheets/sheet${sheet}.xml`;
  workbook[path] = strToU8(strFromU8(workbook[path]).replace('</sheetData>', `${xml}</sheetData>`));
}

const rowsOf = (page, workbook) =>
  page.evaluate(xml => {
    const rows = new DOMParser().parseFromString(xml, 'text/xml').querySelectorAll('row');
    return [...rows].map(row => [...row.children].map(it => it.textContent));
  }, strFromU8(workbook['xl/worksheets/sheet1.xml']));

async function choosePassword(page, password, again = password) {
  await page.getByLabel('新密码').fill(password);
  await page.getByLabel('再输入一次').fill(again);
  await page.keyboard.press('Enter');
}

async function signIn(page, name, password) {
  await page.getByLabel('用户名').fill(name);
  await page.getByLabel('密码').fill(password);
  await click(page, '登录');
}

/** Checks a page, and that it has no English beside the names of products and formats. */
async function isFine(page) {
  const text = await page.locator('body').innerText();
  assert.deepEqual(text.replace(/Quorate|Excel|xlsx/g, '').match(/[a-z]{4,}/gi), null);
  await isAccessible(page);
}

test('the link makes an administrator, whom the guide leads to the templates', async t => {
  link = new URL(/http\S+#key=\S+/.exec(server.child.printed)[0]);
  const key = `Bearer ${link.hash.slice('#key='.length)}`;
  assert.equal(statSync(join(server.data, 'root.token')).mode & 0o77, 0);
  assert.equal(await status(key, '/v1/users/eve', 'PUT', { password: OWN }), 403);
  const page = await server.open(t, link.pathname + link.hash, CHINESE);
  await page.getByLabel('姓名').fill('员工1');
  await page.getByLabel('用户名').fill('0001');
  await choosePassword(page, OF_ADMIN, OWN);
  await sees(page, '两次输入的密码不一致');
  await isFine(page);
  await choosePassword(page, OF_ADMIN);

  await page.getByLabel('公司名称').fill('远山科技');
  assert.equal(await status(key, '/v1/first-administrator', 'POST', { person_id: 'eve', password: OWN }), 401);
  await click(page, '保存并继续');
  await sees(page.getByRole('navigation'), '远山科技');
  assert.equal(await page.getByLabel('时区').inputValue(), 'Asia/Shanghai');
  for (let year = new Date().getFullYear(); year > 2026; year--) await click(page, '上一年');
  await click(page, '加入2026年法定节假日和调休');
  await click(page, '添加假期…');
  await page.getByLabel('第一天').fill('2027-01-01');
  await page.getByLabel('最后一天').fill('2027-01-04');
  await click(page, '添加');
  await click(page, '保存并继续');

  const workbook = await downloaded(page, '下载模板');
  fillIn(workbook, 1, STAFF);
  fillIn(workbook, 2, [['01', '研发部', '', '员工3']]);
  await click(page, '导入名单…');
  const file = { name: '员工名单.xlsx', mimeType: 'application/octet-stream', buffer: Buffer.from(zipSync(workbook)) };
  await page.getByLabel('Excel工作簿').setInputFiles(file);
  await click(page, '预览');
  await sees(page, '新建4个部门');
  await page.getByRole('row', { name: '0007 员工7 研发部 员工4' }).waitFor();
  await sees(page, '组织中现有1人');
  await isFine(page);
  await click(page, '导入');
  await click(page, '关闭');
  await sees(page, '组织中现有300人、5个部门');
  await click(page, '下一步');

  invitations = (await rowsOf(page, await downloaded(page, '邀请299人并下载名单'))).slice(1);
  assert.deepEqual(
    invitations.map(it => [it[3], it[0]]),
    STAFF.slice(1).map(it => it.slice(0, 2)),
  );
  assert.equal(new Set(invitations.map(it => it[4])).size, 299);
  await sees(page, '已邀请待激活299人');
  await click(page, '下一步');
  await sees(page, '所有人都可以发起');
  await isFine(page);
  await page.getByRole('link', { name: '请假申请' }).click();
  await page.waitForURL('**/designer?template=leave');

  server.headers = { authorization: `Bearer ${readFileSync(join(server.data, 'root.token'), 'utf8').trim()}` };
  const { calendar } = await server.get('/v1/directory?page_size=1');
  assert.deepEqual(calendar.holidays.slice(-3), ['2026-10-07', '2027-01-01', '2027-01-04']);
  assert.deepEqual([calendar.time_zone, calendar.workdays.at(-1)], ['Asia/Shanghai', '2026-10-10']);
  assert.equal((await server.get('/v1/directory/departments/01')).department.leader, '0003');
  const secrets = [link.hash.slice('#key='.length), invitations[0][4], OF_ADMIN];
  const kept = JSON.stringify(await server.get('/v1/audit')) + readFileSync(join(server.data, 'quorate.log'));
  assert(kept.includes('CreateFirstAdministrator') && !secrets.some(it => kept.includes(it)));
});

test('a second start has the same data, and the link is dead', async t => {
  await server.kill();
  await server.start();
  assert.doesNotMatch(server.child.printed, /#key=/);
  assert.equal((await server.get('/v1/company')).name, '远山科技');
  const page = await server.open(t, link.pathname + link.hash, PHONE);
  await sees(page, '链接已失效');
});

// A name has only ten attempts at its password in a minute, so each test has its own person.
test('a first password allows nothing but to choose one’s own', async () => {
  const first = firstOf('0006');
  const headers = { authorization: basic('0006', first), 'content-type': 'application/json' };
  const { secret } = await (await fetch(`${server.url}/v1/sessions`, { method: 'POST', headers, body: '{}' })).json();
  const withFirst = (...call) => status(`Bearer ${secret}`, ...call);
  const choose = (user, password) => withFirst(`/v1/users/${user}`, 'PUT', { password, old_password: first });
  assert.equal(await withFirst('/v1/directory'), 403);
  assert.deepEqual(
    [await choose('0005', OWN), await choose('0006', first), await choose('0006', OWN)],
    [403, 400, 200],
  );
  assert.deepEqual([await withFirst('/v1/me'), await signsIn('0006', first)], [401, false]);
});

test('a person replaces their first password, starts what names them, and changes the password again', async t => {
  const process = (key, more) => `<process id="${key}" isExecutable="true" ${more}>
    <startEvent id="${key}-a"/><userTask id="${key}-b" quorate:assignee="0001"/>
    <sequenceFlow id="${key}-c" sourceRef="${key}-a" targetRef="${key}-b"/></process>`;
  await server.deploy(`<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="test">
    ${process('open', 'name="领用申请"')}${process('closed', 'name="调薪" quorate:candidateStarterUsers="0002"')}
    </definitions>`);
  const [user, first] = ['0007', firstOf('0007')];
  const page = await server.open(t, '/start', PHONE);
  await signIn(page, user, first);
  await choosePassword(page, '太短');
  await sees(page, '密码至少需要12个字符');
  await isFine(page);
  await choosePassword(page, OWN);
  await click(page, '继续');
  await sees(page, '领用申请');
  assert.equal(await page.getByText('调薪').count(), 0);
  const started = await page.evaluate(async () => {
    const headers = { 'content-type': 'application/json', 'x-requested-with': 'test' };
    const start = key => fetch('/v1/instances', { method: 'POST', headers, body: `{"definition_key":"${key}"}` });
    return [(await start('open')).ok, (await start('closed')).status];
  });
  assert.deepEqual(started, [true, 403]);

  await page.getByRole('button', { name: '设置' }).click();
  await page.getByRole('link', { name: '修改密码' }).click();
  await page.getByLabel('当前密码').fill(first);
  await choosePassword(page, LATER);
  await sees(page, '当前密码不正确');
  await page.getByLabel('当前密码').fill(OWN);
  await choosePassword(page, LATER);
  await sees(page, '密码已修改');
  assert(await signsIn(user, LATER));
  const again = await server.post('/v1/invitations', { people: [user, '0009'] });
  assert.deepEqual([again.kept, again.invitations.map(it => it.person_id)], [[user], ['0009']]);
  await assert.rejects(server.post('/v1/invitations', { people: ['员工7'] }), /PERSON_NOT_FOUND/);
});

test('an administrator resets a password, and its link works once', async t => {
  await server.call('PUT', '/v1/users/0002', { password: LATER });
  const admin = await server.open(t, '/access/passwords', CHINESE);
  await signIn(admin, '0001', OF_ADMIN);
  await click(admin, '设置密码…');
  await admin.getByRole('combobox', { name: '人员' }).fill('没有这个人');
  await admin.getByLabel('新密码').fill(OWN);
  await click(admin, '保存');
  await sees(admin, '请从组织中选择一个人');
  await click(admin, '取消');
  await click(admin, '重置 0002');
  await click(admin, '重置');
  const invitation = await admin.getByLabel('邀请链接').inputValue();
  assert(!(await signsIn('0002', LATER)));

  const page = await server.open(t, invitation, PHONE);
  await choosePassword(page, OWN);
  await click(page, '继续');
  await page.getByRole('navigation').waitFor();
  await page.goto(invitation);
  await choosePassword(page, LATER);
  await sees(page, '邀请已经用过或已过期');
});
