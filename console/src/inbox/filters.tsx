// The filters of the open work: three that everybody has, and those that a person has saved on the server.

import { useState } from 'preact/hooks';
import { problemOf, type Problem } from '../api/client';
import { preferences, setPreference } from '../api/known';
import { closeDialog, Dialog, openDialog, toastProblem } from '../kit/dialog';
import { Icon } from '../kit/icons';
import { useKeys, type Key } from '../kit/keys';
import { Labelled, Refusal } from '../kit/parts';
import { number, t } from '../words';
import { fits, processOf, type Filter, type Item } from './items';

const SAVED = 'filter:';
const PLAIN: [string, Filter][] = [
  [t('All', '全部'), {}],
  [t('Mine', '分给我'), { holder: 'me' }],
  [t('Unclaimed', '待领取'), { holder: 'nobody' }],
];

interface Props {
  items: Item[];
  filter: Filter;
  onChange(filter: Filter): void;
}

const wordsOf = (filter: Filter) =>
  Object.entries(filter)
    .filter(it => it[1] != null && it[1] !== '')
    .sort()
    .join();

export function Filters(props: Props) {
  const { items, filter, onChange } = props;
  const saved = Object.entries(preferences() ?? {}).flatMap(([name, it]): [string, Filter][] =>
    name.startsWith(SAVED) ? [[name.slice(SAVED.length), it as Filter]] : [],
  );
  const all = [...PLAIN, ...saved];
  const isOn = (it: Filter) => wordsOf(it) === wordsOf(filter);
  const open = () => openDialog(<FilterDialog {...props} name={saved.find(it => isOn(it[1]))?.[0]} />);
  useKeys([
    ['s', t('filter and save', '筛选并保存'), open],
    ...all.slice(0, 9).map(([name, it], at): Key => [`${at + 1}`, name, () => onChange(it)]),
  ]);
  const pill = ([name, it]: [string, Filter], isSaved: boolean) => (
    <button class="pill" aria-pressed={isOn(it)} onClick={() => onChange(it)}>
      {isSaved && <Icon name="star" />}
      {name} <b>{number(items.filter(item => fits(item, it)).length)}</b>
    </button>
  );
  return (
    <>
      {PLAIN.map(it => pill(it, false))}
      <span class="sep" />
      {saved.map(it => pill(it, true))}
      <button class="pill" aria-pressed={!all.some(it => isOn(it[1]))} onClick={open}>
        <Icon name="filter" />
        {t('Filter', '筛选')}
      </button>
    </>
  );
}

function FilterDialog({ items, filter: first, onChange, name: old }: Props & { name?: string }) {
  const [filter, setFilter] = useState(first);
  const [name, setName] = useState(old ?? '');
  const [problem, setProblem] = useState<Problem>();
  const set = (part: Filter) => setFilter({ ...filter, ...part });
  const numberOf = (text: string) => (text ? Number(text) : undefined);
  const processes = new Map(items.map(it => [it.definition_key, it]));
  const submit = async (event: Event) => {
    event.preventDefault();
    try {
      if (name.trim()) await setPreference(SAVED + name.trim(), filter);
      (onChange(filter), closeDialog());
    } catch (error) {
      setProblem(problemOf(error));
    }
  };
  const remove = () => (closeDialog(), onChange({}), setPreference(SAVED + old, null).catch(toastProblem));
  const found = items.filter(it => fits(it, filter)).length;
  return (
    <Dialog title={t('Filter', '筛选')}>
      <form class="asks" onSubmit={submit}>
        <h2>{t('Filter', '筛选')}</h2>
        <Labelled label={t('Process', '流程')}>
          <select
            class="in"
            value={filter.definition ?? ''}
            onChange={it => set({ definition: it.currentTarget.value })}
          >
            <option value="">{t('All', '全部')}</option>
            {[...processes].map(([key, item]) => (
              <option value={key}>{processOf(item)}</option>
            ))}
          </select>
        </Labelled>
        <div class="other">
          <Labelled label={t('Due', '到期')}>
            <select
              class="in"
              value={filter.dueDays ?? ''}
              onChange={it => set({ dueDays: numberOf(it.currentTarget.value) })}
            >
              <option value="">{t('Any time', '不限')}</option>
              <option value="0">{t('By today', '今天之内')}</option>
              <option value="1">{t('By tomorrow', '明天之内')}</option>
              <option value="7">{t('Within a week', '一周之内')}</option>
            </select>
          </Labelled>
          <Labelled label={t('Amount, at least', '金额不低于')}>
            <input
              class="in"
              type="number"
              step="any"
              defaultValue={first.amountFrom}
              onInput={it => set({ amountFrom: numberOf(it.currentTarget.value) })}
            />
          </Labelled>
        </div>
        <div class="other">
          {(['from', 'to'] as const).map(end => (
            <Labelled label={end === 'from' ? t('Received from', '收到日期从') : t('To', '至')}>
              <input
                class="in"
                type="date"
                value={filter[end]}
                onChange={it => set({ [end]: it.currentTarget.value })}
              />
            </Labelled>
          ))}
        </div>
        <Labelled label={t('Save it under this name', '保存为')}>
          <input class="in" value={name} maxLength={60} onInput={it => setName(it.currentTarget.value)} />
        </Labelled>
        <Refusal problem={problem} />
        <div class="btns">
          {old && (
            <button type="button" class="btn no" onClick={remove}>
              {t('Delete', '删除')}
            </button>
          )}
          <button type="button" class="btn" onClick={closeDialog}>
            {t('Cancel', '取消')}
          </button>
          <button class="btn go">{t(`Show ${number(found)}`, `显示${found}项`)}</button>
        </div>
      </form>
    </Dialog>
  );
}
