//! Subscriptions that wait for messages, by address.

use engine::Partition;
use engine::mailbox::{Address, Waiting};

use super::all;
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

fn prefix(partition: Partition, at: &Address) -> RowKey {
    RowKey::new(partition, table::WAITING).text(&at.name).text(&at.key)
}

/// All subscriptions that wait at an address, oldest first.
pub(crate) fn list(db: &Rows<'_>, partition: Partition, at: &Address) -> Result<Vec<Waiting>> {
    all(db, &prefix(partition, at))
}

/// Stores a subscription that waits.
pub(crate) fn put(db: &mut Rows<'_>, partition: Partition, at: &Address, row: &Waiting) {
    db.put(prefix(partition, at).number(row.number), codec::encode(row));
}

/// Removes a subscription that no longer waits.
pub(crate) fn delete(db: &mut Rows<'_>, partition: Partition, at: &Address, number: u64) {
    db.delete(prefix(partition, at).number(number));
}
