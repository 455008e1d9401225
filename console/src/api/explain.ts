// Says refusals and outcomes in the words of the person.

import { capital, daysUntil, duration, joined, since, t, when } from '../words';
import { refusals, type Problem, type Schema } from './client';
import { groupName } from './groups';
import { nameOf } from './known';
import { session } from './session';

export const you = (id: string) => (id === session.value.user ? t('You', '你') : nameOf(id));

/** "Bob for Ann", if Bob is the substitute of Ann. */
export const actingFor = (name: string, absent?: string | null) =>
  absent ? t(`${name} for ${nameOf(absent)}`, `${name}（代${nameOf(absent)}）`) : name;

/** The word for a decision, as in "Ann approved". */
export function decided(decision?: string | null) {
  if (decision === 'reject') return t('rejected', '拒绝');
  if (decision === 'assist') return t('gave an opinion', '给出意见');
  if (decision === 'submit') return t('submitted', '提交');
  return !decision || decision === 'approve' ? t('approved', '同意') : decision;
}

type Vote = { decision?: string | null; imported?: boolean | null };

/** The other system may not have kept what the person decided. That is never shown as an approval. */
export const isUnknown = (it: Vote) => Boolean(it.imported && !it.decision);

export const unknownVerdict = () => t('finished it (verdict unknown)', '办理（结论不明）');

export const verdictOf = (it: Vote) => (isUnknown(it) ? unknownVerdict() : decided(it.decision));

/** It follows what was done in the system that an instance was imported from. */
export const importedMark = (it: Vote) => (it.imported ? t(' (imported)', '（导入）') : '');

export const originWords = ({ source, id, at }: Schema['ImportMark']) =>
  t(`Imported from ${source} ${when(at)}. Its id there was ${id}.`, `${when(at)}从${source}导入，原编号为${id}。`);

/** The word for an outcome or its class, and its colour. What ends without anybody's approval is only completed. */
export function outcomeWords(outcome?: Schema['Outcome'] | string | null): [string, string] {
  const [kind, last] = typeof outcome === 'string' ? [outcome, {}] : [outcome?.class, outcome?.last];
  const isApproved = last && !('decision' in last && (last.decision === 'reject' || isUnknown(last)));
  const words: Record<string, [string, string]> = {
    completed: [isApproved ? t('Approved', '已通过') : t('Completed', '已完成'), 'ma'],
    rejected: [t('Rejected', '已拒绝'), 'ci'],
    terminated: [t('Ended', '已终止'), ''],
    withdrawn: [t('Withdrawn', '已撤回'), ''],
    revoked: [t('Revoked', '已撤销'), ''],
    voided: [t('Void', '已作废'), ''],
    timed_out: [t('Timed out', '已超时'), 'ga'],
    abandoned: [t('Abandoned', '已放弃'), ''],
  };
  return words[kind ?? ''] ?? [t('Running', '进行中'), ''];
}

/** A due time in words, and its colour. */
export function dueWords(at: string): [string, string] {
  if (since(at) > 0) return [t(`${duration(since(at))} late`, `已超时${duration(since(at))}`), 'ci'];
  return [t(`due ${when(at)}`, `${when(at)}到期`), daysUntil(at) <= 1 ? 'ga' : 'f'];
}

/** Who has the work at a node. */
export function holders({ waits_for: wait }: Schema['CurrentNode']) {
  if (wait.kind !== 'task') return [];
  return wait.assignee
    ? [actingFor(nameOf(wait.assignee), wait.substituted_from)]
    : [...wait.candidate_users.map(nameOf), ...wait.candidate_groups.map(groupName)];
}

/** "Legal review: Lea, Max", for each node at which something waits. */
export function places(nodes: Schema['CurrentNode'][]) {
  const byNode = new Map<string, string[]>();
  for (const it of nodes) {
    if (it.waits_for.kind === 'join' || ('host_key' in it.waits_for && it.waits_for.host_key)) continue;
    const name = it.name ?? it.node;
    byNode.set(name, [...(byNode.get(name) ?? []), ...holders(it)]);
  }
  return [...byNode].map(([name, who]) =>
    who.length ? t(`${name} (${joined(who)})`, `${name}（${joined(who)}）`) : name,
  );
}

/** Who decided last, and where the instance is now. */
export function whereItIs(standing: Schema['Standing']) {
  const last = standing.last_transition;
  const before = last
    ? t(
        `${actingFor(you(last.operator), last.substituted_from)} ${verdictOf(last)} ${when(last.at)}. `,
        `${actingFor(you(last.operator), last.substituted_from)}已于${when(last.at)}${verdictOf(last)}。`,
      )
    : '';
  const now = standing.outcome ? outcomeWords(standing.outcome)[0] : joined(places(standing.current_nodes));
  return before + t(`Now: ${now}.`, `现在：${now}。`);
}

/** True if the work is gone because somebody else has acted. */
export const wasTooLate = (problem?: Problem) =>
  ['TASK_NOT_OPEN', 'VOTE_CLOSED', 'INSTANCE_FINISHED', 'ALREADY_CLAIMED'].includes(problem?.code ?? '');

export function explain(problem: Problem): string {
  const { standing } = problem.body;
  if (wasTooLate(problem) && standing)
    return t('Somebody else has already handled this. ', '已有人先处理了。') + whereItIs(standing);
  if (problem.code === 'OVERLOADED') return t('The server is busy. Try again in a moment.', '服务器繁忙，请稍后再试。');
  if (problem.isOpen)
    return t(
      'The server does not answer, so it is not known whether this counts. Look again once it is back.',
      '服务器没有应答，还不知道是否生效。请在恢复后再查看。',
    );
  return refusals.value?.wordsOf(problem) ?? capital(problem.message);
}
