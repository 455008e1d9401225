// What many pages look up and what seldom changes: people, definitions and preferences.
// A component that reads them is drawn again when they arrive.

import { signal, type Signal } from '@preact/signals';
import { change, get, pages, problemOf, type Schema } from './client';
import { t } from '../words';
import { session } from './session';

const RETRY_MS = 2000;

/** Values that are read once, when somebody first asks for them. */
function shelf<T>() {
  const values = new Map<string, Signal<T | undefined>>();
  const reads: (() => void)[] = [];
  const take = (key: string, load: () => Promise<T>) => {
    if (!values.has(key)) {
      const value = signal<T>();
      const read = () =>
        load().then(
          it => (value.value = it),
          error => problemOf(error).isOpen && setTimeout(read, RETRY_MS),
        );
      values.set(key, value);
      reads.push(read);
      queueMicrotask(read);
    }
    return values.get(key)!;
  };
  return Object.assign(take, { renew: () => reads.forEach(it => it()) });
}

export interface Directory {
  people: Map<string, Schema['Person']>;
  departments: Map<string, Schema['Department']>;
  hasMore: boolean;
  revision: number;
}

const ENTRIES_MAX = 120_000;
const directories = shelf<Directory>();

/** The directory as it is now, up to so many entries. */
export async function readDirectory(most = ENTRIES_MAX): Promise<Directory> {
  const departments = new Map<string, Schema['Department']>();
  let revision = Infinity;
  const peopleOf = (page: Schema['ListDirectoryReply']) => {
    revision = Math.min(revision, page.revision);
    page.departments.forEach(it => departments.set(it.id, it));
    return page.people;
  };
  const { items, hasMore } = await pages(page => get('/v1/directory', page), peopleOf, most);
  return { people: new Map(items.map(it => [it.id, it])), departments, hasMore, revision };
}

/** The first thousand entries are enough for most companies. Only a search needs all. */
export function directory(isWhole = false): Directory | undefined {
  const first = directories('first', () => readDirectory(1000)).value;
  return (isWhole && first?.hasMore && directories('whole', readDirectory).value) || first;
}

const people = shelf<Schema['Person'] | null>();

export function person(id: string) {
  const first = directory();
  const load = async () => (await get('/v1/directory/people/{person_id}', { person_id: id })).person ?? null;
  return first?.people.get(id) ?? (first?.hasMore ? people(id, load).value : null);
}

/** Reads the directory again. What was known stays meanwhile. */
export const renewDirectory = () => [directories, people].forEach(it => it.renew());

export const nameOf = (id: string) => person(id)?.name ?? id;

export const departmentName = (id: string) => directory()?.departments.get(id)?.name ?? id;

export interface Definition {
  key: string;
  version: number;
  name: string;
  xml: string;
  form: Schema['FormField'][];
  /** True if it was switched off when it was read. */
  isOff: boolean;
  print?: Schema['PrintTemplate'] | null;
  /** The name of a node or line; its id if it has none. */
  nameOf(id: string): string;
  isStart(id: string): boolean;
  /** True if a lead decides this task alone. */
  hasLead(id: string): boolean;
}

export function definitionFrom({ definition, xml, form, print }: Schema['GetDefinitionReply']): Definition {
  const file = new DOMParser().parseFromString(xml, 'text/xml');
  const elements = new Map([...file.querySelectorAll('[id]')].map(it => [it.id, it]));
  const unnamed: Record<string, string> = { startEvent: t('Start', '发起'), endEvent: t('End', '结束') };
  const { key, version, name } = definition!;
  return {
    key,
    version,
    name: name ?? key,
    xml,
    form,
    isOff: definition!.switched_off,
    print,
    nameOf: id => elements.get(id)?.getAttribute('name') || unnamed[elements.get(id)?.localName ?? ''] || id,
    isStart: id => elements.get(id)?.localName === 'startEvent',
    hasLead: id => Boolean(elements.get(id)?.querySelector('participant[part=lead]')),
  };
}

const definitions = shelf<Definition>();

/** The definition of an instance. It is read through the instance, because that needs no right. */
export function definitionOf(of: { instance_key: string; definition_key: string; definition_version: number }) {
  const load = () =>
    get('/v1/instances/{instance_key}/definition', { instance_key: of.instance_key }).then(definitionFrom);
  return definitions(`${of.definition_version} ${of.definition_key}`, load).value;
}

const kept = shelf<Record<string, unknown>>();
const allPreferences = () =>
  kept('', async () => {
    const { preferences } = await get('/v1/preferences', { user: session.value.user });
    return Object.fromEntries(preferences.map(it => [it.name, it.value]));
  });

/** What the server keeps for this person, by name. */
export const preferences = () => allPreferences().value;

/** Null removes the preference. */
export async function setPreference(name: string, value: unknown) {
  await change('put', '/v1/preferences', { user: session.value.user, name, value });
  const all = allPreferences();
  all.value = Object.fromEntries(Object.entries({ ...all.value, [name]: value }).filter(it => it[1] != null));
}

/** The newest version of each definition, for a choice. Whoever may not list them gets none. */
export async function allDefinitions() {
  try {
    return (
      await pages(
        page => get('/v1/definitions', page),
        it => it.definitions,
        10_000,
      )
    ).items;
  } catch (error) {
    if (problemOf(error).code !== 'NOT_AUTHORIZED') throw error;
    return [];
  }
}
