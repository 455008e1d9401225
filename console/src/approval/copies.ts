// Who gets a copy at each step, as the file of the process says. The way ahead that the engine gives has no copies.

import type { Schema } from '../api/client';
import { groupName } from '../api/groups';
import { departmentName, nameOf, type Definition } from '../api/known';
import { all, parse, processOf } from '../diagram/model';
import { labelsOf } from '../kit/owed';
import { joined, t } from '../words';

function recipientsOf(rule: Element, definition: Definition) {
  const names = (text: string, name: (id: string) => string) => {
    if (!/^\s*=|[$#]\{/.test(text)) return joined(text.split(/[,;，、；]/).map(it => name(it.trim())));
    const field = definition.form.find(it => it.name === text.replace(/^\s*=|[$#]\{|\}/g, '').trim());
    const label = field && labelsOf([field.name], definition);
    return label ? t(`those in “${label}”`, `“${label}”中的人员`) : t('people found from the data', '按数据确定的人员');
  };
  const initiator = t('the initiator', '发起人');
  const words: Record<string, (value: string) => string> = {
    users: it => names(it, id => (id === '$INITIATOR' ? initiator : nameOf(id))),
    groups: it => names(it, groupName),
    roles: it => names(it, groupName),
    posts: it => names(it, groupName),
    departments: it => names(it, departmentName),
    leadersOf: it => t(`the head of ${names(it, departmentName)}`, `${names(it, departmentName)}负责人`),
    leader: it =>
      it === '1' ? t('the direct manager', '直属上级') : t(`the manager ${it} levels up`, `第${it}级上级`),
    leadersUpTo: () => t('the managers', '各级上级'),
    initiator: () => initiator,
    handlerOf: it =>
      it === 'previous'
        ? t('the previous approver', '上一环节的处理人')
        : t(`whoever handled “${definition.nameOf(it)}”`, `“${definition.nameOf(it)}”的处理人`),
  };
  const who = joined(
    [...rule.attributes].flatMap(it => (Object.hasOwn(words, it.name) ? words[it.name](it.value) : [])),
  );
  return rule.hasAttribute('condition') ? t(`${who} (if its condition is met)`, `${who}（符合条件时）`) : who;
}

const processes = new WeakMap<Definition, Element | undefined>();

/** The recipients by the id of a node, those at the end, and the steps of a way with those that only send a copy. */
export function withCopies(way: Schema['Way'], definition?: Definition) {
  if (definition && !processes.has(definition))
    processes.set(definition, processOf(parse(definition.xml), definition.key));
  const process = definition && processes.get(definition);
  const copies = new Map<string, string[]>();
  for (const rule of process ? all(process, 'copy') : []) {
    // The way ahead is that on which everybody approves.
    if (rule.getAttribute('when') === 'rejected') continue;
    const node = rule.parentElement!.closest('[id]')!.id;
    copies.set(node, [...(copies.get(node) ?? []), recipientsOf(rule, definition!)]);
  }
  const reached = way.lines.map(it => process?.ownerDocument.getElementById(it)?.getAttribute('targetRef') ?? '');
  const passed = reached.flatMap((node, at) => {
    if (!copies.has(node) || process?.ownerDocument.getElementById(node)?.localName === 'userTask') return [];
    const next = way.steps.find(it => reached.includes(it.node, at));
    const round = (next?.round ?? (way.steps.at(-1)?.round ?? 0) + 1) - 0.5;
    const name = process!.ownerDocument.getElementById(node)!.getAttribute('name') || t('Copy', '抄送');
    return {
      node,
      name,
      round,
      kind: 'passed',
      people: [],
      groups: [],
      because: [],
      stand_ins: [],
    } as unknown as Schema['WayStep'];
  });
  const shown = way.steps.filter(it => it.kind !== 'passed' || it.passed_by);
  const steps = [...shown, ...passed].sort((a, b) => a.round - b.round);
  return { copies, steps, atEnd: way.outcome ? copies.get(process?.id ?? '') : undefined };
}
