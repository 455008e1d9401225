//! Reads the rows of all partitions as they were at one moment, and fills an empty folder with such rows.
//!
//! Rows travel in pieces, which have the form of the data of a snapshot's chunk. Nothing here knows
//! whether the partitions fit together at that moment: the caller proves that.

mod stretch;

pub use stretch::{LogPoint, Stretch};

use std::collections::BTreeMap;
use std::io;

use engine::{Partition, Upload};
use openraft::storage::RaftLogStorage;
use rocksdb::{DBRawIterator, ReadOptions, WriteBatch};

use crate::codec;
use crate::damage::Damage;
use crate::error::{ReadError, Result};
use crate::keys::{self, RowKey, table};
use crate::level::{FIRST_LEVEL, Level};
use crate::rows::Rows;
use crate::snapshot::{add_row, split_rows};
use crate::state::lock;
use crate::store::Store;
use crate::tables::meta;
use crate::types::{LogId, Membership, NodeId, Peer, StoredMembership, Vote};

/// Bytes of rows after which a piece is closed. A piece is larger only by its last row.
const PIECE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Average bytes of a piece that ends where its keys say.
const PIECE_BYTES_MEAN: u64 = 512 * 1024;
/// Indexes of the log that a restore leaves out for each generation. The old cluster may have used them.
pub const SKIPPED_ENTRIES: u64 = 10_000_000_000;
/// Numbers of instances that it leaves out for the same reason.
pub const SKIPPED_INSTANCES: u64 = 100_000_000;
/// The highest generation of a cluster. With more, the keys of instances could run out.
pub const GENERATION_MAX: u64 = 100;
const _: () = assert!(GENERATION_MAX * SKIPPED_INSTANCES < engine::Key::SEQUENCE_MAX);

/// Where pieces end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cutting {
    /// When they are full.
    BySize,
    /// Also after rows that their keys choose. So a changed row leaves the other pieces as they were.
    ByKeys,
}

/// The rows of all partitions at one moment. Taking it costs nothing, and later writes don't change it.
pub struct Frozen<'a>(rocksdb::Snapshot<'a>, &'a Damage);

/// Reads fail if the disk does, or if a row can't be decoded.
impl Frozen<'_> {
    /// Index of the newest applied entry.
    pub fn applied_index(&self, partition: Partition) -> Result<u64> {
        self.applied(partition).map(|it| it.index)
    }

    /// The newest applied entry. It also fails if a snapshot was replacing the rows.
    pub fn applied(&self, partition: Partition) -> Result<LogPoint> {
        if self.0.get(meta::installing_key(partition))?.is_some() {
            return Err(ReadError::Installing);
        }
        let row = self.0.get(RowKey::new(partition, table::APPLIED))?;
        Ok(row
            .map(|it| codec::decode::<LogId>(&it))
            .transpose()?
            .map(LogPoint::from)
            .unwrap_or_default())
    }

    /// The level of a partition.
    pub fn level(&self, partition: Partition) -> Result<Level> {
        let row = self.0.get(RowKey::new(partition, table::LEVEL))?;
        Ok(row.map(|it| codec::decode(&it)).transpose()?.unwrap_or(FIRST_LEVEL))
    }

    /// All rows of a partition, in pieces.
    pub fn pieces(&self, partition: Partition) -> impl Iterator<Item = io::Result<Vec<u8>>> {
        self.cut_pieces(partition, Cutting::BySize)
    }

    /// The same with a choice of where pieces end.
    pub fn cut_pieces(
        &self,
        partition: Partition,
        cutting: Cutting,
    ) -> impl Iterator<Item = io::Result<Vec<u8>>> {
        let mut rows = self.rows(&keys::group_prefix(partition));
        let notice = |error: &io::Error| {
            self.1.notice(error);
        };
        std::iter::from_fn(move || next_piece(&mut rows, cutting).inspect_err(notice).transpose())
    }

    /// The whole uploads whose content is in S3.
    pub fn uploads_in_bucket(&self) -> Result<Vec<Upload>> {
        let mut rows = self.rows(RowKey::new(Partition(0), table::UPLOAD).bytes());
        let mut found = Vec::new();
        while let Some(value) = rows.value() {
            let upload: Upload = codec::decode(value)?;
            found.extend(Some(upload).filter(|it| it.in_bucket && it.missing == 0));
            rows.next();
        }
        self.1.seen(rows.status()).map(|()| found)
    }

    fn rows<'s>(&'s self, prefix: &[u8]) -> DBRawIterator<'s> {
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        options.set_iterate_upper_bound(keys::after_prefix(prefix));
        let mut rows = self.0.raw_iterator_opt(options);
        rows.seek(prefix);
        rows
    }
}

fn next_piece(rows: &mut DBRawIterator<'_>, cutting: Cutting) -> io::Result<Option<Vec<u8>>> {
    let (mut piece, mut has_ended) = (Vec::new(), false);
    while piece.len() < PIECE_BYTES_MAX
        && !has_ended
        && let Some((key, value)) = rows.item()
    {
        add_row(&mut piece, key, value)?;
        has_ended = cutting == Cutting::ByKeys && ends_piece(key, key.len() + value.len());
        rows.next();
    }
    rows.status().map_err(io::Error::other)?;
    Ok(Some(piece).filter(|it| !it.is_empty()))
}

/// A row ends its piece with a chance in step with its size. Its key draws the lot.
fn ends_piece(key: &[u8], bytes: usize) -> bool {
    // Keys that count upwards have checksums that follow a pattern, so these are mixed.
    let lot = u64::from(crc32fast::hash(key)).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    lot % PIECE_BYTES_MEAN < bytes as u64
}

/// True if a piece consists of whole rows of this partition.
#[must_use]
pub fn is_piece_of(partition: Partition, piece: &[u8]) -> bool {
    let prefix = keys::group_prefix(partition);
    split_rows(piece).is_some_and(|rows| rows.iter().all(|(key, _)| key.starts_with(&prefix)))
}

impl Store {
    /// The rows as they are now.
    #[must_use]
    pub fn freeze(&self) -> Frozen<'_> {
        Frozen(self.state.shared.db.snapshot(), self.damage())
    }

    /// Writes the rows of a piece. No group of this store may run.
    ///
    /// # Errors
    /// If the piece ends inside a row, or can't be written.
    pub fn restore_piece(&self, piece: &[u8]) -> io::Result<()> {
        let rows = split_rows(piece).ok_or_else(|| io::Error::other("a row is not whole"))?;
        let mut batch = WriteBatch::default();
        for (key, value) in rows {
            batch.put(key, value);
        }
        self.state.shared.write(batch)
    }

    /// Makes the restored rows of a partition the beginning of a new group with these members, as if
    /// each of them had installed the same snapshot. The new cluster is `generations` after the old one.
    ///
    /// # Errors
    /// If the rows lack their applied entry, or something can't be written.
    pub async fn begin_restored(
        &self,
        partition: Partition,
        members: BTreeMap<NodeId, Peer>,
        generations: u64,
    ) -> io::Result<()> {
        let id = self.renumber(partition, members, generations)?;
        let (mut log, _) = self.group(partition);
        // Nobody has the number 0, so this vote makes nobody a leader.
        log.save_vote(&Vote::new(id.leader_id.term + 1, 0)).await?;
        log.purge(id).await
    }

    fn renumber(
        &self,
        partition: Partition,
        members: BTreeMap<NodeId, Peer>,
        generations: u64,
    ) -> io::Result<LogId> {
        let shared = &self.state.shared;
        let mut rows = Rows::of(&shared.db);
        let mut id = meta::applied(&rows, partition)?
            .ok_or_else(|| io::Error::other(format!("partition {partition} has no rows")))?;
        id.index += generations * SKIPPED_ENTRIES;
        let sequence = meta::next_sequence(&rows, partition)? + generations * SKIPPED_INSTANCES;
        let membership = StoredMembership::new(Some(id), Membership::from(members));
        meta::put_applied(&mut rows, partition, &id);
        meta::put_next_sequence(&mut rows, partition, sequence);
        meta::put_membership(&mut rows, partition, &membership);
        shared.write(rows.batch())?;
        *lock(&shared.group(partition).applied) = Some(id);
        shared.flush()?;
        Ok(id)
    }
}
