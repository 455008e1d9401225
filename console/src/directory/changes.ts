// Changes the directory. An entry is always replaced as a whole, so each change begins with a fresh read.

import { get, ownChanges, problemOf, send, type Schema } from '../api/client';
import { isSame } from '../kit/same';

export type Person = Schema['Person'];

export async function importFile(content: Blob | string, type: string, query: Record<string, string>) {
  const init = { method: 'POST', headers: { 'content-type': type }, body: content };
  const reply = await send<Schema['ChangeDirectoryReply']>(`/v1/directory?${new URLSearchParams(query)}`, init);
  if (!query.dry_run) ownChanges.value++;
  return reply;
}

export const write = (entries: {
  people?: Partial<Person>[];
  departments?: Schema['Department'][];
  calendar?: Schema['Calendar'];
}) => importFile(JSON.stringify(entries), 'application/json', { resource: '' });

export const readPerson = async (person_id: string) =>
  (await get('/v1/directory/people/{person_id}', { person_id })).person!;

/** Null instead of the refusal that there is no such entry. */
export const ifAny = <T>(read: Promise<T>) =>
  read.catch(error => (problemOf(error).code.endsWith('_NOT_FOUND') ? null : Promise.reject(error)));

/** The fields that the person has changed. What somebody else has changed meanwhile stays as it is. */
export const changed = <T extends object>(before: T, typed: Partial<T>) =>
  Object.fromEntries(
    Object.entries(typed).filter(([name, value]) => !isSame(value, before[name as keyof T])),
  ) as Partial<T>;
