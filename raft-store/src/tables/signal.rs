//! Signals that are being delivered to the partition's instances.

use engine::Partition;
use engine::mailbox::SignalRow;

use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

fn key(partition: Partition, number: u64) -> RowKey {
    RowKey::new(partition, table::SIGNAL).number(number)
}

/// Signals in the order they came.
pub(crate) fn list(db: &Rows<'_>, partition: Partition, limit: usize) -> Result<Vec<SignalRow>> {
    let prefix = RowKey::new(partition, table::SIGNAL);
    super::list(db, &prefix, &prefix, limit, |_, value| Ok(codec::decode(value)?))
}

/// Stores a signal.
pub(crate) fn put(db: &mut Rows<'_>, partition: Partition, row: &SignalRow) {
    db.put(key(partition, row.number), codec::encode(row));
}

/// Removes a signal that every instance has received.
pub(crate) fn delete(db: &mut Rows<'_>, partition: Partition, number: u64) {
    db.delete(key(partition, number));
}
