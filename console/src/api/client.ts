// Calls the API. Paths, arguments and answers get their types from its OpenAPI document.

import { signal } from '@preact/signals';
import { outer } from './base';
import { parseExact } from './exact';
import type { components, paths } from './schema';

export type Schema = components['schemas'];
export type Variables = Record<string, unknown>;
type Verb = 'get' | 'post' | 'put' | 'delete';
type PathOf<V extends Verb> = {
  [P in keyof paths]: paths[P][V] extends { responses: unknown } ? P : never;
}[keyof paths];
type Part<T> = [NonNullable<T>] extends [never] ? unknown : NonNullable<T>;
type Body<O> = O extends { requestBody: { content: { 'application/json': infer B } } } ? B : unknown;
/** The fields of the path, the query string and the body, in one object. */
export type Args<P extends keyof paths, V extends Verb> = paths[P][V] extends {
  parameters: { path?: infer A; query?: infer Q };
}
  ? Part<A> & Part<Q> & Body<paths[P][V]>
  : never;
export type Reply<P extends keyof paths, V extends Verb> = paths[P][V] extends {
  responses: { 200: { content: { 'application/json': infer R } } };
}
  ? R
  : never;

/** A refusal, or the lack of an answer. */
export class Problem extends Error {
  constructor(
    readonly body: Partial<Schema['Problem']> & { code: string },
    /** What was requested. */
    readonly path = '',
  ) {
    super(body.detail ?? body.code);
  }
  get code() {
    return this.body.code;
  }
  /** True if the server has not decided, so that the same request may be sent again. */
  get isOpen() {
    return ['UNAVAILABLE', 'NODE_NOT_READY', 'OVERLOADED'].includes(this.code);
  }
}

export const problemOf = (error: unknown) =>
  error instanceof Problem ? error : new Problem({ code: 'INTERNAL', detail: String(error) });

/** The words for refusals. They come with the first refusal, or with the first page that is loaded later. */
export const refusals = signal<typeof import('./refusals')>();
export const loadRefusals = () =>
  import('./refusals').then(
    it => void (refusals.value = it),
    () => {},
  );

/** When the server last answered, while it does not. */
export const awaySince = signal<number | null>(null);
/** How many commands are being repeated because their outcome is not known. */
export const unsure = signal(0);
/** True once the server has said that the credentials are missing or over. */
export const mustSignIn = signal(false);
/** Rises when this browser has changed something. */
export const ownChanges = signal(0);

const ANSWER_MS_MAX = 30_000;
const REPEAT_MS_MAX = 120_000;
let answeredAt = Date.now();

/** One attempt. The body is sent as it is. */
export async function send<R>(url: string, init: RequestInit = {}): Promise<R> {
  let answer, body;
  try {
    const headers = { 'x-requested-with': 'console', ...init.headers };
    answer = await fetch(outer(url), { signal: AbortSignal.timeout(ANSWER_MS_MAX), ...init, headers });
    body = answer.status === 204 ? null : parseExact(await answer.text());
  } catch {
    // A proxy refuses a large body with a page of its own. Another attempt would not help.
    const detail = 'the request is larger than the proxy before the server allows';
    body = answer?.status === 413 ? { code: 'TOO_LARGE', detail } : { code: 'UNAVAILABLE' };
  }
  const isDone = answer?.ok && body?.code !== 'UNAVAILABLE';
  const problem = isDone ? null : new Problem(body?.code ? body : { code: 'UNAVAILABLE' }, url.split('?')[0]);
  if (!problem?.isOpen) answeredAt = Date.now();
  awaySince.value = problem?.isOpen ? answeredAt : null;
  if (problem?.code === 'UNAUTHENTICATED') mustSignIn.value = true;
  // Nobody is told of the refusal with which the console finds out who is there.
  if (problem && !problem.isOpen && url !== '/v1/me') await loadRefusals();
  if (problem) throw problem;
  return body;
}

function call<R>(verb: Verb, path: string, args: unknown) {
  const rest: Variables = { ...(args as object) };
  const url = path.replace(/{(\w+)}/g, (_, name) => {
    const value = encodeURIComponent(String(rest[name]));
    delete rest[name];
    return value;
  });
  const method = verb.toUpperCase();
  if (verb === 'post' || verb === 'put') {
    return send<R>(url, {
      method,
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(rest),
      keepalive: isLeaving,
    });
  }
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(rest)) {
    for (const one of [value].flat()) if (one != null) query.append(name, String(one));
  }
  return send<R>(query.size ? `${url}?${query}` : url, { method });
}

/** A request that is sent while the page closes must outlive it. */
let isLeaving = false;
addEventListener('pagehide', () => (isLeaving = true));
addEventListener('pageshow', () => (isLeaving = false));

export const get = <P extends PathOf<'get'>>(path: P, args?: Args<P, 'get'>) =>
  call<Reply<P, 'get'>>('get', path, args);

/** A request with a body that changes nothing, such as a preview or a dry run. */
export const ask = <P extends PathOf<'post'>>(path: P, args: Args<P, 'post'>) =>
  call<Reply<P, 'post'>>('post', path, args);

/** A change that no other page shows, so that nothing is read again. */
export const put = <P extends PathOf<'put'>>(path: P, args: Args<P, 'put'>) => call<Reply<P, 'put'>>('put', path, args);

/** A change that has no request id. It is sent once. */
export async function change<V extends Exclude<Verb, 'get'>, P extends PathOf<V>>(verb: V, path: P, args: Args<P, V>) {
  const reply = await call<Reply<P, V>>(verb, path, args);
  ownChanges.value++;
  return reply;
}

/** A change that is repeated under one request id until its outcome is known. A dry run is sent once. */
export async function command<P extends PathOf<'post'>>(path: P, args: Args<P, 'post'>) {
  if ((args as { dry_run?: boolean }).dry_run) return ask(path, args);
  const named = { request_id: newId(), ...(args as object) } as unknown as Args<P, 'post'>;
  const end = Date.now() + REPEAT_MS_MAX;
  let attempts = 0;
  try {
    for (;;) {
      try {
        return await ask(path, named);
      } catch (error) {
        if (!problemOf(error).isOpen || Date.now() > end) throw error;
        if (++attempts === 1) unsure.value++;
        await pause(Math.min(200 * attempts, 2000));
      }
    }
  } finally {
    if (attempts) unsure.value--;
    ownChanges.value++;
  }
}

export const pause = (ms: number) => new Promise(done => setTimeout(done, ms));

/** `crypto.randomUUID` is missing on pages without TLS. */
export function newId() {
  const digit = (mark: string) => {
    const random = crypto.getRandomValues(new Uint8Array(1))[0] & 15;
    return (mark === 'x' ? random : (random & 3) | 8).toString(16);
  };
  return 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, digit);
}

/** Reads page after page, until there are `most` items. */
export async function pages<R extends { next_cursor?: string | null }, T>(
  page: (args: { cursor?: string; page_size: number }) => Promise<R>,
  itemsOf: (reply: R) => T[],
  most: number,
) {
  const items: T[] = [];
  let cursor: string | undefined;
  do {
    const reply = await page({ cursor, page_size: Math.min(1000, most - items.length) });
    items.push(...itemsOf(reply));
    cursor = reply.next_cursor ?? undefined;
  } while (cursor && items.length < most);
  return { items, hasMore: Boolean(cursor) };
}
