// Roles give rights to groups and people.

import { change, get, type Schema } from '../api/client';
import { nameOf } from '../api/known';
import { useLoad } from '../api/live';
import { openSession } from '../api/session';
import { Asking, Entry, listIn, OWN_CHANGES, refusal, textIn } from '../kit/asking';
import { openDialog } from '../kit/dialog';
import type { Column } from '../kit/table';
import { joined, t } from '../words';
import { actions, Listing, opener } from './listing';
import { RightFields, Rights, rightsIn } from './rights';

type Role = Schema['SetRoleRequest'];

const readRoles = async () => (await get('/v1/roles')).roles;
const holders = (role: Role) =>
  joined([
    ...role.groups.map(it => (it === '*' ? t('Everybody', '所有人') : t(`group ${it}`, `用户组${it}`))),
    ...role.people.map(nameOf),
  ]);

const COLUMNS: Column<Role>[] = [
  { label: t('Role', '角色'), width: 160, class: 'strong', value: it => it.name },
  { label: t('Rights', '权限'), value: it => joined(it.rights), draw: it => <Rights of={it.rights} /> },
  { label: t('Who has it', '授予'), width: 300, value: holders },
  actions(it => [
    opener(t('Edit', '编辑'), it.name, <EditRole role={it} />),
    opener(t('Remove', '删除'), it.name, <RemoveRole role={it} />),
  ]),
];

export function Roles() {
  return (
    <Listing
      of={useLoad(readRoles, [], OWN_CHANGES)}
      columns={COLUMNS}
      label={t('Roles', '角色')}
      empty={t('No roles yet', '还没有角色')}
      says={t(
        'Everybody can handle their own tasks. Anything else needs a right.',
        '每个人都可以处理自己的待办，其他操作都需要权限。',
      )}
    >
      <button class="btn" onClick={() => openDialog(<EditRole />)}>
        {t('Add a role…', '添加角色…')}
      </button>
    </Listing>
  );
}

function EditRole({ role }: { role?: Role }) {
  const act = async (fields: FormData) => {
    const name = role?.name ?? textIn(fields, 'name');
    // A name may have commas itself, so a field that was not touched is not divided.
    const [groups, people] = (['groups', 'people'] as const).map(it =>
      role?.[it].join(', ') === fields.get(it) ? role[it] : listIn(fields, it),
    );
    if (JSON.stringify((await readRoles()).find(it => it.name === name)) !== JSON.stringify(role)) {
      throw refusal(
        role
          ? t(
              'Somebody has changed this role meanwhile. Reload the page to see it.',
              '这个角色已被他人修改，请刷新页面后再看。',
            )
          : t(`There is a role ${name} already.`, `角色${name}已经存在。`),
      );
    }
    await change('put', '/v1/roles/{name}', { name, rights: rightsIn(fields), groups, people });
    await openSession();
    return t(`The role ${name} is saved.`, `角色${name}已生效。`);
  };
  return (
    <Asking
      title={role ? t(`Edit the role ${role.name}`, `编辑角色${role.name}`) : t('Add a role', '添加角色')}
      confirm={t('Save', '保存')}
      act={act}
    >
      {!role && <Entry label={t('Name', '名称')} name="name" required />}
      <div class="pair">
        <Entry
          label={t('Groups; * is everybody', '用户组（*表示所有人）')}
          name="groups"
          value={role?.groups.join(', ')}
          placeholder={t('separated by commas', '多个用逗号分隔')}
        />
        <Entry
          label={t('People and systems', '人员或系统')}
          name="people"
          value={role?.people.join(', ')}
          placeholder={t('their user names', '填写用户名')}
        />
      </div>
      <RightFields given={role?.rights} />
    </Asking>
  );
}

function RemoveRole({ role }: { role: Role }) {
  const act = async () => {
    await change('delete', '/v1/roles/{name}', { name: role.name });
    await openSession();
    return t(`The role ${role.name} is removed.`, `已删除角色${role.name}。`);
  };
  return (
    <Asking
      title={t(`Remove the role ${role.name}`, `删除角色${role.name}`)}
      confirm={t('Remove', '删除')}
      destroys
      act={act}
    >
      <p>
        {t(
          'Its rights end at once, unless another role gives them too.',
          '这些权限立即失效，除非其他角色也授予了它们。',
        )}
      </p>
      <dl class="facts">
        <dt>{t('Who has it', '授予')}</dt>
        <dd>{holders(role) || t('Nobody', '无人')}</dd>
        <dt>{t('Rights', '权限')}</dt>
        <dd>{joined(role.rights)}</dd>
      </dl>
    </Asking>
  );
}
