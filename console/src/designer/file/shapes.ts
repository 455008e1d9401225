// The shapes in the file (BPMN DI). A tidy drawing is drawn anew after each edit. Any other drawing keeps its
// arrangement: it opens where a new step stands on its line, and only lines with a new end get a new way.

import type { Flow } from './cards';
import { backward, forward, graphOf, idOf, isSubProcess, reach, referenceOf, type Graph } from './graph';
import { HEAD_PX, layOut, type Drawing } from './layout';
import { isClear, roomsOn, widened, type Ties } from './room';
import {
  around,
  bottom,
  centre,
  freePlace,
  grown,
  labelOn,
  overlap,
  piecesOf,
  right,
  route,
  shifted,
  straight,
  type Box,
  type Point,
} from './route';
import { add, all, child, children, drop, get, rootOf, set, textOf, type Element } from './xml';

/** The drawing that shows a process, as it stands in the file. */
interface Plane extends Drawing {
  scope: Element;
  element?: Element;
  /** The shape or edge of each id. */
  drawn: Map<string, Element>;
  pool?: string;
  collapsed: Set<string>;
}

const MARGIN_PX = 40;
const OF_POINT = ['x', 'y'] as const;
const OF_BOX = [...OF_POINT, 'width', 'height'] as const;
const LOOSE = /^(textAnnotation|dataObjectReference|dataStoreReference|dataObject|dataInput|dataOutput|group)$/;

/** True if the nodes stand where `drawAll` puts them. */
export function isTidy(scope: Element, flow: Flow) {
  const plane = planeOf(scope);
  const nodes = [...graphOf(scope).nodes.keys()];
  if (!nodes.length || !nodes.every(it => plane.boxes.has(it))) return false;
  const { boxes } = layOut(scope, plane.collapsed, false, flow);
  const offsets = nodes.map(id => {
    const [is, tidy] = [plane.boxes.get(id)!, boxes.get(id)!];
    return is.width === tidy.width ? `${Math.round(is.x - tidy.x)} ${Math.round(is.y - tidy.y)}` : id;
  });
  return offsets.every(it => it === offsets[0]);
}

export function drawAll(scope: Element, cards?: Flow) {
  const plane = planeOf(scope);
  const drawing = layOut(scope, plane.collapsed, true, cards);
  const { boxes, labels } = drawing;
  const extent = () => around([{ x: 0, y: 0, width: 0, height: 0 }, ...boxes.values(), ...labels.values()]);
  const lanes = all(scope)
    .filter(it => it.key === 'lane' && boxes.has(idOf(it)))
    .map(it => boxes.get(idOf(it))!);
  const flow = extent();
  // Notes and data stand in a row below the flow.
  let x = 2 * MARGIN_PX;
  for (const id of all(scope)
    .filter(it => LOOSE.test(it.key))
    .map(idOf)) {
    if (plane.boxes.has(id)) boxes.set(id, { ...plane.boxes.get(id)!, x, y: bottom(flow) + MARGIN_PX });
    if (plane.boxes.has(id)) x = right(boxes.get(id)!) + 2 * MARGIN_PX;
  }
  const whole = extent();
  const [width, height] = [right, bottom].map(
    it => it(whole) + (lanes.length && it(whole) === it(flow) ? 0 : MARGIN_PX),
  );
  for (const lane of lanes)
    Object.assign(lane, { width: width - lane.x }, bottom(lane) === bottom(flow) && { height: height - lane.y });
  if (plane.pool) boxes.set(plane.pool, { x: -HEAD_PX, y: 0, width: width + HEAD_PX, height });
  const others = [...plane.boxes].filter(([id]) => !boxes.has(id)).map(([, box]) => box);
  const old = plane.boxes.get(plane.pool ?? '');
  const origin = old ? { x: Math.round(old.x) + HEAD_PX, y: Math.round(old.y) } : { x: 0, y: 0 };
  if (others.some(it => overlap(it, { ...origin, width, height })))
    origin.y = Math.round(bottom(around(others))) + MARGIN_PX;
  const moved = part(drawing, () => true, origin);
  writeDrawing(plane, moved);
  drawTies(plane, id => moved.boxes.has(id) || moved.ways.has(id));
}

/** Draws what has no shape yet, and the lines whose ends differ from those in `old`. */
export function drawChanges(scope: Element, old: Graph) {
  const [graph, first] = [graphOf(scope), planeOf(scope)];
  // An open sub-process whose steps have changed is drawn anew, where it stood.
  const changed = children(scope, 'subProcess').filter(
    it => first.boxes.has(idOf(it)) && !first.collapsed.has(idOf(it)) && hasChanged(it, old),
  );
  const tied = changed.flatMap(it => [...graph.nodes.get(idOf(it))!.ins, ...graph.nodes.get(idOf(it))!.outs]);
  undraw(rootOf(scope), [...changed, ...tied.flatMap(it => it.element ?? [])]);
  const plane = changed.length ? planeOf(scope) : first;
  const isMissing = (id: string) => !plane.boxes.has(id);
  if ([...graph.nodes.keys()].every(isMissing)) return drawAll(scope);
  const stale = [...graph.lines.values()].filter(it => old.lines.get(it.id)?.to !== it.to || !plane.ways.has(it.id));
  const oldWays = new Map(plane.ways);
  for (const { id } of stale) [plane.ways, plane.labels].forEach(it => it.delete(id));
  let tidy: Drawing | undefined;
  for (const id of graph.nodes.keys()) {
    if (!isMissing(id)) continue;
    const group = reach(graph, [id], it => [...forward(it), ...backward(it)].filter(isMissing));
    const entry = [...group].flatMap(it => graph.nodes.get(it)!.ins).find(it => !group.has(it.from));
    const stood = changed.map(idOf).find(it => group.has(it));
    const site = stood ? first.boxes.get(stood) : oldWays.get(entry?.id ?? '');
    drawGroup(plane, graph, group, (tidy ??= layOut(scope, plane.collapsed, true)), site);
  }
  for (const { id, from, to, element } of stale.filter(it => !plane.ways.has(it.id))) {
    const way = route(
      plane.boxes.get(from)!,
      plane.boxes.get(to)!,
      obstaclesOf(plane),
      [...plane.ways.values()].flatMap(piecesOf),
    );
    const name = get(element, 'name').trim();
    writeDrawing(plane, {
      boxes: new Map(),
      ways: new Map([[id, way]]),
      labels: new Map(name ? [[id, labelOn(way, name, obstaclesOf(plane))]] : []),
    });
  }
  drawTies(plane, id => stale.some(it => it.id === id));
}

const hasChanged = (scope: Element, old: Graph) =>
  all(scope).some(it => it.key === 'sequenceFlow' && old.lines.get(idOf(it))?.to !== get(it, 'targetRef'));

/** A closed sub-process may have a drawing of its own. */
export function drawCollapsed(scope: Element, old: Graph) {
  const changed = all(scope).filter(it => it.key === 'subProcess' && hasChanged(it, old));
  for (const it of changed) {
    const { element } = planeOf(it);
    if (element && element !== planeOf(it.parent!).element) drawChanges(it, old);
  }
}

/** Removes the shapes of these elements and of all in them, so that they are drawn anew. */
export function undraw(root: Element, elements: Element[]) {
  const ids = new Set(elements.flatMap(it => all(it).map(idOf)).filter(Boolean));
  for (const it of ids.size ? all(root) : [])
    if (ids.has(referenceOf(it, 'bpmnElement'))) drop(it.key === 'bpmndi:BPMNPlane' ? it.parent! : it);
}

function tiesOf(plane: Plane): Ties {
  const elements = all(rootOf(plane.scope));
  const isOpen = (it: Element) => isSubProcess(it) && it.children.some(it => plane.boxes.has(idOf(it)));
  const frames = elements.filter(it => /^(participant|lane|group)$/.test(it.key) || isOpen(it));
  const edges = elements.filter(it => it.key === 'boundaryEvent');
  return {
    frames: new Set(frames.map(idOf)),
    ends: new Map(elements.filter(it => plane.ways.has(idOf(it))).map(it => [idOf(it), endsOf(it)])),
    hosts: new Map(edges.map(it => [idOf(it), referenceOf(it, 'attachedToRef')])),
  };
}

/**
 * Opens the drawing for something of this size, on an old line or where an old shape stood, and gives its place.
 * `level` is how far below its top it is entered.
 */
function makeRoom(plane: Plane, site: Point[] | Box, size: Box, level: number, isOne: boolean) {
  const ties = tiesOf(plane);
  const grow = (box: Box) => {
    const by = Math.max(0, Math.round(size.width - box.width));
    return { moved: widened(plane, ties, 'x', centre(box).x, by), middle: shifted(centre(box), { x: by / 2, y: 0 }) };
  };
  // Of the frames, only pools and lanes may hold the new shapes.
  const open = new Set(
    [...ties.frames].filter(id => !all(plane.scope).some(it => isSubProcess(it) && idOf(it) === id)),
  );
  for (const { moved, middle } of Array.isArray(site) ? roomsOn(site, size, plane, ties, isOne) : [grow(site)]) {
    const place = { ...size, x: middle.x - size.width / 2, y: middle.y - level };
    const isAcross = (id: string) => {
      const frame = moved.boxes.get(id) ?? plane.boxes.get(id);
      return frame && overlap(frame, place) && (place.y < frame.y || bottom(place) > bottom(frame));
    };
    const isFree = !framesOf(plane).some(isAcross) && isClear(plane, moved, ties.frames, grown(place, 8));
    const covers = (id: string) => !open.has(id) && overlap(moved.boxes.get(id) ?? plane.boxes.get(id)!, place);
    if (!isFree || [...ties.frames].filter(it => plane.boxes.has(it)).some(covers)) continue;
    writeDrawing(plane, moved, true);
    return place;
  }
}

/** Puts nodes that belong together on their line, or else at a free place, arranged as in the tidy drawing. */
function drawGroup(plane: Plane, graph: Graph, group: Set<string>, tidy: Drawing, site?: Point[] | Box) {
  const nodes = [...group].map(it => graph.nodes.get(it)!);
  const inner = nodes.flatMap(it => it.outs).filter(it => it.id && group.has(it.to));
  const ids = new Set([...nodes.flatMap(it => all(it.element).map(idOf)), ...inner.map(it => it.id)]);
  const { boxes, labels, ways } = part(tidy, it => ids.has(it), { x: 0, y: 0 });
  const size = around([...boxes.values(), ...labels.values(), ...[...ways.values()].flatMap(piecesOf)]);
  const entry = nodes.flatMap(it => it.ins).find(it => !group.has(it.from));
  const level = centre(boxes.get(entry?.to ?? nodes[0].id)!).y - size.y;
  const at = (place: Box) =>
    part(tidy, it => ids.has(it), { x: Math.round(place.x - size.x), y: Math.round(place.y - size.y) });
  const room = site && makeRoom(plane, site, size, level, group.size === 1);
  if (room) return writeDrawing(plane, at(room));
  const source = plane.boxes.get(entry?.from ?? '') ?? around(obstaclesOf(plane));
  const next = plane.boxes.get(nodes.flatMap(forward).find(it => !group.has(it)) ?? '');
  const middle = next ? (right(source) + next.x - size.width) / 2 : right(source) + MARGIN_PX;
  const x = Math.max(middle, centre(source).x + MARGIN_PX / 2);
  const y = centre(source).y - level;
  const frames = framesOf(plane).filter(it => plane.boxes.has(it));
  const lane = frames
    .map(it => plane.boxes.get(it)!)
    .findLast(it => overlap(it, { ...centre(source), width: 1, height: 1 }));
  const place = freePlace(
    { ...size, x, y },
    [...obstaclesOf(plane), ...[...plane.ways.values()].flatMap(piecesOf)],
    lane,
  );
  const drawing = at(place);
  const lack = lane ? right(place) + MARGIN_PX / 2 - right(lane) : 0;
  for (const id of lack > 0 ? frames : []) {
    const box = plane.boxes.get(id)!;
    drawing.boxes.set(id, { ...box, width: box.width + lack });
    if (plane.labels.has(id)) drawing.labels.set(id, plane.labels.get(id)!);
  }
  writeDrawing(plane, drawing);
}

/** Tells in which lanes a node is drawn. */
export function lanesAround(scope: Element) {
  const { boxes } = planeOf(scope);
  const lanes = children(scope, 'laneSet').flatMap(it =>
    all(it).filter(it => it.key === 'lane' && boxes.has(idOf(it))),
  );
  return (id: string) =>
    lanes.filter(
      it => boxes.has(id) && overlap(boxes.get(idOf(it))!, { ...centre(boxes.get(id)!), width: 1, height: 1 }),
    );
}

/** The pool and the lanes of the process, the outer ones first. */
const framesOf = ({ scope, pool }: Plane) => [
  pool ?? '',
  ...all(scope)
    .filter(it => it.key === 'lane')
    .map(idOf),
];

function obstaclesOf(plane: Plane) {
  const frames = new Set([
    ...framesOf(plane),
    ...all(rootOf(plane.scope))
      .filter(it => it.key === 'group')
      .map(idOf),
  ]);
  return [...plane.boxes, ...plane.labels].filter(([id]) => !frames.has(id)).map(([, box]) => box);
}

function part(drawing: Drawing, isWanted: (id: string) => boolean, by: Point): Drawing {
  const moved = <T>(map: Map<string, T>, move: (it: T) => T) =>
    new Map([...map].filter(([id]) => isWanted(id)).map(([id, it]) => [id, move(it)]));
  return {
    boxes: moved(drawing.boxes, it => shifted(it, by)),
    labels: moved(drawing.labels, it => shifted(it, by)),
    ways: moved(drawing.ways, way => way.map(it => shifted(it, by))),
  };
}

function endsOf(line: Element) {
  const ends = ['sourceRef', 'targetRef'].map(key => referenceOf(line, key) || textOf(child(line, key)).trim());
  if (line.key.startsWith('data')) ends[+line.key.includes('Input')] = idOf(line.parent);
  return ends;
}

/** Draws the associations and message flows that have no edge, or an end that has moved. */
function drawTies(plane: Plane, hasMoved: (id: string) => boolean) {
  const ways = new Map<string, Point[]>();
  const boxOf = (id: string) =>
    plane.boxes.get(id) ??
    (plane.ways.has(id) ? grown({ ...centre(piecesOf(plane.ways.get(id)!)[0]), width: 0, height: 0 }, 1) : undefined);
  for (const it of [plane.scope, ...children(rootOf(plane.scope), 'collaboration')].flatMap(it => all(it))) {
    if (!/^(association|messageFlow|data(In|Out)putAssociation)$/.test(it.key)) continue;
    const ends = endsOf(it);
    const [from, to] = ends.map(boxOf);
    const isDue = plane.drawn.has(idOf(it)) ? ends.some(hasMoved) : it.key === 'association';
    if (from && to && isDue && idOf(it)) ways.set(idOf(it), straight(from, to));
  }
  if (ways.size) writeDrawing(plane, { boxes: new Map(), labels: new Map(), ways });
}

function planeOf(scope: Element): Plane {
  const root = rootOf(scope);
  const planes = children(root, 'bpmndi:BPMNDiagram').flatMap(it => children(it, 'bpmndi:BPMNPlane'));
  const pools = children(root, 'collaboration').flatMap(it => children(it, 'participant'));
  const pool = pools.find(it => referenceOf(it, 'processRef') === idOf(scope));
  const ids = new Set(scope.children.map(idOf).filter(Boolean));
  const shown = (it: Element) => referenceOf(it, 'bpmnElement');
  const element =
    planes.find(it => it.children.some(it => ids.has(shown(it)))) ??
    planes.find(it => shown(it) === idOf(scope) || (pool && shown(it) === idOf(pool.parent)));
  const drawn = new Map(element?.children.map(it => [shown(it), it]));
  const plane: Plane = {
    scope,
    element,
    drawn,
    collapsed: new Set(),
    boxes: new Map(),
    labels: new Map(),
    ways: new Map(),
  };
  if (pool && (drawn.has(idOf(pool)) || (element && shown(element) === idOf(pool.parent)))) plane.pool = idOf(pool);
  const pointOf = (it: Element) => ({ x: +get(it, 'x'), y: +get(it, 'y') });
  const boxOf = (it: Element) => ({
    x: +get(it, 'x'),
    y: +get(it, 'y'),
    width: +get(it, 'width'),
    height: +get(it, 'height'),
  });
  for (const [id, it] of drawn) {
    const [bounds, label] = [child(it, 'dc:Bounds'), child(child(it, 'bpmndi:BPMNLabel'), 'dc:Bounds')];
    const points = children(it, 'di:waypoint');
    if (bounds) plane.boxes.set(id, boxOf(bounds));
    if (label) plane.labels.set(id, boxOf(label));
    if (points.length > 1) plane.ways.set(id, points.map(pointOf));
  }
  for (const it of all(scope).filter(it => drawn.has(idOf(it)) && isSubProcess(it)))
    if (!it.children.some(it => idOf(it) && drawn.has(idOf(it)))) plane.collapsed.add(idOf(it));
  return plane;
}

/** If the drawing `isMove`, only numbers change. */
function writeDrawing(plane: Plane, drawing: Drawing, isMove = false) {
  let elements: Map<string, Element> | undefined;
  const drawnFor = (id: string, key: string) => {
    const old = plane.drawn.get(id);
    if (old) return old;
    elements ??= new Map(
      all(rootOf(plane.scope))
        .filter(idOf)
        .map(it => [idOf(it), it]),
    );
    const freeId = (wish: string): string => (elements!.has(wish) ? freeId(`${wish}_`) : wish);
    plane.element ??= addPlane(plane.scope, freeId);
    const at = key === 'bpmndi:BPMNShape' ? plane.element.children.findLastIndex(it => it.key === key) + 1 : 0;
    const made = add(plane.element, key, { id: freeId(`${id}_di`), bpmnElement: id }, at || undefined);
    const element = elements.get(id);
    if (element?.key === 'exclusiveGateway') set(made, 'isMarkerVisible', 'true');
    plane.drawn.set(id, made);
    return made;
  };
  const frames = new Set(framesOf(plane));
  const subProcesses = new Map(
    all(plane.scope)
      .filter(isSubProcess)
      .map(it => [idOf(it), it]),
  );
  for (const [id, box] of drawing.boxes) {
    const [isNew, shape, element] = [!plane.drawn.has(id), drawnFor(id, 'bpmndi:BPMNShape'), subProcesses.get(id)];
    if (!isMove && frames.has(id) && (isNew || get(shape, 'isHorizontal') === 'false'))
      set(shape, 'isHorizontal', 'true');
    if (!isMove && element?.children.some(it => drawing.boxes.has(idOf(it)))) set(shape, 'isExpanded', 'true');
    writeNumbers(child(shape, 'dc:Bounds') ?? add(shape, 'dc:Bounds'), box);
    writeLabel(plane, id, drawing.labels.get(id));
    plane.boxes.set(id, box);
  }
  for (const [id, way] of drawing.ways) {
    const edge = drawnFor(id, 'bpmndi:BPMNEdge');
    const points = children(edge, 'di:waypoint');
    const end = () => edge.children.findLastIndex(it => it.key !== 'bpmndi:BPMNLabel') + 1;
    way.forEach((it, at) => writeNumbers(points[at] ?? add(edge, 'di:waypoint', {}, end()), it));
    points.slice(way.length).forEach(drop);
    // Some tools also name the shapes at the ends, which may be others now.
    for (const key of ['sourceElement', 'targetElement']) if (!isMove && get(edge, key)) set(edge, key, undefined);
    writeLabel(plane, id, drawing.labels.get(id));
    plane.ways.set(id, way);
  }
}

function addPlane(scope: Element, freeId: (wish: string) => string) {
  const root = rootOf(scope);
  const at = root.children.findLastIndex(it => it.key !== 'relationship') + 1;
  const diagram = add(root, 'bpmndi:BPMNDiagram', { id: freeId(`${idOf(scope)}_diagram`) }, at);
  return add(diagram, 'bpmndi:BPMNPlane', { id: freeId(`${idOf(scope)}_plane`), bpmnElement: idOf(scope) });
}

function writeLabel(plane: Plane, id: string, box: Box | undefined) {
  const drawn = plane.drawn.get(id)!;
  const label = child(drawn, 'bpmndi:BPMNLabel') ?? (box && add(drawn, 'bpmndi:BPMNLabel'));
  const bounds = child(label, 'dc:Bounds');
  if (box) writeNumbers(bounds ?? add(label!, 'dc:Bounds'), box);
  else if (bounds) drop(label!.attributes.length ? bounds : label!);
  if (box) plane.labels.set(id, box);
  else plane.labels.delete(id);
}

function writeNumbers(element: Element, numbers: Point | Box) {
  for (const key of 'width' in numbers ? OF_BOX : OF_POINT) {
    const [old, wanted] = [get(element, key), (numbers as Box)[key]];
    if (!old || Math.abs(+old - wanted) > 0.5) set(element, key, String(Math.round(wanted)));
  }
}
