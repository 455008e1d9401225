// Turns an operation and its request into HTTP. It names no operation; the generated class on top of it does.

import { randomUUID } from 'node:crypto';

import { dataOf } from './events.js';
import { parseJson, stringifyJson } from './json.js';
import { Listing } from './listing.js';
import { checkOptions } from './options.js';
import { type CallOptions, type Exchange, LateProblem, type Transport } from './transport.js';
import { fromWire, isObject, toWire } from './wire.js';

/** The server makes the whole file before it sends any of it. */
const EXPORT_MS = 600_000;

/** The content of a file. A text is sent as UTF-8. */
export type Content = string | Uint8Array | Blob;

/** What the description says of an operation. */
export interface Route {
  method: string;
  path: string;
  /** The shapes of the request and the reply. */
  request: string;
  reply?: string;
  /** The fields of the query string, if the others are a JSON body. */
  query?: string[];
  /** The field that names the person who acts. */
  person?: 'operator' | 'user' | 'initiator';
  hasGroups?: true;
  takesPassword?: true;
  isCommand?: true;
  isReadOnly?: true;
  isSlow?: true;
  /** A file that has to be made. As events its answer begins at once, so a node that hangs is soon left. */
  sendsEvents?: true;
}

/** The person for whom a client acts. */
export interface Actor {
  user: string;
  groups?: string[];
}

export abstract class Caller {
  /** @internal */
  protected transport!: Transport;
  /** @internal */
  protected actor: Actor | undefined;

  protected async call<Reply>(route: Route, request: object, options?: CallOptions): Promise<Reply> {
    return this.transport.send({ ...this.exchange(route, request, options), read: readJson<Reply>(route) });
  }

  protected list<Page extends { nextCursor?: string | null }, Item>(
    route: Route,
    request: object,
    options: CallOptions | undefined,
    itemsOf: (page: Page) => Item[],
  ): Listing<Page, Item> {
    return new Listing(cursor => this.call(route, cursor ? { ...request, cursor } : request, options), itemsOf);
  }

  protected async upload<Reply>(
    route: Route,
    content: Content | FormData,
    request: object,
    options?: CallOptions,
  ): Promise<Reply> {
    const exchange = this.exchange({ ...route, query: undefined, person: undefined }, request, options);
    const read = readJson<Reply>(route);
    if (content instanceof FormData) return this.transport.send({ ...exchange, body: content, read });
    const headers = { 'content-type': 'application/octet-stream' };
    // Node also takes bytes in shared memory, which its types leave out.
    const body = new Blob([content as string | Uint8Array<ArrayBuffer> | Blob]);
    return this.transport.send({ ...exchange, headers, body, read });
  }

  protected async download(route: Route, request: object, options?: CallOptions): Promise<File> {
    const exchange = { ...this.exchange(route, request, options), isSlow: true };
    if (!route.sendsEvents) return this.transport.send({ ...exchange, read: readFile });
    const [headers, bodyMs] = [{ accept: 'text/event-stream' }, options?.timeoutMs ?? EXPORT_MS];
    return this.transport.send({ ...exchange, headers, bodyMs, read: readExport });
  }

  /** @internal */
  protected exchange(route: Route, request: object, options: CallOptions = {}): Omit<Exchange<unknown>, 'read'> {
    if (!isObject(request)) throw new TypeError(`the request for ${route.path} must be an object with its fields`);
    checkOptions('a call', options, ['signal', 'timeoutMs']);
    const fields = toWire(request, route.request) as Record<string, unknown>;
    const { method, person, isReadOnly, isSlow } = route;
    if (person && this.actor && fields[person] == null) {
      fields[person] = person === 'operator' ? this.actor : this.actor.user;
      if (route.hasGroups) fields.groups ??= this.actor.groups;
    }
    if (route.isCommand) fields.request_id ??= randomUUID();
    const path = route.path.replace(/\{(\w+)\}/g, (_, name: string) => segment(name, take(fields, name)));
    const query = (route.query ?? Object.keys(fields)).flatMap(name =>
      [take(fields, name) ?? []]
        .flat()
        .map(it => `${encodeURIComponent(name)}=${encodeURIComponent(textOf(name, it))}`),
    );
    return {
      method,
      target: query.length > 0 ? `${path}?${query.join('&')}` : path,
      headers: {
        ...(route.query && { 'content-type': 'application/json' }),
        ...(route.takesPassword && this.transport.password()),
      },
      body: route.query && stringifyJson(fields),
      requestId: fields.request_id as string | undefined,
      waitMs: Math.max(0, Number(request.waitMs ?? 0) || 0),
      signal: options.signal,
      timeoutMs: options.timeoutMs,
      isReadOnly,
      isSlow,
    };
  }
}

function take(fields: Record<string, unknown>, name: string): unknown {
  const value = fields[name];
  delete fields[name];
  return value;
}

function textOf(name: string, value: unknown): string {
  if (value instanceof Date) return value.toISOString();
  if (typeof value === 'number' && !Number.isSafeInteger(value)) {
    throw new TypeError(`${name} is ${value}, which is no exact whole number; give a text or a bigint`);
  }
  if (typeof value === 'object') throw new TypeError(`${name} is an object; give a text`);
  return String(value);
}

function segment(name: string, value: unknown): string {
  const text = textOf(name, value ?? '');
  // A URL resolves dots however they are encoded, and would lead to another operation.
  if (/^\.{0,2}$/.test(text))
    throw new TypeError(`${name} is ${text ? `"${text}", which no path can hold` : 'missing'}`);
  return encodeURIComponent(text);
}

function readJson<Reply>(route: Route) {
  return async (response: Response) => {
    const text = await response.text();
    if (!/^\s*\{/.test(text)) throw new Error('the answer is no JSON object; is this the address of a node?');
    return fromWire(parseJson(text), route.reply) as Reply;
  };
}

async function readExport(response: Response): Promise<File> {
  const pieces: Blob[] = [];
  let head: { name: string; media_type: string; size: number } | undefined;
  for await (const data of dataOf(response, undefined, EXPORT_MS)) {
    if (/^\s*\{/.test(data)) {
      const said = JSON.parse(data);
      if (said.code) throw new LateProblem(data);
      if (said.kind === 'head') head = said;
    } else {
      pieces.push(new Blob([Buffer.from(data, 'base64')]));
    }
  }
  const file = new File(pieces, head?.name ?? '', { type: head?.media_type });
  if (file.size !== head?.size) throw new Error('the export has ended early');
  return file;
}

async function readFile(response: Response): Promise<File> {
  const disposition = response.headers.get('content-disposition') ?? '';
  const encoded = /filename\*=UTF-8''([^;]+)/i.exec(disposition)?.[1];
  const name = encoded ? decodeURIComponent(encoded) : (/filename="([^"]*)"/.exec(disposition)?.[1] ?? '');
  return new File([await response.blob()], name, { type: response.headers.get('content-type') ?? '' });
}
