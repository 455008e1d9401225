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

export function useTyping({ work, variables, standing }: Case, fields: Field[]) {
  const [edits, setEdits] = useUnsent<Variables>(`edits ${work?.task!.key}`, work?.draft?.variables ?? {});
  const [opinion, setOpinion] = useUnsent(`opinion ${work?.task!.key}`, work?.draft?.opinion ?? '');
  const [isSaved, setSaved] = useState(Boolean(work?.draft));
  const [first] = useState(variables);
  const task = work?.task;
  const isHeld = task?.assignee === session.value.user;
  const typed = typedOf(fields, edits);

  const save = useRef<() => void>(undefined);
  const words = JSON.stringify([typed, opinion]);
  const latest = useRef(words);
  latest.current = words;
  const forget = () => dropUnsent(`opinion ${task?.key}`, `edits ${task?.key}`);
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
    set: (name: string, value: unknown) => setEdits(old => ({ ...old, [name]: value })),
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
