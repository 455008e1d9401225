//! Builds a new state beside a damaged one, from the chunks of sound replicas. It never touches the
//! state that is in use: `healing.rs` puts the copy in its place at the next start.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use engine::Partition;
use rocksdb::{DB, ReadOptions, WriteBatch, WriteOptions};

use crate::error::ReadError;
use crate::healing::{COPYING, SOUND};
use crate::keys::{self, RowKey, table};
use crate::snapshot::{
    CHUNK_BYTES_MAX, Place, SnapshotChunk, SnapshotData, Totals, add_row, open_checkpoint, remove,
    sync_folder,
};
use crate::store::Store;
use crate::tables::meta;
use crate::types::LogId;
use crate::{codec, file_check, state};

/// A state that is being filled, one partition after the other. If it is dropped early, it leaves
/// nothing behind.
pub struct SoundCopy {
    db: DB,
    data: PathBuf,
    /// The partition whose chunks are coming, and what has come.
    coming: Option<(Partition, Totals)>,
    begun: BTreeSet<Partition>,
    missing: BTreeSet<Partition>,
    /// It comes after the database, so the folder is removed when that is closed.
    folder: SnapshotData,
}

impl Store {
    /// Gives the rows of a partition as they are now to `each`, with their newest entry, until that
    /// returns false. It writes nothing, so a halted state can give its sound partitions too.
    ///
    /// # Errors
    /// If a row can't be read. Damage is noted in [`Store::damage`].
    pub fn read_replica(
        &self,
        partition: Partition,
        each: impl FnMut(Option<LogId>, SnapshotChunk) -> bool,
    ) -> io::Result<()> {
        read_replica(&self.state.shared.db, partition, each).inspect_err(|error| {
            self.damage().notice(error);
        })
    }

    /// A copy that has no rows yet.
    ///
    /// # Errors
    /// If its folder can't be made.
    pub fn begin_copy(&self) -> io::Result<SoundCopy> {
        let path = self.folder.join(COPYING);
        remove(&path);
        let folder = SnapshotData::new(Partition(0), Place::Checkpoint(path.clone()));
        let db = DB::open(&state::db_options(&self.state.shared.options), path);
        Ok(SoundCopy {
            db: db.map_err(io::Error::other)?,
            data: self.folder.clone(),
            coming: None,
            begun: BTreeSet::new(),
            missing: (0..self.partitions()).map(Partition).collect(),
            folder,
        })
    }
}

fn read_replica(
    db: &DB,
    partition: Partition,
    mut each: impl FnMut(Option<LogId>, SnapshotChunk) -> bool,
) -> io::Result<()> {
    let frozen = db.snapshot();
    if frozen.get(meta::installing_key(partition)).map_err(io::Error::other)?.is_some() {
        return Err(ReadError::Installing.into());
    }
    let applied = frozen.get(RowKey::new(partition, table::APPLIED)).map_err(io::Error::other)?;
    let applied = applied.map(|it| codec::decode(&it)).transpose().map_err(io::Error::other)?;
    let (prefix, mut options) = (keys::group_prefix(partition), ReadOptions::default());
    options.fill_cache(false);
    options.set_iterate_upper_bound(keys::after_prefix(&prefix));
    let (mut rows, mut totals) = (frozen.raw_iterator_opt(options), Totals::default());
    rows.seek(prefix);
    loop {
        let (mut data, mut count) = (Vec::new(), 0);
        while data.len() < CHUNK_BYTES_MAX
            && let Some((key, value)) = rows.item()
        {
            add_row(&mut data, key, value)?;
            count += 1;
            rows.next();
        }
        rows.status().map_err(io::Error::other)?;
        let chunk = totals.next_chunk(data, count);
        let is_last = chunk.last;
        if !each(applied, chunk) || is_last {
            return Ok(());
        }
    }
}

impl SoundCopy {
    /// The partitions whose last chunk has not come.
    #[must_use]
    pub fn missing(&self) -> Vec<Partition> {
        self.missing.iter().copied().collect()
    }

    /// Takes the next chunk of a partition. A first chunk drops what an earlier source has given.
    ///
    /// # Errors
    /// If the chunk is damaged or out of order, or can't be written.
    pub fn put(&mut self, partition: Partition, chunk: &SnapshotChunk) -> io::Result<()> {
        let mut batch = WriteBatch::default();
        let coming = self.coming.take().filter(|it| it.0 == partition && chunk.number > 0);
        let mut totals = coming.map(|it| it.1).unwrap_or_default();
        let rows = totals.take(partition, chunk)?;
        if chunk.number == 0 && !self.begun.insert(partition) {
            let start = keys::group_prefix(partition).to_vec();
            batch.delete_range(&start, &keys::after_prefix(&start));
        }
        self.missing.insert(partition);
        for (key, value) in rows {
            batch.put(key, value);
        }
        let mut without_wal = WriteOptions::default();
        without_wal.disable_wal(true);
        self.db.write_opt(batch, &without_wal).map_err(io::Error::other)?;
        if chunk.last {
            self.missing.remove(&partition);
        } else {
            self.coming = Some((partition, totals));
        }
        Ok(())
    }

    /// Brings the copy to disk, and reads all of it again. From then on, the next start uses it.
    ///
    /// # Errors
    /// If a partition is missing, or the disk does not give back what was written.
    pub fn finish(self) -> io::Result<()> {
        let Self { db, data, missing, folder: _removed_unless_renamed, .. } = self;
        let flushed = db.flush().map_err(io::Error::other);
        drop(db);
        flushed?;
        if let Some(partition) = missing.first() {
            return Err(io::Error::other(format!("the copy lacks partition {partition}")));
        }
        read_all(&data.join(COPYING))?;
        sync_folder(&data.join(COPYING))?;
        remove(&data.join(SOUND));
        fs::rename(data.join(COPYING), data.join(SOUND))?;
        sync_folder(&data)
    }
}

fn read_all(path: &Path) -> io::Result<()> {
    let (db, mut next) = (open_checkpoint(path)?, Some(Vec::new()));
    while let Some(from) = next {
        next = file_check::read(&db, &from, &[])?;
    }
    Ok(())
}
