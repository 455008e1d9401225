// What the sentences can name: people and their groups, fields, and steps.

import { groupName } from '../../api/groups';
import { directory, type Directory } from '../../api/known';
import { personOffer } from '../../kit/offers';
import { t } from '../../words';
import { askedOf, type Subject } from '../condition';
import { forksAround, type Card, type Process, type Settings } from '../file/cards';
import { KIND_NAMES } from '../file/names';
import { fieldsOf, withColumns } from '../form/fields';
import type { Option } from '../sentence';
import { spelt } from './feel';

export function people(): Option[] {
  const all = directory(true);
  const offers = [...(all?.people.values() ?? [])].filter(it => !it.disabled).map(it => personOffer(all!, it));
  return offers.map(it => [it.id, it.name, it.about]);
}
export const departments = (): Option[] =>
  [...(directory(true)?.departments.values() ?? [])].map(it => [it.id, it.name ?? it.id]);

export type Belonging = 'groups' | 'roles' | 'posts' | 'department' | 'title';
const memberships = new WeakMap<Directory, Partial<Record<Belonging, Map<string, string[]>>>>();

/** The people of each group, role, post, department or title. */
export function membersBy(belonging: Belonging, known: Directory | undefined) {
  const members = new Map<string, string[]>();
  if (!known) return members;
  const kept = memberships.get(known) ?? memberships.set(known, {}).get(known)!;
  if (kept[belonging]) return kept[belonging];
  for (const person of known.people.values())
    for (const name of person.disabled ? [] : [person[belonging] ?? []].flat())
      (members.get(name) ?? members.set(name, []).get(name)!).push(person.id);
  return (kept[belonging] = members);
}

export const headcount = (n: number) => t(n === 1 ? '1 person' : `${n} people`, `${n} 人`);
export const belongings = (belonging: Belonging): Option[] =>
  [...membersBy(belonging, directory(true))]
    .map(([name, members]): Option => [
      name,
      belonging === 'groups' ? groupName(name) : name,
      headcount(members.length),
    ])
    .sort((a, b) => a[1].localeCompare(b[1]));

export const fieldName = (process: Process, path: string) =>
  withColumns(fieldsOf(process)).find(it => it.path === path)?.label ??
  fieldsOf(process)
    .flatMap(askedOf)
    .find(it => it.name === path)?.label ??
  path;
export const fieldOptions = (process: Process) => fieldsOf(process).map((it): Option => [it.name, it.label]);
export const fieldChooser = (process: Process) => ({
  options: () => fieldOptions(process),
  nameOf: (path: string) => fieldName(process, path),
  none: t('no field', '（未选字段）'),
});
export function stepName(process: Process, id: string) {
  const card = process.cards.get(id);
  return card ? card.name || KIND_NAMES[card.kind] : id;
}

const DIALECTS = ['quorate', 'camunda', 'flowable', 'activiti'];
export const keysOf = (name: string) => DIALECTS.map(it => `${it}:${name}`);
/** The key under which the engine finds an attribute that several dialects have; our own if there is none. */
export const keyIn = ({ own }: Settings, name: string) => keysOf(name).find(it => it in own) ?? `quorate:${name}`;
export const ruleIn = (settings: Settings, name: string) => settings.rules.find(it => it.name === name);

const goesOn = (steps: Card[]) => !steps.length || steps.at(-1)!.linesOut.length > 0;
const passed = (steps: Card[]): Card[] =>
  steps.flatMap(it => [it, ...it.branches.flatMap(branch => (goesOn(branch.steps) ? passed(branch.steps) : []))]);

/** The steps of people from which a way leads to a card or branch. For the process, these are all. */
export function asksBefore(process: Process, id: string) {
  if (id === process.id) return [...process.cards.values()].filter(it => it.kind === 'ask');
  const around = forksAround(process, id);
  const levels = [process.steps, ...around.map(it => it.branch.steps)];
  const before = levels.flatMap((steps, at) => {
    const end = steps.findIndex(it => it.id === (around[at]?.fork.id ?? id));
    return passed(steps.slice(0, Math.max(0, end)));
  });
  return before.filter(it => it.kind === 'ask');
}

const subjects = new WeakMap<Process, Subject[]>();
export const decisionName = (card: { id: string }) => `decisions.${spelt(card.id)}`;

/** Everything that a condition of this process can ask about. */
export function subjectsOf(process: Process) {
  if (subjects.has(process)) return subjects.get(process)!;
  const [cards, fields] = [[...process.cards.values()], fieldsOf(process)];
  const late = cards.flatMap(card =>
    card.rules.flatMap(it => (it.name === 'quorate:deadline' && it.attributes.decision) || []),
  );
  const options = [
    { value: 'approve', label: t('approved', '同意') },
    { value: 'reject', label: t('rejected', '拒绝') },
    ...[...new Set(late)].map(value => ({ value, label: `“${value}”` })),
  ];
  const decision = (name: string, label: string) => ({ name, label, type: 'choice', attributes: {}, options });
  const results = cards.flatMap(card => {
    const name =
      ruleIn(card, 'zeebe:calledDecision')?.attributes.resultVariable ?? card.own[keyIn(card, 'resultVariable')];
    const label = t(`The result of ${card.name || name}`, `${card.name || name}的结果`);
    return name && !fields.some(it => it.name === name)
      ? { name, label, type: 'any', attributes: {}, options: [] }
      : [];
  });
  const all: Subject[] = [
    ...fields.flatMap(askedOf),
    ...results,
    { name: 'initiator', label: t('The initiator', '发起人'), type: 'people', attributes: {}, options: [] },
    decision('decision', t('The last decision', '上一步的审批结果')),
    ...cards
      .filter(it => it.kind === 'ask')
      .map(it => decision(decisionName(it), t(`The decision of ${it.name || it.id}`, `${it.name || it.id}的审批结果`))),
  ];
  subjects.set(process, all);
  return all;
}
