//! How much room the instances of each definition take. Steps add to it, and removals take from it.

use std::sync::Arc;

use engine::{Instance, Partition};
use serde::{Deserialize, Serialize};

use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// What the instances of a definition take in one partition, in all its versions.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Usage {
    /// Key of the definition.
    pub definition: String,
    /// Instances that are kept, running or finished.
    pub instances: u64,
    /// Bytes of their facts, before compression.
    pub history_bytes: u64,
}

/// The definition for which an instance counts. None before its start.
pub(crate) fn counted_for(instance: &Instance) -> Option<Arc<str>> {
    instance.has_started().then(|| instance.definition().key.clone())
}

/// Counts an instance for another definition. It has none before its start, and none after its removal.
pub(crate) fn moved(
    db: &mut Rows<'_>,
    partition: Partition,
    from: Option<Arc<str>>,
    to: Option<Arc<str>>,
) -> Result<()> {
    if from != to {
        from.map_or(Ok(()), |it| add(db, partition, &it, (-1, 0)))?;
        to.map_or(Ok(()), |it| add(db, partition, &it, (1, 0)))?;
    }
    Ok(())
}

/// Adds instances and bytes, or takes them away.
pub(crate) fn add(
    db: &mut Rows<'_>,
    partition: Partition,
    definition: &str,
    (instances, bytes): (i64, i64),
) -> Result<()> {
    let key = RowKey::new(partition, table::USAGE).text(definition);
    let before: Usage = super::get(db, &key)?.unwrap_or_default();
    let after = Usage {
        definition: definition.to_owned(),
        instances: before.instances.saturating_add_signed(instances),
        history_bytes: before.history_bytes.saturating_add_signed(bytes),
    };
    match (after.instances, after.history_bytes) {
        (0, 0) => db.delete(key),
        _ => db.put(key, codec::encode(&after)),
    }
    Ok(())
}

/// The usage of every definition that has instances.
pub(crate) fn all(db: &Rows<'_>, partition: Partition) -> Result<Vec<Usage>> {
    super::all(db, &RowKey::new(partition, table::USAGE))
}
