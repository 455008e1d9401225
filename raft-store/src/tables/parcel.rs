//! Parcels that instances still have to deliver.
//!
//! Parcels of one family are next to each other, so that a long queue of one family can be skipped.

use engine::{Instance, Key, LocalId, Partition};

use crate::error::Result;
use crate::keys::{self, RowKey, table};
use crate::rows::Rows;

/// The row of a parcel that is not delivered.
pub(crate) fn row(sender: &Instance, parcel: LocalId) -> RowKey {
    let parcel = sender.key().with_local(parcel);
    RowKey::new(parcel.partition(), table::PARCEL).key(sender.family()).key(parcel)
}

/// Parcels after `after`, each with the family of its sender, sorted by family and then by key.
pub(crate) fn list(
    db: &Rows<'_>,
    partition: Partition,
    after: (Key, Key),
    limit: usize,
) -> Result<Vec<(Key, Key)>> {
    let prefix = RowKey::new(partition, table::PARCEL);
    let from = prefix.clone().key(after.0).number(after.1.0.saturating_add(1));
    super::list(db, &prefix, &from, limit, |row, _| {
        let parcel = keys::last_number(row, "the row of a parcel")?;
        let family = keys::last_number(&row[..row.len() - 8], "the row of a parcel")?;
        Ok((Key(family), Key(parcel)))
    })
}
