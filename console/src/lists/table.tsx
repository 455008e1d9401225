// The rows of a list, and the keys that move and select in them.

import { useMemo, useRef } from 'preact/hooks';
import { useKeys, type Key } from '../kit/keys';
import { Rows } from '../kit/rows';
import { Line, LINE_HEIGHT, useRowKeys } from '../kit/table';
import { go } from '../route';
import { number, t } from '../words';
import { rowsOf, type Found, type Group, type Row } from './found';
import { columnsOf, gistOf, LISTS, pathOf, processName } from './kinds';
import type { Kind } from './query';
import { addressOf } from './search';
import type { Selecting } from './selection';

interface Props {
  kind: Kind;
  line: string;
  found: Found;
  onMore(): void;
  /** Missing if the person can do nothing with a selection. */
  selecting?: Selecting;
}

function Tick({ label, isOn, onTick }: { label: string; isOn: boolean; onTick(isRange: boolean): void }) {
  return (
    <label>
      <input type="checkbox" aria-label={label} checked={isOn} onClick={it => onTick(it.shiftKey)} />
    </label>
  );
}

export function Table({ kind, line, found, onMore, selecting }: Props) {
  const rows = useMemo(() => rowsOf(kind, found), [found]);
  const columns = columnsOf(kind, found.filter, found.items);
  const anchor = useRef(0);
  const causeAddress = (group: Group) =>
    addressOf(kind, `${line.replace(/\bcause:\S+/, '')} cause:${group.first.cause}`.trim());
  const open = ({ item, head, rest }: Row) =>
    item ? go(pathOf(item)) : head || rest ? go(causeAddress((head ?? rest)!)) : onMore();
  const at = useRowKeys(rows, open);
  const tick = (index: number, isRange: boolean) => {
    const [{ item, head } = {} as Row, from] = [rows[index], anchor.current];
    if (isRange)
      selecting!.add(rows.slice(Math.min(from, index), Math.max(from, index) + 1).flatMap(it => it.item ?? []));
    else if (item) selecting!.toggle(item);
    else if (head) selecting!.toggleGroup(head);
    anchor.current = index;
  };
  const selects: Key[] = [
    ['x', t('select', '选择'), () => at >= 0 && tick(at, false)],
    ['shift+x', t('select a range', '连续选择'), () => at >= 0 && tick(at, true)],
    ['mod+a', t('select all found', '全选'), () => selecting!.all()],
  ];
  useKeys(selecting ? selects : []);
  const draw = (row: Row, index: number) => {
    const { item, head, rest } = row;
    const group = head ?? rest;
    const isOn = Boolean(item ? selecting?.has(item) : group && selecting?.hasGroup(group));
    const look = `${isOn ? 'on' : ''} ${index === at ? 'at' : ''}`;
    const box = (name: string) =>
      selecting && <Tick label={t(`Select ${name}`, `选择${name}`)} isOn={isOn} onTick={it => tick(index, it)} />;
    if (item)
      return (
        <Line key={row.key} columns={columns} row={item} class={look} onClick={() => open(row)}>
          {box(item.business_key ?? item.key)}
        </Line>
      );
    if (head)
      return (
        <div key={row.key} class={`line cause ${look}`}>
          {box(t('all of this cause', '同一原因的全部异常'))}
          <Cause group={head} />
        </div>
      );
    const words = rest
      ? t(`${number(row.hidden!)} more`, `其余${number(row.hidden!)}项`)
      : t('Look further', '继续查找');
    return (
      <div key={row.key} class={`line ${look}`}>
        {selecting && <span class="gap" />}
        <button class="az" onClick={() => open(row)}>
          {words}
        </button>
      </div>
    );
  };
  const head = (
    <Line columns={columns}>
      {selecting && (
        <Tick
          label={t('Select all found', '全选')}
          isOn={selecting.isAll}
          onTick={selecting.isAll ? selecting.clear : selecting.all}
        />
      )}
    </Line>
  );
  const onEnd = rows.at(-1)?.key === 'more' ? onMore : undefined;
  return (
    <Rows
      rows={rows}
      heightOf={() => LINE_HEIGHT}
      draw={draw}
      at={at}
      onEnd={onEnd}
      head={head}
      label={LISTS[kind].label}
    />
  );
}

function Cause({ group: { first, count } }: { group: Group }) {
  return (
    <>
      <span class="cut grow" title={first.message}>
        <span class="strong">{gistOf(first)}</span>
        <span class="q">{processName(first)}</span>
        <span class="f mono">{first.code}</span>
      </span>
      <span class="strong">{number(count)}</span>
    </>
  );
}
