// Says which rows and columns of a large table are in view. Only those are drawn.

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { drawLater } from '../../kit/pieces';

/** The sizes in pixels. The style sheet has the first five as well. */
const COLUMN_PX = 108;
const HEAD_PX = 56;
const FOOT_PX = 60;
const ROW_PX = 42;
const LABELS_PX = 220;
const MARGIN_PX = 100;
/** So many rows are added to the page at a time. */
const PIECE_ROWS = 4;
/** A table with so few rows is drawn at once. */
const AT_ONCE_ROWS_MAX = 14;

/** Each row is an element with `data-row`. A row that was never drawn counts as one line. */
export function useWindow(rows: string[], columns: number) {
  const frame = useRef<HTMLDivElement>(null);
  const heights = useRef(new Map<string, number>()).current;
  const [view, setView] = useState({ top: 0, left: 0, width: 0, height: 0 });
  const tops = [0];
  rows.forEach((row, at) => tops.push(tops[at] + (heights.get(row) ?? ROW_PX)));
  const rowAt = (y: number) =>
    Math.max(
      0,
      tops.findLastIndex(it => it <= y),
    );
  const least = Math.min(rowAt(view.top - MARGIN_PX), Math.max(0, rows.length - 1));
  const wanted = Math.min(rows.length, rowAt(view.top + (view.height || innerHeight) + MARGIN_PX) + 1);
  // At the beginning and after a jump all rows are new. They come in pieces, with the one that was asked for.
  const drawn = useRef({ first: 0, end: 0, asked: -1, top: 0, isDue: false }).current;
  const piece = rows.length <= AT_ONCE_ROWS_MAX ? Infinity : drawn.isDue || drawn.top !== view.top ? PIECE_ROWS : 0;
  const isNear = drawn.first < wanted && drawn.end > least;
  const start = Math.min(wanted, Math.max(least, drawn.asked));
  const from = isNear ? drawn : { first: start, end: start };
  const isAsked = drawn.asked >= least && drawn.asked < wanted;
  const first = Math.max(least, Math.min(from.first - piece, isAsked ? drawn.asked : Infinity));
  const end = Math.min(wanted, Math.max(from.end + piece, isAsked ? drawn.asked + 1 : 0));
  Object.assign(drawn, { first, end, asked: -1, top: view.top, isDue: false });
  useEffect(() => {
    if (first <= least && end >= wanted) return;
    const timer = setTimeout(() => ((drawn.isDue = true), follow()));
    return () => clearTimeout(timer);
  });
  const left = Math.max(0, Math.min(columns, Math.floor(view.left / COLUMN_PX)) - 1);
  const right = Math.min(columns, left + Math.ceil(((view.width || innerWidth / 2) - LABELS_PX) / COLUMN_PX) + 2);
  const follow = () => {
    const it = frame.current!;
    setView({ top: it.scrollTop, left: it.scrollLeft, width: it.clientWidth, height: it.clientHeight });
  };
  const onScroll = () => {
    // A jump replaces all rows, which is too much for the frame that reports it.
    if (Math.abs(frame.current!.scrollTop - view.top) > view.height) drawLater();
    follow();
  };
  // After the frame, so that measuring makes no layout of its own.
  useEffect(() => {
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
    drawn.asked = row;
    const between = (now: number, least: number, most: number) => Math.min(most, Math.max(now, least));
    if (row >= 0) it.scrollTop = between(it.scrollTop, tops[row + 1] + HEAD_PX + FOOT_PX - it.clientHeight, tops[row]);
    const labels = it.querySelector<HTMLElement>('.lab')!.offsetWidth;
    if (column >= 0)
      it.scrollLeft = between(it.scrollLeft, labels + (column + 1) * COLUMN_PX - it.clientWidth, column * COLUMN_PX);
    follow();
  };
  return {
    frame,
    onScroll,
    reveal,
    rows: {
      first,
      end,
      style: {
        paddingTop: `${tops[first]}px`,
        paddingBottom: `${tops[rows.length] - tops[end]}px`,
        // While rows are exchanged the table must not shrink, or the browser would scroll back from its end.
        minHeight: first ? `${tops[rows.length]}px` : undefined,
      },
    },
    columns: { first: left, end: right },
  };
}
