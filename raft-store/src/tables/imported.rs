//! The old names of imported instances, and the keys that are set aside for them.
//!
//! A name is kept for ever, so that a repeated import does not bring back a removed instance.

use engine::{Digest, Instance, Key, Millis, OldName, Partition};

use super::{get, list};
use crate::codec;
use crate::error::Result;
use crate::keys::{self, RowKey, table};
use crate::rows::Rows;

fn of_all_sources(partition: Partition, id: &str) -> RowKey {
    RowKey::new(partition, table::IMPORTED).text(id)
}

fn named(source: String, id: &str, (instance, digest): (Key, Digest)) -> OldName {
    OldName { source, id: id.to_owned(), instance, digest }
}

/// Stores a name.
pub(crate) fn put(db: &mut Rows<'_>, partition: Partition, name: &OldName) {
    let row = of_all_sources(partition, &name.id).raw(name.source.as_bytes());
    db.put(row, codec::encode(&(name.instance, name.digest)));
}

/// The instance that had this id in a source.
pub(crate) fn find(
    db: &Rows<'_>,
    partition: Partition,
    source: &str,
    id: &str,
) -> Result<Option<OldName>> {
    let row = get(db, &of_all_sources(partition, id).raw(source.as_bytes()))?;
    Ok(row.map(|row| named(source.to_owned(), id, row)))
}

/// The instances that had this id in any source.
pub(crate) fn of_id(db: &Rows<'_>, partition: Partition, id: &str) -> Result<Vec<OldName>> {
    let all = of_all_sources(partition, id);
    list(db, &all, &all, usize::MAX, |row, value| {
        let source = String::from_utf8_lossy(&row[all.bytes().len()..]).into_owned();
        Ok(named(source, id, codec::decode(value)?))
    })
}

fn time_key(instance: Key) -> RowKey {
    RowKey::new(instance.partition(), table::IMPORTED_AT).key(instance.instance())
}

/// The row that tells lists which decisions of an instance are from another engine.
pub(crate) fn time_row(instance: &Instance) -> Option<(RowKey, Vec<u8>)> {
    Some((time_key(instance.key()), codec::encode(&instance.imported()?.at)))
}

/// When an instance was imported from another engine, if it was.
pub(crate) fn time(db: &Rows<'_>, instance: Key) -> Result<Option<Millis>> {
    get(db, &time_key(instance))
}

fn reserved(partition: Partition, source: &str) -> RowKey {
    RowKey::new(partition, table::RESERVED).text(source)
}

/// Sets the sequence numbers behind `after` and up to `until` aside.
pub(crate) fn reserve(
    db: &mut Rows<'_>,
    partition: Partition,
    source: &str,
    (after, until): (u64, u64),
) {
    db.put(reserved(partition, source).number(until), codec::encode(&after));
}

/// True if a sequence number was set aside for a source.
pub(crate) fn is_reserved(
    db: &Rows<'_>,
    partition: Partition,
    source: &str,
    sequence: u64,
) -> Result<bool> {
    let all = reserved(partition, source);
    let next = list(db, &all, &all.clone().number(sequence), 1, |row, after| {
        Ok(codec::decode::<u64>(after)? + 1..=keys::last_number(row, "a reservation")?)
    })?;
    Ok(next.first().is_some_and(|numbers| numbers.contains(&sequence)))
}
