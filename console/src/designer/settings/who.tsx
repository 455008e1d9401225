// Who takes part in a step, and who gets a copy. Assignees and candidates of other engines are read as participants, and
// the first change replaces them, so that the file never names the people of a step twice.

import { groupName } from '../../api/groups';
import { departmentName, directory, nameOf } from '../../api/known';
import { joined, t } from '../../words';
import { read, type Attributes, type Process, type Rule, type Settings } from '../file/cards';
import { addApprovers, notOneself, removeField } from '../form/changes';
import { fieldsOf, readersOf } from '../form/fields';
import { Pick, say, Several, Typed, upTo, type Option } from '../sentence';
import { spelt } from './feel';
import { asksBefore, belongings, departments, fieldName, keyIn, keysOf, people, ruleIn, stepName } from './names';
import {
  APPROVAL,
  assign,
  ensured,
  isTrue,
  listOf,
  newRule,
  oneOf,
  type Line,
  type Section,
  type Sheet,
  type Spot,
  type Wanted,
} from './sheet';

export const PARTICIPANT = 'quorate:participant';
export const COPY = 'quorate:copy';
const ZEEBE = 'zeebe:assignmentDefinition';
const PERFORMERS = ['humanPerformer', 'potentialOwner', 'performer'];
const ASSIGNING = ['assignee', 'candidateUsers', 'candidateGroups'];
const WEIGHT_MAX = 1_000_000;
const LEVELS_OFFERED = 8;

/** The attributes that name people, each with its words and its first value. A field is `users` with a formula. */
const KINDS: Record<string, [words: string, first: string]> = {
  users: [t('People', '指定人员'), ''],
  groups: [t('Group', '用户组'), ''],
  roles: [t('Role', '角色'), ''],
  posts: [t('Post', '岗位'), ''],
  departments: [t('Members of', '部门成员'), ''],
  leadersOf: [t('Heads of', '部门负责人'), ''],
  leader: [t('A manager', '上级'), '1'],
  leadersUpTo: [t('All managers', '逐级上级'), 'top'],
  initiator: [t('The initiator', '发起人'), 'true'],
  handlerOf: [t('Whoever handled', '某一步的处理人'), 'previous'],
  resolver: [t('Found by a system', '由系统找人'), ''],
};
const NOBODY: Wanted = Object.fromEntries([...Object.keys(KINDS), 'of', 'title'].map(it => [it, undefined]));

export const kindOf = (spot: Pick<Spot, 'has'>) => Object.keys(KINDS).find(spot.has) ?? 'users';
/** The variable that a value reads, if that is all it does. */
const variableIn = (value: string) => /^(?:=\s*`?|[$#]\{\s*)([\p{L}_][\p{L}\p{N}_]*)(?:`|\s*\})?$/u.exec(value)?.[1];
export const isFormula = (value: string) => /^=|[$#]\{/.test(value);

/** The words for a name, or for the formula that stands in its place. */
function named(process: Process, plain: (id: string) => string) {
  return (value: string) => {
    const variable = variableIn(value);
    if (variable === 'initiator') return t('the initiator', '发起人');
    return variable
      ? t(`the field “${fieldName(process, variable)}”`, `表单中的“${fieldName(process, variable)}”`)
      : isFormula(value)
        ? value
        : plain(value);
  };
}

const fieldsAs = (process: Process, type: string, isSingle = false) =>
  fieldsOf(process)
    .filter(it => it.type === type && !(isSingle && it.attributes.multiple === 'true'))
    .map((it): Option => [`= ${spelt(it.name)}`, it.label, t('field of the form', '表单字段')]);

/** Without a directory every name is a person. A group may be named before it has members. */
const anyName = (typed: string) => (/^=|^[^,()]+$/.test(typed) ? typed : undefined);
const personName = (typed: string) => (typed[0] === '=' || !directory()?.people.size ? anyName(typed) : undefined);

/** How the names of a kind are chosen and shown. */
export function chooserOf(kind: string, process?: Process) {
  const isDepartment = kind === 'departments' || kind === 'leadersOf';
  const plain = kind === 'users' ? nameOf : isDepartment ? departmentName : kind === 'groups' ? groupName : String;
  const fields = (type: string) => (process ? fieldsAs(process, type) : []);
  const options = () =>
    kind === 'users'
      ? [...fields('people'), ...people()]
      : isDepartment
        ? [...fields('department'), ...departments()]
        : belongings(kind as 'groups');
  return {
    options,
    nameOf: process ? named(process, plain) : plain,
    other: kind === 'users' || isDepartment ? personName : anyName,
  };
}

/** One person, or a field that holds one. */
export const personIn = (spot: Spot, name: string, label: string, process: Process) =>
  Pick({
    ...chooserOf('users', process),
    options: () => [...fieldsAs(process, 'people', true), ...people()],
    label,
    value: spot.get(name),
    onChange: it => spot.set({ [name]: it }),
  });

const levelWords = (level: string) =>
  ({ 1: t('the direct manager', '直属上级'), top: t('the top', '最高一级') })[level] ??
  t(`the manager ${level} levels up`, `第 ${level} 级上级`);

function managers(spot: Spot, kind: string, process: Process) {
  const levels = Array.from({ length: LEVELS_OFFERED }, (_, at) => String(at + 1));
  const options = (kind === 'leader' ? levels : ['top', ...levels]).map((it): Option => [it, levelWords(it)]);
  const level = Pick({
    label: t('Level', '级别'),
    value: spot.get(kind),
    options,
    nameOf: levelWords,
    onChange: it => spot.set({ [kind]: it }),
  });
  const of = Pick({
    ...chooserOf('users', process),
    label: t('Whose manager', '谁的上级'),
    value: spot.get('of') || '= initiator',
    options: () => [['= initiator', t('the initiator', '发起人')], ...fieldsAs(process, 'people', true), ...people()],
    onChange: it => spot.set({ of: it === '= initiator' ? undefined : it }),
  });
  if (kind === 'leader') return say('{0} of {1}', '{1}的{0}', level, of);
  const title = Pick({
    label: t('Job title', '职务'),
    value: spot.get('title'),
    none: t('any job title', '不限职务'),
    options: () => [['', t('any job title', '不限职务')], ...belongings('title')],
    nameOf: String,
    other: String,
    onChange: it => spot.set({ title: it || undefined }),
  });
  return spot.get('title')
    ? say('of {1}, up to {0}, but no higher than {2}', '{1}的各级上级，直到{0}，遇到{2}为止', level, of, title)
    : say('of {1}, up to {0}, with {2}', '{1}的各级上级，直到{0}，{2}', level, of, title);
}

function namesOf({ process, card }: Sheet, spot: Spot, kind: string) {
  const [value, label] = [spot.get(kind), KINDS[kind][0]];
  const onChange = (it: string) => spot.set({ [kind]: it });
  if (kind === 'leader' || kind === 'leadersUpTo') return managers(spot, kind, process);
  if (kind === 'initiator') return isTrue(value) ? undefined : value;
  if (kind === 'resolver')
    return Typed({
      label,
      value,
      onChange,
      hint: t(
        'The name of an endpoint or of a worker. Your developers know it.',
        '接口或工作程序的名称，请询问开发人员。',
      ),
    });
  if (kind === 'handlerOf') {
    const steps = () => asksBefore(process, card.id).map((it): Option => [it.id, it.name || it.id]);
    const previous = t('the step before', '上一步');
    const nameOf = (it: string) => (it === 'previous' ? previous : stepName(process, it));
    return Pick({ label, value, onChange, nameOf, options: () => [['previous', previous], ...steps()] });
  }
  // A formula is the whole value, so it can't stand beside names.
  const alone = (names: string[]) => (names.at(-1)?.[0] === '=' ? names.slice(-1) : names.filter(it => it[0] !== '='));
  return Several({
    ...chooserOf(kind, process),
    label,
    value: listOf(value),
    onChange: it => onChange(alone(it).join(', ')),
  });
}

/** Every manager of a chain decides, the nearest one first. */
export function inOrder(copy: Settings) {
  const { attributes, children } = ensured(copy, APPROVAL);
  assign(attributes, { mode: 'all', order: 'sequential', passAt: undefined, rejectAt: undefined });
  for (const it of children) if (it.attributes.leadersUpTo) delete it.attributes.asOne;
}

/** Sets the rules that a change of the kind of a participant calls for. */
function followKind(copy: Settings, from: string, to: string) {
  const { attributes } = ensured(copy, APPROVAL);
  if (to === 'leadersUpTo') inOrder(copy);
  // With `onSelf`, a step that is meant for the initiator would go to their manager.
  if (to === 'initiator' && participantRules(copy).length === 1) delete attributes.onSelf;
  else if (from === 'initiator') attributes.onSelf ??= 'superior';
}

const CHOSEN = t('Chosen by the initiator', '发起人自选');

/** The field in which the initiator chooses these people, if there is one. */
const chooserField = (process: Process, users = '') =>
  fieldsOf(process).find(it => it.name === variableIn(users) && it.attributes.check === notOneself(it.name));

/** Gives a participant another kind. The field for the initiator's choice comes and goes with it. */
function setKind(sheet: Sheet, at: number, from: string, wanted: Wanted | 'chosen') {
  sheet.edit(process => {
    const old = chooserField(process, participantsOf(sheet.card, process)[at].users);
    const { name } = sheet.card;
    const label = name ? t(`Approvers for ${name}`, `${name.replace(/审批$/, '')}审批人`) : t('Approvers', '审批人');
    const added = wanted === 'chosen' ? addApprovers(process, label) : undefined;
    const next = added ? { users: `= ${added.name}` } : (wanted as Wanted);
    const base = added ? read(added.xml, process.id) : process;
    const xml = sheet.written(base, copy => {
      assign(adopted(copy, base)[at].attributes, { ...NOBODY, ...next });
      followKind(copy, from, Object.keys(next)[0]);
      if (!added) return;
      // All who are chosen decide, and the step never passes for want of a person.
      const { attributes } = ensured(copy, APPROVAL);
      assign(attributes, { mode: attributes.mode ?? 'all', onSelf: 'superior', onEmpty: 'admins' });
    });
    const now = old && read(xml, process.id);
    return now && !readersOf(now, old).length ? removeField(now, old) : xml;
  });
}

/** `at` is the place of a participant. A copy has none. */
function whoSentence(sheet: Sheet, spot: Spot, at?: number) {
  const [kind, isCopy] = [kindOf(spot), at === undefined];
  const chooser = !isCopy && kind === 'users' && chooserField(sheet.process, spot.get(kind));
  const isField = kind === 'users' && Boolean(variableIn(spot.get(kind)));
  const field = fieldsAs(sheet.process, 'people')[0];
  const options = Object.entries(KINDS).map(([it, [words]]): Option => [it, words]);
  if (field || isField) options.splice(-1, 0, ['field', t('Named in the form', '表单中的人员')]);
  if (!isCopy) options.splice(-1, 0, ['chosen', CHOSEN]);
  const pick = Pick({
    label: isCopy ? t('Who gets the copy', '抄送给谁') : t('Who', '谁'),
    value: chooser ? 'chosen' : isField ? 'field' : kind,
    options: options.filter(it => !isCopy || it[0] !== 'resolver'),
    onChange: it => {
      if (it === 'chosen') return chooser || setKind(sheet, at!, kind, it);
      const wanted = it === 'field' ? { users: field[0] } : { [it]: KINDS[it][1] };
      return isCopy ? spot.set({ ...NOBODY, ...wanted }) : setKind(sheet, at!, kind, wanted);
    },
  });
  if (chooser) return say('{0}, in the field “{1}”', '{0}，在表单的“{1}”中选择', pick, chooser.label);
  const names = namesOf(sheet, spot, kind);
  return names ? say('{0}: {1}', '{0}：{1}', pick, names) : [pick];
}

/** The people of a rule in a few words, for a card. */
export function briefly(who: Attributes, process: Process) {
  const kind = kindOf({ has: it => it in who });
  const value = who[kind]?.trim();
  if (!value) return '';
  if (kind === 'initiator') return t('The initiator', '发起人');
  if (kind === 'resolver') return KINDS.resolver[0];
  if (kind === 'users' && chooserField(process, value)) return CHOSEN;
  if (kind === 'leader')
    return value === '1' ? t('Direct manager', '直属上级') : t(`Manager ${value} levels up`, `第 ${value} 级上级`);
  if (kind === 'leadersUpTo' && value === 'top' && !who.title) return t('Chain of managers', '逐级上级');
  if (kind === 'leadersUpTo')
    return t(`Managers up to ${who.title ?? levelWords(value)}`, `逐级审批到${who.title ?? levelWords(value)}`);
  if (kind === 'handlerOf')
    return value === 'previous'
      ? t('Whoever handled the step before', '上一步的处理人')
      : t(`Whoever handled ${stepName(process, value)}`, `${stepName(process, value)}的处理人`);
  const names = listOf(value).map(chooserOf(kind, process).nameOf);
  if (kind !== 'leadersOf') return joined(names).replace(/^the /, 'The ');
  return names.length > 1
    ? t(`Heads of ${names.length} departments`, `${names.length} 个部门的负责人`)
    : t(`Head of ${names[0]}`, `${names[0]}负责人`);
}

/** The assignee and the candidates, in any of the ways in which other engines name them. */
function assignedIn(card: Settings) {
  const [assignee, users, groups] = ASSIGNING.map(it =>
    (card.own[keyIn(card, it)] || ruleIn(card, ZEEBE)?.attributes[it] || '').trim(),
  );
  const owners = card.rules.filter(it => it.name === 'potentialOwner').flatMap(it => listOf(it.attributes.expression));
  const inside = (it: string) => it.replace(/^(?:user|group)\s*\((.*)\)$/, '$1');
  const isUser = (it: string) => /^user\s*\(/.test(it);
  const lists = (kind: string, all: string[]) =>
    [all.filter(it => it && it[0] !== '=').join(', '), ...all.filter(it => it[0] === '=')]
      .filter(Boolean)
      .map(it => ({ [kind]: it, asOne: 'true' }));
  return {
    assignee: assignee || ruleIn(card, 'humanPerformer')?.attributes.expression,
    candidates: [
      ...lists('users', [users, ...owners.filter(isUser).map(inside)]),
      ...lists('groups', [groups, ...owners.filter(it => !isUser(it)).map(inside)]),
    ],
  };
}

const participantRules = (card: Settings) =>
  ruleIn(card, APPROVAL)?.children.filter(it => it.name === PARTICIPANT) ?? [];

/** The participants of a step, or what stands for them in a file of another engine. */
export function participantsOf(card: Settings, process: Process): Attributes[] {
  if (participantRules(card).length) return participantRules(card).map(it => it.attributes);
  const { assignee, candidates } = assignedIn(card);
  if (!assignee) return candidates;
  const [start] = process.steps;
  const isInitiator = ['initiator', (start && start.own[keyIn(start, 'initiator')]) || 'initiator'].includes(
    variableIn(assignee) ?? '',
  );
  return [isInitiator ? { initiator: 'true' } : { users: assignee }];
}

/** Makes participants the only way in which a step names its people, and gives the rules of its approval. */
export function adopted(copy: Settings, process: Process): Rule[] {
  const participants = participantsOf(copy, process);
  if (!participantRules(copy).length)
    ensured(copy, APPROVAL).children.push(...participants.map(it => newRule(PARTICIPANT, it)));
  for (const key of ASSIGNING.flatMap(keysOf)) delete copy.own[key];
  copy.rules = copy.rules.filter(it => it.name !== ZEEBE && !PERFORMERS.includes(it.name));
  return ruleIn(copy, APPROVAL)!.children;
}

const VOICES: Option[] = [
  ['false', t('each individually', '每人各自处理')],
  ['true', t('any one of them', '任一人处理')],
];
const PARTS: Option[] = [
  ['voter', t('with a vote', '参与表决')],
  ['lead', t('as the lead, who decides alone', '主办，单独决定')],
  ['assist', t('only giving an opinion', '协办，只给意见')],
];

function participantLine(sheet: Sheet, who: Attributes, at: number, all: Attributes[]): Line {
  const own = (copy: Settings) => adopted(copy, sheet.process);
  const spot = sheet.spot(who, copy => own(copy)[at].attributes);
  const { passAt = '', rejectAt = '' } = ruleIn(sheet.card, APPROVAL)?.attributes ?? {};
  const weight = Typed({
    label: t('Weight', '权重'),
    value: spot.get('weight') || '1',
    check: upTo(WEIGHT_MAX),
    onChange: it => spot.set({ weight: +it === 1 ? undefined : String(+it) }),
  });
  const more = [
    spot.has('asOne') && oneOf(spot, 'asOne', t('Votes', '处理方式'), VOICES),
    (spot.has('weight') || `${passAt}${rejectAt}`.includes('weight')) && say('weight {0}', '权重 {0}', weight),
    spot.has('part') && oneOf(spot, 'part', t('Role in the vote', '分工'), PARTS),
  ];
  const othersDecide = all.some(it => it !== who && it.part !== 'assist');
  return {
    topic: t('Who', '处理人'),
    says: [whoSentence(sheet, spot, at), more.map(it => it && [t(', ', '，'), it])],
    acts: [
      !spot.has('asOne') &&
        !['leader', 'initiator'].includes(kindOf(spot)) && [
          t('Let them share one vote', '合为一票，任一人处理'),
          () => spot.set({ asOne: 'true' }),
        ],
      all.length > 1 && who.part !== 'lead' && [t('Make them the lead', '设为主办'), () => spot.set({ part: 'lead' })],
      othersDecide &&
        who.part !== 'assist' && [t('Let them only give an opinion', '设为协办'), () => spot.set({ part: 'assist' })],
      at > 0 && [
        t('Move up', '上移'),
        () => sheet.write(copy => own(copy).splice(at - 1, 0, ...own(copy).splice(at, 1))),
      ],
      othersDecide && [t('Remove', '删除'), () => sheet.write(copy => own(copy).splice(at, 1))],
    ],
  };
}

/** Notes the attributes that stand for participants as said. The candidates beside an assignee get a sentence. */
function assignedLine(sheet: Sheet): Line | false {
  const { card, process } = sheet;
  if (participantRules(card).length) return false;
  for (const name of ASSIGNING) sheet.own.get(keyIn(card, name)) || sheet.rule(ZEEBE).get(name);
  for (const spot of PERFORMERS.slice(0, 2).flatMap(it => sheet.rules(it))) spot.get('expression');
  const { assignee, candidates } = assignedIn(card);
  if (!assignee && !candidates.length)
    return {
      topic: t('Who', '处理人'),
      says: t('Nobody is named, so everybody may do it.', '没有指定处理人，所有人都可以处理。'),
    };
  const others = joined(candidates.map(it => briefly(it, process)));
  return (
    Boolean(assignee && others) && {
      topic: t('Candidates', '候选人'),
      says: say('If there is no such person: any one of {0}', '没有这个人时，由{0}中任一人处理', others),
    }
  );
}

export function whoSection(sheet: Sheet, title: string): Section {
  const all = participantsOf(sheet.card, sheet.process);
  const add = () => sheet.write(copy => adopted(copy, sheet.process).push(newRule(PARTICIPANT, { users: '' })));
  return {
    title,
    lines: [...all.map((it, at) => participantLine(sheet, it, at, all)), assignedLine(sheet)],
    adds: [[all.length ? t('More people', '再添加处理人') : t('Name people', '指定处理人'), add]],
    below: 'people',
  };
}

const MOMENTS: Option[] = [
  ['opened', t('the step begins', '本环节开始')],
  ['decided', t('it is decided', '本环节有结果')],
  ['rejected', t('it is rejected', '本环节被拒绝')],
];

/** The copies of a step of people, of a step that only informs, or of the process. `when` is that of a new copy. */
export function copySection(sheet: Sheet, title: string, when: 'decided' | 'passed' | 'ended'): Section {
  const copies = sheet.rules(COPY);
  const lines = copies.flatMap((spot, at): Line[] => {
    const moment = Pick({
      label: t('When', '何时抄送'),
      value: spot.get('when'),
      options: MOMENTS,
      onChange: it => spot.set({ when: it }),
    });
    const [who, condition] = [whoSentence(sheet, spot), spot.get('condition')];
    const number = copies.length > 1 ? ` ${at + 1}` : '';
    const editor = sheet.condition(condition, it => spot.set({ condition: it || undefined }), when === 'decided');
    return [
      {
        topic: t('Copy', '抄送') + number,
        says:
          when === 'decided' || ![when, ''].includes(spot.get('when'))
            ? say('{0}, when {1}', '{0}，在{1}时', who, moment)
            : who,
        acts: [(when !== 'passed' || copies.length > 1) && [t('Remove', '删除'), spot.remove]],
      },
      {
        topic: t('Condition of the copy', '抄送条件') + number,
        says: [<Faint words={condition ? '' : t('Always', '总是抄送')} text={t('Only if', '仅当')} />, editor],
        isUsual: !condition,
        isRare: true,
      },
    ];
  });
  const add = () => sheet.add(COPY, { users: '', when });
  return {
    title,
    lines,
    adds: [[when === 'ended' ? t('A copy at the end', '结束时抄送') : t('A copy to somebody', '添加抄送'), add]],
    below: 'copies',
  };
}

/** The words that lead into a condition. In plain text, `words` stand for them. */
export const Faint = ({ text }: { words: string; text: string }) => <span class="q">{text}</span>;
