// A condition in words: fields, comparisons and values. What has no such words is shown and edited as a formula.

import { useState } from 'preact/hooks';
import { departmentName, nameOf } from '../api/known';
import { Icon } from '../kit/icons';
import { IconButton } from '../kit/parts';
import { date, joined, money, number, t } from '../words';
import type { Field } from './form/fields';
import { digitsOf } from './form/formulas';
import { Entry, List, Pick, Several, spoken, Typed, Word, type Option } from './sentence';
import { isName, needsValue, quoted, readCondition, spelt, undated, unquoted, writeCondition } from './settings/feel';
import type { Clause, Groups, Op } from './settings/feel';
import { departments, people } from './settings/names';

/** What a condition can ask about: a field, or something like one. With the type `any`, its values are not known. */
export type Subject = Pick<Field, 'name' | 'label' | 'type' | 'attributes' | 'options'>;

/** What can be asked about a field. A range and an option of an endpoint are asked about by their members. */
export function askedOf(field: Subject): Subject[] {
  const { label, type, attributes } = field;
  const member = (name: string, type: string, label: string) => [
    { name: `${spelt(field.name)}.${name}`, label, type, attributes: {}, options: [] },
  ];
  if (type === 'lookup' && attributes.multiple !== 'true')
    return member('value', 'text', t(`${label} (code)`, `${label}的编码`));
  if (type !== 'range') return type === 'note' ? [] : [field];
  const length =
    attributes.unit === 'hours' ? t(`${label} (hours)`, `${label}的小时数`) : t(`${label} (days)`, `${label}的天数`);
  return [
    ...member('duration', 'number', length),
    ...member('start', attributes.unit === 'hours' ? 'datetime' : 'date', t(`${label} (start)`, `${label}的开始时间`)),
  ];
}

const [IS, IS_NOT]: Option[] = [
  ['=', t('is', '是')],
  ['!=', t('is not', '不是')],
];
const FILLED: Option[] = [
  ['empty', t('is empty', '未填写')],
  ['filled', t('is filled in', '已填写')],
];
const NUMBERS: Option[] = [
  ['>', t('is more than', '大于')],
  ['>=', t('is at least', '不小于')],
  ['<', t('is less than', '小于')],
  ['<=', t('is at most', '不大于')],
  ['=', t('is', '等于')],
  ['!=', t('is not', '不等于')],
];
const CONTAINS: Option[] = [
  ['contains', t('contains', '包含')],
  ['omits', t('does not contain', '不包含')],
];
const OPS = {
  number: [...NUMBERS, ...FILLED],
  date: [
    ['<', t('is before', '早于')],
    ['<=', t('is not after', '不晚于')],
    ['>', t('is after', '晚于')],
    ['>=', t('is not before', '不早于')],
    IS,
    ...FILLED,
  ],
  text: [IS, IS_NOT, ...CONTAINS, ...FILLED],
  one: [IS, IS_NOT, ...FILLED],
  several: [['has', t('includes', '含有')], ['lacks', t('does not include', '不含')], ...FILLED],
  rows: FILLED,
  any: [IS, IS_NOT, ...NUMBERS.slice(0, 4), ...CONTAINS, ...FILLED],
} satisfies Record<string, Option[]>;

function sortOf({ type, attributes }: Subject): keyof typeof OPS {
  if (['files', 'pictures', 'table', 'request', 'lookup'].includes(type)) return 'rows';
  if (attributes.multiple === 'true') return 'several';
  if (['number', 'percent', 'money'].includes(type)) return 'number';
  if (['choice', 'people', 'department', 'yesno'].includes(type)) return 'one';
  return type === 'date' ? 'date' : /text$|phone|address|account/.test(type) ? 'text' : 'any';
}

/** A name with a dot is an entry of something, and is spelt already. */
const feelName = ({ name }: Subject) => (name.includes('.') ? name : spelt(name));
const subjectOf = (name: string, fields: Subject[]): Subject =>
  fields.find(it => it.name === name || `\`${it.name}\`` === name) ?? {
    name,
    label: name,
    type: 'any',
    attributes: {},
    options: [],
  };

function valueWords(value: string, subject: Subject, fields: Subject[]) {
  if (value === 'true' || value === 'false') return value === 'true' ? t('yes', '“是”') : t('no', '“否”');
  if (value === 'today()') return t('today', '今天');
  if (isName(undated(value))) return subjectOf(undated(value), fields).label;
  const day = /^date\("(.*)"\)$/.exec(value)?.[1];
  if (day) return isNaN(Date.parse(`${day}T00:00`)) ? day : date(`${day}T00:00`);
  const { currency } = subject.attributes;
  if (!isNaN(+value))
    return subject.type === 'money' && /^[A-Z]{3}$/.test(currency) ? money(+value, currency, true) : number(+value);
  const text = unquoted(value);
  if (subject.type === 'people') return nameOf(text);
  if (subject.type === 'department') return departmentName(text);
  return subject.options.find(it => it.value === text)?.label ?? `“${text}”`;
}

function optionsOf({ type, options }: Subject): Option[] {
  if (type === 'yesno')
    return [
      ['true', t('yes', '是')],
      ['false', t('no', '否')],
    ];
  const plain =
    type === 'people'
      ? people()
      : type === 'department'
        ? departments()
        : options.map((it): Option => [it.value, it.label]);
  return plain.map(([value, ...words]) => [quoted(value), ...words]);
}

/** The FEEL for a typed value; undefined if it does not fit. */
function typedValue(text: string, sort: string, op: Op) {
  if (sort === 'date') return /^\d{4}-\d\d-\d\d$/.test(text) ? `date("${text}")` : undefined;
  const digits = digitsOf(text);
  const isNumber = /^-?\d+(\.\d+)?$/.test(digits);
  if (sort === 'number' || /[<>]/.test(op)) return isNumber ? digits : undefined;
  if (sort === 'any' && /=/.test(op) && (isNumber || text === 'true' || text === 'false')) return digits;
  return text ? quoted(text) : undefined;
}

function valueWord({ name, op, values }: Clause, fields: Subject[], set: (values: string[]) => void) {
  const subject = subjectOf(name, fields);
  const [sort, label] = [sortOf(subject), t('Value', '值')];
  const named = (value: string) => value && valueWords(value, subject, fields);
  const chooser = { label, nameOf: named, options: () => optionsOf(subject) };
  if (sort === 'one' && subject.type !== 'yesno')
    return Several({ ...chooser, value: values, onChange: set, join: it => it.join(t(' or ', '或')) });
  if (sort === 'one' || sort === 'several')
    return Pick({ ...chooser, value: values[0] ?? '', onChange: it => set([it]) });
  const others = (): Option[] => [
    ...(sort === 'date' ? [['today()', t('today', '今天')] as Option] : []),
    ...fields
      .filter(
        it => it !== subject && /[<>=]/.test(op) && (sortOf(it) === sort || (sort === 'number' && it.type === 'any')),
      )
      .map((it): Option => [sort === 'date' ? `date(${feelName(it)})` : feelName(it), it.label]),
  ];
  const wrong =
    sort === 'number' || /[<>]/.test(op) ? t('Enter a number.', '请输入数字。') : t('Enter a value.', '请输入内容。');
  const [value = ''] = values;
  return (
    <Word label={label} words={values.map(named).join(t(' or ', '或')) || t('enter…', '请填写')} isMissing={!value}>
      {close => (
        <>
          <Entry
            label={label}
            type={sort === 'date' ? 'date' : 'text'}
            value={isName(undated(value)) || value === 'today()' ? '' : unquoted(value.replace(/^date\((.*)\)$/, '$1'))}
            check={it => !typedValue(it, sort, op) && (sort === 'date' ? t('Choose a day.', '请选择日期。') : wrong)}
            onChange={it => (close(), set([typedValue(it, sort, op)!]))}
            hint={others().length ? t('Or compare it with:', '或者与下列内容比较：') : undefined}
          />
          {others().length > 0 && (
            <List
              label={t('Compare with', '比较对象')}
              options={others}
              chosen={values.filter(it => others().some(([one]) => one === it))}
              onPick={it => (close(), set([it]))}
            />
          )}
        </>
      )}
    </Word>
  );
}

function firstClause(name: string, fields: Subject[]): Clause {
  const subject = subjectOf(name, fields);
  return { name, op: OPS[sortOf(subject)][0][0] as Op, values: subject.type === 'yesno' ? ['true'] : [] };
}

function clauseSentence(clause: Clause, fields: Subject[], set: (clause: Clause) => void) {
  const { name, op, values } = clause;
  const subject = Pick({
    label: t('Field', '字段'),
    value: name,
    none: name ? undefined : t('choose a field…', '请选择字段'),
    nameOf: it => it && subjectOf(it, fields).label,
    options: () => fields.map(it => [feelName(it), it.label]),
    onChange: it => set(firstClause(it, fields)),
  });
  if (!name) return [subject];
  const options = OPS[sortOf(subjectOf(name, fields))];
  const fits = (next: string) => (it: string, at: number) =>
    ['=', '!='].includes(next) ||
    (!at && (/[<>]/.test(next) ? it[0] !== '"' : !/^(contains|omits)$/.test(next) || it[0] === '"'));
  const comparison = Pick({
    label: t('Comparison', '比较方式'),
    value: op,
    options,
    nameOf: value => [...options, ...OPS.any, ...OPS.several].find(it => it[0] === value)![1],
    onChange: it => set({ name, op: it as Op, values: needsValue(it as Op) ? values.filter(fits(it)) : [] }),
  });
  const gap = t(' ', '');
  return [
    subject,
    gap,
    comparison,
    needsValue(op) && [gap, valueWord(clause, fields, it => set({ ...clause, values: it }))],
  ];
}

/** A condition in one line. */
export function wordsOfCondition(condition: string, fields: Subject[]) {
  const groups = readCondition(condition);
  if (!groups) return condition.replace(/^\s*=\s*/, '');
  const words = groups.map(group =>
    group.map(it => spoken(clauseSentence(it, fields, () => {}))).join(t(' and ', '且')),
  );
  return words.join(t(', or ', '，或'));
}

interface Props {
  /** FEEL after its `=`, or the empty text. */
  value: string;
  onChange(value: string): void;
  fields: Subject[];
}

const marked = (formula: string) => (!formula || /^(=|[$#]\{)/.test(formula) ? formula : `= ${formula}`);
const NEW: Clause = { name: '', op: '=', values: [] };

function Formula({ value, onChange, fields, words }: Props & { words?: string }) {
  const names = joined(fields.slice(0, 8).map(it => `${feelName(it)} (${it.label})`));
  const hint = t(`A formula in FEEL. It can read ${names}.`, `FEEL 公式，可以使用：${names}。`);
  const formula = value.replace(/^\s*=\s*/, '');
  return (
    <Typed
      label={t('Formula', '公式')}
      value={formula}
      words={words}
      hint={hint}
      onChange={it => onChange(marked(it))}
    />
  );
}

export function Condition(props: Props) {
  const { value, onChange, fields } = props;
  // A clause without its value is not in the file yet, so the page holds it.
  const [held, hold] = useState<Groups>();
  const groups = held && writeCondition(held) === value ? held : readCondition(value);
  if (!groups)
    return (
      <div class="condition">
        <div class="mono">
          <Formula {...props} />
        </div>
        <div class="adds">
          <button type="button" onClick={() => (hold(undefined), onChange(''))}>
            {t('Replace it with comparisons', '改用字段比较')}
          </button>
        </div>
      </div>
    );
  const shown = groups.length ? groups : [[NEW]];
  const set = (next: Groups) => {
    const kept = next.filter(it => it.length);
    hold(kept);
    if (writeCondition(kept) !== value) onChange(writeCondition(kept));
  };
  const replace = (group: number, at: number, ...by: Clause[]) =>
    set(shown.with(group, shown[group].toSpliced(at, 1, ...by)));
  const add = (words: string, next: Groups) => (
    <button type="button" onClick={() => set(next)}>
      <Icon name="plus" />
      {words}
    </button>
  );
  return (
    <div class="condition">
      {shown.flatMap((clauses, group) =>
        clauses.map((clause, at) => (
          <div class={`sentence ${group && !at ? 'or' : ''}`}>
            <div>
              {at + group > 0 && <span class="f">{at ? t('and ', '且 ') : t('or ', '或 ')}</span>}
              {clauseSentence(clause, fields, it => replace(group, at, it))}
            </div>
            {groups.length > 0 && (
              <IconButton
                icon="x"
                class="sm"
                label={t('Remove this comparison', '删除这个比较')}
                onClick={() => replace(group, at)}
              />
            )}
          </div>
        )),
      )}
      <div class="adds">
        {value && add(t('and', '且'), shown.with(-1, [...shown.at(-1)!, NEW]))}
        {value && add(t('or', '或'), [...shown, [NEW]])}
        <Formula {...props} words={t('as a formula', '写成公式')} />
      </div>
    </div>
  );
}
