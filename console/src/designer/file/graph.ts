// The nodes and lines of a process or sub-process, and the ways between them.

import { t } from '../../words';
import { child, children, get, localOf, type Element } from './xml';

export interface Line {
  /** It is empty for a tie: a way without a line, to an event at a step's edge, its handler or the other side of a link. */
  id: string;
  from: string;
  to: string;
  element?: Element;
}

export interface Node {
  id: string;
  element: Element;
  ins: Line[];
  outs: Line[];
  /** Only cards have these: a loop begins here, a loop goes back from here, or a group ends here. */
  isHead?: boolean;
  backTo?: string;
  isExit?: boolean;
}

export interface Graph {
  nodes: Map<string, Node>;
  lines: Map<string, Line>;
}

export const isSubProcess = (it: Element) => /^(subProcess|adHocSubProcess|transaction)$/.test(it.key);
export const isNode = (it: Element) => /^(task|callActivity|\w+(Task|Event|Gateway))$/.test(it.key) || isSubProcess(it);
export const isGateway = (it: Element) => it.key.endsWith('Gateway');
export const idOf = (it: Element | undefined) => get(it, 'id');

/** An id that FEEL can read as a name. It is random, so that two people never make the same. */
export function randomId(word: string) {
  const letters = crypto.getRandomValues(new Uint8Array(7));
  return `${word}_${Array.from(letters, it => (it % 36).toString(36)).join('')}`;
}

/** The id that an attribute names. Some tools write a prefix before it. */
export const referenceOf = (it: Element, key: string) => localOf(get(it, key));

/** The process with this id, else the first one that runs and has nodes. */
export function processOf(root: Element, key?: string) {
  const processes = root.key === 'definitions' ? children(root, 'process') : [];
  const drawn = processes.filter(it => it.children.some(isNode));
  const found =
    processes.find(it => idOf(it) === key) ??
    drawn.find(it => get(it, 'isExecutable') === 'true') ??
    drawn[0] ??
    processes[0];
  if (!found) throw new Error(t('The file has no BPMN process.', '文件里没有 BPMN 流程。'));
  return found;
}

/** A line that misses one of its ends is left out. */
export function graphOf(scope: Element): Graph {
  const [nodes, lines] = [new Map<string, Node>(), new Map<string, Line>()];
  for (const element of scope.children.filter(isNode))
    nodes.set(idOf(element), { id: idOf(element), element, ins: [], outs: [] });
  const join = (from: string, to: string, element?: Element) => {
    if (!nodes.has(from) || !nodes.has(to)) return;
    const line = { id: element ? idOf(element) || `${from}>${to}` : '', from, to, element };
    nodes.get(from)!.outs.push(line);
    nodes.get(to)!.ins.push(line);
    if (element) lines.set(line.id, line);
  };
  for (const it of children(scope, 'sequenceFlow')) join(get(it, 'sourceRef'), get(it, 'targetRef'), it);
  for (const it of children(scope, 'boundaryEvent')) join(referenceOf(it, 'attachedToRef'), idOf(it));
  for (const it of children(scope, 'association')) {
    const [from, to] = [referenceOf(it, 'sourceRef'), referenceOf(it, 'targetRef')];
    if (nodes.get(from)?.element.key === 'boundaryEvent') join(from, to);
  }
  const linkOf = (it: Element) => get(child(it, 'linkEventDefinition'), 'name');
  for (const from of children(scope, 'intermediateThrowEvent').filter(linkOf))
    for (const to of children(scope, 'intermediateCatchEvent'))
      if (linkOf(from) === linkOf(to)) join(idOf(from), idOf(to));
  return { nodes, lines };
}

/** The graph of a process together with those of its sub-processes. No line leads from one into another. */
export function deepGraphOf(scope: Element): Graph {
  const graph = graphOf(scope);
  for (const inner of children(scope, 'subProcess').map(deepGraphOf)) {
    inner.nodes.forEach((it, id) => graph.nodes.set(id, it));
    inner.lines.forEach((it, id) => graph.lines.set(id, it));
  }
  return graph;
}

/** These nodes and all that `next` leads to from them, the nearest first. */
export function reach(graph: Graph, from: string[], next: (node: Node) => string[]) {
  const found = new Set(from);
  for (const id of found) for (const it of next(graph.nodes.get(id)!)) found.add(it);
  return found;
}

export const forward = (node: Node) => node.outs.map(it => it.to);
export const backward = (node: Node) => node.ins.map(it => it.from);
