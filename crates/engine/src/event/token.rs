//! Facts about tokens that follow the flow: nodes, lines, forks and joins.

use bpmn::{ElementIndex, FlowIndex};
use serde::{Deserialize, Serialize};

use super::Event;
use crate::command::Variables;
use crate::key::{LocalId, Millis};

facts! {
    /// Facts about tokens that follow the flow.
    Token(TokenEvent) {
        FlowTaken(FlowTaken),
        Entered(NodeEntered),
        Decided(RouteDecided),
        RegionOpened(RegionOpened),
        BranchOpened(BranchOpened),
        BeganBeside(BeganBeside),
        Arrived(JoinReached),
        Joined(BranchesJoined),
        GatewayPassed(GatewayPassed),
        BranchEnded(BranchEnded),
        RegionClosed(RegionClosed),
    }
}

/// A token took a sequence flow.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FlowTaken {
    /// The branch.
    pub branch: LocalId,
    /// The flow.
    pub flow: FlowIndex,
}

/// A branch entered an element. This is one visit on the active path of the branch.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NodeEntered {
    /// The branch.
    pub branch: LocalId,
    /// The element.
    pub element: ElementIndex,
    /// The flow that it took. None for starts and boundary events.
    pub flow: Option<FlowIndex>,
    /// When it happened.
    pub at: Millis,
}

/// A gateway or activity chose its outgoing flows. The choice is kept with the variables that it
/// read.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RouteDecided {
    /// The branch.
    pub branch: LocalId,
    /// The element.
    pub element: ElementIndex,
    /// Variables that the conditions read.
    pub inputs: Variables,
    /// Flows chosen, in document order. None if a finished activity is left by a boundary event.
    pub flows: Vec<FlowIndex>,
}

/// A region visit opened, for a fork or a sub-process.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RegionOpened {
    /// Its id.
    pub region: LocalId,
    /// The fork or sub-process.
    pub element: ElementIndex,
    /// The branch that waits until it closes.
    pub parent: LocalId,
    /// The activity of the sub-process; none for a fork.
    pub activity: Option<LocalId>,
    /// Its first branches, in line order.
    pub branches: Vec<LocalId>,
}

/// An open region visit got one more branch, for a non-interrupting boundary event.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BranchOpened {
    /// The region visit.
    pub region: LocalId,
    /// The branch.
    pub branch: LocalId,
}

/// A non-interrupting event of an open activity started this new branch. The activity goes on.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BeganBeside {
    /// The branch.
    pub branch: LocalId,
    /// The activity's element.
    pub element: ElementIndex,
    /// Which visit of it, from 1.
    pub visit: u32,
}

/// A branch waits at a join.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JoinReached {
    /// The branch.
    pub branch: LocalId,
    /// The join.
    pub element: ElementIndex,
    /// The flow that it took.
    pub flow: FlowIndex,
}

/// A join fired, and these branches became one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BranchesJoined {
    /// The join.
    pub element: ElementIndex,
    /// The joined branches: those that waited, in the order of the join's incoming flows, then the
    /// branches whose forks closed.
    pub branches: Vec<LocalId>,
    /// The branch that goes on: one of them, or the branch around a closed region.
    pub survivor: LocalId,
    /// Region visits that closed.
    pub closed: Vec<LocalId>,
}

/// A join has gone on while branches of the fork were still open. If it is a complex gateway, those
/// that come later end there.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GatewayPassed {
    /// The join.
    pub element: ElementIndex,
    /// The region visit of the fork.
    pub region: LocalId,
}

/// A branch ended.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BranchEnded {
    /// The branch.
    pub branch: LocalId,
}

/// A region visit closed, because nothing is open in it any more.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RegionClosed {
    /// The region visit.
    pub region: LocalId,
}
