//! When it is a person's turn, the person may have left or be away. Then another person takes over.

use super::decide::{change_item, task_and_rules};
use super::vote;
use crate::ctx::Ctx;
use crate::event::{Assigned, AssignedHow, ClosedHow, IncidentCode, ItemChange};
use crate::instance::ItemState;
use crate::key::LocalId;
use crate::people::{Opening, Seat};
use crate::rejection::Rejection;

/// A new holder for a work item: the person who may have it now.
pub(crate) fn assigned(how: AssignedHow, seat: Seat, note: Option<&str>) -> Assigned {
    let Seat { assignee, candidate_users, substituted_from } = seat;
    Assigned {
        how,
        assignee,
        candidate_users,
        candidate_groups: Vec::new(),
        duties: Vec::new(),
        substituted_from,
        note: note.map(str::to_owned),
    }
}

/// What to do with a work item that its unit needs again. Its holder may have decided elsewhere in
/// the task meanwhile.
pub(super) fn needed_again(ctx: &Ctx<'_>, id: LocalId, item: LocalId) -> ItemChange {
    let element = ctx.state().activity(id).expect("the task is open").element;
    let task = ctx.state().task(id).expect("the activity is a task");
    let owner = task.items[&item].owner();
    match owner.map(|owner| Opening::of(element, task, item).check(ctx, owner)) {
        Some(Err(Rejection::DuplicateApprover { .. })) => ItemChange::Closed(ClosedHow::Removed),
        _ => ItemChange::Waits,
    }
}

/// It is the turn of a work item. If its holder is away, the substitute gets it. If the holder has
/// left, the item is removed, as long as the others can decide. True if somebody was removed.
pub(crate) fn turn_comes(ctx: &mut Ctx<'_>, id: LocalId, item: LocalId) -> bool {
    let (task, rules) = task_and_rules(ctx, id).expect("the task is open");
    let element = ctx.state().activity(id).expect("the task is open").element;
    let found = &task.items[&item];
    let Some(holder) = found.data.assignee.clone() else { return false };
    // If a helper has left, the item goes back to the person who delegated it.
    let (user, how) = match found.duties.first() {
        None => (holder, AssignedHow::Substituted),
        Some(duty) if !ctx.library.directory().is_active(&holder) => {
            (duty.owner.clone(), AssignedHow::Resolved)
        }
        Some(_) => return false,
    };
    match Opening::of(element, task, item).seat(ctx, &user) {
        Ok(seat) if seat.substituted_from.is_some() || how == AssignedHow::Resolved => {
            let change = ItemChange::Assigned(assigned(how, seat, None));
            change_item(ctx, item, change, None);
            false
        }
        Err(Rejection::AssigneeNotAllowed { .. }) => {
            let after = task.with_state(item, ItemState::Closed(ClosedHow::Removed));
            if vote::has_voice(rules, &after) && vote::can_still_pass(rules, &after) {
                change_item(ctx, item, ItemChange::Closed(ClosedHow::Removed), None);
                return true;
            }
            let branch = ctx.state().activity(id).expect("the task is open").branch;
            let message = format!(
                "it is the turn of {user}, who may not act any more, and the others can't decide \
                 without; reassign the work item"
            );
            ctx.raise(Some(id), branch, element, IncidentCode::NoParticipant, message);
            false
        }
        _ => false,
    }
}

/// Raises an incident if a work item is offered only to people who may not have it: they have left,
/// take part already, or started the instance.
pub(super) fn tell_if_nobody_can(ctx: &mut Ctx<'_>, id: LocalId) {
    let Some(activity) = ctx.state().activity(id) else { return };
    let (branch, element) = (activity.branch, activity.element);
    let is_told =
        |it: &crate::Incident| it.activity == Some(id) && it.code == IncidentCode::NoParticipant;
    if ctx.state().incidents().values().any(is_told) {
        return;
    }
    let task = ctx.state().task(id).expect("the task is open");
    let has_candidate = |item: LocalId| Opening::of(element, task, item).has_candidate(ctx);
    let is_stuck = task.open_items().any(|(item, _)| !has_candidate(item));
    if is_stuck {
        let node = &ctx.element(element).id;
        let message = format!(
            "a work item of {node} is offered to people of whom nobody may have it: they have left, take part \
             already, or started the instance; reassign it"
        );
        ctx.raise(Some(id), branch, element, IncidentCode::NoParticipant, message);
    }
}
