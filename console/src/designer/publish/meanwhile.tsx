// Somebody has published while this draft was changed. Both sets of changes are shown, and then brought together.

import { useMemo } from 'preact/hooks';
import { get } from '../../api/client';
import { nameOf } from '../../api/known';
import { useLoad } from '../../api/live';
import { Note } from '../../kit/parts';
import { joined, t } from '../../words';
import { mergeContent, type File } from '../content';
import { draft, key, mayEdit, others, process, replace } from '../draft';
import { parse } from '../file/xml';
import { replacedWith } from '../others';
import { titleOfFile } from './changes';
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
        <p class="strong">{t(`${who} has since published version ${version}`, `${who}已经发布了第${version}版`)}</p>
        <p>
          {base
            ? t('Merge their changes into your draft. Yours are kept.', '把对方的改动并入你的草稿，你的改动会保留。')
            : t(
                'Your draft is not based on that version, so publishing would replace it.',
                '你的草稿不是从它开始的，发布后会整个替换它。',
              )}
        </p>
        {conflicts.map(it => (
          <p class="conflict">{it}</p>
        ))}
        {mayEdit.value && (
          <button class="btn sm" onClick={() => replace({ main: content.main, others: content.others }, version)}>
            {base ? t('Merge their changes', '并入对方的改动') : t('Continue with my draft', '继续使用我的草稿')}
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

/** Tables or called processes of the draft were published by themselves since. */
export function Overtaken({ by }: { by: File[] }) {
  const names = joined(by.map(it => `“${titleOfFile(parse(it.xml))}”`));
  const take = () => replace({ others: others.value.map(own => by.find(it => it.name === own.name) ?? own) });
  return (
    <section class="meanwhile">
      <Note tone="ga" icon="alert">
        <p class="strong">{t(`Somebody has since changed ${names}`, `${names}已被他人修改`)}</p>
        <p>
          {t(
            'This draft has an older copy, and would overwrite that change.',
            '草稿里还是旧的内容，发布会覆盖对方的改动。',
          )}
        </p>
        {mayEdit.value && (
          <button class="btn sm" onClick={take}>
            {t('Use the newer one', '改用新版本')}
          </button>
        )}
      </Note>
    </section>
  );
}

/** A file is published with all of its processes. */
export function Replaced() {
  const { data } = useLoad(() => replacedWith(process.value), [process.value.xml]);
  if (!data?.length) return null;
  const names = joined(data.map(it => `“${it}”`));
  return (
    <section class="meanwhile">
      <Note tone="ga" icon="alert">
        {t(
          `This file also holds ${names}, which differs from the published version. Publishing replaces that too.`,
          `这个文件里还有${names}，内容与正在运行的不同。发布时也会替换它。`,
        )}
      </Note>
    </section>
  );
}
