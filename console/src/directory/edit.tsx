// The dialogs of those who keep the directory: a person and a department.

import { change, get, type Schema } from '../api/client';
import { nameOf, renewDirectory } from '../api/known';
import { Asking, Entry, listIn, refusal, textIn } from '../kit/asking';
import { openDialog } from '../kit/dialog';
import { Labelled } from '../kit/parts';
import { One } from '../kit/picker';
import { go } from '../route';
import { t } from '../words';
import { changed, ifAny, MEMBERSHIPS, readPerson, write, type Person } from './changes';
import { Leaver } from './leaver';

export const CHANNELS = {
  mail: t('Email', '邮箱'),
  dingtalk: t('DingTalk', '钉钉'),
  wecom: t('WeCom', '企业微信'),
  feishu: t('Feishu', '飞书'),
};
export const entriesOf = <T extends object>(of: T) => Object.entries(of) as [keyof T & string, T[keyof T]][];
export const personPath = (id: string) => `/directory/${encodeURIComponent(id)}`;

const taken = (id: string) => refusal(t(`The id ${id} is taken.`, `标识${id}已被使用。`));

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
    if (person && !person.disabled && typed.disabled) return (renewDirectory(), openDialog(<Leaver id={id} />));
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
        <One label={t('Direct manager', '直属上级')} name="leader" value={person?.leader} except={person?.id} />
        <Entry label={t('Job title', '职位')} name="title" value={person?.title} />
        {entriesOf(MEMBERSHIPS).map(([name, label]) => (
          <Entry
            label={label}
            name={name}
            value={person?.[name].join(', ')}
            placeholder={t('separated by commas', '多个用逗号分隔')}
          />
        ))}
        {entriesOf(CHANNELS).map(([name, label]) => (
          <Entry label={label} name={name} value={person?.[name]} />
        ))}
        <Labelled label={t('Language of notifications', '通知语言')}>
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
          {t('Their open work stays with them, so hand it over first.', '现有待办仍在此人名下，请先办理离职交接。')}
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
          label={t('Parent department', '上级部门')}
          name="parent"
          kind="departments"
          value={department?.parent}
          except={department?.id}
        />
        <One label={t('Head', '负责人')} name="leader" value={department?.leader} />
      </div>
    </Asking>
  );
}
