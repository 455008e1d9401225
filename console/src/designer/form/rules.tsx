// The sentences under a field. Its rules are always there; its other settings come when it is opened.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { departmentName, nameOf } from '../../api/known';
import { Icon } from '../../kit/icons';
import { IconButton } from '../../kit/parts';
import { setParameters } from '../../route';
import { joined, t } from '../../words';
import { askedOf, Condition } from '../condition';
import { edit, mayEdit, process } from '../draft';
import { Entry, Pick, say, Several, Typed, Word, type Option } from '../sentence';
import { departments, people } from '../settings/names';
import { AddCalculation, AddCheck, Calculated, Checked } from './calculations';
import { moveField, removeField, setAttributes, setOptions } from './changes';
import { fieldsOf, isNumeric, isOn, isPlain, split, type Field } from './fields';
import { digitsOf, isNumber } from './formulas';
import { oneOf, partsOfKind } from './kinds';
import { isFree } from './readers';

const CURRENCIES = ['CNY', 'EUR', 'USD', 'GBP', 'HKD', 'JPY'];

const set = (field: Field, attributes: Parameters<typeof setAttributes>[2]) =>
  edit(it => setAttributes(it, field, attributes));

/** Removes a field, unless something reads it. */
export function remove(field: Field) {
  const isGone = !field.isForeign && mayEdit.value && isFree(field) && edit(it => removeField(it, field));
  if (isGone) setParameters({ field: field.table ?? '' });
  return isGone;
}

interface Props {
  field: Field;
  table?: Field;
  isOpen: boolean;
  /** True while its columns have rows of their own. */
  showsColumns: boolean;
}

export function Rules({ field, table, isOpen, showsColumns }: Props) {
  const [isAddingShow, setAddingShow] = useState(false);
  const { show = '', calculate, check } = field.attributes;
  const listsColumns = field.type === 'table' && !showsColumns;
  if (!(isOpen || show || calculate || check || listsColumns)) return null;
  const fields = fieldsOf(process.value).filter(it => !it.isForeign);
  const siblings = table?.columns ?? [];
  const peers = [...siblings, ...fields.filter(it => !siblings.some(({ name }) => name === it.name))].filter(
    it => it.path !== field.path && it.path !== field.table,
  );
  const shared = { field, peers, isOpen };
  return (
    <div role="row">
      <div role="gridcell" class={`under ${isOpen ? 'open' : ''}`}>
        {listsColumns && (
          <button class="word" onClick={() => setParameters({ field: field.path })}>
            {t('Columns: ', '列：') + joined(field.columns.map(it => it.label))}
          </button>
        )}
        <fieldset disabled={!mayEdit.value}>
          {(show || (isOpen && isAddingShow)) && (
            <div class="appears">
              <span>{t('Appears if', '出现条件：')}</span>
              <Condition
                value={show}
                fields={peers.flatMap(askedOf)}
                onChange={it => (set(field, { show: it }), setAddingShow(true))}
              />
            </div>
          )}
          {calculate && <Calculated {...shared} />}
          {check && <Checked {...shared} />}
          {isOpen && field.isForeign && <Foreign field={field} />}
          {isOpen && !field.isForeign && (
            <>
              <Settings field={field} />
              <Acts
                {...shared}
                among={table?.columns ?? fields}
                addShow={!table && !show && !isAddingShow && (() => setAddingShow(true))}
              />
            </>
          )}
        </fieldset>
      </div>
    </div>
  );
}

const Foreign = ({ field }: { field: Field }) => (
  <p class="q">
    {t(
      'This field comes from the form of another engine. Here you can change only who may see and edit it.',
      '这个字段来自其他引擎的表单，在这里只能修改它的权限。',
    )}
    {field.options.length > 0 && t(' Its options: ', '选项：') + joined(field.options.map(it => it.label))}
  </p>
);

function Settings({ field }: { field: Field }) {
  const { currency = '', help = '', section = '', calculate } = field.attributes;
  const [none, text] = [t('none', '无'), (name: string) => (it: string) => set(field, { [name]: it })];
  const sections = new Set(fieldsOf(process.value).flatMap(it => it.attributes.section || []));
  const parts: ComponentChildren[] = [
    ['choice', 'people', 'department', 'lookup', 'request'].includes(field.type) && (
      <Pick
        label={t('How many', '可选数量')}
        value={String(isOn(field, 'multiple'))}
        options={[
          ['false', t('One can be chosen', '单选')],
          ['true', t('Several can be chosen', '多选')],
        ]}
        onChange={it => isFree(field) && set(field, { multiple: it === 'true' && it, default: false })}
      />
    ),
    field.type === 'money' &&
      say(
        'Currency: {0}',
        '币种：{0}',
        <Pick
          label={t('Currency', '币种')}
          value={currency}
          none={none}
          options={CURRENCIES.map(it => [it, it])}
          other={it => (/^[a-z]{3}$/i.test(it) ? it.toUpperCase() : undefined)}
          onChange={text('currency')}
        />,
      ),
    ...partsOfKind(field),
    !field.table && !calculate && defaultOf(field),
    field.type !== 'note' &&
      oneOf(field, 'print', t('Printing', '打印'), [
        ['true', t('Is printed', '打印时显示')],
        ['false', t('Is not printed', '打印时不显示')],
      ]),
    say(
      'Help: {0}',
      '填写提示：{0}',
      <Typed label={t('Help', '填写提示')} value={help} none={none} onChange={text('help')} />,
    ),
    !field.table &&
      say(
        'Section: {0}',
        '分组：{0}',
        <Pick
          label={t('Section', '分组')}
          value={section}
          options={[['', none], ...[...sections].map((it): Option => [it, it])]}
          other={it => it}
          onChange={text('section')}
        />,
      ),
  ];
  return (
    <>
      {field.type === 'choice' && <Options field={field} />}
      <div class="parts">{parts.map(it => it && <span>{it}</span>)}</div>
    </>
  );
}

/** The sentence about the value with which a field begins. */
function defaultOf(field: Field) {
  const { default: value = '' } = field.attributes;
  const shared = {
    label: t('Default', '默认值'),
    none: t('none', '无'),
    onChange: (it: string) => set(field, { default: isNumeric(field) ? digitsOf(it) : it }),
  };
  const lists: Record<string, () => Option[]> = {
    choice: () => field.options.map(it => [it.value, it.label]),
    yesno: () => [
      ['true', t('yes', '是')],
      ['false', t('no', '否')],
    ],
    people,
    department: departments,
  };
  const options = lists[field.type];
  const named = { people: nameOf, department: departmentName }[field.type];
  const check = (it: string) =>
    Boolean(it) && isNumeric(field) && !isNumber(digitsOf(it)) && t('Enter a number.', '请输入数字。');
  // The default of a table is JSON. Nobody is asked to write that.
  if (!value && (!isPlain(field) || field.type === 'datetime')) return;
  const control = !options ? (
    <Typed
      {...shared}
      value={value}
      type={field.type === 'date' || field.type === 'time' ? field.type : 'text'}
      check={check}
    />
  ) : isOn(field, 'multiple') ? (
    <Several
      {...shared}
      value={split(value)}
      options={options}
      nameOf={named}
      onChange={it => shared.onChange(it.join(', '))}
    />
  ) : (
    <Pick
      {...shared}
      value={value}
      options={() => [['', shared.none], ...options()]}
      nameOf={named && (it => it && named(it))}
    />
  );
  return say('Default: {0}', '默认值：{0}', control);
}

/** An option keeps its value when its label changes, so that conditions and running instances still know it. */
function Options({ field }: { field: Field }) {
  const { options } = field;
  const save = (all: Field['options']) => edit(it => setOptions(it, field, all));
  const add = (text: string) => {
    const labels = [...new Set(split(text.replace(/[，、\t]/g, ',')))].filter(
      label => !options.some(it => it.label === label),
    );
    const valueFor = (label: string): string =>
      options.some(it => it.value === label) ? valueFor(`${label}_`) : label;
    save([...options, ...labels.map(label => ({ value: valueFor(label), label }))]);
  };
  const one = (option: Field['options'][0], at: number) => {
    const label = t(`Option ${at + 1}`, `选项${at + 1}`);
    const rest = options.toSpliced(at, 1);
    const check = (text: string) =>
      text
        ? rest.some(it => it.label === text) && t('This option already exists.', '已有相同的选项。')
        : t('Enter some text.', '请输入内容。');
    return (
      <Word key={option.value} label={label} words={option.label}>
        {close => (
          <Entry
            label={label}
            value={option.label}
            check={check}
            onChange={it => (close(), save(options.with(at, { ...option, label: it })))}
          >
            {at > 0 && (
              <IconButton
                icon="left"
                label={t('Move earlier', '前移')}
                onClick={() => (close(), save(rest.toSpliced(at - 1, 0, option)))}
              />
            )}
            <IconButton
              icon="x"
              label={t('Remove this option', '删除这个选项')}
              onClick={() => (close(), isFree(field, option) && save(rest))}
            />
          </Entry>
        )}
      </Word>
    );
  };
  return (
    <div class="parts">
      <span>{t('Options:', '选项：')}</span>
      {options.map(one)}
      {mayEdit.value && (
        <Typed
          label={t('New options', '新选项')}
          value=""
          none={t('add…', '添加…')}
          hint={t('Separate several by commas.', '多个选项用逗号分隔。')}
          onChange={add}
        />
      )}
    </div>
  );
}

interface ActsProps {
  field: Field;
  peers: Field[];
  /** The fields of the form, or the columns of its table. */
  among: Field[];
  addShow: false | (() => void);
}

function Acts({ field, peers, among, addShow }: ActsProps) {
  const name = (
    <code class="f" title={t('Other systems and formulas know it by this name.', '其他系统和公式使用这个名字。')}>
      {field.name}
    </code>
  );
  if (!mayEdit.value) return name;
  const at = among.findIndex(it => it.path === field.path);
  const move = (to?: Field) => ({ disabled: !to, class: 'sm', onClick: () => edit(it => moveField(it, field, to!)) });
  return (
    <div class="btns">
      {addShow && (
        <button class="btn bare sm" onClick={addShow}>
          <Icon name="plus" />
          {t('Appears if', '出现条件')}
        </button>
      )}
      <AddCheck field={field} peers={peers} />
      <AddCalculation field={field} peers={peers} />
      <span class="grow" />
      {name}
      <IconButton icon="up" label={t('Move up', '上移')} {...move(among[at - 1])} />
      <IconButton icon="down" label={t('Move down', '下移')} {...move(among[at + 1])} />
      <button class="btn bare sm" onClick={() => remove(field)}>
        {t('Delete', '删除')}
      </button>
    </div>
  );
}
