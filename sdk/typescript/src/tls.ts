// A `fetch` with its own authorities and client certificate, which Node's `fetch` can't be given.

import { Agent, request } from 'node:https';
import { Readable } from 'node:stream';

/** Certificates and keys, each as the content of a PEM file. */
export interface TlsOptions {
  /** The authorities of the nodes, in place of those of the system. */
  ca?: string | Buffer;
  /** A client certificate. */
  cert?: string | Buffer;
  /** Its key. */
  key?: string | Buffer;
}

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

export function fetchWith({ ca, cert, key }: TlsOptions): Fetch {
  const agent = new Agent({ ca, cert, key, keepAlive: true });
  return async (url, { signal, ...init }) => {
    const whole = new Request(url, init);
    const body = whole.body ? Buffer.from(await whole.arrayBuffer()) : undefined;
    const headers = Object.fromEntries(whole.headers);
    return new Promise((resolve, reject) => {
      const sent = request(url, { method: whole.method, headers, agent, signal: signal ?? undefined }, reply => {
        const status = reply.statusCode ?? 0;
        const content = [204, 205, 304].includes(status) ? null : (Readable.toWeb(reply) as ReadableStream);
        const named = Object.entries(reply.headers).map(([name, value]) => [name, String(value)]);
        try {
          resolve(new Response(content, { status, headers: Object.fromEntries(named) }));
        } catch (error) {
          reject(error);
        }
      });
      sent.on('error', reject).end(body);
    });
  };
}
