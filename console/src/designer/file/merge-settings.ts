// Merges what two people have set at one card or at the process: by attribute, by rule, by field and by right.

import { isSame } from '../../kit/same';
import type { Attributes, Rule, Settings } from './cards';
import { mergeOrder } from './outline';

/** The same thing before, after my changes and after theirs. */
export type Three<T> = [base: T, mine: T, theirs: T];

/** Both have changed something, and mine holds; or one has removed what the other has changed, and it stays. */
export type Clash = (how: 'both' | 'removed', field?: string) => void;

export const each = <T, R>(three: Three<T>, turn: (it: T) => R) => three.map(it => turn(it)) as Three<R>;

/** Attributes that are lists of names, so that both can add a name. */
const LISTS =
  /^(users|groups|roles|posts|departments|leadersOf|(un)?guarded|words|searchable|admins|options|\w+:candidate(Users|Groups))$/;
/** Rules that a card may have several of, and that have no name. */
const REPEATED = ['quorate:participant', 'quorate:deadline', 'quorate:copy'];
const RIGHT = 'quorate:field';

const namesIn = (list = '') => [...new Set(list.split(',').map(it => it.trim()))].filter(Boolean);

/** The value that somebody has changed; `both` gives it if they have changed it differently. */
export function pick<T>([base, mine, theirs]: Three<T>, both: () => T) {
  if (isSame(base, mine) || isSame(mine, theirs)) return theirs;
  return isSame(base, theirs) ? mine : both();
}

export const mineOr = <T>(three: Three<T>, clash: Clash) => pick(three, () => (clash('both'), three[1]));

function mergeValue(name: string, values: Three<string | undefined>, clash: Clash) {
  if (!LISTS.test(name) || values.some(it => !it || it.includes('='))) return mineOr(values, clash);
  const [base, mine, theirs] = each(values, namesIn);
  const isWanted = (it: string) => !base.includes(it) || (mine.includes(it) && theirs.includes(it));
  return pick(values, () => mergeOrder(base, mine, theirs, isWanted).join(', ') || mineOr(values, clash));
}

function mergeAttributes(three: Three<Attributes>, clash: Clash): Attributes {
  const merged = Object.keys({ ...three[2], ...three[1] }).map(name => {
    const values = each<Attributes, string | undefined>(three, it => it[name]);
    return [name, mergeValue(name, values, clash)];
  });
  return Object.fromEntries(merged.filter(it => it[1] !== undefined));
}

/** One rule for the right to each field. */
const spread = (rules: Rule[]) =>
  rules.flatMap(rule =>
    rule.name === RIGHT
      ? namesIn(rule.attributes.name).map(name => ({ ...rule, attributes: { ...rule.attributes, name } }))
      : [rule],
  );

/** One rule for all fields with the same right. */
function gather(rules: Rule[]) {
  const isNamed = (it: Rule) => it.name === RIGHT && it.attributes.name !== '*';
  return rules.flatMap(rule => {
    if (!isNamed(rule)) return [rule];
    const same = rules.filter(it => isNamed(it) && it.attributes.access === rule.attributes.access);
    const name = same.map(it => it.attributes.name).join(', ');
    return same[0] === rule ? [{ ...rule, attributes: { ...rule.attributes, name } }] : [];
  });
}

/** Gives each rule a key that it keeps through changes. A rule without a name is found again among those of `base`. */
export function keyed(rules: Rule[], base = new Map<string, Rule>()) {
  const free = new Map(base);
  const take = (fits: (old: Rule) => boolean) => {
    const key = [...free].find(it => fits(it[1]))?.[0];
    if (key) free.delete(key);
    return key;
  };
  const kindOf = (it: Rule) => `${it.name} ${it.attributes.action ?? Object.keys(it.attributes)[0]}`;
  const found = new Map<string, Rule>();
  const kept = rules.map(rule => REPEATED.includes(rule.name) && take(it => isSame(it, rule)));
  rules.forEach((rule, at) => {
    const { name, id, value } = rule.attributes;
    let key = REPEATED.includes(rule.name)
      ? kept[at] || take(it => kindOf(it) === kindOf(rule)) || JSON.stringify(rule)
      : `${rule.name} ${name ?? id ?? value ?? ''}`;
    while (found.has(key) || (!kept[at] && free.has(key) && kept.includes(key))) key += '+';
    found.set(key, rule);
  });
  return found;
}

function mergeRule(three: Three<Rule | undefined>, outer: Clash): Rule | undefined {
  const [base, mine, theirs] = three;
  const { name, attributes } = (mine ?? theirs)!;
  const field = /:field$/.test(name) ? (attributes.label ?? attributes.name) : undefined;
  const clash: Clash = (how, inner) => outer(how, inner ?? field);
  return pick(three, () => {
    // A right that is left out is a right too: the one of all other fields.
    if (name === RIGHT) return mineOr(three, clash);
    if (!mine || !theirs) return (clash('removed'), mine ?? theirs);
    const rules: Three<Rule> = [base ?? { name, attributes: {}, children: [] }, mine, theirs];
    const [others, allAttributes, allChildren] = [
      each(rules, it => ({ ...it, attributes: {}, children: [] })),
      each(rules, it => it.attributes),
      each(rules, it => it.children),
    ];
    return {
      ...mineOr(others, clash),
      attributes: mergeAttributes(allAttributes, clash),
      children: mergeRules(allChildren, clash),
    };
  });
}

function mergeRules(three: Three<Rule[]>, clash: Clash): Rule[] {
  return pick(three, () => {
    const base = keyed(spread(three[0]));
    const lists: Three<Map<string, Rule>> = [base, keyed(spread(three[1]), base), keyed(spread(three[2]), base)];
    const merged = new Map<string, Rule | undefined>();
    for (const key of new Set([...lists[2].keys(), ...lists[1].keys()])) {
      const rules = each(lists, it => it.get(key));
      merged.set(key, mergeRule(rules, clash));
    }
    const order = mergeOrder(...each(lists, it => [...it.keys()]), it => Boolean(merged.get(it)));
    return gather(order.map(it => merged.get(it)!));
  });
}

export function mergeSettings(three: Three<Settings>, clash: Clash): Settings {
  const part = <K extends keyof Settings>(key: K) => each(three, it => it[key]);
  return {
    id: three[2].id,
    name: mineOr(part('name'), clash),
    documentation: mineOr(part('documentation'), clash),
    own: mergeAttributes(part('own'), clash),
    rules: mergeRules(part('rules'), clash),
  };
}
