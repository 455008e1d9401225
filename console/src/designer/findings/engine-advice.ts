// Says the advice of the engine's check in words: about the people of today, rejections, and branches.

import type { Schema } from '../../api/client';
import { nameOf } from '../../api/known';
import { joined, t } from '../../words';
import { branchTitle, titleOf } from '../board';
import { cardOf, within, type Branch, type Process } from '../file/cards';
import { change, moveBranch, removeBranch } from '../file/edit';
import { ruleIn } from '../settings/names';
import { APPROVAL, listOf } from '../settings/sheet';
import { inOrder } from '../settings/who';
import { branchOf, quoted, stepName, takeAll, type Finding } from './finding';

type Advice = Schema['Finding'];
type Said = Omit<Finding, 'card' | 'isError'> | undefined;

const PEOPLE_SHOWN_MAX = 5;

export const stepNames = (branch: Branch) =>
  joined(
    within(branch.steps)
      .filter(it => !it.branches.length)
      .slice(0, 3)
      .map(it => quoted(titleOf(it))),
  );

/** True if an earlier branch is meant to win over a later one, such as above 500,000 over above 100,000. */
export function isMeantToWin(earlier: Branch, later: Branch, advice: Advice[]) {
  const isLadder = ({ rule, detail, elements: [, loser] }: Advice) =>
    rule === 'branches-overlap' && detail === 'narrower' && loser === later.id;
  const isShortCut = !earlier.steps.length || ['end', 'back'].includes(earlier.steps.at(-1)!.kind);
  return isShortCut || !later.steps.length || advice.some(isLadder);
}

function overlap({ elements }: Advice, process: Process, all: Advice[]): Said {
  const [[fork, winner] = [], [, loser] = []] = elements.map(it => branchOf(process, it));
  if (!fork || !winner || !loser || isMeantToWin(winner, loser, all)) return undefined;
  const [first, second] = [winner, loser].map(it => quoted(branchTitle(it, process)));
  return {
    words: t(
      `If both ${first} and ${second} apply, ${stepNames(loser)} is left out.`,
      `${first}和${second}都成立时只走前一条路，会漏掉${stepNames(loser)}。`,
    ),
    repair: takeAll(fork),
  };
}

function neverTaken({ element, elements, detail }: Advice, process: Process): Said {
  const [fork, branch] = branchOf(process, element ?? '') ?? [];
  if (!fork || !branch) return undefined;
  const wider = fork.branches.find(it => it.id === elements[0]);
  const other = wider ? quoted(branchTitle(wider, process)) : t('an earlier branch', '前面的分支');
  const first = wider && {
    words: t('Try it first', '先判断这个条件'),
    make: (now: Process) => moveBranch(now, branch.id, fork.branches.indexOf(wider) - fork.branches.indexOf(branch)),
  };
  const away = { words: t('Remove the branch', '删除这个分支'), make: (now: Process) => removeBranch(now, branch.id) };
  return {
    words: t(
      `This branch is never taken, because ${other} always applies first.`,
      `永远不会走到这个分支，因为${other}总是先成立。`,
    ),
    repair: detail === 'narrower' ? first : branch.steps.length ? undefined : away,
  };
}

const WITHOUT_LEADER: Record<string, string> = {
  pass: t('Their requests pass this step without an approval.', '他们的申请不经审批就会通过这一步。'),
  reject: t('Their requests are rejected here.', '他们的申请会在这一步被自动拒绝。'),
  admins: t('An administrator decides their requests.', '他们的申请由流程管理员审批。'),
  users: t('The people who are named for that case decide.', '他们的申请由指定的人审批。'),
  superior: t('Their nearest manager decides, if they have one.', '他们的申请由最近的上级审批。'),
  incident: t('Their requests get stuck here.', '他们的申请会卡在这一步。'),
};

function withoutLeader({ element, people, count, needed, detail }: Advice, process: Process): Said {
  const card = process.cards.get(element ?? '');
  const [, second = 'incident'] = listOf((card && ruleIn(card, APPROVAL)?.attributes.onEmpty) ?? '');
  // Whoever has no manager at all is not helped by `superior`.
  const fallback = detail === 'superior' && (needed ?? 1) <= 1 ? second.split('(')[0] : (detail ?? '');
  const [names, all] = [joined(people.slice(0, PEOPLE_SHOWN_MAX).map(nameOf)), count ?? people.length];
  const who = all > PEOPLE_SHOWN_MAX ? t(`${names} and ${all - PEOPLE_SHOWN_MAX} more`, `${names}等${all}人`) : names;
  const manager = needed && needed > 1 ? t(`manager ${needed} levels up`, `第 ${needed} 级上级`) : t('manager', '上级');
  const words = t(`${who} ${all > 1 ? 'have' : 'has'} no ${manager}. `, `${who}没有${manager}。`);
  return { words: words + (WITHOUT_LEADER[fallback] ?? ''), isAboutPeople: true, isRemark: fallback !== 'pass' };
}

function rejectGoesOn({ element, elements: [work] }: Advice, process: Process): Said {
  const name = work && quoted(stepName(process, work));
  const words = name
    ? t(`After a rejection, ${name} is still done, as if it were approved.`, `拒绝后仍会像同意一样进行${name}。`)
    : t(
        'No condition after it asks for the decision, so a rejected request continues as if it were approved.',
        '后面没有条件读取审批结果，拒绝后流程会像同意一样继续。',
      );
  const make = (now: Process) =>
    change(now, element!, it => void (ruleIn(it, APPROVAL)!.attributes.onReject = 'finish'));
  return {
    words,
    repair: process.cards.has(element!) ? { words: t('End on rejection', '拒绝即结束'), make } : undefined,
  };
}

const RULES: Record<string, (advice: Advice, process: Process, all: Advice[]) => Said> = {
  'step-finds-nobody': () => ({ words: t('It finds nobody today.', '这一步今天找不到人。'), isNobody: true }),
  'vote-cannot-pass': ({ count, needed, detail }) => ({
    words:
      detail === 'weight'
        ? t(
            `It needs a weight of ${needed}, but those who can vote today have only ${count}.`,
            `需要权重${needed}，但今天可以投票的人只有权重${count}。`,
          )
        : t(
            `It needs ${needed} votes, but only ${count} can vote today.`,
            `需要${needed}票，但今天只有${count}人可以投票。`,
          ),
    isNobody: true,
  }),
  'participant-finds-nobody': () => ({
    words: t('One of its rules for people finds nobody today.', '有一条审批人规则今天找不到人。'),
    isAboutPeople: true,
  }),
  'copy-finds-nobody': () => ({ words: t('Nobody would get its copy today.', '今天没有人会收到抄送。') }),
  'people-without-leader': withoutLeader,
  'leaders-not-in-order': ({ element, detail }, process) => ({
    words:
      detail === 'order'
        ? t('All these managers are asked at once, not level by level.', '各级上级会同时收到审批，而不是逐级审批。')
        : t('It can pass although not all of these managers have agreed.', '不需要每一级上级都同意，这一步就能通过。'),
    repair: process.cards.has(element!)
      ? { words: t('Ask all, in order', '依次全部同意'), make: now => change(now, element!, inOrder) }
      : undefined,
  }),
  'reject-goes-on': rejectGoesOn,
  'branch-never-true': () => ({ words: t('Its condition can never be true.', '这个条件永远不会成立。') }),
  'branch-never-taken': neverTaken,
  'branches-overlap': overlap,
  'branches-leave-gap': () => ({
    words: t('If no condition applies, the request gets stuck here.', '如果所有条件都不成立，流程会卡在这里。'),
  }),
};

export function adviceInWords(process: Process, advice: Advice[]): Finding[] {
  const told = new Set<string>();
  return advice.flatMap(it => {
    const element = it.element ?? '';
    const said = it.rule in RULES ? RULES[it.rule](it, process, advice) : { words: it.message };
    // One repair mends all overlaps of a fork, so one of them is enough.
    if (!said || told.has(`${it.rule} ${element}`)) return [];
    told.add(`${it.rule} ${element}`);
    return { ...said, card: branchOf(process, element)?.[1].id ?? cardOf(process, element)?.id, isError: false };
  });
}
