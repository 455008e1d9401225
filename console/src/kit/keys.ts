// Keys. A page says which ones it has, and `?` lists them.

import { useLayoutEffect, useRef } from 'preact/hooks';

/** The key, such as `j`, `shift+x`, `mod+Enter` or `g w`; what it does in words; and the function. */
export type Key = [key: string, words: string, act: () => unknown];

const scopes: { current: Key[] }[] = [];
const SEQUENCE_MS = 1000;
let sequenceAt = 0;

export const MOD = /Mac|iP/.test(navigator.platform) ? '⌘' : 'Ctrl ';

export const allKeys = () => scopes.flatMap(it => it.current);

export function useKeys(keys: Key[]) {
  const scope = useRef(keys);
  scope.current = keys;
  useLayoutEffect(() => {
    scopes.unshift(scope);
    return () => void scopes.splice(scopes.indexOf(scope), 1);
  }, []);
}

/** How a key is printed. */
export function capOf(key: string) {
  const signs = {
    'mod+': MOD,
    'shift+': '⇧',
    Enter: '↵',
    Escape: 'Esc',
    ArrowLeft: '←',
    ArrowRight: '→',
    ArrowUp: '↑',
    ArrowDown: '↓',
  };
  return Object.entries(signs).reduce(
    (cap, [name, sign]) => cap.replace(name, sign),
    key.replace(/\b[a-z]\b/g, it => it.toUpperCase()),
  );
}

/** The field into which the person types. If others take it away with their work, the next letters are still text. */
let typedIn: Element | null = null;
addEventListener('input', event => (typedIn = event.target as Element));
for (const name of ['pointerdown', 'popstate']) addEventListener(name, () => (typedIn = null));

addEventListener('keydown', event => {
  const endsText =
    event.key === 'Enter' &&
    (typedIn?.tagName === 'INPUT' || (typedIn?.isConnected && (event.ctrlKey || event.metaKey)));
  if (endsText || event.key === 'Escape' || event.key === 'Tab') typedIn = null;
  if (typedIn?.tagName === 'TEXTAREA' && !typedIn.isConnected) return;
  if (
    event.isComposing ||
    event.altKey ||
    event.defaultPrevented ||
    !event.key ||
    document.querySelector('dialog[open]')
  )
    return;
  const target = event.target as HTMLElement;
  const hasMod = event.metaKey || event.ctrlKey;
  if (!hasMod && target.matches('input:not([type=checkbox], [type=range]), textarea, select')) {
    if (event.key === 'Escape') target.blur();
    return;
  }
  if (!hasMod && ['Enter', ' '].includes(event.key) && target.matches('a, button, summary, input')) return;
  const own = event.key === ' ' ? 'Space' : event.key.length === 1 ? event.key.toLowerCase() : event.key;
  const hasShift = event.shiftKey && /^[a-z]/i.test(own);
  const first = event.timeStamp - sequenceAt < SEQUENCE_MS && sequenceAt ? 'g ' : '';
  const name = `${first}${hasMod ? 'mod+' : ''}${hasShift ? 'shift+' : ''}${own}`;
  sequenceAt = name === 'g' ? event.timeStamp : 0;
  // A key that is held down moves, but it decides only once.
  const found = allKeys().find(it => it[0] === name);
  if (!found || (event.repeat && !/^(j|k|(shift\+)?Arrow.*)$/.test(name))) return;
  event.preventDefault();
  found[2]();
});
