// What is wrong with the draft, or worth a look: the findings of the engine and the advice of the designer.

import { computed } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Icon } from '../kit/icons';
import { Original } from '../kit/parts';
import { setParameters } from '../route';
import { count, t } from '../words';
import { branchTitle } from './board';
import { checked, edit, main, mayEdit, openTab, others, process, setOther } from './draft';
import { adviceFor } from './findings/advice';
import { adviceInWords } from './findings/engine-advice';
import { branchOf, stepName, type Finding } from './findings/finding';
import { inWords } from './findings/rules';
import { unusedFiles } from './findings/unused';
import { fieldsOf, withColumns } from './form/fields';

export type { Finding };

const fileName = computed(() => main.value.name);
const labels = computed(() => {
  const all = withColumns(fieldsOf(process.value));
  return new Map([...all.map(it => [it.name, it.label] as const), ...all.map(it => [it.path, it.label] as const)]);
});

/** Errors come first, then the steps that find nobody. */
export const findingsAndRemarks = computed(() => {
  const [now, found] = [process.value, checked.value];
  const all = [
    ...inWords(now, fileName.value, labels.value, found?.findings ?? []),
    ...adviceInWords(now, found?.advice ?? []),
    ...unusedFiles(now.xml, others.value),
    ...adviceFor(now),
  ];
  const rank = (it: Finding) => (it.isError ? 0 : it.isNobody ? 1 : it.isRemark ? 3 : 2);
  const said = all.map(it => `${it.card} ${it.field} ${it.words}`);
  return all.filter((_, at) => said.indexOf(said[at]) === at).sort((a, b) => rank(a) - rank(b));
});

export const findings = computed(() => findingsAndRemarks.value.filter(it => !it.isRemark));

/** The findings of a card or a branch. */
export const findingsAt = (id: string) => findings.value.filter(it => it.card === id);

function placeOf({ card, field }: Finding) {
  if (!card) return field && (labels.value.get(field) ?? field);
  const branch = branchOf(process.value, card);
  return branch ? branchTitle(branch[1], process.value) : stepName(process.value, card);
}

function leadTo({ card, field }: Finding) {
  if (card) return openTab('flow', card);
  openTab('form');
  setParameters({ field: withColumns(fieldsOf(process.value)).find(it => it.name === field)?.path ?? '' });
}

/** One finding with its repair. Its place leads to the card or field, unless the line stands there already. */
export function FindingLine({ finding, isInPlace }: { finding: Finding; isInPlace?: boolean }) {
  const { isError, words, original, repair } = finding;
  const place = !isInPlace && placeOf(finding);
  return (
    <div class="finding">
      <span class={isError ? 'ci' : 'ga'} role="img" aria-label={isError ? t('Error', '错误') : t('Notice', '提醒')}>
        <Icon name="alert" />
      </span>
      <p>
        {place && (
          <button class="place" onClick={() => leadTo(finding)}>
            {place}
          </button>
        )}
        {words}
      </p>
      <Original text={original} />
      {repair && mayEdit.value && (
        <button class="btn sm" onClick={() => ('make' in repair ? edit(repair.make) : setOther(repair.removes, null))}>
          {repair.words}
        </button>
      )}
    </div>
  );
}

/** The most important finding, and a button for the others. Those in `first` replace what the draft has at their cards. */
export function FindingBar({ first = [], children }: { first?: Finding[]; children?: ComponentChildren }) {
  const [isOpen, setOpen] = useState(false);
  const [head, ...rest] = [...first, ...findings.value.filter(it => !first.some(own => own.card === it.card))];
  const hasErrors = rest.some(it => it.isError);
  return (
    <section class="findings" aria-label={t('Findings', '检查结果')}>
      {isOpen && rest.length > 0 && (
        <div class="others scroll">
          {rest.map(it => (
            <FindingLine finding={it} />
          ))}
        </div>
      )}
      <div class="foot">
        <div class="grow" role="status">
          {head ? (
            <FindingLine finding={head} isInPlace={first.includes(head)} />
          ) : (
            checked.value && (
              <div class="finding f">
                <Icon name="check" />
                <p>{t('No problems found.', '检查没有发现问题。')}</p>
              </div>
            )
          )}
        </div>
        {rest.length > 0 && (
          <button
            class={`btn bare sm ${hasErrors ? 'no' : ''}`}
            aria-expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          >
            {t(count(rest.length, 'more', 'more'), `还有${rest.length}处`)}
            <Icon name={isOpen ? 'down' : 'up'} />
          </button>
        )}
        {children}
      </div>
    </section>
  );
}
