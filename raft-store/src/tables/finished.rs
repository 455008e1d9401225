//! Finished instances by definition and by the time of their end, for their removal.

use engine::{DefinitionRef, Finished, Instance, Key, Millis, Partition};

use crate::codec;
use crate::error::{ReadError, Result};
use crate::keys::{PREFIX_BYTES, RowKey, table};
use crate::rows::Rows;

/// What is listed of an instance. None while it runs or has something to deliver.
#[must_use]
pub fn of(instance: &Instance) -> Option<Finished> {
    instance.is_over().then(|| Finished {
        definition: instance.definition().clone(),
        // A start that never passed its pre-events has no outcome.
        at: instance.outcome().map_or(instance.started_at(), |outcome| outcome.at),
        instance: instance.key(),
        revision: instance.revision(),
        root: instance.parent().map(|_| instance.family()),
    })
}

/// The row of a finished instance.
pub(crate) fn row(finished: &Finished) -> (RowKey, Vec<u8>) {
    let Finished { definition, at, instance, revision, root } = finished;
    let key = of_version(instance.partition(), definition).number(at.0).key(*instance);
    (key, codec::encode(&(revision, root)))
}

fn of_version(partition: Partition, definition: &DefinitionRef) -> RowKey {
    RowKey::new(partition, table::FINISHED).text(&definition.key).version(definition.version)
}

/// The next finished instances after `after`, oldest first. All are of the same version.
pub(crate) fn list(
    db: &Rows<'_>,
    partition: Partition,
    after: Option<&Finished>,
    limit: usize,
) -> Result<Vec<Finished>> {
    let prefix = RowKey::new(partition, table::FINISHED);
    let from = after.map_or_else(|| prefix.clone(), |after| row(after).0.next());
    let read = |key: &[u8], value: &[u8]| {
        let found = parse(key, codec::decode(value)?);
        found
            .ok_or_else(|| ReadError::Damaged("the row of a finished instance is malformed".into()))
    };
    let Some(first) = super::list(db, &prefix, &from, 1, read)?.pop() else {
        return Ok(Vec::new());
    };
    super::list(db, &of_version(partition, &first.definition), &row(&first).0, limit, read)
}

fn parse(key: &[u8], (revision, root): (u64, Option<Key>)) -> Option<Finished> {
    let (rest, instance) = key.split_last_chunk()?;
    let (rest, at) = rest.split_last_chunk()?;
    let (rest, version) = rest.split_last_chunk()?;
    let name = str::from_utf8(rest.get(PREFIX_BYTES + size_of::<u32>()..)?).ok()?;
    Some(Finished {
        definition: DefinitionRef { key: name.into(), version: u32::from_be_bytes(*version) },
        at: Millis(u64::from_be_bytes(*at)),
        instance: Key(u64::from_be_bytes(*instance)),
        revision,
        root,
    })
}
