//! Limits and sizes of the store, each with its unit last.

const MIB: usize = 1024 * 1024;

/// A kind of write that a test can make fail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FaultPoint {
    /// The synced write of a batch of log entries and votes.
    LogWrite,
    /// The write of applied entries to the state.
    StateWrite,
    /// The flush of the state to disk.
    StateFlush,
    /// During the installation of a snapshot, after the old rows were removed.
    SnapshotInstall,
}

/// Called before each write. `Some(reason)` makes the write fail with that reason.
#[cfg(feature = "testing")]
pub type FaultHook = std::sync::Arc<dyn Fn(FaultPoint) -> Option<String> + Send + Sync>;

/// How a store is opened.
#[derive(Clone)]
pub struct Options {
    /// Most bytes of entries in one write of the log.
    pub write_batch_bytes_max: usize,
    /// Bytes of queued log writes above which an append waits for the disk.
    pub queue_bytes_max: usize,
    /// Most flushed entries kept in memory per group.
    pub tail_entries_max: usize,
    /// Most bytes of flushed entries kept in memory per group.
    pub tail_bytes_max: usize,
    /// Bytes of entries after which one read for replication ends.
    pub read_bytes_max: usize,
    /// Applied records, of all groups, after which the state is flushed to disk.
    pub state_flush_records_max: u64,
    /// Bytes written to the state after which it is flushed to disk.
    pub state_flush_bytes_max: u64,
    /// Bytes of one memtable of the state.
    pub state_memtable_bytes: usize,
    /// Bytes of the state's block cache.
    pub state_cache_bytes: usize,
    /// Most bytes of recently applied instances kept decoded, per group.
    pub instance_cache_bytes_max: usize,
    /// Most bytes of old files that a snapshot holds on disk. Above this it is renewed.
    pub pinned_bytes_max: u64,
    /// For tests: makes chosen writes fail.
    #[cfg(feature = "testing")]
    pub fault: Option<FaultHook>,
    /// For the simulation: no thread writes or flushes. The owner says when, by
    /// [`crate::Store::sync_log`] and [`crate::Store::flush_state`]. A store that is dropped loses the rest.
    #[cfg(feature = "testing")]
    pub is_stepped: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            write_batch_bytes_max: 8 * MIB,
            queue_bytes_max: 64 * MIB,
            tail_entries_max: 8_192,
            tail_bytes_max: 4 * MIB,
            read_bytes_max: 2 * MIB,
            state_flush_records_max: 20_000,
            state_flush_bytes_max: 24 * MIB as u64,
            state_memtable_bytes: 32 * MIB,
            state_cache_bytes: 32 * MIB,
            instance_cache_bytes_max: 2 * MIB,
            pinned_bytes_max: MIB as u64,
            #[cfg(feature = "testing")]
            fault: None,
            #[cfg(feature = "testing")]
            is_stepped: false,
        }
    }
}

#[cfg(feature = "testing")]
impl Options {
    /// The failure that a test wants for this write, if any.
    pub(crate) fn fault(&self, point: FaultPoint) -> Option<String> {
        self.fault.as_ref().and_then(|hook| hook(point))
    }

    /// Whether the simulation does the work of the store's threads.
    pub(crate) fn is_stepped(&self) -> bool {
        self.is_stepped
    }
}

/// Without the feature `testing`, nothing can make a write fail or stop the threads.
#[cfg(not(feature = "testing"))]
impl Options {
    pub(crate) fn fault(&self, _: FaultPoint) -> Option<String> {
        None
    }

    pub(crate) fn is_stepped(&self) -> bool {
        false
    }
}
