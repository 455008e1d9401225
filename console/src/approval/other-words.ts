// Finds the words for a decision that the lines behind a task name.

const WORD = /\bdecision\s*={1,2}\s*["']([^"']+)["']/g;

export function otherWords(xml: string, node: string) {
  const file = new DOMParser().parseFromString(xml, 'text/xml');
  const lines = [...file.getElementsByTagNameNS('*', 'sequenceFlow')];
  const isGateway = (id: string) => file.querySelector(`[id="${CSS.escape(id)}"]`)?.localName.endsWith('Gateway');
  const [nodes, words] = [new Set([node]), new Set<string>()];
  // The set grows while it is read.
  for (const from of nodes) {
    for (const line of lines.filter(it => it.getAttribute('sourceRef') === from)) {
      for (const found of line.textContent!.matchAll(WORD)) words.add(found[1]);
      const to = line.getAttribute('targetRef')!;
      if (isGateway(to)) nodes.add(to);
    }
  }
  return [...words].filter(it => it !== 'approve' && it !== 'reject');
}
