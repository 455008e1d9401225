// Long work is cut into pieces, so that keys and clicks are answered between them.

import { options } from 'preact';
import { useEffect, useState } from 'preact/hooks';

/** Counts up to `wanted`, by `step` after each frame. Once it is there, it stays there. */
export function usePieces(wanted: number, step = 1) {
  const [count, setCount] = useState(0);
  useEffect(
    () => void (wanted && count < Infinity && setCount(count + step < wanted ? count + step : Infinity)),
    [count, !wanted],
  );
  return count;
}

let isPutOff = false;
let waiting: (() => void) | undefined;

function draw() {
  const render = waiting;
  [isPutOff, waiting] = [false, undefined];
  render?.();
}

options.debounceRendering = render => queueMicrotask(() => (isPutOff ? (waiting = render) : render()));
// No key or click may meet a page that is older than its state.
for (const name of ['keydown', 'beforeinput', 'pointerdown', 'click', 'paste']) addEventListener(name, draw, true);

/** Says that this task has worked for long. The page is then drawn in the next one. */
export function drawLater() {
  isPutOff = true;
  setTimeout(draw);
}
