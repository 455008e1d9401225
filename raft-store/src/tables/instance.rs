//! Instances.
//!
//! An instance is what its history leads to. A long history gets a checkpoint: the instance at one
//! revision. A read takes the checkpoint and applies the facts after it. The next checkpoint is written
//! when these facts weigh more than the last one. That depends on the facts alone, so all replicas write
//! the same rows.

use std::sync::Arc;

use engine::{Instance, Key, Partition};

use super::{Page, get, history, page};
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::{Rows, Then};

/// The last byte of a checkpoint. Raise it when [`Instance`] is encoded in another way: a checkpoint of
/// another layout is ignored, and the instance comes from its whole history.
const LAYOUT: u8 = 26;
/// Facts that weigh less are not worth a checkpoint.
const FACTS_BYTES_MIN: usize = 4 * 1024;

/// An instance, and the sizes of the rows that it comes from.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Folded {
    pub(crate) instance: Arc<Instance>,
    pub(crate) checkpoint_bytes: usize,
    /// Bytes of the history after the checkpoint.
    pub(crate) facts_bytes: usize,
}

impl Folded {
    /// An instance before its first fact.
    pub(crate) fn unborn(key: Key) -> Self {
        Self { instance: Arc::new(Instance::unborn(key)), checkpoint_bytes: 0, facts_bytes: 0 }
    }

    /// Counts a new row of the history, and writes a checkpoint if one is due.
    pub(crate) fn grow(&mut self, db: &mut Rows<'_>, bytes: usize) {
        self.facts_bytes += bytes;
        if self.facts_bytes > self.checkpoint_bytes.max(FACTS_BYTES_MIN) {
            let mut row = codec::encode(&*self.instance);
            (self.checkpoint_bytes, self.facts_bytes) = (row.len(), 0);
            row.push(LAYOUT);
            db.put(key(table::CHECKPOINT, self.instance.key()), row);
        }
    }
}

fn key(table: u8, instance: Key) -> RowKey {
    RowKey::new(instance.partition(), table).key(instance)
}

/// Reads an instance.
pub(crate) fn fold(db: &Rows<'_>, of: Key) -> Result<Option<Folded>> {
    let checkpoint = db.get(key(table::CHECKPOINT, of))?.unwrap_or_default();
    let (mut instance, checkpoint_bytes) = match checkpoint.split_last() {
        Some((&LAYOUT, row)) => (codec::decode(row)?, row.len()),
        _ => (Instance::unborn(of), 0),
    };
    let mut facts_bytes = 0;
    history::steps(db, of, instance.revision(), |step| {
        // A removal takes the oldest steps first.
        if step.before != instance.revision() {
            return Then::Stop;
        }
        step.events.iter().for_each(|event| instance.apply(event));
        facts_bytes += step.bytes;
        Then::GoOn
    })?;
    // A removal may also have come between the two reads.
    let exists = instance.revision() > 0 && (checkpoint_bytes == 0 || runs(db, of)?.is_some());
    Ok(exists.then(|| Folded { instance: Arc::new(instance), checkpoint_bytes, facts_bytes }))
}

/// Whether an instance runs. None if there is no such instance.
pub(crate) fn runs(db: &Rows<'_>, instance: Key) -> Result<Option<bool>> {
    get(db, &key(table::INSTANCE, instance))
}

/// A page of the keys of all instances.
pub(crate) fn keys(db: &Rows<'_>, partition: Partition, after: Option<Key>) -> Result<Page> {
    page(db, &RowKey::new(partition, table::INSTANCE), after, usize::MAX)
}

/// The row that says that an instance exists, and whether it runs.
pub(crate) fn row(instance: &Instance) -> (RowKey, Vec<u8>) {
    (key(table::INSTANCE, instance.key()), codec::encode(&instance.outcome().is_none()))
}

/// Removes the checkpoint of an instance.
pub(crate) fn delete_checkpoint(db: &mut Rows<'_>, instance: Key) {
    db.delete(key(table::CHECKPOINT, instance));
}
