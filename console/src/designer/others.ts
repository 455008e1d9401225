// The other files of a draft: what they bring, and what is deployed under those keys.

import { get, problemOf } from '../api/client';
import { isSame } from '../kit/same';
import type { File } from './content';
import { read, type Process } from './file/cards';
import { compare } from './file/compare';
import { idOf, processOf } from './file/graph';
import { all, child, children, parse, set, write } from './file/xml';

/** Attributes that hold the key of a process or a decision. */
const KEYS =
  /(^|:)(calledElement|processId|processRef|decision|decisionId|decisionRef|bpmnElement|dmnElementRef|href)$/;
const BROUGHT = /^(process|decision)$/;

/** Gives nothing for what is not there, or what the person may not read. */
export const ifKnown = <T>(reading: Promise<T>) =>
  reading.catch(error => {
    if (!/NOT_FOUND|NOT_AUTHORIZED/.test(problemOf(error).code)) throw error;
    return undefined;
  });

/** The first decision or process of a file. The checks tell of a file that has none. */
function namedIn(xml: string) {
  try {
    const root = parse(xml);
    const decision = child(root, 'decision');
    return { key: idOf(decision ?? processOf(root)), isDecision: Boolean(decision) };
  } catch {
    return undefined;
  }
}

/** What a publication of this file would replace. */
export async function deployedAs({ name, xml }: File): Promise<File | undefined> {
  const of = namedIn(xml);
  if (!of) return undefined;
  const found = await ifKnown<{ xml: string }>(
    of.isDecision
      ? get('/v1/decisions/{decision_id}', { decision_id: of.key })
      : get('/v1/definitions/{definition_key}', { definition_key: of.key }),
  );
  return found && { name, xml: found.xml };
}

/** The other processes in the file of this one that are deployed with another content. A publication replaces them. */
export async function replacedWith(process: Process) {
  const keys = children(parse(process.xml), 'process')
    .map(idOf)
    .filter(it => it !== process.id);
  const replaced = keys.map(async definition_key => {
    const deployed = await ifKnown(get('/v1/definitions/{definition_key}', { definition_key }));
    const [theirs, own] = [deployed?.xml ?? process.xml, process.xml].map(it => read(it, definition_key));
    const ownOf = ({ name, documentation, own, rules }: Process) => [name, documentation, own, rules];
    return compare(theirs, own).some(it => it.id) || !isSame(ownOf(theirs), ownOf(own))
      ? [theirs.name || theirs.id]
      : [];
  });
  return (await Promise.all(replaced)).flat();
}

/**
 * The files for a copy of the process `from`. It shares what is deployed. Other files get keys that begin with `to`, so
 * that its publication changes nothing of the original.
 */
export async function withOwnKeys([main, ...others]: File[], from: string, to: string): Promise<File[]> {
  const deployed = await Promise.all(others.map(deployedAs));
  const files = [main, ...others.filter((it, at) => namedIn(it.xml) && it.xml !== deployed[at]?.xml)];
  const roots = files.map(it => parse(it.xml));
  const own = (name: string) => (name.startsWith(`${from}-`) ? to + name.slice(from.length) : `${to}-${name}`);
  const brought = roots.slice(1).flatMap(root => root.children.filter(it => BROUGHT.test(it.key)));
  const keys = new Set(brought.map(idOf));
  for (const element of roots.flatMap(it => all(it)))
    for (const { key, value } of element.attributes) {
      const [, mark, named] = /^(#?)(.*)$/s.exec(value)!;
      const isKey = key === 'id' ? brought.includes(element) : KEYS.test(key) && element.key !== 'bpmndi:BPMNShape';
      if (isKey && keys.has(named)) set(element, key, mark + own(named));
    }
  return files.map(({ name }, at) => ({ name: at ? own(name) : name, xml: write(roots[at]) }));
}
