// Finds the way around in a process: what stands beside a card, and which places lie before and behind it.

import { isSame } from '../../kit/same';
import { forksAround, type Branch, type Card, type Process } from '../file/cards';
import { placeOf, type Place } from '../file/edit';
import { goesOn, layOut } from '../layout';

export type Direction = 'up' | 'down' | 'left' | 'right';

/** The branch with this id, or the one in which the card with this id stands. */
export const branchAt = (process: Process, id: string) => forksAround(process, id).at(-1);

/** All places in reading order, without those inside the card `except`. */
export function placesOf(process: Process, except?: string): Place[] {
  const { items } = layOut(process, { cardWidth: 0, hasPlaces: true, isFolded: it => it.id === except });
  return items.flatMap(it => ('place' in it ? [it.place] : []));
}

/** Where a step goes that is added while `id` is chosen: behind it, else before it, else at the end. */
export function placeAt(process: Process, id: string): Place | undefined {
  const card = process.cards.get(id);
  if (card && goesOn(card)) return { after: id };
  if (!card && branchAt(process, id)) return { branch: id };
  return placeOf(process, id) ?? placesOf(process).at(-1);
}

/** The place to which a card moves by one step up or down. So it also gets into branches, and out of them. */
export function placeBeside(process: Process, id: string, by: -1 | 1): Place | undefined {
  const places = placesOf(process, id);
  const at = places.findIndex(it => isSame(it, by < 0 ? placeOf(process, id) : { after: id }));
  return at < 0 ? undefined : places[at + by];
}

/** The branch of a group has no name to choose. Neither has one that runs side by side, as long as it has steps. */
const entriesOf = (fork: Card, branch: Branch) => [
  ...(fork.kind === 'group' || (fork.kind === 'both' && branch.steps.length) ? [] : [branch.id]),
  ...branch.steps.map(it => it.id),
];

/** The id of the card or branch to which an arrow leads. */
export function neighbour(process: Process, id: string, direction: Direction): string | undefined {
  const [card, around] = [process.cards.get(id), branchAt(process, id)];
  if (!card && !around) return process.steps[0]?.id;
  const column = around ? entriesOf(around.fork, around.branch) : [...process.steps, ...process.aside].map(it => it.id);
  const at = column.indexOf(id);
  if (direction === 'down')
    return (card?.branches[0] && entriesOf(card, card.branches[0])[0]) ?? column[at + 1] ?? behind(process, id);
  if (direction === 'up') return at > 0 ? lastIn(process, column[at - 1]) : around?.fork.id;
  if (!around) return;
  const { fork, branch } = around;
  const next = fork.branches[fork.branches.indexOf(branch) + (direction === 'left' ? -1 : 1)];
  if (!next) return neighbour(process, fork.id, direction);
  const entries = entriesOf(fork, next);
  return entries[Math.max(0, Math.min(at, entries.length - 1))];
}

/** What follows the fork in which `id` stands. */
function behind(process: Process, id: string): string | undefined {
  const fork = branchAt(process, id)?.fork;
  if (!fork) return;
  const steps = branchAt(process, fork.id)?.branch.steps ?? [...process.steps, ...process.aside];
  return steps[steps.indexOf(fork) + 1]?.id ?? behind(process, fork.id);
}

function lastIn(process: Process, id: string): string {
  const fork = process.cards.get(id);
  const last = fork?.branches[0] && entriesOf(fork, fork.branches[0]).at(-1);
  return last ? lastIn(process, last) : id;
}
