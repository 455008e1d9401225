// The changes that the form tab makes. Each gives the new text of the file, or throws an error for people.

import { t } from '../../words';
import { firstFormOf, type Attributes, type Card, type Process, type Rule, type Settings } from '../file/cards';
import { FAMILIES } from '../file/clipboard';
import { change, changeAll } from '../file/edit';
import {
  dropRights,
  FIELD,
  fieldsOf,
  FORM,
  isOn,
  isUpToForm,
  OPTION,
  rightOf,
  setRight,
  split,
  withColumns,
  type Field,
  type Right,
} from './fields';
import { guess, nameFor, USUAL_CURRENCY, type Guess } from './guess';

const FIELDS_MAX = 300;
const COLUMNS_MAX = 50;
/** Each of these attributes belongs to one kind. */
const OF_KINDS = ['currency', 'capitals', 'unit', 'everyDay', 'hours', 'endpoint', 'process', 'approved'];

/** The start, for a process whose start lies in a part. */
const START = { id: '', name: '', kind: 'start', rules: [] } as unknown as Card;

/** The steps that have a form. The first is where the initiator fills it in: the start, or a step of its own. */
export function stepsOf(process: Process) {
  const cards = [...process.cards.values()];
  const first = firstFormOf(process) ?? cards.find(it => it.kind === 'start') ?? START;
  return [first, ...cards.filter(it => it.kind === 'ask' && it !== first)];
}

export interface Cell {
  step: Card;
  field: Field;
  /** The table, for a column. */
  table?: Field;
  isFirst: boolean;
}

/** The right that a cell shows. Nobody fills in what is calculated, and the start asks for all that it requires. */
export function shownRight({ step, field, table, isFirst }: Cell): Right {
  if (table && rightOf(step, table) === 'hidden') return 'hidden';
  const right = isFirst && isOn(field, 'required') ? 'required' : rightOf(step, field);
  return right === 'write' && (field.attributes.calculate || field.type === 'note') ? 'read' : right;
}

/** The rights that a cell can have, in the order in which a click turns them. */
export function rightsFor({ step, field, table }: Cell): Right[] {
  const isStart = step.kind === 'start';
  if ((table && rightOf(step, table) === 'hidden') || (isStart && field.isForeign)) return [];
  if (field.attributes.calculate || field.type === 'note') return ['read', 'hidden'];
  return [...(isStart ? [] : ['read' as const]), 'write', 'required', 'hidden'];
}

function assign(rule: Rule, attributes: Record<string, string | false | undefined>) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value) rule.attributes[name] = value;
    else delete rule.attributes[name];
  }
}

/** The form, or the table with this name. Columns that an attribute lists become elements, so that they can change. */
function holderOf(copy: Settings, table?: string) {
  if (!copy.rules.some(it => it.name === FORM)) copy.rules.push({ name: FORM, attributes: {}, children: [] });
  const form = copy.rules.find(it => it.name === FORM)!;
  const holder = table ? form.children.find(it => it.attributes.name === table)! : form;
  holder.children.push(...split(holder.attributes.columns).map(name => ruleFor({ name, type: 'text' })));
  delete holder.attributes.columns;
  return holder;
}

const ruleFor = (attributes: Attributes): Rule => ({ name: FIELD, attributes, children: [] });
const ruleOf = (copy: Settings, field: Field) =>
  holderOf(copy, field.table).children.find(it => it.attributes.name === field.name)!;

const changeField = (process: Process, field: Field, mutate: (rule: Rule) => void) =>
  change(process, process.id, copy => mutate(ruleOf(copy, field)));

/** Sets attributes of a field, and removes those without a value. */
export const setAttributes = (process: Process, field: Field, attributes: Parameters<typeof assign>[1]) =>
  changeField(process, field, rule => assign(rule, attributes));

/** Gives a right to those of the cells that can have it. */
export function setRights(process: Process, cells: Cell[], right: Right) {
  const changing = cells.filter(
    it => rightsFor(it).includes(right) && (shownRight(it) !== right || isUpToForm(it.step, it.field)),
  );
  return changeAll(process, copy => {
    if (copy.id !== process.id)
      return changing.forEach(
        it => it.step.id === copy.id && it.step.kind === 'ask' && setRight(copy, it.field, right),
      );
    for (const { step, field } of changing.filter(it => it.isFirst && !it.field.isForeign)) {
      if (step.kind === 'start')
        assign(ruleOf(copy, field), { required: right === 'required' && 'true', later: right === 'hidden' && 'true' });
      else if (isOn(field, 'required')) assign(ruleOf(copy, field), { required: false });
    }
  });
}

/** The names that a new field must not have: those of fields and columns, and those of the results of steps. */
function takenNames(process: Process) {
  const results = [...process.xml.matchAll(/(?:resultVariable|resultVariableName|initiator|target)="([^"]+)"/g)];
  return new Set([...withColumns(fieldsOf(process)).map(it => it.name), ...results.map(it => it[1])]);
}

/** Gives a field what its kind needs from the beginning: a currency, options or columns. */
function furnish(rule: Rule, listed: string[], taken: Set<string>) {
  const { type } = rule.attributes;
  const labelsOr = (usual: string[]) => (listed.length ? listed : usual);
  if (type === 'money') rule.attributes.currency = USUAL_CURRENCY;
  if (type === 'choice')
    rule.children = labelsOr([t('Option 1', '选项1'), t('Option 2', '选项2')]).map(value => optionFor(value, value));
  if (type === 'table') rule.children = labelsOr([t('Name', '名称')]).map(it => newRule(asColumn(guess(it)), taken));
}

const optionFor = (value: string, label: string): Rule => ({
  name: OPTION,
  attributes: label === value ? { value } : { value, label },
  children: [],
});

export const asColumn = (it: Guess) => (it.type === 'table' ? { ...it, type: 'text' } : it);

function newRule({ label, type, isRequired, listed }: Guess, taken: Set<string>) {
  const rule = ruleFor({
    name: nameFor(label, taken),
    label,
    type,
    ...(isRequired && type !== 'note' && { required: 'true' }),
  });
  taken.add(rule.attributes.name);
  furnish(rule, listed, taken);
  return rule;
}

/** Adds fields at the end of the form, or columns to a table. The initiator may fill them in. */
export function addFields(process: Process, guesses: Guess[], table?: Field) {
  const taken = takenNames(process);
  const rules = guesses.map(it => newRule(table ? asColumn(it) : it, taken));
  const added = rules.flatMap(it => [it, ...it.children.filter(it => it.name === FIELD)]).length;
  if (withColumns(fieldsOf(process)).length + added > FIELDS_MAX)
    throw new Error(
      t(`A form has at most ${FIELDS_MAX} fields and columns.`, `一个表单最多有${FIELDS_MAX}个字段和列。`),
    );
  if (table && table.columns.length + added > COLUMNS_MAX)
    throw new Error(t(`A table has at most ${COLUMNS_MAX} columns.`, `一个表格最多有${COLUMNS_MAX}列。`));
  return changeAll(process, copy => {
    if (copy.id === process.id) holderOf(copy, table?.name).children.push(...rules);
    else if (copy.id === firstFormOf(process)?.id && !table)
      for (const { attributes } of rules) setRight(copy, { path: attributes.name } as Field, 'write');
  });
}

/** The check by which a field of approvers is known. It holds for one person and for several. */
export const notOneself = (name: string) => `= not(list contains(flatten([${name}]), initiator))`;

/** Adds a field in which the initiator must choose other people, and which no approver can change. */
export function addApprovers(process: Process, label: string) {
  const name = nameFor(label, takenNames(process));
  const message = t('You can’t approve your own request.', '不能选择自己。');
  const rule = ruleFor({
    name,
    label,
    type: 'people',
    multiple: 'true',
    required: 'true',
    check: notOneself(name),
    message,
  });
  const xml = changeAll(process, copy => {
    if (copy.id === process.id) holderOf(copy).children.push(rule);
    else if (process.cards.get(copy.id)?.kind === 'ask')
      setRight(copy, { path: name } as Field, copy.id === firstFormOf(process)?.id ? 'write' : 'read');
  });
  return { name, xml };
}

/** Sets attributes that read the result of a step. A rule reads only fields, so the result becomes one. */
export function setWithResult(process: Process, field: Field, attributes: Attributes, result: Attributes) {
  const writes = (copy: Settings) => {
    const card = process.cards.get(copy.id);
    return card?.kind === 'ask' && rightOf(card, { path: result.name } as Field) === 'write';
  };
  return changeAll(process, copy => {
    // Whoever could change the limit would not be held by it.
    if (writes(copy)) setRight(copy, { path: result.name } as Field, 'read');
    if (copy.id !== process.id) return;
    assign(ruleOf(copy, field), attributes);
    holderOf(copy).children.push(ruleFor({ ...result, later: 'true' }));
  });
}

/** Removes a field with everybody's right to it. */
export function removeField(process: Process, field: Field) {
  return changeAll(process, copy => {
    dropRights(copy, it => it === field.path || it.startsWith(`${field.path}.`));
    if (copy.id !== process.id) return;
    const holder = holderOf(copy, field.table);
    holder.children = holder.children.filter(it => it.attributes.name !== field.name);
    if (holder.children.length) return;
    if (field.table) throw new Error(t('A table needs at least one column.', '表格至少需要一列。'));
    copy.rules = copy.rules.filter(it => it !== holder);
  });
}

/** Moves a field to the place of another one, or a column to that of another column of its table. */
export function moveField(process: Process, field: Field, to: Field) {
  return change(process, process.id, copy => {
    const { children } = holderOf(copy, field.table);
    const [from, at] = [field, to].map(({ name }) => children.findIndex(it => it.attributes.name === name));
    children.splice(at, 0, ...children.splice(from, 1));
  });
}

/** True if the values of a field stay what they are, so that nothing that reads it has to change. */
export const keepsValues = (field: Field, type: string) =>
  FAMILIES.some(it => it.includes(field.type) && it.includes(type));

/** Gives a field another kind. What fits only the old kind goes. */
export function setKind(process: Process, field: Field, type: string) {
  const lost = ['options', 'columns', 'multiple', 'default', 'calculate', 'check', 'message'];
  return changeAll(process, copy => {
    dropRights(copy, it => it.startsWith(`${field.path}.`));
    if (copy.id !== process.id) return;
    const rule = ruleOf(copy, field);
    if (type === 'note') delete rule.attributes.required;
    [...OF_KINDS, ...(keepsValues(field, type) ? [] : lost)].forEach(it => delete rule.attributes[it]);
    [rule.attributes.type, rule.children] = [type, []];
    furnish(rule, [], takenNames(process));
  });
}

/** Gives a choice these options. A default that is no longer among them goes. */
export function setOptions(process: Process, field: Field, options: Field['options']) {
  if (!options.length) throw new Error(t('A choice needs at least one option.', '至少需要一个选项。'));
  return changeField(process, field, rule => {
    const defaults = isOn(field, 'multiple') ? split(rule.attributes.default) : [rule.attributes.default];
    const stays = defaults.every(value => options.some(it => it.value === value));
    assign(rule, { options: false, default: stays && rule.attributes.default });
    rule.children = options.map(it => optionFor(it.value, it.label));
  });
}
