// How the open draft stays in step with a real server. Its answers are held back or refused here. It needs no browser.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { build } from 'esbuild';
import { makeDraft, purchaseFiles, templateFile } from './designer.js';
import { cluster, end, folder, ROOT, until } from './world.js';

after(end);
const [server] = await cluster(1);

/** A test may put something between the page and the saves. */
let onSave;
const [request, storage] = [fetch, new Map()];
globalThis.navigator ??= { languages: [] };
Object.assign(globalThis, {
  addEventListener() {},
  location: { href: server.url },
  sessionStorage: {
    getItem: name => storage.get(name) ?? null,
    setItem: (name, text) => storage.set(name, text),
    removeItem: name => storage.delete(name),
  },
  fetch(url, init) {
    const send = () => request(new URL(url, server.url), init);
    return onSave && url.startsWith('/') && init.method === 'PUT' ? onSave(send) : send();
  },
});
const outfile = join(folder(), 'draft.mjs');
const modules = [
  'draft',
  'content',
  'others',
  'form/fields',
  'file/cards',
  'findings/advice',
  'findings/engine-advice',
];
const stdin = {
  contents: modules.map(it => `export * from './${it}';`).join(''),
  resolveDir: join(ROOT, 'console/src/designer'),
};
await build({ stdin, bundle: true, format: 'esm', outfile, jsx: 'automatic', jsxImportSource: 'preact' });
const page = await import(outfile);
// The page then asks for news only when a test says so.
globalThis.document = { hidden: true };

const leave = key => templateFile('leave.bpmn').replaceAll('leave-request', key);
const write = (from, to) => assert(page.edit(it => it.xml.replace(from, to)));
const stored = async key => (await server.get(`/v1/drafts/${key}`)).files[0].content;

async function opened(key, options) {
  await makeDraft(server, key, leave(key), options);
  await page.open(key);
}

test('an undo while its change is on the way to the server is saved too', async t => {
  await opened('undone');
  t.after(page.follow());
  onSave = async send => ((onSave = undefined), await page.undo(), send());
  write('Manager approval', 'Boss decides');
  await until('both are saved', () => page.draft.value.version === 3);
  assert.equal(await stored('undone'), leave('undone'));
});

test('a late answer about another draft changes nothing', async () => {
  await opened('earlier');
  const state = page.draft.value;
  await opened('later');
  page.takeState(state);
  write('Manager approval', 'Boss decides');
  await page.saved();
  assert.equal(await stored('earlier'), leave('earlier'));
  assert.match(await stored('later'), /Boss decides/);
});

test('the version to publish is the one that the page shows', async () => {
  await opened('seen');
  page.takeState((await makeDraft(server, 'seen', leave('seen').replace('Manager', 'Unseen'))).draft);
  assert.equal(await page.saved(), 1);
});

test('work whose save was refused is still there after another draft was open', async () => {
  await opened('refused');
  onSave = () => Response.json({ code: 'UNAUTHENTICATED' }, { status: 401 });
  write('Manager approval', 'Boss decides');
  await assert.rejects(page.saved());
  onSave = undefined;
  await opened('between');
  await makeDraft(server, 'refused', leave('refused').replace('name="Leave', 'name="Holiday'));
  await page.open('refused');
  await page.saved();
  assert.match(await stored('refused'), /name="Holiday.*Boss decides/s);
});

test('a draft that somebody began from an older version stays outdated', async () => {
  await server.deploy(leave('old'));
  await server.deploy(leave('old').replace('Manager approval', 'Boss decides'));
  await page.open('old');
  const files = [{ name: 'old.bpmn', content: leave('old') }];
  await server.call('PUT', '/v1/drafts/old', { expected_version: 0, base_version: 1, files });
  await page.renew();
  write('name="Leave', 'name="Holiday');
  await page.saved();
  assert.equal(page.draft.value.base_version, 1);
});

test('a long name does not prevent the save', async () => {
  await opened('long');
  write('name="Leave', `name="${'假'.repeat(100)}`);
  await page.saved();
});

test('a case that the server has only written in its own way counts as unchanged', async () => {
  await opened('cases');
  page.setCases([
    {
      name: 'One',
      variables: { days: 1, a: 2 },
      moves: [{ kind: 'reject', node: 'manager' }],
      expect: { reached: [] },
    },
  ]);
  await page.saved();
  await makeDraft(server, 'cases', leave('cases').replace('Manager', 'Boss'), { cases: page.cases.value });
  page.setCases([]);
  await page.saved();
  assert.deepEqual(page.cases.value, []);
});

const purchase = () => page.contentOf({ files: purchaseFiles(), cases: [] });

test('a copy brings the files that are not published, under keys of their own', async () => {
  const { main, others } = purchase();
  await server.deploy(others[1].xml);
  const files = await page.withOwnKeys([main, ...others], 'purchase-contract', 'copy');
  const { definitions, decisions } = await server.post('/v1/definitions', {
    resources: page.resourcesOf(files),
    dry_run: true,
  });
  assert.deepEqual(
    [...definitions, ...decisions].map(it => [it.key ?? it.id, it.notices.length]),
    [
      ['purchase-contract', 0],
      ['copy-limit', 0],
    ],
  );
  assert.match(files[0].xml, /decision="copy-limit".*calledElement="purchase-contract-admission"/s);
});

test('a field is read by a condition anywhere in a part, and by a process that gets all values', () => {
  const loop = `<sequenceFlow id="again" sourceRef="seal" targetRef="heads">
    <conditionExpression>= valid_until = null</conditionExpression></sequenceFlow><endEvent`;
  const readers = (xml, name) => {
    const process = page.read(xml);
    const field = page.fieldsOf(process).find(it => it.name === name);
    return [...page.readersOf(process, field), ...page.filesReading(process, field, purchase().others)].map(
      it => it.id,
    );
  };
  assert.deepEqual(readers(purchase().main.xml.replace('<endEvent', loop), 'valid_until'), ['heads']);
  assert.deepEqual(readers(purchase().main.xml, 'supplier'), ['', 'admit']);
  assert(readers(purchase().main.xml, 'amount').includes('level'));
});

test('a field is read by a published table', async () => {
  const { main, others } = purchase();
  const table = { name: 'limit.dmn', content: others[0].xml.replace('>amount<', '>valid_until<') };
  await server.post('/v1/definitions', { resources: [table] });
  const { deciding_fields } = await server.post('/v1/trials/check', { resources: page.resourcesOf([main]) });
  const process = page.read(main.xml);
  const field = page.fieldsOf(process).find(it => it.name === 'valid_until');
  assert.equal(page.filesReading(process, field, [], deciding_fields)[0]?.id, 'level');
});

test('a further process in the file is named if it would replace one that runs', async () => {
  const second = /<process.*<\/process>/s.exec(purchase().others[1].xml)[0];
  const both = page.read(leave('two').replace('</definitions>', `${second}$&`), 'two');
  await server.deploy(purchase().others[1].xml);
  assert.deepEqual(await page.replacedWith(both), []);
  await server.deploy(purchase().others[1].xml.replace('"quality"', '"law"'));
  assert.deepEqual(await page.replacedWith(both), ['Supplier vetting']);
});

test('advice knows that a field may not appear, and offers no repair that would be refused', async () => {
  const { xml } = purchase().main;
  const shown = xml.replace('name="prepaid"', '$& required="true"').replace('amount &gt; 500000', 'prepaid &gt; 30');
  const variables = { subject: 'a', amount: 1, supplier: 'b', payment: 'parts' };
  const resources = page.resourcesOf([
    { name: 'a.bpmn', xml: shown.replace(/<quorate:participant groups="\w+"/g, '<quorate:participant users="a"') },
    ...purchase().others,
  ]);
  const { results } = await server.post('/v1/trials/cases', { resources, cases: [{ name: 'One', variables }] });
  assert.equal(results[0].holds, false);
  assert.match(page.adviceFor(page.read(shown)).at(-1).words, /does not appear, the request gets stuck/);

  const ended = xml.replace(
    'sourceRef="admit" targetRef="large-end"/>',
    'sourceRef="admit" targetRef="e"/><endEvent id="e" quorate:outcome="admitted"/>',
  );
  const { advice } = await server.post('/v1/trials/check', { resources: [{ name: 'a.bpmn', content: ended }] });
  const { words, repair } = page.adviceInWords(page.read(ended), advice).find(it => it.card === 'large');
  assert.deepEqual([/is left out/.test(words), repair], [true, undefined]);
});
