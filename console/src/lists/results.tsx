// What became of an act on many items: a cell for each, and a line for each with the failures first.

import { useMemo } from 'preact/hooks';
import { get, pages } from '../api/client';
import { useLoad } from '../api/live';
import { toastProblem } from '../kit/dialog';
import { Icon, type IconName } from '../kit/icons';
import { IconButton, Refusal } from '../kit/parts';
import { Rows } from '../kit/rows';
import { saveCsv } from '../kit/table';
import { joined, number, t } from '../words';
import type { Result, Run } from './acts';
import { gistOf, incidentOf, pathOf, type Incident, type Item } from './kinds';

type State = Result['state'];

/** In the order of the lines. */
const STATES: Record<State, [words: string, icon: IconName, tone: string]> = {
  refused: [t('refused', '被拒绝'), 'x', 'ci'],
  again: [t('failed again', '再次失败'), 'x', 'ci'],
  left_out: [t('left out', '未处理'), 'dash', 'f'],
  gone: [t('done before', '已由他人处理'), 'info', 'f'],
  waiting: [t('waiting', '等待中'), 'clock', 'f'],
  done: ['', 'check', 'ma'],
};
const ORDER = Object.keys(STATES) as State[];
/** More items get a bar of their shares, because their cells would fill the pane. */
const CELLS_MAX = 240;
const INCIDENTS_MAX = 5000;

export function Meter({ states }: { states: State[] }) {
  const share = (state: State) => states.filter(it => it === state).length;
  const shares = () => ORDER.filter(share).map(it => <i class={it} style={{ flexGrow: share(it) }} />);
  return (
    <div class={`meter ${states.length > 30 && states.length <= CELLS_MAX ? 'many' : ''}`} aria-hidden="true">
      {states.length > CELLS_MAX ? shares() : states.map(it => <i class={it} />)}
    </div>
  );
}

/** A job fails some time after it was mended. So the results follow the incidents that were raised since. */
function useOutcomes(run: Run): (Result & { item?: Item })[] {
  const read = () =>
    pages(
      page => get('/v1/incidents', { since: run.newest, ...page }),
      it => it.incidents.map(incidentOf),
      INCIDENTS_MAX,
    );
  const raised = useLoad(() => (run.kind === 'incidents' ? read() : null), [], { live: true }).data;
  const results = run.results.value;
  return useMemo(() => {
    const byInstance = new Map<string, Incident[]>();
    for (const it of raised?.items ?? [])
      if (it.at > run.newest) byInstance.set(it.instance_key, [...(byInstance.get(it.instance_key) ?? []), it]);
    return results.map(result => {
      const item = run.items.get(result.key) as Incident | undefined;
      const isSame = (it: Incident) =>
        !item || (it.code === 'JOB_EXHAUSTED' ? it.activity_key === item.activity_key : it.node === item.node);
      const again = result.state === 'done' && byInstance.get(result.instance_key)?.find(isSame);
      return again ? { ...result, state: 'again', message: gistOf(again), item: again } : { ...result, item };
    });
  }, [results, raised]);
}

export function Results({ run, onSelect, onClose }: { run: Run; onSelect(items: Item[]): void; onClose(): void }) {
  const outcomes = useOutcomes(run);
  const byState = useMemo(() => ORDER.map(state => outcomes.filter(it => it.state === state)), [outcomes]);
  const lines = useMemo(() => byState.flat(), [byState]);
  const failed = [...byState[0], ...byState[1]];
  const [order, isOver] = [run.order.value, run.isOver.value];
  const count = number(order?.items ?? outcomes.length);
  const ended = number(order ? order.done + order.refused : outcomes.filter(it => it.state !== 'waiting').length);
  const words = (it: Result) => STATES[it.state][0] || run.act.result;
  const name = (it: (typeof lines)[number]) => it.item?.business_key ?? it.item?.title ?? it.instance_key;
  const detail = (it: Result) => (STATES[it.state][2] === 'ci' ? it.message : '');
  const sums = byState
    .filter(it => it.length)
    .map(it => t(`${number(it.length)} ${STATES[it[0].state][0] || 'done'}`, `${number(it.length)}项${words(it[0])}`));
  const columns = [
    { label: t('Key', '单号'), value: name },
    { label: t('Instance', '实例'), value: (it: Result) => it.instance_key },
    { label: t('Result', '结果'), value: words },
    { label: t('Message', '消息'), value: (it: Result) => it.message },
  ];
  const draw = (it: (typeof lines)[number]) => (
    <div key={it.key} class={`result ${detail(it) ? 'long' : ''}`}>
      <span class={STATES[it.state][2]}>
        <Icon name={STATES[it.state][1]} />
      </span>
      <a class="cut" href={pathOf(it)}>
        {name(it)}
      </a>
      <span class={detail(it) ? 'ci' : 'f'}>{words(it)}</span>
      {detail(it) && (
        <p class="cut" title={detail(it)}>
          {detail(it)}
        </p>
      )}
    </div>
  );
  return (
    <aside class="beside bulk" aria-label={t('Results', '结果')}>
      <div class="body">
        <div class="btns">
          <h2 class="grow">
            {isOver
              ? t(`${count} ${run.act.past}`, `${run.act.past}${count}项`)
              : t(`${ended} of ${count} …`, `已处理${ended}项，共${count}项…`)}
          </h2>
          {isOver && <IconButton icon="x" class="sm" label={t('Close', '关闭')} onClick={onClose} />}
        </div>
        <Meter states={outcomes.map(it => it.state)} />
        <p class="q" role="status">
          {isOver && joined(sums.reverse())}
        </p>
        <Refusal problem={run.problem.value} withCode />
      </div>
      <Rows
        rows={lines}
        heightOf={it => (detail(it) ? 57 : 39)}
        draw={draw}
        label={t('Result of each item', '每一项的结果')}
      />
      <div class="btns">
        {isOver ? (
          <button class="btn" onClick={() => saveCsv('results', columns, lines)}>
            {t('Export results', '导出结果')}
          </button>
        ) : (
          <button class="btn no" onClick={() => run.stop().catch(toastProblem)}>
            {t('Leave out the rest', '不再处理其余项')}
          </button>
        )}
        <span class="grow" />
        {isOver && failed.length > 0 && (
          <button
            class="btn"
            onClick={() =>
              onSelect(failed.map(it => it.item ?? { key: it.key, instance_key: it.instance_key, at: '' }))
            }
          >
            {t(`Select the ${number(failed.length)} that failed`, `只选失败的${number(failed.length)}项`)}
          </button>
        )}
      </div>
    </aside>
  );
}
