//! The logs and votes of all groups of a node, in one RocksDB database with a synced WAL.
//!
//! One thread writes for every group. It takes what is queued, makes one batch, syncs once and then
//! answers, in order. Entries can be read from memory before they are on disk. Nothing here may
//! answer a write that is not synced, repeat a write that failed, or reorder the votes and entries
//! of a group.
//!
//! How a damaged log is found: the checksum of every entry includes that of the entry before, so a
//! missing or changed entry is found when the log is opened. If only the end is missing, there is
//! no gap; `watermark.rs` finds that.

pub(crate) mod entry;
mod group;
mod queue;
mod recover;
mod sizes;
mod store;
mod watermark;
mod writer;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use engine::Partition;
use rocksdb::{DB, DBCompressionType, DBRecoveryMode, Options as DbOptions};

pub(crate) use self::group::Group;
use self::queue::Queue;
pub use self::store::{LogReader, LogStore};
use self::watermark::Watermark;
use self::writer::Writer;
use crate::error::OpenError;
use crate::fatal::Fatal;
use crate::identity::{self, Identity};
use crate::keys;
use crate::options::Options;
use crate::slots::{PartitionCount, Slots};

/// File next to the database that remembers what was synced.
pub(crate) const WATERMARK_FILE: &str = "log-synced";
/// Tells the next start that the log takes no writes because it is damaged.
pub(crate) const DAMAGED_FILE: &str = "log-damaged";
/// Folder of the database.
pub(crate) const FOLDER: &str = "log";

/// Counters of the log since it was opened.
#[derive(Debug, Default)]
pub(crate) struct LogFigures {
    pub(crate) syncs: AtomicU64,
    pub(crate) sync_us: AtomicU64,
    pub(crate) entries: AtomicU64,
    pub(crate) bytes: AtomicU64,
}

impl LogFigures {
    fn count(&self, entries: u64, bytes: u64, took: std::time::Duration) {
        self.sync_us.fetch_add(took.as_micros() as u64, Ordering::Relaxed);
        self.syncs.fetch_add(1, Ordering::Relaxed);
        self.entries.fetch_add(entries, Ordering::Relaxed);
        self.bytes.fetch_add(bytes, Ordering::Relaxed);
    }
}

/// What the groups, their readers and the writer share.
pub(crate) struct LogShared {
    /// The data folder.
    data: PathBuf,
    pub(crate) db: DB,
    pub(crate) queue: Queue,
    pub(crate) groups: Slots<Arc<Group>>,
    pub(crate) fatal: Arc<Fatal>,
    pub(crate) options: Options,
    pub(crate) figures: LogFigures,
}

impl LogShared {
    /// Stops the node because a write has failed. RocksDB also refuses all writes once a compaction has read
    /// a damaged file, and only its text says so. That may be among the purged entries, which no start reads.
    pub(crate) fn failed(&self, reason: &str) -> std::io::Error {
        if !reason.contains("Corruption: ") {
            return self.fatal.raise(reason);
        }
        identity::write_note(&self.data, DAMAGED_FILE, reason);
        self.fatal.refuse(OpenError::LogDamaged(reason.to_owned()))
    }
}

/// The open log of a node.
pub(crate) struct Log {
    pub(crate) shared: Arc<LogShared>,
    writer: Option<std::thread::JoinHandle<()>>,
    /// The writer of a stepped store, which has no thread.
    #[cfg(feature = "testing")]
    stepped: Option<std::sync::Mutex<Writer>>,
}

impl Log {
    /// Opens the log, checks that it belongs to this node and that no synced entry is missing, and
    /// starts the writer.
    pub(crate) fn open(
        data: &Path,
        identity: &Identity,
        options: &Options,
        fatal: &Arc<Fatal>,
    ) -> Result<Self, OpenError> {
        let db = open_db(data, identity)?;
        let grown = db.get(keys::GROWN).map_err(OpenError::log)?;
        let grown = grown.and_then(|it| it.try_into().ok()).map(u16::from_be_bytes);
        let partitions = grown.unwrap_or(identity.partitions);
        let watermark = Watermark::open(&data.join(WATERMARK_FILE), partitions)?;
        let (mut groups, mut chains) = (Vec::new(), Vec::new());
        for number in 0..partitions {
            let partition = Partition(number);
            let recovered = recover::group(&db, partition, watermark.read(partition)?)?;
            chains.push(recovered.chain);
            groups.push(Arc::new(Group::new(partition, recovered.state)));
        }
        let empty = |partition| Arc::new(Group::new(partition, Default::default()));
        let groups = Slots::new(groups, PartitionCount::new(partitions), empty);
        let shared = Arc::new(LogShared {
            data: data.to_owned(),
            db,
            queue: Queue::new(options.queue_bytes_max),
            groups,
            fatal: fatal.clone(),
            options: options.clone(),
            figures: LogFigures::default(),
        });
        let writer = Writer::new(shared.clone(), watermark, chains);
        #[cfg(feature = "testing")]
        if options.is_stepped() {
            let stepped = Some(std::sync::Mutex::new(writer));
            return Ok(Self { shared, writer: None, stepped });
        }
        let writer =
            std::thread::Builder::new().name("log-writer".into()).spawn(move || writer.run())?;
        Ok(Self {
            shared,
            writer: Some(writer),
            #[cfg(feature = "testing")]
            stepped: None,
        })
    }

    /// Lets the writer of a stepped store write what is queued.
    #[cfg(feature = "testing")]
    pub(crate) fn step(&self) {
        if let Some(writer) = self.stepped.as_ref().filter(|_| self.shared.queue.depth() > 0) {
            crate::state::lock(writer).round(&mut Default::default());
        }
    }

    /// Writes what is queued and stops the writer. Later writes are refused.
    pub(crate) fn close(&mut self) {
        self.shared.queue.close();
        if let Some(writer) = self.writer.take()
            && writer.join().is_err()
        {
            self.shared.fatal.raise("the log writer panicked");
        }
    }
}

impl Drop for Log {
    fn drop(&mut self) {
        self.close();
    }
}

/// Opens the database, and checks that it belongs to this node.
pub(crate) fn open_db(data: &Path, identity: &Identity) -> Result<DB, OpenError> {
    let mut options = db_options();
    // Without the watermark, nothing would show that a damaged end was dropped.
    if !Watermark::is_sound(&data.join(WATERMARK_FILE), identity.partitions) {
        options.set_wal_recovery_mode(DBRecoveryMode::AbsoluteConsistency);
    }
    let db = DB::open(&options, data.join(FOLDER)).map_err(OpenError::log)?;
    identity::check(&db, identity).map(|()| db)
}

fn db_options() -> DbOptions {
    let mut options = DbOptions::default();
    options.create_if_missing(true);
    options.set_paranoid_checks(true);
    options.set_track_and_verify_wals_in_manifest(true);
    // Each follower that is behind reads an entry once, then the entry is purged. Compressing them
    // would cost more than it saves, and few of them are there for a second compaction.
    options.set_compression_type(DBCompressionType::None);
    // New entries are read from the tail in memory, so the memtable is only a step on the way to
    // disk. Small memtables keep the memory of a node low after a busy time.
    options.set_write_buffer_size(16 * 1024 * 1024);
    options.set_max_write_buffer_number(2);
    options.set_level_zero_file_num_compaction_trigger(6);
    options.set_max_background_jobs(2);
    options.set_max_open_files(128);
    options.set_keep_log_file_num(2);
    options.set_max_total_wal_size(256 * 1024 * 1024);
    options
}
