// All that the package offers, apart from its test kit.

export type * from './generated/types.js';
export type { Content } from './caller.js';
export { Client } from './client.js';
export {
  BusinessError,
  type Code,
  NodeMismatch,
  QuorateError,
  Refusal,
  type Repair,
  StrongBlock,
  UnknownOutcome,
  WeakBlock,
  isRefusal,
  repairOf,
} from './errors.js';
export {
  Feed,
  FeedGap,
  type FeedOptions,
  FilePositions,
  type LogIndex,
  MemoryPositions,
  type PartitionPage,
  type PositionStore,
} from './feed.js';
export type { CallAnswer, HandlerEvent, Phase, TryAnswer } from './handler/event.js';
export { type HandlerKit, type HandlerOptions, createHandler } from './handler/kit.js';
export { type AnswerStore, FileAnswers, MemoryAnswers } from './handler/store.js';
export { Decimal, type Json, type Variables, type VariablesInput, parseJson, stringifyJson } from './json.js';
export { Listing } from './listing.js';
export { type Adopt, type Known, nodesOf } from './reconcile.js';
export type { TlsOptions } from './tls.js';
export type { CallOptions, ClientOptions } from './transport.js';
export { JobFailure, type JobHandler, type LeasedJob, Worker, type WorkerOptions } from './worker.js';
