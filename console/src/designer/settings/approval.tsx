// The sentences of a step of people: when it passes, what they may do, and what happens if something is amiss.

import { nameOf } from '../../api/known';
import { Quorum } from '../../kit/parts';
import { count, joined, t } from '../../words';
import { firstFormOf, forksAround, read, type Attributes, type Card, type Process, type Settings } from '../file/cards';
import { insert, newId } from '../file/edit';
import { fieldsOf, namesIn, rightOf, setRight, split, withColumns, type Right } from '../form/fields';
import { Amount, Pick, say, Segments, Several, Spoken, Typed, upTo, type Option } from '../sentence';
import { asksBefore, fieldName, fieldOptions, keyIn, people, ruleIn, stepName } from './names';
import { APPROVAL, assign, duration, ensured, isTrue, listIn, listOf, MAY, MAY_NOT, newRule, oneOf } from './sheet';
import {
  rare,
  rareChoice,
  rareList,
  RETURN,
  withOutcomes,
  type Line,
  type Section,
  type Sheet,
  type Spot,
} from './sheet';
import {
  adopted,
  chooserOf,
  copySection,
  Faint,
  PARTICIPANT,
  participantsOf,
  personIn,
  votesOf,
  whoSection,
} from './who';

const DEADLINE = 'quorate:deadline';
const THRESHOLD_MAX = 1_000_000_000;
const CELLS_MAX = 8;
const ADD_DEPTH_MAX = 16;

export function askSections(sheet: Sheet): Section[] {
  const isForm = firstFormOf(sheet.process)?.id === sheet.card.id;
  const rules = [passSection(sheet), maySection(sheet), whatIfSection(sheet)];
  // Whoever fills in the first form decides nothing, so that all rules of a decision are rare there.
  if (isForm) for (const line of rules.flatMap(it => it.lines)) if (line) line.isRare = true;
  return [
    whoSection(sheet, isForm ? t('Who fills it in', '谁来填写') : t('Who decides', '谁来审批')),
    ...rules,
    copySection(sheet, t('Copies', '抄送'), 'decided'),
    rightsSection(sheet),
  ];
}

/** A threshold as its number and its unit. */
function thresholdOf(text: string): [amount: string, unit: string] {
  const [, weight, amount = '', percent] = /^(weight )?\s*([\d.]+)\s*(%)?$/.exec(text) ?? [];
  return [amount, weight ? 'weight' : (percent ?? '')];
}

/** What a vote comes to today. With weights, `all` and `needed` are weights. */
export function tallyOf(passAt: string, participants: Attributes[]) {
  const [votes, [amount, unit]] = [votesOf(participants), thresholdOf(passAt)];
  if (!votes || !amount) return undefined;
  const all = unit === 'weight' ? votes.reduce((a, b) => a + b) : votes.length;
  const needed = unit === '%' ? Math.ceil((all * Math.round(+amount * 100)) / 10_000) : +amount;
  return { all, needed, isByWeight: unit === 'weight' };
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

function voteLines(spot: Spot, participants: Attributes[]): Line[] {
  const [passAt, rejectAt] = [spot.get('passAt'), spot.get('rejectAt')];
  const tally = tallyOf(passAt, participants);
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
      says: [<Meter tally={tally} isBig />, say('{0} must agree', '{0}同意', pass), <span>{total}</span>, tooFew],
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

function passSection(sheet: Sheet): Section {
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
    const votes = votesOf(participants.length > 1 ? participants : participants.map(({ asOne: _, ...who }) => who));
    const passAt = it !== 'vote' ? undefined : votes ? String(Math.floor(votes.length / 2) + 1) : '51%';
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
    ...(mode === 'vote' ? voteLines(spot, participants) : []),
    rareChoice(
      counting,
      'order',
      t('One after the other', '依次审批'),
      ['They are asked {0}', '他们{0}审批'],
      [
        ['parallel', t('all at once', '同时')],
        ['sequential', t('one after the other', '依次')],
      ],
    ),
    mode === 'all' &&
      rareChoice(
        spot,
        'waitAll',
        t('Waiting for everybody', '等所有人表态'),
        ['After one rejection it {0}', '有人拒绝后{0}'],
        [
          ['false', t('fails at once', '立即不通过')],
          ['true', t('still waits for the others', '仍等其他人表态')],
        ],
      ),
    (mode !== 'any' || spot.has('veto')) &&
      rare(spot, 'veto', t('Veto', '一票否决'), ['A veto has: {0}', '有一票否决权：{0}'], veto),
    participants.some(it => it.part === 'assist') &&
      rareChoice(
        spot,
        'leadEndsAssist',
        t('Waiting for opinions', '等待协办意见'),
        ['The lead {0} for the opinions', '主办{0}协办的意见'],
        [
          ['true', t('need not wait', '不必等待')],
          ['false', t('waits', '要等待')],
        ],
      ),
    rejectLine(sheet, spot),
  ];
  return { title, lines };
}

/** Where a return leads in a new step. With a first form, the start would make the initiator submit twice. */
export const firstTarget = (process: Process) => firstFormOf(process)?.id ?? 'initiator';
/** If the other branches went on, everything behind their join would run twice. */
export const OUT_OF_PARALLEL = { outOfParallel: 'true', siblings: 'cancel' };
const isBeside = ({ process, card }: Sheet) => forksAround(process, card.id).some(it => it.fork.kind !== 'choice');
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

/** True if a condition behind the step reads its decision. */
function isDecisionRead({ process, card }: Sheet) {
  const cards = [...process.cards.values()];
  const later = cards.slice(cards.findIndex(it => it.id === card.id) + 1);
  const nextAsk = later.findIndex(it => it.kind === 'ask');
  const reads = (when: string, isNear: boolean) =>
    (isNear && namesIn(when).includes('decision')) || (when.includes('decisions') && when.includes(card.id));
  return later.some((fork, at) => fork.branches.some(it => reads(it.when, nextAsk < 0 || at < nextAsk)));
}

/** Adds the way that a rejection takes. Without one, the flow would go on as if the step were approved. */
function withRejectedWay(xml: string, { process, card }: Sheet) {
  const end = {
    kind: 'end' as const,
    id: newId(process, 'end'),
    name: t('Rejected', '已拒绝'),
    own: { 'quorate:outcome': 'rejected', 'quorate:outcomeClass': 'rejected' },
  };
  const branches = [
    { name: t('rejected', '被拒绝'), when: '= decision = "reject"', steps: [end] },
    { isOtherwise: true },
  ];
  const fork = {
    kind: 'choice' as const,
    id: newId(process, 'choice'),
    name: t('By decision', '按审批结果'),
    branches,
  };
  return withOutcomes(insert(read(xml, process.id), { after: card.id }, fork), process.id);
}

function rejectLine(sheet: Sheet, spot: Spot): Line {
  const [targets, topic] = [targetsOf(sheet), t('After a rejection', '不通过之后')];
  const isRead = () => isDecisionRead(sheet);
  const words: Attributes = { finish: t('ends', '结束'), line: t('takes another way', '走另一条路') };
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
  const isLost = value === 'line' && !isRead() && (
    <p class="ga">
      {t(
        'No condition after it asks for the decision, so it goes on as if approved.',
        '后面没有条件读取审批结果，流程会像同意一样继续。',
      )}
    </p>
  );
  return {
    topic,
    isUsual: !spot.has('onReject'),
    says: [say('If it is rejected, the process {0}', '不通过时，流程{0}', pick), isLost],
  };
}

function ticksLine(sheet: Sheet, approval: Spot, back: Spot): Line {
  const isOff = (name: string) => ['false', '0'].includes(approval.get(name));
  const flag = (name: string, off = 'false') =>
    [!isOff(name), (isOn: boolean) => approval.set({ [name]: isOn ? undefined : off })] as const;
  const first = firstTarget(sheet.process);
  const to =
    first === 'initiator' || asksBefore(sheet.process, sheet.card.id).some(it => it.id === first) ? first : undefined;
  const ticks = [
    [
      t('Return', '退回'),
      back.get('to') !== 'none',
      (isOn: boolean) => back.set({ to: isOn ? to : 'none' }, isOn ? letOut(sheet) : undefined),
    ],
    [t('Hand over', '转办'), ...flag('transferable')],
    [t('Add approvers', '加签'), ...flag('addDepth', '0')],
    [t('Batch', '批量同意'), ...flag('batchable')],
  ] as const;
  const boxes = ticks.map(([words, isOn, set]) => (
    <label class="tick">
      <input type="checkbox" checked={isOn} onChange={it => set(it.currentTarget.checked)} />
      {words}
    </label>
  ));
  const words = joined(ticks.filter(it => it[1]).map(it => it[0])) || t('Nothing', '无');
  return {
    topic: t('They may also', '他们还可以'),
    isUsual: ticks.every(it => it[1]),
    says: <Spoken words={words}>{boxes}</Spoken>,
  };
}

function returnLines(sheet: Sheet, back: Spot) {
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
    ['replay', t('through all steps again', '重新走一遍')],
    ['straight_back', t('straight back', '直接回到本环节')],
  ]);
  const isOut = isTrue(back.get('outOfParallel'));
  const out = Pick({
    label: t('Returns out of the branch', '退回到分支之前'),
    value: isOut ? back.get('siblings') || 'asked' : 'no',
    options: [
      ['cancel', t('ends the other branches', '会结束其他分支')],
      ['no', t('is not allowed', '不允许')],
    ],
    nameOf: it =>
      ({
        cancel: t('ends the other branches', '会结束其他分支'),
        no: t('is not allowed', '不允许'),
        keep: t('lets the other branches go on', '不影响其他分支'),
        asked: t('asks about the other branches', '由退回人决定其他分支'),
      })[it] ?? it,
    onChange: it => back.set(it === 'no' ? { outOfParallel: undefined, siblings: undefined } : OUT_OF_PARALLEL),
  });
  const mayReturn = back.get('to') !== 'none';
  const reason = rareChoice(
    back,
    'reasonRequired',
    t('Reason for a return', '退回理由'),
    ['A return {0} a reason', '退回时{0}写理由'],
    [
      ['false', t('does not need', '不必')],
      ['true', t('needs', '必须')],
    ],
  );
  const strategy = rareChoice(
    back,
    'strategy',
    t('Whose return counts', '谁的退回生效'),
    ['Among several people, {0} return counts', '多人审批时，{0}退回生效'],
    [
      ['any_one', t("anybody's", '任一人的')],
      ['last_submitter', t("only the last one's", '最后一人的')],
    ],
  );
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
      isUsual: !isBeside(sheet),
      isRare: true,
    },
  ];
}

function maySection(sheet: Sheet): Section {
  const [approval, back] = [sheet.rule(APPROVAL), sheet.rule(RETURN)];
  const decisions: Option[] = [
    ['approve', t('to approve', '同意')],
    ['reject', t('to reject', '拒绝')],
    ['*', t('for every decision', '任何决定')],
  ];
  const forDecisions = {
    options: decisions,
    none: t('for nothing', '从不'),
    join: (it: string[]) => it.join(t(' and ', '和')),
  };
  const depth = approval.get('addDepth');
  const deeper = (label: string) =>
    Typed({
      label,
      value: depth || '1',
      check: upTo(ADD_DEPTH_MAX),
      onChange: it => approval.set({ addDepth: +it === 1 ? undefined : String(+it) }),
    });
  const lines = [
    ticksLine(sheet, approval, back),
    ...returnLines(sheet, back),
    rareList(approval, 'opinionFor', t('Opinion', '必须写意见'), ['An opinion is needed {0}', '{0}时必须写意见'], {
      ...forDecisions,
      none: t('for nothing', '（未选）'),
    }),
    rareList(approval, 'signatureFor', t('Signature', '必须签名'), ['A signature is needed {0}', '{0}时必须签名'], {
      ...forDecisions,
      none: t('for nothing', '（未选）'),
    }),
    depth !== '0' &&
      rare(
        approval,
        'addDepth',
        t('Levels of added approvers', '加签层数'),
        ['Levels of added approvers: at most {0}', '加签最多 {0} 层'],
        deeper,
      ),
    rareChoice(
      back,
      'retractable',
      t('Taking a decision back', '撤回决定'),
      ['They {0} take a decision back', '他们{0}撤回自己的决定'],
      MAY,
    ),
    rareChoice(
      back,
      'readBlocksRetract',
      t('Taking back what was read', '已读后撤回'),
      ['Once the next person has read it, they {0} take it back', '下一个人已读后，{0}撤回'],
      [
        ['false', MAY[0][1]],
        ['true', MAY_NOT[0][1]],
      ],
    ),
    rareChoice(
      approval,
      'reassignable',
      t('Reassigning', '管理员改派'),
      ['An administrator {0} give it to somebody else', '管理员{0}改派给别人'],
      MAY,
    ),
    rareChoice(
      approval,
      'resolveTo',
      t('Work that was delegated twice', '多次委托'),
      ['What was delegated twice comes back to {0}', '多次委托的任务交还给{0}'],
      [
        ['owner', t('its first owner', '最初的处理人')],
        ['asker', t('whoever asked last', '上一个委托人')],
      ],
    ),
  ];
  return { title: t('They may also', '他们还可以'), lines };
}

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
    return [at > 0 && t(', else ', '，再'), pick, names && [t(': ', '：'), names]];
  });
  const next = FALLBACKS.find(([it]) => !steps.includes(it))![0];
  return {
    topic,
    isUsual: !written.length,
    says: say('Nobody found: {0}', '找不到人：{0}', words),
    acts: [
      !FINAL.includes(steps.at(-1)!) && [t('Add what happens else', '再加一个办法'), () => set(steps.length, next)],
      steps.length > 1 && [t('Remove the last', '删除最后一个办法'), () => set(steps.length - 1)],
    ],
  };
}

const ACTIONS: Option[] = [
  ['remind', t('a reminder', '提醒')],
  ['escalate', t('it goes to their manager', '交给上级')],
  ['transfer', t('it goes to', '转交给')],
  ['pass', t('it is approved', '自动同意')],
  ['reject', t('it is rejected', '自动拒绝')],
  ['line', t('it ends with the decision', '结束本环节，结果记为')],
];

function deadlineLine(sheet: Sheet, spot: Spot & { remove(): void }): Line {
  const action = spot.get('action');
  const after = duration({
    label: t('Time without an answer', '多久没有回应'),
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
    topic: t('No answer', '没有回应'),
    says: [say('No answer in {0}: {1}', '{0}没有回应：{1}', after, what), more && [t(' ', ''), more]],
    acts: [[t('Remove', '删除'), spot.remove]],
  };
}

function whatIfSection(sheet: Sheet): Section {
  const { process, card, own } = sheet;
  const [spot, back, deadlines] = [sheet.rule(APPROVAL), sheet.rule(RETURN), sheet.rules(DEADLINE)];
  const fields = {
    options: () => fieldOptions(process),
    nameOf: (it: string) => fieldName(process, it),
    none: t('no field', '（未选字段）'),
  };
  const self: Option[] = [
    ['approve', t('they decide all the same', '照常由本人审批')],
    ['skip', t('that counts as approval', '视为已同意')],
    ['superior', t('their manager decides', '由其上级代为决定')],
  ];
  const repeated: Option[] = [
    ['none', t('is asked again', '仍要再审批')],
    ['adjacent', t('is not asked, if that was the step before', '若是在上一步，就不再问')],
    [
      'first_only',
      t('is not asked, if that was the step before, but not twice in a row', '若是在上一步，就不再问，但不连续跳过'),
    ],
    ['all', t('is not asked again', '不再问')],
  ];
  const [skip, dueKey] = [spot.get('autoSkip'), keyIn(card, 'dueDate')];
  const guarded = rareList(
    spot,
    'guarded',
    t('Fields that undo approvals', '改动后须重审的字段'),
    ['Approvals no longer count after a change of {0}', '{0}改动后，之前的同意不再算数'],
    fields,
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
    {
      ...rareChoice(
        spot,
        'onSelf',
        t('One of them started it', '发起人自己在内'),
        ['One of them started it: {0}', '发起人自己在内：{0}'],
        self,
      ),
      isRare: false,
    },
    rareChoice(
      spot,
      'dedupe',
      t('Somebody has approved before', '已同意过的人'),
      ['Whoever has approved before {0}', '已同意过的人{0}'],
      repeated,
    ),
    { ...guarded, isRare: ['', 'none'].includes(spot.get('dedupe')) },
    rareChoice(
      spot,
      'substitutable',
      t('Somebody is away', '有人休假'),
      ['Somebody is away: {0}', '有人休假：{0}'],
      [
        ['true', t('their stand-in decides', '由代理人代办')],
        ['false', t('it waits for them', '等本人处理')],
      ],
    ),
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
    rareChoice(
      back,
      'participant',
      t('Who gets it when it comes back', '退回本环节时交给谁'),
      ['If it comes back here, it goes to {0}', '退回到本环节时，交给{0}'],
      [
        ['original', t('whoever handled it', '原处理人')],
        ['compete', t('all who could have', '所有可以处理的人')],
      ],
    ),
    rareChoice(
      back,
      'onlyDissenters',
      t('Who is asked again', '退回本环节时再问谁'),
      ['If it comes back here, {0} are asked', '退回到本环节时，再问{0}'],
      [
        ['false', t('all', '所有人')],
        ['true', t('only those who did not approve', '没有同意的人')],
      ],
    ),
    rareChoice(
      back,
      'restore',
      t('Values when it comes back', '退回本环节时的数据'),
      ['If it comes back here, later changes {0}', '退回到本环节时，后来的修改{0}'],
      [
        ['false', t('stay', '保留')],
        ['true', t('are undone', '撤销')],
      ],
    ),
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
    adds: [[t('No answer in time', '超时没有回应'), () => sheet.add(DEADLINE, { ...next, businessTime: 'true' })]],
  };
}

const RIGHTS: [Right, english: string, chinese: string][] = [
  ['required', 'must fill in', '必须填写'],
  ['write', 'may fill in', '可以填写'],
  ['read', 'only read', '只读'],
  ['hidden', "don't see", '看不到'],
];

/** Each right with the fields that the step names for it, and the right to all other fields. */
function rightsSection(sheet: Sheet): Section {
  const { process, card } = sheet;
  const rules = sheet.rules('quorate:field').map(it => ({ names: split(it.get('name')), access: it.get('access') }));
  const others = rules.find(it => it.names.includes('*'))?.access ?? 'write';
  const fields = withColumns(fieldsOf(process));
  const foreign = fields.filter(it => it.isForeign && rightOf(card as Card, it) !== others);
  const wordsOf = (access: string) => RIGHTS.filter(it => it[0] === access).map(it => t(it[1], it[2]))[0] ?? access;
  const accesses = new Set([...RIGHTS.map(it => it[0] as string), ...rules.map(it => it.access)]);
  const parts = [...accesses].flatMap(access => {
    const named = rules.filter(it => it.access === access).flatMap(it => it.names);
    const value = [
      ...new Set([...named, ...foreign.filter(it => rightOf(card as Card, it) === access).map(it => it.path)]),
    ].filter(it => it !== '*');
    const onChange = (next: string[]) => {
      const changed = fields.filter(it => value.includes(it.path) !== next.includes(it.path));
      sheet.write(copy =>
        changed.forEach(it => setRight(copy, it, (next.includes(it.path) ? access : others) as Right)),
      );
    };
    const labelOf = (path: string) => fields.find(it => it.path === path)?.label ?? path;
    const names = Several({
      label: wordsOf(access),
      value,
      onChange,
      nameOf: labelOf,
      options: () => fieldOptions(process),
    });
    return value.length ? [[wordsOf(access), t(' ', ''), names, t(', ', '，')]] : [];
  });
  const rest = parts.length
    ? t(`and ${wordsOf(others)} the rest`, `其余${wordsOf(others)}`)
    : t(`${wordsOf(others)} all fields`, `所有字段都${wordsOf(others)}`);
  const title = t('Form', '表单');
  return {
    title,
    leadsToForm: true,
    lines: [{ topic: title, isUsual: !rules.length, says: [t('They ', ''), parts, rest] }],
  };
}
