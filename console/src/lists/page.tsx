// The lists of operators: instances, incidents, jobs and dispatches, with one search line and acts on many.

import { signal } from '@preact/signals';
import { base } from '../api/base';
import { awaySince } from '../api/client';
import { explain } from '../api/explain';
import { may } from '../api/session';
import { openDialog } from '../kit/dialog';
import { useKeys, type Key } from '../kit/keys';
import { Empty, IconButton, Original, Tabs, Waiting } from '../kit/parts';
import { saveCsv, type Column } from '../kit/table';
import { go, parameter, useTitle } from '../route';
import { clock, number, t, when } from '../words';
import { ACTS, type Act, type Run } from './acts';
import { Confirm } from './confirm';
import { standsStill, useFound, type Found } from './found';
import { columnsOf, gistOf, LISTS, nodeName, offeredKinds, processName, type Incident, type Item } from './kinds';
import { isClear } from './people';
import { isPerson, sharedWords, wordsOf, type Kind } from './query';
import { rerouteActs } from './reroute';
import { Results } from './results';
import { addressOf, SearchLine, Views } from './search';
import { useSelection, type Selection } from './selection';
import { Table } from './table';

/** Its results stay while the person looks at one of the instances. */
const lastRun = signal<Run>();
const setRun = (run?: Run) => void (lastRun.value = run);

export function Lists({ id }: { id: string }) {
  const [kind, line] = [id as Kind, parameter('q')];
  const list = useFound(kind, line);
  const found = list.data;
  const selecting = useSelection(found, `${kind} ${line}`);
  const run = lastRun.value;
  const acts = may('administer', found?.filter.definition_key)
    ? [...ACTS[kind], ...(kind === 'instances' ? rerouteActs(found?.filter) : [])]
    : [];
  const { selection } = selecting;
  const open = (act: Act) =>
    openDialog(<Confirm kind={kind} act={act} selection={selection} onRun={it => (setRun(it), selecting.clear())} />);
  const tabs = offeredKinds().map(it => ({
    id: it,
    label: LISTS[it].label,
    badge: it === kind && found ? countOf(found) : '',
  }));
  const fault = list.fault ?? (list.problem && !list.problem.isOpen && explain(list.problem));
  useTitle(LISTS[kind].label);
  return (
    <div class="lists">
      <h1>{LISTS[kind].label}</h1>
      <Tabs tabs={tabs} at={kind} onChange={it => go(addressOf(it as Kind, sharedWords(line)))}>
        <span class="grow" />
        {standsStill(found) ? (
          <button class="tab" onClick={list.renew}>
            {t(`As of ${clock(found!.readAt)}`, `${clock(found!.readAt)}的内容`)}
            <span class="az">{t('Refresh', '刷新')}</span>
          </button>
        ) : (
          found && !awaySince.value && <span class="tab f wide">{t('Live', '实时')}</span>
        )}
      </Tabs>
      <SearchLine kind={kind} line={line} onSave={() => found && save(kind, found)} />
      <Views kind={kind} line={line} />
      <div class="cols">
        {fault ? (
          <Empty title={t('This search is not valid', '无法这样查找')}>
            <p role="alert">{fault}</p>
          </Empty>
        ) : !found ? (
          <Waiting of={list} />
        ) : found.items.length || found.cursor ? (
          <Table
            key={`${kind} ${line}`}
            kind={kind}
            line={line}
            found={found}
            onMore={list.more}
            selecting={acts.length ? selecting : undefined}
          />
        ) : (
          <Nothing kind={kind} line={line} />
        )}
        {selection.count > 0 ? (
          <Selected kind={kind} selection={selection} acts={acts} onAct={open} onClose={selecting.clear} />
        ) : (
          run?.kind === kind && (
            <Results key={run} run={run} onSelect={selecting.only} onClose={() => setRun(undefined)} />
          )
        )}
      </div>
    </div>
  );
}

function countOf({ items, cursor, groups }: Found) {
  if (cursor && groups) return number(groups.reduce((sum, it) => sum + it.count, 0));
  return `${number(items.length)}${cursor ? '+' : ''}`;
}

function save(kind: Kind, { filter, items }: Found) {
  const instance: Column<Item> = {
    label: t('Address', '地址'),
    value: it => `${location.origin}${base}/operate/instances/${it.instance_key}`,
  };
  const code: Column<Incident> = { label: t('Code', '错误码'), value: it => it.code };
  saveCsv(
    kind,
    [...columnsOf(kind, filter, items), ...(kind === 'incidents' ? [code] : []), instance] as Column<Item>[],
    items,
  );
}

function Nothing({ kind, line }: { kind: Kind; line: string }) {
  const [title, words] = LISTS[kind].empty;
  const stranger = wordsOf(line).find(it => isPerson(it) && !isClear(it.value))?.value;
  if (line)
    return (
      <Empty title={t('Nothing matches this search', '没有符合条件的内容')}>
        {stranger && <p>{t(`Nobody in the directory is called “${stranger}”.`, `组织中没有叫“${stranger}”的人。`)}</p>}
        <a class="btn" href={addressOf(kind, '')}>
          {t('Show all', '显示全部')}
        </a>
      </Empty>
    );
  return <Empty title={title}>{words}</Empty>;
}

interface Props {
  kind: Kind;
  selection: Selection;
  acts: Act[];
  onAct(act: Act): void;
  onClose(): void;
}

const NAMED_MAX = 12;

function Selected({ kind, selection, acts, onAct, onClose }: Props) {
  const { items, count, isOpenEnded, oldest = [] } = selection;
  const causes =
    kind === 'incidents'
      ? [...new Map([...(items as Incident[]), ...oldest].filter(it => it.cause).map(it => [it.cause, it])).values()]
      : [];
  const title = isOpenEnded
    ? t(`All found: ${number(count)} or more`, `已全选，至少${number(count)}项`)
    : t(`${number(count)} selected`, `已选${number(count)}项`);
  useKeys([
    ['Escape', t('select none', '取消选择'), onClose],
    ...acts.filter(it => it.key).map((it): Key => [it.key!, it.label, () => onAct(it)]),
  ]);
  return (
    <aside class="beside bulk" aria-label={t('Selection', '已选内容')}>
      <div class="body scroll" tabIndex={0}>
        <div class="btns">
          <h2 class="grow">{title}</h2>
          <IconButton icon="x" class="sm" label={t('Select none', '取消选择')} onClick={onClose} />
        </div>
        {causes.slice(0, NAMED_MAX).map(it => (
          <>
            <p class="verbatim">{gistOf(it)}</p>
            {gistOf(it) !== it.message && <Original text={it.message} />}
            <dl class="facts">
              <dt>{t('Process', '流程')}</dt>
              <dd>{processName(it)}</dd>
              <dt>{t('Node', '节点')}</dt>
              <dd>{nodeName(it, it.node)}</dd>
              <dt>{t('Since', '开始')}</dt>
              <dd>{when(it.at)}</dd>
              <dt>{t('Code', '错误码')}</dt>
              <dd class="mono q">{it.code}</dd>
            </dl>
          </>
        ))}
        {!causes.length && (
          <ul class="q">
            {items.slice(0, NAMED_MAX).map(it => (
              <li class="cut">{it.title ?? it.business_key ?? it.instance_key}</li>
            ))}
            {count > NAMED_MAX && <li>…</li>}
          </ul>
        )}
      </div>
      <div class="btns">
        {acts.map(it => (
          <button class={`btn ${it.key ? 'go' : it.destroys ? 'no' : ''}`} onClick={() => onAct(it)}>
            {it.label}…
          </button>
        ))}
      </div>
    </aside>
  );
}
