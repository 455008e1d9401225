// The line in which somebody types a new field or column, or pastes several.

import { useState } from 'preact/hooks';
import { Icon } from '../../kit/icons';
import { setParameters } from '../../route';
import { joined, t } from '../../words';
import { edit, process } from '../draft';
import { addFields, asColumn } from './changes';
import { fieldsOf, type Field } from './fields';
import { guess, headsIn, KINDS, type Guess } from './guess';

/** The kinds that a field or a column can have. */
export const kindsFor = (isColumn: boolean) =>
  Object.entries(KINDS).filter(([type]) => !isColumn || !['table', 'note'].includes(type));

export function Add({ table, onAdded }: { table?: Field; onAdded?(): void }) {
  const [text, setText] = useState('');
  const [corrected, setCorrected] = useState<Partial<Guess>>({});
  const guessed = { ...(table ? asColumn(guess(text)) : guess(text)), ...corrected };
  const add = (guesses: Guess[]) => {
    if (!edit(it => addFields(it, guesses, table))) return;
    (setText(''), setCorrected({}), onAdded?.());
    // A choice and a table begin with examples, which the person wants to replace. Some others need settings.
    const [{ type, listed }] = guesses;
    if (
      guesses.length === 1 &&
      !table &&
      !listed.length &&
      ['choice', 'table', 'range', 'request', 'lookup'].includes(type)
    )
      setParameters({ field: fieldsOf(process.value).findLast(it => !it.isForeign)!.path });
  };
  const paste = (event: ClipboardEvent) => {
    const guesses = headsIn(event.clipboardData!.getData('text/plain')).map(guess);
    if (guesses.length > 1) (event.preventDefault(), add(guesses.filter(it => it.label)));
  };
  const name = table ? t(`New column of ${table.label}`, `${table.label}的新列`) : t('New field', '新字段');
  return (
    <form class="add" onSubmit={it => (it.preventDefault(), guessed.label && add([guessed]))}>
      <Icon name="plus" />
      <input
        class="in"
        aria-label={name}
        placeholder={table ? name : t('New field, such as “Delivery date required”', '新字段，例如“交货日期 必填”')}
        value={text}
        onInput={it => setText(it.currentTarget.value)}
        onPaste={paste}
      />
      {guessed.label && (
        <>
          <select
            class="tag az"
            aria-label={t('Type of the new field', '新字段的类型')}
            value={guessed.type}
            onInput={it => setCorrected({ ...corrected, type: it.currentTarget.value })}
          >
            {kindsFor(Boolean(table)).map(([type, words]) => (
              <option value={type}>{words}</option>
            ))}
          </select>
          <button
            type="button"
            class={`tag ${guessed.isRequired ? 'az' : ''}`}
            onClick={() => setCorrected({ ...corrected, isRequired: !guessed.isRequired })}
          >
            {guessed.isRequired ? t('Required at the start', '发起人必填') : t('Optional', '选填')}
          </button>
          {['choice', 'table'].includes(guessed.type) && <span class="f cut">{joined(guessed.listed)}</span>}
          <button aria-label={t('Add', '添加')}>
            <kbd>↵</kbd>
          </button>
        </>
      )}
      <span class="f cut wide tip">{t('Or paste the header row of a spreadsheet', '也可以粘贴Excel表头')}</span>
    </form>
  );
}
