// What differs between two versions of a process or decision. Where shapes stand does not count.

import { all, isLine, isNode, parse, titleOf } from '../diagram/model';

export interface Change {
  id: string;
  kind: 'added' | 'removed' | 'changed';
  name: string;
  /** Each setting that differs, with its value before and after. */
  settings: [name: string, before?: string, after?: string][];
}

const isPart = (it: Element) => isNode(it) || isLine(it);
/** Attributes that tell an element from its siblings. */
const KEYS = ['name', 'value', 'target', 'key'];
/** What the lines say already. */
const REPEATED = ['incoming', 'outgoing'];

/** All that an element and what is in it say, by a path that a person can read. Nodes and lines in it are left out. */
function settingsOf(element: Element, path: string[] = [], found = new Map<string, string>()) {
  for (const { localName, name, value } of element.attributes) {
    if (localName !== 'id' && !/^(xmlns|xsi)\b/.test(name)) found.set([...path, localName].join(' '), value);
  }
  const text = element.children.length ? '' : element.textContent!.trim();
  if (text || (path.length && !element.children.length && !element.attributes.length))
    found.set(path.join(' '), text || '✓');
  const seen = new Map<string, number>();
  for (const child of element.children) {
    if (isPart(child) || REPEATED.includes(child.localName)) continue;
    const word = [child.localName, KEYS.map(it => child.getAttribute(it)).find(Boolean)].filter(Boolean).join(' ');
    seen.set(word, (seen.get(word) ?? 0) + 1);
    const step = seen.get(word)! > 1 ? `${word} ${seen.get(word)}` : word;
    settingsOf(child, word === 'extensionElements' ? path : [...path, step], found);
  }
  return found;
}

/** The process or decision with this id, and its nodes and lines. */
function elementsOf(xml: string, id: string) {
  const whole = [...parse(xml).documentElement.children].find(it => it.id === id);
  return new Map((whole ? [whole, ...all(whole, '*').filter(isPart)] : []).map(it => [it.id, it]));
}

/** A gateway tries its lines in the order of the file, and takes the first that fits. */
function linesOf(node: Element) {
  return [...node.parentElement!.children].filter(it => isLine(it) && it.getAttribute('sourceRef') === node.id);
}

function differences(before: Element, after: Element): Change['settings'] {
  const [old, now] = [before, after].map(it =>
    settingsOf(it).set('kind', it.localName).set('in', it.parentElement!.id),
  );
  // The file around a process may get another id.
  if (!isPart(after)) [old, now].forEach(it => it.delete('in'));
  const lines = [before, after].map(linesOf);
  const isKept = (line: Element) => lines.every(some => some.some(it => it.id === line.id));
  if (after.localName === 'exclusiveGateway')
    [old, now].forEach((it, at) =>
      it.set(
        'order of lines',
        lines[at]
          .filter(isKept)
          .map(line => line.id)
          .join(', '),
      ),
    );
  const names = [...new Set([...old.keys(), ...now.keys()])];
  return names.filter(it => old.get(it) !== now.get(it)).map(it => [it, old.get(it), now.get(it)]);
}

export function changesBetween(before: string, after: string, id: string): Change[] {
  const [old, now] = [before, after].map(it => elementsOf(it, id));
  return [...new Set([...now.keys(), ...old.keys()])].flatMap((id): Change[] => {
    const [was, is] = [old.get(id), now.get(id)];
    if (!was) return [{ id, kind: 'added', name: titleOf(is!), settings: [] }];
    if (!is) return [{ id, kind: 'removed', name: titleOf(was), settings: [] }];
    const settings = differences(was, is);
    return settings.length ? [{ id, kind: 'changed', name: titleOf(is), settings }] : [];
  });
}
