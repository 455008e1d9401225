//! Advice about the conditions behind a gateway: lines that are never taken, lines that hide each other,
//! and values that fit none.
//!
//! The constants of the conditions cut each variable into ranges. One value of each range is tried, in
//! every combination. A gateway with too many combinations gets no advice.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{Element, ElementKind, Flow};
use expr::{Decimal, Outline, Value};

use super::Advice;
use crate::model::Model;

/// Most comparisons that are made for one process.
const COMPARISONS_MAX: usize = 2_000_000;
/// Most lines of one gateway: one for each bit of [`Lines`].
const LINES_MAX: usize = Lines::BITS as usize;

/// A set of lines, by their places among those with a condition.
type Lines = u64;

/// The conditions of a gateway, and which of them can be true together.
struct Choice<'m> {
    gateway: &'m Element,
    lines: Vec<&'m Flow>,
    /// The lines whose conditions are understood in every part.
    exact: Lines,
    /// For each combination of values, the lines that are true.
    cases: BTreeSet<Lines>,
    /// True if a condition compares with a text. The lines may then name every text that can occur.
    has_texts: bool,
}

pub(super) fn advice(model: &Model) -> Vec<Advice> {
    let (mut all, mut comparisons_left) = (Vec::new(), COMPARISONS_MAX);
    for gateway in &model.definition().elements {
        let takes_first = matches!(gateway.kind, ElementKind::ExclusiveGateway);
        if !takes_first && !matches!(gateway.kind, ElementKind::InclusiveGateway) {
            continue;
        }
        let Some(choice) = Choice::of(model, gateway, &mut comparisons_left) else { continue };
        for line in 0..choice.lines.len() {
            let hidden = || choice.never_taken(line).or_else(|| choice.overlap(line));
            all.extend(choice.never_true(line).or_else(|| takes_first.then(hidden)?));
        }
        all.extend(choice.gap());
    }
    all
}

impl<'m> Choice<'m> {
    fn of(model: &'m Model, gateway: &'m Element, comparisons_left: &mut usize) -> Option<Self> {
        let flows = gateway.outgoing.iter().filter(|it| Some(**it) != gateway.default_flow);
        let (lines, outlines): (Vec<&Flow>, Vec<Outline>) = flows
            .map(|it| model.definition().flow(*it))
            .filter_map(|it| Some((it, model.program(it.condition.as_ref()?).outline())))
            .unzip();
        if !(1..=LINES_MAX).contains(&lines.len()) {
            return None;
        }
        let (mut constants, mut exact) = (Constants::new(), 0);
        for (line, outline) in outlines.iter().enumerate() {
            exact |= Lines::from(collect(outline, &mut constants)) << line;
        }
        let has_texts = constants.values().flatten().any(|it| matches!(it, Value::String(_)));
        let comparisons = constants.values().map(Vec::len).sum::<usize>() + lines.len();
        let tried: Vec<(&str, Vec<Value>)> =
            constants.into_iter().map(|(subject, all)| (subject, around(all))).collect();
        let count = tried.iter().try_fold(1_usize, |count, it| count.checked_mul(it.1.len()))?;
        *comparisons_left = comparisons_left.checked_sub(count.checked_mul(comparisons)?)?;
        let case = |mut number: usize| {
            let mut values = BTreeMap::new();
            for (subject, all) in &tried {
                values.insert(*subject, &all[number % all.len()]);
                number /= all.len();
            }
            let each = outlines.iter().enumerate();
            each.fold(0, |all, (line, it)| all | Lines::from(holds(it, &values)) << line)
        };
        Some(Self { gateway, lines, exact, cases: (0..count).map(case).collect(), has_texts })
    }

    /// True if some values make all of `holding` true and all of `failing` false.
    fn is_possible(&self, holding: Lines, failing: Lines) -> bool {
        self.cases.iter().any(|case| case & holding == holding && case & failing == 0)
    }

    fn never_true(&self, line: usize) -> Option<Advice> {
        let Flow { id, position, .. } = self.lines[line];
        let message = format!("the condition of {id} can never be true");
        let advice = Advice::new("branch-never-true", (id, *position), message, "Mend it.");
        (!self.is_possible(only(line), 0)).then_some(advice)
    }

    fn never_taken(&self, line: usize) -> Option<Advice> {
        if self.is_possible(only(line), before(line)) {
            return None;
        }
        let Flow { id, position, .. } = self.lines[line];
        let wider = (0..line).find(|earlier| !self.is_possible(only(line), only(*earlier)));
        let is_narrower = wider.is_some_and(|it| self.is_possible(only(it), only(line)));
        let elements = Vec::from_iter(wider.map(|it| self.lines[it].id.clone()));
        let other = elements.first().map_or("an earlier line", String::as_str);
        let message = format!("{id} is never taken, because {other} always applies first");
        let hint = "Put the narrower condition first, or remove the line.";
        let advice = Advice::new("branch-never-taken", (id, *position), message, hint);
        Some(Advice { elements, detail: is_narrower.then_some("narrower"), ..advice })
    }

    /// An earlier line that wins although this one is true too. One that is not narrower comes first,
    /// because a narrower one is meant to win.
    fn overlap(&self, line: usize) -> Option<Advice> {
        let wins = |earlier: &usize| {
            let both = only(*earlier) | only(line);
            self.exact & both == both && self.is_possible(both, before(*earlier))
        };
        let is_narrower = |earlier: &usize| !self.is_possible(only(*earlier), only(line));
        let winner = (0..line).filter(wins).min_by_key(is_narrower)?;
        let (first, second) = (&self.lines[winner].id, &self.lines[line].id);
        let message = format!("if both {first} and {second} apply, only {first} is taken");
        let hint = "If both are to be taken, use an inclusive gateway.";
        let at = (self.gateway.id.as_str(), self.gateway.position);
        Some(Advice {
            elements: vec![first.clone(), second.clone()],
            detail: is_narrower(&winner).then_some("narrower"),
            ..Advice::new("branches-overlap", at, message, hint)
        })
    }

    fn gap(&self) -> Option<Advice> {
        let Element { id, position, outgoing, .. } = self.gateway;
        let all_exact = self.exact.count_ones() as usize == outgoing.len();
        let message = format!("some values fit no condition behind {id}, so the flow stops there");
        let advice =
            Advice::new("branches-leave-gap", (id, *position), message, "Add a default line.");
        (all_exact && !self.has_texts && self.cases.contains(&0)).then_some(advice)
    }
}

fn only(line: usize) -> Lines {
    1 << line
}

fn before(line: usize) -> Lines {
    only(line) - 1
}

/// The constants with which each subject is compared.
type Constants<'o> = BTreeMap<&'o str, Vec<Value>>;

/// Adds the constants of a condition. False if a part of it is not understood.
fn collect<'o>(outline: &'o Outline, constants: &mut Constants<'o>) -> bool {
    let (subject, constant) = match outline {
        Outline::Fixed(_) => return true,
        Outline::All(parts) | Outline::Any(parts) => {
            return parts.iter().filter(|it| !collect(it, constants)).count() == 0;
        }
        Outline::Not(part) => return collect(part, constants),
        Outline::Equals(subject, value) => (subject, value.clone()),
        Outline::Compares(subject, _, limit) => (subject, Value::Number(*limit)),
        Outline::Other(text) => (text, Value::Bool(true)),
    };
    constants.entry(subject).or_default().push(constant);
    !matches!(outline, Outline::Other(_))
}

/// One value of each range that the constants cut out.
fn around(constants: Vec<Value>) -> Vec<Value> {
    let number = |it: &Value| match it {
        Value::Number(number) => Some(*number),
        _ => None,
    };
    let numbers = Vec::from_iter(BTreeSet::from_iter(constants.iter().filter_map(number)));
    let half = |pair: &[Decimal]| pair[0].checked_add(pair[1])?.checked_div(2_i64.into());
    let below = numbers.first().map(|it| it.checked_sub(Decimal::ONE));
    let above = numbers.last().map(|it| it.checked_add(Decimal::ONE));
    let between = numbers.windows(2).map(half).chain(below).chain(above).flatten();
    let mut others: Vec<Value> = between.map(Value::Number).collect();
    if constants.iter().any(|it| matches!(it, Value::Bool(_))) {
        others.extend([Value::Bool(true), Value::Bool(false)]);
    } else if numbers.is_empty() {
        // No constant is a list, so this stands for any other value.
        others.push(Value::List(Default::default()));
    }
    let mut all = Vec::new();
    for value in constants.into_iter().chain(others) {
        if !all.contains(&value) {
            all.push(value);
        }
    }
    all
}

fn holds(outline: &Outline, values: &BTreeMap<&str, &Value>) -> bool {
    match outline {
        Outline::Fixed(fixed) => *fixed,
        Outline::All(parts) => parts.iter().all(|it| holds(it, values)),
        Outline::Any(parts) => parts.iter().any(|it| holds(it, values)),
        Outline::Not(part) => !holds(part, values),
        Outline::Equals(subject, value) => values[subject.as_str()] == value,
        Outline::Compares(subject, order, limit) => {
            matches!(values[subject.as_str()], Value::Number(it) if it.cmp(limit) == *order)
        }
        Outline::Other(text) => *values[text.as_str()] == Value::Bool(true),
    }
}
