// Says refusals and outcomes in the words of the person.

import { daysUntil, duration, joined, since, t, when } from '../words';
import type { Problem, Schema } from './client';
import { groupName } from './groups';
import { definitionOf, nameOf } from './known';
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

/** The word for the class of an outcome, and its colour. */
export function outcomeWords(kind?: string | null): [string, string] {
  const words: Record<string, [string, string]> = {
    completed: [t('Completed', '已完成'), 'ma'],
    rejected: [t('Rejected', '已拒绝'), 'ci'],
    terminated: [t('Ended', '已终止'), ''],
    withdrawn: [t('Withdrawn', '已撤销'), ''],
    revoked: [t('Revoked', '已撤销生效'), ''],
    voided: [t('Void', '已作废'), ''],
    timed_out: [t('Timed out', '已超时'), 'ga'],
    abandoned: [t('Abandoned', '已放弃'), ''],
  };
  return words[kind ?? ''] ?? [t('Running', '进行中'), ''];
}

/** A due time in words, and its colour. */
export function dueWords(at: string): [string, string] {
  if (since(at) > 0) return [t(`${duration(since(at))} late`, `晚${duration(since(at))}`), 'ci'];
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
        `${actingFor(you(last.operator), last.substituted_from)} ${decided(last.decision)} ${when(last.at)}. `,
        `${actingFor(you(last.operator), last.substituted_from)}已于${when(last.at)}${decided(last.decision)}。`,
      )
    : '';
  const now = standing.outcome ? outcomeWords(standing.outcome.class)[0] : joined(places(standing.current_nodes));
  return before + t(`Now: ${now}.`, `现在：${now}。`);
}

/** True if the work is gone because somebody else has acted. */
export const wasTooLate = (problem?: Problem) =>
  ['TASK_NOT_OPEN', 'VOTE_CLOSED', 'INSTANCE_FINISHED', 'ALREADY_CLAIMED'].includes(problem?.code ?? '');

export function explain(problem: Problem): string {
  const { standing, missing = [] } = problem.body;
  if (wasTooLate(problem) && standing) return t('Somebody was quicker. ', '已有人先处理了。') + whereItIs(standing);
  const label = (name: string) =>
    (standing && definitionOf(standing)?.form.find(it => it.name === name)?.label) || name;
  const fields = joined(missing.map(label));
  const away = t(
    'The server does not answer, so it is not known whether this counts. Look again once it is back.',
    '服务器没有应答，还不知道是否生效。请在恢复后再查看。',
  );
  const words: Record<string, string> = {
    UNAVAILABLE: away,
    NODE_NOT_READY: away,
    FIELD_REQUIRED: t(
      `${fields} must be filled in before this can be approved.`,
      `“${fields}”还没有填写，填好后才能同意。`,
    ),
    FIELD_INVALID: t('Some fields of the form are not right yet.', '表单中有些内容还不正确。'),
    OPINION_REQUIRED: t('This decision needs an opinion.', '请先填写意见。'),
    SIGNATURE_REQUIRED: t('This decision needs your signature.', '这一步需要你签名。'),
    REASON_REQUIRED: t('This needs a reason.', '请先填写原因。'),
    VERSION_CONFLICT: t('Somebody has changed this meanwhile. Look at it once more.', '内容已被他人修改，请再看一遍。'),
    INSTANCE_SUSPENDED: t(
      'This is suspended. It goes on when an administrator resumes it.',
      '已挂起，管理员恢复后才能继续。',
    ),
    INSTANCE_NOT_FOUND: t(
      'There is no such approval, or you take no part in it.',
      '没有这项审批，或者你没有参与其中。',
    ),
    REMINDED_ALREADY: t('They were reminded a moment ago.', '刚刚已经催办过了。'),
    DUPLICATE_APPROVER: t('This person takes part in this step already.', '此人已经在本环节中。'),
    NOT_YOUR_TURN: t('It is not your turn yet.', '还没有轮到你。'),
  };
  return words[problem.code] ?? problem.message.charAt(0).toUpperCase() + problem.message.slice(1);
}
