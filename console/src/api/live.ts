// Keeps what a page shows fresh: it is read again when the server's stream says that something has changed.

import { useEffect, useRef, useState } from 'preact/hooks';
import { base } from './base';
import { get, ownChanges, problemOf, type Problem, type Schema } from './client';

/** Gets the keys of the instances that have changed; null if anything may have. */
type Listener = (keys: string[] | null) => void;
const listeners = new Set<Listener>();
const tell: Listener = keys => listeners.forEach(it => it(keys));
ownChanges.subscribe(() => tell(null));

const RETRY_MS = 1500;
/** A page that others keep changing is read at most this often. */
const PAUSE_MS = 1000;

/** Follows the changes. A hidden tab does not, because a browser has only a few connections to one server. */
export function followChanges() {
  let stream: EventSource | undefined;
  let cursor = '';
  let retry = 0;
  const open = () => {
    stream?.close();
    clearTimeout(retry);
    if (document.hidden) return;
    stream = new EventSource(`${base}/v1/changes${cursor && `?cursor=${encodeURIComponent(cursor)}`}`);
    stream.onmessage = event => {
      const changes: Schema['Changes'] = JSON.parse(event.data);
      // What happened between the first read of a page and the begin of the stream is not in the stream.
      if (changes.missed || !cursor) tell(null);
      else if (changes.instance_keys.length) tell(changes.instance_keys);
      cursor = changes.cursor;
    };
    stream.onerror = () => {
      if (stream?.readyState === EventSource.CLOSED) cursor = '';
      stream?.close();
      // A stream can't say why it has ended. This call shows whether the server or the session is gone.
      retry = setTimeout(() => get('/v1/me').then(open, open), RETRY_MS);
    };
  };
  document.addEventListener('visibilitychange', open);
  open();
}

export interface Loaded<T> {
  /** The last answer. It stays while the next one is on its way, or fails. */
  data?: T;
  problem?: Problem;
  /** True while the answer is still that of earlier inputs. */
  isStale: boolean;
  reload(): void;
}

interface Options {
  /** Reads again when any instance changes, or the one with this key. Own changes always count. */
  live?: true | string;
  /** Waits so long after the inputs have changed, and keeps the last answer meanwhile. */
  delayMs?: number;
  /** Keeps the last answer when the inputs change. */
  keeps?: boolean;
  /** Reads again at this interval. */
  everyMs?: number;
}

/** Reads something for a component: one request at a time, and again while the server is away. */
export function useLoad<T>(load: () => Promise<T> | null, inputs: unknown[], options: Options = {}): Loaded<T> {
  const key = JSON.stringify(inputs);
  const [state, setState] = useState<{ key: string; data?: T; problem?: Problem }>({ key });
  const reload = useRef(() => {});
  useEffect(() => {
    let [isOver, isBusy, isWanted, timer, endedAt] = [false, false, false, 0, 0];
    const later = (ms: number) => (timer ||= setTimeout(run, ms));
    const run = async () => {
      clearTimeout(timer);
      timer = 0;
      isWanted = isBusy;
      if (isBusy) return;
      isBusy = true;
      try {
        const data = (await load()) ?? undefined;
        if (!isOver) setState({ key, data });
      } catch (error) {
        const problem = problemOf(error);
        if (!isOver)
          setState(old => ({ key, data: problem.isOpen && old.key === key ? old.data : undefined, problem }));
        if (!isOver && problem.isOpen) later(RETRY_MS);
      }
      [isBusy, endedAt] = [false, performance.now()];
      if (isOver) return;
      if (isWanted) run();
      else if (options.everyMs) later(options.everyMs);
    };
    const listener: Listener = keys => {
      if (!keys) run();
      else if (options.live === true || keys.includes(options.live!))
        later(Math.max(0, endedAt + PAUSE_MS - performance.now()));
    };
    reload.current = run;
    if (options.live) listeners.add(listener);
    if (options.delayMs && (state.data || state.problem)) later(options.delayMs);
    else run();
    return () => {
      isOver = true;
      clearTimeout(timer);
      listeners.delete(listener);
    };
  }, [key]);
  const holds = state.key === key || options.keeps || options.delayMs;
  return {
    data: holds ? state.data : undefined,
    problem: holds ? state.problem : undefined,
    isStale: state.key !== key,
    reload: () => reload.current(),
  };
}
