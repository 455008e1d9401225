//! Receives a snapshot into a file, and reads the metadata of such a file.
//!
//! A file gets its final name only when every chunk has come, the totals agree and everything is on
//! disk. So a file with a final name is complete.

use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use engine::Partition;

use super::chunk::{SnapshotChunk, SnapshotChunks, Totals, damaged, header};
use super::{FILE_END, PART_END, Place, SnapshotData, Snapshots, remove, sync_folder};
use crate::codec;
use crate::keys::{RowKey, table};
use crate::types::SnapshotMeta;

/// Numbers the transfers, so that two of them never use the same file.
static TRANSFERS: AtomicU64 = AtomicU64::new(0);

/// Takes the chunks of a snapshot and writes a file. If it is dropped early, it leaves nothing
/// behind. The finished file is removed with its last handle unless it is installed.
pub struct SnapshotReceiver {
    snapshots: Arc<Snapshots>,
    partition: Partition,
    path: PathBuf,
    file: Option<BufWriter<File>>,
    totals: Totals,
    ended: bool,
}

impl SnapshotReceiver {
    pub(crate) fn new(snapshots: Arc<Snapshots>, partition: Partition) -> io::Result<Self> {
        let number = TRANSFERS.fetch_add(1, Ordering::Relaxed);
        let name = format!("{}-received-{number}{PART_END}", partition.0);
        let path = snapshots.folder.join(name);
        let file = BufWriter::with_capacity(256 * 1024, File::create(&path)?);
        let totals = Totals::default();
        Ok(Self { snapshots, partition, path, file: Some(file), totals, ended: false })
    }

    /// Takes the next chunk.
    ///
    /// If the chunk is damaged, out of order, of another partition or after the last one, if it
    /// does not agree with those before, or if it can't be written. The sender must start the
    /// transfer again.
    pub fn push(&mut self, chunk: &SnapshotChunk) -> io::Result<()> {
        if self.ended {
            return Err(damaged("a chunk comes after the last one"));
        }
        self.totals.take(self.partition, chunk)?;
        self.ended = chunk.last;
        let file = self.file.as_mut().ok_or_else(|| damaged("the transfer is over"))?;
        file.write_all(&header(chunk)?)?;
        file.write_all(&chunk.data)
    }

    /// Bytes of rows taken so far.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.totals.bytes
    }

    /// Ends the transfer. The file is then complete and on disk.
    ///
    /// # Errors
    /// If the last chunk has not come, or the file can't be written.
    pub fn finish(mut self) -> io::Result<SnapshotData> {
        if !self.ended {
            return Err(damaged("the transfer ended before the last chunk"));
        }
        let file = self.file.take().ok_or_else(|| damaged("the transfer is over"))?;
        let file = file.into_inner().map_err(io::IntoInnerError::into_error)?;
        file.sync_all()?;
        let id = meta(&self.path, self.partition)?.last_log_id;
        let path = loop {
            let number = TRANSFERS.fetch_add(1, Ordering::Relaxed);
            let end = format!("-{number}{FILE_END}");
            let path = self.snapshots.path(self.partition, id.as_ref(), &end);
            if !path.exists() {
                break path;
            }
        };
        fs::rename(&self.path, &path)?;
        sync_folder(&self.snapshots.folder)?;
        Ok(SnapshotData::new(self.partition, Place::File(path)))
    }
}

impl Drop for SnapshotReceiver {
    fn drop(&mut self) {
        // A finished transfer has renamed its file.
        if self.path.exists() {
            remove(&self.path);
        }
    }
}

/// Metadata of the snapshot in a file: the first rows of the group, which are all in the first
/// chunk.
pub(super) fn meta(path: &Path, partition: Partition) -> io::Result<SnapshotMeta> {
    let first = SnapshotChunks::of_file(path)?.next();
    let first = first.ok_or_else(|| damaged("it is empty"))??;
    let mut meta = SnapshotMeta::default();
    if first.last {
        return Ok(meta);
    }
    let applied = RowKey::new(partition, table::APPLIED);
    let membership = RowKey::new(partition, table::MEMBERSHIP);
    let unreadable = |error| damaged(&format!("what it says of itself can't be read: {error}"));
    for (key, value) in first.rows()? {
        if key == applied.bytes() {
            meta.last_log_id = Some(codec::decode(value).map_err(unreadable)?);
        } else if key == membership.bytes() {
            meta.last_membership = codec::decode(value).map_err(unreadable)?;
        }
    }
    Ok(meta)
}
