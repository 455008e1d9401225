// The pane beside a list. It has enough of an approval to decide it without opening it.

import { useRef, useState } from 'preact/hooks';
import { Problem, problemOf, type Variables } from '../api/client';
import { wasTooLate, whereItIs } from '../api/explain';
import { definitionOf, nameOf } from '../api/known';
import { useLoad } from '../api/live';
import { dropUnsent, unsent, useUnsent } from '../api/unsent';
import {
  isOwnAndOpen,
  openGiveBack,
  openRetract,
  openReturn,
  openWithdraw,
  ownDecision,
  remind,
} from '../approval/acts';
import { loadCase, type Case } from '../approval/case';
import { answersOf, decide, EffectLine, isOwnRequest, onlyOnce, wants } from '../approval/decide';
import { AboutPublication } from '../approval/publication';
import { useSeen } from '../approval/seen';
import { Now, PastList, pastOf } from '../approval/timeline';
import { changedSince } from '../approval/typing';
import { fieldsOf, isEmpty, textOf, valueOf, type Field } from '../form/fields';
import { toast, toastProblem } from '../kit/dialog';
import { useKeys } from '../kit/keys';
import { lateWords } from '../kit/owed';
import { Note, Refusal, Waiting } from '../kit/parts';
import { go } from '../route';
import { t, when } from '../words';
import { hold, markDecided } from './held';
import { pathOf, processOf, titleOf, type Item } from './items';
import { useSummary } from './summaries';
import { tableWords } from './table-words';

const FACTS_MAX = 6;
const DEEDS_MAX = 3;

const loadItem = (item: Item) => loadCase(item.instance_key, item.task?.key);

/** The row below the present one, read before the person comes to it. */
let ahead: { key: string; of: Case } | undefined;

export function Peek({ item, next }: { item: Item; next?: Item }) {
  const [early] = useState(ahead?.key === item.key ? ahead.of : undefined);
  const load = async () => {
    const of = await loadItem(item);
    if (next && ahead?.key !== next.key)
      loadItem(next).then(
        it => (ahead = { key: next.key, of: it }),
        () => {},
      );
    return of;
  };
  const loaded = useLoad(load, [], { live: item.instance_key });
  const of = loaded.data ?? (loaded.problem ? undefined : early);
  const open = (
    <a class="btn" href={pathOf(item)}>
      {t('Open', '打开')} <kbd aria-hidden="true">↵</kbd>
    </a>
  );
  return (
    <>
      <div class="body scroll" tabIndex={0} role="region" aria-label={titleOf(item)}>
        <div>
          <div class="q">
            {processOf(item)}
            {item.business_key && ` · ${item.business_key}`}
          </div>
          <h2>{titleOf(item)}</h2>
        </div>
        <Told item={item} />
        {of ? <Summary of={of} /> : <Waiting of={loaded} />}
      </div>
      {of &&
        (item.task && of.work?.task!.key === item.key ? (
          <Deciding of={of} item={item} open={open} />
        ) : (
          <Watching of={of} open={open} wasAsked={Boolean(item.task) && !of.standing.suspension} />
        ))}
    </>
  );
}

/** A reminder to the reader, and the last comment. */
function Told({ item }: { item: Item }) {
  const summary = useSummary(item.instance_key);
  const reminded = item.task?.reminded_at;
  return (
    <>
      {reminded && (
        <Note tone="ga" icon="clock">
          {t(`You were reminded ${when(reminded)}.`, `${when(reminded)}收到催办，请尽快处理。`)}
        </Note>
      )}
      {summary?.commented_by && (
        <Note>
          <div class="q">
            {nameOf(summary.commented_by)}{' '}
            {t(`commented ${when(summary.commented_at!)}`, `${when(summary.commented_at!)}留言`)}
          </div>
          {summary.comment}
        </Note>
      )}
    </>
  );
}

const wordsOf = (field: Field, value: unknown) =>
  field.type === 'table' && Array.isArray(value) ? tableWords(field, value as Variables[]) : textOf(field, value);

function Summary({ of }: { of: Case }) {
  const { variables } = of;
  const late = lateWords(of.standing.changed_after_approval);
  const fields = fieldsOf(definitionOf(of.standing)?.form ?? [], variables).filter(
    it => it.name in late || (!isEmpty(valueOf(variables, it.name)) && variables[it.name] !== of.title),
  );
  const changed = changedSince(useState(variables)[0], variables);
  const weightOf = (it: Field) => (it.name in changed || it.name in late ? 2 : Number(it.type === 'money'));
  const moneyFirst = fields.toSorted((a, b) => weightOf(b) - weightOf(a));
  return (
    <>
      <AboutPublication variables={variables} />
      <dl class="facts">
        {moneyFirst.slice(0, FACTS_MAX).map(it => (
          <>
            <dt class="cut" title={it.label}>
              {it.label}
            </dt>
            <dd class={it.type === 'money' ? 'strong' : ''}>
              {wordsOf(it, valueOf(variables, it.name))}{' '}
              {it.name in changed && <span class="tag ga">{t('changed', '已被修改')}</span>}
              {it.name in late && <p class="ga">{late[it.name]}</p>}
            </dd>
          </>
        ))}
      </dl>
      <div>
        <Now of={of} />
        <PastList
          of={of}
          deeds={pastOf(of)
            .filter(it => !it.isUndone)
            .slice(-DEEDS_MAX)}
        />
      </div>
    </>
  );
}

function Deciding({ of, item, open }: { of: Case; item: Item; open: preact.VNode }) {
  const work = of.work!;
  const seen = useSeen(work);
  const can = (action: string) => work.actions.includes(action);
  const [opinion, setOpinion] = useUnsent(`opinion ${item.key}`, work.draft?.opinion ?? '');
  const yes = answersOf(work);
  // A reason to reject must not be sent as an approval when the person comes back to it.
  const [rejects, keepRejects] = useUnsent(`rejects ${item.key}`, false);
  const setRejects = (is: boolean) => keepRejects(() => is);
  const [pointsAtReject, pointAtReject] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Problem>();
  const field = useRef<HTMLTextAreaElement>(null);
  const hasDraft = Object.keys(unsent<object>(`edits ${item.key}`) ?? work.draft?.variables ?? {}).length > 0;
  const needsForm =
    isOwnRequest(work) ||
    hasDraft ||
    work.fields.some(it => it.access === 'required' && isEmpty(valueOf(work.variables, it.name)));
  const leave = () => markDecided([item.key]);
  const before = { opinion, onDone: () => (dropUnsent(`opinion ${item.key}`), leave()) };
  const send = async (decision: string, isByKey = false) => {
    if (isBusy || !(decision === 'reject' ? yes.mayReject : can('approve'))) return;
    if (decision !== 'reject' && needsForm) return go(pathOf(item));
    if (wants(work.opinion_for, decision) && !opinion.trim())
      return (
        setProblem(new Problem({ code: 'OPINION_REQUIRED' })),
        setRejects(decision === 'reject'),
        field.current!.focus()
      );
    const words = `${decision === 'reject' ? t('Rejected', '已拒绝') : yes.done}${t(': ', '，')}${titleOf(item)}`;
    setRejects(decision === 'reject');
    if (isByKey && !wants(work.signature_for, decision))
      return hold(item.key, words, () => decide(work, { decision, opinion }, seen));
    setBusy(true);
    try {
      if (await decide(work, { decision, opinion }, seen)) (toast({ words }), leave());
    } catch (error) {
      if (wasTooLate(problemOf(error))) toastProblem(error);
      else setProblem(problemOf(error));
    }
    setBusy(false);
  };
  useKeys([
    ['a', t('approve', '同意'), () => send(yes.decision, true)],
    ['r', t('reject', '拒绝'), () => yes.mayReject && (setRejects(true), field.current!.focus())],
    ['mod+Enter', t('send the opinion', '提交意见'), () => send(rejects ? 'reject' : yes.decision, true)],
    ['t', t('return', '退回'), () => can('return') && (hasDraft ? go(pathOf(item)) : openReturn(of, before))],
  ]);
  const label = rejects
    ? t('Why are you rejecting it?', '为什么拒绝？')
    : wants(work.opinion_for, 'reject')
      ? t('Opinion (required to reject)', '填写意见（拒绝时必填）')
      : t('Opinion', '填写意见');
  return (
    <div class="decide">
      <Refusal problem={problem} />
      <textarea
        class="in"
        rows={2}
        ref={field}
        aria-label={label}
        placeholder={label}
        value={opinion}
        onInput={({ currentTarget: { value } }) => (setOpinion(() => value), setProblem(undefined))}
        onKeyDown={it => it.key === 'Escape' && setRejects(false)}
      />
      {can('approve') && <EffectLine work={work} of={{ decision: rejects || pointsAtReject ? 'reject' : 'approve' }} />}
      <div class="btns" {...onlyOnce}>
        {' '}
        {can('resolve') && (
          <button class="btn go grow" onClick={() => (hasDraft ? go(pathOf(item)) : openGiveBack(of, before))}>
            {t('Give back …', '交回…')}
          </button>
        )}
        {can('approve') && (
          <button class={`btn grow ${rejects ? '' : 'go'}`} disabled={isBusy} onClick={() => send(yes.decision)}>
            {needsForm ? t('Fill in', '去填写') : yes.label} <kbd aria-hidden="true">A</kbd>
          </button>
        )}
        {yes.mayReject && (
          <button
            class={`btn ${rejects ? 'destroys' : 'no'}`}
            disabled={isBusy}
            onClick={() => send('reject')}
            onMouseEnter={() => pointAtReject(true)}
            onMouseLeave={() => pointAtReject(false)}
          >
            {t('Reject', '拒绝')} {!rejects && <kbd aria-hidden="true">R</kbd>}
          </button>
        )}
        {open}
      </div>
    </div>
  );
}

function Watching({ of, open, wasAsked }: { of: Case; open: preact.VNode; wasAsked: boolean }) {
  const decision = ownDecision(of);
  useKeys([['e', t('remind', '催办'), () => isOwnAndOpen(of) && remind(of)]]);
  return (
    <div class="decide">
      <p class="q" role="status">
        {wasAsked && t('This no longer needs your decision. ', '这一项已不需要你处理。')}
        {whereItIs(of.standing)}
      </p>
      <div class="btns">
        {isOwnAndOpen(of) && !decision ? (
          <>
            <button class="btn go grow" onClick={() => remind(of)}>
              {t('Remind', '催办')} <kbd aria-hidden="true">E</kbd>
            </button>
            {of.allows.withdraw && (
              <button class="btn no" onClick={() => openWithdraw(of)}>
                {t('Withdraw …', '撤回…')}
              </button>
            )}
          </>
        ) : (
          decision && (
            <button class="btn" onClick={() => openRetract(of, decision)}>
              {t('Take back …', '收回…')}
            </button>
          )
        )}
        {open}
      </div>
    </div>
  );
}
