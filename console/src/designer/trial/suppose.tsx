// What a trial supposes: who starts it, and the fields that decide its way.

import { useState } from 'preact/hooks';
import { get, type Schema } from '../../api/client';
import { nameOf } from '../../api/known';
import { useLoad } from '../../api/live';
import { may } from '../../api/session';
import { guessed, problemsOf, type Field } from '../../form/fields';
import { Form } from '../../form/form';
import { toastProblem } from '../../kit/dialog';
import { Icon } from '../../kit/icons';
import { Menu, type Choice } from '../../kit/parts';
import { Picker } from '../../kit/picker';
import { briefly, count, t } from '../../words';
import { checked, draft, key, process } from '../draft';
import { setByTheFile } from '../findings/advice';
import { comparedBy } from '../findings/compared';
import { askedFields, initiator, setTrial, trial, values, type Reply } from './trial';

const REAL_ONES_MAX = 8;
/** So many more fields are drawn with each click. */
const UNFOLDED_FIELDS_MAX = 40;

/** The variables that conditions compare, and that neither the start form nor the file sets. */
export function openVariables(): Field[] {
  const conditions = [...process.value.cards.values()].flatMap(it => it.branches.map(branch => branch.when));
  const known = [...askedFields.value.map(it => it.name), ...setByTheFile(process.value)];
  return [...new Map(conditions.flatMap(it => [...comparedBy(it)]))]
    .filter(([name]) => !known.includes(name) && !name.includes('.'))
    .map(([name, constant]) => checked.value?.form.find(it => it.name === name) ?? guessed(name, constant))
    .filter(it => !it.calculate);
}

/** A button that shows more of some folded fields, and in the end folds them again. */
export function useFolded<T>(all: T[]) {
  const [shown, setShown] = useState(0);
  const rest = all.length - shown;
  const button = (words: string) =>
    all.length > 0 && (
      <button
        type="button"
        class="link f"
        aria-expanded={shown > 0}
        onClick={() => setShown(rest > 0 ? shown + UNFOLDED_FIELDS_MAX : 0)}
      >
        {!shown ? words : rest > 0 ? t(`${rest} more`, `还有${rest}个`) : t('Show less', '收起')}
        <Icon name={rest > 0 ? 'down' : 'up'} />
      </button>
    );
  return [all.slice(0, shown), button] as const;
}

export function Suppose({ reply }: { reply?: Reply }) {
  const [isChoosing, setChoosing] = useState(false);
  // A field that is wrong stays in view while it is put right.
  const [wrong] = useState(new Set<string>());
  reply?.problems.forEach(it => wrong.add(it.field.split('.')[0]));
  const decides = (it: Field) => checked.value!.deciding_fields.includes(it.name);
  const others = askedFields.value.filter(it => !decides(it) && !it.calculate);
  const [unfolded, unfold] = useFolded(others);
  const hasForm = Boolean(checked.value?.form.length);
  const isShown = (it: Field) =>
    (wrong.has(it.name) && !unfolded.includes(it)) ||
    (it.calculate && askedFields.value.some(one => one.type === 'table' && decides(one)));
  const form = (fields: Field[]) =>
    fields.length > 0 && (
      <Form
        fields={fields.map(it => ({ ...it, section: null }))}
        values={values.value}
        calculated={reply?.variables}
        absent={reply?.absent}
        problems={problemsOf(reply)}
        onChange={(name, value) => setTrial({ given: { ...trial.value.given, [name]: value } })}
      />
    );
  const label = t('Started by', '发起人');
  return (
    <section class="suppose">
      <h3>{t('Scenario', '模拟申请')}</h3>
      <div
        class="form edits"
        onFocusOut={it => it.currentTarget.contains(it.relatedTarget as Node) || setChoosing(false)}
      >
        <div>
          <span class="l">{label}</span>
          <Picker
            label={label}
            value={isChoosing || !initiator.value ? [] : [initiator.value]}
            onChange={([id]) => (setChoosing(!id), id && setTrial({ initiator: id }))}
          />
        </div>
      </div>
      {form(hasForm ? askedFields.value.filter(it => decides(it) || isShown(it)) : openVariables())}
      {form(unfolded)}
      <div>
        {unfold(
          t(
            `${count(others.length, 'other field does', 'other fields do')} not affect the route`,
            `其余${others.length}个字段不影响走向`,
          ),
        )}
        {hasForm && <RealOnes />}
      </div>
    </section>
  );
}

function RealOnes() {
  const definition_key = key.value;
  const isThere = Boolean(draft.value.deployed_version) && may('see', definition_key);
  const found = useLoad(
    () => (isThere ? get('/v1/instances', { definition_key, descending: true, page_size: REAL_ONES_MAX }) : null),
    [isThere, definition_key],
  );
  const take = async (it: Schema['InstanceSummary']) => {
    const { variables } = await get('/v1/instances/{instance_key}', { instance_key: it.key });
    const given = askedFields.value
      .filter(field => field.name in variables || (!field.required && field.default == null))
      .map(field => [field.name, variables[field.name] ?? null]);
    setTrial({ initiator: it.initiator ?? undefined, given: Object.fromEntries(given), moves: [], from: undefined });
  };
  const choiceOf = (it: Schema['InstanceSummary']): Choice => [
    [it.title ?? it.business_key, it.initiator && nameOf(it.initiator), briefly(it.started_at)]
      .filter(Boolean)
      .join(' · '),
    () => take(it).catch(toastProblem),
  ];
  return (
    <Menu class="link az" choices={found.data?.instances.map(choiceOf) ?? []}>
      {t('Use the values of a real request', '用一份真实申请的内容')}
    </Menu>
  );
}
