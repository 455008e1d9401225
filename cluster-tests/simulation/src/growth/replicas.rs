//! Opens, founds and drops the replicas of a node as `raft/replicas.rs` does, and lets a new node catch
//! up as `raft/founding.rs` does.

use std::sync::Arc;
use std::time::Duration;

use engine::Partition;
use futures::future::join_all;
use raft_store::{LogId, Peer};
use tokio::time::{Instant, sleep};

use super::layout::Layout;
use super::{DROPS, PAUSE};
use crate::node::{Group, Node};

/// Each founder of a partition leaves so much time to the one before it.
const FOUNDER_WAIT: Duration = Duration::from_secs(1);
/// Longest wait until the state machine of a closed group has ended.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Longest wait of a new node for an entry, before it asks again.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);

impl Node {
    pub(super) async fn keep_replicas(self: Arc<Self>) {
        loop {
            sleep(PAUSE).await;
            let Ok(layout) = self.refresh() else { continue };
            self.open_replicas().await;
            for partition in (layout.partitions()..layout.planned()).map(Partition) {
                self.found(partition, &layout).await;
            }
            let mut leaving = self.replicas();
            leaving.retain(|it| !layout.of(it.partition).names(self.id));
            let asked = Vec::from_iter(leaving.iter().map(|it| self.standing(it.partition)));
            for (group, standing) in leaving.iter().zip(join_all(asked).await) {
                if let Some(it) = standing.filter(|it| !it.members.contains(&self.id)) {
                    self.drop_replica(group, it.committed).await;
                }
            }
        }
    }

    /// Opens the replicas that the layout names or the disk has. Those that may stand for election do.
    pub(crate) async fn open_replicas(self: &Arc<Self>) {
        let (Ok(layout), store) = (self.refresh(), &self.store) else { return };
        // The store reports a failure by itself.
        let _reported = store.grow(layout.planned());
        for partition in (0..store.partitions()).map(Partition) {
            let is_named = partition.0 < layout.planned() && layout.of(partition).names(self.id);
            let is_closed = self.replica(partition).is_none() && !store.is_in_use(partition);
            if is_closed && (is_named || store.has_replica(partition)) {
                if store.floor(partition).is_some() {
                    self.world.lock().count("growth: replicas opened above a floor", 1);
                }
                Box::pin(self.open_replica(partition)).await;
            }
        }
        for group in self.replicas() {
            group.raft.runtime_config().elect(self.votes(self.id) && self.may_stand(&group));
        }
    }

    /// Every founder may write the first entry, because all name the same voters.
    async fn found(&self, partition: Partition, layout: &Layout) {
        let founders = &layout.of(partition).now;
        if let Some(rank) = founders.iter().position(|it| *it == self.id)
            && let Some(group) = self.replica(partition)
            && group.since.elapsed() >= FOUNDER_WAIT * rank as u32
            && self.votes(self.id)
            && self.store.floor(partition).is_none()
            && !group.raft.is_initialized().await.unwrap_or(true)
        {
            let members = founders.iter().map(|it| (*it, Peer::default()));
            // Another founder may have been faster.
            let _late = group.raft.initialize(std::collections::BTreeMap::from_iter(members)).await;
        }
    }

    /// If the replica stays, the next look opens it again.
    async fn drop_replica(&self, group: &Group, floor: LogId) {
        let (partition, until) = (group.partition, Instant::now() + CLOSE_TIMEOUT);
        self.close_replica(group).await;
        while self.store.is_in_use(partition) && Instant::now() < until {
            sleep(PAUSE / 20).await;
        }
        let dropped = self.store.drop_replica(partition, floor).await;
        let mut world = self.world.lock();
        world.note(&format!("node {} drops {partition} at {floor}: {dropped:?}", self.id));
        world.count(DROPS, u64::from(dropped.is_ok_and(|it| it)));
    }

    /// Gives a new node the right to vote, once it has caught up.
    pub(super) async fn earn_vote(self: Arc<Self>) {
        while !self.votes(self.id) && self.catch_up().await.is_none() {
            sleep(PAUSE / 2).await;
        }
        self.world.lock().growth.newcomers.remove(&self.id);
    }

    /// Waits for what the leaders of its groups have committed. In the other groups it gets a floor.
    async fn catch_up(&self) -> Option<()> {
        let mut partition = Partition(0);
        while partition.0 < self.refresh().ok()?.planned() {
            let layout = self.layout();
            if partition.0 < layout.partitions() || layout.of(partition).names(self.id) {
                let standing = self.standing(partition).await?;
                self.store.grow(layout.planned()).ok()?;
                if partition.0 == 0 || standing.members.contains(&self.id) {
                    let (group, index) = (self.replica(partition)?, standing.committed.index);
                    let wait = group.raft.wait(Some(CATCH_UP_TIMEOUT));
                    wait.applied_index_at_least(Some(index), "it catches up").await.ok()?;
                } else {
                    self.store.raise_floor(partition, standing.committed).ok()?;
                }
            }
            partition.0 += 1;
        }
        Some(())
    }
}
