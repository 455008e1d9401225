//! Snapshots: the rows of a partition after one applied entry.
//!
//! A snapshot that was built here is a checkpoint of the state database (hard links); a received
//! one is a file of chunks. Each group has at most one current snapshot. A checkpoint has the rows of
//! all groups, so the newest one serves them all. Otherwise each group would hold old files of the
//! others on disk. An older one is removed
//! when nobody reads it any more. Opening the folder removes everything that is not current.

mod build;
mod chunk;
mod file;
pub(crate) mod install;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use engine::Partition;
use rocksdb::DB;

pub use self::build::SnapshotBuilder;
pub(crate) use self::build::{build, renew};
pub(crate) use self::chunk::Totals;
pub use self::chunk::{CHUNK_BYTES_MAX, SnapshotChunk, SnapshotChunks};
pub(crate) use self::chunk::{add_row, split_rows};
pub use self::file::SnapshotReceiver;
use crate::error::OpenError;
use crate::options::Options;
use crate::rows::Rows;
use crate::slots::PartitionCount;
use crate::state::lock;
use crate::tables::meta;
use crate::types::{LogId, Snapshot, SnapshotMeta};

/// Folder of the snapshots.
pub(crate) const FOLDER: &str = "snapshots";
/// End of the file name of a received snapshot.
const FILE_END: &str = ".snap";
/// End of the file name of an incomplete snapshot.
const PART_END: &str = ".part";

/// Where a snapshot's rows are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Place {
    /// A checkpoint of the whole state database.
    Checkpoint(PathBuf),
    /// A file of chunks.
    File(PathBuf),
}

/// A snapshot on disk, removed with its last handle unless it is current or being installed.
#[derive(Debug)]
struct Stored {
    place: Place,
    kept: AtomicBool,
}

impl Drop for Stored {
    fn drop(&mut self) {
        if !self.kept.load(Ordering::Acquire) {
            remove(match &self.place {
                Place::Checkpoint(path) | Place::File(path) => path,
            });
        }
    }
}

/// A handle on the rows of a snapshot. Cloning it is cheap. The rows stay as long as a handle
/// exists.
#[derive(Debug, Clone)]
pub struct SnapshotData {
    partition: Partition,
    stored: Arc<Stored>,
}

impl SnapshotData {
    pub(crate) fn new(partition: Partition, place: Place) -> Self {
        Self { partition, stored: Arc::new(Stored { place, kept: AtomicBool::new(false) }) }
    }

    /// The rows of another group in the same checkpoint.
    fn of(&self, partition: Partition) -> Self {
        Self { partition, stored: self.stored.clone() }
    }

    /// The partition that it belongs to.
    #[must_use]
    pub fn partition(&self) -> Partition {
        self.partition
    }

    /// The rows as chunks to send, each with its checksum. The last chunk says how many there were.
    ///
    /// # Errors
    /// If the snapshot can't be opened.
    pub fn chunks(&self) -> io::Result<SnapshotChunks> {
        match &self.stored.place {
            Place::Checkpoint(path) => SnapshotChunks::of_checkpoint(path, self.partition()),
            Place::File(path) => SnapshotChunks::of_file(path),
        }
    }

    /// The database of a snapshot that was built here. None for a received one.
    pub(crate) fn checkpoint(&self) -> io::Result<Option<DB>> {
        match &self.stored.place {
            Place::Checkpoint(path) => open_checkpoint(path).map(Some),
            Place::File(_) => Ok(None),
        }
    }

    /// Sets whether the rows stay after the last handle is gone.
    fn keep(&self, kept: bool) {
        self.stored.kept.store(kept, Ordering::Release);
    }

    /// Metadata of the snapshot.
    fn meta(&self) -> io::Result<SnapshotMeta> {
        match &self.stored.place {
            Place::Checkpoint(path) => meta_of(&open_checkpoint(path)?, self.partition()),
            Place::File(path) => file::meta(path, self.partition()),
        }
    }
}

/// The current snapshot of every group, and the folder they are in.
#[derive(Debug)]
pub(crate) struct Snapshots {
    folder: PathBuf,
    partitions: PartitionCount,
    current: Mutex<Vec<Option<Snapshot>>>,
    /// Locked while a checkpoint is made.
    pub(crate) building: Mutex<()>,
}

impl Snapshots {
    /// Finds the current snapshots and removes everything else, except received files that are
    /// being installed: `installing` names them.
    pub(crate) fn open(
        data: &Path,
        partitions: &PartitionCount,
        installing: &[Option<String>],
    ) -> Result<Self, OpenError> {
        let folder = data.join(FOLDER);
        fs::create_dir_all(&folder)?;
        let current = Mutex::new((0..Partition::COUNT_MAX).map(|_| None).collect());
        let (partitions, building) = (partitions.clone(), Mutex::default());
        let snapshots = Self { folder, partitions, current, building };
        for entry in fs::read_dir(&snapshots.folder)? {
            let path = entry?.path();
            let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
            if installing.iter().any(|wanted| wanted.as_deref() == Some(name)) {
                continue;
            }
            if !snapshots.adopt(&path) {
                remove(&path);
            }
        }
        Ok(snapshots)
    }

    /// Makes a checkpoint found on disk the current snapshot of each group for which it is the newest.
    /// False if there is none, or if the checkpoint can't be read. Received files are never used again: one that was not being installed may
    /// contradict the log, and one that was installed is no better than a new checkpoint.
    fn adopt(&self, path: &Path) -> bool {
        let Some(partition) = partition_of(path).filter(|_| path.is_dir()) else { return false };
        let data = SnapshotData::new(partition, Place::Checkpoint(path.to_owned()));
        match open_checkpoint(path).and_then(|db| self.contents(&db)) {
            Ok(contents) => self.replace_all(contents, &data),
            Err(error) => {
                tracing::warn!(?path, %error, "a snapshot can't be read and is removed");
                false
            }
        }
    }

    /// The groups whose rows are complete in a checkpoint. It may have been taken while a snapshot
    /// replaced the rows of another group.
    fn contents(&self, checkpoint: &DB) -> io::Result<Vec<(Partition, SnapshotMeta)>> {
        let mut found = Vec::new();
        for partition in (0..self.partitions.get()).map(Partition) {
            let meta = meta_of(checkpoint, partition)?;
            if meta.last_log_id.is_some()
                && meta::installing(&Rows::of(checkpoint), partition)?.is_none()
            {
                found.push((partition, meta));
            }
        }
        Ok(found)
    }

    /// Makes a checkpoint the current snapshot of each group for which it is the newest. False if
    /// there is none.
    fn replace_all(&self, contents: Vec<(Partition, SnapshotMeta)>, data: &SnapshotData) -> bool {
        let mut is_used = false;
        for (partition, meta) in contents {
            is_used |= self.replace(Snapshot { meta, snapshot: data.of(partition) });
        }
        is_used
    }

    /// The current snapshot of a group.
    pub(crate) fn current(&self, partition: Partition) -> Option<Snapshot> {
        lock(&self.current)[usize::from(partition.0)].clone()
    }

    /// Makes `snapshot` the current one, unless that is newer. False if it is not used.
    fn replace(&self, snapshot: Snapshot) -> bool {
        let mut all = lock(&self.current);
        let current = &mut all[usize::from(snapshot.snapshot.partition().0)];
        if current.as_ref().is_some_and(|it| it.meta.last_log_id > snapshot.meta.last_log_id) {
            return false;
        }
        snapshot.snapshot.keep(true);
        let old = current.replace(snapshot);
        release(old, &all);
        true
    }

    /// Leaves a group without a snapshot.
    pub(crate) fn forget(&self, partition: Partition) {
        let mut all = lock(&self.current);
        let old = all[usize::from(partition.0)].take();
        release(old, &all);
    }

    /// Path of the snapshot of a group at an entry.
    fn path(&self, partition: Partition, id: Option<&LogId>, end: &str) -> PathBuf {
        let at = id.map_or_else(
            || "none".to_owned(),
            |id| format!("{}-{}-{}", id.index, id.leader_id.term, id.leader_id.node_id),
        );
        self.folder.join(format!("{}-{at}{end}", partition.0))
    }
}

/// Lets the files of a snapshot go, unless they serve another group.
fn release(old: Option<Snapshot>, current: &[Option<Snapshot>]) {
    let Some(old) = old else { return };
    let is_same = |other: &Snapshot| Arc::ptr_eq(&other.snapshot.stored, &old.snapshot.stored);
    if !current.iter().flatten().any(is_same) {
        old.snapshot.keep(false);
    }
}

fn partition_of(path: &Path) -> Option<Partition> {
    let name = path.file_name()?.to_str()?;
    if name.ends_with(PART_END) || name.ends_with(FILE_END) {
        return None;
    }
    name.split('-').next()?.parse().ok().map(Partition)
}

/// Removes a snapshot. If this fails, the next opening of the folder tries again.
pub(crate) fn remove(path: &Path) {
    let removed = if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
    if let Err(error) = removed
        && error.kind() != io::ErrorKind::NotFound
    {
        tracing::warn!(?path, %error, "an old snapshot can't be removed");
    }
}

pub(crate) fn open_checkpoint(path: &Path) -> io::Result<DB> {
    let small = Options {
        state_cache_bytes: 1024 * 1024,
        state_memtable_bytes: 1024 * 1024,
        ..Options::default()
    };
    DB::open_for_read_only(&crate::state::db_options(&small), path, false).map_err(io::Error::other)
}

fn meta_of(db: &DB, partition: Partition) -> io::Result<SnapshotMeta> {
    Ok(SnapshotMeta {
        last_log_id: meta::applied(&Rows::of(db), partition)?,
        last_membership: meta::membership(&Rows::of(db), partition)?,
    })
}

/// Makes the names in a folder durable.
pub(crate) fn sync_folder(folder: &Path) -> io::Result<()> {
    fs::File::open(folder)?.sync_all()
}
