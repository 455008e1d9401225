// A form: plain text for what may be read, and a control for what may be filled in.

import { Fragment } from 'preact';
import { useId, useState } from 'preact/hooks';
import type { Variables } from '../api/client';
import { Icon } from '../kit/icons';
import { IconButton } from '../kit/parts';
import { Picker } from '../kit/picker';
import { t } from '../words';
import { isEmpty, rowsOf, textOf, type Attachment, type Field } from './fields';
import { Files } from './files';

export interface FormProps {
  fields: Field[];
  values: Variables;
  /** The values as the engine has calculated them. */
  calculated?: Variables;
  /** Without it, the fields are only shown. */
  onChange?(name: string, value: unknown): void;
  /** The fields that do not appear, as the engine says. */
  absent?: string[];
  problems?: Record<string, string>;
  /** The values that somebody else has set since the page was opened. */
  changed?: Variables;
  /** What is said beside a field, by its name. */
  marks?: Record<string, string>;
  instance?: string;
}

/** A browser gives no value for half a date. This one is refused, so that it does not count as empty. */
const HALF_A_DATE = '?';

const isNumeric = (field: Field) => field.type === 'number' || field.type === 'money';
const isWide = (field: Field) => !field.type || ['long_text', 'table', 'files'].includes(field.type);
const listOf = <T,>(value: unknown) => (isEmpty(value) ? [] : [value].flat()) as T[];

export function Form(props: FormProps) {
  const fields = props.fields.filter(it => !props.absent?.includes(it.name));
  return (
    <div class={`form ${props.onChange ? 'edits' : ''}`}>
      {fields.map((field, at) => (
        <Fragment key={field.name}>
          {field.section && field.section !== fields[at - 1]?.section && <h2 class="all">{field.section}</h2>}
          <Row {...props} field={field} />
        </Fragment>
      ))}
    </div>
  );
}

function Row({
  field,
  values,
  calculated = values,
  onChange,
  problems = {},
  changed,
  marks,
  instance,
  fields,
}: FormProps & { field: Field }) {
  const id = useId();
  const set = onChange && !field.calculate && field.type ? (value: unknown) => onChange(field.name, value) : undefined;
  const value = field.calculate ? calculated[field.name] : values[field.name];
  const [problem, isFigure] = [problems[field.name], field === fields.find(it => it.type === 'money')];
  return (
    <div class={isWide(field) ? 'all' : ''}>
      <label for={id} class="l">
        {field.label}
        {set && field.required && <span class="must">{t('required', '必填')}</span>}
        {changed && field.name in changed && (
          <span class="tag ga cut">
            {t('changed by somebody else', '已被他人修改')}
            {set && t(': ', '：') + textOf(field, changed[field.name])}
          </span>
        )}
      </label>
      {field.type === 'table' ? (
        <Table
          field={field}
          rows={rowsOf(field, value)}
          calculated={listOf(calculated[field.name])}
          set={set}
          problems={problems}
          instance={instance}
        />
      ) : set ? (
        <Control id={id} field={field} value={value} set={set} problem={problem} instance={instance} />
      ) : (
        <div class={isFigure ? 'figure' : 'value'}>
          <Shown field={field} value={value} instance={instance} />
        </div>
      )}
      {marks?.[field.name] && <p class="hint ga">{marks[field.name]}</p>}
      {(problem || (set && field.help)) && (
        <p id={`${id}-hint`} class={`hint ${problem ? 'ci' : 'f'}`}>
          {problem || field.help}
        </p>
      )}
    </div>
  );
}

function Shown({ field, value, instance }: { field: Field; value: unknown; instance?: string }) {
  if (field.type === 'files' && !isEmpty(value)) return <Files files={listOf<Attachment>(value)} instance={instance} />;
  return <>{textOf(field, value) || <span class="f">–</span>}</>;
}

interface ControlProps {
  id?: string;
  /** For a control without a label of its own. */
  label?: string;
  field: Field;
  value: unknown;
  set(value: unknown): void;
  problem?: string;
  instance?: string;
}

function Control(props: ControlProps) {
  const { id, label, field, value, set, problem } = props;
  const shared = {
    id,
    class: 'in',
    'aria-label': label,
    'aria-invalid': Boolean(problem),
    'aria-describedby': id && `${id}-hint`,
  };
  const text = {
    ...shared,
    value: String(value ?? ''),
    onInput: (it: Event) => set((it.currentTarget as HTMLInputElement).value || null),
  };
  const setList = (all: string[]) => set(field.multiple ? all : (all[0] ?? null));
  if (isNumeric(field)) return <NumberControl {...props} shared={shared} />;
  switch (field.type) {
    case 'long_text':
      return <textarea {...text} rows={2} />;
    case 'date':
      return (
        <input
          {...text}
          type="date"
          max="9999-12-31"
          onBlur={it => it.currentTarget.validity.badInput && set(HALF_A_DATE)}
        />
      );
    case 'yes_no':
      return (
        <select {...text} onInput={it => set(JSON.parse(it.currentTarget.value || 'null'))}>
          <option />
          {[true, false].map(it => (
            <option value={String(it)}>{textOf(field, it)}</option>
          ))}
        </select>
      );
    case 'people':
    case 'department':
      return (
        <Picker
          label={label ?? field.label}
          kind={field.type === 'people' ? 'people' : 'departments'}
          multiple={field.multiple}
          value={listOf(value)}
          onChange={setList}
        />
      );
    case 'files':
      return <Files label={label ?? field.label} files={listOf(value)} instance={props.instance} onChange={set} />;
    case 'choice': {
      const chosen = listOf<string>(value);
      if (!field.multiple)
        return (
          <select {...text}>
            <option />
            {field.options.map(it => (
              <option value={it.value}>{it.label}</option>
            ))}
          </select>
        );
      const turn = (one: string) => set(chosen.includes(one) ? chosen.filter(it => it !== one) : [...chosen, one]);
      return (
        <div class="choices" role="group" aria-label={label ?? field.label}>
          {field.options.map(it => (
            <label>
              <input type="checkbox" checked={chosen.includes(it.value)} onChange={() => turn(it.value)} />
              {it.label}
            </label>
          ))}
        </div>
      );
    }
    default:
      return <input {...text} />;
  }
}

/** What is no number is sent as it was typed, so that the engine refuses it and nothing else counts in its place. */
function NumberControl({ field, value, set, shared }: ControlProps & { shared: object }) {
  const [typed, setTyped] = useState<string | null>(null);
  const onInput = (text: string) => {
    const plain = text.normalize('NFKC').trim();
    const digits = plain.replace(/,/g, '');
    const isNumber = /^-?(\d+|\d{1,3}(,\d{3})+)(\.\d*)?$/.test(plain) && digits.replace(/\D/g, '').length <= 15;
    setTyped(text);
    set(plain ? (isNumber ? Number(digits) : plain) : null);
  };
  const shown =
    typed ?? (typeof value === 'number' ? textOf({ ...field, currency: null }, value) : String(value ?? ''));
  return (
    <input
      {...shared}
      inputMode="decimal"
      placeholder={field.currency ?? ''}
      value={shown}
      onInput={it => onInput(it.currentTarget.value)}
      onBlur={() => setTyped(null)}
    />
  );
}

interface TableProps {
  field: Field;
  rows: (Variables | null)[];
  calculated: Variables[];
  set?(rows: (Variables | null)[]): void;
  problems: Record<string, string>;
  instance?: string;
}

function Table({ field, rows, calculated, set, problems, instance }: TableProps) {
  const [mayAdd, mayRemove] = [field.places?.mayAdd, field.places?.mayRemove].map(it => set && (it ?? true));
  const all = mayAdd && !rows.length ? [{}] : rows;
  const shown = all.flatMap((row, place) => (row ? [{ row, place }] : []));
  // To a reader, a column that no row has is hidden or not filled in yet.
  const columns = field.columns.filter(
    it => set || !shown.length || [...rows, ...calculated].some(row => row && it.name in row),
  );
  const remove = (place: number) => set!(field.places ? all.with(place, null) : all.toSpliced(place, 1));
  const cell = ({ row, place }: (typeof shown)[0], at: number, column: Field) => {
    const problem = problems[`${field.name}.${at}.${column.name}`];
    const change = (value: unknown) => set!(all.with(place, { ...row, [column.name]: value }));
    return (
      <td class={isNumeric(column) ? 'r' : ''} data-label={column.label}>
        {set && !column.calculate && !column.isLocked ? (
          <Control
            label={`${column.label} ${at + 1}`}
            field={column}
            value={row?.[column.name]}
            set={change}
            problem={problem}
            instance={instance}
          />
        ) : (
          <Shown field={column} value={(column.calculate ? calculated[at] : row)?.[column.name]} instance={instance} />
        )}
        {problem && <p class="hint ci">{problem}</p>}
      </td>
    );
  };
  return (
    <>
      <table class="items" aria-label={field.label}>
        <thead>
          <tr>
            {columns.map(it => (
              <th class={isNumeric(it) ? 'r' : ''}>{it.label}</th>
            ))}
            {mayRemove && <td class="end" />}
          </tr>
        </thead>
        <tbody>
          {shown.map((row, at) => (
            <tr>
              {columns.map(column => cell(row, at, column))}
              {mayRemove && (
                <td class="end">
                  <IconButton
                    icon="x"
                    label={t(`Remove row ${at + 1}`, `删除第${at + 1}行`)}
                    onClick={() => remove(row.place)}
                  />
                </td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
      {mayAdd && (
        <button type="button" class="btn bare sm" onClick={() => set!([...all, {}])}>
          <Icon name="plus" />
          {t('Add a row', '添加一行')}
        </button>
      )}
    </>
  );
}

/** Leads to the first field that is wrong, once it is drawn. */
export const showFirstProblem = () =>
  setTimeout(() => {
    document.querySelector('.form .hint.ci')?.scrollIntoView({ block: 'center' });
    document.querySelector<HTMLElement>('.form [aria-invalid=true]')?.focus();
  });
