// A decision table in a DMN file: found, shown in plain words, and changed in place.

import { t } from '../../words';
import { add, all, child, children, drop, get, parse, set, setText, textOf, write, type Element } from '../file/xml';
import { isText, quoted, unquoted } from './feel';

export const decisionsIn = (root: Element) => children(root, 'decision');
export const tableIn = (root: Element, id: string) =>
  child(
    decisionsIn(root).find(it => get(it, 'id') === id),
    'decisionTable',
  );

/** The root of a file; undefined if it is not well-formed. */
export function rootIn(xml: string) {
  try {
    return parse(xml);
  } catch {
    return undefined;
  }
}

/** The file after a change of one of its tables. */
export function changed(xml: string, id: string, mutate: (table: Element) => void) {
  const root = parse(xml);
  mutate(tableIn(root, id)!);
  return write(root);
}

export const feelIn = (element?: Element) => textOf(element && all(element).find(it => it.key === 'text')).trim();
export const setFeel = (element: Element, feel: string) =>
  setText(child(element, 'text') ?? add(element, 'text'), feel);

export function addRow(table: Element, at = children(table, 'rule').length) {
  const next = children(table, 'rule')[at];
  const row = add(table, 'rule', {}, next && table.children.indexOf(next));
  children(table, 'input').forEach(() => setFeel(add(row, 'inputEntry'), '-'));
  children(table, 'output').forEach(() => setFeel(add(row, 'outputEntry'), 'null'));
}

/** Swaps a row with the one above it. */
export function raiseRow(table: Element, at: number) {
  const [above, row] = children(table, 'rule').slice(at - 1, at + 1);
  const [from, to] = [above, row].map(it => table.children.indexOf(it));
  [table.children[from], table.children[to]] = [row, above];
}

export interface Input {
  feel: string;
  label: string;
  isDate: boolean;
}

export function setInput(column: Element, { feel, label, isDate }: Input) {
  const expression = child(column, 'inputExpression') ?? add(column, 'inputExpression');
  set(column, 'label', label);
  set(expression, 'typeRef', isDate ? 'date' : undefined);
  setFeel(expression, feel);
}

export function addInput(table: Element, input: Input) {
  setInput(add(table, 'input', {}, table.children.indexOf(child(table, 'output')!)), input);
  for (const row of children(table, 'rule'))
    setFeel(add(row, 'inputEntry', {}, row.children.indexOf(child(row, 'outputEntry')!)), '-');
}

export function removeInput(table: Element, at: number) {
  for (const row of children(table, 'rule')) drop(children(row, 'inputEntry')[at]);
  drop(children(table, 'input')[at]);
}

/** A file with one table, whose only row holds for everything. */
export function newTable(id: string, name: string, input?: Input) {
  const root = parse(
    '<?xml version="1.0" encoding="UTF-8"?>\n<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" namespace="https://quorate.dev/designer">\n  <decision/>\n</definitions>\n',
  );
  const [decision] = root.children;
  for (const [element, suffix] of [
    [root, '-file'],
    [decision, ''],
  ] as const)
    (set(element, 'id', id + suffix), set(element, 'name', name));
  const table = add(decision, 'decisionTable', { hitPolicy: 'FIRST' });
  add(table, 'output', { label: t('Result', '结果'), name: 'result' });
  if (input) addInput(table, input);
  addRow(table);
  return write(root);
}

/** What people know about the values of a column. */
export interface Column {
  isOutput: boolean;
  type: string;
  options: { value: string; label: string }[];
}

const DAY = /\d{4}-\d\d-\d\d/g;
const isNumber = (text: string) => /^-?\d+(\.\d+)?$/.test(text);

/** The FEEL for what somebody has typed into a cell. After `=`, it is FEEL already. */
export function cellFeel(typed: string, { isOutput, type, options }: Column) {
  const text = typed.trim();
  if (!text || (text === '-' && !isOutput)) return isOutput ? 'null' : '-';
  if (text[0] === '=') return text.slice(1).trim();
  const truth = { yes: 'true', no: 'false', 是: 'true', 否: 'false' }[text.toLowerCase()];
  const isWords = ['text', 'longtext', 'choice', 'people', 'department'].includes(type);
  if (truth && !isWords) return truth;
  if (isOutput) return isNumber(text) ? text : quoted(text);
  const signs = text
    .replace('≥', '>=')
    .replace('≤', '<=')
    .replace(/^([\d.-]+?)\s*(?:\.\.|~|～)\s*([\d.-]+)$/, '[$1..$2]');
  if (!isWords && /^[<>[\]\d(-][\d\s<>=[\]().,-]*$/.test(signs)) return signs.replace(DAY, 'date("$&")');
  const values = text.split(/\s*[,，、]\s*/).filter(Boolean);
  return values.map(words => quoted(options.find(it => it.label === words)?.value ?? words)).join(', ');
}

/** A cell as people would type it. Plain words are used only if they give the same FEEL again. */
export function cellWords(feel: string, column: Column) {
  if (!feel || feel === (column.isOutput ? 'null' : '-')) return '';
  const items = feel.match(/"(?:[^"\\]|\\.)*"|[^\s,]+/g) ?? [];
  const labels = items.map(unquoted).map(value => column.options.find(it => it.value === value)?.label ?? value);
  const plain =
    { true: t('yes', '是'), false: t('no', '否') }[feel] ??
    (items.every(isText) ? labels.join(', ') : feel.replace(/date\("([\d-]+)"\)/g, '$1'));
  const squeezed = (text: string) => text.replaceAll('", "', '","');
  return squeezed(cellFeel(plain, column)) === squeezed(feel) ? plain : `= ${feel}`;
}
