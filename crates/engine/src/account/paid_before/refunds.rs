//! A handler that has come to its end need not have refunded anything: an error or a timer inside may have led past that.

use bpmn::ElementIndex;

use super::has_payment;
use crate::account::{Point, called, can_reach, choices, interrupted, pays, refusals};
use crate::back::{Spot, effects};
use crate::ctx::Ctx;
use crate::event::Automatic;
use crate::instance::{Instance, Visit, VisitId};
use crate::key::LocalId;

/// True if a handler has undone the work of a visit, or of a sub-process around it, and no refund in it has failed.
pub(super) fn is_undone(ctx: &Ctx<'_>, visit: VisitId) -> bool {
    let state = ctx.state();
    let Some(record) = state.effects().get(visit).filter(|_| effects::is_undone(ctx, visit)) else {
        return false;
    };
    let handlers =
        ctx.model.around(visit.0).filter_map(|it| ctx.element(it).extras().compensated_by);
    let handlers = Vec::from_iter(handlers);
    let runs = state.branches().values().filter_map(|it| it.path.first());
    !runs
        .filter(|it| handlers.contains(&it.element) && it.gave > record.read_at)
        .any(|it| has_failed(ctx, it))
}

/// True for a visit that was skipped, and for a sub-process or call whose refund has failed or is no longer known.
fn has_failed(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let of_call = |there: &Ctx<'_>| {
        let is_marked = choices::all(there).any(|it| has_payment(there, it));
        fails_in(there, Instance::ROOT_REGION, is_marked)
    };
    visit.done.as_ref().is_some_and(|it| it.automatic == Some(Automatic::Skipped))
        || visit.region.is_some_and(|it| fails_in(ctx, it, has_payment(ctx, visit.element)))
        || visit.called.last().is_some_and(|it| called::inside(ctx, *it, of_call) != Some(false))
}

/// Each step with `pays` must have succeeded in the end, or one that stands in for it. Without such a mark, any step may be the refund.
fn fails_in(ctx: &Ctx<'_>, region: LocalId, is_marked: bool) -> bool {
    let state = ctx.state();
    let spots = state.branches_in(vec![region]).into_iter().flat_map(|branch| {
        (0..state.branch(branch).path.len()).map(move |index| Spot { branch, index })
    });
    let spots = Vec::from_iter(spots);
    let is_broken_off = |spot: &Spot| interrupted::event_behind(ctx, *spot).is_some();
    let is_in_vain = |spot: &Spot| {
        let visit = spot.visit(state);
        is_broken_off(spot)
            || (visit.region.is_none() && has_failed(ctx, visit))
            || (is_marked && refusals::is_refused(ctx, visit))
    };
    let age = |it: &&Spot| (it.visit(state).gave, is_broken_off(it));
    if is_marked {
        let refunds = |it: &&Spot| {
            let visit = it.visit(state);
            pays(ctx.element(visit.element))
                || (has_payment(ctx, visit.element) && visit.region.is_none())
        };
        let refunds = Vec::from_iter(spots.iter().filter(refunds));
        let is_made_up = |failed: &Spot| {
            let mut later = refunds.iter().filter(|it| age(it) > age(&failed) && !is_in_vain(it));
            later.any(|it| stands_in(ctx, it.visit(state).element, failed.visit(state).element))
        };
        return refunds.is_empty() || refunds.iter().any(|it| is_in_vain(it) && !is_made_up(it));
    }
    let is_last = |spot: &&Spot| {
        let own = spot.visit(state);
        spots
            .iter()
            .map(|it| it.visit(state))
            .all(|it| it.element != own.element || it.number <= own.number)
    };
    spots
        .iter()
        .filter(is_last)
        .any(|it| is_broken_off(it) || refusals::is_refused(ctx, it.visit(state)))
}

/// True for the same step once more, and for one that would not have followed its success anyway.
fn stands_in(ctx: &Ctx<'_>, step: ElementIndex, failed: ElementIndex) -> bool {
    let definition = ctx.model.definition();
    let follows = |from, to| can_reach(definition, [from], None).contains(&Point::In(to));
    let is_end = |at: Point| {
        let it = ctx.element(at.element());
        it.outgoing.is_empty() && it.parent.is_none_or(|scope| ctx.model.is_inside(step, scope))
    };
    let without = can_reach(definition, [Point::Out(failed)], Some(step));
    step == failed
        || (follows(Point::In(failed), step)
            && without.into_iter().any(|it| it.element() != step && is_end(it)))
}
