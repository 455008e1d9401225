//! What workers and messages have answered is a result too. Nobody knows what it is made of, so it may be made of
//! anything.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::{Cause, Moment, Names, Recount, is_offered};
use crate::account::{Point, called, calls, can_approve, can_reach, choices, goes_out, versions};
use crate::ctx::Ctx;
use crate::instance::{DECISION, Doer, EffectRecord, Given, Instance, Visit, VisitId, is_digest};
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
        let mut givers = writes
            .filter_map(|it| it.by.filter(|by| it.is_new || !is_echo(there, *by, name, None)));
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

/// True if a client may only have sent back what it had read, and its task does not stand in for the step that had
/// given the variable. That is so if no form asks a person for it, or if another worker has sent guarded values too.
fn is_echo(ctx: &Ctx<'_>, visit: VisitId, name: &str, giver: Option<ElementIndex>) -> bool {
    let (definition, task) = (ctx.model.definition(), visit.0);
    let is_optional =
        |start| start != task && can_approve(definition, Point::In(start), Some(task));
    // A call tells of its failure by a value, for which lines can choose a task.
    let replaces = |giver| {
        matches!(ctx.element(giver).kind, ElementKind::CallActivity(_))
            || ctx.model.around(giver).any(|it| {
                !can_reach(definition, [Point::Out(it)], Some(it)).contains(&Point::In(task))
                    && ctx.model.around(task).all(|own| own != it)
            })
    };
    let is_task = matches!(ctx.element(task).kind, ElementKind::UserTask(_));
    let may_repeat = match ctx.state().effects().get(visit).filter(|it| is_job(it)) {
        Some(job) => {
            giver.is_some_and(|it| it != task)
                && job.answered.iter().any(|it| **it != *name && choices::is_guarded(ctx, it))
        }
        None => (is_task || definition.start == Some(task)) && !is_offered(ctx, name),
    };
    may_repeat && !(definition.start.is_some_and(is_optional) && giver.is_none_or(replaces))
}

/// True if a step makes a variable of other values. The mappings of a job or a wait hand on its answer.
fn computes(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let source = ctx.element(element);
    matches!(source.kind, ElementKind::CallActivity(_))
        || (model::results(source).any(|it| it == name)
            && !goes_out(&source.kind)
            && !waits_for_answer(ctx, element))
}

fn waits_for_answer(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    matches!(
        ctx.element(element).kind,
        ElementKind::ReceiveTask { .. }
            | ElementKind::CatchEvent { .. }
            | ElementKind::BoundaryEvent { .. }
    )
}

/// True if the file says all that people may enter.
pub(super) fn has_all_forms(ctx: &Ctx<'_>) -> bool {
    let is_elsewhere =
        |it: &bpmn::Element| matches!(&it.kind, ElementKind::UserTask(it) if it.form_key.is_some());
    has_own_form(ctx.model) && !ctx.model.definition().elements.iter().any(is_elsewhere)
}

/// True if the file has all its forms, and they leave a variable to the workers.
pub(super) fn is_only_for_workers(ctx: &Ctx<'_>, name: &str) -> bool {
    let mut results = ctx.model.definition().elements.iter().flat_map(model::results);
    has_all_forms(ctx) && !is_offered(ctx, name) && results.all(|it| it != name) && name != DECISION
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
        let (ctx, account, mut found) = (self.ctx, self.ctx.state().account(), Vec::new());
        let visits = self.standing.iter().map(|it| it.visit(ctx.state()));
        let standing = BTreeSet::from_iter(visits.map(|it| (it.element, it.number)));
        let is_undone = |by: VisitId, at: u64| {
            at < account.cut_at()
                && !standing.contains(&by)
                && !account.is_passed_over_since(by.0, at)
        };
        // Without its visit, a write counts as undone if the flow went back, and has kept nothing that followed it.
        let is_cut_off = |at: u64| {
            let mut left = self.standing.iter().map(|it| it.visit(ctx.state()).left);
            at < account.cut_at() && !left.any(|it| (at..account.cut_at()).contains(&it))
        };
        for (name, writes) in account.given().iter().filter(|it| !self.is_of_request(it.0, it.1)) {
            let mut left_by = None;
            for &Given { at, by, is_new } in writes {
                match by {
                    Some(by) if !is_new && is_echo(ctx, by, name, left_by) => {}
                    Some(by) if is_undone(by, at) && is_answer(ctx, by, name) => {
                        left_by = (is_new || left_by.is_some()).then_some(by.0);
                        found.extend(left_by.map(|by| (at, 5, Moment::IsLeft(name, Some(by)))));
                    }
                    None if is_new
                        && is_cut_off(at)
                        && versions::may_be_of_dropped_worker(ctx, at) =>
                    {
                        found.push((at, 5, Moment::IsLeft(name, None)));
                    }
                    // What the file computes of an undone answer is no new one.
                    Some(by) if computes(ctx, by.0, name) => left_by = None,
                    _ => {
                        left_by = None;
                        found.push((at, 3, Moment::IsGiven(name)));
                    }
                }
            }
        }
        found
    }

    /// True for a guarded variable that a form has, or that had a value before any answer. That only corrects it.
    fn is_of_request(&self, name: &Arc<str>, writes: &[Given]) -> bool {
        let had_value = |first: &Given| {
            let [before, after] = [0, first.at + 1].map(|at| self.history.value_at(name, at));
            before != after && before != Value::Null
        };
        **name == *DECISION
            || ((self.ctx.model.field(name).is_some() || writes.first().is_some_and(had_value))
                && choices::is_guarded(self.ctx, name))
    }

    /// An undone answer counts as the value before it, or as none.
    pub(super) fn take_back_answer(&mut self, name: &Arc<str>, by: Option<ElementIndex>, at: u64) {
        let known = self.count.other.get(name);
        if known.is_some_and(|it| !it.1.is_of_answer) {
            return;
        }
        let before = self.history.value_at(name, at);
        let is_known = before != self.history.value_at(name, at + 1) && !is_digest(&before);
        let value = known.map(|it| it.0.clone()).or(is_known.then_some(before));
        // It may still be true, unless it was about other values.
        let is_certain = self.changed_since(at).any(|it| choices::is_guarded(self.ctx, &it));
        let cause =
            Cause { undone_at: Some(at), is_certain, is_of_answer: true, ..Cause::default() };
        self.count.set(name, value.unwrap_or(Value::Null), cause);
        self.givers.extend(by.map(|by| (name.clone(), by)));
    }

    /// Somebody has set a variable. If that is the value that it had, what was made of it meanwhile is true too.
    pub(super) fn renew_answer(&mut self, name: &Arc<str>, at: u64) {
        let other = &self.count.other;
        if !other.get(name).is_some_and(|it| it.1.is_of_answer) {
            return;
        }
        let is_same = self.history.value_at(name, at) == self.history.value_at(name, at + 1);
        let is_of_it = |it: &Arc<str>| other.get(it).is_none_or(|it| it.1.through.contains(name));
        let made = other.iter().filter(|(_, (_, cause))| {
            is_same && cause.sources.is_empty() && cause.through.iter().all(is_of_it)
        });
        let made = BTreeSet::from_iter(made.map(|it| it.0.clone()));
        self.count.other.retain(|it, _| it != name && !made.contains(it));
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
