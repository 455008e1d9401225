//! Facts about an instance as a whole: its start, suspension and end.

use bpmn::{ElementIndex, FlowIndex};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::Event;
use crate::Variables;
use crate::command::DefinitionRef;
use crate::key::{Key, LocalId, Millis};

facts! {
    /// Facts about an instance as a whole.
    Instance(InstanceEvent) {
        Started(InstanceStarted),
        Finished(InstanceFinished),
        Reopened(InstanceReopened),
        Suspended(Suspension),
        Resumed(InstanceResumed),
        AcknowledgeAwaited(AcknowledgeAwaited),
        StartAcknowledged(StartAcknowledged),
        CallerPath(CallerPath),
        RootCaller(RootCaller),
        Proposed(StartProposed),
        Restarted(InstanceRestarted),
        Described(Description),
        Migrated(InstanceMigrated),
        CalledAgain(CalledAgain),
        PastAccepted(PastAccepted),
        Imported(InstanceImported),
    }
}

/// The instance was started, with its root region and root branch. If another instance called it,
/// other instances may have the same business key.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InstanceStarted {
    /// Key of the instance.
    pub key: Key,
    /// The definition, and the version that it keeps unless it is migrated.
    pub definition: DefinitionRef,
    /// Business key.
    pub business_key: Option<String>,
    /// User name of the person who started it, or who started the calling instance.
    pub initiator: Option<String>,
    /// The calling instance, if there is one.
    pub parent: Option<Parent>,
    /// When it happened.
    pub at: Millis,
}

/// A start waits for its pre-events. The instance has its key and can have dispatches, but no list shows
/// it until it has started.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StartProposed {
    /// The id by which another attempt at the same start finds this instance.
    pub proposal: Uuid,
    /// The definition and version of the first attempt.
    pub definition: DefinitionRef,
    /// Business key.
    pub business_key: Option<String>,
    /// When it happened.
    pub at: Millis,
}

/// Earlier instances had the same business key.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InstanceRestarted {
    /// Number of all starts under the key, this one included.
    pub generation: u32,
}

/// What lists show of an instance.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Description {
    /// Its title.
    pub title: Option<String>,
    /// Its searchable variables that have a value.
    pub fields: Variables,
}

/// The instance runs another version from now on. Later facts have the indexes of that version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstanceMigrated {
    /// The new version.
    pub version: u32,
    /// The new indexes.
    pub indexes: Renumbering,
    /// The person.
    pub by: String,
    /// The reason.
    pub reason: Option<String>,
}

/// For each index of one version, the index in another version, if it has one there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Renumbering {
    /// Of elements.
    pub elements: Vec<Option<ElementIndex>>,
    /// Of flows.
    pub flows: Vec<Option<FlowIndex>>,
}

impl Renumbering {
    /// The new index of an element.
    #[must_use]
    pub fn element(&self, old: ElementIndex) -> Option<ElementIndex> {
        *self.elements.get(old.0 as usize)?
    }

    /// The new index of a flow.
    #[must_use]
    pub fn flow(&self, old: FlowIndex) -> Option<FlowIndex> {
        *self.flows.get(old.0 as usize)?
    }
}

/// The instance finished, or a finished instance got another outcome.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InstanceFinished {
    /// The outcome.
    pub outcome: Outcome,
    /// Who ended it and why, unless the flow reached its end.
    pub conclusion: Option<Conclusion>,
}

/// A finished instance runs again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InstanceReopened {
    /// Number of starts from the initiator after this.
    pub generation: u32,
    /// The person.
    pub by: String,
    /// When it happened.
    pub at: Millis,
}

/// A called instance that runs again belongs to another activity of its caller from now on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CalledAgain {
    /// The call activity.
    pub call: LocalId,
}

impl CalledAgain {
    /// The level of this fact, and of the parcel that leads to it.
    pub const LEVEL: u32 = 2;
}

/// Another engine has gone on although the account lacked this. It holds nothing up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastAccepted {
    /// What it lacked.
    pub debts: Vec<super::Waived>,
}

/// All facts before this one were replayed from the record of another engine.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstanceImported {
    /// The name of the system that it comes from.
    pub source: String,
    /// Its id there.
    pub id: String,
    /// Who imported it.
    pub by: String,
    /// When it happened.
    pub at: Millis,
}

impl InstanceImported {
    /// The level of this fact, and of [`PastAccepted`].
    pub const LEVEL: u32 = 2;
}

/// Who suspended an instance, and why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Suspension {
    /// The person.
    pub by: String,
    /// The reason.
    pub reason: Option<String>,
    /// True if timers fire meanwhile.
    pub timers_run: bool,
    /// When it was suspended.
    pub at: Millis,
}

/// The instance was resumed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InstanceResumed {
    /// The person.
    pub by: String,
    /// When it happened.
    pub at: Millis,
}

/// The caller has to acknowledge the start of the instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AcknowledgeAwaited {
    /// True if the instance ends when nobody acknowledges in time.
    pub cancels: bool,
}

/// The caller has acknowledged the start of the instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StartAcknowledged {
    /// When it happened.
    pub at: Millis,
}

/// Nodes of a calling instance that the called one may return to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallerPath {
    /// The call activity.
    pub call: String,
    /// Number of instances of the call. If there are several, a single one can't be returned.
    pub runs: u32,
    /// Ids of the nodes, nearest first. Those of callers further up come last.
    pub nodes: Vec<String>,
    /// True if the initiator is a possible target too.
    pub has_initiator: bool,
}

/// The root of a called instance's family.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RootCaller {
    /// The root: the instance that nobody called.
    pub root: Key,
}

/// The caller of an instance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Parent {
    /// The calling instance.
    pub instance: Key,
    /// Its call activity.
    pub call: LocalId,
    /// Number of callers above. It is 1 if nobody called the caller.
    pub depth: u16,
}

/// How an instance finished. Every finished instance has one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// Class.
    pub class: OutcomeClass,
    /// Code: the outcome that the end event declares, or else the id of the end event.
    pub code: String,
    /// The end event. None if the last branch ended without one.
    pub end_node: Option<ElementIndex>,
    /// When it happened.
    pub at: Millis,
}

/// Class of an outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum OutcomeClass {
    /// It reached an end of its own.
    Completed,
    /// It reached an end that means a refusal.
    Rejected,
    /// It was ended from outside, or by a business error that its caller has to handle.
    Terminated,
    /// The initiator withdrew it.
    Withdrawn,
    /// It was revoked after its end.
    Revoked,
    /// It was declared void.
    Voided,
    /// A deadline passed.
    TimedOut,
    /// Its start was not acknowledged.
    Abandoned,
}

impl OutcomeClass {
    /// Its name, for expressions and for clients.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Completed => "completed",
            Self::Rejected => "rejected",
            Self::Terminated => "terminated",
            Self::Withdrawn => "withdrawn",
            Self::Revoked => "revoked",
            Self::Voided => "voided",
            Self::TimedOut => "timed_out",
            Self::Abandoned => "abandoned",
        }
    }
}

/// Who ended an instance and why, if its flow did not reach an end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conclusion {
    /// What ended it.
    pub cause: Cause,
    /// The person.
    pub operator: Option<String>,
    /// The reason.
    pub reason: Option<String>,
}

/// What ended an instance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cause {
    /// Its flow came to an end.
    Flow,
    /// The initiator withdrew it.
    Withdraw,
    /// An administrator or approver terminated it.
    Terminate,
    /// It was declared void.
    Void,
    /// It was revoked after its end.
    Revoke,
    /// A task was rejected, and the rules of the node finish the instance. Or a called process
    /// ended as rejected, and the file does not say what follows.
    Reject,
    /// A correction led to its end.
    Correction,
    /// A deadline passed.
    Deadline,
    /// Its start was not acknowledged in time.
    Unacknowledged,
    /// The flow was returned to the process that called it.
    Return,
    /// The process that called it went on without it.
    Caller,
}

impl Cause {
    /// Its name for callers.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Flow => "flow",
            Self::Withdraw => "withdraw",
            Self::Terminate => "terminate",
            Self::Void => "void",
            Self::Revoke => "revoke",
            Self::Reject => "reject",
            Self::Correction => "correction",
            Self::Deadline => "deadline",
            Self::Unacknowledged => "unacknowledged",
            Self::Return => "return",
            Self::Caller => "caller",
        }
    }
}
