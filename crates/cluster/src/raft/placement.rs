//! What an operator has asked of the leaderships of this node. Only memory has it, so a restart ends it.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use engine::Partition;

/// How long the balancer leaves a partition where an operator has put it.
const PINNED: Duration = Duration::from_secs(10 * 60);

/// The wishes for one tenant on this node.
#[derive(Default)]
pub struct Placement {
    is_drained: AtomicBool,
    /// That of the server itself, whose drain holds for every tenant.
    server: OnceLock<Arc<Self>>,
    /// When an operator has given a partition to this node.
    pins: Mutex<BTreeMap<Partition, Instant>>,
}

impl Placement {
    pub fn obey(&self, server: &Arc<Self>) {
        self.server.get_or_init(|| server.clone());
    }

    pub(crate) fn is_drained(&self) -> bool {
        self.is_drained.load(Ordering::Relaxed) || self.is_drained_by_server()
    }

    pub(crate) fn is_drained_by_server(&self) -> bool {
        self.server.get().is_some_and(|it| it.is_drained())
    }

    pub(crate) fn set_drained(&self, is_drained: bool) {
        self.is_drained.store(is_drained, Ordering::Relaxed);
    }

    pub(crate) fn pin(&self, partition: Partition) {
        self.pins().insert(partition, Instant::now());
    }

    pub(crate) fn unpin(&self, partition: Partition) {
        self.pins().remove(&partition);
    }

    pub(crate) fn is_pinned(&self, partition: Partition) -> bool {
        self.pins().get(&partition).is_some_and(|at| at.elapsed() < PINNED)
    }

    fn pins(&self) -> MutexGuard<'_, BTreeMap<Partition, Instant>> {
        self.pins.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
