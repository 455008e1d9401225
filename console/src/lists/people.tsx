// People in the search line: who is meant by a name, and a choice among those who may be.

import { departmentName, directory, person } from '../api/known';
import { t } from '../words';

const OFFERED_MAX = 8;

const everybody = () => [...(directory(true)?.people.values() ?? [])];

/** The user names that a text may stand for. Not every initiator is in the directory, so an unknown one stays. */
export function meantBy(text: string) {
  const wanted = text.toLowerCase();
  const named = everybody().filter(it => [it.id, it.name].some(name => name?.toLowerCase() === wanted));
  return named.length && !named.some(it => it.id === text) ? named.map(it => it.id) : [text];
}

/** True if a text stands for exactly one person of the directory. */
export const isClear = (text: string) => meantBy(text).filter(it => person(it)).length === 1;

/** Offers the people whose name has a text. Those who are called exactly so come first, and all of them. */
export function People({ text, onChoose }: { text: string; onChoose(id: string): void }) {
  const wanted = text.toLowerCase();
  const exact = meantBy(text).filter(it => person(it));
  const similar = everybody().filter(it => `${it.name ?? ''} ${it.id}`.toLowerCase().includes(wanted));
  const ids = [...new Set([...exact, ...similar.map(it => it.id)])].slice(0, Math.max(OFFERED_MAX, exact.length));
  if (!ids.length) return null;
  return (
    <div class="bar people" role="group" aria-label={t('People', '人员')}>
      {ids.map(id => {
        const { name, department } = person(id)!;
        return (
          <button class="btn sm" onClick={() => onChoose(id)}>
            {name ?? id}{' '}
            <span class="q">{[department && departmentName(department), id].filter(it => it).join(' · ')}</span>
          </button>
        );
      })}
    </div>
  );
}
