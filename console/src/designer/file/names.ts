// What the cards are called.

import { t } from '../../words';
import type { Kind } from './cards';

/** What a card of each kind is called before somebody names it. */
export const KIND_NAMES: Record<Kind, string> = {
  start: t('Start', '发起'),
  ask: t('Approval', '审批'),
  copy: t('Copy', '抄送'),
  auto: t('Automatic step', '自动处理'),
  table: t('Decision table', '决策表'),
  call: t('Another process', '子流程'),
  wait: t('Wait', '定时等待'),
  receive: t('Wait for a message', '等待消息'),
  send: t('Send a message', '发送消息'),
  group: t('Stage', '阶段'),
  manual: t('Manual step', '线下环节'),
  back: t('Go back', '回到前面'),
  again: t('Loop start', '循环起点'),
  end: t('End', '结束'),
  choice: t('By condition', '按条件'),
  each: t('All that apply', '成立的都走'),
  both: t('In parallel', '同时进行'),
  part: t('BPMN fragment', 'BPMN 片段'),
};
