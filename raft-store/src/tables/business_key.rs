//! The instance of each business key. Rows are kept for ever, because each key has one start. Only
//! an instance that was withdrawn, or whose start nobody acknowledged in time, makes room for another.

use engine::{Digest, Instance, Key, Partition};
use serde::{Deserialize, Serialize};

use super::get;
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// The instance that a business key belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BusinessKeyRow {
    /// The instance.
    pub instance: Key,
    /// Digest of the payload it was started with.
    pub digest: Digest,
    /// Instances that had the key before and gave it back, oldest first. Only the newest of them
    /// are kept.
    pub before: Vec<Key>,
    /// The last generation of the instance, if it has given the key back.
    pub freed: Option<u32>,
    /// The newest instances that were withdrawn, with their digests.
    pub withdrawn: Vec<(Key, Digest)>,
}

/// Most instances that are kept in such a list.
const BEFORE_MAX: usize = 100;

fn key(partition: Partition, definition: &str, business_key: &str) -> RowKey {
    RowKey::new(partition, table::BUSINESS_KEY).text(definition).text(business_key)
}

/// The instance of a business key.
pub(crate) fn find(
    db: &Rows<'_>,
    partition: Partition,
    definition: &str,
    business_key: &str,
) -> Result<Option<BusinessKeyRow>> {
    get(db, &key(partition, definition, business_key))
}

/// Frees the business key of an instance, or gives it back to an instance that runs again.
pub(crate) fn set_free(db: &mut Rows<'_>, instance: &Instance, is_free: bool) -> Result<()> {
    let Some(business_key) = instance.business_key() else { return Ok(()) };
    let key = key(instance.key().partition(), &instance.definition().key, business_key);
    if let Some(mut row) = get::<BusinessKeyRow>(db, &key)?
        && row.instance == instance.key()
    {
        if is_free && row.freed.is_none() && !instance.is_abandoned() {
            row.withdrawn.push((row.instance, row.digest));
            row.withdrawn.drain(..row.withdrawn.len().saturating_sub(BEFORE_MAX));
        }
        db.put(
            key,
            codec::encode(&BusinessKeyRow { freed: is_free.then(|| instance.generation()), ..row }),
        );
    }
    Ok(())
}

/// Gives a business key to an instance. `old` is the row that the key has so far.
pub(crate) fn give(
    db: &mut Rows<'_>,
    definition: &str,
    business_key: &str,
    (instance, digest): (Key, Digest),
    old: Option<BusinessKeyRow>,
) {
    let (mut before, mut withdrawn) = (Vec::new(), Vec::new());
    if let Some(old) = old {
        (before, withdrawn) = (old.before, old.withdrawn);
        before.push(old.instance);
        before.drain(..before.len().saturating_sub(BEFORE_MAX));
    }
    let row = BusinessKeyRow { instance, digest, before, freed: None, withdrawn };
    db.put(key(instance.partition(), definition, business_key), codec::encode(&row));
}
