// Says the findings of the engine in words for people who know no BPMN, at their card or field.

import type { Schema } from '../../api/client';
import { findingWords, originalOf } from '../../findings/words';
import { isChinese, joined, t } from '../../words';
import { cardOf, type Process, type Rule, type Settings } from '../file/cards';
import { change, changeAll, changeBranch } from '../file/edit';
import { branchOf, NO_CONDITION, noSuchField, quoted, stepName, type Finding, type Repair } from './finding';

/** What the words of a rule are made from. */
interface Found extends Pick<Schema['Finding'], 'names' | 'elements' | 'count' | 'detail'> {
  process: Process;
  /** The id of the card or branch. */
  id: string;
  /** The element and the attribute at which the finding stands. */
  tag: string;
  attribute: string;
  /** The label of a field. */
  label(name: string): string;
}

type Said = string | [words: string, repair: Repair | undefined] | undefined;

const ruleOf = (of: Settings, name: string) => of.rules.find(it => it.name === `quorate:${name}`);

const mend = (id: string, words: string, mutate: (copy: Settings) => void): Repair => ({
  words,
  make: process => change(process, id, mutate),
});

/** Sets attributes of a rule of the card. */
const setting = (id: string, words: string, name: string, attributes: Record<string, string>) =>
  mend(id, words, copy => {
    if (!ruleOf(copy, name)) copy.rules.push({ name: `quorate:${name}`, attributes: {}, children: [] });
    Object.assign(ruleOf(copy, name)!.attributes, attributes);
  });

function namesNobody({ id, tag, process }: Found): Said {
  if (tag === 'copy') return t('It does not say who gets the copy.', '还没有写明抄送给谁。');
  const toManager = mend(id, t('Ask the direct manager', '交给直属上级'), copy => {
    if (!ruleOf(copy, 'approval')) copy.rules.unshift({ name: 'quorate:approval', attributes: {}, children: [] });
    ruleOf(copy, 'approval')!.children.push({ name: 'quorate:participant', attributes: { leader: '1' }, children: [] });
  });
  if (tag === 'participant' || process.cards.get(id)?.kind !== 'ask')
    return t('It does not say who decides.', '还没有写明由谁审批。');
  return [t('It names nobody who decides.', '还没有指定审批人。'), toManager];
}

function doubtsRule({ detail, names: [id, ...names], process }: Found): Said {
  const [rule, all] = [quoted(id), joined(names.map(quoted))];
  const steps = joined(names.map(it => quoted(process.cards.get(it)?.name || it)));
  const words: Record<string, string> = {
    not_applied: t(
      `The company’s rule ${rule} is not for this process, which has no ${all} and no payment.`,
      `这个流程没有${all}，也没有付款环节，所以不适用公司规则${rule}。`,
    ),
    lacks: t(
      `The rule ${rule} reads ${all}, which the form does not have. Requests without it will stop.`,
      `规则${rule}用到了${all}，但表单中没有。缺少它的申请会被暂停。`,
    ),
    no_payment: t(
      `The rule ${rule} is about payments, and no step is marked as one.`,
      `规则${rule}与付款有关，但没有任何环节标记为付款。`,
    ),
    waits: t(
      `The rule ${rule} holds up ${steps}, since work in another system may pay.`,
      `${steps}可能付款，所以要先满足规则${rule}。`,
    ),
    handler: t(
      `The rule ${rule} can’t hold back the events that go to ${all}. Pay in a step instead.`,
      `规则${rule}无法拦住发往${all}的事件。请改在环节中付款。`,
    ),
    nobody: t(
      `The rule ${rule} names ${all}, and the directory has nobody of that.`,
      `规则${rule}指定了${all}，但组织中没有这样的人。`,
    ),
  };
  return words[detail ?? ''];
}

/** A rule names a step that is gone, or that does not come before. */
function namesWrongStep({ id, tag, attribute, names: [wrong] }: Found): Said {
  if (attribute === 'onReject')
    return [
      t('A rejection leads back to a step that does not come before this one.', '拒绝后要退回的环节不在本环节之前。'),
      setting(id, t('Return to the initiator', '退回给发起人'), 'approval', { onReject: 'initiator' }),
    ];
  if (tag !== 'return')
    return t(
      'It names the people of a step that does not come before this one.',
      '指定了某一步的处理人，但那一步不在本环节之前。',
    );
  const others = ({ attributes }: Rule) => attributes.to.split(/\s*,\s*/).filter(it => it !== wrong);
  return [
    t('It may be returned to a step that does not come before this one.', '可退回的环节不在本环节之前。'),
    mend(id, t('Remove that target', '不再退回到那里'), copy => {
      const rule = ruleOf(copy, 'return')!;
      rule.attributes.to = others(rule).join(', ') || 'initiator';
    }),
  ];
}

function wrongExpression({ process, id, tag, attribute }: Found): Said {
  if (attribute === 'calculate') return t('Its formula cannot be read.', '计算公式有误。');
  if (attribute === 'check') return t('Its check cannot be read.', '校验规则有误。');
  if (branchOf(process, id) || ['autoSkip', 'condition', 'show'].includes(attribute))
    return t('Its condition cannot be read.', '条件有误。');
  return tag ? t('One of its formulas cannot be read.', '有一个公式有误。') : undefined;
}

const nameResults: Repair = {
  words: t('Use the names of the ends', '用结束的名称作结果'),
  make: process =>
    changeAll(process, copy => {
      if (process.cards.get(copy.id)?.kind === 'end') copy.own['quorate:outcome'] ||= copy.name || copy.id;
    }),
};

function checkTellsHidden({ process, elements: [node], names: [hidden], label }: Found): Said {
  if (!node) return undefined;
  const [step, field] = [quoted(stepName(process, node)), quoted(label(hidden))];
  return t(
    `Its check would give ${field} away at ${step}, where that is hidden. Show it there, or let that step only read.`,
    `${field}在${step}是隐藏的，但这条校验会泄露它。请在那一步显示它，或改为只读。`,
  );
}

const readsUnknown = ({ names: [name] }: Found): Said => name && noSuchField(name);

const noConditionHere =
  (words: string) =>
  (found: Found): Said => [
    words,
    branchOf(found.process, found.id) && {
      words: t('Remove the condition', '去掉条件'),
      make: process => changeBranch(process, found.id, { when: '' }),
    },
  ];

const NO_TABLE = t('It does not say which decision table it uses.', '还没有选择决策表。');
const NO_MESSAGE = t('Its message has no name yet.', '还没有填写消息名称。');

const RULES: Record<string, string | ((found: Found) => Said)> = {
  'task-open-to-all': namesNobody,
  'participants-missing': namesNobody,
  'participant-kind-invalid': namesNobody,
  'threshold-invalid': ({ id, attribute }) =>
    attribute === 'rejectAt'
      ? t('The number of rejections needed is not valid.', '不通过所需的票数有误。')
      : [
          t('It does not say how many votes are needed.', '没有写明多少票通过。'),
          setting(id, t('More than half', '过半数通过'), 'approval', { passAt: '50.01%' }),
        ],
  'deadline-invalid': t(
    'A rule for “no answer” does not say when, or who gets the work then.',
    '“超时未处理”的规则没有写明时间，或者交给谁。',
  ),
  'approval-node-unknown': namesWrongStep,
  'approval-node-not-manual': namesWrongStep,
  'approval-node-not-upstream': namesWrongStep,
  'reject-out-of-parallel': ({ id }) => [
    t('A rejection cannot lead back while other steps go on beside it.', '其他环节还在同时进行，拒绝后无法退回。'),
    setting(id, t('Cancel the other steps', '同时取消其他环节'), 'return', {
      outOfParallel: 'true',
      siblings: 'cancel',
    }),
  ],
  'reject-ends-instance': ({ id, process }) => [
    t(
      'It does not say what a rejection does, so a rejection ends the process.',
      '没有写明拒绝后怎么办，所以拒绝会结束流程。',
    ),
    process.cards.get(id)?.kind === 'ask'
      ? setting(id, t('Confirm this', '确认'), 'approval', { onReject: 'finish' })
      : undefined,
  ],
  'dedupe-unguarded': t(
    'Earlier approvals count here even if the form has changed since.',
    '即使表单已被修改，之前的同意在这里仍然算数。',
  ),
  'exclusive-gateway-condition-missing': NO_CONDITION,
  'condition-empty': NO_CONDITION,
  'condition-on-default-flow': noConditionHere(
    t(
      'This branch is taken when no other is, so it cannot have a condition.',
      '其他分支都不走时才走这里，不能再有条件。',
    ),
  ),
  'condition-ignored': noConditionHere(
    t('Parallel branches are all taken, so its condition has no effect.', '同时进行的分支都会走，条件不起作用。'),
  ),
  'expression-invalid': wrongExpression,
  'variable-unknown': readsUnknown,
  'payment-invalid': t(
    'Only a step that pays can name its instalments or its part, and a part is no formula.',
    '只有付款环节才能设置分期付款或款项，款项也不能是公式。',
  ),
  'call-without-data': t(
    'It hands no data to the process that it calls, so nobody there sees what is paid later.',
    '它没有向被调用的流程传入任何数据，那里的人看不到之后要支付的内容。',
  ),
  'second-payment': ({ process, elements: [first] }) =>
    t(
      `It can stop after ${quoted(stepName(process, first))} has paid. If it pays for something else, name its part under Payment, such as “balance”.`,
      `${quoted(stepName(process, first))}付款后，它可能被拦下。如果它支付的是另一笔款项，请在“付款”中写明款项，例如“尾款”。`,
    ),
  'rule-invalid': t('A rule is not complete. Choose who approves.', '有一条规则不完整，请选择审批人。'),
  'rule-doubtful': doubtsRule,
  'company-rule-escaped': ({ names: [id] }) =>
    t(
      `The company’s rule ${quoted(id)} holds for this process, and needs a field or a payment that this version no longer has.`,
      `公司规则${quoted(id)}适用于这个流程，但这个版本去掉了它所依据的字段或付款环节。`,
    ),
  'name-unknown': ({ names: [name] }) =>
    t(`It names ${quoted(name)}, which does not exist.`, `用到了${quoted(name)}，但它不存在。`),
  'list-unclear': t(
    'It is not clear where one of its lists is to be split. Separate the names by commas.',
    '有一个列表的分隔不明确，请用英文逗号分隔。',
  ),
  'pause-without-retries': t(
    'It has a pause between its attempts, but makes only one.',
    '设置了重试间隔，但只会尝试一次。',
  ),
  'runs-share-variable': ({ names: [name] }) =>
    t(
      `Its runs share ${quoted(name)}, so one may read what another has written.`,
      `各次执行共用${quoted(name)}，可能读到其他执行写入的值。`,
    ),
  'reject-ends-completed': ({ process, elements: [task] }) =>
    t(
      `A rejection at ${quoted(stepName(process, task))} leads to this end, which counts as approved.`,
      `${quoted(stepName(process, task))}被拒绝后会走到这个结束，但它算作通过。`,
    ),
  'outcome-missing': () => [t('This end does not name its result.', '这个结束没有写明结果。'), nameResults],
  'element-not-reachable': t('Nothing leads here.', '没有哪条路会走到这里。'),
  'implicit-end': t(
    'Nothing follows it, so the request ends here without a result.',
    '后面没有环节，这条路会在这里结束，且没有结果。',
  ),
  'unsynchronised-merge': t(
    'Several branches meet here, and what follows is done once for each.',
    '几条路在这里汇合，后面的环节会重复进行。',
  ),
  'cycle-without-wait': t('This loop never waits for anybody or anything.', '这里形成了循环，且其中没有人处理。'),
  'service-task-no-implementation': ({ process, id }) =>
    ({ table: NO_TABLE, send: NO_MESSAGE })[process.cards.get(id)?.kind as string] ??
    t('It does not say which job your system does.', '还没有写明由业务系统做什么。'),
  'name-missing': ({ process, id }) => (process.cards.get(id)?.kind === 'part' ? undefined : NO_MESSAGE),
  'timer-invalid': t('Its time is missing or can’t be read.', '等待的时间没有填写，或者无法识别。'),
  'time-to-live-invalid': t('The time for which its message is kept can’t be read.', '消息的保留时长无法识别。'),
  'job-type-too-long': t('The name of its job is too long.', '任务名称太长。'),
  'called-element-missing': t('It does not say which process it runs.', '还没有选择子流程。'),
  'decision-missing': NO_TABLE,
  'number-invalid': t('One of its numbers is too small, too large or not whole.', '有一个数字太小、太大或不是整数。'),
  'field-invalid': t(
    'Its rights for a field contradict each other, or are not complete.',
    '字段权限互相矛盾，或者不完整。',
  ),
  'form-name-invalid': t('Its name cannot be the name of a field.', '这个名称不能用作字段名。'),
  'form-name-duplicate': t('Another field has the same name.', '有另一个字段与它同名。'),
  'form-option-invalid': ({ detail }) =>
    detail === 'endpoint'
      ? t('It does not say from which endpoint its options come.', '还没有填写选项来自哪个接口。')
      : t('One of its options is empty, or is there twice.', '有一个选项是空的，或者重复了。'),
  'form-count-invalid': ({ count, detail }) => {
    const things = { options: t('options', '选项'), columns: t('columns', '列') }[detail ?? ''] ?? t('fields', '字段');
    return count === 0
      ? t(`It has no ${things} yet.`, `还没有${things}。`)
      : t(`It has too many ${things}.`, `${things}太多。`);
  },
  'form-attribute-not-allowed': t(
    'One of its rules does not fit its type or its other rules.',
    '有一条规则与字段类型或其他规则不符。',
  ),
  'form-default-invalid': t('Its default is not a valid value.', '默认值不是这个字段可以填写的值。'),
  'form-reads-unknown': readsUnknown,
  'form-circle': t('Its formula depends on its own result.', '计算公式互相引用，算不出结果。'),
  'form-check-hidden': checkTellsHidden,
};

/** The element, the attribute and the field at a place of the file. */
function placeOf(lines: string[], { line, column }: Schema['Finding']) {
  const before = [...lines.slice(0, line - 1), [...(lines[line - 1] ?? '')].slice(0, column).join('')].join('\n');
  const xml = lines.join('\n');
  const start = before.lastIndexOf('<');
  const tag = /^<(?:[\w.-]+:)?([\w.-]+)/.exec(xml.slice(start))?.[1] ?? '';
  // The place is in the name of an attribute, or in its value.
  const attributes = [...xml.slice(start, xml.indexOf('<', start + 1)).matchAll(/([\w.-]+)\s*=\s*("[^"]*"|'[^']*')/g)];
  const attribute = attributes.findLast(it => start + it.index < before.length)?.[1] ?? '';
  const name = tag === 'field' ? attributes.find(it => it[1] === 'name')?.[2].slice(1, -1) : undefined;
  return { tag, attribute, name };
}

/** `labels` has the label of each field and column by its name, and by its path. */
export function inWords(process: Process, file: string, labels: Map<string, string>, findings: Schema['Finding'][]) {
  const lines = findings.length ? process.xml.split('\n') : [];
  return findings.map((it): Finding => {
    const [isError, plain] = [it.severity === 'error', findingWords(it).replaceAll('`', '')];
    const original = isChinese ? originalOf(it) : undefined;
    if (it.resource !== file) return { isError, words: `${it.resource}: ${plain}`, original };
    const element = it.element ?? '';
    const card = branchOf(process, element)?.[1].id ?? cardOf(process, element)?.id;
    const { name, ...place } = placeOf(lines, it);
    const rule = RULES[it.rule];
    const label = (field: string) => labels.get(field) ?? field;
    const said = typeof rule === 'function' ? rule({ ...it, process, id: card ?? process.id, label, ...place }) : rule;
    const [words = plain, repair] = Array.isArray(said) ? said : [said];
    return { card, field: card ? undefined : name, isError, words, repair, original: said ? undefined : original };
  });
}
