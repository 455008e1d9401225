// Reads and writes JSON. It must never change the value of a number.

const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;

/**
 * A decimal number with all its digits. Variables hold one wherever a `number` would lose digits. It does no
 * arithmetic: give `String(value)` to a library for decimals.
 */
export class Decimal {
  readonly text: string;

  /** @throws TypeError if the value is no decimal number. */
  constructor(value: string | number | bigint | Decimal) {
    this.text = String(value);
    if (!NUMBER.test(this.text)) throw new TypeError(`${JSON.stringify(this.text)} is no number such as 1200.50`);
  }

  /** Compares by value, so `1200.50` equals `1200.5`. */
  equals(other: string | number | bigint | Decimal): boolean {
    return normal(this.text) === normal(new Decimal(other).text);
  }

  /** The nearest `number`. */
  toNumber(): number {
    return Number(this.text);
  }

  toString(): string {
    return this.text;
  }

  toJSON(): string {
    return this.text;
  }

  /** Operators would round without a word, so they throw. */
  valueOf(): never {
    throw new TypeError(`a number may not hold ${this.text}; use String(value), or toNumber() to round it`);
  }
}

/** A value that was read. A number that `number` can't hold is a `bigint` if it is whole, and else a `Decimal`. */
export type Json = null | boolean | number | bigint | Decimal | string | Json[] | { [name: string]: Json };

/** Variables that were read. Their names are those of the process, unchanged. */
export type Variables = Record<string, Json>;

/** Variables to send: any object with JSON values, `bigint`s, `Decimal`s and `Date`s. */
export type VariablesInput = object;

/** One spelling for each value. */
function normal(text: string): string {
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = NUMBER.exec(text) ?? [];
  const digits = (whole + fraction).replace(/^0+/, '');
  let end = digits.length;
  while (digits[end - 1] === '0') end--;
  return end ? `${sign}${digits.slice(0, end)}e${Number(exponent) - fraction.length + digits.length - end}` : '0';
}

function numberOf(text: string): number | bigint | Decimal {
  const near = Number(text);
  if (Math.abs(near) <= Number.MAX_SAFE_INTEGER && normal(String(near)) === normal(text)) return near;
  return /^-?\d+$/.test(text) ? BigInt(text) : new Decimal(text);
}

/** `JSON.parse` without rounding. */
export function parseJson(text: string): Json {
  // A double holds every number of up to 15 digits.
  if (!/[:,[]\s*-?(?:[\d.]{16}|[\d.]+[eE])|^\s*[-\d]/.test(text)) return JSON.parse(text) as Json;
  return JSON.parse(text, (_, value, { source }) => (typeof value === 'number' ? numberOf(source!) : value)) as Json;
}

/**
 * `JSON.stringify` that writes a `bigint` and a `Decimal` as numbers.
 *
 * @throws TypeError for a value that JSON would lose or change, such as `NaN` or a `Map`.
 */
export function stringifyJson(value: unknown): string {
  return write(value, '$', []);
}

/** False for an `Error`, a `Response`, a `Promise` and the like, which would pass for an empty object. */
export function hasOnlyMembers(value: object): boolean {
  return Object.prototype.toString.call(value) === '[object Object]';
}

function write(value: unknown, place: string, around: object[]): string {
  const refuse = (why: string): never => {
    throw new TypeError(`${place} ${why}`);
  };
  if (value === null || value === undefined) return 'null';
  if (typeof value === 'bigint' || value instanceof Decimal) return String(value);
  if (typeof value === 'string' || typeof value === 'boolean') return JSON.stringify(value);
  if (typeof value === 'number') {
    if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return String(value);
    if (!Number.isFinite(value)) return refuse(`is ${value}, which JSON can't hold`);
    return refuse(`is ${value}, which may have been rounded; send a bigint or a Decimal`);
  }
  if (typeof value !== 'object') return refuse(`is a ${typeof value}, which JSON can't hold`);
  if (around.includes(value)) return refuse('contains itself');
  if (value instanceof Date && Number.isNaN(value.getTime())) return refuse('is an invalid Date');
  const inside = [...around, value];
  if ('toJSON' in value && typeof value.toJSON === 'function') return write(value.toJSON(), place, inside);
  if (Array.isArray(value)) return `[${Array.from(value, (it, at) => write(it, `${place}[${at}]`, inside)).join()}]`;
  if (Symbol.iterator in value || !hasOnlyMembers(value)) {
    return refuse(`is a ${value.constructor.name}; send an array or a plain object`);
  }
  const members = Object.entries(value).filter(([, it]) => it !== undefined);
  return `{${members.map(([name, it]) => `${JSON.stringify(name)}:${write(it, `${place}.${name}`, inside)}`).join()}}`;
}
