// What a handler gets, and what it may answer.

import type { Json, Variables, VariablesInput } from '../json.js';

export const PHASES = ['try', 'confirm', 'cancel', 'notify', 'call'] as const;
export type Phase = (typeof PHASES)[number];

/** The data of an event. Its own members are in camel case; what is inside them is unchanged. */
export interface HandlerEvent<P extends Phase = Phase, V = Variables> {
  /** Such as `task.before_submit`. */
  event: string;
  phase: P;
  /** The same for each repeat, and for the confirm or cancel of a try. */
  eventKey: string;
  /** A try or call replaces an older one that has the same. */
  operationKey?: string;
  attempt: number;
  definitionKey: string;
  /** The business key, or else the key of the instance. */
  businessId: string;
  /** Null before the start. */
  instanceId: string | null;
  generation: number;
  nodeId: string | null;
  taskId: string | null;
  initiator: string | null;
  operator?: string | null;
  decision?: string | null;
  opinion?: string | null;
  /** The order of an instance's post-events. */
  sequence?: number;
  /** A cancel has none. They are null if they were too large to be sent. */
  variables: P extends 'cancel' ? undefined : V | null;
  /** In a confirm or cancel: true if your function has allowed its try, or done its call. */
  wasTried: boolean;
  /** All members as they came, also those of single events such as `outcome` or `cause`. */
  data: Record<string, Json>;
}

/** Nothing allows the operation, `{ block }` refuses it, and `{ warn }` lets the person decide. */
export type TryAnswer = void | { block: string } | { warn: string };

/** The result of a service task, or the `participants` of a resolver. For an error, throw a `BusinessError`. */
export type CallAnswer = void | { outcome?: string; variables?: VariablesInput; participants?: string[] };
