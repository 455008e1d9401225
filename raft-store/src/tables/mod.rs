//! The tables of the state database, one file each, and how their rows are read and written.
//!
//! A table knows the shape of its rows, and nothing about records or replication. Reads see the
//! writes before them, also those that have not reached the database yet.

pub(crate) mod access;
pub(crate) mod business_key;
pub(crate) mod card;
pub(crate) mod catalogue;
pub(crate) mod copy;
pub(crate) mod counts;
pub(crate) mod definition;
pub(crate) mod done;
pub(crate) mod done_since;
pub(crate) mod remarks;
pub(crate) mod directory;
pub(crate) mod dispatch;
pub(crate) mod due;
pub(crate) mod family;
pub(crate) mod feed;
pub(crate) mod finished;
pub(crate) mod growth;
pub(crate) mod history;
pub(crate) mod imported;
pub(crate) mod index;
pub(crate) mod instance;
pub(crate) mod job_offer;
pub(crate) mod kept;
pub(crate) mod mail;
pub(crate) mod mailbox;
pub(crate) mod meta;
pub(crate) mod newest;
pub(crate) mod number;
pub(crate) mod order;
pub(crate) mod parcel;
pub(crate) mod process_draft;
pub(crate) mod request;
pub(crate) mod schedule;
pub(crate) mod signal;
pub(crate) mod signal_subscription;
pub(crate) mod unacknowledged;
pub(crate) mod usage;
pub(crate) mod waiting;
pub(crate) mod work_item;

use engine::Key;
use serde::de::DeserializeOwned;

use crate::codec;
use crate::error::Result;
use crate::keys::{self, RowKey};
use crate::rows::{Rows, Then};

/// Most rows of one page, whatever the caller asks for.
pub const PAGE_ROWS_MAX: usize = 1_000;

/// A page of keys in ascending order.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Page {
    /// The keys.
    pub keys: Vec<Key>,
    /// Where the next page starts: the last key of this one, if there may be more.
    pub next: Option<Key>,
}

/// Reads and decodes one row.
pub(crate) fn get<T: DeserializeOwned>(db: &Rows<'_>, key: &RowKey) -> Result<Option<T>> {
    match db.get(key)? {
        None => Ok(None),
        Some(bytes) => Ok(Some(codec::decode(&bytes)?)),
    }
}

/// What `read` makes of the rows that begin with `prefix`, in order, starting at `from`. There are
/// at most `limit` of them, and no more than [`PAGE_ROWS_MAX`].
pub(crate) fn list<T>(
    db: &Rows<'_>,
    prefix: &RowKey,
    from: &RowKey,
    limit: usize,
    read: impl Fn(&[u8], &[u8]) -> Result<T>,
) -> Result<Vec<T>> {
    let limit = limit.clamp(1, PAGE_ROWS_MAX);
    let mut found = Vec::new();
    db.scan(prefix, from.bytes(), |key, value| {
        found.push(read(key, value)?);
        Ok(if found.len() < limit { Then::GoOn } else { Then::Stop })
    })?;
    Ok(found)
}

/// The values of all rows that begin with `prefix`, in order.
pub(crate) fn all<T: DeserializeOwned>(db: &Rows<'_>, prefix: &RowKey) -> Result<Vec<T>> {
    let mut found = Vec::new();
    db.scan(prefix, prefix.bytes(), |_, value| {
        found.push(codec::decode(value)?);
        Ok(Then::GoOn)
    })?;
    Ok(found)
}

/// A page of an index whose keys are `prefix` and a number.
pub(crate) fn page(
    db: &Rows<'_>,
    prefix: &RowKey,
    after: Option<Key>,
    limit: usize,
) -> Result<Page> {
    let limit = limit.clamp(1, PAGE_ROWS_MAX);
    let from = prefix.clone().number(after.map_or(0, |key| key.0.saturating_add(1)));
    let key_of = |row: &[u8], _: &[u8]| keys::last_number(row, "an index row").map(Key);
    let keys = list(db, prefix, &from, limit, key_of)?;
    let next = keys.last().copied().filter(|_| keys.len() == limit);
    Ok(Page { keys, next })
}
