//! Why a partition did not do what it was asked.

use engine::{Key, Standing};
use serde::{Deserialize, Serialize};

/// A finding of a deployment check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// True if the finding does not prevent the deployment.
    pub is_notice: bool,
    /// File.
    pub resource: String,
    /// Stable rule id.
    pub rule: String,
    /// Element id.
    pub element: Option<String>,
    /// Line, from 1.
    pub line: u32,
    /// Column, from 1.
    pub column: u32,
    /// What is wrong.
    pub message: String,
    /// What to do.
    pub hint: String,
    /// What it is about.
    #[serde(default)]
    pub about: bpmn::Particulars,
}

/// Data that helps the caller to send a request that is accepted.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Remedy {
    /// Ids of the nodes that the flow may be returned to, nearest first.
    pub allowed: Vec<String>,
    /// Other nodes, with the reason why each is refused.
    pub refused: Vec<engine::RefusedNode>,
    /// Names of the variables that are missing.
    pub missing: Vec<String>,
    /// What is wrong with each field of a form.
    pub problems: Vec<engine::FieldProblem>,
    /// The token with which the command goes on after a weak block.
    pub ack_token: Option<String>,
    /// The instance of a start that was blocked.
    pub proposed: Option<Key>,
}

/// Why there is no answer. Nothing was changed, except with `Unavailable`: then the outcome is
/// unknown.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Failure {
    /// The engine refused. The state of the instance is included, so that the caller needs no
    /// second request.
    Rejected {
        /// Stable code.
        code: String,
        /// What was refused, and why.
        message: String,
        /// True if the same request may succeed later.
        retryable: bool,
        /// True if the caller can adopt the engine's node, or force the engine to the caller's
        /// node.
        correctable: bool,
        /// Where the instance stands.
        standing: Option<Box<Standing>>,
        /// Further data that helps to send a request that is accepted.
        remedy: Option<Box<Remedy>>,
    },
    /// There is no such thing: `INSTANCE_NOT_FOUND`, `DEFINITION_NOT_FOUND`, …
    NotFound {
        /// Stable code.
        code: String,
        /// What is missing.
        message: String,
    },
    /// The same idempotency key was used with another payload.
    IdempotencyConflict {
        /// The key, and what it belongs to.
        message: String,
        /// The instance it belongs to.
        instance: Option<Key>,
    },
    /// The deployment check failed.
    DefinitionInvalid {
        /// Every finding.
        findings: Vec<Finding>,
    },
    /// The request is malformed.
    Invalid {
        /// What is wrong.
        message: String,
    },
    /// Too many requests are in flight. Nothing was done.
    Overloaded {
        /// Milliseconds to wait before trying again.
        retry_after_ms: u64,
    },
    /// This node does not lead the partition. Nothing was done.
    NotLeader {
        /// The leader, if known.
        leader: Option<u64>,
    },
    /// There is no leader, or the outcome is unknown. Repeat with the same request id.
    Unavailable {
        /// What happened.
        message: String,
    },
    /// The instance is in quarantine after a fault of the program. Other instances run on.
    Quarantined {
        /// What happened.
        message: String,
    },
    /// The directory can't be changed like this.
    DirectoryInvalid {
        /// Every finding. `element` is the person or department.
        findings: Vec<Finding>,
    },
}
