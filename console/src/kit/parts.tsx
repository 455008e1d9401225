// The small parts that all pages share.

import type { ComponentChildren } from 'preact';
import { useRef } from 'preact/hooks';
import { refusals, type Problem } from '../api/client';
import { explain } from '../api/explain';
import { nameOf } from '../api/known';
import type { Loaded } from '../api/live';
import { t } from '../words';
import { Icon, type IconName } from './icons';
import { useKeys } from './keys';

/** The family name of a Chinese person, else the initials. */
export function Face({ id, icon }: { id?: string | null; icon?: IconName }) {
  if (!id)
    return (
      <span class="face">
        <Icon name={icon ?? 'people'} />
      </span>
    );
  const name = nameOf(id);
  const letters = /^\p{sc=Han}/u.test(name)
    ? [...name][0]
    : name
        .split(/\s+/)
        .map(it => [...it][0])
        .slice(0, 2)
        .join('')
        .toUpperCase();
  return (
    <span class="face" aria-hidden="true">
      {letters}
    </span>
  );
}

export function Who({ id }: { id: string }) {
  return (
    <span class="who">
      <Face id={id} />
      <span class="cut">{nameOf(id)}</span>
    </span>
  );
}

/** One cell for each voice: `y` agreed, `n` refused, `m` yours, `l` lags, `-` open. The notch is behind `enough` of them. */
export function Quorum({
  cells,
  enough,
  label,
  big,
}: {
  cells: string;
  enough?: number | null;
  label: string;
  big?: boolean;
}) {
  const kinds: Record<string, string> = { y: 'y', n: 'n', m: 'me', l: 'lag' };
  return (
    <span class={`quorum ${big ? 'big' : ''}`} role="img" aria-label={label}>
      {[...cells].map((cell, at) => (
        <>
          <i class={kinds[cell]} />
          {at + 1 === enough && enough < cells.length && <u />}
        </>
      ))}
    </span>
  );
}

export function Note({
  tone,
  icon,
  children,
}: {
  tone?: 'az' | 'ci' | 'ga';
  icon?: IconName;
  children: ComponentChildren;
}) {
  return (
    <div class={`note ${tone ?? ''}`} role={tone === 'ci' ? 'alert' : 'status'}>
      <Icon name={icon ?? (tone === 'ci' ? 'alert' : 'info')} />
      <div class="grow">{children}</div>
    </div>
  );
}

/** The server's own English message, for those who look for the cause. */
export function Original({ text, isOpen }: { text?: string | null; isOpen?: boolean }) {
  if (!text) return null;
  return (
    <details class="original" open={isOpen}>
      <summary>{t('Technical details', '技术详情')}</summary>
      <p lang="en">{text}</p>
    </details>
  );
}

export const OriginalOf = ({ problem }: { problem: Problem }) => (
  <Original text={refusals.value?.originalOf(problem)} />
);

/** A refusal in words. Operators also see its code. */
export function Refusal({ problem, withCode }: { problem?: Problem | null; withCode?: boolean }) {
  if (!problem) return null;
  return (
    <Note tone="ci">
      {explain(problem)} {withCode && <span class="mono q">{problem.code}</span>}
      <OriginalOf problem={problem} />
    </Note>
  );
}

export function Empty({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <div class="empty">
      <span class="strong">{title}</span>
      <div class="q">{children}</div>
    </div>
  );
}

/** What stands in the place of something that is not there yet, or can't be read. */
export function Waiting({ of }: { of: Pick<Loaded<unknown>, 'problem'> }) {
  if (of.problem && !of.problem.isOpen)
    return (
      <Empty title={explain(of.problem)}>
        <OriginalOf problem={of.problem} />
      </Empty>
    );
  return (
    <div class="bones" role="status" aria-label={t('Loading', '正在加载')}>
      {[70, 54, 62].map(width => (
        <div>
          <span class="face" />
          <i style={{ width: `${width}%` }} />
          <i />
        </div>
      ))}
    </div>
  );
}

export function IconButton({
  icon,
  label,
  onClick,
  disabled,
  class: more,
}: {
  icon: IconName;
  label: string;
  onClick(): void;
  disabled?: boolean;
  class?: string;
}) {
  return (
    <button
      type="button"
      class={`btn bare ic ${more ?? ''}`}
      aria-label={label}
      title={label}
      disabled={disabled}
      onClick={onClick}
    >
      <Icon name={icon} />
    </button>
  );
}

export interface Tab {
  id: string;
  label: string;
  badge?: string | number;
  class?: string;
}

export function Tabs({
  tabs,
  at,
  onChange,
  children,
}: {
  tabs: Tab[];
  at: string;
  onChange(id: string): void;
  children?: ComponentChildren;
}) {
  return (
    <div class="tabs">
      {tabs.map(it => (
        <button
          type="button"
          class={`tab ${it.class ?? ''}`}
          aria-pressed={it.id === at}
          onClick={() => onChange(it.id)}
        >
          {it.label} {Boolean(it.badge) && <b>{it.badge}</b>}
        </button>
      ))}
      {children}
    </div>
  );
}

/** The search field of a page; `/` leads into it. */
export function Search({ value, onInput, label }: { value: string; onInput(text: string): void; label: string }) {
  const field = useRef<HTMLInputElement>(null);
  useKeys([['/', t('search', '查找'), () => field.current?.focus()]]);
  return (
    <label class="search">
      <Icon name="search" />
      <input
        ref={field}
        aria-label={label}
        placeholder={label}
        value={value}
        onInput={it => onInput(it.currentTarget.value)}
      />
      <kbd class="wide">/</kbd>
    </label>
  );
}

export type Choice = [label: string, act: () => unknown];

/** A button that opens a list of acts. */
export function Menu({
  choices,
  label,
  class: kind = 'btn',
  children,
}: {
  choices: (Choice | false | null | undefined)[];
  label?: string;
  class?: string;
  children: ComponentChildren;
}) {
  const list = useRef<HTMLDivElement>(null);
  const offered = choices.filter(it => it) as Choice[];
  if (!offered.length) return null;
  const open = (button: HTMLElement) => {
    const menu = list.current!;
    menu.showPopover();
    const [at, own] = [button.getBoundingClientRect(), menu.getBoundingClientRect()];
    menu.style.left = `${Math.max(8, at.right - own.width)}px`;
    menu.style.top = `${at.bottom + own.height + 12 > innerHeight ? at.top - own.height - 4 : at.bottom + 4}px`;
    menu.querySelector('button')!.focus();
  };
  const move = (event: KeyboardEvent) => {
    const at = event.target as Element;
    const next = { ArrowDown: at.nextElementSibling, ArrowUp: at.previousElementSibling }[event.key];
    (next as HTMLElement | undefined)?.focus();
    event.stopPropagation();
  };
  return (
    <>
      <button type="button" class={kind} aria-label={label} aria-haspopup="menu" onClick={it => open(it.currentTarget)}>
        {children}
      </button>
      <div class="menu" role="menu" popover="auto" ref={list} onKeyDown={move}>
        {offered.map(([words, act]) => (
          <button type="button" role="menuitem" onClick={() => (list.current!.hidePopover(), act())}>
            {words}
          </button>
        ))}
      </div>
    </>
  );
}

/** One of several choices, each in a frame. */
export function Pick({
  group,
  isOn,
  onPick,
  children,
}: {
  group: string;
  isOn: boolean;
  onPick(): void;
  children: ComponentChildren;
}) {
  return (
    <label class="pick">
      <input type="radio" name={group} checked={isOn} onChange={onPick} />
      <div>{children}</div>
    </label>
  );
}

/** A control with its label above it. */
export function Labelled({
  label,
  isRequired,
  children,
}: {
  label: string;
  isRequired?: boolean;
  children: ComponentChildren;
}) {
  return (
    <label class="labelled">
      <span>
        {label} {isRequired && <span class="must">{t('required', '必填')}</span>}
      </span>
      {children}
    </label>
  );
}
