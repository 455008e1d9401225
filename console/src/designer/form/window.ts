// Says which rows and columns of a large table are in view. Only those are drawn.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';

/** The sizes in pixels. The style sheet has the first four as well. */
const COLUMN_PX = 108;
const HEAD_PX = 56;
const FOOT_PX = 60;
const ROW_PX = 42;
const MARGIN_PX = 200;

/** Each row is an element with `data-row`. A row that was never drawn counts as one line. */
export function useWindow(rows: string[], columns: number) {
  const frame = useRef<HTMLDivElement>(null);
  const heights = useRef(new Map<string, number>()).current;
  const [view, setView] = useState({ top: 0, left: 0 });
  const tops = [0];
  rows.forEach((row, at) => tops.push(tops[at] + (heights.get(row) ?? ROW_PX)));
  const rowAt = (y: number) =>
    Math.max(
      0,
      tops.findLastIndex(it => it <= y),
    );
  const first = Math.min(rowAt(view.top - MARGIN_PX), Math.max(0, rows.length - 1));
  const end = Math.min(rows.length, rowAt(view.top + innerHeight + MARGIN_PX) + 1);
  const left = Math.max(0, Math.min(columns, Math.floor(view.left / COLUMN_PX)) - 1);
  const right = Math.min(columns, left + Math.ceil((frame.current?.clientWidth ?? innerWidth / 2) / COLUMN_PX) + 1);
  const follow = () => setView({ top: frame.current!.scrollTop, left: frame.current!.scrollLeft });
  useLayoutEffect(() => {
    for (const it of frame.current!.querySelectorAll<HTMLElement>('[data-row]'))
      heights.set(it.dataset.row!, it.offsetHeight);
  });
  useLayoutEffect(() => {
    const observer = new ResizeObserver(follow);
    observer.observe(frame.current!);
    return () => observer.disconnect();
  }, []);
  const reveal = (row: number, column: number) => {
    const it = frame.current!;
    const between = (now: number, least: number, most: number) => Math.min(most, Math.max(now, least));
    if (row >= 0) it.scrollTop = between(it.scrollTop, tops[row + 1] + HEAD_PX + FOOT_PX - it.clientHeight, tops[row]);
    const labels = it.querySelector<HTMLElement>('.lab')!.offsetWidth;
    if (column >= 0)
      it.scrollLeft = between(it.scrollLeft, labels + (column + 1) * COLUMN_PX - it.clientWidth, column * COLUMN_PX);
    follow();
  };
  return {
    frame,
    follow,
    reveal,
    rows: {
      first,
      end,
      style: { paddingTop: `${tops[first]}px`, paddingBottom: `${tops[rows.length] - tops[end]}px` },
    },
    columns: { first: left, end: right },
  };
}
