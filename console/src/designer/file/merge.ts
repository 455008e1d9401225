// Merges two files that began from the same one. It first works out the flow that both want, and then edits their file
// until it has that flow. It never drops anybody's work without a sentence that says so.

import { isSame } from '../../kit/same';
import { t } from '../../words';
import { read, type Process, type Settings } from './cards';
import { restOf } from './compare';
import {
  addBranch,
  changeAll,
  changeBranch,
  copyOf,
  move,
  moveBranch,
  paste,
  remove,
  removeBranch,
  setForkKind,
  type Place,
} from './edit';
import { each, mergeSettings, mineOr, type Clash, type Three } from './merge-settings';
import { KIND_NAMES } from './names';
import { contentOf, mergeOrder, movedBetween, outlineOf, staying, idsWithin } from './outline';
import type { Item, Outline } from './outline';
import { lacksWriting, writingOf } from './writing';

type Say = (
  how: Parameters<Clash>[0] | 'rest' | 'lost' | 'my writing' | 'their writing',
  item: { id: string },
  field?: string,
) => void;

export function merge(base: Process, mine: Process, theirs: Process): { xml: string; conflicts: string[] } {
  if (mine.xml === base.xml || mine.xml === theirs.xml) return { xml: theirs.xml, conflicts: [] };
  if (theirs.xml === base.xml) return { xml: mine.xml, conflicts: [] };
  const three: Three<Process> = [base, mine, theirs];
  const outlines = each(three, outlineOf);
  const conflicts = new Set<string>();
  const say: Say = (how, { id }, field) => {
    const item = outlines[1].get(id) ?? outlines[2].get(id);
    const named = item?.card ?? item?.branch ?? mine.cards.get(id) ?? theirs.cards.get(id) ?? mine;
    const card = item?.card ?? outlines.map(it => it.get(item?.parent ?? '')?.card).find(Boolean);
    const name = named.name || card?.name || (card ? KIND_NAMES[card.kind] : id);
    conflicts.add(sentenceOf(how, field ? `${name}: ${field}` : name));
  };
  const wanted = wantedOf(outlines, say);
  const settings = new Map<string, Settings>();
  for (const { card } of wanted.values()) if (card) settings.set(card.id, card);
  for (const { id } of [theirs, ...theirs.aside]) {
    const found = each(three, it => (id === theirs.id ? it : it.cards.get(id)));
    if (found.every(Boolean))
      settings.set(
        id,
        mergeSettings(found as Three<Settings>, (how, field) => say(how, { id }, field)),
      );
  }

  const result = fileWith(three, wanted, settings, say);
  for (const item of unmet(outlineOf(result), wanted)) say('lost', item);
  return { xml: result.xml, conflicts: [...conflicts] };
}

/**
 * No edit can carry over what has no card, nor comments and the drawing. If I have changed such a thing, their changes go
 * into my file. What the process does counts for more than how it is written.
 */
function fileWith(three: Three<Process>, wanted: Outline, settings: Map<string, Settings>, say: Say) {
  const [, mine, theirs] = three;
  const [old, my, their] = each(three, restOf);
  /** The cards at which the result lacks a change of one side. */
  const lacking = (result: Process, side: typeof old) => {
    const changed = [...new Set([...old.keys(), ...side.keys()])].filter(it => !isSame(old.get(it), side.get(it)));
    const rest = changed.length ? restOf(result) : side;
    const cards = changed
      .filter(it => !isSame(rest.get(it), side.get(it)))
      .map(it => (side.get(it) ?? old.get(it))!.card);
    // If a card comes or goes, all that belongs to it does so too.
    return cards.filter(id => !id || three.every(it => it.owners.has(id)));
  };
  const writings = each(three, writingOf);
  const loses = (result: Process, side: 1 | 2) =>
    lacksWriting(writings[0], writings[side], writingOf(result), id =>
      [...three, result].every(it => it.owners.has(id)),
    );
  let result = reshape(theirs, mine, wanted, settings);
  const needsMine = lacking(result, my).length > 0;
  if (needsMine || loses(result, 1)) {
    const inMine = reshape(mine, theirs, wanted, settings);
    const unfit = (it: Process) => unmet(outlineOf(it), wanted).length;
    const isBetter = !lacking(inMine, their).length && !loses(inMine, 2) && unfit(inMine) <= unfit(result);
    if (needsMine || isBetter) result = inMine;
    else say('my writing', mine);
    if (needsMine && loses(result, 2)) say('their writing', mine);
  }
  for (const id of lacking(result, their)) say('rest', { id });
  return result;
}

function sentenceOf(how: Parameters<Say>[0], name: string) {
  if (how === 'both')
    return t(`Both of you changed “${name}”. Your change was kept.`, `你们都修改了“${name}”，保留了你的修改。`);
  if (how === 'rest')
    return t(
      `Both of you changed what has no card. Yours was kept, and their change at “${name}” is left out.`,
      `你们都修改了没有卡片的部分，保留了你的，对方在“${name}”的改动没有并入。`,
    );
  if (how === 'my writing')
    return t(
      'Your changes of comments, lanes or the drawing do not fit theirs. Yours are left out.',
      '你对注释、泳道或图形的改动无法与对方的合并，你的没有并入。',
    );
  if (how === 'their writing')
    return t(
      'Their changes of comments, lanes or the drawing do not fit yours. Theirs are left out.',
      '对方对注释、泳道或图形的改动无法与你的合并，对方的没有并入。',
    );
  if (how === 'removed')
    return t(
      `One of you removed “${name}” while the other changed it. It stays.`,
      `一人删除了“${name}”，另一人修改了它，已保留。`,
    );
  return t(
    `The changes at “${name}” do not fit together. Please check it.`,
    `对“${name}”的修改无法合并，请再检查一遍。`,
  );
}

/** The ids of all that stays. What one has removed stays as a whole if the other has worked in it. */
function keptOf([base, mine, theirs]: Three<Outline>, say: Say) {
  const kept = new Set(
    [...theirs.keys(), ...mine.keys()].filter(id => !base.has(id) || (mine.has(id) && theirs.has(id))),
  );
  for (const [remover, worker] of [
    [mine, theirs],
    [theirs, mine],
  ]) {
    const moved = movedBetween(base, worker);
    const isChanged = (id: string) => !isSame(contentOf(base.get(id)!), contentOf(worker.get(id)!));
    const isTouched = (id: string) => !base.has(id) || moved.has(id) || (!remover.has(id) && isChanged(id));
    for (const item of worker.values()) {
      if (kept.has(item.id) || !idsWithin(worker, item.id).some(isTouched)) continue;
      idsWithin(worker, item.id).forEach(it => kept.add(it));
      say('removed', item);
    }
  }
  return kept;
}

function wantedOf(outlines: Three<Outline>, say: Say): Outline {
  const [base, mine, theirs] = outlines;
  const wanted: Outline = new Map();
  const moved = [movedBetween(base, mine), movedBetween(base, theirs)];
  const placeIn = (outline: Outline, { id, parent }: Item) => {
    const siblings = outline.get(parent)!.children.filter(it => mine.has(it) && theirs.has(it));
    return [parent, siblings.indexOf(id)];
  };
  for (const id of keptOf(outlines, say)) {
    const [old, my, their] = each(outlines, it => it.get(id));
    wanted.set(id, my && their ? mergeItem([old ?? their, my, their], say) : { ...(my ?? their)! });
    // Both may have pasted the same cut step.
    const isNewTwice = !old && my && their;
    if (isNewTwice && !isSame(contentOf(my), contentOf(their))) say('both', { id });
    const isPlacedTwice = isNewTwice || moved.every(it => it.has(id));
    if (isPlacedTwice && !isSame(placeIn(mine, my!), placeIn(theirs, their!))) say('both', { id });
  }
  for (const item of wanted.values()) {
    const lists = each(outlines, it => it.get(item.id)?.children ?? []);
    const order = mergeOrder(...lists, id => wanted.get(id)?.parent === item.id);
    const isKnown = isSame(order, lists[1]) || isSame(order, lists[2]);
    item.children = isKnown ? order : order.sort((a, b) => rankOf(wanted.get(a)!) - rankOf(wanted.get(b)!));
  }
  return wanted;
}

/** Whatever the two have added, the start stays first, and an end or the branch "otherwise" stays last. */
const rankOf = ({ card, branch }: Item) =>
  card?.kind === 'start' ? -1 : +(card?.kind === 'end' || !!branch?.isOtherwise);

function mergeItem(three: Three<Item>, say: Say): Item {
  const theirs = three[2];
  const clash: Clash = (how, field) => say(how, theirs, field);
  const merged = <T>(part: (it: Item) => T) => mineOr(each(three, part), clash);
  const cards = each(three, it => it.card!);
  return {
    ...theirs,
    parent: merged(it => it.parent),
    card: cards.every(Boolean)
      ? { ...cards[2], ...mergeSettings(cards, clash), kind: merged(it => it.card!.kind) }
      : theirs.card,
    branch: theirs.branch && {
      ...theirs.branch,
      name: merged(it => it.branch?.name ?? ''),
      when: merged(it => it.branch?.when ?? ''),
      isOtherwise: merged(it => Boolean(it.branch?.isOtherwise)),
    },
  };
}

/** Edits a file until no edit brings it nearer to what is wanted. Cards that it lacks come from `source`. */
function reshape(file: Process, source: Process, wanted: Outline, settings: Map<string, Settings>) {
  const done = new Set<string>();
  const next = () => {
    for (const [name, make] of editsOf(file, source, wanted)) {
      if (done.has(name)) continue;
      try {
        const edited = read(make(), file.id);
        done.add(name);
        return edited;
      } catch {
        // Another edit may make this one possible. If none does, `unmet` names it.
      }
    }
  };
  // A step can't be removed while a setting names it, and an edit on the way may change a setting.
  file = withSettings(file, settings);
  for (let edited; (edited = next());) file = edited;
  return withSettings(file, settings);
}

function withSettings(file: Process, settings: Map<string, Settings>) {
  const xml = changeAll(file, copy => {
    const { name, documentation, own, rules } = settings.get(copy.id) ?? copy;
    Object.assign(copy, { name, documentation, own, rules });
  });
  return xml === file.xml ? file : read(xml, file.id);
}

type Edit = [name: string, make: () => string];

function* editsOf(file: Process, source: Process, wanted: Outline): Generator<Edit> {
  const has = outlineOf(file);
  const gone = [...has.values()].filter(it => !idsWithin(has, it.id).some(id => wanted.has(id)));
  for (const { id, card } of gone) if (card) yield [`remove ${id}`, () => remove(file, id)];
  for (const item of has.values()) {
    const { id, card, branch, children } = wanted.get(item.id) ?? { ...item, children: [] };
    if (card && card.kind !== item.card?.kind) yield [`kind ${id}`, () => setForkKind(file, id, card.kind)];
    if (branch && !isSame(contentOf({ ...item, branch }), contentOf(item)))
      yield [`branch ${id}`, () => changeBranch(file, id, branch)];
    const stays = staying(children, item.children);
    for (const [at, child] of children.entries()) {
      if (stays.has(child)) continue;
      const after = children.slice(0, at).findLast(it => stays.has(it));
      const [from, to] = [child, after ?? ''].map(it => item.children.indexOf(it));
      const place = after ? { after } : { branch: id };
      if (!has.has(child))
        yield [`add ${child}`, () => (card ? addBranch(file, id, child) : bring(file, source, child, place))];
      else if (card) yield [`move ${child} ${after}`, () => moveBranch(file, child, to - from + +(to < from))];
      else yield [`move ${child} ${after}`, () => move(file, child, place)];
    }
  }
  for (const { id, branch, parent } of gone)
    if (branch && wanted.has(parent)) yield [`remove ${id}`, () => removeBranch(file, id)];
}

/** Pastes a card of `source`, without the cards in it that the file has elsewhere. */
function bring(file: Process, source: Process, id: string, place: Place) {
  for (const inner of idsWithin(outlineOf(source), id))
    if (file.cards.has(inner) && source.cards.has(inner)) source = read(remove(source, inner), source.id);
  return paste(file, place, copyOf(source, id), { keepsIds: true }).xml;
}

/** The items that are not as they are wanted. */
function unmet(has: Outline, wanted: Outline) {
  const moved = movedBetween(wanted, has);
  const isMet = (it: Item) => has.has(it.id) && !moved.has(it.id) && isSame(contentOf(it), contentOf(has.get(it.id)!));
  return [...[...wanted.values()].filter(it => !isMet(it)), ...[...has.values()].filter(it => !wanted.has(it.id))];
}
