//! The log of one group in memory: where it begins and ends, and its newest entries.
//!
//! The tail holds every entry that is not on disk yet, and some that are, so that replication and
//! apply can read without decoding. It must never have a gap, or lose an entry before that is on
//! disk.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::{Mutex, MutexGuard};

use engine::Partition;

use super::entry;
use super::sizes::Sizes;
use crate::types::{Entry, LogId, Vote};

/// One group's log.
pub(crate) struct Group {
    pub(crate) partition: Partition,
    state: Mutex<GroupState>,
}

/// What memory holds of a group's log.
#[derive(Default)]
pub(crate) struct GroupState {
    pub(crate) vote: Option<Vote>,
    pub(crate) committed: Option<LogId>,
    /// True if the writer does not have `committed` yet.
    pub(crate) committed_dirty: bool,
    pub(crate) purged: Option<LogId>,
    /// Index of the first entry. If there is none, the index that the next one will have.
    pub(crate) first: u64,
    /// The last entry, or `purged` if there is none.
    pub(crate) last: Option<LogId>,
    /// Entries below this index are on disk.
    pub(crate) flushed_end: u64,
    /// The newest entry that was ever on disk, even if it was cut off since.
    pub(crate) newest: Option<LogId>,
    /// See `dropping.rs`.
    pub(crate) floor: Option<LogId>,
    /// Number of truncations so far. It tells writes of entries that were cut off from writes of
    /// their successors.
    pub(crate) truncations: u64,
    /// The sizes of the entries from `first` on.
    pub(crate) sizes: Sizes,
    /// While this node ships the log, the last index that it has shipped.
    pub(crate) shipped: Option<u64>,
    tail: VecDeque<Entry>,
    tail_bytes: usize,
}

/// Index after a log id; 0 if there is none.
pub(crate) fn end_of(id: Option<&LogId>) -> u64 {
    id.map_or(0, |id| id.index + 1)
}

impl Group {
    pub(crate) fn new(partition: Partition, state: GroupState) -> Self {
        Self { partition, state: Mutex::new(state) }
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, GroupState> {
        self.state.lock().expect("no code panics while it holds a group's lock")
    }
}

impl GroupState {
    /// First index after the last entry.
    pub(crate) fn end(&self) -> u64 {
        end_of(self.last.as_ref())
    }

    /// First index that memory holds.
    pub(crate) fn tail_start(&self) -> u64 {
        self.tail.front().map_or(self.end(), |entry| entry.log_id.index)
    }

    /// Adds entries after the last one. Refuses a gap; an empty log may begin anywhere.
    pub(crate) fn append(&mut self, entries: &[Entry]) -> Result<(), String> {
        let mut next = self.last.map(|last| last.index + 1);
        for entry in entries {
            let index = entry.log_id.index;
            if next.is_some_and(|next| next != index) {
                return Err(format!(
                    "entry {index} is appended behind a log that ends before {next:?}"
                ));
            }
            next = Some(index + 1);
        }
        if self.last.is_none()
            && let Some(first) = entries.first()
        {
            self.first = first.log_id.index;
            self.flushed_end = first.log_id.index;
        }
        for entry in entries {
            self.tail_bytes += entry::size(entry);
            self.sizes.push(entry::size(entry));
            self.tail.push_back(entry.clone());
            self.last = Some(entry.log_id);
        }
        Ok(())
    }

    /// Adds the entries of `range` to `out`, from memory, up to the first one that exceeds
    /// `bytes_max`. The range must not begin before the tail.
    pub(crate) fn read_tail(&self, range: Range<u64>, bytes_max: usize, out: &mut Vec<Entry>) {
        let start = self.tail_start();
        debug_assert!(range.start >= start);
        let from = usize::try_from(range.start - start).expect("a tail fits in memory");
        let count = usize::try_from(range.end.saturating_sub(range.start)).unwrap_or(usize::MAX);
        let mut bytes = 0;
        out.reserve(count.min(self.tail.len()));
        for entry in self.tail.iter().skip(from).take(count) {
            bytes += entry::size(entry);
            if bytes > bytes_max && !out.is_empty() {
                return;
            }
            out.push(entry.clone());
        }
    }

    /// Notes that entries up to `last` are on disk. If the log was cut after they were appended,
    /// their indexes may now belong to entries that are not on disk yet.
    pub(crate) fn flushed(&mut self, last: LogId, truncations: u64) {
        self.newest = self.newest.max(Some(last));
        if truncations == self.truncations {
            self.flushed_end = self.flushed_end.max(last.index + 1);
        }
    }

    /// Drops the oldest entries until the limits are kept, but never one that is not on disk.
    pub(crate) fn trim(&mut self, entries_max: usize, bytes_max: usize) {
        while self.tail.len() > entries_max || self.tail_bytes > bytes_max {
            match self.tail.front() {
                Some(front) if front.log_id.index < self.flushed_end => self.drop_front(),
                _ => break,
            }
        }
    }

    /// Removes the entries after `last`, if there are any.
    pub(crate) fn truncate(&mut self, last: Option<LogId>) {
        let end = end_of(last.as_ref());
        if end >= self.end() {
            return;
        }
        while self.tail.back().is_some_and(|entry| entry.log_id.index >= end) {
            if let Some(entry) = self.tail.pop_back() {
                self.tail_bytes -= entry::size(&entry);
            }
        }
        self.sizes.truncate(end.saturating_sub(self.first));
        self.truncations += 1;
        self.last = last.or(self.purged);
        self.flushed_end = self.flushed_end.min(end);
    }

    /// Removes the entries up to `purged`. This may be past the last entry.
    pub(crate) fn purge(&mut self, purged: LogId) {
        while self.tail.front().is_some_and(|entry| entry.log_id.index <= purged.index) {
            self.drop_front();
        }
        if self.last.is_none_or(|last| last.index <= purged.index) {
            self.last = Some(purged);
        }
        self.sizes.purge((purged.index + 1).saturating_sub(self.first));
        self.first = self.first.max(purged.index + 1);
        self.flushed_end = self.flushed_end.max(purged.index + 1);
        self.purged = Some(purged);
    }

    /// Forgets all entries. The vote stays.
    pub(crate) fn drop_all(&mut self, floor: LogId) {
        let (vote, truncations) = (self.vote, self.truncations + 1);
        let (floor, newest) = (Some(floor), self.newest.max(Some(floor)));
        *self = Self { vote, floor, newest, truncations, ..Self::default() };
    }

    fn drop_front(&mut self) {
        if let Some(entry) = self.tail.pop_front() {
            self.tail_bytes -= entry::size(&entry);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::TypeConfig;
    use openraft::testing::{blank_ent, log_id};

    fn filled(count: u64) -> GroupState {
        let mut state = GroupState::default();
        let entries: Vec<Entry> = (0..count).map(|i| blank_ent::<TypeConfig>(1, 1, i)).collect();
        state.append(&entries).unwrap();
        state
    }

    fn indexes(state: &GroupState, range: Range<u64>) -> Vec<u64> {
        let mut out = Vec::new();
        state.read_tail(range, usize::MAX, &mut out);
        out.iter().map(|entry| entry.log_id.index).collect()
    }

    #[test]
    fn what_is_not_on_disk_stays_in_memory_whatever_the_limits() {
        let mut state = filled(10);
        state.flushed(log_id::<TypeConfig>(1, 1, 3), 0);
        state.trim(0, 0);
        assert_eq!(state.tail_start(), 4);
        assert_eq!(indexes(&state, 4..10), vec![4, 5, 6, 7, 8, 9]);
        state.flushed(log_id::<TypeConfig>(1, 1, 9), 0);
        state.trim(3, usize::MAX);
        assert_eq!(indexes(&state, 7..10), vec![7, 8, 9]);
    }

    #[test]
    fn a_hole_is_refused() {
        let mut state = filled(3);
        assert!(state.append(&[blank_ent::<TypeConfig>(1, 1, 4)]).is_err());
        assert!(state.append(&[blank_ent::<TypeConfig>(1, 1, 2)]).is_err());
        assert!(state.append(&[blank_ent::<TypeConfig>(1, 1, 3)]).is_ok());
    }

    #[test]
    fn a_flush_that_finishes_after_a_truncation_does_not_count_what_was_cut() {
        let mut state = filled(10);
        state.truncate(Some(log_id::<TypeConfig>(1, 1, 4)));
        state.append(&[blank_ent::<TypeConfig>(2, 1, 5)]).unwrap();
        state.flushed(log_id::<TypeConfig>(1, 1, 9), 0);
        state.trim(0, 0);
        assert_eq!(indexes(&state, 5..6), vec![5], "entry 5 of term 2 is not on disk yet");
        state.flushed(log_id::<TypeConfig>(2, 1, 5), 1);
        state.trim(0, 0);
        assert_eq!(state.tail_start(), 6);
    }

    #[test]
    fn a_purge_may_pass_the_end() {
        let mut state = filled(3);
        state.purge(log_id::<TypeConfig>(2, 1, 20));
        assert_eq!(state.last, Some(log_id::<TypeConfig>(2, 1, 20)));
        assert_eq!((state.first, state.end(), state.tail_start()), (21, 21, 21));
    }
}
