// The people, the departments and the groups of the directory, each as a table.

import { useMemo } from 'preact/hooks';
import { groupName } from '../api/groups';
import { departmentName, nameOf, type Directory } from '../api/known';
import { may } from '../api/session';
import { openDialog } from '../kit/dialog';
import { Empty, Who } from '../kit/parts';
import { hasPinyin, soundsLike } from '../kit/pinyin';
import { Rows } from '../kit/rows';
import { Line, LINE_HEIGHT, useRowKeys, type Column } from '../kit/table';
import { go, parameter } from '../route';
import { joined, t } from '../words';
import { MEMBERSHIPS, type Person } from './changes';
import { EditDepartment, entriesOf, personPath } from './edit';
import { Members } from './members';
import { absenceNow } from './person';
import { byKey, leaderOf, treeOf, type Branch } from './tree';

interface Props {
  all: Directory;
  /** What is searched for, in small letters. */
  wanted: string;
}

function Table<T>({
  rows,
  columns,
  pathOf,
  label,
  isOn,
}: {
  rows: T[];
  columns: Column<T>[];
  pathOf(row: T): string;
  label: string;
  isOn?(row: T): boolean;
}) {
  const at = useRowKeys(rows, it => go(pathOf(it)));
  if (!rows.length) return <Empty title={t('No matches', '没有找到')} />;
  const [first, ...rest] = columns;
  const linked = [{ ...first, draw: (it: T) => <a href={pathOf(it)}>{(first.draw ?? first.value)(it)}</a> }, ...rest];
  const draw = (row: T, index: number) => (
    <Line
      key={pathOf(row)}
      columns={linked}
      row={row}
      class={`${isOn?.(row) ? 'on' : ''} ${index === at ? 'at' : ''}`}
      onClick={() => go(pathOf(row))}
    />
  );
  return (
    <Rows
      rows={rows}
      heightOf={() => LINE_HEIGHT}
      draw={draw}
      at={at}
      label={label}
      head={<Line columns={columns} />}
    />
  );
}

function stateOf(person: Person) {
  const substitute = absenceNow(person)?.substitute;
  return person.disabled
    ? t('Has left', '已离职')
    : substitute && t(`${nameOf(substitute)} stands in`, `由${nameOf(substitute)}代理`);
}

const columnsOf = (all: Directory): Column<Person>[] => [
  { label: t('Name', '姓名'), width: 180, value: it => it.name, draw: it => <Who id={it.id} /> },
  { label: t('Job title', '职位'), class: 'q', value: it => it.title },
  { label: t('Department', '部门'), width: 150, value: it => it.department && departmentName(it.department) },
  {
    label: t('Manager', '上级'),
    width: 120,
    class: 'q spare',
    value: it => leaderOf(all, it) && nameOf(leaderOf(all, it)!),
  },
  { label: t('Groups', '用户组'), class: 'q spare', value: it => joined(it.groups.map(groupName)) },
  {
    label: t('Away', '不在岗'),
    width: 170,
    value: stateOf,
    draw: it => stateOf(it) && <span class={`tag ${it.disabled ? '' : 'ga'}`}>{stateOf(it)}</span>,
  },
];

/** The parameters of the address that narrow the people. */
export const NARROWING = ['department', ...Object.keys(MEMBERSHIPS)];

export function People({ all, wanted, open }: Props & { open: string }) {
  const [department, ...names] = NARROWING.map(parameter);
  const rows = useMemo(() => {
    const belongs = (it: Person) =>
      (!department || it.department === department) &&
      entriesOf(MEMBERSHIPS).every(([kind], at) => !names[at] || it[kind].includes(names[at]));
    const text = (it: Person) =>
      [it.id, it.name, it.title, it.mail, all.departments.get(it.department ?? '')?.name, ...it.groups]
        .join(' ')
        .toLowerCase();
    const fits = (it: Person) => !wanted || text(it).includes(wanted) || soundsLike(it.name, wanted, true);
    return [...all.people.values()].filter(it => belongs(it) && fits(it));
  }, [all, wanted, hasPinyin(), department, ...names]);
  return (
    <Table
      rows={rows}
      columns={columnsOf(all)}
      pathOf={it => personPath(it.id) + location.search}
      isOn={it => it.id === open}
      label={t('People', '人员')}
    />
  );
}

export function Departments({ all, wanted }: Props) {
  const rows = useMemo(
    () => treeOf(all).filter(it => `${it.id} ${it.name ?? ''}`.toLowerCase().includes(wanted)),
    [all, wanted],
  );
  const edit = (it: Branch) => (
    <button
      class="btn bare sm"
      aria-label={t(`Edit ${departmentName(it.id)}`, `编辑${departmentName(it.id)}`)}
      onClick={() => openDialog(<EditDepartment department={it} />)}
    >
      {t('Edit…', '编辑…')}
    </button>
  );
  const columns: Column<Branch>[] = [
    {
      label: t('Department', '部门'),
      width: 320,
      value: it => it.name,
      draw: it => <span style={{ marginLeft: `${it.depth * 20}px` }}>{it.name ?? it.id}</span>,
    },
    {
      label: t('Head', '负责人'),
      width: 200,
      value: it => it.leader,
      draw: it => it.leader && <Who id={it.leader} />,
    },
    { label: t('People', '人数'), width: 60, class: 'r', value: it => it.count },
    { label: '', class: 'r acts', value: () => '', draw: it => may('manage-people') && edit(it) },
  ];
  return (
    <Table
      rows={rows}
      columns={columns}
      pathOf={it => `/directory?${new URLSearchParams({ department: it.id })}`}
      label={t('Departments', '部门')}
    />
  );
}

const NAMED_MAX = 20;

export function Groups({ all, wanted }: Props) {
  const groups = useMemo(
    () =>
      entriesOf(MEMBERSHIPS).flatMap(([kind]) =>
        [...byKey(all.people.values(), it => it[kind])]
          .sort((a, b) => a[0].localeCompare(b[0]))
          .map(([name, members]) => ({ kind, name, members })),
      ),
    [all],
  );
  const edit = ({ kind, name, members }: (typeof groups)[number]) => (
    <button
      class="btn bare sm"
      aria-label={t(`Edit the members of ${groupName(name)}`, `编辑${groupName(name)}的成员`)}
      onClick={() => openDialog(<Members kind={kind} name={name} members={members.map(it => it.id)} />)}
    >
      {t('Members…', '成员…')}
    </button>
  );
  const columns: Column<(typeof groups)[number]>[] = [
    { label: t('Name', '名称'), width: 160, value: it => groupName(it.name) },
    {
      label: t('Kind', '类别'),
      width: 80,
      class: 'q',
      value: it => ({ groups: t('Group', '用户组'), roles: t('Role', '角色'), posts: t('Post', '岗位') })[it.kind],
    },
    { label: t('People', '人数'), width: 60, class: 'r', value: it => it.members.length },
    {
      label: t('Members', '成员'),
      class: 'q',
      value: it => joined(it.members.slice(0, NAMED_MAX).map(member => member.name ?? member.id)),
    },
    { label: '', width: 90, class: 'r acts', value: () => '', draw: it => may('manage-people') && edit(it) },
  ];
  const rows = groups.filter(it => `${it.name} ${groupName(it.name)}`.toLowerCase().includes(wanted));
  return (
    <Table
      rows={rows}
      columns={columns}
      pathOf={it => `/directory?${new URLSearchParams({ [it.kind]: it.name })}`}
      label={t('Groups', '用户组')}
    />
  );
}
