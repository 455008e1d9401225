//! Finds the people in whose place a deadline decides a task.

use std::sync::Arc;

use bpmn::Approval;

use super::{approved, counting_part, verdict};
use crate::event::VotePart;
use crate::instance::{ItemState, Task, WorkItem};
use crate::key::{LocalId, Millis};

/// True if the people of one of the work items that a deadline speaks for are gone, and the others of them can't
/// decide without.
pub(crate) fn needs_one_who_is_gone(
    rules: &Approval,
    task: &Task,
    speaks_for: fn(&WorkItem) -> bool,
    is_gone: impl Fn(LocalId) -> bool,
) -> bool {
    let decides = |id| task.unit_of(id).is_some_and(|unit| unit.part != VotePart::Assist);
    task.items.iter().any(|(id, it)| speaks_for(it) && decides(*id) && is_gone(*id))
        && verdict(rules, &approved(task, |id, it| speaks_for(it) && !is_gone(id))).is_none()
}

/// The open work items whose holders would have had to say `word` to end the task: one if one is enough.
/// Those for which `comes_first` is true are taken before the others.
pub(crate) fn stands_in_for(
    rules: &Approval,
    task: &Task,
    word: &str,
    comes_first: impl Fn(LocalId) -> bool,
) -> Vec<LocalId> {
    let counts = counting_part(rules, task);
    let is_deciding = |id| task.unit_of(id).is_some_and(|unit| unit.part == counts);
    let mut open: Vec<LocalId> = task.open_items().map(|(id, _)| id).collect();
    open.sort_by_cached_key(|id| (!is_deciding(*id), !comes_first(*id)));
    let vote = ItemState::Decided {
        by: String::new(),
        decision: Some(word.to_owned()),
        opinion: None,
        at: Millis(0),
        revision: u64::MAX,
        carried: None,
    };
    let mut task = task.clone();
    let last = open.iter().position(|id| {
        task.items.entry(*id).and_modify(|it| Arc::make_mut(it).state = vote.clone());
        verdict(rules, &task).is_some()
    });
    open.truncate(last.map_or(open.len(), |at| at + 1));
    open
}
