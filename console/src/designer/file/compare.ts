// What differs between two files of a process. Where shapes stand does not count. It has no words for people.

import { isSame } from '../../kit/same';
import type { Process, Rule } from './cards';
import { messagesNamed } from './events';
import { idOf, isNode, processOf } from './graph';
import { contentOf, movedBetween, outlineOf, type Item } from './outline';
import { all, child, get, isDeclaration, localOf, parse, textOf, type Element } from './xml';

/** A setting as the file has it, with its value before and after. */
export type Difference = [name: string, before?: string, after?: string];

export interface Change {
  /** The card or branch. It is empty for the process and for the file around it. */
  id: string;
  before?: Item;
  after?: Item;
  isMoved: boolean;
  /** What differs here that is no setting of a card, such as the inside of a part. */
  rest: Difference[];
}

/** The changes in reading order. What was removed stands behind what it followed. */
export function compare(before: Process, after: Process): Change[] {
  if (before.xml === after.xml) return [];
  const [old, now] = [before, after].map(process => {
    const outline = outlineOf(process);
    for (const card of process.aside) outline.set(card.id, { id: card.id, parent: '', children: [], card });
    return outline;
  });
  const moved = movedBetween(old, now);
  const rests = restDifferences(before, after);
  const ownOf = ({ name, documentation, own, rules }: Process) => [name, documentation, own, rules];
  return withRemoved([...old.keys()], [...now.keys()]).flatMap(id => {
    const [was, is] = [old.get(id), now.get(id)];
    const change = { id, before: was, after: is, isMoved: moved.has(id), rest: (was && is && rests.get(id)) || [] };
    const isKept = was && is && (id ? isSame(contentOf(was), contentOf(is)) : isSame(ownOf(before), ownOf(after)));
    return isKept && !change.isMoved && !change.rest.length ? [] : [change];
  });
}

/** The entries of `after`, and each one that only `before` has behind the entry that it followed there. */
export function withRemoved(before: string[], after: string[]) {
  const [both, kept] = [[...after], new Set(after)];
  before.forEach((id, at) => kept.has(id) || both.splice(both.indexOf(before[at - 1]) + 1, 0, id));
  return both;
}

/** The process with the cards and branches that were removed from it, each in its old place. It is only for drawing. */
export function withOldCards(before: Process, after: Process): Process {
  const [old, now] = [outlineOf(before), outlineOf(after)];
  const childrenOf = (id: string) => {
    const own = now.get(id)?.children ?? [];
    const earlier = old.get(id)?.children.filter(it => own.includes(it) || !now.has(it)) ?? [];
    return withRemoved(earlier, own).map(it => now.get(it) ?? old.get(it)!);
  };
  const cards = new Map(after.cards);
  const stepsOf = (id: string): Process['steps'] =>
    childrenOf(id).map(({ id, card }) => {
      const branches = childrenOf(id).map(it => ({ ...it.branch!, steps: stepsOf(it.id) }));
      return cards.set(id, branches.length ? { ...card!, branches } : card!).get(id)!;
    });
  const aside = [...after.aside, ...before.aside.filter(it => !after.cards.has(it.id))];
  return { ...after, steps: stepsOf(''), aside, cards };
}

function restDifferences(before: Process, after: Process) {
  const [old, now] = [restOf(before), restOf(after)];
  const found = new Map<string, Difference[]>();
  for (const id of new Set([...now.keys(), ...old.keys()])) {
    const { card, title } = (now.get(id) ?? old.get(id))!;
    const [was, is] = [old.get(id)?.said, now.get(id)?.said];
    const own: Difference[] =
      (was && is) || card === id
        ? differences(was ?? {}, is ?? {}).map(([name, ...values]) => [`${title} ${name}`.trim(), ...values])
        : [['', was && title, is && title]];
    found.set(card, [...(found.get(card) ?? []), ...own]);
  }
  return found;
}

/** What the lines say already, and the drawing. */
const UNSAID = /^(incoming|outgoing|flowNodeRef|bpmndi:BPMNDiagram|(dmndi:)?DMNDI)$/;
/** Attributes that tell an element from its siblings. */
const KEYS = ['name', 'label', 'value', 'target', 'key'];

/** An element as plain data. */
export function dataOf(element: Element): Rule {
  const attributes = element.attributes.filter(it => !isDeclaration(it) && !/^(xsi:|exporter)/.test(it.key));
  const data = {
    name: element.key,
    attributes: Object.fromEntries(attributes.map(it => [it.key, it.value])),
    children: element.children.filter(it => !UNSAID.test(it.key)).map(dataOf),
    text: element.children.length ? '' : textOf(element).trim(),
  };
  // A gateway takes the first line that fits, in the order of the file.
  if (element.key === 'exclusiveGateway') {
    const lines = element.parent!.children.filter(it => get(it, 'sourceRef') === idOf(element));
    data.attributes.lines = lines.map(idOf).join(', ');
  }
  return data;
}

/** All that an element and what is in it say, by a path that a person can read. */
export function saidBy({ attributes, children, text }: Rule, path: string[] = [], said: Record<string, string> = {}) {
  const add = (name: string, value: string) => {
    let key = [...path, name].join(' ').trim();
    while (Object.hasOwn(said, key)) key += '’';
    said[key] = value;
  };
  const names = Object.keys(attributes).filter(it => it !== 'id');
  names.forEach(it => add(localOf(it), attributes[it]));
  if (text || (path.length && !children.length && !names.length)) add('', text || '✓');
  const seen = new Map<string, number>();
  for (const child of children) {
    const word = [localOf(child.name), KEYS.map(it => child.attributes[it]).find(Boolean)].filter(Boolean).join(' ');
    seen.set(word, (seen.get(word) ?? 0) + 1);
    const step = seen.get(word)! > 1 ? `${word} ${seen.get(word)}` : word;
    saidBy(child, word === 'extensionElements' ? path : [...path, step], said);
  }
  return said;
}

export function differences(before: Record<string, string>, after: Record<string, string>): Difference[] {
  const names = Object.keys({ ...before, ...after });
  return names.filter(it => before[it] !== after[it]).map(it => [it, before[it], after[it]]);
}

/** An element of the file, as far as no card says it. */
interface Rest {
  /** The card or branch that it belongs to, or nothing. */
  card: string;
  title: string;
  said: Record<string, string>;
}

/** All that the file says beside the settings and the order of its cards, by the id of the element. */
export function restOf(process: Process) {
  const root = parse(process.xml);
  const scope = processOf(root, process.id);
  const branches = new Set([...process.cards.values()].flatMap(it => it.branches.map(branch => branch.id)));
  const rest = new Map<string, Rest>();
  const kindOf = (it: Element) => process.cards.get(idOf(it))?.kind ?? '';
  const nodes = all(scope).filter(isNode);
  const told = nodes.filter(it => /^(send|receive)$/.test(kindOf(it))).flatMap(messagesNamed);
  const isTold = (it: Element) => it.key === 'message' && told.includes(idOf(it)) && !it.children.length;
  const isSetting = (it: Element) =>
    it.parent === root ? isTold(it) : /^(documentation|extensionElements)$/.test(it.key);
  const elements = [root, scope, ...nodes.filter(it => kindOf(it) === 'group')].flatMap(it => it.children);
  for (const element of elements.filter(it => it !== scope && !UNSAID.test(it.key) && !isSetting(it))) {
    const [id, data] = [idOf(element), dataOf(element)];
    const card = process.owners.get(id);
    const leave = (attributes: RegExp, children = /^$/) => {
      for (const name in data.attributes) if (attributes.test(name)) delete data.attributes[name];
      data.children = data.children.filter(it => !children.test(it.name));
    };
    if (card?.id === id && card.kind === 'part') leave(/^(?!default$|lines$)/, /^(documentation|extensionElements)$/);
    else if (card?.id === id)
      leave(/./, card.kind === 'group' ? /./ : /^(documentation|extensionElements|\w+EventDefinition)$/);
    else if (branches.has(id)) leave(/^(name|sourceRef|targetRef)$/, /^conditionExpression$/);
    else if (card?.close === id) leave(/^(lines|gatewayDirection)$/);
    else if (card && (card.kind !== 'part' || card.linesOut.includes(id))) leave(/^(sourceRef|targetRef)$/);
    const language = branches.has(id) && get(child(element, 'conditionExpression'), 'language');
    if (language && !/feel|uel|unified/i.test(language)) data.attributes.language = language;
    if (card?.kind === 'part' && element.key !== 'sequenceFlow') data.attributes.kind = element.key;
    const said = saidBy(data);
    const title = card?.id === id ? '' : get(element, 'name') || `${localOf(element.key)} ${id}`.trim();
    let key = id || element.key;
    while (rest.has(key)) key += '+';
    if (!card || Object.keys(said).length)
      rest.set(key, { card: branches.has(id) ? id : (card?.id ?? ''), title, said });
  }
  return rest;
}
