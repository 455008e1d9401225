// The sentence that says how requests are numbered.

import { exampleOf, faultOfRule, usualRule } from '../../start/number';
import { t } from '../../words';
import { Typed } from '../sentence';
import { always, rare, type Line, type Spot } from './sheet';

/** While a rule is typed, this shows what it gives. */
function hintFor(typed: string) {
  const parts = t(
    '{yyyy} is the year, {MM} the month, {dd} the day, and {seq:4} a counter of four digits.',
    '{yyyy} 是年，{MM} 是月，{dd} 是日，{seq:4} 是 4 位流水号。',
  );
  if (!typed) return t(`Empty means no numbers. Try ${usualRule()}`, `留空表示不编号。可以填写 ${usualRule()}`);
  return faultOfRule(typed) || t(`Example: ${exampleOf(typed)}. ${parts}`, `示例：${exampleOf(typed)}。${parts}`);
}

export function numberLine(spot: Spot): Line {
  const rule = spot.get('number');
  const word = (label: string) =>
    Typed({
      label,
      value: rule,
      words: rule && !faultOfRule(rule) ? t(`like ${exampleOf(rule)}`, `形如 ${exampleOf(rule)}`) : rule,
      none: t('by no rule', '不自动生成'),
      hint: hintFor,
      check: it => it && faultOfRule(it),
      onChange: it => spot.set({ number: it || undefined }),
    });
  return {
    ...always(rare(spot, 'number', t('Number', '单号'), ['Requests are numbered {0}', '申请的单号{0}'], word)),
    acts: [!rule && [t('Number them by month', '按月编号'), () => spot.set({ number: usualRule() })]],
  };
}
