//! The answers that have gone into a choice, directly or through scripts and decision tables, and what the choice would
//! have read after another answer.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Expression, ServiceTask};
use expr::Value;

use super::{decision_after, verdicts};
use crate::account::{Point, choices, rests, trail, words};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::{self, DECISIONS};
use crate::data::fields::types::is_empty;
use crate::instance::{DECISION, Decision, Visit};
use crate::key::LocalId;
use crate::model::readers::at_place;
use crate::{APPROVE, REJECT, model};

/// A value that was read.
#[derive(Clone)]
pub(in crate::account) struct Answer {
    /// Who has read it.
    pub(in crate::account) spot: Spot,
    pub(in crate::account) name: Arc<str>,
    /// The id of the node, if the variable has the answers of all.
    pub(in crate::account) node: Option<Arc<str>>,
    pub(in crate::account) value: Value,
}

impl Answer {
    fn is_among(&self, seen: &Variables) -> bool {
        match (seen.get(&self.name).unwrap_or(&Value::Null), &self.node) {
            (Value::Context(all), Some(node)) => all.get(node) == Some(&self.value),
            (own, node) => node.is_none() && *own == self.value,
        }
    }

    fn replace(&self, among: &mut Variables, other: &Value) {
        let new = match (among.get(&self.name), &self.node) {
            (Some(Value::Context(all)), Some(node)) => {
                let mut all = all.as_ref().clone();
                all.insert(node.clone(), other.clone());
                Value::Context(all.into())
            }
            _ => other.clone(),
        };
        among.insert(self.name.clone(), new);
    }
}

/// An expression that can leave out a task.
#[derive(Clone, Copy)]
pub(super) enum Skip<'a> {
    If(&'a Expression),
    /// It gives people or runs.
    IfEmpty(&'a Expression),
}

impl Skip<'_> {
    pub(super) fn holds(self, ctx: &Ctx<'_>, branch: LocalId, values: &Variables) -> bool {
        match self {
            Self::If(it) => evaluate::condition_with(ctx, branch, it, values) == Ok(true),
            Self::IfEmpty(it) => {
                evaluate::value_with(ctx, branch, it, values).is_ok_and(|it| is_empty(&it))
            }
        }
    }
}

/// A choice or a script, with the values that it has seen.
#[derive(Clone)]
struct Reading {
    spot: Spot,
    names: BTreeSet<Arc<str>>,
    seen: Variables,
}

#[derive(Clone)]
pub(in crate::account) struct Inputs<'a> {
    /// Those of the choice.
    conditions: Vec<&'a Expression>,
    own: Reading,
    /// The scripts that have made them of decisions, the last one first.
    scripts: Vec<Reading>,
    /// When the tasks and calls before them began.
    deciders: Vec<u64>,
}

impl<'a> Inputs<'a> {
    pub(super) fn of_lines(ctx: &Ctx<'a>, spot: Spot, choice: &Decision) -> Self {
        Self::of_lines_through(ctx, spot, choice, &|name| may_hold_answers(ctx, name))
    }

    /// The same, with the scripts of only some variables.
    pub(in crate::account) fn of_lines_through(
        ctx: &Ctx<'a>,
        spot: Spot,
        choice: &Decision,
        follows: &dyn Fn(&str) -> bool,
    ) -> Self {
        let (visit, mut seen) = (spot.visit(ctx.state()), choice.inputs.clone());
        let names = BTreeSet::from_iter(choices::read_at(ctx, visit.element).cloned());
        // What has a value only since then was not there to read.
        for name in
            names.iter().filter(|it| ctx.state().changed_at(it) > visit.gave.max(visit.left))
        {
            seen.entry(name.clone()).or_insert(Value::Null);
        }
        let flows =
            ctx.element(visit.element).outgoing.iter().map(|it| ctx.model.definition().flow(*it));
        Self::of(
            ctx,
            flows.filter_map(|it| it.condition.as_ref()).collect(),
            Reading { spot, names, seen },
            follows,
        )
    }

    /// None if the engine can't tell any more what has made a skip hold.
    pub(super) fn of_skip(ctx: &Ctx<'a>, spot: Spot, skip: Skip<'a>) -> Option<Self> {
        let (Skip::If(source) | Skip::IfEmpty(source)) = skip;
        let names = BTreeSet::from_iter(ctx.model.read_by(source).cloned());
        let has_family = ctx.model.has_calls() || ctx.state().parent().is_some();
        names.iter().find(|it| has_family || trail::is_result(ctx, it))?;
        let seen = seen_at(ctx, spot).into_iter().find(|it| skip.holds(ctx, spot.branch, it))?;
        Some(Self::of(ctx, vec![source], Reading { spot, names, seen }.filled(ctx), &|name| {
            may_hold_answers(ctx, name)
        }))
    }

    fn of(
        ctx: &Ctx<'_>,
        conditions: Vec<&'a Expression>,
        own: Reading,
        follows: &dyn Fn(&str) -> bool,
    ) -> Self {
        let is_made = |name: &Arc<str>| {
            let mut scripts =
                ctx.model.definition().elements.iter().filter(|it| computed::gives(it));
            follows(name) && scripts.any(|it| model::results(it).any(|it| it == &**name))
        };
        let results = |it: &Reading| {
            let made = it.seen.iter().filter(|read| it.names.contains(read.0) && is_made(read.0));
            Variables::from_iter(made.map(|it| (it.0.clone(), it.1.clone())))
        };
        let (mut wanted, mut scripts) = (results(&own), Vec::new());
        let mut earlier = if wanted.is_empty() { Vec::new() } else { spots_before(ctx, own.spot) };
        earlier.retain(|it| *it != own.spot && it.visit(ctx.state()).left > 0);
        earlier.sort_by_key(|it| it.visit(ctx.state()).gave);
        let visits = earlier.iter().map(|it| it.visit(ctx.state()));
        let deciders = visits.filter(|it| it.done.is_some() || !it.called.is_empty());
        let deciders = deciders.map(|it| it.gave).collect();
        for spot in earlier.into_iter().rev() {
            let made = model::results(ctx.element(spot.visit(ctx.state()).element));
            let made = Variables::from_iter(made.filter_map(|it| wanted.remove_entry(it)));
            if let Some(script) = Reading::of_script(ctx, spot, &made) {
                wanted.extend(results(&script));
                scripts.push(script);
            }
        }
        Self { conditions, own, scripts, deciders }
    }

    pub(in crate::account) fn answers(&self) -> Vec<Answer> {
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

    /// The values that are written in the conditions and the scripts.
    pub(in crate::account) fn constants(&self, ctx: &Ctx<'a>) -> impl Iterator<Item = &'a Value> {
        let formula = |it: &Reading| match &ctx.element(it.spot.visit(ctx.state()).element).kind {
            ElementKind::ServiceTask(task) => match task.as_ref() {
                ServiceTask::Expression { expression, .. } => Some(expression),
                ServiceTask::Job(_) => None,
            },
            _ => None,
        };
        let all = self.conditions.iter().copied().chain(self.scripts.iter().filter_map(formula));
        all.flat_map(|it| ctx.model.program(it).constants())
    }

    /// The same with the present values of what is guarded.
    pub(super) fn by_now(&self, ctx: &Ctx<'_>) -> Self {
        let mut now = self.clone();
        for it in now.scripts.iter_mut().chain([&mut now.own]) {
            it.seen
                .retain(|name, _| trail::is_result(ctx, name) || !choices::is_guarded(ctx, name));
        }
        now
    }

    /// True if the choice turns as soon as another answer than this one is missing too. Then that was meant to stand in.
    pub(super) fn needs_another(
        &self,
        ctx: &Ctx<'_>,
        answer: &Answer,
        turns: impl Fn(&Variables) -> bool,
    ) -> bool {
        let is_other = |it: &Answer| {
            (&it.name, &it.node) != (&answer.name, &answer.node)
                && (it.node.is_some()
                    || ctx.model.stands_for_decisions(&it.name) && !self.is_computed(ctx, it))
        };
        self.answers()
            .into_iter()
            .filter(is_other)
            .any(|it| turns(&self.with(ctx, &it, &Value::Null)))
    }

    /// True if one of the scripts has made an answer.
    pub(in crate::account) fn is_computed(&self, ctx: &Ctx<'_>, answer: &Answer) -> bool {
        let reader = self.scripts.iter().position(|it| it.spot == answer.spot);
        let earlier = self.scripts[reader.map_or(0, |it| it + 1)..].iter();
        let earlier = earlier.map(|it| ctx.element(it.spot.visit(ctx.state()).element));
        earlier.flat_map(model::results).any(|it| *it == *answer.name)
    }

    /// True if a choice or script has read an answer. Where several nodes answer under one name, the same value behind a
    /// further decision is another answer.
    fn has_read(&self, ctx: &Ctx<'_>, reading: &Reading, answer: &Answer) -> bool {
        let round =
            |spot: Spot| self.deciders.partition_point(|it| *it < spot.visit(ctx.state()).gave);
        let is_shared =
            || &*answer.name == DECISION || ctx.model.computing(&answer.name).nth(1).is_some();
        reading.names.contains(&answer.name)
            && answer.is_among(&reading.seen)
            && (round(reading.spot) == round(answer.spot) || !is_shared())
    }

    /// What the choice would have read with another value for an answer.
    pub(super) fn with(&self, ctx: &Ctx<'_>, answer: &Answer, other: &Value) -> Variables {
        self.with_all(ctx, &[(answer, other.clone())])
    }

    pub(in crate::account) fn with_all(
        &self,
        ctx: &Ctx<'_>,
        others: &[(&Answer, Value)],
    ) -> Variables {
        let mut results = Variables::new();
        let changed = |it: &Reading, results: &Variables| {
            let mut seen = it.seen.clone();
            let mut differs = false;
            for (answer, other) in others.iter().filter(|other| self.has_read(ctx, it, other.0)) {
                answer.replace(&mut seen, other);
                differs = true;
            }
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
            // An `or` has not read what follows its first true value.
            let ends = at_place(ctx.model.end_readers(), Point::Out(element));
            let readers = ctx.model.readers_at(Point::Out(element)).iter().chain(ends);
            let named = readers.flat_map(|it| &it.computed);
            let names = anew.read.into_iter().chain(named.cloned()).collect();
            is_same.then(|| Self { spot, names, seen }.filled(ctx))
        })
    }

    /// Adds the variables that have not changed since.
    fn filled(mut self, ctx: &Ctx<'_>) -> Self {
        for name in &self.names {
            if let Some(now) = ctx.state().variable(self.spot.branch, name) {
                self.seen.entry(name.clone()).or_insert_with(|| now.clone());
            }
        }
        self
    }
}

fn may_hold_answers(ctx: &Ctx<'_>, name: &str) -> bool {
    ctx.model.has_calls() || ctx.model.is_computed_from_result(name)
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

/// What the mapping of a task makes of an approval and of a refusal.
pub(super) fn mapped_values(
    ctx: &Ctx<'_>,
    branch: LocalId,
    task: ElementIndex,
    name: &str,
) -> Option<[Value; 2]> {
    let source = ctx.element(task);
    let mapping =
        ctx.model.computing(name).find(|it| it.at == Point::Out(task) && it.names_only(source))?;
    let [yes, no] = [APPROVE, REJECT].map(|word| {
        let said = trail::as_said(source, words::as_read(ctx.model, word));
        evaluate::value_with(ctx, branch, &mapping.expression, &said).ok()
    });
    matches!(source.kind, ElementKind::UserTask(_)).then_some([yes?, no?])
}

/// The visits that stand up to one, without those for other items.
pub(super) fn before<'c>(ctx: &'c Ctx<'_>, spot: Spot) -> Vec<&'c Visit> {
    spots_before(ctx, spot).into_iter().map(|it| it.visit(ctx.state())).collect()
}

/// After a jump back, a visit can be newer than those behind it.
pub(super) fn spots_before(ctx: &Ctx<'_>, spot: Spot) -> Vec<Spot> {
    let (state, at) = (ctx.state(), spot.visit(ctx.state()).gave);
    let own = state.way().into_iter().filter(|it| !state.is_of_another_item(it.0, spot.branch));
    let is_before = |it: &Spot| {
        it.visit(state).gave <= at || (it.branch == spot.branch && it.index < spot.index)
    };
    own.map(|(branch, index)| Spot { branch, index }).filter(is_before).collect()
}
