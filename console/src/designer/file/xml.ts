// XML as a tree that keeps every character: `write(parse(text))` is `text`, and a change of the tree changes only its own
// characters. New text follows the style of the file. This file knows nothing of BPMN, so it serves DMN too.

import { t } from '../../words';

export interface Attribute {
  /** The name with the usual prefix, whatever the file uses. */
  key: string;
  name: string;
  value: string;
  /** The text from the space before the name up to the opening quote, and the text between the quotes. */
  lead: string;
  raw: string;
}

export interface Element {
  /** The name with the usual prefix. An element in the namespace of the root has none. */
  key: string;
  name: string;
  attributes: Attribute[];
  children: Element[];
  parent?: Element;
  /** The space, text and comments before the element, and those before its closing tag. */
  before: string;
  last: string;
  /** The space before the end of the opening tag. */
  tail: string;
  /** The closing tag. It is empty for `<a/>`. */
  close: string;
  /** Where the element began in the text that was parsed. */
  start: number;
  /** What follows the root. */
  after?: string;
}

export const NAMESPACES: Record<string, string> = {
  quorate: 'https://quorate.dev/bpmn',
  form: 'https://quorate.dev/form',
  bpmndi: 'http://www.omg.org/spec/BPMN/20100524/DI',
  dc: 'http://www.omg.org/spec/DD/20100524/DC',
  di: 'http://www.omg.org/spec/DD/20100524/DI',
  xsi: 'http://www.w3.org/2001/XMLSchema-instance',
  camunda: 'http://camunda.org/schema/1.0/bpmn',
  zeebe: 'http://camunda.org/schema/zeebe/1.0',
  flowable: 'http://flowable.org/bpmn',
  activiti: 'http://activiti.org/bpmn',
};
const USUAL = new Map(Object.entries(NAMESPACES).map(([prefix, uri]) => [uri, prefix]));
const DEPTH_LEVELS_MAX = 256;

const NAME = /[A-Za-z_\u00c0-\ufffd][\w.:\u00b7-\ufffd-]*/y;
const ATTRIBUTE = new RegExp(`(\\s+(${NAME.source})\\s*=\\s*(["']))((?<=")[^"<]*|(?<=')[^'<]*)\\3`, 'y');
const TAG_END = /(\s*)(\/?)>/y;
const CLOSE = /<\/([^\s>]*)\s*>/y;
const PLAIN = /^[\w .,-]*$/;
const WRONG_ENTITY = /&(?!(?:amp|lt|gt|quot|apos|#\d{1,7}|#x[\da-fA-F]{1,6});)/;
const ENTITIES: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };
const ASIDES = [
  ['<!--', '-->'],
  ['<![CDATA[', ']]>'],
  ['<?', '?>'],
];

type Scope = Map<string, string>;

/** Gives the root. Throws an error that names the line if the text is not well-formed. */
export function parse(xml: string): Element {
  const scopes: Scope[] = [new Map([['xml', 'xml']])];
  let [root, open]: (Element | undefined)[] = [];
  let [from, at] = [0, 0];
  for (let next; (next = xml.indexOf('<', at)) >= 0;) {
    const text = xml.slice(at, next);
    if (open ? WRONG_ENTITY.test(text) : text.trim()) throw broken(xml, at + text.search(open ? WRONG_ENTITY : /\S/));
    const sign = xml[next + 1];
    if (sign === '!' || sign === '?') {
      const [begin, end] = ASIDES.find(it => xml.startsWith(it[0], next)) ?? [];
      const found = begin ? xml.indexOf(end, next + begin.length) : -1;
      if (found < 0) throw broken(xml, next);
      at = found + end.length;
    } else if (sign === '/') {
      const close = match(CLOSE, xml, next);
      if (!open || close?.[1] !== open.name) throw broken(xml, next);
      [open.last, open.close] = [xml.slice(from, next), close[0]];
      open = open.parent;
      scopes.pop();
      from = at = CLOSE.lastIndex;
    } else {
      if ((root && !open) || scopes.length > DEPTH_LEVELS_MAX) throw broken(xml, next);
      const element = openingTag(xml, next, xml.slice(from, next), open);
      const scope = declared(element, scopes.at(-1)!);
      root ??= element;
      if (!giveKeys(element, scope, (scopes[1] ?? scope).get(prefixOf(root.name)))) throw broken(xml, next);
      open?.children.push(element);
      from = at = TAG_END.lastIndex;
      if (element.close) scopes.push(scope);
      if (element.close) open = element;
    }
  }
  if (!root || open || xml.slice(at).trim()) throw broken(xml, open?.start ?? at);
  root.after = xml.slice(from);
  return root;
}

/** The text of the whole file. */
export const write = (root: Element) => root.before + sourceOf(root) + root.after;

export function sourceOf(element: Element): string {
  let text = '<' + element.name;
  for (const it of element.attributes) text += it.lead + it.raw + it.lead[it.lead.length - 1];
  if (!element.close) return text + element.tail + '/>';
  text += element.tail + '>';
  for (const it of element.children) text += it.before + sourceOf(it);
  return text + element.last + element.close;
}

export const lineAt = (xml: string, at: number) => xml.slice(0, at).split('\n').length;

export const child = (parent: Element | undefined, key: string) => parent?.children.find(it => it.key === key);
export const children = (parent: Element | undefined, key: string) =>
  parent?.children.filter(it => it.key === key) ?? [];

/** The element and all below it, in the order of the file. */
export function all(element: Element, found: Element[] = []) {
  found.push(element);
  for (const it of element.children) all(it, found);
  return found;
}

export const rootOf = (element: Element): Element => (element.parent ? rootOf(element.parent) : element);
export const isDeclaration = (it: Attribute) => it.name === 'xmlns' || it.name.startsWith('xmlns:');

/** The value of an attribute, or the empty text. */
export function get(element: Element | undefined, key: string) {
  if (element) for (const it of element.attributes) if (it.key === key) return it.value;
  return '';
}

/** Sets an attribute. `undefined` removes it. */
export function set(element: Element, key: string, value: string | undefined) {
  const old = element.attributes.find(it => it.key === key);
  if (value === undefined) element.attributes = element.attributes.filter(it => it !== old);
  else if (!old) addAttribute(element, key, nameFor(element, key, true), value);
  else if (old.value !== value) [old.raw, old.value] = [patched(element, old.raw, value, old.lead.at(-1)!), value];
}

/** The text in an element without children. */
export function textOf(element: Element | undefined) {
  if (!element?.last) return '';
  const pieces = element.last.replace(/\r\n?/g, '\n').split(/<!\[CDATA\[(.*?)\]\]>|<!--.*?-->|<\?.*?\?>/s);
  return pieces.map((it, at) => (at % 2 ? (it ?? '') : unescaped(it))).join('');
}

/** Sets the text, and keeps the space, the comments and the CDATA around it. */
export function setText(element: Element, text: string) {
  const old = textOf(element);
  if (old.trim() === text.trim() && (old === text || text === text.trim())) return;
  const around = /^((?:\s|<!--.*?-->)*)(<!\[CDATA\[\s*)?(.*?)(\s*\]\]>)?((?:\s|<!--(?:(?!-->).)*-->)*)$/s;
  const [, lead, begin, raw, end, trail] = around.exec(element.last)!;
  if (begin && end && !(raw + text).includes(']]>') && !/[^\t\n -~]/.test(isUnicode(element) ? '' : text))
    element.last = lead + begin + legal(text).replace(/\r?\n/g, newlineOf(element)) + end + trail;
  else element.last = lead + patched(element, begin || end || raw.includes('<') ? '' : raw, text, '') + trail;
  element.close ||= `</${element.name}>`;
}

/** Adds an empty element as the child with this index, by default as the last. */
export function add(
  parent: Element,
  key: string,
  attributes: Record<string, string> = {},
  at = parent.children.length,
) {
  const element = addNamed(parent, key, nameFor(parent, key, false), at);
  for (const name in attributes) set(element, name, attributes[name]);
  return element;
}

/** Removes an element with its line. Comments before it stay. */
export function drop(element: Element) {
  const parent = element.parent!;
  const at = parent.children.indexOf(element);
  if (at < 0) return;
  parent.children.splice(at, 1);
  const [kept, next] = [element.before.trimEnd(), parent.children[at]];
  if (next) next.before = kept + (next.before || element.before.slice(kept.length));
  else parent.last = kept + parent.last;
  if (parent.children.length || parent.last.trim()) return;
  const isLong = parent.parent?.children.some(it => it.close && !it.last && !it.children.length);
  [parent.last, parent.close] = ['', isLong ? parent.close : ''];
}

/** Removes the declaration of a usual prefix that nothing uses, if it stands where `add` and `set` write it. */
export function undeclare(root: Element, prefix: string) {
  const ours = root.attributes.slice(root.attributes.findLastIndex(it => !isDeclaration(it)) + 1);
  if (ours.some(it => it.name === `xmlns:${prefix}`) && !uses(root, prefix)) set(root, `xmlns:${prefix}`, undefined);
}

export function uses(element: Element, prefix: string): boolean {
  const has = (it: { name: string }) => it.name[prefix.length] === ':' && it.name.startsWith(prefix);
  return has(element) || element.attributes.some(has) || element.children.some(it => uses(it, prefix));
}

/** Gives the element another name of the same namespace. */
export function rename(element: Element, key: string) {
  [element.key, element.name] = [key, nameFor(element, key, false)];
  element.close &&= `</${element.name}>`;
}

/** Copies an element of another file into `parent`, with the prefixes and the indentation of the new place. */
export function adopt(parent: Element, source: Element, at = parent.children.length): Element {
  const scope = scopeOf(source);
  const nameHere = (name: string, isAttribute: boolean) => {
    const [prefix, local] = [prefixOf(name), localOf(name)];
    const uri = isAttribute && !prefix ? undefined : scope.get(prefix);
    return uri ? qualified(parent, uri, prefix, local, isAttribute) : name;
  };
  const copy = addNamed(parent, source.key, nameHere(source.name, false), at);
  for (const it of source.attributes.filter(it => !isDeclaration(it)))
    addAttribute(copy, it.key, nameHere(it.name, true), it.key === 'xsi:type' ? nameHere(it.value, false) : it.value);
  for (const it of source.children) adopt(copy, it);
  if (!source.children.length && textOf(source).trim()) setText(copy, textOf(source));
  return copy;
}

/** Moves an element into another parent of the same file, and indents it for that place. */
export function moveInto(parent: Element, element: Element, at = parent.children.length) {
  const old = spaceBefore(element);
  const { before } = addNamed(parent, element.key, element.name, at);
  drop(element);
  [parent.children[at], element.parent] = [element, parent];
  const indented = (space: string) => (old && before ? space.replaceAll(old, before) : space);
  for (const it of all(element))
    [it.before, it.last] = [indented(it.before), it.children.length ? indented(it.last) : it.last];
  element.before = before;
}

function addNamed(parent: Element, key: string, name: string, at: number) {
  const beside = parent.children[at - 1] ?? parent.children[at];
  const outer = spaceBefore(parent);
  const before = beside ? spaceBefore(beside) : outer && outer + stepOf(rootOf(parent));
  const tail = beside && !beside.close && beside.tail === ' ' ? ' ' : '';
  const element: Element = {
    key,
    name,
    attributes: [],
    children: [],
    parent,
    before,
    last: '',
    tail,
    close: '',
    start: 0,
  };
  if (!beside && !parent.last.trim()) parent.last = outer;
  if (!parent.start && !parent.close) parent.tail = '';
  parent.close ||= `</${parent.name}>`;
  parent.children.splice(at, 0, element);
  return element;
}

function addAttribute(element: Element, key: string, name: string, value: string) {
  const model = element.attributes.at(-1) ?? rootOf(element).attributes.at(-1);
  const quote = model?.lead.at(-1) === "'" && !model.raw.includes('"') ? "'" : '"';
  const isColumn = element.attributes.length > 1 && element.attributes.slice(1).every(it => it.lead.includes('\n'));
  const lead = `${isColumn ? /^\s+/.exec(model!.lead)![0] : ' '}${name}=${quote}`;
  element.attributes.push({ key, name, value, lead, raw: escaped(element, value, quote) });
}

/** The line break and indentation before an element. It is empty if the element does not begin a line. */
function spaceBefore(element: Element) {
  return element.parent ? (/\r?\n[ \t]*(?=(<!--.*-->\s*)?$)/.exec(element.before)?.[0] ?? '') : newlineOf(element);
}

function stepOf(root: Element) {
  const first = root.children.find(it => it.children.length);
  const [outer, inner] = first ? [first, first.children[0]].map(spaceBefore) : ['', ''];
  return (outer && inner.slice(outer.length)) || '  ';
}

function newlineOf(element: Element) {
  const root = rootOf(element);
  return (root.before + root.children[0]?.before).includes('\r\n') ? '\r\n' : '\n';
}

/** In a file of another encoding new text is ASCII with entities, because the engine reads no other encoding. */
const isUnicode = (element: Element) => !/^<\?xml[^>]*encoding\s*=\s*["'](?!utf)/i.test(rootOf(element).before);

function nameFor(element: Element, key: string, isAttribute: boolean) {
  const [prefix, local] = [prefixOf(key), localOf(key)];
  if (!prefix && (isAttribute || key !== local)) return local;
  const root = rootOf(element);
  const uri = prefix ? (NAMESPACES[prefix] ?? scopeOf(element).get(prefix)) : scopeOf(root).get(prefixOf(root.name));
  if (!uri && prefix) throw new Error(t(`The file does not know “${key}”.`, `文件不认识“${key}”。`));
  return uri ? qualified(element, uri, prefix || prefixOf(root.name), local, isAttribute) : local;
}

/** The name in this namespace. If the file has no prefix for it, the root gets one. */
function qualified(element: Element, uri: string, wish: string, local: string, isAttribute: boolean) {
  const scope = scopeOf(element);
  const fits = (it: string) => scope.get(it) === uri && (it || !isAttribute);
  let prefix = [prefixOf(element.name), wish, ...scope.keys()].find(fits);
  if (prefix === undefined) {
    prefix = wish = USUAL.get(uri) ?? (wish || 'other');
    for (let number = 2; scope.has(prefix); number++) prefix = wish + number;
    addAttribute(rootOf(element), `xmlns:${prefix}`, `xmlns:${prefix}`, uri);
  }
  return prefix ? `${prefix}:${local}` : local;
}

const prefixOf = (name: string) => name.slice(0, Math.max(0, name.indexOf(':')));
export const localOf = (name: string) => name.slice(name.indexOf(':') + 1);
const scopeOf = (it: Element): Scope => declared(it, it.parent ? scopeOf(it.parent) : new Map([['xml', 'xml']]));

function declared(element: Element, outer: Scope) {
  let scope = outer;
  for (const it of element.attributes)
    if (isDeclaration(it)) (scope = scope === outer ? new Map(outer) : scope).set(it.name.slice(6), it.value);
  return scope;
}

/** False if a prefix is not declared. */
function giveKeys(element: Element, scope: Scope, home: string | undefined) {
  const usual = (name: string) => {
    const prefix = USUAL.get(scope.get(prefixOf(name))!) ?? prefixOf(name);
    return prefix && prefix === prefixOf(name) ? name : `${prefix}:${localOf(name)}`;
  };
  const prefix = prefixOf(element.name);
  element.key = scope.get(prefix) === home ? localOf(element.name) : usual(element.name);
  for (const it of element.attributes) {
    if (!it.name.includes(':') || isDeclaration(it)) continue;
    if (!scope.has(prefixOf(it.name))) return false;
    it.key = usual(it.name);
  }
  return !prefix || scope.has(prefix);
}

/** Reads a tag. `TAG_END.lastIndex` is then its end. */
function openingTag(xml: string, start: number, before: string, parent?: Element): Element {
  const name = match(NAME, xml, start + 1)?.[0];
  if (!name) throw broken(xml, start);
  const attributes: Attribute[] = [];
  let at = NAME.lastIndex;
  for (let found; (found = match(ATTRIBUTE, xml, at)); at = ATTRIBUTE.lastIndex) {
    const [key, raw] = [found[2], found[4]];
    const isPlain = !/[&\t\r\n]/.test(raw);
    if ((!isPlain && WRONG_ENTITY.test(raw)) || attributes.some(it => it.name === key)) throw broken(xml, at + 1);
    const value = isPlain ? raw : unescaped(raw.replace(/\r\n|[\t\r\n]/g, ' '));
    attributes.push({ key, name: key, value, lead: found[1], raw });
  }
  const end = match(TAG_END, xml, at);
  if (!end) throw broken(xml, at);
  const close = end[2] ? '' : '>';
  return { key: name, name, attributes, children: [], parent, before, last: '', tail: end[1], close, start };
}

function match(pattern: RegExp, xml: string, at: number) {
  pattern.lastIndex = at;
  return pattern.exec(xml);
}

function broken(xml: string, at: number) {
  const [line, near] = [lineAt(xml, at), xml.slice(at, at + 40).split(/[\r\n]/)[0]];
  return new Error(
    t(`The file is not well-formed XML in line ${line}: ${near}`, `文件第 ${line} 行不是正确的 XML：${near}`),
  );
}

function unescaped(raw: string) {
  const character = (_: string, name: string) =>
    ENTITIES[name] ?? String.fromCodePoint(Math.min(Number(name.replace('#', '0')), 0x10ffff));
  return raw.replace(/&(#?\w+);/g, character);
}

/** XML can't hold most control characters, not even as entities. */
const legal = (text: string) => text.replace(/[\0-\x08\v\f\x0e-\x1f\ufffe\uffff\ud800-\udfff]/gu, '');

/** An empty `quote` stands for the text of an element. */
function escaped(element: Element, value: string, quote: string) {
  if (PLAIN.test(value)) return value;
  const named = (it: string) => Object.keys(ENTITIES).find(name => ENTITIES[name] === it) ?? `#${it.charCodeAt(0)}`;
  const special = !quote ? /[&<>\r]/g : quote === '"' ? /[&<>"\t\r\n]/g : /[&<>'\t\r\n]/g;
  return legal(value)
    .replace(special, it => `&${named(it)};`)
    .replace(/[^\0-~]+/g, it => (isUnicode(element) ? it : [...it].map(it => `&#${it.codePointAt(0)};`).join('')))
    .replace(/\n/g, () => newlineOf(element));
}

/** The text for a new value. The characters that stay at its beginning and end keep their spelling. */
function patched(element: Element, raw: string, value: string, quote: string) {
  if (PLAIN.test(raw)) return escaped(element, value, quote);
  const [units, wanted] = [raw.match(/&#?\w+;|\r\n|./gsu) ?? [], [...value]];
  const meaning = (unit: string) => unescaped(unit.replace(quote ? /\r\n|[\t\r\n]/ : /\r\n?/, quote ? ' ' : '\n'));
  const most = Math.min(units.length, wanted.length);
  let [head, foot] = [0, 0];
  while (head < most && meaning(units[head]) === wanted[head]) head++;
  while (head + foot < most && meaning(units.at(-1 - foot)!) === wanted.at(-1 - foot)) foot++;
  const middle = escaped(element, wanted.slice(head, wanted.length - foot).join(''), quote);
  const text = units.slice(0, head).join('') + middle + units.slice(units.length - foot).join('');
  return quote ? text : text.replaceAll(']]>', ']]&gt;');
}
