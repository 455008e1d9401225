//! Silence speaks only for those who have had the whole time to decide about the present values. Else a deadline that
//! approves starts anew.

use std::collections::BTreeSet;

use bpmn::{DeadlineAction, ElementIndex};

use super::{SUSPENDED, arm_one, due, trouble};
use crate::account::rests;
use crate::account::weight::{self, Weight};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::event::{AssignedHow, Event, IncidentCode, ItemChange, Purpose, TaskEvent};
use crate::flow::region;
use crate::instance::{ActivityState, Measure};
use crate::is_refusal;
use crate::key::{LocalId, Millis};

/// A running deadline that would approve its task.
struct Approving {
    timer: LocalId,
    task: LocalId,
    branch: LocalId,
    element: ElementIndex,
    index: u32,
    /// The revision at which it was started.
    began: u64,
    due: Millis,
}

fn approving(ctx: &Ctx<'_>, task: LocalId) -> Vec<Approving> {
    let Some(open) = ctx.state().activity(task) else { return Vec::new() };
    let (branch, element, rules) = (open.branch, open.element, rules_of(ctx, open.element));
    let found = region::ids_of_watchers(ctx.state(), task).into_iter().filter_map(|timer| {
        let watcher = &ctx.state().activities()[&timer];
        let ActivityState::Timer(state) = &watcher.state else { return None };
        let Purpose::Deadline(index) = state.purpose else { return None };
        let approves = match &rules.deadlines.get(index as usize)?.action {
            DeadlineAction::Line(word) => {
                !is_refusal(word) && weight::of(ctx, element, word) < Weight::Asks
            }
            action => *action == DeadlineAction::Pass,
        };
        let (began, due) = (watcher.revision, state.due);
        approves.then_some(Approving { timer, task, branch, element, index, began, due })
    });
    found.collect()
}

/// False for a date, which can't start anew. If its time can't be computed any more, there is an incident.
fn restart(ctx: &mut Ctx<'_>, it: &Approving) -> bool {
    let deadline = &rules_of(ctx, it.element).deadlines[it.index as usize];
    let anew = due(ctx, it.branch, deadline);
    if anew.as_ref().is_ok_and(|anew| anew.due <= it.due) {
        return false;
    }
    region::cancel_activity(ctx, it.timer);
    arm_one(ctx, it.task, it.branch, it.element, Purpose::Deadline(it.index), anew);
    true
}

/// Starts the deadlines that approve a task anew if a guarded value has changed since they began.
pub(crate) fn for_new_values(ctx: &mut Ctx<'_>, task: LocalId) {
    for it in approving(ctx, task) {
        if !rests::of_vote(ctx, it.branch, it.element, it.began).is_empty() {
            restart(ctx, &it);
        }
    }
}

/// The same for the tasks in which this step has given somebody their turn. If another deadline has done that, the file
/// has planned the time that is left, unless there is none.
pub(crate) fn for_new_turns(ctx: &mut Ctx<'_>) {
    use AssignedHow::{Delegated, Escalated, Resolved};
    let open_in = |item| ctx.state().item(item).filter(|it| it.1.is_open()).map(|it| it.0);
    let turns = ctx.events().iter().filter_map(|event| match event {
        Event::Task(TaskEvent::ItemsAdded(it)) => Some((it.task, false)),
        Event::Task(TaskEvent::ItemChanged(it)) => match &it.change {
            ItemChange::Opened => Some((open_in(it.item)?, false)),
            ItemChange::Assigned(to) if !matches!(to.how, Delegated | Resolved) => {
                Some((open_in(it.item)?, to.how == Escalated))
            }
            _ => None,
        },
        _ => None,
    });
    for (task, is_planned) in BTreeSet::from_iter(turns) {
        for it in approving(ctx, task) {
            if !is_planned || it.due <= ctx.now {
                restart(ctx, &it);
            }
        }
    }
}

/// The same for all tasks after a suspension, in which nobody could decide. A date that is over raises an incident.
pub(crate) fn after_suspension(ctx: &mut Ctx<'_>) {
    let tasks = ctx.state().activities().having(Measure::Tasks);
    for it in Vec::from_iter(tasks.flat_map(|task| approving(ctx, *task.0))) {
        if !restart(ctx, &it) && it.due <= ctx.now {
            region::cancel_activity(ctx, it.timer);
            let why = format!("its deadline approves it, and {SUSPENDED}");
            trouble(ctx, it.task, IncidentCode::NoParticipant, &why);
        }
    }
}
