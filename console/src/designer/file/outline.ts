// The flow as a tree of ids, and what has changed its place. Comparing and merging both stand on it.

import type { Branch, Card, Process } from './cards';

/** A card with its branches, a branch with its steps, or the process with its steps. */
export interface Item {
  id: string;
  parent: string;
  children: string[];
  card?: Card;
  branch?: Branch;
}

/** All items in reading order. The process has the id ''. */
export type Outline = Map<string, Item>;

export function outlineOf(process: Process): Outline {
  const outline: Outline = new Map([['', { id: '', parent: '', children: idsOf(process.steps) }]]);
  const add = (card: Card, parent: string) => {
    outline.set(card.id, { id: card.id, parent, children: idsOf(card.branches), card });
    for (const branch of card.branches) {
      outline.set(branch.id, { id: branch.id, parent: card.id, children: idsOf(branch.steps), branch });
      branch.steps.forEach(it => add(it, branch.id));
    }
  };
  process.steps.forEach(it => add(it, ''));
  return outline;
}

export const idsOf = (list: { id: string }[]) => list.map(it => it.id);

/** What is set at an item itself, without its place and without what is in it. */
export function contentOf({ card, branch }: Item) {
  if (card) return [card.kind, card.name, card.documentation, card.own, card.rules];
  return branch && [branch.name, branch.when, branch.isOtherwise];
}

/** The item and everything in it. */
export const idsWithin = (outline: Outline, id: string): string[] => [
  id,
  ...outline.get(id)!.children.flatMap(it => idsWithin(outline, it)),
];

/** As many entries as possible that both lists have in the same order. No list has an entry twice. */
export function staying(before: string[], after: string[]) {
  const places = new Map(before.map((it, at) => [it, at]));
  type Run = { id: string; before?: Run };
  // For each length, the run of that length which ends earliest.
  const runs: Run[] = [];
  for (const id of after.filter(it => places.has(it))) {
    const length = runs.findLastIndex(it => places.get(it.id)! < places.get(id)!) + 1;
    runs[length] = { id, before: runs[length - 1] };
  }
  const found = new Set<string>();
  for (let run = runs.at(-1); run; run = run.before) found.add(run.id);
  return found;
}

/** The items that both have, and that stand elsewhere afterwards. */
export function movedBetween(before: Outline, after: Outline) {
  const moved = ({ id, children }: Item) => {
    const stays = staying(before.get(id)?.children ?? [], children);
    return children.filter(it => before.has(it) && !stays.has(it));
  };
  return new Set([...after.values()].flatMap(moved));
}

/** The entries that are `wanted`, in their order, with what I have added or moved behind the same entry as in mine. */
export function mergeOrder(base: string[], mine: string[], theirs: string[], wanted: (id: string) => boolean) {
  const [myStay, theirStay] = [staying(base, mine), staying(base, theirs)];
  const [known, own] = [new Set(base), new Set(mine)];
  const order = theirs.filter(it => wanted(it) && (myStay.has(it) || !own.has(it)));
  const placed = new Set(order);
  let last: string | undefined;
  for (const id of mine.filter(wanted)) {
    if (!placed.has(id)) order.splice(last === undefined ? 0 : order.indexOf(last) + 1, 0, id);
    // What they have moved away takes nothing of mine with it.
    if (!placed.has(id) || theirStay.has(id) || !known.has(id)) last = id;
  }
  return order;
}
