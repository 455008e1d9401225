//! What the old functions take and give. Plain data, which must stay as release 65b7468 had it.

#![allow(missing_docs, reason = "the fields are those of the requests in `calls.rs`")]

use std::time::Duration;

use proto::v1;
use uuid::Uuid;

use super::api::InstanceStatus;
use crate::Variables;

/// What to start.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Start {
    pub definition: String,
    pub version: Option<u32>,
    pub business_key: Option<String>,
    pub initiator: Option<String>,
    pub variables: Variables,
    pub request_id: Option<Uuid>,
    pub at: Option<String>,
}

/// Names a task.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TaskRef {
    Key(i64),
    Node { instance_key: i64, node: String },
}

impl From<i64> for TaskRef {
    fn from(key: i64) -> Self {
        Self::Key(key)
    }
}

/// Who acts, and in which groups (roles).
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Operator {
    pub user: String,
    pub groups: Vec<String>,
}

/// How a task is completed.
#[derive(Debug, Clone, PartialEq)]
pub struct Complete {
    pub task: TaskRef,
    pub operator: Operator,
    pub decision: Option<String>,
    pub opinion: Option<String>,
    pub signature: Option<v1::Signature>,
    pub variables: Variables,
    pub expected_version: Option<u64>,
    pub known_version: Option<u64>,
    pub dry_run: bool,
    pub request_id: Option<Uuid>,
}

impl Complete {
    /// Completes `task` as `operator`, with nothing else said.
    #[must_use]
    pub fn new(task: impl Into<TaskRef>, operator: Operator) -> Self {
        Self {
            task: task.into(),
            operator,
            decision: None,
            opinion: None,
            signature: None,
            variables: Variables::new(),
            expected_version: None,
            known_version: None,
            dry_run: false,
            request_id: None,
        }
    }
}

/// A message for whoever waits for it.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Publish {
    pub name: String,
    pub correlation_key: String,
    pub variables: Variables,
    pub time_to_live: Duration,
    pub message_id: Option<String>,
    pub request_id: Option<Uuid>,
}

/// A message for exactly one receiver, which must be there.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Correlate {
    pub name: String,
    pub correlation_key: Option<String>,
    pub variables: Variables,
    pub instance_key: Option<i64>,
    pub request_id: Option<Uuid>,
}

/// A business error that is thrown out of a job or task.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Throw {
    pub activity_key: i64,
    pub attempt: Option<u32>,
    pub code: String,
    pub message: String,
    pub variables: Variables,
}

/// Whose variables are set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VariablesOf {
    Instance(i64),
    Activity { key: i64, local: bool },
}

/// What jobs to lease.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Activate {
    pub job_type: String,
    pub worker: String,
    pub lease: Duration,
    pub jobs_max: u32,
    pub wait: Duration,
}

/// An instance with its variables.
#[derive(Debug, Clone, PartialEq)]
pub struct Instance {
    pub standing: v1::Standing,
    pub variables: Variables,
    pub position: Option<v1::Position>,
}

/// Which part of a list to read.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Page {
    pub size: u32,
    pub cursor: Option<String>,
}

/// Which instances to list.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct InstanceFilter {
    pub definition: Option<String>,
    pub business_key: Option<String>,
    pub status: InstanceStatus,
}

/// Which tasks of an inbox to list, and in which order. What is none does not matter.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct InboxSearch {
    pub filter: v1::InboxFilter,
    pub definition: Option<String>,
    pub node: Option<String>,
    pub business_key: Option<String>,
    pub initiator: Option<String>,
    pub opened_from_ms: Option<i64>,
    pub opened_to_ms: Option<i64>,
    pub due_before_ms: Option<i64>,
    pub sort: v1::InboxSort,
    pub descending: bool,
}

/// Whose work to give to whom.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Handover {
    pub from: String,
    pub to: String,
    pub reason: Option<String>,
    pub definition: Option<String>,
    pub future: bool,
    pub page_size: u32,
}

/// What is needed to send a request that is accepted.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Remedy {
    pub allowed: Vec<String>,
    pub refused: Vec<v1::RefusedNode>,
    pub missing: Vec<String>,
}

impl Remedy {
    /// None if the refusal has nothing of the kind.
    pub(crate) fn of(detail: &v1::ErrorDetail) -> Option<Box<Self>> {
        let v1::ErrorDetail { allowed, refused, missing, .. } = detail;
        let remedy =
            Self { allowed: allowed.clone(), refused: refused.clone(), missing: missing.clone() };
        (remedy != Self::default()).then(|| Box::new(remedy))
    }
}

/// Who asks, and under which conditions.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct By {
    pub operator: Operator,
    pub expected_version: Option<u64>,
    pub known_version: Option<u64>,
    pub dry_run: bool,
    pub request_id: Option<Uuid>,
}

impl By {
    /// As `operator`, with no condition.
    #[must_use]
    pub fn operator(operator: Operator) -> Self {
        Self { operator, ..Self::default() }
    }
}

/// Where a return leads.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BackTo {
    Initiator,
    Previous,
    Node(String),
    Signer,
}

/// A return against the flow.
#[derive(Debug, Clone, PartialEq)]
pub struct Return {
    pub to: BackTo,
    pub reason: Option<String>,
    pub siblings: Option<Siblings>,
    pub resubmit: Option<Resubmission>,
    pub variables: Variables,
}

impl Return {
    /// A return with nothing else said.
    #[must_use]
    pub fn to(to: BackTo) -> Self {
        Self { to, reason: None, siblings: None, resubmit: None, variables: Variables::new() }
    }
}

/// What becomes of the other branches of a parallel region that a token leaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Siblings {
    Cancel,
    Keep,
}

/// What follows once a returned task is submitted again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Resubmission {
    Replay,
    StraightBack,
}

/// Where an added approver acts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Position {
    Before,
    #[default]
    After,
    Parallel,
}

/// What is saved for later.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Draft {
    pub decision: Option<String>,
    pub opinion: Option<String>,
    pub variables: Variables,
}

/// Tokens that an administrator moves.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Reroute {
    pub from: Vec<String>,
    pub to: String,
    pub reason: Option<String>,
    pub siblings: Option<Siblings>,
    pub variables: Variables,
}

/// The node of the business, which the engine is forced to.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Correct {
    pub to: String,
    pub whole: bool,
    pub reopen: bool,
    pub reason: Option<String>,
    pub variables: Variables,
}

/// Copies for people who do nothing in the process.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct SendCopy {
    pub users: Vec<String>,
    pub node: Option<String>,
    pub circulate: bool,
    pub text: Option<String>,
}

/// Something said beside a decision.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Comment {
    pub text: String,
    pub task_key: Option<i64>,
    pub attachments: Vec<v1::Attachment>,
}

/// A temporary step.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct InsertStep {
    pub node: String,
    pub before: bool,
    pub users: Vec<String>,
    pub reason: Option<String>,
}
