//! A change voids votes, and when the engine goes back by itself, an open task ends with its votes. Silence does
//! not overrule a refusal among them.

use std::collections::BTreeSet;

use super::earlier_call;
use crate::ctx::Ctx;
use crate::event::{BackKind, UndoneBy};
use crate::instance::Transition;
use crate::is_refusal;
use crate::key::LocalId;

/// The people who have lost a refusal at the node of a task, and have no newer decision there. It does not matter
/// who has their work items now.
pub(crate) fn objectors(ctx: &Ctx<'_>, task: LocalId) -> BTreeSet<String> {
    let (state, open) = (ctx.state(), &ctx.state().activities()[&task]);
    let is_again = state.account().asked_again().any(|it| it == open.element);
    let is_of_round = |it: &&Transition| is_again || it.revision > open.revision;
    let own = state.decisions().iter().filter(|it| it.element == open.element).filter(is_of_round);
    let earlier = earlier_call::decisions_at(ctx, open.element);
    let mut objectors = BTreeSet::new();
    for it in earlier.iter().chain(own).filter(|it| !is_retracted(it)) {
        match it.decision.as_deref().is_some_and(is_refusal) {
            true => objectors.insert(it.operator.clone()),
            false => objectors.remove(&it.operator),
        };
    }
    let votes = state.votes_of(task);
    objectors.retain(|person| votes.iter().all(|it| it.operator != *person));
    objectors
}

/// True if the engine has gone back to before a task, and a refusal may be among the decisions that the instance no
/// longer keeps.
pub(crate) fn may_have_forgotten_one(ctx: &Ctx<'_>, task: LocalId) -> bool {
    let (state, node) = (ctx.state(), ctx.state().activities()[&task].element);
    state.decisions_gap() > 0
        && state.account().has_refusal()
        && state.account().asked_again().any(|it| it == node)
}

fn is_retracted(decision: &Transition) -> bool {
    decision.undone.as_ref().is_some_and(|it| it.operation == UndoneBy::Back(BackKind::Retract))
}
