// The time that a step waits for, as data and as the text of a BPMN timer.

import { spelt } from './feel';

export type Time =
  | { kind: 'duration' | 'moment' | 'formula'; text: string }
  | { kind: 'weekdays'; days: number }
  /** `days` is negative before the date of the field. */
  | { kind: 'field'; name: string; days: number; clock: string };

const WEEK = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
const FIELD = /^= string\(date\(`?(.+?)`?\)(?: ([+-]) duration\("P(\d+)D"\))?\) \+ "T(\d\d:\d\d):00"$/;

/** How many days pass from a day of the week until so many days from Monday to Friday have come. */
function daysFrom(start: number, weekdays: number) {
  let days = 0;
  while (weekdays > 0) if (![0, 6].includes((start + ++days) % 7)) weekdays--;
  return days;
}

export function writeTime(time: Time): string {
  if (time.kind === 'weekdays') {
    const lengths = WEEK.map((day, at) => `${day}: "P${daysFrom(at, time.days)}D"`);
    return `= get value({${lengths.join(', ')}}, day of week(today()))`;
  }
  if (time.kind !== 'field') return time.text;
  const shift = time.days ? ` ${time.days < 0 ? '-' : '+'} duration("P${Math.abs(time.days)}D")` : '';
  return `= string(date(${spelt(time.name)})${shift}) + "T${time.clock}:00"`;
}

export function readTime(text: string): Time {
  const [, name, sign, days, clock] = FIELD.exec(text) ?? [];
  if (name) return { kind: 'field', name, days: days ? +`${sign}${days}` : 0, clock };
  const fromSunday = +(/Sunday: "P(\d{1,5})D"/.exec(text)?.[1] ?? 0);
  const weekdays: Time = { kind: 'weekdays', days: fromSunday - 2 * Math.floor(fromSunday / 7) };
  if (fromSunday && writeTime(weekdays) === text) return weekdays;
  if (/^\d{4}-\d\d-\d\dT\d\d:\d\d:00$/.test(text)) return { kind: 'moment', text };
  return { kind: /^(P|$)/.test(text) ? 'duration' : 'formula', text };
}
