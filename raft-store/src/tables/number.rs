//! The counters of request numbers, and every number that was given. Only partition 0 has them, for ever.

use engine::{Applied, NumberSeries, Partition};

use super::get;
use crate::codec;
use crate::error::Result;
use crate::keys::{PREFIX_BYTES, RowKey, table};
use crate::rows::Rows;

/// Most numbers that one record passes over, so that it does not hold up the partition.
const TRIES_MAX: u64 = 10_000;
/// An import raises a counter to this at most, so that drawing never overflows.
const COUNT_MAX: u64 = u64::MAX / 2;

/// Gives out the next number of a series. The answer has its count, or is `Stale` if no free one was found
/// yet. Another series may have given the same text: `A1` and `001` make it as well as `A` and `1001`.
pub(crate) fn draw(
    db: &mut Rows<'_>,
    partition: Partition,
    series: &NumberSeries,
) -> Result<Applied> {
    let counter = RowKey::new(partition, table::NUMBER_COUNTER).text(&series.beginning);
    let last: u64 = get(db, &counter)?.unwrap_or(0);
    for count in last + 1..=last + TRIES_MAX {
        let given = RowKey::new(partition, table::NUMBER_GIVEN).text(&series.number(count));
        if db.get(&given)?.is_none() {
            db.put(given, Vec::new());
            db.put(counter, codec::encode(&count));
            return Ok(Applied::Done { revision: count });
        }
    }
    db.put(counter, codec::encode(&(last + TRIES_MAX)));
    Ok(Applied::Stale { revision: last + TRIES_MAX })
}

/// Raises the counter of a series, so that the numbers of imported instances are not given again.
pub(crate) fn raise(
    db: &mut Rows<'_>,
    partition: Partition,
    beginning: &str,
    count: u64,
) -> Result<()> {
    let counter = RowKey::new(partition, table::NUMBER_COUNTER).text(beginning);
    if get(db, &counter)?.unwrap_or(0) < count.min(COUNT_MAX) {
        db.put(counter, codec::encode(&count.min(COUNT_MAX)));
    }
    Ok(())
}

/// The counters by beginning, from the one after `after`.
pub(crate) fn counters(
    db: &Rows<'_>,
    partition: Partition,
    after: Option<&str>,
) -> Result<Vec<(String, u64)>> {
    let all = RowKey::new(partition, table::NUMBER_COUNTER);
    let from = after.map_or_else(|| all.clone(), |after| all.clone().text(after).next());
    super::list(db, &all, &from, usize::MAX, |row, value| {
        let beginning = row.get(PREFIX_BYTES + size_of::<u32>()..).unwrap_or_default();
        Ok((String::from_utf8_lossy(beginning).into_owned(), codec::decode(value)?))
    })
}
