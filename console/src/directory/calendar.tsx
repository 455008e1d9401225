// The working days, a year at a time. Deadlines in business time count only these.

import { useState } from 'preact/hooks';
import { get, problemOf, type Problem, type Schema } from '../api/client';
import { may } from '../api/session';
import { Findings, refusal } from '../kit/asking';
import { openDialog, toast } from '../kit/dialog';
import { IconButton, Note } from '../kit/parts';
import { isSame } from '../kit/same';
import { t } from '../words';
import { write } from './changes';
import { ChineseHolidays, DaysOff, type Marks } from './holidays';

type Days = Schema['Calendar'];

const WEEK = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
const CHINESE_ZONES = ['Asia/Shanghai', 'Asia/Urumqi', 'Asia/Chongqing', 'Asia/Harbin', 'PRC'];
const DEFAULT: Days = { time_zone: 'UTC', weekdays: WEEK.slice(0, 5), holidays: [], workdays: [] };
const format = (options: Intl.DateTimeFormatOptions) =>
  new Intl.DateTimeFormat(t('en-GB', 'zh-CN'), { ...options, timeZone: 'UTC' }).format;
const [monthName, dateName] = [format({ month: 'long' }), format({ dateStyle: 'long' })];
/** 1 January 2024 was a Monday. */
const weekNames = (weekday: 'short' | 'narrow') => WEEK.map((_, at) => format({ weekday })(Date.UTC(2024, 0, at + 1)));
const [DAY_NAMES, DAY_LETTERS] = [weekNames('short'), weekNames('narrow')];
const weekdayOf = (date: Date) => (date.getUTCDay() + 6) % 7;
const worksUsually = (days: Days, date: string) => days.weekdays.includes(WEEK[weekdayOf(new Date(date))]);
const works = (days: Days, date: string) =>
  days.workdays.includes(date) || (worksUsually(days, date) && !days.holidays.includes(date));

/** The lists hold only the days that differ from their day of the week. */
function marked(days: Days, marks: Marks): Days {
  const others = (all: string[]) => all.filter(it => !marks.some(([date]) => date === it));
  const [holidays, workdays] = [days.holidays, days.workdays].map(others);
  for (const [date, isWorking] of marks)
    if (isWorking !== worksUsually(days, date)) (isWorking ? workdays : holidays).push(date);
  return { ...days, holidays: holidays.sort(), workdays: workdays.sort() };
}

export const isUntouched = (kept: Days | null) => !kept || isSame(kept, DEFAULT);

/** A calendar that nobody has set begins with the time zone of the browser. */
function suggested(kept: Days | null) {
  const time_zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const isWanted = may('manage-people') && isUntouched(kept) && time_zone !== DEFAULT.time_zone;
  return isWanted ? { days: { ...DEFAULT, time_zone }, from: kept } : undefined;
}

/** As a step of a guide, it calls `next` once it is saved. */
export function Calendar({ kept, next }: { kept: Days | null; next?(): void }) {
  const [year, setYear] = useState(new Date().getFullYear());
  const [draft, setDraft] = useState<{ days: Days; from: Days | null } | undefined>(() => suggested(kept));
  const [problem, setProblem] = useState<Problem>();
  const days = draft?.days ?? kept ?? DEFAULT;
  const edit = may('manage-people') ? (days: Days) => setDraft({ days, from: draft ? draft.from : kept }) : undefined;
  const mark = (marks: Marks) => edit!(marked(days, marks));
  const discard = () => (setDraft(undefined), setProblem(undefined));
  const save = async () => {
    if (!isSame((await get('/v1/directory', { page_size: 1 })).calendar, draft!.from)) {
      throw refusal(
        t(
          'Somebody has changed the calendar meanwhile. Discard your changes to see theirs.',
          '日历已被他人修改。放弃你的修改后可以看到最新内容。',
        ),
      );
    }
    await write({ calendar: days });
    discard();
    toast({
      words: t(
        'The calendar is saved. It applies to deadlines that begin from now on.',
        '日历已保存，对此后开始的时限生效。',
      ),
    });
    next?.();
  };
  const weekday = (name: string, at: number) => {
    const isOn = days.weekdays.includes(name);
    const onChange = () =>
      edit!({ ...days, weekdays: WEEK.filter(it => (it === name ? !isOn : days.weekdays.includes(it))) });
    return (
      <label class="ticked">
        <input type="checkbox" checked={isOn} disabled={!edit} onChange={onChange} />
        {DAY_NAMES[at]}
      </label>
    );
  };
  return (
    <div class="calendar scroll grow">
      <div class="btns">
        <IconButton icon="left" label={t('Previous year', '上一年')} onClick={() => setYear(year - 1)} />
        <h2>{year}</h2>
        <IconButton icon="right" label={t('Next year', '下一年')} onClick={() => setYear(year + 1)} />
        <span class="sep" />
        {WEEK.map(weekday)}
        <span class="sep" />
        <input
          class="in"
          list="zones"
          aria-label={t('Time zone', '时区')}
          readOnly={!edit}
          value={days.time_zone}
          onInput={it => edit!({ ...days, time_zone: it.currentTarget.value })}
        />
        <datalist id="zones">{edit && Intl.supportedValuesOf('timeZone').map(it => <option value={it} />)}</datalist>
        <span class="grow" />
        <div class="btns">
          {draft && (
            <button class="btn" onClick={discard}>
              {t('Discard', '放弃')}
            </button>
          )}
          {draft && (
            <button class="btn go" onClick={() => save().catch(error => setProblem(problemOf(error)))}>
              {next ? t('Save and continue', '保存并继续') : t('Save', '保存')}
            </button>
          )}
          {next && !draft && (
            <button class="btn" onClick={next}>
              {t('Next', '下一步')}
            </button>
          )}
        </div>
      </div>
      <Findings problem={problem} />
      {draft && isUntouched(kept) && (
        <Note>
          {t(
            'Until you save, days are counted in UTC, from Monday to Friday, without holidays.',
            '保存之前，系统按世界标准时间、周一至周五计算工作日，不含节假日。',
          )}
        </Note>
      )}
      {edit && (
        <div class="btns">
          <button class="btn" onClick={() => openDialog(<DaysOff mark={mark} />)}>
            {t('Add holidays…', '添加假期…')}
          </button>
          {CHINESE_ZONES.includes(days.time_zone) && <ChineseHolidays year={year} mark={mark} />}
        </div>
      )}
      <div class="btns q">
        <span class="day free unusual">{t('holiday', '休息')}</span>
        <span class="day unusual">{t('extra working day', '调休上班')}</span>
        {t('Deadlines in business time count only working days.', '按工作日计算的时限只计工作日。')}{' '}
        {edit && t('Click a day to change it.', '点击日期可以修改。')}
      </div>
      <div class="months">
        {Array.from({ length: 12 }, (_, month) => (
          <Month year={year} month={month} days={days} edit={edit} />
        ))}
      </div>
    </div>
  );
}

function Month({ year, month, days, edit }: { year: number; month: number; days: Days; edit?(days: Days): void }) {
  const first = new Date(Date.UTC(year, month, 1));
  const day = (_: unknown, at: number) => {
    const date = new Date(Date.UTC(year, month, at + 1));
    const text = date.toJSON().slice(0, 10);
    const isWorking = works(days, text);
    const label = `${dateName(date)}: ${isWorking ? t('working day', '工作日') : t('day off', '休息')}`;
    return (
      <button
        class={`day ${isWorking ? '' : 'free'} ${isWorking === worksUsually(days, text) ? '' : 'unusual'}`}
        style={at ? {} : { gridColumn: `${weekdayOf(first) + 1}` }}
        aria-label={label}
        disabled={!edit}
        onClick={() => edit!(marked(days, [[text, !isWorking]]))}
      >
        {at + 1}
      </button>
    );
  };
  return (
    <div class="month">
      <h3>{monthName(first)}</h3>
      {DAY_LETTERS.map(it => (
        <span class="f" aria-hidden="true">
          {it}
        </span>
      ))}
      {Array.from({ length: new Date(Date.UTC(year, month + 1, 0)).getUTCDate() }, day)}
    </div>
  );
}
