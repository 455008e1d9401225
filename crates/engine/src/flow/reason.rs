//! Why the way or the people of a trial are as they are.

use bpmn::Element;
use serde::{Deserialize, Serialize};

use crate::command::Variables;

/// One reason, as data and as a sentence.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Reason {
    /// What it is about.
    pub kind: ReasonKind,
    /// Node id.
    pub node: String,
    /// The person concerned.
    pub person: Option<String>,
    /// What the kind says: another person, a line, a node or a rule.
    pub detail: Option<String>,
    /// The values that a condition has read.
    pub values: Variables,
    /// True if it is on the way ahead.
    pub is_ahead: bool,
    /// The same in a sentence.
    pub message: String,
}

/// Kinds of reasons.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReasonKind {
    /// The person gets the work of the one in the detail.
    StandsIn,
    /// The entry of `onEmpty` in the detail has helped.
    OnEmpty,
    /// The approval of the person at the node in the detail counts.
    Repeated,
    /// The condition in the detail skips the node.
    Skipped,
    /// The rule of `onSelf` in the detail keeps the initiator from deciding.
    OnSelf,
    /// The initiator may approve their own request.
    OwnRequest,
    /// The line in the detail is taken.
    Taken,
    /// The line in the detail is not taken, though its condition is true.
    NotTaken,
    /// The node finds nobody. The detail is the number of the participant, from 1.
    Nobody,
    /// The way comes to the node again and again.
    Circle,
    /// The way stops for another cause. The detail is the code of an incident.
    Stopped,
    /// The person makes a move of a case in the place of the one in the detail.
    OtherPerson,
    /// A move of a case is left out.
    MoveLeftOut,
    /// The value for the field in the detail is left out.
    ValueLeftOut,
    /// The person is not among the starters.
    MayNotStart,
}

impl ReasonKind {
    /// True if somebody should look at it.
    #[must_use]
    pub fn is_warning(self) -> bool {
        match self {
            Self::StandsIn
            | Self::OnEmpty
            | Self::Repeated
            | Self::Skipped
            | Self::OnSelf
            | Self::Taken => false,
            Self::OwnRequest
            | Self::NotTaken
            | Self::Nobody
            | Self::Circle
            | Self::Stopped
            | Self::OtherPerson
            | Self::MoveLeftOut
            | Self::ValueLeftOut
            | Self::MayNotStart => true,
        }
    }
}

impl Reason {
    /// A reason at a node. The sentence begins with the name of the node.
    pub(crate) fn at(node: &Element, kind: ReasonKind, words: &str) -> Self {
        Self::new(&node.id, kind, format!("{}: {words}", label(node)))
    }

    /// A reason at a node that the file may not have.
    pub(crate) fn new(node: &str, kind: ReasonKind, message: String) -> Self {
        let (node, values) = (node.to_owned(), Variables::new());
        Self { kind, node, person: None, detail: None, values, is_ahead: false, message }
    }

    pub(crate) fn about(self, person: &str) -> Self {
        Self { person: Some(person.to_owned()), ..self }
    }

    pub(crate) fn with(self, detail: &str) -> Self {
        Self { detail: Some(detail.to_owned()), ..self }
    }
}

/// What people call a node.
pub(crate) fn label(node: &Element) -> &str {
    node.name.as_deref().unwrap_or(&node.id)
}
