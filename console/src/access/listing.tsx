// The frame that the lists of this page share: a note, a search, one button, and a table.

import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { Loaded } from '../api/live';
import { openDialog } from '../kit/dialog';
import { Empty, Search, Waiting } from '../kit/parts';
import { Rows } from '../kit/rows';
import { Line, LINE_HEIGHT, type Column } from '../kit/table';
import { t } from '../words';

export const ENTRIES_MAX = 100_000;

interface Props<T> {
  of: Loaded<T[]>;
  columns: Column<T>[];
  label: string;
  /** What these are. */
  says: string;
  empty: string;
  onEnd?(): void;
  children?: ComponentChildren;
}

export function Listing<T>({ of, columns, label, says, empty, onEnd, children }: Props<T>) {
  const [typed, setTyped] = useState('');
  const wanted = typed.trim().toLowerCase();
  const rows = useMemo(
    () =>
      of.data?.filter(
        row =>
          !wanted ||
          columns.some(it =>
            String(it.value(row) ?? '')
              .toLowerCase()
              .includes(wanted),
          ),
      ),
    [of.data, wanted],
  );
  return (
    <>
      <div class="bar">
        <span class="q grow cut wide" title={says}>
          {says}
        </span>
        <Search value={typed} onInput={setTyped} label={t('Search', '查找')} />
        {children}
      </div>
      <div class="cols">
        {!rows ? (
          <Waiting of={of} />
        ) : rows.length ? (
          <Rows
            rows={rows}
            heightOf={() => LINE_HEIGHT}
            draw={(row, at) => <Line key={at} columns={columns} row={row} />}
            head={<Line columns={columns} />}
            label={label}
            onEnd={wanted ? undefined : onEnd}
          />
        ) : (
          <Empty title={wanted ? t('No matches', '没有找到') : empty} />
        )}
      </div>
    </>
  );
}

/** A button of a row that opens a dialog. */
export function opener(words: string, name: string, dialog: Parameters<typeof openDialog>[0]) {
  return (
    <button class="btn bare sm" aria-label={`${words} ${name}`} onClick={() => openDialog(dialog)}>
      {words}…
    </button>
  );
}

export const actions = <T,>(draw: (row: T) => ComponentChildren, width = 150): Column<T> => ({
  label: '',
  width,
  class: 'r acts',
  value: () => '',
  draw,
});
