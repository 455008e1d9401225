//! The latest checksums of a replica, in memory, for the comparison with others.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::types::LogId;

/// A replica remembers its checksum at each index that is a multiple of this. So replicas that are a
/// little apart have indexes in common.
const MARK_ENTRIES: u64 = 64;
/// Most of those checksums that it remembers.
const MARKS_MAX: usize = 8;

/// The checksum of a replica after an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// The entry.
    pub entry: LogId,
    /// The checksum.
    pub checksum: u64,
}

/// The latest marks of a replica, oldest first. The last one is that of its newest entry.
#[derive(Debug, Default)]
pub(crate) struct Marks(pub(crate) VecDeque<Mark>);

impl Marks {
    pub(crate) fn push(&mut self, mark: Mark) {
        self.0.pop_back_if(|last| !last.entry.index.is_multiple_of(MARK_ENTRIES));
        if self.0.len() > MARKS_MAX {
            self.0.pop_front();
        }
        self.0.push_back(mark);
    }
}
