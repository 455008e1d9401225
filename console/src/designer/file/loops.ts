// Cards read from top to bottom, so a line that leads back gets a card of its own, which ends its branch.

import type { Card, Flow } from './cards';
import type { Graph, Line, Node } from './graph';

/** The setting of such a card: the id of the card to which it leads. */
export const BACK_TO = 'loop:to';

/** The lines that lead to a node which is on the way to them. */
export function linesBack(graph: Graph, first: Node) {
  const [found, seen, way] = [[] as Line[], new Set<string>(), new Set<string>()];
  const visit = ({ id, outs }: Node) => {
    [seen, way].forEach(it => it.add(id));
    for (const line of outs) {
      if (way.has(line.to) && line.id) found.push(line);
      if (!seen.has(line.to)) visit(graph.nodes.get(line.to)!);
    }
    way.delete(id);
  };
  visit(first);
  return found;
}

const idFor = (line: { id: string }) => `${line.id}>back`;

/** A copy of the graph in which each of these lines ends at a node of its own. */
export function withoutLoops(graph: Graph, back: Line[]): Graph {
  if (!back.length) return graph;
  const nodes = new Map([...graph.nodes].map(([id, it]) => [id, { ...it }]));
  for (const line of back) {
    const [from, head, cut] = [nodes.get(line.from)!, nodes.get(line.to)!, { ...line, to: idFor(line) }];
    from.outs = from.outs.map(it => (it === line ? cut : it));
    [head.ins, head.isHead] = [head.ins.filter(it => it !== line), true];
    const element = { ...head.element, key: 'back', attributes: [], children: [] };
    nodes.set(cut.to, { id: cut.to, element, ins: [cut], outs: [], backTo: head.id });
  }
  return { nodes, lines: graph.lines };
}

/**
 * Finishes the cards that lead back, and gives the lines that have one. It must leave only choices, and at least one.
 * It is called after its branch, because a step that is put before it gives it another line.
 */
export function settleLoops(steps: Flow['steps'], back: Line[]) {
  const settled = new Set<string>();
  const visit = (steps: Card[], inReach: string[], branch?: { id: string }) =>
    steps.forEach((card, at) => {
      const passed = steps.slice(0, at + 1).flatMap(it => (it.kind === 'start' ? [] : it.id));
      for (const it of card.branches) visit(it.steps, card.kind === 'choice' ? [...inReach, ...passed] : [], it);
      if (card.kind !== 'back' || !inReach.includes(card.own[BACK_TO])) return;
      settled.add(card.nodes.pop()!);
      card.id = idFor(branch!);
    });
  visit(steps, []);
  return back.filter(it => settled.has(idFor(it)));
}
