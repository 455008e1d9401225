//! Every fact of every instance, with the time of the step that decided it.

use engine::{Batch, Event, Key, Millis};

use crate::codec;
use crate::error::Result;
use crate::keys::{self, RowKey, table};
use crate::rows::{Rows, Then};

/// One fact of an instance.
#[derive(Debug, Clone, PartialEq)]
pub struct HistoryRow {
    /// The instance's revision after it, from 1.
    pub revision: u64,
    /// When it was decided.
    pub at: Millis,
    /// The fact.
    pub event: Event,
}

/// The row of one step.
pub(crate) struct StoredStep {
    /// Revision before its first fact.
    pub(crate) before: u64,
    /// Index of its entry in the log.
    pub(crate) index: u64,
    at: Millis,
    pub(crate) events: Vec<Event>,
    /// Size of the row.
    pub(crate) bytes: usize,
}

fn prefix(instance: Key) -> RowKey {
    RowKey::new(instance.partition(), table::HISTORY).key(instance)
}

/// Stores the facts of a step in one row. Returns the size of the row.
pub(crate) fn put(db: &mut Rows<'_>, index: u64, step: &Batch) -> usize {
    let row = codec::encode(&(index, step.now, &step.events));
    let bytes = row.len();
    db.put(prefix(step.instance).number(step.base_revision + step.events.len() as u64), row);
    bytes
}

/// Removes the row of a step.
pub(crate) fn delete(db: &mut Rows<'_>, instance: Key, step: &StoredStep) {
    db.delete(prefix(instance).number(step.before + step.events.len() as u64));
}

/// Calls `each` for the steps that have a fact after revision `after`, in order.
pub(crate) fn steps(
    db: &Rows<'_>,
    instance: Key,
    after: u64,
    mut each: impl FnMut(StoredStep) -> Then,
) -> Result<()> {
    let prefix = prefix(instance);
    let from = prefix.clone().number(after.saturating_add(1));
    db.scan(&prefix, from.bytes(), |key, value| {
        let (index, at, events): (u64, Millis, Vec<Event>) = codec::decode(value)?;
        let before = keys::last_number(key, "a history row")?.saturating_sub(events.len() as u64);
        Ok(each(StoredStep { before, index, at, events, bytes: value.len() }))
    })
}

/// Facts of an instance in order, from the one after revision `after`. The page ends with the step
/// that has the fact number `limit`.
pub(crate) fn list(
    db: &Rows<'_>,
    instance: Key,
    after: u64,
    limit: usize,
) -> Result<Vec<HistoryRow>> {
    let mut found = Vec::new();
    steps(db, instance, after, |StoredStep { before, at, events, .. }| {
        let facts = (before + 1..).zip(events).filter(|(revision, _)| *revision > after);
        found.extend(facts.map(|(revision, event)| HistoryRow { revision, at, event }));
        if found.len() < limit { Then::GoOn } else { Then::Stop }
    })?;
    Ok(found)
}
