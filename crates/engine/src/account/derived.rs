//! Values that were derived from a variable before it changed, and the choices that rest on them.
//!
//! One walk along the way follows the change through everything that makes variables of variables
//! ([`results`]). What the engine can compute again gets its present value. Anything else is [`unknown`], and a
//! choice that reads an unknown value may come out in any way. If that would ask somebody who was left out,
//! and whom the change concerns, the flow goes back to the first step that has read the old value.

mod stale;
mod results;
mod handed;
pub(super) mod unknown;
pub(super) mod rounds;
pub(super) mod members;
pub(super) mod overwritten;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Expression, FlowIndex, Repeat, Text};
use expr::Value;

use self::stale::{Made, Stale, Values};
use super::choices::{self, LeftOut};
use super::interrupted::left_behind::LeftBehind;
use super::rests::turned;
use super::{Entry, calls, copies, locals, rests, reused, times, way};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::{computed, evaluate};
use crate::element::io_mapping;
use crate::event::DebtKind;
use crate::instance::{Instance, Visit};
use crate::model;

/// The first step of each chain that ends in an outdated choice at one of these visits.
pub(super) fn outdated(ctx: &Ctx<'_>, spots: &[Spot]) -> Vec<Entry> {
    let changed = followed(ctx);
    if changed.is_empty() {
        return Vec::new();
    }
    let loose = loose_sources(ctx, &changed);
    let mut walk = Walk { changed, spots, ..Walk::new(ctx, Values::default()) };
    let steps = walk.run();
    walk.judge_unasked();
    if !loose.is_empty() {
        let changed = &walk.changed | &loose;
        let mut with_loose = Walk { changed, loose, spots, ..Walk::new(ctx, Values::default()) };
        with_loose.run();
        for (first, names) in with_loose.turned_by_loose {
            walk.found.entry(first).or_default().extend(names);
        }
    }
    let entry = |(first, names): (usize, BTreeSet<Arc<str>>)| {
        let spot = steps[first];
        let entry = Entry::new(DebtKind::Value, ctx.state(), spot, spot.visit(ctx.state()).gave);
        Entry { names: names.iter().map(ToString::to_string).collect(), ..entry }
    };
    walk.found.into_iter().map(entry).collect()
}

/// The variables that have got another value, and that may concern anybody.
fn followed(ctx: &Ctx<'_>) -> BTreeSet<Arc<str>> {
    let (state, mut found) = (ctx.state(), BTreeMap::new());
    for change in state.account().changes_since(0) {
        let counts = |it: &&(Arc<str>, _)| Option::is_some(&it.1) || is_expected(ctx, &it.0);
        for (name, _) in change.before.iter().filter(counts) {
            *found.entry(name.clone()).or_insert(false) |= rests::is_submitted(ctx, change, name);
        }
    }
    let may_call_any = |it| {
        matches!(&ctx.element(it).kind,
            ElementKind::CallActivity(call) if matches!(call.called, Text::Expression(_)))
    };
    let is_result_guarded = !found.is_empty() && guards_result(ctx);
    found.retain(|name, is_by_submit| {
        let concerns = |it| may_call_any(it) || choices::concerns(ctx, it, name, *is_by_submit);
        is_result_guarded || choices::all(ctx).any(concerns)
    });
    found.into_keys().collect()
}

/// The other variables that people have changed by then, and of which the file computes something. They outdate
/// nothing alone, but they may choose who decides about the new values.
fn loose_sources(ctx: &Ctx<'_>, followed: &BTreeSet<Arc<str>>) -> BTreeSet<Arc<str>> {
    let all = ctx.state().account().changes_since(0).flat_map(|it| &it.before).map(|it| &it.0);
    let is_guarded =
        |name: &str| ctx.model.made_of(name).iter().any(|it| choices::is_guarded(ctx, it));
    let loose = BTreeSet::from_iter(all).into_iter().filter(|name| {
        ctx.model.made_of(name).iter().any(|it| **it != ***name)
            && !is_guarded(name)
            && followed.iter().any(|it| is_guarded(it) && turned::has_come_by_then(ctx, name, it))
            && turned::handed_on_at(ctx, name).is_none()
    });
    loose.cloned().collect()
}

/// True if a task here or in a called process may guard something that the process computes.
fn guards_result(ctx: &Ctx<'_>) -> bool {
    ctx.model.guards_derived() || (ctx.model.has_calls() && calls::has_guards(ctx))
}

/// True if a script has overwritten a variable only to go on with a computation, such as `total = total + tax`. That
/// is so if, since a revision, nobody has written one of its sources, and no choice has rested on one of its results.
fn is_computed_on(ctx: &Ctx<'_>, name: &str, reader: &Visit, since: u64) -> bool {
    let (state, at) = (ctx.state(), ctx.state().changed_at(name));
    let visits = state.visits_that_stand();
    let mut visits = visits.iter().map(|it| it.1);
    let has_written = |it: &Visit| {
        let source = ctx.element(it.element);
        rests::is_script(&source.kind)
            && (it.gave..it.left).contains(&at)
            && !computed::is_left_to_listeners(source, name)
    };
    if !visits.clone().any(has_written) {
        return false;
    }
    let written = state.account().changes_since(since).filter(|it| it.writer.is_some());
    let mut written = written.flat_map(|it| &it.before).map(|it| &it.0);
    let mut results = ctx.model.made_of(name);
    results.remove(name);
    let rests_on_a_result = |node| {
        let asked = ctx.model.asks_at(node).flat_map(|it| ctx.model.read_by(it));
        asked.chain(choices::read_at(ctx, node)).any(|it| results.contains(&**it))
            || results.iter().any(|it| rests::guards(ctx, node, it))
    };
    !written.any(|it| **it == *name || ctx.model.made_of(it).contains(name))
        && !visits.any(|it| {
            (since.min(reader.gave)..at).contains(&it.gave) && rests_on_a_result(it.element)
        })
}

/// True if the present value of a variable is a result of a visit.
fn has_computed(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    (visit.gave..visit.left).contains(&ctx.state().changed_at(name))
        && model::results(ctx.element(visit.element)).any(|it| it == name)
}

/// True if the process has overwritten the only source of a result with the value that a guard has seen in that.
fn is_written_back(ctx: &Ctx<'_>, step: Step<'_>, name: &str, cause: &Stale) -> bool {
    let saw = step.visit.guarded.as_ref().and_then(|it| it.get(name));
    let visits = ctx.state().visits_that_stand();
    cause.sources.keys().all(|source| {
        saw.is_some()
            && ctx.model.made_of(name).contains(&**source)
            && ctx.state().variable(step.spot.branch, source) == saw
            && visits.iter().any(|it| it.1.gave > step.at && has_computed(ctx, it.1, source))
    })
}

/// True for a variable whose first value is a change too, here or for a called process.
pub(super) fn is_expected(ctx: &Ctx<'_>, name: &str) -> bool {
    is_expected_here(ctx, name) || calls::is_awaited_below(ctx, name)
}

/// True if the process itself awaits a variable, or the start has left its field empty.
pub(super) fn is_expected_here(ctx: &Ctx<'_>, name: &str) -> bool {
    ctx.model.heeds_first_value(name) || ctx.model.field(name).is_some_and(|it| !it.later)
}

struct Walk<'w, 'a> {
    ctx: &'w Ctx<'a>,
    /// The variables whose changes are followed.
    changed: BTreeSet<Arc<str>>,
    /// The visits whose choices count.
    spots: &'w [Spot],
    values: Values,
    /// In a called instance: the step of the caller that has to be done again for anything here.
    call: Option<usize>,
    /// The first step that has computed each variable. For a total, only steps since the last instalment count.
    makers: BTreeMap<Arc<str>, usize>,
    /// The work that goes out in each round of a drawn loop.
    instalments: Vec<ElementIndex>,
    /// The variables that a step has set without reading any.
    constants: BTreeSet<Arc<str>>,
    /// The stale answers of workers in earlier visits of each call. They count once the last has not given them again.
    left_by_calls: BTreeMap<ElementIndex, Vec<Made>>,
    /// The cause of the first choice that may come out differently.
    turned: Option<Stale>,
    /// That of the first step whose results are unknown.
    lost: Option<Stale>,
    /// That of the first choice that may lead to a refusal.
    refused: Option<Stale>,
    /// The changes that have outdated a choice, by the first step that has to be done again.
    found: BTreeMap<usize, BTreeSet<Arc<str>>>,
    /// Those of the changed variables that are [`loose_sources`].
    loose: BTreeSet<Arc<str>>,
    /// Like `found`, for the guarded changes whose guards those would choose.
    turned_by_loose: BTreeMap<usize, BTreeSet<Arc<str>>>,
}

/// A token enters or leaves a visit.
#[derive(Clone, Copy)]
struct Step<'s> {
    number: usize,
    spot: Spot,
    visit: &'s Visit,
    /// Its revision.
    at: u64,
    /// The revision until which it has set variables.
    until: u64,
}

/// A stale value that is older than steps before it on the way.
struct Beside {
    place: usize,
    at: u64,
    made: Made,
}

impl<'w, 'a> Walk<'w, 'a> {
    fn new(ctx: &'w Ctx<'a>, values: Values) -> Self {
        let (changed, makers, constants, found, loose, turned_by_loose) = Default::default();
        let (call, turned, lost, refused) = (None, None, None, None);
        Self {
            ctx,
            changed,
            spots: &[],
            values,
            call,
            makers,
            instalments: rounds::instalments(ctx),
            constants,
            left_by_calls: BTreeMap::new(),
            turned,
            lost,
            refused,
            found,
            loose,
            turned_by_loose,
        }
    }

    /// Returns the visit of each step. The way lists one branch after another. If one has made a stale value
    /// before a step of an earlier branch, the way is walked once more, and that step sees the value.
    fn run(&mut self) -> Vec<Spot> {
        let given = self.values.clone();
        let (steps, beside) = self.pass(Vec::new());
        if !beside.is_empty() {
            self.values = given;
            self.pass(beside);
        }
        steps
    }

    fn pass(&mut self, mut beside: Vec<Beside>) -> (Vec<Spot>, Vec<Beside>) {
        let (state, mut steps, mut hidden) = (self.ctx.state(), Vec::new(), Vec::new());
        let (mut newest, mut found) = (0, Vec::new());
        for (branch, index, leaves) in state.passages() {
            let spot = Spot { branch, index };
            let (visit, number) = (spot.visit(state), self.call.unwrap_or(steps.len()));
            let at = if leaves { left_at(state, visit) } else { began_at(state, spot) };
            // A run takes no flow, so nobody knows where its own writes end.
            let until = if leaves && visit.left == 0 { u64::MAX } else { at };
            let step = Step { number, spot, visit, at, until };
            steps.push(spot);
            let is_due = |it: &mut Beside| it.at < at && it.place > steps.len();
            self.values.set(beside.extract_if(.., is_due).map(|it| it.made));
            self.values.forget_replaced(state, at.min(visit.gave));
            if leaves {
                let made = self.leave(step, hidden.pop().unwrap_or_default());
                let stale = made.into_iter().filter(|it| at < newest && it.1.is_some());
                found.extend(stale.map(|(name, it)| {
                    let made = (name, it.as_ref().map(Stale::unknown));
                    Beside { place: steps.len(), at, made }
                }));
                newest = newest.max(at);
            } else {
                hidden.push(self.values.of(model::locals(self.ctx.element(visit.element))));
                self.enter(step);
            }
        }
        (steps, found)
    }

    /// The stale values, with the variables themselves that have changed since a revision.
    fn seen(&self, step: Step<'_>, since: u64) -> Values {
        self.with_changes(self.values.clone(), step, since, rests::Changed::was_set)
    }

    /// The same for the expressions of a step. These also read a variable that has no value yet.
    fn read(&self, step: Step<'_>) -> Values {
        self.read_over(self.values.clone(), step)
    }

    fn read_over(&self, values: Values, step: Step<'_>) -> Values {
        let counts = |it: &rests::Changed| it.was_set() || is_expected(self.ctx, &it.name);
        self.with_changes(values, step, step.at, counts)
    }

    /// Adds the changes since a visit has handed variables back. Others may have given them their old values again.
    fn and_later(&self, values: Values, step: Step<'_>) -> Values {
        let (gave, left, account) = (step.visit.gave, step.visit.left, self.ctx.state().account());
        let counts =
            |it: &rests::Changed| it.was_set() && account.was_changed(&it.name, gave, left);
        if left == 0 || computed::gives(self.ctx.element(step.visit.element)) {
            return values;
        }
        self.with_changes(values, step, left, counts)
    }

    fn with_changes(
        &self,
        mut seen: Values,
        step: Step<'_>,
        since: u64,
        counts: impl Fn(&rests::Changed) -> bool,
    ) -> Values {
        let (state, branch) = (self.ctx.state(), step.spot.branch);
        let waived = state.account().waived_at(DebtKind::Value, step.visit.gave);
        let since = since.max(waived.unwrap_or(0));
        if self.changed.iter().all(|name| state.changed_at(name) <= since) {
            return seen;
        }
        for it in rests::changed(state, branch, since, 0) {
            if self.changed.contains(&it.name)
                && counts(&it)
                && !computed::was_own(self.ctx, branch, &it.name)
                && !is_computed_on(self.ctx, &it.name, step.visit, since)
                && !has_computed(self.ctx, step.visit, &it.name)
                && !rounds::is_next_request(self.ctx, step.visit, &it.name)
                && !rounds::is_counted_on(self.ctx, step.visit, &it.name)
                && (self.instalments.is_empty()
                    || !rounds::is_for_later_round(self.ctx, step.spot, &it.name, since))
            {
                let value = state.variable(branch, &it.name).cloned().unwrap_or(Value::Null);
                seen.make_way(&it.name, since);
                let is_by_submit = it.is_submitted(self.ctx);
                seen.add_source(it.name, is_by_submit, step.number, value);
            }
        }
        for (name, value) in copies::changed_and_gone(self.ctx, step.spot, since) {
            if self.changed.contains(&name) {
                seen.make_way(&name, since);
                seen.add_source(name, false, step.number, value);
            }
        }
        seen
    }

    /// Makes the local variables of a visit, and judges who takes part in it.
    fn enter(&mut self, step: Step<'_>) {
        let (ctx, element) = (self.ctx, step.visit.element);
        let (source, mut seen) = (ctx.element(element), self.and_later(self.read(step), step));
        let is_run = computed::is_run(ctx.state(), step.spot.branch, element);
        self.judge_called(step, &seen);
        self.judge_listed(step, &seen);
        let mut made = Vec::new();
        if let (Some(Repeat::MultiInstance(rules)), false) = (&source.extras().repeat, is_run) {
            let runs = seen.cause(ctx.model.read_by_runs(element));
            // The runs of a task are a choice of people, and those of a call hand their items in.
            if matches!(source.kind, ElementKind::SubProcess { .. }) {
                let is_direct = |it: &Stale| it.through.is_empty();
                self.judge(step, runs.clone().filter(is_direct), &LeftOut::of(element));
            }
            let item = rules.element_variable.as_deref().map(Arc::from);
            made.extend(item.map(|it| match &runs {
                Some(runs) => runs.makes(&it, None, u64::MAX),
                None => (it, None),
            }));
            // The item hides a variable of its name.
            self.values.set(made.iter().filter(|it| it.1.is_none()).cloned());
        }
        self.ask(step, false);
        if is_run || source.extras().repeat.is_none() {
            made = self.mapped(step, &mut seen, &source.extras().inputs, None);
            let copies = made.iter_mut().filter_map(|it| it.1.as_mut());
            copies.filter(|_| step.visit.left > 0).for_each(|it| it.outlast(ctx.state(), step.at));
        }
        let has_inputs = !made.is_empty() && !source.extras().inputs.is_empty();
        self.values.set(made);
        if has_inputs {
            self.ask(step, true);
        }
    }

    /// Judges the skip, the people, the times and the runs of a visit, and what it hands to a called process.
    fn ask(&mut self, step: Step<'_>, has_locals: bool) {
        let (ctx, branch, element) = (self.ctx, step.spot.branch, step.visit.element);
        if self.values.is_empty() {
            return;
        }
        let mut then = Variables::new();
        // The local variables of a visit that is over are made again from the old values.
        if has_locals {
            let changed = rests::changed(ctx.state(), branch, step.at, 0).into_iter();
            then.extend(changed.filter_map(rests::Changed::into_old));
            let inputs = &ctx.element(element).extras().inputs;
            let locals = io_mapping::evaluated_with(ctx, branch, inputs, &then);
            then = locals.unwrap_or_default();
        }
        then.extend(
            reused::earlier_values(ctx, branch, step.at)
                .into_iter()
                .filter(|it| !self.values.has(&it.0)),
        );
        let (mut now, mut causes) = (then.clone(), Vec::new());
        now.extend(self.values.known());
        for asked in ctx.model.asks_at(element).chain(times::of(ctx, element)) {
            let with = |more| evaluate::value_with(ctx, branch, asked, more).ok();
            let is_unknown =
                ctx.model.has_bean_call(asked) || locals::reads_ended(ctx, branch, element, asked);
            let is_same = || with(&now).is_some_and(|it| Some(it) == with(&then));
            let differs = |it: &Stale| is_unknown || !it.is_known() || !is_same();
            causes.extend(self.values.cause(ctx.model.read_by(asked)).filter(differs));
        }
        causes.extend(self.taken(step, &then, &now));
        for cause in causes {
            self.judge(step, Some(cause), &LeftOut::of(element));
        }
    }

    /// Sets the results of a visit, and judges its approvals and its lines. Its local variables have hidden these.
    fn leave(&mut self, step: Step<'_>, hidden: Vec<Made>) -> Vec<Made> {
        let (state, Step { spot, visit, .. }) = (self.ctx.state(), step);
        let is_over = way::is_over(state, spot) || visit.done.is_some();
        let made = if is_over { self.results(step) } else { Vec::new() };
        if !is_over {
            self.judge_missed_conditions(step, true);
        }
        self.values.forget_replaced(state, step.at);
        self.values.set(hidden);
        self.judge_guards(step);
        if !made.is_empty() {
            self.values.set(made.clone());
            self.calculate(step.spot.branch);
            self.judge_guards(step);
        }
        self.judge_conditions_of_process(step);
        self.choose(step);
        made
    }

    /// A task that guards a variable is asked again if that may have another value now. So is one that the flow
    /// has gone on without.
    fn judge_guards(&mut self, step: Step<'_>) {
        let (ctx, node) = (self.ctx, step.visit.element);
        let is_task = matches!(ctx.element(node).kind, ElementKind::UserTask(_));
        let differing = self.values.differing(ctx.state(), step.spot.branch);
        let made = differing.filter(|(name, it)| {
            it.is_by_file && it.through.contains(*name) && !is_written_back(ctx, step, name, it)
        });
        let guarded = made.filter_map(|(name, it)| {
            let own = (is_task && rests::guards(ctx, node, name)).then_some(node);
            Some((own.or_else(|| LeftBehind::at(ctx, step.spot)?.guard_of(ctx, name))?, it.clone()))
        });
        for (guard, cause) in guarded.collect::<Vec<_>>() {
            self.judge(step, Some(cause), &LeftOut::of(guard));
        }
    }

    /// Judges the lines of a visit. Changes of the variables that they read themselves are judged in
    /// [`choices::outdated_by`], but those of a called instance concern its caller too.
    fn choose(&mut self, step: Step<'_>) {
        let (ctx, visit) = (self.ctx, step.visit);
        if choices::choice_of(visit).is_none() {
            return;
        }
        let read = || choices::read_at(ctx, visit.element);
        let seen = self.seen(step, step.at);
        let counting = if self.call.is_some() { &seen } else { &self.values };
        let Some(cause) = counting.cause(read()) else { return };
        let (_, mut values) = choices::inputs_now(ctx, step.spot.branch, visit);
        values.extend(seen.known());
        let mut flows = match cause.is_known() {
            true => choices::would_take_now(ctx, step.spot.branch, visit, &values),
            false => choices::would_take(ctx, step.spot.branch, visit, None),
        };
        // A line that reads nothing unknown can still be ruled out.
        let is_false = |it: &Expression| {
            seen.cause(ctx.model.read_by(it)).is_none_or(|it| it.is_known())
                && evaluate::value_with(ctx, step.spot.branch, it, &values).ok()
                    == Some(Value::from(false))
        };
        let conditions = |it: &FlowIndex| ctx.model.definition().flow(*it).condition.as_ref();
        flows.retain(|it| cause.is_known() || !conditions(it).is_some_and(is_false));
        if !flows.is_empty() {
            self.turned.get_or_insert_with(|| cause.clone());
            self.judge(step, Some(cause), &LeftOut::by_lines(ctx, visit, &flows));
        }
    }

    /// A choice is outdated if its cause concerns somebody whom it has left out. So is one that has left out
    /// who guards a variable that the file computes in between.
    fn judge(&mut self, step: Step<'_>, cause: Option<Stale>, left_out: &LeftOut) {
        if self.refused.is_none() && left_out.refuses() {
            self.refused.clone_from(&cause);
        }
        let Some(cause) = cause.filter(|_| self.spots.contains(&step.spot)) else { return };
        let (ctx, is_known) = (self.ctx, cause.is_known());
        let guards = |name: &Arc<str>| left_out.is_concerned(ctx, name, None);
        let loose = Vec::from_iter(cause.sources.keys().filter(|it| self.loose.contains(*it)));
        if is_known && !loose.is_empty() {
            let waived = ctx.state().account().waived_at(DebtKind::Value, step.visit.gave);
            let changed =
                rests::changed(ctx.state(), step.spot.branch, step.at.max(waived.unwrap_or(0)), 0);
            let names = changed.into_iter().map(|it| it.name).filter(|name| {
                left_out.near().iter().any(|it| choices::concerns(ctx, *it, name, false))
                    && loose.iter().any(|it| turned::has_come_by_then(ctx, it, name))
            });
            for name in names {
                self.turned_by_loose.entry(cause.first).or_default().insert(name);
            }
        }
        let guards_between =
            cause.is_by_file && (left_out.feeds_guard || cause.through.iter().any(guards));
        // A worker may have made its answer of anything that is guarded. What it only may have set counts for a guard
        // before a payment.
        let is_guarded = cause.through.iter().any(guards);
        let needs_answer = match cause.through.iter().any(|it| unknown::was_answered(ctx, it)) {
            true => is_guarded || left_out.spares_approver(ctx),
            false => is_guarded && left_out.asks_before_payment(ctx),
        };
        for (name, is_by_submit) in cause.sources {
            if guards_between
                || (needs_answer && choices::is_guarded(ctx, &name))
                || left_out.is_concerned(ctx, &name, is_known.then_some(is_by_submit))
            {
                self.found.entry(cause.first).or_default().insert(name);
            }
        }
    }
}

/// The revision at which the token left a visit. Going straight back takes no flow, so there it is that of the last
/// write of its votes.
fn left_at(state: &Instance, visit: &Visit) -> u64 {
    if visit.left > 0 || visit.straight_back.is_none() {
        return visit.gave.max(visit.left);
    }
    let is_own = |vote: u64| visit.decided.iter().any(|it| it.revision == vote);
    let changes = state.account().changes_at(visit.gave);
    let own = changes.filter(|it| it.1.writer.as_ref().is_some_and(|it| is_own(it.vote)));
    own.map(|it| it.0).fold(visit.gave, u64::max)
}

/// The revision at which the token came to a visit.
pub(super) fn entered_at(state: &Instance, mut spot: Spot) -> u64 {
    let own = spot.visit(state).gave;
    loop {
        let (branch, visit) = (state.branch(spot.branch), spot.visit(state));
        let before = spot.index.checked_sub(1).map(|it| &branch.path[it]);
        let by_flow = before.map(|it| it.gave.max(it.left).min(visit.gave));
        if let Some(at) = state.account().came_back_at(visit).max(by_flow) {
            return at;
        }
        let (region, index) = (state.region(branch.region), state.passed_before(branch.region));
        let parent = region.parent.filter(|it| index < state.branch(*it).path.len());
        let Some(branch) = parent else { return visit.gave };
        spot = Spot { branch, index };
        if region.activity.is_none() {
            // A branch that a return has kept is older than its fork.
            return spot.visit(state).gave.min(own);
        }
    }
}

/// The revision at which the work of a visit began. A move back sets variables before that.
pub(super) fn began_at(state: &Instance, spot: Spot) -> u64 {
    let (visit, at) = (spot.visit(state), entered_at(state, spot));
    if state.account().came_back_at(visit) == Some(at) {
        opened_after(state, visit, at)
    } else {
        at
    }
}

/// The first sign of the work of a visit after a revision.
pub(super) fn opened_after(state: &Instance, visit: &Visit, at: u64) -> u64 {
    let opened = state.account().opening(visit.element).map(|it| it.at).filter(|it| *it > at);
    let inside = state.visits_in(Vec::from_iter(visit.region)).into_iter().map(|it| it.1.gave);
    inside.chain(opened).fold(visit.gave, u64::min)
}
