// A person decides about the values that they have seen. If these have changed, the refusal names the new ones.

import { useMemo } from 'preact/hooks';
import { Problem, type Schema, type Variables } from '../api/client';
import { explain } from '../api/explain';
import { definitionOf } from '../api/known';
import { guessed, textOf } from '../form/fields';
import { isSame } from '../kit/same';
import { t } from '../words';

type Work = Schema['GetTaskReply'];

const VALUES_MAX = 5;

export function conflictOf(of: Parameters<typeof definitionOf>[0], changed: Variables) {
  const valueOf = ([name, value]: [string, unknown]) => {
    const field = definitionOf(of)?.form.find(it => it.name === name) ?? guessed(name, value);
    // The first column of a table would not show what has changed in it.
    if (field.type === 'table') return t(`${field.label} has changed`, `${field.label}有改动`);
    const text = textOf(field, value) || t('empty', '空');
    return t(`${field.label} is now ${text}`, `${field.label}现在是${text}`);
  };
  const all = Object.entries(changed);
  const values = [...all.slice(0, VALUES_MAX).map(valueOf), ...(all.length > VALUES_MAX ? ['…'] : [])];
  const now = values.length ? t(` ${values.join('; ')}.`, `${values.join('；')}。`) : '';
  return new Problem({ code: 'DATA_CHANGED', detail: explain(new Problem({ code: 'VERSION_CONFLICT' })) + now });
}

/** The new value of each variable that differs; null for one that is gone. */
export function differences(before: Variables, now: Variables): Variables {
  const names = Object.keys({ ...before, ...now }).filter(it => !isSame(before[it], now[it]));
  return Object.fromEntries(names.map(it => [it, now[it] ?? null]));
}

/** Takes a work item as it is now, and gives the version to decide on. It throws once for each change of the values. */
type Seen = (now: Work) => Schema['Task']['instance_version'];

export function seenAs(work: Work): Seen {
  let seen = work;
  return now => {
    const before = seen;
    if (now.task!.instance_version! > before.task!.instance_version!) seen = now;
    const changed = differences({ ...before.variables, decision: 0 }, { ...seen.variables, decision: 0 });
    if (Object.keys(changed).length) throw conflictOf(now.task!, changed);
    return seen.task!.instance_version;
  };
}

/**
 * A page follows changes by itself, also in the moment before a click. So what counts is the form as it opened, or as
 * the person last typed in it.
 */
export const useSeen = (work: Work, editCount = 0) => useMemo(() => seenAs(work), [editCount]);
