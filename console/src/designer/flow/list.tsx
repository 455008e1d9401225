// A field and a list of what fits the typed text. It floats beside something, and closes like a menu.

import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon, type IconName } from '../../kit/icons';
import { t } from '../../words';

export interface Entry {
  icon: IconName;
  title: string;
  more?: string;
  /** The letter that brings this entry to the top. */
  letter?: string;
  act(): void;
}

interface Props {
  label: string;
  /** The selector of the element beside which it floats. Without that element it floats at the top. */
  beside?: string;
  entriesFor(typed: string): Entry[];
  onClose(): void;
}

const EDGE_PX = 8;

export function List({ label, beside, entriesFor, onClose }: Props) {
  const [frame, id] = [useRef<HTMLDivElement>(null), useId()];
  const [typed, setTyped] = useState('');
  const [at, setAt] = useState(0);
  const entries = entriesFor(typed.trim());
  useLayoutEffect(() => {
    const list = frame.current!;
    list.showPopover();
    const { width, height } = list.getBoundingClientRect();
    const anchor = beside && document.querySelector(beside)?.getBoundingClientRect();
    const [left, top] = anchor ? [anchor.right + 12, anchor.top - 24] : [(innerWidth - width) / 2, 72];
    const inside = (wanted: number, most: number) => `${Math.max(EDGE_PX, Math.min(wanted, most - EDGE_PX))}px`;
    list.style.setProperty('--left', inside(left, innerWidth - width));
    list.style.setProperty('--top', inside(top, innerHeight - height));
    // On a phone the keyboard would cover the list.
    (anchor && matchMedia('(hover: none)').matches ? list : list.querySelector('input')!).focus();
  }, []);
  useLayoutEffect(() => document.getElementById(`${id}-${at}`)?.scrollIntoView({ block: 'nearest' }), [at, typed]);
  const take = (entry: Entry) => (onClose(), entry.act());
  const onKeyDown = (event: KeyboardEvent) => {
    // Safari ends the composition before it reports the key that ended it.
    if (event.isComposing || event.keyCode === 229) return;
    const by = { ArrowDown: 1, ArrowUp: entries.length - 1 }[event.key];
    if (by !== undefined) setAt((at + by) % (entries.length || 1));
    else if (event.key === 'Enter') entries[at] && take(entries[at]);
    else if (event.key === 'Escape' || event.key === 'Tab') onClose();
    else return;
    event.preventDefault();
  };
  return (
    <div
      class="menu flow-list"
      popover="auto"
      tabIndex={-1}
      ref={frame}
      onKeyDown={onKeyDown}
      onBeforeToggle={it => it.newState === 'closed' && onClose()}
    >
      <input
        class="in"
        role="combobox"
        aria-label={label}
        aria-expanded={entries.length > 0}
        aria-controls={id}
        aria-activedescendant={entries[at] && `${id}-${at}`}
        autocomplete="off"
        placeholder={label}
        value={typed}
        onInput={it => (setTyped(it.currentTarget.value), setAt(0))}
      />
      <ul id={id} role="listbox" aria-label={label} hidden={!entries.length}>
        {entries.map((it, index) => (
          <li id={`${id}-${index}`} role="option" aria-selected={index === at} onClick={() => take(it)}>
            <span class="board-icon">
              <Icon name={it.icon} />
            </span>
            <div class="grow">
              <div class="cut">{it.title}</div>
              <p class="cut">{it.more}</p>
            </div>
            {it.letter && (
              <kbd class="wide" aria-hidden="true">
                {it.letter}
              </kbd>
            )}
          </li>
        ))}
      </ul>
      {!entries.length && <p class="q">{t('No matches.', '没有找到。')}</p>}
    </div>
  );
}
