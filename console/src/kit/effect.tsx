// The dialog of every act that moves work. Its right half says what the engine's dry run would do.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { problemOf, type Problem, type Schema } from '../api/client';
import { explain, outcomeWords, you } from '../api/explain';
import { groupName } from '../api/groups';
import { definitionOf, nameOf } from '../api/known';
import { useLoad } from '../api/live';
import { stopWords, warningWords } from '../api/troubles';
import { count, joined, t } from '../words';
import { closeDialog, Dialog, toast } from './dialog';
import { beyondOpen, Owed } from './owed';
import { Face, Labelled, Note, Original, Refusal } from './parts';

type CommandReply = Schema['CommandReply'];
type Waiting = Schema['CurrentNode'];

/** What the dialog adds to a command. */
export interface Sending {
  dry_run: boolean;
  reason?: string;
  ack_token?: string;
}

interface Props {
  title: string;
  /** The words on the button. */
  confirm: string;
  /** What is said when it is done. */
  done: string;
  /** Where the instance stands now. */
  standing: Schema['Standing'];
  /** Sends the command. Null while something is missing, which `hint` names. */
  send: ((sending: Sending) => Promise<CommandReply>) | null;
  hint?: string;
  /** What `send` depends on. */
  inputs?: unknown[];
  reason?: 'required' | 'optional';
  /** What the person has typed before the dialog. It becomes the reason. */
  opinion?: string;
  /** True if the work that closes comes back later. */
  comesBack?: boolean;
  destroys?: boolean;
  onDone?(reply: CommandReply): void;
  children?: ComponentChildren;
}

export function EffectDialog(props: Props) {
  const { title, standing, send, inputs = [] } = props;
  const [reason, setReason] = useState(props.opinion ?? '');
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Problem>();
  // The effect does not depend on the words of the reason, and is shown before they are typed.
  const dry = useLoad(() => send && send({ dry_run: true, reason: props.reason && '…' }), [!send, inputs], {
    delayMs: 150,
    live: standing.instance_key,
  });
  const isWarned = problem?.code === 'WEAK_BLOCKED';
  const submit = async (event: Event) => {
    event.preventDefault();
    if (!send || isBusy) return;
    setBusy(true);
    try {
      const reply = await send({
        dry_run: false,
        reason: reason.trim() || undefined,
        ack_token: problem?.body.ack_token ?? undefined,
      });
      closeDialog();
      toast({ words: props.done });
      props.onDone?.(reply);
    } catch (error) {
      setProblem(problemOf(error));
    }
    setBusy(false);
  };
  return (
    <Dialog title={title} class="halves">
      <form onSubmit={submit}>
        <div class="asks">
          <h2>{title}</h2>
          {props.children}
          {props.reason && (
            <Labelled label={t('Reason', '原因')} isRequired={props.reason === 'required'}>
              <textarea
                class="in"
                rows={3}
                required={props.reason === 'required'}
                autofocus={props.reason === 'required' && matchMedia('(hover: hover)').matches}
                value={reason}
                onInput={it => setReason(it.currentTarget.value)}
              />
            </Labelled>
          )}
          {isWarned ? <Note tone="ga">{explain(problem)}</Note> : <Refusal problem={problem} />}
        </div>
        <div class="effect">
          <div class="strong">{t('What this does', '操作影响')}</div>
          <div class="effects" aria-live="polite" aria-busy={dry.isStale}>
            {!send ? (
              <p class="q">{props.hint}</p>
            ) : dry.data ? (
              <Effect before={standing} reply={dry.data} comesBack={props.comesBack} />
            ) : (
              <Refusal problem={dry.problem} />
            )}
          </div>
          <div class="btns">
            <button type="button" class="btn" onClick={closeDialog}>
              {t('Cancel', '取消')}
            </button>
            <button
              class={`btn ${props.destroys ? 'destroys' : 'go'}`}
              disabled={!send || isBusy || !dry.data || dry.isStale}
            >
              {isWarned ? t('Continue anyway', '仍然继续') : props.confirm}
            </button>
          </div>
        </div>
      </form>
    </Dialog>
  );
}

const holderOf = (it: Waiting) => (it.waits_for.kind === 'task' ? it.waits_for.assignee : null);
const isWork = (it: Waiting) => it.waits_for.kind !== 'join' && !('host_key' in it.waits_for && it.waits_for.host_key);

/** The work in `nodes` that `others` does not have. A work item that changes hands counts as another one. */
const without = (nodes: Waiting[], others: Waiting[]) =>
  nodes.filter(it => isWork(it) && !others.some(other => other.key === it.key && holderOf(other) === holderOf(it)));

function Work({ title, nodes }: { title: string; nodes: Waiting[] }) {
  if (!nodes.length) return null;
  const who = ({ waits_for: wait }: Waiting) =>
    wait.kind !== 'task'
      ? t('Automatic', '自动')
      : wait.assignee
        ? you(wait.assignee)
        : joined([...wait.candidate_users.map(nameOf), ...wait.candidate_groups.map(groupName)]);
  return (
    <div>
      <h3>{title}</h3>
      <ul>
        {nodes.map(it => (
          <li>
            <Face id={holderOf(it)} icon={it.waits_for.kind === 'task' ? 'people' : 'job'} />
            {who(it)}
            <span class="q cut">{it.name ?? it.node}</span>
          </li>
        ))}
      </ul>
    </div>
  );
}

const isWaiver = (it: Schema['Warning']) => it.code === 'WAIVED' && it.node;

/** The nodes that a move passes over, each once. */
export const waivedBy = (warnings: Schema['Warning'][]) => [...new Set(warnings.filter(isWaiver).map(it => it.node!))];

export const Waived = ({ names, children }: { names: string[]; children?: ComponentChildren }) => (
  <Note tone="ga" icon="alert">
    <span class="strong">{t(`This waives: ${joined(names)}.`, `将免除：${joined(names)}。`)}</span>
    <p>
      {t(
        'The request can then be approved without that. The record names you.',
        '申请不经这些审批也能通过，操作记录会写明由你免除。',
      )}
    </p>
    {children}
  </Note>
);

/** Who gets work, who need not decide any more, and what no longer counts. */
export function Effect({
  before,
  reply,
  comesBack,
}: {
  before: Schema['Standing'];
  reply: CommandReply;
  comesBack?: boolean;
}) {
  const after = reply.standing!;
  const opened = without(
    [after, ...reply.family].flatMap(it => it.current_nodes),
    before.current_nodes,
  );
  const closed = without(before.current_nodes, after.current_nodes);
  const [people, automatic] = [true, false].map(isTask =>
    closed.filter(it => (it.waits_for.kind === 'task') === isTask),
  );
  const forgotten = reply.plan?.forgotten ?? [];
  const names = joined([...new Set(forgotten.map(it => you(it.operator)))]);
  const nodeName = (id: string) => definitionOf(before)?.nameOf(id) ?? id;
  const compensated = (reply.plan?.compensated ?? []).map(nodeName);
  const owed = after.outcome ? [] : beyondOpen(after);
  const waived = waivedBy(reply.warnings);
  const incidents = after.incidents.filter(it => !before.incidents.some(old => old.key === it.key));
  const ends = after.outcome && after.outcome.class !== before.outcome?.class && outcomeWords(after.outcome)[0];
  const pauses = Boolean(after.suspension) !== Boolean(before.suspension) && !ends;
  return (
    <>
      {ends && <h3>{t(`It ends: ${ends}`, `流程结束：${ends}`)}</h3>}
      {pauses && (
        <Work
          title={after.suspension ? t('Waits until it is resumed', '暂停，直到恢复') : t('Goes on', '继续进行')}
          nodes={after.current_nodes.filter(isWork)}
        />
      )}
      {waived.length > 0 && <Waived names={waived.map(nodeName)} />}
      <Work title={t('Gets work', '新增待办')} nodes={opened} />
      <Work
        title={
          comesBack
            ? t('Gets it back afterwards', '之后再回来处理')
            : t(
                `${count(people.length, 'person', 'people')} need not decide any more`,
                `${people.length}人不再需要处理`,
              )
        }
        nodes={people}
      />
      <Work title={t('Stops', '不再执行')} nodes={automatic} />
      {forgotten.length > 0 && (
        <div>
          <h3>
            {t(
              `${count(forgotten.length, 'decision no longer counts', 'decisions no longer count')}`,
              `${forgotten.length}个决定不再计入`,
            )}
          </h3>
          <p class="q">{t(`${names}. They stay in the record.`, `${names}，仍保留在操作记录里。`)}</p>
        </div>
      )}
      {owed.length > 0 && (
        <div>
          <h3>{t('Still needed afterwards', '之后还需要')}</h3>
          <Owed debts={owed} definition={definitionOf(before)} />
        </div>
      )}
      {compensated.length > 0 && (
        <div>
          <h3>{t('Is undone in other systems', '将在业务系统中回滚')}</h3>
          <p class="q">{joined(compensated)}</p>
        </div>
      )}
      {!(ends || pauses || opened.length || closed.length) && (
        <p class="q">{t('Nobody gets or loses work now.', '目前没有人新增或减少待办。')}</p>
      )}
      {reply.warnings
        .filter(it => !isWaiver(it))
        .map(it => (
          <Note tone="ga" icon="alert">
            {warningWords(it, nodeName(it.node ?? ''))}
            <Original text={it.message} />
          </Note>
        ))}
      {incidents.map(it => (
        <Note tone="ga" icon="alert">
          {stopWords(it.code)}
          <Original text={it.message} />
        </Note>
      ))}
    </>
  );
}
