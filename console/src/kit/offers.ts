// What a picker offers: the tree of departments while nothing is typed, and else what fits the text.

import { groupName } from '../api/groups';
import type { Schema } from '../api/client';
import type { Directory } from '../api/known';
import { treeOf, upward } from '../directory/tree';
import { t } from '../words';
import { soundsLike } from './pinyin';

export type Kind = 'people' | 'departments' | 'groups';

export interface Offer {
  id: string;
  name: string;
  /** What tells it from others of the same name. */
  about?: string;
  /** For a row that is not chosen, but leads into the department with this id, or back to it. */
  leads?: 'in' | 'back';
  depth?: number;
}

const titleOf = (it: { id: string; name?: string | null }) => it.name ?? it.id;

/** 0 for the whole name, 1 for a part or the sound of it, and -1 if it does not fit. */
function rankOf(it: { id: string; name?: string | null }, wanted: string, isPerson = false) {
  const names = [it.id, titleOf(it)].map(name => name.toLowerCase());
  if (names.includes(wanted)) return 0;
  return names.some(name => name.includes(wanted)) || soundsLike(it.name, wanted, isPerson) ? 1 : -1;
}

export function personOffer(all: Directory, it: Schema['Person']): Offer {
  const department = it.department && (all.departments.get(it.department)?.name ?? it.department);
  return { id: it.id, name: titleOf(it), about: [department, it.title, it.name && it.id].filter(Boolean).join(' · ') };
}

/** Each word must fit the person or one of the departments above them. Those whose name fits come first. */
function peopleFor(all: Directory, wanted: string) {
  const words = wanted.split(/\s+/);
  const departments = [...all.departments.values()];
  const inside = words.map(word => {
    const named = new Set(departments.filter(it => rankOf(it, word) >= 0));
    return new Set(departments.filter(it => upward(all, it.id).some(above => named.has(above))).map(it => it.id));
  });
  const ranked: Schema['Person'][][] = [[], [], []];
  for (const it of all.people.values()) {
    if (it.disabled) continue;
    const rank = rankOf(it, wanted, true);
    const fits = (word: string, at: number) => inside[at].has(it.department ?? '') || rankOf(it, word, true) >= 0;
    if (rank >= 0 || words.every(fits)) ranked.at(rank)!.push(it);
  }
  return ranked.flat().map(it => personOffer(all, it));
}

/** One level of the tree: the way back, the departments in it, and its people. */
function levelOf(all: Directory, place?: string) {
  const tree = treeOf(all);
  const tops = tree.filter(it => !it.depth);
  const top = tops.length === 1 ? tops[0].id : '';
  const here = place || top;
  const below = here ? tree.filter(it => it.depth && it.parent === here) : tops;
  const isHere = ({ department }: Schema['Person']) =>
    all.departments.has(department ?? '') ? department === here : here === top;
  const path = upward(all, here).map(titleOf).reverse().join(' / ');
  const parent = tree.find(it => it.id === here && it.depth)?.parent ?? '';
  return [
    ...(here === top ? [] : [{ id: parent, name: t('Back', '返回'), about: path, leads: 'back' as const }]),
    ...below.map(it => ({ id: it.id, name: titleOf(it), leads: 'in' as const })),
    ...[...all.people.values()].filter(it => !it.disabled && isHere(it)).map(it => personOffer(all, it)),
  ];
}

function departmentsFor(all: Directory, wanted: string): Offer[] {
  const tree = treeOf(all);
  if (!wanted) return tree.map(it => ({ id: it.id, name: titleOf(it), depth: it.depth }));
  const about = (id: string) => upward(all, id).slice(1).map(titleOf).reverse().join(' / ');
  const fitting = [0, 1].flatMap(rank => tree.filter(it => rankOf(it, wanted) === rank));
  return fitting.map(it => ({ id: it.id, name: titleOf(it), about: about(it.id) }));
}

/** `wanted` is in small letters. `place` is the department that the person has opened. */
export function offersOf(all: Directory, kind: Kind, wanted: string, place?: string): Offer[] {
  if (kind === 'people') return wanted ? peopleFor(all, wanted) : levelOf(all, place);
  if (kind === 'departments') return departmentsFor(all, wanted);
  const groups = new Set([...all.people.values()].flatMap(it => it.groups));
  const offers = [...groups].sort().map(id => ({ id, name: groupName(id), about: groupName(id) === id ? '' : id }));
  return offers.filter(it => !wanted || rankOf(it, wanted) >= 0);
}
