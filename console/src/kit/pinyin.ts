// Finds Chinese names by their pinyin. The dictionary is large, so it is loaded when a search first needs it.

import { signal } from '@preact/signals';

const library = signal<typeof import('pinyin-pro')>();
let isLoading = false;
const syllables = new Map<string, string[]>();

/** A component that asks this, or `soundsLike`, is drawn again when the dictionary has come. */
export const hasPinyin = () => Boolean(library.value);

function load() {
  isLoading = true;
  import('pinyin-pro').then(
    it => (library.value = it),
    () => {},
  );
}

/** True if the letters spell syllables from one on, each whole or by its beginning: zhangwei, zw, zhangw or wei. */
function spells(letters: string, sounds: string[], at: number): boolean {
  if (!letters) return true;
  const sound = sounds[at] ?? '';
  for (let length = sound.length; length > 0; length--) {
    if (letters.startsWith(sound.slice(0, length)) && spells(letters.slice(length), sounds, at + 1)) return true;
  }
  return false;
}

/** `wanted` is in small letters. A family name may sound unlike the same character elsewhere, as 曾 and 单 do. */
export function soundsLike(name: string | null | undefined, wanted: string, isPerson = false) {
  if (!name || !/^[a-z][a-z' ]*$/.test(wanted) || !/\p{sc=Han}/u.test(name)) return false;
  if (!isLoading) load();
  if (!library.value) return false;
  const key = `${isPerson} ${name}`;
  if (!syllables.has(key)) {
    const options = { type: 'array', toneType: 'none', v: true, surname: isPerson ? 'head' : 'off' } as const;
    syllables.set(key, library.value.pinyin(name.toLowerCase(), options));
  }
  const [letters, sounds] = [wanted.replace(/[' ]/g, ''), syllables.get(key)!];
  return sounds.some((_, at) => spells(letters, sounds, at));
}
