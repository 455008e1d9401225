// Exports: what stands in the files, who may see it, and what happens when one breaks off.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { ACCOUNT, claims, fetchAs, signedIn } from './claims.js';
import { end, folder, isAccessible, sees } from './world.js';

let server, keys;
before(async () => ({ server, keys } = await claims()));
after(end);

const PATH = '/v1/definitions/claim/export?language=zh&time_zone=Asia/Shanghai';
const asRoot = path => fetch(server.url + path, { headers: server.headers });
const HIDDEN = '（无权查看）';

/** The lines of a CSV answer, each as an object by the headings. */
async function csv(ask, query = '', path = PATH) {
  const answer = await ask(`${path}&format=csv&${query}`);
  const bytes = Buffer.from(await answer.arrayBuffer());
  assert.equal(bytes.length, Number(answer.headers.get('content-length')));
  assert.equal(bytes.toString()[0], '\ufeff', bytes.toString());
  const lines = [[]];
  for (const [, quoted, plain, after] of bytes
    .toString('utf8', 3)
    .matchAll(/(?:"((?:[^"]|"")*)"|([^,\r]*))(,|\r\n)/g)) {
    lines.at(-1).push(plain ?? quoted.replaceAll('""', '"'));
    if (after !== ',') lines.push([]);
  }
  return lines.slice(1, -1).map(line => Object.fromEntries(lines[0].map((heading, at) => [heading, line[at]])));
}

const has = (line, wanted) => assert.deepEqual(line, { ...line, ...wanted });

test('CSV has the forms of all versions in words, the approvers and local times', async () => {
  const [old, rejected, returned, withdrawn, open] = await csv(asRoot);
  const { standing } = await server.get(`/v1/instances/${keys.approved}`);
  const ended = new Date(standing.outcome.finished_at).toLocaleString('sv', { timeZone: 'Asia/Shanghai' });
  has(old, { 单号: '001\t', 标题: '张伟的费用报销', 状态: '已通过', 发起人部门: '销售部', 结束时间: ended });
  has(old, { 类型: '用车', 事由: "'=1+1", 车牌: '粤B12', 明细: '', 审批人: '李敏', 实例编号: `${keys.approved}\t` });
  assert.equal(old.审批记录, `${ended.slice(0, 16)} [经理审批] 李敏 同意：可以`);
  has(rejected, {
    状态: '已拒绝',
    类型: '差旅',
    事由: '东莞, "验厂"',
    金额: '1200.3',
    账号: `${ACCOUNT}\t`,
    同行人: '王芳',
  });
  assert.match(rejected.明细, /^日期：2027-03-01；项目：高铁；费用：1000.1；收款人：铁路局\n.*宾馆$/);
  has(returned, { 状态: '已退回', 审批人: '', 当前处理人: '张伟', 结束时间: '' });
  assert.match(returned.审批记录, /^.*李敏 退回：缺发票$/);
  assert.deepEqual([withdrawn.状态, open.状态, open.当前处理人], ['已撤回', '进行中', '李敏']);
  const rows = await csv(asRoot, 'table=items&state=rejected');
  assert.deepEqual(
    rows.map(it => [it.单号, it.行号, it.项目, it.费用].join()),
    ['B-2,1,高铁,1000.1', 'B-2,2,住宿,200.2'],
  );
  const day = old.发起时间.slice(0, 10);
  assert.equal((await csv(asRoot, `first_day=${day}&by_end=true`)).length, 3);
  assert.deepEqual(await csv(asRoot, 'first_day=2020-01&last_day=2020-12'), []);
});

test('a reader gets what the instance shows them, and a wrong request a hint', async () => {
  const [fin, mia] = await Promise.all(['fin', 'mia'].map(it => fetchAs(server, it)));
  const lines = await csv(fin);
  assert.deepEqual([...new Set(lines.map(it => it.账号))], [HIDDEN]);
  assert.doesNotMatch(JSON.stringify(lines), /62220|铁路局/);
  has((await csv(fin, 'table=items'))[0], { 项目: '高铁', 收款人: HIDDEN });
  assert.equal((await (await mia(PATH)).json()).code, 'NOT_AUTHORIZED');
  assert.equal((await (await fin(PATH.replace('claim', 'other'))).json()).code, 'NOT_AUTHORIZED');
  const hints = {
    'format=csv&table=x': /it has items/,
    'table=items': /only for CSV/,
    'first_day=3/1/2027': /2027-03-31/,
    'time_zone=Beijing': /Asia\/Shanghai/,
    'language=fr': /en or zh/,
  };
  for (const [query, hint] of Object.entries(hints)) {
    const answer = await fin(`/v1/definitions/claim/export?${query}`);
    assert.equal(answer.status, 400);
    assert.match((await answer.json()).detail, hint);
  }
});

test('without a form each variable is a column, and large instances come whole and in order', async () => {
  await server.deploy(`
    <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="test">
      <process id="bare" isExecutable="true"><startEvent id="start"/></process>
    </definitions>`);
  const numbers = [...Array(40).keys()];
  for (const n of numbers) {
    const variables = { n, [n % 2 ? 'odd' : 'even']: 'x'.repeat(250_000) };
    await server.post('/v1/instances', { definition_key: 'bare', variables, view: 'none' });
  }
  const lines = await csv(asRoot, '', '/v1/definitions/bare/export?');
  assert.deepEqual(
    lines.map(it => [Number(it.n), it.State, it[it.n % 2 ? 'odd' : 'even'].length]),
    numbers.map(n => [n, 'Completed', 250_000]),
  );
});

test('the dialog saves a workbook, and nothing of an export that breaks off', async t => {
  const page = await signedIn(t, server, 'fin', '/reports/claim');
  const [dialog, downloads] = [page.getByRole('dialog'), []];
  const click = name => dialog.getByRole('button', { name, exact: true }).click();
  page.on('download', it => downloads.push(it));
  await page.getByRole('button', { name: '导出数据' }).click();
  await dialog.getByRole('option', { name: 'CSV：明细' }).waitFor({ state: 'attached' });
  await click('全部时间');
  await isAccessible(page);
  const cut = async route => {
    const response = await route.fetch();
    await route.fulfill({ response, body: (await response.text()).slice(0, -100) });
  };
  await page.route('**/export?*', cut, { times: 1 });
  await click('导出');
  await sees(dialog, '导出中断');
  const [download] = await Promise.all([page.waitForEvent('download'), click('导出')]);
  await sees(page, '已导出5条申请。你无权查看的字段已标注。');
  assert.deepEqual(
    downloads.map(it => it.suggestedFilename()),
    ['费用报销.xlsx'],
  );
  const unpacked = folder();
  execFileSync('python3', ['-m', 'zipfile', '-e', await download.path(), unpacked]);
  const part = name => readFileSync(join(unpacked, 'xl', `${name}.xml`), 'utf8');
  const [requests, rows] = [part('worksheets/sheet1'), part('worksheets/sheet2')];
  assert.match(part('workbook'), /name="费用报销".*name="明细"/);
  for (const text of ['=1+1', '001', keys.open, HIDDEN]) assert(requests.includes(`<t>${text}</t>`), text);
  assert.doesNotMatch(requests + rows, /<f>|62220|铁路局/);
  assert.match(requests, /<v>1200.3<\/v>/);
  // Excel counts 1 March 2027 as this day.
  assert.equal(rows.match(/<v>46447<\/v>/g).length, 4);
});
