// The working days, a year at a time. Deadlines in business time count only these.

import { useState } from 'preact/hooks';
import { get, problemOf, type Problem, type Schema } from '../api/client';
import { may } from '../api/session';
import { Findings, refusal } from '../kit/asking';
import { toast } from '../kit/dialog';
import { IconButton } from '../kit/parts';
import { isSame } from '../kit/same';
import { t } from '../words';
import { write } from './changes';

type Days = Schema['Calendar'];

const WEEK = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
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

function toggled(days: Days, date: string): Days {
  const [holidays, workdays] = [days.holidays, days.workdays].map(all => all.filter(it => it !== date));
  if (works(days, date) === worksUsually(days, date)) (works(days, date) ? holidays : workdays).push(date);
  return { ...days, holidays: holidays.sort(), workdays: workdays.sort() };
}

export function Calendar({ kept }: { kept: Days | null }) {
  const [year, setYear] = useState(new Date().getFullYear());
  const [draft, setDraft] = useState<{ days: Days; from: Days | null }>();
  const [problem, setProblem] = useState<Problem>();
  const days = draft?.days ?? kept ?? DEFAULT;
  const edit = may('manage-people') ? (days: Days) => setDraft({ days, from: draft ? draft.from : kept }) : undefined;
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
        'The calendar is saved. It holds for deadlines that begin from now on.',
        '日历已保存，对此后开始的时限生效。',
      ),
    });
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
        <IconButton icon="left" label={t('Year before', '上一年')} onClick={() => setYear(year - 1)} />
        <h2>{year}</h2>
        <IconButton icon="right" label={t('Year after', '下一年')} onClick={() => setYear(year + 1)} />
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
        {draft && (
          <button class="btn" onClick={discard}>
            {t('Discard', '放弃')}
          </button>
        )}
        {draft && (
          <button class="btn go" onClick={() => save().catch(error => setProblem(problemOf(error)))}>
            {t('Save', '保存')}
          </button>
        )}
      </div>
      <Findings problem={problem} />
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
    const label = `${dateName(date)}: ${isWorking ? t('working day', '工作日') : t('free', '休息')}`;
    return (
      <button
        class={`day ${isWorking ? '' : 'free'} ${isWorking === worksUsually(days, text) ? '' : 'unusual'}`}
        style={at ? {} : { gridColumn: `${weekdayOf(first) + 1}` }}
        aria-label={label}
        disabled={!edit}
        onClick={() => edit!(toggled(days, text))}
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
