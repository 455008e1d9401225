//! What replicas show each other, and what this node has found by comparing them. Nothing is decided here.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Mutex, MutexGuard};

use engine::Partition;
use raft_store::{Mark, NodeId, Store};
use serde::{Deserialize, Serialize};

/// What a replica shows to the others.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Checksums {
    pub(crate) marks: Vec<Mark>,
    /// True if its rows came from another replica, and not all have agreed with them since.
    pub(crate) is_copy: bool,
}

/// What this node has found out about the other replicas of one partition.
#[derive(Default)]
pub struct Findings {
    found: Mutex<Comparison>,
    /// True while this node asks witnesses whether it may stop.
    pub(crate) is_stopping: AtomicBool,
}

/// The result of the comparisons so far.
#[derive(Debug, Clone, Default)]
pub struct Comparison {
    /// For each other member, the newest index at which it was compared, and whether it was the same.
    pub compared: BTreeMap<NodeId, (u64, bool)>,
    /// True if replicas differ, and this one is not part of a majority.
    pub is_disputed: bool,
    /// What the log has said last: who differs, and whether that is disputed.
    pub(crate) logged: (Vec<NodeId>, bool),
}

impl Checksums {
    pub(crate) fn of(store: &Store, partition: Partition) -> Self {
        // In this order, the marks of a copy never come without its note.
        Self { marks: store.reader(partition).marks(), is_copy: store.is_copy(partition) }
    }

    /// The checksum after the same entry as that of a mark.
    pub(crate) fn at(&self, own: &Mark) -> Option<u64> {
        self.marks.iter().find(|it| it.entry == own.entry).map(|it| it.checksum)
    }
}

impl Comparison {
    /// The members whose rows differ from those of this node.
    pub fn differing(&self) -> impl Iterator<Item = NodeId> {
        self.compared.iter().filter(|(_, (_, is_same))| !is_same).map(|(node, _)| *node)
    }

    /// Compares at the newest entry that both know.
    pub(crate) fn compare(&mut self, own: &Checksums, node: NodeId, other: &Checksums) {
        let same = |mark: &Mark| Some((mark.entry.index, other.at(mark)? == mark.checksum));
        if let Some(now) = own.marks.iter().rev().find_map(same) {
            let known = self.compared.entry(node).or_insert(now);
            // An older entry may be from before the difference.
            if now.0 >= known.0 {
                *known = now;
            }
        }
    }
}

impl Findings {
    pub fn found(&self) -> MutexGuard<'_, Comparison> {
        self.found.lock().expect("no code panics while it holds the findings")
    }
}
