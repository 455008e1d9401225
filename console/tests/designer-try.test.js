// Findings with their repairs, trials and cases.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { makeDraft, purchaseFiles, savedFile } from './designer.js';
import { company, end, isAccessible, sees } from './world.js';

const KEY = 'purchase-contract';
let server;
before(async () => (server = await company()));
after(end);

const button = (within, name) => within.getByRole('button', { name, exact: true });
const shows = (page, id, state) => page.locator(`[data-id="${id}"][data-state="${state}"]`).waitFor();
const answered = page => page.locator('.hold.trial[aria-busy=false]').waitFor();

test('a trial finds the forgotten admission, one click mends it, and the case holds', async t => {
  await makeDraft(server, KEY, purchaseFiles());
  const page = await server.open(t, `/designer/${KEY}/try`, { user: 'dora' });
  const left = page.locator('.left');
  await shows(page, 'chief', 'unreached');
  assert.equal(await left.getByLabel('Supplier', { exact: true }).count(), 0, 'it decides nothing');
  await left.getByRole('combobox', { name: 'Started by' }).fill('Ines');
  await page.keyboard.press('Enter');
  await left.getByLabel('Amount').fill('864000');
  await left.getByLabel('New supplier').selectOption('Yes');
  await shows(page, 'large-admit', 'untaken');
  await sees(page, 'Only the first branch that applies is taken, so “Vet the supplier” is left out');
  await isAccessible(page);

  await button(left, 'Save as a test case').click();
  await page.getByRole('dialog').getByLabel('Vet the supplier').selectOption('must be reached');
  await page.getByRole('dialog').getByLabel('Name').fill('New and large');
  await button(page, 'Save').click();
  await sees(left, 'It does not reach “Vet the supplier”.');

  await button(page, 'Take all that apply').click();
  await shows(page, 'admit', 'ahead');
  await shows(page, 'chief', 'ahead');
  await left.getByRole('img', { name: 'passes', exact: true }).waitFor();
  assert.match(await savedFile(server, page, KEY), /<inclusiveGateway id="large"/);

  const [download] = await Promise.all([page.waitForEvent('download'), left.getByText('Export').click()]);
  const { cases } = JSON.parse(readFileSync(await download.path(), 'utf8'));
  const holdsIn = async resources => (await server.post('/v1/trials/cases', { resources, cases })).results[0].holds;
  assert.equal(await holdsIn((await server.get(`/v1/drafts/${KEY}`)).files), true);
  assert.equal(await holdsIn(purchaseFiles()), false);
});

test('a person is each of the people in turn, and the trial outlives a change of tabs', async t => {
  await makeDraft(server, KEY, purchaseFiles());
  const page = await server.open(t, `/designer/${KEY}/try`, { user: 'dora' });
  const pane = page.locator('.pane');
  const press = async key => (await answered(page), page.keyboard.press(key));
  await sees(pane, 'You are acting as Lea Novak');
  await press('t');
  await sees(pane, 'This needs a reason.');
  await pane.getByLabel('Reason').fill('The draft is missing');
  await page.keyboard.press('Enter');
  await sees(pane, 'Legal review: The draft is missing');
  await button(pane, 'Resubmit').click();
  await sees(pane, 'You are acting as Lea Novak');
  await press('a');
  await sees(pane, 'You are acting as Fin Okafor');
  await press('a');
  await sees(pane, 'Budget item must be filled in');
  await pane.getByLabel('Budget item').fill('Machines');
  await button(pane, 'Approve').click();
  await sees(pane, 'Your approval makes 1 vote; 3 more needed.');

  await page.getByRole('link', { name: 'Flow' }).click();
  await page.getByRole('link', { name: 'Try it' }).click();
  await shows(page, 'heads', 'current');
  await press('Shift+ArrowRight');
  await button(pane, 'It is done').click();
  await sees(pane, 'Finished: Signed');
  await press('ArrowLeft');
  await shows(page, 'seal', 'current');
  await button(page, 'Restart').click();
  await shows(page, 'law', 'current');
});

/** A process with a fork in which each condition leads to a step. */
function forked(conditions, rules = '<q:approval onReject="finish"><q:participant users="mia"/></q:approval>') {
  const branch = (when, at) => `
    <sequenceFlow id="to${at}" sourceRef="fork" targetRef="step${at}" name="way ${at}"><conditionExpression>= ${when}</conditionExpression></sequenceFlow>
    <userTask id="step${at}" name="Step ${at}"><extensionElements>${rules}</extensionElements></userTask>
    <sequenceFlow id="from${at}" sourceRef="step${at}" targetRef="met"/>`;
  return `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="https://quorate.dev/bpmn" xmlns:form="https://quorate.dev/form" targetNamespace="test">
  <process id="forked" isExecutable="true">
    <extensionElements><form:fields>
      <form:field name="amount" label="Amount" type="money" required="true"/>
      <form:field name="days" label="Days" type="number"/>
    </form:fields></extensionElements>
    <startEvent id="start"/><sequenceFlow id="first" sourceRef="start" targetRef="fork"/>
    <exclusiveGateway id="fork" default="otherwise"/>${conditions.map(branch).join('')}
    <sequenceFlow id="otherwise" sourceRef="fork" targetRef="met"/>
    <exclusiveGateway id="met"/><sequenceFlow id="last" sourceRef="met" targetRef="end"/><endEvent id="end"/>
  </process></definitions>`;
}

test('findings are said in words, and each repair leaves nothing to find', async t => {
  const approval = (attributes, who = 'users="mia"') =>
    `<q:approval onReject="finish" ${attributes}><q:participant ${who}/></q:approval>`;
  const withField = (field, rights = '') =>
    forked(['amount > 1'], approval('') + rights).replace('</form:fields>', `${field}$&`);
  const items = `<form:field name="items" type="table">
    <form:field name="cap" label="Highest price" type="number"/><form:field name="price" type="number" check="= price &lt; cap"/>
  </form:field>`;
  const drafts = [
    [forked(['amount > 100', 'amount > 500']), 'never taken, because “way 0” always applies first', 'Try it first'],
    [forked(['days > 3']), 'If “Days” stays empty, the request gets stuck here.', 'Make it required'],
    [forked(['amount > 1'], approval('mode="vote"')), 'It does not say how many votes are needed.', 'More than half'],
    [forked(['amount > 1'], `${approval('')}<q:return to="gone"/>`), 'does not come before', 'Remove that target'],
    [forked(['amount > 1'], `${approval('')}<q:return to="step0"/>`), 'does not come before', 'Remove that target'],
    [forked(['amount > 1'], '<q:approval onReject="finish"/>'), 'It names nobody', 'Ask the direct manager'],
    [forked(['weight > 3']), 'It reads “weight”, but the form has no such field.'],
    [withField('<form:field name="sum" type="number" calculate="= days * rate"/>'), 'It reads “rate”, but'],
    [withField('<form:field name="kind" type="choice"/>'), 'It has no options yet.'],
    [withField('<form:field name="items" type="table"/>'), 'It has no columns yet.'],
    [withField(items, '<q:field name="items.cap" access="hidden"/>'), 'would give “Highest price” away at “Step 0”'],
    [forked(['amount > 1'], approval('', 'groups="astronauts"')), 'It finds nobody today.'],
  ];
  const page = await server.open(t, '/designer', { user: 'ines' });
  const bar = page.getByRole('region', { name: 'Findings' });
  for (const [at, [file, words, repair]] of drafts.entries()) {
    await makeDraft(server, `forked${at}`, file.replace('"forked"', `"forked${at}"`));
    await page.goto(`/designer/forked${at}/flow`);
    await sees(bar, words);
    if (!repair) continue;
    await button(bar, repair).click();
    await sees(bar, 'No problems found.');
    await savedFile(server, page, `forked${at}`);
  }
});

test('one click frees the cases that reject or return at a deleted step', async t => {
  const files = purchaseFiles().map(it => ({ ...it, content: it.content.replaceAll(KEY, 'freed') }));
  const start = { initiator: 'ines', variables: { amount: 5, new_supplier: false, payment: 'parts' } };
  const expect = { outcome: 'heads', reached: [{ node: 'law' }], not_reached: ['seal', 'chief'] };
  const cases = [
    { name: 'Refused', ...start, moves: [{ node: 'law' }, { kind: 'reject', node: 'heads' }], expect },
    {
      name: 'Returned',
      ...start,
      moves: [
        { kind: 'return', node: 'heads' },
        { kind: 'reject', node: 'begun' },
      ],
    },
    { name: 'Approved', ...start, moves: [{ node: 'heads' }, { node: 'archive' }], expect: { outcome: 'other' } },
  ];
  await makeDraft(server, 'freed', files, { cases });
  const page = await server.open(t, '/designer/freed/flow', { user: 'dora' });
  await page.locator('.board [data-id=heads]').click();
  await page.keyboard.press('Delete');
  await page.getByRole('link', { name: 'Publish' }).click();
  await sees(page, 'A step at which it acts was deleted.');
  await button(page, 'Stop expecting deleted steps').click();
  await sees(page, 'A test case fails');
  await savedFile(server, page, 'freed');
  const [refused, returned, approved] = (await server.get('/v1/drafts/freed')).cases;
  const nodes = list => (list ?? []).map(it => it.node).join();
  assert.deepEqual(
    [refused, returned, approved].map(it => nodes(it.moves)),
    ['law', '', 'archive'],
  );
  assert.deepEqual([nodes(refused.expect.reached), refused.expect.not_reached], ['law', ['chief']]);
  assert.equal(approved.expect.outcome, 'other', 'what fails for another cause still fails');
});

test('one click each frees the draft of what deleted steps leave behind: their files, and what cases expect', async t => {
  const files = purchaseFiles().map(it => ({ ...it, content: it.content.replaceAll(KEY, 'lean') }));
  // The admission looks up the table too, and calls itself.
  const calls = `<businessRuleTask id="look" quorate:decision="lean-limit" quorate:resultVariable="limit"/>
    <sequenceFlow id="look-again" sourceRef="look" targetRef="again"/>
    <callActivity id="again" calledElement="lean-admission"/>`;
  files[2].content = files[2].content.replace(
    /<sequenceFlow [^>]*?targetRef="(.*?)"\/>/,
    (line, next) =>
      `${line.replace(`targetRef="${next}"`, 'targetRef="look"')}${calls}<sequenceFlow id="on" sourceRef="again" targetRef="${next}"/>`,
  );
  const variables = { amount: 5, new_supplier: false, payment: 'parts' };
  const expect = { reached: [{ node: 'level' }, { node: 'heads' }] };
  await makeDraft(server, 'lean', files, { cases: [{ name: 'Small', initiator: 'ines', variables, expect }] });
  const page = await server.open(t, '/designer/lean/flow', { user: 'dora' });
  await page.locator('.board [data-id=level]').click();
  await page.keyboard.press('Delete');
  await page.getByRole('link', { name: 'Publish' }).click();
  await sees(page, 'A test case fails');
  await button(page, 'Stop expecting deleted steps').click();
  await sees(page, 'The test case passes');
  const takeOut = button(page, 'Remove it from the draft');
  assert.equal(await takeOut.count(), 0, 'the admission still needs the table');

  await page.getByRole('link', { name: 'Flow' }).click();
  await page.locator('.board [data-id=admit]').click();
  await page.keyboard.press('Delete');
  await takeOut.click();
  await takeOut.click();
  await savedFile(server, page, 'lean');
  const saved = await server.get('/v1/drafts/lean');
  assert.deepEqual([saved.files.length, saved.cases[0].expect.reached.map(it => it.node)], [1, ['heads']]);
});
