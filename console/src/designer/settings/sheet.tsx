// The sheet of a card: what its sentences read and write. It notes which attributes a sentence has read, so that all
// others can be shown as they are.

import type { ComponentChildren } from 'preact';
import type { Choice } from '../../kit/parts';
import { count, t } from '../../words';
import { Condition, wordsOfCondition } from '../condition';
import { read, type Attributes, type Process, type Rule, type Settings } from '../file/cards';
import { change, changeAll } from '../file/edit';
import { Amount, Pick, say, Several, Spoken, upTo, type Option } from '../sentence';
import { asksBefore, decisionName, ruleIn, subjectsOf } from './names';

type Maybe<T> = T | false | '' | undefined;

/** One setting. */
export interface Line {
  topic: string;
  says: ComponentChildren;
  /** What a description says instead, because it holds for versions that the engine has not checked. */
  told?: string;
  /** True if the file says nothing about it. */
  isUsual?: boolean;
  /** While it is usual, it is shown only if somebody asks for it. */
  isRare?: boolean;
  acts?: Maybe<Choice>[];
}

export interface Section {
  title: string;
  lines: Maybe<Line>[];
  /** Acts that add a line. */
  adds?: Maybe<Choice>[];
  /** What only the pane shows below the lines. */
  below?: 'people' | 'copies' | 'table' | 'rules';
  leadsToForm?: boolean;
}

export type Edit = (make: (process: Process) => string) => unknown;
/** `undefined` removes an attribute. */
export type Wanted = Record<string, string | undefined>;

/** The attributes of one element, which need not exist yet. */
export interface Spot {
  get(name: string): string;
  has(name: string): boolean;
  set(wanted: Wanted, also?: (copy: Settings) => void): void;
}

export const APPROVAL = 'quorate:approval';
export const RETURN = 'quorate:return';
export const POLICIES = 'quorate:policies';
export const LISTING = 'quorate:listing';
export const PRINT = 'form:print';

export const newRule = (name: string, attributes: Attributes = {}, children: Rule[] = []): Rule => ({
  name,
  attributes,
  children,
});

/** The rule of this name. It is added if there is none. */
export function ensured(copy: Settings, name: string) {
  if (!ruleIn(copy, name))
    copy.rules.splice(
      name === RETURN && ruleIn(copy, APPROVAL) ? copy.rules.indexOf(ruleIn(copy, APPROVAL)!) + 1 : 0,
      0,
      newRule(name),
    );
  return ruleIn(copy, name)!;
}

export function assign(attributes: Attributes, wanted: Wanted) {
  for (const [name, value] of Object.entries(wanted))
    value === undefined ? delete attributes[name] : (attributes[name] = value);
}

/** A file with our rules must name the result of each of its ends. Without a name it was the id, so that stays. */
export function withOutcomes(xml: string, key: string) {
  const process = read(xml, key);
  const ends = [...process.cards.values()].filter(it => it.kind === 'end');
  const unnamed = ends.filter(it => !it.own['quorate:outcome']).map(it => it.id);
  if (ends.length < 2 || !unnamed.length) return xml;
  return changeAll(process, copy => unnamed.includes(copy.id) && (copy.own['quorate:outcome'] = copy.id));
}

const isOurs = (name: string) => name.startsWith('quorate:') && name !== LISTING;

export class Sheet {
  private readonly said = new Map<Attributes, Set<string>>();
  readonly own: Spot;

  constructor(
    readonly card: Settings,
    readonly process: Process,
    readonly edit: Edit = () => {},
    /** The other files of the draft. */
    readonly files: { name: string; xml: string }[] = [],
  ) {
    this.own = this.spot(card.own, copy => copy.own);
  }

  /** The file after a change of the card. A rule that says nothing any more goes. */
  written(process: Process, mutate: (copy: Settings) => void) {
    let hasRules = false;
    const xml = change(process, this.card.id, copy => {
      mutate(copy);
      const isVoid = (it: Rule) =>
        [APPROVAL, RETURN, POLICIES, LISTING, PRINT].includes(it.name) &&
        !it.children.length &&
        !Object.keys(it.attributes).length;
      copy.rules = copy.rules.filter(it => !isVoid(it));
      hasRules = copy.rules.some(it => isOurs(it.name)) || 'quorate:outcome' in copy.own;
    });
    const lacksOutcome = [...process.cards.values()].some(it => it.kind === 'end' && !it.own['quorate:outcome']);
    return hasRules && lacksOutcome ? withOutcomes(xml, process.id) : xml;
  }

  write(mutate: (copy: Settings) => void) {
    this.edit(process => this.written(process, mutate));
  }

  spot(attributes: Attributes, locate: (copy: Settings) => Attributes): Spot {
    const said = this.said.get(attributes) ?? this.said.set(attributes, new Set()).get(attributes)!;
    return {
      get: name => (said.add(name), attributes[name]?.trim() ?? ''),
      has: name => name in attributes,
      set: (wanted, also) => this.write(copy => (assign(locate(copy), wanted), also?.(copy))),
    };
  }

  /** The rule that a card has at most once. */
  rule(name: string) {
    return this.spot(ruleIn(this.card, name)?.attributes ?? {}, copy => ensured(copy, name).attributes);
  }

  /** The rules that a card may have several times. */
  rules(name: string) {
    const named = (of: Settings) => of.rules.filter(it => it.name === name);
    return named(this.card).map((rule, at) => ({
      ...this.spot(rule.attributes, copy => named(copy)[at].attributes),
      remove: () => this.write(copy => (copy.rules = copy.rules.filter(it => it !== named(copy)[at]))),
    }));
  }

  /** Adds a rule behind those of its name. */
  add(name: string, attributes: Attributes) {
    this.write(({ rules }) =>
      rules.splice(rules.findLastIndex(it => it.name === name) + 1 || rules.length, 0, newRule(name, attributes)),
    );
  }

  /** Everything that no sentence has read so far. */
  unsaid(): [name: string, value: string][] {
    const left = (attributes: Attributes) =>
      Object.entries(attributes).filter(([name]) => !this.said.get(attributes)?.has(name));
    const ofRule = ({ name, attributes, children, text }: Rule, above: string): [string, string][] => {
      const words = [...left(attributes).map(([name, value]) => `${name}="${value}"`), text ?? ''].join(' ').trim();
      const isShown = words || (!this.said.has(attributes) && !children.length);
      return [
        ...(isShown ? [[above + name, words] as [string, string]] : []),
        ...children.flatMap(it => ofRule(it, `${above}${name} › `)),
      ];
    };
    return [
      ...left(this.card.own),
      ...this.card.rules.filter(it => it.name !== 'form:fields').flatMap(it => ofRule(it, '')),
    ];
  }

  /** A condition at this card or at one of its branches. It is offered the decisions that come before. */
  condition(value: string, onChange: (value: string) => void, alsoOwn = false) {
    const all = subjectsOf(this.process);
    const offered = () => {
      const known = [...asksBefore(this.process, this.card.id), ...(alsoOwn ? [this.card] : [])].map(decisionName);
      return all.filter(({ name }) => !name.startsWith('decisions.') || known.includes(name) || value.includes(name));
    };
    return (
      <Spoken words={wordsOfCondition(value, all)}>
        <Condition value={value} onChange={onChange} fields={offered()} />
      </Spoken>
    );
  }
}

/** Splits a list as the engine does: not inside brackets, and not at all if it is one formula. */
export const listOf = (text: string) =>
  text.startsWith('=')
    ? [text]
    : (text.match(/(?:[$#]\{[^}]*\}|\([^)]*\)|[^,])+/g) ?? []).map(it => it.trim()).filter(Boolean);
export const isTrue = (value: string) => value === 'true' || value === '1';

/** An attribute with one of a few values. The first is what the engine takes if the file says nothing. */
export function oneOf(spot: Spot, name: string, label: string, options: Option[]) {
  const usual = options[0][0];
  const written = spot.get(name) || usual;
  const value = /^(true|false)$/.test(usual) ? ({ 1: 'true', 0: 'false' }[written] ?? written) : written;
  return Pick({ label, value, options, onChange: it => spot.set({ [name]: it === usual ? undefined : it }) });
}

type Words = [english: string, chinese: string];

/** A rare setting that is one attribute. `word` makes its underlined word. */
export function rare(
  spot: Spot,
  name: string,
  topic: string,
  sentence: Words,
  word: (label: string) => ComponentChildren,
): Line {
  return { topic, says: say(...sentence, word(topic)), isUsual: !spot.get(name), isRare: true };
}

/** A line that is shown also while it is usual. */
export const always = (line: Line): Line => ({ ...line, isRare: false });

type Listing = Omit<Parameters<typeof Several>[0], 'label' | 'value' | 'onChange'>;

/** An attribute that is a list. */
export const listIn = (spot: Spot, name: string, label: string, listing: Listing) =>
  Several({
    ...listing,
    label,
    value: listOf(spot.get(name)),
    onChange: it => spot.set({ [name]: it.join(', ') || undefined }),
  });

export const rareList = (spot: Spot, name: string, topic: string, sentence: Words, listing: Listing) =>
  rare(spot, name, topic, sentence, label => listIn(spot, name, label, listing));

const UNITS: Record<string, [one: string, many: string, chinese: string]> = {
  M: ['minute', 'minutes', '分钟'],
  H: ['hour', 'hours', '小时'],
  D: ['day', 'days', '天'],
  W: ['working day', 'working days', '个工作日'],
};
const DURATION_UNITS_MAX = 36_525;

interface Duration {
  label: string;
  value: string;
  /** Undefined if the setting can't count working days. */
  isBusiness?: boolean;
  onChange(value: string, isBusiness: boolean): void;
  /** The words for no duration. */
  none?: string;
  instead?: [words: string, act: () => void];
}

/** A length of time. One with several units, a date or a formula is shown as it is. */
export function duration({ label, value, isBusiness, onChange, none, instead }: Duration) {
  const [, days, amount = days ?? '', letter = isBusiness || (!days && isBusiness !== undefined) ? 'W' : 'D'] =
    /^P(?:(\d+)D|T(\d+)([HM]))$/.exec(value) ?? [];
  const [one, many, chinese] = UNITS[letter];
  const plain = amount ? t(count(+amount, one, many), `${amount} ${chinese}`) : value.replace(/^=\s*/, '');
  const note = isBusiness && !days ? t(' (only working days count)', '（只计工作日）') : '';
  return Amount({
    label,
    words: plain ? plain + note : (none ?? ''),
    value: [amount, letter],
    units: Object.entries(UNITS)
      .filter(([unit]) => unit !== 'W' || isBusiness !== undefined)
      .map(([unit, [, many, chinese]]) => [unit, t(many, chinese.replace('个', ''))]),
    check: upTo(DURATION_UNITS_MAX),
    onChange: ([n, unit]) => onChange('DW'.includes(unit) ? `P${+n}D` : `PT${+n}${unit}`, unit === 'W'),
    instead: instead ?? (none ? [none, () => onChange('', false)] : undefined),
  });
}
