// The keys of the Flow tab, and the clipboard.

import { useEffect, useState } from 'preact/hooks';
import { useKeys, type Key } from '../../kit/keys';
import { t } from '../../words';
import { chosen, mayEdit, process } from '../draft';
import * as acts from './acts';
import { neighbour, placeAt, type Direction } from './walk';

/** Gives the focus to the chosen card, so that a screen reader says it and the keys act on it. */
export function focusChosen() {
  const card = document.querySelector<HTMLElement>(`.board [data-id="${CSS.escape(chosen.value)}"]`);
  if (card) card.focus({ preventScroll: true });
  else (document.activeElement as HTMLElement | null)?.blur();
}

function openSettings() {
  const pane = document.querySelector('.flow .pane')!;
  (pane.querySelector<HTMLElement>('[data-name]') ?? pane.querySelector<HTMLElement>('.scroll button'))?.focus();
}

const isInPane = () => Boolean(document.activeElement?.closest('.flow .pane, .flow-source, [popover]'));

/** In the pane, the keys belong to its controls. */
function useIsInPane() {
  const [is, setIs] = useState(false);
  useEffect(() => {
    const look = () => setIs(isInPane());
    // A control that leaves the page takes the focus with it, and not every browser says so.
    const names = ['focusin', 'focusout', 'keyup', 'click'];
    names.forEach(it => addEventListener(it, look));
    return () => names.forEach(it => removeEventListener(it, look));
  }, []);
  return is;
}

function editingKeys(): Key[] {
  const moves = (by: -1 | 1) => () => acts.isMovable(chosen.value) && acts.moveBy(chosen.value, by);
  const rename = () => (acts.showsDiagram.value ? (acts.renaming.value = Boolean(chosen.value)) : openSettings());
  // The browser's own events do these three. With a capital letter a key is only listed.
  const listed = (key: string, words: string): Key => [key, words, () => {}];
  return [
    ['+', t('add a step', '添加环节'), acts.openList],
    ['=', '', acts.openList],
    ['F2', t('rename', '改名'), rename],
    ['Backspace', t('delete', '删除'), () => acts.remove(chosen.value)],
    ['Delete', '', () => acts.remove(chosen.value)],
    ['shift+ArrowUp', t('move the step up', '上移环节'), moves(-1)],
    ['shift+ArrowDown', t('move the step down', '下移环节'), moves(1)],
    ['shift+ArrowLeft', t('move the branch left', '左移分支'), () => acts.moveBranchBy(chosen.value, -1)],
    ['shift+ArrowRight', t('move the branch right', '右移分支'), () => acts.moveBranchBy(chosen.value, 1)],
    listed('mod+C', t('copy the step', '复制环节')),
    listed('mod+X', t('cut the step', '剪切环节')),
    listed('mod+V', t('paste after the step', '粘贴到这一步之后')),
  ];
}

/** It draws nothing. As a component of its own, it lets the focus move without drawing the cards again. */
export function Keys() {
  const goes = (direction: Direction) => () =>
    (chosen.value = neighbour(process.value, chosen.value, direction) ?? chosen.value);
  const escape = () => (acts.moving.value ? (acts.moving.value = undefined) : (chosen.value = ''));
  const always: Key[] = [
    ['/', t('find a step', '查找环节'), () => (acts.isFinding.value = true)],
    ['v', t('cards or BPMN', '卡片或 BPMN'), () => (acts.showsDiagram.value = !acts.showsDiagram.value)],
  ];
  const atCards: Key[] = [
    ['ArrowDown', t('next step', '下一步'), goes('down')],
    ['ArrowUp', t('previous step', '上一步'), goes('up')],
    ['ArrowLeft', t('branch on the left', '左边的分支'), goes('left')],
    ['ArrowRight', t('branch on the right', '右边的分支'), goes('right')],
    ['Enter', t('settings', '设置'), openSettings],
    ['Escape', t('settings of the process', '流程设置'), escape],
    ...(mayEdit.value ? editingKeys() : []),
  ];
  useKeys([
    ...always,
    ...(useIsInPane() ? [['Escape', t('back to the card', '回到卡片'), focusChosen] as Key] : atCards),
  ]);
  useEffect(followClipboard, []);
  return null;
}

function followClipboard() {
  const isForText = () => document.activeElement?.matches('input, textarea') || document.querySelector('dialog[open]');
  const onCopy = (event: ClipboardEvent) => {
    if (isForText() || !getSelection()!.isCollapsed || !acts.isMovable(chosen.value)) return;
    event.preventDefault();
    event.clipboardData!.setData('text/plain', acts.copy(chosen.value));
    acts.clicked.value = '';
    if (event.type === 'cut') acts.remove(chosen.value, false);
  };
  const onPaste = (event: ClipboardEvent) => {
    const [text, place] = [event.clipboardData!.getData('text/plain'), placeAt(process.value, chosen.value)];
    if (isForText() || !text || !place) return;
    event.preventDefault();
    acts.paste(place, text);
  };
  const ending = new AbortController();
  document.addEventListener('copy', onCopy, { signal: ending.signal });
  document.addEventListener('cut', onCopy, { signal: ending.signal });
  document.addEventListener('paste', onPaste, { signal: ending.signal });
  return () => ending.abort();
}
