//! The messages between nodes whose shape is ours and not openraft's. Nodes of 0.1.0 send and read them too.

use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult};
use raft_store::{LogId, TypeConfig, Vote};
use serde::{Deserialize, Serialize};

/// A candidate asks for a vote.
#[derive(Serialize, Deserialize)]
pub struct VoteRequest {
    pub(super) vote: Vote,
    pub(super) last_log_id: Option<LogId>,
    /// True if a leader has handed over to it. In a pre-vote, this asks whether the leader is gone.
    pub(super) leadership_transfer: bool,
}

impl From<openraft::raft::VoteRequest<TypeConfig>> for VoteRequest {
    fn from(it: openraft::raft::VoteRequest<TypeConfig>) -> Self {
        let leadership_transfer = it.leadership_transfer_from.is_some();
        Self { vote: it.vote, last_log_id: it.last_log_id, leadership_transfer }
    }
}

impl VoteRequest {
    /// The request for a group with this vote. A handover does not say which leader has made it, so it overrides the
    /// lease of any. No read rests on a lease.
    pub(super) fn for_group(self, own: Vote) -> openraft::raft::VoteRequest<TypeConfig> {
        openraft::raft::VoteRequest {
            vote: self.vote,
            last_log_id: self.last_log_id,
            leadership_transfer_from: self.leadership_transfer.then_some(own),
        }
    }
}

/// The answer of a follower to entries or a heartbeat.
#[derive(Serialize, Deserialize)]
pub enum AppendEntriesResponse {
    /// It has all entries.
    Success,
    /// It has them up to this one. No node sends this.
    PartialSuccess(Option<LogId>),
    /// It lacks the entry that they follow.
    Conflict,
    /// It knows of a later leader or candidate.
    HigherVote(Vote),
}

impl From<AppendResult<TypeConfig>> for AppendEntriesResponse {
    fn from(result: AppendResult<TypeConfig>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict { .. }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }
}

impl AppendEntriesResponse {
    /// What this says about a request. None for a conflict with no entry, which can't be.
    pub(super) fn about(
        self,
        request: &AppendEntriesRequest<TypeConfig>,
    ) -> Option<AppendResult<TypeConfig>> {
        Some(match self {
            Self::Success => Ok(last_entry(request)),
            Self::PartialSuccess(last) => Ok(last),
            Self::Conflict => {
                Err(AppendError::Conflict { log_id: request.prev_log_id?, hint: None })
            }
            Self::HigherVote(vote) => Err(AppendError::HigherVote(vote)),
        })
    }
}

/// The entry up to which a follower has the leader's log once it has taken a request.
pub(super) fn last_entry(request: &AppendEntriesRequest<TypeConfig>) -> Option<LogId> {
    request.entries.last().map(|entry| entry.log_id).or(request.prev_log_id)
}
