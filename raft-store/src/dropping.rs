//! Adds partitions to a data folder, and gives up replicas that have moved to other nodes.
//!
//! A node that has given a replica up has forgotten entries that it once acknowledged. A replica that
//! lags may still count on its vote. So the vote stays, and so does a *floor*: an entry that was committed
//! after the node had left the group. The node supports no candidate whose log is older than that, not
//! even itself. It then votes as if it had kept its log.
//!
//! The log goes first, and then the rows. A crash in between leaves rows without a log, as one during
//! the installation of a snapshot does.

use std::io;
use std::sync::atomic::Ordering;

use engine::Partition;
use rocksdb::{WriteBatch, WriteOptions};

use crate::keys;
use crate::state::lock;
use crate::store::Store;
use crate::types::LogId;

impl Store {
    /// Makes room for so many partitions, for ever. The new ones are empty.
    ///
    /// # Errors
    /// If it can't be written. The node stops then.
    pub fn grow(&self, partitions: u16) -> io::Result<()> {
        let _one_at_a_time = lock(&self.remembering);
        let partitions = partitions.min(Partition::COUNT_MAX);
        if partitions > self.partitions() {
            self.put_synced(keys::GROWN, &partitions.to_be_bytes())?;
            self.log.shared.groups.count.raise(partitions);
        }
        Ok(())
    }

    /// True if it has an entry or a row of the partition.
    #[must_use]
    pub fn has_replica(&self, partition: Partition) -> bool {
        self.log.group(partition).lock().last.is_some()
            || self.reader(partition).applied().is_some()
    }

    /// The floor of a partition, if this node has ever given it up.
    #[must_use]
    pub fn floor(&self, partition: Partition) -> Option<LogId> {
        self.log.group(partition).lock().floor
    }

    /// Raises the floor of a node that has lost its disk, and with it the floors that it had.
    ///
    /// # Errors
    /// If it can't be written. The node stops then.
    pub fn raise_floor(&self, partition: Partition, floor: LogId) -> io::Result<()> {
        let floor = self.floor(partition).map_or(floor, |old| old.max(floor));
        self.put_synced(&keys::floor(partition), &crate::encode(&floor))?;
        let mut state = self.log.group(partition).lock();
        (state.floor, state.newest) = (state.floor.max(Some(floor)), state.newest.max(Some(floor)));
        Ok(())
    }

    fn put_synced(&self, key: &[u8], value: &[u8]) -> io::Result<()> {
        let (log, mut synced) = (&self.log.shared, WriteOptions::default());
        synced.set_sync(true);
        let written = log.db.put_opt(key, value, &synced);
        written.map_err(|error| log.failed(&format!("the log can't be written: {error}")))
    }

    /// True if this node may vote for a candidate whose log ends with this entry.
    #[must_use]
    pub fn may_support(&self, partition: Partition, last: Option<LogId>) -> bool {
        last >= self.floor(partition)
    }

    /// True while a state machine of the partition exists. It may outlive its group for a moment.
    #[must_use]
    pub fn is_in_use(&self, partition: Partition) -> bool {
        self.state.shared.group(partition).machines.load(Ordering::Acquire) > 0
    }

    /// Removes the log and the rows of a partition whose group has ended. `floor` is an entry that a leader
    /// had committed while this node was no member. False, and nothing is removed, if the log has a later
    /// entry: the node is a member again.
    ///
    /// # Errors
    /// If the partition is in use, or something can't be written. After the latter the node stops.
    pub async fn drop_replica(&self, partition: Partition, floor: LogId) -> io::Result<bool> {
        if self.is_in_use(partition) || self.damage().is_halted() {
            return Err(io::Error::other(format!("partition {partition} is in use or damaged")));
        }
        let (shared, snapshots) = (self.state.shared.clone(), self.snapshots.clone());
        if self.log.group(partition).lock().last.max(self.reader(partition).applied()) > Some(floor)
        {
            return Ok(false);
        }
        let had_replica = self.has_replica(partition);
        self.log.drop_group(partition, floor).await?;
        if !had_replica {
            return Ok(true);
        }
        let bytes = self.state_bytes(partition).values().sum();
        let dropped = self.state.shared.blocking(move || {
            // A checkpoint of the old rows must not become its snapshot afterwards.
            let _no_checkpoint = lock(&snapshots.building);
            let (start, mut batch) =
                (keys::group_prefix(partition).to_vec(), WriteBatch::default());
            batch.delete_range(&start, &keys::after_prefix(&start));
            shared.drop_rows(partition, batch, bytes)?;
            snapshots.forget(partition);
            Ok(true)
        });
        dropped.await?
    }
}
