// The numbered list of changes, and the cards with the same numbers.

import { computed } from '@preact/signals';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { usePieces } from '../../kit/pieces';
import { count, joined, number, t } from '../../words';
import { Board, titleOf, type Look } from '../board';
import type { Process } from '../file/cards';
import { withOldCards } from '../file/compare';
import { fieldsOf } from '../form/fields';
import { aboutNew, LineOfChange, otherChanges, processChanges, type Entry, type Line } from './changes';
import { processIn, type Files } from './files';

/** So many entries are drawn at first, and so many more with each click. */
const SHOWN_ENTRIES_MAX = 60;
const PIECE_ENTRIES = 4;
/** What is new shows so many lines before it is unfolded. */
const NEW_LINES_MAX = 2;

export interface Comparison {
  /** The process as it is drawn: with its removed cards. */
  drawn: Process;
  entries: Entry[];
  /** False if the entries only say what the process has. */
  hasChanges: boolean;
}

/** Without an earlier version, or if nothing differs, the entries say what the process has. */
export function useComparison(before: Files | null | undefined, after: Files | undefined) {
  // The words hold names of people, which may arrive later.
  const compared = () => computed(() => (before !== undefined && after ? comparisonOf(before, after) : undefined));
  return useMemo(compared, [before, after]).value;
}

function comparisonOf(before: Files | null, after: Files): Comparison {
  const now = processIn(after);
  const old = before && processIn(before);
  const entries = old ? [...processChanges(old, now, after.others), ...otherChanges(before.others, after.others)] : [];
  if (entries.length) return { drawn: withOldCards(old!, now), entries, hasChanges: true };
  return { drawn: now, entries: [...contentsOf(now, after), ...otherChanges([], after.others)], hasChanges: false };
}

function contentsOf(process: Process, { others }: Files): Entry[] {
  const labels = fieldsOf(process).map(it => it.label);
  const head = { area: 'flow', state: 'new' } as const;
  const form = { ...head, at: process.steps[0]?.id, title: t('The form', '表单'), lines: [{ after: joined(labels) }] };
  const cards = [...process.cards.values()].filter(it => !['start', 'end', 'both', 'again'].includes(it.kind));
  const steps = cards.map(card => {
    // The words are made when they are drawn, a few cards at a time.
    const lines = computed(() => aboutNew(process, { card }, others));
    return {
      ...head,
      at: card.id,
      title: titleOf(card),
      get lines() {
        return lines.value;
      },
    };
  });
  return labels.length ? [form, ...steps] : steps;
}

/** "5 changes of the flow, 1 of the form". */
export function summaryOf({ drawn, entries, hasChanges }: Comparison) {
  if (!hasChanges) {
    const steps = [...drawn.cards.values()].filter(
      it => !it.branches.length && !['start', 'end', 'again', 'back'].includes(it.kind),
    );
    const fields = fieldsOf(drawn).length;
    return t(`${count(steps.length, 'step')}, ${count(fields, 'field')}`, `${steps.length}个环节，${fields}个字段`);
  }
  const areas = { flow: t('the flow', '流程'), form: t('the form', '表单'), file: t('files', '文件') };
  return Object.entries(areas)
    .map(([area, words]) => ({ words, some: entries.filter(it => it.area === area).length }))
    .filter(it => it.some)
    .map(({ words, some }, at) => t(`${at ? some : count(some, 'change')} of ${words}`, `${some}处${words}改动`))
    .join(t(', ', '，'));
}

interface Choice {
  chosen?: string;
  onChoose?(id: string): void;
}

/** Without `onChoose` the entries have no numbers, because no cards stand beside them. */
export function Entries({ entries, label, chosen, onChoose }: { entries: Entry[]; label: string } & Choice) {
  const [most, setMost] = useState(SHOWN_ENTRIES_MAX);
  const drawn = usePieces(Math.min(entries.length, most), PIECE_ENTRIES);
  const list = useRef<HTMLOListElement>(null);
  useLayoutEffect(
    () => list.current!.querySelector('[aria-current=true]')?.scrollIntoView({ block: 'nearest' }),
    [chosen],
  );
  const rest = number(entries.length - most);
  return (
    <>
      <ol class="changes" ref={list} aria-label={label}>
        {entries.slice(0, Math.min(most, drawn)).map(({ at, state, title, lines }, index) => (
          <li data-state={state} aria-current={Boolean(at) && at === chosen} onClick={() => onChoose?.(at ?? '')}>
            <span class="number">{onChoose && index + 1}</span>
            <div class="grow">
              <span class="strong">{title}</span>
              <Lines lines={lines} most={state === 'new' ? NEW_LINES_MAX : Infinity} />
            </div>
          </li>
        ))}
      </ol>
      {entries.length > most && (
        <button class="btn" onClick={() => setMost(most + SHOWN_ENTRIES_MAX)}>
          {t(`Show more (${rest})`, `显示更多（${rest}）`)}
        </button>
      )}
    </>
  );
}

function Lines({ lines, most }: { lines: Line[]; most: number }) {
  const [isOpen, setOpen] = useState(false);
  const rest = isOpen || lines.length <= most + 1 ? 0 : lines.length - most;
  return (
    <>
      {lines.slice(0, lines.length - rest).map(it => (
        <LineOfChange line={it} />
      ))}
      {lines.length > most + 1 && (
        <button class="az" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? t('Less', '收起') : t(`${rest} more settings`, `另有${rest}项设置`)}
        </button>
      )}
    </>
  );
}

/** `earlier` names the version that has the removed cards. */
export function Numbered({ of, earlier, ...choice }: { of: Comparison; earlier: string } & Choice) {
  const look = ({ id }: { id: string }): Look | undefined => {
    const numbers = of.entries.flatMap((it, at) => (it.at === id ? [at + 1] : []));
    if (!numbers.length) return undefined;
    const { area, state } = of.entries[numbers[0] - 1];
    return {
      number: numbers.length > 1 ? `${numbers[0]}${numbers.length > 2 ? ' … ' : ', '}${numbers.at(-1)}` : numbers[0],
      state: !of.hasChanges ? undefined : area === 'form' ? 'changed' : state,
      words: area === 'flow' && state === 'removed' ? t(`In ${earlier}`, `${earlier}中有`) : undefined,
    };
  };
  // The comparison has used up this task.
  return usePieces(1) ? <Board process={of.drawn} look={look} branchLook={look} {...choice} /> : null;
}
