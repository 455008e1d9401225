//! Proposes records to one group. Records that wait go into one entry of the log.
//!
//! One entry is under way at a time. A record never waits for others to come: if no entry is under way,
//! it is proposed at once. The callers limit how many records wait.

use std::time::Duration;

use engine::Applied;
use openraft::errors::ClientWriteError;
use openraft::impls::ProgressResponder;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use crate::types::{LeaderId, NodeId, Payload, Raft};

/// Most records of one entry.
const ENTRY_RECORDS_MAX: usize = 256;
/// Most bytes of an entry with several records.
const ENTRY_BYTES_MAX: usize = 256 * 1024;
/// Longest wait of a record. After it the outcome is unknown.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Why a record was not acknowledged.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotCommitted {
    /// The leadership has ended. The next leader is named if it is known.
    #[error("another node leads")]
    NotLeader(Option<NodeId>),
    /// The record may still be applied later, or not.
    #[error("{0}")]
    Unknown(String),
}

/// Proposes records during one leadership. Its task ends with the last clone.
#[derive(Clone)]
pub struct Proposer(mpsc::UnboundedSender<Proposal>);

struct Proposal {
    record: Payload,
    until: Instant,
    answer: oneshot::Sender<Result<(u64, Applied), NotCommitted>>,
}

impl Proposer {
    /// Starts to propose for this leader. Must be called in a tokio runtime.
    #[must_use]
    pub fn spawn(raft: Raft, leader: LeaderId) -> Self {
        let (sender, waiting) = mpsc::unbounded_channel();
        tokio::spawn(run(raft, leader, waiting));
        Self(sender)
    }

    /// Makes one record durable on a majority. Returns the index of its entry, and what applying it
    /// answered.
    ///
    /// # Errors
    /// See [`NotCommitted`].
    pub async fn propose(&self, record: Payload) -> Result<(u64, Applied), NotCommitted> {
        let (answer, answered) = oneshot::channel();
        // If the task has ended, the answer is dropped, which is noticed below.
        let _ended = self.0.send(Proposal { record, until: Instant::now() + TIMEOUT, answer });
        answered.await.unwrap_or_else(|_| Err(unknown("the group stopped")))
    }
}

async fn run(raft: Raft, leader: LeaderId, mut queue: mpsc::UnboundedReceiver<Proposal>) {
    let mut left_over = None;
    loop {
        let first = match left_over.take() {
            Some(first) => Some(first),
            None => queue.recv().await,
        };
        let Some(Proposal { record, until, answer }) = first else { return };
        // Actors that have their command already decide first.
        tokio::task::yield_now().await;
        let (mut bytes, mut callers) = (record.0.to_vec(), vec![answer]);
        while callers.len() < ENTRY_RECORDS_MAX
            && let Ok(next) = queue.try_recv()
        {
            if bytes.len() + next.record.0.len() > ENTRY_BYTES_MAX {
                left_over = Some(next);
                break;
            }
            bytes.extend_from_slice(&next.record.0);
            callers.push(next.answer);
        }
        bytes.shrink_to_fit();
        let written =
            tokio::time::timeout_at(until, write(&raft, leader, Payload(bytes.into()))).await;
        let answers = match written.unwrap_or_else(|_| Err(unknown("no majority answered in time")))
        {
            Ok((_, applied)) if applied.is_empty() => {
                vec![Err(unknown("the state of the leader is damaged")); callers.len()]
            }
            Ok((index, applied)) => applied.into_iter().map(|it| Ok((index, it))).collect(),
            Err(error) => vec![Err(error); callers.len()],
        };
        for (caller, answer) in callers.into_iter().zip(answers) {
            // The caller may be gone.
            let _gone = caller.send(answer);
        }
    }
}

async fn write(
    raft: &Raft,
    leader: LeaderId,
    payload: Payload,
) -> Result<(u64, Vec<Applied>), NotCommitted> {
    let (responder, answer) = ProgressResponder::complete_only();
    raft.write(payload).with_leader(leader).responder(responder).await.map_err(unknown)?;
    match answer.await.map_err(|_| unknown("the group stopped"))? {
        Ok(written) => Ok((written.log_id.index, written.data)),
        Err(ClientWriteError::ForwardToLeader(to)) => Err(NotCommitted::NotLeader(to.leader_id)),
        Err(error) => Err(unknown(error)),
    }
}

fn unknown(why: impl ToString) -> NotCommitted {
    NotCommitted::Unknown(why.to_string())
}
