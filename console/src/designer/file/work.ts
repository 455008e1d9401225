// One edit of the flow while it is made: the tree of the file, and how nodes and lines are added, joined and removed.
// A card owns the lines that leave it, so conditions and defaults stay on their lines, and a branch keeps its id.

import { t } from '../../words';
import { flowOf, forksAround, TAGS, takeTree, within, type Card, type Flow, type Process } from './cards';
import { messagesNamed } from './events';
import { deepGraphOf, graphOf, idOf, isNode, processOf, randomId, referenceOf, type Graph } from './graph';
import { isTidy } from './shapes';
import { add, all, child, drop, get, moveInto, set, setText, type Element } from './xml';

export interface Work {
  root: Element;
  scope: Element;
  /** It also has what is in groups. */
  graph: Graph;
  flow: Flow;
  /** How the process was. */
  old: { graph: Graph; flow: Flow; ids: Set<string>; messages: string[]; isTidy: boolean };
  /** The nodes that are new, or whose place among the others has changed. */
  placed: Set<string>;
  /** The sub-process or process from which a node was taken. */
  homes: Map<Element, Element>;
}

/** A line is a place inside a part. */
export type Place = { after: string } | { branch: string } | { line: string };

/** Lines that lead to one node. They lead nowhere if `next` is empty. */
export interface Gap {
  lines: Element[];
  next: string;
}

export const idsOf = (root: Element) => new Set(all(root).map(idOf).filter(Boolean));

export function begin(process: Process): Work {
  const root = takeTree(process);
  const scope = processOf(root, process.id);
  const graph = deepGraphOf(scope);
  const old = {
    graph,
    flow: process,
    ids: idsOf(scope),
    messages: messagesNamed(scope),
    isTidy: isTidy(scope, process),
  };
  return { root, scope, graph, flow: process, old, placed: new Set(), homes: new Map() };
}

export function reread(work: Work) {
  work.graph = deepGraphOf(work.scope);
  work.flow = flowOf(graphOf(work.scope));
}

export const isGone = () => new Error(t('This is no longer in the process.', '它已不在流程中。'));

export function cardIn(flow: Flow, id: string) {
  const card = flow.cards.get(id);
  if (!card) throw isGone();
  return card;
}

export function branchIn(flow: Flow, id: string) {
  const found = forksAround(flow, id).at(-1);
  if (found?.branch.id !== id) throw isGone();
  return found;
}

export const nodesOf = (steps: Card[]) => within(steps).flatMap(it => it.nodes);
export const elementOf = (work: Work, id: string) => (work.graph.nodes.get(id) ?? work.graph.lines.get(id))!.element!;
export const goesOn = (steps: Card[]) => steps.at(-1)?.linesOut.length !== 0;

/** True if the process ends in this card. The end of a group is no such end. */
export const holdsEnd = (work: Work, card: Card) =>
  within([card]).some(it => it.kind !== 'group' && it.nodes.some(id => elementOf(work, id).key === TAGS.end));

/** The process or sub-process that has a node, also a new one. */
export const scopeOf = (work: Work, id: string) =>
  (id && all(work.scope).find(it => idOf(it) === id && isNode(it))?.parent) || work.scope;

/** Takes the nodes of a card, with their lines, into another process or sub-process, before the node `next`. */
export function rehome(work: Work, nodes: string[], scope: Element, next = '') {
  const from = scopeOf(work, nodes[0]);
  if (from === scope) return;
  const isTied = (it: Element, ...keys: string[]) => keys.every(key => nodes.includes(referenceOf(it, key)));
  const isOwn = (it: Element) =>
    it.key === 'association' ? isTied(it, 'sourceRef', 'targetRef') : isTied(it, isNode(it) ? 'id' : 'sourceRef');
  for (const it of from.children.filter(isOwn)) {
    if (!work.homes.has(it)) work.homes.set(it, from);
    moveInto(scope, it, it.key === 'association' ? undefined : indexBefore(scope, next));
  }
}

/** The index at which a node that comes before `next` is written. */
export function indexBefore(scope: Element, next: string) {
  const at = scope.children.findIndex(it => idOf(it) === next && isNode(it));
  return at >= 0
    ? at
    : scope.children.findLastIndex(it => isNode(it) || it.key === 'sequenceFlow') + 1 || scope.children.length;
}

export function addNode(work: Work, tag: string, id: string, next: string) {
  work.placed.add(id);
  const scope = scopeOf(work, next);
  return add(scope, tag, { id }, indexBefore(scope, next));
}

/** A line stands behind its node, or with the other lines if the file keeps them apart. */
export function addLine(work: Work, from: string, to: string, id = randomId('line')) {
  const scope = scopeOf(work, from);
  const elements = scope.children;
  const isLine = (it?: Element) => it?.key === 'sequenceFlow';
  const isOldNode = (it: Element) => work.old.graph.nodes.has(idOf(it));
  const isApart = elements.findIndex(isLine) > elements.findLastIndex(isOldNode);
  const source = elements.findIndex(it => idOf(it) === from);
  const sibling = elements.findLastIndex(it => isLine(it) && get(it, 'sourceRef') === from);
  const at = sibling >= 0 ? sibling : isApart ? elements.findLastIndex(isLine) : source;
  return add(scope, 'sequenceFlow', { id, sourceRef: from, targetRef: to }, at + 1);
}

export function setCondition(line: Element, when: string) {
  const old = child(line, 'conditionExpression');
  if (!when.trim()) return old && drop(old);
  const model = old ? undefined : all(line.parent!).find(it => it.key === 'conditionExpression');
  const condition = old ?? add(line, 'conditionExpression');
  if (get(model, 'xsi:type')) set(condition, 'xsi:type', get(model, 'xsi:type'));
  // The language of the old text would be wrong for a text that begins with an equals sign.
  if (when.trim().startsWith('=') && !/feel/i.test(get(old, 'language'))) set(condition, 'language', undefined);
  setText(condition, when.trim());
}

/** Leads the lines to a node, or to a new end if `to` is empty. */
export function link(work: Work, lines: Element[], to: string) {
  if (lines.length && !to) set(addNode(work, TAGS.end, (to = randomId('end')), ''), 'name', t('End', '结束'));
  for (const line of lines) set(line, 'targetRef', to);
}

/** Removes nodes with the lines that leave them. */
export function dropNodes(work: Work, ids: string[]) {
  for (const it of all(work.scope)) if (it.key === 'sequenceFlow' && ids.includes(get(it, 'sourceRef'))) drop(it);
  for (const id of ids) drop(elementOf(work, id));
}

/** Removes a gateway that has one line out. */
export function bypass(work: Work, id: string) {
  work.graph = deepGraphOf(work.scope);
  const { ins, outs } = work.graph.nodes.get(id)!;
  link(
    work,
    ins.flatMap(it => it.element ?? []),
    outs[0]?.to ?? '',
  );
  dropNodes(work, [id]);
}

/** Lets the lines meet in a new gateway. */
export function gather(work: Work, { lines, next }: Gap, tag = TAGS.choice) {
  const id = randomId('join');
  addNode(work, tag, id, next);
  link(work, lines, id);
  addLine(work, id, next);
  reread(work);
  return id;
}

const lacksClose = (card: Card) =>
  card.branches.length ? !card.close && card.linesOut.length > 0 : card.linesOut.length > 1;

/** Gives a closing gateway to each card in this one that has none. Without it, an edit could change where a card ends. */
export function closeAll(work: Work, id: string) {
  for (const inner of within([cardIn(work.flow, id)]).reverse()) {
    const card = work.flow.cards.get(inner.id);
    if (card && lacksClose(card)) gather(work, gapOf(work, card.linesOut));
  }
}

/** The card, with one line out at most. */
export function closed(work: Work, id: string) {
  if (lacksClose(cardIn(work.flow, id))) closeAll(work, id);
  return cardIn(work.flow, id);
}

export function gapOf(work: Work, ids: string[]): Gap {
  return { lines: ids.map(it => elementOf(work, it)), next: work.graph.lines.get(ids[0])?.to ?? '' };
}

/** The lines that leave a card. A step at which the flow just stops gets one; a card that ends the flow has none. */
export function exitsOf(work: Work, card: Card): Gap {
  const stops =
    !card.linesOut.length && !['end', 'back', 'part'].includes(card.kind) && (card.close || !card.branches.length);
  const last = card.kind === 'group' ? card.id : (card.close ?? card.id);
  return stops ? { lines: [addLine(work, last, '')], next: '' } : gapOf(work, card.linesOut);
}

/** The place at which a card stands. The first card and those beside the flow have none. */
export function placeOf(flow: Flow, id: string): Place | undefined {
  const branch = forksAround(flow, id).at(-1)?.branch;
  const steps = branch?.steps ?? flow.steps;
  const earlier = steps[steps.findIndex(it => it.id === id) - 1];
  return earlier ? { after: earlier.id } : branch && { branch: branch.id };
}

export const idAt = (place: Place) => ('after' in place ? place.after : 'branch' in place ? place.branch : place.line);

/** What a card does to the flow: whether some of its ways end in it, and whether one goes on. */
export interface Ways {
  someEnd: boolean;
  goesOn: boolean;
}

/** Opens the place for a card. It refuses a card whose ends would leave other steps unreached, or waiting for ever. */
export function gapAt(work: Work, wanted: Place, ways: Ways): Gap {
  const place = 'line' in wanted ? placeOn(work, wanted.line) : wanted;
  const holder =
    'line' in place
      ? [...work.flow.cards.values()].find(it => it.nodes.includes(work.graph.lines.get(place.line)!.from))
      : undefined;
  const around = forksAround(work.flow, holder?.id ?? idAt(place));
  if (ways.someEnd && around.some(it => it.fork.kind === 'group'))
    throw new Error(t('A stage can’t contain an end. Put it after the stage.', '阶段里不能放结束，请放在阶段之后。'));
  if (ways.someEnd && (holder || around.some(it => it.fork.kind !== 'choice'))) throw endsInParallel();
  const { fork, branch } = around.at(-1) ?? {};
  const isFollowed = !('after' in place) || cardIn(work.flow, place.after).linesOut.length > 0;
  if (!ways.goesOn && isFollowed) {
    if (!fork || (branch!.steps.at(-1) ?? branch!).id !== idAt(place))
      throw new Error(t('An end can only be placed at the end of a branch.', '结束只能放在分支的末尾。'));
    if (!fork.branches.some(it => it !== branch && goesOn(it.steps))) throw noneGoesOn();
    closeAll(work, around[0].fork.id);
  }
  if ('branch' in place) branchIn(work.flow, place.branch);
  const gap = 'after' in place ? exitsOf(work, closed(work, place.after)) : gapOf(work, [idAt(place)]);
  if ('after' in place && cardIn(work.flow, place.after).kind === 'back') throw staysInLoop();
  if (!gap.lines.length)
    throw new Error(
      t('Nothing can follow here, because the process has ended.', '流程到这里已经结束，后面不能再加环节。'),
    );
  return gap;
}

export const endsInParallel = () =>
  new Error(
    t(
      'An end can’t be placed where other branches may run at the same time.',
      '可能有其他分支同时进行的地方不能放结束。',
    ),
  );

export const staysInLoop = () =>
  new Error(
    t(
      'This belongs to its loop and stays in place. To remove the loop, delete the branch that goes back.',
      '它属于所在的循环，位置不能改变。要去掉循环，请删除回到前面的那个分支。',
    ),
  );

export const noneGoesOn = () =>
  new Error(
    t(
      'One branch must continue, or nothing reaches the steps after it.',
      '至少要有一个分支继续，否则后面的环节永远走不到。',
    ),
  );

function placeOn({ flow, graph }: Work, id: string): Place {
  const line = graph.lines.get(id);
  if (!line || graph.nodes.get(line.from)!.element.key === 'eventBasedGateway')
    throw new Error(t('No step can be put on this line.', '这条线上不能加环节。'));
  if (forksAround(flow, id).length) return { branch: id };
  const card = [...flow.cards.values()].findLast(it => it.linesOut.join() === id);
  return card ? { after: card.id } : { line: id };
}

/** Takes a card out of the flow and closes the gap. Its nodes stay in the file. */
export function lift(work: Work, id: string) {
  const place = placeOf(work.flow, id);
  if (!place)
    throw new Error(t('The process begins here, so this stays where it is.', '流程从这里开始，不能移动或删除。'));
  if (cardIn(work.flow, id).kind === 'back') throw staysInLoop();
  if ('after' in place) closed(work, place.after);
  const card = cardIn(work.flow, id);
  const next = card.linesOut.length ? gapOf(work, card.linesOut).next : rejoin(work, card);
  const inside = nodesOf([cardIn(work.flow, id)]);
  const entries = work.graph.nodes.get(id)!.ins.filter(it => !inside.includes(it.from));
  link(
    work,
    entries.map(it => it.element!),
    next,
  );
}

/** The node at which a branch goes on once it has lost its end. It is empty if the branch needs a new end. */
function rejoin(work: Work, card: Card) {
  const around = forksAround(work.flow, card.id);
  if (around.length) {
    closeAll(work, around[0].fork.id);
    const fork = cardIn(work.flow, around.at(-1)!.fork.id);
    if (fork.close) return fork.close;
    // Every branch ends. The end of another branch becomes the end behind the fork.
    const end = fork.branches.map(it => it.steps.at(-1)!).find(it => it.kind === 'end' && it.id !== card.id);
    const lines = end && work.graph.nodes.get(end.id)!.ins.map(it => it.id);
    if (lines) return gather(work, gapOf(work, lines), elementOf(work, fork.id).key);
  }
  if (card.kind === 'end') throw new Error(t('The process needs this end.', '流程需要这个结束。'));
  return '';
}
