// The checks and calculations that the page has words for. Any other expression stays a formula.

import { joined, t } from '../../words';
import { isNumeric, type Field } from './fields';

export type Sign = '>=' | '>' | '<=' | '<';
/** `to` is a number, the name of a field, or `today()`. */
export interface Bound {
  sign: Sign;
  to: string;
}

export const TODAY = 'today()';
const NAME = '[\\p{L}_][\\p{L}\\p{N}_]*';
export const isNumber = (text: string) => /^-?\d+(\.\d+)?$/.test(text);
/** A typed number without what separates its thousands. */
export const digitsOf = (text: string) => text.replace(/[,，\s](?=\d{3}(\D|$))/g, '');
export const sourceOf = (attribute = '') => attribute.replace(/^\s*=/, '').trim();

export const signsOf = (field: Field): Record<Sign, string> =>
  field.type === 'date'
    ? {
        '>=': t('not before', '不早于'),
        '>': t('after', '晚于'),
        '<=': t('not after', '不晚于'),
        '<': t('before', '早于'),
      }
    : {
        '>=': t('at least', '不小于'),
        '>': t('more than', '大于'),
        '<=': t('at most', '不大于'),
        '<': t('less than', '小于'),
      };

export const canBeBound = (field: Field) => isNumeric(field) || field.type === 'date';

export function checkOf(field: Field, bounds: Bound[]) {
  const value = (it: string) => (field.type === 'date' && it !== TODAY ? `date(${it})` : it);
  const tests = bounds.map(({ sign, to }) => `${value(field.name)} ${sign} ${value(to)}`);
  return tests.length ? `= ${tests.join(' and ')}` : '';
}

/** The bounds that the check of a field consists of. Undefined if it is another formula. */
export function boundsOf(field: Field, peers: Field[]) {
  const source = sourceOf(field.attributes.check);
  const bounds = (source ? source.split(' and ') : []).map(test => {
    const [, sign, to = ''] = test.match(/^\S+ ([<>]=?) (\S+)$/) ?? [];
    return { sign: sign as Sign, to: to.replace(/^date\((.*)\)$/, '$1') };
  });
  const isKnown = ({ to }: Bound) =>
    (field.type === 'date' ? to === TODAY : isNumber(to)) || peers.some(it => it.name === to);
  const fits = !source || (canBeBound(field) && bounds.every(isKnown) && sourceOf(checkOf(field, bounds)) === source);
  return fits ? bounds : undefined;
}

/** What people read if a value breaks these bounds. */
export function messageOf(field: Field, bounds: Bound[], labelOf: (name: string) => string) {
  const words = bounds.map(({ sign, to }) => {
    const limit = to === TODAY ? t('today', '今天') : isNumber(to) ? to : labelOf(to);
    return signsOf(field)[sign] + t(' ', '') + limit;
  });
  return words.length ? t(`This must be ${words.join(' and ')}.`, `必须${joined(words)}。`) : '';
}

/** Each `?` stands for the name of a field, or in a sum for `table.column`. */
export const CALCULATIONS = {
  product: '? * ?',
  plus: '? + ?',
  minus: '? - ?',
  sum: 'sum(?)',
  days: '(date(?) - date(?)).days + 1',
};
export interface Calculation {
  kind: keyof typeof CALCULATIONS;
  names: string[];
}

export function formulaOf({ kind, names }: Calculation) {
  const left = [...names];
  return `= ${CALCULATIONS[kind].replace(/\?/g, () => left.shift()!)}`;
}

/** The fields that a calculation of this kind can read. */
export function inputsOf(kind: Calculation['kind'], peers: Field[]) {
  if (kind !== 'sum')
    return peers
      .filter(it => (kind === 'days' ? it.type === 'date' : isNumeric(it)))
      .map(({ name, label }) => ({ name, label }));
  const columnsOf = (table: Field) =>
    table.columns.filter(isNumeric).map(it => ({ name: it.path, label: `${table.label} · ${it.label}` }));
  return peers.flatMap(columnsOf);
}

/** Undefined if the field has another formula. */
export function calculationOf(field: Field, peers: Field[]): Calculation | undefined {
  for (const kind of Object.keys(CALCULATIONS) as Calculation['kind'][]) {
    const pattern = CALCULATIONS[kind].replace(/[*+().]/g, '\\$&').replaceAll('?', `(${NAME}(?:\\.${NAME})?)`);
    const names = sourceOf(field.attributes.calculate)
      .match(new RegExp(`^${pattern}$`, 'u'))
      ?.slice(1);
    if (names?.every(name => inputsOf(kind, peers).some(it => it.name === name))) return { kind, names };
  }
}
