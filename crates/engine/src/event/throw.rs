//! Facts about errors and escalations, and about undoing work.

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::Event;
use crate::key::{LocalId, Millis};

facts! {
    /// Facts about errors, escalations and compensation.
    Throw(ThrowEvent) {
        Error(ErrorThrown),
        Escalation(EscalationThrown),
        Compensable(ActivityCompensable),
        CompensationOpened(CompensationOpened at activity),
        Compensating(Compensating),
        CompensationCompleted(CompensationCompleted at activity),
    }
}

/// A business error was thrown.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ErrorThrown {
    /// The branch.
    pub branch: LocalId,
    /// The element that threw it.
    pub element: ElementIndex,
    /// Code.
    pub code: String,
    /// Message.
    pub message: String,
    /// The event that catches it. None if nothing does.
    pub caught_by: Option<ElementIndex>,
    /// When it happened.
    pub at: Millis,
}

/// An escalation was thrown.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EscalationThrown {
    /// The branch.
    pub branch: LocalId,
    /// The element that threw it.
    pub element: ElementIndex,
    /// Code.
    pub code: String,
    /// The event that catches it. None if nothing does.
    pub caught_by: Option<ElementIndex>,
    /// When it happened.
    pub at: Millis,
}

/// An activity completed that can be undone, or that contains such activities.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ActivityCompensable {
    /// The scope it completed in.
    pub scope: LocalId,
    /// The activity's element.
    pub element: ElementIndex,
    /// Which visit of it, from 1.
    pub visit: u32,
    /// For a sub-process: its own region visit.
    pub inner: Option<LocalId>,
}

/// A branch waits until completed activities are undone. The region visit of their handlers
/// follows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CompensationOpened {
    /// Its activity.
    pub activity: LocalId,
    /// The branch.
    pub branch: LocalId,
    /// The throwing event.
    pub element: ElementIndex,
    /// True if a transaction is cancelled afterwards.
    pub cancels: bool,
    /// When it happened.
    pub at: Millis,
}

/// An activity is being undone now. It will not be undone again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Compensating {
    /// The activity that waits for this.
    pub activity: LocalId,
    /// The scope it completed in.
    pub scope: LocalId,
    /// The activity's element.
    pub element: ElementIndex,
    /// Which visit of it, from 1.
    pub visit: u32,
    /// For a sub-process: its own region visit.
    pub inner: Option<LocalId>,
}

/// Everything is undone.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CompensationCompleted {
    /// Its activity.
    pub activity: LocalId,
    /// When it happened.
    pub at: Millis,
}
