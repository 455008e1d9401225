// Which rows are selected. All that was found, or all of one cause, may be more than the browser has read.

import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Found, Group } from './found';
import { incidentOf, type Incident, type Item } from './kinds';
import type { Filter } from './query';

export interface Selection {
  items: Item[];
  /** Finds the selected items, if they are all that was found or all of a cause. */
  filter?: Filter;
  count: number;
  /** The oldest incident of each cause, also of those causes of which `items` has none. */
  oldest?: Incident[];
  /** True if the filter finds more than `count`. */
  isOpenEnded?: boolean;
}

const NOTHING: Selection = { items: [], count: 0 };

export function useSelection(found: Found | undefined, search: string) {
  const [state, setState] = useState({ search, selection: NOTHING });
  const selection = state.search === search ? state.selection : NOTHING;
  const keys = useMemo(() => new Set(selection.items.map(it => it.key)), [selection]);
  const set = (selection: Selection) => setState({ search, selection });
  useEffect(() => setState(it => (it.search === search ? it : { search, selection: NOTHING })), [search]);
  const only = (items: Item[]) => set({ items, count: items.length });
  const without = (items: Item[], gone = new Set(items.map(it => it.key))) =>
    selection.items.filter(it => !gone.has(it.key));
  const has = (item: Item) => {
    const { filter } = selection;
    return (
      keys.has(item.key) ||
      Boolean(filter && item.at < filter.before! && (!filter.cause || filter.cause === (item as Incident).cause))
    );
  };
  /** What begins after this moment is not selected, though the filter would find it. */
  const whole = (group?: Group) => {
    if (!found?.items.length) return;
    const before = new Date(Date.parse(found.items[0].at) + 1).toJSON();
    const filter = { ...found.filter, before, ...(group && { cause: group.first.cause }) };
    const counted = group?.count ?? (found.cursor ? found.groups?.reduce((sum, it) => sum + it.count, 0) : 0);
    set({
      items: (group ?? found).items,
      filter,
      oldest: group ? [group.first] : found.groups?.map(incidentOf),
      count: counted || found.items.length,
      isOpenEnded: Boolean(found.cursor && !found.groups),
    });
  };
  const hasGroup = (group: Group) =>
    selection.filter ? has(group.first) : group.items.length === group.count && group.items.every(has);
  const isAll = Boolean(selection.filter) && selection.filter?.cause === found?.filter.cause;
  return {
    selection,
    has,
    hasGroup,
    isAll,
    only,
    all: () => whole(),
    clear: () => set(NOTHING),
    add: (items: Item[]) => only([...without(items), ...items]),
    toggle: (item: Item) => only(has(item) ? without([item]) : [...selection.items, item]),
    toggleGroup(group: Group) {
      if (hasGroup(group)) only(without(group.items));
      else if (selection.count && !found?.cursor) only([...without(group.items), ...group.items]);
      else whole(group);
    },
  };
}

export type Selecting = ReturnType<typeof useSelection>;
