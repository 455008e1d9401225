// Makes room for a new step on a line of a drawing: all that lies beyond a cut through the line moves on by the same
// distance, and frames that span the cut grow. Nothing here changes the file.

import type { Drawing } from './layout';
import { centre, grown, overlap, shifted, type Box, type Point } from './route';

type Axis = 'x' | 'y';
const EXTENT = { x: 'width', y: 'height' } as const;
const GAP_PX = 36;

/** What the shapes have to do with each other. */
export interface Ties {
  /** Pools, lanes and open sub-processes. */
  frames: Set<string>;
  /** The shapes at both ends of each line, and the step of each event at an edge. */
  ends: Map<string, string[]>;
  hosts: Map<string, string>;
}

export interface Room {
  /** What has moved. */
  moved: Drawing;
  /** The middle of the room, on the line. */
  middle: Point;
}

/** The places along a line that could take something of this size, the most natural one first. */
export function roomsOn(way: Point[], size: Box, drawing: Drawing, ties: Ties, mayTurn: boolean): Room[] {
  const pieces = way.slice(1).map((to, at) => {
    const from = way[at];
    const axis: Axis = Math.abs(to.x - from.x) >= Math.abs(to.y - from.y) ? 'x' : 'y';
    return { from, to, axis, length: Math.abs(to[axis] - from[axis]) };
  });
  return pieces
    .filter(it => mayTurn || (it.axis === 'x' && it.to.x > it.from.x))
    .sort((a, b) => a.axis.localeCompare(b.axis) || b.length - a.length)
    .flatMap(({ from, to, axis, length }) => {
      const [cut, needed] = [{ x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 }, size[EXTENT[axis]] + 2 * GAP_PX];
      return [...new Set([Math.max(0, needed - length), needed])].map(Math.round).map(by => ({
        moved: widened(drawing, ties, axis, cut[axis], by),
        middle: { ...cut, [axis]: cut[axis] + by / 2 },
      }));
    });
}

/** The shapes, labels and lines that move or grow if a gap of this width opens at the cut. */
export function widened({ boxes, labels, ways }: Drawing, ties: Ties, axis: Axis, cut: number, by: number): Drawing {
  const moved: Drawing = { boxes: new Map(), labels: new Map(), ways: new Map() };
  if (!by) return moved;
  const [extent, step] = [EXTENT[axis], { x: 0, y: 0, [axis]: by }];
  const follows = (id: string) => {
    const box = boxes.get(ties.hosts.get(id) ?? id) ?? boxes.get(id)!;
    return (ties.frames.has(id) ? box : centre(box))[axis] > cut;
  };
  for (const [id, box] of boxes) {
    if (follows(id)) moved.boxes.set(id, shifted(box, step));
    else if (ties.frames.has(id) && box[axis] + box[extent] > cut)
      moved.boxes.set(id, { ...box, [extent]: box[extent] + by });
  }
  for (const [id, way] of ways) {
    // A point in line with the shape at an end stays with that shape.
    const ends = (ties.ends.get(id) ?? []).map(it => (boxes.has(it) && !ties.frames.has(it) ? it : ''));
    const isAt = (end: string, point: Point) => {
      const box = end && grown(boxes.get(end)!, 2);
      return box && point[axis] >= box[axis] && point[axis] <= box[axis] + box[extent];
    };
    const next = way.map((point, at) => {
      const end = (at * 2 < way.length ? ends : ends.toReversed()).find(it => isAt(it, point));
      return (end ? follows(end) : point[axis] > cut) ? shifted(point, step) : point;
    });
    if (next.some((it, at) => it !== way[at])) moved.ways.set(id, next);
  }
  for (const [id, box] of labels) {
    const goes = boxes.has(id) ? follows(id) : moved.ways.has(id) && centre(box)[axis] > cut;
    if (moved.boxes.has(id) || moved.ways.has(id)) moved.labels.set(id, goes ? shifted(box, step) : box);
  }
  return moved;
}

/** True if the move lets no shapes or labels cover each other that did not before, and leaves this box free. */
export function isClear(drawing: Drawing, moved: Drawing, frames: Set<string>, free: Box) {
  const pairs = (['boxes', 'labels'] as const).flatMap(kind =>
    [...drawing[kind]].filter(([id]) => !frames.has(id)).map(([id, box]) => [box, moved[kind].get(id) ?? box]),
  );
  return pairs.every(
    ([was, is]) => !overlap(is, free) && (is === was || pairs.every(it => !overlap(is, it[1]) || overlap(was, it[0]))),
  );
}
