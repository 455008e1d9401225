// Finds the variables that a condition compares with fixed values, so that a trial can ask for them.

type Constant = string | number | boolean | null;

const NAME = String.raw`[\p{L}_][\p{L}\p{N}_.]*`;
const CONSTANT = String.raw`-?\d+(?:\.\d+)?|"(?:[^"\\]|\\.)*"|true|false|null`;
const CONSTANTS = String.raw`(?:${CONSTANT})(?:\s*,\s*(?:${CONSTANT}))*`;
const COMPARISON = new RegExp(`^(${NAME})\\s*(?:<=|>=|!=|==?|<|>)\\s*(${CONSTANT})$`, 'u');
const AMONG = new RegExp(`^(${NAME})\\s+in\\s*[[(]\\s*(${CONSTANTS})\\s*[\\])]$`, 'u');
const LISTED = new RegExp(`^list contains\\(\\[(${CONSTANTS})\\],\\s*(${NAME})\\)$`, 'u');
const ALONE = new RegExp(String.raw`^(?:list contains\(\s*)?(${NAME})(?=$|\s*,)`, 'u');

/** The variables that a condition compares, each with one of its constants. Parts that are not understood are left out. */
export const comparedBy = (condition: string) => new Map(comparisonsIn(condition).filter(it => it[1] !== null));

function comparisonsIn(condition: string): [name: string, constant: Constant][] {
  const text = condition
    .trim()
    .replace(/^=|^[$#]\{(.*)\}$/s, '$1')
    .trim();
  const parts = partsOf(text, /^(\s+(or|and)\s+|\|\||&&)/);
  if (parts.length > 1) return parts.flatMap(comparisonsIn);
  const inner = /^(?:not\s*)?\((.*)\)$/s.exec(text)?.[1];
  if (inner) return comparisonsIn(inner);
  const [name, constants] =
    COMPARISON.exec(text)?.slice(1) ?? AMONG.exec(text)?.slice(1) ?? LISTED.exec(text)?.slice(1).reverse() ?? [];
  if (name) return [[name, constantOf(new RegExp(CONSTANT).exec(constants)![0])]];
  const alone = ALONE.exec(text)?.[1];
  return alone && alone !== 'true' && alone !== 'false' ? [[alone, true]] : [];
}

const constantOf = (text: string) =>
  text[0] === '"' ? text : (JSON.parse(text.replace(/^(-?)0+(?=\d)/, '$1')) as Constant);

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
