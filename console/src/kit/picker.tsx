// Chooses people, departments or groups of the directory, by typing or in the tree of departments.

import { useEffect, useId, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { groupName } from '../api/groups';
import { departmentName, directory, nameOf, person } from '../api/known';
import { number, t } from '../words';
import { Icon } from './icons';
import { offersOf, type Kind, type Offer } from './offers';
import { Face } from './parts';
import { hasPinyin } from './pinyin';

const SHOWN_MAX = 200;
const NAMES = { people: nameOf, departments: departmentName, groups: groupName };
const HINTS = {
  people: t('Name or department', '姓名、拼音或部门'),
  departments: t('Type a name', '输入名称'),
  groups: t('or a group', '或用户组'),
};

interface Props {
  value: string[];
  onChange(ids: string[]): void;
  label: string;
  kind?: Kind;
  multiple?: boolean;
  /** Who is not offered. */
  except?: string[];
  /** With it, the picker is open from the start, and says when the person leaves it without a choice. */
  onLeave?(isByKey: boolean): void;
}

/** What is offered for a text. Null stands for a picker that is closed. */
function useOffers(kind: Kind, typed: string | null, place?: string): Offer[] {
  const all = typed === null ? undefined : directory(true);
  const wanted = typed?.trim() ?? '';
  return useMemo(() => {
    if (!all) return [];
    const offers = offersOf(all, kind, wanted.toLowerCase(), place);
    // Where the directory has nothing of this kind, every name is taken.
    return wanted && !offers.length && !offersOf(all, kind, '').length ? [{ id: wanted, name: wanted }] : offers;
  }, [all, kind, wanted, place, hasPinyin()]);
}

function Chosen({ id, kind, onRemove }: { id: string; kind: Kind; onRemove(): void }) {
  const [name, department] = [NAMES[kind](id), kind === 'people' && person(id)?.department];
  return (
    <span class="tag" title={id}>
      {name}
      {department && <small class="cut">{departmentName(department)}</small>}
      <button type="button" aria-label={t(`Remove ${name}`, `移除${name}`)} onClick={onRemove}>
        <Icon name="x" />
      </button>
    </span>
  );
}

export function Picker({ value, onChange, label, kind = 'people', multiple, except = [], onLeave }: Props) {
  const [typed, setTyped] = useState<string | null>(onLeave ? '' : null);
  const [place, setPlace] = useState<string>();
  const [at, setAt] = useState(0);
  const [id, field] = [useId(), useRef<HTMLInputElement>(null)];
  const offers = useOffers(kind, typed, place).filter(it => it.leads || ![...value, ...except].includes(it.id));
  const [found, wanted] = [offers.slice(0, SHOWN_MAX), typed?.trim()];
  const reveal = (of: string) => document.getElementById(of)?.scrollIntoView({ block: 'nearest' });
  useLayoutEffect(() => void (onLeave && field.current!.focus()), []);
  useEffect(() => void (found.length && [id, `${id}-${at}`].forEach(reveal)), [typed, place, at, !found.length]);
  const close = (isByKey = true) => (setTyped(null), onLeave?.(isByKey));
  const choose = (chosen: Offer) => {
    setAt(0);
    if (chosen.leads) return setPlace(chosen.id);
    setTyped(null);
    onChange(multiple ? [...value, chosen.id] : [chosen.id]);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.isComposing) return;
    if (event.key === 'Backspace' && !typed)
      return onLeave ? (event.preventDefault(), close()) : onChange(value.slice(0, -1));
    if (event.key === 'ArrowDown') typed === null ? setTyped('') : setAt(Math.min(at + 1, found.length - 1));
    else if (typed === null) return;
    else if (event.key === 'ArrowUp') setAt(Math.max(at - 1, 0));
    else if (event.key === 'Enter') found[at] && choose(found[at]);
    else if (event.key === 'Escape') close();
    else return;
    event.preventDefault();
  };
  return (
    <div class="picker in">
      {value.map(it => (
        <Chosen id={it} kind={kind} onRemove={() => onChange(value.filter(other => other !== it))} />
      ))}
      <input
        ref={field}
        role="combobox"
        aria-label={label}
        aria-expanded={found.length > 0}
        aria-controls={id}
        aria-activedescendant={found[at] && `${id}-${at}`}
        autocomplete="off"
        placeholder={value.length ? '' : HINTS[kind]}
        value={typed ?? ''}
        onInput={it => (setTyped(it.currentTarget.value), setAt(0))}
        onClick={() => setTyped(typed ?? '')}
        onBlur={() => (wanted && found.length === 1 && !onLeave ? choose(found[0]) : close(false))}
        onKeyDown={onKeyDown}
      />
      <ul id={id} role="listbox" aria-label={label} hidden={!found.length} onMouseDown={it => it.preventDefault()}>
        {found.map((it, index) => (
          <li
            id={`${id}-${index}`}
            role="option"
            aria-selected={index === at}
            style={{ marginLeft: `${(it.depth ?? 0) * 16}px` }}
            onMouseDown={() => choose(it)}
          >
            {it.leads ? (
              <Face icon={it.leads === 'in' ? 'people' : 'left'} />
            ) : (
              kind === 'people' && <Face id={it.id} />
            )}
            <div class="grow">
              {it.name} <span class="q">{it.about}</span>
            </div>
            {it.leads === 'in' && <Icon name="right" />}
          </li>
        ))}
        {offers.length > SHOWN_MAX && (
          <li role="option" aria-disabled class="q">
            {t(
              `${number(offers.length - SHOWN_MAX)} more. Type to find them.`,
              `另有${number(offers.length - SHOWN_MAX)}项，请输入关键字查找。`,
            )}
          </li>
        )}
      </ul>
      {wanted && !found.length && <p class="none q">{t('No matches.', '没有找到。')}</p>}
    </div>
  );
}

interface Field {
  label: string;
  name: string;
  value?: string | null;
  kind?: 'departments';
  except?: string;
}

/** One person or department, as a named field of a dialog. */
export function One({ label, name, value, kind, except }: Field) {
  const [ids, setIds] = useState(value ? [value] : []);
  return (
    <div>
      <span class="caption">{label}</span>
      <Picker label={label} kind={kind} value={ids} onChange={setIds} except={except ? [except] : []} />
      <input type="hidden" name={name} value={ids[0] ?? ''} />
    </div>
  );
}
