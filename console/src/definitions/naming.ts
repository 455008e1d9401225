// The people whom the file of a process names, and a new version that names somebody else.

import { command, get, ownChanges, send, type Schema } from '../api/client';
import { asAdmin, may } from '../api/session';
import { all, get as valueIn, localOf, parse, set, write, type Element } from '../designer/file/xml';

export type Published = Schema['GetDefinitionReply'];

const OF_PEOPLE = ['users', 'assignee', 'candidateUsers', 'candidateStarterUsers', 'veto', 'of'];
const NAME = /[^,;，、；\s](?:[^,;，、；]*[^,;，、；\s])?/g;
const ORDER_WAIT_MS = 20_000;

export const isExpression = (text: string) => /^\s*=|[$#]\{/.test(text);

/** The names in a list. An expression has none. */
export const namesIn = (text: string): string[] => (isExpression(text) ? [] : (text.match(NAME) ?? []));

/** Gives each person that an element names the name that `turn` has for them. */
function rename(element: Element, turn: (id: string) => string) {
  const list = (text: string) => (isExpression(text) ? text : text.replace(NAME, turn));
  for (const { key, value } of element.attributes) {
    if (OF_PEOPLE.includes(localOf(key)) || `${element.key} ${key}` === 'quorate:deadline to')
      set(element, key, list(value));
    if (key === 'onEmpty') set(element, key, value.replace(/(?<=users\()[^)]*/g, list));
  }
}

/** The nearest element with an id: the step to which a rule belongs, or the process. */
const ownerOf = (element: Element): Element =>
  valueIn(element, 'id') || !element.parent ? element : ownerOf(element.parent);

/** Each person whom a file names, with the id of the step. */
export function namedIn(xml: string) {
  const found: { person: string; node: string }[] = [];
  for (const element of all(parse(xml))) {
    rename(element, person => {
      found.push({ person, node: valueIn(ownerOf(element), 'id') });
      return person;
    });
  }
  return found;
}

export const newestOf = (definition_key: string) => get('/v1/definitions/{definition_key}', { definition_key });

/** A file with several processes would also deploy the others, perhaps over newer versions of them. */
export const mayReplaceIn = ({ definition, xml }: Published) =>
  may('deploy', definition!.key) &&
  may('administer', definition!.key) &&
  parse(xml).children.filter(it => it.key === 'process').length === 1;

/**
 * Deploys the next version, in which one person has the place of others, and moves the running instances to it.
 * Gives the number of those that were refused.
 */
export async function replaceIn({ definition, xml }: Published, from: string[], to: string) {
  const { key, version, resource } = definition!;
  const root = parse(xml);
  all(root).forEach(element => rename(element, it => (from.includes(it) ? to : it)));
  const init = { method: 'POST', headers: { 'content-type': 'application/xml' }, body: write(root) };
  const deployed = await send<Schema['DeployReply']>(`/v1/definitions?${new URLSearchParams({ resource })}`, init);
  ownChanges.value++;
  const { order } = await command('/v1/orders/migrate', {
    definition_key: key,
    version,
    to_version: deployed.definitions[0].version,
    wait_ms: ORDER_WAIT_MS,
    ...asAdmin(),
  });
  return order!.refused;
}
