//! Follows a refusal through the variables that are computed from it.
//!
//! Each is computed once more with an approval in its place. Lines that would choose the same with those
//! values have not read the refusal. A script that joins several results counts as part of the lines. Where the
//! engine can't compute a variable again, as for a bean or a running count, the lines are tried with each value that they
//! may tell from it. Then a default line that can lead to an approval has read nothing.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{Element, ElementIndex, Expression};
use expr::Value;

use super::combined::inputs::{Answer, Inputs};
use super::{Point, can_approve, rests, telling};
use crate::APPROVE;
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::instance::{Change, DECISION, Decision, OUTCOME_VARIABLES, Occasion, is_digest};
use crate::model::Role;
use crate::model::readers::Reader;

/// The variables that were computed from one refusal, and not changed since. A verdict variable is kept after a change,
/// because it gets the refusal back behind a join or in its own run.
#[derive(Default)]
pub(super) struct Trail(BTreeMap<Arc<str>, Computed>);

struct Computed {
    /// When a visit began that was the first to compute it.
    first: u64,
    since: u64,
    /// Its value after the refusal, then after each other result. Empty if they are not known.
    values: Vec<Value>,
    has_changed: bool,
    /// True if it builds on its own value, as a running count does. That may hold answers which no longer count.
    is_running: bool,
}

impl Trail {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The flow has come to a visit.
    pub(super) fn forget_changed(&mut self, ctx: &Ctx<'_>, spot: Spot) {
        let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
        self.0.retain(|name, it| {
            let at = state.changed_at(name);
            let is_replaced = it.since < at
                && at < visit.gave
                && state.variable(spot.branch, name) != it.values.first();
            let is_new = is_replaced || state.account().was_changed(name, it.since, visit.gave);
            it.has_changed |=
                is_new && !(it.is_running && has_only_run_on(ctx, name, it.since, visit.gave));
            !it.has_changed || ctx.model.verdicts().contains(&**name)
        });
    }

    pub(super) fn forget(&mut self, name: &str) {
        self.0.remove(name);
    }

    pub(super) fn feeds(&self, reader: &Reader) -> bool {
        reader.computed.iter().any(|name| self.0.get(name).is_some_and(|it| !it.has_changed))
    }

    /// The conditions among some readers that read the refusal, in these variables or as `reads` says.
    pub(super) fn conditions<'m>(
        &self,
        readers: &'m [Reader],
        reads: impl Fn(&Reader) -> bool,
    ) -> Vec<&'m Expression> {
        let lines = readers.iter().filter(|it| it.role == Role::Line);
        lines.filter(|it| self.feeds(it) || reads(it)).map(|it| &it.expression).collect()
    }

    /// A visit has computed a variable. `results` has the refusal as it could read it there, and then each
    /// other result.
    pub(super) fn add(
        &mut self,
        ctx: &Ctx<'_>,
        spot: Spot,
        (name, source): (&Arc<str>, &Expression),
        results: &[Variables],
    ) {
        let visit = spot.visit(ctx.state());
        let mut has_others = false;
        let value = |(at, result): (usize, &Variables)| {
            let mut seen = result.clone();
            for read in ctx.model.read_by(source).filter(|it| !result.contains_key(*it)) {
                if let Some(it) = self.0.get(read).filter(|it| !it.has_changed) {
                    seen.insert(read.clone(), it.values.get(at)?.clone());
                } else if is_result(ctx, read) {
                    seen.insert(read.clone(), value_after(ctx, spot, read, APPROVE)?);
                    has_others = true;
                } else if ctx.state().changed_at(read) > visit.gave {
                    let changed = rests::changed(ctx.state(), spot.branch, visit.gave, 0);
                    let then = changed.iter().find(|it| it.name == *read && read != name)?.old();
                    seen.insert(read.clone(), then.filter(|it| !is_digest(it))?.clone());
                }
            }
            evaluate::value_with(ctx, spot.branch, source, &seen).ok()
        };
        let values = results.iter().enumerate().map(value).collect::<Option<Vec<_>>>();
        // With approvals in the place of other results, it is known only if this refusal by itself turns a flag.
        let values = values.filter(|it| {
            !has_others || matches!(it[..], [Value::Bool(one), Value::Bool(other)] if one != other)
        });
        let since = if visit.left > 0 { visit.left } else { u64::MAX };
        let first = self.0.get(name).map_or(visit.gave, |it| it.first);
        let is_running = values.is_none() && {
            let made = ctx.model.made_of(name);
            ctx.model.read_by(source).any(|it| made.contains(&**it))
        };
        self.0.insert(
            name.clone(),
            Computed {
                first,
                since,
                values: values.unwrap_or_default(),
                has_changed: false,
                is_running,
            },
        );
    }

    /// True if the lines of a visit have read the refusal of a node: in these variables, or in an answer for which `itself`
    /// gives the approvals in its place.
    pub(super) fn is_read(
        &self,
        ctx: &Ctx<'_>,
        spot: Spot,
        node: ElementIndex,
        itself: impl Fn(&Answer) -> Option<Vec<Value>>,
    ) -> bool {
        let visit = spot.visit(ctx.state());
        let Some(choice) = &visit.decision else { return false };
        let is_unknown = |name: &str| self.0.get(name).is_some_and(Computed::is_unknown);
        let is_formula = |name: &str| is_unknown(name) && !self.0[name].is_running;
        let inputs = Inputs::of_lines_through(ctx, spot, choice, &is_formula);
        let (answers, mut held, mut others) = (inputs.answers(), Vec::new(), Vec::new());
        let mut unknown = Vec::new();
        for answer in answers.iter().filter(|it| !inputs.is_computed(ctx, it)) {
            let is_made = |it: &&Computed| {
                answer.spot == spot || it.first < answer.spot.visit(ctx.state()).gave
            };
            let computed = self.0.get(&answer.name).filter(is_made);
            if answer.value != Value::Null && computed.is_some_and(Computed::is_unknown) {
                unknown.push(answer);
            }
            match computed.and_then(|it| it.approvals_for(&answer.value)).or_else(|| itself(answer))
            {
                Some(approvals) => held.push((answer, approvals)),
                None => others.push(answer),
            }
        }
        if held.is_empty() {
            unknown.extend(answers.iter().filter(|it| it.spot == spot && is_unknown(&it.name)));
        }
        let lines = (spot, &choice.flows[..]);
        let may_tell = |it: &&Answer| telling::may_tell(ctx, lines, &inputs, it, &held, &others);
        telling::tells(ctx, lines, &inputs, &held, &others)
            || (!takes_default_on(ctx, visit.element, choice, node) && unknown.iter().any(may_tell))
    }
}

impl Computed {
    fn is_unknown(&self) -> bool {
        self.values.is_empty() && !self.has_changed
    }

    /// What it would be after each approval, if it was read with the refusal.
    fn approvals_for(&self, read: &Value) -> Option<Vec<Value>> {
        let (refusal, approvals) = self.values.split_first()?;
        let is_unforeseen = !self.has_changed && *read != Value::Null && !approvals.contains(read);
        (refusal == read || is_unforeseen).then(|| approvals.to_vec())
    }
}

/// True if a count has changed between two revisions only by steps that add to it, as other branches do in any order,
/// or by losing what undone steps had added.
fn has_only_run_on(ctx: &Ctx<'_>, name: &str, after: u64, before: u64) -> bool {
    let (state, steps) = (ctx.state(), ctx.model.building_on(name));
    let mut visits = state.visits_that_stand();
    visits.retain(|it| steps.iter().any(|step| step.0 == it.1.element));
    let changes = state.account().changes_at(after.saturating_add(1));
    let mut own = changes.take_while(|it| it.0 < before);
    let goes_on = |(at, change): (u64, &Change)| {
        change.before.iter().filter(|it| &*it.0 == name).all(|it| match change.occasion {
            Occasion::Undo => matches!(it.1, Some(Value::Number(_) | Value::List(_))),
            _ => visits.iter().any(|it| (it.1.gave..it.1.left).contains(&at)),
        })
    };
    state.account().was_changed(name, after, before) && own.all(goes_on)
}

/// What a variable that is made of one task's decision alone is after a word.
pub(super) fn value_after(ctx: &Ctx<'_>, spot: Spot, name: &str, word: &str) -> Option<Value> {
    let source = ctx.model.computing(name).next()?;
    let task = ctx.element(source.at.element());
    let is_alone = source.names_only(task) && ctx.model.stands_for_decisions(name);
    evaluate::value_with(ctx, spot.branch, &source.expression, &as_said(task, word))
        .ok()
        .filter(|_| is_alone)
}

/// The decisions that an expression reads if only one task has answered.
pub(super) fn as_said(task: &Element, word: &str) -> Variables {
    let all = Variables::from([(task.id.as_str().into(), word.into())]);
    [(DECISION.into(), word.into()), (DECISIONS.into(), Value::Context(all.into()))].into()
}

/// True for a variable that holds a decision or the end of a call, or is computed from one.
pub(super) fn is_result(ctx: &Ctx<'_>, name: &str) -> bool {
    [DECISION, DECISIONS].contains(&name)
        || OUTCOME_VARIABLES.contains(&name)
        || ctx.model.is_computed_from_result(name)
}

/// True if a choice is the default line, and that can lead to an approval without passing a node.
fn takes_default_on(
    ctx: &Ctx<'_>,
    at: ElementIndex,
    choice: &Decision,
    node: ElementIndex,
) -> bool {
    let definition = ctx.model.definition();
    let default = ctx.element(at).default_flow.filter(|it| choice.flows == [*it]);
    default.is_some_and(|it| {
        can_approve(definition, Point::In(definition.flow(it).target), Some(node))
    })
}
