//! Builds a snapshot: a checkpoint of the state database. It costs one flush and hard links.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;

use engine::Partition;
use openraft::storage::RaftSnapshotBuilder;
use rocksdb::checkpoint::Checkpoint;

use super::{
    PART_END, Place, SnapshotData, Snapshots, meta_of, open_checkpoint, remove, sync_folder,
};
use crate::state::{StateShared, lock};
use crate::types::{Snapshot, TypeConfig};

/// Builds snapshots of one group.
pub struct SnapshotBuilder {
    partition: Partition,
    shared: Arc<StateShared>,
    snapshots: Arc<Snapshots>,
}

impl SnapshotBuilder {
    pub(crate) fn new(
        partition: Partition,
        shared: Arc<StateShared>,
        snapshots: Arc<Snapshots>,
    ) -> Self {
        Self { partition, shared, snapshots }
    }
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotData;

    async fn build_snapshot(&mut self) -> Result<Snapshot, io::Error> {
        let (shared, snapshots) = (self.shared.clone(), self.snapshots.clone());
        let partition = self.partition;
        let built = self.shared.blocking(move || build(&shared, &snapshots, partition)).await?;
        built.or_else(|error| {
            let is_damaged = self.shared.damage.notice(&error) || self.shared.damage.is_halted();
            // An error would end the group, and the others may need its vote.
            self.snapshots.current(partition).filter(|_| is_damaged).ok_or(error)
        })
    }
}

/// Replaces snapshots that hold files which the state no longer needs.
pub(crate) fn renew(shared: &StateShared, snapshots: &Snapshots) -> io::Result<()> {
    for partition in (0..).take(shared.groups.len()).map(Partition) {
        let Some(current) = snapshots.current(partition) else { continue };
        let (Place::Checkpoint(path) | Place::File(path)) = &current.snapshot.stored.place;
        if pinned_bytes(path)? > shared.options.pinned_bytes_max {
            build(shared, snapshots, partition)?;
        }
    }
    Ok(())
}

/// Bytes of rows that only this snapshot has on disk.
fn pinned_bytes(path: &Path) -> io::Result<u64> {
    if path.is_file() {
        return Ok(path.metadata()?.len());
    }
    let mut bytes = 0;
    for file in fs::read_dir(path)? {
        let path = file?.path();
        let file = path.metadata()?;
        if file.nlink() == 1 && path.extension().is_some_and(|it| it == "sst") {
            bytes += file.len();
        }
    }
    Ok(bytes)
}

/// Makes a checkpoint, which becomes the current snapshot of all groups.
pub(crate) fn build(
    shared: &StateShared,
    snapshots: &Snapshots,
    partition: Partition,
) -> io::Result<Snapshot> {
    let _one_at_a_time = lock(&snapshots.building);
    // With this, the log may be purged up to the snapshot without another flush.
    shared.flush()?;
    let part = snapshots.folder.join(format!("{}{PART_END}", partition.0));
    remove(&part);
    Checkpoint::new(&shared.db)
        .and_then(|checkpoint| checkpoint.create_checkpoint(&part))
        .map_err(|error| shared.failed("a checkpoint of the state failed", error))?;
    let (meta, contents) = {
        let checkpoint = open_checkpoint(&part)?;
        (meta_of(&checkpoint, partition)?, snapshots.contents(&checkpoint)?)
    };
    if let Some(current) = snapshots.current(partition)
        && current.meta.last_log_id > meta.last_log_id
    {
        remove(&part);
        return Ok(current);
    }
    // Somebody may still read an older checkpoint of the same entry.
    let end = format!("-{}", uuid::Uuid::new_v4().simple());
    let path = snapshots.path(partition, meta.last_log_id.as_ref(), &end);
    fs::rename(&part, &path)?;
    sync_folder(&snapshots.folder)?;
    let snapshot = SnapshotData::new(partition, Place::Checkpoint(path));
    snapshots.replace_all(contents, &snapshot);
    Ok(Snapshot { meta, snapshot })
}
