//! Asks people again if a guarded variable has changed since they voted. Nobody shall be bound to a
//! decision about other data.

use std::sync::Arc;

use bpmn::ElementIndex;

use super::decide::{change_item, take_turns};
use crate::account::rests;
use crate::back::ASKED_AGAIN;
use crate::ctx::Ctx;
use crate::event::{Automatic, Event, ItemChange, TaskEvent};
use crate::instance::{Carried, ItemState, Measure, WorkItem};
use crate::key::LocalId;
use crate::people;
use crate::time::deadline;

/// Stores the guarded variables as they were when a work item was decided.
pub(super) fn note_what_is_seen(ctx: &mut Ctx<'_>, branch: LocalId, item: LocalId) {
    if ctx.model.guarded().is_empty() {
        return;
    }
    let saw = people::guarded_now(ctx, branch);
    change_item(ctx, item, ItemChange::Saw(saw), None);
}

/// Ends the writes of a vote whose task stays open, so that a later write does not count as its own.
pub(crate) fn end_writes(ctx: &mut Ctx<'_>) {
    if !ctx.state().account().is_writing() {
        return;
    }
    let item = ctx.events().iter().rev().find_map(|event| match event {
        Event::Task(TaskEvent::ItemChanged(it)) => Some(it.item),
        _ => None,
    });
    if let Some(item) = item.filter(|it| ctx.state().item(*it).is_some()) {
        change_item(ctx, item, ItemChange::Saw(Default::default()), None);
    }
}

/// Checks all open tasks once no token moves any more.
pub(crate) fn ask_all_again(ctx: &mut Ctx<'_>) {
    if !rests::may_be_outdated(ctx) {
        return;
    }
    let tasks: Vec<LocalId> =
        ctx.state().activities().having(Measure::Tasks).map(|(id, _)| *id).collect();
    for task in tasks {
        if ask_again(ctx, task) {
            take_turns(ctx, task);
        }
        deadline::restart::for_new_values(ctx, task);
    }
}

/// Asks people of a task again if they voted while a guarded variable had another value, or have refused the
/// present one. True if there are any.
pub(super) fn ask_again(ctx: &mut Ctx<'_>, id: LocalId) -> bool {
    let Some(task) = ctx.state().task(id) else { return false };
    let Some(activity) = ctx.state().activity(id) else { return false };
    let (branch, element) = (activity.branch, activity.element);
    let changed = |item: &WorkItem| what_changed(ctx, branch, element, item);
    let old = task.items.iter().filter_map(|(id, item)| Some((*id, changed(item)?)));
    let old: Vec<(LocalId, Arc<str>)> = old.collect();
    let has_added = super::added_before::add_refusing(ctx, id);
    let Some((_, changed)) = old.first() else { return has_added };
    let message = format!("{changed} has changed: who voted before is asked again");
    for (item, _) in old {
        change_item(ctx, item, ItemChange::Waits, None);
    }
    ctx.warn(ASKED_AGAIN, Some(element), message);
    true
}

/// A variable that has outdated the decision since a work item was decided. None if nobody decided it.
/// The automatic approval of the initiator is not a decision.
pub(super) fn what_changed(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    item: &WorkItem,
) -> Option<Arc<str>> {
    let ItemState::Decided { carried, revision, .. } = &item.state else { return None };
    if carried.as_ref().and_then(Carried::automatic) == Some(&Automatic::Initiator) {
        return None;
    }
    rests::of_vote(ctx, branch, node, *revision).into_iter().next()
}
