// What a person has typed into the form of a task. It is kept on the server as a draft.

import { useEffect, useRef, useState } from 'preact/hooks';
import { ask, newId, type Variables } from '../api/client';
import { useLoad } from '../api/live';
import { asMe, session } from '../api/session';
import { dropUnsent, useUnsent } from '../api/unsent';
import { typedOf, valueOf, type Field } from '../form/fields';
import type { Case } from './case';
import { isOwnRequest } from './decide';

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

/** The defaults of the form of a node, for the variables that have no value yet. */
const defaultsOf = (fields: Field[], held: Variables): Variables =>
  Object.fromEntries(
    fields
      .filter(it => it.of_node && !it.later && valueOf(held, it.name) == null && it.default != null)
      .map(it => [it.name, it.default]),
  );

/** The form of the node of a task. Only the engine can say what its texts, options and conditions give. */
function useNodeForm({ work, standing }: Case, typed: Variables) {
  const task = work?.task;
  const load = () =>
    task && (task.form_key || isOwnRequest(work!))
      ? ask('/v1/tasks/{task_key}/form', { task_key: task.key, user: session.value.user, variables: typed })
      : null;
  const found = useLoad(load, [task?.key, typed, standing.version], { delayMs: 150 });
  // Half a value may be refused. The form stays as it was then.
  const last = useRef<Field[]>(undefined);
  last.current = found.data?.fields ?? last.current;
  return { fields: last.current, isAwaited: Boolean(task?.form_key) && !last.current && !found.problem };
}

/** `fieldsWith` gives the fields of the page, once the form of the node is known. */
export function useTyping(of: Case, fieldsWith: (ofNode?: Field[]) => Field[]) {
  const { work, variables, standing } = of;
  const [asked, setAsked] = useState<Variables>({});
  const ofNode = useNodeForm(of, asked);
  const fields = ofNode.isAwaited ? [] : fieldsWith(ofNode.fields);
  const [edits, set] = useEdits(work, fields);
  const [opinion, setOpinion] = useUnsent(`opinion ${work?.task!.key}`, work?.draft?.opinion ?? '');
  const [isSaved, setSaved] = useState(Boolean(work?.draft));
  const [editCount, setEditCount] = useState(0);
  const [first] = useState(variables);
  const task = work?.task;
  const isHeld = task?.assignee === session.value.user;
  const entered = { ...defaultsOf(fields, variables), ...edits };
  const typed = typedOf(fields, entered);

  useEffect(() => void (ofNode.fields?.length && setAsked(typed)), [JSON.stringify(typed), ofNode.fields?.length]);

  const save = useRef<() => void>(undefined);
  const words = JSON.stringify([typedOf(fields, edits), opinion]);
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
  const locked = fields.filter(it => it.of_node && it.isLocked).map(it => [it.name, valueOf(variables, it.name)]);
  return {
    fields,
    hasNodeForm: Boolean(ofNode.fields?.length),
    values: { ...variables, ...entered, ...Object.fromEntries(locked) },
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
