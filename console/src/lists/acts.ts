// What can be done to many items: all that a filter finds get one order, and chosen ones get a command each.

import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import {
  change,
  command,
  get,
  ownChanges,
  pages,
  pause,
  Problem,
  problemOf,
  type Schema,
  type Variables,
} from '../api/client';
import { explain } from '../api/explain';
import { asAdmin } from '../api/session';
import { t } from '../words';
import type { Item } from './kinds';
import type { Filter, Kind } from './query';
import type { Selection } from './selection';

/** So many commands are under way at a time. */
const LANES = 8;
/** Of a larger selection, the dry run tries only the first items. */
const TRIED_MAX = 100;
const ORDER_ITEMS_MAX = 100_000;

export interface Inputs {
  reason?: string;
  variables?: Variables;
  /** The node that instances move to, and what becomes of the branches that they leave behind. */
  to?: string;
  siblings?: 'keep' | 'cancel';
}

/** The further inputs of an act. There are none until they are complete. */
export interface Asked {
  value?: Inputs;
  onChange(value: Inputs): void;
}

type Ordering = Filter & Inputs & { dry_run?: boolean; wait_ms?: number; page_size?: number };

export interface Act {
  label: string;
  /** What it means. */
  says: string;
  /** As in "18 tried again". */
  past: string;
  /** As in "trip-23 goes on". */
  result: string;
  key?: string;
  reason?: 'required' | 'optional';
  takesData?: boolean;
  /** The fields for further inputs that it needs. */
  asks?(props: Asked): ComponentChildren;
  destroys?: boolean;
  order(ordering: Ordering): Promise<Schema['OrderReply']>;
  /** Without it, a chosen item gets an order of its own. */
  one?(key: string, inputs: Inputs): Promise<unknown>;
}

const again = {
  label: t('Try again', '重试'),
  past: t('tried again', '已重试'),
  result: t('goes on', '已恢复'),
  key: 'r',
};
const skip = { label: t('Skip', '跳过'), past: t('skipped', '已跳过'), result: t('skipped', '已跳过'), destroys: true };

const mend: Act = {
  ...again,
  says: t(
    'What has failed is tried again. A job gets all its attempts back; whether it succeeds shows only afterwards.',
    '重新执行失败的步骤，作业的重试次数重新计算，能否成功要执行后才知道。',
  ),
  order: it => command('/v1/orders/mend-incidents', { ...it, ...asAdmin() }),
  one: (incident_key, { variables }) =>
    command('/v1/incidents/{incident_key}/resolve', { incident_key, variables, view: 'none' }),
};

function govern(action: 'suspend' | 'resume' | 'terminate', label: string, past: string, says: string): Act {
  return {
    label,
    past,
    result: past,
    says,
    reason: action === 'terminate' ? 'required' : 'optional',
    destroys: action === 'terminate',
    order: it => command('/v1/orders/govern', { ...it, action, ...asAdmin() }),
    one: (instance_key, { reason }) =>
      command(`/v1/instances/{instance_key}/${action}`, { instance_key, reason, view: 'none', ...asAdmin() }),
  };
}

const dispatch = (verb: 'retry' | 'skip'): Pick<Act, 'order' | 'one'> => ({
  order: it => command('/v1/orders/mend-dispatches', { ...it, skip: verb === 'skip', ...asAdmin() }),
  one: dispatch_key => command(`/v1/dispatches/{dispatch_key}/${verb}`, { dispatch_key, ...asAdmin() }),
});

export const ACTS: Record<Kind, Act[]> = {
  instances: [
    govern(
      'suspend',
      t('Suspend', '挂起'),
      t('suspended', '已挂起'),
      t(
        'Nobody can decide, and no timer fires, until they are resumed.',
        '恢复之前，任何人都不能处理，定时器也不会触发。',
      ),
    ),
    govern(
      'resume',
      t('Resume', '恢复'),
      t('resumed', '已恢复'),
      t(
        'People get their work back. Timers that became due meanwhile fire now.',
        '待办回到各人手中，期间到期的定时器立即触发。',
      ),
    ),
    govern(
      'terminate',
      t('End', '终止'),
      t('ended', '已终止'),
      t('All open tasks are closed, and no more decisions are needed.', '所有待办随即关闭，不再需要任何人处理。'),
    ),
  ],
  incidents: [
    mend,
    {
      ...mend,
      label: t('Change data and try', '修改变量后重试'),
      says: t('Each instance gets these values, and is tried again.', '先给每个实例写入这些值，再重试。'),
      key: undefined,
      takesData: true,
    },
    {
      ...skip,
      says: t(
        'The failed work is left out, and the flow goes on without its results. Give them here if later steps need them.',
        '不再执行失败的步骤，流程在没有其结果的情况下继续。如果后续步骤需要结果，请在这里填写。',
      ),
      takesData: true,
      reason: 'optional',
      order: it => command('/v1/orders/mend-incidents', { ...it, skip: true, ...asAdmin() }),
    },
  ],
  jobs: [],
  dispatches: [
    {
      ...again,
      ...dispatch('retry'),
      result: t('is sent again', '已重新发送'),
      says: t('They are sent again now, each under its old idempotency key.', '立即重新发送，幂等键不变。'),
    },
    {
      ...skip,
      ...dispatch('skip'),
      says: t('They count as delivered, though the receiver never gets them.', '视为已送达，但接收方不会收到。'),
    },
  ],
};

/** `gone`: somebody else has done it before. `again`: it was done, and has failed once more. */
export interface Result {
  key: string;
  instance_key: string;
  state: 'waiting' | 'done' | 'refused' | 'again' | 'gone' | 'left_out';
  message?: string;
  /** What would follow, in a dry run. */
  foreseen?: Schema['OrderResult'];
}

const GONE = ['INCIDENT_NOT_OPEN', 'DISPATCH_NOT_OPEN', 'INSTANCE_FINISHED'];

function resultOf(result: Schema['OrderResult']): Result {
  const { key, instance_key, state, refusal } = result;
  const message = refusal ? explain(new Problem({ code: refusal, detail: result.message })) : undefined;
  const own = refusal
    ? GONE.includes(refusal)
      ? 'gone'
      : 'refused'
    : state === 'possible'
      ? 'done'
      : (state as Result['state']);
  return { key, instance_key, state: own, message, foreseen: result };
}

async function doOne(act: Act, { key, instance_key }: Item, inputs: Inputs, dry_run: boolean): Promise<Result> {
  try {
    if (act.one && !dry_run) return await act.one(key, inputs).then(() => ({ key, instance_key, state: 'done' }));
    const [result] = (await act.order({ key, ...inputs, dry_run, wait_ms: 20_000 })).results;
    return result ? resultOf(result) : { key, instance_key, state: 'gone' };
  } catch (error) {
    const problem = problemOf(error);
    if (dry_run && problem.isOpen) throw problem;
    return { key, instance_key, state: GONE.includes(problem.code) ? 'gone' : 'refused', message: explain(problem) };
  }
}

function inLanes(items: Item[], work: (item: Item, at: number) => Promise<unknown>) {
  const queue = items.entries();
  const lane = async () => {
    for (const [at, item] of queue) await work(item, at);
  };
  return Promise.all(Array.from({ length: LANES }, lane));
}

/** What would become of the first items, and how many there are in all. */
export async function dryRun(act: Act, { items, filter }: Selection, inputs: Inputs) {
  if (filter) {
    const reply = await act.order({ ...filter, ...inputs, dry_run: true, page_size: TRIED_MAX });
    return { count: reply.order!.items, results: reply.results.map(resultOf) };
  }
  const results: Result[] = [];
  await inLanes(items.slice(0, TRIED_MAX), async (item, at) => (results[at] = await doOne(act, item, inputs, true)));
  return { count: items.length, results };
}

/** An act that is under way, or over. */
export class Run {
  readonly results = signal<Result[]>([]);
  readonly isOver = signal(false);
  readonly problem = signal<Problem | null>(null);
  /** Its progress, if it is an order. */
  readonly order = signal<Schema['Order'] | null>(null);
  readonly items: Map<string, Item>;
  /** When the newest incident was raised before the act, by the clock of the server. */
  newest = new Date(0).toJSON();
  private isStopped = false;

  constructor(
    readonly kind: Kind,
    readonly act: Act,
    private selection: Selection,
  ) {
    this.items = new Map(selection.items.map(it => [it.key, it]));
  }

  /** Returns once the act has begun. A refusal of the whole is thrown. */
  async start(inputs: Inputs) {
    const { filter } = this.selection;
    if (this.kind === 'incidents')
      this.newest =
        (await get('/v1/incidents', { descending: true, page_size: 1 })).incidents[0]?.raised_at ?? this.newest;
    const work = filter
      ? this.follow(await this.act.order({ ...filter, ...inputs, page_size: 1000 }))
      : this.each(inputs);
    work
      .catch(error => (this.problem.value = problemOf(error)))
      .finally(() => ((this.isOver.value = true), ownChanges.value++));
  }

  async stop() {
    this.isStopped = true;
    const order_id = this.order.value?.id;
    if (order_id) await change('post', '/v1/orders/{order_id}/cancel', { order_id, ...asAdmin() });
  }

  private each(inputs: Inputs) {
    const { items } = this.selection;
    this.results.value = items.map(({ key, instance_key }) => ({ key, instance_key, state: 'waiting' }));
    return inLanes(items, async (item, at) => {
      const result: Result = this.isStopped
        ? { ...this.results.value[at], state: 'left_out' }
        : await doOne(this.act, item, inputs, false);
      this.results.value = this.results.value.with(at, result);
    });
  }

  private async follow(reply: Schema['OrderReply']) {
    const order_id = reply.order!.id!;
    const read = (page: { cursor?: string; page_size: number }): Promise<Schema['OrderReply']> =>
      get('/v1/orders/{order_id}', { order_id, wait_ms: 500, ...page }).catch(error =>
        problemOf(error).isOpen ? pause(1000).then(() => read(page)) : Promise.reject(error),
      );
    for (; ; reply = await read({ page_size: 1000 })) {
      [this.order.value, this.results.value] = [reply.order, reply.results.map(resultOf)];
      if (reply.order!.state !== 'running') break;
    }
    if (reply.truncated)
      this.results.value = (await pages(read, it => it.results.map(resultOf), ORDER_ITEMS_MAX)).items;
  }
}
