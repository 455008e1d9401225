// Somebody has published while this draft was changed. Both sets of changes are shown, and then brought together.

import { useMemo } from 'preact/hooks';
import { get } from '../../api/client';
import { nameOf } from '../../api/known';
import { useLoad } from '../../api/live';
import { Note } from '../../kit/parts';
import { t } from '../../words';
import { mergeContent } from '../content';
import { draft, key, mayEdit, replace } from '../draft';
import { publishedFiles, type Files } from './files';
import { Entries, useComparison } from './list';

/** True if the draft began from an older version than the one that runs. */
export const isOutdated = () => draft.value.version > 0 && draft.value.deployed_version > draft.value.base_version;

/** The version that the draft began from. */
export function useBase() {
  const version = isOutdated() ? draft.value.base_version : 0;
  return useLoad(() => (version ? publishedFiles(version) : null), [version]);
}

/** `base` is missing if the two have nothing in common, because both began a process with this key. */
export function Meanwhile({ base, mine, theirs }: { base?: Files; mine: Files; theirs: Files }) {
  const version = draft.value.deployed_version;
  const load = () => get('/v1/definitions/{definition_key}/publications', { definition_key: key.value, version });
  const publication = useLoad(load, [version]).data?.publications[0];
  const their = useComparison(base, theirs);
  const { content, conflicts } = useMemo(() => {
    const [old, own, other] = [base ?? theirs, mine, theirs].map(it => ({ ...it, cases: [] }));
    return mergeContent(key.value, old, own, other);
  }, [base, mine, theirs]);
  const who = publication ? nameOf(publication.asked_by) : t('Somebody', '有人');
  return (
    <section class="meanwhile">
      <Note tone="ga" icon="alert">
        <p class="strong">{t(`${who} has published version ${version} meanwhile`, `${who}已经发布了第${version}版`)}</p>
        <p>
          {base
            ? t('Take their changes into your draft. Yours are kept.', '把对方的改动并入你的草稿，你的改动会保留。')
            : t(
                'Your draft did not begin from it, so it would replace it.',
                '你的草稿不是从它开始的，发布后会整个替换它。',
              )}
        </p>
        {conflicts.map(it => (
          <p class="conflict">{it}</p>
        ))}
        {mayEdit.value && (
          <button class="btn sm" onClick={() => replace({ main: content.main, others: content.others }, version)}>
            {base ? t('Take them in', '并入对方的改动') : t('Go on with my draft', '继续使用我的草稿')}
          </button>
        )}
      </Note>
      {their?.hasChanges && (
        <>
          <h2>{t('Their changes', '对方的改动')}</h2>
          <Entries entries={their.entries} label={t('Their changes', '对方的改动')} />
        </>
      )}
    </section>
  );
}
