// What a part without a card holds, in words, and the cards that come closest to it.

import type { IconName } from '../../kit/icons';
import { joined, t } from '../../words';
import { read, TAGS, type Card, type Process } from '../file/cards';
import { insert, remove, type NewCard, type Place, placeOf } from '../file/edit';
import { eventKindOf } from '../file/events';
import { deepGraphOf, forward, processOf, reach, type Graph, type Node } from '../file/graph';
import { settingsOf } from '../file/settings';
import { child, get, parse, textOf, type Element } from '../file/xml';

export interface Shape {
  id: string;
  icon: IconName;
  name: string;
  does: string;
  /** Set for a step whose settings can be changed like those of a card. */
  card?: Card;
}

const TASKS: Record<string, [IconName, string]> = {
  userTask: ['user', t('Approval', '审批')],
  serviceTask: ['job', t('Done by a system', '系统自动完成')],
  scriptTask: ['job', t('Runs a script', '运行脚本')],
  sendTask: ['send', t('Sends a message', '发出消息')],
  receiveTask: ['inbox', t('Waits for a message', '等待消息')],
  businessRuleTask: ['table', t('Decision table', '决策表')],
  callActivity: ['flow', t('Another process', '子流程')],
  task: ['right', t('Nobody gets a task', '不产生待办')],
  manualTask: ['right', t('Done offline', '线下完成')],
};

/** The icon of an event, what it waits for, and what it does when it acts itself. */
const EVENTS: Record<string, [IconName, string, string?]> = {
  timer: ['clock', t('when time is up', '到时间')],
  message: ['send', t('on a message', '收到消息'), t('Sends a message', '发出消息')],
  signal: ['send', t('on a signal', '收到信号'), t('Sends a signal', '发出信号')],
  error: ['alert', t('on an error', '出错'), t('Ends with an error', '以错误结束')],
  escalation: ['up', t('on an escalation', '被上报'), t('Escalates', '上报')],
  conditional: ['filter', t('when a condition holds', '条件成立')],
  compensate: ['back', t('when it is undone', '被补偿'), t('Undoes earlier steps', '补偿之前的环节')],
  cancel: ['x', t('when it is cancelled', '被取消'), t('Cancels', '取消')],
  terminate: ['x', '', t('Ends everything', '结束全部')],
  link: ['right', t('after a jump', '跳转到这里'), t('Jumps', '跳转')],
};

const repeats = (it: Element) => it.children.some(one => one.key.endsWith('LoopCharacteristics'));

function eventWords(element: Element): [IconName, string] {
  const kind = element.children.map(it => /^(\w+)EventDefinition$/.exec(it.key)?.[1]).find(Boolean);
  const [icon, when, does] = EVENTS[kind ?? ''] ?? [];
  if (element.key === 'endEvent') return [icon ?? 'check', does ?? t('End', '结束')];
  if (!icon) return element.key === 'startEvent' ? ['play', t('Start', '发起')] : ['right', t('Marks a point', '标记')];
  if (element.key === 'intermediateThrowEvent') return [icon, does ?? ''];
  if (element.key === 'startEvent') return [icon, t(`Starts ${when}`, `${when}时开始`)];
  const isBeside = get(element, 'cancelActivity') === 'false';
  return [icon, isBeside ? t(`Also runs ${when}`, `${when}时另走一路`) : t(`Continues ${when}`, `${when}就继续`)];
}

function wordsOf({ element, outs }: Node): [IconName, string] {
  if (element.key.endsWith('Event')) return eventWords(element);
  if (element.key === 'eventBasedGateway') return ['fork', t('Takes what happens first', '先发生哪个走哪个')];
  if (element.key.endsWith('Gateway')) {
    if (outs.length < 2) return ['fork', t('Branches meet', '汇合')];
    const isParallel = element.key === 'parallelGateway';
    return isParallel ? ['split', t('In parallel', '同时进行')] : ['fork', t('By condition', '按条件')];
  }
  const isHandler = get(element, 'triggeredByEvent') === 'true';
  const group = isHandler ? t('Steps for an event', '事件发生时的环节') : t('A group of steps', '一组环节');
  const [icon, does] = TASKS[element.key] ?? ['flow', group];
  return [icon, repeats(element) ? t(`${does}, several times`, `${does}，重复多次`) : does];
}

function shapeOf(node: Node): Shape {
  const [icon, does] = wordsOf(node);
  const kind =
    (['ask', 'auto', 'table', 'call'] as const).find(it => TAGS[it] === node.element.key) ?? eventKindOf(node.element);
  const card = kind && { ...settingsOf(node.element), kind, branches: [], nodes: [node.id], linesOut: [] };
  return { id: node.id, icon, name: get(node.element, 'name'), does, card };
}

const graphIn = (process: Process) => deepGraphOf(processOf(parse(process.xml), process.id));

/** The lines that leave a shape, and can take a step. */
export function linesFrom(process: Process, id: string) {
  const node = graphIn(process).nodes.get(id);
  return node?.element.key === 'eventBasedGateway' ? [] : (node?.outs.map(it => it.id).filter(Boolean) ?? []);
}

export interface Way {
  id: string;
  title: string;
  when: string;
  isOtherwise: boolean;
}

/** The lines that have a condition, or that a gateway chooses among. */
function waysFrom(graph: Graph, node: Node): Way[] {
  const titleOf = (it: Node) => shapeOf(it).name || shapeOf(it).does;
  const lines = node.outs.filter(it => it.element);
  const chooses = /^(exclusive|inclusive)Gateway$/.test(node.element.key) && lines.length > 1;
  const ways = lines.map(({ id, to, element }) => ({
    id,
    title: `${titleOf(node)} → ${titleOf(graph.nodes.get(to)!)}`,
    when: textOf(child(element, 'conditionExpression')).trim(),
    isOtherwise: get(node.element, 'default') === id,
  }));
  return ways.filter(it => chooses || it.when);
}

export function insideOf(process: Process, part: Card) {
  const graph = graphIn(process);
  const nodes = part.nodes.map(it => graph.nodes.get(it)!);
  const canGo = placeOf(process, part.id) && part.linesOut.length;
  return {
    shapes: nodes.map(shapeOf),
    ways: nodes.flatMap(it => waysFrom(graph, it)),
    replacement: canGo ? replacementOf(graph, nodes) : undefined,
  };
}

/** A way from the first node out of the part. It takes the line that has most of the part still ahead. */
function usualWay(graph: Graph, nodes: Node[]) {
  const way = [nodes[0]];
  const isLeft = (id: string) => nodes.some(it => it.id === id && !way.includes(it));
  const ahead = (id: string) => [...reach(graph, [id], it => forward(it).filter(isLeft))];
  const isExit = (id: string) => forward(graph.nodes.get(id)!).some(it => !nodes.includes(graph.nodes.get(it)!));
  for (;;) {
    const next = way.at(-1)!.outs.filter(it => it.element && isLeft(it.to) && ahead(it.to).some(isExit));
    if (!next.length) return way;
    way.push(graph.nodes.get(next.sort((a, b) => ahead(b.to).length - ahead(a.to).length)[0].to)!);
  }
}

/** The event at a step's edge that only lets the flow go on without the step, after a time. */
function timeLimitOf(graph: Graph, step: Node) {
  const next = step.outs.find(it => it.element)?.to;
  for (const { id, element, outs } of step.outs.map(it => graph.nodes.get(it.to)!)) {
    const after = textOf(child(child(element, 'timerEventDefinition'), 'timeDuration')).trim();
    const skips = element.key === 'boundaryEvent' && get(element, 'cancelActivity') !== 'false';
    if (after && skips && outs.length === 1 && outs[0].to === next) return { id, after };
  }
}

export interface Replacement {
  cards: NewCard[];
  /** How the cards run otherwise than the part, in sentences. */
  differences: string[];
}

function replacementOf(graph: Graph, nodes: Node[]): Replacement | undefined {
  const [kept, differences] = [new Set<string>(), [] as string[]];
  const cardFor = (node: Node): NewCard | [] => {
    const { card, does } = shapeOf(node);
    // A new message could not keep what the file says beside its name.
    if (!card || eventKindOf(node.element)) return [];
    const name = card.name || does;
    const limit = card.kind === 'ask' && timeLimitOf(graph, node);
    kept.add(node.id);
    if (repeats(node.element)) differences.push(t(`“${name}” runs only once.`, `“${name}”只进行一次。`));
    if (!limit) return card;
    kept.add(limit.id);
    differences.push(
      t(
        `If nobody answers “${name}” in time, it passes, and the record says “approved”.`,
        `“${name}”超时未处理就算同意，记录里会写“同意”。`,
      ),
    );
    const deadline = { name: 'quorate:deadline', attributes: { after: limit.after, action: 'pass' }, children: [] };
    return { ...card, rules: [...card.rules, deadline] };
  };
  const cards = usualWay(graph, nodes).flatMap(cardFor);
  const isMeeting = (it: Node) => it.element.key.endsWith('Gateway') && it.outs.length < 2;
  const lost = nodes.filter(it => !kept.has(it.id) && !isMeeting(it)).map(shapeOf);
  const names = joined(lost.map(it => (it.name ? `“${it.name}”` : it.does.toLowerCase())));
  if (lost.length) differences.push(t(`These are deleted: ${names}.`, `这些会被删除：${names}。`));
  if (nodes.some(it => it.outs.filter(line => line.element).length > 1))
    differences.push(
      t('The flow always takes this one route, and never goes back.', '流程总是只走这一条路，不再回头。'),
    );
  return cards.length ? { cards, differences } : undefined;
}

/** The steps keep their ids, so that running instances can move to them. */
export function replaced(process: Process, part: Card, cards: NewCard[]) {
  let [xml, place]: [string, Place] = [remove(process, part.id), placeOf(process, part.id)!];
  for (const card of cards) [xml, place] = [insert(read(xml, process.id), place, card), { after: card.id }];
  return xml;
}
