//! Requests that were carried out, so that a repeat gets the first reply.
//!
//! Each row is kept for as long as its request says. The time is counted by [`Worked`]: a pause
//! between two records counts for at most [`PAUSE_MS_MAX`]. So a clock that was wrong for a moment,
//! or a cluster that was off for a week, does not remove rows that callers still need for their
//! repeats. Rows are removed while records are applied, a few at a time. Only the records decide
//! this, so every replica removes the same rows.

use std::collections::BTreeMap;

use engine::{Digest, FirstReply, Millis, Partition, Replied, Request};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::get;
use crate::codec;
use crate::error::Result;
use crate::keys::{self, RowKey, table};
use crate::rows::{Rows, Then};

/// Most that the time between two records counts for. It must be the same on every node for ever.
pub const PAUSE_MS_MAX: u64 = 60 * 1_000;
/// An entry stops removing old requests once it has removed this many more than it adds.
const REMOVED_MAX: usize = 4;

/// How long a partition has worked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct Worked {
    /// Time of the newest record.
    pub(crate) at: Millis,
    /// Milliseconds worked, without pauses.
    ms: u64,
}

impl Worked {
    /// Counts a record that was decided at `now`. Records that are decided together may come in any
    /// order, so a slightly earlier time changes nothing. A much earlier time means that the clock
    /// was corrected.
    fn go_on(&mut self, now: Millis) {
        let passed = now.0.saturating_sub(self.at.0);
        if passed > 0 || self.at.0.saturating_sub(now.0) > PAUSE_MS_MAX {
            self.ms += passed.min(PAUSE_MS_MAX);
            self.at = now;
        }
    }
}

fn key(partition: Partition, id: Uuid) -> RowKey {
    RowKey::new(partition, table::REQUEST).uuid(id)
}

fn by_end(partition: Partition, end_ms: u64) -> RowKey {
    RowKey::new(partition, table::REQUEST_BY_END).number(end_ms)
}

fn worked_key(partition: Partition) -> RowKey {
    RowKey::new(partition, table::WORKED)
}

/// A request that was carried out.
pub(crate) fn find(db: &Rows<'_>, partition: Partition, id: Uuid) -> Result<Option<FirstReply>> {
    get(db, &key(partition, id))
}

/// A page of all requests, by id.
pub(crate) fn page(
    db: &Rows<'_>,
    partition: Partition,
    after: Option<Uuid>,
) -> Result<Vec<(Uuid, FirstReply)>> {
    let all = RowKey::new(partition, table::REQUEST);
    let from = after.map_or_else(|| all.clone(), |id| key(partition, id).next());
    super::list(db, &all, &from, usize::MAX, |row, value| {
        let id = ids_in(&row[keys::PREFIX_BYTES..]).next().unwrap_or_default();
        Ok((id, codec::decode(value)?))
    })
}

/// Replaces a first reply by the complete one. If that was done already, or the row was removed,
/// nothing is written. Returns the reply that counts.
pub(crate) fn complete(
    db: &mut Rows<'_>,
    partition: Partition,
    index: u64,
    replied: &Replied,
) -> Result<Option<FirstReply>> {
    match find(db, partition, replied.id)? {
        Some(first) if first.index == replied.follows => {
            put(db, partition, replied.id, (first.digest, &replied.reply, index));
            Ok(None)
        }
        other => Ok(other),
    }
}

/// Digest, reply and index, as [`FirstReply`] has them.
fn put(db: &mut Rows<'_>, partition: Partition, id: Uuid, row: (Digest, &[u8], u64)) {
    let (digest, reply, index) = row;
    db.put(key(partition, id), codec::encode(&(digest, serde_bytes::Bytes::new(reply), index)));
}

/// How long the partition has worked.
pub(crate) fn worked(db: &Rows<'_>, partition: Partition) -> Result<Worked> {
    Ok(get(db, &worked_key(partition))?.unwrap_or_default())
}

/// What a state machine keeps in memory of these rows.
pub(crate) struct Remembered {
    worked: Worked,
    /// No row ends before this. It saves a search when there is nothing to remove.
    next_end_ms: u64,
    /// Requests of the entry that is being applied, by how long they are kept. None until one of its
    /// records has told the time.
    noted: Option<BTreeMap<u64, Vec<u8>>>,
}

impl Remembered {
    pub(crate) fn load(db: &Rows<'_>, partition: Partition) -> Result<Self> {
        Ok(Self { worked: worked(db, partition)?, next_end_ms: 0, noted: None })
    }

    /// Stores the requests of a record at `index`, which was decided at `now`.
    pub(crate) fn note(
        &mut self,
        db: &mut Rows<'_>,
        partition: Partition,
        (index, now): (u64, Millis),
        requests: &[Request],
    ) {
        self.worked.go_on(now);
        let noted = self.noted.get_or_insert_default();
        for request in requests {
            put(db, partition, request.id, (request.digest, &request.reply, index));
            noted.entry(request.kept_ms).or_default().extend(request.id.as_bytes());
        }
    }

    /// Ends an entry: stores when its requests end, and removes some old ones.
    pub(crate) fn end_entry(
        &mut self,
        db: &mut Rows<'_>,
        partition: Partition,
        index: u64,
    ) -> Result<()> {
        let Some(noted) = self.noted.take() else { return Ok(()) };
        db.put(worked_key(partition), codec::encode(&self.worked));
        if self.next_end_ms <= self.worked.ms {
            let added = noted.values().flat_map(|ids| ids_in(ids)).count();
            self.forget(db, partition, REMOVED_MAX + added)?;
        }
        for (kept_ms, ids) in noted {
            let end_ms = self.worked.ms.saturating_add(kept_ms);
            db.put(by_end(partition, end_ms).number(index), ids);
            self.next_end_ms = self.next_end_ms.min(end_ms);
        }
        Ok(())
    }

    /// Removes requests that have reached their end, earliest first, until there are `enough`.
    fn forget(&mut self, db: &mut Rows<'_>, partition: Partition, enough: usize) -> Result<()> {
        // Starts where the last search ended, to skip the tombstones of removed rows.
        let from = by_end(partition, self.next_end_ms);
        let (mut rows, mut requests) = (Vec::new(), Vec::new());
        self.next_end_ms = u64::MAX;
        db.scan(&RowKey::new(partition, table::REQUEST_BY_END), from.bytes(), |row, ids| {
            let end_ms =
                keys::last_number(&row[..row.len().saturating_sub(8)], "a row of requests")?;
            if end_ms > self.worked.ms || requests.len() >= enough {
                self.next_end_ms = end_ms;
                return Ok(Then::Stop);
            }
            rows.push(row.to_vec());
            requests.extend(ids_in(ids));
            Ok(Then::GoOn)
        })?;
        rows.into_iter().for_each(|row| db.delete(row));
        requests.into_iter().for_each(|id| db.delete(key(partition, id)));
        Ok(())
    }
}

fn ids_in(row: &[u8]) -> impl Iterator<Item = Uuid> {
    row.as_chunks().0.iter().copied().map(Uuid::from_bytes)
}
