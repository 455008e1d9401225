// Dense tables for `Rows`. The same columns give the head, the cells and a CSV file.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../words';
import { download } from './download';
import { useKeys } from './keys';

export const LINE_HEIGHT = 34;

export interface Column<T> {
  label: string;
  /** In pixels. Without it, the column shares the room that is left. */
  width?: number;
  /** `r` aligns to the right; `spare` is left out where room is scarce. */
  class?: string;
  /** What a file has, and the cell unless there is `draw`. */
  value(row: T): string | number | null | undefined;
  draw?(row: T): ComponentChildren;
}

interface Props<T> {
  columns: Column<T>[];
  /** Without a row, this is the head. */
  row?: T;
  class?: string;
  /** Stands before the first cell. */
  children?: ComponentChildren;
  onClick?(): void;
}

export function Line<T>({ columns, row, class: kind = '', children, onClick }: Props<T>) {
  const click = (event: MouseEvent) => (event.target as Element).closest('a, button, label') || onClick?.();
  return (
    <div class={`line ${row ? '' : 'head'} ${onClick ? 'opens' : ''} ${kind}`} onClick={click}>
      {children}
      {columns.map(it => (
        <div class={`cut ${it.class ?? ''}`} style={{ flex: it.width ? `0 1 ${it.width}px` : '1 1 160px' }}>
          {row ? (it.draw ?? it.value)(row) : it.label}
        </div>
      ))}
    </div>
  );
}

/** The place of the row that the keys have reached; -1 before the first key. */
export function useRowKeys<T>(rows: T[], open: (row: T) => void) {
  const [at, setAt] = useState(-1);
  const move = (step: number) => () => {
    // A button that has the focus would take the Enter that is meant for the row.
    (document.activeElement as HTMLElement | null)?.blur();
    setAt(it => Math.max(0, Math.min(it + step, rows.length - 1)));
  };
  useKeys([
    ['j', t('next row', '下一行'), move(1)],
    ['k', t('previous row', '上一行'), move(-1)],
    ['Enter', t('open', '打开'), () => rows[at] && open(rows[at])],
  ]);
  return at;
}

/** A spreadsheet runs a text that begins like a formula, so such a text gets an apostrophe. */
function csvField(value: string | number | null | undefined) {
  const text = typeof value === 'string' ? value.replace(/^(?=\s*[=+\-@＝＋－＠]|[\t\r\n])/, "'") : String(value ?? '');
  // Without a tab, it would round a long key to 15 digits.
  const kept = typeof value === 'string' && /^\d+$/.test(text) ? `${text}\t` : text;
  return /[",;\t\r\n]/.test(kept) ? `"${kept.replaceAll('"', '""')}"` : kept;
}

/** Saves rows as a file. It begins with a byte order mark, without which Excel does not read UTF-8. */
export function saveCsv<T>(name: string, columns: Column<T>[], rows: T[]) {
  const lines = [columns.map(it => it.label), ...rows.map(row => columns.map(it => it.value(row)))];
  download(`${name}.csv`, '\ufeff' + lines.map(it => `${it.map(csvField).join(',')}\r\n`).join(''), 'text/csv');
}
