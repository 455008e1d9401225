// Where the flow goes after a rejection or a return.

import { t } from '../../words';
import {
  firstFormOf,
  forksAround,
  isParallel,
  read,
  type Attributes,
  type Process,
  type Settings,
} from '../file/cards';
import { insert, newId } from '../file/edit';
import { Pick, say, type Option } from '../sentence';
import { choice } from './choices';
import { asksBefore, decisionName, ruleIn, stepName } from './names';
import {
  APPROVAL,
  assign,
  ensured,
  isTrue,
  listIn,
  oneOf,
  RETURN,
  withOutcomes,
  type Line,
  type Sheet,
  type Spot,
} from './sheet';
import { isRejectRead } from './tally';

/** Where a return leads in a new step. With a first form, the start would make the initiator submit twice. */
export const firstTarget = (process: Process) => firstFormOf(process)?.id ?? 'initiator';
/** If the other branches went on, everything behind their join would run twice. */
export const OUT_OF_PARALLEL = { outOfParallel: 'true', siblings: 'cancel' };
const isBeside = ({ process, card }: Sheet) => forksAround(process, card.id).some(it => isParallel(it.fork));
const letOut = (sheet: Sheet) => (copy: Settings) =>
  isBeside(sheet) &&
  !isTrue(ruleIn(copy, RETURN)?.attributes.outOfParallel ?? '') &&
  assign(ensured(copy, RETURN).attributes, OUT_OF_PARALLEL);

function targetsOf({ process, card }: Sheet) {
  const words: Attributes = {
    initiator: t('the initiator', '发起人'),
    previous: t('the step before', '上一步'),
    signer: t('whoever decided before them', '本环节的前一个人'),
  };
  const nameOf = (it: string) => words[it] ?? stepName(process, it);
  const ids = () => [
    ...(firstFormOf(process) ? [] : ['initiator']),
    'previous',
    ...asksBefore(process, card.id).map(it => it.id),
  ];
  return { ids, nameOf };
}

/** Adds the way that a rejection takes. Without one, the flow would go on as if the step were approved. */
function withRejectedWay(xml: string, { process, card }: Sheet) {
  const end = {
    kind: 'end' as const,
    id: newId(process, 'end'),
    name: t('Rejected', '已拒绝'),
    own: { 'quorate:outcome': 'rejected', 'quorate:outcomeClass': 'rejected' },
  };
  // Neither a group nor a branch that others wait for can end the process, so the way parts behind them.
  const around = forksAround(process, card.id).find(it => it.fork.kind !== 'choice')?.fork;
  const rejected = around
    ? { when: `= ${decisionName(card)} = "reject"` }
    : { when: '= decision = "reject"', name: t('rejected', '被拒绝') };
  const branches = [{ ...rejected, steps: [end] }, { isOtherwise: true }];
  const fork = {
    kind: 'choice' as const,
    id: newId(process, 'choice'),
    name: t('By decision', '按审批结果'),
    branches,
  };
  return withOutcomes(insert(read(xml, process.id), { after: (around ?? card).id }, fork), process.id);
}

export function rejectLine(sheet: Sheet, spot: Spot): Line {
  const [targets, topic] = [targetsOf(sheet), t('After a rejection', '不通过之后')];
  const isRead = () => isRejectRead(sheet.card, sheet.process);
  const words: Attributes = { finish: t('ends', '结束'), line: t('takes another route', '走另一条路') };
  const nameOf = (it: string) => words[it] ?? t(`goes back to ${targets.nameOf(it)}`, `退回到${targets.nameOf(it)}`);
  const onChange = (onReject: string) => {
    if (onReject !== 'line') return spot.set({ onReject }, onReject === 'finish' ? undefined : letOut(sheet));
    sheet.edit(process => {
      const xml = sheet.written(process, copy => assign(ensured(copy, APPROVAL).attributes, { onReject }));
      return isRead() ? xml : withRejectedWay(xml, sheet);
    });
  };
  const value = spot.get('onReject') || (isRead() ? 'line' : 'finish');
  const pick = Pick({
    label: topic,
    value,
    nameOf,
    onChange,
    options: () => ['finish', ...targets.ids(), 'line'].map(it => [it, nameOf(it)]),
  });
  return {
    topic,
    isUsual: !spot.has('onReject'),
    says: say('If it is rejected, the process {0}', '不通过时，流程{0}', pick),
    told: spot.has('onReject')
      ? undefined
      : t(
          'If it is rejected, the process ends, unless a condition reads that',
          '不通过时，除非有条件读取结果，流程结束',
        ),
  };
}

/** Whether the step may return, and how that is changed. */
export function returnTick(sheet: Sheet, back: Spot) {
  const first = firstTarget(sheet.process);
  const to =
    first === 'initiator' || asksBefore(sheet.process, sheet.card.id).some(it => it.id === first) ? first : undefined;
  const set = (isOn: boolean) => back.set({ to: isOn ? to : 'none' }, isOn ? letOut(sheet) : undefined);
  return [back.get('to') !== 'none', set] as const;
}

const SIBLINGS: Attributes = {
  cancel: t('ends the other branches', '会结束其他分支'),
  no: t('is not allowed', '不允许'),
  keep: t('lets the other branches continue', '不影响其他分支'),
  asked: t('asks about the other branches', '由退回人决定其他分支'),
};

export function returnLines(sheet: Sheet, back: Spot) {
  const targets = targetsOf(sheet);
  const going: Spot = { ...back, set: wanted => back.set(wanted, letOut(sheet)) };
  const options = () => [...targets.ids(), 'signer'].map((it): Option => [it, targets.nameOf(it)]);
  const to = listIn(going, 'to', t('Returns go to', '退回到'), {
    options,
    nameOf: targets.nameOf,
    none: t('any earlier step', '之前的任一步'),
    join: it => it.join(t(' or ', '或')),
  });
  const then = oneOf(back, 'resubmit', t('After the return', '改好之后'), [
    ['replay', t('all steps again', '重新走一遍')],
    ['straight_back', t('straight back', '直接回到本环节')],
  ]);
  const isOut = isTrue(back.get('outOfParallel'));
  const out = Pick({
    label: t('Returns out of the branch', '退回到分支之前'),
    value: isOut ? back.get('siblings') || 'asked' : 'no',
    options: ['cancel', 'no'].map(it => [it, SIBLINGS[it]]),
    nameOf: it => SIBLINGS[it] ?? it,
    onChange: it => back.set(it === 'no' ? { outOfParallel: undefined, siblings: undefined } : OUT_OF_PARALLEL),
  });
  const mayReturn = back.get('to') !== 'none';
  const reason = choice(back, 'reasonRequired');
  const strategy = choice(back, 'strategy');
  const isUsual = !back.has('to') && !back.has('resubmit');
  return [
    mayReturn
      ? {
          topic: t('Returns', '退回'),
          isUsual,
          says: say('Returns go to {0}, then {1}', '退回到{0}，改好后{1}', to, then),
        }
      : {
          topic: t('Returns', '退回'),
          isUsual: !back.has('resubmit'),
          isRare: true,
          says: say('After going back, the process goes {0}', '退回改好后{0}', then),
        },
    (mayReturn || !reason.isUsual) && reason,
    (mayReturn || !strategy.isUsual) && strategy,
    // It has no effect outside of branches that run side by side. It is kept for the day when the step is moved there.
    {
      topic: t('Returns out of the branch', '退回到分支之前'),
      says: say('A return to before the branches {0}', '退回到分支之前{0}', out),
      isUsual: !isBeside(sheet) || back.get('siblings') === 'cancel',
      isRare: true,
    },
  ];
}
