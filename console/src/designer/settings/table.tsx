// The table of a step that looks a value up. A table in a file of the draft is changed here; a published one is shown.

import { useMemo, useRef, useState } from 'preact/hooks';
import { get as fetched } from '../../api/client';
import { useLoad } from '../../api/live';
import { toast } from '../../kit/dialog';
import { Icon } from '../../kit/icons';
import { Menu } from '../../kit/parts';
import { t } from '../../words';
import type { Subject } from '../condition';
import { main, mayEdit, others, replace, setOther } from '../draft';
import { decode } from '../file/bytes';
import type { Settings } from '../file/cards';
import { children, drop, get, set, type Element } from '../file/xml';
import { Pick, say, Typed, type Option } from '../sentence';
import {
  addInput,
  addRow,
  cellFeel,
  cellWords,
  changed,
  decisionsIn,
  feelIn,
  newTable,
  raiseRow,
  removeInput,
} from './dmn';
import { rootIn, setFeel, setInput, tableIn, type Column, type Input } from './dmn';
import { spelt } from './feel';
import { ruleIn, subjectsOf } from './names';
import { assign, type Sheet } from './sheet';
import { decisionOf } from './steps';

const ROWS_AT_ONCE = 30;
const POLICIES: Option[] = [
  ['FIRST', t('the first matching row', '第一条符合的行')],
  ['UNIQUE', t('the only matching row', '唯一符合的行')],
  ['COLLECT', t('all matching rows', '所有符合的行')],
];

const inputOf = ({ name, label, type }: Subject): Input => ({
  feel: name.includes('.') ? name : spelt(name),
  label,
  isDate: type === 'date',
});
const inputsOf = (sheet: Sheet) =>
  subjectsOf(sheet.process).filter(
    it => !['files', 'pictures', 'table', 'request', 'lookup'].includes(it.type) && !it.name.startsWith('decision'),
  );

export function Table({ sheet }: { sheet: Sheet }) {
  const { spot, name } = decisionOf(sheet);
  const [id, files] = [spot.get(name), others.value];
  const own = useMemo(() => {
    const roots = files.map(it => ({ ...it, root: rootIn(it.xml) }));
    return roots.find(({ root }) => root && decisionsIn(root).some(it => get(it, 'id') === id));
  }, [files, id]);
  const published = useLoad(
    () => (id && !own ? fetched('/v1/decisions/{decision_id}', { decision_id: id }) : null),
    [id, !own],
  ).data?.xml;
  const root = useMemo(() => own?.root ?? (published ? rootIn(published) : undefined), [own, published]);
  const table = root && tableIn(root, id);
  const change = (mutate: (table: Element) => void) => setOther(own!.name, changed(own!.xml, id, mutate));
  return (
    <>
      {table && (
        <fieldset disabled={!own || !mayEdit.value}>
          <Grid table={table} subjects={inputsOf(sheet)} change={change} />
        </fieldset>
      )}
      {root && !table && (
        <p class="today">
          {t('This decision is not a table, so it is not shown here.', '这个决策不是表格，这里无法显示。')}
        </p>
      )}
      {mayEdit.value && <Files sheet={sheet} own={own?.name} published={table && !own ? published : undefined} />}
      {table && !own && mayEdit.value && (
        <p class="today">
          {t('A change to this table affects every process that uses it.', '修改这张表会影响所有使用它的流程。')}
        </p>
      )}
    </>
  );
}

/** `own` is the name of the draft's file that has the decision. `published` is its file if the draft has none. */
function Files({ sheet, own, published }: { sheet: Sheet; own?: string; published?: string }) {
  const { spot, name } = decisionOf(sheet);
  const chooser = useRef<HTMLInputElement>(null);
  /** Adds a file and points the step at its decision, as one step of undo. */
  const take = (file: string, xml: string, decision: string) => {
    const point = (copy: Settings) =>
      assign(ruleIn(copy, 'zeebe:calledDecision')?.attributes ?? copy.own, { [name]: decision });
    // The file that has this decision is replaced, whatever it is called. No other file is.
    const has = (root?: Element) => root && decisionsIn(root).some(it => get(it, 'id') === decision);
    const isTaken = file !== own && others.value.some(it => it.name === file);
    const into = others.value.find(it => has(rootIn(it.xml)))?.name ?? (isTaken ? `${decision}-${file}` : file);
    replace({
      main: { ...main.value, xml: sheet.written(sheet.process, point) },
      others: [...others.value.filter(it => it.name !== into), { name: into, xml }],
    });
  };
  const make = () => {
    const key = `${sheet.process.id}-${sheet.card.id}`;
    const [first] = inputsOf(sheet);
    take(`${key}.dmn`, newTable(key, sheet.card.name || key, first && inputOf(first)), key);
  };
  const upload = async (file: File) => {
    const xml = decode(new Uint8Array(await file.arrayBuffer()));
    const [decision] = [rootIn(xml)].flatMap(it => (it ? decisionsIn(it) : []));
    if (!decision)
      return toast({ words: t('This file contains no DMN decision.', '这个文件中没有 DMN 决策。'), isBad: true });
    take(file.name.replace(/(\.\w+)?$/, '.dmn'), xml, get(decision, 'id'));
  };
  return (
    <div class="btns">
      {published && (
        <button type="button" class="btn sm" onClick={() => setOther(`${spot.get(name)}.dmn`, published)}>
          {t('Change it in this draft', '在本草稿中修改')}
        </button>
      )}
      {!own && (
        <button type="button" class="btn sm" onClick={make}>
          {t('Create a table', '新建决策表')}
        </button>
      )}
      <button type="button" class="btn sm" onClick={() => chooser.current!.click()}>
        {t('Add a DMN file…', '添加 DMN 文件…')}
      </button>
      {own && (
        <button type="button" class="btn sm" onClick={() => setOther(own, null)}>
          {t('Remove it from the draft', '从草稿中移除')}
        </button>
      )}
      <input
        ref={chooser}
        type="file"
        accept=".dmn,.xml"
        hidden
        onChange={({ currentTarget: it }) => {
          upload(it.files![0]).catch(error => toast({ words: error.message, isBad: true }));
          it.value = '';
        }}
      />
    </div>
  );
}

interface GridProps {
  table: Element;
  subjects: Subject[];
  change(mutate: (table: Element) => void): void;
}

function Heads({ table, subjects, change }: GridProps) {
  const inputs = children(table, 'input');
  const options = subjects.map((it): Option => [spelt(it.name), it.label]);
  const remove: Option[] = inputs.length > 1 ? [['-', t('Remove this column', '删除这一列')]] : [];
  const onChange = (at: number) => (feel: string) =>
    change(it =>
      feel === '-'
        ? removeInput(it, at)
        : setInput(children(it, 'input')[at], inputOf(subjects.find(it => spelt(it.name) === feel)!)),
    );
  return (
    <tr>
      {inputs.map((input, at) => (
        <th>
          <Pick
            label={t('Column', '列')}
            value={feelIn(input)}
            options={[...options, ...remove]}
            nameOf={feel => options.find(it => it[0] === feel)?.[1] ?? (get(input, 'label') || feel)}
            onChange={onChange(at)}
          />
        </th>
      ))}
      {children(table, 'output').map((output, at) => (
        <th class="out">
          <Typed
            label={t('Result', '结果')}
            value={get(output, 'label') || get(output, 'name')}
            onChange={label => change(it => set(children(it, 'output')[at], 'label', label || undefined))}
          />
        </th>
      ))}
      <td />
    </tr>
  );
}

function Cell({
  label,
  words,
  none,
  onChange,
}: {
  label: string;
  words: string;
  none: string;
  onChange(typed: string): void;
}) {
  const [typed, setTyped] = useState<string>();
  const commit = () => (typed !== undefined && typed !== words && onChange(typed), setTyped(undefined));
  return (
    <input
      aria-label={label}
      autocomplete="off"
      placeholder={none}
      value={typed ?? words}
      onInput={it => setTyped(it.currentTarget.value)}
      onBlur={commit}
      onKeyDown={it => it.key === 'Enter' && !it.isComposing && commit()}
    />
  );
}

const cellsOf = (row: Element) => [...children(row, 'inputEntry'), ...children(row, 'outputEntry')];
const rowIn = (it: Element, at: number) => children(it, 'rule')[at];

interface RowProps extends Pick<GridProps, 'change'> {
  row: Element;
  at: number;
  columns: (Column & { label: string })[];
}

function Row({ row, at, columns, change }: RowProps) {
  return (
    <tr>
      {cellsOf(row)
        .slice(0, columns.length)
        .map((cell, index) => (
          <td class={columns[index].isOutput ? 'out' : ''}>
            <Cell
              label={t(`${columns[index].label}, row ${at + 1}`, `${columns[index].label}，第 ${at + 1} 行`)}
              words={cellWords(feelIn(cell), columns[index])}
              none={columns[index].isOutput ? '' : t('anything', '任意')}
              onChange={typed => change(it => setFeel(cellsOf(rowIn(it, at))[index], cellFeel(typed, columns[index])))}
            />
          </td>
        ))}
      <td>
        <Menu
          class="btn bare ic sm"
          label={t(`More for row ${at + 1}`, `第 ${at + 1} 行的更多操作`)}
          choices={[
            [t('Add a row above', '在上方添加一行'), () => change(it => addRow(it, at))],
            at > 0 && [t('Move up', '上移'), () => change(it => raiseRow(it, at))],
            [t('Remove', '删除'), () => change(it => drop(rowIn(it, at)))],
          ]}
        >
          <Icon name="more" />
        </Menu>
      </td>
    </tr>
  );
}

function Grid(props: GridProps) {
  const { table, subjects, change } = props;
  const [most, setMost] = useState(ROWS_AT_ONCE);
  const rows = children(table, 'rule');
  const columns = [...children(table, 'input'), ...children(table, 'output')].map(head => {
    const subject = subjects.find(it => head.key === 'input' && spelt(it.name) === feelIn(head));
    const column: Column = {
      isOutput: head.key === 'output',
      type: subject?.type ?? '',
      options: subject?.options ?? [],
    };
    return { ...column, label: subject?.label ?? (get(head, 'label') || get(head, 'name') || feelIn(head)) };
  });
  const policy = Pick({
    label: t('Which rows count', '取哪些行'),
    value: [get(table, 'hitPolicy') || 'UNIQUE', get(table, 'aggregation')].join(' ').trim(),
    options: POLICIES,
    onChange: policy => change(it => (set(it, 'hitPolicy', policy), set(it, 'aggregation', undefined))),
  });
  const unused = subjects.filter(it => !columns.some(column => column.label === it.label));
  // A last row that holds for everything stays the last.
  const isCatchAll = rows.length > 0 && children(rows.at(-1), 'inputEntry').every(it => ['', '-'].includes(feelIn(it)));
  return (
    <>
      <div class="sentence">
        <div>{say('The result comes from {0}', '结果取自{0}', policy)}</div>
      </div>
      <div class="grid">
        <table>
          <Heads {...props} />
          {rows.slice(0, most).map((row, at) => (
            <Row row={row} at={at} columns={columns} change={change} />
          ))}
        </table>
      </div>
      <div class="adds">
        <button
          type="button"
          onClick={() => (
            setMost(Math.max(most, rows.length + 1)),
            change(it => addRow(it, rows.length - Number(isCatchAll)))
          )}
        >
          <Icon name="plus" />
          {t('Row', '添加一行')}
        </button>
        <Pick
          label={t('Add a column', '添加一列')}
          value=""
          none={t('Column', '添加一列')}
          options={unused.map(it => [it.name, it.label])}
          onChange={name => change(it => addInput(it, inputOf(unused.find(it => it.name === name)!)))}
        />
        {rows.length > most && (
          <a href="#" onClick={it => (it.preventDefault(), setMost(most + ROWS_AT_ONCE))}>
            {t(`Show more of the ${rows.length} rows`, `显示更多（共 ${rows.length} 行）`)}
          </a>
        )}
      </div>
      <p class="today">
        {t(
          'A cell takes > 100, 1..5, or words separated by commas.',
          '单元格可以填写 > 100、1..5，或用逗号分隔的文字。',
        )}
      </p>
    </>
  );
}
