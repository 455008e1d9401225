//! Asks other nodes for the votes on their disks. One call serves the barriers of all groups.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use engine::Partition;
use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use raft_store::{Held, NodeId};

use super::barrier::VoteOf;
use super::groups::Groups;
use super::voter::Voter;
use crate::codec;
use crate::peer::{Kind, Links};

/// After this time without an answer, a barrier tries heartbeats.
const TIMEOUT: Duration = Duration::from_millis(250);

/// What one node has on its disk, by partition. Empty if it has not answered.
type Votes = Arc<[Held]>;
type Unsent = BTreeMap<NodeId, Shared<BoxFuture<'static, Votes>>>;

/// The calls of one tenant.
pub(super) struct VoteCalls {
    links: Arc<Links>,
    /// Only a call that has not been sent may be joined, because its answer must be newer than the read.
    unsent: Mutex<Unsent>,
}

impl VoteCalls {
    pub(super) fn new(links: Arc<Links>) -> Arc<Self> {
        Arc::new(Self { links, unsent: Mutex::default() })
    }

    /// What the barrier of one partition asks with.
    pub(super) fn of(self: &Arc<Self>, partition: Partition) -> VoteOf {
        let (calls, at) = (self.clone(), usize::from(partition.0));
        Arc::new(move |node| calls.join(node).map(move |votes| votes.get(at)?.vote).boxed())
    }

    fn join(self: &Arc<Self>, node: NodeId) -> Shared<BoxFuture<'static, Votes>> {
        let begin = || tokio::spawn(self.clone().send(node)).map(Result::unwrap_or_default);
        self.unsent().entry(node).or_insert_with(|| begin().boxed().shared()).clone()
    }

    async fn send(self: Arc<Self>, node: NodeId) -> Votes {
        // The other partitions of the same list join meanwhile.
        tokio::task::yield_now().await;
        self.unsent().remove(&node);
        let Some(link) = self.links.get(node).filter(|it| !it.is_of_first_release()) else {
            return Votes::default();
        };
        let answer = link.call(Kind::Votes, 0, Bytes::new(), TIMEOUT).await;
        answer.ok().and_then(|it| codec::decode::<Vec<_>>(&it).ok()).unwrap_or_default().into()
    }

    fn unsent(&self) -> MutexGuard<'_, Unsent> {
        self.unsent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Answers [`Kind::Votes`], for the groups that would also answer a heartbeat. Any other vote may be
/// older than one that this node has given: after the loss of a disk, only replicas catch up.
pub(crate) fn tell_votes(groups: &Groups, voter: &Voter) -> Bytes {
    let told = (0..).map(Partition).zip(groups.store().held()).map(|(partition, held)| {
        if voter.votes() && groups.replica(partition).is_some() { held } else { Held::default() }
    });
    codec::encode(&Vec::from_iter(told))
}
