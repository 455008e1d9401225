// Long work is cut into pieces, so that keys and clicks are answered between them.

import { batch, computed, signal } from '@preact/signals';
import { options } from 'preact';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

/** Counts up to `wanted`, by `step` after each frame. Once it is there, it stays there. */
export function usePieces(wanted: number, step = 1) {
  const [count, setCount] = useState(0);
  useEffect(
    () => void (wanted && count < Infinity && setCount(count + step < wanted ? count + step : Infinity)),
    [count, !wanted],
  );
  return count;
}

/** What was put off follows in two tasks: the page first thinks, and then it draws. */
const thinksLater = signal(false);
let drawsLater = false;
const thoughts: (() => void)[] = [];
let waiting: (() => void) | undefined;
const beforeFrame = new Set<() => void>();

function think() {
  batch(() => {
    thinksLater.value = false;
    thoughts.splice(0).forEach(act => act());
  });
}

function draw() {
  think();
  const render = waiting;
  [drawsLater, waiting] = [false, undefined];
  render?.();
}

function catchUp(event: Event) {
  // This one comes with the Enter key, in the task that has just put the drawing off.
  if ((event as InputEvent).inputType === 'insertLineBreak') return;
  draw();
  beforeFrame.forEach(act => act());
}

options.debounceRendering = render => queueMicrotask(() => (drawsLater ? (waiting = render) : render()));
// No key or click may meet a page that is older than its state.
for (const name of ['keydown', 'beforeinput', 'pointerdown', 'click', 'paste']) addEventListener(name, catchUp, true);

declare const scheduler: { postTask(act: () => void, how: { priority: string }): void };

/** After a key, a timer would wait for a frame, and the next key would often have to catch up. Safari has only timers. */
const next = (act: () => void) =>
  'scheduler' in globalThis ? scheduler.postTask(act, { priority: 'user-blocking' }) : setTimeout(act);

/** Says that this task has worked for long. The page is then drawn in a later one. */
export function drawLater() {
  thinksLater.value = drawsLater = true;
  next(() => (think(), next(draw)));
}

/** Acts at once. After `drawLater`, it acts in the next task, before the page is drawn. */
export const beforeDrawing = (act: () => void) => void (thinksLater.peek() ? thoughts.push(act) : act());

/** Like `computed`, and as exact for whoever asks. But after `drawLater`, its readers hear of a change in the next task. */
export function paced<T>(compute: () => T) {
  const exact = computed(compute);
  let last: T;
  const told = computed(() => (thinksLater.value ? last : (last = exact.value)));
  return {
    peek: () => exact.peek(),
    get value() {
      return (told.value, exact.peek());
    },
  };
}

/** For an effect that needs the layout, such as scrolling. It runs with the next frame, which makes one anyway. */
export function useBeforeFrame(effect: () => void, inputs: unknown[]) {
  useLayoutEffect(() => {
    const run = () => beforeFrame.delete(run) && effect();
    beforeFrame.add(run);
    requestAnimationFrame(run);
    return () => void beforeFrame.delete(run);
  }, inputs);
}
