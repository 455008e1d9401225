// Where the cards of a process stand, and the lines between them. All figures are pixels at full size.

import type { Branch, Card, Process } from './file/cards';
import type { Place } from './file/edit';

/** `x` is the middle of a thing, and `y` its top. */
type At = { x: number; y: number };
export type Item = At &
  ({ card: Card; width: number; height: number } | { branch: Branch; width: number } | { place: Place });

export interface Layout {
  /** In reading order. */
  items: Item[];
  /** `ids` are the lines of the file that a drawn line stands for. */
  lines: { path: string; ids: string[] }[];
  /** The boxes around groups. `x` is their left edge. */
  frames: (At & { width: number; height: number })[];
  /** Where the parts beside the flow begin. */
  asideY: number;
  width: number;
  height: number;
}

export interface Options {
  cardWidth: number;
  /** Leaves room for a `+` on every line. */
  hasPlaces?: boolean;
  /** Puts branches below each other, so that the process is one column. */
  isStacked?: boolean;
  isFolded?(fork: Card): boolean;
}

const [CARD_HEIGHT, PILL_HEIGHT, FORK_HEIGHT, LABEL_HEIGHT] = [54, 30, 24, 22];
const [GAP, STUB, RADIUS, BRANCH_GAP, EMPTY_WIDTH, INDENT, MARGIN] = [30, 13, 9, 20, 132, 16, 14];

export const isPill = (card: Card) => card.kind === 'start' || card.kind === 'end' || card.kind === 'again';

/** False if every way ends in this card. */
export function goesOn(card?: Card): boolean {
  if (!card) return true;
  return card.branches.length ? card.branches.some(it => goesOn(it.steps.at(-1))) : card.linesOut.length > 0;
}

/** A line through these points, with round corners. */
function pathOf(...all: [number, number][]) {
  const points = all.filter((it, at) => !at || it[0] !== all[at - 1][0] || it[1] !== all[at - 1][1]);
  const toward = ([x, y]: number[], [toX, toY]: number[]) => {
    const radius = Math.min(RADIUS, (Math.abs(toX - x) + Math.abs(toY - y)) / 2);
    return `${x + Math.sign(toX - x) * radius} ${y + Math.sign(toY - y) * radius}`;
  };
  const corner = (it: number[], at: number) =>
    `L${toward(it, points[at])}Q${it.join(' ')} ${toward(it, points[at + 2])}`;
  return `M${points[0].join(' ')}${points.slice(1, -1).map(corner).join('')}L${points.at(-1)!.join(' ')}`;
}

export function layOut(process: Process, { cardWidth, hasPlaces, isStacked, isFolded }: Options): Layout {
  const [items, lines, frames]: [Item[], Layout['lines'], Layout['frames']] = [[], [], []];
  const isOpen = (card: Card) => card.branches.length > 0 && !isFolded?.(card);
  const widthOf = (steps: Card[]): number =>
    Math.max(EMPTY_WIDTH, ...steps.map(it => (isOpen(it) && !isStacked ? spanOf(it) : cardWidth)));
  const spanOf = ({ kind, branches }: Card) =>
    kind === 'group'
      ? Math.max(cardWidth, widthOf(branches[0].steps)) + 2 * INDENT
      : branches.reduce((sum, it) => sum + widthOf(it.steps) + BRANCH_GAP, -BRANCH_GAP);
  const offer = (place: Place, x: number, y: number) => hasPlaces && items.push({ place, x, y: y + GAP / 2 });

  /** Each of these functions draws from `y` downwards, and gives the `y` at which it has ended. */
  function drawSteps(steps: Card[], x: number, y: number, width: number) {
    steps.forEach((card, at) => {
      const height = isOpen(card) ? FORK_HEIGHT : isPill(card) ? PILL_HEIGHT : CARD_HEIGHT;
      items.push({ card, x, y, width, height });
      y = isOpen(card) ? (card.kind === 'group' ? drawGroup : drawFork)(card, x, y + height, width) : y + height;
      if (goesOn(card)) offer({ after: card.id }, x, y);
      if (at === steps.length - 1) return;
      if (goesOn(card)) lines.push({ path: pathOf([x, y], [x, y + GAP]), ids: card.linesOut });
      y += GAP;
    });
    return y;
  }

  function drawGroup(group: Card, x: number, y: number, width: number) {
    const [{ id, steps }, span] = [group.branches[0], isStacked ? width : spanOf(group)];
    lines.push({ path: pathOf([x, y], [x, y + GAP]), ids: [id] });
    offer({ branch: id }, x, y);
    const end = drawSteps(steps, x, y + GAP, isStacked ? width - 2 * INDENT : width);
    const [top, bottom] = [y - FORK_HEIGHT / 2, end + (steps.length ? GAP : STUB)];
    lines.push({ path: pathOf([x, end], [x, bottom]), ids: steps.at(-1)?.linesOut ?? [id] });
    frames.unshift({ x: x - span / 2, y: top, width: span, height: bottom - top });
    return bottom;
  }

  function drawFork(fork: Card, x: number, y: number, width: number) {
    const [rail, inner] = isStacked ? [width / 2, width - 2 * INDENT] : [0, width];
    const feet: (At & { ids: string[] })[] = [];
    let [left, low] = [x - spanOf(fork) / 2, y];
    for (const branch of fork.branches) {
      const room = isStacked ? inner : widthOf(branch.steps);
      const [middle, bar] = isStacked ? [x, low + STUB * (low > y ? 2 : 1)] : [left + room / 2, y + STUB];
      const hasLabel = fork.kind !== 'both' || (hasPlaces && !branch.steps.length);
      const label = bar + 16 + (hasLabel ? LABEL_HEIGHT : 0);
      const top = hasLabel ? label + GAP : hasPlaces ? bar + GAP : label;
      const side = bar > y + STUB ? x - rail : x;
      const path = pathOf([x, y], [x, y + STUB], [side, y + STUB], [side, bar], [middle, bar], [middle, top]);
      lines.push({ path, ids: [branch.id] });
      if (hasLabel) items.push({ branch, x: middle, y: bar + 16, width: room });
      offer({ branch: branch.id }, middle, top - GAP);
      const [end, last] = [drawSteps(branch.steps, middle, top, inner), branch.steps.at(-1)];
      if (goesOn(last)) feet.push({ x: middle, y: end, ids: last?.linesOut ?? [branch.id] });
      low = Math.max(low, end + (hasPlaces && last && goesOn(last) ? GAP - STUB : 0));
      left += room + BRANCH_GAP;
    }
    const bottom = low + STUB;
    for (const foot of feet) {
      const isAbove = isStacked && foot.y + GAP < bottom;
      const turn = isAbove ? foot.y + (hasPlaces && foot.ids[0] ? GAP - 4 : STUB) : bottom;
      const side = isAbove ? x + rail : foot.x;
      lines.push({
        path: pathOf([foot.x, foot.y], [foot.x, turn], [side, turn], [side, bottom], [x, bottom]),
        ids: foot.ids,
      });
    }
    return feet.length ? bottom : low;
  }

  const width = widthOf([...process.steps, ...process.aside]) + 2 * MARGIN;
  const asideY = drawSteps(process.steps, width / 2, MARGIN, cardWidth) + GAP;
  const height = process.aside.reduce((y, it) => drawSteps([it], width / 2, y, cardWidth) + STUB, asideY + 24);
  return { items, lines, frames, asideY, width, height: process.aside.length ? height : asideY - GAP + MARGIN };
}
