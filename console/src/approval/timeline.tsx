// The time line of an approval: what was decided, who has it now, and who will probably follow.

import type { Schema } from '../api/client';
import {
  actingFor,
  decided,
  dueWords,
  importedMark,
  isUnknown,
  originWords,
  outcomeWords,
  unknownVerdict,
  verdictOf,
  you,
} from '../api/explain';
import { groupName } from '../api/groups';
import { definitionOf, nameOf, type Definition } from '../api/known';
import { useLoad } from '../api/live';
import { may, session } from '../api/session';
import { causeOf } from '../api/troubles';
import { Icon, type IconName } from '../kit/icons';
import { beyondOpen, labelsOf, lacksApproval, NOT_EARNED, Owed } from '../kit/owed';
import { Face, Note, Quorum } from '../kit/parts';
import { Broken, RULE_BROKEN, stoppingAt } from '../rules/standing';
import { briefly, count, duration, joined, t, when } from '../words';
import { deedsOf, isAskedAgain, isCopy, isDecision, visitOf, type Case, type Deed } from './case';
import { withCopies } from './copies';

type Voting = Schema['Voting'];
type Fact = Schema['TraceEntry'];

/** What a person did, as it stands behind their name. */
export function didWords(fact: Fact, definition?: Definition) {
  const nodeName = (id: string) => definition?.nameOf(id) ?? id;
  const [people, to] = [joined((fact.people ?? []).map(nameOf)), nodeName(fact.to ?? '')];
  if (isAskedAgain(fact)) {
    const [whom, fields] = [to ? `“${to}”` : people, labelsOf(fact.names ?? [], definition) || t('the data', '数据')];
    return t(`asked ${whom} again, because ${fields} changed`, `因${fields}有改动，请${whom}重新审批`);
  }
  const waived = joined((fact.nodes ?? []).map(nodeName));
  const words: Record<string, string> = {
    'debt.waived': t(`waived ${waived}`, `免除了${waived}的审批`),
    'rule.waived': t(`waived the rule ${fact.name}`, `免除了规则${fact.name}`),
    'process.started': t('started it', '发起'),
    'task.returned': t(`returned it to ${to}`, `退回到${to}`),
    'task.retracted': t('took the decision back', '收回了决定'),
    'task.transferred': t(`transferred it to ${people}`, `转办给${people}`),
    'task.handed_over': t(`handed it over to ${people}`, `交接给${people}`),
    'task.reassigned': t(`gave it to ${people}`, `改派给${people}`),
    'task.escalated': t(`passed it up to ${people}`, `上报给${people}`),
    'task.delegated': t(`asked ${people} for help`, `委派给${people}`),
    'task.resolved': t(`gave it back to ${people}`, `交回给${people}`),
    'task.approver_added': t(`added ${people}`, `加签${people}`),
    'task.approver_removed': t('removed an approver', '减签'),
    'task.claimed': t('claimed it', '领取'),
    'task.unclaimed': t('put it back', '放回'),
    'task.read': t('read it', '已读'),
    'task.reminded': t('sent a reminder', '催办'),
    'comment.added': t('commented', '留言'),
    'copy.sent': t(`sent a copy to ${people}`, `抄送给${people}`),
    'copy.circulated': t(`circulated it to ${people}`, `传阅给${people}`),
    'copy.read': t('read the copy', '已阅'),
    'process.rerouted': t(`moved it to ${to}`, `移动到${to}`),
    'process.corrected': t(`corrected it to ${to}`, `修正到${to}`),
    'process.reopened_at': t(`reopened it at ${to}`, `重新打开，回到${to}`),
    'process.suspended': t('suspended it', '挂起'),
    'process.resumed': t('resumed it', '恢复'),
    'process.withdrawn': t('withdrew it', '撤回'),
    'process.terminated': t('ended it', '终止'),
    'process.voided': t('declared it void', '作废'),
    'process.revoked': t('revoked it', '撤销'),
  };
  if (!isDecision(fact)) return words[fact.kind];
  // Who submits their own request again is not at a step of the process.
  if (fact.decision === 'submit' && definition?.isStart(fact.node ?? '')) return t('submitted it again', '重新提交');
  const [word, step] = [verdictOf(fact), (fact.node_name ?? fact.node) + importedMark(fact)];
  return fact.kind.startsWith('task.auto')
    ? t(`${word} automatically, ${step}`, `自动${word}，${step}`)
    : t(`${word}, ${step}`, `${word}，${step}`);
}

export const actorOf = (fact: Fact) =>
  fact.operator ? actingFor(nameOf(fact.operator), fact.substituted_from) : t('System', '系统');

/** True if the message is the engine's English, and not a person's reason. An end without a reason names its class. */
const isByEngine = ({ kind, operator, message }: Fact) =>
  kind.startsWith('task.auto') ||
  (kind === 'task.returned' && !operator) ||
  (kind.startsWith('process.') && kind.endsWith(`.${message}`));

export const saidOf = (fact: Fact) => fact.opinion ?? (isByEngine(fact) ? undefined : fact.message);

function Past({ deed: { fact, isUndone, tookMs }, of }: { deed: Deed; of: Case }) {
  const isNo = fact.decision === 'reject';
  const badge: [string, IconName] | null =
    fact.kind === 'task.returned' || isAskedAgain(fact)
      ? ['ga', 'left']
      : isDecision(fact) && !isUndone && !isUnknown(fact)
        ? isNo
          ? ['ci', 'x']
          : ['ma', 'check']
        : null;
  return (
    <li class={isUndone ? 'gone' : ''}>
      <Face id={fact.operator} icon={isCopy(fact) ? 'copy' : 'job'} />
      {badge && (
        <span class={`badge ${badge[0]}`}>
          <Icon name={badge[1]} />
        </span>
      )}
      <div class="row">
        <span>
          <span class={isUndone ? '' : 'strong'}>{actorOf(fact)}</span> {didWords(fact, definitionOf(of.standing))}
          {isUndone && t(' (no longer counts)', '（不再计入）')}
        </span>
        <time dateTime={fact.at} title={when(fact.at)}>
          {tookMs && tookMs >= 60_000 ? t(`after ${duration(tookMs)}`, `用时${duration(tookMs)}`) : briefly(fact.at)}
        </time>
      </div>
      {saidOf(fact) && <div class="say">{saidOf(fact)}</div>}
    </li>
  );
}

/** One cell for each vote. Several people share a vote after one of them has added the others. */
function cellsOf({ voices }: Voting, me: string) {
  const units = new Set(voices.filter(it => it.weight > 0).map(it => it.unit));
  const cellOf = (unit: number) => {
    const all = voices.filter(it => it.unit === unit);
    if (all.some(it => it.state === 'rejected')) return 'n';
    if (all.every(it => it.state === 'approved')) return 'y';
    return all.some(it => it.state === 'open' && it.person === me) ? 'm' : '-';
  };
  return [...units]
    .map(cellOf)
    .sort((a, b) => 'ym-n'.indexOf(a) - 'ym-n'.indexOf(b))
    .join('');
}

/** Those who have decided come first, unless the order is part of the rule. */
const voicesOf = ({ voices, sequential }: Voting) =>
  sequential ? voices : voices.toSorted((a, b) => rankOf(a) - rankOf(b));
const rankOf = (it: Schema['Voice']) =>
  it.state === 'waiting' ? 3 : it.state !== 'open' ? 0 : it.person === session.value.user ? 1 : 2;

export function Tally({ voting, big, me = session.value.user }: { voting: Voting; big?: boolean; me?: string }) {
  const cells = cellsOf(voting, me);
  if (cells.length < 2) return null;
  const isEven = voting.voices.every(it => it.weight <= 1);
  const label = isEven
    ? t(`${voting.approved} of ${count(voting.needed, 'vote')}`, `${voting.approved}票，需${voting.needed}票`)
    : t(`${voting.approved} of ${voting.needed} needed`, `已有${voting.approved}，需${voting.needed}`);
  const rule = voting.sequential ? t(', one after the other', '，依次审批') : '';

  return (
    <span class="tally">
      <Quorum cells={cells} enough={isEven ? voting.needed : null} label={label} big={big && cells.length <= 8} />
      {big && (
        <span class="q">
          {label}
          {rule}
        </span>
      )}
    </span>
  );
}

interface Voiced {
  opinion?: string | null;
  substituted_from?: string | null;
  decision?: string | null;
  imported?: boolean | null;
}

function Voice({ voice, said }: { voice: Schema['Voice']; said?: Voiced }) {
  const isMe = voice.person === session.value.user;
  const open: [string, string] = isMe
    ? [t('your turn', '待处理'), 'az']
    : !voice.person
      ? [t('not claimed yet', '待领取'), 'f']
      : [voice.is_read ? t('has read it', '已读') : t('not read yet', '未读'), 'f'];
  const states: Record<string, [string, string]> = {
    approved: [decided('approve'), 'ma'],
    rejected: [decided('reject'), 'ci'],
    returned: [t('wants it returned', '要求退回'), 'ga'],
    waiting: [t('comes later', '等待中'), 'f'],
    assisted: [t('gave an opinion', '已给意见'), 'q'],
  };
  const [words, tone] = said && isUnknown(said) ? [unknownVerdict(), 'q'] : (states[voice.state] ?? open);
  return (
    <div class="voice">
      <Face id={voice.person} />
      <span class={isMe ? 'strong' : ''}>
        {voice.person
          ? actingFor(you(voice.person), said?.substituted_from)
          : joined(voice.candidates.map(it => groupName(nameOf(it))))}
        {voice.weight > 1 && <span class="f"> ×{voice.weight}</span>}{' '}
        {voice.has_veto && <span class="tag">{t('veto', '一票否决')}</span>}
      </span>
      <span class={tone}>{words + importedMark(said ?? {})}</span>
      {said?.opinion && <p>{said.opinion}</p>}
    </div>
  );
}

/** A card for each node at which the approval waits. */
export function Now({ of }: { of: Case }) {
  const { standing, graph, trace } = of;
  const waiting = standing.current_nodes.filter(
    it => it.waits_for.kind !== 'join' && !('host_key' in it.waits_for && it.waits_for.host_key),
  );
  const owed = beyondOpen(standing);
  const card = (first: Schema['CurrentNode']) => {
    const wait = first.waits_for;
    const due = wait.kind === 'task' && wait.due_at && dueWords(wait.due_at);
    const saidBy = (it: Schema['Voice']): Voiced | undefined => {
      const held = standing.current_nodes.find(node => node.key === it.key)?.waits_for;
      if (held?.kind === 'task') return held;
      if (it.state === 'waiting') return undefined;
      return trace.findLast(fact => isDecision(fact) && fact.node === first.node && fact.operator === it.person);
    };
    return (
      <div class="now">
        <div class="head">
          <span class="strong">{first.name ?? first.node}</span>
          {due ? (
            <span class={due[1]}>{due[0]}</span>
          ) : (
            wait.kind !== 'task' && (
              <span class="f">
                {wait.kind === 'timer'
                  ? when(wait.due_at)
                  : wait.kind === 'child'
                    ? t('another process', '子流程')
                    : wait.kind === 'repair'
                      ? t('stopped', '异常')
                      : t('automatic', '自动')}
              </span>
            )
          )}
        </div>
        {graph.nodes
          .find(it => it.node === first.node)
          ?.votings.map(voting => (
            <>
              <Tally voting={voting} big />
              {voicesOf(voting).map(it => (
                <Voice voice={it} said={saidBy(it)} />
              ))}
            </>
          ))}
        {wait.kind === 'child' && wait.instance_key && (
          <a class="az" href={`/instances/${wait.instance_key}`}>
            {t('Open the called process', '打开子流程')}
          </a>
        )}
      </div>
    );
  };
  return (
    <>
      {standing.suspension && (
        <Note tone="ga" icon="pause">
          {t(
            `${nameOf(standing.suspension.operator)} has suspended it. `,
            `${nameOf(standing.suspension.operator)}已挂起。`,
          )}
          {standing.suspension.reason}
        </Note>
      )}
      {standing.incidents.slice(0, 1).map(it => (
        <Note tone="ci">
          {it.code === RULE_BROKEN ? (
            <>
              {t('It has stopped, because a rule is not met.', '因不符合规则而暂停。')}
              <Broken results={stoppingAt(standing, it.node)} standing={standing} />
            </>
          ) : it.code === NOT_EARNED && standing.owed.length > 0 && !lacksApproval(standing) ? (
            t(
              'It has stopped, because a payment may have been made already. An administrator has to check that.',
              '因为可能已经付过款而暂停，需要管理员核对。',
            )
          ) : it.code === NOT_EARNED ? (
            t(
              'It has stopped, because an approval is missing. An administrator can ask again, or waive it.',
              '因缺少审批而暂停，需要管理员重新发起审批或予以免除。',
            )
          ) : (
            t(
              `It has stopped at “${definitionOf(standing)?.nameOf(it.node) ?? it.node}”: ${causeOf(it.code)}. An administrator has to resolve this.`,
              `卡在“${definitionOf(standing)?.nameOf(it.node) ?? it.node}”：${causeOf(it.code)}。需要管理员处理。`,
            )
          )}{' '}
          {may('see', standing.definition_key) && (
            <a class="btn sm" href={`/operate/instances/${standing.instance_key}`}>
              {t('See why', '查看原因')}
            </a>
          )}
        </Note>
      ))}
      {waiting.filter((it, at) => waiting.findIndex(other => other.node === it.node) === at).map(card)}
      {owed.length > 0 && (
        <>
          <div class="phase">{t('Still needed', '还需要')}</div>
          <Owed debts={owed} definition={definitionOf(standing)} />
        </>
      )}
    </>
  );
}

/** The steps of a way. Those that are open at the same time stand together. */
export function Ahead({ way, definition }: { way: Schema['Way']; definition?: Definition }) {
  // A line without a name is told by its condition. The words for that are large, so they come only if needed.
  const isNeeded = way.steps.some(step => step.because.some(it => !it.name));
  const load = () => import('../designer/because').then(it => it.conditionsOf(definition!));
  const words = useLoad(
    () => (isNeeded && definition ? load() : null),
    [isNeeded, definition?.key, definition?.version],
  );
  const reasonOf = (it: Schema['WayReason']) => it.name || (words.problem ? it.condition : words.data?.(it.condition));
  const { copies, steps, atEnd } = withCopies(way, definition);
  const rounds = new Map<number, Schema['WayStep'][]>();
  for (const step of steps) rounds.set(step.round, [...(rounds.get(step.round) ?? []), step]);
  const stop = way.stops[0];
  return (
    <ol class="time ahead">
      {[...rounds.values()].map(steps => (
        <li class="next">
          {steps.length > 1 ? (
            <Face icon="list" />
          ) : (
            <Face
              id={steps[0].people.length === 1 ? steps[0].people[0] : null}
              icon={steps[0].kind === 'task' ? 'people' : copies.has(steps[0].node) ? 'copy' : 'job'}
            />
          )}
          {steps.length > 1 && <div class="row">{t('In parallel', '同时进行')}</div>}
          <div class={steps.length > 1 ? 'side-by' : ''}>
            {steps.map(it => (
              <Step
                step={it}
                copies={copies.get(it.node)}
                because={joined(it.because.flatMap(it => reasonOf(it) || []))}
              />
            ))}
          </div>
        </li>
      ))}
      {atEnd && (
        <li class="next">
          <Face icon="copy" />
          <div class="row">{t(`At the end, a copy to ${joined(atEnd)}`, `结束时抄送${joined(atEnd)}`)}</div>
        </li>
      )}
      {stop && (
        <li class="next">
          <Face icon="more" />
          <div class="row q">{t('What follows is not known yet.', '之后的环节还不能确定。')}</div>
        </li>
      )}
    </ol>
  );
}

function Step({ step, because, copies }: { step: Schema['WayStep']; because: string; copies?: string[] }) {
  const [name, who] = [step.name ?? step.node, [...step.people.map(you), ...step.groups.map(groupName)]];
  const others: Record<string, string> = {
    passed: step.passed_by ? t('skipped automatically', '自动跳过') : '',
    timer: t('waits for a set time', '定时等待'),
    event: t('waits for an event', '等待事件'),
    call: t('another process', '子流程'),
  };
  // A group that has the work alone is often what the step is named after.
  const isOne = step.kind === 'task' && who.length === 1 && !name.includes(who[0]);
  const needed =
    step.needed && step.needed < who.length
      ? t(`. ${count(step.needed, 'vote is', 'votes are')} enough.`, `，${step.needed}票通过`)
      : '';
  const copied = copies && t(`Copy to ${joined(copies)}`, `抄送${joined(copies)}`);
  return (
    <div>
      <div class="row">
        <span>
          {isOne ? who[0] : name}{' '}
          <span class="f">{isOne ? name : step.kind !== 'task' && (others[step.kind!] ?? t('automatic', '自动'))}</span>
        </span>
        {step.needed && who.length > 1 && who.length <= 12 ? (
          <Quorum
            cells={'-'.repeat(who.length)}
            enough={step.needed}
            label={t(`${step.needed} of ${who.length}`, `${who.length}人中${step.needed}人`)}
          />
        ) : null}
      </div>
      {who.length > 1 && (
        <p class="f">
          {step.sequential ? who.join(' → ') : joined(who)}
          {needed}
        </p>
      )}
      {step.stand_ins.map(it => (
        <p class="f">
          {t(
            `${nameOf(it.absent)} is away, ${nameOf(it.person)} stands in.`,
            `${nameOf(it.absent)}不在岗，由${nameOf(it.person)}代理。`,
          )}
        </p>
      ))}
      {copied && copied !== name && <p class="f">{copied}</p>}
      {because && <p class="az">{t(`Because: ${because}`, `因为${because}`)}</p>}
      {step.doubt && <p class="f">{t('Not certain yet', '还不确定')}</p>}
    </div>
  );
}

/** What was done, without the votes of the tasks that are still open. */
export function pastOf(of: Case) {
  const open = new Set(of.standing.current_nodes.map(visitOf));
  return deedsOf(of).filter(it => !(isDecision(it.fact) && open.has(visitOf(it.fact))));
}

export const PastList = ({ of, deeds }: { of: Case; deeds: Deed[] }) => (
  <ol class="time">
    {deeds.map(it => (
      <Past deed={it} of={of} />
    ))}
  </ol>
);

/** The outcome, and the name of the end if that says more. */
function endWords(outcome: Schema['Outcome'], definition?: Definition) {
  const [word, end] = [outcomeWords(outcome)[0], outcome.end_node && definition?.nameOf(outcome.end_node)];
  const isPlain = !end || [word, outcome.end_node, t('End', '结束')].includes(end);
  return isPlain ? word : t(`${word} (${end})`, `${word}（${end}）`);
}

export function Timeline({ of, way = of.graph.way }: { of: Case; way?: Schema['Way'] | null }) {
  const { standing } = of;
  const { outcome } = standing;
  const took = Date.parse(outcome?.finished_at ?? new Date().toISOString()) - Date.parse(standing.started_at);
  const open = new Set(standing.current_nodes.map(visitOf));
  const rest = way && { ...way, steps: way.steps.filter(it => !open.has(visitOf(it))) };
  const ahead = rest && withCopies(rest, definitionOf(standing));
  return (
    <>
      <div class="phase">
        <span>{t('So far', '审批进度')}</span>
        <span>{duration(Math.max(0, took))}</span>
      </div>
      {of.imported && <Note>{originWords(of.imported)}</Note>}
      <PastList of={of} deeds={pastOf(of)} />
      <Now of={of} />
      {outcome && (
        <Note>
          {endWords(outcome, definitionOf(standing))} <span class="q">{when(outcome.finished_at)}</span>
        </Note>
      )}
      {rest && (ahead!.steps.length > 0 || ahead!.atEnd) && (
        <>
          <div class="phase">{t('Next, based on the current form', '接下来，按当前表单推算')}</div>
          <Ahead way={rest} definition={definitionOf(standing)} />
        </>
      )}
    </>
  );
}
