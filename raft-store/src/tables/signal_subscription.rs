//! Subscriptions by the signal that they wait for.

use engine::{Key, Millis, Partition};

use crate::codec;
use crate::error::Result;
use crate::keys::{self, RowKey, table};
use crate::rows::Rows;

fn prefix(partition: Partition, name: &str) -> RowKey {
    RowKey::new(partition, table::SIGNAL_SUBSCRIPTION).text(name)
}

/// The row of a subscription that waits for a signal.
pub(crate) fn row(subscription: Key, name: &str, since: Millis) -> (RowKey, Vec<u8>) {
    (prefix(subscription.partition(), name).key(subscription), codec::encode(&since))
}

/// Subscriptions to a signal in the order of keys, with the time since when each waits.
pub(crate) fn list(
    db: &Rows<'_>,
    partition: Partition,
    name: &str,
    after: Option<Key>,
    limit: usize,
) -> Result<Vec<(Key, Millis)>> {
    let prefix = prefix(partition, name);
    let from = prefix.clone().number(after.map_or(0, |key| key.0.saturating_add(1)));
    super::list(db, &prefix, &from, limit, |key, value| {
        Ok((Key(keys::last_number(key, "an index row")?), codec::decode(value)?))
    })
}
