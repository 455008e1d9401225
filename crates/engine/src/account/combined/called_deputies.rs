//! A call can decide in the place of a task that an event has ended, but only if all in it agree.

use std::collections::BTreeMap;

use crate::account::interrupted::has_approved;
use crate::account::{Point, called, choices, objections, way, words};
use crate::ctx::Ctx;
use crate::instance::Visit;

/// True if each task of the instances that a visit has called has approved in the end, or has a deputy who has. The
/// initiator may have done a task that is no approval.
pub(super) fn all_agree(ctx: &Ctx<'_>, call: &Visit) -> bool {
    let agree_in = |there: &Ctx<'_>| {
        let mut asked = there.state().visits_that_stand();
        asked.retain(|(_, it)| it.region.is_none() && choices::asks_people(there, it.element));
        // A later round answers an earlier one, but no level of a chain answers another.
        let turn = |it: &Visit| objections::has_turns(there, it.element).then_some(it.number);
        let last = BTreeMap::from_iter(
            asked.iter().map(|&(branch, it)| ((branch, it.element, turn(it)), it)),
        );
        last.into_values().all(|it| match &it.done {
            Some(done) if way::is_unmarked(there.element(it.element)) => {
                done.automatic.is_none() && words::is_approval(done.decision.as_deref())
            }
            Some(_) => has_approved(there, it),
            None if it.called.is_empty() => asked.iter().any(|other| stands_in(there, other.1, it)),
            None => all_agree(there, it),
        })
    };
    call.called.iter().all(|it| called::inside(ctx, *it, agree_in) == Some(true))
}

/// True for an approval to which only the event of a task has led. A clerk stands in for no approver.
fn stands_in(ctx: &Ctx<'_>, other: &Visit, task: &Visit) -> bool {
    let leads_there =
        |from| way::straight_on(ctx.model.definition(), from).contains(&Point::In(other.element));
    let is_clerks = |it: &Visit| way::is_unmarked(ctx.element(it.element));
    other.gave > task.gave
        && other.element != task.element
        && (is_clerks(task) || !is_clerks(other))
        && has_approved(ctx, other)
        && leads_there(Point::In(task.element))
        && !leads_there(Point::Out(task.element))
}
