// What has to follow a change of the flow, so that the file stays sound: names of steps in rules, outcomes of ends,
// `incoming` and `outgoing`, lanes, and whatever was attached to a node that is gone.

import { t } from '../../words';
import { firstFormOf, forksAround, isParallel, type Flow } from './cards';
import { messagesNamed } from './events';
import { backward, forward, idOf, isNode, reach, referenceOf, type Graph, type Node } from './graph';
import { addInOrder } from './settings';
import { drawAll, drawChanges, drawCollapsed, lanesAround, undraw } from './shapes';
import { bypass, elementOf, idsOf, nodesOf, reread, type Work } from './work';
import { add, all, child, children, drop, get, set, setText, textOf, write, type Element } from './xml';

/** The attribute with which each rule names steps. */
export const NAMING: Record<string, string> = {
  'quorate:return': 'to',
  'quorate:approval': 'onReject',
  'quorate:participant': 'handlerOf',
  'quorate:copy': 'handlerOf',
};
const WORDS = ['previous', 'initiator', 'signer', 'none', 'line', 'finish'];
/** The id is the first or the second group. */
export const DECISION = /\bdecisions\s*(?:\.\s*([\p{L}\p{N}_]+)|\[\s*["']([^"']+)["']\s*\])/gu;

export const listOf = (text: string) =>
  text
    .split(',')
    .map(it => it.trim())
    .filter(Boolean);

/** The texts of an element that are expressions. */
export function expressionsOf(element: Element) {
  const text = element.last && !element.children.length ? textOf(element) : '';
  const isExpression = (it: string) => /^\s*=|[$#]\{/.test(it) || (it === text && /^condition/.test(element.key));
  return [...element.attributes.map(it => it.value), text].filter(isExpression);
}

/** Gives the new text of the file. */
export function finish(work: Work) {
  reread(work);
  mendLoops(work);
  const ids = idsOf(work.scope);
  mendNames(work, ids);
  for (const id of work.placed) mendReturn(work, id);
  if (lacksOutcomes(work.scope)) giveOutcomes(work.scope);
  mendMentions(work);
  const rehomed = [...work.homes].flatMap(([it, home]) => (it.parent === home ? [] : it));
  undraw(work.root, rehomed);
  mendLanes(work, rehomed.map(idOf));
  const named = messagesNamed(work.root);
  for (const it of children(work.root, 'message'))
    if (work.old.messages.includes(idOf(it)) && !named.includes(idOf(it))) drop(it);
  dropAttached(
    work.root,
    [...work.old.ids].filter(it => !ids.has(it)),
  );
  if (work.old.isTidy) drawAll(work.scope, work.flow);
  else drawChanges(work.scope, work.old.graph);
  if (!work.old.isTidy) followLanes(work);
  drawCollapsed(work.scope, work.old.graph);
  return write(work.root);
}

/** The gateway at which a loop began goes with the last way back to it. */
function mendLoops(work: Work) {
  for (const { id, kind } of work.old.flow.cards.values()) {
    if (kind !== 'again' || !work.graph.nodes.has(id)) continue;
    const behind = reach(work.graph, [id], forward);
    if (work.graph.nodes.get(id)!.ins.some(it => behind.has(it.from))) continue;
    bypass(work, id);
    reread(work);
  }
}

const groupsOf = (flow: Flow) => [...flow.cards.values()].filter(it => it.kind === 'group');

const endsOf = (scope: Element) => children(scope, 'endEvent');

/** The engine wants an outcome at each end if a process has several ends and any of its rules. */
export function lacksOutcomes(scope: Element) {
  const isRule = (it: Element) => /^quorate:(approval|return|deadline|copy|field|policies)$/.test(it.key);
  const isOurs = (it: Element) => isRule(it) || get(it, 'quorate:outcome') || get(it, 'quorate:outcomeClass');
  const ends = endsOf(scope);
  return ends.length > 1 && ends.some(it => !get(it, 'quorate:outcome')) && all(scope).some(isOurs);
}

/** An end without an outcome had its id as outcome, so callers see no change. */
export function giveOutcomes(scope: Element) {
  for (const end of endsOf(scope)) if (!get(end, 'quorate:outcome')) set(end, 'quorate:outcome', idOf(end));
}

/** Tells whether the step with an id is there, and comes before a node. */
function precedence({ graph, flow }: { graph: Graph; flow: Flow }, ids: Set<string>) {
  const earlier = new Map<string, Set<string>>();
  const [shown, groups] = [new Set([...flow.cards.values()].flatMap(it => it.nodes)), groupsOf(flow)];
  // Going backwards, a group is entered at its end, and left at its start.
  const before = (node: Node) => [
    ...backward(node).map(id => groups.find(it => it.id === id)?.close ?? id),
    ...groups.filter(it => it.nodes[1] === node.id).map(it => it.id),
  ];
  return (id: string, node: string) => {
    if (!shown.has(id) || !graph.nodes.get(node)?.ins.length) return ids.has(id);
    if (!earlier.has(node)) earlier.set(node, reach(graph, [node], before));
    return earlier.get(node)!.has(id);
  };
}

const isInFlow = (it: Element) => isNode(it) || it.key === 'sequenceFlow';

/** A way back that has lost its step leads to the initiator. People and conditions can't be guessed, so they refuse. */
function mendNames(work: Work, ids: Set<string>) {
  const [was, is] = [precedence(work.old, work.old.ids), precedence(work, ids)];
  const [oldForm, form] = [firstFormOf(work.old.flow)?.id, firstFormOf(work.flow)?.id];
  const groups = groupsOf(work.flow).map(it => elementOf(work, it.id));
  const holders = [work.scope.children, ...groups.map(it => it.children.filter(isInFlow))].flat();
  for (const holder of holders.filter(it => !groups.includes(it))) {
    const node = holder.key === 'sequenceFlow' ? get(holder, 'sourceRef') : idOf(holder);
    const isNew = node && !work.old.ids.has(node);
    const isLost = (id: string) => !WORDS.includes(id) && (isNew || was(id, node)) && !is(id, node);
    const home = form && form !== node && is(form, node) ? form : 'initiator';
    for (const element of all(holder)) {
      const isReader =
        element.last.includes('decisions') || element.attributes.some(it => it.value.includes('decisions'));
      if (!isReader && !NAMING[element.key]) continue;
      const read = expressionsOf(element).flatMap(it => [...it.matchAll(DECISION)].map(it => it[1] ?? it[2]));
      const key = NAMING[element.key];
      const named = key ? listOf(get(element, key)) : [];
      const needed = [...read, ...(key === 'handlerOf' ? named : [])].find(isLost);
      if (needed) throw isNeeded(work, needed, holder);
      if (key === 'handlerOf') continue;
      const isHome = (id: string) => (id === 'initiator' ? work.placed.has(node) : id === oldForm && isLost(id));
      const kept = named.map(it => (isHome(it) ? home : it)).filter(it => !isLost(it));
      if (kept.join() === named.join()) continue;
      set(element, key, [...new Set(kept)].join(', ') || home);
      work.placed.add(node);
    }
  }
}

function isNeeded(work: Work, id: string, holder: Element) {
  const step = get(work.old.graph.nodes.get(id)?.element, 'name') || id;
  const source = work.graph.nodes.get(get(holder, 'sourceRef'))?.element;
  const reader = [holder, source, work.scope].map(it => get(it, 'name')).find(Boolean) ?? idOf(holder);
  return new Error(
    t(
      `“${reader}” needs the step “${step}” before it. Change “${reader}” first.`,
      `“${reader}”需要前面有“${step}”这一步。请先修改“${reader}”。`,
    ),
  );
}

/** A return out of a parallel part ends the other branches. Otherwise all behind the join would come twice. */
function mendReturn(work: Work, id: string) {
  const branch = forksAround(work.flow, id).findLast(it => isParallel(it.fork))?.branch;
  if (!branch || work.flow.cards.get(id)?.kind !== 'ask') return;
  const rules = child(elementOf(work, id), 'extensionElements');
  const back = child(rules, 'quorate:return');
  const targets = [
    ...(back ? listOf(get(back, 'to') || 'initiator') : []),
    get(child(rules, 'quorate:approval'), 'onReject'),
  ];
  const inside = ['', 'signer', 'none', 'line', 'finish', ...nodesOf(branch.steps)];
  if (targets.every(it => inside.includes(it))) return;
  const rule = back ?? add(rules!, 'quorate:return');
  set(rule, 'outOfParallel', 'true');
  set(rule, 'siblings', 'cancel');
}

/** Keeps `incoming` and `outgoing` right, if the file has them. */
function mendMentions({ graph, old }: Work) {
  const mentions = (it: Element) => child(it, 'incoming') ?? child(it, 'outgoing');
  if (![...old.graph.nodes.values()].some(it => mentions(it.element))) return;
  for (const node of graph.nodes.values())
    for (const [key, side] of [
      ['incoming', 'ins'],
      ['outgoing', 'outs'],
    ] as const) {
      const [before, now] = [old.graph.nodes.get(node.id), node].map(
        it => it?.[side].map(it => it.id).filter(Boolean) ?? [],
      );
      if (before.join() === now.join()) continue;
      const elements = children(node.element, key);
      const isReordered = before.length === now.length && before.every(it => now.includes(it));
      const stale = elements.filter(it => isReordered || !now.includes(textOf(it).trim()));
      const missing = now.filter(id => isReordered || !elements.some(it => textOf(it).trim() === id));
      for (const id of missing) setText(stale.shift() ?? addInOrder(node.element, key), id);
      stale.forEach(drop);
    }
}

/** A new node stands in the lanes of the nearest node before it. So does one that has left or entered a group. */
function mendLanes({ scope, graph, old }: Work, rehomed: string[]) {
  const references = children(scope, 'laneSet')
    .flatMap(it => all(it))
    .filter(it => it.key === 'flowNodeRef');
  if (!references.length) return;
  for (const it of references) if (rehomed.includes(textOf(it).trim())) drop(it);
  const naming = (id: string) => (rehomed.includes(id) ? [] : references.filter(it => textOf(it).trim() === id));
  for (const id of [...graph.nodes.keys()].filter(it => !old.ids.has(it) || rehomed.includes(it))) {
    const near = [...reach(graph, [id], backward), ...reach(graph, [id], forward)].find(it => naming(it).length);
    for (const { parent } of naming(near ?? '')) putInLane(parent!, id);
  }
}

function putInLane(lane: Element, id: string) {
  const at = lane.children.findLastIndex(it => it.key === 'flowNodeRef') + 1;
  setText(add(lane, 'flowNodeRef', {}, at || undefined), id);
}

/** The room for a new node may have been found where its line runs through another lane. */
function followLanes({ scope, old }: Work) {
  const references = children(scope, 'laneSet').flatMap(it => all(it).filter(it => it.key === 'flowNodeRef'));
  const added = references.filter(it => !old.ids.has(textOf(it).trim()));
  const around = added.length ? lanesAround(scope) : () => [];
  for (const id of new Set(added.map(it => textOf(it).trim()))) {
    const [lanes, own] = [around(id), added.filter(it => textOf(it).trim() === id)];
    if (!lanes.length || own.every(it => lanes.includes(it.parent!))) continue;
    own.forEach(drop);
    lanes.forEach(it => putInLane(it, id));
  }
}

/** Removes the shapes, associations, message flows and places in lanes of what is gone. */
function dropAttached(root: Element, gone: string[]) {
  if (!gone.length) return;
  const attached = all(root).filter(it => {
    if (it.key === 'flowNodeRef') return gone.includes(textOf(it).trim());
    const keys = it.key === 'association' || it.key === 'messageFlow' ? ['sourceRef', 'targetRef'] : ['bpmnElement'];
    return keys.some(key => gone.includes(referenceOf(it, key)));
  });
  for (const it of attached) drop(it.key === 'bpmndi:BPMNPlane' ? it.parent! : it);
  dropAttached(
    root,
    attached
      .filter(it => !it.key.includes(':'))
      .map(idOf)
      .filter(Boolean),
  );
}
