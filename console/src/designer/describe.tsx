// A card in words: its second line, all its settings as plain sentences, and the settings with which it begins.

import type { ComponentChildren } from 'preact';
import { count, joined, t } from '../words';
import { wordsOfCondition } from './condition';
import { firstFormOf, type Attributes, type Card, type Kind, type Process } from './file/cards';
import { newId, type NewCard, type Place } from './file/edit';
import { MESSAGE, TIME } from './file/events';
import { KIND_NAMES } from './file/names';
import { spoken } from './sentence';
import { firstTarget, OUT_OF_PARALLEL } from './settings/back';
import { waitSentence } from './settings/events';
import { ruleIn, subjectsOf } from './settings/names';
import { APPROVAL, isTrue, listOf, newRule, RETURN, Sheet } from './settings/sheet';
import { backWords, sectionsOf } from './settings/steps';
import { tallyOf } from './settings/tally';
import { Meter, thresholdWords } from './settings/vote';
import { briefly, COPY, isFormula, PARTICIPANT, participantsOf } from './settings/who';

export const conditionWords = (condition: string, process: Process) => wordsOfCondition(condition, subjectsOf(process));

const NOBODY = t('Nobody is named yet', '还没有指定人员');
const namesOf = (rules: Attributes[], process: Process) =>
  joined(rules.map(it => briefly(it, process)).filter(Boolean));

/** True for a rule that means one person, as far as the file tells. */
function meansOne(who: Attributes) {
  const names = listOf(who.users ?? who.leadersOf ?? '');
  return Boolean(who.leader || who.initiator || who.handlerOf) || (names.length === 1 && !isFormula(names[0]));
}

function describeAsk(card: Card, process: Process) {
  const participants = participantsOf(card, process);
  if (!participants.length) return t('Open to everybody', '所有人都可以处理');
  const who = namesOf(participants, process);
  if (!who) return NOBODY;
  const { mode, passAt = '', order } = ruleIn(card, APPROVAL)?.attributes ?? {};
  const tally = mode === 'vote' ? tallyOf(card, process) : undefined;
  if (tally && !tally.isByWeight)
    return [
      <Meter tally={tally} />,
      t(` ${tally.needed} of ${tally.all} must approve`, ` ${tally.all} 人中须 ${tally.needed} 人同意`),
    ];
  if (mode === 'vote')
    return t(`${who}, ${thresholdWords(passAt)} must approve`, `${who}，${thresholdWords(passAt)}同意`);
  const deciding = participants.filter(it => it.part !== 'assist');
  const only = deciding.length === 1 ? deciding[0] : undefined;
  if (deciding.some(it => it.part === 'lead') || (only && meansOne(only))) return who;
  const isShared = only && isTrue(only.asOne);
  if (mode === 'all' && !isShared)
    return order === 'sequential'
      ? t(`${who}, all in turn`, `${who}，依次全部同意`)
      : t(`${who}, all of them`, `${who}，全部同意`);
  if (order === 'sequential' && !isShared) return t(`${who}, the first one decides`, `${who}，由第一人决定`);
  // A field or a system may well name only one person.
  return only && (only.resolver || isFormula(only.users ?? ''))
    ? who
    : t(`${who}, any one of them`, `${who}，任一人处理`);
}

function describeMessage({ kind, own: { [MESSAGE]: name } }: Card) {
  if (!name) return t('No message named yet', '还没有指定消息');
  return kind === 'send' ? t(`Sends “${name}”`, `发送“${name}”`) : t(`Waits for “${name}”`, `等待“${name}”`);
}

/** The second line of a card. */
export function describe(card: Card, process: Process): ComponentChildren {
  if (card.kind === 'ask') return describeAsk(card, process);
  if (card.kind === 'auto') return t('Done by a system', '系统自动完成');
  const isNamed = card.name && card.name !== KIND_NAMES[card.kind];
  if (card.kind === 'table') return isNamed ? KIND_NAMES.table : t('Looks up a value', '查表得出一个值');
  if (card.kind === 'call') return isNamed ? KIND_NAMES.call : t('Runs it, then continues', '走完另一个流程再继续');
  if (card.kind === 'wait') return spoken(waitSentence(new Sheet(card, process)));
  if (card.kind === 'back') return backWords(new Sheet(card, process));
  if (card.kind === 'send' || card.kind === 'receive') return describeMessage(card);
  if (card.kind === 'manual') return t('Nobody gets a task', '不产生待办');
  if (card.kind === 'part') return t(`${count(card.nodes.length, 'BPMN shape')}`, `${card.nodes.length} 个 BPMN 图形`);
  if (card.kind !== 'copy') return '';
  const copies = card.rules.filter(it => it.name === COPY).map(it => it.attributes);
  const who = namesOf(copies, process);
  return who ? t(`${who}, for information`, `${who}，只需知晓`) : NOBODY;
}

export interface Sentence {
  topic: string;
  words: string;
  /** True if the file says nothing about it. */
  isUsual: boolean;
}

/** Every setting but the name and the fields of the form. Each topic comes once. */
export function sentencesOf(of: Card | Process, process: Process, files?: Sheet['files']): Sentence[] {
  const topics = new Map<string, Sentence>();
  for (const line of sectionsOf(new Sheet(of, process, undefined, files)).flatMap(it => it.lines)) {
    const words = line && (line.told ?? spoken(line.says));
    if (!line || !words) continue;
    const before = topics.get(line.topic);
    const isUsual = Boolean(line.isUsual) && (before?.isUsual ?? true);
    topics.set(line.topic, {
      topic: line.topic,
      words: before ? before.words + t('; ', '；') + words : words,
      isUsual,
    });
  }
  return [...topics.values()];
}

/** An approval holds for the request as it was, comes from another person, and is never passed for want of one. */
const SAFE = { guarded: '*', onSelf: 'superior', onEmpty: 'admins' };

/**
 * A card that the engine takes without a notice once it names somebody or something. `who` has the attributes of a
 * participant.
 */
export function newCard(process: Process, kind: Kind, who: Attributes = { users: '' }, place?: Place): NewCard {
  const card = { kind, id: newId(process, kind), name: KIND_NAMES[kind] };
  // Without a name, a fork is called after its kind, also when that changes.
  if (kind === 'choice' || kind === 'both') return { ...card, name: '' };
  if (kind === 'copy') return { ...card, rules: [newRule(COPY, { ...who, when: 'passed' })] };
  if (kind === 'auto') return { ...card, own: { 'quorate:jobType': '' } };
  if (kind === 'table') return { ...card, own: { 'quorate:resultVariable': freeResult(process) } };
  if (kind === 'call') return { ...card, own: { 'quorate:inheritVariables': 'true' } };
  if (kind === 'wait') return { ...card, own: { [TIME]: 'P1D' } };
  if (kind === 'receive') return { ...card, own: { [MESSAGE]: '' } };
  // Without a time to live, a message that comes a moment too early is lost.
  if (kind === 'send') return { ...card, own: { [MESSAGE]: '', 'quorate:timeToLive': 'P1D' } };
  if (kind === 'end') return { ...card, own: { 'quorate:outcome': 'approved' } };
  if (kind !== 'ask') return card;
  const isBeforeForm = firstFormOf(process) && place && 'after' in place && place.after === process.steps[0].id;
  const rules = [
    newRule(APPROVAL, { onReject: 'finish', opinionFor: 'reject', ...SAFE }, [newRule(PARTICIPANT, who)]),
    newRule(RETURN, {
      to: isBeforeForm ? 'initiator' : firstTarget(process),
      reasonRequired: 'true',
      ...OUT_OF_PARALLEL,
    }),
    newRule('quorate:field', { name: '*', access: 'read' }),
  ];
  return { ...card, rules };
}

function freeResult(process: Process, number = 1): string {
  const name = `result${number > 1 ? number : ''}`;
  return subjectsOf(process).some(it => it.name === name) ? freeResult(process, number + 1) : name;
}
