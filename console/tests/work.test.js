// My work: the lists of a person, the pane beside them, and the keys.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { company, end, isAccessible, sees, until } from './world.js';

let server;
before(async () => (server = await company()));
after(end);

const row = (page, text) => page.locator('.item', { hasText: text });
const pane = page => page.getByRole('complementary');
const button = (within, name) => within.getByRole('button', { name });
const instance = async key => (await server.get(`/v1/instances?business_key=${key}`)).instances[0];
const decisions = async key => (await server.get(`/v1/instances/${(await instance(key)).key}`)).standing.decisions;

async function leave(key, initiator = 'ines') {
  const variables = { kind: 'annual', begins: '2027-03-01', days: 1 };
  return server.post('/v1/instances', { definition_key: 'time-off', business_key: key, initiator, variables });
}

test('a newcomer chooses a person, and sees the work by its due time', async t => {
  const page = await server.open(t, '/');
  await isAccessible(page);
  await button(page, 'Mia Young').click();
  await sees(page, /10 open, 1 late/);
  // The currency comes with the definition, after the rows.
  await sees(row(page, 'PO-1183'), '€1,260,000');
  assert.match(
    await page.locator('.rows').innerText(),
    /^Late\s1\s+Air conditioning[^]*€1,260,000[^]*Unclaimed: Managers/,
  );
  await row(page, 'PO-1187').click();
  await sees(pane(page), 'The line is waiting for them.');
  await sees(pane(page), 'With your vote it is 3 of 4. 1 more is needed.');
  await isAccessible(page);
  await page.emulateMedia({ colorScheme: 'dark' });
  await isAccessible(page);
});

test('a decision by key can be undone, and is sent when the page is left', async t => {
  await leave('held');
  const page = await server.open(t, '/', { user: 'mia' });
  // Nothing is sent by a timer, however slow this machine is.
  await page.clock.install();
  await row(page, 'held').click();
  await sees(pane(page), 'Then it ends');
  await page.clock.pauseAt(Date.now() + 60_000);
  await page.keyboard.press('a');
  await row(page, 'held').waitFor({ state: 'detached' });
  await button(page, 'Undo').click();
  await page.clock.resume();
  await page.clock.fastForward(10_000);
  await row(page, 'held').click();
  await sees(pane(page), 'Then it ends');
  assert.deepEqual(await decisions('held'), []);
  await page.keyboard.press('a');
  await page.goto('/v1/cluster/status');
  await until('it is sent', async () => (await instance('held')).outcome);
});

test('a reject needs its opinion, and a key does nothing while somebody types', async t => {
  await leave('refused');
  const page = await server.open(t, '/', { user: 'mia' });
  await row(page, 'refused').click();
  await button(pane(page), 'Reject').click();
  await sees(pane(page), 'This decision needs an opinion.');
  await page.keyboard.type('a bad week');
  await sees(pane(page), 'You reject it. Then it ends: Rejected.');
  await button(pane(page), 'Reject').click();
  await row(page, 'refused').waitFor({ state: 'detached' });
  assert.equal((await instance('refused')).outcome.class, 'rejected');
  await page.keyboard.press('g');
  await page.keyboard.press('d');
  await row(page, 'refused').click();
  await sees(pane(page), 'a bad week');
});

test('many are decided at once, each with its result', async t => {
  await Promise.all([leave('many-1'), leave('many-2')]);
  const page = await server.open(t, '/', { user: 'mia' });
  await page.getByRole('textbox', { name: 'Title, number' }).fill('many-');
  await until('both are shown', async () => (await page.locator('.item').count()) === 2);
  await page.keyboard.press('Escape');
  await page.keyboard.press('ControlOrMeta+a');
  // Somebody is quicker at one of them, just as the batch goes out.
  await page.route('**/batch-complete', async route => {
    await server.post(`/v1/instances/${(await instance('many-2')).key}/withdraw`, { operator: { user: 'ines' } });
    await route.continue();
  });
  await button(pane(page), 'Approve 2').click();
  await sees(pane(page), '1 approved, 1 needs you');
  await sees(pane(page), /Somebody else has already handled this.*Withdrawn/);
  assert.equal((await instance('many-1')).outcome.code, 'granted');
  await isAccessible(page);
});

test('work comes and goes by itself, and can be claimed', async t => {
  const page = await server.open(t, '/', { user: 'max' });
  await button(row(page, 'TR-0017'), 'Claim').waitFor();
  await server.post('/v1/instances', {
    definition_key: 'travel',
    business_key: 'live',
    initiator: 'ann',
    variables: { trip: 'Lisbon', amount: 9, cost_centre: '4100' },
  });
  await button(row(page, 'Lisbon'), 'Claim').click();
  await until('max has it', async () => (await server.get('/v1/tasks?holder=max&business_key=live')).tasks.length);
  const [task] = (await server.get('/v1/tasks?business_key=TR-0017')).tasks;
  await server.post(`/v1/tasks/${task.key}/claim`, { operator: { user: 'mia', groups: ['managers'] } });
  await row(page, 'TR-0017').waitFor({ state: 'detached' });
});

test('a saved filter is there in another browser', async t => {
  const page = await server.open(t, '/', { user: 'yan' });
  await row(page, 'PO-1187').waitFor();
  await page.keyboard.press('s');
  await page.getByLabel('Amount, at least').fill('1000000');
  await page.getByLabel('Save it under').fill('Millions');
  await button(page, 'Show 1').click();
  await button(page, 'Millions').waitFor();
  const other = await server.open(t, '/', { user: 'yan' });
  await button(other, 'Millions 1').click();
  assert.deepEqual(await other.locator('.item a').allInnerTexts(), ['Air conditioning of the clean room']);
});

test('the initiator reminds and withdraws; a copy is read; anything is found', async t => {
  const page = await server.open(t, '/mine', { user: 'ann' });
  await row(page, 'PO-1195').click();
  await button(pane(page), 'Remind').click();
  await sees(page, 'Reminded');
  await button(pane(page), 'Withdraw').click();
  await sees(page.getByRole('dialog'), '2 people need not decide any more');
  await button(page.getByRole('dialog'), 'Withdraw').click();
  await sees(row(page, 'PO-1195'), 'Withdrawn');
  await page.keyboard.press('ControlOrMeta+k');
  await page.getByRole('combobox', { name: 'Find and do' }).fill('interfero');
  await page.getByRole('option', { name: 'Interferometer' }).waitFor();
  await isAccessible(page);
  await page.keyboard.press('Enter');
  await sees(page, 'We need it for the audit.');

  const dora = await server.open(t, '/copies', { user: 'dora' });
  await row(dora, 'LV-0409').dblclick();
  await until(
    'it is read',
    async () => (await server.get('/v1/copies?user=dora')).copies.find(it => it.business_key === 'LV-0409').read_at,
  );
});

test('when somebody else takes the item away, the rest of an opinion decides no other one', async t => {
  const { instance_key } = await leave('taken');
  const page = await server.open(t, '/', { user: 'mia' });
  await row(page, 'taken').click();
  await sees(pane(page), 'Leave · taken');
  await pane(page).getByRole('textbox').pressSequentially('in my opinion');
  await server.post(`/v1/instances/${instance_key}/withdraw`, { operator: { user: 'ines' } });
  await row(page, 'taken').waitFor({ state: 'detached' });
  await sees(pane(page), 'This no longer needs your decision.');
  await page.keyboard.type(' just a bad idea');
  await sees(pane(page), 'Leave · taken');
  assert.equal(await button(page, 'Undo').count(), 0);
});

test('the second click of a double click decides nothing, and a batch leaves out what has changed', async t => {
  const [{ instance_key }] = await Promise.all([leave('twice-1'), leave('twice-2')]);
  const page = await server.open(t, '/', { user: 'mia' });
  await row(page, 'twice-2').click();
  await sees(pane(page), 'Leave · twice-2');
  await button(pane(page), 'Approve').dispatchEvent('click', { detail: 2 });
  await row(page, 'twice-1').getByRole('checkbox').check();
  await row(page, 'twice-2').getByRole('checkbox').check();
  await server.post(`/v1/instances/${instance_key}/variables`, { variables: { days: 29 } });
  await sees(row(page, 'twice-1'), '29 days off');
  await button(pane(page), 'Reject 2').click();
  await sees(pane(page), 'This decision needs an opinion.');
  await sees(pane(page), 'Somebody has changed this meanwhile.');
  assert.deepEqual([await decisions('twice-1'), await decisions('twice-2')], [[], []]);
});

test('a reject that was undone is still a reject when it is sent again', async t => {
  await leave('undone');
  const page = await server.open(t, '/', { user: 'mia' });
  await page.clock.install();
  await row(page, 'undone').click();
  await sees(pane(page), 'Then it ends');
  await page.clock.pauseAt(Date.now() + 60_000);
  await page.keyboard.press('r');
  await page.keyboard.type('too long');
  await page.keyboard.press('Control+Enter');
  await row(page, 'undone').waitFor({ state: 'detached' });
  await button(page, 'Undo').click();
  await page.clock.resume();
  await row(page, 'undone').click();
  await pane(page).getByLabel('Why are you rejecting it?').press('Control+Enter');
  await page.goto('/v1/cluster/status');
  await until('it is rejected', async () => (await instance('undone')).outcome?.class === 'rejected');
});
