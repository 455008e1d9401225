// The filters of what a person has decided, started or got as a copy. The server applies them.

import { useRef } from 'preact/hooks';
import { get, pages } from '../api/client';
import { allDefinitions } from '../api/known';
import { useLoad } from '../api/live';
import { me } from '../api/session';
import { t } from '../words';
import { isFiltered, processOf, STATES, stateWords, type Filter, type Item } from './items';

const PROCESSES_MAX = 10_000;

interface Props {
  items: Item[];
  filter: Filter;
  onChange(filter: Filter): void;
}

async function offeredProcesses() {
  const startable = pages(
    page => get('/v1/startable', { ...me(), ...page }),
    it => it.definitions,
    PROCESSES_MAX,
  );
  const [all, { items }] = await Promise.all([allDefinitions(), startable]);
  return [...all, ...items].map(it => [it.key, it.name ?? it.key] as const);
}

export function Narrow({ items, filter, onChange }: Props) {
  // Nobody needs a right for a process to decide in it. So those of the rows are offered too, and stay.
  const met = useRef(new Map<string, Item>()).current;
  items.forEach(it => met.has(it.definition_key) || met.set(it.definition_key, it));
  const processes = new Map([
    ...[...met].map(([key, item]) => [key, processOf(item)] as const),
    ...(useLoad(offeredProcesses, []).data ?? []),
  ]);
  const choice = (name: 'definition' | 'state', label: string, any: string, all: string[][]) => (
    <select
      class="in"
      aria-label={label}
      value={filter[name] ?? ''}
      onChange={it => onChange({ ...filter, [name]: it.currentTarget.value })}
    >
      <option value="">{any}</option>
      {all.map(([value, words]) => (
        <option value={value}>{words}</option>
      ))}
    </select>
  );
  const day = (name: 'from' | 'to', label: string) => (
    <label>
      <span class="q nw">{label}</span>
      <input
        class="in"
        type="date"
        value={filter[name] ?? ''}
        onChange={it => onChange({ ...filter, [name]: it.currentTarget.value })}
      />
    </label>
  );
  const states = STATES.map(it => [it, stateWords(it)[0]]);
  return (
    <div class="bar narrowing">
      {choice('definition', t('Process', '流程'), t('All processes', '全部流程'), [...processes])}
      {choice('state', t('State', '状态'), t('All states', '全部状态'), states)}
      {day('from', t('From', '从'))}
      {day('to', t('To', '至'))}
      {isFiltered(filter) && (
        <button class="pill" onClick={() => onChange({})}>
          {t('Reset', '重置')}
        </button>
      )}
    </div>
  );
}
