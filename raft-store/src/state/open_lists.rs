//! The beginnings of lists of open work, in memory: tasks by person and group, and offered jobs by type.
//!
//! These lists are queues: rows are added at one end and removed at the other. Removed rows leave
//! tombstones, and a scan of the database has to step over them until they are compacted. With the
//! beginning of a list in memory, a page costs only its own length. Each write changes the lists before
//! its entries count as applied, so a reader that waited for an entry sees what it did.

use std::collections::{BTreeMap, HashMap};
use std::sync::Mutex;

use bytes::Bytes;
use tokio::sync::Notify;

use super::lock;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::{Changes, Rows};
use crate::tables::{self, PAGE_ROWS_MAX};

/// Most rows that are kept of one list. Later pages are read from the database.
const LIST_ROWS_MAX: usize = 2 * PAGE_ROWS_MAX;
/// Most bytes of all lists of a group. Above this, all lists are dropped and loaded again when
/// requested.
const GROUP_BYTES_MAX: usize = 8 * 1024 * 1024;
/// What a list or a row needs in memory beside its own bytes.
const EXTRA_BYTES: usize = 96;

/// Places of work items or jobs in their list, each with the value of its row.
pub(super) type Listed = Vec<(u128, Bytes)>;

/// The kept lists of one group.
#[derive(Default)]
pub(crate) struct OpenLists {
    lists: Mutex<Lists>,
    bells: [Notify; 32],
}

#[derive(Default)]
struct Lists {
    by_prefix: HashMap<Vec<u8>, List>,
    bytes: usize,
}

#[derive(Default)]
struct List {
    /// All rows whose keys are below `end`.
    rows: BTreeMap<u128, Bytes>,
    /// `u128::MAX` if the whole list is here.
    end: u128,
}

impl OpenLists {
    /// The first `limit` rows after `after` whose keys are `prefix` and a number.
    pub(super) fn page(
        &self,
        db: &Rows<'_>,
        prefix: &RowKey,
        after: Option<u128>,
        limit: usize,
    ) -> Result<Listed> {
        let from = after.map_or(0, |key| key.saturating_add(1));
        // The lock is held during the scan. If a write is too new for it, the list follows afterwards.
        let lists = &mut *lock(&self.lists);
        lists.trim();
        let list = match lists.by_prefix.get_mut(prefix.bytes()) {
            Some(list) => list,
            None => {
                lists.bytes += weight(prefix.bytes());
                lists.by_prefix.entry(prefix.bytes().to_vec()).or_default()
            }
        };
        let kept = list.rows.range(from..).take(limit);
        let mut page: Listed = kept.map(|(key, value)| (*key, value.clone())).collect();
        let missing = limit - page.len();
        if missing == 0 || list.end == u128::MAX {
            return Ok(page);
        }
        let skipped = size_of::<u128>() - place_bytes(prefix.bytes());
        let begin = prefix.clone().raw(&from.max(list.end).to_be_bytes()[skipped..]);
        let read = tables::list(db, prefix, &begin, limit, |key, value| {
            Ok((split(key).1, Bytes::copy_from_slice(value)))
        })?;
        if from <= list.end {
            list.end = read.get(limit - 1).map_or(u128::MAX, |(key, _)| key + 1);
            for (key, value) in &read {
                list.set(*key, Some(value.clone()), &mut lists.bytes);
            }
        }
        page.extend(read.into_iter().take(missing));
        Ok(page)
    }

    /// Applies the changes of a write to the lists.
    pub(crate) fn follow(&self, changes: &Changes) {
        let lists = &mut *lock(&self.lists);
        for (row, value) in changes.iter().filter(|(row, _)| is_open_work(row)) {
            let (prefix, place) = split(row);
            if value.is_some() && matches!(row[2], table::JOB_OFFER | table::ORDER) {
                self.bell(prefix).notify_waiters();
            }
            if let Some(list) = lists.by_prefix.get_mut(prefix) {
                let value = value.as_deref().map(Bytes::copy_from_slice);
                list.set(place, value, &mut lists.bytes);
            }
        }
        lists.trim();
    }

    /// Rings when a list of offers or orders gets a row. Several lists share a bell.
    pub(super) fn bell(&self, prefix: &[u8]) -> &Notify {
        &self.bells[crc32fast::hash(prefix) as usize % self.bells.len()]
    }

    /// Drops all lists, because the rows were replaced.
    pub(crate) fn forget(&self) {
        *lock(&self.lists) = Lists::default();
    }
}

impl Lists {
    fn trim(&mut self) {
        if self.bytes > GROUP_BYTES_MAX {
            *self = Self::default();
        }
    }
}

impl List {
    /// Changes or removes a row if it belongs to the kept part, and counts its bytes.
    fn set(&mut self, key: u128, value: Option<Bytes>, bytes: &mut usize) {
        if key >= self.end {
            return;
        }
        let before = match value {
            Some(value) => {
                *bytes += weight(&value);
                self.rows.insert(key, value)
            }
            None => self.rows.remove(&key),
        };
        *bytes -= before.as_deref().map_or(0, weight);
        if self.rows.len() > LIST_ROWS_MAX
            && let Some((last, value)) = self.rows.pop_last()
        {
            self.end = last;
            *bytes -= weight(&value);
        }
    }
}

fn weight(bytes: &[u8]) -> usize {
    bytes.len() + EXTRA_BYTES
}

fn is_open_work(row: &[u8]) -> bool {
    matches!(
        row[2],
        table::TASK_BY_ASSIGNEE..=table::JOB_OFFER | table::TASK_FOR_ALL | table::ORDER
    )
}

/// How many bytes at the end of a row are its place in its list.
fn place_bytes(row: &[u8]) -> usize {
    if matches!(row[2], table::JOB_OFFER | table::ORDER) { 16 } else { 8 }
}

/// The list and the place of a row.
fn split(row: &[u8]) -> (&[u8], u128) {
    let (prefix, place) = row.split_at(row.len() - place_bytes(row));
    (prefix, place.iter().fold(0, |number, byte| number << 8 | u128::from(*byte)))
}

#[cfg(test)]
mod tests {
    use engine::Partition;
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};
    use rocksdb::DB;

    use super::*;

    #[test]
    fn a_kept_list_says_what_the_rows_say_while_it_grows_and_shrinks() {
        let folder = tempfile::tempdir().unwrap();
        let db = DB::open_default(folder.path()).unwrap();
        let prefix = RowKey::new(Partition(0), table::TASK_BY_USER).text("pay");
        let (lists, mut wanted) = (OpenLists::default(), BTreeMap::new());
        let mut random = StdRng::seed_from_u64(seeds::seed(1));
        let mut most = 0;
        for round in 0..900_u32 {
            let mut rows = Rows::of(&db);
            for _ in 0..50 {
                let key = random.random_range(0..4_000);
                if random.random_bool(if round < 400 { 0.8 } else { 0.01 }) {
                    rows.put(prefix.clone().number(key), round.to_be_bytes());
                    wanted.insert(u128::from(key), Bytes::copy_from_slice(&round.to_be_bytes()));
                } else {
                    rows.delete(prefix.clone().number(key));
                    wanted.remove(&u128::from(key));
                }
            }
            db.write(rows.batch()).unwrap();
            lists.follow(&rows.changes);
            if round == 300 {
                lists.forget();
            }
            for after in [None, Some(random.random_range(0..4_000))] {
                let limit = random.random_range(1..300);
                let page =
                    wanted.clone().into_iter().filter(|(key, _)| Some(*key) > after).take(limit);
                assert_eq!(lists.page(&Rows::of(&db), &prefix, after, limit), Ok(page.collect()));
            }
            most = most.max(lock(&lists.lists).by_prefix[prefix.bytes()].rows.len());
        }
        assert_eq!(most, LIST_ROWS_MAX);
        let kept = &lock(&lists.lists).by_prefix[prefix.bytes()];
        assert_eq!(kept.end, u128::MAX, "a short list is kept whole again");
    }
}
