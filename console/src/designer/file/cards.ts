// Cards: a view of a BPMN file. Every node of the process is in exactly one card. Nothing here changes the file.

import { eventKindOf } from './events';
import {
  backward,
  deepGraphOf,
  forward,
  graphOf,
  idOf,
  isGateway,
  processOf,
  reach,
  type Graph,
  type Line,
  type Node,
} from './graph';
import { BACK_TO, linesBack, settleLoops, withoutLoops } from './loops';
import { settingsOf, type Settings } from './settings';
import { all, child, get, lineAt, parse, sourceOf, textOf, type Element } from './xml';

export type { Attributes, Rule, Settings } from './settings';

/** A loop has a card `back`, which is no node. It may begin at a gateway of its own, which is a card `again`. */
export type Kind = keyof typeof TAGS | 'manual' | 'back' | 'again' | 'part';

/** A part has the id and the settings of the node at which it begins. A group has its steps in its only branch. */
export interface Card extends Settings {
  kind: Kind;
  branches: Branch[];
  /** The gateway that closes a fork, or the end of a group. The branches of a choice may also meet without one. */
  close?: string;
  /** The nodes that the card stands for, without those in its branches. */
  nodes: string[];
  /** The lines to what follows. There are none if every way ends in the card. */
  linesOut: string[];
}

export interface Branch {
  /** The id of its first line. */
  id: string;
  name: string;
  when: string;
  isOtherwise: boolean;
  steps: Card[];
}

export interface Flow {
  steps: Card[];
  /** Parts beside the flow, such as event sub-processes. */
  aside: Card[];
  /** All cards, in reading order. */
  cards: Map<string, Card>;
}

export interface Process extends Settings, Flow {
  xml: string;
  /** The card of each node and line, also of those in sub-processes. A line belongs to the card that it leaves. */
  owners: Map<string, Card>;
}

export const TAGS = {
  start: 'startEvent',
  ask: 'userTask',
  copy: 'task',
  auto: 'serviceTask',
  table: 'businessRuleTask',
  call: 'callActivity',
  wait: 'intermediateCatchEvent',
  receive: 'receiveTask',
  send: 'sendTask',
  group: 'subProcess',
  end: 'endEvent',
  choice: 'exclusiveGateway',
  each: 'inclusiveGateway',
  both: 'parallelGateway',
};
const KINDS = new Map(Object.entries(TAGS).map(([kind, tag]) => [tag, kind as Kind]));
/** A card would show a node with such a child wrongly. */
const WITHOUT_CARD = /^(\w+LoopCharacteristics|\w*[eE]ventDefinition(Ref)?)$/;

/** The tree of each process, until an edit takes it. So a file is parsed once for each edit. */
const trees = new WeakMap<Process, Element>();

/** A tree of the file that the caller may change. */
export function takeTree(process: Process) {
  const root = treeOf(process);
  trees.delete(process);
  return root;
}

const treeOf = (process: Process) => trees.get(process) ?? trees.set(process, parse(process.xml)).get(process)!;

/** Reads the process with this id, else the first that runs. Throws an error for people if there is none. */
export function read(xml: string, key?: string): Process {
  const scope = processOf(parse(xml), key);
  const [graph, flow] = [deepGraphOf(scope), flowOf(graphOf(scope))];
  const owners = new Map<string, Card>();
  for (const card of flow.cards.values())
    for (const node of card.nodes.map(it => graph.nodes.get(it)!))
      for (const id of [...all(node.element).map(idOf), ...node.outs.map(it => it.id)]) if (id) owners.set(id, card);
  const process = { ...settingsOf(scope), ...flow, xml, owners };
  trees.set(process, scope.parent!);
  return process;
}

export const cardOf = (process: Process, id: string) => process.owners.get(id);

/** The text of a node, a line or the process, and the number of its first line in the file. */
export function linesOf(process: Process, id: string) {
  const element = all(treeOf(process)).find(it => idOf(it) === (id || process.id));
  if (!element) return { first: 1, text: '' };
  const indent = /[ \t]*$/.exec(element.before)![0];
  return { first: lineAt(process.xml, element.start), text: (indent + sourceOf(element)).replace(/\r\n/g, '\n') };
}

/** The text of all nodes of a card, and of the lines that leave them. */
export function sourceOfCard(process: Process, card: Card) {
  const isOwn = (it?: Element) => process.owners.get(idOf(it)) === card;
  return all(processOf(treeOf(process), process.id))
    .filter(it => isOwn(it) && !isOwn(it.parent))
    .map(sourceOf)
    .join('');
}

/** The settings of any node, also of one in a part. */
export function nodeOf(process: Process, id: string) {
  const element = all(treeOf(process)).find(it => idOf(it) === id);
  return element && { ...settingsOf(element), tag: element.key };
}

/** The forks around a card or branch, each with the branch that holds it, the outermost first. */
export function forksAround(flow: Flow, id: string) {
  const search = (steps: Card[]): { fork: Card; branch: Branch }[] | undefined => {
    for (const fork of steps) {
      if (fork.id === id) return [];
      for (const branch of fork.branches) {
        const inner = branch.id === id ? [] : search(branch.steps);
        if (inner) return [{ fork, branch }, ...inner];
      }
    }
  };
  return search(flow.steps) ?? [];
}

/** True for a fork whose branches may run at the same time. */
export const isParallel = (card: Card) => card.kind === 'each' || card.kind === 'both';

/** True for a card that is, or holds, the way back to a step outside of it. */
export function leadsOutOfItself(card: Card) {
  const cards = within([card]);
  return cards.some(({ kind, own }) => kind === 'back' && !cards.some(it => it.id === own[BACK_TO]));
}

/** The step in which the initiator fills in the form, if the process begins with one. */
export function firstFormOf(flow: Flow) {
  const [start, card] = flow.steps;
  if (card?.kind !== 'ask') return undefined;
  const people = card.rules.find(it => it.name === 'quorate:approval')?.children ?? [];
  const names = ['initiator', start.own['quorate:initiator']];
  const isAssigned = names.includes(/^=\s*(\w+)\s*$/.exec(card.own['quorate:assignee'] ?? '')?.[1] ?? '');
  return (people.length ? people.every(it => it.attributes.initiator === 'true') : isAssigned) ? card : undefined;
}

/** These cards and all in their branches, in reading order. */
export const within = (steps: Card[]): Card[] =>
  steps.flatMap(it => [it, ...it.branches.flatMap(it => within(it.steps))]);

const connectedTo = (graph: Graph, id: string) => [...reach(graph, [id], it => [...forward(it), ...backward(it)])];

/** A loop that cards can't show stays in a part. */
function stepsWithLoops(graph: Graph, first: Node, back = linesBack(graph, first)): Card[] {
  const open = withoutLoops(graph, back);
  const steps = stepsOf(open, open.nodes.get(first.id)!, connectedTo(open, first.id));
  const shown = settleLoops(steps, back);
  return shown.length === back.length ? steps : stepsWithLoops(graph, first, shown);
}

export function flowOf(graph: Graph): Flow {
  const nodes = [...graph.nodes.values()];
  const starts = nodes.filter(it => it.element.key === 'startEvent');
  const first = starts.find(it => kindOf(it)) ?? starts[0] ?? nodes.find(it => !it.ins.length && it.outs.length);
  const steps = first ? stepsWithLoops(graph, first) : [];
  const taken = new Set(within(steps).flatMap(it => it.nodes));
  const aside: Card[] = [];
  for (const node of [...nodes.filter(it => !it.ins.length), ...nodes]) {
    if (taken.has(node.id)) continue;
    aside.push(cardFor(node, 'part', connectedTo(graph, node.id), []));
    aside.at(-1)!.nodes.forEach(it => taken.add(it));
  }
  return { steps, aside, cards: new Map([...within(steps), ...aside].map(it => [it.id, it])) };
}

/** Cards, and the lines that leave the last of them. All these lines lead to one node. */
interface Run {
  steps: Card[];
  open: Line[];
}

function stepsOf(graph: Graph, first: Node, connected: string[]) {
  const roots = [first.id, ...connected.filter(it => it !== first.id && !graph.nodes.get(it)!.ins.length)];
  const head = (roots.length === 1 && !first.ins.length && step(graph, first)) || part(graph, roots, []);
  const { steps, open } = head ? walk(graph, head) : { steps: [], open: [] };
  const taken = new Set(within(steps).flatMap(it => it.nodes));
  const [next, rest] = [open.length ? graph.nodes.get(open[0].to)! : first, connected.filter(it => !taken.has(it))];
  return rest.length ? [...steps, cardFor(next, 'part', rest, [])] : steps;
}

/** Goes on until the flow or its group ends, it meets lines from elsewhere, or comes to a gateway that may close the fork. */
function walk(graph: Graph, { steps, open }: Run, fork?: Node): Run {
  while (open.length) {
    const node = graph.nodes.get(open[0].to)!;
    if (node.isExit) break;
    const others = node.ins.filter(it => !open.includes(it));
    if (node.element.key === fork?.element.key && !others.length && isClose(node)) break;
    const behind = others.length ? reach(graph, [node.id], forward) : undefined;
    if (others.some(it => !behind!.has(it.from))) break;
    const next = (!others.length && step(graph, node)) || part(graph, [node.id], open);
    if (!next) break;
    steps.push(...next.steps);
    open = next.open;
  }
  return { steps, open };
}

const isClose = (node: Node) => isGateway(node.element) && KINDS.has(node.element.key) && isPlain(node) && !node.isHead;
const conditionOf = (line: Line) => textOf(child(line.element, 'conditionExpression')).trim();
const isPlain = (node: Node) => node.outs.length < 2 && node.outs.every(it => it.id && !conditionOf(it));

function kindOf({ element, isHead, outs }: Node): Kind | undefined {
  const isEvent = /^(intermediate\w+|sendTask|receiveTask)$/.test(element.key);
  if (isEvent && !element.children.some(it => it.key.endsWith('LoopCharacteristics'))) return eventKindOf(element);
  if (element.children.some(it => WITHOUT_CARD.test(it.key))) return undefined;
  const isTask = element.key === 'task' || element.key === 'manualTask';
  if (isTask) return child(child(element, 'extensionElements'), 'quorate:copy') ? 'copy' : 'manual';
  return element.key === TAGS.choice && isHead && outs.length === 1 ? 'again' : KINDS.get(element.key);
}

function step(graph: Graph, node: Node): Run | undefined {
  const { id, backTo } = node;
  if (backTo) return { steps: [{ ...cardFor(node, 'back', [id], []), id, own: { [BACK_TO]: backTo } }], open: [] };
  const kind = kindOf(node);
  if (!kind) return undefined;
  if (isGateway(node.element) && kind !== 'again')
    return node.outs.length > 1 && node.outs.every(it => it.id) ? fork(graph, node, kind) : undefined;
  if (!isPlain(node) || (kind === 'end' && node.outs.length)) return undefined;
  const card = kind === 'group' ? group(node) : cardFor(node, kind, [id], node.outs);
  return card && { steps: [card], open: node.outs };
}

/** A sub-process has a card if all its ways lead from one plain start to one plain end. */
function group(node: Node): Card | undefined {
  const graph = graphOf(node.element);
  const [end, ...otherEnds] = [...graph.nodes.values()].filter(it => it.element.key === TAGS.end);
  if (!end || otherEnds.length || !kindOf(end) || get(node.element, 'triggeredByEvent') === 'true') return undefined;
  end.isExit = true;
  const { steps, aside } = flowOf(graph);
  const [start, inner] = [steps[0], steps.slice(1, -1)];
  const isWhole = start.kind === 'start' && steps.at(-1)!.nodes.join() === end.id && steps.at(-2)!.linesOut.length;
  if (!isWhole || aside.length) return undefined;
  const branch = { id: start.linesOut[0], name: '', when: '', isOtherwise: false, steps: inner };
  return { ...cardFor(node, 'group', [node.id, start.id, end.id], node.outs), close: end.id, branches: [branch] };
}

function fork(graph: Graph, node: Node, kind: Kind): Run | undefined {
  const runs = node.outs.map(it => walk(graph, { steps: [], open: [it] }, node));
  const meeting = runs.flatMap(it => it.open);
  if (meeting.some(it => it.to !== meeting[0].to)) return undefined;
  const next = graph.nodes.get(meeting[0]?.to);
  const close =
    next?.element.key === node.element.key && isClose(next) && next.ins.length === meeting.length ? next : undefined;
  // Only the branches of a choice can meet without a gateway of their own, because only one of them is taken.
  if (next && !close && (kind !== 'choice' || (waits(next) && next.ins.length === meeting.length))) return undefined;
  if (kind === 'both' && runs.some(it => it.open.length > 1)) return undefined;
  const open = close?.outs ?? meeting;
  const card = cardFor(node, kind, close ? [node.id, close.id] : [node.id], open);
  if (close) card.close = close.id;
  card.branches = node.outs.map((line, at) => ({
    id: line.id,
    name: get(line.element, 'name'),
    when: conditionOf(line),
    isOtherwise: kind !== 'both' && get(node.element, 'default') === line.id,
    steps: runs[at].steps,
  }));
  return { steps: [card], open };
}

/** True for a gateway that may wait for several of its lines. */
export const waits = (node: Node) => /^(parallel|inclusive|complex)Gateway$/.test(node.element.key);

/** The fewest nodes, from these on, that only `entries` lead into and that lead on to one node at most. */
function part(graph: Graph, roots: string[], entries: Line[]): Run | undefined {
  const isEdge = (id: string) => graph.nodes.get(id)!.element.key === 'boundaryEvent';
  // The flow goes on along the usual way, not along that of an event at a step's edge.
  const usual = reach(graph, roots.slice(0, 1), it => forward(it).filter(id => !isEdge(id)));
  let best: { nodes: Set<string>; open: Line[] } | undefined;
  for (const next of [...[...usual].filter(it => !roots.includes(it)), undefined]) {
    const nodes = reach(graph, roots, it => forward(it).filter(id => id !== next));
    if (best && nodes.size >= best.nodes.size) continue;
    const isEntered = (id: string) => graph.nodes.get(id)!.ins.some(it => !nodes.has(it.from) && !entries.includes(it));
    if ([...nodes].some(isEntered)) continue;
    const after = graph.nodes.get(next!);
    const open = after?.ins.filter(it => nodes.has(it.from)) ?? [];
    // A gateway that only brings the ways of the part together belongs to it.
    const isOwn = open.length > 1 && open.length === after!.ins.length && (isClose(after!) || waits(after!));
    if (isOwn || open.some(it => !it.id || graph.nodes.get(it.from)!.element.key === 'eventBasedGateway')) continue;
    best = { nodes, open };
    if (nodes.size === roots.length) break;
  }
  return best && { steps: [cardFor(graph.nodes.get(roots[0])!, 'part', [...best.nodes], best.open)], open: best.open };
}

function cardFor({ element }: { element: Element }, kind: Kind, nodes: string[], open: Line[]): Card {
  return Object.assign(settingsOf(element), { kind, branches: [], nodes, linesOut: open.map(it => it.id) });
}
