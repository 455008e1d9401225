// The audit, newest first.

import { useRef } from 'preact/hooks';
import { get, Problem, type Schema } from '../api/client';
import { explain } from '../api/explain';
import { departmentName, nameOf } from '../api/known';
import { useLoad } from '../api/live';
import { Telling } from '../kit/asking';
import { saveCsv, type Column } from '../kit/table';
import { clockWithSeconds, day, joined, number, t } from '../words';
import { actions, Listing, opener } from './listing';
import { operationWords } from './operations';

type Entry = Schema['AuditEntry'];

const PAGE_ENTRIES = 400;
const LOOK_MS = 3000;

const read = async (after: number, page_size: number) => (await get('/v1/audit', { after, page_size })).entries;

/** The audit is read from its beginning, and its numbers have no gaps. So halving finds a place near its end. */
async function nearEnd() {
  const goesOn = async (after: number) => (await read(after, 1)).length > 0;
  let [low, high] = [0, PAGE_ENTRIES];
  while (await goesOn(high)) [low, high] = [high, high * 8];
  while (high - low > PAGE_ENTRIES) {
    const middle = Math.floor((low + high) / 2);
    [low, high] = (await goesOn(middle)) ? [middle, high] : [low, middle];
  }
  return low;
}

/** The entries behind one number and up to another. A page may be shorter than it was asked for. */
async function between(after: number, last: number) {
  const entries: Entry[] = [];
  for (
    let page;
    after < last && (page = await read(after, Math.min(PAGE_ENTRIES, last - after))).length;
    after = page.at(-1)!.number
  )
    entries.push(...page);
  return entries;
}

const at = (it: Entry) => `${day(it.at)} ${clockWithSeconds(it.at)}`;
const who = (it: Entry) =>
  nameOf(it.user) + (it.acted_for ? t(` for ${nameOf(it.acted_for)}`, `代表${nameOf(it.acted_for)}`) : '');
const RESULTS: Record<string, [words: string, style: string]> = {
  OK: [t('Done', '成功'), 'q'],
  AGREED: [t('Approved and published', '审批通过并发布'), 'q'],
  ASKED: [t('Outcome not recorded', '没有记录结果'), 'tag ga'],
};
const resultWords = ({ result }: Entry) => RESULTS[result]?.[0] ?? explain(new Problem({ code: result }));
const result = (it: Entry) => (
  <span class={RESULTS[it.result]?.[1] ?? 'ci'} title={it.result}>
    {resultWords(it)}
  </span>
);

/** The fields of a request that say what it is about, and how each is named. */
const SUBJECTS: [field: string, label: string, name?: (id: string) => string][] = [
  ['person_id', t('Person', '人员'), nameOf],
  ['department_id', t('Department', '部门'), departmentName],
  ['name', t('Name', '名称')],
  ['owner', t('Owner', '持有人'), nameOf],
  ['definition_key', t('Process', '流程')],
  ['resource', t('File', '文件')],
  ['instance_key', t('Instance', '实例')],
  ['node_id', t('Node', '节点')],
  ['from', t('From', '从'), nameOf],
  ['to', t('To', '到'), nameOf],
  ['reason', t('Reason', '原因')],
];

function subjectOf({ request }: Entry) {
  const { filter, resources, ...own } = (request ?? {}) as { filter?: object; resources?: { name?: string }[] };
  const fields: Record<string, unknown> = {
    resource: joined(resources?.map(it => it.name ?? '') ?? []),
    ...filter,
    ...own,
  };
  const named = SUBJECTS.filter(([field]) => fields[field]);
  return named.map(([field, label, name = String]) => label + t(': ', '：') + name(String(fields[field]))).join(' · ');
}

const COLUMNS: Column<Entry>[] = [
  { label: t('When', '时间'), width: 140, class: 'q', value: it => it.at, draw: at },
  { label: t('Who', '操作人'), width: 140, value: who },
  { label: t('Action', '操作'), width: 170, value: it => operationWords(it.operation) },
  { label: t('Result', '结果'), width: 170, value: resultWords, draw: result },
  { label: t('Subject', '对象'), class: 'q spare', value: subjectOf },
  { label: t('Address', '地址'), width: 110, class: 'mono q spare', value: it => it.address },
];
/** A file also has what programs read. */
const EXACT: Column<Entry>[] = [
  { label: t('Method', '方法'), value: it => it.operation },
  { label: t('Code', '结果代码'), value: it => it.result },
  { label: t('Request', '请求'), value: it => JSON.stringify(it.request) },
];
const DETAILS = actions<Entry>(it => opener(t('Details', '详情'), `${it.number}`, <Details entry={it} />), 80);

export function Audit() {
  const held = useRef({ entries: [] as Entry[], wantsOlder: false }).current;
  const look = async () => {
    held.entries = held.entries.concat(await between(held.entries.at(-1)?.number ?? (await nearEnd()), Infinity));
    const before = (held.entries[0]?.number ?? 1) - 1;
    if (held.wantsOlder)
      held.entries = (await between(Math.max(0, before - PAGE_ENTRIES), before)).concat(held.entries);
    held.wantsOlder &&= held.entries[0]?.number === before + 1 && before > 0;
    // An act has an entry before it is tried. That one is shown only if the other is missing.
    const ended = new Set(held.entries.filter(it => it.result !== 'ASKED').map(it => it.act));
    return held.entries.filter(it => it.result !== 'ASKED' || !ended.has(it.act)).reverse();
  };
  const loaded = useLoad(look, [], { everyMs: LOOK_MS });
  const first = held.entries[0];
  const older = first?.number > 1 ? () => ((held.wantsOlder = true), loaded.reload()) : undefined;
  const says = older
    ? t(
        `Search and CSV cover what was read: everything since ${at(first)}.`,
        `查找和CSV只包含已读取的记录，即${at(first)}以来的。`,
      )
    : t(
        'Every change of rights, people and definitions, every action of an administrator, every sign-in.',
        '权限、人员和流程定义的变更，管理员的操作，以及每次登录。',
      );
  return (
    <Listing
      of={loaded}
      columns={[...COLUMNS, DETAILS]}
      label={t('Audit', '审计')}
      says={says}
      empty={t('Nothing is recorded yet', '还没有记录')}
      onEnd={older}
    >
      {older && (
        <button class="btn" onClick={older}>
          {t('Load older entries', '加载更早的记录')}
        </button>
      )}
      <button class="btn" onClick={() => saveCsv('audit', [...COLUMNS, ...EXACT], loaded.data ?? [])}>
        CSV
      </button>
    </Listing>
  );
}

function Details({ entry }: { entry: Entry }) {
  return (
    <Telling
      title={t(
        `Entry ${number(entry.number)}: ${operationWords(entry.operation)}`,
        `第${number(entry.number)}条：${operationWords(entry.operation)}`,
      )}
    >
      <dl class="facts">
        <dt>{t('When', '时间')}</dt>
        <dd>{at(entry)}</dd>
        <dt>{t('Who', '操作人')}</dt>
        <dd>{who(entry)}</dd>
        <dt>{t('Credentials', '凭据')}</dt>
        <dd>{entry.credentials}</dd>
        <dt>{t('Address', '地址')}</dt>
        <dd>{entry.address}</dd>
        <dt>{t('Result', '结果')}</dt>
        <dd>{result(entry)}</dd>
        <dt>{t('Method', '方法')}</dt>
        <dd class="mono">
          {entry.operation} · {entry.result}
        </dd>
      </dl>
      {[entry.request, entry.effect].map(it => it != null && <pre class="verbatim">{JSON.stringify(it, null, 2)}</pre>)}
    </Telling>
  );
}
