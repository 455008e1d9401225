// The published versions and the earlier saves of the draft. Each can be compared with the draft, and brought back.

import { get, pages } from '../../api/client';
import { nameOf } from '../../api/known';
import { useLoad } from '../../api/live';
import { Telling } from '../../kit/asking';
import { closeDialog, toast, toastProblem } from '../../kit/dialog';
import { Waiting } from '../../kit/parts';
import { parameter, setParameters } from '../../route';
import { joined, t, when } from '../../words';
import { draft, key, mayEdit, replace } from '../draft';
import { ifKnown } from '../others';
import { publishedFiles, savedFiles, versionWords } from './files';

const LISTED_VERSIONS_MAX = 1000;

/** A published version, or a save of the draft. */
interface Earlier {
  kind: 'version' | 'save';
  version: number;
}

/** The earlier state that the address names for the comparison. */
export function against(): Earlier | undefined {
  const kind = (['version', 'save'] as const).find(it => +parameter(it) > 0);
  return kind && { kind, version: +parameter(kind) };
}

export const compareWith = (it?: Earlier) =>
  setParameters({ version: '', save: '', ...(it && { [it.kind]: `${it.version}` }) });
export const filesOf = ({ kind, version }: Earlier) => (kind === 'save' ? savedFiles : publishedFiles)(version);
export const wordsOf = ({ kind, version }: Earlier) =>
  kind === 'save' ? t(`save ${version}`, `第${version}次保存`) : versionWords(version);

/** Puts the files into the draft, as one step of undo. The cases stay as they are. */
export async function bringBack(earlier: Earlier) {
  const of = key.value;
  const files = await filesOf(earlier).catch(toastProblem);
  // Another draft may be open by now.
  if (!files || key.value !== of || !replace({ main: files.main, others: files.others })) return;
  closeDialog();
  compareWith();
  const name = wordsOf(earlier);
  toast({ words: t(`The draft is ${name} again. It is not published yet.`, `草稿已恢复为${name}，尚未发布。`) });
}

function Row({ of, at, by, note, isNow }: { of: Earlier; at: string; by: string; note?: string; isNow: boolean }) {
  const name = wordsOf(of);
  return (
    <li aria-label={name}>
      <div class="grow">
        <span class="strong">{name[0].toUpperCase() + name.slice(1)}</span>{' '}
        {isNow && <span class="tag ma">{of.kind === 'save' ? t('newest', '最新') : t('live', '使用中')}</span>}
        <p class="q">
          {when(at)} · {by}
        </p>
        {note && <p>{note}</p>}
      </div>
      <button class="btn bare sm" onClick={() => (closeDialog(), compareWith(of))}>
        {t('Compare', '对比')}
      </button>
      {mayEdit.value && (
        <button class="btn sm" onClick={() => bringBack(of)}>
          {t('Restore', '恢复')}
        </button>
      )}
    </li>
  );
}

async function loadVersions() {
  const of = { definition_key: key.value };
  const [deployed, published, saves] = await Promise.all([
    pages(
      page => get('/v1/definitions', { ...of, ...page }),
      it => it.definitions,
      LISTED_VERSIONS_MAX,
    ),
    ifKnown(get('/v1/definitions/{definition_key}/publications', of)),
    get('/v1/drafts/{definition_key}/versions', of),
  ]);
  return { deployed: deployed.items, publications: published?.publications ?? [], saves: saves.versions };
}

export function Versions() {
  const loaded = useLoad(loadVersions, [draft.value.version, draft.value.deployed_version], { keeps: true });
  const { deployed = [], publications = [], saves = [] } = loaded.data ?? {};
  const published = ({ version, deployed_at, resource }: (typeof deployed)[number]) => {
    const own = publications.find(it => it.version === version);
    const agreed = joined(own?.agreed_by.map(nameOf) ?? []);
    const by = own ? nameOf(own.asked_by) + (agreed && t(`, approved by ${agreed}`, `，${agreed}同意`)) : resource;
    return (
      <Row
        of={{ kind: 'version', version }}
        at={deployed_at}
        by={by}
        note={own?.note}
        isNow={version === deployed[0].version}
      />
    );
  };
  return (
    <Telling title={t('Versions', '版本')}>
      {!loaded.data && <Waiting of={loaded} />}
      {loaded.data && (
        <div class="earlier scroll">
          <h3>{deployed.length ? t('Published', '已发布') : t('Nothing is published yet', '还没有发布过')}</h3>
          <ul>{deployed.map(published)}</ul>
          {saves.length > 0 && <h3>{t('Saved drafts', '草稿的保存记录')}</h3>}
          <ul>
            {saves.map(({ version, saved_at, saved_by }, at) => (
              <Row of={{ kind: 'save', version }} at={saved_at} by={nameOf(saved_by)} isNow={!at} />
            ))}
          </ul>
        </div>
      )}
    </Telling>
  );
}
