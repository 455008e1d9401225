//! Branches that non-interrupting events of an activity started. If the visit of the activity is
//! undone, they end, and what they did is undone too.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use super::target::Spot;
use super::{leave, set_aside, undo};
use crate::account::weight::{self, Weight};
use crate::account::{Point, called, calls, choices, is_over, lost_events, still_to_come};
use crate::ctx::Ctx;
use crate::instance::{ActivityState, Instance, Place};
use crate::is_refusal;
use crate::key::LocalId;

/// The reason that a called instance gets if it ends because the activity whose event called it was
/// undone.
const HOST_UNDONE: &str = "the activity whose event led here was undone";

/// Branches that events of these visits started. A branch that was joined with others belongs to
/// their way instead, unless that is the way of the visit itself.
pub(super) fn of(state: &Instance, visits: &[Spot]) -> Vec<LocalId> {
    if state.branches().values().all(|branch| branch.beside.is_none()) {
        return Vec::new();
    }
    let place = |spot: &Spot| {
        let visit = spot.visit(state);
        (visit.element, visit.number)
    };
    let visits: BTreeSet<(ElementIndex, u32)> = visits.iter().map(place).collect();
    let began = state.branches().iter().filter(|(id, branch)| {
        let Some(host) = branch.beside.filter(|host| visits.contains(host)) else { return false };
        let has_joined_its_host = || {
            let host = state.visit_beside(branch.region, host);
            let holder = set_aside::holder(state, **id);
            host.is_some_and(|(host, _)| set_aside::holder(state, host) == holder)
        };
        !branch.path.is_empty() && (!matches!(branch.at, Place::Merged(_)) || has_joined_its_host())
    });
    began.map(|(id, _)| *id).collect()
}

/// These visits, with those of all branches that their events started, and so on.
pub(super) fn with(state: &Instance, mut visits: Vec<Spot>) -> Vec<Spot> {
    let mut from = 0;
    while from < visits.len() {
        let began = of(state, &visits[from..]);
        from = visits.len();
        for later in began.into_iter().flat_map(|branch| leave::visits_from(state, branch, 0)) {
            if !visits.contains(&later) {
                visits.push(later);
            }
        }
    }
    visits
}

/// A node on such a branch whose say would be lost by going back to a visit: it has objected, or it is to
/// decide behind a message or a signal, which nobody sends again.
pub(super) fn lost_say(ctx: &Ctx<'_>, to: Spot) -> Option<ElementIndex> {
    let state = ctx.state();
    state.branches().values().find(|it| it.beside.is_some())?;
    let undone = leave::visits_from(state, to.branch, to.index);
    let own = undone.len();
    let is_lost = |spot: &Spot| {
        holds_request(ctx, *spot)
            || (comes_from_outside(ctx, spot.branch) && leads_to_decider(ctx, *spot))
    };
    with(state, undone).into_iter().skip(own).find(is_lost).map(|it| it.visit(state).element)
}

/// The same for a retract. Nor does that take the open work of a guard whom a timer has called in, or of an approver behind a
/// message who could still stop the payment.
pub(super) fn lost_by_retract(ctx: &Ctx<'_>, to: Spot) -> Option<ElementIndex> {
    let (state, undone) = (ctx.state(), leave::visits_from(ctx.state(), to.branch, to.index));
    let own = undone.len();
    let is_lost = |spot: &Spot| {
        let node = spot.visit(state).element;
        let may_object = || {
            comes_from_outside(ctx, spot.branch)
                && lost_events::may_stop_payment(ctx, node)
                && choices::all(ctx).any(|it| calls::leads_to_payment(ctx, it))
        };
        !is_over(state, *spot) && (choices::is_guard(ctx, node) || may_object())
    };
    let mut beside = with(state, undone).into_iter().skip(own);
    lost_say(ctx, to).or_else(|| beside.find(is_lost).map(|it| it.visit(state).element))
}

/// True for a branch that a message or a signal has started.
fn comes_from_outside(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    let around = ctx.state().branches_around(branch).map(|it| ctx.state().branch(it));
    around.filter(|it| it.beside.is_some()).filter_map(|it| it.path.first()).any(|it| {
        matches!(&ctx.element(it.element).kind, ElementKind::BoundaryEvent { catch, .. }
            if lost_events::is_sent(&catch.triggers))
    })
}

/// True if going straight back from a visit would jump over an activity whose event has given somebody a say. The
/// branch of that event ends with the return, and only the activity can start it again.
pub(super) fn has_say_between(ctx: &Ctx<'_>, to: Spot) -> bool {
    let state = ctx.state();
    let last = state.branch(to.branch).path.len() - 1;
    let mut passed = leave::visits_from(state, to.branch, to.index + 1);
    passed.retain(|it| (it.branch, it.index) != (to.branch, last));
    let own = passed.len();
    let mut beside = with(state, passed).into_iter().skip(own);
    beside.any(|it| holds_request(ctx, it) || leads_to_decider(ctx, it))
}

/// True for an objection beside the flow that stops the request or its payment.
fn holds_request(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let state = ctx.state();
    let may_pay =
        || state.parent().is_some() || choices::all(ctx).any(|it| calls::leads_to_payment(ctx, it));
    objects(ctx, spot) && (ctx.model.is_decisive_beside(spot.visit(state).element) || may_pay())
}

/// True if the result of a visit is no plain approval, or somebody has said so in its open task or in its call.
fn objects(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let is_against =
        |word: &str| is_refusal(word) || weight::of(ctx, visit.element, word) != Weight::Plain;
    let is_last = spot.index + 1 == state.branch(spot.branch).path.len();
    let open = match state.branch(spot.branch).at {
        Place::Activity(id) if is_last => Some(id),
        _ => None,
    };
    let votes = open
        .filter(|it| state.task(*it).is_some())
        .map(|it| state.votes_of(it))
        .unwrap_or_default();
    let child = open.and_then(|it| match &state.activity(it)?.state {
        ActivityState::Call(call) => call.child,
        _ => None,
    });
    let has_refusal = |there: &Ctx<'_>| {
        let mut votes = there.state().decisions().iter().filter(|it| it.undone.is_none());
        votes.any(|it| it.decision.as_deref().is_some_and(is_refusal))
    };
    let result = visit.done.as_ref().and_then(|it| it.decision.as_deref());
    result.into_iter().chain(votes.iter().filter_map(|it| it.decision.as_deref())).any(is_against)
        || (open.is_some() && called::is_failing(ctx, spot.branch))
        || child.is_some_and(|it| called::inside(ctx, it, has_refusal) == Some(true))
}

/// True at a node beside the flow that speaks for the request or calls a guard, and for a token on its way to one.
fn leads_to_decider(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let (state, element) = (ctx.state(), spot.visit(ctx.state()).element);
    let decides = |at: ElementIndex| {
        let calls_guard =
            || state.variables().keys().any(|it| choices::concerns(ctx, at, it, false));
        ctx.model.is_decisive_beside(at)
            || (matches!(ctx.element(at).kind, ElementKind::CallActivity(_))
                && !ctx.model.is_main(at)
                && calls_guard())
    };
    let ahead = || still_to_come(ctx.model.definition(), &[Point::In(element)]).into_iter();
    decides(element) || (!is_over(state, spot) && ahead().any(decides))
}

/// Ends branches whose activities were undone.
pub(super) fn end(ctx: &mut Ctx<'_>, branches: Vec<LocalId>) {
    for branch in branches {
        let began = ctx.state().branch(branch);
        // A branch that started at another of these, or inside something that was closed, has ended
        // with that.
        if !began.path.is_empty() && ctx.state().region(began.region).open {
            undo::end_branch(ctx, branch, HOST_UNDONE);
        }
    }
}
