// A form: plain text for what may be read, and a control for what may be filled in.

import { Fragment } from 'preact';
import { useId, useState } from 'preact/hooks';
import type { Variables } from '../api/client';
import { Icon } from '../kit/icons';
import { IconButton } from '../kit/parts';
import { Picker } from '../kit/picker';
import { t } from '../words';
import { inCapitals } from './capitals';
import {
  isEmpty,
  optionOf,
  rowsOf,
  textOf,
  valueOf,
  withValue,
  type Attachment,
  type Field,
  type Period,
} from './fields';
import { Files } from './files';
import { FormOwner, Links, Lookup, type Owner } from './lookup';
import { RangeControl } from './range';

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
  /** The definition, in the form of a start. */
  starts?: Owner;
}

/** A browser gives no value for half a date. This one is refused, so that it does not count as empty. */
const HALF_A_DATE = '?';

const isNumeric = (field: Field) => field.type === 'number' || field.type === 'money';
const isWide = (field: Field) =>
  !field.type || ['long_text', 'table', 'files', 'range', 'request'].includes(field.type) || field.format === 'address';
/** What helps a phone to show the right keys. */
const TEXTS: Record<string, object> = {
  phone: { type: 'tel', autocomplete: 'tel' },
  address: { autocomplete: 'street-address' },
  account: { autocomplete: 'off', autocapitalize: 'characters', spellcheck: false },
};
const listOf = <T,>(value: unknown) => (isEmpty(value) ? [] : [value].flat()) as T[];

export function Form(props: FormProps) {
  const fields = props.fields.filter(it => !props.absent?.includes(it.name));
  return (
    <FormOwner.Provider value={props.instance ? { instance_key: props.instance } : props.starts}>
      <div class={`form ${props.onChange ? 'edits' : ''}`}>
        {fields.map((field, at) => (
          <Fragment key={fields.findIndex(it => it.name === field.name) === at ? field.name : at}>
            {field.section && field.section !== fields[at - 1]?.section && <h2 class="all">{field.section}</h2>}
            {field.type === 'note' ? <Words text={field.label} /> : <Row {...props} field={field} />}
          </Fragment>
        ))}
      </div>
    </FormOwner.Provider>
  );
}

/** Markdown as plain text, with its headings and its emphasis. */
function Words({ text }: { text: string }) {
  const line = (words: string) => {
    const parts = words
      .replace(/^#+\s*/, '')
      .replace(/^\s*[*-]\s+/, '• ')
      .split(/\*\*|__/);
    const shown = parts.map((it, at) => (at % 2 ? <span class="strong">{it}</span> : it));
    return words.startsWith('#') ? <h2>{shown}</h2> : <p class="value">{shown}</p>;
  };
  return (
    <div class="all">
      {text
        .split('\n')
        .filter(it => it.trim())
        .map(line)}
    </div>
  );
}

function Row({
  field,
  values,
  calculated = values,
  onChange,
  problems = {},
  absent,
  changed,
  marks,
  instance,
  fields,
}: FormProps & { field: Field }) {
  const id = useId();
  const isTyped = !field.calculate && field.type && !(field.of_node && field.isLocked);
  const set = onChange && isTyped ? (value: unknown) => onChange(field.name, value) : undefined;
  const value = valueOf(field.calculate ? calculated : values, field.name);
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
          calculated={listOf(valueOf(calculated, field.name))}
          absent={absent}
          set={set}
          problems={problems}
          instance={instance}
        />
      ) : set ? (
        <Control
          id={id}
          path={field.name}
          field={field}
          value={value}
          measured={valueOf(calculated, field.name)}
          set={set}
          problem={problem}
          instance={instance}
        />
      ) : (
        <div class={isFigure ? 'figure' : 'value'}>
          <Shown field={field} value={value} instance={instance} />
        </div>
      )}
      {!marks?.[field.name] && <Capitals field={field} value={value} />}
      {marks?.[field.name] && <p class="hint ga">{marks[field.name]}</p>}
      {(problem || (set && field.help)) && (
        <p id={`${id}-hint`} class={`hint ${problem ? 'ci' : 'f'}`}>
          {problem || field.help}
        </p>
      )}
    </div>
  );
}

function Capitals({ field, value }: { field: Field; value: unknown }) {
  const words = field.format === 'capitals' && inCapitals(field, value);
  return words ? <p class="hint q">{words}</p> : null;
}

function Shown({ field, value, instance }: { field: Field; value: unknown; instance?: string }) {
  if (field.type === 'files' && !isEmpty(value)) return <Files files={listOf<Attachment>(value)} instance={instance} />;
  if (field.type === 'request' && !isEmpty(value)) return <Links value={listOf(value)} />;
  if (field.format === 'phone' && typeof value === 'string' && value)
    return (
      <a class="az" href={`tel:${value.replace(/[^\d+]/g, '')}`}>
        {value}
      </a>
    );
  return <>{textOf(field, value) || <span class="f">–</span>}</>;
}

interface ControlProps {
  id?: string;
  /** For a control without a label of its own. */
  label?: string;
  field: Field;
  /** The name of the field, or that of the column as in `items.price`. */
  path: string;
  value: unknown;
  /** The value as the engine has last seen it. */
  measured: unknown;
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
  const named = { id, field, label: label ?? field.label, isWrong: Boolean(problem) };
  const setList = (all: unknown[]) => set(field.multiple ? all : (all[0] ?? null));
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
    case 'time':
      return <input {...text} type="time" value={text.value.slice(0, 5)} />;
    case 'date_time':
      return (
        <input
          {...shared}
          type="datetime-local"
          max="9999-12-31T23:59"
          value={localTime(text.value)}
          onInput={it => set(withOffset(it.currentTarget.value, field.of_node ? '' : ':00'))}
          onBlur={it => it.currentTarget.validity.badInput && set(HALF_A_DATE)}
        />
      );
    case 'range':
      return <RangeControl {...named} value={value as Period} measured={props.measured as Period} set={set} />;
    case 'lookup':
    case 'request':
      return <Lookup {...named} path={props.path} value={listOf(value)} onChange={setList} />;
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
      return (
        <Files
          label={label ?? field.label}
          files={listOf(value)}
          instance={props.instance}
          takesPictures={field.format === 'pictures'}
          onChange={set}
        />
      );
    case 'choice': {
      const chosen = listOf(value).map(optionOf);
      if (!field.multiple)
        return (
          <select {...text} value={chosen[0] ?? ''}>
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
      return <input {...text} {...TEXTS[field.format ?? '']} />;
  }
}

/** A moment as the clock of this browser shows it. */
function localTime(moment: string) {
  const at = new Date(moment);
  return isNaN(+at) ? '' : new Date(+at - at.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

function withOffset(local: string, seconds: string) {
  const minutes = -new Date(local).getTimezoneOffset();
  const [hours, rest] = [Math.abs(minutes) / 60, Math.abs(minutes) % 60].map(it => `${it | 0}`.padStart(2, '0'));
  return local ? `${local}${seconds}${minutes < 0 ? '-' : '+'}${hours}:${rest}` : null;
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
  absent?: string[];
  instance?: string;
}

function Table({ field, rows, calculated, set, problems, absent, instance }: TableProps) {
  const [mayAdd, mayRemove] = [field.places?.mayAdd, field.places?.mayRemove].map(
    it => set && (it ?? true) && !(field.fixed_rows && rows.length),
  );
  const fresh = field.columns
    .filter(it => it.default != null)
    .reduce((row, it) => withValue(row, it.name, it.default), {} as Variables);
  const all = mayAdd && !rows.length ? [fresh] : rows;
  const shown = all.flatMap((row, place) => (row ? [{ row, place }] : []));
  // To a reader, a column that no row has is hidden or not filled in yet.
  const columns = field.columns.filter(
    it => set || !shown.length || [...rows, ...calculated].some(row => row && valueOf(row, it.name) !== undefined),
  );
  const remove = (place: number) => set!(field.places ? all.with(place, null) : all.toSpliced(place, 1));
  const cell = ({ row, place }: (typeof shown)[0], at: number, column: Field) => {
    const name = `${field.name}.${at}.${column.name}`;
    const [problem, value] = [problems[name], valueOf(column.calculate ? calculated[at] : row, column.name)];
    const change = (value: unknown) => set!(all.with(place, withValue(row, column.name, value)));
    const isTyped = set && !column.calculate && !column.isLocked && !column.read_only;
    if (absent?.includes(name)) return <td />;
    return (
      <td
        class={isNumeric(column) ? 'r' : ['range', 'request'].includes(column.type!) ? 'all' : ''}
        data-label={column.label}
      >
        {column.type === 'table' ? (
          <Table
            field={{ ...column, name }}
            rows={rowsOf(column, value)}
            calculated={listOf(valueOf(calculated[at], column.name))}
            set={isTyped ? change : undefined}
            {...{ problems, absent, instance }}
          />
        ) : isTyped ? (
          <Control
            label={`${column.label} ${at + 1}`}
            path={`${field.name}.${column.name}`}
            field={column}
            value={value}
            measured={valueOf(calculated[at], column.name)}
            set={change}
            problem={problem}
            instance={instance}
          />
        ) : (
          <Shown field={column} value={value} instance={instance} />
        )}
        <Capitals field={column} value={value} />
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
        <button type="button" class="btn bare sm" onClick={() => set!([...all, fresh])}>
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
    // A file that was turned away has a hint too, but stops nothing.
    document.querySelector('.form .hint.ci:not(.files *)')?.scrollIntoView({ block: 'center' });
    document.querySelector<HTMLElement>('.form [aria-invalid=true]')?.focus();
  });
