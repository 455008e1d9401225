// The two languages, and how times and numbers are written in them.

// The code that edits files also runs outside a browser, where it speaks English.
const chosen =
  (globalThis.document && (localStorage.getItem('language') ?? navigator.languages.find(it => /^(zh|en)/.test(it)))) ??
  'en';
export const isChinese = chosen.startsWith('zh');
const locale = isChinese ? 'zh-CN' : 'en-GB';

/** The same words in English and in Chinese. */
export const t = (english: string, chinese: string) => (isChinese ? chinese : english);

/** The same in a table of words. */
export type Said = [english: string, chinese: string];
export const said = (words: Said) => t(...words);

export const capital = (words: string) => words.charAt(0).toUpperCase() + words.slice(1);

let numberFormat: Intl.NumberFormat;
export const number = (value: number) =>
  (numberFormat ??= new Intl.NumberFormat(locale, { maximumFractionDigits: 20 })).format(value);

/** "1 item" or "2 items". */
export const count = (n: number, one: string, many = `${one}s`) => `${number(n)} ${n === 1 ? one : many}`;

export const joined = (words: string[]) => words.join(t(', ', '、'));

const moneyFormats = new Map<string, Intl.NumberFormat>();

/** In a list, a whole amount has no decimals. */
export function money(value: number, currency?: string | null, isShort = false) {
  const digits = isShort && Number.isInteger(value) ? 0 : 2;
  const key = `${currency} ${digits}`;
  if (!moneyFormats.has(key)) {
    const sign = currency ? ({ style: 'currency', currency, currencyDisplay: 'narrowSymbol' } as const) : {};
    moneyFormats.set(key, new Intl.NumberFormat(locale, { ...sign, minimumFractionDigits: digits }));
  }
  return moneyFormats.get(key)!.format(value);
}

type Time = string | number;
const format = (options: Intl.DateTimeFormatOptions) => {
  let made: Intl.DateTimeFormat;
  return (at: Time) => (made ??= new Intl.DateTimeFormat(locale, options)).format(new Date(at));
};
export const clock = format({ hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });
export const clockWithSeconds = format({ hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' });
export const date = format({ year: 'numeric', month: 'short', day: 'numeric' });
const weekday = format({ weekday: isChinese ? 'short' : 'long' });
const dayOfYear = format({ month: 'short', day: 'numeric' });

/** Days from today until then, by the calendar. */
export function daysUntil(at: Time) {
  const midnight = (it: Time) => new Date(it).setHours(0, 0, 0, 0);
  return Math.round((midnight(at) - midnight(Date.now())) / 86_400_000);
}

export function day(at: Time) {
  const days = daysUntil(at);
  if (days === 0) return t('today', '今天');
  if (days === 1) return t('tomorrow', '明天');
  if (days === -1) return t('yesterday', '昨天');
  if (days > 0 && days < 7) return weekday(at);
  return new Date(at).getFullYear() === new Date().getFullYear() ? dayOfYear(at) : date(at);
}

/** "tomorrow 18:00". */
export const when = (at: Time) => `${day(at)} ${clock(at)}`;

/** The time if it is today, else the day. */
export const briefly = (at: Time) => (daysUntil(at) === 0 ? clock(at) : day(at));

export function duration(ms: number) {
  const minutes = Math.round(ms / 60_000);
  if (minutes < 1) return t(`${Math.round(ms / 1000)} s`, `${Math.round(ms / 1000)}秒`);
  if (minutes < 60) return t(`${minutes} min`, `${minutes}分钟`);
  const hours = Math.round(minutes / 60);
  if (hours < 48) return t(`${hours} h`, `${hours}小时`);
  return t(`${Math.round(hours / 24)} days`, `${Math.round(hours / 24)}天`);
}

export const since = (at: Time) => Date.now() - new Date(at).getTime();
