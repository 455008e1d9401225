// Shows a file: a process as a diagram, a decision as its table. Cards with numbers say what stands at its shapes.

import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Diagram, type States } from '../diagram/diagram';
import { all, nameOrId, parse, partsOf } from '../diagram/model';
import { useKeys } from '../kit/keys';
import { t } from '../words';
import type { Named } from './shelf';

/** A finding or a change. */
export interface Mark {
  number: number;
  /** The node or line that it is about. */
  at?: string;
  state: 'incident' | 'notice' | 'added';
  words: ComponentChildren;
}

export interface Choice {
  chosen?: Mark;
  choose(mark: Mark): void;
}

const TONES = { incident: 'ci', notice: 'ga', added: 'ma' };

/** The mark that the person looks at. J and K go through them. */
export function useChoice(marks: Mark[]): Choice {
  const [number, setNumber] = useState(0);
  useKeys([
    ['j', t('the next finding or change', '下一处'), () => setNumber(Math.min(number + 1, marks.length))],
    ['k', t('the one before', '上一处'), () => setNumber(Math.max(number - 1, 1))],
  ]);
  return { chosen: marks[number - 1], choose: it => setNumber(it.number) };
}

export function Cards({ marks, chosen, choose, label }: { marks: Mark[]; label: string } & Choice) {
  const list = useRef<HTMLUListElement>(null);
  useLayoutEffect(
    () => void list.current?.querySelector('[aria-current=true]')?.scrollIntoView({ block: 'nearest' }),
    [chosen?.number],
  );
  if (!marks.length) return null;
  return (
    <ul class="marks scroll" ref={list} tabIndex={0} aria-label={label}>
      {marks.map(it => (
        <li aria-current={it.number === chosen?.number} onClick={() => choose(it)}>
          <span class={`number ${TONES[it.state]}`}>{it.number}</span>
          <div>{it.words}</div>
        </li>
      ))}
    </ul>
  );
}

function DecisionTable({ table }: { table: Element }) {
  const cells = (parent: Element, name: string) => [...parent.children].filter(it => it.localName === name);
  const head = (it: Element) => it.getAttribute('label') || it.getAttribute('name') || it.textContent!.trim();
  const text = (it: Element) => (
    <td class="mono" title={it.textContent!.trim()}>
      {it.textContent!.trim() || '-'}
    </td>
  );
  return (
    <table>
      <thead>
        <tr>
          <th title={t('Hit policy', '命中策略')}>{table.getAttribute('hitPolicy') ?? 'UNIQUE'}</th>
          {cells(table, 'input').map(it => (
            <th>
              {t('If ', '如果：')}
              {head(it)}
            </th>
          ))}
          {cells(table, 'output').map(it => (
            <th>
              {t('Then ', '那么：')}
              {head(it)}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {cells(table, 'rule').map((rule, at) => (
          <tr>
            <td class="q">{at + 1}</td>
            {cells(rule, 'inputEntry').map(text)}
            {cells(rule, 'outputEntry').map(text)}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Decisions({ xml, id }: { xml: string; id?: string }) {
  const decisions = useMemo(() => all(parse(xml), 'decision').filter(it => !id || it.id === id), [xml, id]);
  return (
    <div class="decisions scroll" tabIndex={0} role="region" aria-label={t('Decision', '决策')}>
      {decisions.map(it => {
        const table = [...it.children].find(child => child.localName === 'decisionTable');
        const texts = all(it, 'text').map(text => text.textContent!.trim());
        return (
          <section>
            <h2>{nameOrId(it)}</h2>
            {table ? <DecisionTable table={table} /> : <pre class="mono">{texts.join('\n')}</pre>}
          </section>
        );
      })}
    </div>
  );
}

interface Props extends Partial<Choice> {
  xml: string;
  of: Pick<Named, 'isDecision'> & Partial<Named>;
  label?: string;
  marks?: Mark[];
  /** What stands at the nodes of a picture without marks. */
  counts?: Record<string, ComponentChildren>;
}

export function Picture({ xml, of, label, marks = [], counts, chosen, choose }: Props) {
  const parts = useMemo(() => [...partsOf(xml, of.key).keys()], [xml, of.key]);
  if (of.isDecision) return <Decisions xml={xml} id={of.key} />;
  const placed = marks.filter(it => it.at && parts.includes(it.at));
  // Without marks, nothing needs to step back.
  const states: States = placed.length ? {} : Object.fromEntries(parts.map(it => [it, 'plain']));
  const pins: Record<string, ComponentChildren[]> = {};
  for (const it of placed) {
    if (states[it.at!] !== 'incident') states[it.at!] = it.state;
    (pins[it.at!] ??= []).push(
      <span
        class={`number ${TONES[it.state]}`}
        aria-current={it.number === chosen?.number}
        onClick={() => choose?.(it)}
      >
        {it.number}
      </span>,
    );
  }
  return (
    <Diagram xml={xml} process={of.key} label={label} states={states} pins={counts ?? pins} reveals={chosen?.at} />
  );
}
