//! Decides which end event counts if branches reached several.
//!
//! A refusal wins, otherwise the last end. Branches that events started in parallel to the flow do
//! not count once the flow itself has ended.

use bpmn::{ElementIndex, ElementKind, EndEvent, Throw};

use crate::ctx::Ctx;
use crate::element::event_sub_process;
use crate::instance::{Instance, Place};
use crate::key::{LocalId, Millis};

/// An end that a branch of a scope reached by itself.
#[derive(Clone, Copy)]
struct End {
    element: ElementIndex,
    at: Millis,
    branch: LocalId,
    is_beside: bool,
}

/// The element where a branch ended. An event sub-process ended at the end event inside it, which
/// also ends the scope around it. A branch that ended at a gateway which had gone on without it
/// does not count, nor does a branch that only undid earlier work: they never entered the element.
pub(super) fn of_branch(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> ElementIndex {
    let state = ctx.state();
    let source = ctx.element(element);
    let last = state.branch(branch).path.last().filter(|visit| visit.element == element);
    let scope = match last {
        Some(visit) if source.is_event_sub_process() => visit.region,
        // A branch that an incident stopped on its way into the gateway does have a visit of it.
        Some(_) if !matches!(source.kind, ElementKind::ComplexGateway { .. }) => None,
        _ => Some(state.scope_of(branch)),
    };
    let last_end = scope.and_then(|scope| {
        let mut ends = ends(ctx, scope);
        ends.retain(|end| end_event(ctx, end.element).is_some());
        newest(&ends)
    });
    last_end.map_or(element, |end| end.element)
}

/// The end event for the outcome of the process. `last` is the element where its last branch ended.
pub(super) fn of_process(ctx: &Ctx<'_>, last: ElementIndex) -> ElementIndex {
    let mut ends = ends(ctx, Instance::ROOT_REGION);
    if ends.iter().any(|end| !end.is_beside) {
        ends.retain(|end| !end.is_beside);
    }
    let refusals: Vec<End> = ends.iter().copied().filter(|end| refuses(ctx, end.element)).collect();
    let is_last = ends.iter().any(|end| end.element == last) || terminates(ctx, last);
    match newest(&refusals).or_else(|| newest(&ends).filter(|_| !is_last)) {
        Some(end) => end.element,
        None => last,
    }
}

/// The ends that the branches of a scope reached by themselves.
fn ends(ctx: &Ctx<'_>, scope: LocalId) -> Vec<End> {
    let state = ctx.state();
    let stand = state.branches_that_stand().into_iter();
    let ended = stand.filter(|id| state.branch(*id).at == Place::Ended);
    let here = ended.filter(|id| state.scope_of(*id) == scope);
    let ends = here.filter_map(|branch| {
        let last = state.branch(branch).path.last()?;
        let source = ctx.element(last.element);
        // An event sub-process ends where its own flow ended.
        let inner = last.region.filter(|_| source.is_event_sub_process());
        let inner = inner.and_then(|inner| newest(&ends(ctx, inner)));
        let (element, at) = inner.map_or((last.element, last.at), |end| (end.element, end.at));
        let is_beside = is_beside(ctx, branch, scope);
        source.outgoing.is_empty().then_some(End { element, at, branch, is_beside })
    });
    // If the instance ran again, only ends after that count.
    let before = state.past_outcomes().last().map(|it| it.outcome.at);
    ends.filter(|end| before.is_none_or(|before| end.at > before)).collect()
}

fn newest(ends: &[End]) -> Option<End> {
    ends.iter().copied().max_by_key(|end| (end.at, end.branch))
}

/// True for a branch that an event started in parallel to the flow of a scope, or that belongs to
/// such a branch.
fn is_beside(ctx: &Ctx<'_>, branch: LocalId, scope: LocalId) -> bool {
    let state = ctx.state();
    let mut at = branch;
    loop {
        let own = state.branch(at);
        if own.beside.is_some() || event_sub_process::runs_beside(ctx, at) {
            return true;
        }
        match state.region(own.region).parent {
            Some(parent) if own.region != scope => at = parent,
            _ => return false,
        }
    }
}

fn end_event<'a>(ctx: &Ctx<'a>, element: ElementIndex) -> Option<&'a EndEvent> {
    match &ctx.element(element).kind {
        ElementKind::EndEvent(end) => Some(end),
        _ => None,
    }
}

fn refuses(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    end_event(ctx, element).is_some_and(|end| end.rejected)
}

fn terminates(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let is_it = |throw: &Throw| matches!(throw, Throw::Terminate);
    end_event(ctx, element).is_some_and(|end| end.throws.iter().any(is_it))
}
