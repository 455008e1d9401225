// The dialogs of those who keep the directory: a person, a department, and a whole file.

import { useState } from 'preact/hooks';
import { change, get, type Schema } from '../api/client';
import { nameOf } from '../api/known';
import { Asking, Entry, listIn, refusal, Telling, textIn } from '../kit/asking';
import { openDialog } from '../kit/dialog';
import { Labelled, Note } from '../kit/parts';
import { Picker } from '../kit/picker';
import { go } from '../route';
import { number, t } from '../words';
import { changed, ifAny, importFile, readPerson, write, type Person } from './changes';

export const CHANNELS = {
  mail: t('Mail', '邮件'),
  dingtalk: t('DingTalk', '钉钉'),
  wecom: t('WeCom', '企业微信'),
  feishu: t('Feishu', '飞书'),
};
export const MEMBERSHIPS = { groups: t('Groups', '用户组'), roles: t('Roles', '角色'), posts: t('Posts', '岗位') };
export const entriesOf = <T extends object>(of: T) => Object.entries(of) as [keyof T & string, T[keyof T]][];
export const personPath = (id: string) => `/directory/${encodeURIComponent(id)}`;

const taken = (id: string) => refusal(t(`The id ${id} is taken.`, `标识${id}已被使用。`));

/** One person or department, as a named field of a dialog. */
export function One({
  label,
  name,
  value,
  kind,
  except,
}: {
  label: string;
  name: string;
  value?: string | null;
  kind?: 'departments';
  except?: string;
}) {
  const [ids, setIds] = useState(value ? [value] : []);
  return (
    <div>
      <span class="caption">{label}</span>
      <Picker label={label} kind={kind} value={ids} onChange={setIds} except={except ? [except] : []} />
      <input type="hidden" name={name} value={ids[0] ?? ''} />
    </div>
  );
}

export function EditPerson({ person }: { person?: Person }) {
  const act = async (fields: FormData) => {
    const id = person?.id ?? textIn(fields, 'id');
    const texts = ['name', 'title', 'department', 'leader', 'language', ...Object.keys(CHANNELS)].map(it => [
      it,
      textIn(fields, it) || null,
    ]);
    // A name of a group may have commas itself, so a field that was not touched is not divided.
    const lists = entriesOf(MEMBERSHIPS).map(([it]) => [
      it,
      person?.[it].join(', ') === fields.get(it) ? person[it] : listIn(fields, it),
    ]);
    const typed: Partial<Person> = { ...Object.fromEntries([...texts, ...lists]), disabled: fields.has('disabled') };
    if (!person && (await ifAny(readPerson(id)))) throw taken(id);
    const entry = person
      ? { ...(await readPerson(id)), ...changed(person, typed), absences: undefined, muted: undefined }
      : { id, ...typed };
    await write({ people: [entry] });
    go(personPath(id) + location.search);
    return t(`${typed.name ?? id} is saved.`, `已保存${typed.name ?? id}。`);
  };
  return (
    <Asking
      title={person ? t(`Edit ${nameOf(person.id)}`, `编辑${nameOf(person.id)}`) : t('Add a person', '添加人员')}
      confirm={t('Save', '保存')}
      act={act}
    >
      <div class="pair">
        <Entry
          label={t('User name', '用户名')}
          name="id"
          value={person?.id}
          required={!person}
          readOnly={Boolean(person)}
        />
        <Entry label={t('Full name', '姓名')} name="name" value={person?.name} />
        <One label={t('Department', '部门')} name="department" kind="departments" value={person?.department} />
        <One label={t('Direct leader', '直属上级')} name="leader" value={person?.leader} except={person?.id} />
        <Entry label={t('Title', '职务')} name="title" value={person?.title} />
        {entriesOf(MEMBERSHIPS).map(([name, label]) => (
          <Entry
            label={label}
            name={name}
            value={person?.[name].join(', ')}
            placeholder={t('with commas between', '多个用逗号分隔')}
          />
        ))}
        {entriesOf(CHANNELS).map(([name, label]) => (
          <Entry label={label} name={name} value={person?.[name]} />
        ))}
        <Labelled label={t('Language of notices', '通知语言')}>
          <select class="in" name="language">
            {[
              ['', t('Default', '默认')],
              ['en', 'English'],
              ['zh', '中文'],
            ].map(([value, words]) => (
              <option value={value} selected={value === (person?.language ?? '')}>
                {words}
              </option>
            ))}
          </select>
        </Labelled>
      </div>
      <label class="ticked">
        <input type="checkbox" name="disabled" defaultChecked={person?.disabled} />
        {t('Has left: gets no work, and can’t sign in', '已离职：不再分配待办，也不能登录')}
      </label>
    </Asking>
  );
}

export function RemovePerson({ id }: { id: string }) {
  const name = nameOf(id);
  const act = async () => {
    await change('delete', '/v1/directory/people/{person_id}', { person_id: id });
    go(`/directory${location.search}`);
    return t(`${name} is removed.`, `已删除${name}。`);
  };
  return (
    <Asking title={t(`Remove ${name}`, `删除${name}`)} confirm={t('Remove', '删除')} destroys act={act}>
      <ul class="told">
        <li>
          {t(
            'They get no new work, and can’t sign in. Their password, tokens and roles no longer work.',
            '此人不再收到待办，也不能登录；密码、令牌和角色随之失效。',
          )}
        </li>
        <li>
          {t('Their open work stays with them until somebody hands it over.', '现有待办仍在此人名下，需要另行转交。')}
        </li>
        <li>
          {t(
            'Their decisions stay in the record, under their user name. To keep the full name, mark them as having left instead.',
            '已作的决定以用户名保留在记录中。如需保留姓名，请改为标记“已离职”。',
          )}
        </li>
      </ul>
    </Asking>
  );
}

export function EditDepartment({ department }: { department?: Schema['Department'] }) {
  const act = async (fields: FormData) => {
    const id = department?.id ?? textIn(fields, 'id');
    const [name, parent, leader] = ['name', 'parent', 'leader'].map(it => textIn(fields, it) || null);
    const now = (await ifAny(get('/v1/directory/departments/{department_id}', { department_id: id })))?.department;
    if (now && !department) throw taken(id);
    await write({
      departments: [now ? { ...now, ...changed(department!, { name, parent, leader }) } : { id, name, parent, leader }],
    });
    return t(`${name ?? id} is saved.`, `已保存${name ?? id}。`);
  };
  return (
    <Asking
      title={department ? t('Edit the department', '编辑部门') : t('Add a department', '添加部门')}
      confirm={t('Save', '保存')}
      act={act}
    >
      <div class="pair">
        <Entry
          label={t('Id', '标识')}
          name="id"
          value={department?.id}
          required={!department}
          readOnly={Boolean(department)}
        />
        <Entry label={t('Name', '名称')} name="name" value={department?.name} />
        <One
          label={t('Part of', '上级部门')}
          name="parent"
          kind="departments"
          value={department?.parent}
          except={department?.id}
        />
        <One label={t('Leader', '负责人')} name="leader" value={department?.leader} />
      </div>
    </Asking>
  );
}

const NOTICES_MAX = 20;

export function Import() {
  const [replaces, setReplaces] = useState(false);
  const act = async (fields: FormData) => {
    const file = fields.get('file') as File;
    const query = { resource: file.name, replace: String(replaces), removes_max: textIn(fields, 'removes_max') || '0' };
    const { written, removed, people, departments, notices } = await importFile(
      file,
      /\.csv$/i.test(file.name) ? 'text/csv' : 'application/json',
      query,
    );
    openDialog(
      <Telling title={t(`${file.name} is imported`, `已导入${file.name}`)}>
        <p>
          {t(
            `${number(written)} new or changed, ${number(removed)} removed. People now: ${number(people)}; departments: ${number(departments)}.`,
            `新增或修改${number(written)}项，删除${number(removed)}项。现有${number(people)}人、${number(departments)}个部门。`,
          )}
        </p>
        {notices.length > 0 && (
          <Note tone="ga">
            {notices.slice(0, NOTICES_MAX).map(it => (
              <p>{it}</p>
            ))}
            {notices.length > NOTICES_MAX && '…'}
          </Note>
        )}
      </Telling>,
    );
  };
  return (
    <Asking title={t('Import a file', '导入文件')} confirm={t('Import', '导入')} destroys={replaces} act={act}>
      <p class="q">
        {t(
          'Each entry of the file replaces the one with its id. If anything is wrong, nothing is imported. A CSV file begins with the names of its columns:',
          '文件中的每一项替换同一标识的原有内容；只要有错误，就不导入任何内容。CSV文件的第一行是列名：',
        )}
      </p>
      <p class="verbatim">{'kind,id,name,department,leader,groups\nperson,ann,Ann Lee,sales,bob,clerks;board'}</p>
      <Labelled label={t('JSON or CSV, in UTF-8', 'JSON或CSV，UTF-8编码')}>
        <input class="in" type="file" name="file" accept=".json,.csv" required />
      </Labelled>
      <label class="ticked">
        <input type="checkbox" checked={replaces} onChange={it => setReplaces(it.currentTarget.checked)} />
        {t('Remove people and departments that are not in the file', '删除文件中没有的人员和部门')}
      </label>
      {replaces && (
        <Labelled label={t('How many may be removed, if more than a tenth', '超过十分之一时，最多允许删除的数量')}>
          <input class="in" type="number" min={0} name="removes_max" />
        </Labelled>
      )}
    </Asking>
  );
}
