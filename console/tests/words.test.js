// Every code, kind of fact and operation that a page can meet has words in both languages.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const read = path => readFileSync(join(ROOT, path), 'utf8');
const readAll = folder =>
  readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter(it => it.isFile())
    .map(it => read(`${folder}/${it.name}`))
    .join('\n');
const found = (text, pattern) => [...text.matchAll(pattern)].map(it => it[1]);

const files = [
  'api/refusals',
  'api/troubles',
  'instance/kinds',
  'access/operations',
  'findings/models',
  'findings/entries',
];
const { outputFiles } = await build({
  stdin: { contents: files.map(it => `export * from './${it}';`).join(''), resolveDir: join(ROOT, 'console/src') },
  bundle: true,
  format: 'esm',
  define: { addEventListener: 'String' },
  write: false,
});
const words = await import(`data:text/javascript;base64,${Buffer.from(outputFiles[0].contents).toString('base64')}`);

function codesOf(table) {
  const part = read('node/src/reference/codes.toml').split(`\n[${table}]\n`)[1].split('\n[')[0];
  return found(part, /^([A-Z_]+) = /gm);
}

function assertWords(names, table) {
  assert(names.length > 10, 'the names were not found');
  assert.deepEqual(
    names.filter(it => !table[it]),
    [],
    'these have no words',
  );
  for (const [name, [english, chinese]] of Object.entries(table)) {
    assert.doesNotMatch(english, /\p{sc=Han}/u, name);
    assert.match(chinese, /^[^a-z]*\p{sc=Han}[^a-z]*$/u, name);
  }
}

test('every refusal has words', () => {
  // A customer's system words its blocks itself, and `explain` speaks of a server that is away.
  const others = ['WEAK_BLOCKED', 'STRONG_BLOCKED', 'UNAVAILABLE', 'NODE_NOT_READY', 'OVERLOADED'];
  const codes = [...codesOf('refusals'), ...codesOf('no-answer')].filter(it => !others.includes(it));
  assertWords(codes, { ...words.PLAIN, ...words.GENERAL });
});

test('every incident and warning has words', () => {
  assertWords(codesOf('incidents'), words.INCIDENTS);
  assertWords(codesOf('warnings'), words.WARNINGS);
});

test('every kind of fact has words', () => {
  const kinds = found(read('crates/reads/src/trace.rs') + readAll('crates/reads/src/trace'), /"([a-z_]+\.[a-z_]+)"/g);
  const [, states] = /impl DispatchState \{(.*?)\];/s.exec(read('crates/engine/src/event/dispatch.rs'));
  assertWords([...kinds, ...found(states, /"([a-z_]+)"/g).map(it => `dispatch.${it}`)], words.KINDS);
});

test('every operation that changes something has words for the audit', () => {
  const methods = [...readAll('crates/proto/quorate/v1').matchAll(/^ {2}rpc (\w+)(.*?)^ {2}\}/gms)];
  assertWords(
    methods.filter(it => !it[2].includes('NO_SIDE_EFFECTS')).map(it => it[1]),
    words.OPERATIONS,
  );
});

/** In English, a finding is the server's own message. */
function assertChinese(names, table) {
  assert(names.length > 40, 'the names were not found');
  assert.deepEqual(
    names.filter(it => !table[it]),
    [],
    'these have no words',
  );
  assert.deepEqual(
    Object.keys(table).filter(it => !names.includes(it)),
    [],
    'these words are never used',
  );
  for (const [name, words] of Object.entries(table))
    assert.doesNotMatch(words.replace(/`.*?`|\{\w*\}|Camunda|Excel|Java|xlsx/g, ''), /[a-z]/, name);
}

test('every finding of a deployment has words', () => {
  const rules = read('crates/bpmn/src/rules.rs') + read('crates/dmn/src/rules.rs');
  const later = read('node/src/reference/codes.toml').split('\n[findings]\n')[1].split('\n[')[0];
  assertChinese(
    [...found(rules, / (?:Error|Notice) "([a-z0-9-]+)"/g), ...found(later, /^([a-z-]+) = /gm)],
    words.MODELS,
  );
});

test('everything that can be wrong with people or their file has words', () => {
  const folders = ['engine/src/directory', 'api/src/directory', 'api/src/input', 'api/src/input/table'];
  const source = folders.map(it => readAll(`crates/${it}`)).join('\n');
  const made = /(?:EntryProblem::new\(|Unreadable::whole\(|Unreadable::at\(.*?,|INVALID: &str =)\s*"([a-z-]+)"/g;
  assertChinese([...found(source, made), ...found(source, /"(cell-[a-z-]+)"/g)], words.ENTRIES);
});
