//! Facts about copies and comments. They move no token.

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::Event;
use crate::key::{LocalId, Millis};

facts! {
    /// Facts about copies and comments.
    Note(NoteEvent) {
        CopySent(NewCopy),
        CopyRead(CopyRead),
        Commented(Commented),
        RequestMade(RequestMade),
    }
}

/// A copy for a person who has no work in the process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewCopy {
    /// User name of the receiver.
    pub to: String,
    /// User name of the sender. None if a rule of the process sent it.
    pub by: Option<String>,
    /// The node that it is about. None for the whole process.
    pub element: Option<ElementIndex>,
    /// Which visit of it.
    pub visit: u32,
    /// True if the receiver is asked to confirm reading, or for an opinion.
    pub circulated: bool,
    /// Message of the sender.
    pub text: Option<String>,
    /// When it happened.
    pub at: Millis,
}

/// A receiver has read a copy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CopyRead {
    /// The person.
    pub user: String,
    /// Opinion of the receiver, if one was requested.
    pub opinion: Option<String>,
    /// When it happened.
    pub at: Millis,
}

/// A comment was added.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Commented {
    /// The person.
    pub by: String,
    /// The work item that it is about, if any.
    pub item: Option<LocalId>,
    /// Text of the comment.
    pub text: String,
    /// References to files.
    pub attachments: Vec<Attachment>,
    /// When it happened.
    pub at: Millis,
}

/// A reference to a file that is stored elsewhere.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attachment {
    /// Its name.
    pub name: String,
    /// Where it is: the URL or key in the system that stores it.
    pub reference: String,
    /// Digest of its content, as the system that stores it reports it.
    pub digest: Option<String>,
}

/// Who has asked for the step that ends with this fact.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestMade {
    /// The person or system that acted.
    pub by: String,
    /// The system that has signed in and named that person.
    pub through: Option<String>,
}
