// Who owns a process, who may edit it, and who must agree to a publication.

import { useState } from 'preact/hooks';
import { change, type Schema } from '../../api/client';
import { groupName } from '../../api/groups';
import { allDefinitions, nameOf } from '../../api/known';
import { useLoad } from '../../api/live';
import { may, session } from '../../api/session';
import { Asking, Telling } from '../../kit/asking';
import { openDialog } from '../../kit/dialog';
import { Labelled, Note } from '../../kit/parts';
import { Picker } from '../../kit/picker';
import { joined, t } from '../../words';
import { draft, key, takeState } from '../draft';

type People = Schema['NamedPeople'] | null | undefined;

/** The process in which the named people agree. Nobody has to choose it. */
export const AGREEMENT_KEY = 'quorate-publication';
const TITLE = t('Permissions', '权限');
const PARTS = [
  ['owners', t('Owners', '负责人'), t('edit, publish, and set these rights', '可以编辑、发布和设置权限')],
  ['editors', t('Editors', '编辑者'), t('edit and try', '可以编辑和试运行')],
  [
    'approvers',
    t('Must approve', '须同意的人'),
    t('each person, and one of each group', '每个人都要同意，每个组任一人同意'),
  ],
] as const;
const READERS = [
  'approvers',
  t('Reviewers', '审阅人'),
  t('read and try the draft; the process gets their names', '可以查看和试运行草稿，名单会交给该流程'),
] as const;

export const namesOf = (people: People) =>
  joined([...(people?.users ?? []).map(nameOf), ...(people?.groups ?? []).map(groupName)]);

/** The name of the process that decides about a publication. Whoever may not list processes reads its key. */
export function useDecider() {
  const id = draft.value.rights?.agreement_key;
  const { data } = useLoad(() => (id ? allDefinitions() : null), [id]);
  return data?.find(it => it.key === id)?.name ?? id;
}

export const openRights = () => openDialog(draft.value.may_publish ? <Setting /> : <Reading />);

function Reading() {
  const [rights, decider] = [draft.value.rights ?? {}, useDecider()];
  return (
    <Telling title={TITLE}>
      <dl class="facts">
        {PARTS.map(([part, label]) => (
          <>
            <dt>{label}</dt>
            <dd>{(part === 'approvers' && decider) || namesOf(rights[part]) || '–'}</dd>
          </>
        ))}
      </dl>
      <p class="q">{t('An owner can change this.', '负责人可以修改。')}</p>
    </Telling>
  );
}

function Setting() {
  const [rights, setRights] = useState(draft.value.rights ?? {});
  const { data = [] } = useLoad(allDefinitions, []);
  const processes = new Map(data.filter(it => it.key !== key.value).map(it => [it.key, it.name ?? it.key]));
  if (rights.agreement_key && !processes.has(rights.agreement_key))
    processes.set(rights.agreement_key, rights.agreement_key);
  processes.delete(AGREEMENT_KEY);
  const act = async () => {
    const reply = await change('put', '/v1/drafts/{definition_key}/rights', { definition_key: key.value, rights });
    takeState(reply.draft!);
    return t('Permissions saved', '权限已保存');
  };
  const part = ([name, label, does]: (typeof PARTS)[number] | typeof READERS) => {
    const { users = [], groups = [] } = rights[name] ?? {};
    const set = (people: People) => setRights({ ...rights, [name]: { users, groups, ...people } });
    return (
      <div class="named" key={name}>
        <p>
          <span class="strong">{label}</span> <span class="q">{does}</span>
        </p>
        <Picker label={label} multiple value={users} onChange={users => set({ users })} />
        <Picker
          label={t(`${label}: groups`, `${label}：用户组`)}
          kind="groups"
          multiple
          value={groups}
          onChange={groups => set({ groups })}
        />
      </div>
    );
  };
  const { users = [], groups = [] } = rights.owners ?? {};
  const { user, groups: own } = session.value;
  const staysOwner =
    may('deploy', key.value) || users.includes(user) || groups.some(it => it === '*' || own.includes(it));
  return (
    <Asking title={TITLE} confirm={t('Save', '保存')} act={act}>
      {PARTS.slice(0, 2).map(part)}
      <Labelled label={t('Who approves a publication', '发布由谁决定')}>
        <select
          class="in"
          value={rights.agreement_key ?? ''}
          onChange={it => setRights({ ...rights, agreement_key: it.currentTarget.value || undefined })}
        >
          <option value="">{t('The owner, and those named below', '负责人，以及下面指定的人')}</option>
          {[...processes].map(([id, name]) => (
            <option value={id}>{t(`The process “${name}”`, `流程“${name}”`)}</option>
          ))}
        </select>
      </Labelled>
      {part(rights.agreement_key ? READERS : PARTS[2])}
      {staysOwner ? (
        <p class="f">{t('Whoever may deploy this process is an owner too.', '有权部署这个流程的人也是负责人。')}</p>
      ) : (
        <Note tone="ga" icon="alert">
          {t('You will no longer be an owner, and can’t change this again.', '保存后你不再是负责人，无法再修改这里。')}
        </Note>
      )}
    </Asking>
  );
}
