//! What an earlier approval can't have answered, here or in called processes: what was said after it, or beside it.

use bpmn::{Dedupe, ElementIndex};

use super::{Desk, earlier_work};
use crate::account::weight::{self, Weight};
use crate::account::{Point, called, can_approve, can_reach, choices, interrupted};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::instance::{Instance, Transition, Visit};
use crate::key::LocalId;
use crate::{is_refusal, is_yes};

/// True if the approval that a person gave in a branch and at a revision may not count for this task.
pub(super) fn needs_new_answer(
    desk: &Desk<'_, '_>,
    dedupe: Dedupe,
    person: &str,
    (branch, approved_at): (LocalId, u64),
) -> bool {
    let (ctx, state) = (desk.ctx, desk.ctx.state());
    let comes_between = |there: &Ctx<'_>| {
        let mut decisions = there.state().decisions().iter().filter(|it| it.undone.is_none());
        decisions.any(|it| match it.operator == person {
            true => it.decision.as_deref().is_some_and(|it| !is_yes(it)),
            false => dedupe != Dedupe::All || is_refusal_for(there.state(), it, person),
        })
    };
    let way = earlier_work::on_the_way(state, desk.branch);
    way.iter().any(|spot| {
        let visit = spot.visit(state);
        let is_later = visit.done.as_ref().map_or(visit.gave, |it| it.revision) > approved_at;
        let would_overrule = || {
            visit.element == desk.element
                || can_approve(ctx.model.definition(), Point::In(desk.element), Some(visit.element))
        };
        let has_refused = visit.decided.iter().any(|it| is_refusal_for(state, it, person));
        (is_later && at_any_depth(ctx, visit, &comes_between))
            || (has_refused && !leads_to(state, *spot, branch))
            || ((objects(ctx, &way, *spot) || has_escalated(ctx, *spot, desk.element))
                && (is_later || !leads_to(state, *spot, branch))
                && would_overrule())
    })
}

/// True if somebody has since said anything but yes at this task, or has refused in the place of a person.
pub(super) fn is_opposed(desk: &Desk<'_, '_>, person: &str, since: u64) -> bool {
    let state = desk.ctx.state();
    // A vote counts here even if it did not change the result of its task, or was undone.
    state.decisions().after(since).any(|it| {
        (it.element == desk.element && it.decision.as_deref().is_some_and(|it| !is_yes(it)))
            || (it.undone.is_none() && it.operator != person && is_refusal_for(state, it, person))
    })
}

/// True for a refusal of a person, or of somebody who has had their place.
fn is_refusal_for(state: &Instance, vote: &Transition, person: &str) -> bool {
    vote.decision.as_deref().is_some_and(is_refusal)
        && state.in_same_place(vote.element, &vote.operator).any(|it| it == person)
}

/// True if an event has cut off an approver, and only that leads to a task.
fn has_escalated(ctx: &Ctx<'_>, spot: Spot, task: ElementIndex) -> bool {
    let host = spot.visit(ctx.state()).element;
    let is_its_approver = |it| ctx.model.is_inside(it, host) && choices::is_approver(ctx, it);
    interrupted::event_behind(ctx, spot).is_some()
        && ctx.model.indices().any(is_its_approver)
        && !can_reach(ctx.model.definition(), [Point::Out(host)], Some(host))
            .contains(&Point::In(task))
}

fn leads_to(state: &Instance, spot: Spot, branch: LocalId) -> bool {
    earlier_work::on_the_way(state, branch).contains(&spot)
}

/// True if a task or a call has ended with a refusal, or with another word that the file has a use for, and has had
/// no further decision on this way.
fn objects(ctx: &Ctx<'_>, way: &[Spot], spot: Spot) -> bool {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let is_objection = |word: &str| {
        !is_yes(word)
            && (weight::is_known(ctx, visit.element, word)
                || weight::of(ctx, visit.element, word) != Weight::Plain)
    };
    let objects_there = |there: &Ctx<'_>| {
        let way = earlier_work::on_the_way(there.state(), Instance::ROOT_BRANCH);
        let handed_back = there.state().decision_of(Instance::ROOT_BRANCH);
        called::refuses(there)
            || handed_back
                .is_some_and(|it| weight::of_call(ctx, visit.element, it) != Weight::Plain)
            || way.iter().any(|it| objects(there, &way, *it))
    };
    let is_next_round = |other: &Spot| {
        let again = other.visit(state);
        again.element == visit.element
            && again.number > visit.number
            && (again.done.is_some() || !again.called.is_empty())
            && leads_to(state, spot, other.branch)
    };
    let word = visit.done.as_ref().and_then(|it| it.decision.as_deref());
    (word.is_some_and(is_objection) || in_call(ctx, visit, &objects_there))
        && !way.iter().any(is_next_round)
}

/// True if this holds for an instance that a visit has called, or for one below that.
fn at_any_depth(ctx: &Ctx<'_>, visit: &Visit, holds: &dyn Fn(&Ctx<'_>) -> bool) -> bool {
    in_call(ctx, visit, &|there| {
        let mut visits = there.state().visits_that_stand().into_iter();
        holds(there) || visits.any(|(_, it)| at_any_depth(there, it, holds))
    })
}

/// True if this holds for an instance that a visit has called, or if that is gone.
fn in_call(ctx: &Ctx<'_>, visit: &Visit, holds: &dyn Fn(&Ctx<'_>) -> bool) -> bool {
    let broken_off = ctx.state().account().broken_off(visit).map(|it| it.child);
    let mut children = visit.called.iter().copied().chain(broken_off);
    children.any(|child| called::inside(ctx, child, holds).unwrap_or(true))
}
