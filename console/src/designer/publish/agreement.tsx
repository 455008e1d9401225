// Who must agree to a publication, how far that is, and the buttons of those who decide about it.

import { useState } from 'preact/hooks';
import { change, type Schema } from '../../api/client';
import { groupName } from '../../api/groups';
import { nameOf } from '../../api/known';
import { useLoad } from '../../api/live';
import { session } from '../../api/session';
import { loadCase, type Case } from '../../approval/case';
import { decide } from '../../approval/decide';
import { Asking, Entry, textIn } from '../../kit/asking';
import { openDialog, toastProblem } from '../../kit/dialog';
import { useKeys } from '../../kit/keys';
import { Face, Quorum } from '../../kit/parts';
import { joined, t } from '../../words';
import { draft, key, renew } from '../draft';
import { ifKnown } from '../others';
import { openRights, useDecider } from './rights';

export function needsAgreement() {
  const { approvers, agreement_key } = draft.value.rights ?? {};
  return Boolean(agreement_key || approvers?.users?.length || approvers?.groups?.length);
}

/** The publication that waits for agreement. */
export const waiting = () => (draft.value.publication?.state === 'waiting' ? draft.value.publication : undefined);

/** The instance in which people agree, or have refused. Whoever takes no part in it gets nothing. */
export function useAgreement() {
  const { state, instance_key } = draft.value.publication ?? {};
  const id = state === 'waiting' || state === 'rejected' ? instance_key : null;
  return useLoad(() => (id ? ifKnown(loadCase(id)) : null), [id, state], { live: id ?? undefined }).data;
}

interface Voice {
  user?: string | null;
  name: string;
  cell: string;
}

const youOr = (user: string) => (user === session.value.user ? t('You', '你') : nameOf(user));
const oneOf = (names: string) => (names ? t(`${names}, any one of them`, `${names}，任一人`) : t('Anybody', '任何人'));

function voicesOf({ standing, trace, work }: Case): Voice[] {
  const decided = trace.filter(it => ['task.decided', 'task.completed'].includes(it.kind) && it.operator);
  const last = new Map(decided.map(it => [it.operator!, it.decision === 'reject' ? 'n' : 'y']));
  const open = standing.current_nodes.flatMap((node): Voice[] => {
    if (node.waits_for.kind !== 'task') return [];
    const { assignee: user, candidate_users, candidate_groups } = node.waits_for;
    const name = user
      ? youOr(user)
      : oneOf(joined([...candidate_users.map(youOr), ...candidate_groups.map(groupName)]));
    return [{ user, name, cell: node.key === work?.task!.key ? 'm' : '-' }];
  });
  return [...[...last].map(([user, cell]) => ({ user, name: youOr(user), cell })), ...open];
}

function namedVoices({ approvers }: Schema['ProcessRights'], decider?: string | null): Voice[] {
  if (decider) return [{ name: t(`The process “${decider}”`, `流程“${decider}”`), cell: '' }];
  const users = (approvers?.users ?? []).map(user => ({
    user,
    name: youOr(user),
    cell: waiting()?.agreed_by.includes(user) ? 'y' : '',
  }));
  const groups = (approvers?.groups ?? []).map(it => oneOf(groupName(it)));
  return [...users, ...groups.map(name => ({ name, cell: '' }))];
}

const STANDS: Record<string, [words: string, tone: string]> = {
  y: [t('Approved', '已同意'), 'ma'],
  n: [t('Rejected', '已拒绝'), 'ci'],
  m: [t('Your turn', '等你处理'), 'az'],
  '-': [t('Not yet', '待处理'), 'f'],
  '': [t('Must approve', '须同意'), 'f'],
};

export function Agreement({ of }: { of?: Case }) {
  const [asked, decider] = [waiting(), useDecider()];
  const voices = asked && of ? voicesOf(of) : namedVoices(draft.value.rights ?? {}, decider);
  return (
    <section class="set">
      <h2>
        {needsAgreement()
          ? t('Publishing needs approval', '发布也要审批')
          : t('Nobody else needs to approve', '发布无须他人同意')}
        {asked && of && <a href={`/instances/${asked.instance_key}`}>{t('Open', '查看审批')}</a>}
        {!asked && draft.value.may_publish && <button onClick={openRights}>{t('Change', '更改')}</button>}
      </h2>
      <ul>
        {asked && !voices.some(it => it.user === asked.asked_by) && (
          <li class="voice">
            <Face id={asked.asked_by} />
            <span class="cut">{youOr(asked.asked_by)}</span>
            <span class="f nw">{t('Asked', '已申请')}</span>
          </li>
        )}
        {voices.map(({ user, name, cell }) => (
          <li class="voice">
            <Face id={user} />
            <span class="cut">{name}</span>
            <span class={`nw ${STANDS[cell][1]}`}>{STANDS[cell][0]}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}

/** Whoever only takes part in the agreement may not read the draft once it is decided. That is no failure. */
const renewIfAllowed = () => ifKnown(renew());

function Rejecting({ work }: { work: NonNullable<Case['work']> }) {
  const act = async (fields: FormData) => {
    if (!(await decide(work, { decision: 'reject', opinion: textIn(fields, 'reason') }))) return;
    await renewIfAllowed();
    return t('Rejected', '已拒绝');
  };
  return (
    <Asking title={t('Reject the publication', '拒绝发布')} confirm={t('Reject', '拒绝')} destroys act={act}>
      <p class="q">{t('Nothing is published. The draft stays as it is.', '不会发布任何内容，草稿保持不变。')}</p>
      <Entry label={t('Reason', '原因')} name="reason" required />
    </Asking>
  );
}

/** The foot of the pane while a publication waits. `isShown` is true once the page shows what it changes. */
export function Deciding({ of, isShown }: { of?: Case; isShown: boolean }) {
  const [isBusy, setBusy] = useState(false);
  const work = of?.work;
  const cells = of ? voicesOf(of).map(it => it.cell) : [];
  const busy = (act: () => Promise<unknown>) => async () => {
    if (isBusy) return;
    setBusy(true);
    await act().then(renewIfAllowed).catch(toastProblem);
    setBusy(false);
  };
  const approve = busy(async () => work && isShown && decide(work, { decision: 'approve' }));
  const withdraw = busy(() => change('post', '/v1/drafts/{definition_key}/withdraw', { definition_key: key.value }));
  useKeys(work ? [['mod+Enter', t('approve', '同意'), approve]] : []);
  const state = of?.standing.outcome ? t('The decision is made', '审批已结束') : t('Awaiting approval', '等待审批');
  const words = work ? t('Only your approval is missing', '只差你的同意') : state;
  const isLast = !draft.value.rights?.agreement_key && !cells.includes('-');
  return (
    <footer class="foot">
      {cells.length > 0 && <Quorum cells={cells.join('')} label={words} />}
      <p class="f grow">{words}</p>
      {draft.value.may_publish && (
        <button class="btn" disabled={isBusy} onClick={withdraw}>
          {t('Withdraw', '撤回')}
        </button>
      )}
      {work && (
        <div class="btns">
          {work.actions.includes('reject') && (
            <button class="btn no" disabled={isBusy} onClick={() => openDialog(<Rejecting work={work} />)}>
              {t('Reject', '拒绝')}
            </button>
          )}
          <button class="btn go" disabled={isBusy || !isShown} onClick={approve}>
            {isLast ? t('Approve and publish', '同意并发布') : t('Approve', '同意')}
          </button>
        </div>
      )}
    </footer>
  );
}
