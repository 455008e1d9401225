// Which fields a form has, and their values as text.

import type { Schema, Variables } from '../api/client';
import { departmentName, nameOf } from '../api/known';
import { clock, count, date, joined, money, number, t } from '../words';

export type Right = 'read' | 'write' | 'required' | 'hidden';
export interface Field extends Omit<Schema['FormField'], 'columns'> {
  columns: Field[];
  /** True if the person may only read it. */
  isLocked?: boolean;
  /** For a table with cells that the person can't change: its rows so far. The engine knows each by its place. */
  places?: { held: Variables[]; mayAdd: boolean; mayRemove: boolean };
}
export type Attachment = Schema['Attachment'];

/** Dates, or local times for a range in hours. The engine adds the duration. */
export type Period = { start?: string; end?: string; start_half?: string; end_half?: string; duration?: number };
export type Chosen = { value: string; label?: string };

export const isEmpty = (value: unknown) => value == null || value === '' || (Array.isArray(value) && !value.length);

/** The value of a field. Its name may be a path such as `address.city`, under which it is also typed and sent. */
export const valueOf = (values: Variables | undefined, name: string): unknown =>
  values && Object.hasOwn(values, name)
    ? values[name]
    : name.split('.').reduce<unknown>((it, part) => (it as Variables | null)?.[part], values);

/** An object with another value at a path. */
export function withValue(object: unknown, path: string, value: unknown): Variables {
  const [name, ...rest] = path.split('.');
  const members = (typeof object === 'object' ? object : null) as Variables | null;
  return { ...members, [name]: rest.length ? withValue(members?.[name], rest.join('.'), value) : value };
}

/** The text by which the value of an option is known. */
export const optionOf = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value));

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

/** The form of the file, and what a task names beside it. Without a form of the process, each variable is a field. */
export function fieldsOf(form: Field[], variables: Variables, named: string[] = []) {
  const others = new Set([...(form.some(it => !it.of_node) ? [] : Object.keys(variables)), ...named]);
  others.delete('decision');
  form.forEach(it => (others.delete(it.name), others.delete(it.name.split('.')[0])));
  return [...form, ...[...others].map(name => guessed(name, valueOf(variables, name)))];
}

/** The right to a field, or to a column such as `items.price`, by what a task says. */
export function rightsOf(task: { fields: { name: string; access: string | null }[]; other_fields: string | null }) {
  const named = new Map(task.fields.map(it => [it.name, it.access]));
  const rightOf = (path: string): Right => {
    const around = path.includes('.') ? rightOf(path.slice(0, path.lastIndexOf('.'))) : task.other_fields;
    return (named.get(path) ?? (around === 'required' ? 'write' : around)) as Right;
  };
  return rightOf;
}

export const mayWrite = (right: Right) => right === 'write' || right === 'required';

/** The fields and columns that somebody with these rights sees. `held` are the variables of an open task. */
export function fieldsAt(form: Field[], rightOf: (path: string, field: Field) => Right, held?: Variables): Field[] {
  const seen = (field: Field, right: Right) =>
    right === 'hidden'
      ? []
      : [{ ...field, isLocked: !mayWrite(right) || field.read_only, required: field.required || right === 'required' }];
  return form.flatMap(field => {
    const right = field.type === 'note' && field.of_node ? 'read' : rightOf(field.name, field);
    const rightTo = (column: Field) => rightOf(`${field.name}.${column.name}`, column);
    const columns = field.columns.flatMap(it => seen(it, rightTo(it)));
    const kept = field.columns.filter(it => !it.calculate && !mayWrite(rightTo(it)));
    const isLocked = field.read_only || (!mayWrite(right) && columns.every(it => it.isLocked || it.calculate));
    const mayRemove = mayWrite(right);
    const places =
      held && field.type === 'table' && !isLocked && (kept.length || !mayRemove)
        ? {
            held: (valueOf(held, field.name) ?? []) as Variables[],
            mayAdd: mayRemove && !kept.some(it => it.required),
            mayRemove,
          }
        : undefined;
    return seen(field, right).map(it => ({ ...it, columns, isLocked, places }));
  });
}

/** The fields of an open task. `isRequest` is true if the initiator submits again. `ofNode` is the form of its node. */
export function fieldsOfWork(
  form: Field[],
  work: Pick<Schema['GetTaskReply'], 'fields' | 'other_fields' | 'variables'>,
  isRequest: boolean,
  ofNode: Field[] = [],
) {
  const isColumn = (name: string) => form.some(it => it.type === 'table' && name.startsWith(`${it.name}.`));
  const written = work.fields.filter(it => mayWrite(it.access as Right) && !isColumn(it.name)).map(it => it.name);
  const isMeant = (it: Field) =>
    !it.of_node || (isRequest && !it.later) || written.includes(it.name) || !isEmpty(valueOf(work.variables, it.name));
  const fields = ofNode.length ? withNodeForm(form, ofNode) : fieldsOf(form.filter(isMeant), work.variables, written);
  return isRequest
    ? fieldsAt(fields, (_, field) => (field.later ? 'read' : 'write'))
    : fieldsAt(fields, rightsOf(work), work.variables);
}

/** The form of a node without its results, then the other fields of the form of the process. */
export const withNodeForm = (form: Field[], ofNode: Field[]) => [
  ...ofNode.filter(it => !it.calculate),
  ...form.filter(it => !it.of_node && !ofNode.some(own => own.name === it.name)),
];

/** The rows of a table with what was typed into them. Where rows are known by their places, a removed one is null. */
export function rowsOf({ places }: Field, value: unknown): (Variables | null)[] {
  const typed: (Variables | null)[] = Array.isArray(value) ? value : [];
  if (!places) return typed.map(it => it ?? {});
  const length = Math.max(places.held.length, places.mayAdd ? typed.length : 0);
  return Array.from({ length }, (_, at) => (typed[at] === null ? null : { ...places.held[at], ...typed[at] }));
}

export const HALVES: Record<string, string> = { am: t('morning', '上午'), pm: t('afternoon', '下午') };

export const lengthOf = ({ unit }: Field, length: number) =>
  t(count(length, unit === 'hours' ? 'hour' : 'day'), `${number(length)}${unit === 'hours' ? '小时' : '天'}`);

/** The end has no date if that is the date of the start. */
function periodOf(field: Field, { start = '', end = '', start_half = '', end_half = '', duration }: Period) {
  const dayOf = (at: string) => textOf({ ...field, type: 'date' }, at.slice(0, 10));
  const from = `${dayOf(start)} ${HALVES[start_half] ?? start.slice(11)}`.trim();
  const to = `${dayOf(end) === dayOf(start) ? '' : dayOf(end)} ${HALVES[end_half] ?? end.slice(11)}`.trim();
  const length = duration == null ? '' : t(` (${lengthOf(field, duration)})`, `（${lengthOf(field, duration)}）`);
  return (start === end && start_half === end_half ? from : `${from} ${t('to', '至')} ${to}`) + length;
}

export function textOf(field: Field, value: unknown): string {
  if (isEmpty(value)) return '';
  if (field.type === 'table' && Array.isArray(value))
    return joined(value.flatMap(row => field.columns.slice(0, 1).map(it => textOf(it, valueOf(row, it.name)))));
  if (Array.isArray(value) && field.type) return joined(value.map(it => textOf(field, it)));
  const option = field.options.find(it => it.value === optionOf(value));
  if (option) return option.label;
  if (typeof value === 'number') return field.type === 'money' ? money(value, field.currency) : number(value);
  if (typeof value === 'boolean') return value ? t('Yes', '是') : t('No', '否');
  if (field.type === 'range' && typeof (value as Period).start === 'string') return periodOf(field, value as Period);
  if (typeof (value as Chosen).value === 'string' && ['lookup', 'request'].includes(field.type!))
    return (value as Chosen).label ?? (value as Chosen).value;
  if (typeof value !== 'string') return field.type === 'files' ? (value as Attachment).name : JSON.stringify(value);
  if (field.type === 'date' && !isNaN(Date.parse(`${value}T00:00`))) return date(`${value}T00:00`);
  if (field.type === 'date_time' && !isNaN(Date.parse(value))) return `${date(value)} ${clock(Date.parse(value))}`;
  if (field.type === 'people') return nameOf(value);
  if (field.type === 'department') return departmentName(value);
  return value;
}

/** The field of a name, or what stands for a member of a range, such as `period.duration`. */
export function fieldNamed(form: Field[] = [], path: string): Field | undefined {
  const [name, member] = path.split('.');
  const range = form.find(it => it.name === name && it.type === 'range');
  if (!range || !member) return form.find(it => it.name === path);
  const inHours = range.unit === 'hours';
  const length = inHours ? t('hours', '小时') : t('days', '天数');
  const words = { start: t('start', '开始'), end: t('end', '结束'), duration: length }[member] ?? member;
  const type = member === 'duration' ? 'number' : inHours ? 'date_time' : 'date';
  return { ...range, name: path, type, label: range.label + t(` (${words})`, `（${words}）`) };
}

/** The amount that a row of a list shows: its first field of money. */
export function amountOf(form: Field[] | undefined, values: Variables) {
  const field = form?.find(it => it.type === 'money' && typeof values[it.name] === 'number');
  const value = values[field?.name ?? 'amount'];
  if (typeof value === 'number') return { value, text: money(value, field?.currency, true) };
}

/** The calendar may have changed since a duration was worked out. */
const enteredOf = (field: Field | undefined, value: unknown) =>
  field?.type === 'range' && value ? { ...value, duration: undefined } : value;

/** The values without those that the engine calculates or keeps, also in the rows of a table. */
export function typedOf(fields: Field[], values: Variables): Variables {
  const kept = Object.entries(values).flatMap(([name, value]): [string, unknown][] => {
    const field = fields.find(it => it.name === name);
    if (field?.calculate || (field?.of_node && field.isLocked)) return [];
    if (field?.type !== 'table' || !Array.isArray(value)) return [[name, enteredOf(field, value)]];
    const sent = field.columns.filter(it => !it.calculate && !(it.isLocked && field.places));
    const cellsOf = (row: Variables) =>
      sent.filter(it => it.name in row).map(it => [it.name, enteredOf(it, row[it.name])]);
    // A row of a form of Camunda may have more members than columns.
    const rows = rowsOf(field, value).map(row => row && (field.of_node ? row : Object.fromEntries(cellsOf(row))));
    // New rows at the end in which nothing was typed are not meant.
    const meant = rows.findLastIndex(row => row && !Object.values(row).every(isEmpty)) + 1;
    return [[name, rows.slice(0, Math.max(meant, field.places?.held.length ?? 0))]];
  });
  return Object.fromEntries(kept);
}

const CHINESE: Record<string, string> = {
  type: '格式不正确，请检查数字、小数位或日期。',
  option: '请从可选项中选择。',
  range: '请选择开始和结束时间；结束须晚于开始，且相隔不超过两年。',
  no_duration: '所选时间内没有工作时间，请重新选择。',
  phone: '请填写正确的电话号码。',
  account: '请填写正确的银行账号。',
  picture: '请上传图片文件。',
  request: '不能关联这份申请，请重新选择。',
  read_only: '这一项不能修改。',
  calculated: '这一项是自动计算的。',
  reserved: '这个名称由系统保留，不能使用。',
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
      : it.rule === 'range'
        ? t('Choose a start and a later end, at most two years apart.', CHINESE.range)
        : it.rule === 'check'
          ? it.message
          : t(it.message, CHINESE[it.rule] ?? it.message);
  return Object.fromEntries([
    ...(refusal?.missing ?? []).map(it => [it, required]),
    ...(refusal?.problems ?? []).map(it => [it.field, words(it)]),
  ]);
}
