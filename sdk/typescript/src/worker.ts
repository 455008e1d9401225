// The worker loop. It never holds more jobs than it may work on at once, so no lease runs out while its job waits.

import { hostname } from 'node:os';

import { BusinessError, QuorateError, isRefusal } from './errors.js';
import type { Operations } from './generated/operations.js';
import type { Job } from './generated/types.js';
import type { Variables, VariablesInput } from './json.js';
import { checkOptions } from './options.js';
import { checkPositive, pause } from './transport.js';

const PAUSE_MS = 1_000;
const LEASED_JOBS_MAX = 1_000;
const MESSAGE_CHARACTERS_MAX = 1_000;

/** A leased job. It may come again, so give `idempotencyKey` to the system that you call. */
export interface LeasedJob<V = Variables> extends Omit<Job, 'variables'> {
  variables: V;
  /** Aborts when the lease is lost, or the job is cancelled. The result would then be dropped. */
  signal: AbortSignal;
}

/** Does a job, and returns the variables to set. What it throws fails the job, unless it is a `BusinessError`. */
export type JobHandler<V = Variables> = (job: LeasedJob<V>) => VariablesInput | void | Promise<VariablesInput | void>;

export interface WorkerOptions {
  /** For display. */
  name?: string;
  /** Most jobs at once; 16 by default. */
  concurrency?: number;
  /** Length of a lease, which is extended while the handler runs; 30 s by default. */
  leaseMs?: number;
  /** How long one request waits for jobs; 10 s by default. */
  waitMs?: number;
  /** The variables that the handler gets; all by default. */
  fetch?: string[];
  /** Stops the worker as `stop` does. */
  signal?: AbortSignal;
  /** Hears of trouble that the worker survives. By default it is written to the console. */
  onError?: (error: unknown, job?: Job) => void;
}

/** Throw it to fail a job with a pause, or with another number of attempts than one less. */
export class JobFailure extends Error {
  override name = 'JobFailure';

  constructor(
    message: string,
    readonly retry: { attemptsLeft?: number; backoffMs?: number } = {},
  ) {
    super(message);
  }
}

/** A running worker. `Client.work` starts one. */
export class Worker {
  /** Settles when the worker has stopped and has reported its jobs. It rejects if the server refuses it jobs. */
  readonly done: Promise<void>;
  readonly #client: Operations;
  readonly #handler: JobHandler;
  readonly #options: WorkerOptions;
  readonly #leaseMs: number;
  readonly #stopping = new AbortController();

  /** @internal */
  constructor(client: Operations, jobType: string, handler: JobHandler, options: WorkerOptions) {
    checkOptions('a worker', options, ['name', 'concurrency', 'leaseMs', 'waitMs', 'fetch', 'signal', 'onError']);
    for (const name of ['concurrency', 'leaseMs', 'waitMs'] as const) checkPositive(name, options[name]);
    this.#client = client;
    this.#handler = handler;
    this.#options = options;
    this.#leaseMs = options.leaseMs ?? 30_000;
    this.done = this.#run(jobType);
  }

  /** Takes no more jobs, and waits until those that it has are reported. */
  stop(): Promise<void> {
    this.#stopping.abort();
    return this.done;
  }

  async #run(jobType: string): Promise<void> {
    const { name: worker = `${hostname()}-${process.pid}`, concurrency = 16, waitMs = 10_000, fetch } = this.#options;
    const signal = AbortSignal.any([this.#stopping.signal, this.#options.signal ?? []].flat());
    const running = new Set<Promise<void>>();
    let wake = () => {};
    try {
      while (!signal.aborted) {
        if (running.size >= concurrency) {
          await new Promise<void>(resolve => (wake = resolve));
          continue;
        }
        const jobsMax = Math.min(Math.ceil(concurrency - running.size), LEASED_JOBS_MAX);
        const request = { jobType, worker, leaseMs: this.#leaseMs, jobsMax, waitMs, fetch };
        const reply = await this.#client.activateJobs(request, { signal }).catch((error: unknown) => {
          if (signal.aborted) return;
          if (isRefusal(error) && error.repair !== 'repeat') throw error;
          this.#tell(error);
          return pause(PAUSE_MS, signal);
        });
        for (const job of reply ? reply.jobs : []) {
          const work = this.#work(job).finally(() => {
            running.delete(work);
            wake();
          });
          running.add(work);
        }
      }
    } finally {
      await Promise.all(running);
    }
  }

  async #work(job: Job): Promise<void> {
    const [finished, lost] = [new AbortController(), new AbortController()];
    const extending = this.#extend(job, finished.signal, lost);
    const { key: jobKey, attempt } = job;
    try {
      let report: (requestId: string) => Promise<unknown>;
      try {
        const variables = (await this.#handler({ ...job, signal: lost.signal })) ?? undefined;
        report = requestId => this.#client.completeJob({ jobKey, attempt, variables, requestId, view: 'none' });
      } catch (error) {
        report = requestId => this.#reportError(job, error, requestId);
      }
      if (lost.signal.aborted) return;
      await this.#insist(report).catch((error: unknown) => {
        if (error instanceof QuorateError && error.repair !== 'ask') throw error;
        // The result is not acceptable. Without a failure the job would come again for ever.
        const failure = new Error(`the result was not accepted: ${error}`, { cause: error });
        return this.#insist(requestId => this.#reportError(job, failure, requestId));
      });
    } catch (error) {
      if (!isRefusal(error) || error.repair !== 'give-up') this.#tell(error, job);
    } finally {
      finished.abort();
      await extending;
    }
  }

  /** Repeats a report for as long as a lease lasts. After that, the job is offered again anyway. */
  async #insist(report: (requestId: string) => Promise<unknown>): Promise<unknown> {
    const [requestId, deadline] = [crypto.randomUUID(), performance.now() + this.#leaseMs];
    for (;;) {
      try {
        return await report(requestId);
      } catch (error) {
        if (!(error instanceof QuorateError && error.repair === 'repeat') || performance.now() > deadline) throw error;
        await pause(PAUSE_MS, undefined);
      }
    }
  }

  #reportError(job: Job, error: unknown, requestId: string): Promise<unknown> {
    const text = (error instanceof Error && error.message) || String(error);
    const message = Array.from(text).slice(0, MESSAGE_CHARACTERS_MAX).join('');
    const report = { attempt: job.attempt, message, requestId, view: 'none' } as const;
    if (error instanceof BusinessError) {
      return this.#client.throwError({ ...report, activityKey: job.key, code: error.code, variables: error.variables });
    }
    if (error instanceof JobFailure) return this.#client.failJob({ ...report, ...error.retry, jobKey: job.key });
    this.#tell(error, job);
    return this.#client.failJob({ ...report, jobKey: job.key });
  }

  async #extend(job: Job, signal: AbortSignal, lost: AbortController): Promise<void> {
    const request = { jobKey: job.key, attempt: job.attempt, leaseMs: this.#leaseMs };
    for (await pause(this.#leaseMs / 3, signal); !signal.aborted; await pause(this.#leaseMs / 3, signal)) {
      try {
        await this.#client.updateJob(request, { signal });
      } catch (error) {
        if (isRefusal(error, 'LEASE_LOST', 'JOB_NOT_OPEN', 'INSTANCE_FINISHED')) return lost.abort(error);
        // The job of a pre-event keeps its own time limit.
        if (isRefusal(error, 'OPERATION_NOT_POSSIBLE')) return;
        if (!signal.aborted) this.#tell(error, job);
      }
    }
  }

  #tell(error: unknown, job?: Job): void {
    if (this.#options.onError) this.#options.onError(error, job);
    else console.error(job ? `quorate: job ${job.key} of type ${job.jobType}:` : 'quorate: no jobs:', error);
  }
}
