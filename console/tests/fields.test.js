// The kinds of fields that the server measures or confirms, in the API, on a phone, on paper and in the designer.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { signedIn } from './claims.js';
import { makeDraft, savedFile, templateFile } from './designer.js';
import { cluster, end, isAccessible, sees } from './world.js';

const PASSWORD = 'a long word of their own';
const PNG = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==',
  'base64',
);
const PROJECTS = [
  { value: 'P-1', label: '华东仓库' },
  { value: 2, label: '官网改版' },
];

const model = (key, fields, more = '') => `
  <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn"
      xmlns:form="https://quorate.dev/form" targetNamespace="test">
    <process id="${key}" name="${{ trip: '出差', pay: '付款' }[key] ?? key}" isExecutable="true">
      <extensionElements><form:fields>${fields}</form:fields>${more}</extensionElements>
      <startEvent id="start" name="发起"/><endEvent id="end"/>
      <userTask id="step" name="经理审批"><extensionElements>
        <quorate:approval onReject="finish"><quorate:participant users="mia"/></quorate:approval>
      </extensionElements></userTask>
      <sequenceFlow id="in" sourceRef="start" targetRef="step"/><sequenceFlow id="out" sourceRef="step" targetRef="end"/>
    </process>
  </definitions>`;
const TRIP = `
  <form:field name="away" label="出差时间" type="range" unit="halfdays"/>
  <form:field name="days" label="天数" type="number" calculate="= away.duration"/>
  <form:field name="whole" type="range" everyDay="true"/>
  <form:field name="office" type="range" unit="hours" hours="09:00-12:00, 13:00-18:00"/>
  <form:field name="night" type="range" unit="hours" everyDay="true"/>
  <form:field name="legs" type="table"><form:field name="stay" type="range"/></form:field>`;
const PAY = `
  <form:field name="about" label="请附上发票。" type="note"/>
  <form:field name="amount" label="金额" type="money" currency="CNY" capitals="true"/>
  <form:field name="away" label="服务期间" type="range" unit="halfdays"/>
  <form:field name="trip" label="关联出差" type="request" process="trip" approved="true"/>
  <form:field name="project" label="项目" type="lookup" endpoint="erp"/>
  <form:field name="at" label="付款时间" type="datetime"/>
  <form:field name="phone" label="电话" type="phone"/>
  <form:field name="account" label="账号" type="account" print="false"/>
  <form:field name="place" label="地址" type="address"/>
  <form:field name="scans" label="照片" type="pictures"/>
  <form:field name="rows" label="分摊" type="table">
    <form:field name="projects" label="分摊项目" type="lookup" endpoint="erp" multiple="true"/>
  </form:field>`;
const CALENDAR = {
  time_zone: 'Asia/Shanghai',
  weekdays: ['mon', 'tue', 'wed', 'thu', 'fri'],
  holidays: ['2027-01-01'],
};
const NEW_YEAR = { start: '2026-12-31', end: '2027-01-04' };

const erp = { isDown: false, asked: [] };
const endpoint = createServer(async (request, response) => {
  erp.asked.push(await json(request));
  response.writeHead(erp.isDown ? 500 : 200, { 'content-type': 'application/json' });
  response.end(JSON.stringify({ options: PROJECTS }));
});
let server;
const sessions = {};

before(async () => {
  await once(endpoint.listen(0, '127.0.0.1'), 'listening');
  const settings = [
    'outbound = { allow_networks = ["127.0.0.1/32"] }',
    `endpoints.erp = { url = "http://127.0.0.1:${endpoint.address().port}/" }`,
  ];
  [server] = await cluster(1, { signsIn: true, settings });
  const people = Object.entries({ ann: '张伟', bob: '王芳', mia: '李敏' }).map(([id, name]) => ({ id, name }));
  await server.post('/v1/directory', { people, calendar: CALENDAR });
  await server.call('PUT', '/v1/company', { name: '远山科技有限公司' });
  await server.call('PUT', '/v1/roles/staff', { rights: ['start'], people: ['ann', 'bob'] });
  await server.call('PUT', '/v1/roles/design', { rights: ['deploy', 'see'], people: ['mia'] });
  for (const { id } of people) {
    await server.call('PUT', `/v1/users/${id}`, { password: PASSWORD });
    const headers = { authorization: `Basic ${btoa(`${id}:${PASSWORD}`)}`, 'content-type': 'application/json' };
    sessions[id] = await (await fetch(`${server.url}/v1/sessions`, { method: 'POST', headers, body: '{}' })).json();
  }
  await server.deploy(model('trip', TRIP));
  await server.deploy(model('pay', PAY, '<form:print heading="付款审批单" record="signatures" footer="财务留存"/>'));
});
after(() => (endpoint.closeAllConnections(), endpoint.close(), end()));

/** The reply or the refusal that a person gets. */
async function as(user, path, body) {
  const headers = { authorization: `Bearer ${sessions[user].secret}`, 'content-type': 'application/json' };
  return (
    await fetch(server.url + path, { method: body ? 'POST' : 'GET', headers, body: JSON.stringify(body) })
  ).json();
}
const start = (definition_key, variables, user = 'ann') => as(user, '/v1/instances', { definition_key, variables });
const variablesOf = async ({ instance_key }) => (await server.get(`/v1/instances/${instance_key}`)).variables;
const wrong = reply => reply.problems?.map(it => `${it.field} ${it.rule}`).join(', ');
const decide = ({ instance_key }, variables, decision = 'approve') =>
  as('mia', `/v1/instances/${instance_key}/nodes/step/complete`, { decision, variables });
const look = (page, name) =>
  process.env.QUORATE_SHOTS && page.screenshot({ path: `${process.env.QUORATE_SHOTS}/${name}.png`, fullPage: true });

test('the engine measures a range by the calendar, and believes nobody’s duration', async () => {
  const office = { start: '2026-12-31T11:30', end: '2027-01-04T14:00' };
  const away = { ...NEW_YEAR, start_half: 'pm' };
  const started = await start('trip', { away, whole: NEW_YEAR, office, legs: [{ stay: NEW_YEAR }] });
  const lengths = it => [it.away.duration, it.days, it.whole.duration, it.office.duration, it.legs[0].stay.duration];
  assert.deepEqual(lengths(await variablesOf(started)), [1.5, 1.5, 5, 9.5, 2]);
  for (const [variables, problem] of [
    [{ away: { ...NEW_YEAR, duration: 1 } }, 'away calculated'],
    [{ legs: [{ stay: { ...NEW_YEAR, duration: 1 } }] }, 'legs.0.stay calculated'],
    [{ away: { start: '2027-01-01', end: '2027-01-03' } }, 'away no_duration'],
    [{ away: { start: '2027-01-04', end: '2027-01-04', start_half: 'pm', end_half: 'am' } }, 'away range'],
    [{ whole: { start: '2027-01-04', end: '2030-01-04' } }, 'whole range'],
    [{ office: NEW_YEAR }, 'office range'],
  ])
    assert.equal(wrong(await start('trip', variables)), problem);
  assert.equal(wrong(await decide(started, { away: { ...away, duration: 0.5 } })), 'away calculated');

  // A new calendar changes no range whose bounds stay.
  await server.post('/v1/directory', { calendar: { ...CALENDAR, time_zone: 'Europe/Berlin', holidays: [] } });
  const summer = await start('trip', { night: { start: '2027-03-27T22:00', end: '2027-03-28T06:20' } });
  assert.equal((await variablesOf(summer)).night.duration, 7.33, 'the clocks skip an hour');
  await decide(started, { away, legs: [{ stay: { ...NEW_YEAR, end: '2027-01-05' } }] });
  await server.post('/v1/directory', { calendar: CALENDAR });
  assert.deepEqual(lengths(await variablesOf(started)), [1.5, 1.5, 5, 9.5, 4]);

  const { summaries } = await as('ann', `/v1/summaries?instance_keys=${started.instance_key}`);
  assert.deepEqual(summaries[0].variables.away, { ...away, end_half: 'pm', duration: 1.5 });
  const path = '/v1/definitions/trip/export?format=csv&language=zh';
  const csv = await (await fetch(server.url + path, { headers: server.headers })).text();
  assert.match(csv, /出差时间（开始）,出差时间（开始时段）,出差时间（结束）,出差时间（结束时段）,出差时间（天数）/);
  assert.match(csv, /2026-12-31,下午,2027-01-04,下午,1.5,/);
});

test('a file with settings that do not fit is refused', async () => {
  for (const [fields, words, more] of [
    ['type="range" unit="weeks"', /days, halfdays or hours/],
    ['type="range" unit="hours" hours="13:00-18:00, 09:00-12:00"', /parts in order/],
    ['type="range" calculate="= 1"', /a person enters/],
    ['type="text" capitals="true"', /only money/],
    ['type="lookup"', /has no endpoint/],
    ['type="lookup" endpoint="crm"', /no endpoint crm/],
    ['type="note" required="true"', /a note has no value/],
    ['type="text"', /timeline, signatures or none/, '<form:print record="all"/>'],
  ])
    await assert.rejects(server.deploy(model('wrong', `<form:field name="a" ${fields}/>`, more)), words);
});

test('a cluster at level 1 takes nothing that release 0.1.0 could not read', async () => {
  const [old] = await cluster(1, { settings: ['upgrade = { level_max = 1 }'] });
  await old.deploy(model('plain', '<form:field name="a" type="text"/>'));
  await assert.rejects(old.deploy(model('trip', TRIP)), /LEVEL_TOO_LOW/);
  const scan = old.call('POST', '/v1/files', Buffer.alloc(11_000_000), 'application/octet-stream');
  await assert.rejects(scan, /LEVEL_TOO_LOW/);
});

test('values of a certain shape are checked, and a scan of 12 MB is taken', async () => {
  const scans = [{ name: 'a.exe', reference: 'a' }];
  const variables = { about: 'x', at: '2027-01-04 09:00', phone: 'call me', account: '12', scans };
  const problems = 'about type, at type, phone phone, account account, scans picture';
  assert.equal(wrong(await start('pay', variables)), problems);
  const put = bytes => server.call('POST', '/v1/files', Buffer.alloc(bytes, 1), 'application/octet-stream');
  const { digest } = await put(12_500_000);
  const file = await fetch(`${server.url}/v1/files/${digest}`, { headers: server.headers });
  assert.equal((await file.arrayBuffer()).byteLength, 12_500_000);
});

test('a link names only a request that its person may read, of the process and approved', async () => {
  const [approved, rejected, open] = await Promise.all([1, 2, 3].map(() => start('trip', {}, 'bob')));
  const other = await start('pay', {}, 'bob');
  await Promise.all([decide(approved), decide(other), decide(rejected, {}, 'reject')]);
  const link = ({ instance_key }) => ({ trip: { value: instance_key, label: 'made up' } });
  for (const it of [
    rejected,
    open,
    other,
    { instance_key: '1' },
    { instance_key: 'x' },
    { instance_key: `${2n ** 62n}` },
  ])
    assert.equal(wrong(await start('pay', link(it), 'bob')), 'trip request', it.instance_key);
  assert.equal(wrong(await start('pay', link(approved), 'ann')), 'trip request');
  const { options } = await as('bob', '/v1/field-options?definition_key=pay&field=trip');
  assert.deepEqual(
    options.map(it => it.value),
    [approved.instance_key],
  );
  assert.match(options[0].label, /出差/);
  assert.deepEqual((await variablesOf(await start('pay', link(approved), 'bob'))).trip, options[0]);
  assert.equal((await as('ann', '/v1/field-options?definition_key=pay&field=trip&user=bob')).code, 'NOT_AUTHORIZED');
});

test('an option counts only if its endpoint confirms it, and an old one blocks nobody', async () => {
  const rows = value => [{}, { projects: [{ value: 'P-1' }, { value }] }];
  assert.equal(
    wrong(await start('pay', { project: { value: 'P-9' }, rows: rows('9') })),
    'project option, rows.1.projects option',
  );
  const started = await start('pay', { project: { value: '2', label: 'made up' }, rows: rows('2') });
  const {
    project,
    rows: [, row],
  } = await variablesOf(started);
  assert.deepEqual(
    [project, ...row.projects].map(it => it.label),
    ['官网改版', '华东仓库', '官网改版'],
  );
  const { type, data } = erp.asked.at(-1);
  assert.deepEqual(
    [type, data.field, data.user, data.values],
    ['quorate.options.list', 'rows.projects', 'ann', ['P-1', '2']],
  );
  const path = `/v1/field-options?instance_key=${started.instance_key}&field=project`;
  assert.equal((await as('bob', path)).code, 'INSTANCE_NOT_FOUND');
  const request = { definition_key: 'pay', variables: { project }, request_id: crypto.randomUUID() };
  const first = await as('ann', '/v1/instances', request);
  const bare = { ...request, variables: { project: { value: '2' } }, request_id: crypto.randomUUID() };
  assert((await as('ann', '/v1/instances', bare)).instance_key);
  erp.isDown = true;
  assert.equal((await as('ann', '/v1/instances', bare)).code, 'SERVICE_FAILED');
  assert.equal((await as('ann', '/v1/instances', request)).instance_key, first.instance_key ?? assert.fail(first.code));
  assert.equal((await start('pay', { project })).code, 'SERVICE_FAILED');
  assert.equal((await decide(started, { project: { value: 'P-1' } })).code, 'SERVICE_FAILED');
  assert.equal((await decide(started, { project })).standing.outcome.class, 'completed');
  erp.isDown = false;
});

test('they are filled in on a phone, read by the approver, and printed under the company’s name', async t => {
  await decide(await start('trip', {}));
  const page = await signedIn(t, server, 'ann', '/start/pay', {
    width: 390,
    height: 1300,
    timezoneId: 'Asia/Shanghai',
  });
  await sees(page, '请附上发票。');
  await page.getByLabel('金额').fill('1200.3');
  await sees(page, '大写：人民币壹仟贰佰元叁角');
  await page.getByLabel('服务期间 开始', { exact: true }).fill('2027-01-02');
  await sees(page, '所选时间内没有工作时间');
  await page.getByLabel('服务期间 开始', { exact: true }).fill(NEW_YEAR.start);
  await page.getByLabel('服务期间 结束', { exact: true }).fill(NEW_YEAR.end);
  await page.getByLabel('服务期间 结束时段').selectOption('am');
  await sees(page, '共1.5天');
  await page.getByRole('combobox', { name: '关联出差' }).click();
  await page.getByRole('option', { name: /出差/ }).first().click();
  await page.getByRole('combobox', { name: '项目', exact: true }).click();
  await page.getByRole('option', { name: '华东仓库' }).waitFor();
  await page.keyboard.type('官网');
  await page.getByRole('option', { name: '华东仓库' }).waitFor({ state: 'detached' });
  await page.getByRole('option', { name: '官网改版' }).click();
  await page.getByLabel('付款时间').fill('2027-01-05T09:30');
  await page.getByLabel('电话').fill('138 0000 0000');
  await page.getByLabel('账号').fill('6222 0212 3456');
  await page.getByLabel('照片').setInputFiles({ name: 'a.pdf', mimeType: 'application/pdf', buffer: PNG });
  await sees(page, '请选择JPG、PNG等格式的图片');
  await page.getByLabel('照片').setInputFiles({ name: '现场.png', mimeType: 'image/png', buffer: PNG });
  await sees(page, '现场.png');
  await isAccessible(page);
  await look(page, 'start');
  await page.getByRole('button', { name: '提交' }).click();
  await page.waitForURL(/instances/);
  await sees(page, '2026年12月31日 上午 至 2027年1月4日 上午（1.5天）');
  await sees(page, '2027年1月5日 09:30');
  await look(page, 'read');
  const path = new URL(page.url()).pathname;

  const desk = await signedIn(t, server, 'mia', '/', { width: 1380 });
  await sees(desk.locator('.item'), /1\.5天，.+起/);
  await desk.goto(path);
  await desk.getByLabel('服务期间 结束时段').selectOption('pm');
  await sees(desk, '共2天');
  await look(desk, 'task');
  const decided = await decide({ instance_key: path.split('/').at(-1) });
  assert.equal(decided.standing?.outcome?.class, 'completed', decided.detail);

  await page.emulateMedia({ media: 'print' });
  await page.setViewportSize({ width: 760, height: 700 });
  const sheet = page.locator('.sheet');
  for (const text of ['远山科技有限公司', '付款审批单', '申请人：张伟', '官网改版', '财务留存'])
    await sees(sheet, text);
  await sees(sheet.locator('.signatures'), '李敏');
  assert.doesNotMatch(await sheet.innerText(), /6222/);
  await look(page, 'print');
});

test('the designer sets them, and lets the initiator choose approvers', async t => {
  await makeDraft(server, 'leave-request', templateFile('leave.bpmn', 'zh'), { user: 'mia' });
  const page = await signedIn(t, server, 'mia', '/designer/leave-request/form', { width: 1380 });
  const pick = async (word, option) => {
    await page.getByRole('button', { name: word }).last().click();
    await page.getByRole('option', { name: option, exact: true }).filter({ visible: true }).last().click();
  };
  await page.getByLabel('新字段', { exact: true }).fill('外出时间段');
  await page.keyboard.press('Enter');
  await pick(/最小单位/, '按小时');
  await sees(page, '09:00-12:00, 13:00-18:00');
  await look(page, 'designer-form');
  await savedFile(server, page, 'leave-request');
  await page.goto('/designer/leave-request/flow');
  await page.getByText('直属上级审批').first().click();
  await pick(/^谁[:：]/, '发起人自选');
  await sees(page, '在表单的“直属上级审批人”中选择');
  await look(page, 'designer-chosen');
  const xml = await savedFile(server, page, 'leave-request');
  assert.match(xml, /type="range" unit="hours" hours="09:00-12:00, 13:00-18:00"/);
  await server.deploy(xml);
  const ask = chosen => start('leave-request', { kind: 'annual', period: NEW_YEAR, 直属上级审批人: chosen });
  assert.equal(wrong(await ask([])), '直属上级审批人 required');
  assert.equal(wrong(await ask(['bob', 'ann'])), '直属上级审批人 check');
  const { standing } = await ask(['bob', 'mia']);
  const { tasks } = await server.get(`/v1/tasks?instance_key=${standing.instance_key}`);
  assert.deepEqual(tasks.map(it => it.assignee).sort(), ['bob', 'mia']);
  await pick(/^谁[:：]/, '上级');
  assert.doesNotMatch(await savedFile(server, page, 'leave-request'), /直属上级审批人/);
});
