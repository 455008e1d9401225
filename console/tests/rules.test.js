// Rules: who may change and waive them, that every partition obeys them, and their pages.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { makeDraft, savedFile, templateFile } from './designer.js';
import { cluster, company, end, isAccessible, sees, until } from './world.js';

after(end);

const CFO = { kind: 'approval', when: 'amount > 50000', roles: ['CFO'] };
const PEOPLE = [{ id: 'fay', name: 'Fay Chief', roles: ['CFO'] }, ...['ann', 'ines', 'wil', 'cas'].map(id => ({ id }))];

const payment = (field = 'amount', pays = 'q:pays="true"') => `<definitions targetNamespace="test"
  xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="https://quorate.dev/bpmn" xmlns:form="https://quorate.dev/form">
  <process id="invoice" name="Invoice" isExecutable="true"><extensionElements><form:fields>
    <form:field name="${field}" label="Amount" type="money" currency="EUR"/></form:fields></extensionElements>
  <startEvent id="start"/><userTask id="check" name="Check" q:assignee="ann"/>
  <userTask id="pay" name="Pay" q:assignee="cas" ${pays}/><endEvent id="end"/>
  <sequenceFlow id="a" sourceRef="start" targetRef="check"/><sequenceFlow id="b" sourceRef="check" targetRef="pay"/>
  <sequenceFlow id="c" sourceRef="pay" targetRef="end"/></process></definitions>`;

const standing = async (server, key) => (await server.get(`/v1/instances/${key}`)).standing;
const complete = (server, key, node, user) =>
  server.post(`/v1/instances/${key}/nodes/${node}/complete`, { operator: { user }, decision: 'approve' });

/** A request of 90,000 that only ann has approved. */
async function checked(server, business_key) {
  const start = { definition_key: 'invoice', initiator: 'ines', variables: { amount: 90000 }, business_key };
  const { instance_key } = await server.post('/v1/instances', start);
  await complete(server, instance_key, 'check', 'ann');
  return instance_key;
}

test('only who may deploy changes a rule, every partition obeys it, and only the right waive passes it', async () => {
  const [server] = await cluster(1, { signsIn: true });
  const as = async (owner, rights) => {
    const { secret } = await server.post('/v1/tokens', { owner, rights });
    const caller = Object.assign(Object.create(server), { headers: { authorization: `Bearer ${secret}` } });
    return (method, path, body) => caller.call(method, path, body);
  };
  await server.post('/v1/directory', { people: PEOPLE });
  await server.deploy(payment());
  const [owner, modeller] = [await as('owner', ['deploy:invoice']), await as('modeller', ['deploy'])];
  await assert.rejects(owner('PUT', '/v1/rules/cfo', CFO), /NOT_AUTHORIZED/);
  await assert.rejects(modeller('PUT', '/v1/rules/cfo', { ...CFO, when: 'amount >' }), /INVALID_ARGUMENT/);
  const { reach } = await modeller('PUT', '/v1/rules/cfo', CFO);
  assert.deepEqual([reach[0].definition_key, reach[0].payments], ['invoice', ['pay']]);
  const keys = await Promise.all([...'abcdefghijkl'].map(it => checked(server, it)));
  assert(new Set(keys.map(it => BigInt(it) >> 55n)).size > 1, 'they are in several partitions');
  for (const key of keys) assert.equal((await standing(server, key)).incidents[0].code, 'RULE_BROKEN');
  await assert.rejects(owner('DELETE', '/v1/rules/cfo'), /NOT_AUTHORIZED/);
  await assert.rejects(server.deploy(payment('total', '')), /has lost amount/);

  await server.kill();
  await server.start();
  assert.deepEqual((await owner('GET', '/v1/rules')).rules[0].rule.roles, ['CFO']);
  const [waive, sent] = [`/v1/instances/${keys[0]}/waive`, { rule: 'cfo', reason: 'Fay agreed by phone' }];
  for (const rights of [['administer', 'act-for', 'deploy', 'audit'], ['waive:other']])
    await assert.rejects((await as('ann', rights))('POST', waive, sent), /NOT_AUTHORIZED/);
  const wil = await as('wil', ['waive:invoice']);
  await assert.rejects(wil('POST', waive, { rule: 'cfo' }), /REASON_REQUIRED/);
  await wil('POST', waive, sent);
  await complete(server, keys[0], 'pay', 'cas');
  const { outcome, rules, waivers } = await standing(server, keys[0]);
  assert.deepEqual([outcome.class, rules[0].verdict, waivers[0].operator], ['completed', 'waived', 'wil']);
  const { entries } = await server.get(`/v1/instances/${keys[0]}/trace`);
  assert.equal(entries.find(it => it.kind === 'rule.waived').opinion, sent.reason);

  // A person who may act for others is not the CFO by that.
  const step = { node: 'pay', before: true, users: ['fay'], operator: { user: 'root', groups: ['admin'] } };
  await server.post(`/v1/instances/${keys[1]}/steps`, step);
  await (
    await as('ann', ['act-for'])
  )('POST', `/v1/instances/${keys[1]}/nodes/pay/complete`, { operator: { user: 'fay' } });
  assert.equal((await standing(server, keys[1])).incidents[0].code, 'RULE_BROKEN');

  assert.equal((await modeller('DELETE', '/v1/rules/cfo')).removed, true);
  assert.deepEqual((await standing(server, await checked(server, 'free'))).incidents, []);
  const audit = (await server.get('/v1/audit?page_size=1000')).entries;
  const told = audit.map(it => `${it.user} ${it.operation} ${it.result}`);
  for (const one of [
    'owner SetRule NOT_AUTHORIZED',
    'modeller SetRule OK',
    'wil WaiveRule OK',
    'modeller RemoveRule OK',
  ])
    assert(told.includes(one), one);
  assert.match(JSON.stringify(audit.find(it => it.operation === 'SetRule' && it.result === 'OK')), /amount > 50000/);
});

const button = (within, name) => within.getByRole('button', { name, exact: true });

async function look(page, name) {
  await isAccessible(page);
  if (process.env.QUORATE_SHOTS) await page.screenshot({ path: join(process.env.QUORATE_SHOTS, `${name}.png`) });
}

async function chooseTheCfo(page) {
  await page.getByRole('button', { name: /^Who approves/ }).click();
  await page.getByRole('combobox', { name: 'Who approves' }).fill('CFO');
  await page.keyboard.press('Enter');
  await page.keyboard.press('Escape');
}

test('rules are chosen as sentences, and a stopped request is asked for or waived', async t => {
  const server = await company();
  await server.post('/v1/directory', { people: PEOPLE });
  await server.deploy(payment());
  await makeDraft(server, 'payment-request', templateFile('payment.bpmn'));
  const page = await server.open(t, '/designer/payment-request/flow', { user: 'dora' });
  await button(page, 'Add to: Rules').click();
  await page.getByRole('menuitem', { name: 'Above an amount, a certain person approves' }).click();
  await chooseTheCfo(page);
  await page.getByRole('button', { name: /^When it applies/ }).click();
  await page.getByRole('button', { name: /^Value/ }).click();
  await page.getByRole('textbox', { name: 'Value' }).fill('60000');
  await page.keyboard.press('Enter');
  await look(page, 'designer');
  const written = /<quorate:rule id="rule-1" kind="approval" when="= amount (>|&gt;) 60000" roles="CFO" ?\/>/;
  await until('the rule is in the file', async () => written.test(await savedFile(server, page, 'payment-request')));

  await page.goto('/rules');
  await button(page, 'Add a rule').click();
  await page.getByRole('menuitem', { name: 'Above an amount, a certain person approves' }).click();
  await chooseTheCfo(page);
  await look(page, 'dialog');
  await button(page, 'Save').click();
  await sees(page.locator('section'), /is more than €50,000, somebody with the role CFO approves\./);
  await look(page, 'company');

  const [asked, waived] = [await checked(server, 'asked'), await checked(server, 'waived')];
  await page.goto(`/operate/instances/${asked}`);
  await sees(page, 'If Amount is more than €50,000, somebody with the role CFO approves.');
  await look(page, 'incident');
  await button(page, 'Ask somebody …').click();
  await page.getByRole('combobox', { name: 'Approver' }).fill('Fay Chief');
  await page.getByRole('option', { name: /Fay Chief/ }).click();
  await button(page, 'Ask').click();
  await sees(page, 'Fay Chief has it now.');
  await complete(server, asked, 'pay', 'fay');
  assert.equal((await standing(server, asked)).current_nodes[0].waits_for.assignee, 'cas');

  const chinese = await server.open(t, `/operate/instances/${waived}`, { user: 'wil', language: 'zh-CN' });
  await button(chinese, '免除…').click();
  await chinese.getByLabel('原因').fill('电话已确认');
  await look(chinese, 'waive-zh');
  await button(chinese, '免除并继续').click();
  await sees(chinese, '已免除。');
  await chinese.goto(`/instances/${waived}`);
  await sees(chinese, /免除了一条规则：.*须由角色为“CFO”的人审批。.*电话已确认/);
  await look(chinese, 'waived-zh');
  await chinese.emulateMedia({ media: 'print' });
  await sees(chinese.locator('article'), /免除了一条规则：.*电话已确认/);
});

test('a step that pays can say what tells its instalments apart', async t => {
  const server = await company();
  await makeDraft(server, 'payment-request', templateFile('payment.bpmn'));
  const page = await server.open(t, '/designer/payment-request/flow', { user: 'dora' });
  await page.click('[data-id=pay]');
  await button(page, 'Add to: Payment').click();
  await page.getByRole('menuitem', { name: 'Instalments' }).click();
  await page.getByRole('button', { name: /^Instalments/ }).click();
  await page.getByRole('option', { name: 'Due date' }).click();
  await page.keyboard.press('Escape');
  await sees(page, 'It pays once for each Due date');
  await look(page, 'instalments');
  const written = /quorate:paysFor="due"/;
  await until('the file names it', async () => written.test(await savedFile(server, page, 'payment-request')));
});

test('a payment that could repeat another has a finding until it names its part', async t => {
  const server = await company();
  const balance =
    '<userTask id="rest" name="Balance" quorate:assignee="dora" quorate:pays="true" quorate:skipExpression="${settled}"/>';
  const file = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="t">
    <process id="two" name="Two payments" isExecutable="true">
      <startEvent id="s"/><sequenceFlow id="f1" sourceRef="s" targetRef="first"/>
      <userTask id="first" name="Deposit" quorate:assignee="dora" quorate:pays="true"/>
      <sequenceFlow id="f2" sourceRef="first" targetRef="rest"/>
      ${balance}
      <sequenceFlow id="f3" sourceRef="rest" targetRef="e"/><endEvent id="e" quorate:outcome="paid"/>
    </process></definitions>`;
  await makeDraft(server, 'two', file);
  const page = await server.open(t, '/designer/two/flow', { user: 'dora' });
  await page.click('[data-id=rest]');
  const finding = page.getByText('It can stop after “Deposit” has paid').first();
  await finding.waitFor();
  await look(page, 'second-payment');
  await button(page, 'Add to: Payment').click();
  await page.getByRole('menuitem', { name: 'Part' }).click();
  await page.getByRole('button', { name: /^Part/ }).click();
  await page.keyboard.type('balance');
  await page.keyboard.press('Enter');
  await sees(page, 'It pays the balance');
  await finding.waitFor({ state: 'hidden' });
  await until('the file names it', async () => /quorate:paysPart="balance"/.test(await savedFile(server, page, 'two')));
});
