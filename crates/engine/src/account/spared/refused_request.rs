//! If the guard of a payment has refused a request, and that comes round as it was, it does not matter what leads it past
//! the guard.

use bpmn::ElementIndex;

use super::events::{has_beaten_event, is_led_away};
use super::{LastWord, spots};
use crate::account::paid_before::rounds::is_key_of_payment;
use crate::account::{Point, by_people, calls, choices, objections, rests, way};
use crate::approval::earlier_call;
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::instance::{Activity, Visit};
use crate::key::LocalId;
use crate::model::readers;

/// True if the skip, choice or end of a visit has left out such a guard. A line back that the file draws counts only if the
/// initiator or a clerk has sent the request again, and nobody has mended anything. Else it may lead to the next item, or to somebody
/// who decides anew.
pub(super) fn is_passed_by(ctx: &Ctx<'_>, word: LastWord, spot: Spot) -> bool {
    let visit = spot.visit(ctx.state());
    let lead_there = |flows: &[_]| way::leads_to(ctx.model.definition(), flows, word.node);
    let leaves_out = visit.element == word.node
        || has_beaten_event(ctx, word, visit)
        || (lead_there(&choices::would_take(ctx, spot.branch, visit, None))
            && visit.decision.as_ref().is_some_and(|it| !lead_there(&it.flows)));
    let had_rework: Since<'_> = &|ctx, word, _| {
        let mut visits = spots(ctx.state()).map(|it| it.visit(ctx.state()));
        earlier_call::with_initiator_at(ctx.state()) > word.at
            || visits.any(|it| it.gave > word.at && is_rework(ctx, word, it))
    };
    // An event answers nothing, whatever was mended.
    let is_by_event = is_led_away(ctx, word, spot);
    let is_sent_again = || {
        since(ctx, word, spot.branch, had_rework)
            && (is_by_event || !since(ctx, word, spot.branch, &is_mended))
    };
    (leaves_out || is_by_event)
        && binds(ctx, word, spot.branch)
        && (objections::has_sent_back(ctx, word.node) || is_sent_again())
}

/// True if such a guard is left out, and in a call nobody has mended anything there either.
pub(super) fn is_as_it_was(ctx: &Ctx<'_>, word: LastWord, spot: Spot) -> bool {
    is_passed_by(ctx, word, spot)
        && !since(ctx, word, spot.branch, &is_mended)
        && !(word.earlier.is_some() && is_mended(ctx, word, spot.branch))
}

/// True if people have changed something since a word. Approvers on the way to its node mend nothing.
fn is_mended(ctx: &Ctx<'_>, word: LastWord, branch: LocalId) -> bool {
    let is_on_way = |task: ElementIndex| {
        choices::is_asking(ctx.element(task))
            && way::straight_on(ctx.model.definition(), Point::Out(task))
                .contains(&Point::In(word.node))
    };
    let is_by_approver = |name: &str| {
        let task = ctx.state().writer_of(name).and_then(|it| by_people::written_at(ctx, it));
        task.is_some_and(is_on_way)
            && by_people::are_only_approvers(ctx, (word.node, word.at), name)
    };
    let changed = rests::changed(ctx.state(), branch, word.at, 0);
    changed.iter().any(|it| by_people::have_set(ctx, &it.name) && !is_by_approver(&it.name))
}

/// True if somebody has done a task that is no approval, whose word no line reads, and from which the request can come back to the node.
fn is_rework(ctx: &Ctx<'_>, word: LastWord, visit: &Visit) -> bool {
    let (definition, task) = (ctx.model.definition(), visit.element);
    visit.done.is_some()
        && !choices::is_approver(ctx, task)
        && readers::words_behind(ctx.model, task).is_empty()
        && way::can_reach(definition, [Point::Out(task)], None).contains(&Point::In(word.node))
        && way::can_approve(definition, Point::Out(word.node), Some(task))
}

/// True if the guard of a payment has refused the request that a branch has.
pub(super) fn binds(ctx: &Ctx<'_>, word: LastWord, branch: LocalId) -> bool {
    word.is_refusal
        && choices::is_guard(ctx, word.node)
        && calls::has_payment_behind(ctx, word.node)
        && !is_new_request(ctx, word, branch)
}

/// True if a payment is for another item, or something has changed that could answer a refusal.
pub(super) fn is_new_request(ctx: &Ctx<'_>, word: LastWord, branch: LocalId) -> bool {
    let has_changed: Since<'_> = &|ctx, word, branch| {
        let changed = rests::changed(ctx.state(), branch, word.at, 0);
        !objections::has_same_values(ctx, branch, word.node, word.at)
            || changed.iter().any(|it| is_key_of_payment(ctx, &it.name))
    };
    word.earlier.is_some_and(|it| !earlier_call::with_same_request(ctx, word.node).contains(&it))
        || since(ctx, word, branch, has_changed)
}

/// Says whether something has happened since a word.
type Since<'s> = &'s dyn Fn(&Ctx<'_>, LastWord, LocalId) -> bool;

/// Asks that in the instance that has come round. For a word in an earlier instance of a call, that is a caller.
fn since(ctx: &Ctx<'_>, word: LastWord, branch: LocalId, has_happened: Since<'_>) -> bool {
    let in_caller = |caller: &Ctx<'_>, call: &Activity| {
        since(caller, word.in_caller(caller, call).unwrap_or(word), call.branch, has_happened)
    };
    match word.earlier {
        Some(_) => calls::in_caller(ctx, in_caller) == Some(true),
        None => has_happened(ctx, word, branch),
    }
}
