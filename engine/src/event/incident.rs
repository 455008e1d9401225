//! Facts about incidents, and about the branches that wait because of them.

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::Event;
use crate::instance::Stage;
use crate::key::{LocalId, Millis};

facts! {
    /// Facts about incidents.
    Incident(IncidentEvent) {
        Stopped(BranchStopped at activity),
        Unparked(BranchUnparked at activity),
        Raised(IncidentRaised),
        Resolved(IncidentResolved),
    }
}

/// A branch can't go on at a stage of an element. An incident says why.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BranchStopped {
    /// The activity that holds its token.
    pub activity: LocalId,
    /// The branch.
    pub branch: LocalId,
    /// The element.
    pub element: ElementIndex,
    /// Where it goes on once the incident is resolved.
    pub stage: Stage,
    /// When it happened.
    pub at: Millis,
}

/// A stopped branch goes on.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BranchUnparked {
    /// The activity that held its token.
    pub activity: LocalId,
}

/// The process is wrong at one place, and a person can repair it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct IncidentRaised {
    /// The incident.
    pub incident: LocalId,
    /// The activity concerned. None for a stuck join.
    pub activity: Option<LocalId>,
    /// The element concerned.
    pub element: ElementIndex,
    /// The branch concerned.
    pub branch: LocalId,
    /// Stable upper-case code.
    pub code: IncidentCode,
    /// What is wrong and what to do.
    pub message: String,
    /// When it happened.
    pub at: Millis,
}

/// An incident was resolved.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct IncidentResolved {
    /// The incident.
    pub incident: LocalId,
}

/// Causes of incidents.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum IncidentCode {
    /// No outgoing flow accepts and there is no default.
    NoRouteMatched,
    /// An expression failed, or its value has the wrong type.
    ExpressionFailed,
    /// The attempts of a job are used up.
    JobExhausted,
    /// A join waits for a branch that can't come.
    StuckJoin,
    /// One command led to too many steps, most likely because of a cycle without a wait state.
    TooMuchWork,
    /// A timer's date, duration or cycle is not valid.
    TimerInvalid,
    /// The instance would grow past its limit.
    LimitExceeded,
    /// A business error was thrown, and nothing in the process catches it.
    ErrorNotCaught,
    /// A called process could not be started, or somebody ended it before it was completed.
    CallFailed,
    /// A decision does not exist, or could not be evaluated.
    DecisionFailed,
    /// A task has nobody who could do it.
    NoParticipant,
    /// The flow went back to a node that needs variables which are not set.
    TargetDataMissing,
    /// A pre-event stopped something that the engine does by itself.
    PreEventBlocked,
}

impl IncidentCode {
    /// The stable code for clients.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::NoRouteMatched => "NO_ROUTE_MATCHED",
            Self::ExpressionFailed => "EXPRESSION_FAILED",
            Self::JobExhausted => "JOB_EXHAUSTED",
            Self::StuckJoin => "STUCK_JOIN",
            Self::TooMuchWork => "TOO_MUCH_WORK",
            Self::TimerInvalid => "TIMER_INVALID",
            Self::LimitExceeded => "LIMIT_EXCEEDED",
            Self::ErrorNotCaught => "ERROR_NOT_CAUGHT",
            Self::CallFailed => "CALL_FAILED",
            Self::DecisionFailed => "DECISION_FAILED",
            Self::NoParticipant => "NO_PARTICIPANT",
            Self::TargetDataMissing => "MISSING_TARGET_DATA",
            Self::PreEventBlocked => "PRE_EVENT_BLOCKED",
        }
    }
}
