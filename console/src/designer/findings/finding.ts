// What a finding is, and the names by which it speaks of steps and branches.

import { t } from '../../words';
import { titleOf } from '../board';
import { cardOf, within, type Branch, type Card, type Process } from '../file/cards';
import { setForkKind } from '../file/edit';

export interface Finding {
  /** The id of its card or branch. Without one, it is about the form or the whole process. */
  card?: string;
  /** The name of its field. */
  field?: string;
  /** True if the engine refuses the draft for it. */
  isError: boolean;
  /** True if a step finds nobody today. */
  isNobody?: boolean;
  /** True if a step lacks some of its people today, or lacks them for some requests. */
  isAboutPeople?: boolean;
  /** True if it is only told before a publication, because nearly every company has it. */
  isRemark?: boolean;
  words: string;
  /** The server's message, if it has particulars that the words lack. */
  original?: string;
  repair?: Repair;
}

/** It makes a new text of the process, or removes another file from the draft. */
export type Repair = { words: string } & ({ make(process: Process): string } | { removes: string });

export const quoted = (name: string) => `“${name}”`;

export function stepName(process: Process, node: string) {
  const card = cardOf(process, node);
  return card ? titleOf(card) : node;
}

/** The branch that begins with a line, and its fork. */
export function branchOf(process: Process, line: string): [fork: Card, branch: Branch] | undefined {
  for (const fork of process.cards.values()) for (const it of fork.branches) if (it.id === line) return [fork, it];
}

/** Branches can't run together if the process ends in one of them. */
export function takeAll(fork: Card): Repair | undefined {
  if (within([fork]).some(it => it.kind === 'end' || it.kind === 'back')) return undefined;
  return { words: t('Take all that apply', '成立的都走'), make: process => setForkKind(process, fork.id, 'each') };
}

export const NO_CONDITION = t('This branch has no condition yet.', '这个分支还没有条件。');

export const noSuchField = (name: string) =>
  t(`It reads ${quoted(name)}, but the form has no such field.`, `用到了${quoted(name)}，但表单里没有这个字段。`);
