// The time that a step waits for, as data and as the text of a BPMN timer.

import { spelt } from './feel';

export type Time =
  | { kind: 'duration' | 'moment' | 'formula'; text: string }
  /** `days` is negative before the date of the field. */
  | { kind: 'field'; name: string; days: number; clock: string };

const FIELD = /^= string\(date\(`?(.+?)`?\)(?: ([+-]) duration\("P(\d+)D"\))?\) \+ "T(\d\d:\d\d):00"$/;

export function writeTime(time: Time): string {
  if (time.kind !== 'field') return time.text;
  const shift = time.days ? ` ${time.days < 0 ? '-' : '+'} duration("P${Math.abs(time.days)}D")` : '';
  return `= string(date(${spelt(time.name)})${shift}) + "T${time.clock}:00"`;
}

export function readTime(text: string): Time {
  const [, name, sign, days, clock] = FIELD.exec(text) ?? [];
  if (name) return { kind: 'field', name, days: days ? +`${sign}${days}` : 0, clock };
  if (/^\d{4}-\d\d-\d\dT\d\d:\d\d:00$/.test(text)) return { kind: 'moment', text };
  return { kind: /^(P|$)/.test(text) ? 'duration' : 'formula', text };
}
