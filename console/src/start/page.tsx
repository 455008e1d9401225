// Start a process: what the person may start, its form, and who will decide as the form changes.

import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { ask, command, get, newId, pages, problemOf, type Problem, type Schema, type Variables } from '../api/client';
import { parseExact } from '../api/exact';
import { definitionFrom, preferences, setPreference, type Definition } from '../api/known';
import { useLoad } from '../api/live';
import { asMe, me } from '../api/session';
import { dropUnsent, useUnsent } from '../api/unsent';
import { Ahead } from '../approval/timeline';
import {
  fieldsAt,
  guessed,
  isEmpty,
  mayWrite,
  problemsOf,
  rowsOf,
  typedOf,
  valueOf,
  withNodeForm,
  type Field,
} from '../form/fields';
import { uploads } from '../form/files';
import { Form, showFirstProblem } from '../form/form';
import { toast, toastProblem } from '../kit/dialog';
import { Icon } from '../kit/icons';
import { MOD, useKeys } from '../kit/keys';
import { Empty, Note, Refusal, Search, Waiting } from '../kit/parts';
import { isSame } from '../kit/same';
import { go, parameter, useTitle } from '../route';
import { clock, t } from '../words';
import { cameFrom } from '../inbox/items';
import { Catalogue } from './catalogue';
import { draftName, unsentNameOf } from './drafts';
import { NoteOfVersion } from './note';
import { firstStepOf } from './first-step';
import { isNumberOf } from './number';

const DEFINITIONS_MAX = 5000;
const DRAFT_MS = 1000;

export function Start({ id }: { id: string }) {
  const [text, setText] = useState('');
  const startable = useLoad(
    () =>
      pages(
        page => get('/v1/startable', { ...me(), ...page }),
        it => it.definitions,
        DEFINITIONS_MAX,
      ),
    [],
  );
  const own = useLoad(() => get('/v1/initiated', { user: me().user, page_size: 50 }), []);
  useTitle(t('Start a process', '发起流程'));
  if (!startable.data || !(own.data || own.problem)) return <Waiting of={startable} />;
  const all = startable.data.items;
  if (!all.length && !id)
    return (
      <Empty title={t('There is nothing that you can start yet', '还没有你可以发起的流程')}>
        {t(
          'Ask an administrator to publish a process, or for the right to start one.',
          '请联系管理员发布流程或开通发起权限。',
        )}
      </Empty>
    );
  const uses = (it: Schema['Startable']) =>
    own.data?.instances.filter(other => other.definition_key === it.key).length ?? 0;
  return (
    <div class={`start ${id ? 'chosen' : ''}`}>
      <header class="top ruled">
        {id && (
          <a class="btn bare ic" href="/start" aria-label={t('All processes', '全部流程')}>
            <Icon name="left" />
          </a>
        )}
        <h1 class="nw">{t('Start a process', '发起流程')}</h1>
        <span class="grow" />
        <Search label={t('Find a process', '查找流程')} value={text} onInput={setText} />
      </header>
      <div class="cols">
        <Catalogue all={all} text={text} chosen={id} uses={uses} />
        {id && <Chosen key={id} id={id} />}
      </div>
    </div>
  );
}

/** The forms of tasks say nothing about the start. */
const asksAtStart = (definition: Definition) => definition.form.some(it => !it.of_node || !it.later);

function Chosen({ id }: { id: string }) {
  const from = parameter('from');
  const loaded = useLoad(
    () =>
      Promise.all([
        get('/v1/definitions/{definition_key}', { definition_key: id }).then(definitionFrom),
        from ? get('/v1/instances/{instance_key}', { instance_key: from }) : null,
      ]),
    [from],
  );
  const kept = preferences();
  const step = useMemo(() => loaded.data && firstStepOf(loaded.data[0].xml, id), [loaded.data]);
  if (!loaded.data || !kept) return <Waiting of={loaded} />;
  const [definition, before] = loaded.data;
  if (definition.isOff)
    return (
      <Empty title={t(`“${definition.name}” is switched off`, `“${definition.name}”已停用`)}>
        {t('It takes no new requests. Those under way go on.', '不能再发起新的申请，已提交的申请照常流转。')}
      </Empty>
    );
  const asked = fieldsAt(definition.form, (path, field) => {
    if (!step || field.of_node) return field.later ? 'hidden' : 'write';
    const right = step.rightOf(path);
    return mayWrite(right) ? right : field.required || (field.calculate && right === 'read') ? 'write' : 'hidden';
  });
  const defaults = Object.fromEntries(asked.map(it => [it.name, it.default]));
  const valuesOf = (held: Variables) =>
    Object.fromEntries(asked.map(it => [it.name, valueOf(held, it.name) ?? it.default]));
  const again =
    before && (asksAtStart(definition) ? valuesOf(before.variables) : eachValue(before.variables, textOfValue));
  const given = (again ?? kept[draftName(id)] ?? {}) as Variables;
  // An older version of the form may have had other fields.
  const first = Object.entries({ ...defaults, ...given }).filter(
    ([name, value]) => value != null && (!asksAtStart(definition) || asked.some(it => it.name === name)),
  );
  // What was withdrawn starts again under its business key, but a rule gives every request a new number.
  const freed = before?.standing!.outcome?.class === 'withdrawn' ? before.standing.business_key : null;
  const businessKey = freed && !isNumberOf(definition, freed) ? freed : null;
  return (
    <Filling
      definition={definition}
      step={step?.node}
      asked={asked}
      first={Object.fromEntries(first)}
      businessKey={businessKey}
    />
  );
}

/** Keeps what is typed on the server. The result says when it last did so. */
function useDraft(name: string, values: Variables, isAgain: boolean, onSaved: () => void) {
  // There is one draft for each process. The copy of a request leaves alone one that is about something else.
  const [isTaken] = useState(() => {
    const held = preferences()?.[name];
    return isAgain && Boolean(held) && !isSame(held, values);
  });
  const latest = useRef(values);
  latest.current = values;
  const [savedAt, setSavedAt] = useState<number>();
  const [first] = useState(values);
  const save = useRef<() => void>(undefined);
  const sending = useRef<Promise<unknown>>(Promise.resolve());
  // One after the other, so that a late draft does not come back after the start.
  const put = (value: unknown) =>
    (sending.current = sending.current
      .then(() => setPreference(name, value))
      .then(
        () => (setSavedAt(Date.now()), value === latest.current && onSaved()),
        () => setSavedAt(undefined),
      ));
  useEffect(() => {
    if (values === first || isTaken) return;
    save.current = () => ((save.current = undefined), put(values));
    const timer = setTimeout(() => save.current?.(), DRAFT_MS);
    return () => clearTimeout(timer);
  }, [values]);
  useEffect(() => () => save.current?.(), []);
  return { savedAt, drop: () => ((save.current = undefined), isTaken || put(null)) };
}

function Filling({
  definition,
  step,
  asked,
  first,
  businessKey,
}: {
  definition: Definition;
  /** The first step, if the initiator fills in the form there. */
  step?: string;
  asked: Field[];
  first: Variables;
  businessKey: string | null;
}) {
  const [unsentName] = useState(unsentNameOf(definition, parameter('from')));
  const [isAgain] = useState(Boolean(parameter('from')));
  const [values, setValues] = useUnsent(unsentName, first);
  const [problem, setProblem] = useState<Problem>();
  const [isTried, setTried] = useState(false);
  const [isBusy, setBusy] = useState(false);
  // Once the server has the draft, a newer one from another browser must win over the copy of this tab.
  const draft = useDraft(draftName(definition.key), values, isAgain, () => isAgain || dropUnsent(unsentName));
  const hasForm = asksAtStart(definition);
  const variables = hasForm ? typedOf(asked, values) : eachValue(values, valueOfText);
  const start = {
    definition_key: definition.key,
    version: definition.version,
    initiator: me().user,
    groups: me().groups,
    variables,
  };
  const preview = useLoad(() => ask('/v1/preview', start), [variables], { delayMs: 150 });
  // The same form has the same request id, so that a second click after an unknown outcome starts nothing twice.
  const requests = useRef(new Map<string, string>()).current;
  // A field with a condition waits for the first answer, so that it does not come and go.
  const absent = preview.data?.absent ?? (preview.problem ? [] : asked.filter(it => it.show).map(it => it.name));
  const missing = step ? emptyIn(asked, { ...preview.data?.variables, ...variables }, absent) : [];
  const submit = async () => {
    if (isBusy || uploads.value) return;
    // The start itself would not ask for what only the first step requires.
    if (missing.length && !preview.isStale) return (setTried(true), void showFirstProblem());
    const ack_token = problem?.body.ack_token;
    const words = JSON.stringify([variables, ack_token]);
    if (!requests.has(words)) requests.set(words, newId());
    (setBusy(true), setTried(true));
    try {
      const reply = await command('/v1/instances', {
        ...start,
        request_id: requests.get(words),
        business_key: businessKey,
        ack_token,
      });
      if (reply.standing!.unacknowledged)
        await command('/v1/instances/{instance_key}/acknowledge', { instance_key: reply.instance_key, operator: me() });
      draft.drop();
      dropUnsent(unsentName);
      await finishStep(reply.standing!, step).then(() => toast({ words: t('Submitted', '已提交') }), toastProblem);
      Object.assign(cameFrom, { path: '/mine', items: [] });
      go(`/instances/${reply.instance_key}`);
    } catch (error) {
      setProblem(problemOf(error));
      showFirstProblem();
    }
    setBusy(false);
  };
  useKeys([['mod+Enter', t('submit', '提交'), submit]]);
  // Nobody is told of an empty field before they have had the chance to fill it in.
  const problems = problemsOf(
    problem?.body.problems
      ? problem.body
      : {
          problems: preview.data?.problems.filter(it => isTried || it.rule !== 'required'),
          missing: isTried ? missing : [],
        },
  );
  const set = (name: string, value: unknown) => (setValues(old => ({ ...old, [name]: value })), setProblem(undefined));
  const ofNode = fieldsAt(preview.data?.fields ?? [], () => 'write');
  const ofForm = ofNode.length ? withNodeForm(asked, ofNode) : asked.filter(it => !(it.of_node && it.calculate));
  const fields = hasForm ? ofForm : [...ofNode, ...Object.keys(values).map(it => guessed(it, ''))];
  return (
    <div class="fill">
      <div class="page scroll">
        <div class="sheet-side">
          <h2 class="lead">{definition.name}</h2>
          <NoteOfVersion of={definition} />
          <Form
            fields={fields}
            values={values}
            calculated={preview.data?.variables}
            starts={{ definition_key: definition.key, version: definition.version }}
            onChange={set}
            absent={absent}
            problems={problems}
          />
          {!hasForm && <NewVariable add={name => set(name, '')} />}
        </div>
        <aside aria-label={t('Who will decide', '谁来审批')}>
          <div class="head">
            <h2>{t('Who will decide', '谁来审批')}</h2>
            <span class="f">{t('follows the form', '随表单更新')}</span>
          </div>
          {preview.data?.way ? (
            <Ahead
              definition={definition}
              way={{ ...preview.data.way, steps: preview.data.way.steps.filter(it => it.node !== step) }}
            />
          ) : (
            preview.problem?.isOpen || <Refusal problem={preview.problem} />
          )}
        </aside>
      </div>
      <footer class="act">
        {problem && (
          <div class="all">
            <NotStarted problem={problem} />
          </div>
        )}
        <div class="btns">
          <button class="btn go" disabled={isBusy || uploads.value > 0} onClick={submit}>
            {problem?.code === 'WEAK_BLOCKED' ? t('Continue anyway', '仍然继续') : t('Submit', '提交')}{' '}
            <kbd class="wide" aria-hidden="true">
              {MOD}↵
            </kbd>
          </button>
        </div>
        <span class="f saved">
          {draft.savedAt && t(`Draft saved ${clock(draft.savedAt)}`, `${clock(draft.savedAt)}已保存草稿`)}
        </span>
      </footer>
    </div>
  );
}

/** The required fields and cells that have no value. */
function emptyIn(fields: Field[], values: Variables, absent: string[] = []): string[] {
  const cellsOf = (table: Field) =>
    rowsOf(table, values[table.name]).flatMap((row, at) =>
      emptyIn(table.columns, row!).map(it => `${table.name}.${at}.${it}`),
    );
  return fields
    .filter(it => !absent.includes(it.name) && !it.calculate)
    .flatMap(it => (it.required && isEmpty(values[it.name]) ? [it.name] : it.type === 'table' ? cellsOf(it) : []));
}

/** Completes the first step. If that fails, the step waits on the page of the instance. */
async function finishStep({ current_nodes }: Schema['Standing'], step?: string) {
  const open = current_nodes.find(it => it.node === step && it.waits_for.kind === 'task');
  if (open) await command('/v1/tasks/{task_key}/complete', { task_key: open.key, decision: 'approve', ...asMe() });
}

function NotStarted({ problem }: { problem: Problem }) {
  const { instance_key } = problem.body;
  if (problem.code === 'WEAK_BLOCKED')
    return (
      <Note tone="ga" icon="alert">
        {problem.message}
      </Note>
    );
  if (problem.code !== 'IDEMPOTENCY_CONFLICT' || !instance_key) return <Refusal problem={problem} />;
  return (
    <Note tone="ga">
      {t('This was submitted before.', '已提交过。')}{' '}
      <a class="btn sm" href={`/instances/${instance_key}`}>
        {t('Open', '打开')}
      </a>
    </Note>
  );
}

/** Without a form, a text stands for a number, a list or the like only if nothing of it is lost that way. */
function valueOfText(text: string) {
  try {
    return JSON.stringify(JSON.parse(text)) === text.replace(/\s/g, '') || /^[[{"]/.test(text)
      ? parseExact(text)
      : text;
  } catch {
    return text;
  }
}

const textOfValue = (value: unknown) =>
  typeof value === 'string' && valueOfText(value) === value ? value : JSON.stringify(value);

const eachValue = <T,>(values: Variables, turn: (value: never) => T) =>
  Object.fromEntries(
    Object.entries(values)
      .filter(it => !isEmpty(it[1]))
      .map(([name, value]) => [name, turn(value as never)]),
  );

function NewVariable({ add }: { add(name: string): void }) {
  const [name, setName] = useState('');
  return (
    <form class="no-form" onSubmit={it => (it.preventDefault(), add(name.trim()), setName(''))}>
      <p class="q">
        {t('This process has no form. You can give it variables.', '这个流程没有表单，你可以直接添加变量。')}
      </p>
      <div class="btns">
        <input
          class="in"
          required
          pattern="\s*\S.*"
          aria-label={t('Name of a variable', '变量名')}
          placeholder={t('Name of a variable', '变量名')}
          value={name}
          onInput={it => setName(it.currentTarget.value)}
        />
        <button class="btn">
          <Icon name="plus" />
          {t('Add', '添加')}
        </button>
      </div>
    </form>
  );
}
