//! The parts that several queries and answers share: freshness, pages, filters and views.
//!
//! These are plain serializable data, because a read may be forwarded to another node. Commands are
//! `actors::Ask` and `actors::Answer`.

mod access;
mod kept;

mod lists;

mod report;
mod search;

use std::collections::BTreeMap;

use actors::request::{Arrears, Failure};
use engine::{Calendar, Department, Key, Partition, Person, Standing, Variables};

use proto::v1;
use serde::{Deserialize, Serialize};

pub use self::access::*;
pub use self::kept::*;
pub use self::lists::*;

pub use self::report::*;
pub use self::search::*;

/// How fresh the state must be for a read.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Freshness {
    /// Linearizable or stale.
    pub consistency: Consistency,
    /// Positions that the read must include. Positions of partitions that it does not use are
    /// ignored.
    pub at_least: Vec<(Partition, u64)>,
    /// For a part of a list: so many partitions are asked. Partition 0 refuses it if there are more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partitions: Option<u16>,
}

/// Consistency of a read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Consistency {
    /// Sees everything that was acknowledged before the read began.
    #[default]
    Linearizable,
    /// Sees what the node that is asked has applied.
    Stale,
}

/// Names an entry of the directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum EntryName {
    /// A department, by its id.
    Department(String),
    /// A person, by the id.
    Person(String),
}

/// Where the node is whose lines are returned.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinesOf {
    /// In a version of a definition. Without a version, the newest.
    Definition {
        /// Definition key.
        key: String,
        /// Version.
        version: Option<u32>,
    },
    /// In the version that an instance is pinned to.
    Instance(Key),
}

/// How a version of a definition is named.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum DefinitionName {
    /// By its key. Without a version, the newest.
    Key {
        /// Definition key.
        key: String,
        /// Version.
        version: Option<u32>,
    },
    /// The version that an instance is pinned to, or `INSTANCE_NOT_FOUND`.
    OfInstance(Key),
}

/// A page of a list that is spread over partitions. Each partition lists its items in the order of
/// their keys, which is the order in which the instances were created. The pages of the partitions
/// are merged by creation time, oldest first.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Page {
    /// Most items to return, at least 1.
    pub items_max: u32,
    /// Keys to continue after, at most one per partition. Each key belongs to its own partition.
    pub after: Vec<Key>,
}

impl Page {
    /// The key after which a partition continues.
    #[must_use]
    pub fn after(&self, partition: Partition) -> Option<Key> {
        self.after.iter().copied().find(|key| key.partition() == partition)
    }
}

/// A refusal that is not about an instance.
pub fn rejected(code: &str, message: String, retryable: bool) -> Failure {
    let (code, correctable, standing, remedy) = (code.to_owned(), false, None, None);
    Failure::Rejected { code, message, retryable, correctable, standing, remedy }
}

/// Entries of the directory.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct DirectoryView {
    /// Revision of the directory.
    pub revision: u64,
    /// Departments by id.
    pub departments: Vec<(String, Department)>,
    /// People by id.
    pub people: Vec<(String, Person)>,
    /// The working days. Only lists have them.
    pub calendar: Option<Calendar>,
    /// Whether there are more.
    pub more: bool,
}

impl DirectoryView {
    /// The last entry. The next page starts after it.
    #[must_use]
    pub fn last(&self) -> Option<EntryName> {
        let person = self.people.last().map(|(id, _)| EntryName::Person(id.clone()));
        let department =
            || self.departments.last().map(|(id, _)| EntryName::Department(id.clone()));
        person.or_else(department)
    }
}

/// A page of a list that is spread over partitions.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Paged<T> {
    /// The items.
    pub items: Vec<T>,
    /// The `after` of the next page, if there are more items. In the part of one partition, this is
    /// the last key that was looked at, even if it gave no item.
    pub next: Option<Vec<Key>>,
}

/// An instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InstanceView {
    /// Its state.
    pub standing: Standing,
    /// Its title.
    pub title: Option<String>,
    /// Process variables, if requested.
    pub variables: Option<Variables>,
    /// For whom substitutes decided, by the version that each decision made. It comes with the variables.
    #[serde(default)]
    pub substituted: BTreeMap<u64, String>,
    /// What it owes. It comes with the variables.
    #[serde(default)]
    pub account: Arrears,
    /// Where it came from, with its revision after the import.
    #[serde(default)]
    pub imported: Option<(v1::ImportMark, u64)>,
}
