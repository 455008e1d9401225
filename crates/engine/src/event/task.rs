//! Facts about tasks, their work items and temporary steps.

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::{Automatic, Event, ItemChange, ItemUnit, NewItem, TaskData, TaskOrigin};
use crate::instance::WorkItem;
use crate::key::{LocalId, Millis};

facts! {
    /// Facts about the work of people.
    Task(TaskEvent) {
        Opened(TaskOpened at task),
        Claimed(TaskClaimed at task),
        Unclaimed(TaskUnclaimed at task),
        FollowUp(TaskFollowUp at task),
        Named(TaskNamed at task),
        ItemsAdded(ItemsAdded at task),
        ItemChanged(ItemChanged at item),
        Decided(TaskDecided at task),
        NodePassed(NodePassed),
        StepInserted(StepInserted),
        StepRemoved(StepRemoved),
        StepTaken(StepTaken),
        SkipFailed(SkipFailed at task),
        ZoneUsed(TaskZoneUsed),
    }
}

/// A task for people opened.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TaskOpened {
    /// The task.
    pub task: LocalId,
    /// Its branch.
    pub branch: LocalId,
    /// Its node.
    pub element: ElementIndex,
    /// Its work items. Their ids follow the id of the task. The only work item of a plain task has
    /// the same id as the task.
    pub items: Vec<NewItem>,
    /// Units that vote, in order.
    pub units: Vec<ItemUnit>,
    /// Why it opened.
    pub origin: TaskOrigin,
    /// Revision of the directory that was used to find the people; 0 if it was not used.
    pub directory: u64,
    /// When it happened.
    pub at: Millis,
}

impl TaskOpened {
    /// A plain task: it has one work item with the same id.
    #[must_use]
    pub fn plain(
        task: LocalId,
        branch: LocalId,
        element: ElementIndex,
        data: TaskData,
        at: Millis,
    ) -> Self {
        Self {
            task,
            branch,
            element,
            items: vec![NewItem { id: task, item: WorkItem::of(data) }],
            units: vec![ItemUnit::of(task)],
            origin: TaskOrigin::Flow,
            directory: 0,
            at,
        }
    }
}

/// A task got an assignee.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TaskClaimed {
    /// The task.
    pub task: LocalId,
    /// The assignee.
    pub user: String,
}

/// The assignee gave a task back to its candidates.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TaskUnclaimed {
    /// The task.
    pub task: LocalId,
    /// The previous assignee.
    pub user: String,
}

/// When somebody should look at a task again. It is shown, and nothing happens then.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TaskFollowUp {
    /// The task.
    pub task: LocalId,
    /// When.
    pub follow_up: Millis,
}

/// A user task got its name, because the file computes it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TaskNamed {
    /// The task. For a repeated task, this is the activity that holds the runs; it may also be a
    /// parked branch.
    pub task: LocalId,
    /// The name that people see.
    pub name: String,
}

/// A task opened though its rules would have passed the node without a person.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SkipFailed {
    /// The task.
    pub task: LocalId,
    /// A code, and the reason in words.
    pub reason: String,
}

/// Approvers were added to an open task.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ItemsAdded {
    /// The task.
    pub task: LocalId,
    /// New work items.
    pub items: Vec<NewItem>,
    /// All units of the task after this.
    pub units: Vec<ItemUnit>,
    /// Who added them.
    pub by: String,
    /// When it happened.
    pub at: Millis,
}

/// A work item changed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ItemChanged {
    /// The work item.
    pub item: LocalId,
    /// The change.
    pub change: ItemChange,
    /// The person.
    pub by: Option<String>,
    /// When it happened.
    pub at: Millis,
}

/// A task was decided and has ended.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TaskDecided {
    /// The task.
    pub task: LocalId,
    /// Decision of the task.
    pub decision: Option<String>,
    /// Opinion, if this is also the vote.
    pub opinion: Option<String>,
    /// Person whose decision was the last one needed.
    pub by: Option<String>,
    /// True if this is also the vote, because the only participant of a plain task decided it.
    pub is_vote: bool,
    /// Set if no person decided it.
    pub automatic: Option<Automatic>,
    /// When it happened.
    pub at: Millis,
}

impl TaskDecided {
    /// The fact for a plain task that its only participant decided.
    #[must_use]
    pub fn plain(task: LocalId, by: String, decision: Option<String>, at: Millis) -> Self {
        let (opinion, automatic) = (None, None);
        Self { task, decision, opinion, by: Some(by), is_vote: true, automatic, at }
    }
}

/// A manual node was passed without a task.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NodePassed {
    /// The branch.
    pub branch: LocalId,
    /// The node.
    pub element: ElementIndex,
    /// Person who counts as having decided, if there is one.
    pub by: Option<String>,
    /// Decision.
    pub decision: Option<String>,
    /// Why nobody had to decide.
    pub automatic: Automatic,
    /// When it happened.
    pub at: Millis,
}

/// A temporary step was inserted before or after a node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StepInserted {
    /// Its id.
    pub step: LocalId,
    /// The step.
    pub inserted: InsertedStep,
}

/// A temporary step was removed before a branch reached it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StepRemoved {
    /// Its id.
    pub step: LocalId,
    /// Who removed it.
    pub by: String,
}

/// A branch has taken a temporary step. The step comes again if the visit is undone.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StepTaken {
    /// Its id.
    pub step: LocalId,
    /// The branch. Its newest visit is that of the step's node.
    pub branch: LocalId,
}

/// A temporary step before or after a node that was not reached yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InsertedStep {
    /// The node.
    pub element: ElementIndex,
    /// True for a step before the node, false for one after it.
    pub before: bool,
    /// User names of the people who get it.
    pub users: Vec<String>,
    /// Person who inserted it.
    pub by: String,
    /// The reason.
    pub reason: Option<String>,
    /// When it happened.
    pub at: Millis,
}

/// The due date of a task, or else its follow-up date, was read in another zone than UTC. Only the trace
/// uses this.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskZoneUsed {
    /// The task.
    pub task: LocalId,
    /// The name of the zone, or an offset.
    pub zone: String,
}

impl TaskZoneUsed {
    /// The level of this fact.
    pub const LEVEL: u32 = 2;
}
