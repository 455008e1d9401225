//! Parts of facts about tasks: work items, votes and changes.

use std::sync::Arc;

use bpmn::{ElementIndex, ParticipantPart};
use serde::{Deserialize, Serialize};

use super::BackKind;
use crate::command::Variables;
use crate::instance::{Duty, Task, WorkItem};
use crate::key::{LocalId, Millis};

/// The data of a task that people see.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct TaskData {
    /// Assignee.
    pub assignee: Option<String>,
    /// Candidate users, sorted, without duplicates.
    pub candidate_users: Vec<String>,
    /// Candidate groups, sorted, without duplicates.
    pub candidate_groups: Vec<String>,
    /// Form key.
    pub form_key: Option<String>,
    /// Due date. It is shown, and nothing happens then.
    pub due: Option<Millis>,
    /// Priority, 50 by default.
    pub priority: i32,
}

impl TaskData {
    /// True for work without assignee and candidates: everybody may claim it.
    #[must_use]
    pub fn is_open_to_all(&self) -> bool {
        self.assignee.is_none()
            && self.candidate_users.is_empty()
            && self.candidate_groups.is_empty()
    }
}

/// Why a task opened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskOrigin {
    /// The flow reached it.
    Flow,
    /// Somebody went back to it, or moved a token to it.
    Back(BackKind),
    /// It is a temporary step before or after the node.
    Inserted {
        /// The step.
        step: LocalId,
    },
}

/// A new work item of a task.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NewItem {
    /// Its id.
    pub id: LocalId,
    /// The work item.
    pub item: WorkItem,
}

/// A unit has one vote. It is a chain of work items, of which one is open at a time. It approves
/// when the last of them does, and rejects when any of them does.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemUnit {
    /// Its work items, in the order in which people act.
    pub items: Vec<LocalId>,
    /// Weight of its vote.
    pub weight: u32,
    /// Its part in the vote.
    pub part: VotePart,
}

impl ItemUnit {
    /// A unit of one work item that votes with weight 1.
    #[must_use]
    pub fn of(item: LocalId) -> Self {
        Self { items: vec![item], weight: 1, part: VotePart::Voter }
    }
}

/// The part of a unit in a vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum VotePart {
    /// Votes.
    Voter,
    /// Decides alone.
    Lead,
    /// Gives an opinion.
    Assist,
}

impl From<ParticipantPart> for VotePart {
    fn from(part: ParticipantPart) -> Self {
        match part {
            ParticipantPart::Voter => Self::Voter,
            ParticipantPart::Lead => Self::Lead,
            ParticipantPart::Assist => Self::Assist,
        }
    }
}

/// Changes of a work item.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ItemChange {
    /// It is open, because it is its turn.
    Opened,
    /// It waits, because another one comes first now.
    Waits,
    /// It has a new holder.
    Assigned(Assigned),
    /// It was decided, and the task goes on.
    Decided {
        /// Decision. None counts as approval.
        decision: Option<String>,
        /// Opinion.
        opinion: Option<String>,
    },
    /// It was closed without a decision.
    Closed(ClosedHow),
    /// Its holder saved a draft, or dropped it.
    Drafted(Option<Draft>),
    /// Its holder has read it.
    Read,
    /// Its holder was reminded.
    Reminded,
    /// It counts as approved by the person in the fact, who was not asked.
    Passed(Automatic),
    /// The guarded variables at the time of the decision.
    Saw(Variables),
    /// Its holder signs the decision that follows.
    Signed {
        /// The decision.
        decision: Option<String>,
        /// The signature. Its form is set.
        signature: Signature,
    },
    /// Its vote now also stands for a leader who has left, and who has no work item any more.
    Inherited(Inheritance),
}

/// What a leader who has left passes on to the next one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inheritance {
    /// The leader who has left.
    pub from: String,
    /// The next one, for whom the work item is meant.
    pub to: String,
    /// True if the first had a veto.
    pub has_veto: bool,
}

impl Inheritance {
    /// The level that a partition needs for this fact.
    pub const LEVEL: u32 = 2;
}

/// A person's signature under a decision. It is stored elsewhere. The fact binds it to the work
/// item, the decision and the form.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Signature {
    /// Kind of signature.
    pub kind: SignatureKind,
    /// Where it is: the URL or key in the system that stores it.
    pub reference: String,
    /// Digest of its content, as the system that stores it reports it.
    pub digest: Option<String>,
    /// SHA-256 of the signed form, 64 lower-case hexadecimal digits. See [`crate::Form`].
    pub form: Option<String>,
}

/// Kinds of signatures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SignatureKind {
    /// A picture of a handwritten signature.
    Picture,
    /// A signature that a certificate verifies.
    Certificate,
}

/// A new holder of a work item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assigned {
    /// The reason for the change.
    pub how: AssignedHow,
    /// The new assignee.
    pub assignee: Option<String>,
    /// The new candidate users.
    pub candidate_users: Vec<String>,
    /// The new candidate groups.
    pub candidate_groups: Vec<String>,
    /// The people who get it back.
    pub duties: Vec<Duty>,
    /// Person who was meant to have it, if a substitute gets it.
    pub substituted_from: Option<String>,
    /// The reason, or the opinion of a helper who gave it back.
    pub note: Option<String>,
}

/// Why a work item has a new holder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum AssignedHow {
    /// The assignee gave it to another person, who keeps it.
    Transferred,
    /// The assignee asked another person to help.
    Delegated,
    /// The helper gave it back.
    Resolved,
    /// An administrator gave it to another person.
    Reassigned,
    /// All work of a person went to another.
    HandedOver,
    /// A deadline gave it to another person.
    Escalated,
    /// It was its turn, but the person who was meant to have it is away.
    Substituted,
}

/// Why a work item was closed without a decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClosedHow {
    /// The task was decided by others.
    Superseded,
    /// Its holder returned it.
    Returned,
    /// Another participant returned the task.
    Terminated,
    /// The approver was removed.
    Removed,
}

/// The draft of a work item's holder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draft {
    /// Decision in the draft.
    pub decision: Option<String>,
    /// Opinion in the draft.
    pub opinion: Option<String>,
    /// Variables in the draft, as JSON text. The instance does not have them yet.
    pub variables_json: String,
    /// When it was saved.
    pub at: Millis,
}

/// Why something was decided without a person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Automatic {
    /// The same person approved before, at this visit of this node.
    Repeated {
        /// The node.
        element: ElementIndex,
        /// Which visit of it, from 1.
        visit: u32,
    },
    /// The participant is the initiator.
    Initiator,
    /// There was no participant.
    Nobody,
    /// The node's skip condition was true.
    Skipped,
    /// A deadline passed.
    Deadline,
}

/// The result of a visit of a manual node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Done {
    /// Its task. None if it was passed without a task.
    pub task: Option<LocalId>,
    /// People who handled it, in the order in which they did.
    pub handlers: Vec<String>,
    /// Those of them who did not approve.
    pub dissenters: Vec<String>,
    /// Decision.
    pub decision: Option<String>,
    /// When it was decided.
    pub at: Millis,
    /// Set if it was decided without a person.
    pub automatic: Option<Automatic>,
    /// The task as it was when it closed, unless it was the node's own and had one simple vote.
    pub vote: Option<Arc<Task>>,
    /// Revision of the instance after it. It shows which of two results came first.
    pub revision: u64,
}

impl Done {
    /// True for the reject of a temporary step. Its people are not those of the node.
    pub(crate) fn is_of_step(&self) -> bool {
        self.vote.as_ref().is_some_and(|it| matches!(it.origin, TaskOrigin::Inserted { .. }))
    }

    /// The result of a node that nobody decided.
    pub(crate) fn nobody(at: Millis, revision: u64) -> Self {
        Self {
            task: None,
            handlers: Vec::new(),
            dissenters: Vec::new(),
            decision: None,
            at,
            automatic: None,
            vote: None,
            revision,
        }
    }
}
