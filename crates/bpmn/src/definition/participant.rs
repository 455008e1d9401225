//! The people who take part in a task, and how they are found.

use super::{ElementIndex, Text};

/// Somebody who takes part in a task.
#[derive(Debug, Clone, PartialEq)]
pub struct Participant {
    /// The people.
    pub who: Who,
    /// True if the people share one vote, which one of them claims. False if each has a vote.
    pub as_one: bool,
    /// Weight of each vote, 1 by default.
    pub weight: u32,
    /// What the participant does in the task.
    pub part: ParticipantPart,
}

/// What a participant does in a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum ParticipantPart {
    /// Votes.
    #[default]
    Voter,
    /// Decides alone.
    Lead,
    /// Gives an opinion and decides nothing.
    Assist,
}

/// How people are found. When the task opens, texts are evaluated and the directory is asked.
#[derive(Debug, Clone, PartialEq)]
pub enum Who {
    /// People by name. Each text is a name, or an expression that gives a name or a list of names.
    Users(Vec<Text>),
    /// Members of groups. With `as_one` the group itself is the candidate.
    Groups(Vec<Text>),
    /// Holders of roles.
    Roles(Vec<Text>),
    /// Holders of posts.
    Posts(Vec<Text>),
    /// Members of departments.
    Departments(Vec<Text>),
    /// Leaders of departments.
    LeadersOfDepartments(Vec<Text>),
    /// The leader of a person at one level.
    Leader {
        /// The person. `None` means the initiator.
        of: Option<Text>,
        /// Levels up: 1 is the direct leader.
        level: u32,
    },
    /// All leaders of a person up to a level or a title, nearest first.
    LeadersUpTo {
        /// The person. `None` means the initiator.
        of: Option<Text>,
        /// The last level. `None` means all levels.
        level: Option<u32>,
        /// The first leader with this title is the last one.
        title: Option<String>,
    },
    /// Leaders of the initiator's department and of those above it. Personal leaders do not count.
    DepartmentHeads {
        /// Levels up: 1 is the initiator's own department. A level above the top means the top.
        level: u32,
        /// True if those of the lower levels take part too, nearest first.
        with_lower: bool,
    },
    /// The initiator.
    Initiator,
    /// The person who handled the task of this node. `None` means the task directly before.
    Handler(Option<ElementIndex>),
    /// People that an external resolver with this name returns. See the integrators' guide.
    Resolver(String),
}

impl Who {
    /// The people, groups, roles, posts or departments that it lists.
    #[must_use]
    pub fn texts(&self) -> &[Text] {
        match self {
            Self::Users(texts)
            | Self::Groups(texts)
            | Self::Roles(texts)
            | Self::Posts(texts)
            | Self::Departments(texts)
            | Self::LeadersOfDepartments(texts) => texts,
            Self::Leader { .. }
            | Self::LeadersUpTo { .. }
            | Self::DepartmentHeads { .. }
            | Self::Initiator
            | Self::Handler(_)
            | Self::Resolver(_) => &[],
        }
    }
}
