// Looking after processes: their switch, their place on the start page, the right to start them, the instances at
// their nodes, and the endpoints that they call.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer as httpServer } from 'node:http';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { makeDraft, savedFile, templateFile } from './designer.js';
import { cluster, end, isAccessible, sees, until } from './world.js';

const PASSWORD = 'a long enough password';
const PEOPLE = [
  { id: 'ada', name: '安迪', mail: 'ada@example.com', language: 'zh' },
  { id: 'bo', name: '白波', groups: ['sales'] },
  { id: 'cai', name: '蔡青', groups: ['sales'] },
];
const PHONE = { width: 390, height: 780 };

const flow = (...ids) =>
  ids.slice(1).map((id, at) => `<sequenceFlow id="to-${id}" sourceRef="${ids[at]}" targetRef="${id}"/>`);
const task = (id, name, who = 'ada') => `<userTask id="${id}" name="${name}" quorate:assignee="${who}"/>`;
const file = (key, name, parts, { own = '', roots = '' } = {}) =>
  `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="urn:test">
  ${roots}<process id="${key}" name="${name}" isExecutable="true" ${own}>${parts.flat().join('')}<endEvent id="z"/></process></definitions>`;
const ONE_STEP = ['<startEvent id="a"/>', task('b', '审批'), flow('a', 'b', 'z')];

const [events, mails] = [[], []];
const receiver = httpServer(async (request, answer) => {
  events.push(JSON.parse(await text(request)));
  answer.writeHead(request.url === '/shut' ? 401 : 200).end();
});
const relay = createServer(async link => {
  link.on('error', () => {}).write('220 relay\r\n');
  let mail;
  for await (const line of createInterface({ input: link })) {
    if (mail && line !== '.') mail.push(line);
    else link.write(line === 'DATA' ? '354 go on\r\n' : '250 fine\r\n');
    if (line === 'DATA') mails.push((mail = []));
    if (line === '.') mail = undefined;
  }
});
const rude = createServer(link => link.destroy());
const MOCKS = [receiver, relay, rude];

let server;
before(async () => {
  await Promise.all(MOCKS.map(it => once(it.listen(0, '127.0.0.1').unref(), 'listening')));
  const [http, smtp, broken] = MOCKS.map(it => `127.0.0.1:${it.address().port}`);
  const settings = [
    'outbound = { allow_networks = ["127.0.0.1/32"] }',
    `endpoints.erp = { url = "http://${http}/hidden-path" }`,
    `endpoints.shut = { url = "http://${http}/shut" }`,
    `endpoints.gone = { url = "http://${broken}/" }`,
    `endpoints.mail = { url = "smtp://${smtp}", notices = { channel = "mail", from = "oa@example.com" } }`,
  ];
  [server] = await cluster(1, { signsIn: true, settings });
  await server.post('/v1/directory', { people: PEOPLE });
  const rights = ['manage-people', 'administer', 'deploy', 'start'];
  await server.call('PUT', '/v1/roles/admins', { rights, people: ['ada'] });
  await Promise.all(['ada', 'bo'].map(it => server.call('PUT', `/v1/users/${it}`, { password: PASSWORD })));
});
after(end);

const click = (within, name) => within.getByRole('button', { name, exact: true }).click();
const start = (definition_key, more) => server.post('/v1/instances', { definition_key, initiator: 'ada', ...more });
const turn = (key, to, at = server) => at.post(`/v1/definitions/${key}/switch-${to}`);
const instances = async key => (await server.get(`/v1/instances?definition_key=${key}`)).instances;

async function open(t, path, user = 'ada', size = {}) {
  const page = await server.open(t, path, { language: 'zh-CN', ...size });
  await page.getByRole('textbox').first().fill(user);
  await page.getByLabel('密码').fill(PASSWORD);
  await click(page, '登录');
  await page.getByRole('navigation', { name: '页面' }).waitFor();
  return page;
}

/** The server as a system with these rights sees it. */
async function withRights(...rights) {
  const { secret } = await server.post('/v1/tokens', { owner: 'system', rights, lasts_ms: 600_000 });
  return Object.assign(Object.create(server), { headers: { authorization: `Bearer ${secret}` } });
}

test('a process that is switched off starts only for a running caller, also after a crash', async () => {
  const byEvent = (id, definition) => [
    `<startEvent id="${id}">${definition}</startEvent><sequenceFlow id="from-${id}" sourceRef="${id}" targetRef="b"/>`,
  ];
  const events = [
    byEvent('told', '<messageEventDefinition messageRef="m"/>'),
    byEvent('rung', '<signalEventDefinition signalRef="s"/>'),
    byEvent('due', '<timerEventDefinition><timeCycle>R/PT1S</timeCycle></timerEventDefinition>'),
  ];
  const roots = '<message id="m" name="order"/><signal id="s" name="bell"/>';
  await server.deploy(file('stock', '盘点', ONE_STEP));
  const call = ['<startEvent id="a"/><callActivity id="b" calledElement="stock"/>', flow('a', 'b', 'z')];
  await server.deploy(file('year', '年结', call));
  const request_id = randomUUID();
  const { instance_key } = await start('stock', { request_id });

  await assert.rejects(turn('nothing', 'off'), /DEFINITION_NOT_FOUND/);
  const stranger = await withRights('deploy:year');
  await assert.rejects(stranger.call('POST', '/v1/definitions/stock/switch-off', {}), /NOT_AUTHORIZED/);
  assert.equal((await turn('stock', 'on')).changed, false);
  assert.deepEqual([(await turn('stock', 'off')).changed, (await turn('stock', 'off')).changed], [true, false]);
  await server.deploy(file('stock', '盘点', [...ONE_STEP, ...events], { roots }));
  await server.kill();
  await server.start();

  // Eight starts reach all four partitions.
  for (let count = 0; count < 8; count++) await assert.rejects(start('stock'), /SWITCHED_OFF/);
  await assert.rejects(start('stock', { version: 1 }), /SWITCHED_OFF/);
  await assert.rejects(server.post('/v1/preview', { definition_key: 'stock' }), /SWITCHED_OFF/);
  await assert.rejects(server.post('/v1/messages/correlate', { name: 'order' }), /SWITCHED_OFF/);
  await server.post('/v1/signals/broadcast', { name: 'bell' });
  for (const refused of [/timer due of stock.*switched off/, /signal bell does not start stock.*switched off/])
    await until(`the log says ${refused}`, () => refused.test(server.child.printed));
  assert.equal((await start('stock', { request_id })).instance_key, instance_key, 'a repeat gets its first reply');
  assert.equal((await instances('stock')).length, 1);
  const { definitions } = await server.get('/v1/definitions');
  assert.deepEqual(Object.fromEntries(definitions.map(it => [it.key, it.switched_off])), { stock: true, year: false });

  const done = await server.post(`/v1/instances/${instance_key}/nodes/b/complete`, { operator: { user: 'ada' } });
  assert.equal(done.standing.outcome.class, 'completed');
  await start('year');
  await until('the call has started it', async () => (await instances('stock')).length === 2);
  await turn('stock', 'on');
  await until('the timer starts it again', async () => (await instances('stock')).length > 2);
  await turn('stock', 'off');
});

test('while the last release may come back, nothing is stored that it would misread', async () => {
  const [old] = await cluster(1, { settings: ['upgrade = { level_max = 1 }'] });
  await old.deploy(file('stock', '盘点', ONE_STEP));
  await assert.rejects(turn('stock', 'off', old), /LEVEL_TOO_LOW/);
  const operator = { user: 'ada', groups: ['admin'] };
  const order = { definition_key: 'stock', node: 'b', to: 'b', reason: 'why', operator };
  await assert.rejects(old.post('/v1/orders/reroute', order), /LEVEL_TOO_LOW/);
  await old.kill();
});

test('a phone shows the templates by group, and drafts until they are deleted', async t => {
  for (const name of ['leave', 'expense', 'seal']) await server.deploy(templateFile(`${name}.bpmn`, 'zh'));
  const wrong = (from, to) => server.deploy(templateFile('leave.bpmn').replace(from, to));
  await assert.rejects(wrong('icon="calendar"', 'icon="cat"'), /icon is/);
  await assert.rejects(wrong('group="', `group="${'x'.repeat(41)}`), /group has \d+ characters/);
  await turn('seal-use', 'off');
  const page = await open(t, '/start', 'ada', PHONE);
  const group = name => page.getByRole('region', { name, exact: true });
  await sees(group('财务'), '报销因公垫付的费用');
  assert.equal(await group('行政').count(), 0, 'its only process is switched off');
  await group('考勤').getByRole('link', { name: '请假申请' }).tap();
  await page.getByLabel('事由').fill('搬家');
  await sees(page, '已保存草稿');
  await page.goto('/start');
  await sees(group('我的草稿'), '事由 搬家');
  await isAccessible(page);
  await click(page, '删除“请假申请”的草稿');
  await click(page, '删除');
  await group('我的草稿').waitFor({ state: 'detached' });
  await page.goto('/start/seal-use');
  await sees(page, '“用印申请”已停用');
});

test('the designer sets the listing, and the publish page lets those start whom the process names', async t => {
  await makeDraft(server, 'visit', file('visit', '拜访', ONE_STEP, { own: 'quorate:candidateStarterGroups="sales"' }), {
    user: '',
  });
  const page = await open(t, '/designer/visit/flow');
  await page.getByRole('button', { name: /^分组/ }).click();
  await page.getByRole('combobox', { name: '分组' }).fill('销售 & <b>');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: /^图标/ }).click();
  await page.getByRole('option', { name: '飞机' }).click();
  await until('it is saved', async () => /icon="plane"/.test(await savedFile(server, page, 'visit')));
  await page.goto('/designer/visit/publish');
  await click(page, '发布第1版');
  await sees(page, '白波、蔡青在发起人范围内，但还没有发起权限');
  await click(page, '开通发起权限');
  await page.getByText('还没有发起权限').waitFor({ state: 'detached' });

  const bo = await open(t, '/start', 'bo');
  await bo.getByRole('region', { name: '销售 & <b>' }).getByRole('link', { name: '拜访' }).click();
  await page.goto('/designer');
  await click(page, '拜访的更多操作');
  await page.getByRole('menuitem', { name: '停用…' }).click();
  await click(page, '停用');
  await sees(page, '流程已停用');
  await bo.reload();
  await sees(bo, '“拜访”已停用');
  await page.goto('/definitions/visit');
  await click(page, '启用…');
  await click(page, '启用');
  await sees(page, '流程已启用');
  await bo.reload();
  await bo.getByRole('button', { name: /^提交/ }).click();
  await bo.waitForURL(/instances/);
});

test('the diagram counts the instances at each node, and those of one node move to another', async t => {
  const steps = ['<startEvent id="a"/>', task('b', '初审', '= clerk'), task('c', '终审'), flow('a', 'b', 'c', 'z')];
  await server.deploy(file('audit', '稽核', steps));
  for (const clerk of ['bo', 'bo', 'cai', null]) await start('audit', { variables: { clerk } });
  const nodes = async () => (await server.get('/v1/definitions/audit/counts?by_node=true')).versions[0].nodes;
  assert.deepEqual(await nodes(), [{ node: 'b', running: 4, hanging: 1 }]);
  const order = { definition_key: 'audit', node: 'b', to: 'c', reason: 'why', operator: { user: 'ada' } };
  await assert.rejects(server.post('/v1/orders/reroute', { ...order, to: 'x' }), /has no node `x`/);
  await assert.rejects(server.post('/v1/orders/reroute', { ...order, reason: ' ' }), /REASON_REQUIRED/);

  const page = await open(t, '/definitions/audit');
  await page.getByRole('link', { name: '1个异常' }).waitFor();
  await page.getByRole('link', { name: '3个运行中' }).click();
  await page.getByRole('checkbox').first().check();
  await click(page, '移动到其他环节…');
  await page.getByLabel('移动到 必填').selectOption('终审');
  await page.getByLabel('原因').fill('初审已取消');
  await click(page, '移动到其他环节');
  await sees(page, '已移动4项');
  assert.deepEqual(await nodes(), [{ node: 'c', running: 4, hanging: 0 }]);
});

test('an administrator of everything tries the configured endpoints, and mail to a person', async t => {
  const tried = (name, body = {}, at = server) => at.call('POST', `/v1/endpoints/${name}/try`, body);
  const partial = await withRights('administer:audit', 'deploy');
  await assert.rejects(tried('erp', {}, partial), /NOT_AUTHORIZED/);
  await assert.rejects(partial.call('GET', '/v1/endpoints'), /NOT_AUTHORIZED/);
  await assert.rejects(tried('other'), /ENDPOINT_NOT_FOUND/);
  await assert.rejects(tried('mail', { person_id: 'bo' }), /ADDRESS_NOT_FOUND/);
  assert.deepEqual(events, []);
  assert.equal((await tried('erp')).delivery, 'taken');
  assert.equal(events[0].type, 'quorate.test');
  assert.equal((await tried('gone')).delivery, 'unreachable');
  assert.doesNotMatch(JSON.stringify(await server.get('/v1/endpoints')), /hidden-path/);

  const page = await open(t, '/endpoints');
  await click(page, '测试 shut');
  await click(page, '发送测试');
  await sees(page, '对方拒绝接收，状态码401');
  await click(page, '关闭');
  await click(page, '测试 mail');
  await click(page, '发送测试');
  await sees(page, '发给ada@example.com的消息已被接收');
  assert(mails.at(-1).includes('To: ada@example.com'));
  await isAccessible(page);
});
