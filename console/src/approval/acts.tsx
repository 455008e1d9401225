// What else a person can do with an approval. Each act that moves work has a dialog with its effect.

import { useState } from 'preact/hooks';
import { command, get, type Schema, type Variables } from '../api/client';
import { definitionOf, nameOf } from '../api/known';

import { asMe, session } from '../api/session';
import { openDialog, toast, toastProblem } from '../kit/dialog';
import { EffectDialog, type Sending } from '../kit/effect';
import { Pick, type Choice } from '../kit/parts';
import { Picker } from '../kit/picker';
import { claim } from '../inbox/items';
import { joined, t } from '../words';
import { lastDecision, type Case } from './case';

/** What the person has typed before the act, and what follows it. */
export interface Before {
  opinion?: string;
  variables?: Variables;
  onDone?(): void;
}

interface Props extends Before {
  of: Case;
}

const CAUSES: Record<string, string> = {
  not_allowed: t('the rules of this step do not allow it', '本环节的规则不允许'),
  not_passed: t('it has not been there', '还没有经过'),
  undone: t('an earlier return has undone it', '之前的退回已使它失效'),
  other_branch: t('it is on another branch', '在另一条分支上'),
  parallel: t('it is outside this parallel part', '在并行部分之外'),
  loop: t('it is outside this repeated part', '在重复部分之外'),
};

function Return({ of, onDone, opinion, variables, ways }: Props & { ways: Schema['GetReturnableReply'] }) {
  const task_key = of.work!.task!.key;

  const [chosen, choose] = useState<string>();
  const [straight, setStraight] = useState<boolean>();
  const [siblings, setSiblings] = useState<'cancel' | 'keep'>();
  const [asksSiblings, askSiblings] = useState(false);
  const nodeName = (id: string) => definitionOf(of.standing)?.nameOf(id) ?? id;
  const targets = [
    // No node has an empty id, so that stands for the person who signed before.
    ...(ways.signer ? [{ node: '', name: nameOf(ways.signer), handlers: [] }] : []),
    ...ways.inside_calls.filter(it => !ways.allowed.some(own => own.node === it.call)),
    // What happened inside a call is nearer than its beginning.
    ...ways.allowed.flatMap(own => [...ways.inside_calls.filter(it => it.call === own.node), own]),
  ];
  const target =
    targets.find(it => it.node === chosen) ??
    targets.find(it => !it.handlers.some(id => id === session.value.user)) ??
    targets[0];
  const isStraight = straight ?? ways.straight_back;
  const resubmit = straight === undefined ? undefined : straight ? 'straight_back' : 'replay';
  const send = (sending: Sending) =>
    command('/v1/tasks/{task_key}/return', {
      task_key,
      ...(target.node ? { node: target.node } : { to: 'signer' }),
      resubmit,
      siblings,
      variables,
      ...sending,
      ...asMe(),
    }).catch(error => {
      if (error.code === 'SIBLING_POLICY_REQUIRED') (askSiblings(true), setSiblings('cancel'));
      throw error;
    });
  const name = target && (joined(target.handlers.map(nameOf)) || (target.name ?? nodeName(target.node)));
  return (
    <EffectDialog
      title={t('Return', '退回')}
      confirm={name ? t(`Return to ${name}`, `退回给${name}`) : t('Return', '退回')}
      done={t(`Returned to ${name}`, `已退回给${name}`)}
      standing={of.standing}
      send={target ? send : null}
      hint={t('There is no step to which this can be returned.', '没有可以退回的环节。')}
      inputs={[target?.node, resubmit, siblings]}
      opinion={opinion}
      reason={ways.reason_required ? 'required' : 'optional'}
      onDone={onDone}
    >
      <div role="radiogroup" aria-label={t('To', '退回到')}>
        <div class="caption">{t('To', '退回到')}</div>
        {targets.map(it => (
          <Pick group="to" isOn={it === target} onPick={() => choose(it.node)}>
            <span class="strong">{it.name ?? nodeName(it.node)}</span>
            <p>{joined(it.handlers.map(nameOf))}</p>
          </Pick>
        ))}
        {ways.refused.length > 0 && (
          <details class="why-not">
            <summary>{t('Why other steps can’t be chosen', '为什么不能退回到其他环节')}</summary>
            {ways.refused.map(it => (
              <p>
                {nodeName(it.node)}
                {t(': ', '：')}
                {CAUSES[it.cause] ?? it.reason}
              </p>
            ))}
          </details>
        )}
      </div>
      <div role="radiogroup" aria-label={t('Once it is submitted again', '重新提交后')}>
        <div class="caption">{t('Once it is submitted again', '重新提交后')}</div>
        <Pick group="then" isOn={isStraight === true} onPick={() => setStraight(true)}>
          {t('Straight back to this step', '直接回到本环节')}
        </Pick>
        <Pick group="then" isOn={isStraight === false} onPick={() => setStraight(false)}>
          {t('Through all steps again', '从头再走一遍')}
        </Pick>
      </div>
      {asksSiblings && (
        <div role="radiogroup" aria-label={t('The steps beside this one', '同时进行的其他环节')}>
          <div class="caption">{t('The steps beside this one', '同时进行的其他环节')}</div>
          <Pick group="beside" isOn={siblings === 'cancel'} onPick={() => setSiblings('cancel')}>
            {t('End, and are asked again later', '结束，之后重新审批')}
          </Pick>
          <Pick group="beside" isOn={siblings === 'keep'} onPick={() => setSiblings('keep')}>
            {t('Go on', '继续进行')}
          </Pick>
        </div>
      )}
    </EffectDialog>
  );
}

const PASSING = {
  transfer: [t('Transfer', '转办'), t('The other person decides in your place.', '由对方代替你做决定。')],
  delegate: [
    t('Ask for help', '委派'),
    t('The other person gives an opinion, and then it comes back to you.', '对方给出意见后，再回到你这里。'),
  ],
  add_approver: [t('Add an approver', '加签')],
  copy: [t('Send a copy', '抄送'), t('They can read it, but are not asked to decide.', '对方可以查看，不需要做决定。')],
};

type Position = 'before' | 'parallel' | 'after';

/** What the decision of an added approver counts for. */
function addedWords({ work, standing }: Case, position: Position) {
  const { voting, task } = work!;
  if (voting?.voices.find(it => it.key === task!.key)?.weight === 0)
    return t('Like you, they only give an opinion.', '对方和你一样，只给出意见。');
  if (position === 'before')
    return t(
      'They decide first, and then you. If they reject, that counts as your rejection.',
      '对方先审批，同意后再轮到你。对方拒绝，视同你拒绝。',
    );
  if (position === 'after')
    return t(
      'You decide first. Your approval counts only once they have approved too.',
      '你先审批。对方也同意后，你的同意才算数。',
    );
  if (voting?.mode === 'any' && definitionOf(standing)?.hasLead(task!.node))
    return t(
      'You are the lead and decide alone, so they only give an opinion. Add them before or after you if they must agree.',
      '你是主办，由你单独决定，对方只给出意见。如需对方同意，请选择“在我之前”或“在我之后”。',
    );
  return voting?.mode === 'vote'
    ? t(
        'They get a vote, and the step can’t pass before they have cast it. It does not replace a vote that the others need.',
        '对方也有一票，投票之前本环节不会通过。原有审批人仍须自己达到所需票数。',
      )
    : t('This step passes only if they approve too.', '对方也同意，本环节才能通过。');
}

function PassOn({ of, how, onDone, opinion }: Props & { how: keyof typeof PASSING }) {
  const [users, setUsers] = useState<string[]>([]);
  const [position, setPosition] = useState<Position>('parallel');
  const [task_key, to] = [of.work?.task!.key ?? '', users[0]];
  const send = ({ reason, ...rest }: Sending) => {
    const sending = { ...rest, ...asMe() };
    if (how === 'copy')
      return command('/v1/instances/{instance_key}/copies', {
        instance_key: of.standing.instance_key,
        users,
        text: reason,
        ...sending,
      });
    if (how === 'add_approver')
      return command('/v1/tasks/{task_key}/add-approver', { task_key, users, position, reason, ...sending });
    return command(`/v1/tasks/{task_key}/${how}`, { task_key, to, reason, ...sending });
  };
  const [title, meaning = addedWords(of, position)] = PASSING[how];
  const positions = {
    before: t('Before me', '在我之前'),
    parallel: t('At the same time', '与我同时'),
    after: t('After me', '在我之后'),
  };
  return (
    <EffectDialog
      title={title}
      confirm={title}
      done={`${title}${t(': ', '：')}${joined(users.map(nameOf))}`}
      standing={of.standing}
      send={to ? send : null}
      hint={t('Choose a person.', '请选择人员。')}
      inputs={[users, position]}
      opinion={opinion}
      comesBack={how !== 'transfer'}
      reason="optional"
      onDone={onDone}
    >
      <p class="q" aria-live="polite">
        {meaning}
      </p>
      <Picker
        label={t('Person', '人员')}
        value={users}
        onChange={setUsers}
        multiple={how === 'copy' || how === 'add_approver'}
        except={[session.value.user]}
      />
      {how === 'add_approver' && (
        <div role="radiogroup" aria-label={t('When', '顺序')}>
          {(['before', 'parallel', 'after'] as const).map(it => (
            <Pick group="when" isOn={it === position} onPick={() => setPosition(it)}>
              {positions[it]}
            </Pick>
          ))}
        </div>
      )}
    </EffectDialog>
  );
}

function RemoveApprover({ of }: Props) {
  const others = of.work!.voting!.voices.filter(
    it => it.person && it.person !== session.value.user && ['open', 'waiting'].includes(it.state),
  );
  const [user, choose] = useState('');
  const title = t('Remove an approver', '减签');
  const send = ({ dry_run }: Sending) =>
    command('/v1/tasks/{task_key}/remove-approver', { task_key: of.work!.task!.key, user, dry_run, ...asMe() });
  return (
    <EffectDialog
      title={title}
      confirm={title}
      done={t(`${nameOf(user)} is removed`, `已减签${nameOf(user)}`)}
      standing={of.standing}
      send={user ? send : null}
      hint={t('Choose a person.', '请选择人员。')}
      inputs={[user]}
    >
      <div role="radiogroup" aria-label={title}>
        {others.map(it => (
          <Pick group="who" isOn={it.person === user} onPick={() => choose(it.person!)}>
            {nameOf(it.person!)}
          </Pick>
        ))}
      </div>
    </EffectDialog>
  );
}

export const openReturn = (of: Case, before: Before) =>
  get('/v1/tasks/{task_key}/returnable', { task_key: of.work!.task!.key }).then(
    ways => openDialog(<Return of={of} {...before} ways={ways} />),
    toastProblem,
  );

export const remind = ({ standing: { instance_key } }: Case) =>
  command('/v1/instances/{instance_key}/remind', { instance_key, ...asMe() }).then(
    () => toast({ words: t('Reminded', '已催办') }),
    toastProblem,
  );

/** The helper's opinion goes back to the owner of the work. */
export function openGiveBack({ work, standing }: Case, { onDone, opinion, variables }: Before) {
  const send = ({ reason, ...rest }: Sending) =>
    command('/v1/tasks/{task_key}/resolve', {
      task_key: work!.task!.key,
      opinion: reason,
      variables,
      ...rest,
      ...asMe(),
    });
  const title = t('Give back', '交回');
  openDialog(
    <EffectDialog
      title={title}
      confirm={title}
      done={t('Given back', '已交回')}
      opinion={opinion}
      standing={standing}
      send={send}
      reason="optional"
      onDone={onDone}
    />,
  );
}

const ENDS = {
  withdraw: [t('Withdraw', '撤回'), t('Withdrawn', '已撤回')],
  revoke: [t('Revoke', '撤销'), t('Revoked', '已撤销')],
};

function openEnd(how: keyof typeof ENDS, { standing }: Case) {
  const send = (sending: Sending) =>
    command(`/v1/instances/{instance_key}/${how}`, { instance_key: standing.instance_key, ...sending, ...asMe() });
  const [title, done] = ENDS[how];
  const reason = how === 'revoke' ? 'required' : 'optional';
  openDialog(<EffectDialog {...{ title, done, standing, send, reason }} confirm={title} destroys />);
}

/** The initiator withdraws a request that runs, and revokes one that was approved. */
export const openWithdraw = (of: Case) => openEnd('withdraw', of);
export const openRevoke = (of: Case) => openEnd('revoke', of);

/** The decision that this person may take back. */
export const ownDecision = ({ standing, allows }: Case) => (allows.retract ? lastDecision(standing) : undefined);

export function openRetract({ standing }: Case, decision: Schema['LastTransition']) {
  const send = (sending: Sending) =>
    command('/v1/instances/{instance_key}/retract', {
      instance_key: standing.instance_key,
      node: decision.node,
      ...sending,
      ...asMe(),
    });
  const title = t('Take back', '收回');
  openDialog(
    <EffectDialog
      title={title}
      confirm={title}
      done={t('Taken back', '已收回')}
      standing={standing}
      send={send}
      reason="optional"
    />,
  );
}

export const isOwnAndOpen = ({ standing }: Case) => standing.initiator === session.value.user && !standing.outcome;

/** The ways to pass the work on that the engine allows now. */
export function passingChoices(of: Case, { onDone, opinion }: Before = {}): Choice[] {
  const actions = of.work?.actions ?? [];
  const task_key = of.work?.task!.key ?? '';
  const pass = (how: keyof typeof PASSING): Choice => [
    `${PASSING[how][0]} …`,
    () =>
      openDialog(
        <PassOn
          of={of}
          how={how}
          opinion={opinion}
          onDone={how === 'transfer' || how === 'delegate' ? onDone : undefined}
        />,
      ),
  ];
  const all: [string, Choice][] = [
    ['transfer', pass('transfer')],
    ['delegate', pass('delegate')],
    ['add_approver', pass('add_approver')],
    ['remove_approver', [t('Remove an approver …', '减签…'), () => openDialog(<RemoveApprover of={of} />)]],
    ['claim', [t('Claim', '领取'), () => claim(task_key)]],
    [
      'unclaim',
      [
        t('Put back', '放回'),
        () => command('/v1/tasks/{task_key}/unclaim', { task_key, ...asMe() }).catch(toastProblem),
      ],
    ],
  ];
  return [...all.filter(it => actions.includes(it[0])).map(it => it[1]), ...(of.allows.copy ? [pass('copy')] : [])];
}
