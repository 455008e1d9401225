//! Values that were derived from a variable before it changed, and the choices that rest on them.
//!
//! One walk along the way follows the change through everything that makes variables of variables:
//! mappings, scripts, tables, workers, called instances, and the lines that choose between those. What the
//! engine can compute again gets its present value. Anything else is unknown, and a choice that reads an
//! unknown value may come out in any way. If that would ask somebody who was left out, and whom the change
//! concerns, the flow goes back to the first step that has read the old value.

mod stale;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{CallActivity, ElementIndex, ElementKind, Mapping, Repeat};
use expr::Value;

use self::stale::{Made, Stale, Values};
use super::{Entry, Point, called, calls, can_reach, choices, rests};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed::{self, Anew};
use crate::data::evaluate::{self, DECISIONS};
use crate::element::{business_rule_task, io_mapping};
use crate::event::DebtKind;
use crate::instance::{DECISION, Doer, Instance, Visit};

/// The first step of each chain that ends in an outdated choice at one of these visits.
pub(super) fn outdated(ctx: &Ctx<'_>, spots: &[Spot]) -> Vec<Entry> {
    let changed = replaced(ctx);
    if changed.is_empty() {
        return Vec::new();
    }
    let mut walk = Walk { ctx, changed, spots, values: Values::default(), found: BTreeMap::new() };
    let steps = walk.run();
    let entry = |(first, names): (usize, BTreeSet<Arc<str>>)| {
        let spot = steps[first];
        let entry = Entry::new(DebtKind::Value, ctx.state(), spot, spot.visit(ctx.state()).gave);
        Entry { names: names.iter().map(ToString::to_string).collect(), ..entry }
    };
    walk.found.into_iter().map(entry).collect()
}

/// The variables that have got another value, and that concern anybody. What a script of the file has
/// changed is left out: walking the way again would change it again.
fn replaced(ctx: &Ctx<'_>) -> BTreeSet<Arc<str>> {
    let (state, mut found) = (ctx.state(), BTreeMap::new());
    for change in state.account().changes_since(0) {
        let is_by_submit = change.writer.as_ref().is_some_and(|it| it.is_submit);
        for (name, _) in change.before.iter().filter(|it| it.1.is_some()) {
            *found.entry(name.clone()).or_insert(false) |= is_by_submit;
        }
    }
    let all = || (0u32..).map(ElementIndex).take(ctx.model.definition().elements.len());
    let is_by_script = |name: &str| {
        state.visits_that_stand().into_iter().any(|(_, it)| {
            rests::is_script(&ctx.element(it.element).kind)
                && (it.gave..it.left).contains(&state.changed_at(name))
        })
    };
    found.retain(|name, is_by_submit| {
        all().any(|it| choices::concerns(ctx, it, name, *is_by_submit)) && !is_by_script(name)
    });
    found.into_keys().collect()
}

struct Walk<'w, 'a> {
    ctx: &'w Ctx<'a>,
    /// The variables whose changes are followed.
    changed: BTreeSet<Arc<str>>,
    /// The visits whose choices count.
    spots: &'w [Spot],
    values: Values,
    /// The changes that have outdated a choice, by the first step that has read the old value.
    found: BTreeMap<usize, BTreeSet<Arc<str>>>,
}

/// A token enters or leaves a visit.
#[derive(Clone, Copy)]
struct Step<'s> {
    number: usize,
    spot: Spot,
    visit: &'s Visit,
    /// Its revision.
    at: u64,
}

impl Walk<'_, '_> {
    /// Returns the visit of each step.
    fn run(&mut self) -> Vec<Spot> {
        let (state, mut steps, mut hidden) = (self.ctx.state(), Vec::new(), Vec::new());
        for (branch, index, leaves) in state.passages() {
            let spot = Spot { branch, index };
            let (visit, number) = (spot.visit(state), steps.len());
            let at = if leaves { visit.gave.max(visit.left) } else { entered_at(state, spot) };
            let step = Step { number, spot, visit, at };
            steps.push(spot);
            self.values.forget_replaced(state, at);
            if !leaves {
                let locals = crate::model::locals(self.ctx.element(visit.element));
                hidden.push(self.values.of(locals));
                self.enter(step);
                continue;
            }
            let is_over = visit.left > 0 || visit.decision.is_some() || visit.done.is_some();
            let made = if is_over { self.results(step) } else { Vec::new() };
            self.values.set(hidden.pop().unwrap_or_default());
            self.values.set(made);
            self.choose(step);
        }
        steps
    }

    /// The stale values, with the variables themselves that have changed since a revision.
    fn seen(&self, step: Step<'_>, since: u64) -> Values {
        let (state, branch, mut seen) = (self.ctx.state(), step.spot.branch, self.values.clone());
        let waived = state.account().waived_at(DebtKind::Value, step.visit.gave);
        let since = since.max(waived.unwrap_or(0));
        if self.changed.iter().all(|name| state.changed_at(name) <= since) {
            return seen;
        }
        for it in rests::changed(state, branch, since, 0) {
            if self.changed.contains(&it.name)
                && it.was_set()
                && !computed::was_own(self.ctx, branch, &it.name)
            {
                let value = state.variable(branch, &it.name).cloned().unwrap_or(Value::Null);
                seen.add_source(it.name, it.is_by_submit, step.number, value);
            }
        }
        seen
    }

    /// Judges who takes part in a visit, and makes its local variables.
    fn enter(&mut self, step: Step<'_>) {
        let (ctx, element) = (self.ctx, step.visit.element);
        let (source, mut seen) = (ctx.element(element), self.seen(step, step.at));
        let is_run = computed::is_run(ctx.state(), step.spot.branch, element);
        let mut made = Vec::new();
        if let (Some(Repeat::MultiInstance(rules)), false) = (&source.extras().repeat, is_run) {
            let runs = seen.cause(ctx.model.read_by_runs(element));
            // A task answers for its own runs.
            if !matches!(source.kind, ElementKind::UserTask(_)) {
                self.judge(step, runs.as_ref(), &[element]);
            }
            made.extend(rules.element_variable.as_deref().map(|it| (Arc::from(it), runs)));
        }
        if is_run || source.extras().repeat.is_none() {
            made = self.mapped(step, &mut seen, &source.extras().inputs, None);
        }
        self.values.set(made);
        self.ask(step);
    }

    /// Judges the skip and the people of a visit, and what it hands to a called process.
    fn ask(&mut self, step: Step<'_>) {
        let (ctx, branch, element) = (self.ctx, step.spot.branch, step.visit.element);
        if self.values.is_empty() {
            return;
        }
        let (now, nothing) = (self.values.known(), Variables::new());
        let mut causes: Vec<Stale> = Vec::new();
        for asked in ctx.model.asks_at(element) {
            let with = |more| evaluate::value_with(ctx, branch, asked, more).ok();
            let differs = |it: &Stale| !it.is_known() || with(&now) != with(&nothing);
            causes.extend(self.values.cause(ctx.model.read_by(asked)).filter(differs));
        }
        let is_taken = |name: &str| {
            ctx.model.collection_of(element) == Some(name)
                || !calls::handed(ctx.model, element, name).is_empty()
        };
        let taken = self.values.differing(ctx.state(), branch).filter(|it| is_taken(it.0));
        causes.extend(taken.map(|it| it.1.clone()));
        for cause in causes {
            self.judge(step, Some(&cause), &[element]);
        }
    }

    /// What a visit has set around itself. None for a variable that is not stale any more.
    fn results(&self, step: Step<'_>) -> Vec<Made> {
        let (ctx, branch, visit) = (self.ctx, step.spot.branch, step.visit);
        let (source, mut seen) = (ctx.element(visit.element), self.seen(step, step.at));
        let is_run = computed::is_run(ctx.state(), branch, visit.element);
        let later: Vec<Arc<str>> = seen.sources().cloned().collect();
        let mut made = if seen.is_empty() && ctx.state().effects().records().is_empty() {
            Vec::new()
        } else if computed::gives(source) {
            if is_run { Vec::new() } else { self.computed(step, &seen) }
        } else {
            let mut results = Variables::new();
            let mut made = match &source.kind {
                ElementKind::CallActivity(call) => self.called(step, call, &mut results),
                _ => self.answered(step),
            };
            seen.set(made.clone());
            if is_run || source.extras().repeat.is_none() {
                made.extend(self.mapped(step, &mut seen, &source.extras().outputs, Some(&results)));
            }
            if let Some(Repeat::MultiInstance(rules)) = &source.extras().repeat {
                let read = rules.output_element.iter().flat_map(|it| ctx.model.read_by(it));
                let cause = seen.cause(read).map(|it| it.with(None, step.at));
                let collected = rules.output_collection.as_deref().filter(|_| cause.is_some());
                made.extend(collected.map(|name| (Arc::from(name), cause)));
            }
            made
        };
        // Whoever has changed a variable since has replaced what the visit gave it.
        made.retain(|(name, _)| !later.contains(name));
        made
    }

    /// The results of a script, a table, or the mappings of an element that does nothing else.
    fn computed(&self, step: Step<'_>, seen: &Values) -> Vec<Made> {
        let (ctx, branch, source) =
            (self.ctx, step.spot.branch, self.ctx.element(step.visit.element));
        let mut names: BTreeSet<Arc<str>> = computed::makes(source).map(Arc::from).collect();
        let is_there = match &source.kind {
            ElementKind::BusinessRuleTask(rule) => business_rule_task::is_there(ctx, branch, rule),
            _ => true,
        };
        let anew = computed::anew(ctx, branch, step.visit.element, &seen.known());
        let Some(Anew { read, gives }) = anew.filter(|_| is_there) else { return Vec::new() };
        let (cause, gives) = (seen.cause(&read), gives.unwrap_or_default());
        names.extend(gives.keys().cloned());
        let made = names.into_iter().map(|name| {
            let can_tell = !read.contains(&name) && self.is_at_hand(step, seen, &read);
            let value = gives.get(&name).filter(|_| can_tell).cloned();
            (name, cause.clone().map(|it| it.with(value, step.at)))
        });
        made.collect()
    }

    /// The answer of a worker, which may depend on all that it saw.
    fn answered(&self, step: Step<'_>) -> Vec<Made> {
        let record = self.ctx.state().effects().get((step.visit.element, step.visit.number));
        let Some(record) = record.filter(|it| matches!(it.work, Doer::Job(..))) else {
            return Vec::new();
        };
        let mut seen = self.seen(step, record.read_at);
        seen.set(record.answered.iter().map(|name| (name.clone(), None)));
        seen.set(self.seen(step, step.at).into_entries());
        let differing = seen.differing(self.ctx.state(), step.spot.branch).map(|it| it.0);
        let cause = seen.cause(differing.chain(seen.sources())).map(|it| it.with(None, step.at));
        record.answered.iter().map(|name| (name.clone(), cause.clone())).collect()
    }

    /// Walks the way of a called instance. `results` gets the variables that this has ended with.
    fn called(&self, step: Step<'_>, call: &CallActivity, results: &mut Variables) -> Vec<Made> {
        let (ctx, element) = (self.ctx, step.visit.element);
        let mut given = self.seen(step, entered_at(ctx.state(), step.spot));
        let names = given.names().flat_map(|name| calls::handed(ctx.model, element, name));
        let names: Vec<String> = names.collect();
        self.mapped(step, &mut given, &call.own.inputs, None);
        self.mapped(step, &mut given, &call.inputs, None);
        let given = given.handed_in(&names);
        let walk = |there: &Ctx<'_>| {
            let (changed, found) = (BTreeSet::new(), BTreeMap::new());
            let mut walk = Walk { ctx: there, changed, spots: &[], values: given, found };
            if !walk.values.is_empty() {
                walk.run();
                walk.values.forget_replaced(there.state(), u64::MAX);
            }
            (walk.values, there.state().variables())
        };
        let child = step.visit.called.last();
        let Some((values, variables)) = child.and_then(|it| called::inside(ctx, *it, walk)) else {
            return Vec::new();
        };
        *results = variables;
        let (mut made, mut values) = values.handed_back(step.at);
        made.retain(|_| call.all_out || call.own.all_out || ctx.results_stay_local(element));
        made.extend(self.mapped(step, &mut values, &call.own.outputs, Some(results)));
        made.extend(self.mapped(step, &mut values, &call.outputs, Some(results)));
        made
    }

    /// The variables that mappings make. Each sees those before it. Output mappings also read `results`, and
    /// what else the visit had for itself, which is gone.
    fn mapped(
        &self,
        step: Step<'_>,
        seen: &mut Values,
        mappings: &[Mapping],
        results: Option<&Variables>,
    ) -> Vec<Made> {
        let (ctx, branch, mut made) = (self.ctx, step.spot.branch, Vec::new());
        for mapping in mappings.chunks(1) {
            let Some(name) = mapping[0].target.first().map(|it| Arc::from(it.as_str())) else {
                continue;
            };
            let mut read: BTreeSet<_> = ctx.model.read_by_mappings(mapping).cloned().collect();
            // The other entries of the target stay as they are.
            read.extend((mapping[0].target.len() > 1).then(|| Arc::clone(&name)));
            let stale = seen.cause(&read).map(|cause| {
                let mut more = results.cloned().unwrap_or_default();
                more.extend(seen.known());
                read.retain(|it| !more.contains_key(it));
                let is_gone = |it: &Arc<str>| evaluate::read(ctx, branch, it).is_none();
                let can_tell = self.is_at_hand(step, seen, &read)
                    && !(results.is_some() && read.iter().any(is_gone));
                let value = io_mapping::evaluated_with(ctx, branch, mapping, &more).ok();
                cause.with(value.and_then(|mut it| it.remove(&name)).filter(|_| can_tell), step.at)
            });
            seen.set([(name.clone(), stale.clone())]);
            made.push((name, stale));
        }
        made
    }

    /// False if a step has read a decision, or a local variable that is gone.
    fn is_at_hand(&self, step: Step<'_>, seen: &Values, read: &BTreeSet<Arc<str>>) -> bool {
        read.iter().filter(|name| !seen.has(name)).all(|name| {
            ![DECISION, DECISIONS].contains(&&**name)
                && !computed::was_own(self.ctx, step.spot.branch, name)
        })
    }

    /// Judges the lines of a visit. If they would choose otherwise, nobody knows what the steps on either way
    /// would have made.
    fn choose(&mut self, step: Step<'_>) {
        let (ctx, visit) = (self.ctx, step.visit);
        let Some(choice) = &visit.decision else { return };
        let (seen, read) = (self.seen(step, step.at), || choices::read_at(ctx, visit.element));
        let Some(cause) = seen.cause(read()) else { return };
        let mut values = choice.inputs.clone();
        values.extend(seen.known());
        let values = Some(&values).filter(|_| cause.is_known());
        let flows = choices::would_take(ctx, step.spot.branch, visit, values);
        if flows.is_empty() {
            return;
        }
        let left_out = choices::left_out(ctx, visit, &flows);
        self.judge(step, self.values.cause(read()).as_ref(), &left_out);
        let definition = ctx.model.definition();
        let [taken, other] = [&choice.flows, &flows].map(|flows| {
            let from = flows.iter().map(|it| Point::In(definition.flow(*it).target));
            can_reach(definition, from, Some(visit.element))
        });
        for element in taken.difference(&other).map(|it| it.element()).chain(left_out) {
            let source = ctx.element(element);
            let mapped = source.extras().outputs.iter().filter_map(|it| it.target.first());
            for name in computed::makes(source).chain(mapped.map(String::as_str)) {
                self.values.doubt(name.into(), cause.clone().with(None, u64::MAX));
            }
        }
    }

    /// A choice has left out the people of these elements. It is outdated if its cause concerns one of them.
    /// A value that is not known counts only for those who guard what it came from.
    fn judge(&mut self, step: Step<'_>, cause: Option<&Stale>, elements: &[ElementIndex]) {
        let Some(cause) = cause.filter(|_| self.spots.contains(&step.spot)) else { return };
        for (name, is_by_submit) in cause.sources() {
            let is_by_submit = is_by_submit && cause.is_known();
            if elements.iter().any(|it| choices::concerns(self.ctx, *it, name, is_by_submit)) {
                self.found.entry(cause.first()).or_default().insert(name.clone());
            }
        }
    }
}

/// The revision at which the token came to a visit.
fn entered_at(state: &Instance, mut spot: Spot) -> u64 {
    loop {
        let branch = state.branch(spot.branch);
        if let Some(before) = spot.index.checked_sub(1).map(|it| &branch.path[it]) {
            return before.gave.max(before.left).min(spot.visit(state).gave);
        }
        let (region, index) = (state.region(branch.region), state.passed_before(branch.region));
        let parent = region.parent.filter(|it| index < state.branch(*it).path.len());
        let Some(branch) = parent else { return spot.visit(state).gave };
        spot = Spot { branch, index };
        if region.activity.is_none() {
            return spot.visit(state).gave;
        }
    }
}
