// What a person does with cards. The cards, the diagram and the keys all call these functions.

import { batch, computed, signal } from '@preact/signals';
import { Asking } from '../../kit/asking';
import { closeDialog, openDialog, toast } from '../../kit/dialog';
import { beforeDrawing } from '../../kit/pieces';
import { isSame } from '../../kit/same';
import { count, joined, t } from '../../words';
import { branchTitle, titleOf } from '../board';
import { chosen, edit, main, process, undo } from '../draft';
import { cardOf, leadsOutOfItself, within, type Card, type Process } from '../file/cards';
import * as file from '../file/edit';
import { branchAt, placeAt, placeBeside } from './walk';

/** The place at which the list of `+` is open. */
export const adding = signal<file.Place>();
/** The card that looks for a new place. While it does, a `+` takes it. */
export const moving = signal<string>();
/** What was last copied here. The list of `+` offers it, because a page may read the clipboard only when one pastes. */
export const copied = signal<{ title: string; text: string }>();
export const isFinding = signal(false);
export const showsDiagram = signal(false);
/** True while the name of `shape` is typed in the diagram. */
export const renaming = signal(false);
/** The shape that was last clicked, in the diagram or in the pane of a part. */
export const clicked = signal('');
/** The chosen shape of the diagram. A card can stand for several, and then it is the one that was clicked. */
export const shape = computed(() =>
  cardOf(process.value, clicked.value)?.id === chosen.value ? clicked.value : chosen.value,
);

/** Ends whatever was begun and is not done. */
export function endAll() {
  adding.value = moving.value = undefined;
  isFinding.value = renaming.value = false;
}

/** The first line of a branch stands for the branch, any other line for the step that it leaves. */
export function chooseShape(id: string) {
  const card = cardOf(process.value, id);
  const isBranch = branchAt(process.value, id)?.branch.id === id && card?.kind !== 'group';
  batch(() => {
    clicked.value = isBranch || (card?.kind !== 'part' && !card?.nodes.includes(id)) ? '' : id;
    chosen.value = isBranch ? id : (card?.id ?? '');
  });
}

/** One edit, after which another card is chosen. */
function editAndChoose(make: (process: Process) => { xml: string; id: string }) {
  batch(() => {
    let made: ReturnType<typeof make>;
    if (!edit(it => (made = make(it)).xml)) return;
    beforeDrawing(() => {
      // A step that is put into a part has no card of its own.
      chooseShape(made.id);
      if (chosen.value === made.id) clicked.value = '';
    });
  });
}

export function add(place: file.Place, make: (process: Process) => file.NewCard) {
  editAndChoose(it => {
    const card = make(it);
    return { xml: file.insert(it, place, card), id: card.id };
  });
}

export function addBranch(fork: Card) {
  batch(() => {
    if (!edit(it => file.addBranch(it, fork.id))) return;
    const isNew = (id: string) => !fork.branches.some(it => it.id === id);
    const added = () => process.value.cards.get(fork.id)?.branches.find(it => isNew(it.id));
    beforeDrawing(() => (chosen.value = added()?.id ?? fork.id));
  });
}

export const paste = (place: file.Place, text: string) => editAndChoose(it => file.paste(it, place, text));

export const copyTo = (id: string, place: file.Place) =>
  editAndChoose(it => file.paste(it, place, file.copyOf(it, id)));

export function moveTo(id: string, place: file.Place) {
  moving.value = undefined;
  if (isSame(place, { after: id }) || isSame(place, file.placeOf(process.value, id))) return;
  editAndChoose(it => ({ xml: file.move(it, id, place), id }));
}

export function moveBy(id: string, by: -1 | 1) {
  const place = placeBeside(process.value, id, by);
  if (place) moveTo(id, place);
}

/** Moves the branch that is chosen, or the one in which the chosen card stands. */
export function moveBranchBy(id: string, by: -1 | 1) {
  const { fork, branch } = branchAt(process.value, id) ?? {};
  if (fork?.branches[fork.branches.indexOf(branch!) + by]) edit(it => file.moveBranch(it, branch!.id, by));
}

/** A process has one start, a part beside the flow has no place in it, and a loop stays together. */
export function isMovable(id: string) {
  const card = process.value.cards.get(id);
  return Boolean(card && card.kind !== 'again' && !leadsOutOfItself(card) && file.placeOf(process.value, id));
}

/** Gives the text for the clipboard. */
export function copy(id: string) {
  const title = titleOf(process.value.cards.get(id)!);
  copied.value = { title, text: file.copyOf(process.value, id) };
  return copied.value.text;
}

/** A page that came without TLS can't write to the clipboard by itself. The list of `+` has the step in any case. */
export function copyAndTell(id: string) {
  const text = copy(id);
  navigator.clipboard?.writeText(text).catch(() => {});
  toast({ words: t('Copied. Paste it at a + of this process or another.', '已复制。可以在任何流程的 + 处粘贴。') });
}

/** A step is deleted at once. A fork or a branch asks first if it holds steps. */
export function remove(id: string, asks = true) {
  const [card, around] = [process.value.cards.get(id), branchAt(process.value, id)];
  if (!card && !around) return;
  // In the diagram, a click picks one shape of a part.
  if (showsDiagram.value && card?.kind === 'part' && card.nodes.length > 1 && card.nodes.includes(clicked.value))
    return void edit(it => file.removeNode(it, clicked.value));
  const title = card ? titleOf(card) : branchTitle(around!.branch, process.value);
  const inside = card ? within([card]).slice(1) : within(around!.branch.steps);
  const act = () => {
    const before = file.placeOf(process.value, card ? id : around!.fork.id);
    const near = [card ? '' : around!.fork.id, ...Object.values(before ?? {})];
    batch(() => {
      if (!edit(it => (card ? file.remove(it, id) : file.removeBranch(it, id)))) return;
      const isLeft = (it: string) => process.value.cards.has(it) || branchAt(process.value, it);
      beforeDrawing(() => (chosen.value = near.find(isLeft) ?? ''));
      offerUndo(t(`Deleted “${title}”`, `已删除“${title}”`));
    });
  };
  if (!asks || !inside.length) return act();
  openDialog(
    <Asking
      title={t(`Delete “${title}”?`, `删除“${title}”？`)}
      confirm={t('Delete', '删除')}
      destroys
      act={async () => (closeDialog(), act())}
    >
      <p>
        {t(`It contains ${count(inside.length, 'step')}: `, `里面的${inside.length}个环节也会删除：`)}
        {joined(inside.map(titleOf))}
      </p>
    </Asking>,
  );
}

/** The offer ends with the next edit, because it would then undo that one. */
function offerUndo(words: string) {
  const { xml } = main.value;
  const close = toast({ words, more: <button onClick={() => undo()}>{t('Undo', '撤消上一步')}</button> });
  const end = main.subscribe(it => it.xml !== xml && (close(), end()));
}

export function openList() {
  adding.value = placeAt(process.value, chosen.value);
}
