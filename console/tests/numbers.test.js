// Request numbers: who gets which, what they outlive, and where people see and find them.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { makeDraft, savedFile } from './designer.js';
import { cluster, end, folder, PROGRAM, sees, until } from './world.js';

const MONTHLY = 'BX-{yyyy}{MM}-{seq:4}';
const STEP = '<userTask id="step" name="经理审批" quorate:assignee="mia"/>';
const model = (key, rule, { more = '', step = STEP } = {}) => `
  <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn"
      xmlns:form="https://quorate.dev/form" targetNamespace="test">
    <process id="${key}" name="费用报销" isExecutable="true">
      <extensionElements>
        <quorate:policies number="${rule}"/>${more}
        <form:fields><form:field name="why" label="事由" type="text" required="true"/></form:fields>
      </extensionElements>
      <startEvent id="start"/>${step}<endEvent id="end"/>
      <sequenceFlow id="in" sourceRef="start" targetRef="step"/><sequenceFlow id="out" sourceRef="step" targetRef="end"/>
    </process>
  </definitions>`;

const startOf = (definition_key, more) => ({
  definition_key,
  request_id: randomUUID(),
  initiator: 'zw',
  variables: { why: '成都回访' },
  ...more,
});
const started = async (at, start) => (await at.post('/v1/instances', start)).standing;
const numberOf = async (at, start) => (await started(at, start)).business_key;
const countIn = number => Number(number.split('-').at(-1));

let server;
before(async () => {
  [server] = await cluster(1);
  const people = [
    { id: 'zw', name: '张伟' },
    { id: 'mia', name: '李敏' },
  ];
  await server.post('/v1/directory', { people });
});
after(end);

test('two processes share a counter, which outlives a repeat, a killed leader and a restore', async () => {
  const nodes = await cluster(3);
  for (const key of ['claim', 'trip']) await until('the deployment', () => nodes[0].deploy(model(key, 'BX-{seq:4}')));
  const starts = Array.from({ length: 16 }, (_, at) => startOf(at % 2 ? 'claim' : 'trip'));
  const all = (at, of) => Promise.all(of.map(it => until('a start', () => numberOf(at, it))));
  const first = await all(nodes[0], starts);
  assert.equal(new Set(first).size, starts.length);
  assert.deepEqual(await all(nodes[1], starts), first);

  const leader = await until('a leader', async () => (await nodes[0].get('/v1/cluster/status')).partitions[0].leader);
  const [left, other] = nodes.filter(it => it.id !== leader);
  const more = Array.from({ length: 8 }, () => startOf('claim'));
  const [later] = await Promise.all([all(left, more), nodes[leader - 1].kill()]);
  const given = [...first, ...later];
  assert.equal(new Set(given).size, given.length);
  assert.deepEqual(await all(other, [...starts, ...more]), given);

  const [run, home] = [(...words) => promisify(execFile)(PROGRAM, words), folder()];
  const backup = await until('a backup', async () => {
    const place = join(home, randomUUID());
    return (await run('backup', 'create', place, '--endpoint', left.url)) && place;
  });
  await Promise.all([left.kill(), other.kill()]);
  const restore = async node => {
    node.words.push('--set', 'cluster.generation=2', '--set', `node.data=${join(home, `${node.id}`)}`);
    await run('backup', 'restore', backup, ...node.words.slice(1));
  };
  await Promise.all(nodes.map(restore));
  await Promise.all(nodes.map(it => it.start()));
  const [again, next] = await all(left, [starts[0], startOf('trip')]);
  assert.equal(again, first[0]);
  assert(countIn(next) > Math.max(...given.map(countIn)), next);
});

test('a wrong rule is refused with its place, and a refused start uses up no number', async () => {
  const body = model('wrong', 'BX-{yyyyMM}-{seq:4}');
  const headers = { 'content-type': 'application/xml' };
  const refused = await fetch(`${server.url}/v1/definitions?resource=a.bpmn`, { method: 'POST', headers, body });
  const [{ rule, line, hint }] = (await refused.json()).findings;
  assert.deepEqual([rule, line], ['number-rule-invalid', 6]);
  assert.match(hint, /each in its own braces/);

  await server.deploy(model('plain', 'P-{seq:2}'));
  await assert.rejects(started(server, startOf('plain', { variables: {} })), /FIELD_INVALID/);
  await assert.rejects(started(server, startOf('plain', { business_key: 'P-07' })), /looks like a number/);
  assert.equal(await numberOf(server, startOf('plain', { business_key: 'P-7' })), 'P-7');
  assert.equal(await numberOf(server, startOf('plain')), 'P-01');
});

test('the date is that of the calendar, and two rules never make the same text', async () => {
  await server.deploy(model('daily', '{yyyy}-{MM}-{dd}/{yy}/{seq:1}'));
  // These two zones never have the same day.
  for (const timeZone of ['Pacific/Kiritimati', 'Pacific/Pago_Pago']) {
    await server.post('/v1/directory', { calendar: { time_zone: timeZone, weekdays: ['mon'] } });
    const today = () => new Date().toLocaleDateString('sv', { timeZone });
    const [early, number, late] = [today(), await numberOf(server, startOf('daily')), today()];
    assert([early, late].map(it => `${it}/${it.slice(2, 4)}/1`).includes(number), number);
  }
  await server.deploy(model('short', 'A{seq:1}'));
  await server.deploy(model('long', 'A0{seq:1}'));
  await server.deploy(model('wide', 'A{seq:2}'));
  const numbers = [];
  for (const key of ['long', 'long', 'wide', 'short', 'long']) numbers.push(await numberOf(server, startOf(key)));
  assert.equal(`${numbers}`, 'A01,A02,A03,A4,A04');
});

test('a start keeps its number after a warning, and a called process shares it', async () => {
  const more = '<quorate:handler events="process.before_start" jobType="warn" timeout="PT30S"/>';
  await server.deploy(model('called', 'C-{seq:1}'));
  await server.deploy(model('warned', 'W-{seq:1}', { more, step: '<callActivity id="step" calledElement="called"/>' }));
  const blocked = fetch(`${server.url}/v1/instances`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(startOf('warned')),
  });
  const wish = { job_type: 'warn', worker: 'test', lease_ms: 30_000, jobs_max: 1, wait_ms: 1_000 };
  const job = await until('the pre-event', async () => (await server.post('/v1/jobs/activate', wish)).jobs[0]);
  assert.equal(job.business_key, 'W-1');
  await server.post(`/v1/jobs/${job.key}/complete`, { variables: { alertMessage: 'much', weakBlock: true } });
  const { ack_token } = await (await blocked).json();
  assert.equal(await numberOf(server, startOf('warned', { ack_token })), 'W-1');
  const child = await until('the call', async () => (await server.get('/v1/tasks?definition_key=called')).tasks[0]);
  assert.equal(child.business_key, 'W-1');
});

test('rows, page, paper and export show the number, searches find it, and a new start gets a new one', async t => {
  await server.deploy(model('claim', MONTHLY));
  const { business_key: number, instance_key: key } = await started(server, startOf('claim'));
  assert.match(number, /^BX-\d{6}-0001$/);
  await server.post(`/v1/instances/${key}/withdraw`, { operator: { user: 'zw' } });
  const exported = await fetch(`${server.url}/v1/definitions/claim/export?format=csv`);
  assert((await exported.text()).includes(number));
  for (const path of [`initiated?user=zw&text=${number.toLowerCase()}`, `instances?text=${number}`])
    assert.equal(`${(await server.get(`/v1/${path}`)).instances.map(it => it.key)}`, key, path);

  const page = await server.open(t, '/mine', { user: 'zw', language: 'zh' });
  await sees(page.locator('.rows'), number);
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox', { name: '查找与操作' }).fill(number);
  await page.getByRole('option', { name: number }).click();
  await sees(page.locator('header'), number);
  await page.goto('/start/claim');
  await page.getByLabel('事由').fill('另一件事');
  await sees(page, '已保存草稿');
  await page.goto(`/start/claim?from=${key}`);
  await page.getByLabel('事由').fill('再访成都');
  await page.getByRole('button', { name: /^提交/ }).click();
  await sees(page.locator('header'), /BX-\d{6}-000\d/);
  const [{ business_key: next }] = (await server.get('/v1/initiated?user=zw')).instances;
  assert.notEqual(next, number);
  await page.emulateMedia({ media: 'print' });
  await sees(page, next);
  await page.emulateMedia({ media: 'screen' });
  // The copy has neither replaced nor deleted the draft.
  await page.goto('/start');
  await sees(page, '另一件事');

  // An operator finds it too. It has no title, so it is named after its process.
  const other = await server.open(t, '/mine', { user: 'admin', language: 'zh' });
  await other.getByRole('heading', { name: '我发起' }).waitFor();
  await other.keyboard.press('Control+k');
  await other.getByRole('combobox', { name: '查找与操作' }).fill(number);
  await other.getByRole('option', { name: `张伟的费用报销 ${number}` }).waitFor();

  // What has no number is shown and found by its key.
  await server.deploy(model('bare', ''));
  const { instance_key: bare } = await started(server, startOf('bare'));
  for (const [line, shown] of [
    [`单号:${number}`, number],
    [`单号:${bare}`, bare],
    [bare, bare],
  ]) {
    await page.goto(`/operate/instances?q=${encodeURIComponent(line)}`);
    await until(line, async () => `${await page.locator('.line a').allInnerTexts()}` === shown);
  }
});

test('the designer shows what a rule gives while it is typed', async t => {
  await makeDraft(server, 'drafted', model('drafted', MONTHLY));
  const page = await server.open(t, '/designer/drafted/flow', { user: 'zw', language: 'zh' });
  await page.getByRole('button', { name: /形如 BX-\d{6}-0001/ }).click();
  const field = page.getByRole('textbox', { name: '单号' });
  await field.fill('HT {seq:3}');
  await sees(page, '不能使用“ ”');
  await field.fill('HT{yy}-{seq:3}');
  await sees(page, /示例：HT\d\d-001/);
  await field.press('Enter');
  await until('the file', async () => (await savedFile(server, page, 'drafted')).includes('number="HT{yy}-{seq:3}"'));
});
