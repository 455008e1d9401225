// What an edit must do, said apart from the code that does it: a plain tree of cards, and checks of the text that use
// another XML reader.

import assert from 'node:assert/strict';
import { BpmnModdle } from 'bpmn-moddle';

const moddle = new BpmnModdle();

export const treeOf = steps =>
  steps.map(({ id, kind, own, branches, linesOut }) => ({
    id,
    kind,
    to: own['loop:to'],
    stops: !linesOut.length && !branches.length,
    branches: branches.map(({ id, isOtherwise, steps }) => ({ id, isOtherwise, steps: treeOf(steps) })),
  }));

/** The tree as text. Ids that are not `known` are left out, because an edit makes them at random. */
export function outline(steps, known) {
  const name = it => (known.has(it.id) ? it.id : '');
  const branch = it => `${name(it)}${it.isOtherwise ? '*' : ''}: ${outline(it.steps, known)}`;
  // Of the ends that a part leads to, any one may be the card behind it.
  const card = (it, at) => `${it.kind}<${it.kind === 'end' && steps[at - 1]?.kind === 'part' ? '' : name(it)}>`;
  return steps.map((it, at) => card(it, at) + it.branches.map(it => `(${branch(it)})`).join('')).join(' ');
}

export const flat = steps => steps.flatMap(it => [it, ...it.branches.flatMap(it => flat(it.steps))]);
const stops = card => (card.branches.length ? card.branches.every(it => ends(it.steps)) : card.stops);
const ends = steps => steps.length > 0 && stops(steps.at(-1));
/** True for the way back to a step outside of the card, and for the gateway at which a loop begins. */
export const isOfLoop = card =>
  card.kind === 'again' || flat([card]).some(({ to }) => to && !flat([card]).some(it => it.id === to));

/** The gateway at which a loop begins goes with the last way back to it. */
export function dropUnusedHeads(steps, tree = steps) {
  for (const card of [...steps]) {
    if (card.kind === 'again' && !flat(tree).some(it => it.to === card.id)) steps.splice(steps.indexOf(card), 1);
    for (const it of card.branches) dropUnusedHeads(it.steps, tree);
  }
}
const newEnd = () => ({ kind: 'end', stops: true, branches: [] });

/** The list that holds a card, or that a branch is, with the forks around it. `at` is -1 for a branch. */
function find(steps, id, forks = []) {
  for (const [at, card] of steps.entries()) {
    if (card.id === id) return { steps, at, forks };
    for (const branch of card.branches) {
      const inner = [...forks, { fork: card, branch }];
      const found = branch.id === id ? { steps: branch.steps, at: -1, forks: inner } : find(branch.steps, id, inner);
      if (found) return found;
    }
  }
}

function put(tree, place, card) {
  const { steps, at, forks } = find(tree, place.after ?? place.branch);
  const { fork, branch } = forks.at(-1) ?? {};
  const hasEnd = flat([card]).some(it => it.kind === 'end' || it.hasEnd);
  if (at >= 0 && stops(steps[at])) return false;
  if (hasEnd && forks.some(it => it.fork.kind !== 'choice')) return false;
  if (stops(card) && (at < steps.length - 1 || !fork?.branches.some(it => it !== branch && !ends(it.steps))))
    return false;
  return steps.splice(at + 1, 0, card);
}

function take(tree, id) {
  const { steps, at, forks } = find(tree, id);
  const [card, { fork, branch } = {}] = [steps[at], forks.at(-1)];
  if ((steps === tree && !at) || card.kind === 'back') return false;
  const isAlone = stops(card) && (!fork || stops(fork));
  const other = isAlone && fork?.branches.find(it => it !== branch && it.steps.at(-1).kind === 'end');
  if (isAlone && !other && card.kind === 'end') return false;
  for (const it of flat(tree)) if (it.to === id && !flat([card]).includes(it)) it.to = steps[at + 1].id;
  steps.splice(at, 1, ...(isAlone && !other ? [newEnd()] : []));
  if (other) find(tree, fork.id).steps.push(other.steps.pop());
  return card;
}

/** Each changes the tree as the edit of its name must change the file. False means that the edit must be refused. */
export const EDITS = {
  insert: put,
  remove: take,
  move(tree, id, place) {
    const [target, { steps, at, forks }] = [place.after ?? place.branch, find(tree, id)];
    if (target === id || target === (steps[at - 1] ?? forks.at(-1)?.branch)?.id) return true;
    if (find([steps[at]], target) || isOfLoop(steps[at])) return false;
    const card = take(tree, id);
    return card && put(tree, place, card);
  },
  addBranch(tree, id) {
    const fork = flat(tree).find(it => it.id === id);
    if (fork.kind === 'group') return false;
    const branch = { steps: stops(fork) ? [newEnd()] : [] };
    return fork.branches.splice(fork.branches.length - fork.branches.at(-1).isOtherwise, 0, branch);
  },
  removeBranch(tree, id) {
    const { fork, branch } = find(tree, id).forks.at(-1);
    const others = fork.branches.filter(it => it !== branch);
    if (others.every(it => it.steps.at(-1)?.kind === 'back')) return false;
    if (!stops(fork) && others.every(it => ends(it.steps))) return false;
    if (others.length > 1) return !branch.isOtherwise && (fork.branches = others);
    const { steps, at } = find(tree, fork.id);
    for (const it of flat(tree)) if (it.to === fork.id) it.to = (others[0].steps[0] ?? steps[at + 1])?.id;
    return steps.splice(at, 1, ...others[0].steps);
  },
  moveBranch(tree, id, by) {
    const { fork, branch } = find(tree, id).forks.at(-1);
    const at = fork.branches.indexOf(branch);
    return fork.branches.splice(Math.max(0, at + by), 0, ...fork.branches.splice(at, 1));
  },
  setForkKind(tree, id, kind) {
    const fork = flat(tree).find(it => it.id === id);
    if (kind === fork.kind || fork.kind === 'group') return true;
    const leaves = ({ steps }) => flat(steps).some(({ to }) => to && !flat(steps).some(it => it.id === to));
    if (kind !== 'choice' && fork.branches.some(leaves)) return false;
    if (kind !== 'choice' && flat([fork]).some(it => it.kind === 'end' || it.hasEnd)) return false;
    const otherwise = fork.branches.findLast(it => !it.steps.length) ?? fork.branches.at(-1);
    if (kind === 'both' || fork.kind === 'both')
      for (const it of fork.branches) it.isOtherwise = kind !== 'both' && it === otherwise;
    return (fork.kind = kind);
  },
};

const TOKEN = /<!--.*?-->|<!\[CDATA\[.*?\]\]>|<\?.*?\?>|<(?:"[^"]*"|'[^']*'|[^>"'])*>|[^<]+/gs;
const valueIn = (tag, name) => new RegExp(`\\s${name}\\s*=\\s*(["'])(?:\\w+:)?(.*?)\\1`, 's').exec(tag)?.[2];

/** The text without the elements for which `isCut(name, attribute)` holds, and without the space before them. */
export function without(xml, isCut) {
  let [kept, depth] = [[], 0];
  for (const token of xml.match(TOKEN)) {
    const name = /^<(?:[\w.-]+:)?([\w.-]+)/.exec(token)?.[1];
    const isSkipped = depth > 0 || (name && isCut(name, it => valueIn(token, it)));
    if (!isSkipped) kept.push(token);
    else if (!depth && !kept.at(-1).trim()) kept.pop();
    if (isSkipped) depth += name ? +!token.endsWith('/>') : -token.startsWith('</');
  }
  // An element may have lost its last child, or got its first.
  return kept.join('').replace(/(<([\w:]+)(?:"[^"]*"|'[^']*'|[^>"'])*)(?<!\/)>\s*<\/\2>/g, '$1/>');
}

const overlap = (a, b) => a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;
const touches = ({ x, y }, box) => overlap({ x: x - 2, y: y - 2, width: 4, height: 4 }, box);

/** What is wrong with the references and shapes of a process, as another reader sees them. */
export async function flawsOf(xml, key) {
  const { rootElement, warnings } = await moddle.fromXML(xml);
  const process = rootElement.rootElements.find(it => it.id === key);
  const planes = (rootElement.diagrams ?? []).flatMap(it => it.plane.planeElement ?? []);
  const drawn = new Map(planes.map(it => [it.bpmnElement, it]));
  const flaws = warnings.map(it => it.message.replace(/line: \d+|column: \d+/g, ''));
  const inside = it => (it.flowElements ?? []).flatMap(it => [it, ...(drawn.get(it)?.isExpanded ? inside(it) : [])]);
  const nodes = inside(process).filter(it => it.$instanceOf('bpmn:FlowNode'));
  const lines = inside(process).filter(it => it.$type === 'bpmn:SequenceFlow');
  const inLanes = process.laneSets?.flatMap(it => it.lanes ?? []).flatMap(it => it.flowNodeRef ?? []) ?? [];
  const hasMentions = nodes.some(it => it.incoming || it.outgoing);
  const ids = list =>
    list
      ?.map(it => it.id)
      .sort()
      .join() ?? '';
  for (const it of [...nodes, ...lines]) if (!drawn.has(it)) flaws.push(`${it.id} has no shape`);
  for (const node of nodes) {
    const [ins, outs] = ['targetRef', 'sourceRef'].map(end => lines.filter(it => it[end] === node));
    if (hasMentions && ids(node.incoming) + ids(node.outgoing) !== ids(ins) + ids(outs))
      flaws.push(`${node.id} names wrong lines`);
    if (node.default && !outs.includes(node.default)) flaws.push(`${node.id} has a wrong default`);
    if (inLanes.length && inLanes.includes(node) !== (node.$parent === process))
      flaws.push(`${node.id} is in no lane, or in one from inside a sub-process`);
  }
  for (const line of lines.filter(it => [it, it.sourceRef, it.targetRef].every(it => drawn.has(it)))) {
    const [way, from, to] = [drawn.get(line).waypoint, drawn.get(line.sourceRef), drawn.get(line.targetRef)];
    if (!touches(way[0], from.bounds) || !touches(way.at(-1), to.bounds)) flaws.push(`${line.id} misses its ends`);
  }
  const shapes = nodes.filter(it => !it.attachedToRef).map(it => [it.id, drawn.get(it)?.bounds, it]);
  const labels = [...nodes, ...lines].map(it => [`label of ${it.id}`, drawn.get(it)?.label?.bounds, it]);
  const isIn = (it, frame) => Boolean(it.$parent) && (it.$parent === frame || isIn(it.$parent, frame));
  const boxes = [...shapes, ...labels].filter(it => it[1]);
  for (const [at, [one, box, own]] of boxes.entries())
    for (const [other, second, theirs] of boxes.slice(0, at))
      if (overlap(box, second) !== (isIn(own, theirs) || isIn(theirs, own)))
        flaws.push(`${one} covers ${other}, or is outside of it`);
  return flaws;
}

/** Fails unless every node of the process is in exactly one card. */
export async function hasEveryNodeOnce(process) {
  const { rootElement } = await moddle.fromXML(process.xml);
  const inside = ({ flowElements = [] }) =>
    flowElements.flatMap(it => [it, ...(process.cards.get(it.id)?.kind === 'group' ? inside(it) : [])]);
  const elements = inside(rootElement.rootElements.find(it => it.id === process.id));
  const nodes = elements.filter(it => it.$instanceOf('bpmn:FlowNode')).map(it => it.id);
  assert.deepEqual([...process.cards.values()].flatMap(it => it.nodes).sort(), nodes.sort());
}
