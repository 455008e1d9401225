// Starting and deciding an approval, on a desk and on a phone.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { company, end, isAccessible, sees, until } from './world.js';

let server;
before(async () => (server = await company()));
after(end);

const button = (within, name) => within.getByRole('button', { name });
const keyOf = async key => (await server.get(`/v1/instances?business_key=${key}`)).instances[0].key;
const read = key => server.get(`/v1/instances/${key}`);
const waitsAt = (key, nodes) =>
  until(
    `it waits at ${nodes}`,
    async () => String((await server.get(`/v1/instances/${key}/current-nodes`)).nodes.sort()) === nodes,
  );
const decide = async (key, node, user, more = {}) => {
  const task = (await read(key)).standing.current_nodes.find(it => it.node === node && it.waits_for.assignee === user);
  return server.post(`/v1/tasks/${task.key}/complete`, { operator: { user }, decision: 'approve', ...more });
};

test('a purchase is started, returned once, and approved by three people', async t => {
  const page = await server.open(t, '/start', { user: 'ines' });
  await page.getByRole('link', { name: 'Purchase' }).click();
  await page.getByLabel('Item 1').fill('Oven');
  await page.getByLabel('Units 1').fill('0');
  await page.getByLabel('Price 1').fill('300,000');
  await button(page, 'Submit').click();
  await sees(page, 'Order at least one.');
  await sees(page, 'This must be filled in.');
  await isAccessible(page);
  await page.getByLabel('What for').fill('Reflow oven');
  await page.getByLabel('Supplier').fill('Heatwell');
  await page.getByLabel('Units 1').fill('2');
  await sees(page.getByRole('complementary'), 'Because: more than 500,000');
  await sees(page, '€600,000.00');
  await page.getByLabel('Price 1').fill('30000');
  await page.getByText('Dora Lang').waitFor({ state: 'detached' });
  await page
    .getByLabel('Files')
    .setInputFiles({ name: '报价 1.txt', mimeType: 'text/plain', buffer: Buffer.from('an offer') });
  await sees(page, '报价 1.txt');
  await button(page, 'Submit').click();
  await page.waitForURL(/instances/);
  const [path, key] = /\/instances\/(\d+)/.exec(page.url());
  const become = async name => {
    await button(page, 'settings').click();
    await Promise.all([page.waitForEvent('load'), button(page.getByRole('dialog'), name).click()]);
    await page.goto(path);
  };

  await become('Mia Young');
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('link', { name: '报价 1.txt' }).click(),
  ]);
  assert.equal(readFileSync(await download.path(), 'utf8'), 'an offer');
  await sees(page, /Then: .*Legal review \(Lea Novak\)/);
  await button(page, 'Approve').click();
  await waitsAt(key, 'finance,law');

  await become('Lea Novak');
  await button(page, 'Return').click();
  const dialog = page.getByRole('dialog');
  await dialog.getByRole('radio', { name: 'Request' }).check();
  await sees(dialog.locator('.effects'), 'Ines Lind');
  assert.match(
    await dialog.locator('.effects').innerText(),
    /Gets work[^]*Ines Lind[^]*2 people need not decide[^]*Fin Okafor[^]*Mia Young/,
  );
  await isAccessible(page);
  await waitsAt(key, 'finance,law');
  await dialog.getByLabel('Reason').fill('One is enough');
  await button(dialog, 'Return to').click();
  await waitsAt(key, 'begun');

  await become('Ines Lind');
  await sees(page, 'Lea Novak has returned it. One is enough');
  await page.getByLabel('Units 1').fill('1');
  await sees(page, '€30,000.00');
  await button(page, 'Submit again').click();
  await waitsAt(key, 'manager');
  await decide(key, 'manager', 'mia');
  await decide(key, 'law', 'lea');

  await become('Fin Okafor');
  await button(page, 'Approve').click();
  await sees(page, 'This must be filled in.');
  await page.getByLabel('Cost centre').fill('4100');
  await page.keyboard.press('ControlOrMeta+Enter');
  const ended = await until('it is ordered', async () => (await read(key)).standing.outcome && read(key));
  assert.deepEqual([ended.standing.outcome.code, ended.variables.amount], ['ordered', 30000]);
  await page.goto(path);
  await sees(page.getByRole('complementary'), /Mia Young approved, Line manager \(no longer counts\)/);
});

test('what is typed stays as a draft, and a change by somebody else is marked before it is approved', async t => {
  const key = await keyOf('PO-1190');
  const page = await server.open(t, `/instances/${key}`, { user: 'zoe' });
  await page.getByLabel('Delivery').fill('Monthly');
  await sees(page, 'Draft saved');
  await page.reload();
  assert.equal(await page.getByLabel('Delivery').inputValue(), 'Monthly');
  const meanwhile = act =>
    page.route('**/complete', async route => {
      if (!route.request().postDataJSON().dry_run) (await act?.(), (act = null));
      await route.continue();
    });
  await meanwhile(() => server.post(`/v1/instances/${key}/variables`, { variables: { delivery: 'Weekly' } }));
  await button(page, 'Approve').click();
  await sees(page, 'Somebody has changed this meanwhile.');
  await sees(page, 'changed by somebody else');
  assert.equal((await read(key)).variables.delivery, 'Weekly');
  // The vote of another person changes nothing that she has seen.
  await meanwhile(() => decide(key, 'heads', 'moe'));
  await button(page, 'Approve').click();
  await until('her vote counts', async () => (await read(key)).variables.delivery === 'Monthly');
});

test('who comes too late hears who was quicker', async t => {
  const key = await keyOf('PO-1187');
  const page = await server.open(t, `/instances/${key}`, { user: 'mia' });
  await page.route('**/complete', async route => {
    if (!route.request().postDataJSON().dry_run)
      for (const user of ['yan', 'zoe']) await decide(key, 'heads', user).catch(() => {});
    await route.continue();
  });
  await button(page, 'Approve').click();
  await sees(page, /Somebody else has already handled this\. Zoe Iqbal approved .* Now: General manager \(Dora Lang\)/);
});

test('a signed approval prints as one page', async t => {
  const key = await keyOf('PO-1183');
  for (const user of ['mia', 'max', 'moe', 'yan']) await decide(key, 'heads', user, { opinion: `Fine by ${user}` });
  const page = await server.open(t, `/instances/${key}`, { user: 'dora' });
  await button(page, 'Approve').click();
  await page.getByLabel('type your name').fill('Dora Lang');
  await button(page, 'Sign and decide').click();
  await until('it is ordered', async () => (await read(key)).standing.outcome);
  await page.goto(`/instances/${key}`);
  await page.emulateMedia({ media: 'print' });
  await sees(page, 'Fine by yan');
  await until('the signature is shown', () => page.getByAltText('Signature').evaluate(it => it.naturalWidth > 0));
  assert.equal((await page.pdf({ format: 'A4' })).toString('latin1').match(/\/Type \/Page\b/g).length, 1);
});

test('help is asked for and given, with a comment, a diagram and a record', async t => {
  const key = await keyOf('PO-1192');
  const page = await server.open(t, `/instances/${key}`, { user: 'max', theme: 'dark' });
  await button(page, 'Diagram').click();
  await page.locator('[data-element-id="heads"][data-state=current]').waitFor();
  await button(page, 'Comments').click();
  await page.getByRole('textbox', { name: 'Comment' }).fill('<b>See</b> the sheet');
  await page
    .getByLabel('Attachments')
    .setInputFiles({ name: 'sheet.txt', mimeType: 'text/plain', buffer: Buffer.from('figures') });
  await sees(page, 'sheet.txt');
  await page.getByRole('textbox', { name: 'Comment' }).press('ControlOrMeta+Enter');
  await sees(page.locator('.talk .time'), '<b>See</b> the sheet');
  await isAccessible(page);
  await button(page, 'Pass on').click();
  await page.getByRole('menuitem', { name: 'Ask for help' }).click();
  await page.getByRole('combobox').fill('bob');
  await page.keyboard.press('Enter');
  await sees(page.locator('.effects'), 'Bob Kim');
  await button(page.getByRole('dialog'), 'Ask for help').click();
  await page.waitForURL('/');

  const helper = await server.open(t, `/instances/${key}?tab=record`, { user: 'bob' });
  await sees(helper.locator('.doc'), 'asked Bob Kim for help');
  assert.equal(await button(helper, 'Approve').count(), 0);
  await helper.getByRole('textbox', { name: 'Opinion' }).fill('It is a fair price');
  await button(helper, 'Give back').click();
  await button(helper.getByRole('dialog'), 'Give back').click();
  await until(
    'max has it again',
    async () => (await server.get(`/v1/tasks?instance_key=${key}&holder=max`)).tasks.length,
  );
  assert.match(JSON.stringify(await server.get(`/v1/instances/${key}/trace`)), /It is a fair price/);
});

test('on a phone, in Chinese, leave is asked for and granted', async t => {
  const phone = { width: 390, height: 844, language: 'zh-CN' };
  const fits = async page => {
    await isAccessible(page);
    assert(
      await page.evaluate(() =>
        [...document.querySelectorAll('main, main .scroll')].every(it => it.scrollWidth <= it.clientWidth),
      ),
    );
  };
  const page = await server.open(t, '/', { user: 'bob', ...phone });
  await page.getByRole('link', { name: '发起流程' }).tap();
  await page.getByRole('link', { name: 'Leave' }).tap();
  await page.getByLabel('Kind').selectOption('private');
  await page.getByLabel('First day').fill('2027-05-03');
  await page.getByLabel('Days').fill('一');
  await sees(page, '格式不正确');
  await page.getByLabel('Days').fill('１７');
  await fits(page);
  await button(page, '提交').tap();
  await page.waitForURL(/instances/);
  const key = /\d+$/.exec(page.url())[0];

  const mia = await server.open(t, '/', { user: 'mia', ...phone });
  await mia.getByText('17 days off').waitFor();
  await fits(mia);
  await mia.getByText('17 days off').tap();
  const yes = await button(mia, '同意').boundingBox();
  assert(yes.height >= 44 && yes.y > 700, 'a thumb reaches it');
  await fits(mia);
  await button(mia, '同意').tap();
  await until('it is granted', async () => (await read(key)).standing.outcome);
});

test('an address that leads nowhere says so', async t => {
  const page = await server.open(t, `/instances/${1000n << 21n}`, { user: 'mia' });
  await sees(page, 'There is no such approval');
  await page.goto('/nowhere');
  await sees(page, 'There is no such page');
});

test('a task for everybody takes a No and a word of its own, and an initiator who approves stays an approver', async t => {
  await server.deploy(`<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:form="https://quorate.dev/form" xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="t">
    <process id="sorted" isExecutable="true">
      <extensionElements><form:fields><form:field name="safe" label="Is it safe" type="yesno" later="true"/></form:fields></extensionElements>
      <startEvent id="s"/><sequenceFlow id="a" sourceRef="s" targetRef="sort"/>
      <userTask id="sort"><extensionElements><quorate:field name="safe" access="required"/></extensionElements></userTask>
      <sequenceFlow id="b" sourceRef="sort" targetRef="which"/><exclusiveGateway id="which"/>
      <sequenceFlow id="c" sourceRef="which" targetRef="hurry"><conditionExpression>= decision = "urgent"</conditionExpression></sequenceFlow>
      <sequenceFlow id="f" sourceRef="which" targetRef="e"><conditionExpression>= decision = "normal"</conditionExpression></sequenceFlow>
      <userTask id="hurry" quorate:assignee="bob"/><sequenceFlow id="d" sourceRef="hurry" targetRef="e"/><endEvent id="e"/>
    </process></definitions>`);
  const { instance_key: key } = await server.post('/v1/instances', { definition_key: 'sorted', initiator: 'moe' });
  const page = await server.open(t, `/instances/${key}`, { user: 'moe' });
  await page.getByLabel('Is it safe').selectOption('No');
  await sees(page, 'Then it stops: no branch matches');
  await button(page, 'Decide otherwise').click();
  await page.getByRole('menuitem', { name: 'urgent' }).click();
  await waitsAt(key, 'hurry');
  assert.equal((await read(key)).variables.safe, false);
  await server.post(`/v1/instances/${key}/retract`, { node: 'sort', operator: { user: 'moe' } });
  await page.goto(`/instances/${key}`);
  await page.getByLabel('Is it safe').selectOption('Yes');
  await button(page, 'Reject').waitFor();
});

test('forms of Camunda are dropped beside their process, and are filled in at the start and at a task', async t => {
  const form = (id, components) => JSON.stringify({ type: 'default', id, components });
  const link = id => `<extensionElements><zeebe:formDefinition formId="${id}"/></extensionElements>`;
  const required = { required: true };
  const files = {
    'visit.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="urn:visit"
      xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" xmlns:quorate="https://quorate.dev/bpmn">
      <process id="visit" name="Visit" isExecutable="true"><startEvent id="s">${link('ask')}</startEvent>
      <userTask id="host" name="Host" quorate:assignee="ines">${link('host')}</userTask><endEvent id="e"/>
      <sequenceFlow id="f" sourceRef="s" targetRef="host"/><sequenceFlow id="g" sourceRef="host" targetRef="e"/>
      </process></definitions>`,
    'ask.form': form('ask', [
      { type: 'textfield', key: 'address.city', label: 'City', validate: required },
      { type: 'dynamiclist', path: 'guests', label: 'Guests', components: [{ type: 'textfield', key: 'name' }] },
    ]),
    'host.form': form('host', [
      { type: 'text', text: '# A visit from {{address.city}}\nPlease say **who** leads it.' },
      { type: 'textfield', key: 'address.city', label: 'City', disabled: true },
      { type: 'select', key: 'leader', label: 'Leader', valuesExpression: '=guests.name', validate: required },
      { type: 'number', key: 'address.floor', label: 'Floor', defaultValue: 2 },
      { type: 'checkbox', key: 'lunch', label: 'Lunch' },
      { type: 'datetime', subtype: 'time', key: 'at', timeLabel: 'Served at', conditional: { hide: '=not(lunch)' } },
    ]),
  };
  const admin = await server.open(t, '/definitions', { user: 'root' });
  const dropped = Object.entries(files).map(([name, it]) => ({ name, mimeType: 'text/xml', buffer: Buffer.from(it) }));
  await admin.locator('input[type=file]').setInputFiles(dropped);
  await button(admin, /^Deploy$/).click();
  await sees(admin, 'Deployed: Visit v1, ask v1, host v1');

  const page = await server.open(t, '/start/visit', { user: 'ines' });
  await page.getByLabel('City').fill('Bonn');
  await page.getByLabel('name 1').fill('Kim');
  await button(page, 'Submit').click();
  await sees(page, 'A visit from Bonn');
  await page.getByLabel('Leader').selectOption('Kim');
  assert.equal(await page.getByLabel('Served at').count(), 0);
  await page.getByLabel('Lunch').selectOption('Yes');
  await page.getByLabel('Served at').fill('12:30');
  await isAccessible(page);
  const key = page.url().match(/instances\/(\d+)/)[1];
  await button(page, /^Approve/).click();
  const ended = await until('it has ended', async () => (await read(key)).standing.outcome && read(key));
  const address = { city: 'Bonn', floor: 2 };
  assert.deepEqual(ended.variables, {
    address,
    guests: [{ name: 'Kim' }],
    leader: 'Kim',
    lunch: true,
    at: '12:30',
    decision: 'approve',
  });
});
