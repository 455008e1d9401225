//! Whoever decides behind an event does not speak for the people of a temporary step that it has cut off.

use std::collections::BTreeMap;

use bpmn::{ElementIndex, ElementKind};

use super::{event_behind, interrupted, never_reached, visits_in, without_events};
use crate::account::{Entry, Point, called, calls, dropped, waivers, way};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::element::event_sub_process;
use crate::event::DebtKind;
use crate::instance::{Instance, Visit};
use crate::key::LocalId;

/// The debts of a payment for such steps. One behind the event that only leads to `cancelled` or another no is a refund.
pub(in crate::account) fn owed(
    ctx: &Ctx<'_>,
    branch: LocalId,
    payment: ElementIndex,
) -> Vec<Entry> {
    let mut found = on_way(ctx, branch);
    found.retain(|it| !is_refund(ctx, it.element, payment));
    found
}

/// Those that a payment further on will miss, if a call has the step.
pub(in crate::account) fn owed_ahead(ctx: &Ctx<'_>) -> Vec<Entry> {
    if !ctx.model.has_calls() {
        return Vec::new();
    }
    let mut places =
        BTreeMap::from_iter(way::tokens(ctx.state()).into_iter().map(|it| (it.1.element(), it.0)));
    places.retain(|at, _| calls::has_payment_behind(ctx, *at));
    places.into_values().flat_map(|it| on_way(ctx, it)).collect()
}

fn is_refund(ctx: &Ctx<'_>, node: ElementIndex, payment: ElementIndex) -> bool {
    let behind = without_events(ctx, [Point::Out(payment)]).into_iter();
    let ends = Vec::from_iter(behind.filter_map(|it| match &ctx.element(it.element()).kind {
        ElementKind::EndEvent(end) => Some(end),
        _ => None,
    }));
    !ends.is_empty()
        && !without_events(ctx, [Point::Out(node)]).contains(&Point::In(payment))
        && ends.iter().all(|it| it.rejected || crate::is_refusal(&it.outcome))
}

/// The debts for such steps on the way to a branch, also in its calls.
fn on_way(ctx: &Ctx<'_>, to: LocalId) -> Vec<Entry> {
    let state = ctx.state();
    if state.inserted().is_empty() && !ctx.model.has_calls() {
        return Vec::new();
    }
    let way = way::current(ctx.model.definition(), state, Some(to));
    let own = state.inserted().iter().filter_map(|(id, step)| {
        let spot = way.iter().rfind(|it| is_cut_off(ctx, (*id, step.element), **it))?;
        let debt = Entry::new(DebtKind::Step, state, *spot, id.0.into());
        Some(Entry { people: step.users.clone(), element: step.element, ..debt })
    });
    let has_replaced_flow =
        state.branches_around(to).any(|it| event_sub_process::stands_in(ctx, it));
    let calls = way::current(ctx.model.definition(), state, (!has_replaced_flow).then_some(to));
    // The next instance of a call takes the steps over.
    let is_last = |spot: &&Spot| {
        let own = spot.visit(state);
        way::since(ctx.model.definition(), state, own).iter().all(|it| it.element != own.element)
    };
    let is_call = |it: &&Spot| {
        matches!(ctx.element(it.visit(state).element).kind, ElementKind::CallActivity(_))
    };
    let below = calls.iter().filter(is_call).filter(is_last).filter_map(|spot| {
        let (visit, people) = (spot.visit(state), in_call(ctx, *spot));
        let reason = format!(
            "the temporary step of {} in {} was not taken",
            Some(people.join(", ")).filter(|it| !it.is_empty())?,
            ctx.element(visit.element).id
        );
        let debt = Entry::new(DebtKind::Decision, state, *spot, visit.gave);
        Some(Entry { people, reason: Some(reason), ..debt })
    });
    own.chain(below).filter(|it| !waivers::covers(ctx, it.kind, it.id)).collect()
}

/// True if an event has ended a visit at or around the node of a step, or on the only way there.
fn is_cut_off(ctx: &Ctx<'_>, (step, node): (LocalId, ElementIndex), spot: Spot) -> bool {
    let (state, definition, visit) = (ctx.state(), ctx.model.definition(), spot.visit(ctx.state()));
    let is_before = || {
        let from = Point::Out(visit.element);
        visit.element != node
            && way::straight_on(definition, from).contains(&Point::In(node))
            && !way::can_approve(definition, from, Some(node))
            && dropped::is_not_asked(ctx, node)
    };
    let is_inside = || {
        let Some(ended) = interrupted(ctx, spot).filter(|it| it.region.is_some()) else {
            return false;
        };
        let mut standing = state.visits_that_stand().into_iter().map(|it| it.1);
        let scope = standing.rfind(|it| it.region == ended.region);
        was_ahead(ctx, (step, node), (scope, ended.region))
    };
    !state.is_step_of_other_runs(step, spot.branch)
        && ((event_behind(ctx, spot).is_some()
            && (waits_at(ctx, (step, node), visit) || is_before()))
            || is_inside())
}

fn waits_at(ctx: &Ctx<'_>, (step, node): (LocalId, ElementIndex), visit: &Visit) -> bool {
    visit.element == node && visit.number > ctx.state().account().visits_before(step)
}

/// True if the tokens of a sub-process, or else of the instance, were at a step or on their way to it when they were ended.
fn was_ahead(
    ctx: &Ctx<'_>,
    step: (LocalId, ElementIndex),
    (scope, region): (Option<&Visit>, Option<LocalId>),
) -> bool {
    let is_there = |it: &&Visit| (it.element == step.1 && it.left == 0) || waits_at(ctx, step, it);
    visits_in(ctx, region, u64::MAX).iter().any(is_there)
        || never_reached(ctx, scope).contains(&step.1)
}

/// The people of such steps in what a visit has called. An error that the called process has thrown cuts off nothing.
fn in_call(ctx: &Ctx<'_>, spot: Spot) -> Vec<String> {
    let visit = spot.visit(ctx.state());
    let broken_off = ctx.state().account().broken_off(visit);
    let is_whole = broken_off.is_some_and(|it| !it.is_by_error);
    let read = |there: &Ctx<'_>| {
        let (state, whole) = (there.state(), (None, Some(Instance::ROOT_REGION)));
        let ahead = state
            .inserted()
            .iter()
            .filter(|(id, it)| is_whole && was_ahead(there, (**id, it.element), whole));
        let branches = &state.region(Instance::ROOT_REGION).branches;
        let earlier = branches.iter().flat_map(|it| on_way(there, *it)).flat_map(|it| it.people);
        Vec::from_iter(ahead.flat_map(|it| it.1.users.clone()).chain(earlier))
    };
    let children = visit.called.iter().copied().chain(broken_off.map(|it| it.child));
    let mut people =
        Vec::from_iter(children.filter_map(|it| called::inside(ctx, it, read)).flatten());
    people.sort_unstable();
    people.dedup();
    people
}
