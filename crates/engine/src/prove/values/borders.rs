//! Follows an expression back to the values that people enter, and finds the borders at which it turns.
//!
//! It goes through calculated fields, scripts, mappings and decision tables. What it can't follow is
//! a gap, never a guess.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::FieldType;
use expr::{Decimal, Formula, Making, Program, Value};

use super::super::report::{GapKind, ProofGap};
use super::numbers::{self, Poly, ROUNDINGS_MAX};
use super::paths::{has_few_values, is_counted, is_list, is_money, is_understood, subjects};
use super::{COUNT, field_at, root_of};
use crate::data::clock::OnlyTime;
use crate::data::evaluate::{INITIATOR, is_told_by_instance};
use crate::data::fields::types::{items, member};
use crate::instance::OUTCOME_VARIABLES;
use crate::limits::Limits;
use crate::model::Model;

/// Most terms that are followed for one expression.
const TERMS_MAX: usize = 20_000;
/// Most different things that one term may be.
const WORTHS_MAX: usize = 512;

/// What is known about one value that somebody enters: a field, a part of one, or the length of a list.
#[derive(Default)]
pub(super) struct Lever {
    pub(super) borders: Vec<Decimal>,
    /// The texts that it is compared with.
    pub(super) texts: Vec<Value>,
    /// The types for which expressions take it. They count where no form gives it one.
    pub(super) kinds: Vec<FieldType>,
    pub(super) is_list: bool,
    pub(super) is_tested_for_presence: bool,
    /// True if every one of its candidates has to be tried.
    pub(super) is_read: bool,
    /// True if it decides the way, the people or a rule.
    pub(super) steers: bool,
    /// True if a check may keep it from being large.
    has_limit: bool,
}

/// Borders that several values reach together, such as those of `units * price`.
pub(super) struct Joint {
    pub(super) poly: Poly,
    pub(super) borders: Vec<Decimal>,
    origin: Origin,
}

/// Something that gives a variable its value.
#[derive(Clone)]
pub(super) struct Maker {
    pub(super) term: Formula,
    /// None for a calculation of the form.
    pub(super) element: Option<usize>,
}

/// The expression that is followed.
#[derive(Clone)]
struct Origin {
    gap: ProofGap,
    /// The field that it checks. A check steers nothing.
    checked: Option<String>,
}

/// What a term may be.
#[derive(Clone)]
enum Worth {
    /// It follows from entered values. One such value by itself need not be a number.
    Entered(Poly),
    Constant(Value),
    Initiator,
    /// One of few values, all of which the search brings about.
    Opaque,
}

/// All that was found so far.
pub(super) struct Borders<'a> {
    model: &'a Model,
    limits: &'a Limits,
    clock: OnlyTime<'a>,
    /// By the path of what they make.
    pub(super) makers: BTreeMap<String, Vec<Maker>>,
    /// The paths whose makers steer.
    pub(super) used: BTreeSet<String>,
    pub(super) levers: BTreeMap<String, Lever>,
    pub(super) joints: Vec<Joint>,
    /// Pairs of levers that are compared with each other.
    pub(super) alike: Vec<[String; 2]>,
    /// The people, groups and departments that expressions may name.
    pub(super) names: BTreeSet<String>,
    /// The people with whom the initiator is compared.
    pub(super) told_apart: BTreeSet<String>,
    pub(super) gaps: BTreeSet<ProofGap>,
    /// The checks that were not understood, by their fields.
    pub(super) vague: BTreeMap<String, ProofGap>,
    /// Columns whose sum is compared.
    totals: Vec<(String, Origin)>,
    origin: Origin,
    /// The paths whose makers are being followed.
    open: Vec<String>,
    terms_left: usize,
}

impl<'a> Borders<'a> {
    pub(super) fn new(model: &'a Model, limits: &'a Limits, clock: OnlyTime<'a>) -> Self {
        let gap = ProofGap { kind: GapKind::Expression, node: None, detail: None };
        Self {
            model,
            limits,
            clock,
            makers: BTreeMap::new(),
            used: BTreeSet::new(),
            levers: BTreeMap::new(),
            joints: Vec::new(),
            alike: Vec::new(),
            names: BTreeSet::new(),
            told_apart: BTreeSet::new(),
            gaps: BTreeSet::new(),
            vague: BTreeMap::new(),
            totals: Vec::new(),
            origin: Origin { gap, checked: None },
            open: Vec::new(),
            terms_left: 0,
        }
    }

    /// Says which expression is followed from now on.
    pub(super) fn begin(&mut self, node: Option<&str>, source: &str, checked: Option<&str>) {
        let (node, detail) = (node.map(str::to_owned), Some(source.to_owned()));
        let gap = ProofGap { kind: GapKind::Expression, node, detail };
        self.origin = Origin { gap, checked: checked.map(str::to_owned) };
        self.terms_left = TERMS_MAX;
    }

    /// Gives up on the expression.
    pub(super) fn unknown(&mut self) {
        let Origin { gap, checked } = self.origin.clone();
        match checked {
            Some(field) => _ = self.vague.insert(field, gap),
            None => _ = self.gaps.insert(gap),
        }
    }

    /// Follows a term that is true or false.
    pub(super) fn condition(&mut self, term: &Formula) {
        for path in self.levers_of(term) {
            self.lever(&path).kinds.push(FieldType::YesNo);
        }
    }

    /// Follows a term of which each value may lead elsewhere.
    pub(super) fn choice(&mut self, term: &Formula) {
        self.other(std::slice::from_ref(term));
    }

    /// Follows a term that says how often something runs: none, one and two.
    pub(super) fn runs(&mut self, term: &Formula) {
        for worth in self.expand(term) {
            self.compare(&worth, &Worth::Constant(1.into()), true);
        }
    }

    /// Follows a term that names people, or else groups or departments.
    pub(super) fn people(&mut self, term: &Formula, are_users: bool) {
        for worth in self.expand(term) {
            let path = bare(&worth).map(str::to_owned);
            let field = path.as_ref().and_then(|it| field_at(self.model, it));
            match (&worth, path, field.map(|it| it.kind)) {
                (Worth::Initiator, ..) => {}
                (Worth::Constant(value), ..) => {
                    self.names.extend(crate::data::evaluate::names_of(value).unwrap_or_default());
                }
                (_, Some(_), Some(FieldType::Choice)) => {
                    let options = field.iter().flat_map(|it| &it.options);
                    self.names.extend(options.map(|it| it.value.clone()));
                }
                (_, Some(_), Some(FieldType::Department)) => {}
                (_, Some(path), None | Some(FieldType::People | FieldType::Text)) if are_users => {
                    self.lever(&path).kinds.push(FieldType::People);
                }
                _ => self.unknown(),
            }
        }
    }

    /// Draws the conclusions that need all expressions.
    pub(super) fn finish(&mut self) {
        for [one, other] in self.alike.clone() {
            for (from, to) in [(&one, &other), (&other, &one)] {
                let field = field_at(self.model, from);
                let options =
                    field.iter().flat_map(|it| &it.options).map(|it| it.value.as_str().into());
                let Lever { texts, kinds, borders, .. } = &self.levers[from];
                let texts: Vec<Value> = texts.iter().cloned().chain(options).collect();
                let kinds: Vec<_> = kinds.iter().copied().chain(field.map(|it| it.kind)).collect();
                let (borders, to) = (borders.clone(), self.levers.entry(to.clone()).or_default());
                to.texts.extend(texts);
                to.kinds.extend(kinds);
                to.borders.extend(borders);
            }
        }
        // Where two slanted borders cross, the corner between them may be missed.
        let crosses = |(at, joint): &(usize, &Joint)| {
            let others = self.joints.iter().enumerate().filter(|it| it.0 != *at);
            let mut shared = others.flat_map(|it| it.1.poly.keys().flatten());
            shared.any(|path| joint.poly.keys().flatten().any(|it| it == path))
        };
        let crossing = self.joints.iter().enumerate().filter(crosses).map(|it| &it.1.origin);
        // One row stands for all, which holds only if it can be as large as their sum.
        let needs_rows = |(path, _): &&(String, Origin)| {
            let rows = self.levers.get(&format!("{}{COUNT}", root_of(path)));
            self.levers[path].has_limit || rows.is_some_and(|it| it.steers)
        };
        let short = self.totals.iter().filter(needs_rows).map(|it| &it.1);
        for origin in crossing.chain(short).cloned().collect::<Vec<_>>() {
            self.origin = origin;
            self.unknown();
        }
    }

    fn levers_of(&mut self, term: &Formula) -> Vec<String> {
        self.expand(term).iter().filter_map(bare).map(str::to_owned).collect()
    }

    fn expand(&mut self, term: &Formula) -> Vec<Worth> {
        let all = match (self.terms_left.checked_sub(1), term) {
            (None, _) => None,
            (Some(left), _) => {
                self.terms_left = left;
                Some(match term {
                    Formula::Closed(program) => vec![self.closed(program)],
                    Formula::Subject(path) => self.subject(path),
                    Formula::Made(how, parts) => self.made(how, parts),
                })
            }
        };
        all.filter(|it| it.len() <= WORTHS_MAX).unwrap_or_else(|| {
            self.unknown();
            vec![Worth::Opaque]
        })
    }

    /// Today is a constant, because the dates around it are tried. Nothing else of the clock is.
    fn closed(&mut self, program: &Program) -> Worth {
        let timeless = expr::evaluate(program, &(), &self.limits.expr).ok();
        match expr::evaluate(program, &self.clock, &self.limits.expr) {
            Ok(it) if matches!(it, Value::Date(_)) || timeless.as_ref() == Some(&it) => {
                Worth::Constant(it)
            }
            _ => {
                self.unknown();
                Worth::Opaque
            }
        }
    }

    fn subject(&mut self, path: &str) -> Vec<Worth> {
        let (file, root) = (self.model.definition(), root_of(path));
        if root == INITIATOR || file.initiator_variable.as_deref() == Some(root) {
            return vec![Worth::Initiator];
        }
        let ends = path.match_indices('.').map(|it| it.0).chain([path.len()]);
        let key = ends.map(|end| &path[..end]).rfind(|it| self.makers.contains_key(*it));
        let mut all = Vec::new();
        if let Some(key) = key {
            // A value that is made of itself has no borders that could be followed back.
            if self.open.iter().any(|it| it == key) {
                self.unknown();
                return vec![Worth::Opaque];
            }
            self.used.extend(self.origin.checked.is_none().then(|| key.to_owned()));
            self.open.push(key.to_owned());
            for maker in self.makers[key].clone() {
                let made = self.member(&maker.term, path[key.len()..].trim_start_matches('.'));
                let is_rounded = maker.element.is_none() && is_money(self.model, key);
                all.extend(made.into_iter().map(|it| match it {
                    Worth::Entered(poly) if is_rounded => {
                        Worth::Entered(numbers::rounded(poly, key, &|it| is_money(self.model, it)))
                    }
                    other => other,
                }));
            }
            self.show(root);
            self.open.pop();
        }
        if self.is_entered(path, key) {
            if !is_understood(self.model, path) {
                self.unknown();
            }
            self.lever(path);
            all.push(Worth::Entered(numbers::of_lever(path)));
        }
        if all.is_empty() { vec![Worth::Opaque] } else { all }
    }

    /// True if a value may come from a person or a worker. `key` is the path of its makers.
    pub(super) fn is_entered(&self, path: &str, key: Option<&str>) -> bool {
        let (file, root) = (self.model.definition(), root_of(path));
        let is_of_engine = is_told_by_instance(root)
            || OUTCOME_VARIABLES.contains(&root)
            || root == "loopCounter"
            || file.initiator_variable.as_deref() == Some(root);
        let makers = key.and_then(|it| self.makers.get(it)).map_or(&[][..], Vec::as_slice);
        let needs_first = |it: &Maker| subjects(&it.term).iter().any(|it| root_of(it) == root);
        match field_at(self.model, key.unwrap_or(path)) {
            _ if is_of_engine || makers.iter().any(|it| it.element.is_none()) => false,
            Some(field) if !field.later && !field.is_foreign => true,
            _ => makers.iter().all(needs_first),
        }
    }

    fn member(&mut self, term: &Formula, path: &str) -> Vec<Worth> {
        let (name, rest) = path.split_once('.').unwrap_or((path, ""));
        match term {
            _ if path.is_empty() => self.expand(term),
            Formula::Subject(base) => self.expand(&Formula::Subject(format!("{base}.{path}"))),
            Formula::Made(Making::Entries(names), parts) => {
                let part = names.iter().position(|it| &**it == name).map(|at| &parts[at]);
                part.map_or(vec![Worth::Constant(Value::Null)], |it| self.member(it, rest))
            }
            Formula::Closed(program) => match self.closed(program) {
                Worth::Constant(it) => {
                    vec![Worth::Constant(path.split('.').fold(&it, member).clone())]
                }
                other => vec![other],
            },
            Formula::Made(..) => self.other(std::slice::from_ref(term)),
        }
    }

    /// Notes that the expression reads a value, and so all that this is a part of.
    fn lever(&mut self, path: &str) -> &mut Lever {
        let (steers, root) = (self.origin.checked.is_none(), root_of(path));
        let is_new = !self.levers.get(root).is_some_and(|it| it.steers);
        for end in path.match_indices(['.', COUNT]).map(|it| it.0).chain([path.len()]) {
            let lever = self.levers.entry(path[..end].to_owned()).or_default();
            lever.steers |= steers;
            lever.is_read |= steers;
        }
        if is_new {
            self.show(root);
        }
        self.levers.get_mut(path).expect("it was just entered")
    }

    /// A field that does not appear is null, so its condition steers if the field does.
    fn show(&mut self, name: &str) {
        let show = self.model.field(name).and_then(|it| it.show.as_ref());
        if let Some(show) = show.filter(|_| self.origin.checked.is_none()) {
            self.condition(&self.model.program(show).term());
        }
    }

    fn made(&mut self, how: &Making, parts: &[Formula]) -> Vec<Worth> {
        let Some((first, rest)) = parts.split_first() else { return vec![Worth::Opaque] };
        match how {
            Making::Sum => return self.calculated(parts, numbers::sum),
            Making::Product => return self.calculated(parts, numbers::product),
            Making::Negated => return self.changed(first, numbers::negated),
            Making::Inverse => return self.changed(first, numbers::inverse),
            Making::Total => return self.total(first),
            Making::Count => return self.count(first),
            Making::List => return parts.iter().flat_map(|it| self.expand(it)).collect(),
            Making::Entries(_) | Making::Other => return self.other(parts),
            Making::Choice => {
                self.condition(first);
                return rest.iter().flat_map(|it| self.expand(it)).collect();
            }
            Making::Logic => parts.iter().for_each(|it| self.condition(it)),
            Making::Present => {
                for path in self.levers_of(first) {
                    self.lever(&path).is_tested_for_presence = true;
                }
            }
            Making::Equal | Making::Ordered | Making::Contains => {
                let others: Vec<Worth> = rest.iter().flat_map(|it| self.expand(it)).collect();
                for one in self.expand(first) {
                    if *how == Making::Contains {
                        self.list(&one, &others);
                    }
                    others.iter().for_each(|it| self.compare(&one, it, *how == Making::Ordered));
                }
            }
        }
        vec![Worth::Opaque]
    }

    /// Anything may be made of values that are all tried.
    fn other(&mut self, parts: &[Formula]) -> Vec<Worth> {
        for part in parts {
            self.expand(part).iter().for_each(|it| self.need_few(it));
        }
        vec![Worth::Opaque]
    }

    fn need_few(&mut self, worth: &Worth) {
        let is_few = match worth {
            Worth::Entered(poly) => poly.keys().flatten().all(|it| has_few_values(self.model, it)),
            Worth::Initiator => false,
            Worth::Constant(_) | Worth::Opaque => true,
        };
        if !is_few {
            self.unknown();
        }
    }

    fn calculated(
        &mut self,
        parts: &[Formula],
        join: fn(&Poly, &Poly) -> Option<Poly>,
    ) -> Vec<Worth> {
        let mut all = self.expand(&parts[0]);
        for part in &parts[1..] {
            let (others, mut joined) = (self.expand(part), Vec::new());
            for (one, other) in all.iter().flat_map(|one| others.iter().map(move |it| (one, it))) {
                let result = self.poly(one).zip(self.poly(other)).and_then(|it| join(&it.0, &it.1));
                joined.push(result.map_or_else(|| self.lost(&[one, other]), Worth::Entered));
            }
            all = joined;
            if all.len() > WORTHS_MAX {
                break;
            }
        }
        all
    }

    fn changed(&mut self, part: &Formula, change: fn(&Poly) -> Option<Poly>) -> Vec<Worth> {
        let all = self.expand(part);
        let one = |it: &Worth| {
            let result = self.poly(it).and_then(|it| change(&it));
            result.map_or_else(|| self.lost(&[it]), Worth::Entered)
        };
        all.iter().map(one).collect()
    }

    fn lost(&mut self, parts: &[&Worth]) -> Worth {
        parts.iter().for_each(|it| self.need_few(it));
        Worth::Opaque
    }

    /// The worth as a number. None if it is none.
    fn poly(&self, worth: &Worth) -> Option<Poly> {
        match worth {
            Worth::Entered(poly) => {
                let is_number = |it: &String| field_at(self.model, it).is_none_or(is_counted);
                poly.keys().flatten().all(is_number).then(|| poly.clone())
            }
            Worth::Constant(value) => numbers::number(value).map(numbers::of_constant),
            Worth::Initiator | Worth::Opaque => None,
        }
    }

    fn total(&mut self, list: &Formula) -> Vec<Worth> {
        let all = self.expand(list);
        // One row stands for all only if each is calculated the same way, and adds no constant.
        let has_constant =
            |it: &Worth| matches!(it, Worth::Entered(poly) if poly.keys().any(|it| it.is_empty()));
        let is_entered = |it: &Worth| matches!(it, Worth::Entered(_));
        if all.iter().any(has_constant) || (all.len() > 1 && all.iter().any(is_entered)) {
            self.unknown();
        }
        for worth in &all {
            let Worth::Entered(poly) = worth else { continue };
            for path in poly.keys().flatten().filter(|it| !numbers::is_rounding(it)) {
                // Where no form says that it is a list, its sum does.
                if field_at(self.model, root_of(path)).is_none() {
                    self.lever(root_of(path)).is_list = true;
                }
                self.totals.push((path.clone(), self.origin.clone()));
            }
        }
        all.into_iter()
            .map(|it| if matches!(it, Worth::Entered(_)) { it } else { Worth::Opaque })
            .collect()
    }

    fn count(&mut self, list: &Formula) -> Vec<Worth> {
        let all = self.expand(list);
        let one = |worth: &Worth| {
            let is_list = |path: &&str| {
                field_at(self.model, path)
                    .is_none_or(|it| is_list(it) && it.kind != FieldType::Choice)
            };
            let Some(path) = bare(worth).filter(is_list) else { return self.lost(&[worth]) };
            let path = format!("{path}{COUNT}");
            self.lever(&path).borders.push(Decimal::ZERO);
            Worth::Entered(numbers::of_lever(&path))
        };
        all.iter().map(one).collect()
    }

    /// Notes that items are looked for in something. Of a part of a text, no borders are known.
    fn list(&mut self, list: &Worth, items: &[Worth]) {
        match (list, bare(list).map(|it| (it, field_at(self.model, it)))) {
            (_, Some((path, None))) => self.lever(path).is_list = true,
            (_, Some((_, Some(field)))) if !field.multiple => self.need_few(list),
            (Worth::Constant(Value::String(_)), _) => items.iter().for_each(|it| self.need_few(it)),
            _ => {}
        }
    }

    fn compare(&mut self, one: &Worth, other: &Worth, is_ordered: bool) {
        for (one, other) in [(one, other), (other, one)] {
            match (one, bare(one), other) {
                (_, _, Worth::Constant(list @ Value::List(_))) => {
                    let items = items(list).iter().map(|it| Worth::Constant(it.clone()));
                    return items.for_each(|it| self.compare(one, &it, is_ordered));
                }
                (_, Some(path), Worth::Constant(it)) if numbers::number(it).is_none() => {
                    return self.constant(path, it, is_ordered);
                }
                (_, _, Worth::Constant(Value::Null)) => return,
                (_, Some(path), Worth::Initiator) => {
                    return self.lever(path).kinds.push(FieldType::People);
                }
                (Worth::Initiator, _, Worth::Constant(name)) if !is_ordered => {
                    return self.told_apart.extend([name.to_text()]);
                }
                _ => {}
            }
        }
        let is_counted = |path: &str| field_at(self.model, path).is_some_and(is_counted);
        if let Some((one, other)) = bare(one).zip(bare(other)).filter(|_| !is_ordered)
            && !is_counted(one)
            && !is_counted(other)
        {
            // Two samples can't make three values differ.
            let shared =
                |pair: &[String; 2]| pair.iter().filter(|it| *it == one || *it == other).count();
            if self.alike.iter().any(|it| shared(it) == 1) {
                self.unknown();
            }
            return self.alike.push([one.to_owned(), other.to_owned()]);
        }
        let is_date = [one, other].iter().any(|it| matches!(it, Worth::Constant(Value::Date(_))));
        let both = self.poly(one).zip(self.poly(other));
        match both.and_then(|(one, other)| numbers::sum(&one, &numbers::negated(&other)?)) {
            Some(difference) => self.cut(&difference, is_date),
            None => _ = self.lost(&[one, other]),
        }
    }

    fn constant(&mut self, path: &str, value: &Value, is_ordered: bool) {
        let (lever, field) = (Worth::Entered(numbers::of_lever(path)), field_at(self.model, path));
        match value {
            Value::Null => self.lever(path).is_tested_for_presence = true,
            Value::Bool(_) => self.lever(path).kinds.push(FieldType::YesNo),
            // `${…}` takes a text for a number, and the texts of dates are in the order of their days.
            Value::String(text) if field.map_or(is_ordered, is_counted) => {
                let read = text.parse().map(Value::Number).ok();
                match read.or_else(|| text.parse().map(Value::Date).ok()) {
                    Some(read) => self.compare(&lever, &Worth::Constant(read), is_ordered),
                    None if text.is_empty() => self.lever(path).is_tested_for_presence = true,
                    None => self.unknown(),
                }
            }
            Value::String(_) if !is_ordered => self.lever(path).texts.push(value.clone()),
            _ => self.need_few(&lever),
        }
    }

    /// Notes that it matters whether a number is below, at or above zero.
    fn cut(&mut self, poly: &Poly, is_date: bool) {
        if poly.keys().flatten().filter(|it| numbers::is_rounding(it)).count() > ROUNDINGS_MAX {
            return self.unknown();
        }
        if let Some(all) = numbers::with_each_rounding(poly) {
            return all.iter().for_each(|it| self.cut(it, is_date));
        }
        let Some((poly, border)) = numbers::normal(poly) else { return };
        let paths: Vec<&String> = poly.keys().flatten().collect();
        let is_check = self.origin.checked.is_some();
        for path in &paths {
            let lever = self.lever(path);
            lever.kinds.push(if is_date { FieldType::Date } else { FieldType::Number });
            lever.has_limit |= is_check && border > Decimal::ONE;
        }
        if let [only] = paths[..] {
            return self.lever(only).borders.push(border);
        }
        match self.joints.iter_mut().find(|it| it.poly == poly) {
            Some(known) if known.borders.contains(&border) => {}
            Some(known) => known.borders.push(border),
            None => {
                self.joints.push(Joint { poly, borders: vec![border], origin: self.origin.clone() })
            }
        }
    }
}

/// The lever, if the worth is nothing else.
fn bare(worth: &Worth) -> Option<&str> {
    let Worth::Entered(poly) = worth else { return None };
    let (paths, factor) = poly.first_key_value().filter(|_| poly.len() == 1)?;
    paths.first().filter(|_| paths.len() == 1 && *factor == Decimal::ONE).map(String::as_str)
}
