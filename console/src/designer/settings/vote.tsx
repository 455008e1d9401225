// When a step of people passes, and what its vote comes to today.

import { nameOf } from '../../api/known';
import { Quorum } from '../../kit/parts';
import { count, t } from '../../words';
import type { Process, Settings } from '../file/cards';
import { Amount, say, Segments, Several, Spoken, upTo, type Option } from '../sentence';
import { rejectLine } from './back';
import { choice } from './choices';
import { people } from './names';
import { APPROVAL, listOf, newRule, rare, type Line, type Section, type Sheet, type Spot } from './sheet';
import { tallyOf } from './tally';
import { adopted, PARTICIPANT, participantsOf } from './who';

const THRESHOLD_MAX = 1_000_000_000;
const CELLS_MAX = 8;

/** A threshold as its number and its unit. */
function thresholdOf(text: string): [amount: string, unit: string] {
  const [, weight, amount = '', percent] = /^(weight )?\s*([\d.]+)\s*(%)?$/.exec(text) ?? [];
  return [amount, weight ? 'weight' : (percent ?? '')];
}

export function Meter({ tally, isBig }: { tally: ReturnType<typeof tallyOf>; isBig?: boolean }) {
  if (!tally || tally.isByWeight || tally.all > CELLS_MAX) return null;
  const label = t(`${tally.needed} of ${tally.all}`, `${tally.all} 票中 ${tally.needed} 票`);
  return <Quorum cells={'-'.repeat(tally.all)} enough={tally.needed} label={label} big={isBig} />;
}

export function thresholdWords(text: string) {
  const [amount, unit] = thresholdOf(text);
  return unit === 'weight'
    ? t(`a weight of ${amount}`, `权重 ${amount} `)
    : amount && !unit
      ? t(amount, `${amount} 票`)
      : text;
}

function threshold(spot: Spot, name: string, label: string, words: string, instead?: [string, () => void]) {
  const isPercent = (it: string) => /^\d+(\.\d\d?)?$/.test(it) && +it > 0 && +it <= 100;
  return Amount({
    label,
    words,
    instead,
    value: thresholdOf(spot.get(name)),
    units: [
      ['', t('Votes', '票数')],
      ['%', t('Percent', '百分比')],
      ['weight', t('Weight', '权重')],
    ],
    check: (amount, unit) =>
      unit === '%'
        ? !isPercent(amount) &&
          t(
            'Enter more than 0 and at most 100, with at most two decimals.',
            '请输入大于 0、不超过 100 的数，最多两位小数。',
          )
        : upTo(THRESHOLD_MAX)(amount),
    onChange: ([amount, unit]) => spot.set({ [name]: unit === 'weight' ? `weight ${+amount}` : `${+amount}${unit}` }),
  });
}

function voteLines(spot: Spot, tally: ReturnType<typeof tallyOf>): Line[] {
  const [passAt, rejectAt] = [spot.get('passAt'), spot.get('rejectAt')];
  const pass = threshold(spot, 'passAt', t('Approvals needed', '通过所需'), thresholdWords(passAt));
  const total =
    tally &&
    (passAt.endsWith('%')
      ? t(`: ${tally.needed} of ${tally.all}`, `，即 ${tally.all} 票中 ${tally.needed} 票`)
      : t(`, of ${tally.all}`, tally.isByWeight ? `，总权重 ${tally.all}` : `，共 ${tally.all} 票`));
  const failsAt =
    rejectAt ||
    (tally && tally.needed <= tally.all ? `${tally.isByWeight ? 'weight ' : ''}${tally.all - tally.needed + 1}` : '');
  const hopeless = t('it can no longer pass', '不可能再通过');
  const fails = /^\d+$/.test(failsAt)
    ? t(count(+failsAt, 'rejection'), `${failsAt} 票拒绝`)
    : t(`rejections of ${thresholdWords(failsAt)}`, `${thresholdWords(failsAt)}拒绝`);
  const reject = threshold(spot, 'rejectAt', t('Rejections needed', '不通过所需'), failsAt ? fails : hopeless, [
    t('As soon as it can no longer pass', '不可能再通过时'),
    () => spot.set({ rejectAt: undefined }),
  ]);
  const tooFew = tally && tally.needed > tally.all && (
    <p class="ga">{t('Today there are too few votes: it could never pass.', '今天的票数不够，无法通过。')}</p>
  );
  return [
    {
      topic: t('Approvals needed', '通过所需'),
      says: [<Meter tally={tally} isBig />, say('{0} must approve', '{0}同意', pass), <span>{total}</span>, tooFew],
    },
    {
      topic: t('Rejections needed', '不通过所需'),
      isUsual: !rejectAt,
      says: (
        <Spoken words={rejectAt ? fails : t('As soon as it can no longer pass', '不可能再通过时')}>
          {failsAt
            ? say('It fails with {0}', '{0}就不通过', reject)
            : say('It fails once {0}', '{0}时就不通过', reject)}
        </Spoken>
      ),
    },
  ];
}

/** Counting needs participants. People who were to be counted one by one no longer share a vote. */
function counted(copy: Settings, process: Process) {
  const rules = adopted(copy, process);
  if (!rules.length) rules.push(newRule(PARTICIPANT, { users: '' }));
  if (rules.length === 1) delete rules[0].attributes.asOne;
}

const MODES: Option[] = [
  ['any', t('Any one', '任一人同意')],
  ['all', t('All', '全部同意')],
  ['vote', t('Vote', '投票')],
];

export function passSection(sheet: Sheet): Section {
  const { card, process } = sheet;
  const [spot, participants, title] = [
    sheet.rule(APPROVAL),
    participantsOf(card, process),
    t('When it passes', '怎样算通过'),
  ];
  const counting: Spot = {
    ...spot,
    set: wanted => spot.set(wanted, copy => Object.values(wanted).some(Boolean) && counted(copy, process)),
  };
  const mode = spot.get('mode') || 'any';
  const setMode = (it: string) => {
    const passAt = it === 'vote' ? '51%' : undefined;
    counting.set({ mode: it === 'any' ? undefined : it, passAt, rejectAt: undefined, waitAll: undefined });
  };
  const everybody = t('everybody', '每个人');
  const veto = (label: string) =>
    Several({
      label,
      value: listOf(spot.get('veto')),
      none: t('nobody', '无'),
      options: () => [['everybody', everybody], ...people()],
      nameOf: it => (it === 'everybody' ? everybody : nameOf(it)),
      onChange: it =>
        counting.set({
          veto: (it.at(-1) === 'everybody' ? 'everybody' : it.filter(it => it !== 'everybody').join(', ')) || undefined,
        }),
    });
  const modes = <Segments label={title} value={mode} options={MODES} onChange={setMode} />;
  const lines = [
    {
      topic: title,
      isUsual: !spot.has('mode'),
      says: <Spoken words={MODES.find(it => it[0] === mode)?.[1] ?? mode}>{modes}</Spoken>,
    },
    ...(mode === 'vote' ? voteLines(spot, tallyOf(card, process)) : []),
    choice(counting, 'order'),
    mode === 'all' && choice(spot, 'waitAll'),
    (mode !== 'any' || spot.has('veto')) &&
      rare(spot, 'veto', t('Veto', '一票否决'), ['Can veto: {0}', '有一票否决权：{0}'], veto),
    participants.some(it => it.part === 'assist') && choice(spot, 'leadEndsAssist'),
    rejectLine(sheet, spot),
  ];
  return { title, lines };
}
