// What a file holds that changes nothing of what it does: comments, places in lanes, and shapes that were moved by hand.

import { isSame } from '../../kit/same';
import type { Process } from './cards';
import { idOf, isNode, processOf, referenceOf } from './graph';
import { isTidy } from './shapes';
import { all, child, get, parse, textOf } from './xml';

/** An entry about a node has its id. */
export type Writing = Map<string, { node?: string; said: unknown }>;

export function writingOf(process: Process): Writing {
  const root = parse(process.xml);
  const scope = processOf(root, process.id);
  const nodes = new Set(all(scope).filter(isNode).map(idOf));
  const writing: Writing = new Map();
  for (const comment of process.xml.match(/<!--.*?-->/gs) ?? []) writing.set(comment, { said: true });
  // Each edit moves the shapes of a tidy drawing, and so their places say nothing.
  const isDrawnAnew = isTidy(scope, process);
  if (isDrawnAnew) writing.set('tidy', { said: true });
  for (const it of all(root)) {
    const node = it.key === 'flowNodeRef' ? textOf(it).trim() : referenceOf(it, 'bpmnElement');
    if (!nodes.has(node)) continue;
    const place = ['x', 'y'].map(key => get(child(it, 'dc:Bounds'), key));
    if (it.key === 'flowNodeRef') writing.set(`${node} ${idOf(it.parent)}`, { node, said: true });
    else if (!isDrawnAnew) writing.set(node, { node, said: place });
  }
  return writing;
}

/** True if `result` lacks a change from `base` to `side`. Only the nodes that `stay` count. */
export function lacksWriting(base: Writing, side: Writing, result: Writing, stays: (node: string) => boolean) {
  const hasGrown = [...side.values()].some(it => it.node && !base.has(it.node));
  return [...base, ...side].some(([key, { node }]) => {
    const [old, wanted, now] = [base, side, result].map(it => it.get(key)?.said);
    // A shape that has made room for a new step stands elsewhere once it has made room for those of both sides.
    if (hasGrown && key === node && !isSame(old, now)) return false;
    return (!node || stays(node)) && !isSame(old, wanted) && !isSame(wanted, now);
  });
}
