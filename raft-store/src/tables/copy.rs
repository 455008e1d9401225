//! Copies by the people who got them: all copies, and unread copies.

use engine::{Instance, Partition};

use super::newest::{self, ListPlace};
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// Rows of the copies of an instance. The number of a place is the number of the copy in the
/// instance.
pub(crate) fn rows(instance: &Instance) -> Vec<RowKey> {
    let mut rows = Vec::new();
    for (number, copy) in (0..).zip(instance.copies()) {
        let place = ListPlace { at: copy.sent.at, key: instance.key(), number };
        rows.push(newest::row(table::COPY, &copy.sent.to, place));
        if copy.read_at.is_none() {
            rows.push(newest::row(table::COPY_UNREAD, &copy.sent.to, place));
        }
    }
    rows
}

/// Copies of a person, newest first, or only unread ones.
pub(crate) fn list(
    db: &Rows<'_>,
    partition: Partition,
    (person, unread): (&str, bool),
    after: Option<ListPlace>,
    limit: usize,
) -> Result<Vec<ListPlace>> {
    let table = if unread { table::COPY_UNREAD } else { table::COPY };
    let rows = newest::list(db, &newest::prefix(partition, table, person), after, limit)?;
    Ok(rows.into_iter().map(|(place, _)| place).collect())
}
