// What the person may start, by group, below their drafts. Beside a form it is a narrow list.

import type { Schema } from '../api/client';
import { Emblem } from '../kit/emblem';
import { t } from '../words';
import { Drafts } from './drafts';

type Startable = Schema['Startable'];

const OFTEN_MAX = 3;
/** A shorter list is seen at a glance, and needs no shortcuts. */
const LONG_LIST_MIN = 9;

interface Props {
  all: Startable[];
  /** What is typed into the search. */
  text: string;
  /** The key of the process whose form is open. */
  chosen: string;
  /** How often the person has started it lately. */
  uses(it: Startable): number;
}

function Entry({ of, isOn }: { of: Startable; isOn: boolean }) {
  return (
    <a href={`/start/${encodeURIComponent(of.key)}`} aria-current={isOn ? 'page' : undefined}>
      <Emblem name={of.icon} />
      <span class="grow">
        <b class="cut">{of.name ?? of.key}</b>
        {of.description && <small>{of.description}</small>}
      </span>
    </a>
  );
}

export function Catalogue({ all, text, chosen, uses }: Props) {
  const wanted = text.trim().toLowerCase();
  const order = new Intl.Collator(t('en', 'zh')).compare;
  const found = all
    .filter(it => [it.name, it.key, it.group, it.description].join(' ').toLowerCase().includes(wanted))
    .sort((a, b) => order(a.name ?? a.key, b.name ?? b.key));
  const often = found.filter(it => found.length >= LONG_LIST_MIN && uses(it)).sort((a, b) => uses(b) - uses(a));
  const groups = [...new Set(found.flatMap(it => it.group ?? []))].sort(order);
  const sections: [string, Startable[]][] = [
    [t('Frequently used', '常用'), often.slice(0, OFTEN_MAX)],
    ...groups.map((group): [string, Startable[]] => [group, found.filter(it => it.group === group)]),
    [groups.length ? t('Other', '其他') : t('All', '全部'), found.filter(it => !it.group)],
  ];
  return (
    <nav class="shelf scroll" aria-label={t('Processes', '流程')}>
      {!chosen && !wanted && <Drafts startable={all} />}
      {sections.map(
        ([title, entries]) =>
          entries.length > 0 && (
            <section aria-label={title}>
              <h2>{title}</h2>
              {entries.map(it => (
                <Entry key={it.key} of={it} isOn={it.key === chosen} />
              ))}
            </section>
          ),
      )}
      {!found.length && <h2>{t('No matches', '没有找到')}</h2>}
    </nav>
  );
}
