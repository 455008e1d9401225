// Figures about one process: where the time goes, who has how much, what is overdue and what is returned.

import type { ComponentChildren } from 'preact';
import { get, pages, type Schema } from '../api/client';
import { groupName } from '../api/groups';
import { allDefinitions, nameOf } from '../api/known';
import { useLoad } from '../api/live';
import { may } from '../api/session';
import { IconButton, Empty, Note, Waiting, Who } from '../kit/parts';
import { saveCsv, type Column } from '../kit/table';
import { go, parameter, setParameters, useTitle } from '../route';
import { count, duration, joined, number, since, t, when } from '../words';
import { openExport } from './export';

type Figures = Schema['ReportLine'];
type Task = Schema['Task'];

const PERIODS = [
  ['7', t('7 days', '近7天')],
  ['30', t('30 days', '近30天')],
  ['90', t('90 days', '近90天')],
  ['all', t('All', '全部')],
];
const OVERDUE_MAX = 200;

async function read(definition_key: string, period: string) {
  const since = period === 'all' ? undefined : new Date(Date.now() - Number(period) * 86_400_000).toJSON();
  const due_before = new Date().toJSON();
  const [report, overdue] = await Promise.all([
    get('/v1/definitions/{definition_key}/report', { definition_key, since }),
    pages(
      page => get('/v1/tasks', { definition_key, due_before, sort: 'due', ...page }),
      it => it.tasks,
      OVERDUE_MAX,
    ),
  ]);
  return { report, overdue };
}

export function Reports({ id }: { id: string }) {
  const listed = useLoad(allDefinitions, []);
  const definitions = listed.data?.filter(it => may('see', it.key));
  const key = id || definitions?.[0]?.key;
  const period = PERIODS.find(it => it[0] === parameter('days'))?.[0] ?? '30';
  // A report reads many instances, so it is not read again with every change.
  const loaded = useLoad(() => (key ? read(key, period) : null), [key, period]);
  useTitle(t('Reports', '报表'));
  return (
    <div class="reports">
      <header class="top">
        <h1 class="nw">{t('Reports', '报表')}</h1>
        {key && (
          <select
            class="in"
            aria-label={t('Process', '流程')}
            value={key}
            onChange={it => go(`/reports/${encodeURIComponent(it.currentTarget.value)}${location.search}`)}
          >
            {definitions?.map(it => (
              <option value={it.key}>{it.name ?? it.key}</option>
            ))}
          </select>
        )}
        <span class="grow" />
        {key && (
          <button class="btn" onClick={() => openExport(key)}>
            {t('Export …', '导出数据…')}
          </button>
        )}
        <IconButton icon="again" label={t('Refresh', '刷新')} onClick={loaded.reload} />
      </header>
      <div class="bar">
        <span class="f nw">{t('Started within', '发起时间')}</span>
        {PERIODS.map(([days, words]) => (
          <button class="pill" aria-pressed={days === period} onClick={() => setParameters({ days })}>
            {words}
          </button>
        ))}
      </div>
      {loaded.data ? (
        <Report name={key!} {...loaded.data} />
      ) : key || !definitions ? (
        <Waiting of={key ? loaded : listed} />
      ) : (
        <Empty title={t('No process is deployed yet', '还没有部署流程')}>
          <a class="btn" href="/definitions">
            {t('Definitions', '流程定义')}
          </a>
        </Empty>
      )}
    </div>
  );
}

const took = (ms: number) => (ms < 1000 ? t(`${ms} ms`, `${ms}毫秒`) : duration(ms));
const stepName = (it: Figures) => it.name ?? it.id;
const sum = (lines: Figures[], field: 'done' | 'open' | 'overdue' | 'returned') =>
  lines.reduce((all, it) => all + it[field], 0);

function Report({ name, report, overdue }: { name: string } & Awaited<ReturnType<typeof read>>) {
  if (!report.instances && !overdue.items.length) {
    return (
      <Empty title={t('Nothing was started in this period', '这段时间没有发起过')}>
        {t('Choose a longer period, or another process.', '请选择更长的时间或其他流程。')}
      </Empty>
    );
  }
  const slowestFirst = (lines: Figures[]) => lines.toSorted((a, b) => b.mean_ms - a.mean_ms);
  const [steps, people] = [slowestFirst(report.steps), slowestFirst(report.people)];
  const [done, open, late, returned] = (['done', 'open', 'overdue', 'returned'] as const).map(it => sum(steps, it));
  const worst = late && stepName(steps.reduce((a, b) => (b.overdue > a.overdue ? b : a)));
  const slowest = steps[0]?.done
    ? t(
        `${stepName(steps[0])} takes longest: ${took(steps[0].mean_ms)} on average`,
        `“${stepName(steps[0])}”用时最长，平均${took(steps[0].mean_ms)}`,
      )
    : t('Nobody has decided anything yet', '还没有人作出决定');
  return (
    <div class="scroll grow" tabIndex={0} role="region" aria-label={t('Report', '报表')}>
      <div class="gist">
        <h2>{late ? t(`Most overdue work waits at ${worst}`, `超时的待办在“${worst}”最多`) : slowest}</h2>
        <p class="q">
          {t(
            `${count(report.instances, 'instance')}, ${count(done, 'decision')}, ${count(returned, 'return')}. ${count(open, 'task is', 'tasks are')} open, ${number(late)} overdue.`,
            `共${number(report.instances)}个实例，已处理${number(done)}次，其中退回${number(returned)}次。待处理${number(open)}项，其中超时${number(late)}项。`,
          )}
        </p>
        {report.capped && (
          <Note tone="ga">
            {t(
              `Only the newest ${number(report.instances)} instances were read. Choose a shorter period for exact figures.`,
              `只统计了最新的${number(report.instances)}个实例，缩短时间可得到准确数字。`,
            )}
          </Note>
        )}
      </div>
      <Section
        title={t('Time and returns per step', '各环节的用时与退回')}
        file={`${name}-steps`}
        rows={steps}
        columns={[{ label: t('Step', '环节'), value: stepName }, ...figures(steps)]}
      />
      <Section
        title={t('Time per person', '各人的用时')}
        file={`${name}-people`}
        rows={people}
        columns={[
          { label: t('Person', '人员'), value: it => nameOf(it.id), draw: it => <Who id={it.id} /> },
          ...figures(people),
        ]}
      />
      <Section
        title={t('Overdue work', '已超时的待办')}
        file={`${name}-overdue`}
        rows={overdue.items}
        columns={overdueColumns(overdue.items)}
      >
        {overdue.hasMore
          ? t(`the ${OVERDUE_MAX} that are latest`, `超时最久的${OVERDUE_MAX}项`)
          : t('now, whenever it was started', '当前全部，不限发起时间')}
      </Section>
    </div>
  );
}

function Bar({ share, children }: { share: number; children: ComponentChildren }) {
  return (
    <span class="share">
      <span>{children}</span>
      <span>
        <i style={{ width: `${100 * share || 0}%` }} />
      </span>
    </span>
  );
}

/** A file has hours, with which a spreadsheet can calculate. */
const hours = (ms: number) => Math.round(ms / 3600) / 1000;

type Shown<T> = Column<T> & { unit?: string };
const HOURS = t(' (hours)', '（小时）');

function figures(lines: Figures[]): Shown<Figures>[] {
  const [slowest, mostReturned] = [Math.max(...lines.map(it => it.mean_ms)), Math.max(...lines.map(it => it.returned))];
  const figure = (n: number, tone = '') => <span class={n ? tone : 'f'}>{n ? number(n) : '–'}</span>;
  const plain = (
    label: string,
    field: 'done' | 'rejected' | 'late' | 'open' | 'overdue',
    tone?: string,
  ): Shown<Figures> => ({ label, width: 76, class: 'r', value: it => it[field], draw: it => figure(it[field], tone) });
  return [
    {
      label: t('Average time', '平均用时'),
      unit: HOURS,
      width: 240,
      value: it => (it.done ? hours(it.mean_ms) : null),
      draw: it => <Bar share={it.mean_ms / slowest}>{it.done ? took(it.mean_ms) : figure(0)}</Bar>,
    },
    {
      label: t('Longest', '最长'),
      unit: HOURS,
      width: 84,
      class: 'r q',
      value: it => (it.done ? hours(it.longest_ms) : null),
      draw: it => (it.done ? took(it.longest_ms) : figure(0)),
    },
    plain(t('Done', '已处理'), 'done'),
    plain(t('Rejected', '拒绝'), 'rejected'),
    {
      label: t('Returned', '退回'),
      width: 130,
      value: it => it.returned,
      draw: it => <Bar share={it.returned / mostReturned}>{figure(it.returned)}</Bar>,
    },
    plain(t('Done late', '超时完成'), 'late'),
    plain(t('Open', '待处理'), 'open'),
    plain(t('Overdue', '已超时'), 'overdue', 'ci strong'),
  ];
}

function overdueColumns(tasks: Task[]): Shown<Task>[] {
  const late = (it: Task) => Math.max(0, since(it.due_at!));
  const title = (it: Task) => it.title ?? it.business_key ?? it.instance_key;
  const who = (it: Task) =>
    it.assignee
      ? nameOf(it.assignee)
      : joined([...it.candidate_users.map(nameOf), ...it.candidate_groups.map(groupName)]);
  return [
    {
      label: t('Title', '标题'),
      value: title,
      draw: it => <a href={`/operate/instances/${it.instance_key}`}>{title(it)}</a>,
    },
    { label: t('Step', '环节'), width: 180, class: 'q', value: it => it.name ?? it.node },
    {
      label: t('Who has it', '处理人'),
      width: 180,
      value: who,
      draw: it => (it.assignee ? <Who id={it.assignee} /> : who(it)),
    },
    {
      label: t('Late by', '已超时'),
      unit: HOURS,
      width: 200,
      value: it => hours(late(it)),
      draw: it => (
        <Bar share={late(it) / late(tasks[0])}>
          <span class="ci">{duration(late(it))}</span>
        </Bar>
      ),
    },
    { label: t('Due', '截止'), width: 150, class: 'r q', value: it => it.due_at, draw: it => when(it.due_at!) },
  ];
}

function Section<T>({
  title,
  file,
  rows,
  columns,
  children,
}: {
  title: string;
  file: string;
  rows: T[];
  columns: Shown<T>[];
  children?: ComponentChildren;
}) {
  const save = () =>
    saveCsv(
      file,
      columns.map(it => ({ ...it, label: it.label + (it.unit ?? '') })),
      rows,
    );
  return (
    <section aria-label={title}>
      <div class="btns">
        <h2>{title}</h2>
        <span class="f grow">{rows.length ? children : t('none', '没有')}</span>
        {rows.length > 0 && (
          <button class="pill" aria-label={`CSV: ${title}`} onClick={save}>
            CSV
          </button>
        )}
      </div>
      {rows.length > 0 && (
        <table>
          <thead>
            <tr>
              {columns.map(it => (
                <th class={it.class} style={{ width: it.width && `${it.width}px` }}>
                  {it.label}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map(row => (
              <tr>
                {columns.map(it => (
                  <td class={it.class}>{(it.draw ?? it.value)(row)}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}
