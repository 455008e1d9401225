// The bytes of a file and its text. `encode(decode(bytes))` gives the same bytes.

import { t } from '../../words';

const LATIN = /^(iso[-_]?8859-1|latin-?1)$/;

const declaredIn = (text: string) =>
  /^<\?xml[^>]*encoding\s*=\s*["']([\w.-]+)/.exec(text)?.[1].toLowerCase() ?? 'utf-8';

/** A byte order mark stays in the text. Throws an error for people if the bytes could not be written back. */
export function decode(bytes: Uint8Array) {
  const encoding = declaredIn(String.fromCharCode(...bytes.subarray(0, 200)));
  try {
    if (LATIN.test(encoding)) return Array.from(bytes, it => String.fromCharCode(it)).join('');
    const text = new TextDecoder(isUtf8(encoding) ? 'utf-8' : encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
    if (!text.includes('\0')) return text;
  } catch {
    // The message below says what to do.
  }
  throw new Error(t('The file can’t be read as text. Save it as UTF-8.', '无法读取文件的文字。请把它另存为 UTF-8。'));
}

export function encode(xml: string): Uint8Array<ArrayBuffer> {
  const encoding = declaredIn(xml);
  if (isUtf8(encoding) || !/[^\0-\x7f]/.test(xml)) return new TextEncoder().encode(xml);
  const table = tableOf(encoding);
  const plain = (text: string) => [...text].map(it => it.charCodeAt(0));
  return Uint8Array.from([...xml].flatMap(it => table.get(it) ?? plain(it < '\x80' ? it : `&#${it.codePointAt(0)};`)));
}

/** The engine reads all of these as UTF-8. */
const isUtf8 = (encoding: string) => /^(utf|(us-)?ascii)/.test(encoding);

/** Browsers can only write UTF-8. The bytes of another encoding are found by reading all of one and two bytes. */
function tableOf(encoding: string) {
  const [decoder, table] = [new TextDecoder(encoding), new Map<string, number[]>()];
  const learn = (...bytes: number[]) => {
    const text = LATIN.test(encoding) ? String.fromCharCode(...bytes) : decoder.decode(Uint8Array.from(bytes));
    const isCharacter = text.length === 1 && text !== '\ufffd';
    if (isCharacter) table.set(text, bytes);
    return isCharacter;
  };
  for (let first = 0x80; first <= 0xff; first++)
    if (!learn(first)) for (let second = 0x40; second <= 0xff; second++) learn(first, second);
  return table;
}
