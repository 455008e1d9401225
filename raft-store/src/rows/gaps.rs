//! Remembers where queues have no rows.
//!
//! Queues are searched again and again from their beginning, where the tombstones of all removed rows lie
//! until a compaction. With the gaps, a search steps over each tombstone once. Each write shortens the
//! gaps before its entries count as applied, so no applied row is ever skipped.

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::sync::{Mutex, MutexGuard};

use rocksdb::DB;

use super::Changes;
use crate::error::Result;
use crate::keys::{self, PREFIX_BYTES, table};

/// Most gaps of a group. Above this, all are dropped.
const GAPS_MAX: usize = 16 * 1024;

/// The first key of each gap, and the first key after it. Gaps do not overlap.
type Ranges = BTreeMap<Vec<u8>, Vec<u8>>;

/// The known gaps of one group.
#[derive(Default)]
pub(crate) struct Gaps(Mutex<Ranges>);

/// True for a key of a table whose gaps are remembered.
pub(super) fn is_queue(key: &[u8]) -> bool {
    use table::{
        DIRECTORY_CHANGE, DISPATCH_CALLING, DUE, FINISHED, MAIL_DEADLINE, MAIL_OPEN, PARCEL, SIGNAL,
    };
    matches!(
        key[2],
        DUE | PARCEL | FINISHED | MAIL_DEADLINE | MAIL_OPEN | SIGNAL | DISPATCH_CALLING
    ) || key[2] == DIRECTORY_CHANGE
        || is_unordered(key)
}

/// True for a queue whose new rows stand anywhere among its tombstones, and not behind them.
fn is_unordered(key: &[u8]) -> bool {
    key[2] == table::UNDISTRIBUTED
}

impl Gaps {
    /// The key of the first row from `from` on, or the end of its table.
    pub(super) fn skip(&self, db: &DB, from: &[u8]) -> Result<Vec<u8>> {
        // The lock is held during the search. If a write is too new for it, the gap follows afterwards.
        let mut gaps = self.lock();
        if gaps.len() >= GAPS_MAX {
            gaps.clear();
        }
        let (begin, mut end) = match around(&mut gaps, from) {
            Some((begin, end)) => (begin.clone(), end.clone()),
            None => (from.to_vec(), from.to_vec()),
        };
        let table_end = keys::after_prefix(&from[..PREFIX_BYTES]);
        if end == table_end {
            return Ok(end);
        }
        while end < table_end {
            let mut later = gaps.range::<[u8], _>((Included(&end[..]), Excluded(&table_end[..])));
            let next = is_unordered(from).then(|| later.find(|(begin, end)| begin < end)).flatten();
            let (stop, behind) = next.unwrap_or((&table_end, &table_end));
            let mut options = rocksdb::ReadOptions::default();
            options.set_iterate_upper_bound(stop.clone());
            let mut rows = db.raw_iterator_opt(options);
            rows.seek(&end);
            rows.status()?;
            end = rows.key().unwrap_or(behind).to_vec();
            if rows.valid() {
                break;
            }
        }
        gaps.extract_if(begin.clone()..end.clone(), |_, _| true).for_each(drop);
        if begin < end {
            gaps.insert(begin, end.clone());
        }
        Ok(end)
    }

    /// Ends each gap at the first row that a write has put into it.
    pub(crate) fn follow(&self, changes: &Changes) {
        for (key, _) in changes.iter().filter(|(key, value)| value.is_some() && is_queue(key)) {
            let mut gaps = self.lock();
            let Some((_, end)) = around(&mut gaps, key) else { continue };
            let end = std::mem::replace(end, key.clone());
            if is_unordered(key) {
                gaps.insert([&key[..], &[0]].concat(), end);
            }
        }
    }

    /// Drops all gaps, because the rows were replaced.
    pub(crate) fn forget(&self) {
        self.lock().clear();
    }

    fn lock(&self) -> MutexGuard<'_, Ranges> {
        self.0.lock().expect("no code panics while it holds the gaps")
    }
}

/// The gap that a key is in.
fn around<'a>(gaps: &'a mut Ranges, key: &[u8]) -> Option<(&'a Vec<u8>, &'a mut Vec<u8>)> {
    let before = gaps.range_mut::<[u8], _>((Unbounded, Included(key))).next_back();
    before.filter(|(_, end)| key < end.as_slice())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use engine::{Key, Partition};
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;
    use crate::keys::RowKey;
    use crate::rows::Rows;

    #[test]
    fn no_row_is_skipped_and_changes_are_seen_before_they_are_written() {
        [table::DUE, table::UNDISTRIBUTED].into_iter().for_each(compare_with_a_set);
    }

    fn compare_with_a_set(table: u8) {
        let folder = tempfile::tempdir().unwrap();
        let db = DB::open_default(folder.path()).unwrap();
        let prefix = RowKey::new(Partition(0), table);
        let (gaps, mut wanted) = (Gaps::default(), BTreeSet::new());
        let mut random = StdRng::seed_from_u64(seeds::seed(1));
        for _ in 0..3_000 {
            let mut rows = Rows::of(&db);
            for _ in 0..3 {
                let key = Key(random.random_range(1..40));
                if random.random_bool(0.15) {
                    rows.put(prefix.clone().key(key), []);
                    wanted.insert(key);
                } else {
                    rows.delete(prefix.clone().key(key));
                    wanted.remove(&key);
                }
            }
            let after = Key(random.random_range(0..40));
            let page: Vec<Key> = wanted.iter().copied().filter(|key| *key > after).collect();
            let read =
                |rows: &Rows<'_>| crate::tables::page(rows, &prefix, Some(after), 99).unwrap().keys;
            assert_eq!(read(&rows), page);
            db.write(rows.batch()).unwrap();
            gaps.follow(&rows.changes);
            assert_eq!(read(&Rows { gaps: Some(&gaps), ..Rows::of(&db) }), page);
        }
        assert!(!gaps.lock().is_empty());
    }
}
