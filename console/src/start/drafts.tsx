// The requests that the person has begun and not submitted. The server keeps one for each process.

import { get, type Schema, type Variables } from '../api/client';
import { preferences, setPreference } from '../api/known';
import { useLoad } from '../api/live';
import { dropUnsent } from '../api/unsent';
import { fieldsAt, isEmpty, textOf } from '../form/fields';
import { Asking } from '../kit/asking';
import { openDialog } from '../kit/dialog';
import { Emblem } from '../kit/emblem';
import { IconButton } from '../kit/parts';
import { t } from '../words';

const PREFIX = 'draft:';
const FIELDS_MAX = 3;

/** The name of the preference that holds the draft of a process. */
export const draftName = (key: string) => PREFIX + key;

/** The name under which a tab keeps what is typed. `from` is the request that it copies. */
export const unsentNameOf = ({ key, version }: { key: string; version: number }, from = '') =>
  `start ${key} ${version} ${from}`;

function Draft({ id, values, of }: { id: string; values: Variables; of?: Schema['Startable'] }) {
  const loaded = useLoad(() => get('/v1/definitions/{definition_key}', { definition_key: id }), [id]).data;
  const name = of?.name ?? loaded?.definition?.name ?? id;
  const filled = fieldsAt(loaded?.form ?? [], () => 'read').filter(
    it => it.type !== 'table' && !isEmpty(values[it.name]),
  );
  const gist = filled.slice(0, FIELDS_MAX).map(it => `${it.label} ${textOf(it, values[it.name])}`);
  const discard = async () => {
    await setPreference(draftName(id), null);
    if (of) dropUnsent(unsentNameOf(of));
    return t('The draft is deleted.', '草稿已删除。');
  };
  const title = t(`Delete the draft of “${name}”`, `删除“${name}”的草稿`);
  const asking = (
    <Asking title={title} confirm={t('Delete', '删除')} destroys act={discard}>
      <p>{t('What you have entered is lost.', '已填写的内容将无法恢复。')}</p>
    </Asking>
  );
  return (
    <div class="begun">
      <a href={`/start/${encodeURIComponent(id)}`}>
        <Emblem name={of?.icon} />
        <span class="grow">
          <b class="cut">{name}</b>
          <small>{of ? gist.join(' · ') : t('You can’t start this at present', '目前不能发起')}</small>
        </span>
      </a>
      <IconButton icon="bin" label={title} onClick={() => openDialog(asking)} />
    </div>
  );
}

export function Drafts({ startable }: { startable: Schema['Startable'][] }) {
  const drafts = Object.entries(preferences() ?? {}).filter(
    ([name, values]) => name.startsWith(PREFIX) && Object.values(values ?? {}).some(it => !isEmpty(it)),
  );
  if (!drafts.length) return null;
  const title = t('Your drafts', '我的草稿');
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      {drafts.map(([name, values]) => {
        const id = name.slice(PREFIX.length);
        return <Draft key={id} id={id} values={values as Variables} of={startable.find(it => it.key === id)} />;
      })}
    </section>
  );
}
