// A setting is a sentence, and what can be changed in it is underlined. These are the underlined words.
// `Pick`, `Several`, `Typed` and `Amount` have no state. Called as functions they give a `Word`, whose text `spoken` reads.

import { isValidElement, type ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon } from '../kit/icons';
import { soundsLike } from '../kit/pinyin';
import { joined, t } from '../words';

export type Option = [value: string, words: string, hint?: string];
/** A long list is given as a function, so that it is only made when somebody opens it. */
type Options = Option[] | (() => Option[]);

const OPTIONS_SHOWN_MAX = 60;
/** A shorter list has no search field. */
const OPTIONS_SEARCHED_MIN = 13;
const NAMES_SHOWN_MAX = 6;

/** A sentence in both languages. `{0}` stands for the first part. */
export const say = (english: string, chinese: string, ...parts: ComponentChildren[]): ComponentChildren[] =>
  t(english, chinese)
    .split(/\{(\d)\}/)
    .map((piece, at) => (at % 2 ? parts[Number(piece)] : piece));

/** The plain text of a sentence. An element counts with its `words`. */
export function spoken(sentence: ComponentChildren): string {
  if (Array.isArray(sentence)) return sentence.map(spoken).join('');
  if (isValidElement(sentence)) return (sentence.props as { words?: string }).words ?? '';
  return typeof sentence === 'string' || typeof sentence === 'number' ? String(sentence) : '';
}

/** Shows its children, and counts as `words` in plain text. */
export const Spoken = ({ children }: { words: string; children: ComponentChildren }) => <>{children}</>;

interface WordProps {
  /** What the word sets, for screen readers. */
  label: string;
  words: string;
  /** A shorter form of the words for the page. */
  shown?: string;
  isMissing?: boolean;
  children(close: () => void): ComponentChildren;
}

/** An underlined word that opens a small panel. It is a span, because a button can't break across lines. */
export function Word({ label, words, shown = words, isMissing, children }: WordProps) {
  const [isOpen, setOpen] = useState(false);
  const [word, panel] = [useRef<HTMLSpanElement>(null), useRef<HTMLDivElement>(null)];
  const wasOpen = useRef(false);
  const close = () => (word.current?.focus(), setOpen(false));
  const open = () => setOpen(!word.current!.closest('fieldset:disabled'));
  useLayoutEffect(() => {
    if (!isOpen) return;
    const own = panel.current!;
    own.showPopover();
    const [at, size] = [word.current!.getBoundingClientRect(), own.getBoundingClientRect()];
    own.style.left = `${Math.max(8, Math.min(at.left - 8, innerWidth - size.width - 8))}px`;
    if (at.bottom + size.height + 12 < innerHeight) own.style.top = `${at.bottom + 6}px`;
    else own.style.bottom = `${Math.min(innerHeight - at.top + 6, innerHeight - size.height - 8)}px`;
    const first = own.querySelector<HTMLElement>('input, textarea, [tabindex], button');
    first?.focus();
    if (first instanceof HTMLInputElement) first.select();
  }, [isOpen]);
  const onWordKey = (event: KeyboardEvent) => {
    if (!['Enter', ' ', 'ArrowDown'].includes(event.key)) return;
    event.preventDefault();
    open();
  };
  const onPanelKey = (event: KeyboardEvent) => {
    event.stopPropagation();
    if (event.key === 'Escape' && !event.isComposing) (event.preventDefault(), close());
  };
  return (
    <>
      <span
        ref={word}
        class={`word ${isMissing ? 'missing' : ''}`}
        role="button"
        tabIndex={0}
        aria-label={`${label}: ${shown}`}
        aria-haspopup="dialog"
        aria-expanded={isOpen}
        onPointerDown={() => (wasOpen.current = isOpen)}
        onClick={() => (wasOpen.current ? (wasOpen.current = false) : open())}
        onKeyDown={onWordKey}
      >
        {shown}
        <i>
          {'\u2060'}
          <Icon name="down" />
        </i>
      </span>
      {isOpen && (
        <div
          ref={panel}
          class="word-panel"
          role="dialog"
          aria-label={label}
          popover="auto"
          onToggle={it => it.newState === 'closed' && setOpen(false)}
          onFocusOut={it => it.relatedTarget && !panel.current?.contains(it.relatedTarget as Node) && setOpen(false)}
          onKeyDown={onPanelKey}
        >
          {children(close)}
        </div>
      )}
    </>
  );
}

interface ListProps {
  label: string;
  options: Options;
  chosen: string[];
  isMultiple?: boolean;
  /** Makes a value of a typed text that is no option. */
  other?: (typed: string) => string | undefined;
  placeholder?: string;
  onPick(value: string): void;
}

const listed = (options: Options) => (Array.isArray(options) ? options : options());

/** What was chosen stays in reach, also if it is no option or far down in a long list. */
function withChosen(all: Option[], chosen: string[]) {
  const isLong = all.length > OPTIONS_SHOWN_MAX;
  const kept = [...new Set(chosen)].filter(value => value && (isLong || !all.some(it => it[0] === value)));
  const first = kept.map((value): Option => all.find(it => it[0] === value) ?? [value, value]);
  return [...first, ...all.filter(it => !kept.includes(it[0]))];
}

export function List({ label, options, chosen, isMultiple, other, placeholder, onPick }: ListProps) {
  const [all, id] = [listed(options), useId()];
  const [typed, setTyped] = useState('');
  const [first] = useState(chosen);
  const offered = withChosen(all, [...first, ...chosen]);
  const wanted = typed.trim().toLowerCase();
  const fits = (it: Option) => it.join(' ').toLowerCase().includes(wanted) || soundsLike(it[1], wanted, true);
  const fitting = wanted ? offered.filter(fits) : offered;
  const found = fitting.slice(0, OPTIONS_SHOWN_MAX);
  const made = wanted && !found.some(it => it[0] === typed.trim()) && other?.(typed.trim());
  if (made) found.push([made, t(`Use “${typed.trim()}”`, `使用“${typed.trim()}”`)]);
  const [at, setAt] = useState(Math.max(0, isMultiple ? 0 : found.findIndex(it => it[0] === chosen[0])));
  useLayoutEffect(() => void document.getElementById(`${id}-${at}`)?.scrollIntoView({ block: 'nearest' }), [at]);
  const isSearched = Boolean(other) || all.length >= OPTIONS_SEARCHED_MIN;
  const pick = (value: string) => (setTyped(''), onPick(value));
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.isComposing) return;
    if (event.key === 'ArrowDown') setAt(Math.min(at + 1, found.length - 1));
    else if (event.key === 'ArrowUp') setAt(Math.max(at - 1, 0));
    else if (event.key === 'Enter' || (event.key === ' ' && !isSearched)) found[at] && pick(found[at][0]);
    else return;
    event.preventDefault();
  };
  const keys = { onKeyDown, 'aria-activedescendant': found[at] && `${id}-${at}` };
  return (
    <>
      {isSearched && (
        <input
          class="in"
          role="combobox"
          aria-label={label}
          aria-expanded
          aria-controls={id}
          autocomplete="off"
          placeholder={placeholder ?? t('Type a name', '输入名称')}
          value={typed}
          onInput={it => (setTyped(it.currentTarget.value), setAt(0))}
          {...keys}
        />
      )}
      <ul
        id={id}
        role="listbox"
        aria-label={label}
        aria-multiselectable={isMultiple}
        tabIndex={0}
        hidden={!found.length}
        {...keys}
      >
        {found.map(([value, words, hint], index) => (
          <li
            id={`${id}-${index}`}
            role="option"
            class={index === at ? 'at' : ''}
            aria-selected={chosen.includes(value)}
            onMouseDown={it => it.preventDefault()}
            onClick={() => (setAt(index), pick(value))}
          >
            <Icon name="check" />
            <span>{words}</span>
            {hint && <small>{hint}</small>}
          </li>
        ))}
      </ul>
      {!found.length && !other && <p>{t('There is nothing to choose.', '没有可选项。')}</p>}
      {fitting.length > OPTIONS_SHOWN_MAX && <p>{t('Type to find more.', '输入文字查找更多。')}</p>}
    </>
  );
}

interface Control<V> {
  label: string;
  value: V;
  onChange(value: V): void;
  /** The words for no value. Without them, a value is asked for. */
  none?: string;
}

interface Chooser extends Pick<ListProps, 'options' | 'other' | 'placeholder'> {
  /** The words for a value, if they are not those of its option. */
  nameOf?: (value: string) => string;
}

/** A value without an option is shown as it is. */
const wordsOf = (value: string, { options, nameOf }: Chooser) =>
  nameOf?.(value) ?? listed(options).find(it => it[0] === value)?.[1] ?? value;

function Filled({ words, none, ...rest }: Omit<WordProps, 'isMissing'> & { none?: string }) {
  return <Word {...rest} words={words || (none ?? t('choose…', '请选择'))} isMissing={!words && !none} />;
}

/** One of several options. */
export function Pick({ label, value, onChange, none, ...chooser }: Control<string> & Chooser) {
  const children = (close: () => void) => (
    <List {...chooser} label={label} chosen={[value]} onPick={it => (close(), it !== value && onChange(it))} />
  );
  return Filled({ label, none, words: wordsOf(value, chooser), children });
}

/** Any number of options, in the order in which they were chosen. */
export function Several({
  label,
  value,
  onChange,
  none,
  join = joined,
  ...chooser
}: Control<string[]> & Chooser & { join?: typeof joined }) {
  const names = value.map(it => wordsOf(it, chooser));
  const [some, more] = [join(names.slice(0, NAMES_SHOWN_MAX - 1)), names.length - NAMES_SHOWN_MAX + 1];
  const shown =
    names.length > NAMES_SHOWN_MAX ? t(`${some} and ${more} more`, `${some}等${names.length}项`) : undefined;
  const toggle = (one: string) => onChange(value.includes(one) ? value.filter(it => it !== one) : [...value, one]);
  const children = () => <List {...chooser} label={label} chosen={value} isMultiple onPick={toggle} />;
  return Filled({ label, none, words: join(names), shown, children });
}

interface Typing {
  type?: 'text' | 'date' | 'time';
  /** A function gets the text as it is typed. */
  hint?: string | ((text: string) => string);
  /** Says what is wrong with a text, if anything is. */
  check?: (text: string) => string | false | undefined;
}

/** A field and its button. Nothing changes before the person confirms a text that passes the check. */
export function Entry({
  label,
  value,
  onChange,
  type,
  hint,
  check,
  children,
}: Control<string> & Typing & { children?: ComponentChildren }) {
  const [text, setText] = useState(value);
  const [isTried, setTried] = useState(false);
  const fault = isTried && check?.(text.trim());
  const submit = () => (check?.(text.trim()) ? setTried(true) : onChange(text.trim()));
  return (
    <div class="entry">
      <input
        class="in"
        type={type as 'text'}
        aria-label={label}
        aria-invalid={Boolean(fault)}
        autocomplete="off"
        value={text}
        onInput={it => setText(it.currentTarget.value)}
        onKeyDown={it => it.key === 'Enter' && !it.isComposing && (it.preventDefault(), submit())}
      />
      <button type="button" class="btn go" onClick={submit}>
        {t('OK', '确定')}
      </button>
      {children}
      {fault ? (
        <p class="ci" role="alert">
          {fault}
        </p>
      ) : (
        hint && <p>{typeof hint === 'string' ? hint : hint(text.trim())}</p>
      )}
    </div>
  );
}

/** A typed text. */
export function Typed({ words, ...entry }: Control<string> & Typing & { words?: string }) {
  const children = (close: () => void) => <Entry {...entry} onChange={it => (close(), entry.onChange(it))} />;
  return Filled({ label: entry.label, none: entry.none, words: words ?? entry.value, children });
}

/** A row of buttons of which one is pressed. */
export function Segments({ label, value, options, onChange }: Control<string> & { options: Option[] }) {
  return (
    <span class="seg" role="group" aria-label={label}>
      {options.map(([one, words]) => (
        <button type="button" aria-pressed={one === value} onClick={() => one !== value && onChange(one)}>
          {words}
        </button>
      ))}
    </span>
  );
}

/** Checks a whole number. */
export const upTo = (most: number) => (text: string) =>
  !(/^\d+$/.test(text) && +text >= 1 && +text <= most) &&
  t(`Enter a whole number from 1 to ${most}.`, `请输入 1 到 ${most} 的整数。`);

interface AmountProps extends Control<[amount: string, unit: string]> {
  words: string;
  units: Option[];
  check(amount: string, unit: string): string | false;
  /** A choice in place of a number. */
  instead?: [words: string, act: () => void];
}

function AmountEntry({ label, value, onChange, units, check, instead, close }: AmountProps & { close(): void }) {
  const [unit, setUnit] = useState(value[1]);
  return (
    <Entry
      label={label}
      value={value[0]}
      check={it => check(it, unit)}
      onChange={it => (close(), onChange([it, unit]))}
    >
      <Segments label={t('Unit', '单位')} value={unit} options={units} onChange={setUnit} />
      {instead && (
        <button type="button" class="btn sm" onClick={() => (close(), instead[1]())}>
          {instead[0]}
        </button>
      )}
    </Entry>
  );
}

/** A number with a unit. */
export const Amount = (props: AmountProps) =>
  Filled({ label: props.label, words: props.words, children: close => <AmountEntry {...props} close={close} /> });
