// The shape of a company: departments inside each other, and who leads whom.

import type { Schema } from '../api/client';
import type { Directory } from '../api/known';

type Department = Schema['Department'];
export type Branch = Department & { depth: number; count: number };

export function byKey<T>(items: Iterable<T>, keysOf: (item: T) => string[]) {
  const found = new Map<string, T[]>();
  for (const item of items) {
    for (const key of keysOf(item)) {
      if (!found.has(key)) found.set(key, []);
      found.get(key)!.push(item);
    }
  }
  return found;
}

/** Each department behind its parent. Parents may be missing, or form a circle. */
export function treeOf({ departments, people }: Directory) {
  const [children, members] = [
    byKey(departments.values(), it => [it.parent ?? '']),
    byKey(people.values(), it => [it.department ?? '']),
  ];
  const tree = new Map<string, Branch>();
  const add = (it: Department, depth: number) => {
    if (tree.has(it.id)) return;
    tree.set(it.id, { ...it, depth, count: members.get(it.id)?.length ?? 0 });
    children.get(it.id)?.forEach(child => add(child, depth + 1));
  };
  const all = [...departments.values()];
  [...all.filter(it => !departments.has(it.parent ?? '')), ...all].forEach(it => add(it, 0));
  return [...tree.values()];
}

/** A department and those above it, nearest first. */
export function upward({ departments }: Directory, id?: string | null) {
  const found: Department[] = [];
  for (let it = departments.get(id ?? ''); it && !found.includes(it); it = departments.get(it.parent ?? ''))
    found.push(it);
  return found;
}

/** A person's own leader, or else the head of the nearest department that somebody else leads, as in the engine. */
export const leaderOf = (all: Directory, { id, leader, department }: Schema['Person']) =>
  [leader, ...upward(all, department).map(it => it.leader)].find(it => it && it !== id) ?? undefined;

/** The ids of all leaders above a person, nearest first. */
export function leadersAbove(all: Directory, id: string) {
  const found: string[] = [];
  for (let below = all.people.get(id); below;) {
    const leader = leaderOf(all, below);
    if (!leader || leader === id || found.includes(leader)) break;
    found.push(leader);
    below = all.people.get(leader);
  }
  return found;
}

/** A name that the directory does not have counts too, because a removed person leaves no entry. */
export const hasLeft = (all: Directory, id: string) => all.people.get(id)?.disabled ?? true;
