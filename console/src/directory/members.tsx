// The dialog that says who belongs to a group, role or post.

import { useState } from 'preact/hooks';
import { groupName } from '../api/groups';
import { renewDirectory } from '../api/known';
import { Asking, Entry, refusal, textIn } from '../kit/asking';
import { Picker } from '../kit/picker';
import { t } from '../words';
import { setMembers, type Membership } from './changes';

/** Without a name, it adds a group. A group exists for as long as it has members. */
export function Members({
  kind = 'groups',
  name,
  members = [],
}: {
  kind?: Membership;
  name?: string;
  members?: string[];
}) {
  const [ids, setIds] = useState(members);
  const act = async (fields: FormData) => {
    const group = name ?? textIn(fields, 'name');
    if (!name && !(group && ids.length))
      throw refusal(t('A group needs a name and at least one member.', '请填写名称，并至少选择一名成员。'));
    const [added, removed] = [ids.filter(it => !members.includes(it)), members.filter(it => !ids.includes(it))];
    await setMembers(kind, group, added, removed);
    renewDirectory();
    return t(`${groupName(group)} is saved.`, `已保存${groupName(group)}。`);
  };
  return (
    <Asking
      title={name ? t(`Members of ${groupName(name)}`, `${groupName(name)}的成员`) : t('Add a group', '添加用户组')}
      confirm={t('Save', '保存')}
      act={act}
    >
      {!name && <Entry label={t('Name', '名称')} name="name" required />}
      <div>
        <span class="caption">{t('Members', '成员')}</span>
        <Picker label={t('Members', '成员')} multiple value={ids} onChange={setIds} />
      </div>
      {name && !ids.length && (
        <p class="ga">
          {t(
            'Without members it disappears from the list, and steps that name it find nobody.',
            '没有成员后，它会从列表中消失，指定它的环节将找不到审批人。',
          )}
        </p>
      )}
    </Asking>
  );
}
