//! What an earlier approval can't have answered, here or in called processes: what was said after it, or beside it.

use bpmn::{Dedupe, ElementIndex};

use super::{Desk, earlier_work};
use crate::account::weight::{self, Weight};
use crate::account::{Point, called, can_approve};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::instance::{Instance, Visit};
use crate::is_yes;
use crate::key::LocalId;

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
            false => dedupe != Dedupe::All,
        })
    };
    let way = earlier_work::on_the_way(state, desk.branch);
    way.iter().any(|spot| {
        let visit = spot.visit(state);
        let is_later = visit.done.as_ref().map_or(visit.gave, |it| it.revision) > approved_at;
        let leads_to = |branch: LocalId| earlier_work::on_the_way(state, branch).contains(spot);
        let is_next_round = |other: &Spot| {
            let again = other.visit(state);
            again.element == visit.element && again.number > visit.number && leads_to(other.branch)
        };
        let would_overrule = || {
            can_approve(ctx.model.definition(), Point::In(desk.element), Some(visit.element))
                && !way.iter().any(is_next_round)
        };
        (is_later && in_calls(ctx, visit, &comes_between))
            || (objects(ctx, visit) && (is_later || !leads_to(branch)) && would_overrule())
    })
}

/// True if a task or a call has ended with a refusal, or with another word that the file has a use for.
fn objects(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let objects_there = |there: &Ctx<'_>| {
        let means_more = |word: &str| {
            let decisions = there.state().decisions().iter();
            let mut said = decisions.filter(|it| it.decision.as_deref() == Some(word));
            said.any(|it| is_objection(there, it.element, word))
                || weight::of_call(ctx, visit.element, word) != Weight::Plain
        };
        called::refuses(there)
            || there.state().decision_of(Instance::ROOT_BRANCH).is_some_and(means_more)
    };
    let word = visit.done.as_ref().and_then(|it| it.decision.as_deref());
    word.is_some_and(|it| is_objection(ctx, visit.element, it))
        || in_calls(ctx, visit, &objects_there)
}

fn is_objection(ctx: &Ctx<'_>, node: ElementIndex, word: &str) -> bool {
    !is_yes(word)
        && (weight::is_known(ctx, node, word) || weight::of(ctx, node, word) != Weight::Plain)
}

/// True if this holds for an instance that a visit has called, or for one below that, or if nobody can tell.
fn in_calls(ctx: &Ctx<'_>, visit: &Visit, holds: &dyn Fn(&Ctx<'_>) -> bool) -> bool {
    let broken_off = ctx.state().account().broken_off(visit).map(|it| it.child);
    let holds_there = |there: &Ctx<'_>| {
        let mut visits = there.state().visits_that_stand().into_iter();
        holds(there) || visits.any(|(_, it)| in_calls(there, it, holds))
    };
    let mut children = visit.called.iter().copied().chain(broken_off);
    children.any(|child| called::inside(ctx, child, holds_there).unwrap_or(true))
}
