// What happens at a step of people if nobody is found, nobody answers, or the flow comes back.

import { t } from '../../words';
import { split } from '../form/fields';
import { Pick, say, Several, Typed, type Option } from '../sentence';
import { choice } from './choices';
import { fieldChooser, keyIn } from './names';
import {
  always,
  APPROVAL,
  duration,
  isTrue,
  listOf,
  rare,
  rareList,
  RETURN,
  type Line,
  type Section,
  type Sheet,
  type Spot,
} from './sheet';
import { chooserOf, Faint, personIn } from './who';

const DEADLINE = 'quorate:deadline';

const ALL_FIELDS = t('any field that was filled in', '已填写的任一字段');

const FALLBACKS: Option[] = [
  ['superior', t("the initiator's manager", '交给发起人的上级')],
  ['admins', t('an administrator', '交给流程管理员')],
  ['users()', t('certain people', '交给指定人员')],
  ['pass', t('it is approved', '自动同意')],
  ['reject', t('it is rejected', '自动拒绝')],
  ['incident', t('it stops and is reported', '暂停并报告异常')],
];
const FINAL = ['pass', 'reject', 'incident'];

function nobodyLine(spot: Spot): Line {
  const [written, topic] = [listOf(spot.get('onEmpty')), t('Nobody found', '找不到人')];
  const steps = written.length ? written : ['incident'];
  const set = (at: number, step?: string) => {
    const next = step ? steps.toSpliced(at, FINAL.includes(step) ? steps.length : 1, step) : steps.toSpliced(at, 1);
    spot.set({ onEmpty: next.join() === 'incident' ? undefined : next.join(', ') || undefined });
  };
  const words = steps.map((step, at) => {
    const users = /^users\((.*)\)$/.exec(step)?.[1];
    const options = FALLBACKS.filter(([it]) => it === step || !steps.includes(it));
    const pick = Pick({
      label: topic,
      value: users === undefined ? step : 'users()',
      options,
      onChange: it => set(at, it),
    });
    const names =
      users !== undefined &&
      Several({
        ...chooserOf('users'),
        label: t('People', '指定人员'),
        value: split(users),
        onChange: it => set(at, `users(${it.join(', ')})`),
      });
    return [at > 0 && t(', otherwise ', '，仍找不到则'), pick, names && [t(': ', '：'), names]];
  });
  const next = FALLBACKS.find(([it]) => !steps.includes(it))![0];
  return {
    topic,
    isUsual: !written.length,
    says: say('Nobody found: {0}', '找不到人：{0}', words),
    acts: [
      !FINAL.includes(steps.at(-1)!) && [t('Add a fallback', '添加备选处理方式'), () => set(steps.length, next)],
      steps.length > 1 && [t('Remove the last fallback', '删除最后一个处理方式'), () => set(steps.length - 1)],
    ],
  };
}

const ACTIONS: Option[] = [
  ['remind', t('they get a reminder', '提醒')],
  ['escalate', t('it goes to their manager', '交给上级')],
  ['transfer', t('it goes to', '转交给')],
  ['pass', t('it is approved', '自动同意')],
  ['reject', t('it is rejected', '自动拒绝')],
  ['line', t('it ends with the decision', '结束本环节，结果记为')],
];

function deadlineLine(sheet: Sheet, spot: Spot & { remove(): void }): Line {
  const action = spot.get('action');
  const after = duration({
    label: t('Time without an answer', '多久未处理'),
    value: spot.get('after'),
    isBusiness: isTrue(spot.get('businessTime')),
    onChange: (after, isBusiness) => spot.set({ after, businessTime: isBusiness ? 'true' : undefined }),
  });
  const what = Pick({
    label: t('What happens then', '到时怎么办'),
    value: action,
    options: ACTIONS,
    onChange: it => spot.set({ action: it, to: undefined, decision: it === 'line' ? t('late', '超时') : undefined }),
  });
  const decision = () =>
    Typed({
      label: t('Decision', '结果'),
      value: spot.get('decision'),
      check: it => !it && t('Enter a word.', '请输入一个词。'),
      onChange: it => spot.set({ decision: it }),
    });
  const more =
    action === 'transfer'
      ? personIn(spot, 'to', t('Who gets it', '转交给谁'), sheet.process)
      : action === 'line' && decision();
  return {
    topic: t('No answer', '超时未处理'),
    says: [say('No answer in {0}: {1}', '{0}未处理：{1}', after, what), more && [t(' ', ''), more]],
    acts: [[t('Remove', '删除'), spot.remove]],
  };
}

export function whatIfSection(sheet: Sheet): Section {
  const { process, card, own } = sheet;
  const [spot, back, deadlines] = [sheet.rule(APPROVAL), sheet.rule(RETURN), sheet.rules(DEADLINE)];
  const fields = fieldChooser(process);
  const [skip, dueKey] = [spot.get('autoSkip'), keyIn(card, 'dueDate')];
  const guarded = rareList(
    spot,
    'guarded',
    t('Changes that need a new approval', '改动后须重审的字段'),
    ['They are asked again after a change to {0}', '{0}改动后，须重新审批'],
    {
      ...fields,
      options: () => [['*', ALL_FIELDS], ...fields.options()],
      nameOf: it => (it === '*' ? ALL_FIELDS : fields.nameOf(it)),
    },
  );
  const due = (label: string) =>
    duration({
      label,
      value: own.get(dueKey),
      none: t('no set time', '不限'),
      onChange: it => own.set({ [dueKey]: it || undefined }),
    });
  const lines = [
    nobodyLine(spot),
    always(choice(spot, 'onSelf')),
    choice(spot, 'dedupe'),
    { ...guarded, isRare: ['', 'none'].includes(spot.get('dedupe')) },
    rareList(
      spot,
      'unguarded',
      t('Changes that need no new approval', '改动后无须重审的字段'),
      ['They are not asked again after a change to {0}', '{0}改动后，无须重新审批'],
      fields,
    ),
    choice(spot, 'substitutable'),
    {
      topic: t('Skipping on a condition', '满足条件时跳过'),
      says: [
        <Faint words={skip ? '' : t('Never', '从不')} text={t('The step is skipped if', '满足下列条件时跳过')} />,
        sheet.condition(skip, it => spot.set({ autoSkip: it || undefined })),
      ],
      isUsual: !skip,
      isRare: true,
    },
    ...deadlines.map(it => deadlineLine(sheet, it)),
    rare(
      own,
      dueKey,
      t('When it is due', '办理期限'),
      ['Lists show it as due after {0}', '列表中显示的办理期限：{0}'],
      due,
    ),
    choice(back, 'participant'),
    choice(back, 'onlyDissenters'),
    choice(back, 'restore'),
    rareList(
      spot,
      'requires',
      t('Fields needed to come here', '跳转到本环节所需字段'),
      ['Going back or jumping to here needs {0}', '退回或跳转到本环节时必须已有{0}'],
      fields,
    ),
  ];
  const next = deadlines.length ? { after: 'P5D', action: 'escalate' } : { after: 'P2D', action: 'remind' };
  return {
    title: t('What if', '例外情况'),
    lines,
    adds: [[t('No answer in time', '超时未处理'), () => sheet.add(DEADLINE, { ...next, businessTime: 'true' })]],
  };
}
