//! Proves for reads that this node still leads. One round serves all reads that wait.
//!
//! A read may only use a round that began after the read arrived. A read that arrives during a
//! round waits for the next one. A lease is never used, because a paused process would answer with
//! old state.
//!
//! A vote is on the disk before it counts. So if a majority still has the vote of this leader, no
//! later leader had been elected when the round began. That question wakes no group of another node.
//! Where it proves nothing, the heartbeats of openraft decide, which also depose an old leader.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use actors::ports::ProposeError;
use futures::StreamExt;
use futures::future::{BoxFuture, join, ready};
use futures::stream::FuturesUnordered;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::LinearizableReadError;
use openraft::{ReadPolicy, ServerState};
use raft_store::{LogId, NodeId, Raft, Vote};
use tokio::sync::oneshot;

/// Longest time of one round. One task runs all rounds of a group, so a round without an end would
/// hold up every later read.
pub(super) const ROUND_TIMEOUT: Duration = Duration::from_secs(5);

type Reached = Result<LogId, ProposeError>;

/// Gives the vote that another node has on its disk at some time after the call, if it answers.
pub(crate) type VoteOf = Arc<dyn Fn(NodeId) -> BoxFuture<'static, Option<Vote>> + Send + Sync>;

/// The barrier of one group.
#[derive(Clone)]
pub struct Barrier {
    raft: Raft,
    vote_of: VoteOf,
    queue: Arc<Mutex<Queue>>,
}

#[derive(Default)]
struct Queue {
    running: bool,
    waiting: Vec<oneshot::Sender<Reached>>,
}

impl Barrier {
    pub(crate) fn new(raft: Raft, vote_of: VoteOf) -> Self {
        Self { raft, vote_of, queue: Arc::default() }
    }

    /// Waits until everything that was acknowledged before the call is applied here. Returns the
    /// position, and the leader that proved it.
    ///
    /// # Errors
    /// If this node can't prove in time that it leads and has applied everything. A call waits for
    /// two rounds at most: the one that is under way, and its own.
    pub async fn pass(&self) -> Reached {
        let (sender, receiver) = oneshot::channel();
        let is_first = {
            let mut queue = self.lock();
            queue.waiting.push(sender);
            !std::mem::replace(&mut queue.running, true)
        };
        if is_first {
            // The rounds run in their own task, so that they go on if one caller goes away.
            tokio::spawn(self.clone().rounds());
        }
        receiver.await.unwrap_or(Err(ProposeError::NotLeader { leader: None }))
    }

    async fn rounds(self) {
        loop {
            // Reads that have arrived already join this round.
            tokio::task::yield_now().await;

            let waiting = {
                let mut queue = self.lock();
                if queue.waiting.is_empty() {
                    queue.running = false;
                    return;
                }
                std::mem::take(&mut queue.waiting)
            };
            // Callers treat it like a majority that does not answer: they ask again while they have time.
            let reached = tokio::time::timeout(ROUND_TIMEOUT, self.round())
                .await
                .unwrap_or(Err(ProposeError::NotLeader { leader: None }));
            for sender in waiting {
                // The caller may be gone.
                let _ = sender.send(reached.clone());
            }
        }
    }

    async fn round(&self) -> Reached {
        let wanted = match self.by_votes().await {
            Some(committed) => committed,
            None => self.by_heartbeats().await?,
        };
        self.wait_applied(wanted).await.map(|()| wanted)
    }

    /// The newest committed entry, if it is of this leadership and the votes show that it lasts.
    async fn by_votes(&self) -> Option<LogId> {
        let (vote, members) = {
            let metrics = self.raft.server_metrics();
            let seen = metrics.borrow_watched();
            (seen.state == ServerState::Leader).then(|| (seen.vote, seen.membership_config.clone()))
        }?;
        let (own, members_id) = (self.raft.node_id(), *members.log_id());
        let voters = match &members.membership().get_joint_config()[..] {
            [voters] if voters.contains(own) => voters,
            _ => return None,
        };
        let others = voters.iter().filter(|it| *it != own).map(|it| (self.vote_of)(*it));
        // Only the first answers count. To wait for better ones could mean to wait for a silent node.
        let first = FuturesUnordered::from_iter(others).take(voters.len() / 2);
        // The metrics may lag, so the group itself says whether they still hold.
        let committed = self.raft.with_raft_state(move |now| {
            let holds = now.server_state == ServerState::Leader
                && *now.vote_ref() == vote
                && *now.membership_state.effective().log_id() == members_id;
            now.local_committed().copied().filter(|it| holds && it.leader_id == vote.leader_id)
        });
        let (committed, agree) = join(committed, first.all(|it| ready(it == Some(vote)))).await;
        committed.ok()?.filter(|_| agree)
    }

    /// An entry that covers all that is committed, once a majority has answered a heartbeat.
    async fn by_heartbeats(&self) -> Reached {
        let linearizer = self.raft.get_read_linearizer(ReadPolicy::ReadIndex).await;
        linearizer.map(|it| *it.read_log_id().log_id()).map_err(|error| {
            let leader = match error.into_api_error() {
                Some(LinearizableReadError::ForwardToLeader(to)) => to.leader_id,
                _ => None,
            };
            ProposeError::NotLeader { leader }
        })
    }

    /// Waits until the state has come to `wanted`, or a later leader has replaced that entry with a shorter log.
    async fn wait_applied(&self, wanted: LogId) -> Result<(), ProposeError> {
        let mut metrics = self.raft.data_metrics();
        loop {
            let applied = metrics.borrow_and_update().last_applied;
            match applied.filter(|applied| *applied >= wanted) {
                Some(applied) if applied.index >= wanted.index => return Ok(()),
                Some(later) => {
                    return Err(ProposeError::NotLeader { leader: Some(later.leader_id.node_id) });
                }
                None => {}
            }
            let changed = metrics.changed().await;
            changed.map_err(|_| ProposeError::Unknown("the group has stopped".into()))?;
        }
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().expect("no code panics while it holds the queue")
    }
}
