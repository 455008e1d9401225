// What a person has typed and not sent. The tab keeps it through a reload, also what the server takes as no draft.

import { useState } from 'preact/hooks';
import { parseExact } from './exact';
import { session } from './session';

const keyOf = (name: string) => `${session.value.user} ${name}`;

export const dropUnsent = (...names: string[]) => names.forEach(it => sessionStorage.removeItem(keyOf(it)));

export function unsent<T>(name: string): T | null {
  return parseExact(sessionStorage.getItem(keyOf(name)) ?? 'null');
}

export const keepUnsent = (name: string, value: unknown) => sessionStorage.setItem(keyOf(name), JSON.stringify(value));

/** Like `useState`. The name must not change while the component lives. */
export function useUnsent<T>(name: string, first: T) {
  const [value, setValue] = useState<T>(() => unsent<T>(name) ?? first);
  const set = (next: (old: T) => T) =>
    setValue(old => {
      const now = next(old);
      keepUnsent(name, now);
      return now;
    });
  return [value, set] as const;
}
