//! Adds approvers to an open task, and removes them.
//!
//! With `before`, they come before the person who adds them, in the same unit: they act in the
//! given order, then that person. With `after`, they come after that person, in the same unit: the
//! flow does not leave the task before they have acted. With `parallel`, each gets a unit of its
//! own directly after that of the person who adds them, so in a sequence they come next.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Approval, ParticipantPart};

use super::absent_holder::is_vacant;
use super::decide::{change_item, go_on, take_turns, task_and_rules};
use super::delegation::check_owner;
use super::lost_refusals::was_objected_in;
use super::permissions::check_person;
use super::vote;
use crate::account::waivers::WAIVED;
use crate::command::{Operator, Position, TaskRef};
use crate::ctx::Ctx;
use crate::event::{
    ClosedHow, Commented, IncidentCode, ItemChange, ItemUnit, ItemsAdded, NewItem, TaskData,
    VotePart,
};
use crate::instance::{Added, Incident, ItemState, Task, WorkItem};
use crate::key::LocalId;
use crate::operation::{check_text, find_task, is_admin, may_act};
use crate::people::gaps::counts_everybody;
use crate::people::{Opening, Seat, has_all_places, has_part};
use crate::rejection::Rejection;

/// The holder of an open work item adds approvers to the task.
pub(crate) fn add_approver(
    ctx: &mut Ctx<'_>,
    item: LocalId,
    operator: &Operator,
    users: &[String],
    position: Position,
    note: Option<&str>,
) -> Result<(), Rejection> {
    check_text(ctx, "the note", note.unwrap_or(""))?;
    let (id, holder) = ctx.state().item(item).ok_or(Rejection::TaskNotOpen(item))?;
    let (task, rules) = task_and_rules(ctx, id).ok_or(Rejection::TaskNotOpen(id))?;
    check_owner(holder)?;

    let depth = holder.added.as_ref().map_or(0, |added| added.depth) + 1;
    check_additions(ctx, task, rules, depth, users.len())?;
    let element = ctx.state().activity(id).ok_or(Rejection::TaskNotOpen(id))?.element;
    let part = part_of(task, item);
    let opening = Opening { element, task: Some(task), item: None, part };
    let mut named = BTreeSet::from([operator.user.clone()]);
    let mut seats = Vec::new();
    for user in users {
        check_person(ctx, user)?;
        let seat = opening.seat(ctx, user)?;
        for holder in seat.assignee.iter().chain(&seat.candidate_users) {
            if !named.insert(holder.clone()) {
                return Err(Rejection::DuplicateApprover { user: holder.clone() });
            }
        }
        seats.push((user, seat));
    }

    let added = Added { by: operator.user.clone(), depth };
    let mut items: Vec<NewItem> = Vec::new();
    let mut next = ctx.next_id();
    for (user, seat) in seats {
        let Seat { assignee, candidate_users, substituted_from } = seat;
        let candidate_groups = Vec::new();
        let data = TaskData { assignee, candidate_users, candidate_groups, ..holder.data.clone() };
        let item = WorkItem {
            substituted_from,
            has_veto: vote::has_veto(rules, user),
            added: Some(added.clone()),
            ..WorkItem::of(data)
        };
        items.push(NewItem { id: next, item });
        next = LocalId(next.0 + 1);
    }
    let units = units_with(task, item, &items, position);
    let after = task.with(&items, &units);
    let turns = vote::turns(ctx.element(element), rules, &after);
    for new in &mut items {
        if turns.iter().any(|(id, opens)| *id == new.id && !opens) {
            new.item.state = ItemState::Waiting;
        }
    }
    let (by, at) = (operator.user.clone(), ctx.now);
    ctx.emit(ItemsAdded { task: id, items, units, by: by.clone(), at });
    if let Some(note) = note {
        let (item, text) = (Some(item), note.to_owned());
        ctx.emit(Commented { by, item, text, attachments: Vec::new(), at });
    }
    take_turns(ctx, id);
    Ok(())
}

fn check_additions(
    ctx: &Ctx<'_>,
    task: &Task,
    rules: &Approval,
    depth: u32,
    count: usize,
) -> Result<(), Rejection> {
    let refuse =
        |reason| Err(Rejection::OperationNotPossible { operation: "add_approver", reason });
    if count == 0 {
        return refuse("the request names nobody; name at least one user".to_owned());
    }
    if rules.add_depth_max == 0 {
        return refuse("the node's rules forbid it (addDepth is 0)".to_owned());
    }
    if depth > rules.add_depth_max {
        let depth_max = rules.add_depth_max;
        return refuse(format!(
            "approvers who were added themselves may add others only {depth_max} deep (addDepth)"
        ));
    }
    let items_max = ctx.limits.task_items_max;
    if task.items.len() + count > items_max {
        return refuse(format!("the task would have more than {items_max} work items"));
    }
    Ok(())
}

/// The units of a task with new work items next to the one of the person who adds them.
fn units_with(task: &Task, item: LocalId, items: &[NewItem], position: Position) -> Vec<ItemUnit> {
    let mut units = task.units.clone();
    let new = items.iter().map(|item| item.id);
    let of = units.iter().position(|unit| unit.items.contains(&item));
    let of = of.expect("every work item is in a unit");
    let unit = &mut units[of];
    let place = unit.items.iter().position(|it| *it == item).expect("the unit has it");
    match position {
        Position::Before => {
            unit.items.splice(place..place, new);
        }
        Position::After => {
            // After those that the same person added before in this way.
            let adder = task.items[&item].data.assignee.as_ref();
            let is_own = |id: &LocalId| {
                let added = task.items.get(id).and_then(|item| item.added.as_ref());
                added.is_some_and(|added| Some(&added.by) == adder)
            };
            let own = unit.items[place + 1..].iter().take_while(|id| is_own(id)).count();
            let place = place + 1 + own;
            unit.items.splice(place..place, new);
        }
        Position::Parallel => {
            let part = part_of(task, item);
            let beside = new.map(|item| ItemUnit { part, ..ItemUnit::of(item) });
            units.splice(of + 1..=of, beside);
        }
    }
    units
}

/// An approver who is added has the part of the person who adds them.
fn part_of(task: &Task, item: LocalId) -> VotePart {
    task.unit_of(item).map_or(VotePart::Voter, |unit| unit.part)
}

/// Removes a pending approver from a task. This may be done by the person who added the approver,
/// or by an administrator. The task is decided at once if the votes of the others decide it.
pub(crate) fn remove_approver(
    ctx: &mut Ctx<'_>,
    task: &TaskRef,
    operator: &Operator,
    user: &str,
) -> Result<(), Rejection> {
    let id = find_task(ctx, task)?;
    let (found, rules) = task_and_rules(ctx, id).ok_or(Rejection::TaskNotOpen(id))?;
    let refuse = |reason| Err(Rejection::SignNotRemovable { user: user.to_owned(), reason });
    let is_admin = is_admin(ctx, operator);
    let takes_part = |item: &WorkItem| {
        has_part(item, &operator.user) || may_act(&item.data, operator).is_ok() && item.is_open()
    };
    if !is_admin && !found.items.values().any(|item| takes_part(item)) {
        return Err(Rejection::NotAuthorized {
            user: operator.user.clone(),
            reason: "takes no part in the task",
        });
    }
    let has = |item: &WorkItem| belongs_to(item, user);
    let own: Vec<(&LocalId, &Arc<WorkItem>)> =
        found.items.iter().filter(|(_, it)| has(it)).collect();
    let Some((item, state)) = own.iter().find(|(_, it)| it.is_pending()) else {
        let has_decided = !own.is_empty();
        return refuse(if has_decided {
            "has decided already"
        } else {
            "takes no part in the task"
        });
    };
    let item = **item;
    if !is_admin {
        match &state.added {
            None => return refuse("was not added; only an administrator removes others"),
            Some(added) if added.by != operator.user => {
                return refuse(
                    "was added by somebody else, who can remove it, or an administrator",
                );
            }
            Some(_) if was_objected_in(ctx, id, item) => {
                return refuse("has objected before; only an administrator removes them");
            }
            Some(_) => {}
        }
    }
    let after = found.with_state(item, ItemState::Closed(ClosedHow::Removed));
    if let Some(reason) = why_needed(ctx, id, &after) {
        return refuse(reason);
    }
    let was_vacant = is_vacant(state);
    if state.added.as_ref().is_none_or(|it| it.by != operator.user)
        && found.unit_of(item).is_some_and(|it| it.part == vote::counting_part(rules, found))
    {
        let node = ctx.state().activity(id).map(|it| it.element);
        ctx.warn(WAIVED, node, format!("this is waived: the decision of {user}"));
    }
    change_item(ctx, item, ItemChange::Closed(ClosedHow::Removed), Some(&operator.user));
    let is_about_it =
        |it: &Incident| it.activity == Some(id) && it.code == IncidentCode::NoParticipant;
    ctx.resolve_incidents(|it| was_vacant && is_about_it(it));
    go_on(ctx, id, Some(&operator.user), None);
    Ok(())
}

/// Why an open task can't do without the approver who is missing in `after`.
fn why_needed(ctx: &Ctx<'_>, id: LocalId, after: &Task) -> Option<&'static str> {
    let ((task, rules), open) = (task_and_rules(ctx, id)?, ctx.state().activity(id)?);
    // Beside a lead, voters who are missing get no place.
    let lacks_voters = || {
        let mut voters = rules.clone();
        voters.participants.retain(|it| it.part != ParticipantPart::Lead);
        !has_all_places(ctx, (open.branch, open.element), &voters, (after, VotePart::Voter))
    };
    // Whom a cashier has added only approves.
    let lacks_payer = || {
        let may_pay =
            |it: &Arc<WorkItem>| it.added.is_none() && !matches!(it.state, ItemState::Closed(_));
        ctx.element(open.element).extras().pays == Some(true)
            && task.items.values().any(may_pay)
            && !after.items.values().any(may_pay)
    };
    if !vote::has_voice(rules, after) {
        Some("is the last one who could decide")
    } else if lacks_payer() {
        Some("is the only one who could pay; reassign the work instead")
    } else if !vote::can_pass(rules, after) {
        Some("is needed: without it the vote could not pass any more")
    } else if vote::counting_part(rules, task) != vote::counting_part(rules, after)
        && counts_everybody(rules)
        && lacks_voters()
    {
        Some("is the only lead, and some of the voters are missing; reassign the work instead")
    } else {
        None
    }
}

/// True for the person to whom the work item belongs or belonged. If there are several candidates,
/// it belongs to none of them. If a helper has it, it belongs to its owner.
fn belongs_to(item: &WorkItem, user: &str) -> bool {
    let data = &item.data;
    let is_only = data.candidate_groups.is_empty() && data.candidate_users == [user];
    let owner = item.duties.first().map(|duty| duty.owner.as_str());
    let has = owner.or(data.assignee.as_deref()).map_or(is_only, |owner| owner == user);
    match &item.state {
        ItemState::Decided { by, .. } => by == user,
        ItemState::Open | ItemState::Waiting => has,
        ItemState::Closed(_) => false,
    }
}
