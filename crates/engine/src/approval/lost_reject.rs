//! A reject is never lost. If it can't reach the line that would read it, the instance ends as rejected.

use bpmn::{ElementIndex, FlowIndex};

use crate::ctx::Ctx;
use crate::element::compensation;
use crate::{Cause, IncidentCode, LocalId, OutcomeClass, back};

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

/// Ends the instance for a task whose reject has no way back.
pub(crate) fn end_without_way_back(ctx: &mut Ctx<'_>, branch: LocalId, task: ElementIndex) {
    let by = ctx.state().unread_refusal(branch).and_then(|it| it.by().map(str::to_owned));
    end_rejected(ctx, task, by.as_deref(), None);
}

/// An event is about to end these tokens. Ends the instance instead if a reject would be lost with them.
/// It is not lost if it `is_read_later`, behind the event. True if the instance has ended.
pub(crate) fn overtakes_reject(
    ctx: &mut Ctx<'_>,
    branches: &[LocalId],
    is_read_later: bool,
) -> bool {
    let mut incidents = ctx.state().incidents().values();
    if let Some(it) =
        incidents.find(|it| it.code == IncidentCode::NoWayBack && branches.contains(&it.branch))
    {
        let (branch, task) = (it.branch, it.element);
        end_without_way_back(ctx, branch, task);
        return true;
    }
    !is_read_later
        && branches
            .iter()
            .any(|it| is_bound_for_a_line(ctx, *it) && refused_on_other_ways(ctx, *it, &[]))
}

fn is_bound_for_a_line(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    let (model, Some(visit)) = (ctx.model, ctx.state().branch(branch).path.last()) else {
        return false;
    };
    match visit.region.map(|it| ctx.state().region(it)) {
        Some(fork) if fork.activity.is_none() => false,
        // The condition of a loop has read its runs already, so only the lines count.
        Some(_) => {
            ctx.element(visit.element).outgoing.iter().map(|it| model.definition().flow(*it)).any(
                |line| {
                    model.reads_decision_from(line.target)
                        || (line.condition.is_some() && model.reads_decision_behind(visit.element))
                },
            )
        }
        None if visit.done.is_some() => model.reads_decision_behind(visit.element),
        None => model.reads_decision_from(visit.element),
    }
}
