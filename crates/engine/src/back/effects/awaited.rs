//! Takes the answer of a job that was dropped while it was under way.
//!
//! The job is open on a branch without visits. Its answer moves no token and sets no variable: it only says
//! whether there is anything to undo.

use super::{close_unanswered, keep_earlier_attempt};
use crate::back;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::element::io_mapping;
use crate::event::{BranchEnded, ErrorThrown, JobCompleted, UndoingQueued};
use crate::flow::region;
use crate::instance::{Instance, VisitId};
use crate::key::LocalId;

/// The work was done, so its handler runs. False for a job that is not awaited.
pub(crate) fn complete(ctx: &mut Ctx<'_>, job: LocalId, variables: &Variables) -> bool {
    let Some((branch, (element, visit))) = find(ctx.state(), job) else { return false };
    // The handler may know the results by the names that the mappings give them.
    let outputs = &ctx.element(element).extras().outputs;
    let mut answer = variables.clone();
    answer.extend(io_mapping::evaluated_with(ctx, branch, outputs, variables).unwrap_or_default());
    ctx.emit(JobCompleted { job, at: ctx.now });
    if ctx.state().effects().get((element, visit)).is_some_and(|it| it.undoes.is_none()) {
        ctx.emit(UndoingQueued { element, visit, answer });
        back::start_undoing(ctx, Instance::ROOT_REGION);
    }
    region::close_attached(ctx, job);
    end(ctx, branch, element);
    true
}

/// A business error says that the work was not done. False for a job that is not awaited.
pub(crate) fn refuse(ctx: &mut Ctx<'_>, job: LocalId, code: &str, message: &str) -> bool {
    let Some((branch, visit)) = find(ctx.state(), job) else { return false };
    // A refund that fails gets an incident like any other.
    if ctx.state().effects().get(visit).is_none_or(|it| it.undoes.is_some()) {
        return false;
    }
    let (element, code, message) = (visit.0, code.to_owned(), message.to_owned());
    keep_earlier_attempt(ctx, job);
    ctx.emit(ErrorThrown { branch, element, code, message, caught_by: None, at: ctx.now });
    region::cancel_activity(ctx, job);
    end(ctx, branch, element);
    true
}

/// An administrator gives the answer up. False for a job that is not awaited.
pub(crate) fn skip(ctx: &mut Ctx<'_>, job: LocalId) -> bool {
    let Some((branch, visit)) = find(ctx.state(), job) else { return false };
    close_unanswered(ctx, job);
    region::close_attached(ctx, job);
    end(ctx, branch, visit.0);
    true
}

fn find(state: &Instance, job: LocalId) -> Option<(LocalId, VisitId)> {
    Some((state.activity(job)?.branch, *state.effects().awaited().get(&job)?))
}

fn end(ctx: &mut Ctx<'_>, branch: LocalId, element: bpmn::ElementIndex) {
    ctx.emit(BranchEnded { branch });
    region::branch_ended(ctx, branch, element);
}
