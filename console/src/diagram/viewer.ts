// The viewer of bpmn-js, behind the few things that the console asks of it.

import NavigatedViewer from 'bpmn-js/lib/NavigatedViewer';
import type Canvas from 'diagram-js/lib/core/Canvas';
import type ElementRegistry from 'diagram-js/lib/core/ElementRegistry';
import type EventBus from 'diagram-js/lib/core/EventBus';
import { all, isNode, parse, processOf } from './model';
import { keepWordsWhole, type TextRenderer } from './words';

export interface Point {
  x: number;
  y: number;
}

type Add = (node: object, shape: object, parent?: object) => object;
type Reader = { fromXML(xml: string, root: string): Promise<{ rootElement: object }> };
type Noted = { node: object; shape: object; parent: object; drawn?: object };

const PIECE_SHAPES_MAX = 6;
const nextTask = () => new Promise(done => setTimeout(done));

const MARGIN = 28;
/** The mark of bpmn.io and the buttons stand in this strip at the bottom. */
const FOOT = 24;
const [SCALE_MIN, SCALE_MAX, FIT_SCALE_MAX] = [0.1, 4, 1.15];
/** A drawing that fits only below the first scale can't be read. It opens at the second, around what matters. */
const [LEGIBLE_SCALE, CLOSE_SCALE] = [0.4, 0.8];

/** The file with shapes, and the id of its drawing that has the process. */
async function drawable(xml: string, key?: string): Promise<[string, string?]> {
  const file = parse(xml);
  const process = processOf(file, key);
  if (!process || file.querySelector('parsererror')) throw new Error('the file has no process');
  const nodes = new Set([...process.children].filter(isNode).map(it => it.id));
  const shape = all(file, 'BPMNShape').find(it => nodes.has(it.getAttribute('bpmnElement') ?? ''));
  if (shape) return [xml, shape.parentElement?.parentElement?.id || undefined];
  return [await (await import('./layout')).laidOut(process)];
}

/** The point halfway along a line. */
function middle(points: Point[]): Point {
  const lengths = points.slice(1).map((it, at) => Math.hypot(it.x - points[at].x, it.y - points[at].y));
  let [left, at] = [lengths.reduce((sum, it) => sum + it, 0) / 2, 0];
  while (left > lengths[at]) left -= lengths[at++];
  const [from, to, part] = [points[at], points[at + 1], left / (lengths[at] || 1)];
  return { x: from.x + (to.x - from.x) * part, y: from.y + (to.y - from.y) * part };
}

export class Viewer {
  private readonly sheet = document.createElement('div');
  private readonly viewer;
  private readonly canvas;
  private readonly elements;
  /** True once the person has moved the view. A new size of the frame then leaves it where it is. */
  private isMoved = false;
  private focus?: string;

  /** `onView` gets the style that lays something over the drawing; `onPlane` is called when a sub-process is entered or left. */
  constructor(container: HTMLElement, onView: (style: string) => void, onPlane: () => void) {
    const fontFamily = getComputedStyle(container).fontFamily;
    this.sheet.className = 'dia-paper';
    // Unlike `visibility`, this is not inherited, so its end does not style all shapes anew.
    this.sheet.style.clipPath = 'inset(50%)';
    this.viewer = new NavigatedViewer({
      container: container.appendChild(this.sheet),
      canvas: { deferUpdate: false },
      bpmnRenderer: {
        defaultFillColor: 'var(--fill)',
        defaultStrokeColor: 'var(--stroke)',
        defaultLabelColor: 'var(--label)',
      },
      textRenderer: { defaultStyle: { fontFamily, fontSize: 13 }, externalStyle: { fontSize: 12 } },
    });
    keepWordsWhole(this.viewer.get<TextRenderer>('textRenderer'));
    this.canvas = this.viewer.get<Canvas>('canvas');
    this.elements = this.viewer.get<ElementRegistry>('elementRegistry');
    this.viewer.on('canvas.viewbox.changed', () => {
      if (this.sheet.style.clipPath) return;
      const { x, y, scale } = this.canvas.viewbox();
      this.isMoved = true;
      onView(`--scale: ${scale}; transform: scale(${scale}) translate(${-x}px, ${-y}px)`);
    });
    this.viewer.on('root.set', 500, () => void (this.sheet.style.clipPath || (this.fit(), onPlane())));
  }

  /** bpmn-js would read the file and draw all shapes in one task. The shapes are noted instead, and drawn in pieces. */
  async open(xml: string, process?: string) {
    const importer = this.viewer.get<{ add: Add }>('bpmnImporter');
    const [add, noted] = [importer.add.bind(importer), [] as Noted[]];
    importer.add = (node, shape, parent) =>
      parent ? noted[noted.push({ node, shape, parent }) - 1] : add(node, shape);
    await nextTask();
    const [file, drawing] = await drawable(xml, process);
    await nextTask();
    const { rootElement } = await this.viewer.get<Reader>('moddle').fromXML(file, 'bpmn:Definitions');
    await nextTask();
    await this.viewer.importDefinitions(rootElement, drawing);
    for (const [at, it] of noted.entries()) {
      if (at % PIECE_SHAPES_MAX === 0) await nextTask();
      try {
        it.drawn = add(it.node, it.shape, (it.parent as Noted).drawn ?? it.parent);
      } catch {
        // As in bpmn-js itself, a shape that can't be drawn is left out.
      }
    }
    // The buttons that lead into sub-processes wait for this.
    this.viewer.get<EventBus>('eventBus').fire('import.render.complete', {});
    await nextTask();
  }

  /** A drawing is hidden until this is called. It takes over the view that the person has given to the one `before`. */
  show(before?: Viewer) {
    this.sheet.style.clipPath = '';
    if (before?.isMoved) this.canvas.viewbox(before.canvas.viewbox());
    else this.fit();
  }

  destroy() {
    this.viewer.destroy();
    this.sheet.remove();
  }

  /** Gives each element its state. A node at the end of a line ahead is ahead too. */
  paint(states: Record<string, string>) {
    const leadsAhead = (line: { id: string }) => states[line.id] === 'ahead';
    this.elements.forEach((element, drawn) => {
      const { id, incoming } = element.labelTarget ?? element;
      const isAhead = (states[id] ?? 'erased') === 'erased' && incoming?.some(leadsAhead);
      const state = isAhead ? 'ahead' : (states[id] ?? '');
      if (element.parent && state !== (drawn.dataset.state ?? '')) drawn.dataset.state = state;
    });
    this.focus = ['incident', 'current']
      .map(state => Object.keys(states).find(id => states[id] === state))
      .find(Boolean);
  }

  /** The place under a node or at its corner, or the middle of a line; nothing if it is not on the plane that is shown. */
  placeOf(id: string, where: 'under' | 'corner'): Point | undefined {
    const it = this.elements.get(id);
    if (!it?.parent || this.canvas.findRoot(it as never) !== this.canvas.getRootElement()) return;
    if (it.waypoints) return middle(it.waypoints);
    if (where === 'corner') return { x: it.x + it.width, y: it.y };
    const below = [it, ...(it.attachers ?? []), it.label].filter(one => one && one.y + one.height >= it.y + it.height);
    return { x: it.x + it.width / 2, y: Math.max(...below.map(one => one.y + one.height)) };
  }

  /** Shows the whole drawing. Unless it `mustBeWhole`, one that would be too small is shown in part. */
  fit(mustBeWhole = false) {
    this.canvas.resized();
    const { inner, outer } = this.canvas.viewbox(false as never);
    if (!outer.width || !outer.height || !inner.width) return;
    const room = { width: outer.width - 2 * MARGIN, height: outer.height - 2 * MARGIN - FOOT };
    const whole = Math.max(SCALE_MIN, Math.min(room.width / inner.width, room.height / inner.height, FIT_SCALE_MAX));
    const scale = whole < LEGIBLE_SCALE && !mustBeWhole ? CLOSE_SCALE : whole;
    const around = (this.focus && this.placeOf(this.focus, 'under')) || inner;
    const centre = (start: number, size: number, seen: number, wanted: number) =>
      size <= seen ? start + size / 2 : Math.min(Math.max(wanted, start + seen / 2), start + size - seen / 2);
    const x = centre(inner.x, inner.width, room.width / scale, around.x);
    const y = centre(inner.y, inner.height, room.height / scale, around.y) + FOOT / 2 / scale;
    const [width, height] = [outer.width / scale, outer.height / scale];
    this.canvas.viewbox({ x: x - width / 2, y: y - height / 2, width, height });
    this.isMoved = false;
  }

  resized() {
    if (this.isMoved) this.canvas.resized();
    else this.fit();
  }

  /** `around` is a point of the frame; its middle if there is none. */
  zoom(factor: number, around?: Point) {
    const scale = Math.min(SCALE_MAX, Math.max(SCALE_MIN, this.canvas.zoom() * factor));
    this.canvas.zoom(scale, around ?? ('auto' as never));
  }

  pan(dx: number, dy: number) {
    this.canvas.scroll({ dx, dy });
  }

  /** Brings an element into view. */
  reveal(id: string) {
    const it = this.elements.get(id);
    if (it?.parent) this.canvas.scrollToElement(it as never, MARGIN);
  }
}
