//! Asks the nodes that hold a partition for what this node would read from its own replica, and answers them.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use actors::request::Failure;
use bytes::Bytes;
use engine::{Partition, Upload};
use raft_store::{Cutting, ListedItem, LogPoint, NodeId};
use reads::tagged::{self, encode_answer};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use uuid::Uuid;

use super::{Attempt, Router, answered, unavailable};
use crate::members::Layout;
use crate::peer::{Call, Kind};
use crate::raft::Group;

/// Longest wait for one holder, beside the time that the question itself may wait.
pub(super) const HOLDER_TIMEOUT: Duration = Duration::from_secs(3);

/// The payload of [`Kind::Replica`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) enum ReplicaAsk {
    /// The newest layout. Only the leader of partition 0 answers.
    Layout,
    /// Waits until this index is applied, but not for more than so many milliseconds. Answers whether it is.
    Applied(u64, u64),
    /// These rows as tasks with their versions, once this index is applied.
    Tasks(Vec<ListedItem>, u64),
    /// What has changed behind an index, up to so many steps.
    Changes(Option<u64>, usize),
    /// The entry at an index.
    Point(u64),
    /// The first entries after one index and up to another.
    Entries(u64, u64),
    /// Freezes the rows once this index is applied, and lends them under this id.
    Lend(Uuid, u64),
    /// The next piece of lent rows. True if their keys choose where it ends.
    Piece(Uuid, bool),
    /// Prolongs a loan, or ends it.
    Keep(Uuid, bool),
}

/// Committed entries of one partition, in the form in which they are shipped.
#[derive(Serialize, Deserialize)]
pub struct Entries {
    pub written: Bytes,
    /// The last of them.
    pub end: LogPoint,
    /// The uploads in S3 that they may complete.
    pub uploads: Vec<Upload>,
}

impl Router {
    /// A node that knows the leader of a partition of which this node has no steady replica.
    pub(super) fn any_holder(&self, partition: Partition) -> Option<NodeId> {
        let holders =
            self.groups.steady(partition).is_none().then(|| self.groups.holders(partition))?;
        Some(holders[self.turn.fetch_add(1, Ordering::Relaxed).checked_rem(holders.len())?])
    }

    /// Asks one holder after the other until one has answered. Returns which one it was. If one has called
    /// the question invalid, that is the error.
    pub(super) async fn at_holder<T, F>(
        &self,
        partition: Partition,
        attempt: impl Fn(NodeId) -> F,
    ) -> Result<(NodeId, T), Failure>
    where
        F: Future<Output = Attempt<T>>,
    {
        let (mut holders, leader) =
            (self.groups.holders(partition), self.groups.known(partition).get());
        // The leader is the first to apply an entry.
        holders.sort_by_key(|it| (!self.accounts.reaches(*it), Some(*it) != leader));
        let mut failure = unavailable(format!("no node that holds partition {partition} answers"));
        for node in holders {
            match attempt(node).await {
                Attempt::Done(Ok(answer)) => return Ok((node, answer)),
                Attempt::Done(Err(invalid @ Failure::Invalid { .. })) => failure = invalid,
                Attempt::Done(Err(refusal)) => return Err(refusal),
                Attempt::ElseWhere(_) | Attempt::Unknown(_) => {}
            }
        }
        Err(failure)
    }

    pub(super) async fn ask_holder<T: DeserializeOwned>(
        &self,
        partition: Partition,
        ask: &ReplicaAsk,
    ) -> Result<(NodeId, T), Failure> {
        let waits = if let ReplicaAsk::Applied(_, ms) = ask { *ms } else { 0 };
        let left = HOLDER_TIMEOUT + Duration::from_millis(waits);
        self.at_holder(partition, |node| self.ask_replica((node, partition), ask, left)).await
    }

    pub(super) async fn ask_replica<T: DeserializeOwned>(
        &self,
        (node, partition): (NodeId, Partition),
        ask: &ReplicaAsk,
        left: Duration,
    ) -> Attempt<T> {
        let forwarded =
            self.forward(node, Kind::Replica, partition, tagged::encode(ask).into(), left);
        answered(forwarded.await, |it| tagged::decode(it))
    }

    /// A layout that is at least as new as every one that was committed when this was called.
    pub async fn newest_layout(&self) -> Result<Arc<Layout>, Failure> {
        if self.links.has_first_release() {
            return Ok(self.groups.layout());
        }
        let (first, ask) = (Partition(0), &ReplicaAsk::Layout);
        let attempt = |leader, left| {
            self.at(first, leader, left, (Kind::Replica, ask), move || self.layout_here())
        };
        let until = Instant::now() + self.config.request_timeout();
        self.groups.hear(&self.at_leader(first, until, true, attempt).await?);
        Ok(self.groups.layout())
    }

    async fn layout_here(&self) -> Result<Arc<Layout>, Failure> {
        let first = &self.groups.first;
        first.barrier.pass().await.map_err(|_| Failure::NotLeader { leader: first.leader() })?;
        self.groups.refresh().map_err(unavailable)
    }

    /// The entry of a partition at a committed index. The error is `Invalid` if no log has it any more.
    pub async fn log_point(&self, partition: Partition, index: u64) -> Result<LogPoint, Failure> {
        self.own_or_other(partition, point_here(self, partition, index), &ReplicaAsk::Point(index))
            .await
    }

    /// The same for the first entries after one index and up to a higher one.
    pub async fn entries(
        &self,
        partition: Partition,
        after: u64,
        last: u64,
    ) -> Result<Entries, Failure> {
        let ask = ReplicaAsk::Entries(after, last);
        self.own_or_other(partition, entries_here(self, partition, after, last), &ask).await
    }

    /// A replica that has just moved here lacks the older entries.
    async fn own_or_other<T: DeserializeOwned>(
        &self,
        partition: Partition,
        own: impl Future<Output = Result<T, Failure>>,
        ask: &ReplicaAsk,
    ) -> Result<T, Failure> {
        match own.await {
            Err(_) if self.groups.layout().revision > 0 => {
                Ok(self.ask_holder(partition, ask).await?.1)
            }
            own => own,
        }
    }

    /// The steady replica of a partition on this node, once it has applied an index.
    pub(super) async fn reached(
        &self,
        partition: Partition,
        index: u64,
    ) -> Result<Arc<Group>, Failure> {
        let group = self.groups.steady(partition).ok_or(Failure::NotLeader { leader: None })?;
        let has_it = group.wait_applied(index, Instant::now() + HOLDER_TIMEOUT / 2).await;
        has_it
            .then_some(group)
            .ok_or_else(|| unavailable(format!("this node is behind in partition {partition}")))
    }

    /// Answers [`Kind::Replica`].
    pub(super) async fn serve_replica(self: &Arc<Self>, call: &Call) -> Result<Vec<u8>, String> {
        let partition = Partition(call.partition);
        Ok(match tagged::decode(&call.payload)? {
            ReplicaAsk::Layout => encode_answer(&self.layout_here().await),
            ReplicaAsk::Applied(index, ms) => {
                let group = self.groups.steady(partition).ok_or("the partition has moved")?;
                let applied = group.wait_applied(index, Instant::now() + Duration::from_millis(ms));
                encode_answer(&Ok(self
                    .draining
                    .run_until_cancelled(applied)
                    .await
                    .ok_or("the node stops")?))
            }
            ReplicaAsk::Tasks(items, index) => {
                let group = self.reached(partition, index).await;
                let tasks = |it: Arc<Group>| {
                    self.reads.tasks_with_versions(items.iter().map(|item| (&it.reader, item)))
                };
                encode_answer(&group.and_then(tasks))
            }
            ReplicaAsk::Changes(from, steps_max) => {
                encode_answer(&self.changes_here(partition, from, steps_max).await)
            }
            ReplicaAsk::Point(index) => encode_answer(&point_here(self, partition, index).await),
            ReplicaAsk::Entries(after, last) => {
                encode_answer(&entries_here(self, partition, after, last).await)
            }
            ReplicaAsk::Lend(id, index) => encode_answer(&self.lend(id, partition, index).await),
            ReplicaAsk::Piece(id, by_keys) => {
                let cutting = if by_keys { Cutting::ByKeys } else { Cutting::BySize };
                encode_answer(&self.loans.piece(id, cutting).await)
            }
            ReplicaAsk::Keep(id, goes_on) => encode_answer(&Ok(self.loans.keep(id, goes_on))),
        })
    }
}

fn purged(error: impl ToString) -> Failure {
    Failure::Invalid { message: error.to_string() }
}

async fn point_here(
    router: &Router,
    partition: Partition,
    index: u64,
) -> Result<LogPoint, Failure> {
    let group = router.groups.steady(partition).ok_or(Failure::NotLeader { leader: None })?;
    if router.groups.layout().revision > 0 {
        router.reached(partition, index).await?;
    }
    group.store.log_point(partition, index).await.map_err(purged)
}

async fn entries_here(
    router: &Router,
    partition: Partition,
    after: u64,
    last: u64,
) -> Result<Entries, Failure> {
    let group = router.reached(partition, last).await?;
    let (stretch, mut written) =
        (group.store.stretch(partition, after, last).await.map_err(purged)?, Vec::new());
    stretch.write_to(&mut written).map_err(purged)?;
    let has_uploads = partition.0 == 0 && !router.config.files.s3_url.is_empty();
    let uploads = if has_uploads { stretch.uploads() } else { Vec::new() };
    Ok(Entries { written: written.into(), end: stretch.end, uploads })
}
