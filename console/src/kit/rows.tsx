// A long list, of which only the rows in view are drawn.

import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

/** So much above and below the view is drawn too, in pixels. */
const MARGIN = 400;
/** After a jump, all rows are new. The margin then waits so long for the list to rest. */
const REST_MS = 100;

interface Props<T> {
  rows: T[];
  heightOf(row: T): number;
  /** Draws a row with a `key`, at exactly its height. */
  draw(row: T, at: number): ComponentChildren;
  /** The row that must be in view. */
  at?: number;
  /** Called when the end is near. */
  onEnd?(): void;
  label: string;
  class?: string;
  /** Stands above the rows, and stays there. */
  head?: ComponentChildren;
}

export function Rows<T>({ rows, heightOf, draw, at, onEnd, label, class: kind, head }: Props<T>) {
  const frame = useRef<HTMLDivElement>(null);
  const [{ top, margin }, setView] = useState({ top: 0, margin: MARGIN });
  const setTop = (to: number) => setView({ top: to, margin: Math.abs(to - top) > MARGIN ? 0 : MARGIN });
  useEffect(() => {
    const timer = margin ? 0 : setTimeout(() => setView(it => ({ ...it, margin: MARGIN })), REST_MS);
    return () => clearTimeout(timer);
  }, [top, margin]);
  const tops = useMemo(() => {
    const all = [0];
    rows.forEach((row, index) => all.push(all[index] + heightOf(row)));
    return all;
  }, [rows]);
  const indexAt = (y: number) => {
    const behind = tops.findIndex(it => it > y);
    return behind < 0 ? rows.length : Math.max(0, behind - 1);
  };
  const [first, end] = [indexAt(top - margin), Math.min(rows.length, indexAt(top + innerHeight + margin) + 1)];
  useLayoutEffect(() => {
    const view = frame.current!;
    if (at === undefined || at < 0 || at >= rows.length) return;
    const headHeight = (view.lastElementChild as HTMLElement).offsetTop;
    view.scrollTop = Math.min(
      tops[Math.max(0, at - 1)],
      Math.max(view.scrollTop, tops[at + 1] + headHeight - view.clientHeight),
    );
  }, [at]);
  useEffect(() => void (end + 50 >= rows.length && onEnd?.()), [end + 50 >= rows.length, rows.length]);
  return (
    <div
      class={`rows scroll ${kind ?? ''}`}
      ref={frame}
      tabIndex={0}
      role="region"
      aria-label={label}
      onScroll={it => setTop(it.currentTarget.scrollTop)}
    >
      {head}
      <div style={{ height: `${tops[rows.length]}px`, paddingTop: `${tops[first]}px` }}>
        {rows.slice(first, end).map((row, index) => draw(row, first + index))}
      </div>
    </div>
  );
}
