//! Who leads a partition, as far as this node knows.

use std::sync::atomic::{AtomicU64, Ordering};

use raft_store::NodeId;
use tokio::sync::watch;

#[derive(Default)]
pub struct KnownLeader {
    /// Counts changes of the leader, so that waiting requests look for it again.
    changes: watch::Sender<u64>,
    /// 0 if none is known.
    leader: AtomicU64,
    term: AtomicU64,
}

impl KnownLeader {
    pub fn get(&self) -> Option<NodeId> {
        Some(self.leader.load(Ordering::Acquire)).filter(|it| *it != 0)
    }

    /// The newest term that this node knows.
    pub(crate) fn term(&self) -> u64 {
        self.term.load(Ordering::Acquire)
    }

    pub(super) fn set(&self, leader: Option<NodeId>, term: u64) {
        self.suppose(leader);
        // Stored after the leader, so that a reader that sees the new term also sees its leader.
        self.term.store(term, Ordering::Release);
        self.changes.send_modify(|count| *count += 1);
    }

    /// Takes what an answer suggests. That wakes nobody, because it may be wrong.
    pub(super) fn suppose(&self, leader: Option<NodeId>) {
        self.leader.store(leader.unwrap_or(0), Ordering::Release);
    }

    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    /// Waits until another node than `leader` leads in a newer term than the present one.
    pub(crate) async fn succeeded(&self, leader: NodeId) {
        let (mut changes, since) = (self.changes(), self.term());
        while self.term() == since || self.get().is_none_or(|now| now == leader) {
            // The sender exists as long as this value.
            let _ = changes.changed().await;
        }
    }
}
