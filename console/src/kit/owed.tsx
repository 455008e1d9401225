// What a request lacks before it may end as approved, and what has changed since somebody approved it.

import type { Schema } from '../api/client';
import { you } from '../api/explain';
import { nameOf, type Definition } from '../api/known';
import { joined, t } from '../words';

export const NOT_EARNED = 'NOT_EARNED';

export const labelsOf = (names: string[], definition?: Definition) =>
  joined(names.map(name => definition?.form.find(it => it.name === name)?.label ?? name));

function debtWords({ kind, people, names, needs_move }: Schema['Debt'], definition?: Definition) {
  const [who, fields] = [joined(people.map(nameOf)), labelsOf(names, definition) || t('the data', '数据')];
  const words: Record<string, string> = {
    refusal: who ? t(`the rejection by ${who} still stands`, `${who}的拒绝仍然有效`) : t('it was rejected', '已被拒绝'),
    word: t('its decision was no approval', '作出的决定不是同意'),
    branch: t('this branch was not completed', '这条分支还没有完成'),
    step: who ? t(`a step for ${who} was inserted`, `插入的环节需要${who}审批`) : t('an inserted step', '插入的环节'),
    value: needs_move
      ? t(`${fields} changed after this step was passed`, `经过此环节之后${fields}有改动`)
      : t(`${fields} changed after the approval`, `审批之后${fields}有改动`),
    check: t(`a check of ${fields} fails`, `${fields}没有通过校验`),
    payment: t('a payment may have been made already', '可能已经付过款'),
    signature: who ? t(`${who} must sign`, `需要${who}签名`) : t('a signature is missing', '缺少签名'),
  };
  return words[kind] ?? (who ? t(`${who} must decide`, `需要${who}审批`) : t('not decided yet', '还没有审批'));
}

/** True if more is missing than the undoing of an earlier payment. */
export const lacksApproval = ({ owed }: Schema['Standing']) => owed.some(it => it.kind !== 'payment');

/** The debts that are not simply the open tasks. */
export const beyondOpen = ({ owed, current_nodes }: Schema['Standing']) =>
  owed.filter(
    ({ kind, node }) =>
      kind !== 'decision' || !current_nodes.some(it => it.node === node && it.waits_for.kind === 'task'),
  );

export const Owed = ({ debts, definition }: { debts: Schema['Debt'][]; definition?: Definition }) => (
  <ul class="owed">
    {debts.map(it => (
      <li>
        <span class="strong">{definition?.nameOf(it.node) ?? it.node}</span>
        {t(': ', '：')}
        {debtWords(it, definition)}
      </li>
    ))}
  </ul>
);

/** "changed after Mia approved", by the name of each variable for which that is so. */
export function lateWords(changes: Schema['LateChange'][]): Record<string, string> {
  const wordsOf = (name: string) => {
    const own = changes.filter(it => it.name === name);
    const approvers = joined([...new Set(own.map(it => it.approver))].map(you)).replace(/\bYou\b/, 'you');
    const by = own.at(-1)!.by;
    return by
      ? t(`changed by ${nameOf(by)} after ${approvers} approved`, `${approvers}同意后被${nameOf(by)}修改`)
      : t(`changed after ${approvers} approved`, `${approvers}同意后被修改`);
  };
  return Object.fromEntries(changes.map(it => [it.name, wordsOf(it.name)]));
}
