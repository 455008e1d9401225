// An approval must be earned: the defaults ask everybody whom the page promises, and the pages say what is missing.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { makeDraft, savedFile, templateFile } from './designer.js';
import { company, end, isAccessible, sees, until } from './world.js';

const PHONE = { width: 390, height: 844 };
const ZH = { language: 'zh-CN' };
const ADMIN = { user: 'root', groups: ['admin'] };

let server;
before(async () => {
  server = await company();
  const people = [
    { id: 'root', name: 'Root', groups: ['admin'] },
    { id: 'tim', name: 'Tim Lead', department: 'engineering', leader: 'max' },
    { id: 'eli', name: 'Eli Novak', department: 'engineering', leader: 'tim' },
    { id: 'old', name: 'Olaf Gone', department: 'sales', leader: 'zoe', disabled: true },
    { id: 'sam', name: 'Sam Seller', department: 'sales', leader: 'old' },
    { id: 'noa', name: 'Noa Alone' },
  ];
  await server.post('/v1/directory', { people });
});
after(end);

const button = (within, name) => within.getByRole('button', { name, exact: true });
const row = (page, text) => page.locator('.item', { hasText: text });
const standing = async key => (await server.get(`/v1/instances/${key}`)).standing;
const workOf = async key => (await standing(key)).current_nodes.filter(it => it.waits_for.kind === 'task');
const holders = async key => (await workOf(key)).flatMap(it => it.waits_for.assignee ?? it.waits_for.candidate_groups);
const isWith = (key, names) => until(`it is with ${names}`, async () => String(await holders(key)) === names);

const start = async (definition_key, initiator, variables, business_key) =>
  (await server.post('/v1/instances', { definition_key, initiator, variables, business_key })).instance_key;

async function approve(key, user, variables) {
  const task = (await workOf(key)).find(it => it.waits_for.assignee === user);
  await server.post(`/v1/tasks/${task.key}/complete`, { operator: { user }, decision: 'approve', variables });
}

/** Each state that a test reaches is accessible. With QUORATE_SHOTS, a picture of it goes into that folder. */
async function look(page, name) {
  await isAccessible(page);
  if (process.env.QUORATE_SHOTS) await page.screenshot({ path: join(process.env.QUORATE_SHOTS, `${name}.png`) });
}

const task = (id, name, rules, who) => `<userTask id="${id}" name="${name}"><extensionElements>
  <q:approval onReject="finish" ${rules}><q:participant users="${who}"/></q:approval></extensionElements></userTask>`;

/** A payment whose steps follow each other. */
function payment(key, ...tasks) {
  const ids = ['start', ...tasks.map(it => /id="(.*?)"/.exec(it)[1]), 'end'];
  const lines = ids.slice(1).map((to, at) => `<sequenceFlow id="to-${to}" sourceRef="${ids[at]}" targetRef="${to}"/>`);
  return `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="https://quorate.dev/bpmn"
    xmlns:form="https://quorate.dev/form" targetNamespace="test"><process id="${key}" name="Payment" isExecutable="true">
    <extensionElements><form:fields>
      <form:field name="amount" label="Amount" type="money" currency="EUR"/><form:field name="account" label="Account" type="text"/>
    </form:fields></extensionElements>
    <startEvent id="start"/>${tasks.join('')}<endEvent id="end"/>${lines.join('')}</process></definitions>`;
}

const LEAVE = { kind: 'annual', begins: '2027-03-01', days: 1 };

test('a chain of managers asks all of them, from the nearest one up', async t => {
  await makeDraft(server, 'chain', payment('chain'));
  const page = await server.open(t, '/designer/chain/flow', { user: 'dora', ...ZH });
  const pane = page.getByRole('complementary', { name: '设置' });
  await page.locator('.flow-plus').first().click();
  await page.getByRole('option', { name: '审批' }).first().waitFor();
  await page.keyboard.type('直属上级');
  await page.getByRole('option', { name: '直属上级审批' }).click();
  await pane.getByRole('button', { name: /^谁[:：]/ }).click();
  await pane.getByRole('option', { name: '逐级上级' }).click();
  await sees(page.locator('.board'), '逐级上级，依次全部同意');
  assert.match(await savedFile(server, page, 'chain'), /guarded="\*" onSelf="superior" onEmpty="admins"/);
  await look(page, 'chain');

  await button(pane, '任一人同意').click();
  await sees(page.locator('.board'), '由第一人决定');
  await page.getByRole('link', { name: '发布' }).click();
  await sees(page, '不需要每一级上级都同意，这一步就能通过。');
  await look(page, 'chain-advice');
  await button(page, '依次全部同意').click();
  await page.getByText('不需要每一级上级都同意').waitFor({ state: 'detached' });
  await savedFile(server, page, 'chain');
  await page.getByRole('button', { name: /^发布第/ }).click();
  const key = await until('it is published', () => start('chain', 'eli', { amount: 48_000 }));
  for (const manager of ['tim', 'max', 'dora']) {
    assert.deepEqual(await holders(key), [manager]);
    await approve(key, manager);
  }
  assert.equal((await standing(key)).outcome.class, 'completed');
});

test('a step that is given to the initiator does not go to their manager', async t => {
  await makeDraft(server, 'own', payment('own', task('confirm', 'Confirm', 'onSelf="superior"', 'mia')));
  const page = await server.open(t, '/designer/own/flow', { user: 'dora' });
  const choose = async name => {
    await page.getByRole('button', { name: /^Who: / }).click();
    await page.getByRole('option', { name }).first().click();
    return savedFile(server, page, 'own');
  };
  await page.locator('[data-id=confirm]').click();
  assert.doesNotMatch(await choose('The initiator'), /onSelf/);
  assert.match(await choose('A manager'), /onSelf="superior"/);
});

test('the leave template asks the next manager or an administrator, and the check names who has no manager', async t => {
  await makeDraft(server, 'leave-request', templateFile('leave.bpmn', 'zh'));
  const page = await server.open(t, '/designer/leave-request/publish', { user: 'dora', ...ZH });
  await sees(page, /Noa Alone.*没有上级。他们的申请由流程管理员审批。/);
  assert.equal(await page.getByText('今天都找得到人').count(), 0);
  await look(page, 'without-manager');
  await page.getByRole('button', { name: /^发布第/ }).click();
  const variables = { kind: 'annual', period: { start: '2027-03-01', end: '2027-03-03' } };
  const key = await until('it is published', () => start('leave-request', 'sam', variables));
  assert.deepEqual(await holders(key), ['zoe']);
  assert.deepEqual(await holders(await start('leave-request', 'noa', variables)), ['admin']);
});

test('a draft that would pass for want of a person gets advice', async t => {
  await makeDraft(server, 'lax', payment('lax', task('head', 'Head', 'onEmpty="superior, pass"', 'mia')));
  const page = await server.open(t, '/designer/lax/flow', { user: 'dora' });
  await sees(page, 'If it finds nobody, it is approved without a person.');
  await button(page, 'Ask an administrator then').click();
  assert.match(await savedFile(server, page, 'lax'), /onEmpty="superior, admins"/);
});

test('an approver who is added at the same time has to decide', async t => {
  const key = await start('time-off', 'ines', LEAVE);
  const page = await server.open(t, `/instances/${key}`, { user: 'mia', ...ZH });
  await page.getByRole('button', { name: '转交' }).click();
  await page.getByRole('menuitem', { name: '加签' }).click();
  await page.getByRole('combobox').fill('lea');
  await page.keyboard.press('Enter');
  await sees(page, '对方也同意，本环节才能通过。');
  await sees(page.locator('.effects'), 'Lea Novak');
  await look(page, 'add-approver');
  await button(page.getByRole('dialog'), '加签').click();
  await sees(page, '你表决后为1票，还差1票。');
  await page.getByRole('button', { name: /^同意/ }).click();
  await isWith(key, 'lea');
  await approve(key, 'lea');
  assert.equal((await standing(key)).outcome.code, 'granted');
});

test('a lead hears that somebody who is added at the same time only gives an opinion', async t => {
  await server.deploy(payment('led', task('head', 'Head', '', 'mia').replace('users=', 'part="lead" users=')));
  const page = await server.open(t, `/instances/${await start('led', 'ines', {})}`, { user: 'mia' });
  await page.getByRole('button', { name: 'Pass on' }).click();
  await page.getByRole('menuitem', { name: 'Add an approver' }).click();
  await sees(page, 'so they only give an opinion');
  await page.getByText('After me').click();
  await sees(page, 'Your approval counts only once they have approved too.');
});

test('a substitute is named with the absent person, and a decision that was taken back is marked', async t => {
  const absences = [{ substitute: 'yan', from: '2000-01-01T00:00:00Z', until: '2999-01-01T00:00:00Z' }];
  await server.call('PUT', '/v1/directory/people/moe/absences', { absences });
  await server.deploy(payment('away', task('head', 'Head', '', 'moe'), task('cfo', 'CFO', '', 'fin')));
  const key = await start('away', 'ines', { amount: 5 }, 'away-1');
  const page = await server.open(t, `/instances/${key}?tab=record`, { user: 'ines' });
  await sees(page.locator('.now'), 'Yan Berg for Moe Chen');
  await approve(key, 'yan');
  await sees(page.getByRole('complementary').locator('.time'), 'Yan Berg for Moe Chen');
  await sees(page.getByRole('region', { name: 'Record' }), 'Yan Berg for Moe Chen');
  await page.emulateMedia({ media: 'print' });
  await sees(page.locator('.sheet'), 'Yan Berg for Moe Chen');
  const phone = await server.open(t, `/instances/${key}?tab=progress`, { user: 'ines', ...ZH, ...PHONE });
  await sees(phone, 'Yan Berg（代Moe Chen）');
  await look(phone, 'substitute-phone');

  await server.post(`/v1/instances/${key}/retract`, { node: 'head', operator: { user: 'yan' } });
  const done = await server.open(t, '/done', { user: 'yan' });
  await sees(row(done, 'away-1'), 'taken back');
  await sees(row(done, 'away-1'), 'For Moe Chen');
  await look(done, 'done');
});

test('a change after an approval is shown, and a guarded one asks again and says why', async t => {
  const steps = [task('head', 'Head', 'guarded="amount"', 'mia'), task('books', 'Books', '', 'fin')];
  await server.deploy(payment('late', ...steps, task('cfo', 'CFO', '', 'dora')));
  const shown = await start('late', 'ines', { amount: 100, account: 'DE01' });
  await approve(shown, 'mia');
  await approve(shown, 'fin', { account: 'CH99' });
  const page = await server.open(t, `/instances/${shown}`, { user: 'dora' });
  await sees(page.locator('.doc'), 'changed by Fin Okafor after Mia Young approved');
  await look(page, 'changed');
  await page.goto(`/operate/instances/${shown}`);
  await sees(page, 'Account: changed by Fin Okafor after Mia Young approved');

  const key = await start('late', 'ines', { amount: 100 });
  await approve(key, 'mia');
  await approve(key, 'fin', { amount: 90_000 });
  await page.goto(`/instances/${key}`);
  await sees(page.getByRole('complementary'), 'System asked “Head” again, because Amount changed');
  await sees(page.getByRole('complementary'), 'Mia Young approved, Head (no longer counts)');
  await look(page, 'asked-again');
  const phone = await server.open(t, `/instances/${key}`, { user: 'mia', ...ZH, ...PHONE });
  await sees(phone.locator('.doc'), '因Amount有改动，请“Head”重新审批');
  await look(phone, 'asked-again-phone');
});

test('a voter whose vote is outdated is asked again, and the time line says why', async t => {
  await server.deploy(payment('votes', task('board', 'Board', 'mode="all" guarded="*"', 'mia, max')));
  const key = await start('votes', 'ines', { amount: 100 });
  await approve(key, 'mia');
  await approve(key, 'max', { amount: 200 });
  const page = await server.open(t, `/instances/${key}`, { user: 'mia' });
  await sees(page.locator('.doc'), 'System asked Mia Young again, because Amount changed');
  await look(page, 'voter-asked-again');
});

test('nobody approves values that changed while the page was open, alone or in a batch', async t => {
  const reads = task('head', 'Head', '', 'lea').replace('</ext', '<q:field name="*" access="read"/>$&');
  await server.deploy(payment('seen', reads));
  const keys = [];
  for (const name of ['alone', 'batch-1', 'batch-2']) keys.push(await start('seen', 'ines', { amount: 100 }, name));
  const [alone, changed, commented] = keys;
  const raise = key => server.post(`/v1/instances/${key}/variables`, { variables: { amount: 90_000 } });
  const page = await server.open(t, `/instances/${alone}`, { user: 'lea' });
  await sees(page, '€100.00');
  await raise(alone);
  await sees(page, '€90,000.00');
  await page.getByRole('button', { name: /^Approve/ }).click();
  await sees(page, 'Somebody has changed this meanwhile. Look at it once more. Amount is now €90,000.00.');
  assert.deepEqual(await holders(alone), ['lea']);
  await look(page, 'conflict');
  await page.getByRole('button', { name: /^Approve/ }).click();
  await isWith(alone, '');

  await page.goto('/');
  for (const name of ['batch-1', 'batch-2']) await row(page, name).getByRole('checkbox').check();
  await button(page, 'Approve 2').click({ trial: true });
  // The rows do not show the amount.
  await raise(changed);
  await server.post(`/v1/instances/${commented}/comments`, { operator: { user: 'ines' }, text: 'Please hurry' });
  await button(page, 'Approve 2').click();
  await sees(page, '1 approved, 1 needs you');
  await sees(page, 'Amount is now €90,000.00.');
  assert.deepEqual([await holders(changed), await holders(commented)], [['lea'], []]);
  await look(page, 'batch-conflict');
});

test('a move names what it waives before it is done, and the time line keeps that', async t => {
  await server.deploy(payment('moved', task('head', 'Head', '', 'mia'), task('cfo', 'CFO', '', 'dora')));
  const key = await start('moved', 'ines', { amount: 100 });
  const page = await server.open(t, `/operate/instances/${key}`, { user: ADMIN.user });
  const dialog = page.getByRole('dialog');
  await button(page, 'Move …').click();
  await dialog.getByLabel(/^To/).selectOption('cfo');
  await sees(dialog, 'This waives: Head.');
  await dialog.getByLabel('Reason').fill('Mia agreed by phone');
  await look(page, 'waives');
  await button(dialog, 'Move').click();
  await isWith(key, 'dora');
  await page.goto(`/instances/${key}`);
  await sees(page.getByRole('complementary'), 'Root waived Head');
  await look(page, 'waived');
});

test('a request that has not earned its approval says what is missing, and is asked again', async t => {
  const lines = `<exclusiveGateway id="large" default="past"/><sequenceFlow id="past" sourceRef="large" targetRef="end"/>
    <sequenceFlow id="to-cfo" sourceRef="large" targetRef="cfo">
      <conditionExpression>= decision = "approved"</conditionExpression></sequenceFlow>
    <sequenceFlow id="to-large" sourceRef="head" targetRef="large"/>`;
  const file = payment('unearned', task('head', 'Head', '', 'mia'), task('cfo', 'CFO', 'guarded="amount"', 'dora'));
  await server.deploy(file.replace(/<sequenceFlow id="to-cfo".*?>/, lines));
  const key = await start('unearned', 'ines', { amount: 100 });
  await approve(key, 'mia');
  const page = await server.open(t, `/instances/${key}`, { user: ADMIN.user });
  await sees(page, 'It has stopped, because an approval is missing.');
  await look(page, 'unearned-approval');
  await page.getByRole('link', { name: 'See why' }).click();
  await sees(page.getByRole('region', { name: 'Incident' }), 'its decision was no approval');
  await look(page, 'unearned');
  await button(page, 'Ask again').click();
  await isWith(key, 'dora');
});

test('a payment that has stopped names the refusal or the change that it has met', async t => {
  const pay = '<serviceTask id="pay" q:jobType="pay" q:pays="true"/>';
  const reads = `<exclusiveGateway id="reads"/><sequenceFlow id="on" sourceRef="pay" targetRef="reads"/>
    <sequenceFlow id="yes" sourceRef="reads" targetRef="end"><conditionExpression>= decision = "approve"</conditionExpression></sequenceFlow>
    <sequenceFlow id="again" sourceRef="reads" targetRef="cfo"><conditionExpression>= decision = "reject"</conditionExpression></sequenceFlow>`;
  const cfo = task('cfo', 'CFO', 'guarded="amount"', 'lea').replace('onReject="finish"', '');
  await server.deploy(payment('early', cfo, pay).replace(/<sequenceFlow id="to-end".*?>/, reads));
  const refused = await start('early', 'ines', { amount: 100 });
  const [work] = await workOf(refused);
  await server.post(`/v1/tasks/${work.key}/complete`, { operator: { user: 'lea' }, decision: 'reject' });
  const page = await server.open(t, `/instances/${refused}`, { user: ADMIN.user });
  await sees(page, 'CFO: the rejection by Lea Novak still stands');

  const inner = `<subProcess id="part"><startEvent id="in"/>${cfo}<endEvent id="out"/>
    <sequenceFlow id="first" sourceRef="in" targetRef="cfo"/><sequenceFlow id="last" sourceRef="cfo" targetRef="out"/></subProcess>`;
  await server.deploy(payment('raised', inner, '<serviceTask id="price" q:jobType="price"/>', pay));
  const changed = await start('raised', 'ines', { amount: 100 });
  await approve(changed, 'lea');
  const { jobs } = await server.post('/v1/jobs/activate', { job_type: 'price', worker: 'w', wait_ms: 10_000 });
  await server.post(`/v1/jobs/${jobs[0].key}/complete`, { variables: { amount: 900 } });
  await page.goto(`/operate/instances/${changed}`);
  await sees(page.getByRole('region', { name: 'Incident' }), 'CFO: Amount changed after the approval');
});

test('the stop of a second payment says that a waiver pays again', async t => {
  const pay = '<serviceTask id="pay" name="Pay" q:jobType="twice" q:pays="true"/>';
  await server.deploy(payment('twice', task('cfo', 'CFO', '', 'lea'), pay, task('book', 'Book', '', 'mia')));
  const key = await start('twice', 'ines', { amount: 100 });
  await approve(key, 'lea');
  const { jobs } = await server.post('/v1/jobs/activate', { job_type: 'twice', worker: 'w', wait_ms: 10_000 });
  await server.post(`/v1/jobs/${jobs[0].key}/complete`, {});
  await server.post(`/v1/instances/${key}/reroute`, { to: 'cfo', operator: ADMIN, reason: 'Look again' });
  await approve(key, 'lea');
  const page = await server.open(t, `/operate/instances/${key}`, { user: ADMIN.user });
  await sees(page.getByRole('region', { name: 'Incident' }), 'pay may have paid before');
  await sees(page.getByRole('region', { name: 'Incident' }), 'Pay: a payment may have been made already');
  assert.equal(await button(page, 'Ask again').count(), 0);
  await look(page, 'paid-before');
  await button(page, 'Waive …').click();
  await sees(page.getByRole('dialog'), 'it pays now, even if it has paid before');
  await look(page, 'pay-again');
});

test('a waiver that a change has outdated is moved back or waived again, and the time line has the reason', async t => {
  const steps = [task('head', 'Head', 'guarded="amount"', 'mia'), task('cfo', 'CFO', '', 'dora')];
  await server.deploy(payment('outdated', ...steps));
  const stopped = async () => {
    const key = await start('outdated', 'ines', { amount: 100 });
    await server.post(`/v1/instances/${key}/reroute`, { to: 'cfo', operator: ADMIN, reason: 'It is small' });
    await server.post(`/v1/instances/${key}/variables`, { variables: { amount: 90_000 } });
    await approve(key, 'dora');
    return key;
  };
  const [moved, waived] = [await stopped(), await stopped()];
  const page = await server.open(t, `/operate/instances/${moved}`, { user: ADMIN.user });
  const dialog = page.getByRole('dialog');
  await sees(page.getByRole('region', { name: 'Incident' }), 'Head: Amount changed after this step was passed');
  assert.equal(await button(page, 'Ask again').count(), 0);
  await look(page, 'outdated-waiver');
  await button(page, 'Move it back …').click();
  await dialog.getByLabel('Reason').fill('It is not small any more');
  await button(dialog, 'Move').click();
  await isWith(moved, 'mia');

  await page.goto(`/operate/instances/${waived}`);
  await button(page, 'Waive …').click();
  await page.getByLabel('Reason').fill('The board has agreed');
  await look(page, 'waive');
  await button(page, 'Waive and go on').click();
  await until('it has ended', async () => (await standing(waived)).outcome?.class === 'completed');
  await page.goto(`/instances/${waived}`);
  await sees(page.getByRole('complementary'), 'The board has agreed');
});

test('a migration names the step that it drops before it is done', async t => {
  const [head, cfo] = [task('head', 'Head', '', 'mia'), task('cfo', 'CFO', '', 'dora')];
  await server.deploy(payment('migrated', head, cfo));
  await start('migrated', 'ines', { amount: 100 });
  await server.deploy(payment('migrated', head));
  const page = await server.open(t, '/definitions/migrated?version=1', { user: ADMIN.user });
  await button(page, 'Move instances …').click();
  await sees(page.getByRole('dialog'), 'This waives: CFO.');
  await look(page, 'migration');
});
