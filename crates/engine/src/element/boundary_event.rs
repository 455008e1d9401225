//! Boundary events watch an activity. An interrupting event ends the activity. Any other event
//! opens a new branch next to it, and may happen again.

use bpmn::{ElementIndex, ElementKind};

use super::repetition;

use crate::account::refusals;
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::event::{BeganBeside, BranchOpened};
use crate::flow::{catch, region};
use crate::key::LocalId;

/// The branch that the event started goes on after the event.
pub(super) fn work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    ctx.push(Move::Leave { branch, element });
}

/// Starts the events of an activity that has just opened. If one can't start, there is an incident,
/// but people can still work on the activity. The events of a repeated activity watch the whole
/// activity, not its runs.
pub(crate) fn arm_all(ctx: &mut Ctx<'_>, host: LocalId, branch: LocalId, element: ElementIndex) {
    if repetition::is_run(ctx.state(), branch, element) {
        return;
    }
    for event in &ctx.element(element).boundary {
        arm(ctx, host, branch, *event);
    }
}

/// Starts one boundary event of an open activity. Events for errors, escalations, compensation and
/// cancellation need no start, because they are searched when something is thrown.
pub(crate) fn arm(ctx: &mut Ctx<'_>, host: LocalId, branch: LocalId, element: ElementIndex) {
    let ElementKind::BoundaryEvent { catch, .. } = &ctx.element(element).kind else { return };
    // If an activity is reopened, the branches that its timers started before are still there.
    if catch::happens_once(&catch.triggers) && has_begun(ctx, branch, element) {
        return;
    }
    let triggers = catch::watch_all(ctx, branch, &catch.triggers);
    match triggers {
        Ok(triggers) => catch::arm_all(ctx, branch, element, Some(host), triggers),
        Err((code, message)) => ctx.raise(Some(host), branch, element, code, message),
    }
}

/// True if an event has started a branch at the present visit of a branch.
pub(crate) fn has_begun(ctx: &Ctx<'_>, branch: LocalId, event: ElementIndex) -> bool {
    let host = ctx.state().branch(branch).path.last().map(|visit| (visit.element, visit.number));
    let mut others =
        ctx.state().branches().values().filter(|it| host.is_some() && it.beside == host);
    others.any(|it| it.path.first().is_some_and(|first| first.element == event))
}

/// A boundary event of an activity has happened.
pub(crate) fn happen(
    ctx: &mut Ctx<'_>,
    host: LocalId,
    element: ElementIndex,
    variables: &Variables,
) {
    let ElementKind::BoundaryEvent { interrupting, .. } = ctx.element(element).kind else { return };
    let branch = ctx.state().activity(host).expect("the host is open").branch;
    if interrupting {
        refusals::keep_in(ctx, ctx.state().activities()[&host].state.region(), Some(host));
        region::cancel_activity(ctx, host);
        ctx.clear_locals(branch);
        ctx.bring(branch, element, variables);
        ctx.push(Move::Enter { branch, element });
        return;
    }
    let beside = open_beside(ctx, branch);
    ctx.bring(beside, element, variables);
    ctx.push(Move::Enter { branch: beside, element });
}

/// Opens a branch for an event that does not interrupt the present visit of a branch.
pub(crate) fn open_beside(ctx: &mut Ctx<'_>, branch: LocalId) -> LocalId {
    let region = ctx.state().branch(branch).region;
    let beside = ctx.next_id();
    ctx.emit(BranchOpened { region, branch: beside });
    if let Some(watched) = ctx.state().branch(branch).path.last() {
        let (element, visit) = (watched.element, watched.number);
        ctx.emit(BeganBeside { branch: beside, element, visit });
    }
    beside
}
