// Advice about a draft that the engine accepts, but that is unlikely to do what its author means.

import type { Schema } from '../../api/client';
import { joined, t } from '../../words';
import { branchTitle, titleOf } from '../board';
import { cardOf, forksAround, within, type Branch, type Card, type Process } from '../file/cards';
import { change, moveBranch, remove, removeBranch } from '../file/edit';
import { fieldsOf, FORM, isOn, rightOf, type Field } from '../form/fields';
import { untilDecisionRead } from '../settings/back';
import { ruleIn } from '../settings/names';
import { APPROVAL } from '../settings/sheet';
import { NO_CONDITION, noSuchField, quoted, takeAll, type Finding, type Repair } from './finding';
import { comparedBy, formulaOf, isPossible } from './overlap';

const ALWAYS_KNOWN = ['decision', 'decisions', 'initiator'];

/** The names that are not fields, and that the file sets all the same. */
export const setByTheFile = (process: Process) => [
  ...ALWAYS_KNOWN,
  ...[...process.cards.values()].flatMap(it =>
    Object.entries(it.own)
      .filter(([name]) => /:(resultVariable|initiator)$/.test(name))
      .map(it => it[1]),
  ),
];

export function adviceFor(process: Process): Finding[] {
  const cards = [...process.cards.values()];
  // From the first step that a system does, any variable may be set.
  const open = cards.findIndex(it => ['auto', 'call', 'part'].includes(it.kind));
  const known = [...fieldsOf(process).map(it => it.name), ...setByTheFile(process)];
  const ofFork = (fork: Card, at: number) => [
    ...emptyFork(fork),
    ...(fork.kind === 'choice' ? firstThatApplies(process, fork) : []),
    ...(fork.kind === 'both'
      ? []
      : conditions(process, fork, fieldsOf(process).length && (open < 0 || at < open) ? known : null)),
  ];
  const found = cards.flatMap((it, at) => (it.branches.length ? ofFork(it, at) : lostRejection(process, it)));
  if (cards.every(it => it.kind === 'start' || it.kind === 'end'))
    found.push({
      isError: false,
      words: t('Nobody decides yet. Add a step with “+”.', '还没有审批步骤。点“+”添加一步。'),
    });
  return found;
}

/** A rejection that takes another way goes on like an approval until a condition asks for it. */
function lostRejection(process: Process, card: Card): Finding[] {
  if (ruleIn(card, APPROVAL)?.attributes.onReject !== 'line') return [];
  const between = untilDecisionRead(process, card);
  const branch = forksAround(process, card.id).find(it => it.fork.kind !== 'choice')?.branch;
  const next = between?.find(it => !it.branches.length && within(branch?.steps ?? []).includes(it));
  if (between && !next) return [];
  const name = next && quoted(titleOf(next));
  const words = name
    ? t(`After a rejection, ${name} is still done, as if it were approved.`, `拒绝后仍会像同意一样进行${name}。`)
    : t(
        'No condition after it asks for the decision, so a rejection goes on as if approved.',
        '后面没有条件读取审批结果，拒绝后流程会像同意一样继续。',
      );
  const make = (now: Process) =>
    change(now, card.id, it => void (ruleIn(it, APPROVAL)!.attributes.onReject = 'finish'));
  return [{ card: card.id, isError: false, words, repair: { words: t('Let a rejection end it', '拒绝即结束'), make } }];
}

function emptyFork(fork: Card): Finding[] {
  if (fork.branches.some(it => it.steps.length)) return [];
  const repair = { words: t('Remove it', '删除'), make: (process: Process) => remove(process, fork.id) };
  return [
    {
      card: fork.id,
      isError: false,
      words: t('None of its branches has a step yet.', '各个分支里都还没有步骤。'),
      repair,
    },
  ];
}

/** `known` is null if any name may be set. */
function conditions(process: Process, fork: Card, known: string[] | null): Finding[] {
  const conditional = fork.branches.filter(it => !it.isOtherwise);
  const found = conditional.flatMap((branch): Finding[] => {
    const at = { card: branch.id, isError: false };
    if (!branch.when) return [{ ...at, words: NO_CONDITION }];
    const names = [...comparedBy(branch.when).keys()].map(it => it.split('.')[0]);
    const unknown = known && names.find(it => !known.includes(it));
    return unknown ? [{ ...at, words: noSuchField(unknown) }] : mayBeEmpty(process, branch, names);
  });
  const formulas = conditional.map(it => formulaOf(it.when));
  const hasGap =
    conditional.length === fork.branches.length && formulas.every(it => it.isExact) && isPossible([], formulas);
  // Options and decisions have few values, which the conditions may all name.
  if (hasGap && formulas.every(it => it.constants.every(([, constant]) => typeof constant !== 'string')))
    found.push({
      card: fork.id,
      isError: false,
      words: t('If no condition applies, the process hangs here.', '如果所有条件都不成立，流程会卡在这里。'),
    });
  return found;
}

/** An empty field is neither larger nor smaller than anything, so the engine cannot choose a way. */
function mayBeEmpty(process: Process, branch: Branch, names: string[]): Finding[] {
  const isFilled = (it: Field) =>
    it.isForeign ||
    isOn(it, 'later') ||
    it.attributes.calculate ||
    it.attributes.default ||
    [...process.cards.values()].some(card => rightOf(card, it) === 'required');
  const isAtRisk = (it: Field) =>
    names.includes(it.name) &&
    new RegExp(`(^|[^\\p{L}\\p{N}_.])${it.name}\\s*[<>]|^=\\s*${it.name}\\s*$`, 'u').test(branch.when) &&
    (it.attributes.show || !isFilled(it));
  const field = fieldsOf(process).find(isAtRisk);
  if (!field || /\bnull\b|is defined/.test(branch.when)) return [];
  const label = quoted(field.label);
  // Neither a default nor a duty fills a field that does not appear.
  if (field.attributes.show) {
    const words = t(`If ${label} does not appear, the process hangs here.`, `如果${label}没有出现，流程会卡在这里。`);
    return branch.when.includes(field.attributes.show.replace(/^\s*=/, '').trim())
      ? []
      : [{ card: branch.id, isError: false, words }];
  }
  const make = (now: Process) =>
    change(now, now.id, copy => {
      const fields = copy.rules.find(it => it.name === FORM)!.children;
      fields.find(it => it.attributes.name === field.name)!.attributes.required = 'true';
    });
  return [
    {
      card: branch.id,
      isError: false,
      words: t(`If ${label} stays empty, the process hangs here.`, `如果${label}没有填写，流程会卡在这里。`),
      repair: { words: t('Make it required', '设为必填'), make },
    },
  ];
}

/** True if an earlier branch is meant to win over a later one, such as above 500,000 over above 100,000. */
export function isMeantToWin(earlier: Branch, later: Branch) {
  const isShortCut = !earlier.steps.length || earlier.steps.at(-1)!.kind === 'end';
  return isShortCut || !later.steps.length || isPossible([formulaOf(earlier.when)], [formulaOf(later.when)]) === false;
}

export const stepNames = (branch: Branch) =>
  joined(
    within(branch.steps)
      .filter(it => !it.branches.length)
      .slice(0, 3)
      .map(it => quoted(titleOf(it))),
  );

/** Branches that never get their turn, and the first one that is forgotten if an earlier one applies too. */
function firstThatApplies(process: Process, fork: Card): Finding[] {
  const branches = fork.branches.filter(it => it.when && !it.isOtherwise);
  const formulas = branches.map(it => formulaOf(it.when));
  const name = (branch: Branch) => quoted(branchTitle(branch, process));
  const forgotten: Finding[] = [];
  const unreached = branches.flatMap((branch, at): Finding[] => {
    const [own, before] = [formulas[at], formulas.slice(0, at)];
    const say = (words: string, repair?: Repair) => [{ card: branch.id, isError: false, words, repair }];
    if (isPossible([own]) === false) return say(t('Its condition can never be true.', '这个条件永远不会成立。'));
    if (isPossible([own], before) === false) {
      const wider = branches.find((_, n) => n < at && isPossible([own], [formulas[n]]) === false);
      const isNarrower = wider && isPossible([formulaOf(wider.when)], [own]);
      const by = wider ? fork.branches.indexOf(wider) - fork.branches.indexOf(branch) : 0;
      const first = {
        words: t('Try it first', '先判断这个条件'),
        make: (now: Process) => moveBranch(now, branch.id, by),
      };
      const away = {
        words: t('Remove the branch', '删除这个分支'),
        make: (now: Process) => removeBranch(now, branch.id),
      };
      const other = wider ? name(wider) : t('an earlier branch', '前面的分支');
      return say(
        t(
          `This branch is never taken, because ${other} always applies first.`,
          `永远不会走到这个分支，因为${other}总是先成立。`,
        ),
        isNarrower ? first : branch.steps.length ? undefined : away,
      );
    }
    const winner = branches.find(
      (it, n) =>
        n < at &&
        own.isExact &&
        formulas[n].isExact &&
        !isMeantToWin(it, branch) &&
        isPossible([own, formulas[n]], formulas.slice(0, n)),
    );
    if (winner)
      forgotten.push({
        card: fork.id,
        isError: false,
        words: t(
          `If both ${name(winner)} and ${name(branch)} apply, ${stepNames(branch)} is left out.`,
          `${name(winner)}和${name(branch)}都成立时只走前一条路，会漏掉${stepNames(branch)}。`,
        ),
        repair: takeAll(fork),
      });
    return [];
  });
  return [...unreached, ...forgotten.slice(0, 1)];
}

/** Steps that find nobody today, or too few for their vote. */
export function peopleToday(process: Process, people: Schema['StepPeople'][]): Finding[] {
  return people.flatMap(({ node, deciders, participants, copies, reasons }): Finding[] => {
    const card = cardOf(process, node);
    const say = (words: string, isNobody = true) => [{ card: card?.id, isError: false, isNobody, words }];
    const isHelped = reasons.some(it => it.kind === 'on_empty');
    const { mode, passAt } = card?.rules.find(it => it.name === 'quorate:approval')?.attributes ?? {};
    const voters = new Set(participants.flatMap(it => it.users)).size;
    // A vote that cannot pass does not open, so the engine finds nobody for it.
    if (deciders?.is_nobody && voters && mode === 'vote' && Number(passAt) > voters)
      return say(
        t(
          `It needs ${passAt} votes, but only ${voters} can vote today.`,
          `需要${passAt}票，但今天只有${voters}人可以投票。`,
        ),
      );
    if (deciders?.is_nobody && !isHelped) return say(t('It finds nobody today.', '这一步今天找不到人。'));
    if (copies.some(it => it.is_nobody))
      return say(t('Nobody would get its copy today.', '今天没有人会收到抄送。'), false);
    if (!isHelped && participants.some(it => it.is_nobody))
      return say(t('One of its rules for people finds nobody today.', '有一条审批人规则今天找不到人。'), false);
    return [];
  });
}
