// The real form as the people of one step have it. The engine calculates, and says which fields appear.

import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { ask, type Variables } from '../../api/client';
import { nameOf, person } from '../../api/known';
import { useLoad } from '../../api/live';
import { session } from '../../api/session';
import { fieldsAt, problemsOf, typedOf, type Field as RealField } from '../../form/fields';
import { Form } from '../../form/form';
import { WorkForm } from '../../form/work';
import { Face } from '../../kit/parts';
import { t } from '../../words';
import { titleOf } from '../board';
import { checked, key, resources } from '../draft';
import type { Card } from '../file/cards';
import { shownRight } from './changes';
import { specialExample } from './examples';
import { isNumeric, isOn, split, withColumns, type Field } from './fields';

/** A form with more fields is drawn in pieces, as far as the person scrolls. */
const [AT_ONCE_FIELDS_MAX, PIECE_FIELDS] = [16, 4];
const TRIAL_AFTER_MS = 250;
const TYPES: Record<string, string> = {
  longtext: 'long_text',
  yesno: 'yes_no',
  percent: 'number',
  datetime: 'date_time',
};
/** The kinds that are a format of a type. */
const FORMATS: Record<string, string> = { phone: 'text', address: 'text', account: 'text', pictures: 'files' };

/** A field as the engine would give it. The engine's own list comes later, and not at all while the file has an error. */
function real(field: Field): RealField {
  const { section, help, currency, calculate, show, unit, everyDay, capitals } = field.attributes;
  const flags = { multiple: isOn(field, 'multiple'), required: isOn(field, 'required'), later: isOn(field, 'later') };
  const { name, label, options, type } = field;
  const columns = field.columns.map(real);
  return {
    name,
    label,
    options,
    type: TYPES[type] ?? FORMATS[type] ?? type,
    format: type in FORMATS ? type : capitals === 'true' ? 'capitals' : null,
    unit,
    every_day: everyDay === 'true',
    columns,
    section,
    help,
    currency,
    calculate,
    show,
    ...flags,
  } as RealField;
}

function defaultOf(field: Field) {
  const text = field.attributes.default;
  if (text === undefined || isOn(field, 'multiple')) return text && split(text);
  try {
    return isNumeric(field) || ['yesno', 'table', 'files'].includes(field.type) ? JSON.parse(text) : text;
  } catch {
    return undefined;
  }
}

/** A value that shows how a field looks when it is filled in. */
function exampleOf(field: Field): unknown {
  const { user } = session.value;
  if (field.type === 'table') return defaultOf(field) ?? [examplesOf(field.columns.filter(it => !isOn(it, 'later')))];
  const examples: Variables = {
    number: 3,
    percent: 10,
    money: 1200,
    date: field.type === 'date' && new Date().toLocaleDateString('sv'),
    yesno: false,
    choice: field.options[0]?.value,
    people: user,
    department: person(user)?.department ?? null,
    files: [{ name: t('example.pdf', '示例.pdf'), reference: 'example' }],
  };
  const special = specialExample(real(field));
  const usual = field.type in examples ? examples[field.type] : t('Example', '示例内容');
  const one = special === undefined ? usual : special;
  return defaultOf(field) ?? (isOn(field, 'multiple') && one ? [one] : one);
}

const examplesOf = (fields: Field[], valueOf = exampleOf): Variables =>
  Object.fromEntries(fields.filter(it => !it.attributes.calculate).map(it => [it.name, valueOf(it) ?? null]));

/** The people of a step, as far as the engine knows them today. */
export const peopleAt = (step: Card) => checked.value?.people.find(it => it.node === step.id)?.deciders?.users ?? [];

interface Props {
  fields: Field[];
  step: Card;
  isFirst: boolean;
}

export function Pane(props: Props) {
  const [isPhone, setPhone] = useState(false);
  // The table answers first, and the form follows in a task of its own.
  const [shown, setShown] = useState<Props>();
  useEffect(() => {
    const timer = setTimeout(() => setShown(props));
    return () => clearTimeout(timer);
  }, [props.fields, props.step]);
  const form = useMemo(() => shown && <Seen {...shown} />, [shown]);
  const people = props.isFirst ? [] : peopleAt(props.step);
  const one = people.length === 1 ? people[0] : undefined;
  const title = props.isFirst
    ? t('What the initiator sees', '发起人看到的表单')
    : one
      ? t(`What ${nameOf(one)} sees`, `${nameOf(one)}看到的表单`)
      : t('What this step sees', '这一步看到的表单');
  return (
    <aside class="pane seen" aria-label={title}>
      <header>
        <Face id={one} icon={props.isFirst ? 'user' : 'people'} />
        <div class="grow">
          <h2 class="cut">{title}</h2>
          <p class="f cut">
            {props.isFirst ? t('Try it out; nothing is saved', '可以试填，不会保存') : titleOf(props.step)}
          </p>
        </div>
        <div class="seg wide">
          <button aria-pressed={!isPhone} onClick={() => setPhone(false)}>
            {t('Desktop', '电脑')}
          </button>
          <button aria-pressed={isPhone} onClick={() => setPhone(true)}>
            {t('Phone', '手机')}
          </button>
        </div>
      </header>
      <div class="scroll" tabIndex={0} role="region" aria-label={t('Form', '表单')}>
        <div class={isPhone ? 'phone' : ''}>{form}</div>
      </div>
    </aside>
  );
}

function Seen({ fields, step, isFirst }: Props) {
  const [typedIn, setTyped] = useState<Variables>({});
  const [drawn, setDrawn] = useState({ step: step.id, count: PIECE_FIELDS });
  const count = fields.length <= AT_ONCE_FIELDS_MAX ? Infinity : drawn.step === step.id ? drawn.count : PIECE_FIELDS;
  const byPath = new Map(withColumns(fields).map(it => [it.path, it]));
  const rightOf = (path: string) => {
    const field = byPath.get(path)!;
    const right = shownRight({ step, field, table: byPath.get(field.table ?? ''), isFirst });
    // The start page has nothing to read but results.
    return isFirst && right === 'read'
      ? field.attributes.calculate || field.type === 'note'
        ? 'write'
        : 'hidden'
      : right;
  };
  const isToFill = (it: Field) => isOn(it, 'later') && ['write', 'required'].includes(rightOf(it.path));
  const held = isFirst ? examplesOf(fields, defaultOf) : examplesOf(fields.filter(it => !isToFill(it)));
  const all = fields.map(real);
  const seen = fieldsAt(all, rightOf);
  // What was typed into a field of another kind is forgotten.
  const slotOf = (name: string) => `${name} ${byPath.get(name)!.type}`;
  const typed = seen
    .filter(it => !it.isLocked && slotOf(it.name) in typedIn)
    .map(it => [it.name, typedIn[slotOf(it.name)]]);
  const values = { ...held, ...Object.fromEntries(typed) };
  const request = {
    definition_key: key.value,
    resources: resources.peek(),
    initiator: session.value.user,
    variables: typedOf(all, values),
  };
  const hasRules = [...byPath.values()].some(
    ({ type, attributes: it }) => it.calculate || it.show || it.check || type === 'range',
  );
  const inputs = [
    request.variables,
    hasRules && fields.map(it => [it.attributes, it.columns.map(it => it.attributes)]),
  ];
  const trial = useLoad(() => (hasRules ? ask('/v1/trials', request) : null), inputs, { delayMs: TRIAL_AFTER_MS }).data;
  const props = {
    fields: seen.slice(0, count),
    values,
    calculated: trial?.variables,
    absent: trial?.absent,
    problems: problemsOf({
      problems: trial?.problems.filter(
        it => it.rule !== 'required' && typed.some(([name]) => name === it.field.split('.')[0]),
      ),
    }),
    onChange: (name: string, value: unknown) => setTyped({ ...typedIn, [slotOf(name)]: value }),
  };
  if (!seen.length) return <p class="q">{t('This form is empty.', '表单里还没有内容。')}</p>;
  return (
    <>
      {isFirst ? <Form {...props} /> : <WorkForm {...props} held={held} />}
      {count < seen.length && (
        <End key={`${step.id} ${count}`} onNear={() => setDrawn({ step: step.id, count: count + PIECE_FIELDS })} />
      )}
    </>
  );
}

/** The end of what is drawn. It tells when it is less than half a pane out of view. */
function End({ onNear }: { onNear(): void }) {
  const mark = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const near = { root: mark.current!.closest('.scroll'), rootMargin: '50%' };
    const observer = new IntersectionObserver(all => all.some(it => it.isIntersecting) && onNear(), near);
    observer.observe(mark.current!);
    return () => observer.disconnect();
  }, []);
  return <div ref={mark} />;
}
