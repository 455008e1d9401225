// The dialog before an act on many items. Its right half sums up their dry run.

import { useId, useState } from 'preact/hooks';
import { get, problemOf, type Problem, type Variables } from '../api/client';
import { parseExact } from '../api/exact';
import { useLoad } from '../api/live';
import { causeOf, warningWords } from '../api/troubles';
import { refusal } from '../kit/asking';
import { closeDialog, Dialog } from '../kit/dialog';
import { Icon } from '../kit/icons';
import { Labelled, Refusal } from '../kit/parts';
import { capital, joined, number, t } from '../words';
import { dryRun, Run, type Act, type Inputs, type Result } from './acts';
import { nodeName, type Item } from './kinds';
import type { Kind } from './query';
import { Meter } from './results';
import type { Selection } from './selection';

interface Props {
  kind: Kind;
  act: Act;
  selection: Selection;
  onRun(run: Run): void;
}

export function Confirm({ kind, act, selection, onRun }: Props) {
  const [reason, setReason] = useState('');
  const [variables, setVariables] = useState<Variables>();
  const [more, setMore] = useState<Inputs>();
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Problem>();
  const [round, setRound] = useState(0);
  const tryOut = async () => ({
    ...(await dryRun(act, selection, { ...more, variables, reason: act.reason && '…' })),
    variables,
    more,
  });
  const dry = useLoad(() => (act.asks && !more ? null : tryOut()), [variables, more, round], { delayMs: 300 });
  const tried = dry.data;
  const isPossible = tried && (tried.count > tried.results.length || tried.results.some(it => it.state === 'done'));
  const isReady =
    isPossible && !isBusy && JSON.stringify([tried.variables, tried.more]) === JSON.stringify([variables, more]);
  const submit = async (event: Event) => {
    event.preventDefault();
    if (!isReady) return;
    setBusy(true);
    const run = new Run(kind, act, selection);
    const start = async () => {
      // A filter may find more by now than the dialog says.
      if (selection.filter && (await tryOut()).count > tried.count) {
        setRound(round + 1);
        throw refusal(
          t('More items match now. Check the new number first.', '现在符合条件的更多了，请先确认新的数量。'),
        );
      }
      await run.start({ ...more, variables, reason: reason.trim() || undefined });
    };
    await start().then(
      () => (closeDialog(), onRun(run)),
      error => setProblem(problemOf(error)),
    );
    setBusy(false);
  };
  const count = number(tried?.count ?? selection.count);
  return (
    <Dialog title={act.label} class="halves bulk">
      <form onSubmit={submit}>
        <div class="asks">
          <h2>{t(`${act.label}: ${count} in all`, `${act.label}：共${count}项`)}</h2>
          <p class="q">{act.says}</p>
          {act.asks?.({ value: more, onChange: setMore })}
          {act.takesData && <Data sample={selection.items[0]} onChange={setVariables} />}
          {act.reason && (
            <Labelled label={t('Reason', '原因')} isRequired={act.reason === 'required'}>
              <textarea
                class="in"
                rows={3}
                required={act.reason === 'required'}
                value={reason}
                onInput={it => setReason(it.currentTarget.value)}
              />
            </Labelled>
          )}
          <Refusal problem={problem} withCode />
        </div>
        <div class="effect">
          <div class="strong">{t('What this does', '操作影响')}</div>
          <div class="effects" aria-live="polite">
            {tried ? (
              <Outlook {...tried} selection={selection} />
            ) : dry.problem ? (
              <Refusal problem={dry.problem} withCode />
            ) : act.asks && !more ? null : (
              <p class="q">{t('Checking what would happen …', '正在试运行…')}</p>
            )}
          </div>
          <div class="btns">
            <button type="button" class="btn" onClick={closeDialog}>
              {t('Cancel', '取消')}
            </button>
            <button class={`btn ${act.destroys ? 'destroys' : 'go'}`} disabled={!isReady}>
              {act.label}
            </button>
          </div>
        </div>
      </form>
    </Dialog>
  );
}

const OUTCOMES_MAX = 6;

/** The heading under which a result of the dry run is counted, its tone, and more about it. */
function outcomeOf({ state, message, foreseen }: Result, item?: Item): [string, string, string?] {
  if (state === 'gone') return [t('Already handled by somebody else', '已由他人处理'), ''];
  if (state !== 'done') return [t('Would be refused', '会被拒绝'), 'ci', message];
  const { nodes, warnings, incident_code, incident_node } = foreseen!;
  const nameOf = (node: string) => nodeName(item, node);
  if (incident_code) {
    const node = nameOf(incident_node!);
    return [t(`Would fail at ${node}`, `会在“${node}”失败`), 'ci', capital(causeOf(incident_code))];
  }
  const more = warnings.map(it => warningWords(it, nameOf(it.node ?? ''))).join(t(' ', ''));
  if (!nodes.length) return [t('Would finish', '随即结束'), '', more];
  const names = joined(nodes.map(nameOf));
  return [t(`Would wait at ${names}`, `之后位于“${names}”`), '', more];
}

function Outlook({ count, results, selection }: { count: number; results: Result[]; selection: Selection }) {
  const { items } = selection;
  const unfit = number(selection.count - count);
  // An item that was not read has the names of the others, if these are of one process.
  const alike = items.every(it => it.definition_key === items[0].definition_key) ? items[0] : undefined;
  if (!count) return <p class="q">{t('This no longer applies to any of them.', '其中没有可以这样处理的项。')}</p>;
  const outcomes = results.map(it => outcomeOf(it, items.find(item => item.key === it.key) ?? alike));
  const distinct = [...new Map(outcomes.map(it => [it[0], it])).values()].sort((a, b) => b[1].length - a[1].length);
  return (
    <>
      <Meter states={results.map((it, at) => (outcomes[at][1] ? 'refused' : it.state))} />
      {distinct.slice(0, OUTCOMES_MAX).map(([words, tone, more]) => (
        <div>
          <h3>
            <span class={`grow ${tone}`}>{words}</span>
            {outcomes.filter(it => it[0] === words).length}
          </h3>
          {more && <p class="q">{more}</p>}
        </div>
      ))}
      {distinct.length > OUTCOMES_MAX && (
        <p class="q">{t('The others would wait at other steps.', '其余的位于其他节点。')}</p>
      )}
      {selection.count > count && (
        <p class="q">
          {t(
            `${unfit} of the selected items do not qualify, and stay as they are.`,
            `所选内容中有${unfit}项不适用，保持不变。`,
          )}
        </p>
      )}
      {count > results.length && (
        <p class="q">
          {t(
            `Only the first ${results.length} were checked. The action applies to all ${number(count)}.`,
            `以上是前${results.length}项的结果，实际将处理全部${number(count)}项。`,
          )}
        </p>
      )}
    </>
  );
}

/** A variable that holds a text keeps that type. Anything else is JSON if it can be, and else a text. */
function valueOf(typed: string, before: unknown) {
  try {
    const value: unknown = parseExact(typed);
    return typeof before === 'string' && typeof value !== 'string' ? typed : value;
  } catch {
    return typed;
  }
}

function Data({ sample, onChange }: { sample?: Item; onChange(variables?: Variables): void }) {
  const [pairs, setPairs] = useState([['', '']]);
  const names = useId();
  const instance = useLoad(
    () => (sample ? get('/v1/instances/{instance_key}', { instance_key: sample.instance_key }) : null),
    [],
  );
  const known = (instance.data?.variables ?? {}) as Variables;
  const edit = (at: number, part: number, text: string) => {
    const edited = pairs.with(at, pairs[at].with(part, text));
    const given = edited
      .filter(([name, value]) => name.trim() && value)
      .map(([name, value]) => [name.trim(), valueOf(value, known[name.trim()])]);
    setPairs(edited);
    onChange(given.length ? Object.fromEntries(given) : undefined);
  };
  return (
    <div class="data">
      {pairs.map(([name, value], at) => (
        <div class="pair">
          <input
            class="in mono"
            list={names}
            aria-label={t('Variable', '变量')}
            placeholder={t('Variable', '变量')}
            required={Boolean(value)}
            value={name}
            onInput={it => edit(at, 0, it.currentTarget.value)}
          />
          <input
            class="in mono"
            aria-label={t('Value', '值')}
            placeholder={JSON.stringify(known[name]) ?? t('Value', '值')}
            required={Boolean(name)}
            value={value}
            onInput={it => edit(at, 1, it.currentTarget.value)}
          />
          {name && value && (
            <p class="f mono">
              {name} = {JSON.stringify(valueOf(value, known[name.trim()]))}
            </p>
          )}
        </div>
      ))}
      <datalist id={names}>
        {Object.keys(known).map(it => (
          <option value={it} label={JSON.stringify(known[it]).slice(0, 60)} />
        ))}
      </datalist>
      <button type="button" class="btn bare sm" onClick={() => setPairs([...pairs, ['', '']])}>
        <Icon name="plus" />
        {t('Another variable', '添加变量')}
      </button>
    </div>
  );
}
