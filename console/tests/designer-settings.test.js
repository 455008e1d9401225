// The settings of the designer: what the sentences write is judged by the real engine.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { build } from 'esbuild';
import { makeDraft, purchaseFiles, savedFile, templateFile } from './designer.js';
import { company, end, folder, isAccessible, ROOT, sees, until } from './world.js';

after(end);
const CHANGES = Number(process.env.SETTINGS_CHANGES ?? 140);
const server = await company();

// The sentences are data, so they run here too. They read the directory of the real server.
const request = fetch;
globalThis.navigator ??= { languages: [] };
Object.assign(globalThis, { addEventListener() {}, fetch: (url, init) => request(new URL(url, server.url), init) });
globalThis.location = new URL(server.url);
const outfile = join(folder(), 'settings.mjs');
const modules = [
  'describe',
  'sentence',
  'file/cards',
  'file/edit',
  'settings/feel',
  'settings/sheet',
  'settings/steps',
  'settings/dmn',
  'findings/advice',
  'findings/engine-advice',
  '../api/known',
];
const stdin = {
  contents: modules.map(it => `export * from './${it}';`).join(''),
  resolveDir: join(ROOT, 'console/src/designer'),
};
await build({ stdin, bundle: true, format: 'esm', outfile });
const designer = await import(outfile);
const { read, insert, newCard, sentencesOf, readCondition, writeCondition, Sheet, sectionsOf } = designer;
await until('the directory', designer.directory);

async function verdictOf(body) {
  const headers = { 'content-type': 'application/xml' };
  const answer = await fetch('/v1/definitions?resource=a.bpmn&dry_run=true', { method: 'POST', headers, body });
  const reply = await answer.json();
  const messages = findings => findings.map(it => it.message);
  return answer.ok
    ? { errors: [], notices: messages(reply.definitions[0].notices) }
    : { errors: messages(reply.findings) };
}
const CLEAN = { errors: [], notices: [] };
const said = (of, process) =>
  sentencesOf(of, process)
    .map(it => it.words)
    .join('\n');
const PURCHASE = purchaseFiles('en')[0].content;

const FOREIGN = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn"
  xmlns:flowable="http://flowable.org/bpmn" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="urn:a">
  <process id="foreign" isExecutable="true" camunda:candidateStarterGroups="heads">
    <startEvent id="a" camunda:initiator="starter"/>
    <userTask id="b" camunda:assignee="\${starter}"/>
    <userTask id="c" flowable:candidateGroups="finance" flowable:candidateUsers="mia,max" flowable:formKey="old"/>
    <userTask id="d"><extensionElements><zeebe:assignmentDefinition assignee="lea" candidateGroups="heads"/></extensionElements></userTask>
    <serviceTask id="e" camunda:type="external" camunda:topic="pay"/>
    <exclusiveGateway id="f" default="fh"/><endEvent id="g"/><endEvent id="h"/>
    ${['ab', 'bc', 'cd', 'de', 'ef', 'fh'].map(it => `<sequenceFlow id="${it}" sourceRef="${it[0]}" targetRef="${it[1]}"/>`).join('')}
    <sequenceFlow id="fg" sourceRef="f" targetRef="g"><conditionExpression>\${amount > 5}</conditionExpression></sequenceFlow>
  </process>
</definitions>`;

/** Every act that the sentences of a card offer, and whether a word in them still asks for a value. */
function offered(process, id, edit) {
  const [acts, missing] = [[], []];
  const walk = node => {
    if (Array.isArray(node)) return node.forEach(walk);
    if (!node?.props) return;
    const { props } = node;
    if (props.isMissing) missing.push(props.label);
    if (typeof props.children === 'function') return walk(props.children(() => {}));
    const options = typeof props.options === 'function' ? props.options() : (props.options ?? []);
    const texts = ['3', '66.67', '0', 'word'];
    const values = props.units
      ? texts.flatMap(text => props.units.flatMap(([unit]) => (props.check(text, unit) ? [] : [[text, unit]])))
      : props.fields
        ? ['', '= amount != null and amount > 5']
        : props.type === 'checkbox'
          ? [{ currentTarget: { checked: !props.checked } }]
          : props.options
            ? options.map(it => it[0])
            : texts.filter(it => !props.check?.(it));
    const act = props.onPick ?? props.onChange;
    if (act && values.length) acts.push(values.map(it => [`${props.label}: ${JSON.stringify(it)}`, () => act(it)]));
    walk(props.children);
  };
  for (const section of sectionsOf(new Sheet(process.cards.get(id) ?? process, process, edit))) {
    const lines = section.lines.filter(Boolean);
    walk(lines.map(it => it.says));
    acts.push(...[...(section.adds ?? []), ...lines.flatMap(it => it.acts ?? [])].filter(Boolean).map(it => [it]));
  }
  return { acts, missing };
}

test('the engine takes whatever the sentences offer, unless a word still asks for a value', async () => {
  let seed = Number(process.env.SETTINGS_SEED ?? 1);
  const any = list => list[Math.floor(((seed = (seed * 48271) % 2147483647) / 2147483647) * list.length)];
  const walks = [
    ...['heads', 'law', 'purchase-contract', 'seal'].map(it => [PURCHASE, it]),
    ...[...'cde'].map(it => [FOREIGN, it]),
  ];
  let accepted = 0;
  for (let [xml, id] of walks) {
    let complete = xml;
    for (let step = 0; step < CHANGES / walks.length; step++) {
      const process = read(xml);
      const [words, act] = any(any(offered(process, id, make => (xml = make(process))).acts));
      act();
      // Only the server knows its endpoints, so its finding is what tells of a wrong name.
      const errors = (await verdictOf(xml)).errors.filter(it => !it.includes('no endpoint'));
      const isUnfinished = offered(read(xml), id).missing.length > 0;
      assert(!errors.length || isUnfinished, `${words} at ${id}: ${errors}`);
      accepted += !errors.length;
      // An unfinished word would excuse every later error, so the walk soon goes on from the last complete file.
      if (isUnfinished && any([true, false])) xml = complete;
      else if (!isUnfinished) complete = xml;
    }
  }
  assert(accepted > CHANGES / 2, `only ${accepted} files were complete`);
});

test('every attribute is in the sentences, also one that has no words', () => {
  const spotsOf = of => [
    of.own,
    ...of.rules.filter(it => it.name !== 'form:fields').flatMap(it => [it, ...it.children].map(it => it.attributes)),
  ];
  for (const xml of [PURCHASE, FOREIGN, templateFile('leave.bpmn')]) {
    const process = read(xml);
    for (const of of [process, ...process.cards.values()])
      for (const [at, attributes] of spotsOf(of).entries())
        for (const name of [...Object.keys(attributes), 'unheard']) {
          const other = { true: 'false', false: 'true' }[attributes[name]] ?? 'other';
          const changed = { ...of, ...structuredClone({ own: of.own, rules: of.rules }) };
          spotsOf(changed)[at][name] = other;
          if (name !== 'isExecutable')
            assert.notEqual(said(changed, process), said(of, process), `${name} of ${of.id}`);
        }
  }
});

test('new cards deploy without a notice once they name somebody', async () => {
  let xml = designer.emptyFile('fresh', 'Fresh');
  for (const kind of ['ask', 'copy', 'ask'])
    xml = insert(read(xml), { after: read(xml).steps[0].id }, newCard(read(xml), kind, { groups: 'heads' }));
  assert.deepEqual(await verdictOf(xml), CLEAN);
});

test('a rejection that takes another way is never lost, also in branches that run side by side', async () => {
  let xml = PURCHASE;
  const { acts } = offered(read(xml), 'law', make => (xml = make(read(xml))));
  acts
    .flat()
    .find(([words]) => words === 'After a rejection: "line"')[1]();
  assert.deepEqual(await verdictOf(xml), await verdictOf(PURCHASE));
  const resources = purchaseFiles().with(0, { name: 'purchase.bpmn', content: xml });
  const cases = ['reject', 'approve'].map(decision => ({
    name: decision,
    initiator: 'ines',
    variables: { amount: 2000 },
    moves: [{ node: 'law', kind: decision, opinion: 'Because' }],
  }));
  const { results } = await server.post('/v1/trials/cases', { resources, cases });
  assert.deepEqual(
    results.map(it => it.outcome?.code),
    ['rejected', 'signed'],
  );

  const checkOf = content =>
    server.post('/v1/trials/check', { resources: resources.with(0, { name: 'purchase.bpmn', content }) });
  const adviceOf = async xml =>
    designer.adviceInWords(read(xml), (await checkOf(xml)).advice).find(it => it.card === 'law');
  const isRead = async xml => (await checkOf(xml)).people.find(it => it.node === 'law').is_reject_read;
  assert.deepEqual([await isRead(PURCHASE), await isRead(xml), await adviceOf(xml)], [false, true, undefined]);
  const sealed = await adviceOf(designer.move(read(xml), 'seal', { after: 'law' }));
  assert.match(sealed.words, /“Apply the seal” is still done/);
  xml = designer.remove(read(xml), read(xml).steps[2].id);
  const unread = await adviceOf(xml);
  assert.match(unread.words, /as if it were approved/);
  assert.equal(await adviceOf(unread.repair.make(read(xml))), undefined);
});

test('a new fork is called after its kind, also when that changes', () => {
  const fork = newCard(read(PURCHASE), 'both');
  const xml = designer.setForkKind(read(insert(read(PURCHASE), { after: 'heads' }, fork)), fork.id, 'choice');
  assert.equal(read(xml).cards.get(fork.id).name, '');
});

test('conditions are read as they were written, and hold as they say also for empty fields', async () => {
  const rows = [
    ['amount', '>', ['5']],
    ['amount', '<=', ['limit']],
    ['due', '<', ['date("2030-01-01")']],
    ['due', '>=', ['today()']],
    ['kind', '=', ['"a"', '"b and \\"c"']],
    ['urgent', '=', ['true']],
    ['tags', 'has', ['"x"']],
    ['note', 'contains', ['"ell"']],
    ['note', 'filled', []],
    ['kind', '!=', ['"a"', '"z"']],
    ['tags', 'lacks', ['"x"']],
    ['note', 'omits', ['"ell"']],
    ['tags', 'empty', []],
    ['decisions.`t-0`', '!=', ['"reject"']],
  ].map(([name, op, values]) => ({ name, op, values }));
  for (const groups of [...rows.map(it => [[it]]), [rows.slice(0, 3), [rows[4]], rows.slice(5)]])
    assert.deepEqual(readCondition(writeCondition(groups)), groups);
  assert.equal(readCondition('= amount * 2 > 5'), undefined);
  assert.equal(readCondition('= a = 1 and (b = 1 or c = 1)'), undefined);
  assert.equal(
    designer.conditionWords("${amount >= 5 && payment == 'x'}", read(FOREIGN)),
    'amount is at least 5 and payment is “x”',
  );
  const lines = rows.map(
    (it, at) => `<userTask id="t-${at}"/><sequenceFlow id="l${at}" sourceRef="fork" targetRef="t-${at}">
      <conditionExpression><![CDATA[${writeCondition([[it]])}]]></conditionExpression></sequenceFlow>`,
  );
  await server.deploy(`<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="urn:a"><process id="ways" isExecutable="true">
    <startEvent id="s"/><sequenceFlow id="l" sourceRef="s" targetRef="fork"/><inclusiveGateway id="fork"/>${lines.join('')}</process></definitions>`);
  const taken = async variables => {
    const { way } = await server.post('/v1/preview', { definition_key: 'ways', variables });
    return way.steps.map(it => Number(it.node.slice(2))).sort((a, b) => a - b);
  };
  assert.deepEqual(await taken({}), [9, 10, 11, 12, 13]);
  const filled = { amount: 6, limit: 6, due: '2029-12-31', kind: 'a', urgent: true, tags: ['x'], note: 'hello' };
  assert.deepEqual(await taken({ ...filled, due: '2999-01-01' }), [0, 1, 3, 4, 5, 6, 7, 8, 13]);
  assert((await taken(filled)).includes(2));
});

/** Opens the flow of a draft. `word` clicks an underlined word, `pick` also an option of it. */
async function opened(t, key, files) {
  await makeDraft(server, key, files);
  const page = await server.open(t, `/designer/${key}/flow`, { user: 'ines' });
  const pane = page.getByRole('complementary', { name: 'Settings' });
  const word = name => pane.getByRole('button', { name }).last().click();
  const pick = async (name, option) => (await word(name), pane.getByRole('option', { name: option }).first().click());
  const enter = async (name, text) => (await word(name), await page.keyboard.type(text), page.keyboard.press('Enter'));
  const choose = id => page.locator(`[data-id="${id}"]`).click();
  return { page, pane, word, pick, enter, choose, saved: () => savedFile(server, page, key) };
}

test('a vote, a condition and a decision table are set in words', async t => {
  const { page, pane, word, pick, enter, choose, saved } = await opened(t, 'purchase-contract', purchaseFiles());
  await choose('heads');
  await sees(pane, 'Max Brandt');
  await sees(pane, 'It fails with 2 rejections');
  await isAccessible(page);
  await word('Approvals needed: ');
  await pane.getByRole('button', { name: 'Votes', exact: true }).click();
  await pane.getByRole('textbox', { name: 'Approvals needed' }).fill('3');
  await page.keyboard.press('Enter');
  await sees(pane, 'It fails with 3 rejections');
  await sees(page.locator('[data-id=heads]'), '3 of 5 must approve');
  await word(/^All$/);
  await pick('Who: ', 'A manager');
  await sees(pane, 'Mia Young');
  await pick('Example initiator', 'Mia Young');
  await sees(pane.locator('.faces'), 'Dora Lang');

  await pick('After a rejection', 'takes another route');
  await page.getByRole('button', { name: /^rejected/ }).click();
  await word(/^or$/);
  await pick('Field: choose', 'Amount');
  await enter('Value: enter', '1,000');
  await sees(pane, '€1,000');
  await word(/^Field: Amount/);
  await isAccessible(page);
  await page.keyboard.press('Escape');

  await pane.getByRole('textbox', { name: 'Name' }).fill('refused or dear');
  await choose('level');
  await sees(page, 'refused or dear');
  await page.getByRole('button', { name: /^over 500,000/ }).click();
  await enter('Value: ', '400000');
  await page.getByRole('button', { name: /^Amount is more than €400,000/ }).waitFor();

  await choose('level');
  await word(/^Row$/);
  await pane.getByRole('textbox', { name: 'Amount, row 3' }).fill('10..20');
  await pane.getByRole('textbox', { name: 'At most, in percent, row 3' }).fill('77');
  await page.keyboard.press('Enter');
  await isAccessible(page);
  const xml = await saved();
  assert.equal(read(xml).cards.get('heads').rules[0].attributes.passAt, undefined);
  assert.match(xml, /decision = "reject" or \(amount != null and amount &gt; 1000\)/);
  assert.deepEqual(await verdictOf(xml), CLEAN);
  const { files } = await server.get('/v1/drafts/purchase-contract');
  const { tables } = await server.post('/v1/trials', {
    resources: files,
    initiator: 'ines',
    variables: { amount: 15 },
  });
  assert.equal(tables[0].result, 77);

  await word('Remove it from the draft');
  await word('Create a table');
  await pick('Column: ', 'Payment');
  await word(/^Row$/);
  await pane.getByRole('textbox', { name: 'Payment, row 1' }).fill('In instalments, On delivery');
  await pane.getByRole('textbox', { name: 'Result, row 1' }).fill('low');
  await pick('Add a column', 'Valid until');
  await pane.getByRole('textbox', { name: 'Valid until, row 1' }).fill('< 2030-01-01');
  await page.keyboard.press('Enter');
  await saved();
  const resources = (await server.get('/v1/drafts/purchase-contract')).files;
  const resultOf = async variables =>
    (await server.post('/v1/trials', { resources, initiator: 'ines', variables })).tables[0].result;
  assert.equal(await resultOf({ payment: 'parts', valid_until: '2029-01-01' }), 'low');
  assert.equal(await resultOf({ payment: 'parts', valid_until: '2031-01-01' }), null);

  // The same decision in a file of another name takes the place of the old one.
  const buffer = Buffer.from(resources.at(-1).content.replace('low', 'uploaded'));
  await pane.locator('input[type=file]').setInputFiles({ name: 'table (1).dmn', mimeType: 'text/xml', buffer });
  const now = await until('the table is saved', async () => {
    const { files } = await server.get('/v1/drafts/purchase-contract');
    return files.some(it => it.content.includes('uploaded')) && files;
  });
  assert.equal(now.length, resources.length);
});

test('the candidates of another engine are replaced, not doubled', async t => {
  const { page, pane, word, choose, saved } = await opened(t, 'foreign', FOREIGN);
  await choose('c');
  await sees(pane, 'Mia Young, Max Brandt');
  await sees(pane, 'flowable:formKey old');
  await word('People: Mia');
  await page.keyboard.type('zoe');
  await page.keyboard.press('Enter');
  await page.keyboard.press('Escape');
  await sees(pane.locator('.faces'), 'Zoe Iqbal');
  const { own, rules } = read(await saved()).cards.get('c');
  assert.deepEqual(own, { 'flowable:formKey': 'old' });
  assert.deepEqual(
    rules[0].children.map(it => it.attributes),
    [
      { users: 'mia, max, zoe', asOne: 'true' },
      { groups: 'finance', asOne: 'true' },
    ],
  );
});
