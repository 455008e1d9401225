// Geometry: boxes, the size of a label, the way of a line between shapes, and a free place among them.

export interface Point {
  x: number;
  y: number;
}

export interface Box extends Point {
  width: number;
  height: number;
}

/** Viewers break a label at about this width. */
const LABEL_WIDTH_PX = 90;
const STEP_PX = 20;

export const right = (box: Box) => box.x + box.width;
export const bottom = (box: Box) => box.y + box.height;
export const centre = (box: Box): Point => ({ x: box.x + box.width / 2, y: box.y + box.height / 2 });
export const shifted = <T extends Point>(it: T, by: Point): T => ({ ...it, x: it.x + by.x, y: it.y + by.y });
export const overlap = (a: Box, b: Box) => a.x < right(b) && b.x < right(a) && a.y < bottom(b) && b.y < bottom(a);

export function grown({ x, y, width, height }: Box, by: number): Box {
  return { x: x - by, y: y - by, width: width + 2 * by, height: height + 2 * by };
}

export function around(boxes: Box[]): Box {
  const [x, y] = [Math.min(...boxes.map(it => it.x)), Math.min(...boxes.map(it => it.y))];
  return { x, y, width: Math.max(...boxes.map(right)) - x, height: Math.max(...boxes.map(bottom)) - y };
}

/** Each piece of a line as a box. */
export const piecesOf = (way: Point[]): Box[] =>
  way.slice(1).map(({ x, y }, at) => {
    const from = way[at];
    return {
      x: Math.min(x, from.x),
      y: Math.min(y, from.y),
      width: Math.abs(x - from.x),
      height: Math.abs(y - from.y),
    };
  });

export function labelSize(name: string) {
  let [line, lines, widest] = [0, name.trim() ? 1 : 0, 0];
  for (const word of name.trim().match(/[!-\u2e7f]{1,13} ?|[^]/g) ?? []) {
    const width = word > '\u2e80' ? 13 : word.length * 7 + word.replace(/[^A-Zmw]/g, '').length * 3;
    if (word === '\n' || (line && line + width > LABEL_WIDTH_PX)) [line, lines] = [0, lines + 1];
    widest = Math.max(widest, (line += width));
  }
  return { width: Math.min(LABEL_WIDTH_PX, widest && 2 * Math.ceil(widest / 2) + 4), height: lines * 14 };
}

/** The label of a line stands above the beginning of its longest level piece, or as near to it as the shapes allow. */
export function labelOn(way: Point[], name: string, shapes: Box[]): Box {
  const piece = piecesOf(way).reduce((best, it) => (it.width > best.width ? it : best));
  const size = labelSize(name);
  const wish = { ...size, x: piece.x + 8, y: (piece.width ? piece.y : centre(piece).y) - size.height - 4 };
  if (!shapes.some(it => overlap(it, wish))) return wish;
  return freePlace(
    wish,
    [...shapes, ...piecesOf(way)].map(it => grown(it, 2 - STEP_PX)),
  );
}

/** The shortest way with right angles that crosses no shape and runs along none of the `pieces`, if there is one. */
export function route(from: Box, to: Box, shapes: Box[], pieces: Box[]) {
  const area = grown(around([from, to]), 12 * STEP_PX);
  const near = shapes.filter(it => overlap(it, area));
  const walls = near.map(it => grown(it, it === from || it === to ? -1 : 4));
  const lines = pieces.filter(it => overlap(it, area)).map(it => grown(it, 3));
  let best = { way: [centre(from), centre(to)], cost: Infinity };
  for (const way of waysBetween(from, to, near)) {
    let cost = 30 * way.length;
    for (const piece of piecesOf(way)) {
      cost += piece.width + piece.height;
      if (cost >= best.cost) break;
      for (const it of walls) if (overlap(it, piece)) cost += 2000;
      for (const it of lines)
        if (overlap(it, piece)) cost += it.width > it.height === piece.width > piece.height ? 300 : 40;
    }
    if (cost < best.cost) best = { way, cost };
  }
  return best.way;
}

function waysBetween(from: Box, to: Box, shapes: Box[]) {
  const [a, b] = [centre(from), centre(to)];
  const [out, into] = b.x >= a.x ? [right(from), to.x] : [from.x, right(to)];
  const edge = (box: Box, y: number) => (y < centre(box).y ? box.y : bottom(box));
  const ways = [
    [a.x, edge(from, b.y), a.x, b.y, into, b.y],
    [out, a.y, b.x, a.y, b.x, edge(to, a.y)],
    ...[out + STEP_PX, (out + into) / 2, into - STEP_PX].map(x => [out, a.y, x, a.y, x, b.y, into, b.y]),
  ];
  if (a.y === b.y) ways.unshift([out, a.y, into, b.y]);
  const span = around([from, to]);
  const whole = around([span, ...shapes.filter(it => it.x < right(span) && right(it) > span.x)]);
  const levels = [span, whole].flatMap(it => [1, 2, 3].flatMap(n => [it.y - n * STEP_PX, bottom(it) + n * STEP_PX]));
  const [exit, entry] = [right(from) + STEP_PX, to.x - STEP_PX];
  for (const y of [(edge(from, b.y) + edge(to, a.y)) / 2, ...levels]) {
    const begins = [
      [a.x, edge(from, y), a.x, y],
      [right(from), a.y, exit, a.y, exit, y],
    ];
    const ends = [
      [b.x, y, b.x, edge(to, y)],
      [entry, y, entry, b.y, to.x, b.y],
    ];
    for (const begin of begins)
      for (const end of ends) if (begin.at(-2) !== end[0] || from !== to) ways.push([...begin, ...end]);
  }
  const pointsOf = (way: number[]) => way.flatMap((x, at) => (at % 2 ? [] : [{ x, y: way[at + 1] }]));
  return ways
    .map(it => pointsOf(it).filter((it, at, all) => it.x !== all[at - 1]?.x || it.y !== all[at - 1].y))
    .filter(it => it.length > 1);
}

/** A straight line from the edge of one box to that of another. */
export function straight(from: Box, to: Box) {
  const onEdge = (box: Box, towards: Point) => {
    const at = centre(box);
    const [x, y] = [towards.x - at.x, towards.y - at.y];
    const part = Math.min(1, box.width / 2 / (Math.abs(x) || 1), box.height / 2 / (Math.abs(y) || 1));
    return shifted(at, { x: x * part, y: y * part });
  };
  return [onEdge(from, centre(to)), onEdge(to, centre(from))];
}

/** The nearest place to `wish` that nothing has taken, in the lane if there is one. A lane can grow to the right. */
export function freePlace(wish: Box, taken: Box[], lane?: Box): Box {
  const fits = (it: Box) => !lane || (it.x >= lane.x + 40 && it.y >= lane.y + 5 && bottom(it) <= bottom(lane) - 5);
  const walls = taken.map(it => grown(it, STEP_PX));
  const y = lane ? centre(lane).y - wish.height / 2 : wish.y;
  let best = { place: { ...wish, x: right(around([wish, ...walls])) + STEP_PX, y }, cost: Infinity };
  const steps = Array.from({ length: 61 }, (_, at) => (at % 2 ? at + 1 : -at) * (STEP_PX / 2));
  for (const x of steps)
    for (const y of steps) {
      // The flow reads from left to right, so a place further left is the worst.
      const cost = (x < 0 ? -4 * x : x) + Math.abs(y);
      if (cost >= best.cost) continue;
      const place = shifted(wish, { x, y });
      if (fits(place) && !walls.some(it => overlap(it, place))) best = { place, cost };
    }
  return best.place;
}
