// Amounts in the Chinese capitals that vouchers need, because nobody can alter them by a stroke.

import chinese from 'nzh/cn';
import type { Variables } from '../api/client';
import { isChinese } from '../words';
import { valueOf, type Field } from './fields';

/** Nothing for what is no amount. */
export function inCapitals({ type, currency }: Field, value: unknown) {
  if (type !== 'money' || !(typeof value === 'number' || value instanceof Number)) return '';
  const name = currency ? new Intl.DisplayNames('zh-CN', { type: 'currency' }).of(currency) : '';
  return `大写：${name}${chinese.toMoney(String(value), { outSymbol: false })}`;
}

/** Those of a printed sheet, by the name of each field. A reader of English gets them only for yuan. */
export const capitalsOf = (fields: Field[], values: Variables): Record<string, string> =>
  Object.fromEntries(
    fields
      .filter(it => isChinese || it.currency === 'CNY')
      .map(it => [it.name, inCapitals(it, valueOf(values, it.name))]),
  );
