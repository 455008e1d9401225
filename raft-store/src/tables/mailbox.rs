//! The revision of a partition's mailbox, and the last number that it gave out.

use engine::Partition;
use serde::{Deserialize, Serialize};

use super::get;
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// State of a mailbox as a whole.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct MailboxRow {
    /// Number of batches so far. The next batch is decided on this revision.
    pub revision: u64,
    /// The last number given out.
    pub last_number: u64,
}

fn key(partition: Partition) -> RowKey {
    RowKey::new(partition, table::MAILBOX)
}

/// A partition's mailbox.
pub(crate) fn find(db: &Rows<'_>, partition: Partition) -> Result<MailboxRow> {
    Ok(get(db, &key(partition))?.unwrap_or_default())
}

/// Stores a partition's mailbox.
pub(crate) fn put(db: &mut Rows<'_>, partition: Partition, row: &MailboxRow) {
    db.put(key(partition), codec::encode(row));
}
