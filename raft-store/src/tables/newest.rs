//! Lists of one person, newest first. The key of a row is the person, the inverted time, a key and
//! a number. So a page is one scan, and later rows never move a page that was already read.

use engine::{Key, Millis, Partition};

use crate::error::{ReadError, Result};
use crate::keys::RowKey;
use crate::rows::Rows;

/// Bytes after the person: time, key, number.
const SUFFIX_BYTES: usize = 8 + 8 + 4;

/// Position of a row in the list of a person. A later position has an older time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListPlace {
    /// Time of the row.
    pub at: Millis,
    /// The instance or work item.
    pub key: Key,
    /// Number among rows of the same time and key.
    pub number: u32,
}

/// The rows of a person.
pub(crate) fn prefix(partition: Partition, table: u8, person: &str) -> RowKey {
    RowKey::new(partition, table).text(person)
}

/// The key of the row at a position.
pub(crate) fn row(table: u8, person: &str, place: ListPlace) -> RowKey {
    behind(prefix(place.key.partition(), table, person), place)
}

fn behind(prefix: RowKey, place: ListPlace) -> RowKey {
    prefix.number(u64::MAX - place.at.0).key(place.key).version(place.number)
}

/// Rows after `after`, at most `limit`. The position may come from another partition, because lists
/// of several partitions are merged into one.
pub(crate) fn list(
    db: &Rows<'_>,
    prefix: &RowKey,
    after: Option<ListPlace>,
    limit: usize,
) -> Result<Vec<(ListPlace, Vec<u8>)>> {
    let from = match after {
        None => prefix.clone(),
        Some(place) => {
            let number = place.number.saturating_add(1);
            behind(prefix.clone(), ListPlace { number, ..place })
        }
    };
    super::list(db, prefix, &from, limit, |key, value| Ok((place_of(key)?, value.to_vec())))
}

fn place_of(key: &[u8]) -> Result<ListPlace> {
    let suffix = key.last_chunk::<SUFFIX_BYTES>();
    let suffix = suffix.ok_or_else(|| ReadError::Damaged("a row of a list is short".into()))?;
    let number = |at: usize| {
        let bytes: [u8; 8] = suffix[at..at + 8].try_into().expect("the range has eight bytes");
        u64::from_be_bytes(bytes)
    };
    let last: [u8; 4] = suffix[16..].try_into().expect("the range has four bytes");
    Ok(ListPlace {
        at: Millis(u64::MAX - number(0)),
        key: Key(number(8)),
        number: u32::from_be_bytes(last),
    })
}
