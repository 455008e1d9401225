// Chooses among options that only the server knows: those of an endpoint, or other requests.

import { createContext } from 'preact';
import { useContext, useEffect, useId, useRef, useState } from 'preact/hooks';
import { get } from '../api/client';
import { explain } from '../api/explain';
import { useLoad } from '../api/live';
import { me } from '../api/session';
import { Icon } from '../kit/icons';
import { t } from '../words';
import type { Chosen, Field } from './fields';

const SHOWN_MAX = 100;
const TYPING_MS = 250;

/** Whose form it is. A form of the designer has no owner yet, and offers an example. */
export type Owner = { definition_key: string; version: number } | { instance_key: string };
export const FormOwner = createContext<Owner | undefined>(undefined);

export const exampleChoice = () => ({ value: 'example', label: t('Example', '示例') });

/** The options for a text. Null stands for a list that is closed. */
function useOptions(field: Field, path: string, typed: string | null) {
  const [owner, text] = [useContext(FormOwner), typed?.trim()];
  const load = async () =>
    owner
      ? get('/v1/field-options', { ...owner, ...me(), field: path, text: text || undefined })
      : { options: [exampleChoice()], truncated: false };
  const found = useLoad(() => (typed === null ? null : load()), [text], { delayMs: text ? TYPING_MS : 0 });
  const { options = [], truncated = false } = (!found.isStale && found.data) || {};
  // An endpoint may ignore the text, and always list everything.
  const all = useRef('');
  if (text === '' && options.length) all.current = JSON.stringify(options);
  const isIgnored = field.type === 'lookup' && text && JSON.stringify(options) === all.current;
  const fits = (it: Chosen) => `${it.label} ${it.value}`.toLowerCase().includes(text!.toLowerCase());
  return {
    options: isIgnored ? options.filter(fits) : options,
    truncated,
    problem: found.problem,
    isAwaited: found.isStale || !found.data,
  };
}

interface Props {
  id?: string;
  label: string;
  field: Field;
  /** The name of the field, or that of the column as in `items.project`. */
  path: string;
  value: Chosen[];
  isWrong: boolean;
  onChange(value: Chosen[]): void;
}

export function Lookup({ id, label, field, path, value, isWrong, onChange }: Props) {
  const [typed, setTyped] = useState<string | null>(null);
  const [at, setAt] = useState(0);
  const list = useId();
  const { options, truncated, problem, isAwaited } = useOptions(field, path, typed);
  const offers = typed === null ? [] : options.filter(it => !value.some(chosen => chosen.value === it.value));
  const found = offers.slice(0, SHOWN_MAX);
  useEffect(() => document.getElementById(`${list}-${at}`)?.scrollIntoView({ block: 'nearest' }), [at, found.length]);
  const choose = (it: Chosen) => (setTyped(null), setAt(0), onChange(field.multiple ? [...value, it] : [it]));
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.isComposing) return;
    if (event.key === 'Backspace' && !typed) return onChange(value.slice(0, -1));
    if (event.key === 'ArrowDown' && typed === null) setTyped('');
    else if (typed === null) return;
    else if (event.key === 'ArrowDown') setAt(Math.min(at + 1, found.length - 1));
    else if (event.key === 'ArrowUp') setAt(Math.max(at - 1, 0));
    else if (event.key === 'Enter' && found[at]) choose(found[at]);
    else if (event.key === 'Escape') setTyped(null);
    else if (event.key !== 'Enter') return;
    event.preventDefault();
  };
  const hint = field.type === 'request' ? t('Number or title', '单号或标题') : t('Choose or search', '选择或搜索');
  return (
    <div class="picker lookup in">
      {value.map(it => (
        <span class="tag">
          <span class="cut">{it.label ?? it.value}</span>
          <button
            type="button"
            aria-label={t(`Remove ${it.label}`, `移除${it.label}`)}
            onClick={() => onChange(value.filter(other => other !== it))}
          >
            <Icon name="x" />
          </button>
        </span>
      ))}
      <input
        id={id}
        role="combobox"
        aria-label={label}
        aria-invalid={isWrong}
        aria-expanded={found.length > 0}
        aria-controls={list}
        aria-activedescendant={found[at] && `${list}-${at}`}
        autocomplete="off"
        placeholder={value.length ? '' : hint}
        value={typed ?? ''}
        onInput={it => (setTyped(it.currentTarget.value), setAt(0))}
        onClick={() => setTyped(typed ?? '')}
        onBlur={() => setTyped(null)}
        onKeyDown={onKeyDown}
      />
      <ul id={list} role="listbox" aria-label={label} hidden={!found.length} onMouseDown={it => it.preventDefault()}>
        {found.map((it, index) => (
          <li id={`${list}-${index}`} role="option" aria-selected={index === at} onMouseDown={() => choose(it)}>
            {it.label}
          </li>
        ))}
        {(truncated || offers.length > SHOWN_MAX) && (
          <li role="option" aria-disabled class="q">
            {t('There are more. Type to find them.', '还有更多，请输入关键字查找。')}
          </li>
        )}
      </ul>
      {typed !== null && !found.length && (
        <p class={`none ${problem ? 'ci' : 'q'}`} role="status">
          {problem ? explain(problem) : isAwaited ? t('Loading …', '正在加载…') : t('No matches.', '没有找到。')}
        </p>
      )}
    </div>
  );
}

/** Links to other requests. Each opens only for those who may read it. */
export const Links = ({ value }: { value: Chosen[] }) => (
  <>
    {value.map(it => (
      <p>
        <a class="az" href={`/instances/${encodeURIComponent(it.value)}`}>
          {it.label ?? it.value}
        </a>
      </p>
    ))}
  </>
);
