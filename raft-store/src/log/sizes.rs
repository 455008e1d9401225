//! The sizes of the entries in a group's log. An entry may have one small record or megabytes, so snapshots
//! and purges go by these and not by the number of entries.

use std::collections::VecDeque;

/// Sums of sizes. Entries are named by their place, from 0 for the first one that is not purged.
#[derive(Debug, Default)]
pub(crate) struct Sizes {
    purged: u64,
    /// For each entry, the bytes of all entries up to it, purged ones included.
    sums: VecDeque<u64>,
}

impl Sizes {
    pub(super) fn push(&mut self, bytes: usize) {
        self.sums.push_back(self.sums.back().unwrap_or(&self.purged) + bytes as u64);
    }

    /// Keeps only the first entries.
    pub(super) fn truncate(&mut self, count: u64) {
        self.sums.truncate(self.at_most(count));
    }

    /// Drops the first entries.
    pub(super) fn purge(&mut self, count: u64) {
        self.purged += self.before(count);
        self.sums.drain(..self.at_most(count));
    }

    /// Bytes of the entries before a place.
    pub(crate) fn before(&self, place: u64) -> u64 {
        self.at_most(place).checked_sub(1).map_or(0, |last| self.sums[last] - self.purged)
    }

    /// The place of the entry with which the log reaches these bytes.
    pub(crate) fn reaching(&self, bytes: u64) -> u64 {
        self.sums.partition_point(|sum| sum - self.purged < bytes) as u64
    }

    fn at_most(&self, count: u64) -> usize {
        usize::try_from(count).unwrap_or(usize::MAX).min(self.sums.len())
    }
}
