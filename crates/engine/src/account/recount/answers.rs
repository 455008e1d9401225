//! What workers have answered is a result too. Nobody knows what it is made of, so it may be made of anything.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::{Cause, Names, Recount, is_offered};
use crate::account::interrupted::event_behind;
use crate::account::{Point, called, can_approve, can_reach, choices};
use crate::approval::earlier_call;
use crate::back::{Spot, rules_of};
use crate::ctx::Ctx;
use crate::element::event_sub_process;
use crate::instance::{DECISION, Doer, EffectRecord, Instance, Visit, is_digest};
use crate::key::Key;
use crate::model;
use crate::rights::reserved::has_own_form;

/// The variables that workers have answered with.
pub(super) fn all(state: &Instance) -> impl Iterator<Item = &Arc<str>> {
    let records = state.effects().records().iter().map(|it| it.1.as_ref());
    records.filter(|it| is_job(it)).flat_map(|it| &it.answered)
}

/// Those of one visit.
pub(super) fn of<'s>(state: &'s Instance, visit: &Visit) -> impl Iterator<Item = &'s Arc<str>> {
    let record = state.effects().get((visit.element, visit.number));
    record.filter(|it| is_job(it)).into_iter().flat_map(|it| &it.answered)
}

fn is_job(record: &EffectRecord) -> bool {
    matches!(record.work, Doer::Job(..))
}

/// True if a visit may have given a variable the same value in the place of a job, which leaves no change.
fn may_answer(ctx: &Ctx<'_>, visit: &Visit, job: ElementIndex, name: &str) -> bool {
    let is_fallback = || {
        let ordinary = can_reach(ctx.model.definition(), [Point::Out(job)], Some(job));
        // A call tells of its failure by a value, for which lines can choose a fallback.
        let is_chosen = matches!(ctx.element(job).kind, ElementKind::CallActivity(_))
            && can_approve(ctx.model.definition(), Point::Out(job), Some(visit.element));
        is_chosen || !ordinary.contains(&Point::In(visit.element))
    };
    match ctx.element(visit.element).kind {
        ElementKind::UserTask(_) => {
            let may_write = rules_of(ctx, visit.element).fields.access(name).may_write();
            may_write && (is_offered(ctx, name) || is_fallback())
        }
        ElementKind::ReceiveTask { .. }
        | ElementKind::CatchEvent { .. }
        | ElementKind::CallActivity(_) => is_fallback(),
        _ => of(ctx.state(), visit).any(|it| **it == *name),
    }
}

/// True for an activity that a boundary event has ended, or whose flow an event sub-process has replaced.
fn is_cut_off(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let state = ctx.state();
    let scope = spot.visit(state).region.map(|it| state.region(it));
    let mut branches = scope.into_iter().flat_map(|it| &it.branches);
    event_behind(ctx, spot).is_some() || branches.any(|it| event_sub_process::stands_in(ctx, *it))
}

/// What workers have answered in an undone call. If the call has come to its end `again`, only the answers of the jobs
/// that were cut off there count.
fn lost_in_call(ctx: &Ctx<'_>, earlier: &[Key], again: Option<&Visit>) -> Vec<Arc<str>> {
    let read = |then: &Ctx<'_>| {
        let is_lost_in = |now: &Ctx<'_>, job: ElementIndex, name: &str| {
            let Some(job) = earlier_call::same_node(then, job, now) else { return false };
            let way = now.state().way().into_iter().map(|(branch, index)| Spot { branch, index });
            let mut cut = way.clone().filter(|it| is_cut_off(now, *it));
            cut.any(|it| now.model.around(job).any(|at| at == it.visit(now.state()).element))
                && !way.map(|it| it.visit(now.state())).any(|it| may_answer(now, it, job, name))
        };
        let is_lost = |job: ElementIndex, name: &str| {
            let is_in = |now: &Key| called::inside(ctx, *now, |it| is_lost_in(it, job, name));
            again.is_none_or(|it| it.called.last().and_then(is_in) == Some(true))
        };
        let jobs = then.state().effects().records().iter().filter(|it| is_job(it.1));
        let answers = jobs.flat_map(|(at, it)| it.answered.iter().map(|name| (at.0, name)));
        Vec::from_iter(answers.filter(|it| is_lost(it.0, it.1)).map(|it| it.1.clone()))
    };
    earlier.last().and_then(|it| called::inside(ctx, *it, read)).unwrap_or_default()
}

/// True if the file has all its forms, and they leave a variable to the workers.
pub(super) fn is_only_for_workers(ctx: &Ctx<'_>, name: &str) -> bool {
    let is_elsewhere =
        |it: &bpmn::Element| matches!(&it.kind, ElementKind::UserTask(it) if it.form_key.is_some());
    has_own_form(ctx.model)
        && !ctx.model.definition().elements.iter().any(is_elsewhere)
        && !is_offered(ctx, name)
        && is_working_value(ctx, name)
}

/// False for what the file computes or guards itself.
fn is_working_value(ctx: &Ctx<'_>, name: &str) -> bool {
    let mut results = ctx.model.definition().elements.iter().flat_map(model::results);
    name != DECISION && results.all(|it| it != name) && !choices::is_guarded(ctx, name)
}

impl Recount<'_, '_> {
    pub(super) fn note_answers(&mut self, visit: &Visit) {
        let (ctx, state) = (self.ctx, self.ctx.state());
        for name in of(state, visit).filter(|it| is_only_for_workers(ctx, it)) {
            let sources = Names::from_iter(state.variables().into_keys());
            self.count.results.insert(name.clone(), sources);
        }
    }

    /// The variables that still have an undone answer, because an event has ended their job when it was done again.
    pub(super) fn left_by_undone_jobs(&self) -> BTreeSet<Arc<str>> {
        let (ctx, state) = (self.ctx, self.ctx.state());
        let (cut_at, mut found) = (state.account().cut_at(), BTreeSet::new());
        if cut_at == 0 {
            return found;
        }
        let visits = || self.standing.iter().map(|it| it.visit(state));
        let standing = BTreeSet::from_iter(visits().map(|it| (it.element, it.number)));
        // Of the undone visits of a call, only the last one is read.
        let (mut jobs, mut calls) = (Vec::new(), BTreeMap::new());
        for (at, record) in state.effects().records().iter().filter(|it| !standing.contains(it.0)) {
            match &record.work {
                Doer::Job(..) if !record.answered.is_empty() => jobs.push((at.0, record)),
                Doer::Call(..) => calls.extend([(at.0, record)]),
                _ => {}
            }
        }
        for &spot in self.standing.iter().filter(|_| !jobs.is_empty() || !calls.is_empty()) {
            let (again, is_cut) = (spot.visit(state), is_cut_off(ctx, spot));
            if !is_cut && (again.called.is_empty() || again.number < state.visits(again.element)) {
                continue;
            }
            let is_inside = |it: &Visit| {
                ctx.model.around(ctx.element(it.element).parent).any(|at| at == again.element)
            };
            let undone = jobs.iter().copied().chain(calls.clone());
            for (_, record) in
                undone.filter(|it| ctx.model.around(it.0).any(|at| at == again.element))
            {
                let names = match &record.work {
                    Doer::Call(_, earlier) => {
                        lost_in_call(ctx, earlier, (!is_cut).then_some(again))
                    }
                    _ => record.answered.iter().cloned().collect(),
                };
                found.extend(names.into_iter().filter(|name| {
                    let mut later = visits().filter(|it| it.gave > again.gave || is_inside(it));
                    (record.read_at..cut_at).contains(&state.changed_at(name))
                        && (state.writer_of(name).is_none() || !is_job(record))
                        && !state.was_set_by_person(name)
                        && is_working_value(ctx, name)
                        && !later.any(|it| may_answer(ctx, it, again.element, name))
                }));
            }
        }
        found
    }

    /// Such a variable counts with the value that it had before, or with none.
    pub(super) fn take_back_answer(&mut self, name: &Arc<str>, at: u64) {
        let before = self.history.value_at(name, at);
        let is_known = before != self.history.value_at(name, at + 1) && !is_digest(&before);
        // It may still be true, unless it was about other values.
        let is_certain = self.changed_since(at).any(|it| choices::is_guarded(self.ctx, &it));
        let cause = Cause { undone_at: Some(at), is_certain, ..Cause::default() };
        self.count.set(name, if is_known { before } else { Value::Null }, cause);
    }
}
