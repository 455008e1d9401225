// The sentences of the steps that wait for a time or a message, or send one.

import { count, date, t } from '../../words';
import { BUSINESS, MESSAGE, MESSAGE_KEY, TIME } from '../file/events';
import { fieldsOf } from '../form/fields';
import { Amount, Pick, say, Several, Spoken, Typed, upTo, type Option } from '../sentence';
import { spelt } from './feel';
import { fieldChooser, fieldName, keyIn } from './names';
import { duration, isTrue, newRule, type Line, type Section, type Sheet } from './sheet';
import { readTime, writeTime, type Time } from './time';

const DAYS_MAX = 999;
const MORNING = '09:00';

const KINDS: Option[] = [
  ['duration', t('a length of time', '一段时间')],
  ['field', t('a date from the form', '表单中的日期')],
  ['moment', t('a fixed date', '指定日期')],
  ['formula', t('the result of a formula', '公式算出的时间')],
];

type Set = (time: Time) => void;

const dateFields = ({ process }: Sheet) => fieldsOf(process).filter(it => it.type === 'date');

function firstTime(kind: string, sheet: Sheet): Time {
  if (kind === 'field') return { kind, name: dateFields(sheet)[0].name, days: 0, clock: MORNING };
  const tomorrow = new Date(Date.now() + 86_400_000).toLocaleDateString('sv');
  if (kind === 'moment') return { kind, text: `${tomorrow}T${MORNING}:00` };
  return kind === 'formula' ? { kind, text: '= duration("P1D")' } : { kind: 'duration', text: 'P1D' };
}

const clockWord = (value: string, onChange: (clock: string) => void) =>
  Typed({
    label: t('Time of day', '时刻'),
    type: 'time',
    value,
    check: it => !/^\d\d:\d\d$/.test(it) && t('Choose a time.', '请选择时刻。'),
    onChange,
  });

function fieldSentence(sheet: Sheet, time: Time & { kind: 'field' }, set: Set) {
  const days = Math.abs(time.days);
  const words =
    time.days < 0
      ? t(`${count(days, 'day')} before`, `前 ${days} 天`)
      : t(`${count(days, 'day')} after`, `后 ${days} 天`);
  const shift = Amount({
    label: t('Days before or after', '提前或推后'),
    words: days ? words : t('on', '当天'),
    value: [days ? String(days) : '', time.days < 0 ? '-' : '+'],
    units: [
      ['-', t('days before', '天之前')],
      ['+', t('days after', '天之后')],
    ],
    check: upTo(DAYS_MAX),
    onChange: ([amount, sign]) => set({ ...time, days: +`${sign}${amount}` }),
    instead: [t('On that day', '当天'), () => set({ ...time, days: 0 })],
  });
  const field = Pick({
    label: t('Date field', '日期字段'),
    value: time.name,
    nameOf: it => fieldName(sheet.process, it),
    options: () => dateFields(sheet).map((it): Option => [it.name, it.label]),
    onChange: name => set({ ...time, name }),
  });
  const clock = clockWord(time.clock, clock => set({ ...time, clock }));
  return say('Waits until {2} {1} {0}', '等到{0}{1} {2}', field, shift, clock);
}

function timeSentence(sheet: Sheet, time: Time, set: Set) {
  const label = t('How long', '等待多久');
  if (time.kind === 'field') return fieldSentence(sheet, time, set);
  const onChange = (text: string) => set({ ...time, text });
  if (time.kind === 'duration') {
    const length = duration({
      label,
      value: time.text,
      isBusiness: isTrue(sheet.own.get(BUSINESS)),
      onChange: (text, isBusiness) => sheet.own.set({ [TIME]: text, [BUSINESS]: isBusiness ? 'true' : undefined }),
    });
    return say('Waits {0}', '等待 {0}', length);
  }
  if (time.kind === 'formula') {
    const hint = t(
      'FEEL that gives a duration or a date, such as = duration("P1D") * days',
      '得出时长或日期的 FEEL 公式，例如 = duration("P1D") * days',
    );
    return say('Waits for {0}', '等到 {0}', Typed({ label: t('Formula', '公式'), value: time.text, hint, onChange }));
  }
  const [day, clock] = [time.text.slice(0, 10), time.text.slice(11, 16)];
  const dayWord = Typed({
    label: t('Date', '日期'),
    type: 'date',
    value: day,
    words: isNaN(Date.parse(day)) ? day : date(`${day}T00:00`),
    check: it => !/^\d{4}-\d\d-\d\d$/.test(it) && t('Choose a day.', '请选择日期。'),
    onChange: it => onChange(`${it}T${clock}:00`),
  });
  const clockPart = clockWord(clock, it => onChange(`${day}T${it}:00`));
  return say('Waits until {1} on {0}', '等到 {0} {1}', dayWord, clockPart);
}

/** The sentence that says the time. It is also the second line of the card. */
export const waitSentence = (sheet: Sheet) =>
  timeSentence(sheet, readTime(sheet.own.get(TIME)), it => sheet.own.set({ [TIME]: writeTime(it) }));

/** A sentence that explains, and sets nothing. */
export const remark = (words: string): Line => ({
  topic: t('Note', '说明'),
  isUsual: true,
  says: (
    <Spoken words="">
      <span class="q">{words}</span>
    </Spoken>
  ),
});

export function waitSection(sheet: Sheet): Section {
  const [{ kind }, title] = [readTime(sheet.own.get(TIME)), t('When it continues', '何时继续')];
  const pick = Pick({
    label: title,
    value: kind,
    nameOf: value => KINDS.find(it => it[0] === value)![1],
    options: KINDS.filter(([it]) => it !== 'field' || dateFields(sheet).length),
    onChange: it => sheet.own.set({ [TIME]: writeTime(firstTime(it, sheet)), [BUSINESS]: undefined }),
  });
  const lines = [
    {
      topic: t('Kind of wait', '等待方式'),
      says: <Spoken words="">{say('Wait for: {0}', '等待方式：{0}', pick)}</Spoken>,
    },
    { topic: title, says: waitSentence(sheet) },
    isTrue(sheet.own.get(BUSINESS)) &&
      remark(t('Weekends and holidays of the company calendar don’t count.', '按工作日历计算，休息日和节假日不计。')),
    (kind === 'field' || kind === 'moment') &&
      remark(
        t(
          'The time is in the company’s time zone. If it has already passed, the request continues at once.',
          '按公司的时区计算。如果时间已过，则立即继续。',
        ),
      ),
  ];
  return { title, lines };
}

/** A message reaches the request that waits with the same key. */
function keyLine({ own, card, process }: Sheet): Line {
  const [key, topic] = [keyIn(card, 'correlationKey'), t('Matched by', '匹配依据')];
  const fields = () => fieldsOf(process).filter(it => ['text', 'number', 'choice'].includes(it.type));
  const named = (value: string) =>
    fields().find(it => value.replace(/^=\s*/, '') === spelt(it.name))?.label ?? value.replace(/^=\s*/, '');
  const usual = named(own.get(MESSAGE_KEY)) || t('the request’s business key', '申请的业务键');
  const pick = Pick({
    label: topic,
    value: own.get(key),
    nameOf: it => (it ? named(it) : usual),
    options: () => [['', usual], ...fields().map((it): Option => [`= ${spelt(it.name)}`, it.label])],
    other: it => (/^[=$#]/.test(it) ? it : `= ${it}`),
    placeholder: t('A field, or a formula', '字段或公式'),
    onChange: it => own.set({ [key]: it || undefined }),
  });
  return {
    topic,
    isUsual: !own.has(key),
    says: say('Sender and receiver are matched by {0}', '收发双方按{0}匹配', pick),
  };
}

const IN = 'quorate:in';

function contentLine(sheet: Sheet): Line {
  const isField = ({ source, target, ...rest }: Record<string, string>) =>
    source === target && !Object.keys(rest).length;
  const sent = sheet.card.rules.filter(it => it.name === IN && isField(it.attributes));
  const value = sent.map(({ attributes }) => {
    const spot = sheet.spot(attributes, () => ({}));
    return spot.get('source') && spot.get('target');
  });
  const onChange = (names: string[]) =>
    sheet.write(copy => {
      const others = copy.rules.filter(it => it.name !== IN || !isField(it.attributes));
      copy.rules = [...others, ...names.map(it => newRule(IN, { source: it, target: it }))];
    });
  const topic = t('Fields in the message', '消息携带的字段');
  const fields = Several({ ...fieldChooser(sheet.process), label: topic, value, onChange });
  return { topic, isUsual: !value.length, says: say('It carries {0}', '携带的字段：{0}', fields) };
}

function keptLine({ own, card }: Sheet): Line {
  const [key, topic] = [keyIn(card, 'timeToLive'), t('How long it is kept', '保留多久')];
  const kept = duration({
    label: topic,
    value: own.get(key),
    none: t('no time', '不保留'),
    onChange: it => own.set({ [key]: it || undefined }),
  });
  return {
    topic,
    says: say('If nobody is waiting yet, it is kept for {0}', '对方还没有在等待时，保留时长：{0}', kept),
  };
}

export function messageSection(sheet: Sheet, isSent: boolean): Section {
  const title = t('Message', '消息');
  const name = Typed({
    label: t('Name of the message', '消息名称'),
    value: sheet.own.get(MESSAGE),
    hint: t(
      'Sender and receiver use the same name, such as payment-received.',
      '收发双方使用同一个名称，例如“款项到账”。',
    ),
    check: it => !it && t('Enter a name.', '请输入名称。'),
    onChange: it => sheet.own.set({ [MESSAGE]: it }),
  });
  const about = isSent
    ? t(
        'It goes to another process. To inform people, add a copy instead.',
        '消息发给其他流程。要通知人员，请使用抄送。',
      )
    : t('Another process or one of your systems sends it.', '消息由其他流程或业务系统发来。');
  const says = isSent
    ? say('Sends the message {0}', '发送消息：{0}', name)
    : say('Waits for the message {0}', '等待消息：{0}', name);
  return {
    title,
    lines: [
      { topic: title, says },
      keyLine(sheet),
      ...(isSent ? [contentLine(sheet), keptLine(sheet)] : []),
      remark(about),
    ],
  };
}
