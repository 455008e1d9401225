//! Reads all rows of a data folder in small steps, so that damage is found before a command needs them.
//!
//! RocksDB compares the checksum of each block that it reads. The only thing that is ever replaced here
//! is a damaged snapshot, after the state and the log were found sound.

use std::io;

use engine::Partition;
use rocksdb::{DB, ReadOptions};

use crate::damage::is_damage;
use crate::snapshot::build;
use crate::store::Store;

/// Bytes of rows after which a step ends.
const STEP_BYTES_MAX: usize = 4 * 1024 * 1024;

/// How far a check has come.
pub struct FileCheck {
    part: Checked,
    /// The key at which the next step begins.
    from: Vec<u8>,
    /// How often damage had been met when it began.
    times: u64,
    has_replaced_snapshot: bool,
}

/// The parts of a folder, in the order in which they are read.
#[derive(Clone, Copy)]
enum Checked {
    State,
    Log,
    Snapshot(Partition),
}

impl Store {
    /// A check that has read nothing yet.
    #[must_use]
    pub fn begin_check(&self) -> FileCheck {
        let times = self.damage().times();
        FileCheck { part: Checked::State, from: Vec::new(), times, has_replaced_snapshot: false }
    }

    /// Reads the next rows, and blocks meanwhile. None if all were read and are sound; the folder then
    /// no longer counts as damaged, unless its state has halted or a read has failed meanwhile.
    ///
    /// # Errors
    /// If a file can't be read. Damage is noted in [`Store::damage`].
    pub fn check_more(&self, check: FileCheck) -> io::Result<Option<FileCheck>> {
        let is_log = matches!(check.part, Checked::Log);
        self.check_step(check).inspect_err(|error| {
            if is_log && is_damage(error) {
                self.damage().note_in_log(&error.to_string());
            } else {
                self.damage().notice(error);
            }
        })
    }

    fn check_step(&self, check: FileCheck) -> io::Result<Option<FileCheck>> {
        let next = match check.part {
            Checked::State => read(&self.state.shared.db, &check.from, &[])?,
            Checked::Log => read(&self.log.shared.db, &check.from, &[])?,
            Checked::Snapshot(partition) => match self.read_snapshot(partition, &check.from) {
                // If the state has the same file, the new snapshot is damaged too.
                Err(error) if is_damage(&error) && !check.has_replaced_snapshot => {
                    tracing::warn!(event = "snapshot_damaged", %error, "a new one is made");
                    build(&self.state.shared, &self.snapshots, partition)?;
                    let from = Vec::new();
                    return Ok(Some(FileCheck { from, has_replaced_snapshot: true, ..check }));
                }
                next => next?,
            },
        };
        let part = match check.part {
            part if next.is_some() => part,
            Checked::State => Checked::Log,
            Checked::Log => Checked::Snapshot(Partition(0)),
            Checked::Snapshot(Partition(last)) if last + 1 == self.partitions() => {
                return self.damage().clear(check.times).map(|()| None);
            }
            Checked::Snapshot(Partition(number)) => Checked::Snapshot(Partition(number + 1)),
        };
        Ok(Some(FileCheck { part, from: next.unwrap_or_default(), ..check }))
    }

    /// Each step takes the snapshot that is current then, so that no old one is held on disk.
    fn read_snapshot(&self, partition: Partition, from: &[u8]) -> io::Result<Option<Vec<u8>>> {
        let Some(current) = self.snapshots.current(partition) else { return Ok(None) };
        match current.snapshot.checkpoint()? {
            Some(db) => read(&db, from, &crate::keys::group_prefix(partition)),
            None => current.snapshot.chunks()?.try_for_each(|it| it.map(drop)).map(|()| None),
        }
    }
}

/// Reads one step of the rows that begin with `prefix`. Returns the key of the next row, if there is one.
pub(crate) fn read(db: &DB, from: &[u8], prefix: &[u8]) -> io::Result<Option<Vec<u8>>> {
    let mut options = ReadOptions::default();
    options.fill_cache(false);
    // A compaction reads purged rows too, and would fail on them.
    #[expect(deprecated, reason = "no other read reaches the blocks below a removed range")]
    options.set_ignore_range_deletions(true);
    let (mut rows, mut bytes) = (db.raw_iterator_opt(options), 0);
    rows.seek(from.max(prefix));
    while let Some((key, value)) = rows.item().filter(|(key, _)| key.starts_with(prefix)) {
        if bytes >= STEP_BYTES_MAX {
            return Ok(Some(key.to_vec()));
        }
        bytes += key.len() + value.len();
        rows.next();
    }
    rows.status().map(|()| None).map_err(io::Error::other)
}
