//! What was said after an approval, here or in called processes. The approval can't have answered that.

use std::collections::BTreeSet;

use bpmn::Dedupe;

use super::{Desk, earlier_work};
use crate::account::weight::{self, Weight};
use crate::account::{Point, called, can_approve};
use crate::ctx::Ctx;
use crate::instance::{Instance, Visit};
use crate::{is_refusal, is_yes};

/// True if the approval that a person gave at a revision may not count for this task.
pub(super) fn needs_new_answer(
    desk: &Desk<'_, '_>,
    dedupe: Dedupe,
    person: &str,
    approved_at: u64,
) -> bool {
    let (ctx, mut seen) = (desk.ctx, BTreeSet::new());
    let comes_between = |there: &Ctx<'_>| {
        let mut decisions = there.state().decisions().iter().filter(|it| it.undone.is_none());
        decisions.any(|it| match it.operator == person {
            true => it.decision.as_deref().is_some_and(|it| !is_yes(it)),
            false => dedupe != Dedupe::All,
        })
    };
    let ended_at = |visit: &Visit| visit.done.as_ref().map_or(visit.gave, |it| it.revision);
    let way = earlier_work::on_the_way(ctx.state(), desk.branch);
    way.into_iter().filter(|it| ended_at(it) > approved_at).any(|visit| {
        let is_last_round = seen.insert(visit.element);
        let would_overrule =
            || can_approve(ctx.model.definition(), Point::In(desk.element), Some(visit.element));
        in_calls(ctx, visit, &comes_between)
            || (is_last_round && objects(ctx, visit) && would_overrule())
    })
}

/// True if a task or a call has ended with a refusal, or with a word that asks for more people.
fn objects(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let node = visit.element;
    let word = visit.done.as_ref().and_then(|it| it.decision.as_deref());
    let objects_there = |there: &Ctx<'_>| {
        let word = there.state().decision_of(Instance::ROOT_BRANCH);
        called::refuses(there)
            || word
                .is_some_and(|it| is_refusal(it) || weight::of_call(ctx, node, it) == Weight::Asks)
    };
    word.is_some_and(|it| is_refusal(it) || weight::of(ctx, node, it) == Weight::Asks)
        || in_calls(ctx, visit, &objects_there)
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
