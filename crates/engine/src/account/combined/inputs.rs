//! The answers that have gone into a choice, directly or through scripts and decision tables, and what the choice would
//! have read after another answer.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementKind, Expression};
use expr::Value;

use super::{decision_after, verdicts};
use crate::account::{Point, choices, rests, words};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::{self, DECISIONS};
use crate::instance::{DECISION, Decision, Visit};
use crate::model;

/// A value that was read.
#[derive(Clone)]
pub(super) struct Answer {
    /// Who has read it.
    pub(super) spot: Spot,
    pub(super) name: Arc<str>,
    /// The id of the node, if the variable has the answers of all.
    pub(super) node: Option<Arc<str>>,
    pub(super) value: Value,
}

impl Answer {
    /// Gives it another value among some variables. False if they don't have it.
    fn replace(&self, among: &mut Variables, other: &Value) -> bool {
        let new = match (among.get(&self.name).unwrap_or(&Value::Null), &self.node) {
            (Value::Context(all), Some(node)) if all.get(node) == Some(&self.value) => {
                let mut all = all.as_ref().clone();
                all.insert(node.clone(), other.clone());
                Value::Context(all.into())
            }
            (own, None) if *own == self.value => other.clone(),
            _ => return false,
        };
        among.insert(self.name.clone(), new);
        true
    }
}

/// A choice or a script, with the values that it has seen.
struct Reading {
    spot: Spot,
    names: BTreeSet<Arc<str>>,
    seen: Variables,
}

pub(super) struct Inputs {
    own: Reading,
    /// The scripts that have made them of decisions, the last one first.
    scripts: Vec<Reading>,
}

impl Inputs {
    pub(super) fn of_lines(ctx: &Ctx<'_>, spot: Spot, choice: &Decision) -> Self {
        let (visit, mut seen) = (spot.visit(ctx.state()), choice.inputs.clone());
        let names = BTreeSet::from_iter(choices::read_at(ctx, visit.element).cloned());
        // What has a value only since then was not there to read.
        for name in
            names.iter().filter(|it| ctx.state().changed_at(it) > visit.gave.max(visit.left))
        {
            seen.entry(name.clone()).or_insert(Value::Null);
        }
        Self::of(ctx, Reading { spot, names, seen })
    }

    /// None if the engine can't tell any more what has made a skip true.
    pub(super) fn of_skip(ctx: &Ctx<'_>, spot: Spot, skip: &Expression) -> Option<Self> {
        let names = BTreeSet::from_iter(ctx.model.read_by(skip).cloned());
        let holds =
            |it: &Variables| evaluate::condition_with(ctx, spot.branch, skip, it) == Ok(true);
        let seen = seen_at(ctx, spot).into_iter().find(holds)?;
        Some(Self::of(ctx, Reading { spot, names, seen }.filled(ctx)))
    }

    fn of(ctx: &Ctx<'_>, own: Reading) -> Self {
        let is_made = |name: &Arc<str>| {
            ctx.model.computing(name).any(|it| computed::gives(ctx.element(it.at.element())))
        };
        let results = |it: &Reading| {
            let made = it.seen.iter().filter(|read| it.names.contains(read.0) && is_made(read.0));
            Variables::from_iter(made.map(|it| (it.0.clone(), it.1.clone())))
        };
        let (mut wanted, mut scripts) = (results(&own), Vec::new());
        let mut earlier = if wanted.is_empty() { Vec::new() } else { spots_before(ctx, own.spot) };
        earlier.retain(|it| *it != own.spot && it.visit(ctx.state()).left > 0);
        earlier.sort_by_key(|it| it.visit(ctx.state()).gave);
        for spot in earlier.into_iter().rev() {
            let made = model::results(ctx.element(spot.visit(ctx.state()).element));
            let made = Variables::from_iter(made.filter_map(|it| wanted.remove_entry(it)));
            if let Some(script) = Reading::of_script(ctx, spot, &made) {
                wanted.extend(results(&script));
                scripts.push(script);
            }
        }
        Self { own, scripts }
    }

    pub(super) fn answers(&self) -> Vec<Answer> {
        let mut found = Vec::new();
        for Reading { spot, names, seen } in [&self.own].into_iter().chain(&self.scripts) {
            for name in names {
                let value = seen.get(name).unwrap_or(&Value::Null);
                let answer = |node, value| Answer { spot: *spot, name: name.clone(), node, value };
                match value {
                    Value::Context(all) if &**name == DECISIONS => {
                        found.extend(all.iter().map(|it| answer(Some(it.0.clone()), it.1.clone())));
                    }
                    _ => found.push(answer(None, value.clone())),
                }
            }
        }
        found
    }

    /// The expressions of the scripts.
    pub(super) fn formulas<'a>(&self, ctx: &Ctx<'a>) -> Vec<&'a Expression> {
        let places = self.scripts.iter().map(|it| Point::Out(it.spot.visit(ctx.state()).element));
        places.flat_map(|it| ctx.model.readers_at(it)).map(|it| &it.expression).collect()
    }

    /// What the choice would have read with another value for an answer.
    pub(super) fn with(&self, ctx: &Ctx<'_>, answer: &Answer, other: &Value) -> Variables {
        let mut results = Variables::new();
        let changed = |it: &Reading, results: &Variables| {
            let mut seen = it.seen.clone();
            let differs = it.names.contains(&answer.name) && answer.replace(&mut seen, other);
            seen.extend(results.clone());
            (seen, differs || results.keys().any(|name| it.names.contains(name)))
        };
        for script in self.scripts.iter().rev() {
            let element = script.spot.visit(ctx.state()).element;
            let (seen, differs) = changed(script, &results);
            let anew = differs.then(|| computed::anew(ctx, script.spot.branch, element, &seen));
            results.retain(|name, _| model::results(ctx.element(element)).all(|it| *it != **name));
            results.extend(anew.flatten().and_then(|it| it.gives.ok()).unwrap_or_default());
        }
        changed(&self.own, &results).0
    }
}

impl Reading {
    /// None unless the visit is of a script that gives these results again.
    fn of_script(ctx: &Ctx<'_>, spot: Spot, results: &Variables) -> Option<Self> {
        let element = spot.visit(ctx.state()).element;
        if results.is_empty() || !computed::gives(ctx.element(element)) {
            return None;
        }
        seen_at(ctx, spot).into_iter().find_map(|seen| {
            let anew = computed::anew(ctx, spot.branch, element, &seen)?;
            let gives = anew.gives.ok()?;
            let is_same = results.iter().all(|it| gives.get(it.0) == Some(it.1));
            is_same.then(|| Self { spot, names: anew.read, seen }.filled(ctx))
        })
    }

    /// Adds the results that have not changed since.
    fn filled(mut self, ctx: &Ctx<'_>) -> Self {
        for name in self.names.iter().filter(|it| ctx.model.is_computed_from_result(it)) {
            let now =
                || ctx.state().variable(self.spot.branch, name).cloned().unwrap_or(Value::Null);
            self.seen.entry(name.clone()).or_insert_with(now);
        }
        self
    }
}

/// The decisions at a visit, and the variables that have changed since. Verdicts without an answer are null the first
/// time, and have their stored values the second.
fn seen_at(ctx: &Ctx<'_>, spot: Spot) -> [Variables; 2] {
    let (state, own) = (ctx.state(), spot.visit(ctx.state()));
    let mut earlier = before(ctx, spot);
    earlier.retain(|it| !std::ptr::eq(*it, own));
    earlier.sort_by_key(|it| it.gave);
    let word = |it: Option<&str>| it.map_or(Value::Null, |it| words::as_read(ctx.model, it).into());
    let changed = rests::changed(state, spot.branch, own.gave, 0).into_iter();
    let mut stored = Variables::from_iter(
        changed.map(|it| (it.name.clone(), it.old().cloned().unwrap_or(Value::Null))),
    );
    stored.insert(DECISION.into(), word(decision_after(ctx, spot.branch, spot.index)));
    let tasks =
        choices::all(ctx).filter(|it| matches!(ctx.element(*it).kind, ElementKind::UserTask(_)));
    let said = Variables::from_iter(tasks.map(|task| {
        let last = earlier.iter().rfind(|it| it.element == task);
        (ctx.element(task).id.as_str().into(), word(last.and_then(|it| state.decision_at(it))))
    }));
    stored.insert(DECISIONS.into(), Value::Context(said.into()));
    let mut unset = stored.clone();
    let names = ctx.model.verdicts().iter().filter(|it| verdicts::lacks_answer(ctx, &earlier, it));
    unset.extend(names.map(|it| (it.as_str().into(), Value::Null)));
    [unset, stored]
}

/// The visits that stand up to one, without those for other items.
pub(super) fn before<'c>(ctx: &'c Ctx<'_>, spot: Spot) -> Vec<&'c Visit> {
    spots_before(ctx, spot).into_iter().map(|it| it.visit(ctx.state())).collect()
}

fn spots_before(ctx: &Ctx<'_>, spot: Spot) -> Vec<Spot> {
    let (state, at) = (ctx.state(), spot.visit(ctx.state()).gave);
    let own = state.way().into_iter().filter(|it| !state.is_of_another_item(it.0, spot.branch));
    own.map(|(branch, index)| Spot { branch, index })
        .filter(|it| it.visit(state).gave <= at)
        .collect()
}
