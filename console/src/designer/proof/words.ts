// Says in words what a search has found, what it has left out, and what it has covered.

import type { Schema, Variables } from '../../api/client';
import { nameOf } from '../../api/known';
import { textOf } from '../../form/fields';
import { count, duration, joined, number, t } from '../../words';
import { branchTitle } from '../board';
import { checked, process } from '../draft';
import { branchOf, quoted } from '../findings/finding';
import { fieldOf, ruleWords, step, STOPS, valueWords } from '../trial/reasons';
import { ruleOf, type Proof, type ProofFinding } from './proof';

export function findingWords(proof: Proof, finding: ProofFinding): string {
  const [at, rule, detail] = [step(finding.node), ruleOf(proof, finding), finding.detail ?? ''];
  const sentence = rule ? ruleWords(rule) : finding.rule;
  switch (finding.kind) {
    case 'rule_broken':
      return detail === 'unknown'
        ? t(`The condition of a rule can’t be evaluated: ${sentence}`, `一条规则的条件无法判断：${sentence}`)
        : t(`A request can break a rule: ${sentence}`, `有申请会违反规则：${sentence}`);
    case 'without_person':
      return t('A request can pass without any person.', '有申请无须任何人审批就能通过。');
    case 'deadlock':
      return t(`A request can wait at ${at} for ever.`, `有申请会永远停在${at}。`);
    case 'nobody_decides':
      return t(`For some requests, nobody can decide ${at}.`, `有申请在${at}无人可以审批。`);
    case 'unreached':
      return t(`No request reaches ${at}.`, `任何申请都不会经过${at}。`);
    default:
      return t(
        `A request can get stuck at ${at}: ${STOPS[detail] ?? detail}.`,
        `有申请会卡在${at}：${STOPS[detail] ?? detail}。`,
      );
  }
}

/** Who starts a case, and with which of the values that decide something. */
export function startWords(proof: Proof, { initiator, variables = {} }: Schema['Case']): [who: string, values: string] {
  const decides = ([name]: [string, unknown]) => proof.covered?.fields.some(it => it.name === name);
  const who = initiator ? nameOf(initiator) : t('Somebody', '有人');
  return [
    t(`${who} starts it`, `${who}发起`),
    valueWords(Object.fromEntries(Object.entries(variables).filter(decides))),
  ];
}

export function gapWords({ kind, node, detail }: Schema['ProofGap']): string {
  const branch = branchOf(process.value, node ?? '')?.[1];
  const [at, it] = [branch ? quoted(branchTitle(branch, process.value)) : step(node ?? ''), detail ?? ''];
  const fields = joined(it.split(/, ?/).map(name => quoted(fieldOf(name).label)));
  const absent = kind === 'absence' ? nameOf(it) : '';
  const words: Record<string, string> = {
    time: t(`The time of ${duration(+it)} was over.`, `已用完${duration(+it)}的时间上限。`),
    memory: t(`The memory of ${it} MiB was full.`, `已用完${it} MiB的内存上限。`),
    cancelled: t('The check was cancelled.', '检查已取消。'),
    length: t(`A request takes more than ${it} moves.`, `有申请超过${it}步。`),
    expression: it
      ? t(`The borders of this formula are not known: ${it}`, `找不到这个公式的边界值：${it}`)
      : t('The borders of its table are not known.', '找不到决策表的边界值。'),
    values: t(
      `There are too many combinations of ${fields}, or none that the form takes.`,
      `${fields}的取值组合太多，或者没有表单能接受的取值。`,
    ),
    not_played: t('The check can’t bring about what it waits for.', '检查无法模拟它所等待的事件。'),
    refused: t(`The engine refuses what the check enters (${it}).`, `引擎拒绝了检查所填的内容（${it}）。`),
    call: t(
      `The rule ${quoted(it)} depends on who approves in another process.`,
      `规则${quoted(it)}取决于子流程由谁审批。`,
    ),
    absence: t(
      `A request goes wrong here once the absence of ${absent} begins or ends.`,
      `${absent}的代理期开始或结束后，有申请会在这里出问题。`,
    ),
    unlike: t('Requests that seemed alike have gone different ways.', '看似相同的申请走向不同。'),
  };
  return (node ? at + t(': ', '：') : '') + (words[kind] ?? `${kind} ${it}`);
}

const ACTS: Record<string, string> = {
  approve: t('approve', '同意'),
  reject: t('reject', '拒绝'),
  other_word: t('other decisions', '其他审批结果'),
  result: t('results of systems and waits', '系统结果和等待'),
  deadline: t('deadlines', '超时'),
  error: t('errors', '出错'),
  transfer: t('transfer', '转办'),
  delegate: t('ask for help', '委派'),
  give_back: t('give back', '交回'),
  add_approver: t('add an approver', '加签'),
  return: t('return', '退回'),
  retract: t('take back', '收回'),
  withdraw: t('withdraw', '撤回'),
  change: t('change values', '修改内容'),
  resubmit: t('resubmit', '重新提交'),
};

/** What is covered, as terms with their descriptions. */
export function coveredWords(covered: Schema['ProofCoverage']): [string, string][] {
  const { people, initiators, acts, detours, side_by_side: side, calls } = covered;
  const values = ({ name, values }: Schema['CoveredField']): [string, string] => [
    fieldOf(name).label,
    (values as unknown[]).map(it => textOf(fieldOf(name, it), it) || t('empty', '未填写')).join(' · '),
  ];
  const [kinds, names] = [initiators.length, joined(initiators.map(nameOf))];
  const all: [string, string][] = [
    ...covered.fields.map(values),
    [
      t('Initiators', '发起人'),
      people
        ? t(
            `${count(people, 'person', 'people')} of ${count(kinds, 'kind')}, played by ${names}`,
            `${number(people)}人，分为${kinds}类，分别以${names}为代表`,
          )
        : t('Nobody of the directory. Add its people, and check again.', '组织里没有可以发起的人，请添加后再检查。'),
    ],
    [t('Acts', '操作'), joined(acts.map(it => ACTS[it] ?? it))],
    [
      t('Detours', '额外操作'),
      t(
        `At most ${detours} in a request, such as a transfer, a return, an escalation or a change of values`,
        `每份申请最多${detours}次，如转办、退回、超时交给上级或修改内容`,
      ),
    ],
    [
      t('Side by side', '并行环节'),
      side ? t(`Any ${side} steps in every order`, `任意${side}个环节的所有先后顺序`) : '',
    ],
    [
      joined(calls.map(step)),
      calls.length ? t('Each result, but not what happens inside', '每种结果，不含子流程内部') : '',
    ],
  ];
  return all.filter(it => it[1]);
}

/** The values of a move that decide something. */
export function changeWords(variables: Variables = {}): string {
  const decides = ([name]: [string, unknown]) => checked.value?.deciding_fields.includes(name);
  return valueWords(Object.fromEntries(Object.entries(variables).filter(decides)));
}
