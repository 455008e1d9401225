//! Transfer, delegate and resolve: the holder of a work item gives it to another person, for ever
//! or for a time.
//!
//! A delegated work item has a stack of duties: the people who get it back. Its holder helps and
//! does not decide. However long the chain of helpers is, resolving gives the item back to the
//! first owner at once. If the node says so, it goes back to the previous person instead. If a
//! helper transfers the item, another helper takes over, and the duties stay the same.

use super::absent_holder::assigned;
use super::decide::{change_item, rules_of};
use super::permissions::{check_person, refused};
use crate::back;
use crate::command::{Operator, Variables};
use crate::ctx::Ctx;
use crate::data::fields;
use crate::data::fields::examine::Occasion;
use crate::data::form::written;
use crate::event::{Assigned, AssignedHow, ItemChange};
use crate::instance::{Duty, WorkItem};
use crate::key::LocalId;
use crate::operation::{check_text, check_variables};
use crate::people::{Opening, Seat};
use crate::rejection::Rejection;

/// Refuses a decision by a helper, because only the owner decides.
pub(crate) fn check_owner(item: &WorkItem) -> Result<(), Rejection> {
    match item.duties.first() {
        Some(duty) => Err(Rejection::TaskDelegated { owner: duty.owner.clone() }),
        None => Ok(()),
    }
}

/// Gives a work item to another person, who keeps it. Its place in the task and its duties stay the
/// same. The previous holder has no further part in it, so the candidates who could have claimed it
/// are removed too.
pub(crate) fn transfer(
    ctx: &mut Ctx<'_>,
    item: LocalId,
    operator: &Operator,
    to: &str,
    note: Option<&str>,
) -> Result<(), Rejection> {
    check_text(ctx, "the note", note.unwrap_or(""))?;
    let (found, seat) = check_hands(ctx, "transfer", item, operator, to)?;
    let duties = found.duties.clone();
    let assigned = Assigned { duties, ..assigned(AssignedHow::Transferred, seat, note) };
    assign(ctx, item, assigned, &operator.user);
    Ok(())
}

/// Asks another person to help with a work item. It goes back to the person who asks.
pub(crate) fn delegate(
    ctx: &mut Ctx<'_>,
    item: LocalId,
    operator: &Operator,
    to: &str,
    note: Option<&str>,
) -> Result<(), Rejection> {
    check_text(ctx, "the note", note.unwrap_or(""))?;
    let helpers_max = ctx.limits.helpers_max;
    if ctx.state().item(item).is_some_and(|(_, found)| found.duties.len() >= helpers_max) {
        return Err(Rejection::OperationNotPossible {
            operation: "delegate",
            reason: format!("{helpers_max} helpers stand between it and its owner; resolve it"),
        });
    }
    let (found, seat) = check_hands(ctx, "delegate", item, operator, to)?;
    let mut duties = found.duties.clone();
    duties.push(Duty { owner: operator.user.clone(), since: ctx.now });
    let mut assigned = Assigned { duties, ..assigned(AssignedHow::Delegated, seat, note) };
    if assigned.assignee.is_some() {
        // Once the item has come back, its owner may still give it back to the candidates.
        assigned.candidate_users.clone_from(&found.data.candidate_users);
        assigned.candidate_groups.clone_from(&found.data.candidate_groups);
    }
    assign(ctx, item, assigned, &operator.user);
    Ok(())
}

/// Gives a delegated work item back, with an opinion and variables: to its first owner, or to the
/// person who asked if the node says so. A person who gets it back later can also use this to take
/// it back.
pub(crate) fn resolve(
    ctx: &mut Ctx<'_>,
    item: LocalId,
    operator: &Operator,
    opinion: Option<&str>,
    variables: &Variables,
) -> Result<(), Rejection> {
    check_text(ctx, "the opinion", opinion.unwrap_or(""))?;
    let (id, found) = ctx.state().item(item).ok_or(Rejection::TaskNotOpen(item))?;
    let activity = ctx.state().activity(id).ok_or(Rejection::TaskNotOpen(item))?;
    let (branch, element) = (activity.branch, activity.element);
    let own = found.duties.iter().position(|duty| duty.owner == operator.user);
    let kept = if let Some(own) = own {
        own
    } else if rules_of(ctx.model, activity).resolves_stepwise {
        found.duties.len().saturating_sub(1)
    } else {
        0
    };
    let owner = found.duties.get(kept).ok_or(Rejection::NotDelegated(item))?.owner.clone();
    let duties = found.duties[..kept].to_vec();
    let (users, groups) = (found.data.candidate_users.clone(), found.data.candidate_groups.clone());
    let variables = &written(ctx, id, variables)?;
    fields::check_work(ctx, id, Occasion::Change, variables)?;
    check_variables(ctx, ctx.place_of_results(branch, element), variables)?;
    let seat = opening(ctx, id, item)?.seat(ctx, &owner)?;
    let mut assigned = Assigned { duties, ..assigned(AssignedHow::Resolved, seat, opinion) };
    if assigned.assignee.is_some() {
        (assigned.candidate_users, assigned.candidate_groups) = (users, groups);
    }
    assign(ctx, item, assigned, &operator.user);
    ctx.bring(branch, element, variables);
    Ok(())
}

/// Refuses unless the operator has the work item and `to` can get it. Returns the work item and the
/// person who gets it.
fn check_hands<'s>(
    ctx: &'s Ctx<'_>,
    operation: &'static str,
    item: LocalId,
    operator: &Operator,
    to: &str,
) -> Result<(&'s WorkItem, Seat), Rejection> {
    let (id, found) = ctx.state().item(item).ok_or(Rejection::TaskNotOpen(item))?;
    // A temporary step follows the rules of its node here.
    if ctx.state().activity(id).is_some_and(|it| !back::rules_of(ctx, it.element).transferable) {
        let reason = "the node's rules forbid it (transferable is false)".to_owned();
        return Err(Rejection::OperationNotPossible { operation, reason });
    }
    if found.data.assignee.as_deref() != Some(operator.user.as_str()) {
        return Err(refused(operator, "is not the assignee of the task; claim it first"));
    }
    check_person(ctx, to)?;
    if to == operator.user {
        let reason = "has it already";
        return Err(Rejection::AssigneeNotAllowed { user: to.to_owned(), reason });
    }
    if found.duties.iter().any(|duty| duty.owner == to) {
        return Err(Rejection::DuplicateApprover { user: to.to_owned() });
    }
    Ok((found, opening(ctx, id, item)?.seat(ctx, to)?))
}

/// An open work item that another person is about to get.
pub(super) fn opening<'c>(
    ctx: &'c Ctx<'_>,
    id: LocalId,
    item: LocalId,
) -> Result<Opening<'c>, Rejection> {
    let activity = ctx.state().activity(id).ok_or(Rejection::TaskNotOpen(id))?;
    let task = ctx.state().task(id).ok_or(Rejection::TaskNotOpen(id))?;
    Ok(Opening::of(activity.element, task, item))
}

/// Records that a work item has a new holder.
pub(super) fn assign(ctx: &mut Ctx<'_>, item: LocalId, assigned: Assigned, by: &str) {
    change_item(ctx, item, ItemChange::Assigned(assigned), Some(by));
}
