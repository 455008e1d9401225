// A handler for the servers of Node. It reads nothing of an event before its signature is checked.

import type { IncomingMessage, ServerResponse } from 'node:http';

import { type Json, type Variables, parseJson, stringifyJson } from '../json.js';
import { checkOptions } from '../options.js';
import { checkPositive } from '../transport.js';
import { isObject } from '../wire.js';
import { PHASES } from './event.js';
import { Once, type Phases, Reply } from './once.js';
import { type Header, isSigned, keyOf } from './signature.js';
import { type AnswerStore, MemoryAnswers } from './store.js';

/** The events of one command have at most 8 MiB. */
const BODY_BYTES_MAX = 16 * 1024 * 1024;
const KEY_CHARACTERS_MAX = 200;
const HEADERS = { 'content-type': 'application/json' };

export interface HandlerOptions<V = Variables, T = undefined> extends Phases<V, T> {
  /** The endpoint's secret; several while it is changed; or `false` to take unsigned calls. Undefined is refused. */
  secret: string | readonly string[] | false | undefined;
  /** In memory by default, which only suits tests and pure checks. */
  store?: AnswerStore<T>;
  /** How far the time of a signature may be from this machine's; five minutes by default. */
  toleranceMs?: number;
  /** Answers events that have no phase, such as `quorate.options.list`. Nothing of them is stored. */
  other?: (type: string, data: Record<string, Json>) => object | void | Promise<object | void>;
  /** Hears what your functions and the store throw. By default it is written to the console. */
  onError?: (error: unknown) => void;
}

/** A listener for `node:http` and Express. Mount it before a body parser. */
export interface HandlerKit {
  (request: IncomingMessage, response: ServerResponse): Promise<void>;
  /** The same for servers in the style of `fetch`, such as Hono and Next.js. */
  fetch(request: Request): Promise<Response>;
}

/** Creates a handler that checks signatures, and answers a repeated key from its store. */
export function createHandler<V = Variables, T = undefined>(options: HandlerOptions<V, T>): HandlerKit {
  checkOptions('a handler', options, [...PHASES, 'secret', 'store', 'toleranceMs', 'other', 'onError']);
  const { secret, toleranceMs = 300_000, onError = error => console.error('quorate: handler:', error) } = options;
  checkPositive('toleranceMs', toleranceMs);
  const secrets = [secret].flat();
  const keys = secret === false ? undefined : (secrets.length > 0 ? secrets : ['']).map(keyOf);
  const once = new Once(options, options.store ?? (new MemoryAnswers() as AnswerStore<unknown> as AnswerStore<T>));

  async function answer(method: string | undefined, header: Header, read: () => Promise<Buffer>): Promise<Reply> {
    try {
      if (method !== 'POST') return Reply.failure(405, 'events come with POST');
      const body = await read();
      if (keys && !isSigned(keys, header, body, toleranceMs)) {
        return Reply.failure(401, 'the signature is missing, wrong or too old');
      }
      const { type, data } = eventOf(header, body);
      const [key, phase] = [data.event_key, PHASES.find(it => it === data.phase)];
      if (phase && typeof key === 'string' && key && key.length <= KEY_CHARACTERS_MAX) {
        return new Reply(200, await once.answer(key, phase, data));
      }
      if (phase) return Reply.failure(400, 'the event has no usable event_key');
      if (type === 'quorate.test') return new Reply(200, '{}');
      if (!options.other) return Reply.failure(501, 'the handler has no function for this event');
      return new Reply(200, stringifyJson((await options.other(type, data)) ?? {}));
    } catch (error) {
      if (error instanceof Reply) return error;
      onError(error);
      return Reply.failure(500, 'the handler has failed; see its log');
    }
  }

  const listener = async (request: IncomingMessage, response: ServerResponse) => {
    const header = (name: string) => request.headers[name]?.toString();
    const { status, body } = await answer(request.method, header, () => bodyOf(request));
    response.writeHead(status, status === 413 ? { ...HEADERS, connection: 'close' } : HEADERS).end(body);
  };
  const fetch = async (request: Request) => {
    const header = (name: string) => request.headers.get(name);
    const { status, body } = await answer(request.method, header, () => gather(request.body ?? []));
    return new Response(body, { status, headers: HEADERS });
  };
  return Object.assign(listener, { fetch });
}

/** In binary mode the attributes are headers, and the body is the data. */
function eventOf(header: Header, body: Buffer): { type: string; data: Record<string, Json> } {
  let whole: Json;
  try {
    whole = parseJson(body.toString());
  } catch {
    throw Reply.failure(400, 'the body is no JSON');
  }
  const event: unknown = header('ce-type') ? { type: header('ce-type'), data: whole } : whole;
  if (!isObject(event) || !isObject(event.data)) throw Reply.failure(400, 'the body is no CloudEvent with data');
  return { type: String(event.type), data: event.data as Record<string, Json> };
}

async function bodyOf(request: IncomingMessage & { body?: unknown; rawBody?: unknown }): Promise<Buffer> {
  if (!request.readableEnded) return gather(request.iterator({ destroyOnReturn: false }));
  const kept = request.rawBody ?? request.body;
  if (typeof kept === 'string' || kept instanceof Uint8Array) return gather([Buffer.from(kept)]);
  throw new Error('a body parser has used up the signed bytes; mount the handler before it');
}

async function gather(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<Buffer> {
  const all: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > BODY_BYTES_MAX) throw Reply.failure(413, `the body has more than ${BODY_BYTES_MAX} bytes`);
    all.push(chunk);
  }
  return Buffer.concat(all);
}
