// Two versions, one above the other, and what differs in words.

import { useMemo } from 'preact/hooks';
import { Note } from '../kit/parts';
import { t } from '../words';
import { changesBetween, type Change } from './changes';
import { Cards, Picture, useChoice, type Mark } from './picture';
import type { Named } from './shelf';

export interface Side {
  label: string;
  xml: string;
}

const KINDS = {
  added: [t('Added', '新增'), 'added'],
  removed: [t('Removed', '删除'), 'incident'],
  changed: [t('Changed', '修改'), 'notice'],
} as const;

function markOf({ id, kind, name, settings }: Change, at: number): Mark {
  const words = (
    <>
      <p>
        <span class="q">{KINDS[kind][0]}</span> <span class="strong">{name}</span>{' '}
        {kind !== 'changed' && name !== id && <span class="mono q">{id}</span>}
      </p>
      {settings.map(([setting, before, after]) => (
        <p class="mono">
          <span class="q">{setting}:</span> {before !== undefined && <del>{before}</del>}{' '}
          {before !== undefined && after !== undefined && '→'} {after !== undefined && <ins>{after}</ins>}
        </p>
      ))}
    </>
  );
  return { number: at + 1, at: id, state: KINDS[kind][1], words };
}

export function Compare({ of, before, after }: { of: Named; before: Side; after: Side }) {
  const marks = useMemo(
    () => changesBetween(before.xml, after.xml, of.key).map(markOf),
    [before.xml, after.xml, of.key],
  );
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
        {!marks.length && (
          <Note>
            {t(
              'Both do the same. Only the drawing or other parts of the file may differ.',
              '两者的行为相同，只有图形或文件的其他部分可能不同。',
            )}
          </Note>
        )}
      </div>
      <Cards marks={marks} label={t('Changes', '差异')} {...choice} />
    </div>
  );
}
