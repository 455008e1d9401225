// My work: to do, done, started by me, and copies.

import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { useLoad } from '../api/live';

import { Icon } from '../kit/icons';
import { useKeys, type Key } from '../kit/keys';
import { lazy } from '../kit/lazy';
import { Empty, Search, Waiting } from '../kit/parts';
import { Rows } from '../kit/rows';
import { address, go, useTitle } from '../route';
import { openAllKeys } from '../shell/side';
import { number, since, t } from '../words';

import { Filters } from './filters';
import { decidedHere, sendHeld, undoLast } from './held';
import {
  cameFrom,
  claim,
  fits,
  grouped,
  hasText,
  isFiltered,
  loadItems,
  pathOf,
  tasksWith,
  type Filter,
  type Heading,
  type Item,
  type List,
} from './items';

import { Row } from './row';
import { Summaries } from './summaries';

const Peek = lazy(async () => (await import('./peek')).Peek);
const Batch = lazy(async () => (await import('./batch')).Batch);
const Narrow = lazy(async () => (await import('./narrow')).Narrow);

const FIRST_ITEMS = 200;
const ITEMS_MAX = 20_000;
/** The server is asked once the typing rests so long. */
const TYPING_MS = 200;
const hasPane = matchMedia('(min-width: 1100px)');

const WORDS: Record<List, [title: string, empty: string, next: string]> = {
  '': [
    t('To do', '待办'),
    t('You’re all caught up', '都处理完了'),
    t('New tasks will appear here automatically.', '有新的待办会自动出现在这里。'),
  ],
  done: [
    t('Done', '已办'),
    t('No decisions yet', '还没有已办事项'),
    t('Requests that you approve, reject or return are listed here.', '你同意、拒绝或退回的事项会列在这里。'),
  ],
  mine: [
    t('Started by me', '我发起'),
    t('No requests yet', '你还没有发起过流程'),
    t('You can follow your requests here.', '发起后可以在这里看到进度。'),
  ],
  copies: [
    t('Copies', '抄送我'),
    t('There are no copies for you', '没有抄送给你的事项'),
    t('A copy lets you read an approval without deciding it.', '抄送的事项只需查看，不用审批。'),
  ],
};

/** The filter and the row of each list, for somebody who comes back from an approval. */
const left: Partial<Record<List, { filter: Filter; at: string }>> = {};

export const Work = ({ id }: { id: string }) => <OneList key={id} list={id as List} />;

function useItems(list: List, filter: Filter, isPicking: boolean) {
  const [most, setMost] = useState(FIRST_ITEMS);
  const options = { live: true, keeps: true, delayMs: TYPING_MS } as const;
  const read = () => loadItems(list, most, isPicking, filter);
  const loaded = useLoad(read, [most, isPicking, list && filter], { ...options, delayMs: list ? TYPING_MS : 0 });
  const hasMore = Boolean(loaded.data?.hasMore);
  // Open work is sorted and counted here, so all of it is read. Only the server knows the texts of its forms.
  useEffect(() => void (hasMore && !list && setMost(ITEMS_MAX)), [hasMore]);
  const text = (!list && filter.text?.trim()) || '';
  const searched = useLoad(() => (text ? tasksWith(text, ITEMS_MAX) : null), [text], options);
  const items = useMemo(
    () => (loaded.data?.items ?? []).filter(it => !it.task || !decidedHere.value.has(it.key)),
    [loaded.data, decidedHere.value],
  );
  const inForms = searched.isStale ? undefined : searched.data;
  const found = useMemo(
    () => (text ? items.filter(it => inForms?.has(it.key) || hasText(it, text)) : items),
    [items, text, inForms],
  );
  return {
    loaded,
    items,
    found,
    hasMore,
    more: () => hasMore && setMost(Math.min(ITEMS_MAX, Math.max(most, loaded.data!.items.length * 3))),
  };
}

/** The row at which the person is, and those that they have selected. */
function useCursor(items: Item[], shown: Item[], first?: string) {
  const [key, setKey] = useState(first);
  const [picks, setPicks] = useState<ReadonlySet<string>>(new Set());
  const last = useRef<{ index: number; picked: number; at?: Item }>({ index: 0, picked: 0 });
  // After a decision the cursor stays in place, and so comes to the next row.
  const found = shown.findIndex(it => it.key === key);
  const index = (last.current.index = found >= 0 ? found : Math.max(0, Math.min(last.current.index, shown.length - 1)));
  // If somebody else was quicker, it stays with that item. No key must decide one that the person has not come to.
  const isTaken =
    key && last.current.at?.task?.key === key && !decidedHere.value.has(key) && !items.some(it => it.key === key);
  const at = (last.current.at = isTaken ? last.current.at : (shown[index] as Item | undefined));
  useEffect(() => void (at && setKey(at.key)), [at?.key]);
  const pick = (item: Item, isRange: boolean) => {
    const [from, to] = [isRange ? last.current.picked : shown.indexOf(item), shown.indexOf(item)];
    const range = shown.slice(Math.min(from, to), Math.max(from, to) + 1).map(it => it.key);
    last.current.picked = to;
    setPicks(
      !isRange && picks.has(item.key)
        ? new Set([...picks].filter(it => it !== item.key))
        : new Set([...picks, ...range]),
    );
  };
  const move = (step: number) => {
    if (document.activeElement?.closest('.item')) (document.activeElement as HTMLElement).blur();
    const to = shown[isTaken && step > 0 ? index : index + step] ?? shown[index];
    if (to) setKey(to.key);
  };
  return { at, next: shown[index + 1], setKey, move, picks, setPicks, pick };
}

function OneList({ list }: { list: List }) {
  const [filter, setFilter] = useState<Filter>(left[list]?.filter ?? {});
  const [isNewestFirst, setNewestFirst] = useState(false);
  const [isSent, setSent] = useState(false);
  const [isPicking, setPicking] = useState(false);
  const { loaded, items, found, hasMore, more } = useItems(list, filter, isPicking);
  const rows = useMemo(
    () => grouped(list, list ? found : found.filter(it => fits(it, filter)), isNewestFirst),
    [found, filter, isNewestFirst],
  );
  const shown = useMemo(() => rows.filter((it): it is Item => 'key' in it), [rows]);
  const { at, next, setKey, move, picks, setPicks, pick } = useCursor(items, shown, left[list]?.at);
  const picked = picks.size ? shown.filter(it => picks.has(it.key)) : [];
  useEffect(() => setPicking(picks.size > 0), [picks.size > 0]);
  const [title] = WORDS[list];
  useTitle(title);
  useEffect(() => sendHeld, []);
  left[list] = { filter, at: at?.key ?? '' };
  Object.assign(cameFrom, { path: address.value.pathname, items: shown });
  const forWork: Key[] = [
    ['x', t('select', '选中'), () => at && shown.includes(at) && pick(at, false)],
    ['shift+x', t('select up to here', '选中到这里'), () => at && shown.includes(at) && pick(at, true)],
    ['mod+a', t('select all', '全选'), () => setPicks(new Set(shown.map(it => it.key)))],
    ['c', t('claim', '领取'), () => at && !at.task!.assignee && claim(at.key)],
    ['z', t('undo a decision that is not sent yet', '取消还未发出的决定'), undoLast],
  ];
  useKeys([
    ['j', t('down', '下一项'), () => move(1)],
    ['k', t('up', '上一项'), () => move(-1)],
    ['Enter', t('open', '打开'), () => at && go(pathOf(at))],
    ...(list ? [] : forWork),
  ]);
  const click = (item: Item) => (event: MouseEvent) => {
    if ((event.target as Element).closest('a') && (event.detail === 0 || event.metaKey || event.ctrlKey)) return;
    event.preventDefault();
    if (!hasPane.matches || event.detail > 1) go(pathOf(item));
    else setKey(item.key);
  };
  const draw = (row: Item | Heading) =>
    'heading' in row ? (
      <h2 key={row.heading} class={`group ${row.isLate ? 'ci' : ''}`}>
        {row.heading} <span>{number(row.size)}</span>
      </h2>
    ) : (
      <Row
        key={row.key}
        item={row}
        isAt={row === at}
        isPicked={picks.has(row.key)}
        needsDay={isNewestFirst}
        onClick={click(row)}
        onPick={list ? undefined : it => pick(row, it.shiftKey)}
      />
    );
  const isBatch = picked.length > 0 || isSent;
  return (
    <div class={`work ${isBatch ? 'picking' : ''}`}>
      <Summaries />
      <header class="top">
        <h1 class="nw">{title}</h1>
        <span class="f nw wide">{loaded.data && summary(list, items, hasMore)}</span>
        <span class="grow" />
        <Search
          label={t('Title, number, person, content …', '标题、单号、发起人、内容…')}
          value={filter.text ?? ''}
          onInput={text => setFilter({ ...filter, text })}
        />
        <a class="btn wide" href="/start">
          <Icon name="plus" />
          {t('Start a process', '发起流程')}
        </a>
      </header>
      {list ? (
        <Narrow items={items} filter={filter} onChange={setFilter} />
      ) : (
        <div class="bar">
          <Filters items={found} filter={filter} onChange={setFilter} />
          <span class="grow" />
          <button class="pill" onClick={() => setNewestFirst(!isNewestFirst)}>
            {isNewestFirst ? t('Newest first', '最新在前') : t('Due first', '按到期时间')}
            <Icon name="down" />
          </button>
        </div>
      )}
      <div class="cols">
        <section class="list">
          {!loaded.data ? (
            <Waiting of={loaded} />
          ) : !rows.length ? (
            <Nothing list={list} hasFilter={isFiltered(filter)} clear={() => setFilter({})} />
          ) : (
            <Rows
              label={title}
              rows={rows}
              heightOf={it => ('heading' in it ? 34 : 70)}
              draw={draw}
              at={at && rows.indexOf(at)}
              onEnd={more}
            />
          )}
          <KeyLine list={list} />
        </section>
        <aside class="peek" aria-label={t('Details', '详情')} hidden={!isBatch && !at}>
          {isBatch ? (
            <Batch items={picked} onBegin={() => setSent(true)} onEnd={() => (setSent(false), setPicks(new Set()))} />
          ) : (
            at && hasPane.matches && <Peek key={at.key} item={at} next={next} />
          )}
        </aside>
      </div>
    </div>
  );
}

function summary(list: List, items: Item[], hasMore: boolean) {
  const all = number(items.length) + (hasMore ? '+' : '');
  const late = items.filter(it => it.task?.due_at && since(it.task.due_at) > 0).length;
  if (!list) return t(`${all} open${late ? `, ${late} late` : ''}`, `${all}项${late ? `，${late}项已超时` : ''}`);
  const running = items.filter(it => !it.outcome).length;
  return list === 'mine' && !hasMore ? t(`${running} running`, `${running}项进行中`) : all;
}

function Nothing({ list, hasFilter, clear }: { list: List; hasFilter: boolean; clear(): void }) {
  if (!hasFilter) return <Empty title={WORDS[list][1]}>{WORDS[list][2]}</Empty>;
  return (
    <Empty title={t('No matches', '没有符合条件的事项')}>
      <button class="btn" onClick={clear}>
        {t('Clear the filter', '清除筛选')}
      </button>
    </Empty>
  );
}

function KeyLine({ list }: { list: List }) {
  const forWork = [
    ['X', t('select', '选中')],
    ['A', t('approve', '同意')],
    ['R', t('reject', '拒绝')],
  ];
  return (
    <div class="keys wide">
      <span>
        <kbd>J</kbd>
        <kbd>K</kbd> {t('move', '移动')}
      </span>
      {[...(list ? [] : forWork), ['↵', t('open', '打开')]].map(([key, words]) => (
        <span>
          <kbd>{key}</kbd> {words}
        </span>
      ))}
      <span class="grow" />
      <button onClick={openAllKeys}>
        <kbd>?</kbd> {t('keyboard shortcuts', '全部快捷键')}
      </button>
    </div>
  );
}
