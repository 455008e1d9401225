// Where the shapes of a tidy drawing stand. The order of the cards gives it: steps from left to right, branches from top
// to bottom. Nothing here changes the file.

import { flowOf, type Card, type Flow } from './cards';
import { backward, graphOf, idOf, isGateway, isSubProcess, reach, type Graph, type Line, type Node } from './graph';
import {
  around,
  bottom,
  centre,
  grown,
  labelOn,
  labelSize,
  piecesOf,
  right,
  route,
  shifted,
  type Box,
  type Point,
} from './route';
import { all, child, children, get, textOf, type Element } from './xml';

export interface Drawing {
  boxes: Map<string, Box>;
  labels: Map<string, Box>;
  ways: Map<string, Point[]>;
}

const GAP_PX = 40;
const ROW_GAP_PX = 28;
/** The strip of a pool or lane that has its name. */
export const HEAD_PX = 30;
const [TASK, GATEWAY, EVENT] = [
  [120, 68],
  [48, 48],
  [36, 36],
];

/** Something with a size. It reaches `up` and `down` from the line on which it is entered. */
interface Block {
  width: number;
  up: number;
  down: number;
  put(x: number, y: number): void;
}

interface Sheet extends Drawing {
  graph: Graph;
  /** Sub-processes that are drawn as one step. */
  collapsed: Set<string>;
  /** The lines of cards, each with the distance from its source to its level, and the graph of each scope. */
  levels: Map<string, number>;
  graphs: Graph[];
}

const most = (numbers: number[]) => Math.max(0, ...numbers);
const sum = (numbers: number[]) => numbers.reduce((sum, it) => sum + it, 0);

/** The boxes of all nodes and lanes, from the point 0, 0 on. `withWays` adds the lines. A known `flow` saves time. */
export function layOut(scope: Element, collapsed: Set<string>, withWays: boolean, flow?: Flow): Drawing {
  const graph = graphOf(scope);
  const sheet: Sheet = {
    boxes: new Map(),
    labels: new Map(),
    ways: new Map(),
    graph,
    collapsed,
    levels: new Map(),
    graphs: [],
  };
  const block = scopeBlock(sheet, flow);
  block.put(GAP_PX, GAP_PX + block.up);
  const lanes = children(child(scope, 'laneSet'), 'lane');
  if (lanes.length) spread(sheet, lanes, block.width + 2 * GAP_PX);
  if (withWays) for (const it of sheet.graphs) drawLines(sheet, it);
  return sheet;
}

function scopeBlock(sheet: Sheet, { steps, aside } = flowOf(sheet.graph)): Block {
  sheet.graphs.push(sheet.graph);
  const rows = [steps, ...aside.map(it => [it])].map(it => runBlock(sheet, it));
  const levels = levelsOf(rows);
  return {
    width: most(rows.map(it => it.width)),
    up: rows[0].up,
    down: levels.at(-1)! + rows.at(-1)!.down,
    put: (x, y) => rows.forEach((it, at) => it.put(x, y + levels[at])),
  };
}

/** The level of each row, counted from the first. */
function levelsOf(rows: { up: number; down: number }[]) {
  let level = 0;
  return rows.map((it, at) => (level += at && rows[at - 1].down + ROW_GAP_PX + it.up));
}

function runBlock(sheet: Sheet, steps: Card[]): Block {
  const blocks = steps.map(card => {
    if (card.kind === 'part') return partBlock(sheet, card);
    if (card.kind === 'back') return { width: 0, up: 0, down: 0, put() {} };
    for (const id of card.branches.length && !card.close ? [] : card.linesOut) sheet.levels.set(id, 0);
    return card.branches.length && card.kind !== 'group' ? forkBlock(sheet, card) : nodeBlock(sheet, card.id);
  });
  return {
    width: Math.max(0, sum(blocks.map(it => it.width + GAP_PX)) - GAP_PX),
    up: most(blocks.map(it => it.up)),
    down: most(blocks.map(it => it.down)),
    put: (x, y) => blocks.reduce((x, it) => (it.put(x, y), x + it.width + GAP_PX), x),
  };
}

function forkBlock(sheet: Sheet, card: Card): Block {
  const [open, close] = [nodeBlock(sheet, card.id), card.close ? nodeBlock(sheet, card.close, true) : undefined];
  const labels = card.branches.map(it => labelSize(it.name));
  const rows = card.branches.map((branch, at) => {
    const run = runBlock(sheet, branch.steps);
    return { ...run, up: Math.max(run.up, labels[at].height + 4, 30), down: Math.max(run.down, 30) };
  });
  const levels = levelsOf(rows);
  const middle = Math.round((levels[(rows.length - 1) >> 1] + levels[rows.length >> 1]) / 2);
  const lead = open.width + Math.max(GAP_PX - 12, most(labels.map(it => it.width)) + 24);
  const inner = lead + most(rows.map(it => it.width));
  card.branches.forEach((it, at) => sheet.levels.set(it.id, levels[at] - middle));
  return {
    width: inner + (close ? GAP_PX - 12 + close.width : 0),
    up: most([middle + rows[0].up, open.up, close?.up ?? 0]),
    down: levels.at(-1)! - middle + rows.at(-1)!.down,
    put(x, y) {
      open.put(x, y);
      rows.forEach((it, at) => it.put(x + lead, y + levels[at] - middle));
      close?.put(x + inner + GAP_PX - 12, y);
    },
  };
}

/** Lines leave a gateway at its corners, so its name stands between two of them: on the outer side of the fork. */
function nodeBlock(sheet: Sheet, id: string, isClose = false): Block {
  const node = sheet.graph.nodes.get(id)!;
  if (isActivity(node)) return activityBlock(sheet, node);
  const isEvent = !isGateway(node.element);
  const [[width, height], label] = [isEvent ? EVENT : GATEWAY, labelSize(get(node.element, 'name'))];
  const whole = Math.max(width, isEvent ? label.width : label.width + 8 + width / 2);
  return {
    width: whole,
    up: Math.max(height / 2, isEvent ? 0 : height / 2 + label.height),
    down: height / 2 + (isEvent && label.height ? 6 + label.height : 0),
    put(x, y) {
      const left = x + (isEvent ? (whole - width) / 2 : isClose ? 0 : whole - width);
      sheet.boxes.set(id, { x: left, y: y - height / 2, width, height });
      const beside = { x: left + width / 2 + (isClose ? 8 : -8 - label.width), y: y - height / 2 - label.height };
      const below = { x: left + (width - label.width) / 2, y: y + height / 2 + 6 };
      if (label.height) sheet.labels.set(id, { ...label, ...(isEvent ? below : beside) });
    },
  };
}

const isActivity = ({ element }: Node) => !element.key.endsWith('Event') && !isGateway(element);
const edgesOf = (graph: Graph, node: Node) =>
  node.outs
    .map(it => graph.nodes.get(it.to)!)
    .filter(it => it.element.key === 'boundaryEvent' && it.ins.length === 1 && !it.ins[0].id && isActivity(node));

/** A task or sub-process, with the events at its lower edge. */
function activityBlock(sheet: Sheet, node: Node): Block {
  const graph = isSubProcess(node.element) && !sheet.collapsed.has(node.id) ? graphOf(node.element) : undefined;
  const inner = graph?.nodes.size ? scopeBlock({ ...sheet, graph }) : undefined;
  const edges = edgesOf(sheet.graph, node).map(it => ({ id: it.id, label: labelSize(get(it.element, 'name')) }));
  const slots = edges.map(it => Math.max(44, it.label.width + 12));
  const width = most([TASK[0], sum(slots) + 24, inner ? inner.width + 2 * ROW_GAP_PX : 0]);
  const half = inner ? Math.max(inner.up, inner.down) + GAP_PX : TASK[1] / 2;
  return {
    width,
    up: half,
    down: half + most(edges.map(it => 22 + it.label.height)),
    put(x, y) {
      sheet.boxes.set(node.id, { x, y: y - half, width, height: 2 * half });
      inner?.put(x + ROW_GAP_PX, y);
      edges.forEach(({ id, label }, at) => {
        const middle = x + width - 24 - sum(slots.slice(0, at));
        sheet.boxes.set(id, { x: middle - 18, y: y + half - 18, width: 36, height: 36 });
        if (label.height) sheet.labels.set(id, { ...label, x: middle - 6 - label.width, y: y + half + 20 });
      });
    },
  };
}

/** A grid: each node stands to the right of all that lead to it, and each further way out of a node begins a row. */
function partBlock(sheet: Sheet, card: Card): Block {
  const { graph } = sheet;
  const edges = new Set(card.nodes.flatMap(it => edgesOf(graph, graph.nodes.get(it)!).map(it => it.id)));
  const linesOf = (node: Node) =>
    [node, ...edgesOf(graph, node)].flatMap(it => it.outs).filter(it => !edges.has(it.to));
  const leadsOut = reach(
    graph,
    card.linesOut.map(it => graph.lines.get(it)!.from),
    backward,
  );
  const cells = new Map<string, { row: number; column: number; block: Block; lines: Line[] }>();
  const order: string[] = [];
  let rowCount = 0;
  const visit = (id: string, row: number) => {
    const lines = linesOf(graph.nodes.get(id)!);
    cells.set(id, { row, column: 0, block: nodeBlock(sheet, id), lines });
    let isRowFree = !lines.some(it => it.from === id && card.linesOut.includes(it.id));
    for (const line of lines.toSorted((a, b) => +leadsOut.has(b.to) - +leadsOut.has(a.to))) {
      if (cells.has(line.to) || !card.nodes.includes(line.to)) continue;
      visit(line.to, isRowFree && line.from === id ? row : rowCount++);
      isRowFree &&= line.from !== id;
    }
    order.unshift(id);
  };
  for (const id of [card.id, ...card.nodes]) if (!cells.has(id) && !edges.has(id)) visit(id, rowCount++);
  for (const [at, id] of order.entries())
    for (const { to } of cells.get(id)!.lines.filter(it => order.indexOf(it.to) > at))
      cells.get(to)!.column = Math.max(cells.get(to)!.column, cells.get(id)!.column + 1);
  const list = [...cells.values()];
  const roomOf = (it: (typeof list)[0]) =>
    it.block.width + most(it.lines.map(it => labelSize(get(it.element, 'name')).width));
  const widths = Array.from({ length: most(list.map(it => it.column)) + 1 }, (_, at) =>
    most(list.filter(it => it.column === at).map(roomOf)),
  );
  const rows = Array.from({ length: rowCount }, (_, at) => {
    const blocks = list.filter(it => it.row === at).map(it => it.block);
    return { up: most(blocks.map(it => it.up)), down: most(blocks.map(it => it.down)) };
  });
  const [levels, margin] = [levelsOf(rows), card.nodes.length > 1 ? 20 : 0];
  return {
    width: sum(widths) + GAP_PX * (widths.length - 1),
    up: rows[0].up + margin,
    down: levels.at(-1)! + rows.at(-1)!.down + margin,
    put: (x, y) =>
      list.forEach(it => it.block.put(x + sum(widths.slice(0, it.column)) + GAP_PX * it.column, y + levels[it.row])),
  };
}

/** Moves each node into its lane. */
function spread(sheet: Sheet, outermost: Element[], width: number) {
  const { graph, boxes, labels } = sheet;
  const innerOf = (lane: Element) => children(child(lane, 'childLaneSet'), 'lane');
  const leavesOf = (lane: Element): Element[] => (innerOf(lane).length ? innerOf(lane).flatMap(leavesOf) : [lane]);
  const leaves = outermost.flatMap(leavesOf);
  const homes = new Map(leaves.flatMap(lane => children(lane, 'flowNodeRef').map(it => [textOf(it).trim(), lane])));
  const homeOf = (node: Node) => homes.get(get(node.element, 'attachedToRef') || node.id) ?? leaves[0];
  const indent = HEAD_PX * 2;
  const band = (lane: Element, x: number, y: number): number => {
    let end = innerOf(lane).reduce((y, it) => band(it, x + HEAD_PX, y), y);
    if (end === y) {
      const ids = [...graph.nodes.values()].filter(it => homeOf(it) === lane).flatMap(it => all(it.element).map(idOf));
      const own = ids.flatMap(it => [boxes.get(it), labels.get(it)]).filter(it => !!it);
      const area = own.length ? grown(around(own), GAP_PX) : { y: 0, height: 2 * GAP_PX };
      for (const map of [boxes, labels])
        for (const id of ids) if (map.has(id)) map.set(id, shifted(map.get(id)!, { x: indent, y: y - area.y }));
      end += area.height;
    }
    boxes.set(idOf(lane), { x, y, width: width + indent - x, height: end - y });
    return end;
  };
  outermost.reduce((y, it) => band(it, 0, y), 0);
  for (const id of graph.lines.keys()) sheet.levels.delete(id);
}

function drawLines(sheet: Sheet, graph: Graph) {
  const { boxes, labels, ways, levels } = sheet;
  const shapes = [...graph.nodes.keys()].flatMap(it => [boxes.get(it), labels.get(it)]).filter(it => !!it);
  const pieces: Box[] = [];
  for (const it of graph.lines.values()) if (boxes.get(it.to)!.x <= boxes.get(it.from)!.x) levels.delete(it.id);
  for (const line of [...graph.lines.values()].sort((a, b) => +levels.has(b.id) - +levels.has(a.id))) {
    const [from, to, level] = [boxes.get(line.from)!, boxes.get(line.to)!, levels.get(line.id)];
    const target = graph.nodes.get(line.to)!;
    const meets = isGateway(target.element) && target.outs.length < 2;
    const way = level === undefined ? route(from, to, shapes, pieces) : wayOn(from, to, centre(from).y + level, meets);
    ways.set(line.id, way);
    pieces.push(...piecesOf(way));
    const name = get(line.element, 'name').trim();
    if (name) shapes.push(labels.set(line.id, labelOn(way, name, shapes)).get(line.id)!);
  }
}

/** The way of a line of cards. It runs on its level for as long as it can. */
function wayOn(from: Box, to: Box, y: number, meets: boolean): Point[] {
  const [a, b, turn] = [centre(from), centre(to), to.x - GAP_PX / 2];
  const edge = (box: Box) => ({ x: centre(box).x, y: y < box.y ? box.y : bottom(box) });
  const begin = y === a.y ? [{ x: right(from), y }] : [edge(from), { x: a.x, y }];
  if (y === b.y) return [...begin, { x: to.x, y }];
  if (meets && (y < to.y || y > bottom(to))) return [...begin, { x: b.x, y }, edge(to)];
  return [...begin, { x: turn, y }, { x: turn, y: b.y }, { x: to.x, y: b.y }];
}
