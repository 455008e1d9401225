//! The beginnings of lists of open work, in memory: tasks by person and group, and offered jobs by type.
//!
//! These lists are queues: rows are added at one end and removed at the other. Removed rows leave
//! tombstones, and a scan of the database has to step over them until they are compacted. With the
//! beginning of a list in memory, a page costs only its own length. Each write changes the lists before
//! its entries count as applied, so a reader that waited for an entry sees what it did.

use std::collections::{BTreeMap, HashMap};
use std::sync::Mutex;

use bytes::Bytes;
use engine::Key;

use super::lock;
use crate::error::Result;
use crate::keys::{self, RowKey, table};
use crate::rows::{Changes, Rows};
use crate::tables::{self, PAGE_ROWS_MAX};

/// Most rows that are kept of one list. Later pages are read from the database.
const LIST_ROWS_MAX: usize = 2 * PAGE_ROWS_MAX;
/// Most bytes of all lists of a group. Above this, all lists are dropped and loaded again when
/// requested.
const GROUP_BYTES_MAX: usize = 8 * 1024 * 1024;
/// What a list or a row needs in memory beside its own bytes.
const EXTRA_BYTES: usize = 96;

/// Keys of work items or jobs, each with the value of its row.
pub(super) type Listed = Vec<(Key, Bytes)>;

/// The kept lists of one group.
#[derive(Default)]
pub(crate) struct OpenLists {
    lists: Mutex<Lists>,
}

#[derive(Default)]
struct Lists {
    by_prefix: HashMap<Vec<u8>, List>,
    bytes: usize,
}

#[derive(Default)]
struct List {
    /// All rows whose keys are below `end`.
    rows: BTreeMap<u64, Bytes>,
    /// `u64::MAX` if the whole list is here.
    end: u64,
}

impl OpenLists {
    /// The first `limit` rows after `after` whose keys are `prefix` and a number.
    pub(super) fn page(
        &self,
        db: &Rows<'_>,
        prefix: &RowKey,
        after: Option<Key>,
        limit: usize,
    ) -> Result<Listed> {
        let from = after.map_or(0, |key| key.0.saturating_add(1));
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
        let mut page: Listed = kept.map(|(key, value)| (Key(*key), value.clone())).collect();
        let missing = limit - page.len();
        if missing == 0 || list.end == u64::MAX {
            return Ok(page);
        }
        let begin = prefix.clone().number(from.max(list.end));
        let read = tables::list(db, prefix, &begin, limit, |key, value| {
            Ok((Key(keys::last_number(key, "an index row")?), Bytes::copy_from_slice(value)))
        })?;
        if from <= list.end {
            list.end = read.get(limit - 1).map_or(u64::MAX, |(key, _)| key.0 + 1);
            for (key, value) in &read {
                list.set(key.0, Some(value.clone()), &mut lists.bytes);
            }
        }
        page.extend(read.into_iter().take(missing));
        Ok(page)
    }

    /// Applies the changes of a write to the lists.
    pub(crate) fn follow(&self, changes: &Changes) {
        let lists = &mut *lock(&self.lists);
        for (row, value) in changes.iter().filter(|(row, _)| is_open_work(row)) {
            if let Some((prefix, key)) = row.split_last_chunk()
                && let Some(list) = lists.by_prefix.get_mut(prefix)
            {
                let value = value.as_deref().map(Bytes::copy_from_slice);
                list.set(u64::from_be_bytes(*key), value, &mut lists.bytes);
            }
        }
        lists.trim();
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
    fn set(&mut self, key: u64, value: Option<Bytes>, bytes: &mut usize) {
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
    matches!(row[2], table::TASK_BY_ASSIGNEE..=table::JOB_OFFER | table::TASK_FOR_ALL)
}

#[cfg(test)]
mod tests {
    use engine::Partition;
    use rand::rngs::StdRng;
    use rand::{Rng, SeedableRng};
    use rocksdb::DB;

    use super::*;

    #[test]
    fn a_kept_list_says_what_the_rows_say_while_it_grows_and_shrinks() {
        let folder = tempfile::tempdir().unwrap();
        let db = DB::open_default(folder.path()).unwrap();
        let prefix = RowKey::new(Partition(0), table::JOB_OFFER).text("pay");
        let (lists, mut wanted) = (OpenLists::default(), BTreeMap::new());
        let mut random = StdRng::seed_from_u64(1);
        let mut most = 0;
        for round in 0..900_u32 {
            let mut rows = Rows::of(&db);
            for _ in 0..50 {
                let key = random.random_range(0..4_000);
                if random.random_bool(if round < 400 { 0.8 } else { 0.01 }) {
                    rows.put(prefix.clone().number(key), round.to_be_bytes());
                    wanted.insert(Key(key), Bytes::copy_from_slice(&round.to_be_bytes()));
                } else {
                    rows.delete(prefix.clone().number(key));
                    wanted.remove(&Key(key));
                }
            }
            db.write(rows.batch()).unwrap();
            lists.follow(&rows.changes);
            if round == 300 {
                lists.forget();
            }
            for after in [None, Some(Key(random.random_range(0..4_000)))] {
                let limit = random.random_range(1..300);
                let page =
                    wanted.clone().into_iter().filter(|(key, _)| Some(*key) > after).take(limit);
                assert_eq!(lists.page(&Rows::of(&db), &prefix, after, limit), Ok(page.collect()));
            }
            most = most.max(lock(&lists.lists).by_prefix[prefix.bytes()].rows.len());
        }
        assert_eq!(most, LIST_ROWS_MAX);
        let kept = &lock(&lists.lists).by_prefix[prefix.bytes()];
        assert_eq!(kept.end, u64::MAX, "a short list is kept whole again");
    }
}
