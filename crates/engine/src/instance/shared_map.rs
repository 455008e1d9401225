//! A sorted map for the large collections of an instance. A step must cost what it changes, and not
//! what the instance holds.
//!
//! The entries stand in pages, and copies of the map share the pages that they do not change. A page
//! remembers the sums of its values. So a search for one timer among ten thousand jobs skips the
//! pages that have none. The map is stored like a `BTreeMap`: pages and sums are not part of it.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Index;
use std::sync::{Arc, OnceLock};

use serde::ser::SerializeMap;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::measure::{MEASURES, Measure, Measured};

/// A page with more entries is split.
const PAGE_ENTRIES_MAX: usize = 192;

/// A sorted map that is cheap to copy.
#[derive(Clone)]
pub struct SharedMap<K, V> {
    /// No page is empty.
    pages: Vec<Arc<Page<K, V>>>,
}

#[derive(Clone)]
struct Page<K, V> {
    entries: Vec<(K, V)>,
    /// The sums that somebody asked for since the page last changed.
    sums: [OnceLock<u32>; MEASURES],
}

impl<K, V> SharedMap<K, V> {
    /// Number of entries.
    #[must_use]
    pub fn len(&self) -> usize {
        self.pages.iter().map(|page| page.entries.len()).sum()
    }

    /// True if there is no entry.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.pages.is_empty()
    }

    /// The entries in the order of their keys.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> + Clone {
        self.pages.iter().flat_map(|page| page.iter())
    }

    /// The keys in order.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + Clone {
        self.iter().map(|(key, _)| key)
    }

    /// The values in the order of their keys.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + Clone {
        self.iter().map(|(_, value)| value)
    }
}

impl<K: Ord + Copy, V: Clone> SharedMap<K, V> {
    /// The value of a key.
    pub fn get(&self, key: &K) -> Option<&V> {
        let (page, at) = self.find(key);
        at.ok().map(|at| &self.pages[page].entries[at].1)
    }

    /// True if the key has a value.
    pub fn contains_key(&self, key: &K) -> bool {
        self.get(key).is_some()
    }

    /// The entries from a key on.
    pub(crate) fn iter_from(&self, key: K) -> impl Iterator<Item = (&K, &V)> {
        let (page, Ok(at) | Err(at)) = self.find(&key);
        self.pages[page..].iter().flat_map(|page| page.iter()).skip(at)
    }

    pub(super) fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let (page, at) = self.find(key);
        at.ok().map(|at| &mut self.change(page)[at].1)
    }

    pub(super) fn insert(&mut self, key: K, value: V) {
        if self.pages.is_empty() {
            self.pages = vec![Page::of(vec![(key, value)])];
            return;
        }
        let (page, at) = self.find(&key);
        let entries = self.change(page);
        match at {
            Ok(at) => entries[at].1 = value,
            Err(at) => entries.insert(at, (key, value)),
        }
        if entries.len() > PAGE_ENTRIES_MAX {
            let upper = entries.split_off(PAGE_ENTRIES_MAX / 2);
            self.pages.insert(page + 1, Page::of(upper));
        }
    }

    pub(super) fn remove(&mut self, key: &K) -> Option<V> {
        let (page, Ok(at)) = self.find(key) else { return None };
        let (_, value) = self.change(page).remove(at);
        if self.pages[page].entries.is_empty() {
            self.pages.remove(page);
        }
        Some(value)
    }

    /// The page of a key, and the place that the key has or would get in it.
    fn find(&self, key: &K) -> (usize, Result<usize, usize>) {
        let Some(later) = self.pages.get(1..) else { return (0, Err(0)) };
        let page = later.partition_point(|page| page.entries[0].0 <= *key);
        (page, self.pages[page].entries.binary_search_by_key(key, |(key, _)| *key))
    }

    /// Every change goes through here, so no sum outlives its entries.
    fn change(&mut self, page: usize) -> &mut Vec<(K, V)> {
        let page = Arc::make_mut(&mut self.pages[page]);
        page.sums = Default::default();
        &mut page.entries
    }
}

impl<K, V: Measured> SharedMap<K, Arc<V>> {
    /// The sum of a measure over all values.
    #[must_use]
    pub fn sum(&self, measure: Measure) -> usize {
        self.pages.iter().map(|page| page.sum(measure) as usize).sum()
    }

    /// The entries whose measure is not 0, in the order of their keys.
    pub(crate) fn having(&self, measure: Measure) -> impl Iterator<Item = (&K, &Arc<V>)> {
        let pages = self.pages.iter().filter(move |page| page.sum(measure) > 0);
        pages.flat_map(|page| page.iter()).filter(move |(_, value)| value.measure(measure) > 0)
    }
}

impl<K, V> Page<K, V> {
    fn of(entries: Vec<(K, V)>) -> Arc<Self> {
        Arc::new(Self { entries, sums: Default::default() })
    }

    fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> + Clone {
        self.entries.iter().map(|(key, value)| (key, value))
    }
}

impl<K, V: Measured> Page<K, Arc<V>> {
    fn sum(&self, measure: Measure) -> u32 {
        *self.sums[measure as usize].get_or_init(|| {
            let sum: usize = self.iter().map(|(_, value)| value.measure(measure)).sum();
            u32::try_from(sum).unwrap_or(u32::MAX)
        })
    }
}

impl<K, V> Default for SharedMap<K, V> {
    fn default() -> Self {
        Self { pages: Vec::new() }
    }
}

impl<K: Ord + Copy, V: Clone> From<BTreeMap<K, V>> for SharedMap<K, V> {
    fn from(entries: BTreeMap<K, V>) -> Self {
        let mut map = Self::default();
        entries.into_iter().for_each(|(key, value)| map.insert(key, value));
        map
    }
}

impl<K: Ord + Copy, V: Clone> Index<&K> for SharedMap<K, V> {
    type Output = V;

    fn index(&self, key: &K) -> &V {
        self.get(key).expect("the key is in the map")
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for SharedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for SharedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K: Serialize, V: Serialize> Serialize for SharedMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.len()))?;
        self.iter().try_for_each(|(key, value)| map.serialize_entry(key, value))?;
        map.end()
    }
}

impl<'de, K, V> Deserialize<'de> for SharedMap<K, V>
where
    K: Ord + Copy + Deserialize<'de>,
    V: Clone + Deserialize<'de>,
{
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        BTreeMap::deserialize(deserializer).map(Self::from)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    impl Measured for u8 {
        fn measure(&self, _: Measure) -> usize {
            usize::from(self.saturating_sub(252))
        }
    }

    proptest! {
        #![proptest_config(seeds::exactly(16))]

        #[test]
        fn it_is_a_sorted_map_and_its_copies_stay_as_they_were(
            changes in prop::collection::vec((0..5_u8, 0..900_u32, any::<u8>()), 2_000),
        ) {
            let (mut map, mut plain) = (SharedMap::default(), BTreeMap::new());
            let emptying = (0..900).map(|key| (0, key, 0));
            for (kind, key, value) in changes.into_iter().chain(emptying) {
                let (copy, before) = (map.clone(), plain.clone());
                let value = Arc::new(value);
                match kind {
                    0 => assert_eq!(map.remove(&key), plain.remove(&key)),
                    1 => {
                        let found = [map.get_mut(&key), plain.get_mut(&key)];
                        found.into_iter().flatten().for_each(|it| *it = value.clone());
                    }
                    _ => {
                        map.insert(key, value.clone());
                        plain.insert(key, value);
                    }
                }
                assert!(copy.iter().eq(&before) && map.iter().eq(&plain));
                assert!(map.iter_from(key).eq(plain.range(key..)));
                assert_eq!((map.get(&key), map.len()), (plain.get(&key), plain.len()));
                let rare = plain.iter().filter(|(_, value)| ***value > 252);
                assert!(map.having(Measure::Jobs).eq(rare.clone()));
                let sum: usize = rare.map(|(_, value)| usize::from(**value - 252)).sum();
                assert_eq!(map.sum(Measure::Jobs), sum);
            }
            assert!(map.is_empty());
        }
    }
}
