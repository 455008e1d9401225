// Fingers move and zoom a diagram, which bpmn-js leaves to the mouse. A mouse or pen drags an open node to another.

import { useRef, useState } from 'preact/hooks';
import type { Point, Viewer } from './viewer';

export interface Dragging {
  /** The nodes that can be picked up, and those on which they can be dropped. */
  from: string[];
  to: string[];
  onDrop(from: string, to: string): void;
}

export interface Drag {
  from: string;
  over?: string;
  start: Point;
  at: Point;
}

const frameOf = (event: PointerEvent) => event.currentTarget as HTMLElement;

function pointOf(event: PointerEvent): Point {
  const frame = frameOf(event).getBoundingClientRect();
  return { x: event.clientX - frame.left, y: event.clientY - frame.top };
}

function nodeAt(event: PointerEvent, among: string[] = []) {
  const drawn = document.elementFromPoint(event.clientX, event.clientY)?.closest('[data-element-id]');
  return among.find(it => it === drawn?.getAttribute('data-element-id'));
}

function follow(viewer: Viewer, from: Point, to: Point, otherFinger?: Point) {
  if (!otherFinger) return viewer.pan(to.x - from.x, to.y - from.y);
  const span = (it: Point) => Math.hypot(it.x - otherFinger.x, it.y - otherFinger.y) || 1;
  viewer.zoom(span(to) / span(from), otherFinger);
}

/** The drag that is under way, and the handlers for the frame. */
export function useGestures(viewer: Viewer | undefined, dragging?: Dragging) {
  const fingers = useRef(new Map<number, Point>()).current;
  const [drag, setDrag] = useState<Drag>();
  const onPointerDown = (event: PointerEvent) => {
    if (event.pointerType === 'touch') return void fingers.set(event.pointerId, pointOf(event));
    const from = nodeAt(event, dragging?.from);
    if (!from || event.button) return;
    // Without the mouse events that would follow, the viewer does not move the whole drawing.
    event.preventDefault();
    frameOf(event).setPointerCapture(event.pointerId);
    setDrag({ from, start: pointOf(event), at: pointOf(event) });
  };
  const targetAt = (event: PointerEvent) =>
    nodeAt(
      event,
      dragging?.to.filter(it => it !== drag?.from),
    );
  const onPointerMove = (event: PointerEvent) => {
    if (drag) return setDrag({ ...drag, at: pointOf(event), over: targetAt(event) });
    const before = fingers.get(event.pointerId);
    if (!before) return void frameOf(event).toggleAttribute('data-grabs', Boolean(nodeAt(event, dragging?.from)));
    if (viewer) follow(viewer, before, pointOf(event), [...fingers].find(it => it[0] !== event.pointerId)?.[1]);
    fingers.set(event.pointerId, pointOf(event));
  };
  const onPointerCancel = (event: PointerEvent) => {
    fingers.delete(event.pointerId);
    setDrag(undefined);
  };
  const onPointerUp = (event: PointerEvent) => {
    const to = drag && targetAt(event);
    if (to) dragging?.onDrop(drag.from, to);
    onPointerCancel(event);
  };
  return { drag, handlers: { onPointerDown, onPointerMove, onPointerUp, onPointerCancel } };
}
