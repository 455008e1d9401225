//! When timer start events fire, by definition.

use engine::Partition;
use engine::mailbox::ScheduleRow;

use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

fn key(partition: Partition, definition: &str) -> RowKey {
    RowKey::new(partition, table::SCHEDULE).text(definition)
}

/// Schedules in the order of definition keys, from the one after `after`.
pub(crate) fn list(
    db: &Rows<'_>,
    partition: Partition,
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<ScheduleRow>> {
    let prefix = RowKey::new(partition, table::SCHEDULE);
    let from = after.map_or_else(|| prefix.clone(), |after| key(partition, after).next());
    super::list(db, &prefix, &from, limit, |_, value| Ok(codec::decode(value)?))
}

/// Stores the schedule of a definition.
pub(crate) fn put(db: &mut Rows<'_>, partition: Partition, row: &ScheduleRow) {
    db.put(key(partition, &row.definition), codec::encode(row));
}
