// The sentences that say how a field is calculated, and between which limits it must be.

import { Icon } from '../../kit/icons';
import { IconButton, Menu, type Choice } from '../../kit/parts';
import { joined, number, t } from '../../words';
import { titleOf } from '../board';
import { edit, process } from '../draft';
import { Entry, List, Pick, say, Typed, Word, type Option } from '../sentence';
import { setAttributes, setWithResult } from './changes';
import { fieldsOf, isNumeric, isPlain, type Field } from './fields';
import {
  boundsOf,
  calculationOf,
  canBeBound,
  checkOf,
  digitsOf,
  formulaOf,
  inputsOf,
  isNumber,
  messageOf,
} from './formulas';
import { signsOf, sourceOf, TODAY, type Bound, type Calculation, type Sign } from './formulas';

/** So many names of fields are told beside a formula. */
const NAMES_TOLD_MAX = 8;

interface Props {
  field: Field;
  /** The other fields that its rules can read. */
  peers: Field[];
  isOpen?: boolean;
}

const WORDS: Record<Calculation['kind'], [name: string, english: string, chinese: string]> = {
  product: [t('A product', '乘积'), 'Calculated as {0} × {1}', '自动计算：{0} × {1}'],
  sum: [t('The total of a column', '一列的合计'), 'Calculated as the total of {0}', '自动计算：{0}的合计'],
  plus: [t('One field plus another', '两项相加'), 'Calculated as {0} + {1}', '自动计算：{0} + {1}'],
  minus: [t('One field minus another', '两项相减'), 'Calculated as {0} − {1}', '自动计算：{0} − {1}'],
  days: [
    t('The days between two dates', '两个日期间的天数'),
    'Calculated as the days from {1} to {0}, inclusive',
    '自动计算：{1}至{0}的天数，含首尾',
  ],
};

const calculate = (field: Field, formula: string) =>
  edit(it => setAttributes(it, field, formula ? { calculate: formula, default: false } : { calculate: false }));
const marked = (formula: string) => formula && `= ${sourceOf(formula)}`;

function Formula({
  field,
  peers,
  value,
  onChange,
  ...told
}: Props & { value?: string; none?: string; words?: string; onChange(it: string): void }) {
  const names = joined([field, ...peers].slice(0, NAMES_TOLD_MAX).map(it => `${it.name} (${it.label})`));
  const hint = t(`A formula in FEEL. It can read ${names}.`, `FEEL公式，可以使用：${names}。`);
  return (
    <Typed
      label={t('Formula', '公式')}
      value={sourceOf(value)}
      none={told.none}
      words={told.words}
      hint={hint}
      onChange={it => onChange(marked(it))}
    />
  );
}

const Adding = ({ words }: { words: string }) => (
  <>
    <Icon name="plus" />
    {words}
  </>
);

/** Offers the calculations for which the form has the fields. */
export function AddCalculation(props: Props) {
  const { field, peers } = props;
  if (field.attributes.calculate || !isPlain(field)) return null;
  const choices = (Object.keys(WORDS) as Calculation['kind'][]).flatMap((kind): Choice[] => {
    const names = inputsOf(kind, peers).map(it => it.name);
    const first = kind === 'sum' ? names.slice(-1) : kind === 'days' ? names.slice(0, 2).reverse() : names.slice(0, 2);
    const fits = isNumeric(field) && first.length === (kind === 'sum' ? 1 : 2);
    return fits ? [[WORDS[kind][0], () => calculate(field, formulaOf({ kind, names: first }))]] : [];
  });
  const label = t('Calculation', '自动计算');
  if (!choices.length)
    return (
      <Formula {...props} none={t('calculate by a formula', '用公式计算')} onChange={it => calculate(field, it)} />
    );
  return (
    <Menu class="btn bare sm" choices={choices}>
      <Adding words={label} />
    </Menu>
  );
}

export function Calculated(props: Props) {
  const { field, peers, isOpen } = props;
  const found = calculationOf(field, peers);
  const formula = { ...props, onChange: (it: string) => calculate(field, it) };
  const input = ({ kind, names }: Calculation, at: number) => (
    <Pick
      label={t('Field', '字段')}
      value={names[at]}
      options={() => inputsOf(kind, peers).map(it => [it.name, it.label])}
      onChange={it => calculate(field, formulaOf({ kind, names: names.with(at, it) }))}
    />
  );
  return (
    <p>
      {found
        ? say(WORDS[found.kind][1], WORDS[found.kind][2], ...found.names.map((_, at) => input(found, at)))
        : say('Calculated as {0}', '自动计算：{0}', <Formula {...formula} value={field.attributes.calculate} />)}
      {isOpen && found && <AsFormula {...formula} value={field.attributes.calculate} />}
      {isOpen && (
        <IconButton
          icon="x"
          class="sm"
          label={t('Do not calculate it', '不再自动计算')}
          onClick={() => calculate(field, '')}
        />
      )}
    </p>
  );
}

const AsFormula = (props: Parameters<typeof Formula>[0]) => (
  <span class="aside">
    <Formula {...props} words={t('as a formula', '写成公式')} />
  </span>
);

/** The steps that keep a result, by the name of its variable. */
function resultsOf() {
  const steps = [...process.value.cards.values()].filter(it => it.kind === 'table' || it.kind === 'auto');
  return new Map(
    steps.flatMap(card => {
      const said = [card.own, ...card.rules.map(it => it.attributes)].flatMap(it => Object.entries(it));
      const name = said.find(([key]) => /resultVariable(Name)?$/.test(key))?.[1];
      return name ? [[name, titleOf(card)] as const] : [];
    }),
  );
}

function limitWords(to: string, peers: Field[]) {
  const step = resultsOf().get(to);
  if (step) return t(`what ${step} gives`, `${step}的结果`);
  return to === TODAY
    ? t('today', '今天')
    : isNumber(to)
      ? number(+to)
      : (peers.find(it => it.name === to)?.label ?? to);
}

/** Writes the bounds. The message follows them, unless somebody has written one. */
function bind({ field, peers }: Props, bounds: Bound[]) {
  const usual = (of: Bound[]) => messageOf(field, of, it => limitWords(it, peers));
  const { message = '' } = field.attributes;
  const isOwn = bounds.length > 0 && message && message !== usual(boundsOf(field, peers) ?? []);
  const attributes = { check: checkOf(field, bounds), message: isOwn ? message : usual(bounds) };
  const name = bounds.find(({ to }) => resultsOf().has(to) && !fieldsOf(process.value).some(it => it.name === to))?.to;
  const result = name && { name, label: resultsOf().get(name)!, type: field.type === 'date' ? 'date' : 'number' };
  edit(it => (result ? setWithResult(it, field, attributes, result) : setAttributes(it, field, attributes)));
}

const setCheck = (field: Field, check: string) =>
  edit(it => setAttributes(it, field, check ? { check } : { check, message: false }));

export function AddCheck(props: Props) {
  const { field, peers } = props;
  const bounds = boundsOf(field, peers);
  if (field.type === 'note') return null;
  if (!canBeBound(field) && !field.attributes.check)
    return <Formula {...props} none={t('check by a formula', '用公式校验')} onChange={it => setCheck(field, it)} />;
  if (!bounds || bounds.length > 1) return null;
  const sign = bounds[0]?.sign.startsWith('>') ? '<=' : '>=';
  const to = field.type === 'date' ? TODAY : sign === '>=' ? '0' : '100';
  return (
    <button class="btn bare sm" onClick={() => bind(props, [...bounds, { sign, to }])}>
      <Adding words={t('Limit', '取值范围')} />
    </button>
  );
}

function Limit({ field, peers, to, onChange }: Props & { to: string; onChange(to: string): void }) {
  const label = t('Limit', '界限');
  const isDate = field.type === 'date';
  const options = (): Option[] => {
    const fitting = peers.filter(it => (isDate ? it.type === 'date' : isNumeric(it))).map(it => it.name);
    const results = [...resultsOf().keys()].filter(name => !fieldsOf(process.value).some(it => it.name === name));
    return [...(isDate ? [TODAY] : []), ...fitting, ...results].map(it => [it, limitWords(it, peers)]);
  };
  return (
    <Word label={label} words={limitWords(to, peers)}>
      {close => (
        <>
          {!isDate && (
            <Entry
              label={label}
              value={isNumber(to) ? to : ''}
              check={it => !isNumber(digitsOf(it)) && t('Enter a number.', '请输入数字。')}
              onChange={it => (close(), onChange(digitsOf(it)))}
            />
          )}
          {options().length > 0 && (
            <List
              label={t('Compare with', '比较对象')}
              options={options}
              chosen={isNumber(to) ? [] : [to]}
              onPick={it => (close(), onChange(it))}
            />
          )}
        </>
      )}
    </Word>
  );
}

export function Checked(props: Props) {
  const { field, peers, isOpen } = props;
  const { check, message = '' } = field.attributes;
  const bounds = boundsOf(field, peers);
  const formula = { ...props, value: check, onChange: (it: string) => setCheck(field, it) };
  const remove = (act: () => void) =>
    isOpen && <IconButton icon="x" class="sm" label={t('Remove this limit', '删除这个限制')} onClick={act} />;
  const bound = (one: Bound, at: number, all: Bound[]) => [
    at ? t(' and ', '且') : t('Must be ', '必须'),
    <Pick
      label={t('Comparison', '比较方式')}
      value={one.sign}
      options={Object.entries(signsOf(field))}
      onChange={it => bind(props, all.with(at, { ...one, sign: it as Sign }))}
    />,
    t(' ', ''),
    <Limit {...props} to={one.to} onChange={to => bind(props, all.with(at, { ...one, to }))} />,
    resultsOf().has(one.to) && (
      <span class="f">{t(' when it is changed after that step', '（在那一步之后修改时校验）')}</span>
    ),
    remove(() => bind(props, all.toSpliced(at, 1))),
  ];
  const said = (
    <Typed
      label={t('Message', '提示')}
      value={message}
      none={t('the formula', '公式本身')}
      onChange={words => edit(it => setAttributes(it, field, { message: words }))}
    />
  );
  return (
    <>
      <p>
        {bounds
          ? bounds.map(bound)
          : [say('Must satisfy: {0}', '必须满足：{0}', <Formula {...formula} />), remove(() => setCheck(field, ''))]}
        {isOpen && bounds && <AsFormula {...formula} />}
      </p>
      {isOpen && <p>{say('Error message: {0}', '否则提示：{0}', said)}</p>}
    </>
  );
}
