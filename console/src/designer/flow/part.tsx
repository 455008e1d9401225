// The pane of a part that has no card.

import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { Asking } from '../../kit/asking';
import { closeDialog, openDialog } from '../../kit/dialog';
import { Icon } from '../../kit/icons';
import { IconButton } from '../../kit/parts';
import { joined, t } from '../../words';
import { titleOf } from '../board';
import { Condition } from '../condition';
import { chosen, edit, mayEdit, process } from '../draft';
import type { Card } from '../file/cards';
import { changeCondition } from '../file/edit';
import { FindingLine, findingsAt } from '../findings';
import { subjectsOf } from '../settings/names';
import { Pane } from '../settings/pane';
import { clicked, showsDiagram } from './acts';
import { insideOf, replaced, type Replacement, type Way } from './inside';

export function PartPane({ part, actions }: { part: Card; actions: ComponentChildren }) {
  const { shapes, ways, replacement } = useMemo(() => insideOf(process.value, part), [part]);
  const inner = shapes.find(it => it.id === clicked.value)?.card;
  const back = (
    <IconButton
      icon="left"
      class="sm"
      label={t('Back to the whole part', '回到整个部分')}
      onClick={() => (clicked.value = '')}
    />
  );
  if (inner) return <Pane inner={inner} actions={back} />;
  return (
    <aside class="pane settings flow-part" aria-label={titleOf(part)}>
      <header>
        <h2 class="grow cut">{titleOf(part)}</h2>
        {actions}
      </header>
      <div class="scroll" tabIndex={0}>
        <p class="q">
          {t(
            'Cards can’t show this part. It runs as drawn, and you can change its steps and conditions.',
            '这一部分无法用卡片表示。它按图运行，其中的环节和条件可以修改。',
          )}
        </p>
        {findingsAt(part.id).map(it => (
          <FindingLine finding={it} isInPlace />
        ))}
        <div class="set">
          <h3>{t('Contents', '包含')}</h3>
          <ul>
            {shapes.map(it => (
              <li class="voice">
                <Icon name={it.icon} />
                {it.card ? (
                  <button class="cut az" onClick={() => (clicked.value = it.id)}>
                    {it.name || it.does}
                  </button>
                ) : (
                  <span class="cut">{it.name || it.does}</span>
                )}
                <span class="f nw">{it.name && it.does}</span>
              </li>
            ))}
          </ul>
        </div>
        {ways.map(it => (
          <WaySettings key={it.id} way={it} />
        ))}
        {!showsDiagram.value && (
          <div class="set">
            <button class="btn" onClick={() => (showsDiagram.value = true)}>
              {t('Open it in the diagram', '在 BPMN 图中打开')}
            </button>
          </div>
        )}
        {mayEdit.value && replacement && <Offer part={part} replacement={replacement} />}
      </div>
    </aside>
  );
}

function WaySettings({ way: { id, title, when, isOtherwise } }: { way: Way }) {
  const set = (next: string) => edit(it => changeCondition(it, id, next));
  return (
    <section class="set" aria-label={title}>
      <h3>{title}</h3>
      <fieldset disabled={!mayEdit.value}>
        {isOtherwise ? (
          t('If no other branch applies.', '其他分支都不成立时。')
        ) : (
          <Condition value={when} onChange={set} fields={subjectsOf(process.value)} />
        )}
      </fieldset>
    </section>
  );
}

function Offer({ part, replacement: { cards, differences } }: { part: Card; replacement: Replacement }) {
  const [isOne, names] = [cards.length === 1, joined(cards.map(it => `“${titleOf(it)}”`))];
  const said = (
    <div class="flow-difference">
      <p>
        {isOne
          ? t(`It becomes the card ${names}.`, `换成卡片${names}。`)
          : t(`It becomes the cards ${names}, one after the other.`, `换成依次进行的卡片${names}。`)}{' '}
        {differences.length > 0 && t('The difference:', '区别：')}
      </p>
      <ul>
        {differences.map(it => (
          <li>{it}</li>
        ))}
      </ul>
    </div>
  );
  const words = isOne ? t('Make it a card', '换成卡片') : t('Make it cards', '换成卡片');
  const act = async () => {
    closeDialog();
    if (edit(it => replaced(it, part, cards))) chosen.value = cards[0].id;
  };
  const ask = () =>
    openDialog(
      <Asking title={t(`Replace “${titleOf(part)}”?`, `替换“${titleOf(part)}”？`)} confirm={words} act={act}>
        {said}
      </Asking>,
    );
  return (
    <div class="set">
      <h3>{t('Or replace it', '也可以换成卡片')}</h3>
      {said}
      <button class="btn sm" onClick={ask}>
        {words}…
      </button>
    </div>
  );
}
