// Reads what a search finds, page after page, and makes the rows of it.

import { useMemo } from 'preact/hooks';
import { get, ownChanges, type Schema } from '../api/client';
import { useLoad } from '../api/live';
import { incidentOf, LISTS, type Incident, type Item } from './kinds';
import { filterOf, type Filter, type Kind } from './query';

const FIRST_ITEMS = 200;
const PAGE_ITEMS = 1000;
/** A longer list is not read again whenever somebody changes something. It stands still, and says since when. */
const LIVE_ITEMS_MAX = 1500;
/** A filter that seldom fits gives empty pages. After so many requests, the person decides whether to go on. */
const REQUESTS_MAX = 10;
/** While there are several causes, each shows so many of its incidents. */
const GROUP_ROWS_MAX = 10;

export interface Found {
  filter: Filter;
  items: Item[];
  /** Set if there may be more. */
  cursor?: string;
  /** The server's count for each cause, if it can count what the filter finds. */
  groups?: Schema['IncidentGroup'][];
  readAt: number;
}

export const standsStill = (found?: Found) => (found?.items.length ?? 0) > LIVE_ITEMS_MAX;

async function begin(kind: Kind, filter: Filter): Promise<Found> {
  const { definition_key, node, code, cause, ...rest } = filter;
  const isCounted = kind === 'incidents' && !Object.keys(rest).length;
  const counted = isCounted ? await get('/v1/incident-groups', { definition_key, node, code }) : undefined;
  return {
    filter,
    items: [],
    cursor: '',
    groups: counted?.groups.filter(it => !cause || it.cause === cause),
    readAt: Date.now(),
  };
}

async function extend(kind: Kind, found: Found, wanted: number): Promise<Found> {
  let { items, cursor } = found;
  const requestsMax = REQUESTS_MAX * Math.ceil(wanted / PAGE_ITEMS);
  for (let requests = 0; cursor !== undefined && items.length < wanted && requests < requestsMax; requests++) {
    const page_size = Math.min(PAGE_ITEMS, wanted - items.length);
    const page = await LISTS[kind].read({ ...found.filter, descending: true, cursor: cursor || undefined, page_size });
    [items, cursor] = [items.concat(page.items), page.next_cursor ?? undefined];
  }
  return { ...found, items, cursor };
}

export function useFound(kind: Kind, line: string) {
  const { fault, filter } = filterOf(kind, line);
  // Who is meant by a name is known only once the directory has come.
  const inputs = [kind, line, fault, filter?.initiator, filter?.holder];
  const held = useMemo(
    () => ({ wanted: kind === 'incidents' ? PAGE_ITEMS : FIRST_ITEMS, own: -1, found: undefined as Found | undefined }),
    inputs,
  );
  const read = async () => {
    const own = ownChanges.peek();
    const from =
      standsStill(held.found) && held.own === own ? held.found! : await begin(kind, filterOf(kind, line).filter!);
    return Object.assign(held, { own, found: await extend(kind, from, held.wanted) }).found;
  };
  const loaded = useLoad(() => (fault ? null : read()), inputs, { live: true });
  const more = () => {
    if (!loaded.data?.cursor) return;
    held.wanted = Math.max(held.wanted, loaded.data.items.length) + PAGE_ITEMS;
    loaded.reload();
  };
  return { ...loaded, fault, more, renew: () => ((held.found = undefined), loaded.reload()) };
}

export interface Group {
  /** One of its incidents. */
  first: Incident;
  items: Incident[];
  count: number;
}

/** An item, the head of a group, what a group does not show, or the end of a list that has more. */
export type Row = { key: string; item?: Item; head?: Group; rest?: Group; hidden?: number };

function groupsOf(found: Found) {
  const groups = new Map<string, Group>(
    found.groups?.map(it => [it.cause, { first: incidentOf(it), items: [], count: it.count }]),
  );
  for (const it of found.items as Incident[]) {
    if (!groups.has(it.cause)) groups.set(it.cause, { first: it, items: [], count: 0 });
    groups.get(it.cause)!.items.push(it);
  }
  // The counts were read a moment before the items, so a complete list knows better.
  const counted = [...groups.values()].map(it => ({
    ...it,
    count: Math.max(it.items.length, found.cursor ? it.count : 0),
  }));
  return counted.filter(it => it.count).sort((a, b) => b.count - a.count || a.first.cause.localeCompare(b.first.cause));
}

export function rowsOf(kind: Kind, found?: Found): Row[] {
  if (!found) return [];
  const rowOf = (item: Item) => ({ key: item.key, item });
  const groups = kind === 'incidents' ? groupsOf(found) : [];
  const rows = groups.flatMap((group): Row[] => {
    const shown = groups.length > 1 ? group.items.slice(0, GROUP_ROWS_MAX) : group.items;
    const hidden = groups.length > 1 ? group.count - shown.length : 0;
    const { cause } = group.first;
    return [
      { key: `head ${cause}`, head: group },
      ...shown.map(rowOf),
      ...(hidden ? [{ key: `rest ${cause}`, rest: group, hidden }] : []),
    ];
  });
  const all = kind === 'incidents' ? rows : found.items.map(rowOf);
  return found.cursor && !(found.groups && groups.length > 1) ? [...all, { key: 'more' }] : all;
}
