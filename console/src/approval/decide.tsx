// Approving and rejecting: what it would do in words, and the command itself.

import { useRef, useState } from 'preact/hooks';
import { ask, command, problemOf, type Problem, type Schema, type Variables } from '../api/client';
import { explain, outcomeWords, places } from '../api/explain';
import { definitionOf } from '../api/known';
import { useLoad } from '../api/live';
import { asMe, session } from '../api/session';
import { stopWords } from '../api/troubles';
import { dropUnsent } from '../api/unsent';
import { store } from '../form/files';
import { closeDialog, Dialog, openDialog } from '../kit/dialog';
import { Labelled, Note, Refusal } from '../kit/parts';
import { count, joined, t } from '../words';
import { taskOf } from './case';
import { seenAs } from './seen';

export type Work = Schema['GetTaskReply'];

export interface Decision {
  decision: string;
  opinion?: string;
  variables?: Variables;
}

export const wants = (decisions: string[], decision: string) =>
  decisions.some(it => it === '*' || it === decision || (it === 'approve' && decision !== 'reject'));

/** True if the task is the initiator's own request, which came back. */
export const isOwnRequest = ({ task }: Work) => Boolean(definitionOf(task!)?.isStart(task!.node));

/** What the main button of a work item does. Who submits again, or only assists, has nothing to reject. */
export function answersOf(work: Work) {
  const assists = work.voting?.voices.find(it => it.key === work.task!.key)?.weight === 0;
  if (isOwnRequest(work))
    return {
      decision: 'submit',
      label: t('Submit again', '重新提交'),
      done: t('Submitted', '已提交'),
      mayReject: false,
    };
  if (assists)
    return {
      decision: 'assist',
      label: t('Give the opinion', '提交意见'),
      done: t('Opinion given', '已提交意见'),
      mayReject: false,
    };
  return {
    decision: 'approve',
    label: t('Approve', '同意'),
    done: t('Approved', '已同意'),
    mayReject: work.actions.includes('reject'),
  };
}

/** The second click of a double click would decide the next item, whose button is at the same place. */
export const onlyOnce = { onClickCapture: (event: MouseEvent) => event.detail > 1 && event.stopPropagation() };

/** What a decision would do, in one sentence. A refusal is thrown. */
export async function effectOf(work: Work, { decision, variables }: Decision) {
  const task = work.task!;
  // The opinion and the signature come later, and change nothing of the effect.
  const signature = wants(work.signature_for, decision) ? { kind: 'picture' as const, reference: 'later' } : undefined;
  const { standing, family } = await ask('/v1/tasks/{task_key}/complete', {
    task_key: task.key,
    decision,
    opinion: '…',
    variables,
    signature,
    dry_run: true,
    ...asMe(),
  });
  const { outcome, current_nodes: nodes } = standing!;
  const hangs = standing!.incidents.find(
    it => Date.parse(it.raised_at) >= Date.parse(standing!.last_transition?.at ?? ''),
  );
  if (hangs) return stopWords(hangs.code);
  if (outcome && standing!.parent_key) {
    const next = joined(places(family.flatMap(it => it.current_nodes)));
    return next
      ? t(`Then: ${next}.`, `之后：${next}。`)
      : t('Then the process that called it goes on.', '之后回到上级流程。');
  }
  if (outcome) return t(`Then it ends: ${outcomeWords(outcome)[0]}.`, `之后流程结束：${outcomeWords(outcome)[0]}。`);
  const { voting } = work;
  const votes = (voting?.approved ?? 0) + (decision === 'reject' ? 0 : 1);
  const isPlain = voting?.voices.every(
    (it, _, all) => it.weight === 1 && all.find(other => other.unit === it.unit) === it,
  );
  if (
    voting &&
    isPlain &&
    voting.voices.length > 1 &&
    nodes.some(it => it.task_key === task.task_key) &&
    votes < voting.needed
  ) {
    const left = voting.needed - votes;
    return t(
      `With your vote it is ${votes} of ${voting.needed}. ${count(left, 'more is', 'more are')} needed.`,
      `你表决后为${votes}票，还差${left}票。`,
    );
  }
  return t(`Then: ${joined(places(nodes))}.`, `之后：${joined(places(nodes))}。`);
}

/** The line under the opinion. It tells of the reject while that button is pointed at. */
export function EffectLine({ work, of }: { work: Work; of: Decision }) {
  const said = useLoad(() => effectOf(work, of), [work.task!.key, work.task!.instance_version, of], { delayMs: 150 });
  const lead = of.decision === 'reject' ? t('You reject it. ', '如果拒绝，') : '';
  return (
    <p class="f effect-line" aria-live="polite">
      {said.data ? lead + said.data : said.problem && !said.problem.isOpen && explain(said.problem)}
    </p>
  );
}

export const CONFLICTS_MAX = 5;

/**
 * Decides about the form that the person has seen. Votes and comments of others change the version too, but they do
 * not stop the decision. The result is false if the person gives up at a signature or a warning.
 */
export async function decide(work: Work, { decision, opinion, variables }: Decision, seen = seenAs(work)) {
  const task_key = work.task!.key;
  let [expected_version, ack_token] = [seen(work), undefined as string | null | undefined];
  let signature: Schema['Signature'] | undefined;
  if (wants(work.signature_for, decision)) {
    const picture = await inDialog<Schema['StoredFile']>(done => <Signing done={done} />);
    if (!picture) return false;
    const form = await ask('/v1/tasks/{task_key}/form', {
      task_key,
      user: session.value.user,
      decision,
      variables,
    }).catch(() => null);
    signature = { kind: 'picture', reference: picture.reference, digest: picture.digest, form_sha256: form?.sha256 };
  }
  for (let conflicts = 0; ;) {
    try {
      await command('/v1/tasks/{task_key}/complete', {
        task_key,
        decision,
        opinion: opinion?.trim() || undefined,
        variables,
        signature,
        expected_version,
        ack_token,
        view: 'none',
        ...asMe(),
      });
      dropUnsent(`opinion ${task_key}`, `edits ${task_key}`);
      return true;
    } catch (error) {
      const problem = problemOf(error);
      if (problem.code === 'WEAK_BLOCKED') {
        if (!(await inDialog<true>(done => <Warning problem={problem} done={done} />))) return false;
        ack_token = problem.body.ack_token;
        continue;
      }
      if (problem.code !== 'VERSION_CONFLICT' || ++conflicts > CONFLICTS_MAX) throw problem;
      const now = await taskOf(task_key);
      // If the task is gone, the next refusal says who was quicker.
      expected_version = now && seen(now);
    }
  }
}

/** Opens a dialog and waits for its result. There is none if it is closed. */
function inDialog<T>(draw: (done: (result: T) => void) => preact.VNode) {
  return new Promise<T | undefined>(resolve =>
    openDialog(
      draw(result => (resolve(result), closeDialog())),
      () => resolve(undefined),
    ),
  );
}

function Warning({ problem, done }: { problem: Problem; done(result: true): void }) {
  const title = t('Please read this first', '请先阅读');
  return (
    <Dialog title={title}>
      <div class="asks">
        <h2>{title}</h2>
        <Note tone="ga" icon="alert">
          {problem.message}
        </Note>
        <div class="btns">
          <button class="btn" onClick={closeDialog}>
            {t('Cancel', '取消')}
          </button>
          <button class="btn go" onClick={() => done(true)}>
            {t('Continue anyway', '仍然继续')}
          </button>
        </div>
      </div>
    </Dialog>
  );
}

/** A signature is drawn, or typed by those who can't draw. */
function Signing({ done }: { done(picture: Schema['StoredFile']): void }) {
  const pad = useRef<HTMLCanvasElement>(null);
  const [hasInk, setInk] = useState(false);
  const [problem, setProblem] = useState<Problem>();
  const draw = (event: PointerEvent) => {
    if (!event.buttons) return;
    const pen = pad.current!.getContext('2d')!;
    const scale = pad.current!.width / pad.current!.clientWidth;
    if (event.type === 'pointerdown') pen.beginPath();
    Object.assign(pen, { lineWidth: 4, lineCap: 'round', lineJoin: 'round' });
    pen.lineTo(event.offsetX * scale, event.offsetY * scale);
    pen.stroke();
    setInk(true);
  };
  const write = (name: string) => {
    const pen = pad.current!.getContext('2d')!;
    pen.reset();
    pen.font = '72px cursive';
    pen.fillText(name, 40, 170, 780);
    setInk(Boolean(name.trim()));
  };
  const sign = () => pad.current!.toBlob(it => store(it!).then(done, error => setProblem(problemOf(error))));
  return (
    <Dialog title={t('Sign', '签名')}>
      <div class="asks">
        <h2>{t('Sign', '签名')}</h2>
        <canvas
          class="pad"
          ref={pad}
          width={860}
          height={300}
          role="img"
          aria-label={t('Your signature', '你的签名')}
          onPointerDown={draw}
          onPointerMove={draw}
        />
        <Labelled label={t('Draw above, or type your name', '在上方手写，或输入姓名')}>
          <input class="in" onInput={it => write(it.currentTarget.value)} />
        </Labelled>
        <Refusal problem={problem} />
        <div class="btns">
          <button class="btn bare" onClick={() => write('')}>
            {t('Clear', '清除')}
          </button>
          <button class="btn" onClick={closeDialog}>
            {t('Cancel', '取消')}
          </button>
          <button class="btn go" disabled={!hasInk} onClick={sign}>
            {t('Sign and decide', '签名并提交')}
          </button>
        </div>
      </div>
    </Dialog>
  );
}
