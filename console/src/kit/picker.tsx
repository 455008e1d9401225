// Chooses people, departments or groups of the directory by typing.

import { useEffect, useId, useState } from 'preact/hooks';
import { groupName } from '../api/groups';
import { departmentName, directory, nameOf } from '../api/known';
import { t } from '../words';
import { Icon } from './icons';
import { Face } from './parts';

const SHOWN_MAX = 8;
const NAMES = { people: nameOf, departments: departmentName, groups: groupName };

function entriesOf(kind: keyof typeof NAMES) {
  if (kind !== 'groups') return [...(directory(true)?.[kind].values() ?? [])];
  const groups = new Set([...(directory(true)?.people.values() ?? [])].flatMap(it => it.groups));
  return [...groups].sort().map(id => ({ id, name: groupName(id) }));
}

interface Props {
  value: string[];
  onChange(ids: string[]): void;
  label: string;
  kind?: keyof typeof NAMES;
  multiple?: boolean;
  /** Who is not offered. */
  except?: string[];
}

export function Picker({ value, onChange, label, kind = 'people', multiple, except = [] }: Props) {
  const [typed, setTyped] = useState<string | null>(null);
  const [at, setAt] = useState(0);
  const id = useId();
  useEffect(() => void (typed !== null && document.getElementById(id)?.scrollIntoView({ block: 'nearest' })), [typed]);
  const name = NAMES[kind];
  const entries = typed === null ? [] : entriesOf(kind);
  const wanted = typed?.trim().toLowerCase() ?? '';
  const fitting = entries.filter(
    it => !('disabled' in it && it.disabled) && `${it.name} ${it.id}`.toLowerCase().includes(wanted),
  );
  // Without a directory, every name is a person.
  const ids = entries.length || !wanted ? fitting.map(it => it.id) : [typed!.trim()];
  const found = ids.filter(it => !value.includes(it) && !except.includes(it)).slice(0, SHOWN_MAX);
  const choose = (chosen: string) => {
    onChange(multiple ? [...value, chosen] : [chosen]);
    setTyped(null);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.isComposing) return;
    if (event.key === 'Backspace' && !typed) return onChange(value.slice(0, -1));
    if (event.key === 'ArrowDown') typed === null ? setTyped('') : setAt(Math.min(at + 1, found.length - 1));
    else if (typed === null) return;
    else if (event.key === 'ArrowUp') setAt(Math.max(at - 1, 0));
    else if (event.key === 'Enter') found[at] && choose(found[at]);
    else if (event.key === 'Escape') setTyped(null);
    else return;
    event.preventDefault();
  };
  return (
    <div class="picker in">
      {value.map(it => (
        <span class="tag">
          {name(it)}
          <button
            type="button"
            aria-label={t(`Remove ${name(it)}`, `移除${name(it)}`)}
            onClick={() => onChange(value.filter(other => other !== it))}
          >
            <Icon name="x" />
          </button>
        </span>
      ))}
      <input
        role="combobox"
        aria-label={label}
        aria-expanded={found.length > 0}
        aria-controls={id}
        aria-activedescendant={found[at] && `${id}-${at}`}
        autocomplete="off"
        placeholder={value.length ? '' : kind === 'groups' ? t('or a group', '或用户组') : t('Type a name', '输入名称')}
        value={typed ?? ''}
        onInput={it => (setTyped(it.currentTarget.value), setAt(0))}
        onClick={() => setTyped(typed ?? '')}
        onBlur={() => (wanted && found.length === 1 ? choose(found[0]) : setTyped(null))}
        onKeyDown={onKeyDown}
      />
      <ul id={id} role="listbox" aria-label={label} hidden={!found.length}>
        {found.map((it, index) => (
          <li
            id={`${id}-${index}`}
            role="option"
            aria-selected={index === at}
            onMouseDown={event => (event.preventDefault(), choose(it))}
          >
            {kind === 'people' && <Face id={it} />}
            {name(it)}
            <span class="q">{it}</span>
          </li>
        ))}
      </ul>
      {wanted && !found.length && <p class="none q">{t('Nobody has this name.', '没有找到。')}</p>}
    </div>
  );
}
