// The nodes that a client knows, and the loop that repeats requests. Every attempt sends the same request id.

import { setTimeout as sleep } from 'node:timers/promises';

import { type QuorateError, UnknownOutcome, refusalOf } from './errors.js';
import type { Problem } from './generated/types.js';
import { parseJson } from './json.js';
import { checkOptions } from './options.js';
import { type Fetch, type TlsOptions, fetchWith } from './tls.js';
import { fromWire, isObject } from './wire.js';

const BACKOFF_MS_MIN = 20;
export const BACKOFF_MS_MAX = 500;
/** The longest time that Node's timers take. */
const TIMER_MS_MAX = 2 ** 31 - 1;
/** With these codes the node says that it has done nothing, and that another attempt may succeed. */
const NOT_NOW = ['NOT_LEADER', 'NODE_NOT_READY', 'OVERLOADED', 'DISK_FULL'];
const NOT_CONNECTED = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$|CERT|^UNABLE_TO_|^ERR_SSL_WRONG/;
const OPTIONS = [
  'token',
  'login',
  'tls',
  'headers',
  'timeoutMs',
  'attemptTimeoutMs',
  'waitsWhenOverloaded',
  'fetch',
] as const;

/** How a client reaches the nodes, and who it is. */
export interface ClientOptions {
  /** A token, or a function that is asked for one before each attempt. */
  token?: string | (() => string | Promise<string>);
  /** A local user. The client opens a session, and a new one when that has ended. */
  login?: { user: string; password: string; tenant?: string };
  tls?: TlsOptions;
  /** Further headers, for example for a proxy. */
  headers?: Record<string, string>;
  /** Time for a call with all its repeats; 10 s by default. What the server is asked to wait is added. */
  timeoutMs?: number;
  /** Time for one attempt, after which the next node is tried; 3 s by default. */
  attemptTimeoutMs?: number;
  /** If false, `OVERLOADED` is thrown at once instead of being waited out. */
  waitsWhenOverloaded?: boolean;
  /** Takes the place of the global `fetch`. */
  fetch?: Fetch;
}

/** The last argument of every call. */
export interface CallOptions {
  /** Ends the call. A command that may have been sent then throws `UnknownOutcome`, and others the reason. */
  signal?: AbortSignal;
  /** Time for this call with all its repeats. */
  timeoutMs?: number;
}

/** A request in the form of HTTP, and how its reply is read. */
export interface Exchange<T> extends CallOptions {
  method: string;
  /** The path with its query. */
  target: string;
  headers?: Record<string, string>;
  body?: string | Blob | FormData;
  requestId?: string;
  isReadOnly?: boolean;
  isSlow?: boolean;
  /** How long the server may wait before it answers. */
  waitMs?: number;
  /** Time for the body, from the moment that the answer has begun. By default it is part of the attempt. */
  bodyMs?: number;
  read(response: Response): Promise<T>;
}

/** What `read` throws for a refusal within an answer that has begun well. Its message is the JSON. */
export class LateProblem extends Error {}

/** An attempt that has brought no reply. */
interface Miss {
  problem: Problem;
  /** True if the request may have been carried out. */
  isOpen: boolean;
  /** True if another attempt would end in the same way. */
  isFinal: boolean;
  /** True if a node has answered, and not a proxy. */
  isFromNode?: boolean;
  cause?: unknown;
}

export class Transport {
  readonly #addresses: string[];
  readonly #options: ClientOptions;
  readonly #fetch: Fetch;
  /** The node with which a call begins. */
  #preferred = 0;
  #session: Promise<string> | undefined;

  constructor(addresses: string | readonly string[], options: ClientOptions) {
    checkOptions('a client', options, OPTIONS);
    if (options.login) checkOptions('login', options.login, ['user', 'password', 'tenant']);
    if (options.login && !(options.login.user && options.login.password)) {
      throw new TypeError('login needs a user and a password');
    }
    if (options.tls) checkOptions('tls', options.tls, ['ca', 'cert', 'key']);
    this.#addresses = (typeof addresses === 'string' ? addresses.split(',') : addresses).map(baseOf);
    if (this.#addresses.length === 0) throw new TypeError('give the address of at least one node');
    if (options.token && options.login) throw new TypeError('give either token or login');
    if (options.tls && options.fetch) throw new TypeError('give either tls or fetch');
    const plain = options.tls && this.#addresses.find(it => !it.startsWith('https:'));
    if (plain) throw new TypeError(`${plain} has no TLS, but tls is given; begin it with https://`);
    for (const name of ['timeoutMs', 'attemptTimeoutMs'] as const) checkPositive(name, options[name]);
    this.#options = options;
    this.#fetch = options.tls ? fetchWith(options.tls) : (options.fetch ?? ((url, init) => fetch(url, init)));
  }

  /** Sends a request until there is a reply or a refusal, or the time is over. */
  async send<T>(exchange: Exchange<T>): Promise<T> {
    const { signal, requestId } = exchange;
    const { attemptMs, deadline } = this.#patience(exchange);
    let [at, backoffMs, isOpen, isRenewed] = [this.#preferred, BACKOFF_MS_MIN, false, false];
    let failure: QuorateError;
    try {
      for (;;) {
        signal?.throwIfAborted();
        const session = this.#session;
        const headers = await inTime(this.#headers(exchange), deadline, exchange);
        const leftMs = Math.max(1, Math.min(attemptMs, deadline - performance.now(), TIMER_MS_MAX));
        const miss = await this.#attempt(this.#addresses[at] ?? '', exchange, headers, leftMs);
        if ('reply' in miss || (miss.isFinal && miss.isFromNode)) this.#preferred = at;
        // This call may have no time left for the next node, so later ones must not begin with one that hangs.
        else if (this.#preferred === at && !signal?.aborted) this.#preferred = (at + 1) % this.#addresses.length;
        if ('reply' in miss) return miss.reply;
        const { problem } = miss;
        isOpen ||= miss.isOpen;
        if (!miss.isFinal) signal?.throwIfAborted();
        if (problem.status === 401 && session && !isRenewed && !exchange.headers?.authorization) {
          if (this.#session === session) this.#session = undefined;
          isRenewed = true;
          continue;
        }
        const pauseMs = (problem.retryAfterMs ?? 0) + (backoffMs * (1 + Math.random())) / 2;
        if (miss.isFinal || performance.now() + pauseMs >= deadline) {
          failure = failureOf(miss, isOpen, exchange);
          break;
        }
        await sleep(pauseMs, undefined, { signal }).catch(() => signal?.throwIfAborted());
        backoffMs = Math.min(backoffMs * 2, BACKOFF_MS_MAX);
        at = (at + 1) % this.#addresses.length;
      }
    } catch (error) {
      // The signal has come, or there were no credentials.
      if (exchange.isReadOnly || !(isOpen || error instanceof UnknownOutcome)) throw error;
      throw new UnknownOutcome('UNAVAILABLE', `the call ended without an answer: ${error}`, requestId, {
        cause: error,
      });
    }
    throw failure;
  }

  #patience({ timeoutMs = this.#options.timeoutMs ?? 10_000, isSlow, waitMs = 0 }: Exchange<unknown>) {
    checkPositive('timeoutMs', timeoutMs);
    const usualMs = this.#options.attemptTimeoutMs ?? 3_000;
    // If a node hangs, there must be time left for another one.
    const attemptMs = isSlow ? Math.max(usualMs, timeoutMs / 2) : usualMs;
    return { attemptMs: attemptMs + waitMs, deadline: performance.now() + timeoutMs + waitMs };
  }

  async #attempt<T>(base: string, exchange: Exchange<T>, headers: Headers, ms: number): Promise<{ reply: T } | Miss> {
    const { method, body, signal } = exchange;
    const limit = new AbortController();
    const abort = () => limit.abort(new Error(signal?.aborted ? 'aborted' : 'no answer in time'));
    let timer = setTimeout(abort, ms);
    signal?.addEventListener('abort', abort);
    try {
      const init = { method, headers, body, redirect: 'manual', signal: limit.signal } as const;
      const response = await this.#fetch(base + exchange.target, init);
      if (response.ok && exchange.bodyMs) {
        clearTimeout(timer);
        timer = setTimeout(abort, Math.min(exchange.bodyMs, TIMER_MS_MAX));
      }
      if (response.ok) return { reply: await exchange.read(response) };
      const miss = missOf(base, response, await response.text());
      const givesWay = miss.problem.code === 'OVERLOADED' && this.#options.waitsWhenOverloaded === false;
      return givesWay ? { ...miss, isFinal: true } : miss;
    } catch (cause) {
      if (cause instanceof LateProblem) return missOfNode(parseJson(cause.message));
      const root = (cause instanceof Error && cause.cause) || cause;
      const code = isObject(root) ? String(root.code ?? '') : '';
      const hint = /CERT|^UNABLE_TO_/.test(code)
        ? "; check the host name, and give the nodes' authority as tls.ca"
        : '';
      const problem = problemOf(0, 'UNAVAILABLE', `${base}: ${(root instanceof Error && root.message) || code}${hint}`);
      return { problem, isOpen: !NOT_CONNECTED.test(code), isFinal: false, cause };
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
    }
  }

  async #headers(exchange: Exchange<unknown>): Promise<Headers> {
    const headers = new Headers(this.#options.headers);
    for (const [name, value] of Object.entries(exchange.headers ?? {})) headers.set(name, value);
    if (exchange.headers?.authorization) return headers;
    const { token, login } = this.#options;
    const secret = login ? await this.#signedIn() : typeof token === 'function' ? await token() : token;
    // The error of `Headers` would show the token.
    if (secret && /[^ -~]/.test(secret.trim())) throw new TypeError('the token must be one line of ASCII');
    if (secret) headers.set('authorization', `Bearer ${secret.trim()}`);
    return headers;
  }

  /** The header with which a session is opened, if the client has a password. */
  password(): Record<string, string> {
    if (!this.#options.login) return {};
    const { user, password, tenant } = this.#options.login;
    const both = `${tenant ? `${tenant}/` : ''}${user}:${password}`;
    return { authorization: `Basic ${Buffer.from(both).toString('base64')}` };
  }

  /** Calls at the same time share one sign-in. */
  #signedIn(): Promise<string> {
    this.#session ??= this.send({
      method: 'POST',
      target: '/v1/sessions',
      headers: { ...this.password(), 'content-type': 'application/json' },
      body: '{}',
      isSlow: true,
      read: async response => ((await response.json()) as { secret: string }).secret,
    }).catch((error: unknown) => {
      this.#session = undefined;
      throw error;
    });
    return this.#session;
  }
}

const isBusy = (problem: Problem) => NOT_NOW.includes(problem.code);

/** The error for the last attempt of a call. `isOpen` says whether any of its attempts may have been carried out. */
function failureOf(last: Miss, isOpen: boolean, { requestId, isReadOnly }: Exchange<unknown>): QuorateError {
  const { problem, isFinal, isFromNode, cause } = last;
  if (last.isOpen && isFinal) return new UnknownOutcome(problem.code, problem.detail, requestId);
  // Only an answer from behind the check of request ids says what became of an earlier attempt.
  // Without an id, a repeat may meet its own effect.
  const mayBeOwn = !requestId && !isReadOnly && [403, 404, 409].includes(problem.status);
  const isAnswer = isFinal && isFromNode && problem.status !== 401 && !isBusy(problem) && !mayBeOwn;
  if (isAnswer || (!isOpen && (isFinal || isFromNode))) return refusalOf(problem, requestId);
  return new UnknownOutcome('UNAVAILABLE', `gave up; the last attempt: ${problem.detail}`, requestId, { cause });
}

function missOfNode(said: unknown): Miss {
  const problem = fromWire(said, 'Problem') as Problem;
  const isOpen = ['UNAVAILABLE', 'INTERNAL'].includes(problem.code);
  return { problem, isOpen, isFinal: problem.status !== 503 && !isBusy(problem), isFromNode: true };
}

function missOf(base: string, { status, headers }: Response, text: string): Miss {
  const said = /json/.test(headers.get('content-type') ?? '') ? tryParse(text) : undefined;
  if (isObject(said) && typeof said.code === 'string' && String(said.type).startsWith('urn:quorate:')) {
    return missOfNode(said);
  }
  const isOpen = status >= 500 || status === 408;
  const isFinal = !isOpen && status !== 429;
  const problem = problemOf(
    status,
    isFinal ? `HTTP_${status}` : 'UNAVAILABLE',
    `${base} answers with status ${status}`,
  );
  return { problem: { ...problem, retryAfterMs: Number(headers.get('retry-after')) * 1000 || null }, isOpen, isFinal };
}

function tryParse(text: string): unknown {
  try {
    return parseJson(text);
  } catch {
    return undefined;
  }
}

function problemOf(status: number, code: string, detail: string): Problem {
  return { type: 'about:blank', title: code, instance: '', status, code, detail };
}

function baseOf(address: string): string {
  const text = address.includes('://') ? address.trim() : `http://${address.trim()}`;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.username || url?.password) throw new TypeError('an address has a user in it; give token or login instead');
  if (!url || !/^https?:$/.test(url.protocol) || url.search || url.hash) {
    throw new TypeError(`${JSON.stringify(address)} is no address; write it like http://127.0.0.1:7400`);
  }
  return url.origin + url.pathname.replace(/\/+$/, '');
}

export function checkPositive(name: string, value: number | undefined): void {
  if (value !== undefined && !(value > 0)) throw new RangeError(`${name} is ${value}; give a number above 0`);
}

/** Waits for a time, or until the signal comes. */
export function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return sleep(ms, undefined, { signal }).catch(() => undefined);
}

/** Waits for credentials. A sign-in serves several calls, so it may outlast the time of this one. */
function inTime<T>(work: Promise<T>, deadline: number, { signal, requestId }: Exchange<unknown>): Promise<T> {
  return new Promise((resolve, reject) => {
    const fail = (error: unknown) => {
      end();
      reject(error);
    };
    const abort = () => fail(signal?.reason);
    const giveUp = () => fail(new UnknownOutcome('UNAVAILABLE', 'the credentials did not come in time', requestId));
    const timer = setTimeout(giveUp, Math.max(1, Math.min(deadline - performance.now(), TIMER_MS_MAX)));
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
    };
    signal?.addEventListener('abort', abort);
    work.then(resolve, reject).finally(end);
  });
}
