//! What workers have answered is a result too. Nobody knows what it is made of, so it may be made of anything.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::{Cause, Names, Recount, is_offered};
use crate::account::interrupted::event_behind;
use crate::account::{Point, can_reach, choices};
use crate::ctx::Ctx;
use crate::instance::{DECISION, Doer, EffectRecord, Instance, Visit, is_digest};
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
        !ordinary.contains(&Point::In(visit.element))
    };
    match ctx.element(visit.element).kind {
        ElementKind::UserTask(_) => is_offered(ctx, name) || is_fallback(),
        ElementKind::ReceiveTask { .. }
        | ElementKind::CatchEvent { .. }
        | ElementKind::CallActivity(_) => is_fallback(),
        _ => of(ctx.state(), visit).any(|it| **it == *name),
    }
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

impl<'c> Recount<'c, '_> {
    pub(super) fn note_answers(&mut self, visit: &Visit) {
        let (ctx, state) = (self.ctx, self.ctx.state());
        for name in of(state, visit).filter(|it| is_only_for_workers(ctx, it)) {
            let sources = Names::from_iter(state.variables().into_keys());
            self.count.results.insert(name.clone(), sources);
        }
    }

    /// The variables that still have an undone answer, because an event has ended their job when it was done again.
    pub(super) fn left_by_undone_jobs(&self) -> Vec<&'c Arc<str>> {
        let (ctx, state) = (self.ctx, self.ctx.state());
        let (cut_at, mut found) = (state.account().cut_at(), Vec::new());
        let visits = || self.standing.iter().map(|it| it.visit(state));
        let cut_off = self.standing.iter().filter(|it| event_behind(ctx, **it).is_some());
        for again in cut_off.map(|it| it.visit(state)).filter(|_| cut_at > 0) {
            let later = Vec::from_iter(visits().filter(|it| it.gave > again.gave));
            let is_undone = |number: &u32| {
                visits().all(|it| (it.element, it.number) != (again.element, *number))
            };
            let undone = (1..again.number).filter(is_undone);
            let records = undone.filter_map(|it| state.effects().get((again.element, it)));
            for record in records.filter(|it| is_job(it)) {
                found.extend(record.answered.iter().filter(|name| {
                    (record.read_at..cut_at).contains(&state.changed_at(name))
                        && state.writer_of(name).is_none()
                        && is_working_value(ctx, name)
                        && !later.iter().any(|it| may_answer(ctx, it, again.element, name))
                }));
            }
        }
        found
    }

    /// Such a variable counts with the value that it had before, or with none.
    pub(super) fn take_back_answer(&mut self, name: &Arc<str>, at: u64) {
        let before = self.history.value_at(name, at);
        let is_known = before != self.history.value_at(name, at + 1) && !is_digest(&before);
        let cause = Cause { undone_at: Some(at), ..Cause::default() };
        self.count.set(name, if is_known { before } else { Value::Null }, cause);
    }
}
