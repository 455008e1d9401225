// Changes the directory. An entry is always replaced as a whole, so each change begins with a fresh read.

import { get, ownChanges, problemOf, send, type Schema } from '../api/client';
import { isSame } from '../kit/same';
import { t } from '../words';

export type Person = Schema['Person'];

export const MEMBERSHIPS = { groups: t('Groups', '用户组'), roles: t('Roles', '角色'), posts: t('Posts', '岗位') };
export type Membership = keyof typeof MEMBERSHIPS;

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

/** Changes some members of a group, role or post. The others stay, also those whom somebody has added meanwhile. */
export async function setMembers(kind: Membership, name: string, added: string[], removed: string[] = []) {
  const entryOf = (person: Person) => ({
    ...person,
    [kind]: [...person[kind].filter(it => it !== name), ...(added.includes(person.id) ? [name] : [])],
    absences: undefined,
    muted: undefined,
  });
  const people = await Promise.all([...added, ...removed].map(readPerson));
  if (people.length) await write({ people: people.map(entryOf) });
}

/** Null instead of the refusal that there is no such entry. */
export const ifAny = <T>(read: Promise<T>) =>
  read.catch(error => (problemOf(error).code.endsWith('_NOT_FOUND') ? null : Promise.reject(error)));

/** The fields that the person has changed. What somebody else has changed meanwhile stays as it is. */
export const changed = <T extends object>(before: T, typed: Partial<T>) =>
  Object.fromEntries(
    Object.entries(typed).filter(([name, value]) => !isSame(value, before[name as keyof T])),
  ) as Partial<T>;
