//! Continuations: at a node that is marked async, the step ends, and a job of the engine goes on.
//!
//! That job takes the place of a caller. If a service fails on its way, all of its step is dropped, and the
//! job loses an attempt.

use bpmn::{Element, ElementIndex, ElementKind, Throw};

use super::job::{self, JobFor};
use super::repetition;
use crate::ctx::{Ctx, Move};
use crate::flow::region;
use crate::{IncidentCode, JobCompleted, JobScheduled, LocalId, Measure, NodeSide, Stage};

/// Makes a token wait at a side of its node, if the file says so. True if it waits.
pub(crate) fn holds_up(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    side: NodeSide,
) -> bool {
    let marks = &ctx.element(element).extras().continuation;
    let (waits, stage) = match side {
        NodeSide::Before if repetition::is_run(ctx.state(), branch, element) => {
            (marks.each_run && !waits_anyway(ctx, branch, element), Stage::Entering)
        }
        NodeSide::Before => {
            let is_marked = marks.before || (marks.after && takes_no_line(ctx.element(element)));
            (is_marked && !waits_anyway(ctx, branch, element), Stage::Entering)
        }
        NodeSide::After => (marks.after || is_marked_at_a_gate(ctx, element), Stage::Leaving),
    };
    if waits && let Err(message) = job::open(ctx, branch, element, JobFor::Continuation(side)) {
        ctx.stop(branch, element, stage, IncidentCode::ExpressionFailed, message);
    }
    waits
}

/// A link or an error is left by its work, so a token can only wait before it.
fn takes_no_line(source: &Element) -> bool {
    let throws = match &source.kind {
        ElementKind::ThrowEvent(throws) => throws,
        ElementKind::EndEvent(end) => &end.throws,
        _ => return false,
    };
    throws.iter().any(|it| matches!(it, Throw::Link { .. } | Throw::Error { .. }))
}

/// No token stands between an event-based gateway and its event. So it waits behind the event.
fn is_marked_at_a_gate(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let event = ctx.element(element);
    let mut sources =
        event.incoming.iter().map(|it| ctx.element(ctx.model.definition().flow(*it).source));
    sources.any(|it| {
        matches!(it.kind, ElementKind::EventBasedGateway { .. })
            && (it.extras().continuation.after || event.extras().continuation.before)
    })
}

/// True if the step ends at this node in any case: it is a job itself, or a task that somebody went back to.
fn waits_anyway(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let source = ctx.element(element);
    match source.kind {
        ElementKind::UserTask(_) => ctx.state().branch(branch).readmission.is_some(),
        _ => {
            ctx.model.job_of(element, None).is_some()
                && (source.extras().repeat.is_none()
                    || repetition::is_run(ctx.state(), branch, element))
                && source.extras().skip.is_none()
        }
    }
}

/// Makes continuations due, but for those that have to wait for another exclusive job.
pub(crate) fn schedule(ctx: &mut Ctx<'_>) {
    let waiting = ctx.state().activities().having(Measure::Unscheduled).map(|(id, _)| *id);
    for job in waiting.filter(|id| may_run(ctx, *id)).collect::<Vec<_>>() {
        ctx.emit(JobScheduled { job, due: ctx.now });
    }
}

/// True for a continuation whose turn it is.
pub(crate) fn may_run(ctx: &Ctx<'_>, id: LocalId) -> bool {
    let job = ctx.state().job(id).filter(|job| job.continues.is_some());
    job.is_some_and(|job| !(job.exclusive && ctx.state().is_exclusive_busy()))
}

/// Lets the token of a continuation go on.
pub(crate) fn run(ctx: &mut Ctx<'_>, job: LocalId) {
    let activity = ctx.state().activity(job).expect("the continuation is open");
    let (branch, element) = (activity.branch, activity.element);
    ctx.push(match activity.state.continues() {
        Some(NodeSide::Before) => Move::Begin { branch, element },
        _ => Move::Depart { branch, element },
    });
    ctx.emit(JobCompleted { job, at: ctx.now });
    region::close_attached(ctx, job);
}
