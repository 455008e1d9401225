//! What a data folder remembers of the comparison of its replicas with others. It does not decide who is right.

use std::io;

use engine::Partition;

use crate::error::OpenError;
use crate::identity::{DIFFERS_FILE, write_note};
use crate::keys;
use crate::state::lock;
use crate::store::Store;

impl Store {
    /// Stops the node for good, because one of its replicas differs from the others.
    pub fn stop_as_different(&self, why: &str) {
        write_note(&self.folder, DIFFERS_FILE, why);
        self.fatal.refuse(OpenError::Differs(why.to_owned()));
    }

    /// True if the rows of a partition are a copy of another node's, and not confirmed yet. A copy has the
    /// faults of its source, so it proves nothing. In doubt, they are one.
    #[must_use]
    pub fn is_copy(&self, partition: Partition) -> bool {
        self.log.shared.db.get(keys::copy(partition)).map_or(true, |row| row.is_some())
    }

    /// Notes that the rows up to an index will be a copy. The next synced write of the log brings this to disk.
    ///
    /// # Errors
    /// If it can't be written. The node stops then.
    pub fn note_copy(&self, partition: Partition, index: u64) -> io::Result<()> {
        let _one_at_a_time = lock(&self.remembering);
        self.noted(self.log.shared.db.put(keys::copy(partition), index.to_be_bytes()))
    }

    /// Notes that all replicas agree at an index. That confirms a copy, unless the copy is newer.
    ///
    /// # Errors
    /// If it can't be written. The node stops then.
    pub fn confirm_copy(&self, partition: Partition, index: u64) -> io::Result<()> {
        let _one_at_a_time = lock(&self.remembering);
        let (db, key) = (&self.log.shared.db, keys::copy(partition));
        self.noted(db.get(key).and_then(|copied| match copied {
            Some(copied) if *copied <= *index.to_be_bytes().as_slice() => db.delete(key),
            _ => Ok(()),
        }))
    }

    fn noted(&self, written: Result<(), rocksdb::Error>) -> io::Result<()> {
        written
            .map_err(|error| self.log.shared.failed(&format!("the log can't be written: {error}")))
    }
}
