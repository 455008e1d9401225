//! The one thread that writes the log of every group.
//!
//! It takes everything that is queued, makes one batch of it, syncs once, and answers in order. It
//! never waits for a batch to fill. A truncation or purge is a batch of its own, because it needs
//! the checksum of an entry that must be on disk first. After a failed write it writes nothing
//! more, and answers everything with the failure.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::time::Instant;

use engine::Partition;
use rocksdb::{WriteBatch, WriteOptions};

use super::LogShared;
use super::entry;
use super::group::Group;
use super::queue::Write;
use super::recover::PurgedRow;
use super::watermark::{Mark, Watermark};
use crate::codec;
use crate::keys;
use crate::options::FaultPoint;
use crate::types::LogId;

/// What the writer knows about one group.
#[derive(Clone, Copy, Default)]
struct Chain {
    /// Checksum that the next entry builds on.
    checksum: u32,
    /// The newest entry of the current batch, until the watermark has it.
    unmarked: Option<Mark>,
    /// The mark in the watermark file.
    marked: Option<Mark>,
}

/// The writer thread.
pub(super) struct Writer {
    shared: Arc<LogShared>,
    watermark: Watermark,
    chains: Vec<Chain>,
    synced: WriteOptions,
    scratch: Vec<u8>,
}

/// What a batch has done once it is synced.
#[derive(Default)]
struct Counts {
    entries: u64,
    bytes: u64,
}

impl Writer {
    pub(super) fn new(shared: Arc<LogShared>, watermark: Watermark, chains: Vec<u32>) -> Self {
        let mut synced = WriteOptions::default();
        synced.set_sync(!planted::is(planted::Bug::NoFsync));
        let chains = chains.into_iter().map(|checksum| Chain { checksum, ..Chain::default() });
        let mut chains = Vec::from_iter(chains);
        chains.resize(Partition::COUNT_MAX.into(), Chain::default());
        Self { shared, watermark, chains, synced, scratch: Vec::with_capacity(4096) }
    }

    /// Writes until the queue is closed and empty.
    pub(super) fn run(mut self) {
        let mut taken = VecDeque::new();
        while self.round(&mut taken) {}
        self.write_committed();
    }

    /// Waits for writes, and writes all that are queued. False if the queue is closed and empty.
    pub(super) fn round(&mut self, taken: &mut VecDeque<Write>) -> bool {
        let is_open = self.shared.queue.take(taken);
        while !taken.is_empty() {
            let batch = self.next_batch(taken);
            self.write(batch);
        }
        is_open
    }

    /// Takes the writes of the next batch from the front of `taken`.
    fn next_batch(&self, taken: &mut VecDeque<Write>) -> Vec<Write> {
        let mut batch = Vec::with_capacity(taken.len());
        let mut bytes = 0;
        while let Some(write) = taken.front() {
            let alone = !matches!(write, Write::Append { .. } | Write::Vote { .. });
            bytes += write.bytes();
            let full = bytes > self.shared.options.write_batch_bytes_max;
            if !batch.is_empty() && (alone || full) {
                break;
            }
            batch.extend(taken.pop_front());
            if alone {
                break;
            }
        }
        batch
    }

    /// Writes one batch and answers it.
    fn write(&mut self, writes: Vec<Write>) {
        let result = self.try_write(&writes);
        if result.is_ok() {
            self.note_flushed(&writes);
        }
        for write in writes {
            let answer = match &result {
                Ok(()) => Ok(()),
                Err(reason) => Err(io::Error::other(reason.clone())),
            };
            match write {
                Write::Append { done, .. } => done.io_completed(answer),
                Write::Vote { group, vote, done } => {
                    if answer.is_ok() {
                        group.lock().vote = Some(vote);
                    }
                    // The receiver may be gone together with its group.
                    let _ = done.send(answer);
                }
                Write::Truncate { done, .. } | Write::Drop { done, .. } => {
                    let _ = done.send(answer);
                }
                Write::Purge { .. } => {}
            }
        }
    }

    fn try_write(&mut self, writes: &[Write]) -> Result<(), String> {
        self.shared.fatal.check().map_err(|error| error.to_string())?;
        self.build_and_sync(writes).map_err(|error| {
            let reason = format!("the log can't be written: {error}");
            self.shared.failed(&reason);
            reason
        })
    }

    fn build_and_sync(&mut self, writes: &[Write]) -> Result<(), String> {
        let mut batch = WriteBatch::default();
        let mut counts = Counts::default();
        for write in writes {
            match write {
                Write::Append { group, entries, .. } => {
                    self.add_entries(group, entries, &mut batch, &mut counts);
                }
                Write::Vote { group, vote, .. } => {
                    batch.put(keys::vote(group.partition), codec::encode(vote));
                }
                Write::Truncate { group, from, end, .. } => {
                    self.add_truncation(group, *from, *end, &mut batch)?;
                }
                Write::Drop { group, floor, .. } => self.add_drop(group, *floor, &mut batch)?,
                Write::Purge { group, start, upto, whole } => {
                    let checksum = self.add_purge(group.partition, *start, *upto, &mut batch)?;
                    // After the last entry, the chain goes on from the checksum in this row.
                    if *whole {
                        self.chains[usize::from(group.partition.0)].checksum = checksum;
                    }
                }
            }
        }
        if let Some(reason) = self.shared.options.fault(FaultPoint::LogWrite) {
            return Err(reason);
        }
        let since = Instant::now();
        self.shared.db.write_opt(batch, &self.synced).map_err(rocksdb::Error::into_string)?;
        self.mark(writes).map_err(|error| format!("the watermark: {error}"))?;
        self.shared.figures.count(counts.entries, counts.bytes, since.elapsed());
        Ok(())
    }

    fn add_entries(
        &mut self,
        group: &Group,
        entries: &[crate::types::Entry],
        batch: &mut WriteBatch,
        counts: &mut Counts,
    ) {
        let chain = &mut self.chains[usize::from(group.partition.0)];
        for entry in entries {
            let index = entry.log_id.index;
            chain.checksum = entry::encode(entry, chain.checksum, &mut self.scratch);
            chain.unmarked = Some(Mark { index, checksum: chain.checksum });
            batch.put(keys::entry(group.partition, index), &self.scratch);
            counts.bytes += self.scratch.len() as u64;
        }
        counts.entries += entries.len() as u64;
        if let Some(last) = entries.last()
            && let Some(committed) = take_committed(group, last.log_id.index)
        {
            batch.put(keys::committed(group.partition), codec::encode(&committed));
        }
    }

    /// Cuts off the end of a log. The watermark is lowered and synced first, so that after a crash
    /// in between a correct log does not look as if it had lost entries. The newest entry so far is
    /// written down, so that nobody takes this node for one that forgot entries.
    fn add_truncation(
        &mut self,
        group: &Group,
        from: u64,
        end: u64,
        batch: &mut WriteBatch,
    ) -> Result<(), String> {
        let partition = group.partition;
        let mark = match from.checked_sub(1) {
            Some(index) => {
                let checksum = self.checksum_at(partition, index)?;
                checksum.map(|checksum| Mark { index, checksum })
            }
            None => None,
        };
        let checksum = mark.map_or(0, |mark| mark.checksum);
        self.chains[usize::from(partition.0)] = Chain { checksum, unmarked: None, marked: mark };
        self.watermark
            .write(partition, mark)
            .and_then(|()| self.watermark.sync())
            .map_err(|error| format!("the watermark: {error}"))?;
        if let Some(newest) = group.lock().newest {
            batch.put(keys::cut(partition), codec::encode(&newest));
        }
        for index in from..end {
            batch.delete(keys::entry(partition, index));
        }
        Ok(())
    }

    /// Cuts off the whole log, with all that is known about it but the vote.
    fn add_drop(
        &mut self,
        group: &Group,
        floor: LogId,
        batch: &mut WriteBatch,
    ) -> Result<(), String> {
        let partition = group.partition;
        self.add_truncation(group, 0, 0, batch)?;
        batch.delete_range(keys::entry(partition, 0), keys::entry(partition, u64::MAX));
        for key in [keys::purged, keys::committed, keys::copy] {
            batch.delete(key(partition));
        }
        batch.put(keys::floor(partition), codec::encode(&floor));
        Ok(())
    }

    /// Cuts off the beginning of a log. Returns the checksum that the chain goes on from.
    fn add_purge(
        &self,
        partition: Partition,
        start: u64,
        upto: LogId,
        batch: &mut WriteBatch,
    ) -> Result<u32, String> {
        // A purge past the end comes after a snapshot was installed: a new chain begins there.
        let checksum = self.checksum_at(partition, upto.index)?.unwrap_or(0);
        let row: PurgedRow = (upto, checksum);
        batch.put(keys::purged(partition), codec::encode(&row));
        let end = upto.index.saturating_add(1);
        if start < end {
            batch.delete_range(keys::entry(partition, start), keys::entry(partition, end));
        }
        Ok(checksum)
    }

    /// Checksum of a stored entry, or of the last purged one if `index` is its index.
    fn checksum_at(&self, partition: Partition, index: u64) -> Result<Option<u32>, String> {
        let stored = self.shared.db.get_pinned(keys::entry(partition, index));
        if let Some(bytes) = stored.map_err(rocksdb::Error::into_string)? {
            return entry::decode(index, &bytes).map(|stored| Some(stored.checksum));
        }
        let purged = self.shared.db.get_pinned(keys::purged(partition));
        match purged.map_err(rocksdb::Error::into_string)? {
            None => Ok(None),
            Some(bytes) => {
                let row: PurgedRow = codec::decode(&bytes).map_err(|error| error.to_string())?;
                Ok((row.0.index == index).then_some(row.1))
            }
        }
    }

    /// Writes the newest synced entry of each group in the batch to the watermark.
    fn mark(&mut self, writes: &[Write]) -> io::Result<()> {
        for write in writes {
            let Write::Append { group, .. } = write else { continue };
            let chain = &mut self.chains[usize::from(group.partition.0)];
            if let Some(mark) = chain.unmarked.take()
                && chain.marked != Some(mark)
            {
                self.watermark.write(group.partition, Some(mark))?;
                chain.marked = Some(mark);
            }
        }
        Ok(())
    }

    fn note_flushed(&self, writes: &[Write]) {
        let options = &self.shared.options;
        for write in writes {
            match write {
                Write::Append { group, entries, truncations, .. } => {
                    let Some(last) = entries.last() else { continue };
                    let mut state = group.lock();
                    state.flushed(last.log_id, *truncations);
                    state.trim(options.tail_entries_max, options.tail_bytes_max);
                }
                Write::Purge { group, upto, .. } => {
                    let mut state = group.lock();
                    state.newest = state.newest.max(Some(*upto));
                }
                Write::Drop { group, floor, .. } => group.lock().drop_all(*floor),
                Write::Vote { .. } | Write::Truncate { .. } => {}
            }
        }
    }

    /// Writes the committed log ids that were part of no batch. They are only a hint, so they are
    /// not synced.
    fn write_committed(&self) {
        if self.shared.fatal.is_raised() {
            return;
        }
        let mut batch = WriteBatch::default();
        for group in self.shared.groups.iter() {
            if let Some(committed) = take_committed(group, u64::MAX) {
                batch.put(keys::committed(group.partition), codec::encode(&committed));
            }
        }
        if let Err(error) = self.shared.db.write_opt(batch, &self.synced) {
            self.shared.fatal.raise(&format!("the log can't be written: {error}"));
        }
    }
}

/// The group's committed log id, if it is new and `index`, which is being written, has reached it.
fn take_committed(group: &Group, index: u64) -> Option<LogId> {
    let mut state = group.lock();
    let committed = state.committed.filter(|id| state.committed_dirty && id.index <= index)?;
    state.committed_dirty = false;
    Some(committed)
}
