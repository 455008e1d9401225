//! The state of all groups of a node, in one RocksDB database without a WAL.
//!
//! There is one column family and no WAL. After a crash the database holds the writes up to some
//! point, and each write has whole entries and the id of the last of them, so the log is
//! applied again from exactly there. Nothing here may purge, answer or decide; it applies facts and
//! reads them.

pub(crate) mod apply;
mod cache;
mod directories;
mod flusher;
mod machine;
mod import;
mod mailbox;
mod marks;
mod open_lists;
mod reader;
mod remove;

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::Instant;

use engine::{Applied, Partition};
use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, DB, DBCompactionStyle, DBCompressionType,
    Options as DbOptions, UniversalCompactOptions,
};
use rocksdb::{WriteBatch, WriteOptions};

use self::cache::InstanceCache;
use self::directories::Directories;
pub(crate) use self::flusher::FlushedState;
use self::flusher::Flusher;
pub use self::machine::StateMachine;
pub use self::marks::Mark;
use self::marks::Marks;
use self::open_lists::OpenLists;
pub use self::reader::StateReader;
use crate::damage::Damage;
use crate::error::{OpenError, ReadError};
use crate::fatal::Fatal;
use crate::level::{Level, Release};
use crate::options::{FaultPoint, Options};
use crate::rows::{Gaps, Rows};
use crate::slots::{PartitionCount, Slots};
use crate::tables::meta;
use crate::types::LogId;

/// Folder of the database.
pub(crate) const FOLDER: &str = "state";

/// State of one group that several parts share.
pub(crate) struct GroupState {
    /// Newest entry written to the database.
    pub(crate) applied: Mutex<Option<LogId>>,
    /// Its latest checksums.
    pub(crate) marks: Mutex<Marks>,
    /// Newest entry known to be on disk.
    pub(crate) flushed: Mutex<Option<LogId>>,
    /// Odd while a snapshot replaces the group's rows. Reads are refused then.
    pub(crate) installs: AtomicU64,
    /// True from the time when its replica is given up until it gets a state machine again.
    pub(crate) is_dropped: AtomicBool,
    /// Its state machines.
    pub(crate) machines: AtomicUsize,
    /// Lists of open work that were requested.
    pub(crate) open_lists: OpenLists,
    /// Where queues are known to have no rows.
    pub(crate) gaps: Gaps,
    /// Recently applied instances.
    pub(crate) instances: Arc<Mutex<InstanceCache>>,
}

/// Counters of the state since it was opened.
#[derive(Debug, Default)]
pub(crate) struct StateFigures {
    pub(crate) entries: AtomicU64,
    pub(crate) flushes: AtomicU64,
    pub(crate) last_flush: Mutex<Option<Instant>>,
}

/// What the state machines, readers, snapshots and the flusher share.
pub(crate) struct StateShared {
    pub(crate) db: DB,
    pub(crate) groups: Slots<GroupState>,
    /// The directory, which is the same for all groups.
    pub(crate) directories: Directories,
    pub(crate) fatal: Arc<Fatal>,
    pub(crate) damage: Arc<Damage>,
    pub(crate) options: Options,
    pub(crate) figures: StateFigures,
    /// Bytes of history that were removed since the last compaction for that reason.
    removed_bytes: AtomicU64,
    without_wal: WriteOptions,
    flushing: Mutex<()>,
    pending: flusher::Pending,
}

impl StateShared {
    /// The shared state of a group.
    pub(crate) fn group(&self, partition: Partition) -> &GroupState {
        &self.groups[usize::from(partition.0)]
    }

    /// Writes one batch. For a failure see [`Self::failed`].
    pub(crate) fn write(&self, batch: WriteBatch) -> io::Result<()> {
        self.fatal.check()?;
        let bytes = batch.size_in_bytes() as u64;
        let what = "the state can't be written";
        if let Some(reason) = self.options.fault(FaultPoint::StateWrite) {
            return Err(self.stop(&format!("{what}: {reason}")));
        }
        self.db.write_opt(batch, &self.without_wal).map_err(|error| self.failed(what, error))?;
        self.pending.add(0, bytes, &self.options);
        Ok(())
    }

    /// Notes the newest applied entry of a group, and counts the entries that got these answers.
    pub(crate) fn set_applied(&self, partition: Partition, id: LogId, answers: &[Vec<Applied>]) {
        *lock(&self.group(partition).applied) = Some(id);
        self.figures.entries.fetch_add(answers.len() as u64, Ordering::Relaxed);
        self.pending.add(answers.iter().map(|it| it.len() as u64).sum(), 0, &self.options);
    }

    /// Brings everything applied so far to disk. For a failure see [`Self::failed`].
    pub(crate) fn flush(&self) -> io::Result<()> {
        self.fatal.check()?;
        let _one_at_a_time = lock(&self.flushing);
        self.pending.clear();
        let applied: Vec<Option<LogId>> =
            self.groups.iter().map(|group| *lock(&group.applied)).collect();
        let what = "the state can't be flushed";
        if let Some(reason) = self.options.fault(FaultPoint::StateFlush) {
            return Err(self.stop(&format!("{what}: {reason}")));
        }
        self.db.flush().map_err(|error| self.failed(what, error))?;
        for (group, applied) in self.groups.iter().zip(applied) {
            let mut flushed = lock(&group.flushed);
            *flushed = (*flushed).max(applied);
        }
        self.figures.flushes.fetch_add(1, Ordering::Relaxed);
        *lock(&self.figures.last_flush) = Some(Instant::now());
        Ok(())
    }

    /// Removes all rows of a partition with this batch, and has their room freed. They took about `bytes`.
    pub(crate) fn drop_rows(
        &self,
        partition: Partition,
        batch: WriteBatch,
        bytes: u64,
    ) -> io::Result<()> {
        let group = self.group(partition);
        group.is_dropped.store(true, Ordering::Release);
        group.installs.fetch_add(2, Ordering::AcqRel);
        {
            // A flush that is under way would note the old position.
            let _no_flush = lock(&self.flushing);
            self.write(batch)?;
            (*lock(&group.applied), *lock(&group.flushed)) = (None, None);
        }
        *lock(&group.marks) = Marks::default();
        lock(&group.instances).forget();
        group.open_lists.forget();
        group.gaps.forget();
        self.flush()?;
        // An operator who has added a node expects the room soon, so these bytes count more.
        self.removed_bytes.fetch_add(8 * bytes, Ordering::Relaxed);
        self.pending.add(0, self.options.state_flush_bytes_max, &self.options);
        Ok(())
    }

    /// Does work that waits for the disk, on a thread for such work. A stepped store does it in place.
    pub(crate) async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<T> {
        if self.options.is_stepped() {
            return Ok(work());
        }
        tokio::task::spawn_blocking(work).await.map_err(io::Error::other)
    }

    /// Stops the node if this program is too old for a level.
    pub(crate) fn need_level(&self, level: Level) -> io::Result<()> {
        Release::this().knows(level).map_err(|error| self.fatal.refuse(error))
    }

    /// Stops the node after a write has failed. But RocksDB also refuses all writes once a compaction has
    /// read a damaged file, and that only halts the state. Returns the error to answer with.
    pub(crate) fn failed(&self, what: &str, error: rocksdb::Error) -> io::Error {
        let reason = format!("{what}: {error}");
        if error.kind() != rocksdb::ErrorKind::Corruption {
            return self.fatal.raise(&reason);
        }
        self.damage.halt(&reason);
        io::Error::other(error)
    }

    /// Stops the node and returns the error to answer with.
    pub(crate) fn stop(&self, reason: &str) -> io::Error {
        match self.damage.is_halted() {
            true => self.fatal.refuse(OpenError::StateDamaged(reason.to_owned())),
            false => self.fatal.raise(reason),
        }
    }
}

/// The newest applied entry of a group, and its mark, as they are stored.
pub(crate) fn position(db: &DB, partition: Partition) -> Result<(Option<LogId>, Marks), ReadError> {
    let rows = Rows::of(db);
    let (applied, checksum) = (meta::applied(&rows, partition)?, meta::checksum(&rows, partition)?);
    Ok((applied, Marks(applied.map(|entry| Mark { entry, checksum }).into_iter().collect())))
}

/// Locks a small value. No code can panic while it holds this lock.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().expect("no code panics while it holds this lock")
}

/// The open state of a node.
pub(crate) struct State {
    pub(crate) shared: Arc<StateShared>,
    flusher: Flusher,
}

impl State {
    /// Opens the state and starts the flusher.
    pub(crate) fn open(
        data: &Path,
        partitions: &PartitionCount,
        options: &Options,
        fatal: &Arc<Fatal>,
    ) -> Result<Self, OpenError> {
        let db = DB::open(&db_options(options), data.join(FOLDER)).map_err(OpenError::state)?;
        let positions = (0..partitions.get()).map(|it| position(&db, Partition(it)));
        let positions = positions.collect::<Result<_, _>>();
        let positions = positions.map_err(|error| OpenError::StateDamaged(error.to_string()))?;
        Self::of(db, (positions, partitions), data, options, fatal)
    }

    /// A state that can't be used, and counts as empty. If its database still opens, the sound partitions
    /// can be copied from it. Otherwise an empty one in `stand_in` takes its place.
    pub(crate) fn unusable(
        data: &Path,
        stand_in: &Path,
        partitions: &PartitionCount,
        options: &Options,
        fatal: &Arc<Fatal>,
    ) -> Result<Self, OpenError> {
        let db = DB::open_for_read_only(&db_options(options), data.join(FOLDER), false);
        let db = db.or_else(|_| DB::open(&db_options(options), stand_in.join(FOLDER)));
        let positions = (0..partitions.get()).map(|_| Default::default()).collect();
        Self::of(db.map_err(OpenError::state)?, (positions, partitions), data, options, fatal)
    }

    fn of(
        db: DB,
        (positions, partitions): (Vec<(Option<LogId>, Marks)>, &PartitionCount),
        data: &Path,
        options: &Options,
        fatal: &Arc<Fatal>,
    ) -> Result<Self, OpenError> {
        let group = |(applied, marks)| GroupState {
            applied: Mutex::new(applied),
            marks: Mutex::new(marks),
            flushed: Mutex::new(applied),
            installs: AtomicU64::default(),
            open_lists: OpenLists::default(),
            gaps: Gaps::default(),
            is_dropped: AtomicBool::default(),
            machines: AtomicUsize::default(),
            instances: InstanceCache::shared(options.instance_cache_bytes_max),
        };
        let groups = positions.into_iter().map(group).collect();
        let groups = Slots::new(groups, partitions.clone(), |_| group(Default::default()));
        let mut without_wal = WriteOptions::default();
        without_wal.disable_wal(true);
        // The rows of a write are sorted, so each is found from the one before.
        without_wal.set_memtable_insert_hint_per_batch(true);
        let shared = Arc::new(StateShared {
            db,
            groups,
            directories: Directories::default(),
            fatal: fatal.clone(),
            damage: Arc::new(Damage::open(data)?),
            options: options.clone(),
            figures: StateFigures::default(),
            removed_bytes: AtomicU64::default(),
            without_wal,
            flushing: Mutex::new(()),
            pending: flusher::Pending::default(),
        });
        let flusher = Flusher::start(shared.clone())?;
        Ok(Self { shared, flusher })
    }

    /// Stops the flusher and brings everything applied to disk.
    pub(crate) fn close(&mut self) -> io::Result<()> {
        let compaction = self.flusher.stop();
        let flushed = self.shared.flush();
        if let Some(compaction) = compaction {
            self.shared.db.cancel_all_background_work(true);
            compaction.join().map_err(|_| io::Error::other("a compaction panicked"))?;
        }
        flushed
    }
}

/// Options of the state and of its checkpoints.
pub(crate) fn db_options(options: &Options) -> DbOptions {
    let mut db = DbOptions::default();
    db.create_if_missing(true);
    db.set_paranoid_checks(true);
    db.set_write_buffer_size(options.state_memtable_bytes);
    db.set_max_write_buffer_number(2);
    // Most requests and business keys that are looked for are new.
    db.set_memtable_whole_key_filtering(true);
    db.set_memtable_prefix_bloom_ratio(0.01);
    db.set_compression_type(DBCompressionType::Zstd);
    // The fastest level; the other three numbers are the defaults.
    db.set_compression_options(-14, 1, 0, 0);
    // Each flush has rows of every table, so with levels each compaction would write all old rows again.
    let mut compaction = UniversalCompactOptions::default();
    compaction.set_max_size_amplification_percent(50);
    db.set_compaction_style(DBCompactionStyle::Universal);
    db.set_universal_compaction_options(&compaction);
    db.set_level_zero_file_num_compaction_trigger(6);
    // A file that is mostly removals is compacted at once, which frees their room.
    db.add_compact_on_deletion_collector_factory(0, 0, 0.5);
    // One flush and two compactions, so that a long compaction does not hold up the short ones.
    db.set_max_background_jobs(3);
    db.set_max_open_files(256);
    db.set_keep_log_file_num(2);
    let mut table = BlockBasedOptions::default();
    table.set_block_cache(&Cache::new_lru_cache(options.state_cache_bytes));
    table.set_bloom_filter(10.0, false);
    table.set_block_size(16 * 1024);
    // Indexes and filters are kept in the limited cache, so that memory does not grow with the
    // data. They are split into partitions; otherwise they would be larger than a shard of the
    // cache and never stay in it.
    table.set_cache_index_and_filter_blocks(true);
    table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
    table.set_partition_filters(true);
    table.set_pin_top_level_index_and_filter(true);
    table.set_pin_l0_filter_and_index_blocks_in_cache(true);
    db.set_block_based_table_factory(&table);
    // With shortened keys in the index, a search behind a large row would unpack that row, and no cache holds it.
    let mut more = "block_based_table_factory={index_shortening=kNoShortening}".to_owned();
    if options.is_stepped() {
        more.push_str(";avoid_flush_during_shutdown=true");
    }
    db.get_options_from_string(more).expect("RocksDB has these options")
}
