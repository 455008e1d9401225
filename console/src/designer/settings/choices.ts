// The settings that have one of a few values, each as one sentence.

import { t } from '../../words';
import type { Option } from '../sentence';
import { oneOf, type Line, type Spot } from './sheet';

/** The values, the usual one first; the topic; and the sentence, with the words of each value in brackets. */
const CHOICES = {
  order: [
    'parallel|sequential',
    t('One after the other', '依次审批'),
    t('They are asked [all at once|one after the other]', '审批人[同时|依次]审批'),
  ],
  waitAll: [
    'false|true',
    t('Waiting for everybody', '等所有人表态'),
    t('After one rejection it [fails at once|still waits for the others]', '有人拒绝后[立即不通过|仍等其他人表态]'),
  ],
  leadEndsAssist: [
    'true|false',
    t('Waiting for opinions', '等待协办意见'),
    t('The lead [need not wait|waits] for the opinions', '主办[不必等待|要等待]协办的意见'),
  ],
  reasonRequired: [
    'false|true',
    t('Reason for a return', '退回理由'),
    t('A return [does not need|needs] a reason', '退回时[不必|必须]写理由'),
  ],
  strategy: [
    'any_one|last_submitter',
    t('Whose return counts', '谁的退回生效'),
    t(
      "Among several people, [anybody's|only the last one's] return counts",
      '多人审批时，[任一人的|最后一人的]退回生效',
    ),
  ],
  retractable: [
    'true|false',
    t('Taking a decision back', '收回决定'),
    t('They [may|may not] take a decision back', '审批人[可以|不可以]收回自己的决定'),
  ],
  readBlocksRetract: [
    'false|true',
    t('Taking back once read', '已读后收回'),
    t('Once the next person has read it, they [may still|may not] take it back', '下一个人已读后，[仍可以|不可以]收回'),
  ],
  reassignable: [
    'true|false',
    t('Reassigning', '管理员改派'),
    t('An administrator [may|may not] give it to somebody else', '管理员[可以|不可以]改派给别人'),
  ],
  resolveTo: [
    'owner|asker',
    t('Work that was delegated twice', '多次委派'),
    t(
      'What was delegated twice comes back to [its first owner|whoever asked last]',
      '多次委派的待办交还给[最初的处理人|上一个委派人]',
    ),
  ],
  onSelf: [
    'approve|skip|superior',
    t('The initiator is an approver', '审批人是发起人'),
    t(
      'The initiator is an approver: [they decide anyway|that counts as approval|their manager decides]',
      '审批人是发起人：[照常由本人审批|视为已同意|由其上级代为决定]',
    ),
  ],
  dedupe: [
    'none|all|adjacent|first_only',
    t('Somebody has approved before', '已同意过的人'),
    t(
      'Whoever has approved before [is asked again|is not asked again|is not asked in the very next step|is not asked in the very next step, but not twice in a row]',
      '已同意过的人[仍须再次审批|无须再次审批|在紧接的下一步无须审批|在紧接的下一步无须审批，但不连续跳过]',
    ),
  ],
  substitutable: [
    'true|false',
    t('Somebody is away', '有人休假'),
    t('Somebody is away: [their stand-in decides|it waits for them]', '有人休假：[由代理人处理|等本人处理]'),
  ],
  participant: [
    'original|compete',
    t('Who gets it when it comes back', '退回本环节时交给谁'),
    t(
      'If it comes back here, it goes to [whoever handled it|all who could have]',
      '退回到本环节时，交给[原处理人|所有可以处理的人]',
    ),
  ],
  onlyDissenters: [
    'false|true',
    t('Who is asked again', '退回本环节时谁重新审批'),
    t(
      'If it comes back here, [all|only those who did not approve] are asked',
      '退回到本环节时，由[所有人|没有同意的人]重新审批',
    ),
  ],
  restore: [
    'false|true',
    t('Values when it comes back', '退回本环节时的数据'),
    t('If it comes back here, later changes [stay|are undone]', '退回到本环节时，后来的修改[保留|还原]'),
  ],
  withdraw: [
    'any_time|before_first_decision|never',
    t('Withdrawing', '撤回'),
    t(
      'The initiator [can withdraw it at any time|can withdraw it until the first decision|can’t withdraw it]',
      '发起人[随时可以|在有人审批之前可以|不可以]撤回',
    ),
  ],
  cancelUnacknowledged: [
    'false|true',
    t('Without an acknowledgement', '未确认时'),
    t('Without an acknowledgement, the request [continues|is abandoned]', '没有确认时，申请[继续|作废]'),
  ],
  merge: [
    '|multi_instance|discriminator|synchronize',
    t('Branches that meet without a join', '未汇合的分支'),
    t(
      'Where branches meet without waiting for each other, [each continues, with a notice|each continues|only the first continues|that is an error]',
      '几条路相遇却不互相等待时，[各自继续，并给出提示|各自继续|只有第一个继续|视为错误]',
    ),
  ],
};

export function choice(spot: Spot, name: keyof typeof CHOICES): Line {
  const [values, topic, sentence] = CHOICES[name];
  const [before, words, after] = sentence.split(/[[\]]/);
  const options = values.split('|').map((value, at): Option => [value, words.split('|')[at]]);
  return { topic, says: [before, oneOf(spot, name, topic, options), after], isUsual: !spot.get(name), isRare: true };
}
