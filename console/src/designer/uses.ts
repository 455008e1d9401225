// Which files of a draft its process uses. In doubt, a file counts as used.

import type { File } from './content';
import { idOf } from './file/graph';
import { children, get, type Element } from './file/xml';
import { rootIn } from './settings/dmn';

/** A formula in the place of a key may mean any file. Flowable has the key in a field. */
const COMPUTED_KEY =
  /\b(calledElement|processId|decision(Id|Ref|TableReferenceKey)?)\s*=\s*["'](\s*=|[^"']*[$#]\{)|ReferenceKey["'][^>]*>\s*<[^>]*>\s*(<!\[CDATA\[)?[^<]*[$#]\{/;
const IMPORT = /\bimport\s[^>]*?\bnamespace\s*=\s*["'](.*?)["']/g;

const roots = new WeakMap<File, Element | undefined>();
const rootOf = (file: File) => roots.get(file) ?? roots.set(file, rootIn(file.xml)).get(file);

/** What a step can name in a file. */
const offeredIn = (root?: Element) =>
  root?.children.filter(it => /^(process|decision|decisionService|businessKnowledgeModel)$/.test(it.key)) ?? [];

/** Each engine names a key in its own attribute or element. */
const names = (xml: string, key: string) =>
  new RegExp(`["'#>[]\\s*${key.replace(/[^\w]/g, '\\$&')}\\s*["'<\\]]`).test(xml);

const uses = (xml: string, root?: Element) =>
  offeredIn(root).some(it => names(xml, idOf(it))) ||
  [...xml.matchAll(IMPORT)].some(it => it[1] === get(root, 'namespace'));

/** A process that a message, a signal or a timer starts needs no step that names it. */
const startsByEvent = (root?: Element) =>
  offeredIn(root)
    .flatMap(it => children(it, 'startEvent'))
    .some(start => start.children.some(it => /eventDefinition/i.test(it.key)));

/** The files that the process does not need, nor any file that it needs. Each comes with what it offers. */
export function unusedBy(xml: string, others: File[]) {
  const unused = new Set(others);
  const used = [xml];
  for (const user of used) {
    if (!unused.size || COMPUTED_KEY.test(user)) return [];
    for (const file of unused)
      if (uses(user, rootOf(file)) || startsByEvent(rootOf(file))) (unused.delete(file), used.push(file.xml));
  }
  return [...unused].map(file => ({ file, offered: offeredIn(rootOf(file)) }));
}
