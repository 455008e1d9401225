// Every template and demo model is safe as it comes: it guards the request, and needs a second person.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileFunctions, templateFile } from './designer.js';
import { company, end, ROOT, until } from './world.js';

let server, functions;
before(async () => (server = await company()));
after(end);

const FOLDERS = ['console/src/designer/templates', 'node/demo', 'tools/demo'];
const english = path => readFileSync(join(ROOT, path), 'utf8').replace(/«(.*?)\|.*?»/g, '$1');
const MODELS = [
  ...FOLDERS.flatMap(folder => readdirSync(join(ROOT, folder), { recursive: true }).map(it => `${folder}/${it}`))
    .filter(it => it.endsWith('.bpmn'))
    .map(path => [path, english(path)]),
  ['docs/start/first-approval.md', /<definitions.*<\/definitions>/s.exec(english('docs/start/first-approval.md'))[0]],
];

/** The tasks that approve nothing: those of the initiator, and the delivery of an order. */
const PLAIN_WORK = ['submit', 'draft', 'receive', 'deliver'];

const attributesOf = tag => Object.fromEntries([...tag.matchAll(/(\w+)="([^"]*)"/g)].map(it => it.slice(1)));
const elementsOf = (xml, name) => (xml.match(new RegExp(`<${name}\\s[^>]*>`, 'g')) ?? []).map(attributesOf);
const listOf = (text = '') => text.split(/\s*,\s*/);

function approvalsOf(xml) {
  const tasks = xml.match(/<(\w+:)?userTask\s([^>]*\/>|.*?<\/(\w+:)?userTask>)/gs) ?? [];
  return tasks
    .map(text => ({ text, id: /\sid="(.*?)"/.exec(text)[1], rules: elementsOf(text, 'quorate:approval')[0] ?? {} }))
    .filter(it => !PLAIN_WORK.includes(it.id));
}

test('the search finds the models and their approvals', () => {
  assert(MODELS.length >= 22);
  assert(MODELS.flatMap(([, xml]) => approvalsOf(xml)).length >= 57);
});

for (const [path, xml] of MODELS)
  test(`${path} guards the start, spares the initiator, and passes nothing without a person`, () => {
    const form = xml.replace(/(<form:field [^>]*type="table"[^>]*>).*?<\/form:field>/gs, '$1');
    const asked = elementsOf(form, 'form:field').filter(it => it.later !== 'true');
    for (const { id, text, rules } of approvalsOf(xml)) {
      assert(listOf(rules.guarded).includes('*'), `${id} guards all fields of the start`);
      const rights = elementsOf(text, 'quorate:field');
      const rightTo = name => rights.find(it => listOf(it.name).includes(name))?.access;
      for (const { name } of asked) assert.equal(rightTo(name) ?? rightTo('*'), 'read', `${id} only reads ${name}`);

      assert.equal(rules.onSelf, 'superior', `the initiator has no say at ${id}`);

      assert.match(rules.onEmpty ?? '', /^(superior, )?admins$/, `${id} always finds a person`);
      if (text.includes('leadersUpTo'))
        assert.deepEqual([rules.mode, rules.order], ['all', 'sequential'], `${id} asks all managers, in order`);
      const endings = elementsOf(text, 'quorate:deadline').filter(it => ['pass', 'line'].includes(it.action));
      assert.deepEqual([rules.autoSkip, endings], [undefined, []], `${id} waits for a person`);
    }
  });

/** Values with which a template asks everybody whom it can ask. */
const LARGE = { cause: 'new', abroad: true, new_supplier: true, department: 'sales', successor: 'ann' };
const RANGES = {
  halfdays: { start: '2020-03-02', end: '2020-03-06' },
  hours: { start: '2020-03-02T09:00', end: '2020-03-02T18:00' },
};
const EXAMPLES = {
  account: '6222 0000',
  money: 900_000,
  number: 5,
  date: '2020-03-02',
  files: [{ name: 'a.pdf', reference: 'a' }],
};
const valuesFor = fields =>
  Object.fromEntries(
    fields.map(({ attributes: { name, type, unit }, children }) => [
      name,
      LARGE[name] ?? RANGES[unit] ?? EXAMPLES[type] ?? (type === 'choice' ? children[0].attributes.value : 'text'),
    ]),
  );

/** Decides all work of a request and of what it calls, with a rejection at one step. Gives its end, and who was asked. */
async function decideAll(key, process, rejecting) {
  const { people } = JSON.parse(english('node/demo/company/people.json'));
  const later = process.rules.at(-1).children.filter(it => it.attributes.later);
  const standingOf = async id => (await server.get(`/v1/instances/${id}`)).standing;
  const taskIn = async ({ current_nodes: nodes }) => {
    const called = nodes.find(it => it.waits_for.kind === 'child')?.waits_for.instance_key;
    return nodes.find(it => it.waits_for.kind === 'task') ?? (called && taskIn(await standingOf(called)));
  };
  for (const asked = []; ;) {
    const { outcome, task } = await until(`${process.id} goes on`, async () => {
      const now = await standingOf(key);
      return now.outcome ? now : (await taskIn(now)) && { task: await taskIn(now) };
    });
    if (outcome) return { outcome, asked };
    const { assignee, candidate_groups: groups } = task.waits_for;
    const user = assignee ?? people.find(it => it.groups?.includes(groups[0])).id;
    const needed = process.cards.get(task.node)?.rules.find(it => it.attributes.access === 'required')?.attributes.name;
    asked.push([task.node, user]);
    await server.post(`/v1/tasks/${task.key}/complete`, {
      operator: { user, groups },
      decision: task.node === rejecting ? 'reject' : 'approve',
      opinion: 'Seen',
      signature: { kind: 'picture', reference: 'ink' },
      variables: valuesFor(later.filter(it => it.attributes.name === needed)),
    });
  }
}

const TEMPLATES = [...english('console/src/designer/templates/all.ts').matchAll(/^ {2}(\w+): \{/gm)].map(it => it[1]);
test('there are twelve templates', () => assert.equal(TEMPLATES.length, 12));

for (const name of TEMPLATES)
  test(`the template ${name} has no findings, and runs to approved and to rejected, in both languages`, async () => {
    const { read } = await (functions ??= fileFunctions());
    for (const language of ['en', 'zh']) {
      const names = [`${name}.bpmn`, ...(name === 'purchase' ? ['limit.dmn', 'admission.bpmn'] : [])];
      const resources = names.map(it => ({ name: it, content: templateFile(it, language) }));
      const { findings, advice } = await server.post('/v1/trials/check', { resources });
      // The head of the company has no manager.
      assert.deepEqual([...findings, ...advice.filter(it => it.rule !== 'people-without-leader')], []);
      await server.post('/v1/definitions', { resources });
      const process = read(resources[0].content);
      const cards = [...process.cards.values()];
      assert(cards.every(it => it.kind !== 'part'));
      const isGiven = ({ attributes: it }) => it.required || it.name in LARGE;
      const variables = valuesFor(process.rules.at(-1).children.filter(isGiven));
      const run = async rejecting => {
        const started = await server.post('/v1/instances', {
          definition_key: process.id,
          initiator: 'ines',
          variables,
        });
        return decideAll(started.instance_key, process, rejecting);
      };
      const steps = cards.filter(it => it.kind === 'ask').map(it => it.id);
      const { outcome, asked } = await run();
      assert.equal(outcome.class, 'completed');
      assert.deepEqual(
        steps.filter(id => !asked.some(([node]) => node === id)),
        [],
        'every step asks somebody',
      );
      if (steps.includes('managers'))
        assert.deepEqual(
          asked.slice(0, 2).map(it => it[1]),
          ['mia', 'dora'],
        );
      assert.equal((await run(steps.at(language === 'en' ? 0 : -1))).outcome.class, 'rejected');
    }
  });

test('whoever starts a model of the company or a template, others decide each step', async () => {
  const people = JSON.parse(english('node/demo/company/people.json')).people;
  const mia = people.find(it => it.id === 'mia');
  const absences = [{ substitute: 'fin', from: '2000-01-01T00:00:00Z', until: '2999-01-01T00:00:00Z' }];
  // One manager has left, another is away and has the only member of finance as her stand-in, and Noa has no manager.
  const changed = [
    { ...people.find(it => it.id === 'max'), disabled: true },
    { ...mia, absences },
    { id: 'eli', department: 'engineering' },
    { id: 'noa' },
    { id: 'root', groups: ['admin'] },
  ];
  await server.post('/v1/directory', { people: changed });
  for (const [path, content] of MODELS.filter(([it]) => /templates|company/.test(it)))
    for (const initiator of ['dora', 'mia', 'fin', 'lea', 'yan', 'bob', 'ann', 'eli', 'noa']) {
      const reply = await server.post('/v1/trials/check', { resources: [{ name: 'a.bpmn', content }], initiator });
      const steps = reply.people.filter(it => it.deciders);
      assert.equal(steps.length, approvalsOf(content).length, path);
      for (const { node, deciders } of steps) {
        const where = `${node} of ${path}, started by ${initiator}`;
        assert(!deciders.users.includes(initiator), `the initiator decides ${where}`);
        assert(deciders.users.length > 0, `nobody decides ${where}`);
      }
    }
});
