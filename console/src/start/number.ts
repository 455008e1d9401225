// Reads the rule by which a process numbers its requests. The engine has the last word on a rule, and gives the numbers.

import type { Definition } from '../api/known';
import { all, parse, processOf } from '../diagram/model';
import { t } from '../words';

const RULE_BYTES_MAX = 64;
const COUNTER = /\{seq:([1-9])\}$/;
const DATE = /\{(yyyy|yy|MM|dd)\}/g;

/** The rule of a new process. */
export const usualRule = () => `${t('REQ', 'SQ')}-{yyyy}{MM}-{seq:4}`;

/** Says what is wrong with a rule, if anything is. */
export function faultOfRule(rule: string) {
  if (new TextEncoder().encode(rule).length > RULE_BYTES_MAX) return t('The rule is too long.', '规则太长了。');
  if (!COUNTER.test(rule))
    return t(
      'End it with the counter, such as {seq:4} for four digits.',
      '请以流水号结尾，例如 {seq:4} 表示 4 位流水号。',
    );
  const texts = rule.replace(COUNTER, '').replace(DATE, '');
  const wrong = /\{.*?\}|[^\p{Alphabetic}\p{N}_./#-]/u.exec(texts)?.[0];
  return (
    wrong &&
    t(
      `“${wrong}” is not allowed. Use letters, digits, - _ . / # and {yyyy}, {yy}, {MM} or {dd}.`,
      `不能使用“${wrong}”。可以使用文字、数字、- _ . / #，以及 {yyyy}、{yy}、{MM}、{dd}。`,
    )
  );
}

/** The first number that a rule gives today. */
export function exampleOf(rule: string) {
  const now = new Date();
  const parts: Record<string, number> = {
    yyyy: now.getFullYear(),
    yy: now.getFullYear() % 100,
    MM: now.getMonth() + 1,
    dd: now.getDate(),
  };
  return rule
    .replace(DATE, (_, name: string) => String(parts[name]).padStart(name.length, '0'))
    .replace(COUNTER, (_, digits: string) => '1'.padStart(+digits, '0'));
}

/** True if a business key has the form of the numbers of a process. The engine takes no such key from a caller. */
export function isNumberOf({ xml, key: id }: Definition, key: string) {
  const process = processOf(parse(xml), id);
  const rule = process && all(process, 'policies')[0]?.getAttribute('number')?.trim();
  if (!rule) return false;
  const pattern = rule
    .replaceAll('.', '\\.')
    .replace(DATE, (_, name: string) => `\\d{${name.length}}`)
    .replace(COUNTER, '\\d{$1,}');
  return new RegExp(`^${pattern}$`).test(key);
}
