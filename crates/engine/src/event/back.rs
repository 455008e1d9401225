//! Facts about tokens that move without a sequence flow, and about the work that this undoes.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{ElementIndex, FlowIndex};
use expr::Value;
use serde::{Deserialize, Serialize};

use super::{Cause, DebtsWaived, Event};
use crate::command::Variables;
use crate::instance::{Task, Transition, Visit};
use crate::key::{LocalId, Millis};

facts! {
    /// Facts about going back, and about moving tokens.
    Back(BackEvent) {
        WentBack(WentBack),
        PathCut(PathCut),
        Readmitted(BranchReadmitted),
        BranchExcused(BranchExcused),
        SetAside(BranchSetAside),
        PassedAgain(ForkPassedAgain),
        RegionReopened(RegionReopened),
        StraightBackPlanned(StraightBackPlanned),
        WentStraightBack(WentStraightBack),
        DecisionsUndone(DecisionsUndone),
        DebtsWaived(DebtsWaived),
        StraightBackMissed(StraightBackMissed),
    }
}

/// The record of a move that does not follow the flow. The facts that carry it out follow.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WentBack {
    /// Which operation.
    pub kind: BackKind,
    /// The person.
    pub operator: String,
    /// The reason.
    pub reason: Option<String>,
    /// The work item that the move started from, if any.
    pub item: Option<LocalId>,
    /// The node that the move starts from, if there is one.
    pub from: Option<ElementIndex>,
    /// The node that opens. For the initiator, this is the start event. If nothing opens, this is
    /// the node that the move starts from, or the start of the process.
    pub to: ElementIndex,
    /// The visits that are undone, newest first. The last one is the target, if it was visited.
    pub path: Vec<Undone>,
    /// Number of starts from the initiator after the move.
    pub generation: u32,
    /// When it happened.
    pub at: Millis,
}

/// The active path of a branch was cut. Its token is free to move.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PathCut {
    /// The branch.
    pub branch: LocalId,
    /// Number of visits that stay.
    pub kept: u32,
}

/// The next task of a branch opens because of a move, not because the flow reached it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BranchReadmitted {
    /// The branch.
    pub branch: LocalId,
    /// The move, and the people who get the task.
    pub readmission: Readmission,
}

/// A branch was moved out of a region visit. Its join no longer waits for that branch.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BranchExcused {
    /// The region visit.
    pub region: LocalId,
}

/// The token of a branch went back to before its fork while other branches stay. Their region visit
/// waits until the fork is passed again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BranchSetAside {
    /// The branch.
    pub branch: LocalId,
    /// The branch for each flow that the fork took.
    pub lines: Vec<(FlowIndex, LocalId)>,
}

/// A fork was passed again, and its region visit that was set aside goes on.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ForkPassedAgain {
    /// The region visit.
    pub region: LocalId,
    /// The branch for each flow that the fork takes now: one that stayed, one whose token comes
    /// back, or a new one.
    pub lines: Vec<(FlowIndex, LocalId)>,
}

/// An ended region visit goes on again, or the region visit of a loop with an ended run. Somebody
/// took back a decision inside it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RegionReopened {
    /// The region visit.
    pub region: LocalId,
    /// The activity that holds it now.
    pub activity: LocalId,
    /// How many of its branches still count. Later ones are runs that only followed.
    pub branches: u32,
    /// For a loop: number of ended runs.
    pub done: u32,
    /// For a loop: the results of the runs, by run.
    pub outputs: BTreeMap<u32, Value>,
}

/// The plan for going straight back, once the present task of a branch is submitted again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StraightBackPlanned {
    /// The branch. Its newest visit is that of the task.
    pub branch: LocalId,
    /// The plan.
    pub plan: Box<StraightBack>,
}

/// A return was to come straight back, but its way has to be walked again. That begins no new round for added approvers.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StraightBackMissed {
    /// The branch that has gone back.
    pub branch: LocalId,
}

impl StraightBackMissed {
    /// The level that a partition needs for this fact.
    pub const LEVEL: u32 = 2;
}

/// A task that the flow returned to was submitted. The skipped visits are on the active path again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WentStraightBack {
    /// The branch. Its newest visit has the plan.
    pub branch: LocalId,
}

/// Decisions of people that no longer count, because no visit and no open task has them any more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DecisionsUndone {
    /// Revisions of these decisions, in order.
    pub undone: Vec<u64>,
    /// Revisions of decisions that count again, in order.
    pub again: Vec<u64>,
    /// True if the change also concerns decisions that are not named. 0.1.0 names only the newest 20.
    pub is_older: bool,
    /// The newest decision that counts.
    pub newest: Option<Transition>,
    /// The operation that undid them.
    pub operation: UndoneBy,
    /// The person.
    pub operator: Option<String>,
    /// When it happened.
    pub at: Millis,
}

impl DecisionsUndone {
    /// True if it undoes the decision of a revision.
    #[must_use]
    pub fn undoes(&self, revision: u64) -> bool {
        self.undone.binary_search(&revision).is_ok()
    }

    /// True if the decision of a revision counts again.
    #[must_use]
    pub fn restores(&self, revision: u64) -> bool {
        self.again.binary_search(&revision).is_ok()
    }
}

/// Operations that move tokens without following the flow.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackKind {
    /// The holder of a work item returned it.
    Return,
    /// A person took back a decision.
    Retract,
    /// An administrator moved tokens.
    Reroute,
    /// The instance was moved to the node where the business already was.
    Correct,
    /// A finished instance runs again.
    Reopen,
    /// A task was rejected, and the rules of the node sent the flow back.
    Rejected,
    /// A called instance was returned to its caller. It ends once its work is undone.
    ToCaller,
    /// The caller of an instance went back to before the call. The instance ends once its work is
    /// undone.
    ByCaller,
}

impl BackKind {
    /// True for the moves that only an administrator makes.
    #[must_use]
    pub fn is_of_administrator(self) -> bool {
        matches!(self, Self::Reroute | Self::Correct | Self::Reopen)
    }
}

/// A visit that is undone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Undone {
    /// The branch it was on.
    pub branch: LocalId,
    /// The node.
    pub element: ElementIndex,
    /// Which visit of the node, from 1.
    pub visit: u32,
    /// People who handled it.
    pub operators: Vec<String>,
    /// Their decision.
    pub decision: Option<String>,
    /// True for the node that the flow goes back to.
    pub is_target: bool,
}

/// How the next task of a branch opens.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Readmission {
    /// The move.
    pub kind: BackKind,
    /// The people of the task, with their earlier decisions. None means that the rules of the node
    /// find the people.
    pub vote: Option<Arc<Task>>,
}

/// The plan for going straight back once a returned task is submitted. The visit of the task keeps
/// it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StraightBack {
    /// The visits that were removed, oldest first. The first is the former visit of the target, the
    /// last that of the person who returned.
    pub between: Vec<Visit>,
    /// The vote that the return interrupted. None means that the rules of the node find the people.
    pub vote: Option<Arc<Task>>,
    /// The guarded variables at the time of the return.
    pub guarded: Variables,
}

/// What can undo a decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum UndoneBy {
    /// A move that does not follow the flow.
    Back(BackKind),
    /// The end of the instance, for votes in tasks that were still open.
    Ended(Cause),
    /// The flow took a line that is marked as rework.
    Rework,
    /// The task was closed without a decision, by an event or because other branches went on.
    Cancelled,
}

impl UndoneBy {
    /// Its name, as callers know it.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Back(BackKind::Return | BackKind::ToCaller) => "return",
            Self::Back(BackKind::Retract) => "retract",
            Self::Back(BackKind::Reroute) => "reroute",
            Self::Back(BackKind::Correct) => "correct",
            Self::Back(BackKind::Reopen) => "reopen",
            Self::Back(BackKind::Rejected) => "reject",
            Self::Back(BackKind::ByCaller) => "caller",
            Self::Ended(cause) => cause.as_str(),
            Self::Rework => "rework",
            Self::Cancelled => "cancel",
        }
    }
}

/// What happens to sibling branches of a parallel region when a token goes back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SiblingPolicy {
    /// They end.
    Cancel,
    /// They go on. After a return, the fork does not open them again. After a reroute, the join
    /// does not wait for the branch that left.
    Keep,
}

/// The target of a return, as the caller names it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackTo {
    /// The first task that the initiator did. If there is none, the start event opens as a task.
    Initiator,
    /// The nearest task of a person on the active path.
    Previous,
    /// This node.
    Node(String),
    /// The person who decided before in the same task, where people decide one after the other.
    Signer,
}

/// A gateway that would decide differently now.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Divergence {
    /// The gateway or activity.
    pub element: ElementIndex,
    /// The flows that it took, and keeps.
    pub taken: Vec<FlowIndex>,
    /// The variables that it read then.
    pub inputs: Variables,
    /// The flows that it would take now.
    pub would_take: Vec<FlowIndex>,
}
