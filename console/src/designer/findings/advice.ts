// Advice about a draft that the engine accepts, but that is unlikely to do what its author means.

import { joined, t } from '../../words';
import { type Branch, type Card, type Process } from '../file/cards';
import { change, remove } from '../file/edit';
import { TIME } from '../file/events';
import { fieldsOf, FORM, isOn, rightOf, withColumns, type Field } from '../form/fields';
import { ruleIn } from '../settings/names';
import { APPROVAL, listOf } from '../settings/sheet';
import { readTime } from '../settings/time';
import { comparedBy } from './compared';
import { NO_CONDITION, noSuchField, quoted, type Finding } from './finding';

const ALWAYS_KNOWN = ['decision', 'decisions', 'initiator'];

/** The names that are not fields, and that the file sets all the same. */
export const setByTheFile = (process: Process) => [
  ...ALWAYS_KNOWN,
  ...[...process.cards.values()].flatMap(it =>
    Object.entries(it.own)
      .filter(([name]) => /:(resultVariable|initiator)$/.test(name))
      .map(it => it[1]),
  ),
];

export function adviceFor(process: Process): Finding[] {
  const cards = [...process.cards.values()];
  // From the first step that a system does, any variable may be set.
  const open = cards.findIndex(it => ['auto', 'call', 'receive', 'send', 'part'].includes(it.kind));
  const known = [...fieldsOf(process).map(it => it.name), ...setByTheFile(process)];
  const ofFork = (fork: Card, at: number) => [
    ...emptyFork(fork),
    ...(fork.kind === 'both' || fork.kind === 'group'
      ? []
      : conditions(process, fork, fieldsOf(process).length && (open < 0 || at < open) ? known : null)),
  ];
  const found = cards.flatMap((it, at) =>
    it.branches.length ? ofFork(it, at) : [...passesEmpty(it), ...waitsForNothing(process, it)],
  );
  found.push(...placeholders(process));
  if (cards.every(it => it.kind === 'start' || it.kind === 'end'))
    found.push({
      isError: false,
      words: t('Nobody decides yet. Add a step with “+”.', '还没有审批环节。点“+”添加一步。'),
    });
  return found;
}

function passesEmpty(card: Card): Finding[] {
  const fallbacks = listOf(ruleIn(card, APPROVAL)?.attributes.onEmpty ?? '');
  const at = fallbacks.indexOf('pass');
  if (at < 0 || fallbacks.slice(0, at).includes('admins')) return [];
  const onEmpty = [...fallbacks.slice(0, at), 'admins'].join(', ');
  const make = (now: Process) => change(now, card.id, it => void (ruleIn(it, APPROVAL)!.attributes.onEmpty = onEmpty));
  return [
    {
      card: card.id,
      isError: false,
      words: t('If it finds nobody, it is approved without a person.', '找不到人时，这一步不经任何人审批就会通过。'),
      repair: { words: t('Ask an administrator then', '改为交给流程管理员'), make },
    },
  ];
}

/** A new choice begins with numbered options, which nobody means to publish. */
function placeholders(process: Process): Finding[] {
  const isPlaceholder = (it: { label: string }) => /^(Option |选项)\d+$/.test(it.label);
  return withColumns(fieldsOf(process)).flatMap(({ name, options, isForeign }) => {
    const left = joined(options.filter(isPlaceholder).map(it => quoted(it.label)));
    const words = t(
      `It still has the placeholder ${left}. Enter the real options.`,
      `还留着示例选项${left}，请改成实际的选项。`,
    );
    return left && !isForeign ? { field: name, isError: false, words } : [];
  });
}

function waitsForNothing(process: Process, card: Card): Finding[] {
  const time = readTime(card.own[TIME] ?? '');
  if (time.kind !== 'field') return [];
  const field = fieldsOf(process).find(it => it.name === time.name);
  if (!field) return [{ card: card.id, isError: false, words: noSuchField(time.name) }];
  return field.attributes.show || !isFilled(process, field) ? [hangsWithout(field, card.id)] : [];
}

function emptyFork(fork: Card): Finding[] {
  if (fork.branches.some(it => it.steps.length)) return [];
  const repair = { words: t('Remove it', '删除'), make: (process: Process) => remove(process, fork.id) };
  return [
    {
      card: fork.id,
      isError: false,
      words:
        fork.kind === 'group'
          ? t('It has no steps yet.', '里面还没有环节。')
          : t('None of its branches has a step yet.', '各个分支里都还没有环节。'),
      repair,
    },
  ];
}

/** `known` is null if any name may be set. */
function conditions(process: Process, fork: Card, known: string[] | null): Finding[] {
  const conditional = fork.branches.filter(it => !it.isOtherwise);
  return conditional.flatMap((branch): Finding[] => {
    const at = { card: branch.id, isError: false };
    if (!branch.when) return [{ ...at, words: NO_CONDITION }];
    const names = [...comparedBy(branch.when).keys()].map(it => it.split('.')[0]);
    const unknown = known && names.find(it => !known.includes(it));
    return unknown ? [{ ...at, words: noSuchField(unknown) }] : mayBeEmpty(process, branch, names);
  });
}

const isFilled = (process: Process, it: Field) =>
  it.isForeign ||
  it.attributes.calculate ||
  it.attributes.default ||
  [...process.cards.values()].some(card => rightOf(card, it) === 'required');

/** An empty field is neither larger nor smaller than anything, so the engine cannot choose a way. */
function mayBeEmpty(process: Process, branch: Branch, names: string[]): Finding[] {
  const isAtRisk = (it: Field) =>
    names.includes(it.name) &&
    new RegExp(`(^|[^\\p{L}\\p{N}_.])${it.name}\\s*[<>]|^=\\s*${it.name}\\s*$`, 'u').test(branch.when) &&
    (it.attributes.show || !(isOn(it, 'later') || isFilled(process, it)));
  const field = fieldsOf(process).find(isAtRisk);
  if (!field || /\bnull\b|is defined/.test(branch.when)) return [];
  const isAsked = field.attributes.show && branch.when.includes(field.attributes.show.replace(/^\s*=/, '').trim());
  return isAsked ? [] : [hangsWithout(field, branch.id)];
}

function hangsWithout(field: Field, card: string): Finding {
  const label = quoted(field.label);
  // Neither a default nor a duty fills a field that does not appear.
  if (field.attributes.show) {
    const words = t(
      `If ${label} does not appear, the request gets stuck here.`,
      `如果${label}没有出现，流程会卡在这里。`,
    );
    return { card, isError: false, words };
  }
  const make = (now: Process) =>
    change(now, now.id, copy => {
      const fields = copy.rules.find(it => it.name === FORM)!.children;
      fields.find(it => it.attributes.name === field.name)!.attributes.required = 'true';
    });
  return {
    card,
    isError: false,
    words: t(`If ${label} stays empty, the request gets stuck here.`, `如果${label}没有填写，流程会卡在这里。`),
    repair: isOn(field, 'later') ? undefined : { words: t('Make it required', '设为必填'), make },
  };
}
