// Amounts in the Chinese capitals that vouchers need, because nobody can alter them by a stroke.

import chinese from 'nzh/cn';
import type { Variables } from '../api/client';
import { isChinese } from '../words';
import { valueOf, type Field } from './fields';

/** By the name of each field of money. A reader of English gets them only for yuan. */
export function capitalsOf(fields: Field[], values: Variables): Record<string, string> {
  const currencies = new Intl.DisplayNames('zh-CN', { type: 'currency' });
  const entries = fields.flatMap(({ name, type, currency }) => {
    const value = valueOf(values, name);
    if (
      type !== 'money' ||
      !(typeof value === 'number' || value instanceof Number) ||
      !(isChinese || currency === 'CNY')
    )
      return [];
    const amount = chinese.toMoney(String(value), { outSymbol: false });
    return [[name, `大写：${currency ? currencies.of(currency) : ''}${amount}`]];
  });
  return Object.fromEntries(entries);
}
