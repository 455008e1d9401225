// The four lists of a person as rows of one kind, and the filters over them.

import { command, get, pages, type Schema, type Variables } from '../api/client';
import { outcomeWords, verdictOf } from '../api/explain';
import { groupName } from '../api/groups';
import { definitionOf, nameOf } from '../api/known';
import { asMe, me, session } from '../api/session';
import { amountOf } from '../form/fields';
import { toastProblem } from '../kit/dialog';
import { day, daysUntil, joined, since, t } from '../words';

export const LISTS = ['', 'done', 'mine', 'copies'] as const;
export type List = (typeof LISTS)[number];

export interface Item {
  key: string;
  instance_key: string;
  definition_key: string;
  definition_version: number;
  business_key: string | null;
  title: string | null;
  fields: unknown;
  initiator: string | null;
  /** The nodes that the row is about. */
  nodes: string[];
  /** When it came into the list. */
  at: string;
  /** The class of its outcome. */
  outcome?: string | null;
  /** What the row says at its end. */
  word?: string;
  /** The absent person whose work it is, or was. */
  substituted_from?: string | null;
  isUnread?: boolean;
  hangs?: boolean;
  task?: Schema['Task'];
}

/** The list from which the person has opened an approval. */
export const cameFrom = { path: '/', items: [] as Item[] };

function doneWord({ undone, returned, decision, verdict_unknown }: Schema['DoneItem']) {
  if (undone) return undone.operation === 'retract' ? t('taken back', '已收回') : t('undone', '不再计入');
  return returned ? t('returned', '退回') : verdictOf({ decision, imported: verdict_unknown });
}

/** The states by which a list can be filtered. */
export const STATES = 'running returned completed rejected withdrawn revoked terminated voided timed_out'.split(' ');

/** The word for the state of a request, and its colour. */
export function stateWords(state?: string | null): [string, string] {
  const words: Record<string, [string, string]> = {
    running: [t('Running', '进行中'), 'az'],
    returned: [t('Returned', '已退回'), 'ga'],
    suspended: [t('Suspended', '已挂起'), ''],
    finished: [t('Finished', '已结束'), ''],
  };
  return words[state ?? 'running'] ?? outcomeWords(state);
}

/** When a day of a date field begins, or the day after it. A year that is still being typed counts as 1970. */
function midnight(day = '', later = 0) {
  const at = new Date(`${day}T00:00`);
  return new Date(Math.max(0, at.setDate(at.getDate() + later))).toJSON() ?? undefined;
}

/** A filter as the server takes it. A text that is the word for a state stands for that. */
function askedBy({ definition, state, from, to, text = '' }: Filter) {
  const words = text.trim();
  const named = state ? undefined : STATES.find(it => stateWords(it)[0].toLowerCase() === words.toLowerCase());
  return {
    definition_key: definition || undefined,
    state: state || named,
    since: midnight(from),
    before: midnight(to, 1),
    text: (!named && words) || undefined,
  };
}

/** The keys of the open work in whose forms the server finds a text. */
export const tasksWith = (text: string, most: number) =>
  pages(
    page => get('/v1/inbox', { ...me(), ...page, text }),
    reply => reply.tasks.map(it => it.key),
    most,
  ).then(it => new Set(it.items));

/** Versions make a list slower, and only a batch needs them. Open work is read without the filter. */
export function loadItems(
  list: List,
  most: number,
  withVersions = false,
  filter: Filter = {},
): Promise<{ items: Item[]; hasMore: boolean }> {
  const own = { user: session.value.user, ...askedBy(filter) };
  switch (list) {
    case '':
      return pages(
        page => get('/v1/inbox', { ...me(), ...page, with_versions: withVersions || undefined }),
        reply =>
          reply.tasks.map(it => ({ ...it, nodes: [it.node], at: it.opened_at, isUnread: !it.read_at, task: it })),
        most,
      );
    case 'done': {
      const itemOf = (it: Schema['DoneItem']) => ({
        ...it,
        nodes: [it.node],
        outcome: it.outcome_class,
        word: doneWord(it),
      });
      return pages(
        page => get('/v1/done', { ...own, ...page }),
        reply => reply.items.map(itemOf),
        most,
      );
    }
    case 'mine': {
      const itemOf = (it: Schema['InstanceSummary']) => ({
        ...it,
        instance_key: it.key,
        at: it.started_at,
        outcome: it.outcome?.class,
        hangs: it.incident_count > 0,
      });
      return pages(
        page => get('/v1/initiated', { ...own, ...page }),
        reply => reply.instances.map(itemOf),
        most,
      );
    }
    case 'copies': {
      const itemOf = (it: Schema['CopyItem']) => ({
        ...it,
        key: `${it.instance_key} ${it.generation} ${it.node} ${it.visit}`,
        nodes: it.node ? [it.node] : [],
        at: it.sent_at,
        outcome: it.outcome_class,
        isUnread: !it.read_at,
      });
      return pages(
        page => get('/v1/copies', { ...own, ...page }),
        reply => reply.copies.map(itemOf),
        most,
      );
    }
  }
}

export const processOf = (item: Item) => definitionOf(item)?.name ?? item.definition_key;
export const titleOf = (item: Item) => item.title || untitled(processOf(item), item.initiator);

/** The title of a request whose process gives it none. */
export const untitled = (process: string, initiator?: string | null) =>
  initiator ? t(`${process} from ${nameOf(initiator)}`, `${nameOf(initiator)}的${process}`) : process;

export const amountIn = (item: Item) => amountOf(definitionOf(item)?.form, (item.fields ?? {}) as Variables);

export const pathOf = (item: Item) =>
  `/instances/${item.instance_key}${item.task ? `?task=${item.key}` : item.isUnread ? '?copy=new' : ''}`;

export function hasText(item: Item, text: string) {
  const all = [
    titleOf(item),
    item.business_key ?? item.instance_key,
    processOf(item),
    item.task?.name,
    item.initiator && nameOf(item.initiator),
    ...Object.values(item.fields ?? {}),
  ];
  return all.join(' ').toLowerCase().includes(text.trim().toLowerCase());
}

export interface Filter {
  holder?: 'me' | 'nobody';
  definition?: string;
  /** Days from today in which it is due. */
  dueDays?: number;
  amountFrom?: number;
  state?: string;
  /** The first and the last day on which it came into the list. */
  from?: string;
  to?: string;
  text?: string;
}

export const isFiltered = (filter: Filter) => Object.values(filter).some(it => it != null && it !== '');

/** True if open work fits a filter. Its text is not looked at. */
export function fits(item: Item, { holder, definition, dueDays, amountFrom, from, to }: Filter) {
  const due = item.task?.due_at;
  return (
    (!holder || Boolean(item.task?.assignee) === (holder === 'me')) &&
    (!definition || item.definition_key === definition) &&
    (dueDays === undefined || Boolean(due && daysUntil(due) <= dueDays)) &&
    (amountFrom === undefined || (amountIn(item)?.value ?? -Infinity) >= amountFrom) &&
    (!from || Date.parse(item.at) >= Date.parse(midnight(from))) &&
    (!to || Date.parse(item.at) < Date.parse(midnight(to, 1)))
  );
}

export interface Heading {
  heading: string;
  size: number;
  isLate: boolean;
}

const LATE = t('Late', '已超时');

/** Rows under headings: open work by its due time, all else by the day on which it came. */
export function grouped(list: List, items: Item[], isNewestFirst: boolean): (Item | Heading)[] {
  // The calendar is slow, and many rows share an hour.
  const days = new Map<string, string>();
  const dayOf = (at: string, words: (at: string) => string) => {
    const quarter = `${at.slice(0, 13)} ${Math.floor(Number(at.slice(14, 16)) / 15)}`;
    if (!days.has(quarter))
      days.set(
        quarter,
        words(at).replace(/^./, it => it.toUpperCase()),
      );
    return days.get(quarter)!;
  };
  const place = ({ task, outcome, at }: Item): [string, number] => {
    if (list === 'mine') return outcome ? [t('Finished', '已结束'), 1] : [t('Running', '进行中'), 0];
    if (!task || isNewestFirst) return [dayOf(at, day), -Date.parse(at)];
    if (!task.assignee)
      return [
        t(
          `Unclaimed: ${joined(task.candidate_groups.map(groupName)) || 'you or others'}`,
          `待领取：${joined(task.candidate_groups.map(groupName)) || '你或其他人'}`,
        ),
        Number.MAX_VALUE,
      ];
    if (!task.due_at) return [t('No due date', '没有期限'), Number.MAX_SAFE_INTEGER];
    const later = (due: string) => (daysUntil(due) > 6 ? t('Later', '以后') : day(due));
    return [since(task.due_at) > 0 ? LATE : dayOf(task.due_at, later), Date.parse(task.due_at)];
  };
  const groups = new Map<string, Item[]>();
  const placed = items.map(item => ({ item, place: place(item) })).sort((a, b) => a.place[1] - b.place[1]);
  for (const {
    item,
    place: [heading],
  } of placed)
    (groups.get(heading) ?? groups.set(heading, []).get(heading)!).push(item);
  return [...groups].flatMap(([heading, all]) => [{ heading, size: all.length, isLate: heading === LATE }, ...all]);
}

export const claim = (task_key: string) =>
  command('/v1/tasks/{task_key}/claim', { task_key, ...asMe() }).catch(toastProblem);
