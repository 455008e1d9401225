// One row of a person's list.

import { dueWords, outcomeWords } from '../api/explain';
import { definitionOf, nameOf } from '../api/known';

import { Face, Quorum } from '../kit/parts';
import { briefly, clock, count, daysUntil, joined, since, t } from '../words';
import { amountIn, claim, pathOf, processOf, titleOf, type Item } from './items';

interface Props {
  item: Item;
  isAt: boolean;
  isPicked: boolean;
  /** True if its heading does not name the day. */
  needsDay: boolean;
  onClick(event: MouseEvent): void;
  onPick?(event: MouseEvent): void;
}

export function Row({ item, isAt, isPicked, needsDay, onClick, onPick }: Props) {
  const steps = item.task?.name ?? joined(item.nodes.map(it => definitionOf(item)?.nameOf(it) ?? it));
  const absent = item.substituted_from && nameOf(item.substituted_from);
  const parts = [
    absent && t(`For ${absent}`, `代${absent}`),
    item.title && processOf(item),
    steps,
    item.business_key,
  ].filter(it => it);
  return (
    <div class={`item ${isAt ? 'at' : ''} ${isPicked ? 'picked' : ''}`} onClick={onClick}>
      <span>
        {onPick ? (
          <input
            type="checkbox"
            checked={isPicked}
            aria-label={t(`Select ${titleOf(item)}`, `选择${titleOf(item)}`)}
            onClick={it => (it.stopPropagation(), onPick(it))}
          />
        ) : (
          item.isUnread && <i class="unread" role="img" aria-label={t('unread', '未读')} />
        )}
      </span>
      <div class="cut">
        <a class="cut" href={pathOf(item)} aria-current={isAt || undefined}>
          {titleOf(item)}
        </a>
        <div class="sub cut">{parts.join(' · ')}</div>
      </div>
      <span class="who spare">
        {item.initiator && (
          <>
            <Face id={item.initiator} />
            <span class="cut">{nameOf(item.initiator).split(' ')[0]}</span>
          </>
        )}
      </span>
      <span class="r cut">{amountIn(item)?.text}</span>
      <span class="spare">
        <Progress item={item} />
      </span>
      <End item={item} needsDay={needsDay} />
    </div>
  );
}

function Progress({ item: { task, outcome, hangs } }: { item: Item }) {
  if (hangs) return <span class="tag ci">{t('Hangs', '异常')}</span>;
  if (outcome) return <span class={`tag ${outcomeWords(outcome)[1]}`}>{outcomeWords(outcome)[0]}</span>;
  if (task?.suspended) return <span class="tag">{t('Suspended', '已挂起')}</span>;
  if (task?.origin === 'return') return <span class="tag ga">{t('Returned', '被退回')}</span>;
  if (!task?.votes) return task?.has_draft ? <span class="tag">{t('Draft', '草稿')}</span> : null;
  const { decided, rejected, pending, needed } = task.votes;
  const [yes, all] = [decided - rejected, decided + pending];
  const label = t(`${yes} of ${count(needed ?? all, 'vote')}`, `${yes}票，需${needed ?? all}票`);
  if (all > 6)
    return (
      <span class="q" title={label}>
        {yes} / {needed ?? all}
      </span>
    );
  return (
    <Quorum cells={'y'.repeat(yes) + 'm'.padEnd(pending, '-') + 'n'.repeat(rejected)} enough={needed} label={label} />
  );
}

function End({ item: { task, word, at }, needsDay }: { item: Item; needsDay: boolean }) {
  if (task && !task.assignee)
    return (
      <span class="r">
        <button class="btn sm" onClick={it => (it.stopPropagation(), claim(task.key))}>
          {t('Claim', '领取')}
        </button>
      </span>
    );
  if (!task?.due_at) return <span class="r q cut">{word ?? briefly(at)}</span>;
  const days = daysUntil(task.due_at);
  if (since(task.due_at) > 0) return <span class="r ci nw">{dueWords(task.due_at)[0]}</span>;
  return (
    <span class={`r cut ${days === 0 ? 'ga' : 'q'}`}>
      {needsDay || days > 6 ? briefly(task.due_at) : clock(task.due_at)}
    </span>
  );
}
