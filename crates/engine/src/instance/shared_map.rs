//! A sorted map for the large collections of an instance and of the directory. A change must cost what it
//! changes, and not what the map holds.
//!
//! The entries stand in pages, and copies of the map share the pages that they do not change. A page
//! keeps notes, such as the sums of its values. So a search for one timer among ten thousand jobs skips the
//! pages that have none. The map is stored like a `BTreeMap`: pages and notes are not part of it.

use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::Index;
use std::sync::{Arc, OnceLock};

use serde::ser::SerializeMap;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::measure::{MEASURES, Measure, Measured};

/// A page with more entries is split.
const PAGE_ENTRIES_MAX: usize = 192;

/// A sorted map that is cheap to copy. `N` are the notes of a page.
#[derive(Clone)]
pub struct SharedMap<K, V, N = [OnceLock<u32>; MEASURES]> {
    /// No page is empty.
    pages: Vec<Arc<Page<K, V, N>>>,
}

#[derive(Clone)]
struct Page<K, V, N = [OnceLock<u32>; MEASURES]> {
    entries: Vec<(K, V)>,
    /// What somebody has asked about the page since it last changed.
    notes: N,
}

impl<K, V, N> SharedMap<K, V, N> {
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

    /// The entries of each page, with its notes.
    pub(crate) fn pages(&self) -> impl Iterator<Item = (&[(K, V)], &N)> {
        self.pages.iter().map(|page| (page.entries.as_slice(), &page.notes))
    }
}

impl<K: Ord + Clone, V: Clone, N: Default + Clone> SharedMap<K, V, N> {
    /// The value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        let (page, at) = self.find(key);
        at.ok().map(|at| &self.pages[page].entries[at].1)
    }

    /// True if the key has a value.
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.get(key).is_some()
    }

    /// The entries from a key on.
    pub fn iter_from(&self, key: K) -> impl Iterator<Item = (&K, &V)> {
        let (page, Ok(at) | Err(at)) = self.find(&key);
        self.pages[page..].iter().flat_map(|page| page.iter()).skip(at)
    }

    /// The entries before a key, from the last to the first.
    pub(super) fn iter_before(&self, key: K) -> impl Iterator<Item = (&K, &V)> {
        let (page, Ok(at) | Err(at)) = self.find(&key);
        let own = self.pages.get(page).into_iter().flat_map(move |it| &it.entries[..at]);
        let earlier = self.pages[..page].iter().flat_map(|it| &it.entries);
        earlier.chain(own).rev().map(|(key, value)| (key, value))
    }

    pub(super) fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let (page, at) = self.find(key);
        at.ok().map(|at| &mut self.change(page)[at].1)
    }

    /// Sets the value of a key.
    pub fn insert(&mut self, key: K, value: V) {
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
            entries.shrink_to_fit();
            self.pages.insert(page + 1, Page::of(upper));
        }
    }

    /// Takes the value of a key out.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let (page, Ok(at)) = self.find(key) else { return None };
        let (_, value) = self.change(page).remove(at);
        if self.pages[page].entries.is_empty() {
            self.pages.remove(page);
        }
        Some(value)
    }

    /// The page of a key, and the place that the key has or would get in it.
    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> (usize, Result<usize, usize>)
    where
        K: Borrow<Q>,
    {
        let Some(later) = self.pages.get(1..) else { return (0, Err(0)) };
        let page = later.partition_point(|page| page.entries[0].0.borrow() <= key);
        (page, self.pages[page].entries.binary_search_by(|(own, _)| own.borrow().cmp(key)))
    }

    /// Every change goes through here, so no note outlives its entries.
    fn change(&mut self, page: usize) -> &mut Vec<(K, V)> {
        let page = Arc::make_mut(&mut self.pages[page]);
        page.notes = N::default();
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

impl<K, V, N> Page<K, V, N> {
    fn of(entries: Vec<(K, V)>) -> Arc<Self>
    where
        N: Default,
    {
        Arc::new(Self { entries, notes: N::default() })
    }

    fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> + Clone {
        self.entries.iter().map(|(key, value)| (key, value))
    }
}

impl<K, V: Measured> Page<K, Arc<V>> {
    fn sum(&self, measure: Measure) -> u32 {
        *self.notes[measure as usize].get_or_init(|| {
            let sum: usize = self.iter().map(|(_, value)| value.measure(measure)).sum();
            u32::try_from(sum).unwrap_or(u32::MAX)
        })
    }
}

impl<K, V, N> Default for SharedMap<K, V, N> {
    fn default() -> Self {
        Self { pages: Vec::new() }
    }
}

impl<K, V, N: Default> From<BTreeMap<K, V>> for SharedMap<K, V, N> {
    fn from(entries: BTreeMap<K, V>) -> Self {
        let (mut entries, mut pages) = (entries.into_iter(), Vec::new());
        while entries.len() > 0 {
            pages.push(Page::of(entries.by_ref().take(PAGE_ENTRIES_MAX).collect()));
        }
        Self { pages }
    }
}

impl<K: Ord + Clone, V: Clone, N: Default + Clone> Extend<(K, V)> for SharedMap<K, V, N> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        entries.into_iter().for_each(|(key, value)| self.insert(key, value));
    }
}

impl<K: Ord, V, N: Default> FromIterator<(K, V)> for SharedMap<K, V, N> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        // Collecting would first copy all entries into a list.
        let mut sorted = BTreeMap::new();
        sorted.extend(entries);
        sorted.into()
    }
}

impl<K, V, N, Q> Index<&Q> for SharedMap<K, V, N>
where
    K: Ord + Clone + Borrow<Q>,
    V: Clone,
    N: Default + Clone,
    Q: Ord + ?Sized,
{
    type Output = V;

    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("the key is in the map")
    }
}

impl<K: Eq, V: Eq, N> Eq for SharedMap<K, V, N> {}

impl<K: PartialEq, V: PartialEq, N> PartialEq for SharedMap<K, V, N> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl<K: fmt::Debug, V: fmt::Debug, N> fmt::Debug for SharedMap<K, V, N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K: Serialize, V: Serialize, N> Serialize for SharedMap<K, V, N> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.len()))?;
        self.iter().try_for_each(|(key, value)| map.serialize_entry(key, value))?;
        map.end()
    }
}

impl<'de, K, V, N> Deserialize<'de> for SharedMap<K, V, N>
where
    K: Ord + Deserialize<'de>,
    V: Deserialize<'de>,
    N: Default,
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
            let (mut map, mut plain) = (SharedMap::<_, _>::default(), BTreeMap::new());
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

        #[test]
        fn it_is_built_from_entries_in_any_order(sorted in 0..600_u32, more in prop::collection::vec(0..900_u32, 300)) {
            let entries = || (0..sorted).chain(more.iter().copied()).zip(0..);
            let (map, plain): (SharedMap<u32, u32>, BTreeMap<u32, u32>) = (entries().collect(), entries().collect());
            assert!(map.iter().eq(&plain) && plain.keys().all(|key| map[key] == plain[key]));
            let mut grown = SharedMap::default();
            grown.extend(entries());
            assert_eq!(map, grown);
        }
    }
}
