// Examples for the fields that take only values of a certain shape.

import type { Field } from '../../form/fields';
import { exampleChoice } from '../../form/lookup';
import { t } from '../../words';

const DAY_MS = 86_400_000;

/** Undefined for all other fields. An example of a list of options is one of them. */
export function specialExample({ type, format, unit }: Field): unknown {
  // From the next Tuesday to the Wednesday after it, which most calendars count.
  const [start, end] = [9, 10].map(it =>
    new Date(Date.now() + (it - new Date().getDay()) * DAY_MS).toLocaleDateString('sv'),
  );
  const examples: Record<string, unknown> = {
    range: unit === 'hours' ? { start: `${start}T09:00`, end: `${start}T12:00` } : { start, end },
    date_time: `${start}T09:00:00Z`,
    time: '09:00',
    lookup: exampleChoice(),
    request: exampleChoice(),
    note: null,
    phone: '138 0000 0000',
    account: '6222 0000 0000 0000',
    pictures: [{ name: t('example.jpg', '示例.jpg'), reference: 'example' }],
  };
  return examples[format ?? type ?? ''];
}
