//! Reassign and handover: an administrator gives the work of one person to another.

use super::absent_holder::{assigned, is_vacant};
use super::decide::take_turns;
use super::delegation::{assign, opening};
use super::permissions::{check_admin, check_person};
use super::steps::is_taken;
use crate::command::{Operator, TaskRef};
use crate::ctx::Ctx;
use crate::event::{Assigned, AssignedHow, IncidentCode, InsertedStep, StepInserted, StepRemoved};
use crate::instance::{Duty, WorkItem};
use crate::key::LocalId;
use crate::operation::{check_bytes, find_item};
use crate::rejection::Rejection;
use bpmn::ElementKind;

/// Gives an open work item to another person. All its duties end; its id stays.
pub(crate) fn reassign(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    task: &TaskRef,
    to: &str,
    reason: Option<&str>,
) -> Result<(), Rejection> {
    check_admin(ctx, operator)?;
    if reason.is_none_or(|reason| reason.trim().is_empty()) {
        return Err(Rejection::ReasonRequired);
    }
    let item = find_item(ctx, task, None)?;
    let (task, found) = ctx.state().item(item).ok_or(Rejection::TaskNotOpen(item))?;
    if !is_reassignable(ctx, task) {
        return Err(Rejection::OperationNotPossible {
            operation: "reassign",
            reason: "the node's rules forbid it (reassignable is false)".to_owned(),
        });
    }
    check_person(ctx, to)?;
    if found.data.assignee.as_deref() == Some(to) && found.duties.is_empty() {
        let reason = "has it already";
        return Err(Rejection::AssigneeNotAllowed { user: to.to_owned(), reason });
    }
    let seat = opening(ctx, task, item)?.seat(ctx, to)?;
    assign(ctx, item, assigned(AssignedHow::Reassigned, seat, reason), &operator.user);
    // This solves the problem that nobody could have it, or only a person who has left.
    ctx.resolve_incidents(|it| it.activity == Some(task) && it.code == IncidentCode::NoParticipant);
    Ok(())
}

fn is_reassignable(ctx: &Ctx<'_>, task: LocalId) -> bool {
    let Some(activity) = ctx.state().activity(task) else { return false };
    match &ctx.element(activity.element).kind {
        ElementKind::UserTask(rules) => rules.rules().reassignable,
        _ => true,
    }
}

/// Gives all open work of one person, and all delegated work that this person gets back, to another
/// person, for example after somebody has left. This includes temporary steps that are still to
/// come. Work that this person may not get stays where it is, with a warning. A repeat finds
/// nothing and changes nothing.
pub(crate) fn handover(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    from: &str,
    to: &str,
    reason: Option<&str>,
) -> Result<(), Rejection> {
    check_admin(ctx, operator)?;
    check_bytes("the name of a user", from.len(), ctx.limits.id_bytes_max)?;
    check_person(ctx, to)?;
    if from == to {
        let reason = "the work is handed over to another person";
        return Err(Rejection::AssigneeNotAllowed { user: to.to_owned(), reason });
    }
    let tasks: Vec<LocalId> = ctx.state().activities().keys().copied().collect();
    for id in tasks {
        let Some(task) = ctx.state().task(id) else { continue };
        let pending = task.items.iter().filter(|(_, item)| item.is_pending());
        let pending: Vec<LocalId> = pending.map(|(item, _)| *item).collect();
        for item in pending {
            hand_over(ctx, operator, id, item, (from, to), reason);
        }
    }
    hand_over_steps(ctx, operator, from, to);
    Ok(())
}

/// Gives one work item from one person to another, if the first person has a part in it.
fn hand_over(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    id: LocalId,
    item: LocalId,
    (from, to): (&str, &str),
    reason: Option<&str>,
) {
    let Some((_, found)) = ctx.state().item(item) else { return };
    let Some(mut assigned) = handed_over(found, from, to, reason) else { return };
    let element = ctx.state().activity(id).map(|activity| activity.element);
    if !is_reassignable(ctx, id) {
        let message = format!("{from} keeps the task: its node's rules forbid to give it away");
        return ctx.warn("NOT_REASSIGNABLE", element, message);
    }
    let was_vacant = is_vacant(found);
    let is_offered = found.owner() != Some(from) && !was_vacant;
    match opening(ctx, id, item).and_then(|opening| opening.seat(ctx, to)) {
        Err(refusal) => {
            let message = format!("{from} keeps the task: {refusal}");
            return ctx.warn(refusal.code(), element, message);
        }
        Ok(seat) if !is_offered && assigned.duties.is_empty() => {
            assigned.assignee = seat.assignee;
            assigned.candidate_users = seat.candidate_users;
            assigned.substituted_from = seat.substituted_from;
        }
        Ok(_) => {}
    }
    assign(ctx, item, assigned, &operator.user);
    if was_vacant {
        ctx.resolve_incidents(|it| {
            it.activity == Some(id) && it.code == IncidentCode::NoParticipant
        });
        take_turns(ctx, id);
    }
}

/// Replaces one person by another in temporary steps that are still to come.
fn hand_over_steps(ctx: &mut Ctx<'_>, operator: &Operator, from: &str, to: &str) {
    let steps = ctx.state().inserted().iter().filter(|(id, it)| {
        it.users.iter().any(|user| user == from) && !is_taken(ctx.state(), **id)
    });
    let steps: Vec<(LocalId, InsertedStep)> = steps.map(|(id, it)| (*id, it.clone())).collect();
    for (step, mut inserted) in steps {
        inserted.users.retain(|user| user != from && user != to);
        inserted.users.push(to.to_owned());
        ctx.emit(StepRemoved { step, by: operator.user.clone() });
        let step = ctx.next_id();
        ctx.emit(StepInserted { step, inserted });
    }
}

/// A work item with one person replaced by another. None if it has nothing of that person.
fn handed_over(item: &WorkItem, from: &str, to: &str, reason: Option<&str>) -> Option<Assigned> {
    let other = |user: &String| if user == from { to.to_owned() } else { user.clone() };
    let assignee = item.data.assignee.as_ref().map(other);
    let mut candidate_users: Vec<String> = item.data.candidate_users.iter().map(other).collect();
    candidate_users.sort();
    candidate_users.dedup();
    let mut duties: Vec<Duty> = Vec::new();
    for duty in &item.duties {
        let owner = other(&duty.owner);
        // The new holder gets it back from nobody, so the duties end where this person was first.
        if Some(&owner) == assignee.as_ref() {
            break;
        }
        if duties.iter().all(|kept| kept.owner != owner) {
            duties.push(Duty { owner, since: duty.since });
        }
    }
    let is_same = assignee == item.data.assignee
        && candidate_users == item.data.candidate_users
        && duties == item.duties;
    (!is_same).then(|| Assigned {
        how: AssignedHow::HandedOver,
        assignee,
        candidate_users,
        candidate_groups: item.data.candidate_groups.clone(),
        duties,
        substituted_from: None,
        note: reason.map(str::to_owned),
    })
}
