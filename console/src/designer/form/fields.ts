// The fields of a process, everybody's right to them, and who reads them. It has no DOM, and it writes no file.

import { sourceOfCard, type Attributes, type Card, type Process, type Rule, type Settings } from '../file/cards';

export type Right = 'required' | 'write' | 'read' | 'hidden';

export interface Field {
  name: string;
  /** The name, and for a column `table.column`. A right names a field by it. */
  path: string;
  label: string;
  /** As in the file, such as text, longtext, money or yesno. */
  type: string;
  /** All attributes as the file has them, such as `required`, `later`, `multiple`, `calculate` and `show`. */
  attributes: Attributes;
  options: { value: string; label: string }[];
  columns: Field[];
  /** The name of its table, for a column. */
  table?: string;
  /** True if it comes from the form of another engine, at a step. Only its rights can be changed. */
  isForeign?: boolean;
  /** True if that form is JSON, so that the page does not know the rights that it gives. */
  isEmbedded?: boolean;
}

export const FORM = 'form:fields';
export const FIELD = 'form:field';
export const OPTION = 'form:option';
const RIGHT = 'quorate:field';
const OTHERS = '*';

export const split = (list = '') =>
  list
    .split(',')
    .map(it => it.trim())
    .filter(Boolean);
export const isOn = (field: Field, flag: 'required' | 'later' | 'multiple') => field.attributes[flag] === 'true';
export const isNumeric = (field: Field) => ['number', 'percent', 'money'].includes(field.type);
/** False if no formula and no default can give its value. */
export const isPlain = (field: Field) =>
  !['files', 'pictures', 'table', 'range', 'lookup', 'request', 'note'].includes(field.type);
/** Each field, followed by its columns. */
export const withColumns = (fields: Field[]) => fields.flatMap(it => [it, ...it.columns]);

/** Works a thing out once for each object. */
function once<K extends object, V>(make: (key: K) => V) {
  const known = new WeakMap<K, V>();
  return (key: K) => known.get(key) ?? known.set(key, make(key)).get(key)!;
}

const named = (rules: Rule[], name: string) => rules.filter(it => it.name.replace(/.*:/, '') === name);

function fieldOf({ attributes, children }: Pick<Rule, 'attributes' | 'children'>, table?: string): Field {
  const { name = '', label = name, type = '' } = attributes;
  const listed = split(attributes.columns).map(name => ({ attributes: { name, type: 'text' }, children: [] }));
  return {
    name,
    path: table ? `${table}.${name}` : name,
    label,
    type,
    attributes,
    options: [
      ...split(attributes.options).map(value => ({ value, label: value })),
      ...named(children, 'option').map(({ attributes: { value = '', label = value } }) => ({ value, label })),
    ],
    columns: [...named(children, 'field'), ...listed].map(it => fieldOf(it, name)),
    table,
  };
}

const FOREIGN_TYPES: Attributes = {
  string: 'text',
  long: 'number',
  double: 'number',
  boolean: 'yesno',
  enum: 'choice',
  user: 'people',
};

/** The fields that a step has in a form of Camunda 7, Flowable or Activiti, each with the right that it gives. */
const foreignOf = once((rules: Rule[]) => {
  const asked = [
    ...named(rules, 'formData').flatMap(it => named(it.children, 'formField')),
    ...named(rules, 'formProperty'),
  ];
  return asked.map(({ attributes: said, children }) => {
    const constraints = named(children, 'validation').flatMap(it => it.children.map(it => it.attributes.name));
    const isLocked = constraints.includes('readonly') || [said.writable, said.writeable].includes('false');
    const isRequired = constraints.includes('required') || said.required === 'true';
    const right: Right = isLocked ? (said.readable === 'false' ? 'hidden' : 'read') : isRequired ? 'required' : 'write';
    const [name, type] = [said.variable ?? said.id ?? '', said.type ?? 'string'];
    const attributes = { name, label: said.label ?? said.name ?? name, type: FOREIGN_TYPES[type] ?? type };
    const options = named(children, 'value').map(({ attributes: { id, name = id } }) => ({ value: id, label: name }));
    return { field: { ...fieldOf({ attributes, children: [] }), options, isForeign: true }, right };
  });
});

/** The fields of the form, and behind them those that only forms of other engines have. */
export const fieldsOf = once((process: Process): Field[] => {
  const fields = named(process.rules.find(it => it.name === FORM)?.children ?? [], 'field').map(it => fieldOf(it));
  for (const card of process.cards.values())
    for (const { field } of foreignOf(card.rules)) if (!fields.some(it => it.name === field.name)) fields.push(field);
  return fields;
});

/** The right to each name that these rules have. `quorate:field` comes before the form of another engine. */
function rightsIn(rules: Rule[]) {
  const rights = new Map(foreignOf(rules).map(it => [it.field.name, it.right]));
  for (const { attributes } of rules.filter(it => it.name === RIGHT))
    for (const name of split(attributes.name)) rights.set(name, attributes.access as Right);
  return rights;
}
const knownRights = once(rightsIn);

/** The right to a field that is not named: a column follows its table, and a field follows `*`. */
function inherited(rights: Map<string, Right>, { table }: Field): Right {
  const right = rights.get(table ?? OTHERS) ?? rights.get(OTHERS) ?? 'write';
  return right === 'required' ? 'write' : right;
}

/** What the people of a step may do with a field. At the start, a field that is not asked for counts as hidden. */
export function rightOf(card: Card, field: Field): Right {
  const rights = knownRights(card.rules);
  if (card.kind !== 'start') return rights.get(field.path) ?? inherited(rights, field);
  if (field.isForeign && !field.isEmbedded)
    return rights.has(field.name) ? (rights.get(field.name) === 'required' ? 'required' : 'write') : 'hidden';
  return isOn(field, 'later') ? 'hidden' : isOn(field, 'required') ? 'required' : 'write';
}

/** True if an embedded form of this step may give another right than `rightOf` says. */
export const isUpToForm = (card: Card, field: Field) =>
  Boolean(field.isEmbedded) &&
  named(card.rules, 'formDefinition').length > 0 &&
  !knownRights(card.rules).has(field.path);

/** Takes the names for which `goes` is true out of the rights of a step. */
export function dropRights(copy: Settings, goes: (path: string) => boolean) {
  copy.rules = copy.rules.filter(({ name, attributes }) => {
    const names = name === RIGHT ? split(attributes.name) : [];
    if (!names.some(goes)) return true;
    attributes.name = names.filter(it => !goes(it)).join(', ');
    return attributes.name;
  });
}

/** Gives the people of a step a right. The rights of the start are `required` and `later` of the field itself. */
export function setRight(copy: Settings, field: Field, right: Right) {
  // Under a hidden table, no column has a right of its own.
  dropRights(copy, it => it === field.path || (right === 'hidden' && it.startsWith(`${field.path}.`)));
  const rights = rightsIn(copy.rules);
  if (field.table && right !== 'hidden' && inherited(rights, field) === 'hidden') return;
  if (right === (rights.get(field.path) ?? inherited(rights, field)) && !field.isEmbedded) return;
  const isForOthers = (it: Rule) => it.name === RIGHT && split(it.attributes.name).includes(OTHERS);
  const same = copy.rules.find(it => it.name === RIGHT && it.attributes.access === right && !isForOthers(it));
  if (same) return void (same.attributes.name += `, ${field.path}`);
  const others = copy.rules.findIndex(isForOthers);
  const rule = { name: RIGHT, attributes: { name: field.path, access: right }, children: [] };
  copy.rules.splice(others < 0 ? copy.rules.length : others, 0, rule);
}

/** The words of an expression that can be names, without those in its texts. */
export const namesIn = (expression = ''): string[] =>
  expression.replace(/"(\\.|[^"\\])*"|'[^']*'/g, '').match(/[\p{L}_][\p{L}\p{N}_.]*/gu) ?? [];

/** Something that reads a field. */
export interface Reader {
  /** The card or branch. It is empty for the process itself and for a field. */
  id: string;
  kind: 'branch' | 'card' | 'process' | 'field';
  /** The name of the branch or card, or the label of the field. It may be empty. */
  name: string;
  /** The path of the field whose rule reads it. */
  field?: string;
  expressions: string[];
}

/** These attributes name variables without being expressions. */
const LISTS = /(^|:)((?:un)?guarded|requires|searchable|collection)$/;

function expressionsOf({ attributes, children }: Pick<Rule, 'attributes' | 'children'>): string[] {
  const own = Object.entries(attributes).filter(([name, value]) => LISTS.test(name) || /^\s*=|[$#]\{/.test(value));
  return [...own.map(it => it[1]), ...children.filter(it => it.name !== FORM).flatMap(expressionsOf)];
}

/** The expressions in a piece of XML: values that begin like one, and the texts of elements. */
const expressionsInXml = (xml: string) =>
  [
    ...xml.matchAll(
      /="\s*([=$#][^"]*)"|='\s*([=$#][^']*)'|<(?![^>]*documentation)[^/>][^>]*>(?:<!\[CDATA\[([^]*?)\]\]>|([^<]+))/g,
    ),
  ].map(it => it.slice(1).join('').replaceAll('&quot;', '"').replace(/&\w+;/g, ' '));

/** True if one of these expressions reads a field. Outside its table, a column is read through the table. */
function isReadBy(field: Field, expressions: string[]) {
  return expressions.map(namesIn).some(names => {
    const hasHead = (head: string) => names.some(it => it.split('.')[0] === head);
    return field.table
      ? hasHead(field.table) && names.some(it => it.split('.').includes(field.name))
      : hasHead(field.name);
  });
}

/** The conditions, settings and other fields that read a field. Without it they would have nothing to read. */
export function readersOf(process: Process, field: Field): Reader[] {
  const readers: Reader[] = [];
  const add = (reader: Omit<Reader, 'expressions'>, expressions: string[], as = field) =>
    isReadBy(as, expressions) && readers.push({ ...reader, expressions });
  const settings = (it: Settings) => expressionsOf({ attributes: it.own, children: it.rules });
  for (const card of process.cards.values()) {
    for (const { id, name, when } of card.branches) add({ id, kind: 'branch', name }, [when]);
    const expressions = card.kind === 'part' ? expressionsInXml(sourceOfCard(process, card)) : settings(card);
    add({ id: card.id, kind: 'card', name: card.name }, expressions);
  }
  add({ id: '', kind: 'process', name: process.name }, settings(process));
  for (const top of fieldsOf(process))
    for (const other of [top, ...top.columns]) {
      if (other.path === field.path || other.table === field.path) continue;
      const { calculate = '', check = '', show = '' } = other.attributes;
      const reader = { id: '', kind: 'field' as const, name: other.label, field: other.path };
      // In a column, the columns of its row come first.
      const sibling = other.table && top.columns.find(it => it.name === field.name);
      if (!sibling) add(reader, [calculate, check, show]);
      else if (sibling.path === field.path) add(reader, [calculate, check], { ...field, table: undefined });
    }
  return readers;
}

/**
 * The steps whose decision table or called process, in another file of the draft, reads a field. If the engine says that
 * a field is `deciding`, and nothing in the draft reads it, a published table does.
 */
export function filesReading(
  process: Process,
  field: Field,
  files: { xml: string }[],
  deciding: string[] = [],
): Reader[] {
  return [...process.cards.values()].flatMap(({ id, name, kind, own, rules }) => {
    const said = [own, ...rules.map(it => it.attributes)].flatMap(it => Object.entries(it));
    const getsAll = said.some(([key, value]) => /(inheritVariables|AllParentVariables)$/.test(key) && value === 'true');
    const names = kind === 'table' ? /decision(Ref|Id)?$/ : kind === 'call' && getsAll && /^(calledElement|processId)$/;
    const key = names && said.find(([attribute]) => names.test(attribute))?.[1];
    const xml =
      (key && files.find(it => new RegExp(`id=["']${key.replace(/\W/g, '\\$&')}["']`).test(it.xml))?.xml) || '';
    if (kind === 'table' && key && !xml && deciding.includes(field.path) && !readersOf(process, field).length)
      return [{ id, name, kind: 'card' as const, expressions: [] }];
    // A called process shows the value in its field of the same name.
    const shown = [...xml.matchAll(/:field name="([^"]+)"/g)].map(it => it[1]);
    const expressions = [...expressionsInXml(xml), ...shown];
    return isReadBy(field, expressions) ? [{ id, name, kind: 'card' as const, expressions }] : [];
  });
}
