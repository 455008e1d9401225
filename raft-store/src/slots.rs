//! One value for each partition. All that a cluster may ever have are made at once, so that it can grow
//! without a lock on the way of each read.

use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};

use engine::Partition;

/// The number of partitions of a store. It never falls.
#[derive(Debug, Clone)]
pub(crate) struct PartitionCount(Arc<AtomicU16>);

impl PartitionCount {
    pub(crate) fn new(count: u16) -> Self {
        Self(Arc::new(count.into()))
    }

    pub(crate) fn get(&self) -> u16 {
        self.0.load(Ordering::Acquire)
    }

    pub(crate) fn raise(&self, count: u16) {
        self.0.fetch_max(count, Ordering::AcqRel);
    }
}

/// It shows the values of the partitions that exist.
pub(crate) struct Slots<T> {
    all: Vec<T>,
    pub(crate) count: PartitionCount,
}

impl<T> Slots<T> {
    /// `empty` makes the values of the partitions that may come.
    pub(crate) fn new(
        mut all: Vec<T>,
        count: PartitionCount,
        empty: impl Fn(Partition) -> T,
    ) -> Self {
        all.extend((count.get()..Partition::COUNT_MAX).map(|it| empty(Partition(it))));
        Self { all, count }
    }
}

impl<T> Deref for Slots<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.all[..self.count.get().into()]
    }
}
