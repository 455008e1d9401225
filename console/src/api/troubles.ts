// The words for incidents and warnings, by their codes.

import { said, t, type Said } from '../words';

/** The cause of each incident, as it follows a colon. */
export const INCIDENTS: Record<string, Said> = {
  CALL_FAILED: ['the called process could not start, or was ended early', '子流程无法启动，或者被提前结束'],
  DECISION_FAILED: ['a decision table is missing, or could not be evaluated', '决策表不存在，或者无法求值'],
  ERROR_NOT_CAUGHT: ['nothing in the process catches an error that was thrown', '流程没有捕获抛出的业务错误'],
  EXPRESSION_FAILED: ['an expression could not be evaluated', '表达式无法求值'],
  JOB_EXHAUSTED: ['an automatic step failed on every attempt', '自动环节多次执行失败，重试次数已用完'],
  LIMIT_EXCEEDED: ['the instance would exceed a limit', '实例将超出上限'],
  MISSING_TARGET_DATA: ['data that the step needs are missing', '缺少这个环节需要的数据'],
  NOT_EARNED: ['an approval is missing', '缺少审批'],
  NO_PARTICIPANT: ['no approver can be found', '找不到审批人'],
  NO_ROUTE_MATCHED: ['no branch matches, and there is no default', '没有符合条件的分支，也没有默认分支'],
  NO_WAY_BACK: ['the rejected request can’t be returned to its target', '拒绝后无法退回到指定的环节'],
  PRE_EVENT_BLOCKED: ['another system has blocked the step', '业务系统阻止了这一步'],
  RULE_BROKEN: ['a rule is not met', '不符合规则'],
  STUCK_JOIN: ['a join is waiting for a branch that can’t arrive', '汇合处在等待一条不会到达的分支'],
  TIMER_INVALID: ['a timer has no valid time', '定时器的时间无效'],
  TOO_MUCH_WORK: ['the process runs in a loop that never waits', '流程陷入了没有等待的循环'],
};

/** `{}` stands for the name of the node. */
export const WARNINGS: Record<string, Said> = {
  BRANCH_REFUSED: ['“{}” was rejected, so its branch has ended.', '“{}”被拒绝，所在分支已结束。'],
  CALL_REFUSED: ['The other system refused the call, so there is nothing to undo.', '业务系统拒绝了调用，不需要回滚。'],
  CALL_REPLACED: [
    'The call is sent again with new data. Check that it is not carried out twice.',
    '将用新数据再次调用，请确认对方不会重复执行。',
  ],
  CALL_UNCHANGED: [
    'The call is repeated with its old data, because it may have been carried out.',
    '对方可能已经执行，因此仍用原来的数据重试。',
  ],
  COPY_FAILED: ['The recipients of a copy could not be found.', '找不到抄送人。'],
  DUPLICATE_APPROVER: ['One of these people is already an approver of this step.', '其中有人已经是本环节的审批人。'],
  EFFECT_MISSING: ['The work of “{}” was undone, and is not done again.', '“{}”的操作已经回滚，不会重新执行。'],
  EFFECT_STAYS: [
    'What “{}” did in another system is not undone. Undo it there.',
    '“{}”在业务系统中的操作不会回滚，请到该系统中处理。',
  ],
  EFFECT_UNDONE: ['What “{}” did in another system is undone.', '“{}”在业务系统中的操作将被回滚。'],
  FAMILY_INCOMPLETE: ['More processes are affected than are shown here.', '受影响的流程不止这里显示的这些。'],
  FIELD_CHANGED: ['A read-only field has changed since the task opened.', '待办产生之后，有只读字段被修改。'],
  NOTHING_RESERVED: ['There was no reservation to give up.', '没有可以释放的预留。'],
  NOTICES_DROPPED: [
    'Some notifications are not sent, because too many are waiting.',
    '待发送的通知太多，部分通知不会发出。',
  ],
  NOT_REASSIGNABLE: ['The rules of “{}” do not allow reassigning it.', '“{}”的规则不允许改派。'],
  PARTICIPANT_MISSING: ['One of the approvers of “{}” can’t be asked.', '“{}”有审批人无法参与审批。'],
  PRE_EVENT_FAILED: [
    'Another system did not answer its check, so the check is skipped.',
    '业务系统没有返回校验结果，已跳过校验。',
  ],
  RETURN_PENDING: [
    'The return is recorded. It takes effect if the last approver also returns the request.',
    '退回意见已记录，最后一位审批人也退回时才会生效。',
  ],
  ROUTE_DIVERGENCE: [
    'With the current data, “{}” would take another branch. The branch already taken stays.',
    '按现在的数据，“{}”会走另一条分支；已走的分支不变。',
  ],
  RUNS_FOLLOW: ['Not all runs of “{}” have started yet.', '“{}”还有部分执行没有开始。'],
  SIBLINGS_ENDED: ['Some parallel steps can’t be kept, and end too.', '部分同时进行的环节无法保留，也会结束。'],
  STEP_COMES_LATE: [
    '“{}” has been passed. The inserted step applies only if the request comes there again.',
    '“{}”已经走过，再次到达时才会执行插入的环节。',
  ],
  STRAIGHT_BACK_NOT_POSSIBLE: [
    'Something has changed, so the steps in between are asked again.',
    '内容有改动，中间的环节需要重新审批。',
  ],
  UNKNOWN_PERSON: ['The task goes to a name that is not in the directory.', '待办交给了组织中不存在的用户。'],
  VARIABLES_IGNORED: ['The variables that were sent are ignored.', '提交的变量已被忽略。'],
  VOTES_ASKED_AGAIN: ['“{}” is asked again, because the data change.', '数据有改动，“{}”须重新审批。'],
  WAIT_REPLACED: [
    'A timer, subscription or job at “{}” ends or starts anew.',
    '“{}”的定时器、订阅或作业将结束或重新开始。',
  ],
  WAIVED: ['“{}” is waived.', '将免除“{}”的审批。'],
  WEAK_BLOCK_PASSED: ['Another system gave a warning, which was accepted.', '业务系统给出了警告，已确认继续。'],
};

/** The cause of an incident. A code of a newer server stays as it is. */
export const causeOf = (code: string) => (code in INCIDENTS ? said(INCIDENTS[code]) : code);

/** "Then it stops: no approver can be found." */
export const stopWords = (code: string) =>
  code === 'NOT_EARNED'
    ? t('Then it stops, because an approval is missing.', '之后会暂停，因为还缺少审批。')
    : t(`Then it stops: ${causeOf(code)}.`, `之后会出现异常：${causeOf(code)}。`);

export const warningWords = ({ code, message }: { code: string; message: string }, node: string) =>
  code in WARNINGS ? said(WARNINGS[code]).replace('{}', () => node) : message;
