// The check of the rules in the designer, as a new user meets it. With QUORATE_SHOTS=FOLDER, it takes pictures.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { makeDraft, purchaseWithCfo, templateFile } from './designer.js';
import { company, end, folder, isAccessible, PROGRAM, sees, until } from './world.js';

/** A search has a low priority, so it takes as long as other tests hold it up. The runner ends a test that hangs. */
const SEARCH = { timeout: 0 };

let server;
before(async () => (server = await company()));
after(end);

const button = (within, name) => within.getByRole('button', { name, exact: true });
const tab = (page, name) => page.getByRole('link', { name, exact: true }).click();
const verdict = (page, word) => page.locator(`.proof[data-verdict=${word}]`).waitFor(SEARCH);
const quorate = (...words) => spawnSync(PROGRAM, words, { encoding: 'utf8', env: { QUORATE_ENDPOINT: server.url } });

async function look(page, name) {
  await isAccessible(page);
  if (process.env.QUORATE_SHOTS) await page.screenshot({ path: join(process.env.QUORATE_SHOTS, `${name}.png`) });
}

async function addTheRule(page) {
  await button(page, 'Add to: Rules').click();
  await page.getByRole('menuitem', { name: 'Above an amount, a certain person approves' }).click();
  await page.getByRole('button', { name: /^Who approves/ }).click();
  await page.getByRole('option', { name: /^CFO/ }).click();
  await page.keyboard.press('Escape');
}

async function setThreshold(page, value) {
  await page.getByRole('button', { name: /^Value: / }).click();
  await page.getByRole('textbox', { name: 'Value' }).fill(value);
  await page.keyboard.press('Enter');
}

async function addTheBranch(page, threshold) {
  await page.getByRole('button', { name: /^Add a branch to All/ }).click();
  await page.getByRole('button', { name: /^Field: / }).click();
  await page.getByRole('option', { name: 'Amount' }).first().click();
  await setThreshold(page, threshold);
  await page.getByRole('button', { name: /^Add a step .*Amount is more than/ }).click();
  await page.getByRole('combobox', { name: 'A step, a department or a person' }).fill('CFO');
  await page.getByRole('option', { name: /^CFO approves/ }).click();
}

async function approve(user, instance, more = {}) {
  const { groups, roles } = (await server.get(`/v1/directory/people/${user}`)).person;
  const operator = { user, groups: [...groups, ...roles] };
  const inbox = `/v1/inbox?user=${user}${operator.groups.map(it => `&groups=${it}`).join('')}`;
  const { key } = await until(`work for ${user}`, async () =>
    (await server.get(inbox)).tasks.find(it => it.instance_key === instance),
  );
  await server.post(`/v1/tasks/${key}/complete`, { operator, decision: 'approve', ...more });
}

async function finishedPurchase() {
  const variables = { subject: 'Sensors', amount: 55_000, supplier: 'Hengce Optics', payment: 'delivery' };
  const start = { definition_key: 'purchase-contract', initiator: 'ines', variables };
  const { instance_key } = await server.post('/v1/instances', start);
  await approve('lea', instance_key);
  await approve('fin', instance_key, { variables: { budget_item: 'Machines' } });
  for (const user of ['mia', 'max', 'moe', 'zoe', 'cleo', 'ann']) await approve(user, instance_key);
  return instance_key;
}

test('a moved threshold is seen on the cards and mended, and the record of the next purchase is sound', async t => {
  const page = await server.open(t, '/designer', { user: 'dora' });
  await tab(page, 'New process');
  await page.getByRole('button', { name: /^Purchase contract/ }).click();
  await page.getByRole('button', { name: /^Use this template/ }).click();
  await addTheRule(page);
  await addTheBranch(page, '60000');

  await tab(page, 'Publish');
  await page.getByText(/^A request can break a rule: If Amount is more than €50,000, somebody/).waitFor(SEARCH);
  assert(await button(page, 'Publish version 1').isDisabled());
  await look(page, 'broken');
  await button(page, 'Show the case').click();
  await sees(page.locator('[data-id=signed][data-finding=error]'), 'Signed');
  await sees(page.locator('.board-card', { hasText: 'CFO' }), 'Not reached');
  await look(page, 'case');
  const steps = page.getByRole('region', { name: 'The shortest case' }).getByRole('listitem');
  await steps.first().click();
  await page.locator('[data-id=law][data-state=current]').waitFor();
  for (let left = await steps.count(); left > 1; left--) await button(page, 'Next').click();
  await sees(page, 'The last check stops it');
  await button(page, 'Keep this case').click();
  await button(page, 'Save').click();
  await sees(page.locator('.cases'), 'It gets stuck at “Signed”.');

  await tab(page, 'Flow');
  await page.getByRole('button', { name: /^Amount is more than €60,000/ }).click();
  await setThreshold(page, '50000');
  await page.getByRole('heading', { name: 'Purchase contract' }).getByRole('button').click();
  await sees(page, 'The draft has changed since the last check');
  assert.equal(await page.locator('.proof-verdict').count(), 0);

  // The CFO could still hand the step to somebody else.
  await button(page, 'Check again').click();
  await page.locator('.proof-verdict', { hasText: 'broken' }).waitFor(SEARCH);
  await look(page, 'beside-the-rule');
  await button(page, 'Show the case').click();
  await sees(steps, 'transferred it to');
  await page.getByRole('button', { name: /^Forbid transfers at/ }).click();
  await sees(page, 'The draft has changed since this case was found');

  await tab(page, 'Publish');
  await verdict(page, 'holds');
  await sees(page, 'The test case passes');
  await page.getByText('What was covered').click();
  await sees(page.locator('.proof dl'), '€50,000.00');
  await look(page, 'holds');
  await button(page, 'Publish version 1').click();
  await sees(page, 'Version 1 is published');

  await page.goto(`/instances/${await finishedPurchase()}`);
  await page.getByRole('button', { name: /^More/ }).click();
  const download = page.waitForEvent('download');
  await page.getByRole('menuitem', { name: 'Download the signed record' }).click();
  const [record, key] = [await (await download).path(), join(folder(), 'key.pem')];
  writeFileSync(key, quorate('record', 'key').stdout);
  const verified = quorate('verify', record, '--key', key);
  assert.equal(verified.status, 0, verified.stderr);
  assert.match(verified.stdout, /cleo.*rule rule-1 held|rule rule-1 held.*cleo/s);
  writeFileSync(record, readFileSync(record, 'utf8').replaceAll('cleo', 'uwe'));
  assert.equal(quorate('verify', record, '--key', key).status, 1);
});

test('a check that waits or is cancelled proves nothing, and publishing then needs a tick', async t => {
  const files = purchaseWithCfo(50_000, 'zh').map(it => ({
    ...it,
    content: it.content.replaceAll('purchase-contract', 'cancelled'),
  }));
  await makeDraft(server, 'cancelled', files);
  const page = await server.open(t, '/designer/cancelled/flow', { user: 'dora', language: 'zh-CN' });
  // The request never arrives, so the check can't end before it is cancelled.
  await page.route('**/v1/proofs', () => {});
  await tab(page, '发布');
  await verdict(page, 'searching');
  await look(page, 'searching-zh');
  const anyway = page.getByRole('checkbox', { name: /^不经证明直接发布/ });
  await anyway.check();
  await until('it can be published', () => button(page, '发布第1版').isEnabled());
  await anyway.uncheck();
  await button(page.locator('.proof'), '取消').click();
  await sees(page, '规则未经证明');
  assert(await button(page, '发布第1版').isDisabled());
  await anyway.check();
  await button(page, '发布第1版').click();
  await sees(page, '第1版已发布');
});

test('a draft without rules is published without waiting for the check', async t => {
  await makeDraft(server, 'plain', templateFile('leave.bpmn', 'en').replace(/(<process id=")[^"]+/, '$1plain'));
  const page = await server.open(t, '/designer/plain/flow', { user: 'dora' });
  await page.route('**/v1/proofs', () => {});
  await tab(page, 'Publish');
  await verdict(page, 'searching');
  await button(page, 'Publish version 1').click();
  await sees(page, 'Version 1 is published');
});
