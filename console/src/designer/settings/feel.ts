// Conditions as data, and as FEEL. What is written here gives true or false also if a field is empty.

export type Op = '=' | '!=' | '<' | '<=' | '>' | '>=' | 'has' | 'lacks' | 'contains' | 'omits' | 'empty' | 'filled';

/** Its values are FEEL: a number, a text in quotes, `true`, `false`, `date("…")`, `today()`, or a name. */
export interface Clause {
  name: string;
  op: Op;
  values: string[];
}

/** It holds if all clauses of one of its groups hold. */
export type Groups = Clause[][];

const PART = '(?:[\\p{L}_][\\p{L}\\p{N}_]*|`[^`]+`)';
const NAME = `${PART}(?:\\.${PART})*`;
const TEXT = String.raw`"(?:[^"\\]|\\["\\])*"`;
const CONSTANT = String.raw`-?\d+(?:\.\d+)?|${TEXT}`;
const VALUE = String.raw`${CONSTANT}|date\((?:${TEXT}|${NAME})\)|today\(\)|${NAME}`;
const LIST = `(?:${CONSTANT})(?:, ?(?:${CONSTANT}))*`;
const KEYWORDS =
  /^(and|between|else|every|false|for|function|if|in|instance|not|null|or|return|satisfies|some|then|true)$/;
const NOTHING = '[null, "", []]';

const whole = (pattern: string) => new RegExp(`^(?:${pattern})$`, 'u');
const ONLY_NAME = whole(NAME);
const ONLY_PART = whole(PART);
export const isName = (value: string) => ONLY_NAME.test(value) && !KEYWORDS.test(value);
/** A name as FEEL must spell it. */
export const spelt = (name: string) => (ONLY_PART.test(name) && !KEYWORDS.test(name) ? name : `\`${name}\``);
export const quoted = (text: string) => `"${text.replace(/["\\]/g, '\\$&')}"`;
export const unquoted = (value: string) => (value[0] === '"' ? value.slice(1, -1).replace(/\\(.)/g, '$1') : value);
export const isText = (value: string) => whole(TEXT).test(value);
export const isOrder = (op: Op) => /[<>]/.test(op);
export const needsValue = (op: Op) => op !== 'empty' && op !== 'filled';
export const isComplete = (it: Clause) => Boolean(it.name) && (it.values.length > 0 || !needsValue(it.op));
const isDate = (value: string) => /^(date|today)\(/.test(value);
/** The name in `date(name)`; any other value as it is. */
export const undated = (value: string) => /^date\(([^"]+)\)$/.exec(value)?.[1] ?? value;

/** The names that must have a value before a clause may compare them. */
function guardsOf({ name, op, values }: Clause) {
  return isOrder(op) || values.some(isDate) ? [name, ...values.map(undated).filter(isName)] : [];
}

function clauseText({ name, op, values }: Clause) {
  const [value] = values;
  if (op === 'empty') return `list contains(${NOTHING}, ${name})`;
  if (op === 'filled') return `not(list contains(${NOTHING}, ${name}))`;
  if (op === 'has' || op === 'lacks') return `list contains(${name}, ${value}) ${op === 'has' ? '=' : '!='} true`;
  if (op === 'contains' || op === 'omits') return `contains(${name}, ${value}) ${op === 'omits' ? '!=' : '='} true`;
  const among = `list contains([${values.join(', ')}], ${name})`;
  if (values.length > 1) return op === '=' ? among : `not(${among})`;
  return `${isDate(value) ? `date(${name})` : name} ${op} ${value}`;
}

/** Clauses that still lack something are left out. */
export function writeCondition(groups: Groups) {
  const complete = groups.map(it => it.filter(isComplete)).filter(it => it.length);
  const texts = complete.map(clauses => {
    const parts = new Set(clauses.flatMap(it => [...guardsOf(it).map(name => `${name} != null`), clauseText(it)]));
    const text = [...parts].join(' and ');
    return complete.length > 1 && parts.size > 1 ? `(${text})` : text;
  });
  return texts.length ? `= ${texts.join(' or ')}` : '';
}

const OPPOSITES: Partial<Record<Op, Op>> = { '=': '!=', '!=': '=', empty: 'filled', filled: 'empty' };
const clause = (name: string, op: string, ...values: string[]) => ({ name, op: op as Op, values });
const itemsOf = (list: string) => list.match(new RegExp(CONSTANT, 'g'))!;

const FORMS: [RegExp, (...found: string[]) => Clause][] = [
  [whole(`(${NAME}) ?(!?=) ?null`), (name, sign) => clause(name, sign === '=' ? 'empty' : 'filled')],
  [
    whole(`(${NAME}|date\\(${NAME}\\)) ?([<>]=?|!?=) ?(${VALUE})`),
    (name, sign, value) => clause(undated(name), sign, value),
  ],
  [whole(`list contains\\(\\[null, "", \\[\\]\\], (${NAME})\\)`), name => clause(name, 'empty')],
  [whole(`list contains\\(\\[(${LIST})\\], ?(${NAME})\\)`), (list, name) => clause(name, '=', ...itemsOf(list))],
  [whole(`(${NAME}) in ?(\\(${LIST}\\)|\\[${LIST}\\])`), (name, list) => clause(name, '=', ...itemsOf(list))],
  [
    whole(`list contains\\((${NAME}), ?(${VALUE})\\)(?: (!?)= true)?`),
    (name, value, not) => clause(name, not ? 'lacks' : 'has', value),
  ],
  [
    whole(`contains\\((${NAME}), ?(${TEXT})\\)(?: (!?)= true)?`),
    (name, value, not) => clause(name, not ? 'omits' : 'contains', value),
  ],
  [whole(`(${NAME})`), name => clause(name, '=', 'true')],
];

function clauseOf(text: string): Clause | undefined {
  const negated = /^not ?\((.*)\)$/s.exec(text)?.[1].trim();
  if (negated) {
    const inner = clauseOf(negated);
    return inner && OPPOSITES[inner.op] && { ...inner, op: OPPOSITES[inner.op]! };
  }
  const [form, make] = FORMS.find(it => it[0].test(text)) ?? [];
  const found = form && make!(...form.exec(text)!.slice(1));
  return found && isName(found.name) && !found.values.includes('null') ? found : undefined;
}

/** Splits at a word that stands outside of texts and brackets. Brackets around everything are dropped. */
function partsOf(text: string, word: string): string[] {
  const parts = [''];
  let [depth, closings] = [0, 0];
  for (const token of text.match(/"(?:[^"\\]|\\.)*"|`[^`]*`|[\p{L}\p{N}_]+|[^]/gu) ?? []) {
    if ('(['.includes(token)) depth++;
    if (')]'.includes(token) && --depth === 0) closings++;
    if (token === word && !depth) parts.push('');
    else parts[parts.length - 1] += /^\s$/.test(token) ? (parts.at(-1)!.endsWith(' ') ? '' : ' ') : token;
  }
  const trimmed = parts.map(it => it.trim());
  const inner = parts.length === 1 && closings === 1 && /^\((.*)\)$/s.exec(trimmed[0]);
  return inner ? partsOf(inner[1], word) : trimmed;
}

/** The FEEL of a condition. Of `${…}` only the signs are translated, which is enough for plain comparisons. */
function feelOf(condition: string) {
  const java = /^[$#]\{(.*)\}$/s.exec(condition)?.[1];
  if (java === undefined) return condition.replace(/^=/, '');
  const signs: Record<string, string> = { '==': '=', '&&': ' and ', '||': ' or ' };
  return java.replace(/"[^"]*"|'([^']*)'|==|&&|\|\||!\s*([\w.]+)(?=\s*($|&&|\|\||\)))/g, (all, text, negated) =>
    text !== undefined ? quoted(text) : negated ? `not(${negated})` : (signs[all] ?? all),
  );
}

/** Undefined if the condition is more than comparisons that are joined by "and" and "or". */
export function readCondition(condition: string): Groups | undefined {
  const feel = feelOf(condition.trim()).trim();
  if (!feel) return [];
  const groups: Groups = [];
  for (const group of partsOf(feel, 'or')) {
    const texts = partsOf(group, 'and').flatMap(it => partsOf(it, 'and'));
    const clauses = texts.map(clauseOf).filter(it => it !== undefined);
    if (clauses.length < texts.length) return undefined;
    const guards = clauses.flatMap(guardsOf).map(it => `${it} != null`);
    groups.push(clauses.filter((_, at) => !guards.includes(texts[at])));
  }
  return groups;
}
