// The page of the definitions.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { cluster, end, isAccessible, ROOT, sees } from './world.js';

const demo = name => readFileSync(join(ROOT, 'tools/demo', name), 'utf8');
const expense = key => demo('expense.bpmn').replace('id="expense"', `id="${key}"`);

let server;
before(async () => ([server] = await cluster(1)));
after(end);

const button = (within, name) => within.getByRole('button', { name, exact: true });
const versions = async key =>
  (await server.get(`/v1/definitions?definition_key=${key}`)).definitions.map(it => it.version);

function choose(page, files) {
  const chosen = Object.entries(files).map(([name, text]) => ({
    name,
    mimeType: 'text/xml',
    buffer: Buffer.from(text),
  }));
  return page.locator('input[type=file]').setInputFiles(chosen);
}

test('a dropped file shows its findings on the shapes, and is deployed once it is mended', async it => {
  const page = await server.open(it, '/definitions', { user: 'root' });
  const broken = expense('trip').replace('amount &gt; 1000', 'amount &gt;');
  const dataTransfer = await page.evaluateHandle(text => {
    const dropped = new DataTransfer();
    dropped.items.add(new File([text], 'trip.bpmn'));
    return dropped;
  }, broken);
  await page.locator('.middle > .zone').dispatchEvent('drop', { dataTransfer });
  await sees(page, 'cannot be deployed yet: 1 error');
  assert.equal(await page.locator('.dia-pin[data-of=amount-large]').textContent(), '1');
  assert(await button(page, 'Deploy as version 1').isDisabled());
  await page.keyboard.press('j');
  await page.locator('.marks [aria-current=true]').waitFor();
  await isAccessible(page);

  await choose(page, { 'notes.bpmn': 'not XML' });
  await sees(page, 'This file can’t be drawn');
  await sees(page, 'cannot be deployed yet');

  await choose(page, { 'trip.bpmn': expense('trip') });
  await sees(page, 'trip.bpmn can be deployed');
  assert.deepEqual((await server.get('/v1/definitions')).definitions, [], 'the check deploys nothing');
  await page.keyboard.press('Control+Enter');
  await sees(page, 'Deployed: Expense approval v1');
  assert.deepEqual(await versions('trip'), [1]);
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()]);
  assert.equal(readFileSync(await download.path(), 'utf8'), expense('trip'));

  await choose(page, { 'trip.bpmn': expense('trip') });
  await sees(page, 'is deployed already, as version 1');
});

test('a process and a decision are deployed together, and the decision shows its table', async it => {
  const page = await server.open(it, '/definitions/nothing', { user: 'root', theme: 'dark', language: 'zh-CN' });
  await choose(page, { 'pair.bpmn': expense('pair').replace('targetRef="', 'targetRef="no-') });
  await sees(page, '连线的终点不在这个流程中。');
  await button(page, '放弃').click();
  await choose(page, { 'pair.bpmn': expense('pair'), 'discount.dmn': demo('discount.dmn') });
  await button(page, '部署').click();
  await page.getByRole('link', { name: /Discount of an order/ }).click();
  await page.getByRole('cell', { name: '>= 1000' }).waitFor();
  assert.deepEqual(await versions('pair'), [1]);
  await isAccessible(page);
  await page.goto('/definitions/nothing');
  await sees(page, '没有部署过“nothing”');
});

test('two versions are compared, and running instances move to the newer one', async it => {
  await server.deploy(expense('claim'));
  const variables = { amount: 5, answer_within: 'PT48H' };
  const start = async () => (await server.post('/v1/instances', { definition_key: 'claim', variables })).instance_key;
  const keys = [await start(), await start()];
  const second = expense('claim')
    .replaceAll('"manager-review"', '"head-review"')
    .replace('Manager reviews', 'Head reviews')
    .replace('&gt; 1000', '&gt; 2000');
  const page = await server.open(it, '/definitions/claim', { user: 'root' });
  await page.getByRole('link', { name: '2', exact: true }).waitFor();
  await choose(page, { 'claim.bpmn': second });
  await button(page, 'Compare with the new file').click();
  await page.locator('del', { hasText: /1,?000/ }).waitFor();
  await page.locator('ins', { hasText: /2,?000/ }).waitFor();

  // Somebody else deploys the same file first.
  await server.deploy(second);
  await button(page, 'Deploy as version 2').click();
  await button(page, 'Compare with version 2').click();
  assert.deepEqual(await versions('claim'), [2, 1]);
  await page
    .getByRole('listitem')
    .filter({ hasText: /^\d+Head reviewsNew/ })
    .waitFor();
  await page
    .getByRole('group', { name: 'Version 1' })
    .locator('[data-element-id=manager-review][data-state=incident]')
    .waitFor();
  await page
    .getByRole('group', { name: 'Version 2' })
    .locator('[data-element-id=head-review][data-state=added]')
    .waitFor();
  await isAccessible(page);

  await button(page, 'Move instances …').click();
  await sees(page, '0 of 2 instances can move');
  await sees(page, 'needs manager-review');
  await page.getByLabel('“Manager reviews” becomes').selectOption('head-review');
  await sees(page, '2 of 2 instances can move');
  const versionOf = async key => (await server.get(`/v1/instances/${key}`)).standing.definition_version;
  assert.deepEqual(await Promise.all(keys.map(versionOf)), [1, 1]);
  await button(page, 'Move 2 instances').click();
  await sees(page, '2 of 2 instances moved');
  assert.deepEqual(await Promise.all(keys.map(versionOf)), [2, 2]);
});
