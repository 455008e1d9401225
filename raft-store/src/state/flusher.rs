//! Writes the state to disk in the background, after a limited number of records and bytes.
//!
//! This limits how many records a killed node has to apply again. The log is purged only up to what
//! was flushed.

use std::io;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Condvar, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use engine::Partition;

use super::{StateShared, lock};
use crate::options::Options;
use crate::types::LogId;

/// A node with little work flushes after this time, because only a flushed removal frees room.
const QUIET_FLUSH: Duration = Duration::from_secs(30);

/// Number of records and bytes written since the last flush began.
#[derive(Default)]
pub(super) struct Pending {
    state: Mutex<PendingState>,
    wake: Condvar,
}

#[derive(Default)]
struct PendingState {
    records: u64,
    bytes: u64,
    wanted: bool,
    stopped: bool,
}

impl Pending {
    /// Counts what was written. Wakes the flusher when a limit is reached.
    pub(super) fn add(&self, records: u64, bytes: u64, options: &Options) {
        let mut state = lock(&self.state);
        state.records += records;
        state.bytes += bytes;
        let used_up = state.records >= options.state_flush_records_max
            || state.bytes >= options.state_flush_bytes_max;
        if used_up && !state.wanted {
            state.wanted = true;
            drop(state);
            self.wake.notify_one();
        }
    }

    /// Begins a flush: later writes count for the next one.
    pub(super) fn clear(&self) {
        let mut state = lock(&self.state);
        state.records = 0;
        state.bytes = 0;
        state.wanted = false;
    }

    fn stop(&self) {
        lock(&self.state).stopped = true;
        self.wake.notify_one();
    }

    /// Waits until a flush is needed. False if there will be none.
    fn wait(&self) -> bool {
        let mut state = lock(&self.state);
        while !state.wanted && !state.stopped {
            let waited = self.wake.wait_timeout(state, QUIET_FLUSH);
            let (woken, waited) = waited.expect("no code panics while it holds this lock");
            state = woken;
            state.wanted |= waited.timed_out() && state.records > 0;
        }
        !state.stopped
    }
}

/// The thread that flushes.
pub(super) struct Flusher {
    shared: Arc<StateShared>,
    /// It ends with the newest compaction that it began.
    thread: Option<JoinHandle<Option<JoinHandle<()>>>>,
}

impl Flusher {
    pub(super) fn start(shared: Arc<StateShared>) -> io::Result<Self> {
        if shared.options.is_stepped() {
            return Ok(Self { shared, thread: None });
        }
        let for_thread = shared.clone();
        let thread = std::thread::Builder::new().name("state-flusher".into()).spawn(move || {
            let mut compaction = None;
            // A failed flush has stopped the node or halted the state; there is nothing left to do here.
            while for_thread.pending.wait() && for_thread.flush().is_ok() {
                if compaction.as_ref().is_none_or(JoinHandle::is_finished) {
                    compaction = compact_if_due(&for_thread);
                } else {
                    // More may be due when that compaction has ended.
                    for_thread.pending.add(1, 0, &for_thread.options);
                }
            }
            compaction
        })?;
        Ok(Self { shared, thread: Some(thread) })
    }

    /// Ends the thread. Returns a compaction that may still run.
    pub(super) fn stop(&mut self) -> Option<JoinHandle<()>> {
        self.shared.pending.stop();
        self.thread.take()?.join().unwrap_or_else(|_| {
            self.shared.stop("the state flusher panicked");
            None
        })
    }
}

/// Begins to compact the whole state if much of it was removed. RocksDB counts only the removed rows, and
/// does not know how large they were.
fn compact_if_due(shared: &Arc<StateShared>) -> Option<JoinHandle<()>> {
    let stored = shared.db.property_int_value(rocksdb::properties::LIVE_SST_FILES_SIZE).ok()??;
    let removed = shared.removed_bytes.load(Ordering::Relaxed);
    if removed <= stored / 4 {
        return None;
    }
    shared.removed_bytes.fetch_sub(removed, Ordering::Relaxed);
    let shared = shared.clone();
    let compact = move || shared.db.compact_range::<&[u8], &[u8]>(None, None);
    std::thread::Builder::new().name("state-compactor".into()).spawn(compact).ok()
}

impl Drop for Flusher {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Tells the log how much of the state is on disk.
#[derive(Clone)]
pub(crate) struct FlushedState(Arc<StateShared>);

impl FlushedState {
    pub(crate) fn new(shared: Arc<StateShared>) -> Self {
        Self(shared)
    }

    /// The newest entry that the state has, on disk or not.
    pub(crate) fn applied(&self, partition: Partition) -> Option<LogId> {
        *lock(&self.0.group(partition).applied)
    }

    /// True if the state no longer follows the log.
    pub(crate) fn is_halted(&self) -> bool {
        self.0.damage.is_halted()
    }

    /// Returns once everything up to `id` is on disk.
    pub(crate) async fn wait_for(&self, partition: Partition, id: &LogId) -> io::Result<()> {
        if lock(&self.0.group(partition).flushed).as_ref() >= Some(id) {
            return Ok(());
        }
        if self.is_halted() && self.applied(partition).as_ref() < Some(id) {
            return Err(self.0.stop(&format!("it has halted before {id}")));
        }
        let shared = self.0.clone();
        self.0.blocking(move || shared.flush()).await?
    }
}
