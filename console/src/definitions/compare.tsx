// Two versions, one above the other, and what differs in words.

import { computed } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { read } from '../designer/file/cards';
import { decisionChanges, ifReadable, LineOfChange, processChanges, type Entry } from '../designer/publish/changes';
import { Note } from '../kit/parts';
import { t } from '../words';
import { Cards, Picture, useChoice, type Mark } from './picture';
import type { Named } from './shelf';

export interface Side {
  label: string;
  xml: string;
}

const STATES = { new: 'added', removed: 'incident', changed: 'notice' } as const;

function markOf({ at, state, title, lines }: Entry, index: number): Mark {
  const words = (
    <>
      <p class="strong">{title}</p>
      {lines.map(it => (
        <LineOfChange line={it} />
      ))}
    </>
  );
  return { number: index + 1, at, state: STATES[state], words };
}

const entriesOf = ({ key, isDecision }: Named, before: string, after: string) =>
  ifReadable(key, () =>
    isDecision ? decisionChanges(before, after, key) : processChanges(read(before, key), read(after, key)),
  );

export function Compare({ of, before, after }: { of: Named; before: Side; after: Side }) {
  const marks = useMemo(
    () => computed(() => entriesOf(of, before.xml, after.xml).map(markOf)),
    [before.xml, after.xml, of.key],
  ).value;
  const choice = useChoice(marks);
  return (
    <div class="compared">
      <div>
        {[before, after].map(({ label, xml }) => (
          <div class="half">
            <span class="tag">{label}</span>
            <Picture {...{ xml, of, label, marks }} {...choice} />
          </div>
        ))}
        {!marks.length && <Note>{t('Both files are the same.', '两个文件完全相同。')}</Note>}
      </div>
      <Cards marks={marks} label={t('Changes', '差异')} {...choice} />
    </div>
  );
}
