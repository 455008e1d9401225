// A decision by key is shown at once and sent a little later, because most decisions can't be taken back.

import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { toast, toastProblem } from '../kit/dialog';
import { t } from '../words';

const HOLD_SECONDS = 4;

/** Keys of the work items that are decided here, so that lists leave them out before they are read again. */
export const decidedHere = signal<ReadonlySet<string>>(new Set());

export function markDecided(keys: string[], isDecided = true) {
  const all = new Set(decidedHere.value);
  keys.forEach(key => (isDecided ? all.add(key) : all.delete(key)));
  decidedHere.value = all;
}

const held: { send(): void; undo(): void }[] = [];

export const sendHeld = () => [...held].forEach(it => it.send());
export const undoLast = () => held.at(-1)?.undo();
addEventListener('pagehide', sendHeld);

/** `decide` says false if nothing was decided. */
export function hold(key: string, words: string, decide: () => Promise<boolean>) {
  const release = () => (held.splice(held.indexOf(entry), 1), clearTimeout(timer), removeToast());
  const entry = {
    undo: () => (release(), markDecided([key], false)),
    send() {
      release();
      decide()
        .catch(toastProblem)
        .then(isDone => isDone || markDecided([key], false));
    },
  };
  const timer = setTimeout(entry.send, HOLD_SECONDS * 1000);
  const removeToast = toast({ words, more: <Undo undo={entry.undo} /> });
  held.push(entry);
  markDecided([key]);
}

function Undo({ undo }: { undo(): void }) {
  const [left, setLeft] = useState(HOLD_SECONDS);
  useEffect(() => {
    const timer = setInterval(() => setLeft(it => it - 1), 1000);
    return () => clearInterval(timer);
  }, []);
  return (
    <button onClick={undo}>
      {t('Undo', '取消')} <span aria-hidden="true">{left}</span>
    </button>
  );
}
