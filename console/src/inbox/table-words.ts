// A table of a form in two lines: how many rows it has and what they add up to, and what they are about.

import type { Variables } from '../api/client';
import { textOf, valueOf, type Field } from '../form/fields';
import { count, joined, money, t } from '../words';

export function tableWords({ columns }: Field, rows: Variables[]) {
  const cells = (column: Field) => rows.map(row => valueOf(row, column.name));
  const seen = columns.filter(it => cells(it).some(cell => cell != null));
  const amounts = seen.filter(it => it.type === 'money');
  // Beside a quantity, an amount that is not calculated may be the price of one piece.
  const amount = amounts.findLast(it => it.calculate) ?? (seen.some(it => it.type === 'number') ? null : amounts[0]);
  const sum = amount && cells(amount).reduce<number>((all, it) => all + Math.round(Number(it ?? 0) * 100), 0) / 100;
  const total = amount && Number.isFinite(sum) && `${amount.label} ${money(sum!, amount.currency)}`;
  const subject = seen.find(it => ['text', 'choice', 'long_text', 'people', 'department'].includes(it.type ?? ''));
  const about = subject ? [...new Set(cells(subject).map(it => textOf(subject, it)))].filter(it => it) : [];
  const size = t(count(rows.length, 'row'), `共${rows.length}项`);
  return `${total ? t(`${size}, ${total} in all`, `${size}，合计${total}`) : size}\n${joined(about)}`.trim();
}
