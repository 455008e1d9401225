// Checks signatures as Standard Webhooks defines them.

import { createHmac, timingSafeEqual } from 'node:crypto';

const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

export type Header = (name: string) => string | null | undefined;

/** The key of a secret: the Base64 behind `whsec_`, or else the text without a final line break. */
export function keyOf(secret: unknown): Buffer {
  const text = typeof secret === 'string' ? secret.replace(/[\r\n]+$/, '') : '';
  const encoded = text.startsWith('whsec_') && BASE64.test(text.slice('whsec_'.length));
  const key = encoded ? Buffer.from(text.slice('whsec_'.length), 'base64') : Buffer.from(text);
  if (key.length === 0) throw new TypeError("give the endpoint's secret, or `secret: false` to take unsigned calls");
  return key;
}

export function isSigned(keys: Buffer[], header: Header, body: Uint8Array, toleranceMs: number): boolean {
  const [id, sent] = [header('webhook-id'), header('webhook-timestamp') ?? ''];
  if (!id || !/^\d+$/.test(sent) || Math.abs(Date.now() - Number(sent) * 1000) > toleranceMs) return false;
  const found = (header('webhook-signature') ?? '').split(' ').map(it => Buffer.from(it));
  return keys.some(key => {
    const wanted = Buffer.from(
      `v1,${createHmac('sha256', key).update(`${id}.${sent}.`).update(body).digest('base64')}`,
    );
    return found.some(it => it.length === wanted.length && timingSafeEqual(it, wanted));
  });
}
