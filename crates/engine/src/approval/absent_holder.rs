//! When it is a person's turn, the person may have left or be away. Then another person takes over.
//!
//! If the task would pass more easily without a person who has left, the work item stays, and is
//! vacant. The others go first. Then an incident asks an administrator to give it to somebody.

use std::sync::Arc;

use bpmn::{Approval, ElementIndex};

use super::decide::{change_item, task_and_rules};
use super::lost_refusals::{indispensable, is_of_one_of, objectors_at};
use super::{substitutes, vote};
use crate::ctx::Ctx;
use crate::event::{
    Assigned, AssignedHow, ClosedHow, IncidentCode, Inheritance, ItemChange, VotePart,
};
use crate::instance::{ItemState, Task, WorkItem};
use crate::key::LocalId;
use crate::people::gaps::{PARTICIPANT_MISSING, counts_everybody};
use crate::people::{self, Heir, Opening, Seat};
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

/// Brings back a work item that its unit needs again. Its holder may have got another one in the task
/// meanwhile. Then the place of a named participant is vacant.
pub(super) fn needed_again(ctx: &mut Ctx<'_>, id: LocalId, item: LocalId) {
    let task = ctx.state().task(id).expect("the activity is a task");
    let found = &task.items[&item];
    let is_twice = |user: &&str| task.items.values().any(|it| is_own(it, user));
    match found.owner().filter(is_twice).map(vacancy) {
        Some(_) if found.added.is_some() => {
            return change_item(ctx, item, ItemChange::Closed(ClosedHow::Removed), None);
        }
        Some(seat) => {
            let assigned = assigned(AssignedHow::Reassigned, seat, None);
            change_item(ctx, item, ItemChange::Assigned(assigned), None);
        }
        None => {}
    }
    change_item(ctx, item, ItemChange::Waits, None);
}

/// It is the turn of a work item. If its holder is away, the substitute gets it. True if the holder
/// has left and the turn goes on to others.
pub(crate) fn turn_comes(ctx: &mut Ctx<'_>, id: LocalId, item: LocalId) -> bool {
    substitutes::give_back(ctx, id, item);
    let (task, _) = task_and_rules(ctx, id).expect("the task is open");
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
        Err(Rejection::AssigneeNotAllowed { .. }) => go_without(ctx, id, item, &user),
        _ => false,
    }
}

/// It is the turn of a person who may not act any more. An heir takes the place, if there is one.
/// Otherwise the work item becomes vacant, or is removed if the others can decide without it. True
/// if the turn goes on to others.
fn go_without(ctx: &mut Ctx<'_>, id: LocalId, item: LocalId, user: &str) -> bool {
    let (task, rules) = task_and_rules(ctx, id).expect("the task is open");
    let activity = ctx.state().activity(id).expect("the task is open");
    let (branch, element) = (activity.branch, activity.element);
    let heir = heir_of(ctx, (branch, element), rules, &task.items[&item]);
    let seat =
        heir.as_ref().and_then(|it| Opening::of(element, task, item).seat(ctx, &it.user).ok());
    let inherited =
        heir.as_ref().and_then(|it| inheritance(ctx, (branch, element), (task, item), it));
    let after = task.with_state(item, ItemState::Closed(ClosedHow::Removed));
    let others_can = vote::can_go_on(rules, task, &after);
    let removed = ItemChange::Closed(ClosedHow::Removed);
    let message = match (heir, seat, inherited) {
        (Some(heir), Some(seat), _) => {
            let assigned = assigned(AssignedHow::Reassigned, seat, Some(&heir.why));
            change_item(ctx, item, ItemChange::Assigned(assigned), None);
            ctx.warn(PARTICIPANT_MISSING, Some(element), heir.why);
            return false;
        }
        _ if !others_can => {
            let message = format!(
                "it is the turn of {user}, who may not act any more, and the others can't decide \
                 without; reassign the work item"
            );
            ctx.raise(Some(id), branch, element, IncidentCode::NoParticipant, message);
            return false;
        }
        (Some(heir), _, Some((own, what))) => {
            change_item(ctx, item, removed, None);
            change_item(ctx, own, ItemChange::Inherited(what), None);
            heir.why
        }
        _ if is_owed(ctx, element, rules, (task, item))
            || super::added_before::is_added_too(ctx, id, &task.items[&item]) =>
        {
            let message = format!("{user} has left; somebody has to decide in that place");
            let assigned = assigned(AssignedHow::Reassigned, vacancy(user), Some(&message));
            change_item(ctx, item, ItemChange::Assigned(assigned), None);
            change_item(ctx, item, ItemChange::Waits, None);
            message
        }
        _ => {
            change_item(ctx, item, removed, None);
            format!("{user} has left, and the others decide")
        }
    };
    ctx.warn(PARTICIPANT_MISSING, Some(element), message);
    true
}

/// Who takes over a work item whose owner has left: the person whom that one stood in for, or the next leader.
fn heir_of(
    ctx: &Ctx<'_>,
    site: (LocalId, ElementIndex),
    rules: &Approval,
    item: &WorkItem,
) -> Option<Heir> {
    let directory = ctx.library.directory();
    let leaver = item.owner().filter(|it| !directory.is_active(it))?;
    if let Some(user) = item.substituted_from.clone().filter(|it| directory.is_active(it)) {
        let why = format!("{leaver} has left, so the work goes back to {user}");
        return Some(Heir { user, why, is_meant_twice: false });
    }
    let mut leavers = item.substituted_from.as_deref().into_iter().chain([leaver]);
    leavers
        .find_map(|it| people::next_leader(ctx, site, rules, it))
        .filter(|_| item.added.is_none())
}

/// The work item of an heir whose vote can stand for this one too, and what it inherits. Where the place is owed,
/// the rules must mean the heir twice, and no more places than remain. So nobody approves once for a leader and
/// for a third person.
fn inheritance(
    ctx: &Ctx<'_>,
    site: (LocalId, ElementIndex),
    (task, item): (&Task, LocalId),
    heir: &Heir,
) -> Option<(LocalId, Inheritance)> {
    let (rules, part) = (crate::back::rules_of(ctx, site.1), task.unit_of(item)?.part);
    let after = task.with_state(item, ItemState::Closed(ClosedHow::Removed));
    let (id, own) = after.named_places(part).find(|it| is_own(it.1, &heir.user))?;
    let may = !is_owed(ctx, site.1, rules, (task, item))
        || (heir.is_meant_twice
            && own.meant_for() == Some(&heir.user)
            && people::has_all_places(ctx, site, rules, (&after, part)));
    let left = &task.items[&item];
    let (from, to) = (left.owner()?.to_owned(), heir.user.clone());
    let what = Inheritance { from, to, has_veto: left.has_veto };
    (may && ctx.library.level() >= Inheritance::LEVEL).then_some((id, what))
}

/// True for a person who owns or has decided a work item, and does not only help with it.
fn is_own(item: &WorkItem, user: &str) -> bool {
    item.person() == Some(user) && people::has_part(item, user)
}

/// Offers a shared vote of a task that opens again to its other candidates, if whoever had claimed it has left
/// without an objection.
pub(super) fn offer_again(ctx: &Ctx<'_>, element: ElementIndex, draft: &mut Task, item: LocalId) {
    let own = &draft.items[&item];
    if own.owner().is_none_or(|it| ctx.library.directory().is_active(it))
        || is_of_one_of(own, &objectors_at(ctx, element))
    {
        return;
    }
    let mut offered = draft.clone();
    let found = Arc::make_mut(offered.items.get_mut(&item).expect("it is in the draft"));
    (found.data.assignee, found.duties) = (None, Vec::new());
    if !found.data.is_open_to_all() && Opening::of(element, &offered, item).has_candidate(ctx) {
        *draft = offered;
    }
}

/// Gives a work item of a task that opens again to its heir, if its owner has left. If the heir decides already,
/// the item goes, and the result says which one inherits its place.
pub(super) fn pass_on(
    ctx: &Ctx<'_>,
    site: (LocalId, ElementIndex),
    draft: &mut Task,
    item: LocalId,
) -> Option<(LocalId, Inheritance)> {
    let rules = crate::back::rules_of(ctx, site.1);
    let heir = heir_of(ctx, site, rules, &draft.items[&item])?;
    if Opening::of(site.1, draft, item).check(ctx, &heir.user).is_ok() {
        let found = Arc::make_mut(draft.items.get_mut(&item).expect("it is in the draft"));
        let seat = Seat { assignee: Some(heir.user), ..Seat::default() };
        found.assign(&assigned(AssignedHow::Reassigned, seat, None));
        return None;
    }
    let (own, what) = inheritance(ctx, site, (draft, item), &heir)?;
    draft.remove(item);
    draft.items.entry(own).and_modify(|it| Arc::make_mut(it).has_veto |= what.has_veto);
    Some((own, what))
}

/// Makes a work item of a task that is about to open vacant, if its holder has left or has another one,
/// and the others do not decide without it. True if it did.
pub(super) fn keep_place(
    ctx: &Ctx<'_>,
    element: ElementIndex,
    draft: &mut Task,
    item: LocalId,
) -> bool {
    let (directory, rules) = (ctx.library.directory(), crate::back::rules_of(ctx, element));
    let has_left = |it: &WorkItem| it.owner().is_some_and(|owner| !directory.is_active(owner));
    let deciding = draft.units.iter().filter(|unit| unit.part != VotePart::Assist);
    let mut deciding = deciding.flat_map(|unit| &unit.items).map(|id| &draft.items[id]);
    let is_somebody_asked = deciding.any(|it| it.is_pending() && !has_left(it));
    let own = &draft.items[&item];
    let check = own.owner().map(|it| Opening::of(element, draft, item).check(ctx, it));
    let is_twice =
        own.added.is_none() && matches!(check, Some(Err(Rejection::DuplicateApprover { .. })));
    if !is_somebody_asked
        || !(has_left(own) || is_twice)
        || !is_owed(ctx, element, rules, (draft, item))
    {
        return false;
    }
    let found = Arc::make_mut(draft.items.get_mut(&item).expect("it is in the draft"));
    let seat = vacancy(found.owner().expect("its owner may not have it"));
    found.assign(&assigned(AssignedHow::Reassigned, seat, None));
    found.state = ItemState::Waiting;
    true
}

/// True for a work item that nobody has because its person has left.
pub(super) fn is_vacant(item: &WorkItem) -> bool {
    let data = &item.data;
    data.assignee.is_none()
        && item.substituted_from.is_some()
        && data.candidate_users == item.substituted_from.as_slice()
}

/// The seat of a vacant work item. Only its person could claim it, on coming back.
pub(super) fn vacancy(user: &str) -> Seat {
    let user = user.to_owned();
    Seat { assignee: None, candidate_users: vec![user.clone()], substituted_from: Some(user) }
}

/// True if the task would pass more easily without this work item.
fn is_owed(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    rules: &Approval,
    (task, item): (&Task, LocalId),
) -> bool {
    let Some(unit) = task.unit_of(item) else { return false };
    let is_counted = unit.part == VotePart::Voter && counts_everybody(rules);
    let own = &task.items[&item];
    let is_awaited = own.added.is_some() || is_of_one_of(own, &indispensable(ctx, node));
    let is_counted = is_counted && !planted::has(planted::Lapse::LeaverDropped);
    (is_awaited && unit.part != VotePart::Assist)
        || (unit.part == vote::counting_part(rules, task) && (is_counted || unit.items.len() > 1))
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
    let Some((_, stuck)) = task.open_items().find(|(item, _)| !has_candidate(*item)) else {
        return;
    };
    let node = &ctx.element(element).id;
    let has_left = |user: &&String| is_vacant(stuck) && !ctx.library.directory().is_active(user);
    let message = match stuck.substituted_from.as_ref().filter(has_left) {
        Some(user) => format!(
            "{node} needs the decision of {user}, who has left; reassign the work item, or remove this \
             approver"
        ),
        None => format!(
            "a work item of {node} is offered to people of whom nobody may have it: they have left, take part \
             already, or started the instance; reassign it"
        ),
    };
    ctx.raise(Some(id), branch, element, IncidentCode::NoParticipant, message);
}
