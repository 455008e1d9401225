//! Finds the people for a task that the flow returned to.

use std::sync::Arc;

use bpmn::{Approval, Mode, ReturnParticipant};

use super::rules_of;
use super::target::{Spot, dones};
use crate::account::{called, rests};
use crate::approval::lost_refusals::refuses;
use crate::approval::{self, earlier_call};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::instance::{Task, Transition, Visit, WorkItem};
use crate::{ClosedHow, ItemState, people};

/// The people of a task to which somebody sends the flow with these variables.
pub(super) fn for_move(ctx: &Ctx<'_>, spot: Spot, variables: &Variables) -> Option<Arc<Task>> {
    let (state, node) = (ctx.state(), spot.visit(ctx.state()).element);
    let is_new_value = variables.iter().any(|(name, value)| {
        state.variable(spot.branch, name) != Some(value) && rests::guards(ctx, node, name)
    });
    let find = if is_new_value { for_new_value } else { of };
    find(ctx, spot, rules_of(ctx, node))
}

/// The same when a task is asked about a changed value. A new value is for those whom the rules mean, so these search
/// again if somebody else has decided, or one of them was taken out.
pub(super) fn for_new_value(ctx: &Ctx<'_>, spot: Spot, rules: &Approval) -> Option<Arc<Task>> {
    let (vote, visit) = (of(ctx, spot, rules)?, spot.visit(ctx.state()));
    let Some(done) = &visit.done else { return Some(vote) };
    let mut named =
        done.vote.iter().flat_map(|it| it.items.values()).filter(|it| it.added.is_none());
    let stays = named.all(|it| it.state != ItemState::Closed(ClosedHow::Removed))
        && !people::mean_others_than(ctx, (spot.branch, visit.element), rules, &vote);
    stays.then_some(vote)
}

/// The people of a task that the flow returned to, by its own rules: everybody of its last round,
/// or those who did not approve. None means that the rules of the node search again: if everybody
/// competes for the task again, if nobody was asked before, if a temporary step rejected the node, or if a new version
/// needs further people.
/// People who may no longer act are left out when the task opens.
pub(super) fn of(ctx: &Ctx<'_>, spot: Spot, rules: &Approval) -> Option<Arc<Task>> {
    if rules.back.participant == ReturnParticipant::Compete {
        return None;
    }
    let visit = spot.visit(ctx.state());
    let task = last_round(ctx, visit, rules)?;
    let needs_more = rules.mode != Mode::Any
        && ctx.state().was_migrated()
        && people::mean_more_than(ctx, (spot.branch, visit.element), rules, &task);
    (!needs_more).then_some(task)
}

fn last_round(ctx: &Ctx<'_>, visit: &Visit, rules: &Approval) -> Option<Arc<Task>> {
    let Some(done) = visit.done.as_deref() else {
        let mut handlers: Vec<String> = Vec::new();
        for name in dones(ctx.state(), visit).iter().flat_map(|done| &done.handlers) {
            if !handlers.contains(name) {
                handlers.push(name.clone());
            }
        }
        return (!handlers.is_empty()).then(|| approval::of_people(&handlers));
    };
    let has_refused = |item: &WorkItem| {
        let is_own = |it: &Transition| {
            refuses(it) && ctx.state().is_place_of(visit.element, item, &it.operator)
        };
        let in_call = |there: &Ctx<'_>| {
            earlier_call::same_node(ctx, visit.element, there)
                .is_some_and(|it| there.state().decisions().at(it).any(is_own))
        };
        ctx.state().decisions().at(visit.element).any(is_own)
            || earlier_call::all(ctx)
                .into_iter()
                .any(|it| called::inside(ctx, it, in_call) != Some(false))
    };
    approval::anew(rules, done, &has_refused).filter(|_| !done.is_of_step())
}
