// What the engine has found for the steps of the draft: their votes, and whether a rejection is read.

import { signal } from '@preact/signals';
import type { Schema } from '../../api/client';
import { isSame } from '../../kit/same';
import type { Process, Settings } from '../file/cards';

/** The process that was checked last, with its people. */
export const lastCount = signal<{ of: Process; people: Schema['StepPeople'][] }>();

/** What a vote comes to today. With weights, `all` and `needed` are weights. */
export function tallyOf(card: Settings, process: Process) {
  const { of, people } = lastCount.value ?? {};
  const step = people?.find(it => it.node === card.id);
  if (step?.votes == null || step.needed == null) return undefined;
  // A template, an older version or an edit since may have another step of the same id.
  if (process.id !== of!.id || !isSame(card.rules, of!.cards.get(card.id)?.rules)) return undefined;
  return { all: step.votes, needed: step.needed, isByWeight: step.is_by_weight };
}

/** True if a condition reads the rejection of a step. */
export function isRejectRead(card: Settings, process: Process) {
  const { of, people } = lastCount.value ?? {};
  return process.id === of?.id && people!.some(it => it.node === card.id && it.is_reject_read);
}
