//! What a step would make of stale values: mappings, scripts, tables, calculated fields and called instances.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{CallActivity, ElementIndex, ElementKind, Mapping, Repeat, ServiceTask};
use expr::Value;

use super::stale::{Made, Values};
use super::{Step, Walk, began_at, overwritten};
use crate::account::choices::{self, LeftOut};
use crate::account::{called, calls, dropped, recount, rests, still_to_come, tokens};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed::{self, Anew};
use crate::data::evaluate::{self, DECISIONS};
use crate::data::node_form;
use crate::element::{business_rule_task, io_mapping};
use crate::instance::{DECISION, Doer, Instance, OUTCOME_VARIABLES, Visit};
use crate::key::{Key, LocalId};
use crate::model;

impl Walk<'_, '_> {
    /// What a visit has set around itself.
    pub(super) fn results(&mut self, step: Step<'_>) -> Vec<Made> {
        let (ctx, element) = (self.ctx, step.visit.element);
        let (source, mut seen) = (ctx.element(element), self.read(step));
        let is_run = computed::is_run(ctx.state(), step.spot.branch, element);
        let later = self.read_over(self.values.newest(), step);
        let mut made = if computed::gives(source) {
            if is_run { Vec::new() } else { self.computed(step, &seen) }
        } else {
            let mut results = Variables::new();
            let mut made = match &source.kind {
                ElementKind::CallActivity(call) => self.called(step, call, &mut results),
                _ => Vec::new(),
            };
            made.splice(..0, self.answered(step));
            made.extend(self.outrun(step));
            made.extend(self.of_form(step, &seen));
            seen.set(made.clone());
            if is_run || source.extras().repeat.is_none() {
                made.extend(self.mapped(step, &mut seen, &source.extras().outputs, Some(&results)));
            }
            if let (Some(Repeat::MultiInstance(rules)), false) = (&source.extras().repeat, is_run) {
                let read = rules.output_element.iter().flat_map(|it| ctx.model.read_by(it));
                let read = read.map(|it| &**it).chain(ctx.model.read_by_runs(element));
                let runs = self.seen(step, began_at(ctx.state(), step.spot));
                let collected = rules.output_collection.as_deref().zip(runs.cause(read));
                made.extend(collected.map(|(name, it)| it.makes(&name.into(), None, step.until)));
            }
            made
        };
        made.extend(self.steered(step));
        // Whoever has changed a variable since has replaced what the visit gave it.
        made.retain(|(name, it)| {
            !later.has(name) || (it.is_some() && overwritten::is_unseen(ctx, step.visit, name))
        });
        if self.instalments.contains(&element) {
            let totals = self.makers.iter_mut().filter(|it| ctx.model.builds_on(it.0));
            totals.for_each(|it| *it.1 = usize::MAX);
        }
        for name in model::results(source) {
            let first = self.makers.entry(name.into()).or_insert(usize::MAX);
            *first = step.number.min(*first);
        }
        made.iter().for_each(|(name, _)| _ = self.constants.remove(name));
        if computed::gives(source)
            && let Some(Anew { read, gives: Ok(gives) }) =
                computed::anew(ctx, step.spot.branch, element, &Variables::new())
            && read.is_empty()
        {
            self.constants.extend(gives.into_keys());
        }
        made
    }

    /// The results of the expression fields in the form of a node.
    fn of_form(&self, step: Step<'_>, seen: &Values) -> Vec<Made> {
        let (ctx, element) = (self.ctx, step.visit.element);
        let (names, read) = ctx.model.calculated_at(element);
        let was_filled = step.visit.done.as_ref().is_some_and(|it| it.automatic.is_none())
            || matches!(ctx.element(element).kind, ElementKind::StartEvent(_));
        if !was_filled || seen.cause(&read).is_none() {
            return Vec::new();
        }
        let now = node_form::calculated(ctx, step.spot.branch, element, seen.known());
        let made =
            |name: &str| self.made(step, seen, &read, &name.into(), || now.get(name).cloned());
        names.into_iter().map(made).collect()
    }

    /// The results of a script, a table, or the mappings of an element that does nothing else.
    fn computed(&mut self, step: Step<'_>, seen: &Values) -> Vec<Made> {
        let (ctx, branch, element) = (self.ctx, step.spot.branch, step.visit.element);
        let source = ctx.element(element);
        let mut names: BTreeSet<Arc<str>> = computed::makes(source).map(Arc::from).collect();
        let is_there = match &source.kind {
            ElementKind::BusinessRuleTask(rule) => business_rule_task::is_there(ctx, branch, rule),
            _ => true,
        };
        // Nobody knows what a table that is gone has read.
        if let Some(cause) = seen.cause(seen.names()).filter(|_| !is_there) {
            return names.iter().map(|name| cause.makes(name, None, step.until)).collect();
        }
        let anew = (is_there && !seen.is_empty())
            .then(|| computed::anew(ctx, branch, element, &seen.known()));
        let Some(Anew { mut read, gives }) = anew.flatten() else {
            return names.into_iter().map(|name| (name, None)).collect();
        };
        // With another decision than it had, a script may not come to all that it reads.
        if let ElementKind::ServiceTask(service) = &source.kind
            && let ServiceTask::Expression { expression, .. } = service.as_ref()
        {
            let is_own = |name: &Arc<str>| model::locals(source).any(|it| **it == **name);
            read.extend(ctx.model.read_by(expression).filter(|it| !is_own(it)).cloned());
        }
        // A target with a path keeps its other entries.
        let nested = source.extras().outputs.iter().filter(|it| it.target.len() > 1);
        read.extend(nested.map(|it| it.target[0].as_str().into()));
        let skip = source.extras().skip.iter().flat_map(|it| ctx.model.read_by(it));
        let skip: Vec<Arc<str>> = skip.filter(|it| seen.has(it)).cloned().collect();
        let gives = gives.ok().filter(|_| skip.is_empty());
        read.extend(skip);
        names.extend(gives.iter().flat_map(|it| it.keys().cloned()));
        let value = |name: &Arc<str>| gives.as_ref()?.get(name).cloned();
        let made = names.iter().map(|name| self.made(step, seen, &read, name, || value(name)));
        let mut made = Vec::from_iter(made);
        if let Some(cause) = seen.cause(&read).filter(|_| model::has_unknown_outputs(source)) {
            made.extend(
                self.may_have_set(step, &cause).into_iter().filter(|it| !names.contains(&it.0)),
            );
        }
        made
    }

    /// A variable that a step has made of those that it has read. Its value is unknown if one of them is a
    /// result, is gone, or was overwritten by the process. Then the way is walked again from where that was made.
    fn made(
        &self,
        step: Step<'_>,
        seen: &Values,
        read: &BTreeSet<Arc<str>>,
        name: &Arc<str>,
        value: impl FnOnce() -> Option<Value>,
    ) -> Made {
        let Some(mut cause) = seen.cause(read) else { return (name.clone(), None) };
        let (state, mut is_at_hand) = (self.ctx.state(), true);
        let changed = rests::changed(state, step.spot.branch, step.visit.gave, 0);
        for it in read.iter().filter(|it| !seen.has(it)) {
            let is_overwritten =
                changed.iter().any(|own| own.name == *it) && state.writer_of(it).is_none();
            if is_overwritten {
                cause.first = cause.first.min(self.makers.get(it).copied().unwrap_or(usize::MAX));
            }
            is_at_hand &= !is_overwritten
                && ![DECISION, DECISIONS].contains(&&**it)
                && !OUTCOME_VARIABLES.contains(&&**it)
                && !computed::was_own(self.ctx, step.spot.branch, it);
        }
        cause.makes(name, value().filter(|_| is_at_hand), step.until)
    }

    /// A guarded result that is still to be paid is made anew even if its guard is left out for both values.
    pub(super) fn judge_unasked(&mut self) {
        let (ctx, state) = (self.ctx, self.ctx.state());
        self.values.forget_replaced(state, u64::MAX);
        let is_to_be_paid = || {
            let places = Vec::from_iter(tokens(state).into_iter().map(|it| it.1));
            still_to_come(ctx.model.definition(), &places)
                .iter()
                .any(|it| calls::leads_to_payment(ctx, *it))
        };
        for (name, it) in self.values.differing(state, Instance::ROOT_BRANCH) {
            let is_unasked = |node| {
                rests::guards(ctx, node, name)
                    && dropped::is_left_out(ctx, node)
                    && !state.account().is_passed_over_since(node, 0)
            };
            let is_result = it.is_by_file && it.is_known() && it.through.contains(name);
            if is_result && choices::all(ctx).any(is_unasked) && is_to_be_paid() {
                self.found.entry(it.first).or_default().extend(it.sources.keys().cloned());
            }
        }
    }

    /// Calculates the fields again that read a stale value.
    pub(super) fn calculate(&mut self, branch: LocalId) {
        let (ctx, fields) = (self.ctx, &self.ctx.model.definition().form);
        for field in ctx.model.form().order.iter().map(|it| &fields[it.0]) {
            let read = model::formulas(field).flat_map(|it| ctx.model.read_by(it));
            let (name, cause) = (Arc::from(field.name.as_str()), self.values.cause(read));
            let known = self.values.known();
            let value = |it| evaluate::value_with(ctx, branch, it, &known).ok();
            let has_columns = field.columns.iter().any(|it| it.calculate.is_some());
            let now = || match &field.calculate {
                _ if field.show.as_ref().is_some_and(|it| value(it) != Some(Value::Bool(true))) => {
                    Some(Value::Null)
                }
                Some(formula) => value(formula),
                None => ctx.state().variable(branch, &name).filter(|_| !has_columns).cloned(),
            };
            // A field that is entered, and stays as it is, is no result.
            let stays = || {
                field.calculate.is_none()
                    && !has_columns
                    && now().as_ref().unwrap_or(&Value::Null)
                        == ctx.state().variable(branch, &name).unwrap_or(&Value::Null)
            };
            match cause.filter(|it| !it.is_known() || !stays()) {
                Some(cause) => self.values.set([cause.makes(&name, now(), u64::MAX)]),
                None if field.calculate.is_some() => self.values.set([(name, None)]),
                None => {}
            }
        }
    }

    /// The stale values that a called instance has got.
    fn handed_in(&self, step: Step<'_>, call: &CallActivity) -> Values {
        let (state, Visit { element, gave, left, .. }) = (self.ctx.state(), step.visit);
        let began = began_at(state, step.spot);
        let mut given = self.and_later(self.seen(step, began), step);
        // What it has handed back itself is no news to it.
        let own = given.sources().filter(|name| {
            let is_kept = || {
                rests::changed(state, step.spot.branch, *left, 0).iter().all(|it| it.name != **name)
            };
            state.writer_of(name).is_some_and(|it| it.vote == *gave)
                || (state.account().was_changed(name, *gave, *left) && is_kept())
        });
        given.set(self.values.of(own.cloned().collect::<Vec<_>>()));
        let names = given.names().flat_map(|name| calls::handed(self.ctx.model, *element, name));
        let names: Vec<String> = names.collect();
        self.mapped(step, &mut given, &call.own.inputs, None);
        self.mapped(step, &mut given, &call.inputs, None);
        given.handed_in(&names, state, began)
    }

    /// Walks the way of a called instance. `results` gets the variables that this has ended with.
    fn called(
        &mut self,
        step: Step<'_>,
        call: &CallActivity,
        results: &mut Variables,
    ) -> Vec<Made> {
        let (ctx, element) = (self.ctx, step.visit.element);
        let given = self.handed_in(step, call);
        let of_all = given.cause(given.names());
        let walk = |there: &Ctx<'_>| {
            let (changed, call) = (self.changed.clone(), Some(step.number));
            let mut walk = Walk { changed, call, ..Walk::new(there, given) };
            // Its form calculates when it starts, but what the caller calculates too has come in as it is.
            let own = walk.values.of(walk.values.names().cloned().collect::<Vec<_>>());
            walk.calculate(Instance::ROOT_BRANCH);
            walk.values.set(own);
            if !walk.values.is_empty() || there.state().account().has_changes() {
                walk.run();
                walk.values.forget_replaced(there.state(), u64::MAX);
            }
            let Walk { values, turned, lost, refused, makers, .. } = walk;
            (values, [turned, lost, refused], makers, there.state().variables())
        };
        let broken_off = ctx.state().account().broken_off(step.visit).map(|it| it.child);
        let Some(child) = broken_off.or(step.visit.called.last().copied()) else {
            return Vec::new();
        };
        // An instance that is gone may have done anything with what it got.
        let gone = || (Values::default(), [of_all, None, None], BTreeMap::new(), Variables::new());
        let (mut values, [turned, lost, refused], makers, variables) =
            called::inside(ctx, child, walk).unwrap_or_else(gone);
        *results = variables;
        let (mut made, mut outcome) = (Vec::new(), Vec::new());
        if let Some(cause) = turned.as_ref().or(lost.as_ref()) {
            made = self.may_have_set(step, cause);
            self.judge_thrown(step, cause, turned.is_some());
        }
        made.extend(values.handed_back(step.until));
        // On another way, it could have computed anything, and could have ended in any way.
        if let Some(turned) = turned {
            let unknown = |name: Arc<str>| turned.makes(&name, None, step.until);
            outcome.extend(OUTCOME_VARIABLES.map(Arc::from).map(unknown));
            made.extend(makers.into_keys().map(unknown));
            self.turned.get_or_insert(turned);
        }
        self.judge(step, refused.map(|it| it.unknown()), &LeftOut::refusal());
        let mut left = self.left_by_calls.remove(&element).unwrap_or_default();
        left.retain(|it| !has_made(ctx, child, &it.0) && !has_answered(ctx, child, &it.0));
        if has_later_visit(ctx, step.visit) {
            let answers = made.iter().filter(|it| has_answered(ctx, child, &it.0));
            left.extend(answers.cloned());
            self.left_by_calls.insert(element, std::mem::take(&mut left));
            outcome.clear();
            made.retain(|(name, it)| {
                !OUTCOME_VARIABLES.contains(&&**name)
                    && it
                        .as_ref()
                        .is_none_or(|it| it.is_by_file && still_matters(ctx, element, name))
            });
        }
        made.extend(left);
        values.set(made.iter().chain(&outcome).cloned());
        made.retain(|_| call.all_out || call.own.all_out || ctx.results_stay_local(element));
        made.extend(outcome);
        made.extend(self.mapped(step, &mut values, &call.own.outputs, Some(results)));
        made.extend(self.mapped(step, &mut values, &call.outputs, Some(results)));
        made
    }

    /// The variables that mappings make. Each sees those before it. Output mappings also read `results`, and
    /// what else the visit had for itself, which is gone.
    pub(super) fn mapped(
        &self,
        step: Step<'_>,
        seen: &mut Values,
        mappings: &[Mapping],
        results: Option<&Variables>,
    ) -> Vec<Made> {
        let (ctx, branch, mut all) = (self.ctx, step.spot.branch, Vec::new());
        let is_result = |it: &str| !seen.has(it) && results.is_some_and(|all| all.contains_key(it));
        let of_results: BTreeSet<_> =
            ctx.model.read_by_mappings(mappings).filter(|it| is_result(it)).collect();
        for mapping in mappings.chunks(1) {
            let Some(name) = mapping[0].target.first().map(|it| Arc::from(it.as_str())) else {
                continue;
            };
            let read = ctx.model.read_by_mappings(mapping);
            let read = read.filter(|it| seen.has(it) || !of_results.contains(it));
            let mut read: BTreeSet<_> = read.cloned().collect();
            // A target with a path keeps its other entries.
            read.extend((mapping[0].target.len() > 1).then(|| Arc::clone(&name)));
            let value = || {
                let is_gone = |it: &Arc<str>| {
                    *it != name && !seen.has(it) && evaluate::read(ctx, branch, it).is_none()
                };
                let mut more = results.cloned().unwrap_or_default();
                more.extend(seen.known());
                let mut made = io_mapping::evaluated_with(ctx, branch, mapping, &more).ok()?;
                made.remove(&name).filter(|_| results.is_none() || !read.iter().any(is_gone))
            };
            let made = self.made(step, seen, &read, &name, value);
            seen.set([made.clone()]);
            all.push(made);
        }
        all
    }
}

/// True for a result of an earlier visit of a call that the family reads, unless the newest instance has computed it
/// again.
fn still_matters(ctx: &Ctx<'_>, call: ElementIndex, name: &str) -> bool {
    let record = ctx.state().effects().get((call, ctx.state().visits(call)));
    let Some(Doer::Call(_, children)) = record.map(|it| &it.work) else { return true };
    (calls::is_named_in(ctx, name)
        || calls::is_named_below(ctx, call, name)
        || calls::is_named_by_callers(ctx, name))
        && children.last().is_none_or(|it| !has_made(ctx, *it, name))
}

/// True if an instance or one that it has called has computed a variable. A running total builds on the old value, so
/// that does not count, but a mere count does.
fn has_made(ctx: &Ctx<'_>, instance: Key, name: &str) -> bool {
    let read = |there: &Ctx<'_>| {
        let mut visits = there.state().visits_that_stand().into_iter().map(|it| it.1);
        let makes = |it: &Visit| {
            model::results(there.element(it.element)).any(|it| it == name)
                || it.called.iter().any(|it| has_made(there, *it, name))
        };
        (!there.model.builds_on(name) || recount::is_of_file(there, name))
            && visits.any(|it| it.left > 0 && makes(it))
    };
    called::inside(ctx, instance, read) == Some(true)
}

/// True if a worker has answered with a variable in an instance, or in one that it has called.
fn has_answered(ctx: &Ctx<'_>, instance: Key, name: &str) -> bool {
    let read = |there: &Ctx<'_>| {
        there.state().effects().records().values().any(|it| match &it.work {
            Doer::Job(..) => it.answered.contains(name),
            Doer::Call(_, children) => children.iter().any(|it| has_answered(there, *it, name)),
            Doer::Instance => false,
        })
    };
    called::inside(ctx, instance, read) == Some(true)
}

/// True for a call or a job that a line has led back to. How else it could have ended does not matter any more, nor
/// what else a worker might have set.
pub(super) fn has_later_visit(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let is_later = |it: &Visit| it.element == visit.element && it.number > visit.number;
    ctx.state().visits(visit.element) > visit.number
        && ctx.model.around(visit.element).all(|it| ctx.element(it).extras().repeat.is_none())
        && ctx.state().visits_that_stand().iter().any(|it| is_later(it.1))
}
