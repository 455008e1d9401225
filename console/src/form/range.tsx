// The control of a range: its start, its end, and the duration that the engine has worked out.

import { t } from '../words';
import { HALVES, lengthOf, type Field, type Period } from './fields';

interface Props {
  id?: string;
  label: string;
  field: Field;
  value: Period | null;
  /** The range as the engine has last seen it. */
  measured?: Period | null;
  isWrong: boolean;
  set(value: Period | null): void;
}

const ENDS = [
  ['start', 'start_half', t('from', '开始')],
  ['end', 'end_half', t('to', '结束')],
] as const;

export function RangeControl({ id, label, field, value, measured, isWrong, set }: Props) {
  const [inHours, inHalves] = [field.unit === 'hours', field.unit === 'halfdays'];
  const range: Period = { ...(inHalves && { start_half: 'am', end_half: 'pm' }), ...value, duration: undefined };
  const change = (name: keyof Period, text: string) => {
    const next = { ...range, [name]: text || undefined };
    // A range of one day is the usual one, so the end follows the start until it is set apart.
    if (name === 'start' && !inHours && (!range.end || range.end === range.start)) next.end = next.start;
    set(next.start || next.end || name.endsWith('half') ? next : null);
  };
  const isFresh = ENDS.every(([day, half]) => measured?.[day] === range[day] && measured?.[half] === range[half]);
  const length = isFresh && !isWrong ? measured?.duration : undefined;
  const counts = field.every_day ? '' : t('Only working days count', '按工作日历计算');
  return (
    <div class="range" role="group" aria-label={label}>
      {ENDS.map(([day, half, words]) => (
        <div class="bound">
          <span class="q">{words}</span>
          <input
            id={day === 'start' ? id : undefined}
            class="in"
            type={inHours ? 'datetime-local' : 'date'}
            max={inHours ? '9999-12-31T23:59' : '9999-12-31'}
            aria-label={`${label} ${words}`}
            aria-invalid={isWrong}
            aria-describedby={id && `${id}-hint`}
            value={range[day] ?? ''}
            onInput={it => change(day, it.currentTarget.value.slice(0, 16))}
          />
          {inHalves && (
            <select
              class="in"
              aria-label={t(`${label} ${words}: half of the day`, `${label} ${words}时段`)}
              value={range[half]}
              onInput={it => change(half, it.currentTarget.value)}
            >
              {Object.entries(HALVES).map(([it, words]) => (
                <option value={it}>{words}</option>
              ))}
            </select>
          )}
        </div>
      ))}
      <p role="status">
        {length != null && <span class="strong">{t('', '共') + lengthOf(field, length)}</span>}
        <span class="f">{counts}</span>
      </p>
    </div>
  );
}
