//! Rows about a group itself: applied log id, checksum, level, membership, next sequence number.

use engine::Partition;

use super::get;
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::level::{FIRST_LEVEL, Level};
use crate::rows::Rows;
use crate::types::{LogId, StoredMembership};

fn key(partition: Partition, table: u8) -> RowKey {
    RowKey::new(partition, table)
}

/// The newest applied entry.
pub(crate) fn applied(db: &Rows<'_>, partition: Partition) -> Result<Option<LogId>> {
    get(db, &key(partition, table::APPLIED))
}

/// Stores the newest applied entry. This is part of the same batch as its rows.
pub(crate) fn put_applied(db: &mut Rows<'_>, partition: Partition, id: &LogId) {
    db.put(key(partition, table::APPLIED), codec::encode(id));
}

/// The checksum after the newest applied entry.
pub(crate) fn checksum(db: &Rows<'_>, partition: Partition) -> Result<u64> {
    Ok(get(db, &key(partition, table::CHECKSUM))?.unwrap_or(0))
}

/// Stores the checksum. This is part of the same batch as the applied entry.
pub(crate) fn put_checksum(db: &mut Rows<'_>, partition: Partition, checksum: u64) {
    db.put(key(partition, table::CHECKSUM), codec::encode(&checksum));
}

/// The level.
pub(crate) fn level(db: &Rows<'_>, partition: Partition) -> Result<Level> {
    Ok(get(db, &key(partition, table::LEVEL))?.unwrap_or(FIRST_LEVEL))
}

/// Raises the level, unless it is higher already.
pub(crate) fn raise_level(db: &mut Rows<'_>, partition: Partition, to: Level) -> Result<()> {
    let level = level(db, partition)?.max(to);
    db.put(key(partition, table::LEVEL), codec::encode(&level));
    Ok(())
}

/// The members.
pub(crate) fn membership(db: &Rows<'_>, partition: Partition) -> Result<StoredMembership> {
    Ok(get(db, &key(partition, table::MEMBERSHIP))?.unwrap_or_default())
}

/// Notes the members.
pub(crate) fn put_membership(db: &mut Rows<'_>, partition: Partition, row: &StoredMembership) {
    db.put(key(partition, table::MEMBERSHIP), codec::encode(row));
}

/// Sequence number of the next instance, from 1.
pub(crate) fn next_sequence(db: &Rows<'_>, partition: Partition) -> Result<u64> {
    Ok(get(db, &key(partition, table::NEXT_SEQUENCE))?.unwrap_or(1))
}

/// Notes the sequence number of the next instance.
pub(crate) fn put_next_sequence(db: &mut Rows<'_>, partition: Partition, next: u64) {
    db.put(key(partition, table::NEXT_SEQUENCE), codec::encode(&next));
}

/// Name of the snapshot file that is being installed.
pub(crate) fn installing(db: &Rows<'_>, partition: Partition) -> Result<Option<String>> {
    get(db, &key(partition, table::INSTALLING))
}

/// Notes the snapshot file that is being installed.
pub(crate) fn put_installing(db: &mut Rows<'_>, partition: Partition, file: &str) {
    db.put(key(partition, table::INSTALLING), codec::encode(file));
}

/// Notes that the installation is over.
pub(crate) fn delete_installing(db: &mut Rows<'_>, partition: Partition) {
    db.delete(key(partition, table::INSTALLING));
}

/// Key of the row that is never part of a snapshot.
pub(crate) fn installing_key(partition: Partition) -> RowKey {
    key(partition, table::INSTALLING)
}
