//! A skip is no decision. An approval from an earlier round of that node still rests on its values.

use std::sync::Arc;

use bpmn::{ElementIndex, OnSelf};
use expr::Value;

use super::rests::her_values;
use super::{objections, refusals, rests, way};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::event::{Automatic, DebtKind};
use crate::instance::{Carried, DECISION, ItemState, Task, Visit};
use crate::key::LocalId;
use crate::model;

fn is_skip(visit: &Visit) -> bool {
    visit.done.as_ref().is_some_and(|it| it.automatic == Some(Automatic::Skipped))
}

/// The approval that stands at the node of a skip, and its guarded variables that have changed since.
fn earlier<'c>(
    ctx: &'c Ctx<'_>,
    branch: LocalId,
    skip: &Visit,
) -> Option<(&'c Visit, Vec<Arc<str>>)> {
    let (state, node) = (ctx.state(), skip.element);
    if !is_skip(skip) || skip.number < 2 {
        return None;
    }
    let way = state.way().into_iter().filter(|it| {
        !state.is_of_another_run(it.0, branch)
            && !way::are_apart(ctx.model.definition(), state, it.0, branch)
    });
    let visits = way.map(|(branch, index)| Spot { branch, index }.visit(state));
    let decided = visits.filter(|it| it.element == node && it.done.is_some() && !is_skip(it));
    let last = decided.max_by_key(|it| it.number).filter(|it| !refusals::is_refused(ctx, it))?;
    let changed = rests::changed(state, branch, last.left, 0).into_iter().map(|it| it.name);
    Some((last, changed.filter(|it| rests::guards(ctx, node, it)).collect()))
}

/// True for a skip of a node whose earlier approval was for other values.
pub(super) fn has_lapsed(ctx: &Ctx<'_>, spot: Spot) -> bool {
    earlier(ctx, spot.branch, spot.visit(ctx.state())).is_some_and(|it| !it.1.is_empty())
}

/// The variables that outdate a skip, also that of the initiator's place.
pub(super) fn outdated_by(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Vec<Arc<str>> {
    [of_earlier_approval(ctx, branch, visit), of_initiator(ctx, branch, visit)].concat()
}

/// The guarded variables that have changed since her run or level was skipped, if `onSelf` would not speak for her now.
/// The rules of the node no longer tell whose turn that was, so its result does.
fn of_initiator(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Vec<Arc<str>> {
    let (state, node) = (ctx.state(), visit.element);
    let at = visit.done.as_deref().and_then(|done| {
        let of_place = done.vote.as_deref().and_then(passed_for_her_at);
        of_place.or((done.automatic == Some(Automatic::Initiator)).then_some(done.revision))
    });
    let Some(at) = at.filter(|_| is_no_longer_hers(ctx, branch, node)) else { return Vec::new() };
    let waived = state.account().waived_at(DebtKind::Value, visit.gave).unwrap_or(0);
    let changed = rests::changed(state, branch, at.max(waived), 0).into_iter();
    changed.map(|it| it.name).filter(|it| rests::guards_source_of(ctx, node, it)).collect()
}

/// True if the earlier task that a branch has gone back to has such a place. Its people are then chosen anew.
pub(crate) fn has_outdated_place(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> bool {
    let state = ctx.state();
    let earlier = state.branch(branch).readmission.iter().flat_map(|it| &it.vote);
    let mut people = earlier.flat_map(|it| it.items.values()).filter_map(|it| it.person());
    rules_of(ctx, node).on_self == OnSelf::Skip
        && people.any(|it| state.initiator() == Some(it))
        && is_no_longer_hers(ctx, branch, node)
}

fn is_no_longer_hers(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> bool {
    objections::has_turns(ctx, node) && her_values::has_others(ctx, branch, node)
}

/// When `onSelf` approved the initiator's place in a task.
fn passed_for_her_at(task: &Task) -> Option<u64> {
    task.items.values().find_map(|it| {
        let ItemState::Decided { revision, carried, .. } = &it.state else { return None };
        let (Carried::Automatic(why) | Carried::Before(Some(why))) = carried.as_ref()? else {
            return None;
        };
        (*why == Automatic::Initiator).then_some(*revision)
    })
}

/// The variables that outdate such an approval, unless a new request would skip the node too.
fn of_earlier_approval(ctx: &Ctx<'_>, branch: LocalId, skip: &Visit) -> Vec<Arc<str>> {
    let Some((approval, mut names)) = earlier(ctx, branch, skip) else { return Vec::new() };
    let waived = ctx.state().account().waived_at(DebtKind::Value, skip.gave).unwrap_or(0);
    names.retain(|it| ctx.state().changed_at(it) > waived);
    if names.is_empty() || holds_for_new_request(ctx, branch, approval) {
        Vec::new()
    } else {
        names
    }
}

/// True if `autoSkip` would leave the node of an approval out for the present values of the request. Decisions do not
/// count, and flags and counts are as they were before the approval.
pub(crate) fn holds_for_new_request(ctx: &Ctx<'_>, branch: LocalId, approval: &Visit) -> bool {
    let (state, node) = (ctx.state(), approval.element);
    let Some(condition) = &rules_of(ctx, node).auto_skip else { return false };
    let mut values = Variables::from([DECISION, DECISIONS].map(|it| (it.into(), Value::Null)));
    let first_vote = approval.decided.iter().map(|it| it.revision).fold(approval.gave, u64::min);
    for it in rests::changed(state, branch, first_vote.saturating_sub(1), 0) {
        let mut results = ctx.model.definition().elements.iter().flat_map(model::results);
        let is_entered = it.is_by_initiator && !results.any(|result| *result == *it.name);
        if !is_entered && !rests::guards_source_of(ctx, node, &it.name) {
            values.insert(it.name.clone(), it.old().cloned().unwrap_or(Value::Null));
        }
    }
    evaluate::value_with(ctx, branch, condition, &values) == Ok(Value::Bool(true))
}
