// The designer edits a file in place. These tests need no browser. QUORATE_EDITS and QUORATE_SEED make other random edits.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { after, test } from 'node:test';
import {
  dropUnusedHeads,
  EDITS,
  flat,
  flawsOf,
  hasEveryNodeOnce,
  isOfLoop,
  outline,
  treeOf,
  without,
} from './designer-oracle.js';
import { fileFunctions, TEMPLATES } from './designer.js';
import { cluster, companyFile, end, ROOT } from './world.js';

after(end);

const EDIT_COUNT = process.env.QUORATE_EDITS ?? 6;
const file = await fileFunctions();
const { read, change, insert, remove, move, copyOf, paste } = file;

const models = process.env.QUORATE_MODELS && resolve(process.env.QUORATE_MODELS);
const paths = [join(ROOT, 'tools/demo'), join(ROOT, 'node/demo'), TEMPLATES, ...(models ? [models] : [])].flatMap(it =>
  readdirSync(it, { recursive: true })
    .filter(it => /\.bpmn(20\.xml)?$/.test(it))
    .map(name => join(it, name)),
);
const textOf = path => file.decode(readFileSync(path)).replace(/«(.*?)\|.*?»/g, '$1');

/** Every process of every file. */
const samples = paths.flatMap(path => {
  const keys = [...textOf(path).matchAll(/<(?:\w+:)?process\s[^>]*?\bid="(.*?)"/g)].map(it => it[1]);
  return keys.map(key => ({ name: `${relative(ROOT, path)} ${key}`, path, key }));
});

const rule = (name, attributes, ...children) => ({ name, attributes, children });
const approval = (attributes = {}, who = { users: 'mia' }) =>
  rule('quorate:approval', attributes, rule('quorate:participant', who));
const ask = (id, ...rules) => ({ kind: 'ask', id, name: id, rules });
const ruleOf = (process, id, name) => process.cards.get(id).rules.find(it => it.name === name)?.attributes;
const drawn = (...cards) =>
  cards.reduce((it, card) => read(insert(it, { after: it.steps.at(-2).id }, card)), read(file.emptyFile('new', 'New')));

/** The lines of `after` that `before` lacks, and the other way round. */
function difference(before, after) {
  const [old, now] = [before, after].map(it => new Set(it.split('\n')));
  return [
    ...[...old].filter(it => !now.has(it)).map(it => `-${it}`),
    ...[...now].filter(it => !old.has(it)).map(it => `+${it}`),
  ];
}

if (!models) console.error('skipped: the models of other tools are missing; name their folder in QUORATE_MODELS');
test('the files of other tools are there', { skip: !models }, () =>
  assert(paths.filter(it => it.startsWith(models)).length > 20),
);

test('every file opens and saves without a changed byte, also after a change that is changed back', async () => {
  for (const { name, path, key } of samples) {
    const bytes = readFileSync(path);
    const process = read(file.decode(bytes), key);
    await hasEveryNodeOnce(process);
    assert(bytes.equals(Buffer.from(file.changeAll(process, it => (it.rules = structuredClone(it.rules))))), name);
    const changed = file.changeAll(process, it => {
      it.name += ' <"新\'&>';
      it.own['quorate:priority'] = '1';
      it.rules[0]?.children.push(rule('form:field', { name: 'added' }));
    });
    assert(
      read(changed, key).steps.every(it => it.name.endsWith(' <"新\'&>') && it.own['quorate:priority'] === '1'),
      name,
    );
    const back = file.changeAll(read(changed, key), it => {
      it.name = it.name.slice(0, -7);
      delete it.own['quorate:priority'];
      it.rules[0]?.children.pop();
    });
    assert.deepEqual(difference(process.xml, back), [], name);
    assert(bytes.equals(Buffer.from(back)), name);
  }
});

const ODD = [
  `\ufeff<?xml version='1.0'?>`,
  `<s:definitions xmlns:s='http://www.omg.org/spec/BPMN/20100524/MODEL' xmlns:quorate='urn:other' id='d'>`,
  `\t<s:process id='p' isExecutable='true'>`,
  `\t\t<s:startEvent id='s'><s:outgoing>a</s:outgoing></s:startEvent>`,
  `\t\t<s:sequenceFlow id='a' sourceRef='s' targetRef='u'/>`,
  `\t\t<!-- <s:userTask id='old'/> -->`,
  `\t\t<s:userTask id = 'u' name='R&#38;D &#xA;one' >`,
  `\t\t\t<s:documentation><![CDATA[a < b]]></s:documentation>`,
  `\t\t\t<s:incoming>a</s:incoming>`,
  `\t\t</s:userTask >`,
  `\t</s:process>`,
  `</s:definitions>`,
].join('\r\n');

test('new text follows the style of the file', () => {
  const process = read(ODD);
  assert.deepEqual([process.steps[1].name, process.steps[1].documentation], ['R&D \none', 'a < b']);
  const changed = change(process, 'u', it => {
    Object.assign(it, { name: "R&D \nit's", documentation: 'a < c', rules: [rule('quorate:return', { to: '' })] });
  });
  const expected = ODD.replace(`id='d'`, `id='d' xmlns:quorate2='https://quorate.dev/bpmn'`)
    .replace('one', 'it&apos;s')
    .replace('a < b', 'a < c')
    .replace(
      '\t\t\t<s:incoming',
      `\t\t\t<s:extensionElements>\r\n\t\t\t\t<quorate2:return to=''/>\r\n\t\t\t</s:extensionElements>\r\n$&`,
    );
  assert.equal(changed, expected);
  assert.match(remove(process, 'u'), /\r\n\t\t<!-- <s:userTask id='old'\/> -->/);
  assert.deepEqual(file.linesOf(process, 'a'), { first: 5, text: ODD.split('\r\n')[4] });
  const longer = read(insert(process, { after: 'u' }, ask('more')));
  assert.deepEqual(
    longer.steps.map(it => it.kind),
    ['start', 'ask', 'ask', 'end'],
  );
  assert.doesNotMatch(longer.xml, /[^\r]\n|"/);
});

test('a broken file is refused with its line', () => {
  for (const [good, bad, line] of [
    ['</s:userTask >', '</s:task>', 10],
    ['R&#38;D', 'R&D', 7],
    [`id='a'`, `id='a' id='b'`, 5],
    [`<s:sequenceFlow`, `<t:sequenceFlow`, 5],
    [' -->', '', 6],
    ['</s:definitions>', '', 2],
  ])
    assert.throws(() => read(ODD.replace(good, bad)), new RegExp(`in line ${line}:`));
  assert.throws(() => read('<html/>'), /no BPMN process/);
});

test('a file in another encoding opens, and stays one that the engine reads', () => {
  const declared = encoding => ODD.slice(1).replace(`'1.0'`, `'1.0' encoding='${encoding}'`);
  const named = encoding => declared(encoding).replace('one', 'Müller');
  assert.equal(file.decode(Buffer.from(named('ISO-8859-1'), 'latin1')), named('UTF-8'));
  assert.equal(file.decode(Buffer.from(`\ufeff${named('UTF-16')}`, 'utf16le')), named('UTF-8'));
  assert.equal(file.decode(Buffer.from(ODD)), ODD);
  assert.throws(() => file.decode(Buffer.from(named('UTF-8'), 'latin1')), /Save it as UTF-8/);
  assert.match(
    change(read(declared('ISO-8859-1')), 'u', it => (it.name = '新')),
    /name='&#26032;'/,
  );
});

test('rules that name a step are mended, or the edit is refused', () => {
  const back = to => rule('quorate:return', { to });
  const reads = { name: 'Refused', when: '= decisions.second = "reject"' };
  const process = drawn(
    ask('form', approval({}, { initiator: 'true' })),
    ask('first'),
    ask('second'),
    ask('third', approval({ onReject: 'first' }), back('initiator, first')),
    ask('fourth', approval({}, { handlerOf: 'third' })),
    { kind: 'choice', id: 'which', branches: [reads, { isOtherwise: true }] },
    { kind: 'both', id: 'both', branches: [{ id: 'left' }, {}] },
  );
  const mended = read(remove(process, 'first'));
  assert.equal(ruleOf(mended, 'third', 'quorate:approval').onReject, 'form');
  assert.throws(() => remove(process, 'third'), /“fourth” needs the step “third”/);
  assert.throws(() => move(process, 'second', { after: 'which' }), /“Refused” needs the step “second”/);
  const parallel = read(insert(process, { branch: 'left' }, ask('fifth', back('initiator, first'))));
  const expected = { to: 'form, first', outOfParallel: 'true', siblings: 'cancel' };
  assert.deepEqual(ruleOf(parallel, 'fifth', 'quorate:return'), expected);
  assert.equal(ruleOf(read(move(parallel, 'first', { after: 'both' })), 'fifth', 'quorate:return').to, 'form');
  const renamed = change(process, 'second', it => (it.id = 'next'));
  assert.doesNotMatch(renamed, /(Ref|Element|id)="second"/);
  assert.equal(read(renamed).cards.get('which').branches[0].when, '= decisions.next = "reject"');
});

test('a copy brings its fields and messages into another process', () => {
  const pasted = (source, id, target) => {
    const made = paste(target, { after: target.steps[0].id }, copyOf(source, id));
    return [read(made.xml), made.id];
  };
  const [process, id] = pasted(read(companyFile('purchase.bpmn')), 'large', read(ODD));
  assert.deepEqual(
    process.rules[0].children.map(it => it.attributes.name),
    ['items', 'amount', 'delivery'],
  );
  assert.equal(ruleOf(process, process.cards.get(id).branches[0].steps[0].id, 'quorate:return').to, 'initiator');
  assert.match(
    pasted(read(textOf(join(ROOT, 'tools/demo/order.bpmn'))), 'wait', process)[0].xml,
    /<s:message id='(\w+)'.*messageRef='\1'/s,
  );
  assert.throws(() => paste(process, { after: 's' }, 'Dear Mia'), /no step on the clipboard/);
  const withAmount = type => read(process.xml.replace(/(name=.amount.[^>]*type=.)\w+/, `$1${type}`));
  assert.throws(() => pasted(process, id, withAmount('text')), /a different type/);
  pasted(process, id, withAmount('number'));
});

test('a step that is cut and pasted is still the same step, and a second paste is a new one', () => {
  const process = read(companyFile('purchase.bpmn'));
  const [text, place] = [copyOf(process, 'large'), { after: 'manager' }];
  const once = read(paste(read(remove(process, 'large')), place, text).xml);
  assert.deepEqual([...once.cards.keys()].sort(), [...process.cards.keys()].sort());
  assert.notEqual(paste(once, place, text).id, 'large');
  assert.notEqual(paste(read(ODD), { after: 's' }, text).id, 'large');
});

test('a file that is used is never called unused', () => {
  const bpmn = body => `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">${body}</definitions>`;
  const dmn = (namespace, body) =>
    `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" namespace="${namespace}">${body}</definitions>`;
  const table = dmn('rules', '<decision id="limit"/>');
  const field = value => `<flowable:field name="decisionTableReferenceKey">${value}</flowable:field>`;
  const unused = (step, ...others) =>
    file.unusedBy(
      step,
      others.map((xml, at) => ({ name: `${at}`, xml })),
    ).length;
  for (const [step, ...others] of [
    ['<zeebe:calledDecision decisionId=" limit "/>', table],
    [field('<flowable:string>\n  <![CDATA[ limit ]]>\n</flowable:string>'), table],
    [field('<flowable:expression>${which}</flowable:expression>'), table],
    ['<task camunda:decisionRef="li${rest}"/>', table],
    ['<task decisionRef="all"/>', dmn('rules', '<decision id="limit"/><decisionService id="all"/>')],
    ['<task decisionRef="rate"/>', dmn('rules', '<businessKnowledgeModel id="rate"/>')],
    ['<task decisionRef="top"/>', dmn('types', ''), dmn('rules', '<import namespace="types"/><decision id="top"/>')],
    ['<sendTask/>', bpmn('<process id="p"><startEvent><messageEventDefinition/></startEvent></process>')],
  ])
    assert.equal(unused(step, ...others), 0, step);
  assert.equal(unused('<task decisionRef="limits"/>', table, dmn('rules', '<decision id="limits"/>')), 1);
  assert.equal(unused('<task/>', bpmn('<process id="p"><startEvent/></process>')), 1);
});

test('a step can be put on a line in a part, and a node there can be renamed or removed', () => {
  const process = read(textOf(join(ROOT, 'tools/demo/expense.bpmn')));
  const longer = read(insert(process, { line: 'finance-silent' }, ask('remind')));
  assert.equal(file.cardOf(longer, 'remind').id, 'finance-objection');
  const branchOf = xml =>
    read(xml)
      .cards.get('fork')
      .branches[2].steps.map(it => `${it.kind} ${it.nodes}`);
  assert.deepEqual(branchOf(file.removeNode(longer, 'remind')), branchOf(process.xml));
  assert.deepEqual(branchOf(file.removeNode(longer, 'no-objection')), ['ask finance-objection']);
  assert.deepEqual(branchOf(file.removeNode(longer, 'finance-objection')), []);
  assert.throws(
    () => file.removeNode(read(textOf(join(ROOT, 'tools/demo/order.bpmn'))), 'payment'),
    /together with its part/,
  );
  assert.equal(
    difference(
      process.xml,
      change(process, 'no-objection', it => (it.name = 'Late')),
    ).length,
    2,
  );
});

test('a large form changes only where it differs', () => {
  const fields = Array.from({ length: 200 }, (_, at) =>
    rule('form:field', { name: `f${at}`, label: `Field ${at}`, type: 'text' }),
  );
  const step = id => ask(id, approval(), rule('quorate:field', { name: '*', access: 'read' }));
  const fork = at => ({
    kind: 'both',
    id: `both${at}`,
    branches: [1, 2, 3].map(it => ({ steps: [step(`s${at}_${it}`)] })),
  });
  const forks = drawn(...Array.from({ length: 10 }, (_, at) => fork(at)));
  const process = read(change(forks, 'new', it => it.rules.push(rule('form:fields', {}, ...fields))));
  const relabel = it => change(it, 'new', it => (it.rules.at(-1).children[77].attributes.label = 'Other'));
  assert.equal(difference(process.xml, relabel(process)).length, 2);
  assert.deepEqual(
    difference(
      process.xml,
      change(process, 'new', it => it.rules.at(-1).children.reverse()),
    ),
    [],
  );
  assert(read(insert(process, { after: 's5_1' }, step('more'))).cards.has('more'));
});

function randomOf(seed) {
  let state = [...seed].reduce((sum, it) => (sum * 31 + it.charCodeAt(0)) >>> 0, 7);
  return list => list[Math.floor(((state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32) * list.length)];
}

function newCard(pick, id) {
  const branches = () => [
    { name: 'More than a hundred', when: '= amount > 100', steps: [ask(`${id}a`)] },
    { isOtherwise: true },
  ];
  return pick([
    ask(id, approval({ onReject: 'initiator' }), rule('quorate:return', { to: 'initiator' })),
    { kind: 'copy', id, name: '抄送', rules: [rule('quorate:copy', { users: 'mia' })] },
    { kind: 'auto', id, name: 'Book', own: { 'quorate:jobType': 'book' } },
    { kind: 'wait', id, name: 'Wait', own: { 'event:time': 'P1D' } },
    { kind: pick(['send', 'receive']), id, name: 'Paid', own: { 'event:message': 'paid' } },
    { kind: 'group', id, name: 'Checks', branches: [{ steps: [ask(`${id}a`)] }] },
    { kind: 'end', id, name: 'Stopped early' },
    { kind: 'choice', id, name: 'How much is it?', branches: branches() },
    { kind: 'choice', id, branches: [{ when: '= amount = 0', steps: [{ kind: 'end', id: `${id}e` }] }, ...branches()] },
    { kind: 'each', id, branches: branches() },
    { kind: 'both', id, branches: [{ steps: [ask(`${id}a`)] }, {}] },
  ]);
}

const nodeOf = ({ id, kind, branches = [] }) => ({
  id,
  kind,
  stops: kind === 'end',
  branches: branches.map(it => ({ isOtherwise: it.isOtherwise, steps: (it.steps ?? []).map(nodeOf) })),
});

/** The tree of a process. The oracle can't see into parts, so it is told which of them hold an end. */
function modelOf(process) {
  const tree = treeOf(process.steps);
  for (const it of flat(tree).filter(it => it.kind === 'part'))
    it.hasEnd = process.cards
      .get(it.id)
      .nodes.some(id => new RegExp(`endEvent\\b[^>]*\\sid=["']${id}["']`).test(process.xml));
  return tree;
}

/** An edit: its words, how it is made, and how it changes the tree. `others` are processes to copy from. */
function randomEdit(pick, process, others, id) {
  const cards = flat(process.steps);
  const [card, fork] = [(pick(cards.slice(1)) ?? cards[0]).id, pick(cards.filter(it => it.branches.length))];
  const place = pick(
    cards.flatMap(it => [
      ...Array(it.kind === 'end' ? 1 : 4).fill({ after: it.id }),
      ...it.branches.flatMap(it => Array(6).fill({ branch: it.id })),
    ]),
  );
  const plain = (name, ...args) => [
    [name, ...args],
    () => file[name](process, ...args),
    tree => EDITS[name](tree, ...args),
  ];
  const [added, source] = [newCard(pick, id), pick([process, pick(others)])];
  const copied = pick(flat(modelOf(source)).slice(1));
  for (const it of flat(copied ? [copied] : [])) for (const branch of it.branches) delete branch.id;
  const anonymous = it => ({
    ...it,
    id: undefined,
    to: it.to && 'copied',
    branches: it.branches.map(it => ({ ...it, steps: it.steps.map(anonymous) })),
  });
  const adds = [
    ['insert', place, added],
    () => insert(process, place, added),
    tree => EDITS.insert(tree, place, nodeOf(added)),
  ];
  const pastes = copied && [
    ['paste', place, source.id, copied.id],
    () => paste(process, place, copyOf(source, copied.id)).xml,
    tree => !isOfLoop(copied) && EDITS.insert(tree, place, anonymous(copied)),
  ];
  const ofForks = fork && [
    plain('addBranch', fork.id),
    plain('removeBranch', pick(fork.branches).id),
    plain('moveBranch', pick(fork.branches).id, pick([-2, -1, 1])),
    plain('setForkKind', fork.id, pick(['choice', 'each', 'both'])),
  ];
  const moves = plain('move', card, place);
  return pick(
    [
      adds,
      adds,
      adds,
      pastes,
      pastes,
      plain('remove', card),
      plain('remove', card),
      moves,
      moves,
      ...(ofForks ?? []),
    ].filter(Boolean),
  );
}

const innerIdsOf = (process, id) => [...file.linesOf(process, id).text.matchAll(/\sid="(.*?)"/g)].map(it => it[1]);

/** Fails unless the texts are the same, apart from what an edit of the flow has to touch. */
function keepsTheRest(before, after, words, isRedrawn) {
  const [old, now] = [before, after].map(it => new Set([...it.xml.matchAll(/\sid="(.*?)"/g)].map(it => it[1])));
  const isOnOneSide = id => id !== undefined && old.has(id) !== now.has(id);
  const fork =
    words[0] === 'setForkKind'
      ? before.cards.get(words[1])
      : words[0] === 'moveBranch' && file.cardOf(before, words[1]);
  const ofFork = fork ? [...fork.nodes, ...fork.branches.map(it => it.id)] : [];
  // What enters or leaves a group gets another place in the file, and a group whose steps change is drawn anew.
  const groupsOf = it => [...it.cards.values()].filter(card => card.kind === 'group');
  const inGroups = [before, after].flatMap(it => groupsOf(it).map(group => flat([group]).flatMap(card => card.nodes)));
  const moved =
    words[0] === 'move' && inGroups.length ? flat([before.cards.get(words[1])]).flatMap(it => it.nodes) : [];
  const redrawn = [...moved, ...inGroups.flat()].flatMap(id => [id, ...innerIdsOf(before, id)]);
  const [oldFields, fields] = [before, after].map(it => it.rules.find(it => it.name === 'form:fields')?.children ?? []);
  const isCut = (name, value) =>
    ['incoming', 'outgoing', 'flowNodeRef', 'BPMNEdge', 'return'].includes(name) ||
    (name === 'BPMNDiagram' && isRedrawn) ||
    (name === 'BPMNShape' && value('isHorizontal') === 'true') ||
    (name === 'fields' && words[0] === 'paste') ||
    isOnOneSide(value('id')) ||
    isOnOneSide(value('bpmnElement')) ||
    [value('id'), value('sourceRef')].some(it => moved.includes(it)) ||
    redrawn.includes(value('bpmnElement')) ||
    ofFork.includes(value('id'));
  const needsRoom = words[0].startsWith('move') || [...now].some(id => !old.has(id));
  const rest = it =>
    without(it.xml, isCut)
      .replace(/\s+(targetRef|onReject|quorate:outcome|xmlns:\w+)="[^"]*"/g, '')
      .replace(/\s*<(\w+:)?extensionElements\s*\/>/g, '')
      // Shapes move only to make room.
      .replace(/\s(x|y|width|height)="[-\d.]*"/g, it => (needsRoom ? '' : it));
  const [kept, wanted] = [after, before].map(it => without(rest(it), () => false));
  const at = kept.split('').findIndex((it, at) => it !== wanted[at]);
  assert.equal(...[kept, wanted].map(it => (at < 0 ? it.length : it.slice(Math.max(0, at - 80), at + 80))));
  assert.deepEqual(fields.slice(0, oldFields.length), oldFields);
}

/** The errors that the engine finds in a file. */
async function errorsIn(server, xml) {
  const resources = [{ name: 'test.bpmn', content: xml }];
  const request = {
    method: 'POST',
    headers: { 'content-type': 'application/json', connection: 'close' },
    body: JSON.stringify({ resources, dry_run: true }),
  };
  const answer = await fetch(`${server.url}/v1/definitions`, request);
  const { findings, detail } = await answer.json();
  assert(answer.ok || findings?.length, detail);
  return answer.ok ? [] : findings.filter(it => it.severity === 'error');
}

test('random edits do what the oracle does, keep the rest, and make no error that the page could not show', async context => {
  const [server] = await cluster(1);
  const originals = samples.map(it => read(textOf(it.path), it.key));
  const accepted = [];
  for (const it of originals) if (!(await errorsIn(server, it.xml)).length) accepted.push(it);
  assert(accepted.length >= 10);
  const counts = { made: 0, refused: 0, accepted: 0 };
  for (const [at, { name, key }] of samples.entries()) {
    const pick = randomOf(`${process.env.QUORATE_SEED} ${name.split('/').at(-1)}`);
    let before = originals[at];
    const isRedrawn = !before.xml.includes(`bpmnElement="${before.steps[0].id}"`);
    const flaws = (await flawsOf(before.xml, key)).filter(it => !it.endsWith('has no shape'));
    for (let round = 0; round < EDIT_COUNT; round++) {
      const [words, make, model] = randomEdit(pick, before, accepted, `made${round}`);
      const tree = modelOf(before);
      const known = new Set(flat(tree).flatMap(it => [it.id, ...it.branches.map(it => it.id)]));
      const isAllowed = model(tree);
      dropUnusedHeads(tree);
      try {
        let xml;
        try {
          xml = make();
        } catch (error) {
          // The oracle knows nothing of rules that name steps.
          if (error.name !== 'Error' || (isAllowed && !/needs the step/.test(error.message))) throw error;
          counts.refused++;
          continue;
        }
        const after = read(xml, key);
        assert(isAllowed, 'the edit was not refused');
        assert.equal(outline(treeOf(after.steps), known), outline(tree, known));
        if (xml === before.xml) continue;
        assert.deepEqual(
          (await flawsOf(xml, key)).filter(it => !flaws.includes(it)),
          [],
        );
        keepsTheRest(before, after, words, isRedrawn);
        counts.made++;
        before = after;
        if (!accepted.includes(originals[at])) continue;
        // Only a person can write the condition of a new branch. The page shows this error at its card.
        const errors = await errorsIn(server, xml);
        const isOpen = it =>
          it.rule === 'exclusive-gateway-condition-missing' && file.cardOf(after, it.element)?.kind === 'choice';
        assert.deepEqual(
          errors.filter(it => !isOpen(it)),
          [],
        );
        counts.accepted += !errors.length;
      } catch (error) {
        throw new Error(`${name}, edit ${round}: ${JSON.stringify(words)} in ${outline(treeOf(before.steps), known)}`, {
          cause: error,
        });
      }
    }
  }
  context.diagnostic(`${samples.length} processes: ${JSON.stringify(counts)}`);
  assert(counts.made > counts.refused && counts.accepted > counts.made / 4);
});

test('tidy gives every process shapes that do not cover each other, and they stay tidy', async () => {
  for (const { name, path, key } of samples) {
    const process = read(file.tidy(read(textOf(path), key)), key);
    const old = (await flawsOf(textOf(path), key)).filter(it => !/covers|shape|misses/.test(it));
    assert.deepEqual(
      (await flawsOf(process.xml, key)).filter(it => !old.includes(it)),
      [],
      name,
    );
    const longer = insert(process, { after: process.steps[0].id }, ask('more'));
    assert.deepEqual(difference(longer, file.tidy(read(longer, key))), [], name);
  }
});

test('in a tangle of lines every node has one card, and an edit works or is refused in words', async () => {
  const tags = [
    'userTask',
    'userTask',
    'exclusiveGateway',
    'exclusiveGateway',
    'parallelGateway',
    'endEvent',
    'boundaryEvent',
  ];
  for (let round = 0; round < 5 * EDIT_COUNT; round++) {
    const pick = randomOf(`${process.env.QUORATE_SEED} tangle ${round}`);
    const ids = [...'abcefghi'];
    const nodes = ids.map(id => [id, id === 'a' ? 'startEvent' : pick(tags)]);
    const elements = nodes.flatMap(([id, tag], at) => {
      const count = tag === 'endEvent' ? 0 : tag.endsWith('Gateway') ? pick([1, 2, 2]) : pick([0, 1, 1, 1, 1, 2]);
      const target = () => pick([ids[at + 1], ids[at + 1], ids[at + 2], pick(ids)]);
      const lines = [1, 2]
        .slice(0, count)
        .map(it => `<sequenceFlow id="${id}${it}" sourceRef="${id}" targetRef="${target()}"/>`);
      return [`<${tag} id="${id}"${tag === 'boundaryEvent' ? ` attachedToRef="${pick(ids)}"` : ''}/>`, ...lines];
    });
    const tangle = read(ODD.replace(/<s:startEvent.*<\/s:userTask >/s, elements.join('').replaceAll('<', '<s:')));
    await hasEveryNodeOnce(tangle);
    for (const card of tangle.cards.values()) assert(card.nodes.every(it => file.cardOf(tangle, it) === card));
    for (let count = 0; count < 6; count++) {
      const id = pick(ids);
      const [words, make] = count
        ? randomEdit(pick, tangle, [tangle], 'made')
        : [id, () => file.removeNode(tangle, id)];
      try {
        read(make());
      } catch (error) {
        assert(
          error.name === 'Error' && !/well-formed/.test(error.message),
          `${elements.join('')} ${JSON.stringify(words)} ${error.stack}`,
        );
      }
    }
  }
});
