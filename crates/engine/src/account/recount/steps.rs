//! What a standing step would have made of the recounted values.
//!
//! Each step is computed twice. The first result must be the one that the instance has, or else something that the
//! step has read is gone. Then only what it has added to a number or a list is known.

use std::sync::Arc;

use bpmn::{CallActivity, ElementKind, Mapping};
use expr::Value;

use super::history::History;
use super::{Cause, Count, Names, Recount, began_at, is_offered, is_over};
use crate::account::{Point, called, calls, can_approve, combined, handed_in, words};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::{self, DECISIONS};
use crate::element::{self, io_mapping};
use crate::instance::{DECISION, Doer, Instance, OUTCOME_VARIABLES, Visit};
use crate::is_refusal;
use crate::model;

impl Recount<'_, '_> {
    pub(super) fn compute(&mut self, spot: Spot) {
        let (ctx, visit) = (self.ctx, spot.visit(self.ctx.state()));
        let source = ctx.element(visit.element);
        self.drop_answered(visit);
        self.note_answers(visit);
        if let ElementKind::CallActivity(call) = &source.kind {
            return self.compute_call(spot, call);
        }
        let names = Names::from_iter(model::results(source).map(Arc::from));
        if names.is_empty() || !self.has_run(spot) {
            return;
        }
        let then = self.seen_by(spot, &names);
        let anew = computed::anew(ctx, spot.branch, visit.element, &then);
        let mut read = anew.map_or_else(Names::new, |it| it.read);
        read.extend(read_by(ctx, &source.extras().inputs));
        read.extend(read_by(ctx, &source.extras().outputs));
        let (cause, sources) =
            (self.count.cause(&read), self.count.made_of(read.iter().chain(&self.chosen_by(spot))));
        let results = cause
            .is_some()
            .then(|| [&then, &self.count.over(&then)].map(|values| results_of(ctx, spot, values)));
        for name in &names {
            // A mapping that only hands on what somebody has entered computes nothing.
            let is_entered = |it: &Mapping| {
                let is_copy = |read: &Arc<str>| {
                    ctx.model.copies(it, read) && !self.count.results.contains_key(read)
                };
                it.target == [&**name] && read.iter().any(is_copy)
            };
            let is_entered =
                !computed::gives(source) && source.extras().outputs.iter().any(is_entered);
            let is_own = |it: &Arc<str>| it == name || [DECISION, DECISIONS].contains(&&**it);
            if visit.done.is_some()
                && read.contains(name)
                && read.iter().all(is_own)
                && self.was_sent(spot, name, &then)
            {
                continue;
            }
            self.note_result(name, if is_entered { Names::new() } else { sources.clone() });
            self.makers.insert(name.clone(), spot);
            self.replace(spot, name, results.as_ref().zip(cause.clone()));
        }
    }

    /// An answer that repeats a value is no change in the account, but it replaces the variable all the same.
    fn drop_answered(&mut self, visit: &Visit) {
        let (ctx, element) = (self.ctx, visit.element);
        let has_answered = |name: &str, number| {
            let record = ctx.state().effects().get((element, number));
            record.is_some_and(|it| matches!(it.work, Doer::Job(..)) && it.answered.contains(name))
        };
        self.count.other.retain(|name, (_, cause)| match &**name {
            DECISION => visit.done.is_none(),
            _ if model::results(ctx.element(element)).any(|it| *it == **name) => true,
            _ => {
                !(cause.yields_to_answer
                    && has_answered(name, visit.number)
                    && has_answered(name, 1))
            }
        });
    }

    /// The mapping of a task makes a variable of itself and of decisions alone. If that does not explain its value, a
    /// person has sent another one. True if this has overwritten a result.
    fn was_sent(&mut self, spot: Spot, name: &Arc<str>, then: &Variables) -> bool {
        let result = |values: &Variables| results_of(self.ctx, spot, values).remove(name);
        let after = self.history.value_at(name, self.end_of(spot));
        if result(then).is_none_or(|it| it == after || it == Value::Null)
            || is_offered(self.ctx, name)
        {
            return false;
        }
        let (Some(sources), Some(value)) = (self.sources_of(name), result(&self.count.over(then)))
        else {
            return false;
        };
        let cause = self.count.cause([name]).unwrap_or_default();
        let is_certain = self.ctx.model.is_computed_from_result(name);
        self.count.set(name, value, Cause { sources, is_certain, ..cause });
        true
    }

    /// False for a step that is open, skipped, ended by an event, or passed by.
    fn has_run(&self, spot: Spot) -> bool {
        let (ctx, state) = (self.ctx, self.ctx.state());
        let (visit, next) = (spot.visit(state), state.branch(spot.branch).path.get(spot.index + 1));
        let is_skipped = element::skip_of(ctx, spot.branch, visit.element).is_some_and(|skip| {
            let then = self.history.values_at(began_at(self.ctx, spot));
            evaluate::value_with(ctx, spot.branch, skip, &then).ok() == Some(Value::Bool(true))
        });
        is_over(state, spot)
            && !is_skipped
            && next.is_none_or(|it| !ctx.element(visit.element).boundary.contains(&it.element))
            && !self.passed_by.contains(&spot)
    }

    /// The values when a visit had all that was sent to it, and had not set these results.
    fn seen_by(&self, spot: Spot, results: &Names) -> Variables {
        let gave = spot.visit(self.ctx.state()).gave;
        let mut values = self.history.values_at(self.end_of(spot));
        values.extend(results.iter().map(|it| (it.clone(), self.history.value_at(it, gave))));
        if let Some(word) = combined::decision_after(self.ctx, spot.branch, spot.index + 1) {
            let is_hidden =
                !is_refusal(word) && values.get(DECISION).is_some_and(|it| *it != Value::Null);
            if !is_hidden {
                values.insert(DECISION.into(), words::as_read(self.ctx.model, word).into());
            }
        }
        values
    }

    /// The variables by which gateways right before a step have chosen it.
    fn chosen_by(&self, spot: Spot) -> Names {
        let (definition, path) =
            (self.ctx.model.definition(), &self.ctx.state().branch(spot.branch).path);
        let before = path[..spot.index]
            .iter()
            .rev()
            .take_while(|it| computed::is_plain(self.ctx.element(it.element)));
        let choosing = before.filter(|it| {
            can_approve(definition, Point::Out(it.element), Some(path[spot.index].element))
        });
        let read = choosing.flat_map(|it| &it.decision).flat_map(|it| it.inputs.keys());
        read.cloned().collect()
    }

    fn note_result(&mut self, name: &Arc<str>, sources: Names) {
        match sources.is_empty() {
            true => self.count.results.remove(name),
            false => self.count.results.insert(name.clone(), sources),
        };
    }

    /// A visit has set a variable. If it has read a differing value, these are its results without and with that.
    fn replace(&mut self, spot: Spot, name: &Arc<str>, both: Option<(&[Variables; 2], Cause)>) {
        let known = self.count.other.remove(name);
        let Some(([as_it_was, recounted], cause)) = both else { return };
        let before = self.history.value_at(name, spot.visit(self.ctx.state()).gave);
        let after = self.history.value_at(name, self.end_of(spot));
        let is_repeatable = as_it_was.get(name) == Some(&after);
        let value = recounted.get(name).filter(|it| is_repeatable && **it != Value::Null).cloned();
        let added = || with_addition(known.as_ref()?.0.clone(), &before, &after);
        let value = value.or_else(added).or_else(|| is_repeatable.then_some(Value::Null));
        if let Some(value) = value.filter(|it| *it != after) {
            self.count.set(name, value, cause);
        }
    }

    /// What the instance of a call has begun with.
    pub(super) fn handed_in(&self, spot: Spot, child: &Instance) -> Count {
        let (ctx, element) = (self.ctx, spot.visit(self.ctx.state()).element);
        let renamed = |names: &Names| -> Names {
            let there = names.iter().flat_map(|it| calls::handed(ctx.model, element, it));
            there.map(Arc::from).chain(names.iter().cloned()).collect()
        };
        let mut around = self.count.clone();
        around.map_inputs(ctx, element);
        let mut count = Count { inputs: around.inputs, ..Count::default() };
        for (name, sources) in &self.count.results {
            let names = calls::handed(ctx.model, element, name).into_iter();
            count.results.extend(names.map(|it| (it.into(), renamed(sources))));
        }
        if self.count.other.is_empty() {
            return count;
        }
        let then = self.history.values_at(began_at(ctx, spot));
        let [as_it_was, recounted] = [then.clone(), self.count.over(&then)]
            .map(|it| handed_in::given(ctx, (spot.branch, element), it));
        let start = History::of(child);
        for (name, value) in recounted {
            let is_source = |it: &&Arc<str>| {
                calls::handed(ctx.model, element, it).iter().any(|it| **it == *name)
            };
            let own = start.value_at(&name, 0);
            if let Some(cause) = self.count.cause(self.count.other.keys().filter(is_source))
                && as_it_was.get(&name) == Some(&own)
                && value != own
            {
                let cause = self.for_other_instance(cause, 0);
                let (sources, changed) = (renamed(&cause.sources), renamed(&cause.changed));
                count.set(&name, value, Cause { sources, changed, ..cause });
            }
        }
        count
    }

    /// A cause as another instance gets it at one of its revisions.
    fn for_other_instance(&self, mut cause: Cause, at: u64) -> Cause {
        cause.changed.extend(cause.undone_at.into_iter().flat_map(|it| self.changed_since(it)));
        Cause { undone_at: cause.undone_at.map(|_| at), ..cause }
    }

    /// Walks the way of a called instance, and takes what its call hands back.
    fn compute_call(&mut self, spot: Spot, call: &CallActivity) {
        let (ctx, visit) = (self.ctx, spot.visit(self.ctx.state()));
        let Some(child) = visit.called.last().filter(|_| self.has_run(spot)) else { return };
        let walk = |there: &Ctx<'_>| {
            let mut recount = Recount::new(there, self.handed_in(spot, there.state()));
            recount.run(None);
            let mut count = recount.count.clone();
            for (_, cause) in count.other.values_mut() {
                *cause = recount.for_other_instance(cause.clone(), visit.gave);
            }
            (count, there.state().variables())
        };
        let (inner, mut ended_with) = called::inside(ctx, *child, walk).unwrap_or_default();
        let outputs =
            [&call.outputs, &call.own.outputs, &ctx.element(visit.element).extras().outputs];
        let outputs = Vec::from_iter(outputs.into_iter().flat_map(|it| it.chunks(1)));
        let mapped = outputs.iter().filter_map(|it| it[0].target.first());
        let then = self.seen_by(spot, &mapped.map(|it| Arc::from(it.as_str())).collect());
        let outcome = then.iter().filter(|it| OUTCOME_VARIABLES.contains(&&**it.0));
        ended_with.extend(outcome.map(|(name, value)| (name.clone(), value.clone())));
        let results = [
            handed_back(ctx, spot, call, &ended_with, then.clone()),
            handed_back(ctx, spot, call, &inner.over(&ended_with), self.count.over(&then)),
        ];
        let outer = self.count.clone();
        for name in results[0].keys() {
            let own =
                outputs.iter().filter(|it| it[0].target.first().is_some_and(|it| **it == **name));
            let mut read: Names = own.flat_map(|it| read_by(ctx, it)).collect();
            let is_mapped = !read.is_empty();
            read.extend((!is_mapped).then(|| name.clone()));
            let sources = read.iter().filter_map(|it| inner.results.get(it)).flatten().cloned();
            let is_of_caller = |it: &&Arc<str>| is_mapped && !ended_with.contains_key(*it);
            let of_caller = outer.cause(read.iter().filter(is_of_caller));
            let cause = inner.cause(&read).into_iter().chain(of_caller).reduce(|a, b| a.and(&b));
            self.note_result(name, sources.collect());
            self.makers.remove(name);
            self.replace(spot, name, cause.map(|it| (&results, it)));
        }
    }
}

/// The variables that mappings read. A target with a path keeps its other entries.
fn read_by(ctx: &Ctx<'_>, mappings: &[Mapping]) -> Names {
    let nested = mappings.iter().filter(|it| it.target.len() > 1);
    let nested = nested.map(|it| Arc::from(it.target[0].as_str()));
    ctx.model.read_by_mappings(mappings).cloned().chain(nested).collect()
}

/// The results of a script, a table or output mappings for these values.
fn results_of(ctx: &Ctx<'_>, spot: Spot, values: &Variables) -> Variables {
    let element = spot.visit(ctx.state()).element;
    if let Some(anew) = computed::anew(ctx, spot.branch, element, values) {
        return anew.gives.unwrap_or_default();
    }
    let (extras, mut seen) = (ctx.element(element).extras(), values.clone());
    seen.extend(
        io_mapping::evaluated_with(ctx, spot.branch, &extras.inputs, values).unwrap_or_default(),
    );
    io_mapping::evaluated_with(ctx, spot.branch, &extras.outputs, &seen).unwrap_or_default()
}

/// What a call sets if its instance has ended with these variables, and its caller has those.
fn handed_back(
    ctx: &Ctx<'_>,
    spot: Spot,
    call: &CallActivity,
    ended_with: &Variables,
    mut seen: Variables,
) -> Variables {
    let element = spot.visit(ctx.state()).element;
    let stay_local = ctx.results_stay_local(element);
    let mut back = if call.all_out || stay_local { ended_with.clone() } else { Variables::new() };
    back.extend(evaluate::mappings_over(ctx, ended_with, &call.outputs).unwrap_or_default());
    seen.extend(back.clone());
    if call.own.all_out {
        seen.extend(ended_with.clone());
    }
    seen.extend(evaluate::mappings_over(ctx, ended_with, &call.own.outputs).unwrap_or_default());
    back.retain(|_, _| !stay_local);
    let outputs = &ctx.element(element).extras().outputs;
    back.extend(io_mapping::evaluated_with(ctx, spot.branch, outputs, &seen).unwrap_or_default());
    back
}

/// A number or a list with what a step has added to another.
pub(in crate::account) fn with_addition(to: Value, before: &Value, after: &Value) -> Option<Value> {
    match (to, before, after) {
        (to @ (Value::Number(_) | Value::Null), Value::Number(before), Value::Number(after)) => {
            let added = after.checked_sub(*before).ok()?;
            let Value::Number(to) = to else { return Some(Value::Number(added)) };
            to.checked_add(added).ok().map(Value::Number)
        }
        (Value::List(to), Value::List(before), Value::List(after)) if after.starts_with(before) => {
            Some(Value::List([&to[..], &after[before.len()..]].concat().into()))
        }
        _ => None,
    }
}
