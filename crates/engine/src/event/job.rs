//! Facts about jobs, which workers do.

use std::sync::Arc;

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::Event;
use crate::key::{LocalId, Millis};

facts! {
    /// Facts about jobs.
    Job(JobEvent) {
        Created(JobCreated at job),
        Activated(JobActivated at job),
        Released(JobReleased at job),
        Failed(JobFailed at job),
        Retried(JobRetried at job),
        Completed(JobCompleted at job),
        Scheduled(JobScheduled at job),
        Updated(JobUpdated at job),
    }
}

/// A job opened.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JobCreated {
    /// The job.
    pub job: LocalId,
    /// Its branch.
    pub branch: LocalId,
    /// Its node.
    pub element: ElementIndex,
    /// Type that workers ask for.
    pub job_type: Arc<str>,
    /// Attempts in all.
    pub attempts_max: u32,
    /// True if it may not run at the same time as another exclusive job of the instance.
    pub exclusive: bool,
    /// Index in the element's handlers, if the job is one of these.
    pub handler: Option<u32>,
    /// Jobs with a higher number are offered first.
    pub priority: i64,
    /// Set if the engine does the job itself: it lets the token go on at this side of its node.
    pub continues: Option<NodeSide>,
    /// When it happened.
    pub at: Millis,
}

/// A worker leased a job.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JobActivated {
    /// The job.
    pub job: LocalId,
    /// Number of this attempt, from 1. Results must have the same number.
    pub attempt: u32,
    /// The worker.
    pub worker: String,
    /// End of the lease.
    pub deadline: Millis,
    /// See [`crate::Lease::ticket`].
    pub ticket: u64,
}

/// The lease or the retry wait of a job has ended. It is offered again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JobReleased {
    /// The job.
    pub job: LocalId,
}

/// An attempt failed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JobFailed {
    /// The job.
    pub job: LocalId,
    /// Attempts left; 0 raises an incident.
    pub attempts_left: u32,
    /// It is not offered again before this time.
    pub retry_at: Millis,
    /// The reason.
    pub message: String,
    /// Variables for its later attempts.
    pub variables: crate::Variables,
}

/// A job got new attempts, because its incident was resolved.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JobRetried {
    /// The job.
    pub job: LocalId,
    /// Attempts left.
    pub attempts_left: u32,
}

/// A job was completed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JobCompleted {
    /// The job.
    pub job: LocalId,
    /// When it happened.
    pub at: Millis,
}

/// The engine will do one of its own jobs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobScheduled {
    /// The job.
    pub job: LocalId,
    /// When it is due.
    pub due: Millis,
}

/// The lease or the attempts of a job were changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobUpdated {
    /// The job.
    pub job: LocalId,
    /// The new end of its lease.
    pub deadline: Option<Millis>,
    /// Attempts left. A job that has none gets them when its incident is resolved.
    pub attempts_left: Option<u32>,
}

/// Where a token waits at a node that is marked async.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeSide {
    /// Before the node does anything.
    Before,
    /// Behind it, before its lines are chosen.
    After,
}
