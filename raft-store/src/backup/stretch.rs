//! Reads committed entries out of a log, and applies such entries to restored rows.
//!
//! Entries travel in the form in which the log stores them. Nothing here knows what is committed: the
//! caller names only indexes that this node has applied.

use std::io;

use engine::{KeptChange, Partition, Record, Upload};
use openraft::storage::RaftStateMachine;
use openraft::{EntryPayload, RaftLogReader};
use serde::{Deserialize, Serialize};

use crate::log::{LogStore, entry};
use crate::snapshot::{add_row, split_rows};
use crate::state::{FlushedState, StateMachine};
use crate::store::Store;
use crate::types::{Entry, LogId, NodeId};

/// Names one entry. Two logs that have it are the same up to it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPoint {
    /// Its index.
    pub index: u64,
    term: u64,
    node: NodeId,
}

/// Entries of one partition that follow each other.
pub struct Stretch {
    entries: Vec<Entry>,
    /// The last of them.
    pub end: LogPoint,
}

impl From<LogId> for LogPoint {
    fn from(id: LogId) -> Self {
        Self { index: id.index, term: id.leader_id.term, node: id.leader_id.node_id }
    }
}

impl LogPoint {
    /// Where a log that ends here ends with the written entries that follow `after`. They may begin
    /// earlier. None if they leave a gap, are of another log, or can't be read.
    #[must_use]
    pub fn followed_by(self, after: Self, entries: &[u8]) -> Option<Self> {
        let (mut last, mut fits) = (after, after == self);
        for entry in read(entries).ok()? {
            last = Some(Self::from(entry.log_id)).filter(|it| it.index == last.index + 1)?;
            fits |= last == self;
        }
        if last.index < self.index { Some(self) } else { fits.then_some(last) }
    }
}

impl Stretch {
    /// Appends the entries, and returns their bytes.
    ///
    /// # Errors
    /// If an entry is too long.
    pub fn write_to(&self, out: &mut Vec<u8>) -> io::Result<usize> {
        let (before, mut stored) = (out.len(), Vec::new());
        for it in &self.entries {
            entry::encode(it, 0, &mut stored);
            add_row(out, &it.log_id.index.to_be_bytes(), &stored)?;
        }
        Ok(out.len() - before)
    }

    /// The uploads in S3 that these entries may complete. Their size is not known.
    #[must_use]
    pub fn uploads(&self) -> Vec<Upload> {
        let records = self.entries.iter().flat_map(|it| match &it.payload {
            // The entry was applied, so it can be read.
            EntryPayload::Normal(payload) => payload.records().unwrap_or_default(),
            EntryPayload::Blank | EntryPayload::Membership(_) => Vec::new(),
        });
        let upload = |record| match record {
            Record::Kept(KeptChange::Piece { of: (digest, id), content, .. })
                if content.is_empty() =>
            {
                Some(Upload { digest, id, bytes: 0, in_bucket: true, missing: 0 })
            }
            _ => None,
        };
        records.filter_map(upload).collect()
    }
}

impl Store {
    /// The entry at an index.
    ///
    /// # Errors
    /// If the log can't be read, or no longer has what follows that index.
    pub async fn log_point(&self, partition: Partition, index: u64) -> io::Result<LogPoint> {
        let found = self.entries(partition, index, index).await?.first().map(|it| it.log_id);
        let purged = self.log.group(partition).lock().purged;
        let id = found.or(purged).filter(|it| it.index == index);
        id.map(LogPoint::from).ok_or_else(|| missing(partition, index))
    }

    /// The first entries after one index and up to a higher one. There is at least one.
    ///
    /// # Errors
    /// If the log can't be read, or no longer has them.
    pub async fn stretch(
        &self,
        partition: Partition,
        after: u64,
        last: u64,
    ) -> io::Result<Stretch> {
        let entries = self.entries(partition, after + 1, last).await?;
        match entries.first().zip(entries.last()) {
            Some((first, last)) if first.log_id.index == after + 1 => {
                Ok(Stretch { end: last.log_id.into(), entries })
            }
            _ => Err(missing(partition, after + 1)),
        }
    }

    /// Says for each partition after which index its entries are not shipped yet. [`Self::log_excess`]
    /// spares them, within a limit.
    pub fn keep_log_after(&self, shipped: impl Fn(Partition) -> Option<u64>) {
        for group in self.log.shared.groups.iter() {
            group.lock().shipped = shipped(group.partition);
        }
    }

    async fn entries(&self, partition: Partition, first: u64, last: u64) -> io::Result<Vec<Entry>> {
        use openraft::storage::RaftLogStorage as _;
        let group = self.log.group(partition).clone();
        let flushed = FlushedState::new(self.state.shared.clone());
        let mut log = LogStore::new(self.log.shared.clone(), group, flushed);
        log.get_log_reader().await.limited_get_log_entries(first, last + 1).await
    }
}

impl StateMachine {
    /// Applies those of the written entries that its rows lack. Its group must not run.
    ///
    /// # Errors
    /// If the entries can't be read or leave a gap, or the rows can't be written.
    pub async fn replay(&mut self, entries: &[u8]) -> io::Result<()> {
        let next = self.applied_state().await?.0.map_or(0, |it| it.index + 1);
        let mut entries = read(entries)?;
        entries.retain(|it| it.log_id.index >= next);
        if entries.first().is_some_and(|it| it.log_id.index != next) {
            return Err(io::Error::other(format!("entry {next} is missing")));
        }
        self.apply(futures::stream::iter(entries.into_iter().map(|it| Ok((it, None))))).await
    }
}

fn read(entries: &[u8]) -> io::Result<Vec<Entry>> {
    let broken = || io::Error::other("an entry is not whole");
    let entry = |(index, stored): (&[u8], &[u8])| {
        let index = u64::from_be_bytes(index.try_into().map_err(|_| broken())?);
        entry::decode(index, stored).map(|it| it.entry).map_err(io::Error::other)
    };
    split_rows(entries).ok_or_else(broken)?.into_iter().map(entry).collect()
}

fn missing(partition: Partition, index: u64) -> io::Error {
    io::Error::other(format!("the log of partition {partition} no longer has entry {index}"))
}

#[cfg(test)]
mod tests {
    use openraft::testing::{blank_ent, log_id};

    use super::*;
    use crate::types::TypeConfig;

    #[test]
    fn entries_follow_only_their_own_log_and_without_a_gap() {
        let point = |term, index| LogPoint::from(log_id::<TypeConfig>(term, 1, index));
        let (entries, mut bytes) = ([5, 6].map(|it| blank_ent::<TypeConfig>(2, 1, it)), Vec::new());
        Stretch { entries: entries.into(), end: point(2, 6) }.write_to(&mut bytes).unwrap();
        let from = |term, index| point(term, index).followed_by(point(2, 4), &bytes);
        assert_eq!([from(2, 4), from(2, 5), from(2, 6)], [Some(point(2, 6)); 3]);
        assert_eq!(from(3, 9), Some(point(3, 9)));
        assert_eq!([from(2, 3), from(1, 4), from(3, 5), from(3, 6)], [None; 4]);
    }
}
