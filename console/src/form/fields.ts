// Which fields a form has, and their values as text.

import type { Schema, Variables } from '../api/client';
import { departmentName, nameOf } from '../api/known';
import { date, joined, money, number, t } from '../words';

export type Field = Schema['FormField'];
export type Attachment = Schema['Attachment'];

export const isEmpty = (value: unknown) => value == null || value === '' || (Array.isArray(value) && !value.length);

/** A field for a variable that the file does not describe. A value that no control can edit gets no type. */
export function guessed(name: string, value: unknown): Field {
  const types: Record<string, Field['type']> = { string: 'text', number: 'number', boolean: 'yes_no' };
  return {
    name,
    label: name,
    type: value == null ? 'text' : (types[typeof value] ?? null),
    options: [],
    columns: [],
  } as unknown as Field;
}

/** The form of the file, and what a task names beside it. Without a form, each variable is a field. */
export function fieldsOf(form: Field[], variables: Variables, named: string[] = []) {
  const others = new Set([...(form.length ? [] : Object.keys(variables)), ...named]);
  others.delete('decision');
  form.forEach(it => others.delete(it.name));
  return [...form, ...[...others].map(name => guessed(name, variables[name]))];
}

export function textOf(field: Field, value: unknown): string {
  if (isEmpty(value)) return '';
  if (field.type === 'table' && Array.isArray(value))
    return joined(value.map(row => textOf(field.columns[0], row?.[field.columns[0].name])));
  if (Array.isArray(value) && field.type) return joined(value.map(it => textOf(field, it)));
  if (typeof value === 'number') return field.type === 'money' ? money(value, field.currency) : number(value);
  if (typeof value === 'boolean') return value ? t('Yes', '是') : t('No', '否');
  if (typeof value !== 'string') return field.type === 'files' ? (value as Attachment).name : JSON.stringify(value);
  if (field.type === 'date' && !isNaN(Date.parse(`${value}T00:00`))) return date(`${value}T00:00`);
  if (field.type === 'people') return nameOf(value);
  if (field.type === 'department') return departmentName(value);
  return field.options.find(it => it.value === value)?.label ?? value;
}

/** The amount that a row of a list shows: its first field of money. */
export function amountOf(form: Field[] | undefined, values: Variables) {
  const field = form?.find(it => it.type === 'money' && typeof values[it.name] === 'number');
  const value = values[field?.name ?? 'amount'];
  if (typeof value === 'number') return { value, text: money(value, field?.currency, true) };
}

/** The values without those that the engine calculates, also in the rows of a table. */
export function typedOf(fields: Field[], values: Variables): Variables {
  const kept = Object.entries(values).flatMap(([name, value]): [string, unknown][] => {
    const field = fields.find(it => it.name === name);
    if (field?.calculate) return [];
    if (field?.type !== 'table' || !Array.isArray(value)) return [[name, value]];
    const rows = value.map(row => typedOf(field.columns, row ?? {}));
    // Rows at the end in which nothing was typed are not meant.
    return [[name, rows.slice(0, rows.findLastIndex(row => !Object.values(row).every(isEmpty)) + 1)]];
  });
  return Object.fromEntries(kept);
}

const CHINESE: Record<string, string> = {
  type: '格式不正确，请检查数字、小数位或日期。',
  option: '请从可选项中选择。',
  calculated: '这一项是自动计算的。',
};

/** What is wrong with each field, by its name. */
export function problemsOf(refusal?: {
  problems?: Schema['FieldProblem'][];
  missing?: string[];
}): Record<string, string> {
  const required = t('This must be filled in.', '请填写这一项。');
  const words = (it: Schema['FieldProblem']) =>
    it.rule === 'required'
      ? required
      : it.rule === 'check'
        ? it.message
        : t(it.message, CHINESE[it.rule] ?? it.message);
  return Object.fromEntries([
    ...(refusal?.missing ?? []).map(it => [it, required]),
    ...(refusal?.problems ?? []).map(it => [it.field, words(it)]),
  ]);
}
