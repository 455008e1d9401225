//! Holds the proposals of all leaders back for a moment, and asks the leaders what they have committed.
//!
//! A pause ends by itself, so a node that asks for one and dies stops nothing. Nothing may rely on a
//! pause: a leader may not have heard of it.

use std::sync::Arc;
use std::time::Duration;

use actors::request::Failure;
use engine::Partition;
use raft_store::NodeId;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::CancellationToken;

use super::Router;
use crate::peer::Kind;

/// What a node that takes a backup asks of a node.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub enum BackupAsk {
    /// Propose nothing for so many milliseconds.
    Pause(u32),
    /// Propose again.
    Resume,
    /// Say the last index that the partition has committed, as its leader.
    Committed,
}

/// Until when the leaders on this node propose nothing.
#[derive(Default)]
pub struct Pause(watch::Sender<Option<Instant>>);

impl Pause {
    /// Waits until there is no pause.
    pub async fn passed(&self) {
        let until = self.0.borrow().filter(|until| *until > Instant::now());
        if let Some(until) = until {
            // The pause is over in both cases.
            let _ = timeout_at(until, self.0.subscribe().wait_for(Option::is_none)).await;
        }
    }
}

impl Router {
    /// Asks every node for a pause, which lasts until `resume`, but no longer than `length`.
    pub(crate) fn pause_everywhere(self: &Arc<Self>, length: Duration, resume: &CancellationToken) {
        for node in self.links.members.roster().ids() {
            let (router, resume) = (self.clone(), resume.clone());
            // A task for each node, because a silent one must not keep the others waiting.
            tokio::spawn(async move {
                router.tell(node, BackupAsk::Pause(length.as_millis() as u32), length).await;
                resume.cancelled().await;
                router.tell(node, BackupAsk::Resume, length).await;
            });
        }
    }

    async fn tell(&self, node: NodeId, ask: BackupAsk, left: Duration) {
        let here = move || self.backup_here(Partition(0), ask);
        self.at(Partition(0), node, left, (Kind::Backup, &ask), here).await;
    }

    /// An index that covers everything which the partition had committed when this was called.
    pub(crate) async fn committed(
        &self,
        partition: Partition,
        until: Instant,
    ) -> Result<u64, Failure> {
        let ask = &BackupAsk::Committed;
        let attempt = |leader, left| {
            self.at(partition, leader, left, (Kind::Backup, ask), move || {
                self.backup_here(partition, *ask)
            })
        };
        self.at_leader(partition, until, true, attempt).await
    }

    /// Answers with an index of the group that is committed.
    pub(super) async fn backup_here(
        &self,
        partition: Partition,
        ask: BackupAsk,
    ) -> Result<u64, Failure> {
        let group = self.replica(partition)?;
        let until = match ask {
            BackupAsk::Pause(ms) => Some(Instant::now() + Duration::from_millis(ms.into())),
            BackupAsk::Resume => None,
            BackupAsk::Committed => {
                let reached = group.barrier.pass().await.map(|id| id.index);
                return reached.map_err(|_| Failure::NotLeader { leader: group.leader() });
            }
        };
        self.pause.0.send_replace(until);
        Ok(group.applied_index())
    }
}
