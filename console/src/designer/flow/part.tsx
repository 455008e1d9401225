// The pane of a part that has no card.

import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { Asking } from '../../kit/asking';
import { closeDialog, openDialog } from '../../kit/dialog';
import { Icon } from '../../kit/icons';
import { IconButton } from '../../kit/parts';
import { joined, t } from '../../words';
import { titleOf } from '../board';
import { chosen, edit, mayEdit, process } from '../draft';
import type { Card } from '../file/cards';
import { FindingLine, findingsAt } from '../findings';
import { Pane } from '../settings/pane';
import { clicked, showsDiagram } from './acts';
import { insideOf, replaced, type Replacement } from './inside';

export function PartPane({ part, actions }: { part: Card; actions: ComponentChildren }) {
  const { shapes, replacement } = useMemo(() => insideOf(process.value, part), [part]);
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
    <aside class="pane flow-part" aria-label={titleOf(part)}>
      <header>
        <h2 class="grow cut">{titleOf(part)}</h2>
        {actions}
      </header>
      <div class="scroll" tabIndex={0}>
        <p class="q">
          {t(
            'This part has no card. It runs, and the file keeps it as it is.',
            '这一部分没有对应的卡片。它照常运行，也会原样保留在文件里。',
          )}
        </p>
        {findingsAt(part.id).map(it => (
          <FindingLine finding={it} isInPlace />
        ))}
        <div class="set">
          <h3>{t('In it', '里面有')}</h3>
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
