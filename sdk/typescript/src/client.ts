// The client: the generated operations, and what is built from several of them. It holds no rule of a process.

import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';

import { QuorateError } from './errors.js';
import { dataOf } from './events.js';
import { Feed, type FeedOptions } from './feed.js';
import { Operations, ROUTES } from './generated/operations.js';
import type * as api from './generated/types.js';
import { type Variables, parseJson } from './json.js';
import { type Adopt, type Known, reconcile } from './reconcile.js';
import { BACKOFF_MS_MAX, type CallOptions, type ClientOptions, Transport, pause } from './transport.js';
import { fromWire } from './wire.js';
import { type JobHandler, Worker, type WorkerOptions } from './worker.js';

/**
 * A client of a cluster. If a node does not answer, the call goes to the next one under the same request id. A call
 * throws a `Refusal` if nothing was done, and `UnknownOutcome` if it has got no answer in time.
 */
export class Client extends Operations {
  /**
   * @param addresses Those of all nodes, as a list or with commas; by default `QUORATE_ENDPOINT`, or else
   * `http://127.0.0.1:7400`. An address may end in the base path of a proxy.
   */
  constructor(
    addresses: string | readonly string[] = process.env.QUORATE_ENDPOINT || 'http://127.0.0.1:7400',
    options: ClientOptions = {},
  ) {
    super();
    this.transport = new Transport(addresses, options);
  }

  /** A client that names this person wherever a request names nobody. Without groups, those of the directory count. */
  actingFor(user: string, groups?: string[]): Client {
    if (!user) throw new TypeError('name the person for whom the client acts');
    return Object.assign(Object.create(this) as Client, { actor: { user, groups } });
  }

  /** Deploys BPMN, DMN and form files, or ZIP archives of them, together. Each is a path or a `File`. */
  async deployFiles(
    files: string | URL | File | readonly (string | URL | File)[],
    { dryRun, ...options }: CallOptions & { dryRun?: boolean } = {},
  ): Promise<api.DeployReply> {
    const form = new FormData();
    for (const file of [files].flat()) {
      const path = file instanceof URL ? fileURLToPath(file) : file;
      form.append('files', typeof path === 'string' ? new File([await readFile(path)], basename(path)) : path);
    }
    return this.upload(ROUTES.deploy, form, { dryRun }, options);
  }

  /** Says what your system has to adopt, for example after a `NodeMismatch`. It changes nothing. */
  reconcile(known: Known, options?: CallOptions): Promise<Adopt> {
    return reconcile(this, known, options);
  }

  /** Starts a worker for the jobs of a type. `V` is what you expect of their variables; it is not checked. */
  work<V = Variables>(jobType: string, handler: JobHandler<V>, options: WorkerOptions = {}): Worker {
    return new Worker(this, jobType, handler as JobHandler, options);
  }

  /** The facts of all instances, from the stored positions on. */
  feed(options: FeedOptions = {}): Feed {
    return new Feed(this, options);
  }

  /** The whole history of an instance, oldest fact first. */
  async *trace(request: api.GetTraceRequest, options?: CallOptions): AsyncGenerator<api.TraceEntry, void> {
    for (let { afterSequence } = request; ;) {
      const { entries, truncated } = await this.getTrace({ ...request, afterSequence }, options);
      yield* entries;
      if (!truncated || entries.length === 0) return;
      afterSequence = entries.at(-1)?.sequence;
    }
  }

  /** The audit up to its present end. */
  async *audit(request: api.ReadAuditRequest = {}, options?: CallOptions): AsyncGenerator<api.AuditEntry, void> {
    for (let { after } = request; ;) {
      const { entries } = await this.readAudit({ ...request, after }, options);
      if (entries.length === 0) return;
      yield* entries;
      after = entries.at(-1)?.number;
    }
  }

  /** Says which instances change, until the signal comes. After a lost connection it goes on at the same place. */
  async *watchChanges(
    { cursor }: api.WatchChangesRequest = {},
    options: CallOptions = {},
  ): AsyncGenerator<api.Changes, void> {
    const { signal } = options;
    for (; !signal?.aborted; await pause(BACKOFF_MS_MAX, signal)) {
      const exchange = { ...this.exchange(ROUTES.watchChanges, { cursor }, options), read: async (it: Response) => it };
      const response = await this.transport.send(exchange).catch((error: unknown) => {
        if (!signal?.aborted && !(error instanceof QuorateError && error.repair === 'repeat')) throw error;
      });
      for await (const data of response ? dataOf(response, signal) : []) {
        const changes = fromWire(parseJson(data), 'Changes') as api.Changes;
        // A stream that the server ends says why. The next request is refused if that still holds.
        if (changes.cursor === undefined) break;
        cursor = changes.cursor;
        yield changes;
      }
    }
  }
}
