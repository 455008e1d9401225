// The Flow tab of the designer: cards, keys, the clipboard, the diagram, and parts without a card.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { makeDraft, purchaseFiles, savedFile } from './designer.js';
import { company, end, isAccessible, ROOT, sees, until } from './world.js';

const KEY = 'purchase-contract';
const EXPENSE = readFileSync(join(ROOT, 'tools/demo/expense.bpmn'), 'utf8').replace(
  'id="expense"',
  'id="drawn-elsewhere"',
);

let server;
before(async () => (server = await company()));
after(end);

const button = (within, name) => within.getByRole('button', { name, exact: true });
const card = (page, id) => page.locator(`.board [data-id="${id}"]`);
const shape = (page, id) => page.locator(`.dia[aria-busy=false] [data-element-id="${id}"]`);
const names = page => page.locator('.board-card b').allTextContents();
const isChosen = (page, text) => page.locator('.board [aria-pressed=true]:focus', { hasText: text }).waitFor();
const press = async (page, ...keys) => {
  for (const key of keys) await page.keyboard.press(key);
};

/** Waits until these cards follow each other. */
const follow = (page, ...wanted) =>
  until(wanted.join(', '), async () => `|${(await names(page)).join('|')}|`.includes(`|${wanted.join('|')}|`));

/** The nodes to which lines lead from a node, in the text of a file. */
const nextOf = (xml, id) =>
  [...xml.matchAll(/<[\w:]*sequenceFlow [^>]*>/g)]
    .filter(([line]) => line.includes(`sourceRef="${id}"`))
    .map(([line]) => /targetRef="(.*?)"/.exec(line)[1]);

async function open(it, key, files, options) {
  await makeDraft(server, key, files);
  const page = await server.open(it, `/designer/${key}/flow`, { user: 'dora', ...options });
  await page.locator('.board .is-end').last().waitFor();
  await page.locator('.pane [data-name]').waitFor();
  return page;
}

async function drag(page, from, to, key) {
  await from.hover();
  await page.mouse.down();
  const start = await from.boundingBox();
  await page.mouse.move(start.x, start.y);
  const box = await to.boundingBox();
  await page.mouse.move(box.x + box.width / 2, box.y + box.height / 2, { steps: 2 });
  if (key) await page.keyboard.down(key);
  await page.mouse.up();
  if (key) await page.keyboard.up(key);
}

test('keys choose, find, add, move and delete steps', async it => {
  const page = await open(it, KEY, purchaseFiles());
  await press(page, 'ArrowDown', 'ArrowDown', 'ArrowDown', 'ArrowRight');
  await isChosen(page, 'Finance review');
  await press(page, 'ArrowDown');
  await isChosen(page, 'Department heads vote');

  await press(page, '+');
  const list = page.getByRole('combobox', { name: 'A step, a department or a person' });
  await list.fill('finan');
  await isAccessible(page);
  // The Enter that ends the composition of a word takes no entry.
  await list.dispatchEvent('keydown', { key: 'Enter', isComposing: true });
  await press(page, 'Enter');
  await isChosen(page, 'Finance approves');
  await press(page, '+');
  await list.press('s');
  await press(page, 'Enter');
  await page.locator('.board-card.is-auto[aria-pressed=true]:focus').waitFor();
  await press(page, 'Backspace');
  await isChosen(page, 'Finance approves');
  await press(page, 'Shift+ArrowDown');
  await follow(page, 'Department heads vote', 'Finance approves', 'CEO approval');
  const id = await page.locator('.board [aria-pressed=true]').getAttribute('data-id');
  const xml = await savedFile(server, page, KEY);
  assert.deepEqual([nextOf(xml, 'heads'), nextOf(xml, id)], [['large'], ['chief']]);
  assert.match(xml.slice(xml.indexOf(`<userTask id="${id}"`)).split('</userTask>')[0], /groups="finance"/);
  assert.equal(xml.match(/<serviceTask/g).length, 1);

  await card(page, 'checks').click();
  await press(page, 'Space');
  await sees(page, '3 branches, 3 steps');
  assert.equal(await card(page, 'law').count(), 0);
  await press(page, '/');
  await page.getByRole('combobox', { name: 'Find a step' }).fill('legal r');
  await press(page, 'Enter');
  await isChosen(page, 'Legal review');
  // In the pane, no key deletes the card.
  await press(page, 'Enter');
  await page.locator('.pane [data-name]:focus').waitFor();
  await press(page, 'Tab', 'Backspace', 'Escape');
  await isChosen(page, 'Legal review');
});

test('a card is dragged, copied to another process, and a branch asks before its steps are deleted', async it => {
  await makeDraft(server, 'drawn-elsewhere', EXPENSE);
  const page = await open(it, KEY, purchaseFiles());
  await drag(page, card(page, 'archive'), button(page, 'Add a step after Department heads vote'));
  await follow(
    page,
    'Department heads vote',
    'Copy to the archive',
    'CEO approval',
    'Vet the supplier',
    'Apply the seal',
  );
  await drag(page, card(page, 'heads'), button(page, 'Add a step in the branch otherwise'), 'Alt');
  await follow(
    page,
    'Department heads vote',
    'Copy to the archive',
    'CEO approval',
    'Vet the supplier',
    'Department heads vote',
  );

  await button(page, 'Add a branch to By condition').click();
  await isChosen(page, 'no condition yet');
  await press(page, 'Delete');
  await isChosen(page, 'By condition');
  await card(page, 'large-admit').click();
  await press(page, 'Delete');
  await sees(page.getByRole('dialog'), 'It contains 1 step: Vet the supplier');
  await button(page.getByRole('dialog'), 'Delete').click();
  await follow(page, 'CEO approval', 'Department heads vote');
  const xml = await savedFile(server, page, KEY);
  assert.deepEqual(
    [nextOf(xml, 'heads'), nextOf(xml, 'seal'), nextOf(xml, 'large').length],
    [['archive'], ['signed'], 2],
  );

  await card(page, 'checks').click();
  await press(page, 'ControlOrMeta+c');
  // A new load of the page keeps nothing but the clipboard.
  await page.goto('/designer/drawn-elsewhere/flow');
  await card(page, 'director-approval').click();
  await press(page, 'ControlOrMeta+v');
  await follow(page, 'Director approves', 'Legal review', 'Finance review', 'Look up the limit');
  assert.match(await savedFile(server, page, 'drawn-elsewhere'), /participant groups="law" asOne="true"/);
});

test('the diagram edits the same file, and a part without a card is replaced when one knows the difference', async it => {
  const page = await open(it, 'drawn-elsewhere', EXPENSE);
  await card(page, 'finance-objection').click();
  await sees(page.locator('.pane'), 'Continues when time is up');
  await button(page, 'Open it in the diagram').click();
  await shape(page, 'no-objection').and(page.locator('[data-state=current]')).waitFor();
  await shape(page, 'no-objection').dblclick();
  await sees(page.locator('.flow-source'), '= answer_within');
  await page.getByLabel('Name of the shape').fill('Finance is silent');
  await press(page, 'Enter');
  await sees(page.locator('.pane'), 'Finance is silent');
  const renamed = EXPENSE.replace('No answer in time', 'Finance is silent');
  assert.equal(
    (await savedFile(server, page, 'drawn-elsewhere'))
      .split('</bpmn:process>')[0]
      .replace(/\s+xmlns:(bpmndi|dc|di)=".*?"/g, ''),
    renamed.split('</bpmn:process>')[0],
  );

  // Nobody could give a fork in a part its conditions, or delete it again.
  await button(page, 'Add a step on this line').click();
  await page.getByRole('option', { name: 'Decision table' }).waitFor();
  assert.equal(await page.getByRole('option', { name: /Conditions|In parallel/ }).count(), 0);
  await press(page, 'Escape');

  await shape(page, 'director-approval').click();
  await isAccessible(page);
  await button(page, 'Add a step after Director approves').click();
  await page.getByRole('combobox', { name: 'A step' }).fill('copy to finance');
  await press(page, 'Enter');
  await sees(page.locator('.dia[aria-busy=false] [data-state=current]'), 'Copy to');
  await drag(page, shape(page, 'check-receipts'), button(page, 'Add a step after Expense submitted'));
  await shape(page, 'director-approval').click();
  await button(page, 'Delete this step').click();
  await press(page, 'v');
  await follow(page, 'Check the receipts', 'Manager reviews', 'Finance may object', 'Copy to Finance');

  await card(page, 'finance-objection').click();
  await button(page, 'Make it a card…').click();
  await sees(page.getByRole('dialog'), 'the record says “approved”');
  await button(page, 'Make it a card').click();
  await page.locator('.is-ask[data-id=finance-objection]').waitFor();
  const xml = await savedFile(server, page, 'drawn-elsewhere');
  assert.match(xml, /<quorate:deadline after="= answer_within" action="pass"/);
  assert.match(xml, /<!-- Expense approval/);
  assert.doesNotMatch(xml, /boundaryEvent/);
  await server.deploy(xml);
});

test('on a phone the cards are one column, and a step is moved without dragging', async it => {
  const page = await open(it, KEY, purchaseFiles('zh'), { language: 'zh', width: 390, height: 800 });
  assert(await page.locator('.board-view').evaluate(view => view.scrollWidth <= view.clientWidth));
  await card(page, 'finance').tap();
  await button(page, '这一步的更多操作').tap();
  await page.getByRole('menuitem', { name: '移动到…' }).tap();
  await button(page, '放在“部门会签”之后').tap();
  await follow(page, '查付款上限', '部门会签', '财务审查');
});
