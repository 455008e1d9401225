// The test kit: a development node with a clock that tests move. It must leave no process and no folder behind.

import { once } from 'node:events';
import { type RequestListener, type Server, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

import { Client } from '../client.js';
import type { AdvanceClockReply, AdvanceClockRequest } from '../generated/types.js';
import type { Variables } from '../json.js';
import { checkOptions } from '../options.js';
import type { JobHandler, Worker, WorkerOptions } from '../worker.js';
import { InstanceAssertions, type InstanceName } from './assertions.js';
import { later } from './duration.js';
import { type Running, startProgram } from './program.js';

export { InstanceAssertions, type InstanceName };

/** Tests often run on busy machines. */
const PATIENCE_MS = 60_000;
const POLL_MS = 10;

/** A system that the engine calls: an address, or a listener that the kit serves on a free port. */
export type TestEndpoint = ({ url: string } | { handler: RequestListener }) & {
  secret?: string;
  /** Time for one call; 20 s by default. */
  timeoutMs?: number;
};

export interface DevOptions {
  /** Paths of the files to deploy. */
  deploy?: readonly (string | URL)[];
  /** By the names that models use. */
  endpoints?: Record<string, TestEndpoint>;
  /** Further settings for `quorate dev --config`, in TOML. */
  config?: string;
  /** By default `QUORATE_BIN`, or else `quorate` on the `PATH`. */
  program?: string;
}

/** The context of a test, or `{ after }` of `node:test` for a whole file. */
export interface Hooks {
  after(hook: () => Promise<void>): unknown;
}

/** Starts a node, which stops after the test. */
export async function startQuorate(test: Hooks, options: DevOptions = {}): Promise<DevServer> {
  const server = await DevServer.start(options);
  test.after(() => server.stop());
  return server;
}

/** `quorate dev` on a free port, with a temporary folder. */
export class DevServer {
  readonly address: string;
  readonly client: Client;
  readonly #running: Running;
  readonly #servers: Server[];
  readonly #workers = new Map<Worker, string>();

  private constructor(running: Running, servers: Server[]) {
    this.#running = running;
    this.#servers = servers;
    this.address = running.address;
    this.client = new Client(running.address, { timeoutMs: PATIENCE_MS, attemptTimeoutMs: PATIENCE_MS / 2 });
  }

  /** For any test runner. Call `stop` afterwards. */
  static async start(options: DevOptions = {}): Promise<DevServer> {
    checkOptions('a test server', options, ['deploy', 'endpoints', 'config', 'program']);
    const { program = process.env.QUORATE_BIN || 'quorate', deploy = [], endpoints = {}, config = '' } = options;
    const servers: Server[] = [];
    let running: Running | undefined;
    try {
      const sections = [config];
      if (!/^\s*\[outbound\]/m.test(config)) sections.push('[outbound]\nallow_networks = ["127.0.0.0/8", "::1/128"]');
      const secrets: Record<string, string> = {};
      for (const [name, it] of Object.entries(endpoints)) {
        const url = 'url' in it ? it.url : await serve(it.handler, servers);
        sections.push(`[endpoints.${JSON.stringify(name)}]\nurl = ${JSON.stringify(url)}`);
        sections.push(`timeout_ms = ${it.timeoutMs ?? PATIENCE_MS / 3}`);
        const variable = `ENDPOINT_SECRET_${sections.length}`;
        if (it.secret) sections.push(`secret = { env = "${variable}" }`);
        if (it.secret) secrets[variable] = it.secret;
      }
      running = await startProgram(program, sections.join('\n'), secrets);
      const server = new DevServer(running, servers);
      if (deploy.length > 0) await server.client.deployFiles(deploy);
      return server;
    } catch (error) {
      await release(running, servers);
      throw error;
    }
  }

  /** The node's time. */
  async now(): Promise<Date> {
    return (await this.client.getClock()).now;
  }

  /**
   * Moves the clock by an ISO 8601 duration such as `P2D`, by milliseconds or to a time. All that falls due on the
   * way happens in order, as `settle` describes it.
   */
  async advance(step: string | number | Date): Promise<Date> {
    const by = typeof step === 'number' ? `PT${(step / 1000).toFixed(3)}S` : step;
    if (this.#workers.size === 0) return (await this.#move(by instanceof Date ? { to: by } : { by })).now;
    // The node does not wait for workers, so the clock stops at each due time and lets them work.
    let clock = await this.#settled();
    const to = by instanceof Date ? by : later(clock.now, by);
    for (let last = 0; clock.nextDue && clock.nextDue < to && clock.nextDue.getTime() > last;) {
      last = clock.nextDue.getTime();
      await this.#move({ to: clock.nextDue });
      clock = await this.#settled();
    }
    // The clock runs on by itself, and may have passed a short step.
    if (by instanceof Date || to > clock.now) await this.#move({ to });
    return this.settle();
  }

  /** Waits until all that is due has happened: timers, deadlines, calls of handlers, and the jobs of `work`. */
  async settle(): Promise<Date> {
    return (await this.#settled()).now;
  }

  /** Starts a worker that `settle` waits for, and that stops with the node. */
  work<V = Variables>(jobType: string, handler: JobHandler<V>, options?: WorkerOptions): Worker {
    const worker = this.client.work(jobType, handler, options);
    this.#workers.set(worker, jobType);
    void worker.done.finally(() => this.#workers.delete(worker));
    return worker;
  }

  assertThat(instance: InstanceName): InstanceAssertions {
    return new InstanceAssertions(this.client, instance);
  }

  /** Ends the workers and the node, and removes its folder. */
  async stop(): Promise<void> {
    const stopped = Promise.allSettled(Array.from(this.#workers.keys(), it => it.stop()));
    // A handler that a failed test has left waiting must not keep the node.
    await Promise.race([stopped, sleep(PATIENCE_MS / 10, undefined, { ref: false })]);
    await release(this.#running, this.#servers);
  }

  async #settled(): Promise<AdvanceClockReply> {
    for (const deadline = performance.now() + PATIENCE_MS; ; await sleep(POLL_MS)) {
      // A job that ends between two looks may have made more due, so there must be none before and after.
      const before = await this.#openJob();
      const clock = await this.#move({});
      const open = before ?? (await this.#openJob());
      if (!open) return clock;
      if (performance.now() > deadline) throw new Error(`the node does not settle: a job of type ${open} stays open`);
    }
  }

  async #move(request: AdvanceClockRequest): Promise<AdvanceClockReply> {
    const clock = await this.client.advanceClock({ ...request, waitMs: PATIENCE_MS / 2 });
    if (!clock.settled) throw new Error(`the node does not settle: ${clock.open.join('; ')}`);
    return clock;
  }

  async #openJob(): Promise<string | undefined> {
    for (const jobType of new Set(this.#workers.values())) {
      for await (const { state } of this.client.listJobs({ jobType })) {
        if (['offered', 'unserved', 'leased'].includes(state)) return jobType;
      }
    }
    return undefined;
  }
}

async function serve(listener: RequestListener, servers: Server[]): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1').unref();
  servers.push(server);
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

async function release(running: Running | undefined, servers: Server[]): Promise<void> {
  await running?.stop();
  for (const server of servers) server.close().closeAllConnections();
}
