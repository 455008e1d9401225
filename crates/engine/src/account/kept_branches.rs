//! The branches that a return has kept are older than the steps that are done again before their fork.

use bpmn::{ElementIndex, ElementKind};

use super::{Point, calls, can_reach, choices, has_effect, rests};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::instance::Visit;
use crate::key::LocalId;
use crate::model;

/// True if only one element computes a variable, so that it can belong to no later stage.
pub(super) fn has_one_maker(ctx: &Ctx<'_>, name: &str) -> bool {
    choices::all(ctx).filter(|it| calls::computes(ctx, ctx.model, *it, name)).count() == 1
}

/// The visits in the branches that a return has kept, if a step before their fork was done again.
pub(super) fn behind<'c>(ctx: &'c Ctx<'_>, step: Spot) -> Vec<&'c Visit> {
    let (state, done_at) = (ctx.state(), step.visit(ctx.state()).gave);
    let behind = &state.branch(step.branch).path[step.index + 1..];
    let inside = state.visits_in(behind.iter().filter_map(|it| it.region).collect());
    inside.into_iter().map(|it| it.1).filter(|it| it.gave < done_at).collect()
}

/// True if a revision lies within those visits.
pub(super) fn were_there_at(ctx: &Ctx<'_>, step: Spot, revision: u64) -> bool {
    let kept = behind(ctx, step);
    kept.iter().any(|it| it.gave <= revision)
        && kept.iter().any(|it| revision <= it.gave.max(it.left))
}

/// True if the branches that a return has kept rest on a result that a step before their fork has computed otherwise
/// since. They begin anew then, unless that would repeat work or an addition, or lose an event, an objection or an
/// added approver.
pub(crate) fn begin_anew(ctx: &Ctx<'_>, branch: LocalId, region: LocalId) -> bool {
    let (state, kept) = (ctx.state(), ctx.state().visits_in(vec![region]));
    let is_computed_again = |name: &str, since: u64| {
        let mut steps =
            state.visits_that_stand().into_iter().map(|it| it.1).filter(|it| it.gave > since);
        steps.any(|it| {
            kept.iter().all(|own| !std::ptr::eq(own.1, it))
                && calls::computes(ctx, ctx.model, it.element, name)
                && state.account().was_changed(name, it.gave.saturating_sub(1), it.left)
        })
    };
    let is_outdated = |visit: &Visit| {
        let (at, since) = (visit.element, visit.gave.max(visit.left));
        rests::changed(state, branch, since, 0).iter().any(|it| {
            let uses = ctx.model.choosing_by(&it.name).contains(&at)
                || calls::computes(ctx, ctx.model, at, &it.name)
                || calls::is_named_by_called(ctx, at, &it.name);
            uses && is_computed_again(&it.name, since)
        })
    };
    let adds_twice = |visit: &Visit| {
        let mut results = model::results(ctx.element(visit.element));
        results.any(|it| ctx.model.builds_on(it) && !is_computed_again(it, visit.gave))
    };
    // These branches may have gone back meanwhile, so their undone visits count too.
    let loses_something = |at: ElementIndex| {
        let source = ctx.element(at);
        let is_event = matches!(
            source.kind,
            ElementKind::CatchEvent(_)
                | ElementKind::ReceiveTask { .. }
                | ElementKind::BoundaryEvent { .. }
        );
        state.visits(at) > 0
            && (is_event
                || has_effect(source)
                || state.has_had_objection(at)
                || state.ever_added_at(at).next().is_some())
    };
    let ahead =
        || can_reach(ctx.model.definition(), kept.iter().map(|it| Point::In(it.1.element)), None);
    calls::has_guards(ctx)
        && !kept.iter().any(|it| adds_twice(it.1))
        && !ahead().into_iter().any(|it| loses_something(it.element()))
        && kept.iter().any(|it| is_outdated(it.1))
}
