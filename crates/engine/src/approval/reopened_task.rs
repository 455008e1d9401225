//! Prepares a task that opens again: the people who take part, and their earlier decisions.
//!
//! If one person's part is reopened, the vote is again as it was just before that part. Only a new
//! visit of the node asks everybody again.

use std::sync::Arc;

use bpmn::Approval;

use super::is_approval;
use super::vote::{counting_part, is_added, is_veto, one_is_enough};
use crate::RETURN;
use crate::event::{ClosedHow, Done, ItemUnit, TaskOrigin};
use crate::instance::{Carried, ItemState, Task, WorkItem};
use crate::key::LocalId;

/// The vote that a return interrupts. Past decisions stay, and all who wanted to return have their work
/// items again.
pub(crate) fn interrupted(task: &Task, returned: LocalId, by: &str) -> Arc<Task> {
    let state = |_, item: &WorkItem| match &item.state {
        ItemState::Decided { decision: Some(word), .. } if word == RETURN => ItemState::Open,
        _ => keep(item),
    };
    let mut vote = owned(reopened(task, state));
    if let Some(item) = Arc::make_mut(&mut vote).items.get_mut(&returned) {
        Arc::make_mut(item).data.assignee = Some(by.to_owned());
    }
    vote
}

/// A vote that goes on later as it is now.
pub(crate) fn put_aside(task: &Task) -> Arc<Task> {
    reopened(task, |_, item| keep(item))
}

/// The vote as it was before one work item was decided. None if it was the only one of its task.
pub(crate) fn before(done: &Done, user: &str) -> Arc<Task> {
    let Some(vote) = &done.vote else { return of_people(&[user.to_owned()]) };
    let is_own = |item: &WorkItem| matches!(&item.state, ItemState::Decided { by, carried: None, .. } if by == user);
    let own = vote.items.iter().rev().find(|(_, item)| is_own(item)).map(|(id, _)| *id);
    reopened(vote, |id, item| if Some(id) == own { ItemState::Open } else { keep(item) })
}

/// Everybody of the last round, to be asked again. If the decision of one named participant was enough,
/// people who took no part in it are left out, unless they have a veto and have refused before. With
/// `only_dissenters`, approvals stay valid if anybody did not approve.
pub(crate) fn anew(
    rules: &Approval,
    done: &Done,
    has_refused: &dyn Fn(&WorkItem) -> bool,
) -> Option<Arc<Task>> {
    let Some(vote) = &done.vote else {
        return (!done.handlers.is_empty() && done.task.is_some())
            .then(|| of_people(&done.handlers));
    };
    let counts = counting_part(rules, vote);
    let has_spoken = |unit: &ItemUnit| {
        let mut items = unit.items.iter().filter_map(|id| vote.items.get(id));
        items.any(|item| matches!(item.state, ItemState::Decided { .. }))
    };
    let mut asked = vote.as_ref().clone();
    let as_it_opened = reopened(vote, |_, _| ItemState::Open);
    let has_decided =
        |unit: &ItemUnit| unit.part == counts && has_spoken(unit) && !is_added(vote, unit);
    let is_reduced = one_is_enough(rules, &as_it_opened) && vote.units.iter().any(has_decided);
    let had_part = |unit: &ItemUnit| !is_reduced || unit.part != counts || has_spoken(unit);
    let has_vetoed = |unit: &ItemUnit| {
        let mut items = unit.items.iter().filter_map(|id| vote.items.get(id));
        items.any(|it| is_veto(rules, unit, it) && has_refused(it))
    };
    asked.units.retain(|it| had_part(it) || has_vetoed(it));
    let approved = |item: &WorkItem| match &item.state {
        ItemState::Decided { decision, .. } => is_approval(decision.as_deref()),
        _ => false,
    };
    let took_part = |item: &&Arc<WorkItem>| item.state != ItemState::Closed(ClosedHow::Removed);
    let deciding = asked.units.iter().filter(|unit| unit.part == counts && had_part(unit));
    let mut deciding = deciding.flat_map(|unit| &unit.items).filter_map(|id| vote.items.get(id));
    let stands =
        rules.back.only_dissenters && deciding.any(|item| took_part(&item) && !approved(item));
    let again =
        reopened(
            &asked,
            |_, item| {
                if stands && approved(item) { keep(item) } else { ItemState::Open }
            },
        );
    Some(owned(again))
}

/// Gives the work items back to their owners, not to their helpers.
fn owned(mut task: Arc<Task>) -> Arc<Task> {
    for item in Arc::make_mut(&mut task).items.values_mut().filter(|it| !it.duties.is_empty()) {
        let item = Arc::make_mut(item);
        item.data.assignee = item.owner().map(str::to_owned);
        item.duties.clear();
    }
    task
}

/// A task with these people, each with one vote.
pub(crate) fn of_people(people: &[String]) -> Arc<Task> {
    let ids = (1u32..).map(LocalId);
    let item = |user: &String| {
        let mut item = WorkItem::of(Default::default());
        item.data.assignee = Some(user.clone());
        Arc::new(item)
    };
    let items = ids.zip(people.iter().map(item)).collect();
    let units = (1u32..).map(LocalId).map(ItemUnit::of).take(people.len()).collect();
    Arc::new(Task { items, units, origin: TaskOrigin::Flow })
}

/// Keeps what was decided. An item that was closed because of another decision is open again.
fn keep(item: &WorkItem) -> ItemState {
    match &item.state {
        ItemState::Decided { by, decision, opinion, at, revision, carried } => ItemState::Decided {
            by: by.clone(),
            decision: decision.clone(),
            opinion: opinion.clone(),
            at: *at,
            revision: *revision,
            carried: Some(Carried::Before(carried.as_ref().and_then(Carried::automatic).cloned())),
        },
        _ => ItemState::Open,
    }
}

/// A task with new states for its work items, without removed approvers. A candidate who decided
/// gets the work item.
fn reopened(task: &Task, state: impl Fn(LocalId, &WorkItem) -> ItemState) -> Arc<Task> {
    let is_here = |item: &WorkItem| item.state != ItemState::Closed(ClosedHow::Removed);
    let items = task.items.iter().filter(|(_, item)| is_here(item)).map(|(id, item)| {
        let state = state(*id, item);
        let mut data = item.data.clone();
        if let ItemState::Decided { by, .. } = &item.state {
            data.assignee = Some(by.clone());
        }
        let duties = item.duties.clone();
        let item = WorkItem {
            data,
            state,
            duties,
            draft: None,
            read_at: None,
            reminded_at: None,
            ..item.as_ref().clone()
        };
        (*id, Arc::new(item))
    });
    let mut task = Task { items: items.collect(), ..task.clone() };
    for unit in &mut task.units {
        unit.items.retain(|id| task.items.contains_key(id));
    }
    task.units.retain(|unit| !unit.items.is_empty());
    let named: Vec<LocalId> = task.units.iter().flat_map(|unit| &unit.items).copied().collect();
    task.items.retain(|id, _| named.contains(id));
    Arc::new(task)
}
