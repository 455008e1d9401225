// Files of the draft that no step uses. They stay until somebody takes them out, because a cut step may be pasted again.

import { joined, t } from '../../words';
import type { File } from '../content';
import { idOf } from '../file/graph';
import { get } from '../file/xml';
import { broughtBy } from '../others';
import { quoted, type Finding } from './finding';

/** A formula in the place of a key may mean any file. */
const COMPUTED_KEY = /\b(calledElement|processId|decision(Id|Ref)?)=["']\s*(=|[$#]\{)/;

/** Each engine names a key in its own attribute or element. */
const names = (xml: string, key: string) =>
  [`"${key}"`, `'${key}'`, `#${key}"`, `>${key}<`, `[${key}]`].some(it => xml.includes(it));

export function unusedFiles(xml: string, others: File[]): Finding[] {
  const unused = new Map(others.map(it => [it, broughtBy(it)]));
  const used = [xml];
  for (const user of used) {
    if (!unused.size || COMPUTED_KEY.test(user)) return [];
    for (const [file, brought] of unused)
      if (brought.some(it => names(user, idOf(it)))) (unused.delete(file), used.push(file.xml));
  }
  return [...unused].map(([file, brought]) => {
    const title = quoted(joined(brought.map(it => get(it, 'name') || idOf(it))) || file.name);
    return {
      isError: false,
      words: t(`No step uses ${title}, but it is published too.`, `没有步骤用到${title}，但它仍会一起发布。`),
      repair: { words: t('Take it out of the draft', '从草稿中移除'), removes: file.name },
    };
  });
}
