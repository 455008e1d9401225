// What the rows in view say beyond their list: state, fields, reminders and comments. Only those rows are asked for.

import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { get, type Schema } from '../api/client';
import { useLoad } from '../api/live';
import { me } from '../api/session';

export type Summary = Schema['RequestSummary'];

const KEYS_MAX = 100;
const KEPT_MAX = 2000;
/** A list that scrolls is not asked for at every row. */
const REST_MS = 60;

const inView = signal<string[]>([]);
const known = signal(new Map<string, Summary>());

/** The summary of an instance. It comes a moment after the component, and stays fresh. */
export function useSummary(key: string) {
  useEffect(() => {
    inView.value = [...inView.value, key];
    return () => void (inView.value = inView.value.toSpliced(inView.value.indexOf(key), 1));
  }, [key]);
  return known.value.get(key);
}

/** Reads the summaries while it is on the page. */
export function Summaries() {
  const instance_keys = [...new Set(inView.value)].slice(-KEYS_MAX).sort();
  const read = () => (instance_keys.length ? get('/v1/summaries', { ...me(), instance_keys }) : null);
  const { data } = useLoad(read, instance_keys, { live: true, delayMs: REST_MS });
  useEffect(() => {
    const fresh = (data?.summaries ?? []).map(it => [it.instance_key, it] as const);
    known.value = new Map([...[...known.value].slice(-KEPT_MAX), ...fresh]);
  }, [data]);
  return null;
}
