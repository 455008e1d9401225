//! Open incidents.

use engine::{Key, Partition};

use super::{Page, page};
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// The row of an open incident.
pub(crate) fn row(incident: Key) -> RowKey {
    RowKey::new(incident.partition(), table::INCIDENT).key(incident)
}

/// Open incidents in the order of keys.
pub(crate) fn list(
    db: &Rows<'_>,
    partition: Partition,
    after: Option<Key>,
    limit: usize,
) -> Result<Page> {
    page(db, &RowKey::new(partition, table::INCIDENT), after, limit)
}
