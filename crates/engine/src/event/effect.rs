//! Facts about effects that a move drops, and about undoing them.

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Event, Suspension};
use crate::command::Variables;
use crate::key::LocalId;

facts! {
    /// Facts about effects.
    Effect(EffectEvent) {
        Dropped(EffectDropped),
        AnswerAwaited(AnswerAwaited at job),
        UndoingQueued(UndoingQueued),
        Recalled(EffectRecalled),
        KeyKept(EffectKeyKept),
    }
}

impl EffectEvent {
    /// The level of these facts, and of the orders of a caller.
    pub const LEVEL: u32 = 2;
}

/// The work of a visit no longer counts, or is about to be done once more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EffectDropped {
    /// Its node.
    pub element: ElementIndex,
    /// Which visit of it, from 1.
    pub visit: u32,
    /// What becomes of it.
    pub fate: Fate,
}

/// What becomes of an effect that is dropped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fate {
    /// Nothing undoes it.
    Stays,
    /// Its handler undoes it. A call without a handler leaves that to the called instance.
    Undone,
}

/// A job that was cancelled in this step is open again, on a new branch of the process. Only its answer is
/// still wanted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnswerAwaited {
    /// The job.
    pub job: LocalId,
    /// The new branch. It has no visits.
    pub branch: LocalId,
    /// Its node.
    pub element: ElementIndex,
    /// Which visit of it, from 1.
    pub visit: u32,
}

/// The work of a visit is undone next, by a handler that runs in the process itself. If the instance has
/// finished, it keeps its outcome meanwhile.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UndoingQueued {
    /// Its node.
    pub element: ElementIndex,
    /// Which visit of it, from 1.
    pub visit: u32,
    /// The answer, if it was awaited.
    pub answer: Variables,
}

/// The branch of a handler gets the data of the work that it undoes, as its own variables.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EffectRecalled {
    /// The compensation.
    pub activity: LocalId,
    /// The branch.
    pub branch: LocalId,
    /// The id of the node that did the work.
    pub node: String,
    /// The idempotency key of the work, if it was a job.
    pub key: Option<Uuid>,
    /// True if the handler also gets request and answer apart from each other.
    pub in_full: bool,
}

/// The idempotency key of a worker's job stays, though a migration or an import changes what it is made of.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EffectKeyKept {
    /// The node.
    pub element: ElementIndex,
    /// Which visit of it, from 1.
    pub visit: u32,
    /// The key that the worker got.
    pub key: Uuid,
}

/// What a caller tells an instance that it has called.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum CallerOrder {
    /// The caller is suspended.
    Hold(Suspension),
    /// That suspension holds the called instance no longer.
    Release(Suspension),
    /// The call no longer counts, and neither do the effects of the called instance.
    Drop(Fate),
}
