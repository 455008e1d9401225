//! What an import writes to the log.
//!
//! A family is one record, so it is written whole or not at all. The store refuses a second one with
//! the same source and old id.

use serde::{Deserialize, Serialize};

use super::Digest;
use crate::event::Event;
use crate::key::{Key, Millis};

/// A part of an import.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ImportChange {
    /// Sets sequence numbers aside that no instance ever had, so that the instances of a source can keep
    /// their keys in whatever order they come.
    Reserve {
        /// The source.
        source: String,
        /// The last number before them.
        after: u64,
        /// The last of them.
        until: u64,
    },
    /// An instance, and those that it has called. The answer is `KeyTaken` if one was imported before.
    Family(Box<FamilyRecord>),
    /// Partition 0 only: the counters of request numbers, by beginning. A counter never falls.
    Counters(Vec<(String, u64)>),
}

impl ImportChange {
    /// The level that a partition needs before it may be written.
    #[must_use]
    pub fn level(&self) -> u32 {
        const LEVEL: u32 = 2;
        let Self::Family(family) = self else { return LEVEL };
        let steps = family.members.iter().flat_map(|it| &it.steps);
        steps.flat_map(|it| &it.1).map(Event::level).fold(LEVEL, u32::max)
    }
}

/// A family with its whole past.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FamilyRecord {
    /// The instances, the root first.
    pub members: Vec<MemberFacts>,
    /// The names under which they are found.
    pub names: Vec<OldName>,
    /// Set if the root asks for its business key: the digest of its start, or nil if that is unknown.
    pub start_digest: Option<Digest>,
    /// The highest sequence number in its facts. No new instance may get it.
    pub last_sequence: u64,
}

/// All facts of an instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MemberFacts {
    /// The instance.
    pub key: Key,
    /// Its steps, oldest first, each with its time.
    pub steps: Vec<(Millis, Vec<Event>)>,
}

/// What an instance was called before it was imported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OldName {
    /// The system that it came from.
    pub source: String,
    /// Its id there.
    pub id: String,
    /// Its key here.
    pub instance: Key,
    /// Digest of the line that brought it.
    pub digest: Digest,
}
