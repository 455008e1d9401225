// What differs between the four lists: their calls, their states and their columns.

import { get, type Schema } from '../api/client';
import { outcomeWords } from '../api/explain';
import { definitionOf, nameOf } from '../api/known';
import { may } from '../api/session';
import { causeOf } from '../api/troubles';
import { fieldNamed, textOf } from '../form/fields';
import { untitled } from '../inbox/items';
import type { Column } from '../kit/table';
import { briefly, joined, number, t } from '../words';
import type { Filter, Kind } from './query';

/** What the rows of all lists have. A dispatch names no definition. */
export interface Item {
  key: string;
  instance_key: string;
  at: string;
  definition_key?: string;
  definition_version?: number;
  business_key?: string | null;
  title?: string | null;
  initiator?: string | null;
  fields?: unknown;
}

export type Incident = Item & Schema['IncidentItem'];
type Instance = Item & Schema['InstanceSummary'];
type Job = Item & Schema['JobItem'];
type Dispatch = Item & Schema['Dispatch'];
type Asked = Filter & { descending: boolean; cursor?: string; page_size: number };
type States = Record<string, [words: string, tone?: string]>;

export interface List<T extends Item = Item> {
  label: string;
  /** What is said if there is nothing, and what would stand here. */
  empty: [string, string];
  states: States;
  read(asked: Asked): Promise<{ items: T[]; next_cursor: string | null }>;
  columns: Column<T>[];
}

const definition = ({ instance_key, definition_key, definition_version }: Item) =>
  definition_key && definition_version ? definitionOf({ instance_key, definition_key, definition_version }) : undefined;

export const nodeName = (item: Item | undefined, node: string) => (item && definition(item)?.nameOf(node)) ?? node;
export const processName = (item: Item) => definition(item)?.name ?? item.definition_key;
/** The cause of an incident. That of a job is what its worker has said, after the words that every such message has. */
export const gistOf = ({ code, message }: { code: string; message: string }) =>
  code === 'JOB_EXHAUSTED'
    ? message.replace(/^all attempts of the job are used up: (?=.)/, '')
    : t(message, causeOf(code));
export const pathOf = (item: { instance_key: string }) => `/operate/instances/${item.instance_key}`;

const KEY: Column<Item> = {
  label: t('Key', '单号'),
  width: 140,
  class: 'q',
  value: it => it.business_key ?? it.instance_key,
  draw: it => <a href={pathOf(it)}>{it.business_key ?? it.instance_key}</a>,
};
const TITLE: Column<Item> = {
  label: t('Title', '标题'),
  value: it => it.title || untitled(processName(it) ?? '', it.initiator),
};
const PROCESS: Column<Item> = { label: t('Process', '流程'), width: 140, class: 'q spare', value: processName };
const NODE: Column<Item & { node: string | null }> = {
  label: t('Node', '节点'),
  width: 160,
  class: 'q',
  value: it => it.node && nodeName(it, it.node),
};
const SINCE: Column<Item> = {
  label: t('Since', '开始'),
  width: 80,
  class: 'q r',
  // The local time, as spreadsheets read it.
  value: it => new Date(it.at).toLocaleString('sv'),
  draw: it => <time title={it.at}>{briefly(it.at)}</time>,
};

function stateColumn<T>(wordsOf: (item: T) => States[string], why?: (item: T) => string): Column<T> {
  const draw = (it: T) => (
    <span class={wordsOf(it)[1] ? `tag ${wordsOf(it)[1]}` : 'q'} title={why?.(it)}>
      {wordsOf(it)[0]}
    </span>
  );
  return { label: t('State', '状态'), width: 112, value: it => wordsOf(it)[0], draw };
}

function messageColumn<T extends { message: string | null }>(brief = (it: T) => it.message): Column<T> {
  return {
    label: t('Message', '消息'),
    class: 'q spare',
    value: it => it.message,
    draw: it => <span title={it.message ?? ''}>{brief(it)}</span>,
  };
}

const INSTANCE_STATES: States = {
  running: [t('Running', '进行中')],
  incident: [t('Incident', '异常'), 'ci'],
  suspended: [t('Suspended', '已挂起'), 'ga'],
  finished: [t('Finished', '已结束')],
  ...Object.fromEntries(
    ['completed', 'rejected', 'terminated', 'withdrawn', 'revoked', 'voided', 'timed_out', 'abandoned'].map(it => [
      it,
      outcomeWords(it),
    ]),
  ),
};

const instances: List<Instance> = {
  label: t('Instances', '实例'),
  empty: [
    t('No instances yet', '还没有实例'),
    t('Every request that is started is listed here.', '发起的流程都会显示在这里。'),
  ],
  states: INSTANCE_STATES,
  read: asked =>
    get('/v1/instances', asked).then(page => ({
      ...page,
      items: page.instances.map(it => ({ ...it, instance_key: it.key, at: it.started_at })),
    })),
  columns: [
    KEY,
    TITLE,
    PROCESS,
    stateColumn(
      it =>
        INSTANCE_STATES[it.outcome?.class ?? (it.suspended ? 'suspended' : it.incident_count ? 'incident' : 'running')],
    ),
    { ...NODE, value: it => joined(it.nodes.map(node => nodeName(it, node))) } as Column<Instance>,
    { label: t('Started by', '发起人'), width: 110, class: 'spare', value: it => it.initiator && nameOf(it.initiator) },
    SINCE,
  ],
};

export const incidentOf = (it: Schema['IncidentItem']): Incident => ({ ...it, at: it.raised_at });

const incidents: List<Incident> = {
  label: t('Incidents', '异常'),
  empty: [
    t('No incidents', '没有异常'),
    t('Instances that are stuck and need attention appear here.', '需要人工处理才能继续的实例会立即显示在这里。'),
  ],
  states: {},
  read: asked => get('/v1/incidents', asked).then(page => ({ ...page, items: page.incidents.map(incidentOf) })),
  columns: [KEY, TITLE, PROCESS, NODE, messageColumn<Incident>(gistOf), SINCE],
};

const JOB_STATES: States = {
  offered: [t('Offered', '待领取')],
  unserved: [t('No worker', '没有执行者'), 'ga'],
  leased: [t('In progress', '执行中')],
  paused: [t('Waiting to retry', '等待重试'), 'ga'],
  failed: [t('Failed', '已失败'), 'ci'],
  suspended: INSTANCE_STATES.suspended,
  internal: [t('By the engine', '引擎执行')],
};

const jobs: List<Job> = {
  label: t('Jobs', '作业'),
  empty: [
    t('No open jobs', '没有未完成的作业'),
    t('Work that is waiting for a worker program is listed here.', '等待程序执行的工作会显示在这里。'),
  ],
  states: JOB_STATES,
  read: asked =>
    get('/v1/jobs', asked).then(page => ({ ...page, items: page.jobs.map(it => ({ ...it, at: it.opened_at })) })),
  columns: [
    KEY,
    TITLE,
    NODE,
    { label: t('Type', '类型'), width: 110, class: 'q mono', value: it => it.job_type },
    stateColumn(
      it => JOB_STATES[it.state] ?? [it.state],
      it => it.message ?? '',
    ),
    { label: t('Worker', '执行者'), width: 100, class: 'q spare', value: it => it.worker },
    { label: t('Attempts left', '剩余次数'), width: 84, class: 'q r spare', value: it => it.attempts_left },
    SINCE,
  ],
};

const DISPATCH_STATES: States = {
  dead: [t('Given up', '已放弃'), 'ci'],
  paused: JOB_STATES.paused,
  queued: [t('Queued', '排队中')],
  calling: [t('Being sent', '发送中')],
  leased: JOB_STATES.leased,
  reserved: [t('Reserved', '已预留')],
  weak_blocked: [t('Warned', '已警告'), 'ga'],
  strong_blocked: [t('Blocked', '已阻止'), 'ci'],
  failed: JOB_STATES.failed,
  waived: [t('Waived', '已放行')],
  delivered: [t('Delivered', '已送达')],
  confirmed: [t('Confirmed', '已确认')],
  cancelled: [t('Cancelled', '已取消')],
  skipped: [t('Skipped', '已跳过')],
};

const dispatches: List<Dispatch> = {
  label: t('Dispatches', '投递'),
  empty: [
    t('No open dispatches', '没有未完成的投递'),
    t('Calls to other systems are listed here until they are answered.', '对其他系统的调用在得到应答前会显示在这里。'),
  ],
  states: DISPATCH_STATES,
  read: asked =>
    get('/v1/dispatches', asked).then(page => ({
      ...page,
      items: page.dispatches.map(it => ({ ...it, at: it.opened_at })),
    })),
  columns: [
    { ...KEY, label: t('Instance', '实例') },
    { label: t('Event', '事件'), width: 170, class: 'mono', value: it => it.event },
    { label: t('Receiver', '接收方'), width: 120, value: it => it.receiver },
    stateColumn(
      it => DISPATCH_STATES[it.state] ?? [it.state],
      it => it.explanation,
    ),
    messageColumn(),
    {
      label: t('Attempts', '次数'),
      width: 64,
      class: 'q r',
      value: it => it.attempts,
      draw: it => `${it.attempts} / ${it.retries + 1}`,
    },
    SINCE,
  ],
};

export const LISTS: Record<Kind, List> = { instances, incidents, jobs, dispatches };

export const offeredKinds = () =>
  (Object.keys(LISTS) as Kind[]).filter(it => it !== 'dispatches' || may('work') || may('administer'));

const FIELD_COLUMNS_MAX = 2;

/** The instances of one process show its searchable variables instead of its name. */
export function columnsOf(kind: Kind, filter: Filter, items: Item[]) {
  const { columns } = LISTS[kind];
  if (kind !== 'instances' || !filter.definition_key) return columns;
  const fields = (it: Item) => (it.fields ?? {}) as Record<string, unknown>;
  const sample = items.slice(0, 100);
  const column = (name: string): Column<Item> => {
    const value = (it: Item) => {
      const [found, field] = [fields(it)[name], fieldNamed(definition(it)?.form, name)];
      return typeof found === 'number' ? found : field ? textOf(field, found) : found?.toString();
    };
    const draw = (it: Item, found = value(it)) => (typeof found === 'number' ? number(found) : found);
    const label = fieldNamed(definition(items[0])?.form, name)?.label || name;
    return { label, width: 110, class: sample.some(it => typeof value(it) === 'number') ? 'r' : 'spare', value, draw };
  };
  const names = [...new Set(sample.flatMap(it => Object.keys(fields(it))))].slice(0, FIELD_COLUMNS_MAX);
  return columns.flatMap(it => (it === PROCESS ? names.map(column) : it));
}
