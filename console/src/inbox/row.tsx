// One row of a person's list.

import type { Variables } from '../api/client';
import { dueWords } from '../api/explain';
import { definitionOf, nameOf } from '../api/known';
import { amountOf, fieldsOf, isEmpty, lengthOf, textOf, type Field, type Period } from '../form/fields';
import { Face, Quorum } from '../kit/parts';
import { briefly, clock, count, day, daysUntil, joined, since, t } from '../words';
import { claim, pathOf, processOf, stateWords, titleOf, type Item } from './items';
import { useSummary, type Summary } from './summaries';

const FIELDS_MAX = 3;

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
  const summary = useSummary(item.instance_key);
  const values = { ...(item.fields as Variables), ...(summary?.variables as Variables) };
  const steps = item.task?.name ?? joined(item.nodes.map(it => definitionOf(item)?.nameOf(it) ?? it));
  const absent = item.substituted_from && nameOf(item.substituted_from);
  const parts = [
    absent && t(`For ${absent}`, `代${absent}`),
    // A phone cuts the line, and a number without its end is of no use.
    item.business_key,
    item.title && processOf(item),
    steps,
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
      <div class="head">
        <a class="cut" href={pathOf(item)} aria-current={isAt || undefined}>
          {titleOf(item)}
        </a>
        <Marks item={item} summary={summary} />
      </div>
      <div class="gist cut">{gistOf(item, values)}</div>
      <div class="sub">
        {item.initiator && (
          <span class="who">
            <Face id={item.initiator} />
            <span class="cut">{nameOf(item.initiator)}</span>
          </span>
        )}
        <span class="cut">{parts.join(' · ')}</span>
      </div>
      <span class="state">
        <State item={item} state={item.outcome ?? summary?.state} />
      </span>
      <span class="r nw">{amountOf(definitionOf(item)?.form, values)?.text}</span>
      <End item={item} needsDay={needsDay} />
    </div>
  );
}

/** The first fields of the form, without the amount and the title, which have places of their own. */
function gistOf(item: Item, values: Variables) {
  const form = definitionOf(item)?.form;
  const filled = form ? fieldsOf(form, values).filter(it => !isEmpty(values[it.name]) && it.type !== 'table') : [];
  const amount = filled.find(it => it.type === 'money') ?? filled.find(it => it.name === 'amount');
  const fields = filled.filter(it => it !== amount && values[it.name] !== item.title).slice(0, FIELDS_MAX);
  // A text or a choice says itself what it is.
  const label = (type: string | null, words: string) =>
    /text|choice|range|lookup/.test(type ?? '') ? '' : `${words} `;
  const words = (field: Field, value: unknown) => {
    const { start, duration } = (field.type === 'range' ? value : {}) as Period;
    if (!start || duration == null) return textOf(field, value);
    // A row is cut at its end, so the duration comes first.
    const from = day(`${start.slice(0, 10)}T00:00`);
    return t(`${lengthOf(field, duration)} from ${from}`, `${lengthOf(field, duration)}，${from}起`);
  };
  return fields.map(it => label(it.type, it.label) + words(it, values[it.name])).join(' · ');
}

/** Whether somebody has sent a reminder, and the comments. */
function Marks({ item: { task }, summary }: { item: Item; summary?: Summary }) {
  const comments = summary?.comment_count;
  return (
    <>
      {(task ?? summary)?.reminded_at && <span class="tag ga">{t('Reminded', task ? '催办' : '已催办')}</span>}
      {Boolean(comments) && (
        <span class="tag" title={`${nameOf(summary!.commented_by!)}${t(': ', '：')}${summary!.comment}`}>
          {t(count(comments!, 'comment'), `${comments}条留言`)}
        </span>
      )}
    </>
  );
}

function State({ item: { task, hangs }, state }: { item: Item; state?: string }) {
  const tag = ([words, tone]: string[]) => <span class={`tag ${tone ?? ''}`}>{words}</span>;
  if (hangs) return tag([t('Stuck', '异常'), 'ci']);
  if (!task) return tag(stateWords(state));
  if (task.suspended) return tag(stateWords('suspended'));
  if (task.origin === 'return' || state === 'returned') return tag(stateWords('returned'));
  if (!task.votes) return tag([task.has_draft ? t('Draft', '草稿') : t('Pending', '待处理')]);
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
  if (!task?.due_at)
    return (
      <span class="r q cut">
        {word} {briefly(at)}
      </span>
    );
  const days = daysUntil(task.due_at);
  if (since(task.due_at) > 0) return <span class="r ci nw">{dueWords(task.due_at)[0]}</span>;
  return (
    <span class={`r cut ${days === 0 ? 'ga' : 'q'}`}>
      {needsDay || days > 6 ? briefly(task.due_at) : clock(task.due_at)}
    </span>
  );
}
