// The Flow tab: the process as cards or as a diagram, and the settings of what is chosen.

import { useEffect } from 'preact/hooks';
import { Icon } from '../../kit/icons';
import { IconButton, Menu } from '../../kit/parts';
import { useBeforeFrame, usePieces } from '../../kit/pieces';
import { t } from '../../words';
import { Board, branchTitle, iconOf, titleOf, type Look } from '../board';
import { describe } from '../describe';
import { chosen, edit, mayEdit, openTab, pace, process, takenBy } from '../draft';
import { ungroup } from '../file/edit';
import { FindingBar, findingsAt } from '../findings';
import { Frame } from '../frame';
import { spoken } from '../sentence';
import { Pane } from '../settings/pane';
import * as acts from './acts';
import { AddList, Plus } from './add';
import { Drawing, Source } from './bpmn';
import { Dragged, startDrag } from './drag';
import { focusChosen, Keys } from './keys';
import { List, type Entry } from './list';
import { PartPane } from './part';
import { branchAt, placeAt, placeBeside } from './walk';

export function FlowTab() {
  const showsDiagram = acts.showsDiagram.value;
  useEffect(() => acts.endAll, []);
  // The frame, the cards and the pane of a large process would be too much for one task.
  const piece = usePieces(2);
  const actions = (
    <>
      <IconButton icon="search" label={t('Find a step', '查找环节')} onClick={() => (acts.isFinding.value = true)} />
      <div class="seg">
        <button aria-pressed={!showsDiagram} onClick={() => (acts.showsDiagram.value = false)}>
          {t('Cards', '卡片')}
        </button>
        <button aria-pressed={showsDiagram} onClick={() => (acts.showsDiagram.value = true)}>
          BPMN
        </button>
      </div>
      <button class="btn go wide" onClick={() => openTab('try')}>
        {t('Try it', '试运行')}
      </button>
    </>
  );
  return (
    <Frame actions={actions}>
      <div class={`flow ${showsDiagram ? 'has-diagram' : ''}`}>
        <div class="hold" onPointerDown={startDrag}>
          {!piece ? <div class="grow" /> : showsDiagram ? <Drawing /> : <Cards />}
          <Moving />
          <FindingBar>
            <Hints />
          </FindingBar>
        </div>
        {piece > 1 ? <Settings /> : <div class="pane" />}
        {showsDiagram && <Source />}
      </div>
      <AddList />
      <Finder />
      <Dragged />
      <Keys />
    </Frame>
  );
}

function lookOf({ id }: { id: string }): Look {
  const found = findingsAt(id);
  return { finding: found.find(it => it.isError) ?? found[0], takenBy: takenBy(id) };
}

function Cards() {
  const isAdding = Boolean(acts.adding.value) || acts.isFinding.value;
  // The focus follows the choice, unless the person works somewhere else.
  useBeforeFrame(() => {
    const { activeElement, body } = document;
    if (!isAdding && (activeElement === body || activeElement?.closest('.board'))) focusChosen();
  }, [chosen.value, process.value, isAdding]);
  return (
    <Board
      process={process.value}
      look={lookOf}
      branchLook={lookOf}
      chosen={chosen.value}
      onChoose={id => ((acts.clicked.value = ''), (chosen.value = id), pace())}
      plus={mayEdit.value ? place => <Plus place={place} /> : undefined}
      onAddBranch={mayEdit.value ? acts.addBranch : undefined}
    />
  );
}

function Hints() {
  const hints = [
    ['↑ ↓', t('Choose', '选择')],
    ...(mayEdit.value ? [['+', t('Add', '添加')]] : []),
    ['↵', t('Settings', '设置')],
  ];
  return (
    <span class="flow-hints">
      {hints.map(([key, words]) => (
        <>
          <kbd>{key}</kbd>
          <span class="f">{words}</span>
        </>
      ))}
    </span>
  );
}

function Moving() {
  const card = process.value.cards.get(acts.moving.value ?? '');
  if (!card) return null;
  return (
    <div class="flow-moving" role="status">
      <span class="cut">{t(`Choose where to put “${titleOf(card)}”`, `把“${titleOf(card)}”放到哪条线上？`)}</span>
      <button class="btn sm" onClick={() => (acts.moving.value = undefined)}>
        {t('Cancel', '取消')}
      </button>
    </div>
  );
}

function Settings() {
  const card = process.value.cards.get(chosen.value);
  return card?.kind === 'part' ? <PartPane part={card} actions={<Actions />} /> : <Pane actions={<Actions />} />;
}

/** What can be done with the chosen card or branch as a whole. */
function Actions() {
  const [of, id] = [process.value, chosen.value];
  const [card, around, isMovable] = [of.cards.get(id), branchAt(of, id), acts.isMovable(id)];
  if (!card && !around) return null;
  const beside = (by: number) => !card && around!.fork.branches[around!.fork.branches.indexOf(around!.branch) + by];
  const copy = () => acts.copyAndTell(id);
  return (
    <>
      {isMovable && <IconButton icon="copy" class="sm" label={t('Copy the step', '复制环节')} onClick={copy} />}
      {mayEdit.value && (
        <Menu
          class="btn bare ic sm"
          label={card ? t('More for this step', '这一步的更多操作') : t('More for this branch', '这个分支的更多操作')}
          choices={[
            isMovable && [t('Duplicate', '创建副本'), () => acts.copyTo(id, placeAt(of, id)!)],
            isMovable && placeBeside(of, id, -1) && [t('Move up', '上移'), () => acts.moveBy(id, -1)],
            isMovable && placeBeside(of, id, 1) && [t('Move down', '下移'), () => acts.moveBy(id, 1)],
            isMovable && [t('Move to…', '移动到…'), () => (acts.moving.value = id)],
            beside(-1) && [t('Move left', '左移'), () => acts.moveBranchBy(id, -1)],
            beside(1) && [t('Move right', '右移'), () => acts.moveBranchBy(id, 1)],
            card?.kind === 'group' && [t('Ungroup', '取消阶段，保留环节'), () => edit(it => ungroup(it, id))],
            card?.kind !== 'start' &&
              card?.kind !== 'back' && [t('Delete', '删除'), () => ((acts.clicked.value = ''), acts.remove(id))],
          ]}
        >
          <Icon name="more" />
        </Menu>
      )}
      <IconButton icon="x" class="sm narrow" label={t('Close', '关闭')} onClick={() => (chosen.value = '')} />
    </>
  );
}

const FOUND_MAX = 12;

/** Finds a step by its name, or by its second line, which names its people. */
function stepsFor(text: string): Entry[] {
  const of = process.value;
  const fits = (words: string) => words.toLowerCase().includes(text.toLowerCase());
  const [named, others]: Entry[][] = [[], []];
  for (const card of of.cards.values()) {
    const more = spoken(describe(card, of));
    const entry = { icon: iconOf(card), title: titleOf(card), more, act: () => (chosen.value = card.id) };
    if (fits(entry.title)) named.push(entry);
    else if (fits(more)) others.push(entry);
    for (const branch of text && card.kind !== 'both' && card.kind !== 'group' ? card.branches : []) {
      const title = branchTitle(branch, of);
      if (fits(title)) named.push({ icon: 'fork', title, more: entry.title, act: () => (chosen.value = branch.id) });
    }
  }
  return [...named, ...others].slice(0, FOUND_MAX);
}

function Finder() {
  if (!acts.isFinding.value) return null;
  return (
    <List label={t('Find a step', '查找环节')} entriesFor={stepsFor} onClose={() => (acts.isFinding.value = false)} />
  );
}
