//! Says why a token may not go back to a node, as one stable word and as a sentence.

use bpmn::ElementIndex;

use super::RefusedNode;
use crate::model::Model;

/// Why a token may not go back to a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// It is the node where the token is.
    Here,
    /// It is before a fork, and the rules of the node do not allow to leave the parallel region.
    BeforeFork,
    /// It is before a join whose branches are one now.
    BeforeJoin,
    /// It is before a fork, and this gateway has already gone on with another branch.
    GoneOn(ElementIndex),
    /// It is outside of an activity that runs several times.
    Repeated {
        /// That activity.
        element: ElementIndex,
        /// How often it runs.
        count: u32,
    },
    /// An administrator has moved the flow to this node since, and the way from there does not lead to it.
    LeadsPast(ElementIndex),
    /// It belongs to an earlier round, and this node before it has held a later one back.
    EarlierRound(ElementIndex),
    /// It is outside of a compensation handler.
    OutsideHandler,
    /// The node's own list of targets does not have it.
    NotListed,
    /// It was passed without a person.
    Automatic,
    /// It is on the path, but people do nothing there.
    NotManual,
    /// It is on another branch.
    OtherBranch,
    /// It is on a branch that has ended, inside this sub-process or in a fork.
    Over(Option<ElementIndex>),
    /// It was visited, but is no longer on the active path.
    Erased,
    /// It was never visited.
    NeverVisited,
}

impl Refusal {
    /// This refusal of a node, as callers see it.
    pub(crate) fn of(&self, model: &Model, element: ElementIndex) -> RefusedNode {
        let cause = match self {
            Self::NotListed => "not_allowed",
            Self::NeverVisited => "not_passed",
            Self::Erased => "undone",
            Self::OtherBranch | Self::Over(None) => "other_branch",
            Self::BeforeFork | Self::BeforeJoin | Self::GoneOn(_) => "parallel",
            Self::Repeated { .. } => "loop",
            Self::Here
            | Self::LeadsPast(_)
            | Self::EarlierRound(_)
            | Self::OutsideHandler
            | Self::Automatic
            | Self::NotManual
            | Self::Over(Some(_)) => "other",
        };
        RefusedNode::new(&model.definition().element(element).id, cause, self.text(model))
    }

    /// The reason as text.
    fn text(&self, model: &Model) -> String {
        match self {
            Self::Here => "it is the node itself".to_owned(),
            Self::BeforeFork => "it lies before a fork, and the rules of the node do not let it \
                                 return out of a parallel region"
                .to_owned(),
            Self::BeforeJoin => "it lies before a join at which several branches became one; go \
                                 back to before their fork"
                .to_owned(),
            Self::GoneOn(gateway) => {
                let id = &model.definition().element(*gateway).id;
                format!("it lies before a fork that {id} has gone on from with another branch")
            }
            Self::Repeated { element, count } => {
                let id = &model.definition().element(*element).id;
                format!("{id} runs {count} times, and one of them cannot be returned by itself")
            }
            Self::LeadsPast(node) => {
                let id = &model.definition().element(*node).id;
                format!("the flow was moved to {id} since, and would not come there again")
            }
            Self::EarlierRound(node) => {
                let id = &model.definition().element(*node).id;
                format!("it belongs to an earlier round, and {id} has had the request since")
            }
            Self::OutsideHandler => "it lies outside of a compensation handler".to_owned(),
            Self::NotListed => "the returnable list of the node does not name it".to_owned(),
            Self::Automatic => "it was passed without a person".to_owned(),
            Self::NotManual => "it is no task of a person".to_owned(),
            Self::OtherBranch => "it stands on another branch".to_owned(),
            Self::Over(None) => "its branch is over".to_owned(),
            Self::Over(Some(around)) => {
                let id = &model.definition().element(*around).id;
                format!("it is inside of {id}, which is over")
            }
            Self::Erased => "it was undone since".to_owned(),
            Self::NeverVisited => "it was never visited".to_owned(),
        }
    }
}
