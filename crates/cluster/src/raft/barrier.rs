//! Proves for reads that this node still leads. One round serves all reads that wait.
//!
//! A read may only use a round that began after the read arrived. A read that arrives during a
//! round waits for the next one. A lease is never used, because a paused process would answer with
//! old state.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use actors::ports::ProposeError;
use openraft::ReadPolicy;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::LinearizableReadError;
use raft_store::{LogId, Raft};
use tokio::sync::oneshot;

/// Longest time of one round. One task runs all rounds of a group, so a round without an end would
/// hold up every later read.
pub(super) const ROUND_TIMEOUT: Duration = Duration::from_secs(5);

type Reached = Result<LogId, ProposeError>;

/// The barrier of one group.
#[derive(Clone)]
pub struct Barrier {
    raft: Raft,
    queue: Arc<Mutex<Queue>>,
}

#[derive(Default)]
struct Queue {
    running: bool,
    waiting: Vec<oneshot::Sender<Reached>>,
}

impl Barrier {
    pub(crate) fn new(raft: Raft) -> Self {
        Self { raft, queue: Arc::default() }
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
        let linearizer = match self.raft.get_read_linearizer(ReadPolicy::ReadIndex).await {
            Ok(linearizer) => linearizer,
            Err(error) => {
                let leader = match error.into_api_error() {
                    Some(LinearizableReadError::ForwardToLeader(to)) => to.leader_id,
                    _ => None,
                };
                return Err(ProposeError::NotLeader { leader });
            }
        };
        let wanted = *linearizer.read_log_id().log_id();
        if linearizer.applied() < Some(&wanted) {
            self.wait_applied(wanted).await?;
        }
        Ok(wanted)
    }

    /// Waits until the state has come to `wanted`. openraft's `await_ready` compares only indexes,
    /// so it would wait on after a later leader has replaced that entry with a shorter log.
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
