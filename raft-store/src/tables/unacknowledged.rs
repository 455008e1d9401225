//! Running instances whose start nobody has acknowledged yet.

use engine::{Instance, Key, Partition, Status};

use super::{Page, page};
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// The row of an instance, if its start still has to be acknowledged.
pub(crate) fn row(instance: &Instance) -> Option<RowKey> {
    let awaited = instance.acknowledge().is_some() && instance.status() == Status::Running;
    awaited
        .then(|| RowKey::new(instance.key().partition(), table::UNACKNOWLEDGED).key(instance.key()))
}

/// Such instances, in the order in which they started.
pub(crate) fn list(
    db: &Rows<'_>,
    partition: Partition,
    after: Option<Key>,
    limit: usize,
) -> Result<Page> {
    page(db, &RowKey::new(partition, table::UNACKNOWLEDGED), after, limit)
}
