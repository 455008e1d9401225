// Keeps a field as it is while something reads it, and leads to that reader.

import { Telling } from '../../kit/asking';
import { closeDialog, openDialog } from '../../kit/dialog';
import { Icon } from '../../kit/icons';
import { setParameters } from '../../route';
import { t } from '../../words';
import { branchTitle, titleOf } from '../board';
import { checked, openTab, others, process } from '../draft';
import { filesReading, readersOf, type Field, type Reader } from './fields';

function wordsOf({ id, kind, name }: Reader) {
  if (kind === 'process') return t('The settings of the process', '流程设置');
  if (kind === 'field') return t(`A rule of the field “${name}”`, `字段“${name}”的规则`);
  const cards = process.value.cards;
  const branch = [...cards.values()].flatMap(it => it.branches).find(it => it.id === id);
  const title = branch ? branchTitle(branch, process.value) : titleOf(cards.get(id)!);
  return branch ? t(`The condition “${title}”`, `条件“${title}”`) : t(`The step “${title}”`, `环节“${title}”`);
}

/** True if nothing reads the field, or this option of it. Otherwise it tells the person what does. */
export function isFree(field: Field, option?: Field['options'][0]) {
  const all = [
    ...readersOf(process.value, field),
    ...filesReading(process.value, field, others.value, checked.value?.deciding_fields),
  ];
  const names = (it: string) => it.includes(JSON.stringify(option!.value)) || it.includes(`'${option!.value}'`);
  const readers = all.filter(it => !option || it.expressions.some(names));
  if (!readers.length) return true;
  const { label } = option ?? field;
  const title = t(`“${label}” is still needed`, `“${label}”仍在使用中`);
  const lead = (to: Reader) => (closeDialog(), to.field ? setParameters({ field: to.field }) : openTab('flow', to.id));
  openDialog(
    <Telling title={title}>
      <p class="q">{t('These settings use it. Change them first.', '以下设置用到了它，请先修改这些设置。')}</p>
      {readers.map(it => (
        <button class="btn" onClick={() => lead(it)}>
          <span class="cut">{wordsOf(it)}</span>
          <Icon name="right" />
        </button>
      ))}
    </Telling>,
  );
  return false;
}
