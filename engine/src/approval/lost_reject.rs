//! A reject is never lost. If it can't reach the line that would read it, the instance ends as rejected.

use bpmn::{ElementIndex, FlowIndex};

use crate::ctx::Ctx;
use crate::element::compensation;
use crate::{Cause, LocalId, OutcomeClass, back};

/// Ends the instance because a task was rejected. The code of the outcome names that task.
pub(crate) fn end_rejected(
    ctx: &mut Ctx<'_>,
    task: ElementIndex,
    by: Option<&str>,
    opinion: Option<&str>,
) {
    back::finish_with(
        ctx,
        OutcomeClass::Rejected,
        &ctx.element(task).id,
        Cause::Reject,
        by,
        opinion,
    );
}

/// Ends the instance if a branch goes on with a reject that no line has read, and none will after
/// these flows. True if it did.
pub(crate) fn refused_on_other_ways(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    flows: &[FlowIndex],
) -> bool {
    let Some(refusal) = ctx.state().unread_refusal(branch) else { return false };
    if compensation::is_handler(ctx.state(), branch)
        || !ctx.model.loses_refusal(refusal.element, flows)
    {
        return false;
    }
    let (task, by) = (refusal.element, refusal.by().map(str::to_owned));
    end_rejected(ctx, task, by.as_deref(), None);
    true
}

/// An event is about to end these tokens, and no line behind it reads a decision. Ends the instance
/// instead if one of them is bringing a reject to its line. True if it did.
pub(crate) fn overtakes_reject(ctx: &mut Ctx<'_>, branches: &[LocalId]) -> bool {
    branches
        .iter()
        .any(|branch| is_bound_for_a_line(ctx, *branch) && refused_on_other_ways(ctx, *branch, &[]))
}

fn is_bound_for_a_line(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    ctx.state().branch(branch).path.last().is_some_and(|visit| {
        let is_done =
            visit.done.is_some() || visit.region.is_some_and(|it| !ctx.state().region(it).open);
        if is_done {
            ctx.model.reads_decision_behind(visit.element)
        } else {
            visit.region.is_none() && ctx.model.reads_decision_from(visit.element)
        }
    })
}
