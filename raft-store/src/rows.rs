//! The rows of the state database, together with changes that are not written yet.
//!
//! Many records are applied in one write. Each of them must see what the ones before it changed, so
//! that it does not matter how a replica groups them. A row that changes several times is written once.

pub(crate) mod checksum;
mod gaps;

use std::collections::BTreeMap;
use std::ops::Bound;

use rocksdb::{DB, ReadOptions, WriteBatch};

pub(crate) use self::gaps::Gaps;
use crate::error::Result;
use crate::keys::{self, RowKey};

/// Changed rows by key. A removed row has no value.
pub(crate) type Changes = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// A database and the changes to it so far.
pub(crate) struct Rows<'a> {
    pub(crate) stored: &'a DB,
    pub(crate) changes: Changes,
    /// The sum of all changes, for the checksum. A row that changes twice counts twice.
    pub(crate) sum: u64,
    /// Only readers have them.
    pub(crate) gaps: Option<&'a Gaps>,
}

/// Whether a scan goes on after a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Then {
    /// Looks at the next row.
    GoOn,
    /// Ends.
    Stop,
}

impl<'a> Rows<'a> {
    /// The rows as they are stored.
    pub(crate) fn of(stored: &'a DB) -> Self {
        Self { stored, changes: Changes::new(), sum: 0, gaps: None }
    }

    /// The value of a row.
    pub(crate) fn get(&self, key: impl AsRef<[u8]>) -> Result<Option<Vec<u8>>> {
        match self.changes.get(key.as_ref()) {
            Some(changed) => Ok(changed.clone()),
            None => Ok(self.stored.get(key)?),
        }
    }

    /// Adds or replaces a row.
    pub(crate) fn put(&mut self, key: impl Into<Vec<u8>>, value: impl Into<Vec<u8>>) {
        self.change(key.into(), Some(value.into()));
    }

    /// Removes a row.
    pub(crate) fn delete(&mut self, key: impl Into<Vec<u8>>) {
        self.change(key.into(), None);
    }

    /// Removes a row that is seldom there. A missing row gets no tombstone, but counts for the checksum alike.
    pub(crate) fn delete_rare(&mut self, key: impl Into<Vec<u8>>) -> Result<()> {
        let key = key.into();
        if self.get(&key)?.is_some() {
            self.change(key, None);
        } else {
            self.sum = self.sum.wrapping_add(checksum::of_row(&key, None));
        }
        Ok(())
    }

    fn change(&mut self, key: Vec<u8>, value: Option<Vec<u8>>) {
        self.sum = self.sum.wrapping_add(checksum::of_row(&key, value.as_deref()));
        self.changes.insert(key, value);
    }

    /// Calls `each` for the rows that begin with `prefix`, in order, starting at `from`.
    pub(crate) fn scan(
        &self,
        prefix: &RowKey,
        from: &[u8],
        mut each: impl FnMut(&[u8], &[u8]) -> Result<Then>,
    ) -> Result<()> {
        let changes = self.changes.range::<[u8], _>((Bound::Included(from), Bound::Unbounded));
        let mut changes = changes.take_while(|(key, _)| key.starts_with(prefix.bytes())).peekable();
        let gaps = self.gaps.filter(|_| gaps::is_queue(from));
        let behind_gap = gaps.map(|gaps| gaps.skip(self.stored, from)).transpose()?;
        let end = keys::after_prefix(prefix.bytes());
        if behind_gap.as_ref().is_some_and(|first| *first >= end) && changes.peek().is_none() {
            return Ok(());
        }
        let mut options = ReadOptions::default();
        options.set_iterate_upper_bound(end);

        let mut stored = self.stored.raw_iterator_opt(options);
        stored.seek(behind_gap.as_deref().unwrap_or(from));
        loop {
            let row = stored.item();
            if row.is_none() {
                stored.status()?;
            }
            let changed = changes.next_if(|(key, _)| row.is_none_or(|row| key.as_slice() <= row.0));
            let (key, value) = match (changed, row) {
                (Some((key, value)), _) => (key.as_slice(), value.as_deref()),
                (None, Some((key, value))) => (key, Some(value)),
                (None, None) => return Ok(()),
            };
            if let Some(value) = value
                && each(key, value)? == Then::Stop
            {
                return Ok(());
            }
            if row.is_some_and(|row| row.0 == key) {
                stored.next();
            }
        }
    }

    /// The changes as one write.
    pub(crate) fn batch(&self) -> WriteBatch {
        // The most that RocksDB adds to a row, or to the batch. A batch that grew would leave its copies behind.
        const FRAME_BYTES: usize = 12;
        let rows = self.changes.iter();
        let bytes =
            rows.map(|(key, value)| FRAME_BYTES + key.len() + value.as_ref().map_or(0, Vec::len));
        let mut batch = WriteBatch::with_capacity_bytes(FRAME_BYTES + bytes.sum::<usize>());
        for (key, value) in &self.changes {
            match value {
                Some(value) => batch.put(key, value),
                None => batch.delete(key),
            }
        }
        batch
    }
}
