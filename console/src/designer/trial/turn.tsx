// Being one person of a trial, with their form and buttons, or choosing what a system answers.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Schema, Variables } from '../../api/client';
import { groupName } from '../../api/groups';
import { nameOf, person } from '../../api/known';
import { wants } from '../../approval/decide';
import { fieldsOfWork, isEmpty, problemsOf, textOf, typedOf, type Field } from '../../form/fields';
import { Form } from '../../form/form';
import { Icon, type IconName } from '../../kit/icons';
import { useKeys, type Key } from '../../kit/keys';
import { Face, Labelled, Menu, type Choice } from '../../kit/parts';
import { count, joined, t } from '../../words';
import { checked, others as otherFiles, process } from '../draft';
import { cardOf } from '../file/cards';
import { quoted, stepName } from '../findings/finding';
import { namesIn } from '../form/fields';
import { step } from './reasons';
import { openVariables, useFolded } from './suppose';
import type { Move, Turn, Wait, Work } from './trial';

const FACTS_MAX = 4;
const OTHERS_MAX = 16;
const WAIT_ICONS: Record<string, IconName> = { timer: 'clock', event: 'inbox', call: 'flow' };

interface Props {
  turn: Turn;
  /** The last move of this turn that the engine has refused, and why. */
  refused?: { move: Move; error: Schema['ErrorDetail'] };
  play(move: Move): void;
}

function whoIs({ person: id, work }: Turn) {
  if (id) return nameOf(id);
  if (!work) return t('The result', '结果');
  return work.groups.length
    ? t(`a member of ${joined(work.groups.map(groupName))}`, `${joined(work.groups.map(groupName))}的成员`)
    : t('Anybody', '任何人');
}

export function TurnHead({ turn, turns, onChange }: { turn: Turn; turns: Turn[]; onChange(id: string): void }) {
  const name = (it: Turn) => stepName(process.value, it.node);
  const away = turn.work?.stands_in_for;
  const isAwaited = turn.wait?.kind === 'timer' || turn.wait?.kind === 'event';
  const about = turn.wait
    ? [
        isAwaited
          ? t('A trial does not really wait.', '试运行不会真的等待。')
          : t('A trial calls no system, so you choose the result.', '试运行不会调用系统，结果由你指定。'),
      ]
    : [turn.person && person(turn.person)?.title, name(turn), away && t(`for ${nameOf(away)}`, `代${nameOf(away)}`)];
  // Each step is offered before one of them fills the list with its people.
  const nodes = [...new Set(turns.map(it => it.node))];
  const others = nodes.flatMap(node =>
    turns.filter(it => it !== turn && it.node === node).slice(0, Math.ceil(OTHERS_MAX / nodes.length)),
  );
  return (
    <div class="turn-head">
      <Face id={turn.person} icon={turn.wait && (WAIT_ICONS[turn.wait.kind!] ?? 'job')} />
      <div class="grow" aria-live="polite">
        <h2>
          {isAwaited
            ? t(`Waiting at ${step(turn.node)}`, `正在${step(turn.node)}等待`)
            : turn.wait
              ? t(`The result of ${step(turn.node)}`, `${step(turn.node)}的结果`)
              : t(`You are acting as ${whoIs(turn)}`, `你现在是${whoIs(turn)}`)}
        </h2>
        <p class="f">{about.filter(Boolean).join(t(', ', '，'))}</p>
      </div>
      <Menu class="btn sm" choices={others.map((it): Choice => [`${whoIs(it)} · ${name(it)}`, () => onChange(it.id)])}>
        {t('Switch person', '换人')}
        <Icon name="down" />
      </Menu>
    </div>
  );
}

const fieldsIn = (work: Work) =>
  fieldsOfWork(checked.value!.form, work, cardOf(process.value, work.node)?.kind === 'start');

/** The form as the people of a step see it. What matters most for the trial comes first, and the rest is folded. */
function WorkForm({
  work,
  typed,
  onChange,
  problems,
}: {
  work: Work;
  typed: Variables;
  onChange(name: string, value: unknown): void;
  problems: Record<string, string>;
}) {
  // The engine has not seen what is typed, so a field whose condition reads that may appear.
  const appears = (it: Field) =>
    !work.absent.includes(it.name) || it.name in problems || namesIn(it.show ?? '').some(name => name in typed);
  const all = fieldsIn(work).filter(appears);
  const isWritten = (it: Field) => !it.isLocked && it.type && !it.calculate;
  const decides = (it: Field) => checked.value!.deciding_fields.includes(it.name);
  const read = all.filter(it => !isWritten(it) && !isEmpty(work.variables[it.name]));
  const facts = read
    .filter(it => it.type !== 'table')
    .sort((a, b) => +decides(b) - +decides(a))
    .slice(0, FACTS_MAX);
  const isAsked = (it: Field) =>
    work.fields.some(one => one.access === 'required' && one.name.split('.')[0] === it.name);
  const isFirst = (it: Field) => isWritten(it) && (isAsked(it) || decides(it) || it.name in problems);
  const [unfolded, unfold] = useFolded(
    all.filter(it => !facts.includes(it) && !isFirst(it) && (isWritten(it) || read.includes(it))),
  );
  const values = { ...work.variables, ...typed };
  const plain = (fields: Field[]) => fields.map(it => ({ ...it, section: null }));
  const written = [...all.filter(isFirst), ...unfolded.filter(isWritten)];
  return (
    <>
      <dl class="facts">
        {[...facts, ...unfolded.filter(it => !isWritten(it))].map(it => (
          <>
            <dt>{it.label}</dt>
            <dd class={it.type === 'money' ? 'strong' : ''}>{textOf(it, values[it.name])}</dd>
          </>
        ))}
      </dl>
      {written.length > 0 && <Form fields={plain(written)} values={values} onChange={onChange} problems={problems} />}
      {unfold(t('The whole form', '完整表单'))}
    </>
  );
}

function voteWords({ voting }: Work, me?: string) {
  if (!voting || voting.voices.length < 2 || voting.mode === 'any') return null;
  const votes = voting.approved + (voting.voices.find(it => it.person === me)?.weight ?? 1);
  const left = voting.needed - votes;
  return left > 0
    ? t(`Your approval makes ${count(votes, 'vote')}; ${left} more needed.`, `同意后为${votes}票，还差${left}票。`)
    : t(`Your approval makes ${count(votes, 'vote')}, which is enough.`, `同意后为${votes}票，达到通过票数。`);
}

export function PersonTurn({ turn, refused, play }: Props) {
  const [work, { node, person: user }] = [turn.work!, turn];
  const [typed, setTyped] = useState<Variables>(refused?.move.variables ?? {});
  const [opinion, setOpinion] = useState(refused?.move.opinion ?? '');
  const frame = useRef<HTMLFormElement>(null);
  const wantsWords = ['OPINION_REQUIRED', 'REASON_REQUIRED'].includes(refused?.error.code ?? '');
  useLayoutEffect(() => frame.current!.querySelector<HTMLElement>('[aria-invalid=true]')?.focus(), [refused?.move]);
  const act = (move: Move) => {
    const is_signed = move.kind !== 'return' && wants(work.signature_for, move.decision ?? move.kind!);
    const variables = typedOf(fieldsIn(work), typed);
    play({ node, user, variables, opinion: opinion.trim() || undefined, is_signed: is_signed || undefined, ...move });
  };
  // Enter in a field tries the refused move again.
  const again = (event: Event) => {
    event.preventDefault();
    act({ kind: refused?.move.kind ?? 'approve', to: refused?.move.to, decision: refused?.move.decision });
  };
  return (
    <>
      <form ref={frame} class="turn-form" onSubmit={again}>
        <WorkForm
          work={work}
          typed={typed}
          problems={problemsOf(refused?.error)}
          onChange={(name, value) => setTyped({ ...typed, [name]: value })}
        />
        {(wantsWords || opinion || wants(work.opinion_for, 'approve')) && (
          <Labelled label={refused?.move.kind === 'return' ? t('Reason', '原因') : t('Comment', '审批意见')} isRequired>
            <input
              class="in"
              aria-invalid={wantsWords && !opinion}
              value={opinion}
              onInput={it => setOpinion(it.currentTarget.value)}
            />
          </Labelled>
        )}
        <button hidden />
      </form>
      <Buttons work={work} act={act} />
      <p class="f">{voteWords(work, user)}</p>
    </>
  );
}

function Buttons({ work, act }: { work: Work; act(move: Move): void }) {
  const frame = useRef<HTMLDivElement>(null);
  const isRequest = cardOf(process.value, work.node)?.kind === 'start';
  const mayReject = !isRequest && work.actions.includes('reject');
  const targets = work.actions.includes('return') ? work.return_targets : [];
  const back = targets.map((it): Choice => [
    stepName(process.value, it.node),
    () => act({ kind: 'return', to: it.node }),
  ]);
  const press = (name: string) => () => frame.current!.querySelector<HTMLElement>(`.${name}`)?.click();
  const keys: Key[] = [
    ['a', t('approve', '同意'), press('go')],
    ['r', t('reject', '拒绝'), press('no')],
    ['t', t('return', '退回'), press('back')],
  ];
  useKeys(keys);
  const approve = isRequest
    ? t('Resubmit', '重新提交')
    : wants(work.signature_for, 'approve')
      ? t('Sign', '签名同意')
      : t('Approve', '同意');
  const cap = (key: string) => (
    <kbd class="wide" aria-hidden="true">
      {key}
    </kbd>
  );
  const returnWords = (
    <>
      {t('Return', '退回')} {cap('T')}
    </>
  );
  return (
    <div class="turn-acts" ref={frame}>
      <button class="btn go" onClick={() => act({ kind: 'approve' })}>
        {approve} {cap('A')}
      </button>
      {mayReject && (
        <button class="btn no" onClick={() => act({ kind: 'reject' })}>
          {t('Reject', '拒绝')} {cap('R')}
        </button>
      )}
      {back.length === 1 ? (
        <button class="btn back" title={back[0][0]} onClick={back[0][1]}>
          {returnWords}
        </button>
      ) : (
        <Menu class="btn back" choices={back}>
          {returnWords}
        </Menu>
      )}
      {work.other_words.map(decision => (
        <button class="btn" onClick={() => act({ kind: 'approve', decision })}>
          {decision}
        </button>
      ))}
    </div>
  );
}

function doneWords({ kind, node }: Wait) {
  if (kind === 'timer') return t('The time is up', '时间到了');
  if (process.value.cards.get(node)?.kind === 'receive') return t('The message arrives', '收到消息');
  return kind === 'event' ? t('It happens', '事件发生') : t('It is done', '已完成');
}

/** The name of the end of a called process, if its file is part of the draft. */
function outcomeName(code: string) {
  for (const { xml } of otherFiles.value) {
    const ends = new DOMParser().parseFromString(xml, 'text/xml').getElementsByTagNameNS('*', 'endEvent');
    const end = [...ends].find(it => (it.getAttributeNS('https://quorate.dev/bpmn', 'outcome') ?? it.id) === code);
    if (end?.getAttribute('name')) return end.getAttribute('name')!;
  }
  return code === 'rejected' ? t('Rejected', '已拒绝') : quoted(code);
}

export function ResultTurn({ turn, refused, play }: Props) {
  const wait = turn.wait!;
  const [typed, setTyped] = useState<Variables>(refused?.move.variables ?? {});
  const fields = wait.kind === 'timer' ? [] : openVariables();
  const act = (decision?: string) => play({ kind: 'result', node: wait.node, decision, variables: typed });
  useKeys([['a', t('choose the first result', '选择第一个结果'), () => act(wait.outcomes[0])]]);
  return (
    <>
      {fields.length > 0 && (
        <Form
          fields={fields}
          values={typed}
          problems={problemsOf(refused?.error)}
          onChange={(name, value) => setTyped({ ...typed, [name]: value })}
        />
      )}
      <div class="turn-acts">
        {(wait.outcomes.length ? wait.outcomes : [undefined]).map((code, at) => (
          <button class={`btn ${at ? '' : 'go'}`} onClick={() => act(code)}>
            {code ? outcomeName(code) : doneWords(wait)}
          </button>
        ))}
      </div>
    </>
  );
}
