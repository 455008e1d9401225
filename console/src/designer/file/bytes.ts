// The text of a file that somebody opens. The engine reads only UTF-8, so a file is saved as that.

import { t } from '../../words';

const DECLARATION = /^(\ufeff?<\?xml[^>]*encoding\s*=\s*["'])([\w.-]+)/;

/**
 * A file in UTF-8 or plain ASCII keeps every byte, also a byte order mark. Any other gets a declaration that says UTF-8.
 * Throws an error for people if the bytes are not what the file declares.
 */
export function decode(bytes: Uint8Array) {
  const head = String.fromCharCode(...bytes.subarray(0, 200));
  const marked = { '\xff\xfe': 'utf-16le', '\xfe\xff': 'utf-16be' }[head.slice(0, 2)];
  const declared = DECLARATION.exec(head)?.[2] ?? '';
  const other =
    marked ?? (/^(utf|(us-)?ascii|$)/i.test(declared) || bytes.every(it => it < 0x80) ? undefined : declared);
  try {
    const text = new TextDecoder(other, { fatal: true, ignoreBOM: !other }).decode(bytes);
    return other ? text.replace(DECLARATION, '$1UTF-8') : text;
  } catch {
    throw new Error(t('The file can’t be read as text. Save it as UTF-8.', '无法读取文件的文字。请把它另存为 UTF-8。'));
  }
}
