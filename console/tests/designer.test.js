// The designer from end to end, as a new user meets it. With QUORATE_PICTURES=FOLDER, it takes the pictures of
// docs/model/designer.md on its way.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { makeDraft, purchaseFiles, savedFile, templateFile } from './designer.js';
import { company, end, isAccessible, sees, until } from './world.js';

let server;
before(async () => (server = await company()));
after(end);

const button = (within, name) => within.getByRole('button', { name, exact: true });
const card = (page, name) => page.locator('.board-card', { has: page.getByText(name, { exact: true }) });
const tab = (page, name) => page.getByRole('link', { name, exact: true }).click();
const answered = page => page.locator('.hold.trial[aria-busy=false]').waitFor();

async function picture(page, name) {
  if (!process.env.QUORATE_PICTURES) return;
  await until('it is saved', async () => !(await page.locator('[data-saving=saving]').count()));
  await page.locator('.toast').first().waitFor({ state: 'detached' });
  await page.screenshot({ path: join(process.env.QUORATE_PICTURES, `designer-${name}.png`), animations: 'disabled' });
}

async function add(page, place, typed, option) {
  await button(page, `Add a step ${place}`).first().click();
  await page.getByRole('combobox', { name: 'A step, a department or a person' }).fill(typed);
  await page.getByRole('option', { name: option }).first().click();
}

async function rename(page, from, to) {
  await card(page, from).click();
  await page.getByRole('textbox', { name: 'Name', exact: true }).fill(to);
  await page.keyboard.press('Enter');
  await card(page, to).waitFor();
}

async function suppose(page, name, amount) {
  const left = page.locator('.left');
  await left.getByRole('combobox', { name: 'Started by' }).fill(name);
  await page.keyboard.press('Enter');
  await left.getByLabel('Amount').fill(amount);
  return left;
}

async function publish(page, version) {
  await button(page, `Publish version ${version}`).click();
  await sees(page, `Version ${version} is published`);
}

/** Fills in the start page, and gives the key of the new instance. */
async function start(t, key, fields) {
  const page = await server.open(t, `/start/${key}`, { user: 'ines' });
  for (const [label, value] of Object.entries(fields)) {
    const field = page.getByLabel(new RegExp(`^${label}`)).first();
    await (value.option ? field.selectOption(value.option) : field.fill(value));
  }
  await page.getByRole('button', { name: /^Submit/ }).click();
  await page.waitForURL(/\/instances\/\d+/);
  return /\d+$/.exec(page.url())[0];
}

async function approve(user, instance, more = {}) {
  const { groups } = (await server.get(`/v1/directory/people/${user}`)).person;
  const inbox = `/v1/inbox?user=${user}${groups.map(it => `&groups=${it}`).join('')}`;
  const { key } = await until(`work for ${user}`, async () =>
    (await server.get(inbox)).tasks.find(it => it.instance_key === instance),
  );
  await server.post(`/v1/tasks/${key}/complete`, { operator: { user, groups }, decision: 'approve', ...more });
}

const outcomeOf = instance =>
  until('the end', async () => (await server.get(`/v1/instances/${instance}`)).standing.outcome?.code);

test('a trial finds that a purchase with only one branch forgets a new supplier; the next purchase admits one', async t => {
  const page = await server.open(t, '/', { user: 'dora' });
  await tab(page, 'Designer');
  await tab(page, 'New process');
  await page.getByRole('button', { name: /^Purchase contract/ }).click();
  await button(page, 'Legal: Lea Novak').waitFor();
  await button(page, 'Archive: Ann Keller').click();
  await page.getByRole('option', { name: 'Bob Kim' }).click();
  await isAccessible(page);
  await page.getByRole('button', { name: /^Use this template/ }).click();
  await page.locator('[data-id=large]').click();
  await page.getByRole('button', { name: /^Route: / }).click();
  await page.getByRole('option', { name: 'the first branch that applies' }).click();
  await card(page, 'Department heads vote').click();
  await sees(page.locator('.faces'), 'Max Brandt');
  await picture(page, 'flow');
  await button(page, 'BPMN').click();
  await page.locator('.dia[aria-busy=false] [data-element-id=heads]').waitFor();
  await button(page, 'Cards').click();
  await tab(page, 'Form');
  await page.getByLabel('New field', { exact: true }).fill('Delivery date');
  await picture(page, 'form');
  await tab(page, 'Publish');
  await publish(page, 1);

  await tab(page, 'Try it');
  const left = await suppose(page, 'Ines', '864000');
  await left.getByLabel('New supplier').selectOption('Yes');
  await sees(page, '“Vet the supplier” is left out');
  await button(left, 'Save as a test case').click();
  await page.getByRole('dialog').getByLabel('Vet the supplier').selectOption('must be reached');
  await page.getByRole('dialog').getByLabel('Name').fill('New supplier, large');
  await button(page, 'Save').click();
  await sees(left, 'It does not reach “Vet the supplier”.');
  await picture(page, 'try');
  await button(page, 'Take all that apply').click();
  await page.locator('[data-id=admit][data-state=ahead]').waitFor();

  await tab(page, 'Publish');
  await sees(page.getByRole('list', { name: 'Changes', exact: true }), /branch/i);
  await page.getByLabel(/^Note/).fill('New suppliers are admitted, also for large amounts.');
  await sees(page, 'The test case passes');
  await publish(page, 2);

  const instance = await start(t, 'purchase-contract', {
    'Goods or services': '240 laser sensors',
    Amount: '864000',
    Supplier: 'Hengce Optics',
    'New supplier': { option: 'Yes' },
    Payment: { option: 'In instalments' },
  });
  await approve('lea', instance);
  await approve('fin', instance, { variables: { budget_item: 'Machines' } });
  for (const user of ['mia', 'max', 'moe', 'zoe']) await approve(user, instance);
  await approve('dora', instance, { signature: { kind: 'picture', reference: 'ink' } });
  const admission = await until('the admission', async () =>
    (await server.get('/v1/instances?definition_key=purchase-contract-admission')).instances.at(0),
  );
  assert.equal(admission.title, 'Hengce Optics');
  await approve('yan', admission.key);
  await approve('ann', instance);
  assert.equal(await outcomeOf(instance), 'signed');
  assert((await server.get('/v1/copies?user=bob')).copies.some(it => it.instance_key === instance));

  // The admission is changed by itself. The next publication of the purchase must not take that back.
  const { xml } = await server.get('/v1/definitions/purchase-contract-admission');
  await server.deploy(xml.replace('Quality review"', 'Quality visits"'));
  await tab(page, 'Flow');
  await rename(page, 'Apply the seal', 'Seal');
  await tab(page, 'Publish');
  await button(page, 'Use the newer one').click();
  await publish(page, 3);
  assert.match((await server.get('/v1/definitions/purchase-contract-admission')).xml, /Quality visits/);
});

test('an approval is drawn on an empty page, tried as each person, published, started and decided', async t => {
  const page = await server.open(t, '/designer?template=expense', { user: 'dora' });
  const word = name => page.getByRole('complementary').getByRole('button', { name }).last().click();
  const enter = async (name, text) => (await word(name), await page.keyboard.type(text), page.keyboard.press('Enter'));
  await button(page, 'Start from scratch').click();
  await page.getByLabel('Name of the process').fill('Donation');
  await page.keyboard.press('Enter');
  await tab(page, 'Form');
  await page.getByLabel('New field', { exact: true }).fill('Amount required');
  await page.keyboard.press('Enter');
  await tab(page, 'Flow');

  await add(page, 'after Start', 'conditions', /^Conditions/);
  await page.locator('.board-when').first().click();
  await word('Field: choose');
  await page.getByRole('option', { name: 'Amount' }).click();
  await enter('Value: enter', '1000');
  await add(page, 'in the branch Amount is more than €1,000', 'heads', /^Heads of departments approves?/);
  await word(/^Vote$/);
  await sees(page.locator('.board'), '3 of 5 must approve');
  await add(page, 'after Start', 'parallel', /^In parallel/);
  await add(page, 'in the branch no step yet', 'Lea', /^Lea Novak approves/);
  await add(page, 'in the branch no step yet', 'finance', /^Finance approves/);
  await sees(page, 'No problems found.');

  await tab(page, 'Try it');
  await suppose(page, 'Ines', '5000');
  await page.locator('.board-card[data-state=ahead]', { hasText: 'Heads' }).waitFor();
  for (const name of ['Lea Novak', 'Fin Okafor', 'Max Brandt', 'Mia Young', 'Moe Chen']) {
    await sees(page, `You are acting as ${name}`);
    await answered(page);
    await button(page, 'Approve').click();
  }
  await sees(page, 'Finished: ');
  await tab(page, 'Publish');
  await publish(page, 1);
  assert.match(await savedFile(server, page, 'donation'), /BPMNShape/);

  const instance = await start(t, 'donation', { Amount: '5000' });
  const lea = await server.open(t, `/instances/${instance}`, { user: 'lea' });
  await sees(lea, 'Because: Amount is more than €1,000');
  await lea.getByRole('button', { name: /^Approve/ }).click();
  await until('Lea has decided', async () =>
    (await server.get('/v1/done?user=lea')).items.some(it => it.instance_key === instance),
  );
  for (const user of ['fin', 'zoe', 'mia']) await approve(user, instance);
  assert.equal((await server.get(`/v1/instances/${instance}`)).standing.outcome, null, 'two votes are not enough');
  await approve('max', instance);
  assert.equal(await outcomeOf(instance), 'approved');
});

test('a template in Chinese gets a key of its own, with its other files', async t => {
  await makeDraft(server, 'purchase-contract', purchaseFiles());
  const page = await server.open(t, '/designer?template=leave', { user: 'dora', language: 'zh', theme: 'dark' });
  await sees(page, '直属上级审批');
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await page.waitForURL('**/purchase-contract-2/flow');
  await sees(page, '检查没有发现问题。');
  await button(page, '在“部门会签”之后添加环节').click();
  await picture(page, 'add-zh');
  const { files } = await server.get('/v1/drafts/purchase-contract-2');
  const { definitions, decisions } = await server.post('/v1/definitions', { resources: files, dry_run: true });
  const made = [...definitions, ...decisions];
  assert.deepEqual(
    made.map(it => it.key ?? it.id),
    ['', '-admission', '-limit'].map(it => `purchase-contract-2${it}`),
  );
  assert.deepEqual(
    made.flatMap(it => it.notices),
    [],
  );
});

test('a file is opened, saved and exported without a changed byte', async t => {
  const buffer = Buffer.from(`\ufeff${templateFile('seal.bpmn', 'zh').replaceAll('\n', '\r\n')}<!-- kept -->`);
  const page = await server.open(t, '/designer?template=seal', { user: 'dora' });
  await page.locator('input[type=file]').setInputFiles({ name: 'seal.bpmn', mimeType: 'text/xml', buffer });
  await tab(page, 'Publish');
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Export BPMN').click()]);
  assert.deepEqual(readFileSync(await download.path()), buffer);
});

test('two people at one draft keep each other’s work, also through undo, a reload and a restart', async t => {
  const key = 'leave-request';
  await makeDraft(server, key, templateFile('leave.bpmn'));
  const [mia, max] = await Promise.all(['mia', 'max'].map(user => server.open(t, `/designer/${key}/flow`, { user })));
  await mia.getByRole('img', { name: 'Max Brandt is here too' }).waitFor();
  await card(max, 'Manager approval').waitFor();

  // While the server is away, both change the same version.
  await server.kill();
  await rename(mia, 'Manager approval', 'Boss decides');
  await add(max, 'after Manager approval', 'Lea', /^Lea Novak approves/);
  await Promise.all([mia, max].map(it => it.locator('[data-saving=failed]').waitFor()));
  await server.start();
  for (const page of [mia, max]) {
    for (const name of ['Boss decides', 'Lea Novak approves']) await card(page, name).waitFor();
    await savedFile(server, page, key);
  }

  await mia.reload();
  await button(mia, 'Undo').click();
  await card(max, 'Manager approval').waitFor();
  await card(mia, 'Lea Novak approves').waitFor();
  await button(max, 'Undo').click();
  await card(mia, 'Lea Novak approves').waitFor({ state: 'detached' });
  assert.doesNotMatch(await savedFile(server, max, key), /Boss|"lea"/);
});
