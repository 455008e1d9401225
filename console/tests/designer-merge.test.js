// Comparing and merging files. It needs neither a server nor a browser.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { build } from 'esbuild';
import { purchaseFiles } from './designer.js';
import { ROOT } from './world.js';

const PAIRS = Number(process.env.MERGE_PAIRS ?? 60);

const contents = ['cards', 'edit', 'compare', 'merge', 'outline'].map(it => `export * from './${it}';`).join('');
const stdin = { contents, resolveDir: join(ROOT, 'console/src/designer/file') };
const [bundle] = (await build({ stdin, bundle: true, format: 'esm', write: false })).outputFiles;
const file = await import(`data:text/javascript;base64,${Buffer.from(bundle.contents).toString('base64')}`);
const { read, compare, outlineOf } = file;

const base = read(purchaseFiles('en')[0].content);
const edited = (process, ...edits) => edits.reduce((it, edit) => read(edit(it)), process);
const set = (id, mutate) => it => file.change(it, id, mutate);
const text = (from, to) => it => (assert(it.xml.includes(from), from), it.xml.replace(from, to));
const add = (id, place) => it => file.insert(it, place, { kind: 'ask', id, name: id });
const remove = id => it => file.remove(it, id);
const rule = (settings, name) => settings.rules.find(it => it.name === name);
const field = (name, label = name) => ({ name: 'form:field', attributes: { name, label, type: 'text' }, children: [] });
const ids = steps => steps.map(it => it.id).join(' ');

function merged(mine, theirs) {
  const { xml, conflicts } = file.merge(base, edited(base, ...mine), edited(base, ...theirs));
  return Object.assign(read(xml), { conflicts });
}

test('settings of one card, names in one list, fields and rights come together', () => {
  const addField = name => set('', it => rule(it, 'form:fields').children.push(field(name)));
  const right = (name, access) =>
    set('heads', it => it.rules.push({ name: 'quorate:field', attributes: { name, access }, children: [] }));
  const result = merged(
    [text('66%', '80%'), text('ups="heads', 'ups="heads, law'), addField('mine'), right('supplier', 'hidden')],
    [text('P2D', 'P3D'), text('ups="heads', 'ups="heads, board'), addField('theirs'), right('prepaid', 'hidden')],
  );
  assert.deepEqual(result.conflicts, []);
  for (const part of ['80%', 'P3D', 'groups="heads, law, board"', 'name="mine"', 'name="theirs"'])
    assert(result.xml.includes(part), part);
  assert.match(result.xml, /name="supplier, prepaid" access="hidden"/);
});

test('their bytes stay', () => {
  const theirs = [text('<serviceTask id="seal"', "<!-- theirs -->\n\t<serviceTask   id='seal'")];
  assert.equal(merged([text('66%', '80%')], theirs).xml, edited(base, ...theirs, text('66%', '80%')).xml);
});

test('steps that both add at one place are both there, also behind a step that is gone', () => {
  const result = merged([add('a', { after: 'seal' })], [add('b', { after: 'seal' }), remove('seal')]);
  assert.equal(ids(result.steps), 'begun checks heads large a b archive signed');
  assert.deepEqual(result.conflicts, []);
});

test('where both change the same, mine holds, and what one has worked in is not removed', () => {
  const same = merged([text('66%', '80%')], [text('66%', '50%')]);
  assert.match(same.xml, /passAt="80%"/);
  assert.deepEqual(same.conflicts, ['Both of you changed “Department heads vote”. Your change was kept.']);
  const edits = [[remove('large')], [set('chief', it => (it.name = 'Boss'))]];
  for (const result of [merged(...edits), merged(...edits.reverse())]) {
    assert.deepEqual(compare(edited(base, text('CEO approval', 'Boss')), result), []);
    assert.deepEqual(result.conflicts, ['One of you removed “By condition” while the other changed it. It stays.']);
  }
});

test('if both paste the same cut step, the merge says whose change is left out', () => {
  const cut = edited(base, remove('seal'));
  const paste = after => it => file.paste(it, { after }, file.copyOf(base, 'seal')).xml;
  const conflicts = (...theirs) => file.merge(cut, edited(cut, paste('heads')), edited(cut, ...theirs)).conflicts;
  assert.deepEqual(conflicts(paste('heads'), text('66%', '80%')), []);
  assert.match(
    conflicts(
      paste('heads'),
      set('seal', it => (it.name = 'Stamp')),
    ).join(),
    /Both of you changed/,
  );
  assert.match(conflicts(paste('archive')).join(), /Both of you changed/);
});

test('forks that are moved into each other are both there', () => {
  const into = (id, branch) => it => file.move(it, id, { branch });
  const result = merged([into('large', 'checks-law')], [into('checks', 'large-chief')]);
  assert.deepEqual([...result.cards.keys()].sort(), [...base.cards.keys()].sort());
  assert.match(result.conflicts.join(), /do not fit together/);
});

test('what has no card is compared and merged too', () => {
  const message = name => text('  <process ', `  <message id="${name}" name="${name}"/>\n  <process `);
  assert.deepEqual(compare(base, edited(base, message('paid')))[0].rest, [['', undefined, 'paid']]);
  const result = merged([message('paid')], [add('b', { after: 'seal' })]);
  assert(result.xml.includes('<message id="paid"') && result.cards.has('b') && !result.conflicts.length);
  assert.match(merged([message('paid')], [message('sent')]).conflicts.join(), /is left out/);

  const timer = after => `<intermediateCatchEvent id="archive"><timerEventDefinition><timeCycle>R/${after}</timeCycle>
    </timerEventDefinition></intermediateCatchEvent>`;
  const [one, two] = ['P1D', 'P2D'].map(it => read(base.xml.replace(/<task id="archive".*?<\/task>/s, timer(it))));
  const [change] = compare(one, two);
  assert.deepEqual([change.id, change.rest], ['archive', [['timerEventDefinition timeCycle', 'R/P1D', 'R/P2D']]]);
});

test('stages, waits and messages that both add come together', () => {
  const put = card => it => file.insert(it, { after: 'heads' }, card);
  const message = { kind: 'receive', id: 'paid', own: { 'event:message': 'paid' } };
  const result = merged(
    [
      put({ kind: 'group', id: 'stage', branches: [{ steps: [message] }] }),
      it => file.move(it, 'seal', { after: 'paid' }),
    ],
    [put({ kind: 'wait', id: 'pause', own: { 'event:time': 'P2D' } }), put({ ...message, kind: 'send', id: 'tell' })],
  );
  assert.deepEqual(result.conflicts, []);
  assert.equal(ids(result.cards.get('stage').branches[0].steps), 'paid seal');
  assert.deepEqual(
    ['paid', 'tell', 'pause'].flatMap(id => Object.values(result.cards.get(id).own)),
    ['paid', 'paid', 'P2D'],
  );
});

/** Random edits. Each word that they write is unique, so that it can be looked for in the result. */
function editor(seed) {
  let [state, words] = [seed * 7919 + 1, 0];
  const one = list => list[Math.floor(((state = (state * 48271) % 2147483647) / 2147483647) * list.length)];
  const word = () => `w${++words}w`;
  const card = (it, ...kinds) =>
    one([...it.cards.values()].filter(card => !kinds.length || kinds.includes(card.kind))).id;
  const branch = it => one([...it.cards.values()].flatMap(card => card.branches)).id;
  const place = it => one([() => ({ after: card(it) }), () => ({ branch: branch(it) })])();
  const fields = mutate => it => file.change(it, '', copy => mutate(rule(copy, 'form:fields').children));
  const forks = ['choice', 'each', 'both'];
  const edits = [
    it => file.insert(it, place(it), { kind: one(['ask', 'auto', 'end']), id: word() }),
    it => file.insert(it, place(it), { kind: one(forks), id: word() }),
    it => file.remove(it, card(it)),
    it => file.move(it, card(it), place(it)),
    it => file.change(it, card(it), copy => (copy.name = word())),
    it =>
      file.change(
        it,
        card(it, 'ask'),
        copy => (rule(copy, 'quorate:approval').attributes[one(['veto', 'requires'])] = word()),
      ),
    it => file.setForkKind(it, card(it, ...forks), one(forks)),
    it => file.addBranch(it, card(it, ...forks), word()),
    it => file.removeBranch(it, branch(it)),
    it => file.moveBranch(it, branch(it), one([-1, 1])),
    it => file.changeBranch(it, branch(it), { when: `= subject = "${word()}"` }),
    fields(list => list.splice(list.indexOf(one(list)), 0, field(word()))),
    fields(list => list.splice(list.indexOf(one(list)), 1)),
    fields(list => (one(list).attributes.label = word())),
  ];
  return process => {
    for (let left = one([1, 2, 3, 4]); left;) {
      try {
        process = read(one(edits)(process));
        left--;
      } catch {
        // The edit does not fit at this place.
      }
    }
    return process;
  };
}

const wordsIn = process => process.xml.match(/\bw\d+w\b/g) ?? [];
const fieldsIn = process => rule(process, 'form:fields').children.map(it => it.attributes.name);

/** Without a conflict, the result has the words, cards, fields and places of both. */
function hasBoth(mine, theirs, result) {
  for (const word of [...wordsIn(mine), ...wordsIn(theirs)]) assert(result.xml.includes(word), word);
  for (const namesIn of [it => [...outlineOf(it).keys()], fieldsIn]) {
    const [old, my, their, now] = [base, mine, theirs, result].map(namesIn);
    const wanted = [...my, ...their].filter(it => !old.includes(it) || (my.includes(it) && their.includes(it)));
    assert.deepEqual(now.sort(), [...new Set(wanted)].sort());
  }
  for (const { id, parent } of outlineOf(result).values()) {
    const [old, my, their] = [base, mine, theirs].map(it => outlineOf(it).get(id)?.parent);
    assert.equal(parent, my === old ? their : my, id);
  }
}

test('random pairs of edits lose nothing without saying so', () => {
  const counts = { clean: 0, unfit: 0 };
  for (let seed = 1; seed <= PAIRS; seed++) {
    const edit = editor(seed);
    const [mine, theirs] = [edit(base), edit(base)];
    try {
      // If they have only written a comment, the result is exactly my process.
      const alone = file.merge(base, mine, read(`${base.xml}<!-- theirs -->`));
      assert.deepEqual([...alone.conflicts, ...compare(mine, read(alone.xml)).map(it => it.id)], []);
      assert(alone.xml.endsWith('<!-- theirs -->'));
      const { xml, conflicts } = file.merge(base, mine, theirs);
      const result = read(xml);
      assert(![...result.cards.values()].some(it => it.kind === 'part'), 'every step still has a card');
      if (conflicts.some(it => it.includes('do not fit'))) counts.unfit++;
      else for (const word of wordsIn(mine)) assert(xml.includes(word), word);
      if (!conflicts.length) (hasBoth(mine, theirs, result), counts.clean++);
    } catch (error) {
      assert.fail(`seed ${seed}: ${error.message}`);
    }
  }
  assert(counts.clean > PAIRS * 0.7 && counts.unfit < PAIRS * 0.05, JSON.stringify(counts));
});

test('comments, lanes and shapes that were moved by hand stay, or the merge says that they do not', () => {
  const lanes = `<laneSet><lane id="a"><flowNodeRef>law</flowNodeRef></lane><lane id="b"><flowNodeRef>seal</flowNodeRef></lane></laneSet>`;
  const drawn = edited(base, file.tidy, text('<startEvent', `${lanes}<startEvent`));
  const changes = [
    text('<serviceTask', '<!-- mine --><serviceTask'),
    text('<flowNodeRef>law</flowNodeRef></lane><lane id="b">', '</lane><lane id="b"><flowNodeRef>law</flowNodeRef>'),
    it => it.xml.replace(/(bpmnElement="seal">\s*<dc:Bounds x=")/, '$19'),
  ];
  const [rename, comment] = [text('66%', '80%'), text('<endEvent', '<!-- theirs --><endEvent')];
  for (const change of changes) {
    const both = { xml: edited(drawn, change, rename).xml, conflicts: [] };
    assert.deepEqual(file.merge(drawn, edited(drawn, change), edited(drawn, rename)), both);
    assert.deepEqual(file.merge(drawn, edited(drawn, rename), edited(drawn, change)), both);
    assert.match(
      file.merge(drawn, edited(drawn, change), edited(drawn, comment)).conflicts.join(),
      /Yours are left out/,
    );
  }
});

test('another language of a condition is a change', () => {
  const [change] = compare(base, edited(base, text('<conditionExpression', '$& language="groovy"')));
  assert.equal(change?.id, 'large-chief');
});
