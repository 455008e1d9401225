//! A data folder of format 4, and the entries of its log that its state lacks.
//!
//! Nothing here may write to the folder. That is why its databases are opened only for reading.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};

use cluster::exit_error::Coded;
use engine::Partition;
use raft_store::Identity;
use rocksdb::{DB, Direction, IteratorMode, Options};
use rustix::fs::{FlockOperation, fcntl_lock};
use serde_json::Value;

use super::rows::{OldRows, table};
use super::schema::{decode, number, today};
use super::{Reason, not_upgraded};

const FORMAT: u32 = 4;
/// First bytes of the keys of the log.
const PURGED: u8 = 0x12;
const ENTRY: u8 = 0x20;
/// Kinds of entries.
const RECORD: u8 = 1;
const MEMBERSHIP: u8 = 2;
/// Bytes of an entry before its content, and of each partition in the file `log-synced`.
const HEADER_BYTES: usize = 34;
const MARK_BYTES: usize = 32;
const OPEN_FILES_MAX: i32 = 128;

/// The term, the leader and the index of an entry. Of two logs, the one that ends higher is newer.
pub(super) type EntryId = (u64, u64, u64);

pub(super) struct OldFolder {
    pub(super) path: PathBuf,
    pub(super) identity: Identity,
    log: DB,
    state: DB,
    /// While this is open, the old program can't start.
    _lock: File,
}

impl OldFolder {
    pub(super) fn open(path: &Path) -> Result<Self, Coded> {
        let lock = File::open(path.join("log/LOCK")).or_else(|error| {
            // A copy may lack the lock's file, which is empty.
            File::open(path.join("log/CURRENT")).map_err(|_| {
                not_upgraded(path, &format!("it can't be read as a data folder: {error}"))
            })
        })?;
        if fcntl_lock(&lock, FlockOperation::NonBlockingLockShared).is_err() {
            let message = format!("{}: a program has it open; stop that first", path.display());
            return Err(Coded::data("DATA_FOLDER_IN_USE", message));
        }
        Self::read(path, lock).map_err(|why| not_upgraded(path, &why))
    }

    fn read(path: &Path, lock: File) -> Result<Self, Reason> {
        let mut options = Options::default();
        options.set_max_open_files(OPEN_FILES_MAX);
        let open = |name| DB::open_for_read_only(&options, path.join(name), false);
        let log = open("log")?;
        let format = log.get(b"\0format")?.and_then(|it| it.try_into().ok());
        match format.map(u32::from_be_bytes).ok_or("it names no format")? {
            FORMAT => {}
            new @ raft_store::FORMAT_VERSION.. => {
                return Err(format!(
                    "it has format {new} and needs no upgrade; just start with it"
                ));
            }
            other => return Err(format!("it has format {other}, which was never released")),
        }
        let identity = today(&decode("Identity", &log.get(b"\0identity")?.unwrap_or_default())?)?;
        Ok(Self { path: path.to_owned(), identity, log, state: open("state")?, _lock: lock })
    }

    /// The nodes of its cluster, with their addresses.
    pub(super) fn members(&self) -> Result<BTreeMap<u64, String>, Reason> {
        let stored = self.stored(Partition(0))?.get(&[table::MEMBERSHIP], "StoredMembers")?;
        let mut members = stored.map(|mut it| it["members"].take());
        self.tail(Partition(0), |_, kind, content| {
            if kind == MEMBERSHIP {
                members = Some(decode("Members", content)?);
            }
            Ok(())
        })?;
        today(&members.ok_or("its node never became a member of a cluster")?["nodes"])
    }

    /// The last entry of a partition.
    pub(super) fn last(&self, partition: Partition) -> Result<Option<EntryId>, Reason> {
        self.tail(partition, |_, _, _| Ok(()))
    }

    /// The rows of a partition after all entries of its log.
    pub(super) fn rows(&self, partition: Partition) -> Result<OldRows<'_>, Reason> {
        let mut rows = self.stored(partition)?;
        self.tail(partition, |index, kind, content| match kind {
            RECORD => rows.apply(index, &decode("Record", content)?),
            _ => Ok(()),
        })?;
        Ok(rows)
    }

    fn stored(&self, partition: Partition) -> Result<OldRows<'_>, Reason> {
        let rows = OldRows::of(&self.state, partition);
        match rows.bytes(&[table::INSTALLING])? {
            None => Ok(rows),
            Some(_) => Err(format!(
                "partition {partition} was taking a snapshot in; start the old program once more, so that it can finish that"
            )),
        }
    }

    /// Gives index, kind and content of each entry that the state lacks. Returns the last entry.
    fn tail(
        &self,
        partition: Partition,
        mut each: impl FnMut(u64, u8, &[u8]) -> Result<(), Reason>,
    ) -> Result<Option<EntryId>, Reason> {
        let id = |it: &Value| (number(&it["term"]), number(&it["node"]), number(&it["index"]));
        let key = |kind: u8| [&[kind][..], &partition.0.to_be_bytes()].concat();
        let damaged = |index| format!("entry {index} of partition {partition} is lost or damaged");
        let mut last = self.stored(partition)?.get(&[table::APPLIED], "LogId")?.as_ref().map(id);
        let mut next = last.map_or(0, |it| it.2 + 1);
        if let Some(purged) = self.log.get(key(PURGED))?
            && id(&decode("Purged", &purged)?["id"]).2 >= next
        {
            return Err(damaged(next));
        }
        let (prefix, mut chain) = (key(ENTRY), None);
        let from = [&prefix[..], &next.to_be_bytes()].concat();
        for row in self.log.iterator(IteratorMode::From(&from, Direction::Forward)) {
            let (key, entry) = row?;
            if !key.starts_with(&prefix) {
                break;
            }
            let found = header(&entry, &mut chain).filter(|it| it.2 == next);
            let found = found.ok_or_else(|| damaged(next))?;
            // A snapshot has replaced the rows, and the log of a deposed leader is still there.
            if Some(found) < last {
                return Ok(last);
            }
            each(next, entry[HEADER_BYTES - 1], &entry[HEADER_BYTES..])?;
            (last, next) = (Some(found), next + 1);
        }
        match self.synced(partition) {
            Some(index) if index >= next => Err(damaged(next)),
            _ => Ok(last),
        }
    }

    /// The newest entry that is known to have been on disk. RocksDB drops a damaged end without a word.
    fn synced(&self, partition: Partition) -> Option<u64> {
        let marks = std::fs::read(self.path.join("log-synced")).ok()?;
        let mark = marks.as_chunks::<MARK_BYTES>().0.get(usize::from(partition.0))?;
        let is_whole = mark[0] == 1 && mark[16..20] == crc32fast::hash(&mark[..16]).to_be_bytes();
        mark[4..].first_chunk().copied().map(u64::from_be_bytes).filter(|_| is_whole)
    }
}

/// The id of an entry, if it has its checksum and follows the entry with the checksum `chain`.
fn header(entry: &[u8], chain: &mut Option<u32>) -> Option<EntryId> {
    let head = entry.get(..HEADER_BYTES)?;
    let sum = |at: usize| head[at..].first_chunk().copied().map(u32::from_le_bytes);
    let number = |at: usize| head[at..].first_chunk().copied().map(u64::from_be_bytes);
    let (before, own) = (sum(1)?, sum(5)?);
    let mut hasher = crc32fast::Hasher::new_with_initial(before);
    hasher.update(&entry[9..]);
    let is_whole = hasher.finalize() == own && chain.replace(own).is_none_or(|it| it == before);
    is_whole.then_some((number(17)?, number(25)?, number(9)?))
}
