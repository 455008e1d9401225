//! What nodes had on their disks, as their peers remember it.
//!
//! A node may come back with an old copy of its folder, or its disk may have reported a sync that
//! did not happen. Such a node can't know what it has forgotten, because its folder looks complete.
//! Its peers can. This module only finds out; it does not decide what to do then.

use std::io;

use engine::Partition;
use rocksdb::WriteOptions;
use serde::{Deserialize, Serialize};

use crate::codec;
use crate::keys;
use crate::state::lock;
use crate::store::Store;
use crate::types::{LogId, NodeId, Vote};

/// What a node has, or had, on its disk of one group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Held {
    /// Its vote.
    pub vote: Option<Vote>,
    /// The newest entry that it ever had. Entries that a new leader cut off count too: the node did
    /// not forget them.
    pub newest: Option<LogId>,
}

impl Held {
    /// True if `before` has something newer. Then this is an older state of the same disk.
    #[must_use]
    pub fn is_older_than(&self, before: &Self) -> bool {
        self.vote < before.vote || self.newest < before.newest
    }

    /// Raises both fields to the newer of the two values.
    pub fn raise(&mut self, other: &Self) {
        if self.vote < other.vote {
            self.vote = other.vote;
        }
        self.newest = self.newest.max(other.newest);
    }

    /// Does the same for each group.
    pub fn raise_all(all: &mut Vec<Self>, other: &[Self]) {
        let groups = all.len().max(other.len());
        all.resize(groups, Self::default());
        for (held, other) in all.iter_mut().zip(other) {
            held.raise(other);
        }
    }
}

impl Store {
    /// What this node has on disk, by partition. These values never fall unless the node forgets
    /// something.
    #[must_use]
    pub fn held(&self) -> Vec<Held> {
        let groups = self.log.shared.groups.iter();
        let held = groups.map(|group| {
            let state = group.lock();
            Held { vote: state.vote, newest: state.newest }
        });
        held.collect()
    }

    /// The groups of which this node has less now than `before`.
    #[must_use]
    pub fn forgotten(&self, before: &[Held]) -> Vec<Partition> {
        let mut held = self.held();
        for (held, state) in held.iter_mut().zip(self.state.shared.groups.iter()) {
            // Installing a snapshot changes the state a moment before the log.
            held.newest = held.newest.max(*lock(&state.applied));
        }
        // It may have forgotten that partitions were added.
        held.resize(held.len().max(before.len()), Held::default());
        let compared = (0..).zip(held.iter().zip(before));
        let older = compared.filter(|(_, (held, before))| held.is_older_than(before));
        older.map(|(number, _)| Partition(number)).collect()
    }

    /// Remembers what another node has on its disk, if that is more than before. This needs no sync
    /// of its own: the next synced write of the log brings it to disk.
    ///
    /// If it can't be written. The node stops then.
    pub fn remember(&self, node: NodeId, held: &[Held]) -> io::Result<()> {
        self.fatal.check()?;
        let _one_at_a_time = lock(&self.remembering);
        let before = self.remembered(node)?;
        let mut now = before.clone();
        Held::raise_all(&mut now, held);
        if now == before {
            return Ok(());
        }
        let row = codec::encode(&now);
        let written =
            self.log.shared.db.put_opt(keys::peer_held(node), row, &WriteOptions::default());
        written
            .map_err(|error| self.log.shared.failed(&format!("the log can't be written: {error}")))
    }

    /// The most that another node is known to have had on its disk, by partition.
    ///
    /// # Errors
    /// If it can't be read.
    pub fn remembered(&self, node: NodeId) -> io::Result<Vec<Held>> {
        let row = self.log.shared.db.get(keys::peer_held(node)).map_err(io::Error::other)?;
        row.map_or_else(|| Ok(Vec::new()), |row| codec::decode(&row).map_err(io::Error::other))
    }
}
