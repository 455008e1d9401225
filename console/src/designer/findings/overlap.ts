// Tells which conditions can hold together. It tries values around the constants that the conditions name.
// It only gives advice: what a condition really does is the engine's word.

type Constant = string | number | boolean | null;
type Values = Map<string, Constant>;

export interface Formula {
  holds(values: Values): boolean;
  /** The constants with which each name is compared. */
  constants: [name: string, constant: Constant][];
  /** False if a part is not understood. Such a part is tried as true and as false. */
  isExact: boolean;
}

const TRIES_MAX = 2000;
const NAME = String.raw`[\p{L}_][\p{L}\p{N}_.]*`;
const CONSTANT = String.raw`-?\d+(?:\.\d+)?|"(?:[^"\\]|\\.)*"|true|false|null`;
const CONSTANTS = String.raw`(?:${CONSTANT})(?:\s*,\s*(?:${CONSTANT}))*`;
const COMPARISON = new RegExp(`^(${NAME})\\s*(<=|>=|!=|==?|<|>)\\s*(${CONSTANT})$`, 'u');
const AMONG = new RegExp(`^(${NAME})\\s+in\\s*[[(]\\s*(${CONSTANTS})\\s*[\\])]$`, 'u');
const LISTED = new RegExp(`^list contains\\(\\[(${CONSTANTS})\\],\\s*(${NAME})\\)$`, 'u');
const CONTAINS = new RegExp(`^list contains\\(\\s*${NAME}\\s*,\\s*(${CONSTANT})\\s*\\)$`, 'u');
const ONLY_NAME = new RegExp(`^${NAME}$`, 'u');

export function formulaOf(condition: string): Formula {
  const text = condition
    .trim()
    .replace(/^=|^[$#]\{(.*)\}$/s, '$1')
    .trim();
  for (const [word, join] of [
    [/^(\s+or\s+|\|\|)/, 'some'],
    [/^(\s+and\s+|&&)/, 'every'],
  ] as const) {
    const parts = partsOf(text, word);
    if (parts.length > 1) return joinedBy(join, parts.map(formulaOf));
  }
  const [, negation, inner] = /^(not\s*)?\((.*)\)$/s.exec(text) ?? [];
  if (inner) {
    const formula = formulaOf(inner);
    return negation ? { ...formula, holds: it => !formula.holds(it) } : formula;
  }
  if (text === 'true' || text === 'false') return { holds: () => text === 'true', constants: [], isExact: true };
  const [, name, sign, constant] = COMPARISON.exec(text) ?? [];
  if (name) return comparison(name, sign, constantOf(constant));
  const [member, list] = AMONG.exec(text)?.slice(1) ?? LISTED.exec(text)?.slice(1).reverse() ?? [];
  if (member) {
    const constants = list.match(new RegExp(CONSTANT, 'g'))!.map(constantOf);
    return joinedBy(
      'some',
      constants.map(it => comparison(member, '=', it)),
    );
  }
  return { ...comparison(text, '=', true), isExact: ONLY_NAME.test(text) || CONTAINS.test(text) };
}

/** The variables that a condition compares, each with one of its constants. Parts that are not understood are left out. */
export function comparedBy(condition: string) {
  const start = new RegExp(String.raw`^(?:list contains\(\s*)?(${NAME})(?=$|\s*,)`, 'u');
  const named = formulaOf(condition).constants.map(([text, constant]) => [start.exec(text)?.[1], constant]);
  return new Map(named.filter(it => it[0] && it[1] !== null) as [string, Constant][]);
}

/** Whether some values make all of `holding` true and all of `failing` false. Undefined if there is too much to try. */
export function isPossible(holding: Formula[], failing: Formula[] = []) {
  const all = [...holding, ...failing].flatMap(it => it.constants);
  const constantsOf = (name: string) => all.filter(it => it[0] === name).map(it => it[1]);
  const choices = [...new Map(all).keys()].map(name => ({ name, around: around(constantsOf(name)) }));
  if (choices.reduce((tries, it) => tries * it.around.length, 1) > TRIES_MAX) return undefined;
  const values: Values = new Map();
  const tryFrom = (at: number): boolean =>
    at < choices.length
      ? choices[at].around.some(it => (values.set(choices[at].name, it), tryFrom(at + 1)))
      : holding.every(it => it.holds(values)) && !failing.some(it => it.holds(values));
  return tryFrom(0);
}

/** One value for each range that the constants cut out. */
function around(constants: Constant[]): Constant[] {
  const all = [...new Set(constants)];
  if (all.some(it => typeof it === 'boolean')) return [...new Set([...all, true, false])];
  const numbers = all.filter(it => typeof it === 'number').sort((a, b) => a - b);
  if (!numbers.length) return [...all, 'something else'];
  return [...all, numbers[0] - 1, ...numbers.map((it, at) => (it + (numbers[at + 1] ?? it + 2)) / 2)];
}

const constantOf = (text: string) =>
  text[0] === '"' ? text : (JSON.parse(text.replace(/^(-?)0+(?=\d)/, '$1')) as Constant);

function comparison(name: string, sign: string, constant: Constant): Formula {
  const isOrder = /[<>]/.test(sign);
  if (isOrder && typeof constant !== 'number')
    return { ...comparison(name + sign + constant, '=', true), isExact: false };
  const holds = (values: Values) => {
    const value = values.get(name);
    if (!isOrder) return (value === constant) === (sign !== '!=');
    return value === constant
      ? sign.endsWith('=')
      : typeof value === 'number' && value < Number(constant) === (sign[0] === '<');
  };
  return { holds, constants: [[name, constant]], isExact: true };
}

const joinedBy = (join: 'some' | 'every', parts: Formula[]): Formula => ({
  holds: values => parts[join](it => it.holds(values)),
  constants: parts.flatMap(it => it.constants),
  isExact: parts.every(it => it.isExact),
});

/** Cuts at a word, but not inside brackets or quotes. A text in which `and` or `or` may mean something else stays whole. */
function partsOf(text: string, word: RegExp) {
  const plain = text.replace(/"(?:[^"\\]|\\.)*"/g, it => '"'.repeat(it.length));
  if (/\b(between|if|satisfies|return)\b/.test(plain)) return [text];
  const parts = [];
  let [depth, from] = [0, 0];
  for (let at = 0; at < plain.length; at++) {
    depth += Number('(['.includes(plain[at])) - Number(')]'.includes(plain[at]));
    const found = depth === 0 && at >= from && word.exec(plain.slice(at));
    if (found) (parts.push(text.slice(from, at)), (from = at + found[0].length));
  }
  return [...parts, text.slice(from)];
}
