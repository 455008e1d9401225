// The form tab: the fields with everybody's right to them, and the form as one step has it.

import { useMemo } from 'preact/hooks';
import { t } from '../../words';
import { checked, chosen, mayEdit, openTab, process } from '../draft';
import { FindingBar } from '../findings';
import { Frame } from '../frame';
import { stepsOf } from './changes';
import { fieldsOf, type Field } from './fields';
import { Grid } from './grid';
import { Pane } from './pane';

/** The fields of the forms that Camunda keeps as JSON. Only the engine reads these. */
function embeddedFields(): Field[] {
  const known = new Set(fieldsOf(process.value).map(it => it.name));
  return (checked.value?.form ?? [])
    .filter(it => it.of_node && !known.has(it.name))
    .map(({ name, label, type, options, multiple, required, later }) => ({
      name,
      path: name,
      label,
      type: (type ?? 'text').replace('_', '').replace(/^(date)?time$/, 'text'),
      attributes: { multiple: `${multiple}`, required: `${required}`, later: `${later}` },
      options,
      columns: [],
      isForeign: true,
      isEmbedded: true,
    }));
}

export function FormTab() {
  const steps = useMemo(() => stepsOf(process.value), [process.value]);
  const others = JSON.stringify(embeddedFields());
  const fields = useMemo((): Field[] => [...fieldsOf(process.value), ...JSON.parse(others)], [process.value, others]);
  const step = steps.find(it => it.id === chosen.value) ?? steps[0];
  return (
    <Frame
      actions={
        <button class="btn go" onClick={() => openTab('try')}>
          {t('Try it', '试运行')}
        </button>
      }
    >
      <div class="hold">
        <Grid fields={fields} steps={steps} step={step} />
        <FindingBar>
          {mayEdit.value && (
            <span class="f nw wide">
              <kbd>R</kbd> <kbd>W</kbd> <kbd>M</kbd> <kbd>H</kbd> {t('set a right', '设权限')} · <kbd>⌥↑</kbd>{' '}
              <kbd>⌥↓</kbd> {t('move', '移动')}
            </span>
          )}
        </FindingBar>
      </div>
      <Pane fields={fields} step={step} isFirst={step === steps[0]} />
    </Frame>
  );
}
