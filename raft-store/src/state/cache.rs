//! Recently applied instances, decoded, so that neither their next step nor a reader decodes them
//! again.
//!
//! It holds applied state only: the state machine takes an instance out before it changes it. There
//! are two generations, each limited by the bytes of the encoded forms. When the new one is full, the
//! old one is dropped.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use engine::{Instance, Key};

use crate::tables::instance::Folded;

/// A generation has room for this many instances, however large they are. Those are the ones that cost
/// most to read again.
const GENERATION_INSTANCES_MIN: usize = 8;

/// Decoded instances of one group.
pub(crate) struct InstanceCache {
    young: HashMap<Key, Folded>,
    old: HashMap<Key, Folded>,
    young_bytes: usize,
    generation_bytes_max: usize,
}

impl InstanceCache {
    /// A cache for the state machine and the readers.
    pub(super) fn shared(bytes_max: usize) -> Arc<Mutex<Self>> {
        Arc::new(Mutex::new(Self::new(bytes_max)))
    }

    fn new(bytes_max: usize) -> Self {
        Self {
            young: HashMap::new(),
            old: HashMap::new(),
            young_bytes: 0,
            generation_bytes_max: bytes_max / 2,
        }
    }

    /// Finds an instance.
    pub(super) fn get(&self, key: Key) -> Option<Arc<Instance>> {
        self.young.get(&key).or_else(|| self.old.get(&key)).map(|it| it.instance.clone())
    }

    /// Drops all instances, because the rows were replaced.
    pub(crate) fn forget(&mut self) {
        *self = Self::new(self.generation_bytes_max * 2);
    }

    /// Takes an instance out.
    pub(super) fn take(&mut self, key: Key) -> Option<Folded> {
        if let Some(cached) = self.young.remove(&key) {
            self.young_bytes -= self.weight(&cached);
            return Some(cached);
        }
        self.old.remove(&key)
    }

    /// Puts an instance in. It must not be in the cache already.
    pub(super) fn put(&mut self, folded: Folded) {
        let bytes = self.weight(&folded);
        if self.young_bytes + bytes > self.generation_bytes_max {
            self.old = std::mem::take(&mut self.young);
            self.young_bytes = 0;
        }
        self.young_bytes += bytes;
        self.young.insert(folded.instance.key(), folded);
    }

    fn weight(&self, folded: &Folded) -> usize {
        let bytes = folded.checkpoint_bytes + folded.facts_bytes;
        bytes.min(self.generation_bytes_max / GENERATION_INSTANCES_MIN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::Partition;

    fn key(sequence: u64) -> Key {
        Key::instance_of(Partition(0), sequence)
    }

    #[test]
    fn the_oldest_go_and_bytes_stay_bounded() {
        let mut cache = InstanceCache::new(100);
        for sequence in 1..=20 {
            cache.put(Folded { facts_bytes: 10, ..Folded::unborn(key(sequence)) });
            assert!(cache.young_bytes <= 50);
        }
        assert!(cache.take(key(1)).is_none());
        assert!(cache.take(key(20)).is_some());
        assert!(cache.take(key(20)).is_none(), "taken out once");
        cache.put(Folded { checkpoint_bytes: 51, ..Folded::unborn(key(21)) });
        assert!(cache.take(key(21)).is_some(), "a large one is kept too");
    }
}
