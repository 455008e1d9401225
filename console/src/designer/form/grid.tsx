// The table of the form: a row for each field, a column for each step, and a right in each cell.

import { Fragment } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { nameOf } from '../../api/known';
import { Icon } from '../../kit/icons';
import { useBeforeFrame } from '../../kit/pieces';
import { parameter, setParameters } from '../../route';
import { count, t } from '../../words';
import { titleOf } from '../board';
import { chosen, edit, mayEdit } from '../draft';
import type { Card } from '../file/cards';
import { Add, kindsFor } from './add';
import { keepsValues, moveField, rightsFor, setAttributes, setKind, setRights, shownRight, type Cell } from './changes';
import { isUpToForm, type Field, type Right } from './fields';
import { KINDS } from './guess';
import { peopleAt } from './pane';
import { isFree } from './readers';
import { remove, Rules } from './rules';
import { useWindow } from './window';

const RIGHTS: Record<Right, string> = {
  read: t('Read', '只读'),
  write: t('Fill in', '可填'),
  required: t('Required', '必填'),
  hidden: t('Hidden', '不可见'),
};
const KEYS: Record<string, Right> = { r: 'read', w: 'write', m: 'required', h: 'hidden' };
const MOVES: Record<string, [number, number]> = {
  ArrowUp: [-1, 0],
  ArrowDown: [1, 0],
  ArrowLeft: [0, -1],
  ArrowRight: [0, 1],
  PageUp: [-10, 0],
  PageDown: [10, 0],
  Enter: [1, 0],
};
/** The column of the labels. The steps count from 0. */
const LABELS = -1;

interface Row {
  field: Field;
  table?: Field;
}
interface Spot {
  row: number;
  column: number;
}
interface Props {
  fields: Field[];
  steps: Card[];
  /** The chosen one. */
  step: Card;
}

const span = (from: number, to: number) =>
  Array.from({ length: Math.abs(to - from) + 1 }, (_, at) => Math.min(from, to) + at);
const isBetween = (at: number, one: number, other: number) => at >= Math.min(one, other) && at <= Math.max(one, other);
const turned = (cell: Cell) =>
  rightsFor(cell)[(rightsFor(cell).indexOf(shownRight(cell)) + 1) % rightsFor(cell).length];

/** Where the person is in the table, and what they do from there. */
function useCursor({ fields, steps, step }: Props) {
  const open = parameter('field');
  const rows = fields.flatMap((field): Row[] => [
    { field },
    ...(open.split('.')[0] === field.name ? field.columns.map(it => ({ field: it, table: field })) : []),
  ]);
  const view = useWindow(
    rows.map(it => it.field.path),
    steps.length,
  );
  const [place, setPlace] = useState({ path: open, isAtLabel: true });
  /** The other corner of the cells that are being marked. */
  const [anchor, setAnchor] = useState<Spot>();
  const wantsFocus = useRef(false);
  const rowOf = (path: string) => rows.findIndex(it => it.field.path === path);
  const at = { row: Math.max(0, rowOf(place.path)), column: place.isAtLabel ? LABELS : steps.indexOf(step) };
  const cellAt = ({ row, column }: Spot): Cell => ({ ...rows[row], step: steps[column], isFirst: column === 0 });
  const put = ({ row, column }: Spot) => {
    setPlace({ path: rows[row].field.path, isAtLabel: column === LABELS });
    if (column !== LABELS) chosen.value = steps[column].id;
  };
  const goTo = (to: Spot) => (put(to), view.reveal(to.row, to.column), (wantsFocus.current = true));
  const fill = (right?: Right, from = anchor ?? at) => {
    const cells = span(from.row, at.row).flatMap(row =>
      span(from.column, at.column).map(column => cellAt({ row, column })),
    );
    if (right && mayEdit.value) edit(it => setRights(it, cells, right));
  };
  // A row loses the focus when it is moved to make room for others.
  const hadFocus = document.activeElement?.hasAttribute('data-cursor');
  useLayoutEffect(() => {
    if (wantsFocus.current || (hadFocus && document.activeElement === document.body))
      view.frame.current!.querySelector<HTMLElement>('[data-cursor]')?.focus({ preventScroll: true });
    wantsFocus.current = false;
  });
  useLayoutEffect(() => view.reveal(rowOf(open), steps.indexOf(step)), [open]);
  return { rows, view, open, at, anchor, setAnchor, cellAt, put, goTo, fill, steps };
}
type Cursor = ReturnType<typeof useCursor>;

function onKey(event: KeyboardEvent, { rows, steps, at, anchor, setAnchor, cellAt, goTo, fill, view }: Cursor) {
  const target = event.target as HTMLInputElement;
  if (event.isComposing || event.metaKey || event.ctrlKey || !target.hasAttribute('data-cursor')) return;
  const [isText, move, { field, table }] = [at.column === LABELS, MOVES[event.key], rows[at.row]];
  const leavesText =
    move?.[0] || (event.key === 'ArrowRight' && isText && target.selectionStart === target.value.length);
  if (isText && !leavesText) return;
  if (event.altKey) {
    if (!['ArrowUp', 'ArrowDown'].includes(event.key)) return;
    const peers = rows.filter(it => it.table === table && !it.field.isForeign).map(it => it.field);
    const to = peers.includes(field) && peers[peers.indexOf(field) + move[0]];
    if (to && edit(it => moveField(it, field, to)))
      (goTo(at),
        view.reveal(
          rows.findIndex(it => it.field === to),
          LABELS,
        ));
  } else if (event.key === 'Enter' && at.row === rows.length - 1) {
    view.frame.current!.querySelector<HTMLElement>(':scope > .add input')?.focus();
  } else if (move) {
    const isMarking = event.shiftKey && !isText;
    const clamp = (it: number, least: number, end: number) => Math.max(least, Math.min(it, end - 1));
    setAnchor(isMarking ? (anchor ?? at) : undefined);
    goTo({
      row: clamp(at.row + move[0], 0, rows.length),
      column: clamp(at.column + move[1], isMarking ? 0 : LABELS, steps.length),
    });
  } else if (event.key === ' ') fill(turned(cellAt(at)));
  else if (event.key.toLowerCase() in KEYS) fill(KEYS[event.key.toLowerCase()]);
  else if (event.key === 'Delete' || event.key === 'Backspace') {
    if (remove(field) && rows.length > 1)
      goTo({ ...at, row: at.row ? at.row - 1 : 1 + field.columns.length * Number(rows[1].table === field) });
  } else return;
  event.preventDefault();
}

export function Grid(props: Props) {
  const { fields, steps, step } = props;
  const cursor = useCursor(props);
  const { rows, view, at, anchor } = cursor;
  const drag = useRef<{ isFilling?: boolean; field?: Field }>({}).current;
  const latest = useRef(cursor);
  latest.current = cursor;
  useEffect(() => {
    const end = () => {
      const { anchor, at, fill, cellAt, setAnchor } = latest.current;
      if (!drag.isFilling) return;
      if (anchor && (anchor.row !== at.row || anchor.column !== at.column)) fill(shownRight(cellAt(anchor)));
      (setAnchor(undefined), (drag.isFilling = false));
    };
    addEventListener('mouseup', end);
    return () => removeEventListener('mouseup', end);
  }, []);
  const [added, setAdded] = useState(0);
  useBeforeFrame(
    () => void (added && view.frame.current!.scrollTo({ top: view.frame.current!.scrollHeight })),
    [added],
  );
  const drawn = steps.slice(view.columns.first, view.columns.end);
  // The keyboard must find the table also when the cursor is out of view.
  const stop = isBetween(at.row, view.rows.first, view.rows.end - 1) ? at.row : view.rows.first;
  return (
    <div
      class="rights scroll"
      ref={view.frame}
      style={{ '--steps': steps.length, '--before': view.columns.first }}
      onScroll={view.onScroll}
    >
      <div
        role="grid"
        aria-label={t('Fields and rights', '字段与权限')}
        aria-rowcount={-1}
        aria-colcount={steps.length + 1}
        class={anchor ? 'marking' : ''}
        onKeyDown={it => onKey(it, cursor)}
      >
        <div role="row" class="across heads">
          <div role="columnheader" class="lab">
            {t('Fields', '字段')}
            <small>{t(`${fields.length}`, `${fields.length}个`)}</small>
          </div>
          <div class="cells">
            {drawn.map(it => (
              <Head key={it.id} step={it} column={steps.indexOf(it)} isChosen={it === step} />
            ))}
          </div>
        </div>
        <div role="rowgroup" style={view.rows.style}>
          {rows.slice(view.rows.first, view.rows.end).map(({ field }, index) => (
            <Line key={field.path} cursor={cursor} row={view.rows.first + index} stop={stop} step={step} drag={drag} />
          ))}
        </div>
      </div>
      {mayEdit.value && <Add onAdded={() => setAdded(added + 1)} />}
    </div>
  );
}

function Head({ step, column, isChosen }: { step: Card; column: number; isChosen: boolean }) {
  const people = peopleAt(step);
  const several = people.length ? t(count(people.length, 'person', 'people'), `${people.length}人`) : '';
  return (
    <div role="columnheader" aria-colindex={column + 2} class={isChosen ? 'sel' : ''}>
      <button title={titleOf(step)} aria-pressed={isChosen} onClick={() => (chosen.value = step.id)}>
        <span class="cut">{titleOf(step)}</span>
        <small class="cut">
          {!column ? t('Initiator', '发起人') : people.length === 1 ? nameOf(people[0]) : several}
        </small>
      </button>
    </div>
  );
}

interface LineProps {
  cursor: Cursor;
  row: number;
  /** The row at which the tab key stops. */
  stop: number;
  step: Card;
  drag: { isFilling?: boolean; field?: Field };
}

function Line(props: LineProps) {
  const { cursor, row, drag } = props;
  const { rows, view, open } = cursor;
  const { field, table } = rows[row];
  const [side, setSide] = useState('');
  const from = () =>
    drag.field?.table === field.table && !field.isForeign ? rows.findIndex(it => it.field === drag.field) : -1;
  const dropping = {
    onDragOver: (it: DragEvent) =>
      from() >= 0 && from() !== row && (it.preventDefault(), setSide(from() < row ? 'below' : 'above')),
    onDragLeave: () => setSide(''),
    onDrop: (event: DragEvent) => (event.preventDefault(), setSide(''), edit(it => moveField(it, drag.field!, field))),
  };
  return (
    <div data-row={field.path} class={`${table ? 'column' : ''} ${side}`} {...dropping}>
      <div role="row" class="across">
        <Label {...props} />
        <div class="cells">
          {span(view.columns.first, view.columns.end - 1).map(column => (
            <Fragment key={cursor.steps[column].id}>{cellOf(props, column)}</Fragment>
          ))}
        </div>
      </div>
      <Rules field={field} table={table} isOpen={open === field.path} showsColumns={rows[row + 1]?.table === field} />
      {table?.columns.at(-1) === field && mayEdit.value && (
        <div role="row">
          <div role="gridcell" class="under">
            <Add table={table} />
          </div>
        </div>
      )}
    </div>
  );
}

function Label({ cursor, row, stop, drag }: LineProps) {
  const { field, table } = cursor.rows[row];
  const isFixed = field.isForeign || !mayEdit.value;
  const isOpen = cursor.open === field.path || cursor.open.startsWith(`${field.path}.`);
  const tabIndex = row === stop ? 0 : -1;
  const [typed, setTyped] = useState<string>();
  // Options are costly to draw, so the list gets them when somebody comes to it.
  const [isNear, setNear] = useState(false);
  const kinds = isNear ? kindsFor(Boolean(table)) : [];
  if (!kinds.some(([type]) => type === field.type)) kinds.unshift([field.type, KINDS[field.type] ?? field.type]);
  const rename = () => {
    if (typed?.trim()) edit(it => setAttributes(it, field, { label: typed.trim() }));
    setTyped(undefined);
  };
  const changeKind = (control: HTMLSelectElement) => {
    const type = control.value;
    if (!((keepsValues(field, type) || isFree(field)) && edit(it => setKind(it, field, type))))
      control.value = field.type;
    else if (['choice', 'table'].includes(type)) setParameters({ field: field.path });
  };
  return (
    <div role="rowheader" class="lab">
      <span
        class="grip"
        aria-hidden="true"
        draggable={!isFixed}
        onDragStart={it => ((drag.field = field), it.dataTransfer!.setData('text/plain', field.label))}
        onDragEnd={() => (drag.field = undefined)}
      />
      <input
        aria-label={t(`Label of ${field.label}`, `${field.label}的名称`)}
        value={typed ?? field.label}
        readOnly={isFixed}
        tabIndex={tabIndex}
        data-cursor={(cursor.at.row === row && cursor.at.column === LABELS) || undefined}
        onFocus={() => cursor.put({ row, column: LABELS })}
        onInput={it => setTyped(it.currentTarget.value)}
        onKeyDown={it => it.isComposing || (it.key === 'Escape' && setTyped(undefined))}
        onBlur={rename}
      />
      <select
        aria-label={t(`Type of ${field.label}`, `${field.label}的类型`)}
        value={field.type}
        disabled={isFixed}
        tabIndex={tabIndex}
        onFocus={() => setNear(true)}
        onPointerEnter={() => setNear(true)}
        onChange={it => changeKind(it.currentTarget)}
      >
        {kinds.map(([type, words]) => (
          <option key={type} value={type}>
            {words}
          </option>
        ))}
      </select>
      <button
        class="btn bare ic sm"
        aria-label={t(`Rules of ${field.label}`, `${field.label}的规则`)}
        aria-expanded={isOpen}
        tabIndex={tabIndex}
        onClick={() => setParameters({ field: isOpen ? (field.table ?? '') : field.path })}
      >
        <Icon name={isOpen ? 'up' : 'down'} />
      </button>
    </div>
  );
}

function cellOf({ cursor, row, stop, step, drag }: LineProps, column: number) {
  const { at, anchor } = cursor;
  const [spot, cell] = [{ row, column }, cursor.cellAt({ row, column })];
  const right = shownRight(cell);
  const isMarked = anchor && isBetween(row, anchor.row, at.row) && isBetween(column, anchor.column, at.column);
  const isNotAsked = right === 'hidden' && cell.step.kind === 'start';
  const words = isUpToForm(cell.step, cell.field)
    ? t('As its form says', '依其表单')
    : isNotAsked
      ? t('Not asked', '不填写')
      : RIGHTS[right];
  const press = (event: MouseEvent) => {
    if (event.button || !mayEdit.value) return;
    (cursor.put(spot), cursor.setAnchor(spot), (drag.isFilling = true));
  };
  return (
    <div
      role="gridcell"
      aria-colindex={column + 2}
      aria-readonly={!mayEdit.value || !rightsFor(cell).length}
      class={`${cell.step === step ? 'sel' : ''} ${isMarked ? 'marked' : ''}`}
      tabIndex={row === stop && cell.step === step ? 0 : -1}
      data-cursor={(at.row === row && at.column === column) || undefined}
      data-cell={`${cell.field.path} ${cell.step.id}`}
      onFocus={() => cursor.put(spot)}
      onMouseDown={press}
      onMouseEnter={() => drag.isFilling && cursor.put(spot)}
      onClick={() => mayEdit.value && turned(cell) && edit(it => setRights(it, [cell], turned(cell)))}
    >
      <span class={`ac ${right}`}>{words}</span>
    </div>
  );
}
