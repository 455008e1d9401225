// What the pages read from the text of a BPMN or DMN file.

export const parse = (xml: string) => new DOMParser().parseFromString(xml, 'text/xml');

/** The elements of this name below `parent`, whatever their namespace. */
export const all = (parent: Document | Element, name: string) => [...parent.getElementsByTagNameNS('*', name)];

export const isLine = (it: Element) => it.localName === 'sequenceFlow';
export const isSubProcess = (it: Element) => /^(subProcess|adHocSubProcess|transaction)$/.test(it.localName);
export const isActivity = (it: Element) => /^(task|\w+Task|callActivity)$/.test(it.localName) || isSubProcess(it);
export const isNode = (it: Element) =>
  (isActivity(it) || /(Event|Gateway)$/.test(it.localName)) &&
  it.namespaceURI === it.ownerDocument.documentElement.namespaceURI;

export const nameOrId = (it: Element) => it.getAttribute('name') || it.id;

/** The name of a node. A line is called after its ends. */
export function titleOf(element: Element) {
  const ends = ['sourceRef', 'targetRef'].map(it =>
    element.ownerDocument.getElementById(element.getAttribute(it) ?? ''),
  );
  return isLine(element) ? ends.map(it => (it ? nameOrId(it) : '?')).join(' → ') : nameOrId(element);
}

/** The process with this id, else the first one that runs. */
export function processOf(file: Document, id?: string): Element | undefined {
  const processes = all(file, 'process');
  return (
    processes.find(it => it.id === id) ??
    processes.find(it => it.getAttribute('isExecutable') === 'true') ??
    processes[0]
  );
}

/** The nodes and lines of a process by id, also those in its sub-processes. */
export function partsOf(xml: string, process?: string) {
  // Firefox logs an error for an empty text.
  const found = xml ? processOf(parse(xml), process) : undefined;
  return new Map((found ? all(found, '*') : []).filter(it => isNode(it) || isLine(it)).map(it => [it.id, it]));
}
