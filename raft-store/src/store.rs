//! The data folder of a node: both databases, the snapshots, and the parts for each group.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use engine::Partition;

use crate::damage::Damage;
use crate::error::OpenError;
use crate::fatal::{Fatal, FatalHook};
use crate::healing;
use crate::identity::{self, Identity};
use crate::level::{FIRST_LEVEL, Level, Release};
use crate::log::{Log, LogStore};
use crate::options::Options;
use crate::rows::Rows;
use crate::snapshot::{SnapshotReceiver, Snapshots, install, renew};
use crate::state::{FlushedState, State, StateMachine, StateReader, lock};
use crate::tables::meta;

/// An open data folder.
pub struct Store {
    pub(crate) folder: PathBuf,
    pub(crate) log: Log,
    pub(crate) state: State,
    pub(crate) snapshots: Arc<Snapshots>,
    pub(crate) fatal: Arc<Fatal>,
    /// Locked while a row about another node, or about a copy, is changed.
    pub(crate) remembering: Mutex<()>,
}

/// Counters of a store since it was opened, for metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Figures {
    /// Log writes that wait for the writer now.
    pub log_queue_depth: usize,
    /// Synced writes of the log.
    pub log_syncs: u64,
    /// Microseconds that they took.
    pub log_sync_us: u64,
    /// Entries written to the log.
    pub log_entries: u64,
    /// Bytes of entries written to the log.
    pub log_bytes: u64,
    /// Entries applied to the state.
    pub state_entries: u64,
    /// Flushes of the state.
    pub state_flushes: u64,
    /// When the state was last flushed.
    pub state_last_flush: Option<Instant>,
}

impl Store {
    /// Opens the folder at `data`, or makes a new one of it.
    ///
    /// `fatal` is called once if something can't be written. Nothing is written after that, and the
    /// node must end its process.
    ///
    /// # Errors
    /// An [`OpenError`] with a stable code: the folder belongs to another node, is in use, too new,
    /// damaged or unreadable.
    pub fn open(
        data: &Path,
        identity: &Identity,
        fatal: FatalHook,
        options: &Options,
    ) -> Result<Self, OpenError> {
        Self::open_after(data, identity, fatal, options, false)
    }

    /// Opens the folder, after the steps of a healing if `heals` is true.
    pub(crate) fn open_after(
        data: &Path,
        identity: &Identity,
        fatal: FatalHook,
        options: &Options,
        heals: bool,
    ) -> Result<Self, OpenError> {
        if identity.partitions == 0 || identity.partitions > Partition::COUNT_MAX {
            let most = Partition::COUNT_MAX;
            return Err(OpenError::Invalid(format!("a cluster has 1 to {most} partitions")));
        }
        fs::create_dir_all(data)?;
        identity::check_folder(data)?;
        if heals {
            healing::set_aside(data, identity)?;
        }
        let fatal = Arc::new(Fatal::new(fatal));
        let log = Log::open(data, identity, options, &fatal)?;
        if heals {
            healing::take_copy(data, &log)?;
        }
        let partitions = &log.shared.groups.count;
        let state = State::open(data, partitions, options, &fatal)?;
        let markers = install::markers(&state.shared)?;
        let snapshots = Arc::new(Snapshots::open(data, partitions, &markers)?);
        install::redo(&state.shared, &snapshots, &markers)?;
        check_purged(&log, &state)?;
        let store = Self::of(data, log, state, snapshots);
        // An older checkpoint may still have the rows of a replica that was given up.
        for partition in (0..store.partitions()).map(Partition) {
            let floor = store.floor(partition);
            let kept = store.snapshots.current(partition).and_then(|it| it.meta.last_log_id);
            if floor.is_some() && kept > store.reader(partition).applied() {
                store.snapshots.forget(partition);
            }
        }
        Release::this().knows(store.level()?)?;
        Ok(store)
    }

    /// Opens the log of a folder whose state can't be used. It changes neither the state nor its snapshots.
    pub(crate) fn open_halted(
        data: &Path,
        identity: &Identity,
        fatal: FatalHook,
        options: &Options,
    ) -> Result<Self, OpenError> {
        let (fatal, stand_in) = (Arc::new(Fatal::new(fatal)), data.join(healing::STAND_IN));
        let log = Log::open(data, identity, options, &fatal)?;
        let partitions = &log.shared.groups.count;
        let snapshots = Arc::new(Snapshots::open(&stand_in, partitions, &[])?);
        let state = State::unusable(data, &stand_in, partitions, options, &fatal)?;
        Ok(Self::of(data, log, state, snapshots))
    }

    fn of(data: &Path, log: Log, state: State, snapshots: Arc<Snapshots>) -> Self {
        let (fatal, remembering) = (log.shared.fatal.clone(), Mutex::default());
        Self { folder: data.to_owned(), log, state, snapshots, fatal, remembering }
    }

    /// The folder that it writes to.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Number of partitions.
    #[must_use]
    pub fn partitions(&self) -> u16 {
        self.log.shared.groups.count.get()
    }

    /// The highest level of any partition here.
    ///
    /// # Errors
    /// If it can't be read.
    pub fn level(&self) -> Result<Level, OpenError> {
        let rows = Rows::of(&self.state.shared.db);
        let mut levels = (0..self.partitions()).map(|it| meta::level(&rows, Partition(it)));
        let highest = levels.try_fold(FIRST_LEVEL, |most, it| it.map(|level| most.max(level)));
        highest.map_err(|error| OpenError::StateDamaged(error.to_string()))
    }

    /// Stops the node if its program is too old for a level that another node has.
    pub fn stop_if_too_old(&self, level: Level) {
        let _stopped = self.state.shared.need_level(level);
    }

    /// Log and state machine of one group, for openraft. Only one `Raft` at a time may have them.
    ///
    /// # Panics
    /// If the cluster has no such partition.
    #[must_use]
    pub fn group(&self, partition: Partition) -> (LogStore, StateMachine) {
        self.check(partition);
        let group = self.log.group(partition).clone();
        let flushed = FlushedState::new(self.state.shared.clone());
        let log = LogStore::new(self.log.shared.clone(), group, flushed);
        let shared = self.state.shared.clone();
        (log, StateMachine::new(partition, shared, self.snapshots.clone()))
    }

    /// A reader of the state of one partition.
    ///
    /// # Panics
    /// If the cluster has no such partition.
    #[must_use]
    pub fn reader(&self, partition: Partition) -> StateReader {
        self.check(partition);
        StateReader::new(partition, self.state.shared.clone())
    }

    /// Receives a snapshot of one partition that another node sends.
    ///
    /// # Errors
    /// If its file can't be created, or the state has halted.
    ///
    /// # Panics
    /// If the cluster has no such partition.
    pub fn receive_snapshot(&self, partition: Partition) -> io::Result<SnapshotReceiver> {
        self.check(partition);
        if self.damage().is_halted() {
            return Err(io::Error::other("the state is damaged, and takes no snapshot"));
        }
        SnapshotReceiver::new(self.snapshots.clone(), partition)
    }

    /// Replaces snapshots that hold files which the state no longer needs. It blocks while it writes.
    ///
    /// # Errors
    /// If the folder of the snapshots can't be read or written.
    pub fn renew_snapshots(&self) -> io::Result<()> {
        renew(&self.state.shared, &self.snapshots)
    }

    /// Counters for metrics.
    #[must_use]
    pub fn figures(&self) -> Figures {
        let log = &self.log.shared.figures;
        let state = &self.state.shared.figures;
        Figures {
            log_queue_depth: self.log.shared.queue.depth(),
            log_syncs: log.syncs.load(Ordering::Relaxed),
            log_sync_us: log.sync_us.load(Ordering::Relaxed),
            log_entries: log.entries.load(Ordering::Relaxed),
            log_bytes: log.bytes.load(Ordering::Relaxed),
            state_entries: state.entries.load(Ordering::Relaxed),
            state_flushes: state.flushes.load(Ordering::Relaxed),
            state_last_flush: *lock(&state.last_flush),
        }
    }

    /// What is known of damaged files.
    #[must_use]
    pub fn damage(&self) -> &Arc<Damage> {
        &self.state.shared.damage
    }

    /// Stops the node, because it can't go on with its damaged state.
    pub fn stop_as_damaged(&self) {
        self.fatal.refuse(OpenError::StateDamaged(self.damage().why()));
    }

    /// True once a write has failed: the node must stop.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        self.fatal.is_raised()
    }

    /// Writes what is queued, brings the state to disk and refuses later writes. Shut down the
    /// groups first. The folder can be opened again once every part of the store is dropped.
    ///
    /// # Errors
    /// If the state can't be written to disk. Everything that was acknowledged is still in the log.
    pub fn close(mut self) -> io::Result<()> {
        self.log.close();
        self.state.close()
    }

    fn check(&self, partition: Partition) {
        assert!(partition.0 < self.partitions(), "there is no partition {partition}");
    }
}

/// Refuses a state that lacks entries which were already purged from the log.
fn check_purged(log: &Log, state: &State) -> Result<(), OpenError> {
    for (group, applied) in log.shared.groups.iter().zip(state.shared.groups.iter()) {
        let (purged, applied) = (group.lock().purged, *lock(&applied.applied));
        if purged > applied {
            let partition = group.partition;
            return Err(OpenError::StateDamaged(format!(
                "partition {partition}: entries after {applied:?} are missing, the log begins after {purged:?}"
            )));
        }
    }
    Ok(())
}
