// The dialog for somebody who leaves: what depends on them, and who takes it over.

import { groupName } from '../api/groups';
import { departmentName, nameOf, person, renewDirectory } from '../api/known';
import { useLoad } from '../api/live';
import { may } from '../api/session';
import { Asking, refusal, Telling, textIn } from '../kit/asking';
import { closeDialog, openDialog } from '../kit/dialog';
import { Note, Waiting } from '../kit/parts';
import { One } from '../kit/picker';
import { joined, number, t } from '../words';
import { dutiesOf, handOver, titleOf, type Duties, type Left, type Part } from './succession';

const NAMED_MAX = 5;

interface Section {
  part: Part;
  title: string;
  names: string[];
  /** What a handover does with them. */
  does: string;
  isAllowed?: boolean;
}

function sectionsOf({ work, reports, departments, standIns, groups, processes }: Duties): Section[] {
  const sections: Section[] = [
    {
      part: 'work',
      title: t('Open tasks', '未处理的待办'),
      names: (work ?? []).map(titleOf),
      does: t('The successor decides them.', '交给接手人处理。'),
      isAllowed: may('administer'),
    },
    {
      part: 'reports',
      title: t('Departments and direct reports', '负责的部门和直属下级'),
      names: [...departments.map(it => departmentName(it.id)), ...reports.map(it => it.name ?? it.id)],
      does: t('The successor leads them.', '改由接手人担任负责人或上级。'),
    },
    {
      part: 'standIns',
      title: t('Stands in for', '担任代理人'),
      names: standIns.map(it => it.name ?? it.id),
      does: t('The successor stands in.', '改由接手人代理。'),
    },
    {
      part: 'groups',
      title: t('Groups without another member', '没有其他成员的用户组'),
      names: groups.map(it => groupName(it.name)),
      does: t('The successor joins them, and gets their rights.', '接手人加入这些用户组，并获得相应权限。'),
    },
    {
      part: 'processes',
      title: t('Processes that name them', '指定了此人的流程'),
      names: processes.map(({ name, steps }) =>
        steps.length ? t(`${name} (${joined(steps)})`, `${name}（${joined(steps)}）`) : name,
      ),
      does: t(
        'A new version names the successor, and the running requests of the current version move to it.',
        '发布改为接手人的新版本，当前版本中进行中的申请随之迁移。',
      ),
      isAllowed: may('deploy') && may('administer'),
    },
  ];
  return sections.filter(it => it.names.length);
}

function Duty({ part, title, names, does, isAllowed = true }: Section) {
  const more = names.length - NAMED_MAX;
  return (
    <label class="pick">
      <input type="checkbox" name="part" value={part} defaultChecked={isAllowed} disabled={!isAllowed} />
      <div class="grow">
        <span class="strong">{title}</span> <span class="q">{number(names.length)}</span>
        <div>
          {joined(names.slice(0, NAMED_MAX))}
          {more > 0 && t(` and ${number(more)} more`, '等')}
        </div>
        <p>{isAllowed ? does : t('You lack the right to hand these over.', '你没有交接这一项的权限。')}</p>
      </div>
    </label>
  );
}

function Remaining({ id, left }: { id: string; left: Left[] }) {
  return (
    <Telling title={t(`Some things remain with ${nameOf(id)}`, `部分事项仍在${nameOf(id)}名下`)}>
      <ul class="told">
        {left.map(it => (
          <li>
            <a class="az" href={it.path} onClick={closeDialog}>
              {it.title}
            </a>
            <p class="q">{it.why}</p>
          </li>
        ))}
      </ul>
    </Telling>
  );
}

export function Leaver({ id }: { id: string }) {
  const loaded = useLoad(() => dutiesOf(id), [id]);
  const [name, duties] = [nameOf(id), loaded.data];
  const title = t(`Handover for ${name}`, `${name}离职交接`);
  if (!duties)
    return (
      <Telling title={title}>
        <Waiting of={loaded} />
      </Telling>
    );
  const sections = sectionsOf(duties);
  const act = async (fields: FormData) => {
    const [to, parts] = [textIn(fields, 'successor'), fields.getAll('part') as Part[]];
    if (parts.length && !to) throw refusal(t('Choose a successor.', '请选择接手人。'));
    const left = await handOver(id, to, parts).finally(renewDirectory);
    if (left.length) return openDialog(<Remaining id={id} left={left} />);
    return parts.length
      ? t(`${nameOf(to)} has taken over from ${name}.`, `已交接给${nameOf(to)}。`)
      : t(`${name} is marked as having left.`, `已将${name}标记为离职。`);
  };
  return (
    <Asking title={title} confirm={sections.length ? t('Hand over', '确认交接') : t('Confirm', '确认')} act={act}>
      <p class="q">
        {person(id)?.disabled
          ? t('They get no new work, and can’t sign in.', '此人已不再收到待办，也不能登录。')
          : t('From now on they get no new work, and can’t sign in.', '确认后，此人不再收到待办，也不能登录。')}
      </p>
      {sections.length > 0 && <One label={t('Successor', '接手人')} name="successor" except={id} />}
      <div>
        {sections.map(it => (
          <Duty key={it.part} {...it} />
        ))}
        {!sections.length && duties.work && <Note>{t('There is nothing to hand over.', '没有需要交接的事项。')}</Note>}
      </div>
      {!duties.work && (
        <Note tone="ga">
          {t(
            'You may not see their tasks or all processes. Ask a process administrator to hand those over.',
            '你无权查看此人的待办和全部流程，请联系流程管理员交接。',
          )}
        </Note>
      )}
    </Asking>
  );
}
