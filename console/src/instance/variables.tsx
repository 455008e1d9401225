// The variables of an instance, and changing them.

import { useState } from 'preact/hooks';
import { command, get, type Variables } from '../api/client';
import { parseExact } from '../api/exact';
import { definitionOf, type Definition } from '../api/known';
import { useLoad } from '../api/live';
import { Asking, refusal } from '../kit/asking';
import { toast } from '../kit/dialog';
import { IconButton } from '../kit/parts';
import { t } from '../words';
import type { Seen } from './facts';

export type Instance = Pick<Seen, 'standing' | 'variables'>;

/** A dialog outlives the state in which it was opened. This keeps its instance fresh. */
export function useFresh(opened: Instance): Instance {
  const { instance_key } = opened.standing;
  const { data } = useLoad(() => get('/v1/instances/{instance_key}', { instance_key }), [], { live: instance_key });
  return data ? { standing: data.standing!, variables: data.variables } : opened;
}

export function VariableList({ variables, definition }: { variables: Variables; definition?: Definition }) {
  const copy = (value: unknown) =>
    navigator.clipboard
      .writeText(typeof value === 'string' ? value : JSON.stringify(value))
      .then(() => toast({ words: t('Copied.', '已复制。') }));
  if (!Object.keys(variables).length) return <p class="q">{t('There are none.', '没有变量。')}</p>;
  return (
    <ul class="variables">
      {Object.entries(variables).map(([name, value]) => (
        <li key={name}>
          <span class="q cut" title={name}>
            {definition?.form.find(it => it.name === name)?.label || name}
          </span>
          <span class="mono cut" title={JSON.stringify(value, null, 2)}>
            {JSON.stringify(value)}
          </span>
          {navigator.clipboard && (
            <IconButton icon="copy" class="sm" label={t(`Copy ${name}`, `复制${name}`)} onClick={() => copy(value)} />
          )}
        </li>
      ))}
    </ul>
  );
}

function json(text: string): unknown {
  try {
    return parseExact(text);
  } catch {
    return undefined;
  }
}

/** A longer value gets a field of several lines. */
const LINE_LENGTH_MAX = 40;

const textOf = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value));

/**
 * Fields for the variables, and what was changed in them; null while something is wrong. A text stays a text, and all
 * else is typed as JSON. Those that `about` speaks of come first.
 */
export function useChanges({ standing, variables }: Instance, about = '') {
  const [typed, setTyped] = useState<Record<string, string>>({});
  const [begunOn] = useState(new Map<string, string>());
  const [added, setAdded] = useState({ name: '', text: '' });
  const labelOf = (name: string) => definitionOf(standing)?.form?.find(it => it.name === name)?.label;
  const valueOf = (name: string) => (typeof variables[name] === 'string' ? typed[name] : json(typed[name]));
  const isMeant = (name: string) =>
    [name, name.replaceAll('_', ' '), labelOf(name)].some(it => it && about.toLowerCase().includes(it.toLowerCase()));
  const changed = Object.keys(typed).filter(it => typed[it] !== textOf(variables[it]));
  const entries = changed.map(it => [it, valueOf(it)]);
  if (added.name.trim())
    entries.push([added.name.trim(), json(added.text) === undefined ? added.text : json(added.text)]);
  // Somebody else has changed it since the last key was typed into it.
  const isOvertaken = (name: string) => changed.includes(name) && begunOn.get(name) !== textOf(variables[name]);
  const lacksName = Boolean(added.text && !added.name.trim());
  const field = (name: string) => {
    const isWrong = changed.includes(name) && valueOf(name) === undefined;
    const before = textOf(variables[name]);
    const isLong = before.length > LINE_LENGTH_MAX || before.includes('\n');
    const onInput = (event: Event) => {
      begunOn.set(name, before);
      setTyped({ ...typed, [name]: (event.currentTarget as HTMLInputElement).value });
    };
    const control = { class: 'in mono', 'aria-invalid': isWrong, value: typed[name] ?? before, onInput };
    return (
      <label key={name}>
        <span class="cut">
          {labelOf(name) ?? name} {labelOf(name) && <small class="mono q">{name}</small>}
        </span>
        {isLong ? <textarea rows={3} {...control} /> : <input autocomplete="off" {...control} />}
        {isOvertaken(name) && (
          <small class="ci" role="alert">
            {t(
              `Somebody has changed this to ${before}. Edit yours to go on.`,
              `已被他人改为${before}。请修改你填的内容后再继续。`,
            )}
          </small>
        )}
        {isWrong && (
          <small class="ci" role="alert">
            {t('This is not JSON. A text needs "quotes" here.', '这不是JSON。文本在这里需要加英文双引号。')}
          </small>
        )}
      </label>
    );
  };
  const fields = (
    <div class="variable-fields">
      {Object.keys(variables)
        .sort((a, b) => +isMeant(b) - +isMeant(a))
        .map(field)}
      <div>
        <input
          class="in mono"
          aria-label={t('Name of a new variable', '新变量的名称')}
          placeholder={t('New variable', '新变量')}
          aria-invalid={lacksName}
          value={added.name}
          onInput={it => setAdded({ ...added, name: it.currentTarget.value })}
        />
        <input
          class="in mono"
          aria-label={t('Its value', '新变量的值')}
          placeholder={t('JSON or text', 'JSON或文本')}
          value={added.text}
          onInput={it => setAdded({ ...added, text: it.currentTarget.value })}
        />
      </div>
    </div>
  );
  const changes: Variables | null =
    lacksName || changed.some(isOvertaken) || entries.some(it => it[1] === undefined)
      ? null
      : Object.fromEntries(entries);
  return { fields, changes };
}

export const NOT_RIGHT = t('A variable is not right yet.', '有变量还不正确。');

export function ChangeVariables({ opened }: { opened: Instance }) {
  const instance = useFresh(opened);
  const { fields, changes } = useChanges(instance);
  const act = async () => {
    if (!changes) throw refusal(NOT_RIGHT);
    if (!Object.keys(changes).length) throw refusal(t('Nothing is changed yet.', '还没有修改任何变量。'));
    const { instance_key, version } = instance.standing;
    await command('/v1/instances/{instance_key}/variables', {
      instance_key,
      variables: changes,
      expected_version: version,
    });
    return t('The variables are changed.', '变量已修改。');
  };
  return (
    <Asking title={t('Change variables', '修改变量')} confirm={t('Save', '保存')} act={act}>
      {fields}
      <p class="q">
        {t(
          'What was decided stays. A condition that waits for these values may let the flow go on.',
          '已做出的决定不变。正在等待这些值的条件可能会让流程继续。',
        )}
      </p>
    </Asking>
  );
}
