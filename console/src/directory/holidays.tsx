// Fills the calendar with more than one day at a time: a range, or the public holidays of mainland China.

import { useLoad } from '../api/live';
import { Asking, Entry, refusal, textIn } from '../kit/asking';
import { closeDialog } from '../kit/dialog';
import { t } from '../words';

/** Says for some dates whether people work. */
export type Marks = [date: string, works: boolean][];

const DAY_MS = 86_400_000;
const RANGE_DAYS_MAX = 366;

export function DaysOff({ mark }: { mark(marks: Marks): void }) {
  const act = async (fields: FormData) => {
    const [first, last] = ['first', 'last'].map(it => Date.parse(textIn(fields, it)));
    const length = (last - first) / DAY_MS + 1;
    if (!(length >= 1 && length <= RANGE_DAYS_MAX))
      throw refusal(
        t('The last day must be within a year after the first.', '最后一天不能早于第一天，且相隔不能超过一年。'),
      );
    mark(Array.from({ length }, (_, at) => [new Date(first + at * DAY_MS).toJSON().slice(0, 10), false]));
    closeDialog();
  };
  return (
    <Asking title={t('Add holidays', '添加假期')} confirm={t('Add', '添加')} act={act}>
      <div class="pair">
        <Entry label={t('First day', '第一天')} name="first" type="date" required />
        <Entry label={t('Last day', '最后一天')} name="last" type="date" required />
      </div>
    </Asking>
  );
}

/** The State Council announces them year by year, so a year may be missing. */
export function ChineseHolidays({ year, mark }: { year: number; mark(marks: Marks): void }) {
  const all = useLoad(async () => (await import('chinese-days/dist/chinese-days.json')).default, []).data;
  if (!all) return null;
  const of = (dates: object, works: boolean): Marks =>
    Object.keys(dates)
      .filter(it => it.startsWith(`${year}-`))
      .map(it => [it, works]);
  const marks = [...of(all.holidays, false), ...of(all.workdays, true)];
  return marks.length ? (
    <button class="btn" onClick={() => mark(marks)}>
      {t(`Add China’s public holidays of ${year}`, `加入${year}年法定节假日和调休`)}
    </button>
  ) : (
    <span class="q">
      {t(
        `This release does not have China’s public holidays of ${year}. Add them by hand.`,
        `本版本还没有${year}年的法定节假日安排，请按国务院的通知添加。`,
      )}
    </span>
  );
}
