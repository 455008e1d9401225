// Drags a card or a shape to the nearest `+`. With Alt it is copied. Fingers scroll instead; they use “Move”.

import { computed, signal } from '@preact/signals';
import { Icon } from '../../kit/icons';
import { t } from '../../words';
import { iconOf, titleOf } from '../board';
import { mayEdit, process } from '../draft';
import { cardOf, type Card } from '../file/cards';
import type { Place } from '../file/edit';
import { copyTo, isMovable, moveTo } from './acts';
import { placesOf } from './walk';

const dragged = signal<{ card: Card; x: number; y: number; copies: boolean }>();
export const isDragging = computed(() => Boolean(dragged.value));

/** A pointer that moves less has clicked. */
const CLICK_PX_MAX = 5;
/** A card that is let go further from every place stays where it was. */
const REACH_PX_MAX = 130;
/** This near to its edge the canvas scrolls, by so much in each frame. */
const [EDGE_PX, SCROLL_PX] = [36, 12];

/** The id of the card, shape or line that an event has hit. */
export function idAt(event: Event) {
  const hit = (event.target as Element).closest('[data-id], [data-element-id]');
  return hit?.getAttribute('data-id') ?? hit?.getAttribute('data-element-id')?.replace(/_label$/, '');
}

const placeOf = (plus: HTMLElement): Place => JSON.parse(plus.dataset.place!);

function nearest(pluses: HTMLElement[], x: number, y: number) {
  const distances = pluses.map(it => {
    const box = it.getBoundingClientRect();
    return Math.hypot(box.x + box.width / 2 - x, box.y + box.height / 2 - y);
  });
  const least = Math.min(...distances);
  return least <= REACH_PX_MAX ? pluses[distances.indexOf(least)] : undefined;
}

function scrollToward(view: Element | null, x: number, y: number) {
  const box = view?.getBoundingClientRect();
  const by = (at: number, start: number, end: number) => SCROLL_PX * (+(at > end - EDGE_PX) - +(at < start + EDGE_PX));
  if (box) view!.scrollBy(by(x, box.left, box.right), by(y, box.top, box.bottom));
}

export function startDrag(down: PointerEvent) {
  const id = idAt(down) ?? '';
  const card = cardOf(process.value, id);
  const isOnCard = card && (card.id === id || card.nodes.includes(id));
  if (down.button || down.pointerType === 'touch' || !mayEdit.value || !isOnCard || !isMovable(card.id)) return;
  // Without the mouse events that would follow, the viewer does not move the whole drawing.
  if ((down.target as Element).closest('.dia')) down.preventDefault();
  const [frame, ending] = [down.currentTarget as HTMLElement, new AbortController()];
  const places = new Set(placesOf(process.value, card.id).map(it => JSON.stringify(it)));
  const pluses = () =>
    [...frame.querySelectorAll<HTMLElement>('[data-place]')].filter(it => places.has(it.dataset.place!));
  let target: HTMLElement | undefined;
  const aim = (next?: HTMLElement) => {
    target?.removeAttribute('data-target');
    (target = next)?.setAttribute('data-target', '');
  };
  const follow = () => {
    if (ending.signal.aborted) return;
    const { x, y } = dragged.value!;
    scrollToward(frame.querySelector('.board-view'), x, y);
    aim(nearest(pluses(), x, y));
    requestAnimationFrame(follow);
  };
  const end = () => {
    ending.abort();
    aim(undefined);
    frame.removeAttribute('data-drags');
    dragged.value = undefined;
  };
  const onMove = ({ clientX: x, clientY: y, altKey }: PointerEvent) => {
    if (!dragged.value && Math.hypot(x - down.clientX, y - down.clientY) <= CLICK_PX_MAX) return;
    if (!dragged.value) requestAnimationFrame(follow);
    // So the click that ends a drag hits no card.
    frame.setPointerCapture(down.pointerId);
    frame.setAttribute('data-drags', '');
    dragged.value = { card, x, y, copies: altKey };
  };
  const onUp = (up: PointerEvent) => {
    const plus = dragged.value && nearest(pluses(), up.clientX, up.clientY);
    end();
    if (plus) (up.altKey ? copyTo : moveTo)(card.id, placeOf(plus));
  };
  const onKey = (event: KeyboardEvent) => {
    if (!dragged.value) return;
    event.preventDefault();
    if (event.key === 'Escape') end();
    else dragged.value = { ...dragged.value, copies: event.altKey };
  };
  const options = { signal: ending.signal, capture: true };
  addEventListener('pointermove', onMove, options);
  addEventListener('pointerup', onUp, options);
  addEventListener('pointercancel', end, options);
  addEventListener('keydown', onKey, options);
  addEventListener('keyup', onKey, options);
}

/** What hangs at the pointer. */
export function Dragged() {
  if (!dragged.value) return null;
  const { card, x, y, copies } = dragged.value;
  return (
    <div class="flow-dragged" style={{ transform: `translate(${x + 12}px, ${y + 12}px)` }}>
      <Icon name={iconOf(card)} />
      <b class="strong">{titleOf(card)}</b>
      <span class={copies ? 'az' : 'f'}>{copies ? t('a copy', '复制') : t('Alt copies', '按住 Alt 复制')}</span>
    </div>
  );
}
