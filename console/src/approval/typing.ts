// What a person has typed into the form of a task. It is kept on the server as a draft.

import { useEffect, useRef, useState } from 'preact/hooks';
import { ask, newId, type Variables } from '../api/client';
import { useLoad } from '../api/live';
import { asMe, session } from '../api/session';
import { dropUnsent, useUnsent } from '../api/unsent';
import { typedOf, type Field } from '../form/fields';
import type { Case } from './case';

const DRAFT_MS = 1000;
const READ_MS = 2000;

export type Typing = ReturnType<typeof useTyping>;

/** The variables that have another value now. */
export const changedSince = (first: Variables, now: Variables): Variables =>
  Object.fromEntries(
    Object.entries(now).filter(([name, value]) => JSON.stringify(first[name]) !== JSON.stringify(value)),
  );

/** True if rows were removed or replaced, or added in the place of typed ones. The first column tells rows apart. */
function haveMoved({ places, columns }: Field, before: unknown, typed: unknown) {
  if (!places || !Array.isArray(before) || !Array.isArray(typed)) return false;
  const { held } = places;
  const label = (row: Variables) => JSON.stringify(row[columns[0]?.name ?? ''] ?? null);
  if (held.length < before.length || (held.length > before.length && typed.length > before.length)) return true;
  return before.some((row, at) => label(row) !== label(held[at]!));
}

/** The edits of a task. Those of a table whose rows have moved are left out, because they would hit other rows. */
function useEdits(work: Case['work'], fields: Field[]) {
  const tables: Variables = Object.fromEntries(fields.flatMap(it => (it.places ? [[it.name, it.places.held]] : [])));
  const [all, setAll] = useUnsent<Variables>(`edits ${work?.task!.key}`, work?.draft?.variables ?? {});
  const [typedOn, setTypedOn] = useUnsent(`rows ${work?.task!.key}`, tables);
  const fitting = (edits: Variables) => {
    const moved = fields.filter(it => haveMoved(it, typedOn[it.name], edits[it.name]));
    return Object.fromEntries(Object.entries(edits).filter(([name]) => !moved.some(it => it.name === name)));
  };
  const set = (name: string, value: unknown) => {
    setAll(old => ({ ...fitting(old), [name]: value }));
    setTypedOn(() => tables);
  };
  return [fitting(all), set] as const;
}

export function useTyping({ work, variables, standing }: Case, fields: Field[]) {
  const [edits, set] = useEdits(work, fields);
  const [opinion, setOpinion] = useUnsent(`opinion ${work?.task!.key}`, work?.draft?.opinion ?? '');
  const [isSaved, setSaved] = useState(Boolean(work?.draft));
  const [editCount, setEditCount] = useState(0);
  const [first] = useState(variables);
  const task = work?.task;
  const isHeld = task?.assignee === session.value.user;
  const typed = typedOf(fields, edits);

  const save = useRef<() => void>(undefined);
  const words = JSON.stringify([typed, opinion]);
  const latest = useRef(words);
  latest.current = words;
  const forget = () => dropUnsent(`opinion ${task?.key}`, `edits ${task?.key}`, `rows ${task?.key}`);
  const [opened] = useState(words);
  const hasTyped = useRef(false);
  hasTyped.current ||= words !== opened;
  useEffect(() => {
    if (!isHeld || !hasTyped.current) return;
    setSaved(false);
    // A draft that is refused, such as one with half a number, stays in this tab only.
    save.current = () => {
      save.current = undefined;
      ask('/v1/tasks/{task_key}/draft', {
        task_key: task.key,
        variables: typed,
        opinion: opinion || undefined,
        request_id: newId(),
        view: 'none',
        ...asMe(),
      }).then(
        // A newer draft from another browser must win over the copy of this tab.
        () => words === latest.current && (setSaved(true), forget()),
        () => {},
      );
    };
    const timer = setTimeout(() => save.current?.(), DRAFT_MS);
    return () => clearTimeout(timer);
  }, [words, isHeld]);
  useEffect(() => () => save.current?.(), []);

  useEffect(() => {
    if (!isHeld || task.read_at) return;
    const timer = setTimeout(
      () =>
        document.hidden ||
        ask('/v1/tasks/{task_key}/read', { task_key: task.key, view: 'none', ...asMe() }).catch(() => {}),
      READ_MS,
    );
    return () => clearTimeout(timer);
  }, [isHeld]);

  const { instance_key, version } = standing;
  const preview = useLoad(
    () =>
      task && Object.keys(typed).length
        ? ask('/v1/instances/{instance_key}/preview', { instance_key, node: task.node, variables: typed })
        : null,
    [typed, version],
    { delayMs: 150 },
  ).data;
  return {
    values: { ...variables, ...edits },
    typed,
    set: (name: string, value: unknown) => (set(name, value), setEditCount(it => it + 1)),
    editCount,
    opinion,
    setOpinion: (text: string) => setOpinion(() => text),
    isSaved,
    /** The engine's answer for the form as it is. */
    preview,
    changed: changedSince(first, variables),
    /** The work is done, so that no draft is needed. */
    end: () => ((save.current = undefined), forget()),
  };
}
