//! What workers and messages have answered is a result too. Nobody knows what it is made of, so it may be made of anything.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::{Cause, Moment, Names, Recount, is_offered};
use crate::account::{Point, called, calls, can_approve, choices};
use crate::ctx::Ctx;
use crate::instance::{DECISION, Doer, EffectRecord, Instance, Visit, VisitId, is_digest};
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

/// True if a visit that has set a variable had it from a worker or a message, also through calls.
fn is_answer(ctx: &Ctx<'_>, visit: VisitId, name: &str) -> bool {
    let is_so_inside = |there: &Ctx<'_>| {
        let writes = there.state().account().given().get(name).into_iter().flatten();
        let mut givers = writes.filter_map(|it| it.by.filter(|by| it.is_new || !is_echo(there, by.0, name)));
        givers.next_back().is_some_and(|it| is_answer(there, it, name))
    };
    match ctx.state().effects().get(visit).map(|it| &it.work) {
        Some(Doer::Job(..)) => true,
        Some(Doer::Call(_, children)) => {
            children.last().and_then(|it| called::inside(ctx, *it, is_so_inside)) == Some(true)
        }
        _ => waits_for_answer(ctx, visit.0),
    }
}

/// True if a client may only have sent back what it had read: no form asks for the variable, and the task stands in for
/// nothing, because every request passes it.
fn is_echo(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let definition = ctx.model.definition();
    let is_optional = |start| start != element && can_approve(definition, Point::In(start), Some(element));
    let is_task = matches!(ctx.element(element).kind, ElementKind::UserTask(_));
    (is_task || definition.start == Some(element))
        && !is_offered(ctx, name)
        && !definition.start.is_some_and(is_optional)
}

fn computes(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let source = ctx.element(element);
    matches!(source.kind, ElementKind::CallActivity(_)) || model::results(source).any(|it| it == name)
}

fn waits_for_answer(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    matches!(
        ctx.element(element).kind,
        ElementKind::ReceiveTask { .. } | ElementKind::CatchEvent { .. }
    )
}

/// True if the file has all its forms, and they leave a variable to the workers.
pub(super) fn is_only_for_workers(ctx: &Ctx<'_>, name: &str) -> bool {
    let is_elsewhere =
        |it: &bpmn::Element| matches!(&it.kind, ElementKind::UserTask(it) if it.form_key.is_some());
    let mut results = ctx.model.definition().elements.iter().flat_map(model::results);
    has_own_form(ctx.model)
        && !ctx.model.definition().elements.iter().any(is_elsewhere)
        && !is_offered(ctx, name)
        && results.all(|it| it != name)
        && name != DECISION
}

impl<'c> Recount<'c, '_> {
    pub(super) fn note_answers(&mut self, visit: &Visit) {
        let (ctx, state) = (self.ctx, self.ctx.state());
        for name in of(state, visit).filter(|it| is_only_for_workers(ctx, it)) {
            let sources = Names::from_iter(state.variables().into_keys());
            self.count.results.insert(name.clone(), sources);
        }
    }

    /// When variables got answers that are undone, and when somebody has set them since.
    pub(super) fn answers(&self) -> Vec<(u64, u8, Moment<'c>)> {
        let (ctx, state, mut found) = (self.ctx, self.ctx.state(), Vec::new());
        let visits = self.standing.iter().map(|it| it.visit(state));
        let standing = BTreeSet::from_iter(visits.map(|it| (it.element, it.number)));
        let cut_at = state.account().cut_at();
        for (name, writes) in state.account().given().iter() {
            let mut is_left = false;
            for write in writes {
                let is_undone = |it: &VisitId| write.at < cut_at && !standing.contains(it);
                match write.by {
                    Some(by) if !write.is_new && is_echo(ctx, by.0, name) => {}
                    Some(by) if is_undone(&by) && is_answer(ctx, by, name) => {
                        is_left = (is_left || write.is_new) && **name != *DECISION;
                        found.extend(is_left.then_some((write.at, 4, Moment::IsLeft(name, by.0))));
                    }
                    // What the file computes of an undone answer is no new one.
                    Some(by) if computes(ctx, by.0, name) => is_left = false,
                    _ => {
                        is_left = false;
                        found.push((write.at, 2, Moment::IsGiven(name)));
                    }
                }
            }
        }
        found
    }

    /// An undone answer counts as the value before it, or as none.
    pub(super) fn take_back_answer(&mut self, name: &Arc<str>, by: ElementIndex, at: u64) {
        let known = self.count.other.get(name);
        if known.is_some_and(|it| !it.1.is_of_answer) {
            return;
        }
        let before = self.history.value_at(name, at);
        let is_known = before != self.history.value_at(name, at + 1) && !is_digest(&before);
        let value = known.map(|it| it.0.clone()).or(is_known.then_some(before));
        // It may still be true, unless it was about other values.
        let is_certain = self.changed_since(at).any(|it| choices::is_guarded(self.ctx, &it));
        let cause = Cause { undone_at: Some(at), is_certain, is_of_answer: true, ..Cause::default() };
        self.count.set(name, value.unwrap_or(Value::Null), cause);
        self.givers.insert(name.clone(), by);
    }

    /// Somebody has set a variable, if only to the value that it had.
    pub(super) fn renew_answer(&mut self, name: &str) {
        self.count.other.retain(|it, (_, cause)| **it != *name || !cause.is_of_answer);
    }

    /// A file that leaves out a question because it has the answer means to go on with that.
    pub(super) fn keep_answers(&mut self, left_out: &[ElementIndex]) {
        let ctx = self.ctx;
        let asks = |it: &ElementIndex| calls::sends(ctx, *it) || waits_for_answer(ctx, *it);
        let is_of_caller = ctx.state().parent().is_some() && left_out.iter().any(asks);
        self.count.other.retain(|name, (_, cause)| {
            let is_kept = self.givers.get(name).map_or(is_of_caller, |it| left_out.contains(it));
            !(cause.is_of_answer && is_kept)
        });
    }
}
