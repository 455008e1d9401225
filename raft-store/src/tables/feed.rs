//! The change feed, in the order of the log: which facts of which instance each applied step made.
//! The history has the facts themselves. Rows are kept as long as the history.

use engine::{Key, Partition};
use serde::{Deserialize, Serialize};

use crate::codec;
use crate::error::Result;
use crate::keys::{self, RowKey, table};
use crate::rows::Rows;

/// The steps of one applied entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FeedRow {
    /// Log index of the entry.
    pub index: u64,
    /// The facts of each step.
    pub steps: Vec<FeedFacts>,
}

/// The range of facts of one instance.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FeedFacts {
    /// The instance.
    pub instance: Key,
    /// Key of its definition.
    pub definition: String,
    /// Revision of the first fact. For an import it is one more than `last`, because the past of the
    /// instance is no news.
    pub first: u64,
    /// Revision of the last fact.
    pub last: u64,
    /// Bytes of the facts.
    pub bytes: u64,
}

impl FeedFacts {
    /// True if it stands for the import of the instance.
    #[must_use]
    pub fn is_import(&self) -> bool {
        self.first > self.last
    }
}

fn prefix(partition: Partition) -> RowKey {
    RowKey::new(partition, table::FEED)
}

/// Stores the steps of the entry at `index`.
pub(crate) fn put(db: &mut Rows<'_>, partition: Partition, index: u64, steps: &[FeedFacts]) {
    db.put(prefix(partition).number(index), codec::encode(steps));
}

/// Takes the steps of an instance out of the entry at `index`, and returns them.
pub(crate) fn remove(db: &mut Rows<'_>, index: u64, instance: Key) -> Result<Vec<FeedFacts>> {
    let partition = instance.partition();
    let key = prefix(partition).number(index);
    let mut steps: Vec<FeedFacts> = super::get(db, &key)?.unwrap_or_default();
    let gone = steps.extract_if(.., |step| step.instance == instance).collect();
    if steps.is_empty() {
        db.delete(key)
    } else {
        put(db, partition, index, &steps)
    }
    let newest = removed_until(db, partition)?.max(index);
    db.put(RowKey::new(partition, table::FEED_REMOVED), codec::encode(&newest));
    Ok(gone)
}

/// The newest index from which a step was removed; 0 if there is none.
pub(crate) fn removed_until(db: &Rows<'_>, partition: Partition) -> Result<u64> {
    Ok(super::get(db, &RowKey::new(partition, table::FEED_REMOVED))?.unwrap_or(0))
}

/// Entries after the one at index `after`, at most `limit`.
pub(crate) fn list(
    db: &Rows<'_>,
    partition: Partition,
    after: u64,
    limit: usize,
) -> Result<Vec<FeedRow>> {
    let prefix = prefix(partition);
    let from = prefix.clone().number(after.saturating_add(1));
    super::list(db, &prefix, &from, limit, |key, value| {
        let index = keys::last_number(key, "a feed row")?;
        Ok(FeedRow { index, steps: codec::decode(value)? })
    })
}
