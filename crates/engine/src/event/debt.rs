//! Facts about what an instance owes for its approval.

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use crate::key::Millis;

/// An administrator has waived debts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DebtsWaived {
    /// The person.
    pub by: String,
    /// The debts.
    pub debts: Vec<Waived>,
    /// True if they are all that the move before this fact passes over. There may be none.
    pub is_of_move: bool,
    /// When it happened.
    pub at: Millis,
}

impl DebtsWaived {
    /// The level of this fact, and of the incident that asks for it.
    pub const LEVEL: u32 = 2;
}

/// One debt that was waived.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Waived {
    /// What it was.
    pub kind: DebtKind,
    /// Its node.
    pub element: ElementIndex,
    /// Which one of its kind: the id of a step or of the region visit of a fork, or else the revision
    /// of the decision or migration. 0 for a node that was not reached.
    pub id: u64,
}

impl Waived {
    /// True if the flow goes on without any approval of its node.
    pub(crate) fn passes_its_node(&self) -> bool {
        self.kind == DebtKind::Refusal || (self.kind, self.id) == (DebtKind::Decision, 0)
    }
}

/// What can stand between an instance and its approval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum DebtKind {
    /// A refusal stands.
    Refusal,
    /// A decision has a word that does not approve.
    Word,
    /// A value has changed that a decision rests on.
    Value,
    /// A branch of a fork was not finished.
    Branch,
    /// People have not approved.
    Decision,
    /// A temporary step was not taken.
    Step,
    /// An approval was not signed.
    Signature,
    /// A check of the form fails, and nobody is left whom it could be shown to.
    Check,
    /// The flow has gone back over a payment that nothing has undone.
    Payment,
}

impl DebtKind {
    /// Its name for callers.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Refusal => "refusal",
            Self::Word => "word",
            Self::Value => "value",
            Self::Branch => "branch",
            Self::Decision => "decision",
            Self::Step => "step",
            Self::Signature => "signature",
            Self::Check => "check",
            Self::Payment => "payment",
        }
    }
}
