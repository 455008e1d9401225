// What differs between two versions, in words. The Publish tab and the page of the definitions both say it so.

import { joined, t } from '../../words';
import { branchTitle, titleOf } from '../board';
import type { File } from '../content';
import { conditionWords, sentencesOf } from '../describe';
import { read, type Card, type Process, type Settings } from '../file/cards';
import { compare, dataOf, differences, saidBy, type Change, type Difference } from '../file/compare';
import { idOf } from '../file/graph';
import { outlineOf, type Item } from '../file/outline';
import { all, child, children, get, parse, textOf, type Element } from '../file/xml';
import { FORM } from '../form/fields';
import { formChanges } from './form-changes';

/** Words before and after. With `isRaw` they are values of the file, for which the designer has no words. */
export interface Line {
  topic?: string;
  before?: string;
  after?: string;
  isRaw?: boolean;
}

export interface Entry {
  /** The card or branch that gets its number. */
  at?: string;
  area: 'flow' | 'form' | 'file';
  state: 'new' | 'changed' | 'removed';
  title: string;
  lines: Line[];
}

const raw = (found: Difference[]): Line[] =>
  found.map(([topic, before, after]) => ({ topic, before, after, isRaw: true }));
export const differing = (lines: Line[]) => lines.filter(it => (it.before ?? '') !== (it.after ?? ''));
export const REMOVED: Line[] = [{ after: t('Removed', '删除') }];

/** All changes of a process. Files that differ always have one. */
export function processChanges(before: Process, after: Process, files?: File[]): Entry[] {
  const changes = compare(before, after);
  const isWhole = (id?: string) => changes.some(it => it.id === id && !(it.before && it.after));
  // A fork that comes or goes takes its branches along.
  const told = changes.filter(it => !(it.after ?? it.before)!.branch || !isWhole((it.after ?? it.before)!.parent));
  const entries = [...told.map(it => entryOf(it, before, after, files)), ...formChanges(before, after)];
  const found = entries.filter(it => it.lines.length);
  return found.length || before.xml === after.xml ? found : [{ ...onlyWriting(), title: t('The file', '文件') }];
}

const onlyWriting = (): Omit<Entry, 'title'> => ({
  area: 'file',
  state: 'changed',
  lines: [
    {
      after: t(
        'It differs in its drawing, lanes, comments, ids or spelling.',
        '图形、泳道、注释、编号或写法有所不同。',
      ),
    },
  ],
});

function entryOf(
  { id, before: was, after: is, isMoved, rest }: Change,
  before: Process,
  after: Process,
  files?: File[],
): Entry {
  const head = { at: id || undefined, area: 'flow' as const, title: titleIn(is ? after : before, (is ?? was)!) };
  if (!is) return { ...head, state: 'removed', lines: REMOVED };
  if (!was) {
    const lines = [
      { after: t(`New, ${placeOf(after, is)}`, `新增，${placeOf(after, is)}`) },
      ...aboutNew(after, is, files),
    ];
    return { ...head, state: 'new', lines };
  }
  const moved = isMoved ? [{ topic: t('Moved', '移动'), before: placeOf(before, was), after: placeOf(after, is) }] : [];
  const own = is.branch ? branchLines(was, is, before, after) : settingLines(was.card, is.card, before, after);
  return { ...head, state: 'changed', lines: [...moved, ...own, ...raw(rest)] };
}

function titleIn(process: Process, { card, branch }: Item) {
  if (card) return titleOf(card);
  const name = branch && branchTitle(branch, process);
  return name ? t(`Branch “${name}”`, `分支“${name}”`) : t('The process', '流程设置');
}

function placeOf(process: Process, { id, parent, branch }: Item) {
  const outline = outlineOf(process);
  if (!outline.has(id)) return t('outside the main flow', '在流程之外');
  const around = outline.get(parent)!;
  const at = around.children.indexOf(id);
  const name = at || !around.branch ? '' : branchTitle(around.branch, process);
  if (branch)
    return t(`branch ${at + 1} of “${titleOf(around.card!)}”`, `“${titleOf(around.card!)}”的第${at + 1}个分支`);
  if (!at && outline.get(around.parent)?.card?.kind === 'group') return t(`in “${name}”`, `在“${name}”中`);
  if (!at) return name ? t(`in the branch “${name}”`, `在分支“${name}”中`) : t('at the beginning', '在最前面');
  const earlier = titleOf(outline.get(around.children[at - 1])!.card!);
  return t(`after “${earlier}”`, `在“${earlier}”之后`);
}

const whenOf = (process: Process, { when, isOtherwise }: { when: string; isOtherwise: boolean }) =>
  isOtherwise ? t('otherwise', '其他情况') : when && conditionWords(when, process);

/** What is set at a card or branch, without what every such card has. */
export function aboutNew(process: Process, { card, branch }: Pick<Item, 'card' | 'branch'>, files?: File[]): Line[] {
  const set = card ? sentencesOf(card, process, files).filter(it => !it.isUsual) : [];
  const conditions = (card?.branches ?? [branch!]).map(it => whenOf(process, it));
  return [...set.map(it => it.words), ...conditions].filter(Boolean).map(after => ({ after }));
}

function branchLines({ branch: was }: Item, { branch: is }: Item, before: Process, after: Process) {
  const name = differing([{ topic: t('Name', '名称'), before: was!.name, after: is!.name }]);
  if (was!.when === is!.when && was!.isOtherwise === is!.isOtherwise) return name;
  const when = differing([{ before: whenOf(before, was!), after: whenOf(after, is!) }]);
  return [...(when.length ? when : raw([[t('Condition', '条件'), was!.when, is!.when]])), ...name];
}

/** Without cards, it is about the process. */
function settingLines(was: Card | undefined, is: Card | undefined, before: Process, after: Process): Line[] {
  const [old, now] = [was ?? before, is ?? after];
  const byTopic = (it: Card | Process, of: Process) => new Map(sentencesOf(it, of).map(it => [it.topic, it.words]));
  const said = [byTopic(old, before), byTopic(now, after)];
  const topics = [...new Set([...said[1].keys(), ...said[0].keys()])];
  const lines = differing(topics.map(it => ({ before: said[0].get(it), after: said[1].get(it) })));
  const name = differing([{ topic: t('Name', '名称'), before: old.name, after: now.name }]);
  if (lines.length) return [...name, ...lines];
  const kinds =
    was && is ? differing([{ before: titleOf({ kind: was.kind }), after: titleOf({ kind: is.kind }) }]) : [];
  return [...name, ...kinds, ...raw(differences(asWritten(old), asWritten(now)))];
}

const asWritten = ({ own, documentation, rules }: Settings) =>
  saidBy({ name: '', attributes: { ...own, documentation }, children: rules.filter(it => it.name !== FORM) });

/** The changes of the decisions and called processes that are published with a process. */
export function otherChanges(before: File[], after: File[]): Entry[] {
  return [...new Set([...after, ...before].map(it => it.name))].flatMap((name): Entry[] => {
    const [was, is] = [before, after].map(files => files.find(it => it.name === name)?.xml);
    return was === is ? [] : ifReadable(name, () => fileChanges(name, was, is));
  });
}

/** A file may be anything. If it can't be read, one entry says why. */
export function ifReadable(title: string, changes: () => Entry[]): Entry[] {
  try {
    return changes();
  } catch (error) {
    return [{ area: 'file', state: 'changed', title, lines: [{ after: (error as Error).message }] }];
  }
}

/** The names of the decisions and processes in a file. */
export const titleOfFile = (root: Element) =>
  joined([...children(root, 'decision'), ...children(root, 'process')].map(it => get(it, 'name') || idOf(it)));

function fileChanges(name: string, was?: string, is?: string): Entry[] {
  const root = parse((is ?? was)!);
  const [decisions, title] = [children(root, 'decision'), titleOfFile(root) || name];
  const head = { area: 'file' as const, title };
  if (!is) {
    const stays = t('No longer in the draft. What is deployed stays.', '不再包含在草稿中，已部署的版本保持不变。');
    return [{ ...head, state: 'removed', lines: [{ after: stays }] }];
  }
  if (!was) {
    const words = decisions.length
      ? t('A decision table that is published with it', '随本流程一起发布的决策表')
      : t('A process that is published with it', '随本流程一起发布的子流程');
    return [{ ...head, state: 'new', lines: [{ after: words }] }];
  }
  const inner = decisions.length ? decisionChanges(was, is) : processChanges(read(was), read(is));
  return inner.map(it => ({
    ...it,
    at: undefined,
    area: 'file',
    title: decisions.length ? it.title : `${title}: ${it.title}`,
  }));
}

/** The changes of one decision, or of all in the file. Files that differ always have one. */
export function decisionChanges(before: string, after: string, id?: string): Entry[] {
  const [old, now] = [before, after].map(xml => {
    const parts = parse(xml).children.filter(it => (id ? idOf(it) === id : !/DMNDI$/.test(it.key)));
    return new Map(parts.map(it => [idOf(it) || get(it, 'name'), it]));
  });
  const entries = [...new Set([...now.keys(), ...old.keys()])].map((key): Entry => {
    const [was, is] = [old.get(key), now.get(key)];
    const head = { area: 'file' as const, title: get(is ?? was, 'name') || key };
    if (!is) return { ...head, state: 'removed', lines: REMOVED };
    if (!was) return { ...head, state: 'new', lines: [{ after: t('New', '新增') }] };
    return {
      ...head,
      state: 'changed',
      lines: [...rowLines(was, is), ...raw(differences(besideRows(was), besideRows(is)))],
    };
  });
  const found = entries.filter(it => it.lines.length);
  return found.length || before === after ? found : [{ ...onlyWriting(), title: entries[0]?.title ?? '' }];
}

function besideRows(decision: Element) {
  const data = dataOf(decision);
  for (const table of data.children) table.children = table.children.filter(it => it.name !== 'rule');
  return saidBy(data);
}

function rowLines(before: Element, after: Element): Line[] {
  const cells = (row: Element, key: string) =>
    joined(children(row, key).map(it => textOf(child(it, 'text')).trim() || '-'));
  const [old, now] = [before, after].map(decision =>
    all(decision)
      .filter(it => it.key === 'rule')
      .map(row => `${cells(row, 'inputEntry')} → ${cells(row, 'outputEntry')}`),
  );
  // The rows at the beginning and at the end that both have are left out.
  let from = 0;
  for (; old.length && old[0] === now[0]; from++) [old, now].forEach(it => it.shift());
  while (old.length && old.at(-1) === now.at(-1)) [old, now].forEach(it => it.pop());
  const rows = (old.length > now.length ? old : now).map((_, at) => ({
    topic: t(`Row ${from + at + 1}`, `第${from + at + 1}行`),
    before: old[at],
    after: now[at],
  }));
  return differing(rows);
}

/** An entry as one text, for those who must agree. */
export function textOfEntry({ title, lines }: Entry) {
  const words = ({ topic, before, after }: Line) =>
    (topic ? `${topic} ` : '') + (before ? `${before} → ${after || '–'}` : after);
  return title + t(': ', '：') + lines.map(words).join(t('; ', '；'));
}

const segmenter = new Intl.Segmenter(undefined, { granularity: 'word' });
/** A number is one word with its currency or percent sign. */
const wordsIn = (text: string) =>
  text
    .split(/(\p{Sc}?\d(?:[\d,.]*\d)?%?)/u)
    .flatMap((part, at) => (at % 2 ? part : Array.from(segmenter.segment(part), it => it.segment)));

/** The words that are gone are struck through, and those that both have at the beginning and end stand once. */
export function LineOfChange({ line: { topic, before = '', after = '', isRaw } }: { line: Line }) {
  const [old, now, head, foot]: string[][] = before ? [wordsIn(before), wordsIn(after), [], []] : [[], [after], [], []];
  while (old.length && old[0] === now[0]) head.push((old.shift(), now.shift()!));
  while (old.length && old.at(-1) === now.at(-1)) foot.unshift((old.pop(), now.pop()!));
  const [gone, come] = [old.join(''), now.join('')];
  return (
    <p class={isRaw ? 'q mono' : 'q'}>
      {topic && <span class="f">{topic + t(': ', '：')}</span>}
      {head.join('')}
      {gone && <del class="f">{gone.trimEnd()}</del>}
      {gone && (come || gone.endsWith(' ')) && ' '}
      {before || topic ? come && <ins>{come}</ins> : come}
      {foot.join('')}
    </p>
  );
}
