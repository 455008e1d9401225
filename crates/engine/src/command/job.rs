//! Commands about jobs and their incidents.

use serde::{Deserialize, Serialize};

use crate::{LocalId, Variables};

/// Reports that an attempt failed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailJob {
    /// The job.
    pub job: LocalId,
    /// Attempt number of the lease, as in `CompleteJob`.
    pub attempt: Option<u32>,
    /// Attempts left, if the worker wants to set the number. Otherwise one less than before.
    pub attempts_left: Option<u32>,
    /// Wait before the job is offered again. With 0, the file decides.
    pub backoff_ms: u64,
    /// Description of the error.
    pub message: String,
    /// Variables for the later attempts. Only the job sees them.
    pub variables: Variables,
}

/// Changes the lease or the attempts of a job.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateJob {
    /// The job.
    pub job: LocalId,
    /// Attempt number of the lease, as in `CompleteJob`.
    pub attempt: Option<u32>,
    /// Length of the lease from now on. With 0, the job is given back.
    pub lease_ms: Option<u64>,
    /// Attempts left, at least 1.
    pub attempts_left: Option<u32>,
}

impl UpdateJob {
    /// Gives a leased job back. No attempt is used up.
    #[must_use]
    pub fn give_back(job: LocalId, attempt: u32) -> Self {
        Self { job, attempt: Some(attempt), lease_ms: Some(0), attempts_left: None }
    }
}

/// How an administrator mends an incident.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Mending {
    /// Leaves the failed work out, instead of trying it again.
    pub skips: bool,
    /// Variables to set first.
    pub variables: Variables,
}
