//! What the walk can't compute again: workers, loops, computed names, and the conditions and times of events.
//!
//! If such a step has read a stale value, it may have been left by another exit, and may have set other
//! variables. An expression counts as such a step unless it is known to be followed or harmless, so a new kind
//! of element stops a request instead of letting it pass.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, Expression, SubProcessKind, Text, Trigger};
use expr::Value;

use super::results::has_later_visit;
use super::stale::{Made, Stale, Values};
use super::{Step, Walk, began_at, opened_after};
use crate::account::choices::{self, LeftOut};
use crate::account::{Point, calls, can_reach, refusals, rests};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::{self, DECISIONS};
use crate::instance::{DECISION, Doer, Visit};

impl Walk<'_, '_> {
    /// The answer of a worker, which may depend on all that it saw.
    pub(super) fn answered(&mut self, step: Step<'_>) -> Vec<Made> {
        let (ctx, element) = (self.ctx, step.visit.element);
        let source = ctx.element(element);
        let record = ctx.state().effects().get((element, step.visit.number));
        let record = record.filter(|it| matches!(it.work, Doer::Job(..)));
        let has_runs = source.extras().repeat.is_some()
            && !computed::is_run(ctx.state(), step.spot.branch, element);
        if !computed::has_worker(source) || has_runs {
            return Vec::new();
        }
        let answered = record.iter().flat_map(|it| &it.answered);
        // What it has changed itself is no news to it.
        let counts = |it: &rests::Changed| it.was_set() || was_awaited(ctx, step.visit, &it.name);
        let read_at = record.map_or(step.at, |it| it.read_at);
        let mut seen = self.with_changes(self.values.clone(), step, read_at, counts);
        seen.set(self.seen(step, step.at).of(answered.clone()));
        let differing = seen.differing(ctx.state(), step.spot.branch).map(|it| it.0);
        let Some(cause) = seen.cause(differing.chain(seen.sources())) else {
            return answered.map(|name| (name.clone(), None)).collect();
        };
        let is_done_again = has_later_visit(ctx, step.visit);
        if !matches!(source.kind, ElementKind::UserTask(_)) && !is_done_again {
            self.judge_thrown(step, &cause, false);
        }
        let mut made = self.may_have_set(step, &cause);
        let mut anew = BTreeSet::new();
        if is_done_again {
            made.clear();
            let later = step.visit.number + 1..=ctx.state().visits(element);
            let later = later.filter_map(|it| ctx.state().effects().get((element, it)));
            anew.extend(later.flat_map(|it| &it.answered));
        }
        let kept = answered.filter(|name| !anew.contains(name));
        made.extend(kept.map(|name| cause.may_make(name, step.until)));
        made
    }

    /// What an element with listeners has set before a value changed in the same visit.
    pub(super) fn outrun(&self, step: Step<'_>) -> Vec<Made> {
        let (ctx, state) = (self.ctx, self.ctx.state());
        if ctx.element(step.visit.element).extras().handlers.is_empty() {
            return Vec::new();
        }
        let within = began_at(state, step.spot)..step.until;
        let opening = within.start..opened_after(state, step.visit, within.start);
        let own = ctx.model.used_names().into_iter().filter(|name| {
            let writes = state.account().given().get(*name).into_iter().flatten();
            let last = writes.rev().find(|it| it.is_new).and_then(|it| it.by);
            (last == Some((step.visit.element, step.visit.number))
                || state.set_by_listener_at(name).is_some_and(|it| opening.contains(&it)))
                && state.writer_of(name).is_none_or(|it| it.person.is_empty())
                && ![DECISION, DECISIONS].contains(name)
                && !self.changed.contains(*name)
                && ctx.model.field(name).is_none_or(|it| it.calculate.is_none())
        });
        let stale = own.filter_map(|name| {
            let seen = self.seen(step, state.changed_at(name));
            let inside = seen.sources().filter(|it| within.contains(&state.changed_at(it)));
            Some(seen.cause(inside)?.may_make(&name.into(), step.until))
        });
        stale.collect()
    }

    /// The variables that an element may have set with other values, because what steers it reads a stale one.
    pub(super) fn steered(&mut self, step: Step<'_>) -> Vec<Made> {
        let (ctx, element) = (self.ctx, step.visit.element);
        self.judge_missed_conditions(step, false);
        let (source, seen) = (ctx.element(element), self.seen(step, step.at));
        if seen.is_empty() || computed::is_run(ctx.state(), step.spot.branch, element) {
            return Vec::new();
        }
        let cause_of = |walk: &Self, all: Vec<&Expression>| {
            let differing = all.into_iter().filter(|it| walk.may_differ(step, &seen, it));
            seen.cause(differing.flat_map(|it| ctx.model.read_by(it)))
        };
        for event in self.exits(element) {
            let Some(cause) = cause_of(self, ctx.model.trigger_of(event)) else { continue };
            let was_taken = self.taken_exit(step) == Point::In(event);
            self.judge_exits(step, &cause, |it| was_taken || it == event);
            if was_taken {
                self.judge(step, Some(cause.unknown()), &LeftOut::of(element));
            }
        }
        let is_task = matches!(source.kind, ElementKind::UserTask(_));
        let runs =
            ctx.model.collection_of(element).filter(|_| !is_task && !computed::gives(source));
        let Some(cause) = cause_of(self, ctx.model.steering_at(element)).or(seen.cause(runs))
        else {
            return Vec::new();
        };
        self.judge(step, Some(cause.unknown()), &LeftOut::steered(ctx, step.visit));
        self.judge_exits(step, &cause, |it| refusals::catches_thrown(ctx, it));
        let mut made = self.may_have_set(step, &cause);
        let own = ctx.model.set_within(element);
        made.extend(own.map(|name| cause.makes(&name.into(), None, step.until)));
        made
    }

    /// The list of an ad-hoc sub-process has left out the activities that it would start now.
    pub(super) fn judge_listed(&mut self, step: Step<'_>, seen: &Values) {
        let (ctx, element) = (self.ctx, step.visit.element);
        if let ElementKind::SubProcess { kind: SubProcessKind::AdHoc(rules), .. } =
            &ctx.element(element).kind
            && let Some(Text::Expression(list)) = &rules.active_elements
            && self.may_differ(step, seen, list)
        {
            self.judge(step, seen.cause(ctx.model.read_by(list)), &LeftOut::of(element));
        }
    }

    /// If a condition at the boundary of an activity holds for the values that this was completed with, and
    /// [`crate::flow::last_look`] has not let its event happen, that was left out. The event of an open activity
    /// misses only results, because it hears of a change itself.
    pub(super) fn judge_missed_conditions(&mut self, step: Step<'_>, is_open: bool) {
        let (ctx, branch, element) = (self.ctx, step.spot.branch, step.visit.element);
        if computed::is_run(ctx.state(), branch, element) {
            return;
        }
        for event in ctx.element(element).boundary.iter().copied() {
            let ElementKind::BoundaryEvent { catch, .. } = &ctx.element(event).kind else {
                continue;
            };
            for trigger in &catch.triggers {
                let Trigger::Condition { condition, .. } = trigger else { continue };
                let entered = began_at(ctx.state(), step.spot);
                let seen = self.read(Step { at: entered, ..step });
                let is_missed = |it: &Stale| !is_open || (it.is_known() && !it.through.is_empty());
                let cause = seen.cause(ctx.model.read_by(condition));
                let Some(cause) = cause.filter(is_missed) else { continue };
                let mut visits = ctx.state().visits_that_stand().into_iter();
                let has_fired = visits.any(|(_, it)| it.element == event && it.gave > entered);
                let value = evaluate::value_with(ctx, branch, condition, &seen.known());
                if !has_fired && value.is_ok_and(|it| it == Value::Bool(true)) {
                    self.judge_exits(step, &cause, |it| it == event);
                }
            }
        }
    }

    /// False only if an expression is known to give what it gave.
    fn may_differ(&self, step: Step<'_>, seen: &Values, expression: &Expression) -> bool {
        let (ctx, state, branch) = (self.ctx, self.ctx.state(), step.spot.branch);
        let Some(cause) = seen.cause(ctx.model.read_by(expression)) else { return false };
        let entered = began_at(state, step.spot);
        let is_steady = |name: &Arc<str>| {
            seen.has(name)
                || (state.changed_at(name) <= entered && state.variable(branch, name).is_some())
        };
        let then = rests::changed(state, branch, step.at, 0).into_iter();
        let then: Variables = then.filter_map(rests::Changed::into_old).collect();
        let value = |more: &Variables| {
            evaluate::value_with(ctx, branch, expression, more).ok().filter(|it| *it != Value::Null)
        };
        !cause.is_known()
            || !ctx.model.read_by(expression).all(is_steady)
            || value(&then).is_none_or(|then| Some(then) != value(&seen.known()))
    }

    /// The variables that a step of unknown results may have set: those that it did set, those that had no
    /// value, and those that had only a constant of the file. Fields of the form are for people.
    pub(super) fn may_have_set(&mut self, step: Step<'_>, cause: &Stale) -> Vec<Made> {
        let (ctx, state, branch) = (self.ctx, self.ctx.state(), step.spot.branch);
        self.lost.get_or_insert_with(|| cause.clone());
        // Listeners also answer before the work of their element.
        let has_listeners = !ctx.element(step.visit.element).extras().handlers.is_empty();
        let from = if has_listeners { began_at(state, step.spot) } else { step.visit.gave };
        let later = rests::changed(state, branch, step.at, 0);
        let is_open = |name: &&str| {
            let is_own = (from..step.until).contains(&state.changed_at(name))
                && state.writer_of(name).is_none_or(|it| it.person.is_empty())
                && !self.makers.contains_key(*name);
            let was_unset = match later.iter().find(|it| *it.name == **name) {
                Some(change) => !change.was_set(),
                None => state.variable(branch, name).is_none(),
            };
            ![DECISION, DECISIONS].contains(name)
                && !self.changed.contains(*name)
                && !self.values.has(name)
                && ctx.model.field(name).is_none()
                && (is_own || was_unset || self.constants.contains(*name))
        };
        let names = ctx.model.used_names().into_iter().filter(is_open);
        names.map(|name| cause.may_make(&name.into(), step.until)).collect()
    }

    /// The events by which an element can be left.
    fn exits(&self, element: ElementIndex) -> Vec<ElementIndex> {
        let (source, definition) = (self.ctx.element(element), self.ctx.model.definition());
        let waits = matches!(source.kind, ElementKind::EventBasedGateway { .. });
        let behind = source.outgoing.iter().filter(|_| waits).map(|it| definition.flow(*it).target);
        source.boundary.iter().copied().chain(behind).collect()
    }

    fn taken_exit(&self, step: Step<'_>) -> Point {
        let next = self.ctx.state().branch(step.spot.branch).path.get(step.spot.index + 1);
        let mut exits = self.exits(step.visit.element).into_iter();
        let by_event = exits.find(|event| next.is_some_and(|it| it.element == *event));
        by_event.map_or(Point::Out(step.visit.element), Point::In)
    }

    /// An element could have thrown something to its own events, or to those of the scopes around it. Out there, the
    /// error of a worker counts only if it has a code, and the scope is a check: one without people or payments.
    pub(super) fn judge_thrown(&mut self, step: Step<'_>, cause: &Stale, is_drawn: bool) {
        let (ctx, element) = (self.ctx, step.visit.element);
        self.judge_exits(step, cause, |it| refusals::catches_thrown(ctx, it));
        let is_check = |scope: &ElementIndex| {
            let mut inside = choices::all(ctx).filter(|at| ctx.model.is_inside(*at, *scope));
            !inside.any(|it| {
                matches!(ctx.element(it).kind, ElementKind::UserTask(_))
                    || calls::leads_to_payment(ctx, it)
            })
        };
        let scopes =
            Vec::from_iter(ctx.model.around(element).skip(1).filter(|it| is_drawn || is_check(it)));
        let boundary = scopes.iter().flat_map(|it| &ctx.element(*it).boundary);
        let all = scopes.iter().copied().map(Some).chain(is_drawn.then_some(None));
        let starts = all.flat_map(|it| ctx.model.event_starts(it));
        let catches = |it: &Trigger| match it {
            Trigger::Error(error) => is_drawn || error.code.is_some(),
            Trigger::Escalation(_) => is_drawn,
            _ => false,
        };
        let events =
            boundary.chain(starts).filter(|it| triggers(ctx.element(**it)).iter().any(catches));
        self.judge_events(step, cause, events.copied().collect());
    }

    /// The event sub-processes of the process itself may have started, if their conditions read a stale value. What a
    /// worker only may have set does not count.
    pub(super) fn judge_conditions_of_process(&mut self, step: Step<'_>) {
        let (ctx, branch) = (self.ctx, step.spot.branch);
        for &event in ctx.model.event_starts(None) {
            for trigger in triggers(ctx.element(event)) {
                let Trigger::Condition { condition, .. } = trigger else { continue };
                let is_made = |name: &&Arc<str>| {
                    self.values.cause([name]).is_some_and(|it| it.is_by_file)
                        || was_answered(ctx, name)
                };
                let read = ctx.model.read_by(condition).filter(is_made);
                let Some(cause) = self.values.cause(read) else { continue };
                let value = evaluate::value_with(ctx, branch, condition, &self.values.known());
                if !cause.is_known() || value.is_ok_and(|it| it == Value::Bool(true)) {
                    self.judge_events(step, &cause, vec![event]);
                }
            }
        }
    }

    /// Those of some events that have not happened since could have led the flow away from a visit.
    fn judge_events(&mut self, step: Step<'_>, cause: &Stale, mut events: Vec<ElementIndex>) {
        let (ctx, element) = (self.ctx, step.visit.element);
        events.retain(|event| {
            let mut visits = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
            let is_own = ctx
                .model
                .around(element)
                .any(|it| ctx.model.start_of_event_sub_process(it) == Some(*event));
            !is_own && !visits.any(|it| it.element == *event && it.gave >= step.visit.gave)
        });
        if !events.is_empty() {
            self.turned.get_or_insert_with(|| cause.clone());
            let others = Vec::from_iter(events.into_iter().map(Point::In));
            let left_out = LeftOut::between(ctx, step.visit, &[self.taken_exit(step)], &others);
            self.judge(step, Some(cause.unknown()), &left_out);
        }
    }

    /// An element could have been left by another exit: one of the events that count, or its flows if it was
    /// left by such an event.
    pub(super) fn judge_exits(
        &mut self,
        step: Step<'_>,
        cause: &Stale,
        counts: impl Fn(ElementIndex) -> bool,
    ) {
        let (element, taken) = (step.visit.element, self.taken_exit(step));
        let events = self.exits(element).into_iter().filter(|it| counts(*it)).map(Point::In);
        let mut others: Vec<Point> = events.collect();
        others.extend(others.contains(&taken).then_some(Point::Out(element)));
        others.retain(|it| *it != taken);
        if !others.is_empty() {
            self.turned.get_or_insert_with(|| cause.clone());
            let left_out = LeftOut::between(self.ctx, step.visit, &[taken], &others);
            self.judge(step, Some(cause.unknown()), &left_out);
        }
    }
}

/// True if a job or a call has answered with a variable.
pub(in crate::account) fn was_answered(ctx: &Ctx<'_>, name: &str) -> bool {
    ctx.state().effects().records().values().any(|it| it.answered.contains(name))
}

/// True if the flow has gone past a guard behind a worker, and a variable got its first value too late: behind that
/// guard of a payment, or after another had opened. The worker has then answered for a request that lacked it.
fn was_awaited(ctx: &Ctx<'_>, worker: &Visit, name: &str) -> bool {
    let (state, entered) = (ctx.state(), ctx.state().changed_at(name));
    let behind = |from| can_reach(ctx.model.definition(), [Point::Out(from)], Some(worker.element));
    let is_passed = |task: ElementIndex, by: u64| {
        let ahead = behind(task);
        state.way().into_iter().map(|(branch, index)| Spot { branch, index }).any(|spot| {
            let visit = spot.visit(state);
            visit.gave > worker.gave
                && ahead.contains(&Point::In(visit.element))
                && began_at(state, spot) < by
                && !behind(visit.element).contains(&Point::In(task))
        })
    };
    let guards = Vec::from_iter(choices::all(ctx).filter(|task| {
        let rules = rules_of(ctx, *task);
        rules.guarded.iter().any(|it| it == name)
            || (rests::may_guard_all(rules, name) && rests::is_field_of_start(ctx.model, name))
    }));
    let mut openings = guards.iter().filter_map(|it| state.account().opening(*it));
    let has_opened = openings.any(|it| it.at < entered);
    guards.iter().any(|task| {
        state.visits(*task) == 0
            && behind(worker.element).contains(&Point::In(*task))
            && (has_opened || calls::has_payment_behind(ctx, *task))
            && is_passed(*task, if has_opened { u64::MAX } else { entered })
    })
}

fn triggers(event: &Element) -> &[Trigger] {
    match &event.kind {
        ElementKind::BoundaryEvent { catch, .. } => &catch.triggers,
        ElementKind::StartEvent(start) => &start.triggers,
        _ => &[],
    }
}
