// One approval: its form, its time line, and what the person can do with it.

import { useEffect, useRef, useState } from 'preact/hooks';
import { command, Problem, problemOf } from '../api/client';
import { outcomeWords, wasTooLate, whereItIs } from '../api/explain';
import { definitionOf, departmentName, nameOf, person, type Definition } from '../api/known';
import { useLoad } from '../api/live';
import { asMe, may, session } from '../api/session';
import { fieldsAt, fieldsOf, fieldsOfWork, problemsOf, type Field } from '../form/fields';
import { uploads } from '../form/files';
import { showFirstProblem } from '../form/form';
import { WorkForm } from '../form/work';
import { toast, toastProblem } from '../kit/dialog';
import { Icon } from '../kit/icons';
import { MOD, useKeys, type Key } from '../kit/keys';
import { lateWords } from '../kit/owed';
import { IconButton, Menu, Note, Refusal, Tabs, Waiting } from '../kit/parts';
import { go, parameter, setParameters, useTitle } from '../route';
import { Waivers } from '../rules/standing';
import { t, when } from '../words';
import { cameFrom, pathOf } from '../inbox/items';
import {
  isOwnAndOpen,
  openGiveBack,
  openRetract,
  openReturn,
  openRevoke,
  openWithdraw,
  ownDecision,
  passingChoices,
  remind,
} from './acts';
import { deedsOf, isAskedAgain, lastDecision, loadCase, type Case } from './case';
import { answersOf, decide, EffectLine, isOwnRequest, onlyOnce, wants } from './decide';
import { AboutPublication } from './publication';
import { downloadRecord } from './record';
import { useSeen } from './seen';
import { Comments, commentsOf } from './comments';
import { RecordOfActs, Sheet, Way } from './tabs';
import { actorOf, didWords, Timeline } from './timeline';
import { useTyping, type Typing } from './typing';

export function Approval({ id }: { id: string }) {
  const task = parameter('task');
  const loaded = useLoad(() => loadCase(id, task), [id, task], { live: id });
  const of = loaded.data;
  const definition = of && definitionOf(of.standing);
  useTitle(of?.title ?? definition?.name ?? t('Approval', '审批'));
  const isCopy = parameter('copy');
  useEffect(
    () =>
      void (
        isCopy &&
        command('/v1/instances/{instance_key}/copies/read', { instance_key: id, ...asMe() }).catch(toastProblem)
      ),
    [id, isCopy],
  );
  if (!of || !definition)
    return (
      <>
        <header class="top">
          <Back />
        </header>
        <Waiting of={loaded} />
      </>
    );
  return <Opened key={`${id} ${of.work?.task!.key}`} of={of} definition={definition} />;
}

const Back = () => (
  <a class="btn bare ic" href={cameFrom.path} aria-label={t('Back to the list', '返回列表')}>
    <Icon name="left" />
  </a>
);

/** The place of this approval in the list from which the person came. */
function placeOf({ standing }: Case) {
  const { items } = cameFrom;
  const at = items.findIndex(
    it => it.instance_key === standing.instance_key && (!parameter('task') || it.key === parameter('task')),
  );
  return { at, of: items.length, before: items[at - 1], after: at < 0 ? undefined : items[at + 1] };
}

interface Props {
  of: Case;
  definition: Definition;
}

function Head({ of, definition }: Props) {
  const { standing } = of;
  const place = placeOf(of);
  const [before, after] = [place.before, place.after].map(it => () => it && go(pathOf(it), true));
  useKeys([
    ['[', t('previous', '上一项'), before],
    [']', t('next', '下一项'), after],
    ['Escape', t('back to the list', '返回列表'), () => go(cameFrom.path)],
  ]);
  const [state, tone] = standing.suspension
    ? [t('Suspended', '已挂起'), 'ga']
    : of.work
      ? [t('Waiting for you', '等你处理'), 'az']
      : standing.incidents.length
        ? [t('Stopped', '异常'), 'ci']
        : outcomeWords(standing.outcome);
  const mayStartAgain = standing.initiator === session.value.user && standing.outcome;
  return (
    <header class="top">
      <Back />
      <span class="q numbered">
        <span class="cut">{definition.name}</span>{' '}
        {standing.business_key && <span class="f cut">· {standing.business_key}</span>}
      </span>
      <span class={`tag ${tone}`}>{state}</span>
      <span class="grow" />
      {place.at >= 0 && (
        <>
          <span class="f wide">{t(`${place.at + 1} of ${place.of}`, `第${place.at + 1}项，共${place.of}项`)}</span>
          <IconButton
            class="wide"
            icon="up"
            label={t('Previous', '上一项')}
            disabled={!place.before}
            onClick={before}
          />
          <IconButton class="wide" icon="down" label={t('Next', '下一项')} disabled={!place.after} onClick={after} />
        </>
      )}
      <Menu
        class="btn bare ic"
        label={t('More', '更多')}
        choices={[
          [t('Print, or save as PDF', '打印或存为PDF'), () => print()],
          Boolean(standing.outcome) && [t('Download the signed record', '下载签名记录'), () => downloadRecord(of)],
          ...(of.work ? [] : passingChoices(of)),
          Boolean(of.work) && of.allows.withdraw && [t('Withdraw …', '撤回…'), () => openWithdraw(of)],
          of.allows.revoke && [t('Revoke …', '撤销…'), () => openRevoke(of)],
          Boolean(mayStartAgain) && [
            t('Submit a copy as a new request', '再次发起'),
            () => go(`/start/${encodeURIComponent(standing.definition_key)}?from=${standing.instance_key}`),
          ],
          may('see', standing.definition_key) && [
            t('Open as an operator', '在运行视图中打开'),
            () => go(`/operate/instances/${standing.instance_key}`),
          ],
        ]}
      >
        <Icon name="more" />
      </Menu>
    </header>
  );
}

function Opened({ of, definition }: Props) {
  const typing = useTyping(of, ofNode =>
    of.work
      ? fieldsOfWork(definition.form, of.work, isOwnRequest(of.work), ofNode)
      : fieldsAt(fieldsOf(definition.form, of.variables), () => 'read'),
  );
  const { fields } = typing;
  const [problem, setProblem] = useState<Problem>();
  const tab = parameter('tab') || 'form';
  const setTab = (id: string) => setParameters({ tab: id === 'form' ? '' : id });
  const tabs = [
    { id: 'form', label: t('Form', '表单') },
    { id: 'progress', label: t('Progress', '进度'), class: 'folded' },
    { id: 'diagram', label: t('Diagram', '流程图') },
    { id: 'comments', label: t('Comments', '讨论'), badge: commentsOf(of).length },
    { id: 'record', label: t('Record', '操作记录') },
  ];
  useKeys(tabs.filter(it => it.id !== 'progress').map((it, at): Key => [`${at + 1}`, it.label, () => setTab(it.id)]));
  const refuse = (refusal: Problem) => {
    setProblem(refusal);
    if (Object.keys(problemsOf(refusal.body)).length) (setTab('form'), showFirstProblem());
  };
  const side = useRef<HTMLElement>(null);
  useEffect(() => side.current!.querySelector('.now')?.scrollIntoView({ block: 'center' }), []);
  const timeline = <Timeline of={of} way={typing.preview?.way ?? undefined} />;
  return (
    <div class="approval">
      <Head of={of} definition={definition} />
      <div class="cols">
        <section class="doc">
          <Tabs tabs={tabs} at={tab} onChange={setTab} />
          {tab === 'form' && (
            <Document
              of={of}
              definition={definition}
              fields={fields}
              typing={typing}
              problem={problem}
              onEdit={() => setProblem(undefined)}
            />
          )}
          {tab === 'progress' && (
            <div class="page scroll" tabIndex={0}>
              {timeline}
            </div>
          )}
          {tab === 'diagram' && <Way of={of} definition={definition} />}
          {tab === 'comments' && <Comments of={of} />}
          {tab === 'record' && <RecordOfActs of={of} definition={definition} />}
        </section>
        <aside ref={side} class="scroll" tabIndex={0} aria-label={t('Progress', '进度')}>
          {timeline}
        </aside>
      </div>
      {of.work && !of.standing.suspension ? (
        <Deciding of={of} typing={typing} problem={problem} refuse={refuse} />
      ) : (
        <Watching of={of} />
      )}
      <Sheet of={of} definition={definition} />
    </div>
  );
}

function Document({
  of,
  definition,
  fields,
  typing,
  problem,
  onEdit,
}: Props & { fields: Field[]; typing: Typing; problem?: Problem; onEdit(): void }) {
  const { standing, work } = of;
  const department = standing.initiator && person(standing.initiator)?.department;
  const back = work && deedsOf(of).findLast(it => it.fact.kind === 'task.returned' || isAskedAgain(it.fact))?.fact;
  const again = back && isAskedAgain(back) && (back.to ?? back.node) === work.task!.node && back;
  const returned = work?.task!.origin === 'return' && back?.operator && back;
  return (
    <div class="page scroll" tabIndex={0} role="region" aria-label={t('Form', '表单')}>
      <h1 class="lead">{of.title ?? definition.name}</h1>
      <p class="q started">
        {standing.initiator &&
          `${nameOf(standing.initiator)}${department ? t(', ', '，') + departmentName(department) : ''} · `}
        {t(`started ${when(standing.started_at)}`, `${when(standing.started_at)}发起`)}
      </p>
      <AboutPublication variables={of.variables} />
      <Waivers standing={standing} />
      {again && (
        <Note tone="ga" icon="again">
          {actorOf(again)} {didWords(again, definition)}
        </Note>
      )}
      {returned && (
        <Note tone="ga" icon="back">
          {t(`${nameOf(returned.operator!)} has returned it. `, `${nameOf(returned.operator!)}已退回。`)}
          {returned.message}
        </Note>
      )}
      <WorkForm
        fields={fields}
        held={of.variables}
        values={typing.values}
        calculated={typing.preview?.variables}
        absent={typing.preview?.absent ?? work?.absent}
        changed={typing.changed}
        marks={lateWords(standing.changed_after_approval)}
        instance={standing.instance_key}
        title={of.title}
        isRequest={Boolean(work && isOwnRequest(work))}
        isInOrder={typing.hasNodeForm}
        problems={problemsOf(problem?.body)}
        onChange={(name, value) => (typing.set(name, value), onEdit())}
      />
    </div>
  );
}

function Deciding({
  of,
  typing,
  problem,
  refuse,
}: {
  of: Case;
  typing: Typing;
  problem?: Problem;
  refuse(problem: Problem): void;
}) {
  const work = of.work!;
  const seen = useSeen(work, typing.editCount);
  const can = (action: string) => work.actions.includes(action);
  const [isBusy, setBusy] = useState(false);
  const [pointsAtReject, pointAtReject] = useState(false);
  const opinionField = useRef<HTMLTextAreaElement>(null);
  const place = placeOf(of);
  const leave = () => {
    typing.end();
    cameFrom.items = cameFrom.items.filter(it => it.key !== work.task!.key);
    go(place.after?.task ? pathOf(place.after) : cameFrom.path, true);
  };
  const yes = answersOf(work);
  const before = { opinion: typing.opinion, variables: typing.typed, onDone: leave };
  const words = yes.mayReject ? work.other_words : [];
  const send = async (decision: string) => {
    if (isBusy || uploads.value || !(decision === 'reject' ? yes.mayReject : can('approve'))) return;
    if (wants(work.opinion_for, decision) && !typing.opinion.trim())
      return (refuse(new Problem({ code: 'OPINION_REQUIRED' })), opinionField.current!.focus());
    setBusy(true);
    try {
      if (await decide(work, { decision, opinion: typing.opinion, variables: typing.typed }, seen)) {
        toast({
          words: `${decision === 'reject' ? t('Rejected', '已拒绝') : decision === yes.decision ? yes.done : decision}${t(': ', '，')}${of.title ?? work.task!.name}`,
        });
        leave();
      }
    } catch (error) {
      // The page is about to show what has happened instead, without this bar.
      if (wasTooLate(problemOf(error))) toastProblem(error);
      else refuse(problemOf(error));
    }
    setBusy(false);
  };
  const back = () => can('return') && openReturn(of, before);
  useKeys([
    ['mod+Enter', yes.label, () => send(yes.decision)],
    ['mod+shift+Enter', t('Reject', '拒绝'), () => send('reject')],
    ['t', t('Return', '退回'), back],
  ]);
  const points = {
    onMouseEnter: () => pointAtReject(true),
    onFocus: () => pointAtReject(true),
    onMouseLeave: () => pointAtReject(false),
    onBlur: () => pointAtReject(false),
  };
  const label = wants(work.opinion_for, 'approve')
    ? t('Opinion (required)', '填写意见（必填）')
    : wants(work.opinion_for, 'reject') && yes.mayReject
      ? t('Opinion (required to reject)', '填写意见（拒绝时必填）')
      : t('Opinion', '填写意见');
  return (
    <footer class="act">
      {problem && (
        <div class="all">
          <Refusal problem={problem} />
        </div>
      )}
      <textarea
        class="in"
        rows={1}
        ref={opinionField}
        aria-label={label}
        placeholder={label}
        value={typing.opinion}
        onInput={it => typing.setOpinion(it.currentTarget.value)}
      />
      <div class="btns" {...onlyOnce}>
        {' '}
        {can('approve') && (
          <button class="btn go" disabled={isBusy || uploads.value > 0} onClick={() => send(yes.decision)}>
            {yes.label}{' '}
            <kbd class="wide" aria-hidden="true">
              {MOD}↵
            </kbd>
          </button>
        )}
        {can('resolve') && (
          <button class="btn go" onClick={() => openGiveBack(of, before)}>
            {t('Give back …', '交回…')}
          </button>
        )}
        {words.length > 0 && (
          <Menu choices={words.map(it => [it, () => send(it)])}>
            {t('Decide otherwise', '其他决定')}
            <Icon name="down" />
          </Menu>
        )}
        {yes.mayReject && (
          <button class="btn no" disabled={isBusy} onClick={() => send('reject')} {...points}>
            {t('Reject', '拒绝')}
          </button>
        )}
        {can('return') && (
          <button class="btn wide" onClick={back}>
            {t('Return …', '退回…')}
          </button>
        )}
        <Menu class="btn wide" choices={passingChoices(of, before)}>
          {t('Pass on', '转交')}
          <Icon name="down" />
        </Menu>
        <Menu
          class="btn ic narrow"
          label={t('More actions', '其他操作')}
          choices={[can('return') && [t('Return …', '退回…'), back], ...passingChoices(of, before)]}
        >
          <Icon name="more" />
        </Menu>
      </div>
      <div class="all says">
        {can('approve') && (
          <EffectLine
            work={work}
            of={{ decision: pointsAtReject ? 'reject' : yes.decision, variables: typing.typed }}
          />
        )}
        {typing.isSaved && <span class="f nw">{t('Draft saved', '已保存草稿')}</span>}
      </div>
    </footer>
  );
}

/** The bar of somebody who has no work in the approval now. */
function Watching({ of }: { of: Case }) {
  const decision = ownDecision(of);
  const wasAsked = parameter('task') && !of.standing.suspension && !lastDecision(of.standing);
  if (!isOwnAndOpen(of) && !decision && !wasAsked) return null;
  return (
    <footer class="act">
      <p class="q">
        {wasAsked && t('This no longer needs your decision. ', '这一项已不需要你处理。')}
        {whereItIs(of.standing)}
      </p>
      <div class="btns">
        {decision && (
          <button class="btn" onClick={() => openRetract(of, decision)}>
            {t('Take back …', '收回…')}
          </button>
        )}
        {isOwnAndOpen(of) && (
          <button class="btn" onClick={() => remind(of)}>
            {t('Remind', '催办')}
          </button>
        )}
        {of.allows.withdraw && (
          <button class="btn no" onClick={() => openWithdraw(of)}>
            {t('Withdraw …', '撤回…')}
          </button>
        )}
      </div>
    </footer>
  );
}
