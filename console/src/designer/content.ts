// What a draft holds, and how the changes of two people to it come together.

import type { Schema } from '../api/client';
import { isSame } from '../kit/same';
import { t } from '../words';
import { read } from './file/cards';
import { merge } from './file/merge';

export type Case = Schema['Case'];

export interface File {
  name: string;
  xml: string;
}

export interface Content {
  /** The file of the process. */
  main: File;
  /** Decisions and called processes that are published with it. */
  others: File[];
  cases: Case[];
}

export function contentOf(reply: Pick<Schema['GetProcessDraftReply'], 'files' | 'cases'>): Content {
  const [main, ...others] = reply.files.map(it => ({ name: it.name ?? '', xml: it.content ?? '' }));
  return { main, others, cases: reply.cases };
}

export const resourcesOf = (files: File[]) => files.map(it => ({ name: it.name, content: it.xml }));

/** A value without its empty members. The server writes those of a case that the page has left out. */
function filled(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(filled);
  if (!value || typeof value !== 'object') return value;
  const members = Object.entries(value).map(([name, it]) => [name, name === 'variables' ? it : filled(it)]);
  return Object.fromEntries(members.filter(([, it]) => it && (typeof it !== 'object' || Object.keys(it).length)));
}

export const isSameContent = (a: unknown, b: unknown) => isSame(filled(a), filled(b));

/** Merges lists whose entries have names. If both have changed an entry, `both` decides. */
function mergeNamed<T extends { name?: string }>(base: T[], mine: T[], theirs: T[], both: (mine: T, theirs: T) => T[]) {
  return [...new Set([...theirs, ...mine].map(it => it.name))].flatMap(name => {
    const [old, own, other] = [base, mine, theirs].map(list => list.find(it => it.name === name));
    if (isSameContent(own, old) || isSameContent(own, other)) return other ?? [];
    if (isSameContent(other, old)) return own ?? [];
    // A change counts for more than a removal.
    return own && other ? both(own, other) : (own ?? other ?? []);
  });
}

/** Makes the changes from `base` to `mine` in `theirs`. Each conflict is a sentence. */
export function mergeContent(key: string, base: Content, mine: Content, theirs: Content) {
  const [old, own, other] = [base, mine, theirs].map(it => it.main.xml);
  const { xml, conflicts } =
    own === old || own === other || other === old
      ? { xml: own === old ? other : own, conflicts: [] }
      : merge(read(old, key), read(own, key), read(other, key));
  const others = mergeNamed(base.others, mine.others, theirs.others, file => {
    conflicts.push(t(`You have both changed ${file.name}. Yours is kept.`, `你们都修改了${file.name}，保留的是你的。`));
    return [file];
  });
  const cases = mergeNamed(base.cases, mine.cases, theirs.cases, (my, their) => [
    their,
    { ...my, name: `${my.name} (2)` },
  ]);
  return { content: { main: { ...theirs.main, xml }, others, cases }, conflicts };
}
