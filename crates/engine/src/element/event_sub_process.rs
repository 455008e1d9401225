//! Event sub-process: waits while its scope is open. When its event happens, an interrupting one
//! ends everything else in the scope and replaces its flow. Others run in parallel to the flow, and
//! may run again.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use crate::account::refusals;
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::event::BranchOpened;
use crate::flow::{catch, region};
use crate::instance::Branch;
use crate::key::LocalId;

/// True for the region visit of the process or of a sub-process. Event sub-processes watch these.
pub(crate) fn is_scope(ctx: &Ctx<'_>, region: LocalId) -> bool {
    let visit = ctx.state().region(region);
    match (visit.element, visit.activity) {
        (None, _) => true,
        (Some(element), Some(activity)) => {
            let holds = ctx.state().activity(activity).map(|it| &it.state);
            matches!(holds, Some(crate::ActivityState::SubProcess { .. }))
                && matches!(ctx.element(element).kind, ElementKind::SubProcess { .. })
        }
        (Some(_), None) => false,
    }
}

/// Starts the event sub-processes of a scope that has just opened. If one can't start, there is an
/// incident, but the scope runs.
pub(crate) fn arm_all(ctx: &mut Ctx<'_>, scope: LocalId) {
    let owner = ctx.state().region(scope).element;
    for start in ctx.model.event_starts(owner) {
        arm(ctx, scope, *start);
    }
}

/// Scopes whose flow was replaced by an interrupting event sub-process. Their events are inactive.
pub(crate) fn deaf(ctx: &Ctx<'_>) -> BTreeSet<LocalId> {
    let state = ctx.state();
    let living = state.branches().values().filter(|branch| !branch.at.is_over());
    let runs = living.filter(|branch| interrupted(ctx, branch) == Some(true));
    runs.map(|branch| branch.region).collect()
}

/// True for a branch that runs an event sub-process in parallel to the flow of its scope.
pub(crate) fn runs_beside(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    interrupted(ctx, ctx.state().branch(branch)) == Some(false)
}

/// True for a branch that runs an event sub-process instead of the flow of its scope.
pub(crate) fn stands_in(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    interrupted(ctx, ctx.state().branch(branch)) == Some(true)
}

/// Whether the event sub-process of a branch has interrupted its scope. None if the branch runs
/// none.
fn interrupted(ctx: &Ctx<'_>, branch: &Branch) -> Option<bool> {
    let event = branch.path.first().map(|visit| visit.element)?;
    let start = ctx.model.start_of_event_sub_process(event).map(|it| &ctx.element(it).kind);
    let interrupts = matches!(start, Some(ElementKind::StartEvent(start)) if start.interrupting);
    ctx.element(event).is_event_sub_process().then_some(interrupts)
}

/// Starts the events of scopes again whose flow is no longer replaced by an event sub-process.
pub(crate) fn hear_again(ctx: &mut Ctx<'_>, were_deaf: BTreeSet<LocalId>) {
    let deaf = deaf(ctx);
    for scope in were_deaf.difference(&deaf) {
        if ctx.state().region(*scope).open {
            arm_all(ctx, *scope);
        }
    }
}

/// Starts one event sub-process, named by its start event.
pub(crate) fn arm(ctx: &mut Ctx<'_>, scope: LocalId, start: ElementIndex) {
    let ElementKind::StartEvent(event) = &ctx.element(start).kind else { return };
    let visit = ctx.state().region(scope);
    let runs = |branch: &LocalId| {
        let first = ctx.state().branch(*branch).path.first();
        first.is_some_and(|first| Some(first.element) == ctx.element(start).parent)
    };
    // If a scope is reopened, the branches that its timers started before are still there.
    if catch::happens_once(&event.triggers) && visit.branches.iter().any(runs) {
        return;
    }
    let branch = visit.branches.first().copied().or(visit.parent);
    let branch = branch.expect("a scope has a branch, or one that waits for it");
    match catch::watch_all(ctx, branch, &event.triggers) {
        Ok(watches) => catch::arm_all(ctx, branch, start, Some(scope), watches),
        Err((code, message)) => ctx.raise(Some(scope), branch, start, code, message),
    }
}

/// The event of an event sub-process has happened.
pub(crate) fn happen(
    ctx: &mut Ctx<'_>,
    scope: LocalId,
    start: ElementIndex,
    variables: &Variables,
) {
    let source = ctx.element(start);
    let ElementKind::StartEvent(event) = &source.kind else { return };
    let Some(element) = source.parent else { return };
    if event.interrupting {
        refusals::keep_in(ctx, Some(scope), None);
        // It replaces the flow of the scope, so nothing else can start in the scope.
        region::empty(ctx, scope);
        region::close_attached(ctx, scope);
    }
    let branch = ctx.next_id();
    ctx.emit(BranchOpened { region: scope, branch });
    ctx.bring(branch, start, variables);
    ctx.push(Move::Enter { branch, element });
}
