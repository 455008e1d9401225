// The same process as a diagram. The viewer only draws; each edit goes the way of the cards.

import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { Diagram, type States } from '../../diagram/diagram';
import { IconButton } from '../../kit/parts';
import { isSame } from '../../kit/same';
import { t } from '../../words';
import { chosen, edit, mayEdit, process } from '../draft';
import { cardOf, linesOf, nodeOf, type Process } from '../file/cards';
import { change, changeBranch, tidy, placeOf } from '../file/edit';
import { findings } from '../findings';
import { addBranch, chooseShape, moving, remove, renaming, shape } from './acts';
import { Plus } from './add';
import { idAt, isDragging } from './drag';
import { linesFrom } from './inside';
import { branchAt, placeAt, placesOf } from './walk';

/** Rules change no shape. Without them, the diagram is drawn again only if it looks otherwise. */
const drawingOf = (xml: string) => xml.replace(/\s*<((?:[\w.-]+:)?extensionElements)>.*?<\/\1>/gs, '');

function statesOf(of: Process) {
  const states: States = {};
  const mark = (id: string, state: string) => (of.cards.get(id)?.nodes ?? [id]).forEach(it => (states[it] = state));
  for (const it of findings.value.toReversed()) if (it.card) mark(it.card, it.isError ? 'incident' : 'notice');
  mark(chosen.value, 'current');
  return states;
}

/** A `+` stands on the lines at the chosen step, and on all lines while a step looks for its place. */
function pinsOf(of: Process) {
  const [id, pins] = [chosen.value, {} as Record<string, ComponentChildren>];
  const near = id ? [placeAt(of, id), placeOf(of, id)] : [];
  const shown = placesOf(of, moving.value).filter(
    it => !id || isDragging.value || moving.value || near.some(one => isSame(it, one)),
  );
  const card = of.cards.get(id);
  const inPart =
    card?.kind === 'part' && card.nodes.includes(shape.value) && !moving.value && !isDragging.value
      ? linesFrom(of, shape.value)
      : [];
  for (const place of [...inPart.map(line => ({ line })), ...shown])
    pins['after' in place ? of.cards.get(place.after)!.linesOut[0] : Object.values(place)[0]] = <Plus place={place} />;
  if (card && !moving.value && !renaming.value) pins[shape.value] = <Pad id={id} />;
  return pins;
}

export function Drawing() {
  const of = process.value;
  // A file without shapes is drawn as it would be after “Tidy up”.
  const xml = useMemo(() => drawingOf(of.xml.includes('BPMNShape') ? of.xml : tidy(of)), [of.xml]);
  const onClick = (event: MouseEvent) => {
    const id = idAt(event);
    if (id && (event.target as Element).closest('.dia-paper')) chooseShape(id);
  };
  return (
    <div
      class="flow-drawing"
      onClick={onClick}
      onDblClick={it => (renaming.value = idAt(it) === shape.value && mayEdit.value)}
    >
      <Diagram
        xml={xml}
        process={of.id}
        isEdited
        states={statesOf(of)}
        pins={mayEdit.value ? pinsOf(of) : {}}
        notes={renaming.value ? { [shape.value]: <Rename key={shape.value} id={shape.value} /> } : {}}
        reveals={shape.value}
      />
      {mayEdit.value && (
        <button
          class="btn sm flow-tidy"
          title={t('Rearranges all shapes', '重新排列全部图形')}
          onClick={() => edit(tidy)}
        >
          {t('Tidy up', '整理')}
        </button>
      )}
    </div>
  );
}

function Pad({ id }: { id: string }) {
  const card = process.value.cards.get(id)!;
  return (
    <div class="flow-pad">
      <IconButton icon="pen" class="sm" label={t('Rename', '改名')} onClick={() => (renaming.value = true)} />
      {card.branches.length > 0 && card.kind !== 'group' && (
        <IconButton icon="fork" class="sm" label={t('Add a branch', '添加分支')} onClick={() => addBranch(card)} />
      )}
      {card.kind !== 'start' && (
        <IconButton icon="bin" class="sm" label={t('Delete this step', '删除这一步')} onClick={() => remove(id)} />
      )}
    </div>
  );
}

function Rename({ id }: { id: string }) {
  const field = useRef<HTMLInputElement>(null);
  const name = useMemo(() => nodeOf(process.value, id)?.name ?? '', []);
  useLayoutEffect(() => (field.current!.focus({ preventScroll: true }), field.current!.select()), []);
  const end = (typed: string) => {
    if (!renaming.value) return;
    renaming.value = false;
    const isBranch = branchAt(process.value, id)?.branch.id === id;
    if (typed === name) return;
    edit(it => (isBranch ? changeBranch(it, id, { name: typed }) : change(it, id, copy => void (copy.name = typed))));
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.isComposing || !['Enter', 'Escape'].includes(event.key)) return;
    event.preventDefault();
    end(event.key === 'Enter' ? field.current!.value.trim() : name);
  };
  return (
    <input
      ref={field}
      class="in flow-rename"
      aria-label={t('Name of the shape', '图形的名称')}
      defaultValue={name}
      onKeyDown={onKeyDown}
      onBlur={it => end(it.currentTarget.value.trim())}
    />
  );
}

/** Of a longer element, such as a process with a large form, only the beginning is shown. */
const LINES_SHOWN_MAX = 80;

/** The lines of the file in which the chosen shape stands. */
export function Source() {
  const [of, id] = [process.value, shape.value];
  const { first, text } = useMemo(() => linesOf(of, cardOf(of, id) ? id : ''), [of, id]);
  const indent = /^\s*/.exec(text)![0];
  const lines = text.split('\n').map(it => (it.startsWith(indent) ? it.slice(indent.length) : it));
  const rest = lines.length - LINES_SHOWN_MAX;
  return (
    <section class="flow-source scroll" tabIndex={0} aria-label={t('Its lines in the file', '文件中对应的行')}>
      {lines.slice(0, LINES_SHOWN_MAX).map((line, at) => (
        <Line number={first + at} text={line} />
      ))}
      {rest > 0 && <p class="q">{t(`And ${rest} more lines.`, `另有${rest}行。`)}</p>}
    </section>
  );
}

function Line({ number, text }: { number: number; text: string }) {
  const pieces = text.split(/((?<=<\/?)[\w:.-]+|"[^"]*")/);
  return (
    <div data-line={number}>
      <code>{pieces.map((it, at) => (at % 2 ? <span class={it[0] === '"' ? 'az' : 'is-tag'}>{it}</span> : it))}</code>
    </div>
  );
}
