//! Says what takes the room in a data folder. It reads no instance, so it is cheap with any amount of data.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use engine::Partition;

use crate::keys::{self, RowKey, table};
use crate::store::Store;

/// So much more of a log is kept while its entries wait to be shipped.
const UNSHIPPED_BYTES_MAX: u64 = 256 * 1024 * 1024;

/// Bytes of the folders in a data folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FolderBytes {
    /// The log, with purged entries that have not left the disk yet.
    pub log: u64,
    /// The state.
    pub state: u64,
    /// What the snapshots do not share with the state.
    pub snapshots: u64,
}

/// What a table is for, in a word for operators.
fn purpose(of: u8) -> &'static str {
    match of {
        table::HISTORY | table::CHECKPOINT | table::INSTANCE | table::FEED => "history",
        table::CARD..=table::CARD_BY_TERM
        | table::TASK_BY_ASSIGNEE..=table::FINISHED
        | table::DONE_SINCE
        | table::REMARKS => "lists",
        table::REQUEST | table::REQUEST_BY_END => "replies",
        table::BUSINESS_KEY | table::NUMBER_COUNTER | table::NUMBER_GIVEN => "business_keys",
        table::MAILBOX..=table::SCHEDULE => "messages",
        table::DISPATCH..=table::PROPOSAL => "dispatches",
        table::DEFINITION..=table::UNDISTRIBUTED => "definitions",
        table::UPLOAD..=table::UPLOADED_BYTES => "files",
        table::AUDIT => "audit",
        _ => "other",
    }
}

impl Store {
    /// The sizes of the folders. It blocks while it lists them.
    #[must_use]
    pub fn folder_bytes(&self) -> FolderBytes {
        let mut seen = BTreeSet::new();
        let [log, state, snapshots] =
            [crate::log::FOLDER, crate::state::FOLDER, crate::snapshot::FOLDER]
                .map(|name| bytes_in(&self.folder.join(name), &mut seen));
        FolderBytes { log, state, snapshots }
    }

    /// An estimate of the bytes that the rows of a partition take on disk, by purpose. Rows that are not
    /// flushed yet are missing.
    #[must_use]
    pub fn state_bytes(&self, partition: Partition) -> BTreeMap<&'static str, u64> {
        let firsts = Vec::from_iter((0..=u8::MAX).map(|it| RowKey::new(partition, it)));
        let ends = Vec::from_iter(firsts.iter().map(|it| keys::after_prefix(it.bytes())));
        let ranges = firsts.iter().zip(&ends).map(|it| rocksdb::Range::new(it.0.bytes(), it.1));
        let sizes = self.state.shared.db.get_approximate_sizes(&Vec::from_iter(ranges));
        let mut all = BTreeMap::new();
        for (table, bytes) in (0..=u8::MAX).zip(sizes) {
            *all.entry(purpose(table)).or_default() += bytes;
        }
        all
    }

    /// Bytes of the entries with these indexes that the log of a partition has.
    #[must_use]
    pub fn log_bytes(&self, partition: Partition, indexes: Range<u64>) -> u64 {
        let state = self.log.group(partition).lock();
        let [from, end] = [indexes.start, indexes.end].map(|it| it.saturating_sub(state.first));
        state.sizes.before(end).saturating_sub(state.sizes.before(from))
    }

    /// The index up to which a log must be purged, so that at most `bytes` of the entries before `end` stay.
    /// None if it has no more than that. More stay if they wait to be shipped.
    #[must_use]
    pub fn log_excess(&self, partition: Partition, end: u64, bytes: u64) -> Option<u64> {
        let state = self.log.group(partition).lock();
        let all = state.sizes.before(end.saturating_sub(state.first));
        let leaving =
            |bytes| (all > bytes).then(|| state.first + state.sizes.reaching(all - bytes));
        let Some(shipped) = state.shipped else { return leaving(bytes) };
        let needed = leaving(bytes.saturating_add(UNSHIPPED_BYTES_MAX));
        leaving(bytes).min(needed.max(Some(shipped))).filter(|it| *it >= state.first)
    }
}

/// Bytes of the files below a folder, without those that were `seen` under another name. Files come and go
/// meanwhile, so one that can't be read counts as gone.
fn bytes_in(folder: &Path, seen: &mut BTreeSet<u64>) -> u64 {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let sizes = entries.map(|entry| match entry.metadata() {
        Ok(it) if it.is_dir() => bytes_in(&entry.path(), seen),
        Ok(it) if seen.insert(it.ino()) => it.len(),
        Ok(_) | Err(_) => 0,
    });
    sizes.sum()
}
