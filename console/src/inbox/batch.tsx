// The pane for several work items: one opinion for all, and a result for each.

import { useState } from 'preact/hooks';
import { command, Problem, problemOf, type Schema, type Variables } from '../api/client';
import { explain } from '../api/explain';
import { definitionOf } from '../api/known';
import { useLoad } from '../api/live';
import { asMe } from '../api/session';
import { unsent } from '../api/unsent';
import { taskOf, traceOf } from '../approval/case';
import { CONFLICTS_MAX, effectOf, onlyOnce } from '../approval/decide';
import { conflictOf, differences } from '../approval/seen';
import { Icon } from '../kit/icons';
import { useKeys } from '../kit/keys';
import { count, t } from '../words';
import { markDecided } from './held';
import { pathOf, titleOf, type Item } from './items';

const PART_ITEMS_MAX = 100;
/** Of so many items the effect is asked for, one request after the other. */
const EFFECTS_MAX = 20;

interface Result {
  item: Item;
  problem?: Problem;
}

/** A selected item as its row showed it, and the version of its instance then. */
interface Seen {
  item: Item;
  version: Schema['Task']['instance_version'];
}

/** Why an item must be opened. `seen` is what its row showed when it was selected. */
function whyAlone(item: Item, seen: Item) {
  const changed = differences((seen.fields ?? {}) as Variables, (item.fields ?? {}) as Variables);
  if (item.title !== seen.title || Object.keys(changed).length) return conflictOf(item, changed);
  const isTypedIn =
    item.task!.has_draft ||
    unsent(`edits ${item.key}`) ||
    unsent(`opinion ${item.key}`) ||
    definitionOf(item)?.isStart(item.task!.node);
  if (isTypedIn)
    return new Problem({
      code: 'FIELD_TYPED',
      detail: t('You have a form or an opinion to submit here.', '这一项有你要提交的表单或意见。'),
    });
}

type Send = (part: Seen[]) => Promise<(Problem | undefined)[]>;

const sending =
  (decision: string, opinion?: string): Send =>
  part => {
    const items = part.map(it => ({ task_key: it.item.key, expected_version: it.version, decision, opinion }));
    return command('/v1/tasks/batch-complete', { items, ...asMe() }).then(
      reply =>
        reply.items.map(({ result }) =>
          result!.code === 'OK'
            ? undefined
            : new Problem({ code: result!.code, detail: result!.message, standing: result!.standing }),
        ),
      error => part.map(() => problemOf(error)),
    );
  };

/** Votes and comments of others change the version too, but only a write of variables stops the decision. */
async function settled({ item, version }: Seen, problem: Problem | undefined, send: Send) {
  for (let conflicts = 0; problem?.code === 'VERSION_CONFLICT' && conflicts < CONFLICTS_MAX; conflicts++) {
    const facts = await traceOf(item.instance_key, version!);
    const changed = Object.assign(
      {},
      ...facts.filter(it => /^(variables|locals)\./.test(it.kind)).map(it => it.variables),
    );
    if (Object.keys(changed).length) return conflictOf(item, changed);
    version = facts.at(-1)?.sequence ?? version;
    [problem] = await send([{ item, version }]);
  }
  return problem;
}

async function decideAll(all: (Seen & Result)[], send: Send, report: (results: Result[]) => void) {
  const [results, asked]: [Result[], Seen[]] = [all.filter(it => it.problem), all.filter(it => !it.problem)];
  report([...results]);
  for (let at = 0; at < asked.length; at += PART_ITEMS_MAX) {
    const part = asked.slice(at, at + PART_ITEMS_MAX);
    const first = await send(part);
    const problems = await Promise.all(part.map((it, index) => settled(it, first[index], send).catch(problemOf)));
    results.push(...part.map(({ item }, index) => ({ item, problem: problems[index] })));
    markDecided(part.filter((_, index) => !problems[index]).map(it => it.item.key));
    report([...results]);
  }
}

function Effect({ item }: { item: Item }) {
  const said = useLoad(
    () => taskOf(item.key).then(work => work && effectOf(work, { decision: 'approve' })),
    [item.key],
  );
  return <p class={said.problem ? 'ga' : 'f'}>{said.data ?? (said.problem && explain(said.problem))}</p>;
}

export function Batch({ items, onBegin, onEnd }: { items: Item[]; onBegin(): void; onEnd(): void }) {
  const [opinion, setOpinion] = useState('');
  const [sent, setSent] = useState<{ decision: string; size: number; results: Result[] }>();
  const [seen] = useState(new Map<string, Seen>());
  // The versions come a moment after the first selection.
  for (const item of items) {
    if (!seen.has(item.key)) seen.set(item.key, { item, version: null });
    seen.get(item.key)!.version ??= item.task!.instance_version;
  }
  const isReady = items.every(it => seen.get(it.key)!.version != null);
  const send = (decision: string) => {
    const report = (results: Result[]) => setSent({ decision, size: items.length, results });
    onBegin();
    decideAll(
      items.map(item => ({ ...seen.get(item.key)!, item, problem: whyAlone(item, seen.get(item.key)!.item) })),
      sending(decision, opinion.trim() || undefined),
      report,
    );
  };
  useKeys([['Escape', t('end the selection', '取消选择'), onEnd]]);
  if (sent) return <Results {...sent} onEnd={onEnd} />;
  return (
    <>
      <div class="body scroll" tabIndex={0} role="region" aria-label={t('Selected', '已选择')}>
        <h2>{t(`${items.length} selected`, `已选${items.length}项`)}</h2>
        <div>
          {items.slice(0, EFFECTS_MAX).map(it => (
            <div class="result" key={it.key}>
              <Icon name="inbox" />
              <span class="cut">{titleOf(it)}</span>
              <span />
              <Effect item={it} />
            </div>
          ))}
          {items.length > EFFECTS_MAX && (
            <p class="f result-more">
              {t(`and ${items.length - EFFECTS_MAX} more`, `另有${items.length - EFFECTS_MAX}项`)}
            </p>
          )}
        </div>
      </div>
      <div class="decide">
        <textarea
          class="in"
          rows={2}
          aria-label={t('One opinion for all', '统一填写意见')}
          placeholder={t('One opinion for all', '统一填写意见')}
          value={opinion}
          onInput={it => setOpinion(it.currentTarget.value)}
        />
        <div class="btns">
          <button class="btn go grow" disabled={!isReady} onClick={() => send('approve')}>
            {t(`Approve ${items.length}`, `同意${items.length}项`)}
          </button>
          <button class="btn no" disabled={!isReady} onClick={() => send('reject')}>
            {t(`Reject ${items.length}`, `拒绝${items.length}项`)}
          </button>
          <button class="btn" onClick={onEnd}>
            {t('Cancel', '取消')}
          </button>
        </div>
      </div>
    </>
  );
}

function Results({
  decision,
  size,
  results,
  onEnd,
}: {
  decision: string;
  size: number;
  results: Result[];
  onEnd(): void;
}) {
  const failed = results.filter(it => it.problem);
  const [good, word] = [
    results.length - failed.length,
    decision === 'reject' ? t('rejected', '已拒绝') : t('approved', '已同意'),
  ];
  const line = ({ item, problem }: Result) => (
    <div class="result">
      <span class={problem ? 'ga' : 'ma'}>
        <Icon name={problem ? 'alert' : 'check'} />
      </span>
      <span class="cut">{titleOf(item)}</span>
      <span class={problem ? 'ga' : 'ma'}>{problem ? t('not done', '未处理') : word}</span>
      {problem && (
        <>
          <p class="q">{explain(problem)}</p>
          <p>
            <a class="btn sm" href={pathOf(item)}>
              {problem.code.startsWith('FIELD') ? t('Fill in', '去填写') : t('Open', '打开')}
            </a>
          </p>
        </>
      )}
    </div>
  );
  return (
    <>
      <div class="body scroll" tabIndex={0} role="region" aria-label={t('Results', '结果')}>
        <div>
          <h2>{t(`${size} decided together`, `一起处理${size}项`)}</h2>
          <p class="q" role="status">
            {results.length < size
              ? t('Sending …', '正在提交…')
              : t(`${good} ${word}`, `${good}项${word}`) +
                (failed.length
                  ? t(`, ${count(failed.length, 'needs', 'need')} you`, `，${failed.length}项需要你补充`)
                  : '')}
          </p>
        </div>
        <div>{[...failed, ...results.filter(it => !it.problem).slice(0, PART_ITEMS_MAX)].map(line)}</div>
      </div>
      <div class="decide">
        <div class="btns" {...onlyOnce}>
          {' '}
          <button class="btn go grow" onClick={onEnd}>
            {t('Done', '完成')} <kbd aria-hidden="true">Esc</kbd>
          </button>
        </div>
      </div>
    </>
  );
}
