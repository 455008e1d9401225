// The search line, and the views that a person has saved.

import { useId, useRef, useState } from 'preact/hooks';
import { allDefinitions, nameOf, preferences, setPreference } from '../api/known';
import { useLoad } from '../api/live';
import { Asking, Entry, textIn } from '../kit/asking';
import { openDialog, toastProblem } from '../kit/dialog';
import { Icon } from '../kit/icons';
import { useKeys, type Key } from '../kit/keys';
import { openExport } from '../reports/export';
import { go } from '../route';
import { t } from '../words';
import { LISTS } from './kinds';
import { isClear, People } from './people';
import { isPerson, lineOf, namesOf, shownName, wordsOf, type Kind, type Word } from './query';

export const addressOf = (kind: Kind, line: string) =>
  `/operate/${kind}${line && `?${new URLSearchParams({ q: line })}`}`;

interface Props {
  kind: Kind;
  line: string;
}

export function SearchLine({ kind, line, onSave }: Props & { onSave(): void }) {
  const [typed, setTyped] = useState('');
  const field = useRef<HTMLInputElement>(null);
  const [words, hints] = [wordsOf(line), useId()];
  const show = (all: Word[]) => go(addressOf(kind, lineOf(wordsOf(lineOf(all)))));
  const add = (text: string) => {
    const added = wordsOf(text);
    // A new text takes the place of the old one.
    show([...words.filter(it => it.sign || added.every(word => word.sign)), ...added]);
    setTyped((field.current!.value = ''));
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.isComposing) return;
    // In a field, this key selects the text and not the rows.
    if (event.key === 'a') event.stopPropagation();
    if (event.key === 'Enter' && typed.trim()) add(typed);
    if (event.key !== 'Backspace' || typed || !words.length || event.repeat) return;
    event.preventDefault();
    show(words.slice(0, -1));
    setTyped(lineOf(words.slice(-1)));
  };
  const onInput = (event: InputEvent) => {
    const { value } = field.current!;
    const isHint = (event.inputType ?? 'insertReplacementText') === 'insertReplacementText' && /:\S+$/.test(value);
    isHint ? add(value) : setTyped(value);
  };
  const save = () => openDialog(<SaveView kind={kind} line={line} />);
  useKeys([
    ['/', t('search', '查找'), () => field.current?.focus()],
    ['s', t('save the view', '保存视图'), () => line && save()],
  ]);
  // A name that is being typed, or one in the line that does not say who is meant.
  const typing = wordsOf(typed).findLast(isPerson);
  const unclear = typing ?? words.find(it => isPerson(it) && !isClear(it.value));
  const choose = (value: string) => add(`${typed} ${lineOf([{ ...unclear!, value }])}`);
  return (
    <>
      <div class="ask" role="search">
        <Icon name="search" />
        {words.map(it => (
          <span class="tag">
            {it.sign === ':' ? shownName(it.name) : it.sign && `${it.name} ${it.sign}`}{' '}
            <b class="cut">{isPerson(it) ? nameOf(it.value) : it.value}</b>
            <button
              aria-label={t(`Remove ${lineOf([it])}`, `移除${lineOf([it])}`)}
              onClick={() => show(words.filter(other => other !== it))}
            >
              <Icon name="x" />
            </button>
          </span>
        ))}
        <input
          ref={field}
          list={hints}
          autocomplete="off"
          aria-label={t('Search', '查找')}
          value={typed}
          onInput={onInput}
          onKeyDown={onKeyDown}
          placeholder={
            line
              ? t('Another word …', '添加条件…')
              : t(
                  'Title, key, or words such as process:travel since:today amount>1000',
                  '标题、单号，或条件，如：流程:travel 自:今天 amount>1000',
                )
          }
        />
        <Hints id={hints} kind={kind} />
        <kbd class="wide">{typed ? '↵' : '/'}</kbd>
        {line && (
          <button class="pill" onClick={save}>
            <Icon name="star" />
            {t('Save view', '保存视图')}
          </button>
        )}
        <button class="pill" title={t('Save the rows that are loaded', '保存已加载的行')} onClick={onSave}>
          CSV
        </button>
        {kind === 'instances' && (
          <button class="pill" onClick={() => openExport(words.find(it => it.name === 'process')?.value)}>
            {t('Export …', '导出数据…')}
          </button>
        )}
      </div>
      {unclear && <People text={unclear.value} onChoose={choose} />}
    </>
  );
}

function Hints({ id, kind }: { id: string; kind: Kind }) {
  const definitions = useLoad(allDefinitions, []).data ?? [];
  const values: Record<string, [string, string?][]> = {
    process: definitions.map(it => [it.key, it.name ?? undefined]),
    state: Object.entries(LISTS[kind].states).map(([state, [words]]) => [state, words]),
    since: [[t('today', '今天')], ['7d', t('the last seven days', '最近7天')]],
  };
  const options = (name: string) =>
    (values[name] ?? [['']]).map(([value, label]) => <option value={`${shownName(name)}:${value}`} label={label} />);
  return <datalist id={id}>{namesOf(kind).map(options)}</datalist>;
}

const PREFIX = 'view:';

function SaveView({ kind, line }: Props) {
  const act = async (fields: FormData) => {
    await setPreference(PREFIX + textIn(fields, 'name'), { list: kind, q: line });
    return t('The view is saved.', '视图已保存。');
  };
  return (
    <Asking title={t('Save this view', '保存视图')} confirm={t('Save', '保存')} act={act}>
      <p class="verbatim">{line}</p>
      <Entry label={t('Name', '名称')} name="name" required />
    </Asking>
  );
}

export function Views({ kind, line }: Props) {
  const views = Object.entries(preferences() ?? {})
    .filter(([name]) => name.startsWith(PREFIX))
    .map(([name, value]) => ({ ...(value as { list: Kind; q: string }), name: name.slice(PREFIX.length) }))
    .filter(it => it.list === kind);
  useKeys(views.slice(0, 9).map((it, at): Key => [`${at + 1}`, it.name, () => go(addressOf(kind, it.q))]));
  const shown = views.find(it => it.q === line);
  if (!views.length) return null;
  return (
    <div class="bar">
      {views.map(it => (
        <button class="pill" aria-pressed={it === shown} onClick={() => go(addressOf(kind, it === shown ? '' : it.q))}>
          <Icon name="star" />
          {it.name}
        </button>
      ))}
      <span class="grow" />
      {shown && (
        <button class="pill" onClick={() => setPreference(PREFIX + shown.name, null).catch(toastProblem)}>
          {t('Remove this view', '删除此视图')}
        </button>
      )}
    </div>
  );
}
