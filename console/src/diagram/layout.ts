// Gives shapes to a process that has none.

import { layoutProcess } from 'bpmn-auto-layout';
import { all, isLine, isNode, isSubProcess } from './model';

const SHAPES = 'http://www.omg.org/spec/BPMN/20100524/DI';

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

export function laidOut(process: Element) {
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
  return layoutProcess(new XMLSerializer().serializeToString(file));
}
