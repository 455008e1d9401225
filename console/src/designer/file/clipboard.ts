// Copies of cards. A copy is a small BPMN file with the card, and with the fields and messages that the card needs.

import { t } from '../../words';
import { firstFormOf, leadsOutOfItself, TAGS, type Process } from './cards';
import { idOf, isNode, randomId, referenceOf } from './graph';
import { DECISION, expressionsOf, finish, listOf, NAMING } from './mend';
import { addInOrder } from './settings';
import {
  begin,
  closed,
  exitsOf,
  gapAt,
  idsOf,
  indexBefore,
  link,
  nodesOf,
  rehome,
  staysInLoop,
  type Place,
  type Work,
} from './work';
import {
  add,
  adopt,
  all,
  child,
  children,
  drop,
  get,
  localOf,
  parse,
  set,
  setText,
  textOf,
  write,
  type Element,
} from './xml';

const isReference = (key: string) => /(Refs?|^default|^bpmnElement)$/.test(key);
const formOf = (scope: Element) => child(child(scope, 'extensionElements'), 'form:fields');

/** The text for the clipboard. */
export function copyOf(process: Process, id: string) {
  if (id === process.steps[0]?.id || process.aside.some(it => it.id === id))
    throw new Error(t('Only steps of the flow can be copied.', '只能复制流程中的环节。'));
  const work = begin(process);
  const { root, scope } = work;
  const card = closed(work, id);
  if (card.kind === 'again' || leadsOutOfItself(card)) throw staysInLoop();
  const nodes = nodesOf([card]);
  for (const line of exitsOf(work, card).lines) set(line, 'targetRef', '');
  rehome(work, nodes, scope);
  const isInside = (it: Element, key: string) => nodes.includes(referenceOf(it, key));
  const isOfCard = (it: Element) =>
    isInside(it, 'id') || (isInside(it, 'sourceRef') && (it.key === 'sequenceFlow' || isInside(it, 'targetRef')));
  const own = scope.children.filter(isOfCard);
  const form = formOf(scope);
  const kept = new Set([scope, ...own, ...namedBy(work, own), ...fieldsReadBy(own, form)]);
  for (const parent of [root, scope, form?.parent, form].filter(it => !!it))
    parent.children = parent.children.filter(it => kept.has(it) || it === form || it === form?.parent);
  // Comments between the elements speak of the file, not of the card.
  for (const it of [root, scope, ...scope.children]) it.before = it.before.slice(it.before.trimEnd().length);
  for (const it of [root, scope]) it.last = '\n';
  set(scope, 'copiedCard', id);
  set(scope, 'firstForm', firstFormOf(process)?.id);
  return write(root);
}

/** The messages, errors, data objects and the like that these elements name. */
function namedBy({ root, scope }: Work, elements: Element[]) {
  const isShared = (it: Element) => !isNode(it) && !/^(sequenceFlow|process|collaboration)$/.test(it.key);
  const shared = new Map(
    [...root.children, ...scope.children].filter(it => idOf(it) && isShared(it)).map(it => [idOf(it), it]),
  );
  const found = new Set(elements);
  for (const element of found)
    for (const it of all(element)) {
      const named = it.attributes.filter(it => isReference(it.key)).map(it => it.value);
      for (const id of [...named, isReference(it.key) ? textOf(it).trim() : ''].map(localOf))
        if (shared.has(id)) found.add(shared.get(id)!);
    }
  return found;
}

/** The fields that these elements read or ask for, and those that the fields read. */
function fieldsReadBy(elements: Element[], form: Element | undefined) {
  const fields = new Map(form?.children.map(it => [get(it, 'name'), it]));
  const found = new Set(elements);
  for (const element of found)
    for (const it of all(element)) {
      const asks = it.key === 'quorate:field' && /write|required/.test(get(it, 'access'));
      const lists = [asks ? get(it, 'name') : '', ...['guarded', 'unguarded', 'requires'].map(name => get(it, name))];
      const text = [...expressionsOf(it), ...lists].join(' ').replace(/"(\\.|[^"\\])*"/g, ' ');
      for (const name of text.match(/(?<![.\p{L}\p{N}_])[\p{L}\p{N}_]+/gu) ?? [])
        if (fields.has(name)) found.add(fields.get(name)!);
    }
  return found;
}

/**
 * Puts a copy at a place, with new ids. In its own process, or with `keepsIds`, only ids that the file already has are
 * replaced. So cases and running instances still know a step that was cut.
 */
export function paste(process: Process, place: Place, text: string, { keepsIds = false } = {}) {
  const copy = copyIn(text);
  const work = begin(process);
  // A merge brings the form together by itself.
  if (!keepsIds) refuseOtherKinds(formOf(work.scope), formOf(copy));
  const isOwn = (it: Element) => isNode(it) || it.key === 'sequenceFlow' || it.key === 'association';
  const own = copy.children.filter(isOwn);
  const isExit = (it: Element) => it.key === 'sequenceFlow' && !get(it, 'targetRef');
  const gap = gapAt(work, place, { someEnd: own.some(it => it.key === TAGS.end), goesOn: own.some(isExit) });
  const taken = idsOf(work.root);
  const others = [...copy.parent!.children, ...copy.children].filter(it => it !== copy && idOf(it) && !isOwn(it));
  const here = new Map(all(work.root).map(it => [idOf(it), it]));
  const isHere = (it: Element) =>
    here.get(idOf(it))?.key === it.key && get(here.get(idOf(it)), 'name') === get(it, 'name');
  const missing = others.filter(it => !isHere(it));
  const ids = [...own, ...missing].flatMap(it => all(it)).filter(it => idOf(it) && !it.key.includes(':'));
  const isOwnProcess = keepsIds || idOf(copy) === process.id;
  const fresh = new Map(
    ids
      .filter(it => !isOwnProcess || taken.has(idOf(it)))
      .map(it => [idOf(it), randomId(it.key.replace(/[A-Z].*/, ''))]),
  );
  const [entry, form] = [get(copy, 'copiedCard'), get(copy, 'firstForm')];
  const home = firstFormOf(process)?.id;
  if (form && form !== entry && home) fresh.set(form, home);
  // Without a first form here, a way back to the form leads to the initiator.
  for (const rule of form && form !== entry && !home ? all(copy) : [])
    if (/^quorate:(return|approval)$/.test(rule.key)) renameIn(rule, NAMING[rule.key], new Map([[form, 'initiator']]));
  renameIds(copy.parent!, fresh);
  for (const it of own.filter(isNode)) [...children(it, 'incoming'), ...children(it, 'outgoing')].forEach(drop);

  const scope = gap.lines[0].parent!;
  const made = [...missing, ...own].map(it => {
    if (it.parent !== copy) return adopt(work.root, it, work.root.children.indexOf(work.scope));
    return adopt(scope, it, indexBefore(scope, it.key === 'association' ? '' : gap.next));
  });
  // The schema wants associations behind all nodes and lines.
  scope.children.sort(
    (a, b) => +(made.includes(a) && a.key === 'association') - +(made.includes(b) && b.key === 'association'),
  );
  for (const it of made.flatMap(it => all(it)).filter(isNode)) work.placed.add(idOf(it));
  addFields(work.scope, formOf(copy)?.children ?? []);
  const id = fresh.get(entry) ?? entry;
  link(work, gap.lines, id);
  link(work, made.filter(isExit), gap.next);
  return { xml: finish(work), id };
}

function copyIn(text: string) {
  const copy = text.includes('copiedCard=') ? child(parse(text.trim()), 'process') : undefined;
  if (!copy?.children.some(it => isNode(it) && idOf(it) === get(copy, 'copiedCard')))
    throw new Error(t('There is no step on the clipboard. Copy one first.', '剪贴板里没有环节。请先复制一个。'));
  return copy;
}

/** Kinds of fields whose values are the same. */
export const FAMILIES = [
  ['text', 'longtext'],
  ['number', 'percent', 'money'],
];

/** A condition that compares an amount would stop the process if it met a text. */
function refuseOtherKinds(form: Element | undefined, copied: Element | undefined) {
  const kindOf = (it: Element) =>
    `${FAMILIES.find(family => family.includes(get(it, 'type'))) ?? get(it, 'type')} ${get(it, 'multiple') === 'true'}`;
  const isOther = (here: Element) =>
    copied?.children.some(it => get(it, 'name') === get(here, 'name') && kindOf(it) !== kindOf(here));
  const field = form?.children.find(isOther);
  const label = get(field, 'label') || get(field, 'name');
  if (field)
    throw new Error(
      t(
        `The step needs “${label}” with a different type than it has in this form. Change the type of that field first.`,
        `这个环节需要的“${label}”与本表单中的类型不同。请先修改该字段的类型。`,
      ),
    );
}

function addFields(scope: Element, fields: Element[]) {
  for (const field of fields) {
    if (formOf(scope)?.children.some(it => get(it, 'name') === get(field, 'name'))) continue;
    const rules = child(scope, 'extensionElements') ?? addInOrder(scope, 'extensionElements');
    adopt(formOf(scope) ?? add(rules, 'form:fields'), field);
  }
}

/** Gives elements new ids, also wherever they are named. */
export function renameIds(root: Element, fresh: Map<string, string>) {
  const inExpression = (text: string) =>
    text.replace(DECISION, (whole, plain, quoted) => {
      const id = fresh.get(plain ?? quoted);
      return !id ? whole : /^\w+$/.test(id) ? `decisions.${id}` : `decisions["${id}"]`;
    });
  for (const element of all(root)) {
    for (const { key, value } of element.attributes) {
      const isId =
        key === 'id'
          ? !element.key.includes(':')
          : isReference(key) && (key === 'bpmnElement' || !(key + element.key).includes(':'));
      if (isId) set(element, key, fresh.get(localOf(value)) ?? value);
      else if (key !== NAMING[element.key]) set(element, key, inExpression(value));
      else renameIn(element, key, fresh);
    }
    if (element.children.length || !element.last) continue;
    const text = textOf(element).trim();
    const isId = isReference(element.key) || element.key === 'incoming' || element.key === 'outgoing';
    setText(element, isId ? (fresh.get(text) ?? text) : inExpression(text));
  }
}

function renameIn(rule: Element, key: string, fresh: Map<string, string>) {
  const named = listOf(get(rule, key));
  if (named.some(it => fresh.has(it))) set(rule, key, named.map(it => fresh.get(it) ?? it).join(', '));
}
