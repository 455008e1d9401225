// Gives shapes to a process that has none.

import { layoutProcess } from 'bpmn-auto-layout';
import { all, isLine, isNode, isSubProcess, parse } from './model';

const SHAPES = 'http://www.omg.org/spec/BPMN/20100524/DI';
const GAP = 42;

const textOf = (file: Document) => new XMLSerializer().serializeToString(file);

/** The layouter follows `incoming` and `outgoing`, which files may leave out. It can't bear loose ends. */
function connect(scope: Element) {
  const nodes = new Map([...scope.children].filter(isNode).map(it => [it.id, it]));
  for (const [id, node] of nodes) {
    if (node.localName !== 'boundaryEvent' || nodes.has(node.getAttribute('attachedToRef') ?? '')) continue;
    node.remove();
    nodes.delete(id);
  }
  for (const line of [...scope.children].filter(isLine)) {
    const [from, to] = ['sourceRef', 'targetRef'].map(it => nodes.get(line.getAttribute(it) ?? ''));
    const mention = (node: Element, name: string) =>
      (node.appendChild(scope.ownerDocument.createElementNS(scope.namespaceURI, name)).textContent = line.id);
    if (from && to && line.id) [mention(from, 'outgoing'), mention(to, 'incoming')];
    else line.remove();
  }
}

/** Closes the wide gaps that the layouter's grid leaves along one axis, so that the drawing can be shown larger. */
function tighten(file: Document, axis: 'x' | 'y', extent: 'width' | 'height') {
  const points = [...all(file, 'Bounds'), ...all(file, 'waypoint')];
  const spanOf = (it: Element) => [+it.getAttribute(axis)!, +it.getAttribute(axis)! + +it.getAttribute(extent)!];
  const isFrame = (it: Element) => it.parentElement!.getAttribute('isExpanded') === 'true';
  const spans = points.flatMap(it => (isFrame(it) ? spanOf(it).map(edge => [edge, edge]) : [spanOf(it)]));
  const cuts: { before: number; size: number }[] = [];
  let reached = -Infinity;
  for (const [start, end] of spans.sort((a, b) => a[0] - b[0])) {
    if (reached > -Infinity && start - reached > GAP) cuts.push({ before: start, size: start - reached - GAP });
    reached = Math.max(reached, end);
  }
  const moved = (at: number) => cuts.reduce((to, it) => to - (at >= it.before ? it.size : 0), at);
  for (const it of points) {
    const [start, end] = spanOf(it).map(moved);
    it.setAttribute(axis, String(start));
    if (it.hasAttribute(extent)) it.setAttribute(extent, String(end - start));
  }
}

/** Lines leave gateways and boundary events at the bottom, where their names would stand. */
function moveNames(file: Document) {
  for (const shape of all(file, 'BPMNShape')) {
    const kind = file.getElementById(shape.getAttribute('bpmnElement')!)?.localName ?? '';
    const [bounds] = all(shape, 'Bounds');
    const [dx, dy] = kind === 'boundaryEvent' ? [-78, 34] : kind.endsWith('Gateway') ? [-20, -32] : [];
    shape.removeAttribute('isMarkerVisible');
    if (!dx || !dy) continue;
    const place = bounds.cloneNode() as Element;
    const at = { x: +bounds.getAttribute('x')! + dx, y: +bounds.getAttribute('y')! + dy, width: 90, height: 28 };
    Object.entries(at).forEach(([name, value]) => place.setAttribute(name, String(value)));
    shape.appendChild(file.createElementNS(SHAPES, 'bpmndi:BPMNLabel')).append(place);
  }
}

export async function laidOut(process: Element) {
  const file = process.ownerDocument;
  const subProcesses = all(process, '*').filter(isSubProcess);
  const shape = (parent: Element, name: string) => parent.appendChild(file.createElementNS(SHAPES, `bpmndi:${name}`));
  // The layouter takes the first process, and opens a sub-process only if a shape says so.
  file.documentElement.prepend(process);
  [...all(file, 'BPMNDiagram'), ...all(process, 'incoming'), ...all(process, 'outgoing')].forEach(it => it.remove());
  [process, ...subProcesses].forEach(connect);
  const plane = shape(shape(file.documentElement, 'BPMNDiagram'), 'BPMNPlane');
  for (const { id } of subProcesses) {
    const open = shape(plane, 'BPMNShape');
    Object.entries({ id: `${id}_open`, bpmnElement: id, isExpanded: 'true' }).forEach(it => open.setAttribute(...it));
  }
  const drawn = parse(await layoutProcess(textOf(file)));
  tighten(drawn, 'x', 'width');
  tighten(drawn, 'y', 'height');
  moveNames(drawn);
  return textOf(drawn);
}
