// The settings of a node or process as plain data, and how changed settings get back into the file.

import { BUSINESS, eventOf, MESSAGE, MESSAGE_KEY, TIME, writeEvent } from './events';
import { add, all, child, drop, get, isDeclaration, set, setText, textOf, type Element } from './xml';

/** The keys have the usual prefix, whatever the file uses: `calledElement`, `quorate:jobType`, `camunda:assignee`. */
export type Attributes = Record<string, string>;

/**
 * A child of `extensionElements`, such as `quorate:approval` or `form:fields`. BPMN's own `humanPerformer` and
 * `potentialOwner` are rules too, with the attribute `expression`. They can be removed, but not changed.
 */
export interface Rule {
  name: string;
  attributes: Attributes;
  children: Rule[];
  /** Only elements of other engines have a text. */
  text?: string;
}

export interface Settings {
  id: string;
  name: string;
  documentation: string;
  own: Attributes;
  rules: Rule[];
}

const NOT_OWN = ['id', 'name', 'default', 'messageRef', TIME, BUSINESS, MESSAGE, MESSAGE_KEY];
const PERFORMERS = ['performer', 'humanPerformer', 'potentialOwner'];
/** The schema of BPMN wants these children first, in this order. */
const ORDER = [
  'documentation',
  'extensionElements',
  'auditing',
  'monitoring',
  'categoryValueRef',
  'incoming',
  'outgoing',
];

export function settingsOf(element: Element): Settings {
  return {
    id: get(element, 'id'),
    name: get(element, 'name'),
    documentation: textOf(child(element, 'documentation')).trim(),
    own: { ...attributesOf(element, NOT_OWN), ...eventOf(element) },
    rules: [...(child(element, 'extensionElements')?.children.map(ruleOf) ?? []), ...performersOf(element).values()],
  };
}

/** Writes what differs, except the id. */
export function writeSettings(element: Element, wanted: Omit<Settings, 'id'>) {
  if (wanted.name !== get(element, 'name')) set(element, 'name', wanted.name || undefined);
  writeAttributes(element, wanted.own, NOT_OWN);
  writeEvent(element, wanted.own);
  const documentation = child(element, 'documentation');
  if (wanted.documentation.trim() !== textOf(documentation).trim()) {
    if (wanted.documentation.trim())
      setText(documentation ?? addInOrder(element, 'documentation'), wanted.documentation.trim());
    else drop(documentation!);
  }
  const extensions = child(element, 'extensionElements');
  const rules = wanted.rules.filter(it => !PERFORMERS.includes(it.name));
  for (const [performer, { name, attributes }] of performersOf(element))
    if (!wanted.rules.some(it => it.name === name && it.attributes.expression === attributes.expression))
      drop(performer);
  if (!rules.length && !extensions?.children.length) return;
  writeRules(extensions ?? addInOrder(element, 'extensionElements'), rules);
  if (!rules.length && !extensions!.last.trim()) drop(extensions!);
}

function performersOf(element: Element) {
  const found = new Map<Element, Rule>();
  for (const it of element.children.filter(it => PERFORMERS.includes(it.key))) {
    const expression = textOf(
      all(it).findLast(it => /^(formalExpression|expression|resourceRef)$/.test(it.key)),
    ).trim();
    found.set(it, { name: it.key, attributes: { expression }, children: [] });
  }
  return found;
}

/** Adds one of the children that stand first in a node. */
export function addInOrder(parent: Element, key: string) {
  const earlier = ORDER.slice(0, ORDER.indexOf(key) + 1);
  return add(parent, key, {}, parent.children.findLastIndex(it => earlier.includes(it.key)) + 1);
}

function ruleOf(element: Element): Rule {
  const rule: Rule = { name: element.key, attributes: attributesOf(element), children: element.children.map(ruleOf) };
  const text = element.last && !element.children.length && textOf(element).trim();
  if (text) rule.text = text;
  return rule;
}

function attributesOf(element: Element, without: string[] = []) {
  const found: Attributes = {};
  for (const it of element.attributes) if (!isDeclaration(it) && !without.includes(it.key)) found[it.key] = it.value;
  return found;
}

function writeAttributes(element: Element, wanted: Attributes, without: string[] = []) {
  const old = attributesOf(element, without);
  for (const key in old) if (wanted[key] === undefined) set(element, key, undefined);
  for (const key in wanted) if (wanted[key] !== old[key] && !without.includes(key)) set(element, key, wanted[key]);
}

function says(element: Element | undefined, rule: Rule | undefined): boolean {
  if (!element || element.key !== rule?.name || element.children.length !== rule.children.length) return false;
  const attributes = element.attributes.filter(it => !isDeclaration(it));
  return (
    attributes.length === Object.keys(rule.attributes).length &&
    attributes.every(it => rule.attributes[it.key] === it.value) &&
    element.children.every((it, at) => says(it, rule.children[at])) &&
    (element.children.length > 0 || textOf(element).trim() === (rule.text ?? ''))
  );
}

/** A rule keeps its element: the one that is the same, else the one with its name, else the next of its kind. */
function pair(elements: Element[], wanted: Rule[]) {
  const paired = wanted.map((it, at) => (says(elements[at], it) ? elements[at] : undefined));
  const free = new Set(elements.filter((_, at) => !paired[at]));
  const isOfKind = (element: Element, rule: Rule) => element.key === rule.name;
  const hasName = (element: Element, rule: Rule) =>
    isOfKind(element, rule) && ['name', 'value'].some(it => rule.attributes[it] === get(element, it));
  for (const fits of [says, hasName, isOfKind])
    for (const [at, rule] of wanted.entries()) {
      if (paired[at]) continue;
      for (const element of free) {
        if (!fits(element, rule)) continue;
        free.delete((paired[at] = element));
        break;
      }
    }
  return { paired, unpaired: [...free] };
}

function writeRules(parent: Element, wanted: Rule[]) {
  const { paired, unpaired } = pair(parent.children, wanted);
  const elements = wanted.map((rule, at) => paired[at] ?? add(parent, rule.name));
  unpaired.forEach(drop);
  parent.children = elements;
  for (const [at, rule] of wanted.entries()) {
    const element = elements[at];
    if (says(element, rule)) continue;
    writeAttributes(element, rule.attributes);
    writeRules(element, rule.children);
    if (!rule.children.length && (rule.text || element.last)) setText(element, rule.text ?? '');
  }
}
