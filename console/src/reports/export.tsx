// The dialog that exports the requests of a process, with their forms and approvers.

import { useEffect, useMemo, useState } from 'preact/hooks';
import { get, Problem, type Schema } from '../api/client';
import { explain } from '../api/explain';
import { allDefinitions } from '../api/known';
import { useLoad } from '../api/live';
import { may } from '../api/session';
import { stateWords } from '../inbox/items';
import { Entry, textIn } from '../kit/asking';
import { closeDialog, Dialog, openDialog, toast } from '../kit/dialog';
import { download } from '../kit/download';
import { Labelled, Note } from '../kit/parts';
import { count, isChinese, number, t } from '../words';
import { exportFile, type Asked } from './export-file';

type Options = (readonly [value: string, words: string])[];

const TITLE = t('Export requests', '导出申请数据');
const STATES = ['completed', 'running', 'finished', 'rejected', 'withdrawn'];

/** Opens the dialog, with this process if one is given. */
export const openExport = (process?: string) => openDialog(<Export process={process} />);

/** The first and the last day of the month that is so many months ago. */
function month(ago: number) {
  const now = new Date();
  const day = (months: number, date: number) =>
    new Date(Date.UTC(now.getFullYear(), now.getMonth() + months, date)).toJSON().slice(0, 10);
  return [day(-ago, 1), day(1 - ago, 0)];
}

const PERIODS: [string, () => string[]][] = [
  [t('This month', '本月'), () => month(0)],
  [t('Last month', '上月'), () => month(1)],
  [t('This year', '今年'), () => ['01-01', '12-31'].map(it => `${new Date().getFullYear()}-${it}`)],
  [t('All time', '全部时间'), () => ['', '']],
];

function askedOf(fields: FormData): Asked {
  const text = (name: string) => textIn(fields, name);
  const [format, table] = text('format').split(/:(.*)/);
  return {
    definition_key: text('process'),
    first_day: text('first_day'),
    last_day: text('last_day'),
    by_end: text('by') === 'end',
    state: text('state'),
    time_zone: text('zone'),
    language: text('language'),
    format: format as Asked['format'],
    table,
  };
}

function faultOf(error: unknown) {
  const words: Record<string, string> = {
    TOO_LARGE: t('This is too much for one file. Choose a shorter period.', '数据量太大，请缩短时间范围。'),
    DISK_FULL: t('The server has no room for the file.', '服务器磁盘空间不足，无法导出。'),
    OVERLOADED: t('Other exports are running. Try again in a moment.', '其他导出正在进行，请稍后再试。'),
  };
  if (error instanceof Problem && words[error.code]) return words[error.code];
  if (error instanceof Problem && error.code && !error.isOpen) return explain(error);
  return t('The export was interrupted, and no file was saved. Try again.', '导出中断，没有保存文件，请重试。');
}

function savedWords({ instances, hidden_cells, cut_cells }: Schema['ExportHead']) {
  const hidden = t(' Fields that you may not see are marked.', '你无权查看的字段已标注。');
  const cut = t(' Some texts were too long for Excel; CSV has them in full.', '部分文字超出Excel上限，CSV中是完整的。');
  const all = t(`Exported ${count(instances, 'request')}.`, `已导出${number(instances)}条申请。`);
  return all + (hidden_cells ? hidden : '') + (cut_cells ? cut : '');
}

/** Runs exports. Closing the dialog ends the one that runs. */
function useExport() {
  const [progress, setProgress] = useState<Schema['ExportProgress']>();
  const [fault, setFault] = useState('');
  const closing = useMemo(() => new AbortController(), []);
  useEffect(() => () => closing.abort(), []);
  const run = async (asked: Asked) => {
    if (asked.first_day && asked.last_day && asked.last_day < asked.first_day)
      return setFault(t('The last day is before the first day.', '结束日期不能早于开始日期。'));
    setFault('');
    setProgress({ kind: 'progress', written: 0, found: 0 });
    try {
      const { head, file } = await exportFile(asked, closing.signal, setProgress);
      if (head.instances) {
        download(head.name, file, head.media_type);
        closeDialog();
        toast({ words: savedWords(head) });
      } else setFault(t('No request matches. Choose another period.', '没有符合条件的申请，请换一个时间范围。'));
    } catch (error) {
      setFault(faultOf(error));
    }
    setProgress(undefined);
  };
  return { progress, fault, run };
}

function Export({ process }: { process?: string }) {
  const { progress, fault, run } = useExport();
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (!progress) void run(askedOf(new FormData(event.target as HTMLFormElement)));
  };
  return (
    <Dialog title={TITLE} class="small exports">
      <form class="asks" onSubmit={submit}>
        <h2>{TITLE}</h2>
        <Choices process={process} />
        {fault && <Note tone="ci">{fault}</Note>}
        {progress && <Progress {...progress} />}
        <div class="btns">
          <button type="button" class="btn" onClick={closeDialog}>
            {t('Cancel', '取消')}
          </button>
          <button class="btn go" disabled={Boolean(progress)}>
            {t('Export', '导出')}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

function Choices({ process }: { process?: string }) {
  const definitions = useLoad(allDefinitions, []).data?.filter(it => may('see', it.key)) ?? [];
  const [chosen, choose] = useState(process);
  const definition_key = (definitions.find(it => it.key === chosen) ?? definitions[0])?.key;
  const read = () => (definition_key ? get('/v1/definitions/{definition_key}', { definition_key }) : null);
  const tables = useLoad(read, [definition_key]).data?.form.filter(it => it.type === 'table') ?? [];
  const formats: Options = [
    ['xlsx', t('Excel workbook', 'Excel工作簿')],
    ['csv', 'CSV'],
    ...tables.map(it => [`csv:${it.name}`, t(`CSV: rows of ${it.label}`, `CSV：${it.label}`)] as const),
  ];
  const own = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const zones = [...new Set([own, ...Intl.supportedValuesOf('timeZone')])].map(it => [it, it] as const);
  const languages: Options = [
    ['en', t('English', '英文')],
    ['zh', t('Chinese', '中文')],
  ];
  const times: Options = [
    ['start', t('Started in the period', '按发起时间')],
    ['end', t('Finished in the period', '按结束时间')],
  ];
  const states: Options = [['', t('All', '全部')], ...STATES.map(it => [it, stateWords(it)[0]] as const)];
  return (
    <>
      <Labelled label={t('Process', '流程')}>
        <select
          class="in"
          name="process"
          required
          value={definition_key}
          onChange={it => choose(it.currentTarget.value)}
        >
          {definitions.map(it => (
            <option value={it.key}>{it.name ?? it.key}</option>
          ))}
        </select>
      </Labelled>
      <Period />
      <div class="other">
        <Select label={t('Requests', '统计口径')} name="by" options={times} />
        <Select label={t('State', '状态')} name="state" options={states} />
      </div>
      <div class="other">
        <Select
          label={t('Language', '表头语言')}
          name="language"
          options={isChinese ? languages.toReversed() : languages}
        />
        <Select label={t('Time zone', '时区')} name="zone" options={zones} />
      </div>
      <Select label={t('Format', '文件格式')} name="format" options={formats} />
    </>
  );
}

function Period() {
  const [{ days, picks }, pick] = useState({ days: month(0), picks: 0 });
  return (
    <div>
      <div class="other" key={picks}>
        <Entry label={t('First day', '开始日期')} name="first_day" type="date" value={days[0]} />
        <Entry label={t('Last day', '结束日期')} name="last_day" type="date" value={days[1]} />
      </div>
      {PERIODS.map(([words, daysOf]) => (
        <button type="button" class="pill" onClick={() => pick({ days: daysOf(), picks: picks + 1 })}>
          {words}
        </button>
      ))}
    </div>
  );
}

function Select({ label, name, options }: { label: string; name: string; options: Options }) {
  return (
    <Labelled label={label}>
      <select class="in" name={name}>
        {options.map(([value, words]) => (
          <option value={value}>{words}</option>
        ))}
      </select>
    </Labelled>
  );
}

function Progress({ written, found }: Schema['ExportProgress']) {
  const words = !written
    ? t(`Looking for requests: ${number(found)} found`, `正在查找，已找到${number(found)}条`)
    : written < found
      ? t(`${number(written)} of ${number(found)} requests`, `已处理${number(written)}条，共${number(found)}条`)
      : t('Saving the file …', '正在保存文件…');
  return (
    <Labelled label={words}>
      <progress max={found || 1} value={written} />
    </Labelled>
  );
}
