// The words of the search line, and the filter that they stand for.

import type { Args } from '../api/client';
import { joined, t } from '../words';
import { meantBy } from './people';

export type Kind = 'instances' | 'incidents' | 'jobs' | 'dispatches';
export type Filter = Omit<
  Args<'/v1/instances', 'get'>,
  'sort' | 'descending' | 'page_size' | 'cursor' | 'consistency' | 'at_least'
>;

/** Each name of a word: its field of the filter, its Chinese name, and the lists that take it if not all do. */
const NAMES: Record<string, [keyof Filter, string, Kind[]?]> = {
  process: ['definition_key', '流程'],
  version: ['version', '版本'],
  state: ['state', '状态', ['instances', 'jobs', 'dispatches']],
  since: ['since', '自'],
  before: ['before', '早于'],
  node: ['node', '节点'],
  by: ['initiator', '发起人'],
  with: ['holder', '处理人', ['instances']],
  key: ['business_key', '单号'],
  instance: ['instance_key', '实例'],
  code: ['code', '错误码', ['instances', 'incidents']],
  cause: ['cause', '原因', ['incidents']],
  type: ['job_type', '类型', ['jobs']],
  worker: ['holder', '执行者', ['jobs']],
  receiver: ['receiver', '接收方', ['dispatches']],
};

export const namesOf = (kind: Kind) => Object.keys(NAMES).filter(it => NAMES[it][2]?.includes(kind) ?? true);
export const shownName = (name: string) => t(name, NAMES[name]?.[1] ?? name);

/** `process:expense` has the sign `:`, `amount>1000` the sign `>`, and free text has neither name nor sign. */
export interface Word {
  name: string;
  sign: string;
  value: string;
}

/** True for a word whose value is a person. */
export const isPerson = (word?: Word) => word?.sign === ':' && ['by', 'with'].includes(word.name);

const unquoted = (text: string) => text.replace(/^"(.*)"$/, '$1');

function wordOf(text: string): Word {
  const [, typed, sign, value] = /^([\p{L}_][\p{L}\d_.]*)([:：]|[<>]=?|=)(.*)$/u.exec(text) ?? [];
  if (!sign) return { name: '', sign: '', value: unquoted(text) };
  // The quotes of a condition say that its value is a text, so the server gets them.
  if (!':：'.includes(sign)) return { name: typed, sign, value };
  const name = Object.keys(NAMES).find(it => NAMES[it][1] === typed) ?? typed.toLowerCase();
  return { name, sign: ':', value: unquoted(value) };
}

/** The words of a line. All free text is one word, the last. Of two words with one name, the later counts. */
export function wordsOf(line: string): Word[] {
  const all = (
    line.replace(/(?<=[\p{L}\d_])\s*([<>]=?|=)\s*(?=(?:[^"]*"[^"]*")*[^"]*$)/gu, '$1').match(/(?:"[^"]*"|\S)+/g) ?? []
  ).map(wordOf);
  const named = all.filter(
    (it, at) => it.sign && !all.slice(at + 1).some(later => later.name === it.name && later.sign === it.sign),
  );
  const value = all.flatMap(it => (it.sign ? [] : it.value)).join(' ');
  return value ? [...named, { name: '', sign: '', value }] : named;
}

export function lineOf(words: Word[]) {
  const needsQuotes = ({ sign, value }: Word) =>
    sign === ':' ? /[\s<>=]/.test(value) : !sign && /[:：<>=]/.test(value);
  return words.map(it => it.name + it.sign + (needsQuotes(it) ? `"${it.value}"` : it.value)).join(' ');
}

/** The words that mean the same in every list. */
export const sharedWords = (line: string) =>
  lineOf(wordsOf(line).filter(it => it.sign !== ':' || !NAMES[it.name]?.[2]));

const UNIT_MS: Record<string, number> = { m: 60_000, h: 3_600_000, d: 86_400_000 };

function timeOf(word: string) {
  const days = ['today', 'yesterday', '今天', '昨天'].indexOf(word);
  const [, amount, unit] = /^(\d+)([mhd])$/.exec(word) ?? [];
  const now = new Date();
  if (days >= 0) return new Date(now.getFullYear(), now.getMonth(), now.getDate() - (days % 2));
  if (unit) return new Date(now.getTime() - Number(amount) * UNIT_MS[unit]);
  return new Date(/^\d{4}-\d\d-\d\d$/.test(word) ? `${word}T00:00` : /^\d{4}-\d\d-\d\dT/.test(word) ? word : NaN);
}

/** Lists show the key of an instance that has no number. The last 21 bits of such a key are zeros. */
const isInstanceKey = (text: string) => /^[1-9]\d{6,18}$/.test(text) && BigInt(text) % 2n ** 21n === 0n;

/** The filter of a line, or what is wrong with it. A word that is not understood never widens a search. */
export function filterOf(kind: Kind, line: string): { filter?: Filter; fault?: string } {
  const filter: Record<string, unknown> & Pick<Filter, 'conditions'> = {};
  for (const { name, sign, value } of wordsOf(line)) {
    if (!value)
      return { fault: t(`Enter a value after “${name}${sign}”.`, `请在“${shownName(name)}${sign}”后面写上值。`) };
    if (!sign && value.includes('!=') && !line.includes('"'))
      return { fault: t('There is no “!=”. Compare with =, <, <=, > or >=.', '不支持“!=”，请使用=、<、<=、>或>=。') };
    if (!sign) filter.text = value;
    else if (sign !== ':') filter.conditions = [...(filter.conditions ?? []), name + sign + value];
    else if (!namesOf(kind).includes(name)) return { fault: unknown(kind, name) };
    else if (name === 'since' || name === 'before') {
      filter[name] = timeOf(value).toJSON();
      if (!filter[name])
        return {
          fault: t(
            `“${value}” is not a time. Try today, yesterday, 2h, 7d or 2027-03-01.`,
            `“${value}”不是时间。可以写今天、昨天、2h、7d或2027-03-01。`,
          ),
        };
    } else if (isPerson({ name, sign, value })) {
      const [id, ...others] = meantBy(value);
      if (others.length)
        return {
          fault: t(`Several people are called “${value}”. Choose one.`, `有多人名叫“${value}”，请选择其中一位。`),
        };
      Object.assign(filter, { [NAMES[name][0]]: id });
    } else if (name === 'key' && value.endsWith('*')) filter.business_key_prefix = value.slice(0, -1);
    else if (name === 'key' && isInstanceKey(value)) filter.instance_key = value;
    else Object.assign(filter, { [NAMES[name][0]]: name === 'version' ? Number(value) || value : value });
  }
  if ((filter.conditions || filter.version) && !filter.definition_key) {
    return {
      fault: t(
        'Variables and versions belong to a process. Add process:KEY.',
        '变量和版本属于某个流程，请加上“流程:标识”。',
      ),
    };
  }
  return { filter };
}

function unknown(kind: Kind, name: string) {
  const known = namesOf(kind);
  const likely = known.find(it => it.slice(0, 3) === name.slice(0, 3));
  const hint = likely
    ? t(`Did you mean “${likely}”?`, `是不是“${shownName(likely)}”？`)
    : t(`It has ${joined(known)}.`, `可用的有：${joined(known.map(shownName))}。`);
  return t(`This list has no word “${name}”. `, `这个列表没有“${shownName(name)}”这个条件。`) + hint;
}
