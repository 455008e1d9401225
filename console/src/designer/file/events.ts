// Steps that wait for a time or a message, or send one. BPMN keeps the time in a child element and the name of the
// message beside the process. The settings show both as if they were attributes of the step.

import { idOf, randomId, referenceOf } from './graph';
import { add, adopt, all, child, children, drop, get, rootOf, set, setText, textOf, type Element } from './xml';

export const TIME = 'event:time';
/** It is `true` if only working days count. */
export const BUSINESS = 'quorate:businessTime';
export const MESSAGE = 'event:message';
/** The correlation key that the message itself has. It is only read, because a key at the step comes first. */
export const MESSAGE_KEY = 'event:key';
export const TIMER = 'timerEventDefinition';

const definitionsOf = (element: Element) => element.children.filter(it => /[eE]ventDefinition(Ref)?$/.test(it.key));

/** The kind of the card. An event that says more than its time or its message has none. */
export function eventKindOf(element: Element): 'wait' | 'receive' | 'send' | undefined {
  if (element.key === 'sendTask') return 'send';
  if (element.key === 'receiveTask') return get(element, 'instantiate') === 'true' ? undefined : 'receive';
  if (!element.key.startsWith('intermediate')) return undefined;
  const [definition, ...more] = definitionsOf(element);
  if (!definition || more.length || definition.attributes.some(it => !['id', 'messageRef', BUSINESS].includes(it.key)))
    return undefined;
  const [isCatch, [time, ...rest]] = [element.key === 'intermediateCatchEvent', definition.children];
  if (definition.key === 'messageEventDefinition' && !time) return isCatch ? 'receive' : 'send';
  const isOnce = !rest.length && (!time || /^time(Date|Duration)$/.test(time.key));
  return definition.key === TIMER && isCatch && isOnce ? 'wait' : undefined;
}

const holderOf = (element: Element) => definitionsOf(element)[0] ?? element;
const messageOf = (holder: Element) =>
  children(rootOf(holder), 'message').find(it => idOf(it) === referenceOf(holder, 'messageRef'));

/** The time or the message of a step; nothing for any other node. */
export function eventOf(element: Element): Record<string, string> {
  const kind = eventKindOf(element);
  if (!kind) return {};
  if (kind === 'wait') {
    const business = get(holderOf(element), BUSINESS);
    return { [TIME]: textOf(holderOf(element).children[0]).trim(), ...(business && { [BUSINESS]: business }) };
  }
  const message = messageOf(holderOf(element));
  const key =
    get(message, 'quorate:correlationKey') ||
    get(child(child(message, 'extensionElements'), 'zeebe:subscription'), 'correlationKey');
  // A receive task without a message waits for one that is called like its id.
  const name = !message && element.key === 'receiveTask' ? idOf(element) : get(message, 'name');
  return { [MESSAGE]: name, ...(key && { [MESSAGE_KEY]: key }) };
}

export function writeEvent(element: Element, wanted: Record<string, string>) {
  const old = eventOf(element);
  const differs = (key: string) => key in old && key in wanted && wanted[key] !== old[key];
  if (differs(TIME)) writeTime(holderOf(element), wanted[TIME]);
  if (TIME in old && wanted[BUSINESS] !== old[BUSINESS]) set(holderOf(element), BUSINESS, wanted[BUSINESS]);
  if (differs(MESSAGE)) writeMessage(holderOf(element), wanted[MESSAGE]);
}

/** A formula that shows neither a date nor a duration stays in the element that it has. */
function writeTime(definition: Element, time: string) {
  const [old] = definition.children;
  const isDate = /^\d|\bdate\(/.test(time);
  const key = isDate ? 'timeDate' : /^P|"P/.test(time) || !old ? 'timeDuration' : old.key;
  const stays = old?.key === key;
  const made = stays ? old : add(definition, key);
  if (!stays && get(old, 'xsi:type')) set(made, 'xsi:type', get(old, 'xsi:type'));
  if (!stays && old) drop(old);
  setText(made, time);
}

/** Other steps that name the same message keep its name. */
function writeMessage(holder: Element, name: string) {
  const [root, old] = [rootOf(holder), messageOf(holder)];
  let message = old;
  if (!message || messagesNamed(root).filter(it => it === idOf(old)).length > 1) {
    const at = root.children.findIndex(it => it.key === 'process');
    message = old ? adopt(root, old, at) : add(root, 'message', {}, at);
    set(message, 'id', randomId('message'));
    set(holder, 'messageRef', idOf(message));
  }
  set(message, 'name', name || undefined);
}

/** The id of a message for each time that it is named in an element. */
export const messagesNamed = (element: Element) =>
  all(element).flatMap(it => (it.key.endsWith('MessageRef') ? textOf(it).trim() : referenceOf(it, 'messageRef') || []));
