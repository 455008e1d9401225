// A variable may hold a number with more digits than JavaScript keeps, such as the number of an account.
// It must come back to the server as it was.

declare const JSON: typeof globalThis.JSON & { rawJSON?(text: string): unknown };

const MAY_BE_ROUNDED = /(\d\.?){16}|\de[+-]?\d{3}/i;

const digitsOf = (number: string) => number.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '');

/** Like `JSON.parse`. A number that would be rounded becomes an object that is printed and sent with all its digits. */
export function parseExact(text: string) {
  if (!JSON.rawJSON || !MAY_BE_ROUNDED.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value, { source = '' } = {}) =>
    typeof value === 'number' && digitsOf(source) !== digitsOf(String(value))
      ? Object.assign(Object(value), { toJSON: () => JSON.rawJSON!(source), toString: () => source })
      : value,
  );
}
