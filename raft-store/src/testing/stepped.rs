//! What the simulation does with a store in place of its threads: see [`crate::Options::is_stepped`].

use std::collections::BTreeMap;
use std::io;

use engine::Partition;
use rocksdb::{Direction, IteratorMode};

use crate::keys;
use crate::store::Store;

impl Store {
    /// Writes, syncs and answers what the log of a stepped store has queued.
    pub fn sync_log(&self) {
        self.log.step();
    }

    /// Brings everything that is applied to disk.
    ///
    /// # Errors
    /// If the state can't be written.
    pub fn flush_state(&self) -> io::Result<()> {
        self.state.shared.flush()
    }

    /// Every row of a partition as it is stored, to compare small replicas.
    ///
    /// # Errors
    /// If the state can't be read.
    pub fn all_rows(&self, partition: Partition) -> io::Result<BTreeMap<Vec<u8>, Vec<u8>>> {
        let prefix = keys::group_prefix(partition);
        let mut rows = BTreeMap::new();
        for row in self.state.shared.db.iterator(IteratorMode::From(&prefix, Direction::Forward)) {
            let (key, value) = row.map_err(io::Error::other)?;
            if !key.starts_with(&prefix) {
                break;
            }
            rows.insert(key.into(), value.into());
        }
        Ok(rows)
    }
}
