//! Filters, orders and pages of the lists of people.

use engine::{Key, Millis};
use serde::{Deserialize, Serialize};

/// Which open tasks of a person to return.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inbox {
    /// The person.
    pub user: String,
    /// The person's groups.
    pub groups: Vec<String>,
    /// Assigned tasks, offered tasks, or both.
    pub filter: InboxFilter,
    /// Further conditions.
    pub narrow: InboxNarrow,
}

/// Which of a person's tasks to return.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum InboxFilter {
    /// Tasks that are assigned to the user, and unclaimed tasks that are offered to the user or the
    /// groups.
    #[default]
    All,
    /// Only tasks that are assigned to the user.
    Assigned,
    /// Only unclaimed tasks that are offered.
    Unassigned,
}

/// Conditions for tasks. A field that is none sets no condition.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct InboxNarrow {
    /// Definition key of its instance.
    pub definition: Option<String>,
    /// Node id.
    pub node: Option<String>,
    /// Business key of its instance.
    pub business_key: Option<String>,
    /// User name of the person who started its instance.
    pub initiator: Option<String>,
    /// It opened at this time or later.
    pub opened_from: Option<Millis>,
    /// It opened before this time.
    pub opened_to: Option<Millis>,
    /// It is due before this time.
    pub due_before: Option<Millis>,
    /// As in [`Narrow`].
    pub text: Option<String>,
}

/// Conditions for the other lists of a person. A field that is none sets no condition.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Narrow {
    /// Definition key of the instance.
    pub definition: Option<String>,
    /// It came into the list at this time or later.
    pub since: Option<Millis>,
    /// It came into the list before this time.
    pub before: Option<Millis>,
    /// The state of a summary, or `finished`. `running` stands for every instance that has not finished.
    pub state: Option<String>,
    /// Words that must all be in what the person reads of the request.
    pub text: Option<String>,
}

/// An order of tasks. Tasks without a due date come last in either direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct InboxSort {
    /// What to compare.
    pub by: InboxSortBy,
    /// Puts the largest first.
    pub descending: bool,
}

/// What tasks are sorted by.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum InboxSortBy {
    /// By the time when they opened.
    Opened,
    /// By due date.
    Due,
    /// By priority.
    Priority,
}

/// Position of an item in a list with its own order. The smallest comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Rank {
    /// The value that the list is sorted by, changed so that the first item has the smallest.
    pub value: u128,
    /// The instance or work item.
    pub key: Key,
    /// Number among items with the same value and key.
    pub number: u32,
}

/// A page of a list with its own order, from one partition or merged from several.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Ranked<T> {
    /// The items in order, each with its position.
    pub items: Vec<(Rank, T)>,
    /// The position to continue after, if there are more.
    pub next: Option<Rank>,
    /// True if the list was too long, and only its oldest part was sorted.
    pub is_cut: bool,
}

/// Whose list to return, and which page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PersonQuery {
    /// The person.
    pub user: String,
    /// Most items to return, at least 1.
    pub items_max: u32,
    /// The position to continue after.
    pub behind: Option<Rank>,
    /// Which items to return; all if none.
    pub narrow: Option<Narrow>,
}

/// Counts of a person's open work. Each number is exact below [`COUNT_MAX`], which means this many
/// or more.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct CountsView {
    /// Work items assigned to the person.
    pub assigned: u32,
    /// Work items that are offered to the person or a group, each once.
    pub offered: u32,
    /// Copies that the person has not read.
    pub unread_copies: u32,
}

/// Most that is counted.
pub const COUNT_MAX: u32 = 1_000;
