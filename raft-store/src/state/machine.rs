//! The state machine of one group, in the form that openraft needs.
//!
//! Entries that come together are one write, with the id of the last.
//! If an entry can't be decoded or
//! applied, the node stops: otherwise this replica would differ from the others. If a damaged file is
//! the reason, the state halts instead. openraft then takes entries for applied that are only in the log.
//! That is safe because no read is answered, and snapshots and purges follow the rows.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use engine::{Applied, Partition};
use futures::{Stream, StreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend};

use super::apply::{self, Memory};
use super::{Mark, StateReader, StateShared, lock};
use crate::error::ReadError;
use crate::rows::{Rows, checksum};
use crate::snapshot::{SnapshotBuilder, SnapshotData, Snapshots, install};
use crate::tables::meta;
use crate::types::{
    Entry, LeaderId, LogId, Payload, Snapshot, SnapshotMeta, StoredMembership, TypeConfig,
};

/// Bytes of entries after which their rows are written, even if more entries wait.
const TOGETHER_BYTES_MAX: usize = 256 * 1024;

/// One group's state machine.
pub struct StateMachine {
    partition: Partition,
    shared: Arc<StateShared>,
    snapshots: Arc<Snapshots>,
    /// Read when first needed. Dropped when a snapshot replaces the rows.
    memory: Option<Memory>,
}

impl StateMachine {
    pub(crate) fn new(
        partition: Partition,
        shared: Arc<StateShared>,
        snapshots: Arc<Snapshots>,
    ) -> Self {
        shared.group(partition).machines.fetch_add(1, Ordering::AcqRel);
        shared.group(partition).is_dropped.store(false, Ordering::Release);
        Self { partition, shared, snapshots, memory: None }
    }

    /// A reader of the state that this state machine writes.
    #[must_use]
    pub fn reader(&self) -> StateReader {
        StateReader::new(self.partition, self.shared.clone())
    }

    /// Applies records that come from no log, as the entry at `index`. Its group must not run.
    ///
    /// # Errors
    /// If the rows can't be read or written.
    pub fn apply_alone(&mut self, index: u64, payload: Payload) -> io::Result<Vec<Applied>> {
        let log_id = LogId::new(LeaderId { term: 1, node_id: 0 }, index);
        let entry = Entry { log_id, payload: EntryPayload::Normal(payload) };
        Ok(self.write(&[(entry, None)], log_id)?.concat())
    }

    /// Applies entries in one write, and answers them after it. A halted state answers for no record, so
    /// their outcome is unknown to those who proposed them.
    fn apply_together(&mut self, entries: Vec<EntryResponder<TypeConfig>>) -> io::Result<()> {
        let Some(last) = entries.last().map(|(entry, _)| entry.log_id) else { return Ok(()) };
        self.shared.fatal.check()?;
        let written = match self.shared.damage.is_halted() {
            true => Ok(Vec::new()),
            false => self.write(&entries, last),
        };
        let mut answers = match written {
            Err(_) if self.shared.damage.is_halted() && !self.shared.fatal.is_raised() => {
                Vec::new()
            }
            written => written?,
        };
        answers.resize_with(entries.len(), Vec::new);
        for ((_, responder), applied) in entries.into_iter().zip(answers) {
            if let Some(responder) = responder {
                responder.send(applied);
            }
        }
        Ok(())
    }

    /// Writes the rows of all entries, or none. Returns the answers to each entry.
    fn write(
        &mut self,
        entries: &[EntryResponder<TypeConfig>],
        last: LogId,
    ) -> io::Result<Vec<Vec<Applied>>> {
        let shared = self.shared.clone();
        let mut rows = Rows::of(&shared.db);
        let mut answers = Vec::with_capacity(entries.len());
        let mut sum = meta::checksum(&rows, self.partition)
            .map_err(|error| self.cannot_read(&last, error))?;
        let mut marks = Vec::with_capacity(entries.len());
        for (entry, _) in entries {
            rows.sum = 0;
            match catch_unwind(AssertUnwindSafe(|| self.apply_entry(&mut rows, entry))) {
                Ok(Ok(applied)) => answers.push(applied),
                Ok(Err(error)) => return Err(self.cannot_read(&entry.log_id, error)),
                Err(panic) => return Err(self.cannot_apply(&entry.log_id, &text_of(&*panic))),
            }
            // openraft writes the other entries, and encodes their rows.
            if let EntryPayload::Normal(payload) = &entry.payload {
                payload.level().map_or(Ok(()), |level| shared.need_level(level))?;
                sum = checksum::after(sum, rows.sum);
            }
            marks.push(Mark { entry: entry.log_id, checksum: sum });
        }
        if planted::is(planted::Bug::AppliedIndexApart) {
            let mut alone = Rows::of(&shared.db);
            meta::put_applied(&mut alone, self.partition, &last);
            shared.write(alone.batch()).and_then(|()| shared.flush())?;
        }
        meta::put_checksum(&mut rows, self.partition, sum);
        meta::put_applied(&mut rows, self.partition, &last);
        shared.write(rows.batch())?;
        if let Some(memory) = &mut self.memory {
            memory.written();
            shared
                .removed_bytes
                .fetch_add(std::mem::take(&mut memory.removed_bytes), Ordering::Relaxed);
        }
        shared.group(self.partition).open_lists.follow(&rows.changes);
        shared.group(self.partition).gaps.follow(&rows.changes);
        marks.into_iter().for_each(|mark| lock(&shared.group(self.partition).marks).push(mark));
        shared.set_applied(self.partition, last, &answers);
        Ok(answers)
    }

    fn apply_entry(
        &mut self,
        rows: &mut Rows<'_>,
        entry: &Entry,
    ) -> Result<Vec<Applied>, ReadError> {
        let partition = self.partition;
        match &entry.payload {
            EntryPayload::Blank => Ok(Vec::new()),
            EntryPayload::Membership(membership) => {
                let row = StoredMembership::new(Some(entry.log_id), membership.clone());
                meta::put_membership(rows, partition, &row);
                Ok(Vec::new())
            }
            EntryPayload::Normal(payload) => {
                if let Some(level) = payload.level() {
                    return meta::raise_level(rows, partition, level).map(|()| Vec::new());
                }
                let group = self.shared.group(partition);
                let memory = match &mut self.memory {
                    Some(memory) => memory,
                    empty => empty.insert(Memory::load(rows, partition, group.instances.clone())?),
                };
                let records = payload.records()?;
                let answers = apply::entry(rows, partition, memory, entry.log_id.index, &records)?;
                for (record, answer) in records.iter().zip(&answers) {
                    if let engine::Record::Directory(change)
                    | engine::Record::DirectoryWithRows(change, _) = record
                        && matches!(answer, Applied::Done { revision: 1.. })
                    {
                        self.shared.directories.follow(change);
                    }
                }
                Ok(answers)
            }
        }
    }

    fn cannot_read(&self, id: &LogId, error: ReadError) -> io::Error {
        let ReadError::Corrupt(why) = &error else {
            return self.cannot_apply(id, &error.to_string());
        };
        self.shared.damage.halt(why);
        error.into()
    }

    fn cannot_apply(&self, id: &LogId, reason: &str) -> io::Error {
        let partition = self.partition;
        self.shared.stop(&format!("entry {id} of partition {partition} can't be applied: {reason}"))
    }
}

fn text_of(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    let text = text.or_else(|| panic.downcast_ref::<String>().cloned());
    text.unwrap_or_else(|| "a panic without a message".into())
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotData;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        let (rows, damage) = (Rows::of(&self.shared.db), &self.shared.damage);
        let applied = damage.seen(meta::applied(&rows, self.partition))?;
        Ok((applied, damage.seen(meta::membership(&rows, self.partition))?))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<TypeConfig>, io::Error>> + Unpin + OptionalSend,
    {
        let (mut together, mut bytes) = (Vec::new(), 0);
        while let Some(next) = entries.next().await {
            let next = next?;
            if let EntryPayload::Normal(payload) = &next.0.payload {
                bytes += payload.0.len();
            }
            together.push(next);
            if bytes > TOGETHER_BYTES_MAX {
                self.apply_together(std::mem::take(&mut together))?;
                bytes = 0;
            }
        }
        self.apply_together(together)
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder::new(self.partition, self.shared.clone(), self.snapshots.clone())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotData,
    ) -> Result<(), io::Error> {
        self.shared.fatal.check()?;
        self.memory = None;
        let (shared, snapshots) = (self.shared.clone(), self.snapshots.clone());
        let (partition, meta) = (self.partition, meta.clone());
        let installed = self.shared.blocking(move || {
            let installs = &shared.group(partition).installs;
            installs.fetch_add(1, Ordering::AcqRel);
            lock(&shared.group(partition).instances).forget();
            let installed = install::install(&shared, &snapshots, partition, &meta, &snapshot);
            // This comes after the new rows, so that nothing of the old ones can be loaded again.
            shared.group(partition).open_lists.forget();
            shared.group(partition).gaps.forget();
            installs.fetch_add(1, Ordering::AcqRel);
            installed
        });
        let installed = installed.await?;
        installed.map_err(|error| {
            let partition = self.partition;
            self.shared
                .stop(&format!("a snapshot of partition {partition} can't be installed: {error}"))
        })
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, io::Error> {
        Ok(self.snapshots.current(self.partition))
    }
}

impl Drop for StateMachine {
    fn drop(&mut self) {
        let applied = *lock(&self.shared.group(self.partition).applied);
        tracing::debug!(partition = self.partition.0, ?applied, "state machine closed");
        self.shared.group(self.partition).machines.fetch_sub(1, Ordering::AcqRel);
    }
}
