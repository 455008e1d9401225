// The draft that is open: its state, undo, and how it stays in step with the server and with other people.

import { batch, computed, effect, signal } from '@preact/signals';
import { ask, get, pause, problemOf, put, type Problem, type Schema } from '../api/client';
import { explain } from '../api/explain';
import { session } from '../api/session';
import { dropUnsent, keepUnsent, unsent } from '../api/unsent';
import { toast, toastProblem } from '../kit/dialog';
import { drawLater, paced } from '../kit/pieces';
import { isSame } from '../kit/same';
import { go } from '../route';
import { t } from '../words';
import { contentOf, isSameContent, mergeContent, resourcesOf, type Case, type Content } from './content';
import { read, type Process } from './file/cards';
import { lastCount } from './settings/tally';

export type { Case };
export type Tab = 'form' | 'flow' | 'try' | 'publish';

const SAVE_AFTER_MS = 1000;
const CHECK_AFTER_MS = 250;
const VISIT_EVERY_MS = 3000;
const RETRY_MS = 1000;
const UNDO_STEPS_MAX = 200;
const NAME_BYTES_MAX = 256;
/** A longer file is edited in one task, read in the next, and drawn in a third. */
const QUICK_FILE_CHARS_MAX = 30_000;

/** The state on the server. */
export const draft = signal<Schema['ProcessDraft']>(undefined!);
const content = signal<Content>(undefined!);
/** The version of the draft that `content` began from. */
const stored = signal<{ version: number; content: Content }>(undefined!);
/** The deployed version that the saved content began from, and one that was taken in since. */
let [baseVersion, takenVersion] = [0, 0];
const failure = signal<unknown>();

let lastRead: Process | undefined;
/** Opening, showing and saving all need the cards of the same text. */
const readOnce = (text: string, id: string) =>
  lastRead?.xml === text && lastRead.id === id ? lastRead : (lastRead = read(text, id));

export const key = computed(() => draft.value.definition_key);
export const mayEdit = computed(() => draft.value.may_edit);
export const main = computed(() => content.value.main);
const xml = computed(() => main.value.xml);
export const process = paced(() => readOnce(xml.value, key.value));
export const others = computed(() => content.value.others);
export const cases = computed(() => content.value.cases);
export const resources = computed(() => resourcesOf([main.value, ...others.value]));
const isChanged = computed(() => content.value !== stored.value.content);
export const saving = computed(() => (!isChanged.value ? 'saved' : failure.value ? 'failed' : 'saving'));

/** The id of a card or a branch. Empty stands for the process. */
export const chosen = signal('');
/** The person for whom leaders are found in `checked`. */
export const example = signal('');
/** What the engine says about the files. It follows each change after a moment. */
export const checked = signal<Schema['CheckFilesReply']>();
/** Why there is no check. Somebody who only takes part in an agreement may read the draft, but not try it. */
export const checkRefusal = signal<Problem>();
export const present = signal<Schema['DraftVisitor'][]>([]);
export const takenBy = (id: string) => present.value.filter(it => it.element === id).map(it => it.user);

/** Takes the state from the answer to an operation. Another draft may be open by now. */
export function takeState(state: Schema['ProcessDraft']) {
  if (state.definition_key === key.value) draft.value = state;
}

export const pathOf = (of: string, tab: Tab) => `/designer/${encodeURIComponent(of)}/${tab}`;

export function openTab(tab: Tab, id = chosen.value) {
  chosen.value = id;
  go(pathOf(key.value, tab));
}

/** The content before and after a change. For a change of an earlier visit, these are versions on the server. */
type Step = [Content, Content] | [number, number];
const [done, undone] = [signal<Step[]>([]), signal<Step[]>([])];
export const canUndo = computed(() => done.value.length > 0);
export const canRedo = computed(() => undone.value.length > 0);

/** With a long file, the page is drawn in a task of its own. */
export const pace = () => void (xml.value.length > QUICK_FILE_CHARS_MAX && drawLater());

function set(changed: Partial<Content>) {
  if (!mayEdit.value)
    throw new Error(t('You may read this draft, but not change it.', '你只能查看这份草稿，不能修改。'));
  const step: Step = [content.value, { ...content.value, ...changed }];
  batch(() => {
    [done.value, undone.value] = [[...done.value.slice(1 - UNDO_STEPS_MAX), step], []];
    content.value = step[1];
    pace();
  });
}

function attempt(act: () => void) {
  try {
    act();
    return true;
  } catch (error) {
    toast({ words: (error as Error).message, isBad: true });
    return false;
  }
}

/** Changes the file, as one step of undo. If `make` throws, the person reads why, and nothing has changed. */
export const edit = (make: (process: Process) => string) =>
  attempt(() => {
    const made = make(process.value);
    if (made !== xml.value) set({ main: { ...main.value, xml: made } });
  });

/** Adds, replaces or removes one of the other files. */
export function setOther(name: string, text: string | null) {
  const rest = others.value.filter(it => it.name !== name);
  return attempt(() => set({ others: text === null ? rest : [...rest, { name, xml: text }] }));
}

export const setCases = (list: Case[]) => attempt(() => set({ cases: list }));

/** Replaces parts of the draft, such as with an earlier version. `base` is a deployed version that was merged in. */
export const replace = (changed: Partial<Content>, base = 0) =>
  attempt(() => {
    set(changed);
    takenVersion = Math.max(takenVersion, base);
  });

/** Makes the change from one content to another, and keeps what others have changed since. */
function apply(from: Content, to: Content, now: Content) {
  if (from === now) return to;
  const merged = mergeContent(key.value, from, to, now);
  merged.conflicts.forEach(words => toast({ words, isBad: true }));
  return merged.content;
}

async function takeBack(source: typeof done, target: typeof done) {
  const step = source.value.at(-1);
  if (!step || !mayEdit.value) return;
  source.value = source.value.slice(0, -1);
  const load = async (version: number) =>
    contentOf(await get('/v1/drafts/{definition_key}', { definition_key: key.value, version }));
  const [before, after] = isOfContent(step) ? step : await inTurn(() => Promise.all(step.map(load)));
  batch(() => {
    target.value = [...target.value, [after, before]];
    content.value = apply(after, before, content.value);
  });
}

const isOfContent = (step: Step): step is [Content, Content] => typeof step[0] !== 'number';
export const undo = () => takeBack(done, undone).catch(toastProblem);
export const redo = () => takeBack(undone, done).catch(toastProblem);

/** The saves of this person that can be undone. Between versions that are further apart, others may have saved. */
async function earlierSteps(definition_key: string) {
  const { versions } = await get('/v1/drafts/{definition_key}/versions', { definition_key });
  const isOwn = (it: Schema['ProcessDraftVersion'], at: number) =>
    it.saved_by === session.value.user && versions[at + 1]?.version === it.version - 1;
  return versions
    .filter(isOwn)
    .map((it): Step => [it.version - 1, it.version])
    .reverse();
}

let queue: Promise<unknown> = Promise.resolve();

/** Talks to the server after all earlier talks. */
function inTurn<T>(talk: () => Promise<T>) {
  const result = queue.then(talk);
  queue = result.catch(() => {});
  return result;
}

/** Sends the same request until its outcome is known. */
async function untilKnown<T>(send: () => Promise<T>) {
  for (;;) {
    try {
      return await send();
    } catch (error) {
      if (!problemOf(error).isOpen) throw error;
      failure.value = error;
      await pause(RETRY_MS);
    }
  }
}

const newestOf = (definition_key: string) =>
  get('/v1/drafts/{definition_key}', { definition_key }).catch(error => {
    if (problemOf(error).code !== 'DRAFT_NOT_FOUND') throw error;
  });

/** Takes in what others have saved. If they have discarded the draft, the next save begins a new one. */
async function pull() {
  const reply = await newestOf(key.value);
  if (!reply) return void (stored.value = { ...stored.value, version: 0 });
  const theirs = contentOf(reply);
  batch(() => {
    content.value = isChanged.value ? apply(stored.value.content, content.value, theirs) : theirs;
    stored.value = { version: reply.draft!.version, content: theirs };
    draft.value = reply.draft!;
  });
  baseVersion = draft.value.base_version;
}

const shortened = (name: string) =>
  name.slice(0, new TextEncoder().encodeInto(name, new Uint8Array(NAME_BYTES_MAX)).read);

/** Saves a version of a draft. */
export const store = (definition_key: string, of: Content, expected_version: number, base_version: number) =>
  put('/v1/drafts/{definition_key}', {
    definition_key,
    user: session.value.user,
    expected_version,
    base_version,
    name: shortened(readOnce(of.main.xml, definition_key).name),
    files: resourcesOf([of.main, ...of.others]),
    cases: of.cases,
  });

async function push(isNeeded: boolean) {
  while (mayEdit.value && (isChanged.value || (isNeeded && !stored.value.version))) {
    const [sent, base] = [content.value, Math.max(baseVersion, takenVersion)];
    try {
      const reply = await untilKnown(() => store(key.value, sent, stored.value.version, base));
      batch(() => {
        stored.value = { version: reply.draft!.version, content: sent };
        [draft.value, failure.value] = [reply.draft!, undefined];
      });
      // What was changed meanwhile has a timer of its own.
      if (!isNeeded) return;
    } catch (error) {
      if (problemOf(error).code !== 'VERSION_CONFLICT') throw (failure.value = error);
      await untilKnown(pull);
    }
  }
}

/** Returns when the server has everything, with the version that the page shows. */
export const saved = () => inTurn(() => push(true).then(() => stored.value.version));

let hideFailure = () => {};

function save() {
  const tell = (error: unknown) => {
    hideFailure();
    const why = explain(problemOf(error));
    hideFailure = toast({ words: t(`The draft is not saved. ${why}`, `草稿没有保存。${why}`), isBad: true });
  };
  return inTurn(() => push(false)).then(() => hideFailure(), tell);
}

const visit = (definition_key: string, leaves = false) =>
  ask('/v1/drafts/{definition_key}/visit', { definition_key, user: session.value.user, element: chosen.value, leaves });

/** Asks the server for news: the state of the draft, who is there, and what they have saved. */
export const renew = () =>
  inTurn(async () => {
    const reply = await visit(key.value);
    const state = reply.draft!;
    if (state.version !== stored.value.version) await pull();
    else if (!isSame(state, draft.value)) draft.value = state;
    if (!state.version && draft.value.version) {
      draft.value = state;
      toast({
        words: t(
          'Somebody has discarded this draft. If you change it, it is saved again.',
          '这份草稿已被他人丢弃。再次修改会重新保存。',
        ),
        isBad: true,
      });
    }
    if (!isSame(reply.visitors, present.value)) present.value = reply.visitors;
  });

type Unsaved = { from: Content; to: Content; takenVersion: number };

/** The tab keeps what the server does not have, while another draft is open or the person signs in again. */
function keepUnsaved() {
  if (!draft.value) return;
  const unsaved: Unsaved = { from: stored.value.content, to: content.value, takenVersion };
  if (isChanged.value) keepUnsent(`draft ${key.value}`, unsaved);
  else dropUnsent(`draft ${key.value}`);
}

function restoreUnsaved() {
  const unsaved = unsent<Unsaved>(`draft ${key.value}`);
  if (!unsaved || !mayEdit.value) return;
  dropUnsent(`draft ${key.value}`);
  const restored = apply(unsaved.from, unsaved.to, content.value);
  if (isSameContent(restored, content.value)) return;
  replace(restored, unsaved.takenVersion);
  toast({ words: t('Your unsaved changes have been restored.', '已恢复你上次未保存的改动。') });
}

/** Reads a draft. A deployed process without one is shown as it runs, and gets one with the first change. */
export const open = (definition_key: string) =>
  inTurn(async () => {
    keepUnsaved();
    const reply = await newestOf(definition_key);
    const state = reply?.draft ?? (await visit(definition_key)).draft!;
    const running = reply ? undefined : await get('/v1/definitions/{definition_key}', { definition_key });
    const first = contentOf(
      reply ?? { files: [{ name: running!.definition!.resource, content: running!.xml }], cases: [] },
    );
    readOnce(first.main.xml, definition_key);
    const steps = reply ? await earlierSteps(definition_key) : [];
    [baseVersion, takenVersion] = [running?.definition!.version ?? state.base_version, 0];
    batch(() => {
      [draft.value, content.value, stored.value] = [state, first, { version: state.version, content: first }];
      [done.value, undone.value, present.value, chosen.value] = [steps, [], [], ''];
      [checked.value, failure.value, example.value] = [undefined, undefined, session.value.user];
      checkRefusal.value = undefined;
    });
    restoreUnsaved();
    return true;
  });

function checkEachChange() {
  return effect(() => {
    const request = { definition_key: key.value, resources: resources.value, initiator: example.value || undefined };
    let isOver = false;
    const check = () =>
      ask('/v1/trials/check', request).then(
        reply =>
          isOver ||
          batch(() => ((checked.value = reply), (lastCount.value = { of: process.peek(), people: reply.people }))),
        error => {
          if (isOver) return;
          if (problemOf(error).isOpen) return void (timer = setTimeout(check, RETRY_MS));
          checkRefusal.value = problemOf(error);
          if (mayEdit.value) toastProblem(error);
        },
      );
    let timer: number = setTimeout(check, checked.peek() ? CHECK_AFTER_MS : 0);
    return () => ((isOver = true), clearTimeout(timer));
  });
}

/** Saves, checks and listens while the draft is shown. The result ends that. */
export function follow() {
  const of = key.value;
  const stopSaving = effect(() => {
    const timer = content.value !== stored.value.content ? setTimeout(save, SAVE_AFTER_MS) : 0;
    return () => clearTimeout(timer);
  });
  const stopPacing = effect(pace);
  const stopChecking = checkEachChange();
  let isAsking = false;
  const listen = () => {
    if (isAsking || document.hidden) return;
    isAsking = true;
    renew()
      .catch(() => {})
      .then(() => (isAsking = false));
  };
  const timer = setInterval(listen, VISIT_EVERY_MS);
  listen();
  return () => {
    [stopSaving, stopPacing, stopChecking].forEach(stop => stop());
    clearInterval(timer);
    save().then(() => visit(of, true).catch(() => {}));
  };
}

addEventListener('beforeunload', event => {
  if (draft.value && isChanged.value) (save(), event.preventDefault());
  keepUnsaved();
});
