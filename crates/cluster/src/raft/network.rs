//! Sends the messages of openraft to other nodes, as calls on their links.
//!
//! Entries are sent as soon as there are some. A request that only tells a follower how far the log
//! is committed waits for a moment, because under load the next entries tell it too. Its answer is
//! never invented: it is given after the follower has answered the request that replaced it,
//! because answers also prove that this node still leads.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::Partition;
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt};
use openraft::OptionalSend;
use openraft::base::{BoxFuture, BoxStream as RaftStream};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use raft_store::{Damage, LogId, NodeId, Peer, Snapshot, SnapshotData, TypeConfig, Vote};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::messages::{self, AppendEntriesResponse};
use super::snapshot::{self, Outgoing};
use crate::codec;
use crate::peer::{CallError, Kind, Links};

/// How long a follower may take to store entries. After that they are sent again.
const APPEND_TIMEOUT: Duration = Duration::from_secs(2);
/// Additional time for each MiB of a call, so that the largest record can pass a slow network.
const MIB_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a request without entries may wait for entries.
const NOTICE_DELAY: Duration = Duration::from_millis(10);

/// Connects one group to the other nodes.
#[derive(Clone)]
pub(crate) struct Network {
    pub(crate) partition: Partition,
    pub(crate) links: Arc<Links>,
    pub(crate) snapshot_timeout: Duration,
    pub(super) outgoing: Outgoing,
    pub(super) damage: Arc<Damage>,
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = ToPeer;

    async fn new_client(&mut self, target: NodeId, _: &Peer) -> ToPeer {
        ToPeer {
            partition: self.partition,
            links: self.links.clone(),
            target,
            snapshot_timeout: self.snapshot_timeout,
            outgoing: self.outgoing.clone(),
            damage: self.damage.clone(),
            sends_heartbeats: false,
        }
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, peer: &Peer) -> ToPeer {
        ToPeer { sends_heartbeats: true, ..self.new_client(target, peer).await }
    }
}

/// Connects one group to one other node.
pub(crate) struct ToPeer {
    partition: Partition,
    links: Arc<Links>,
    target: NodeId,
    snapshot_timeout: Duration,
    outgoing: Outgoing,
    pub(super) damage: Arc<Damage>,
    sends_heartbeats: bool,
}

impl ToPeer {
    /// openraft sends no heartbeat while another is under way, so a lost one is given up when the next is due.
    fn append_timeout(&self, option: &RPCOption) -> Duration {
        if self.sends_heartbeats { option.hard_ttl() } else { APPEND_TIMEOUT }
    }

    async fn append(
        &self,
        request: &AppendEntriesRequest<TypeConfig>,
        timeout: Duration,
    ) -> Answer {
        let response: AppendEntriesResponse = self.call(Kind::Append, request, timeout).await?;
        let senseless = || NetworkError::from_string("a conflict before the first entry").into();
        response.about(request).ok_or_else(senseless)
    }

    async fn call<Q: Serialize, A: DeserializeOwned>(
        &self,
        kind: Kind,
        request: &Q,
        timeout: Duration,
    ) -> Result<A, RPCError<TypeConfig>> {
        let payload = codec::encode(request);
        let timeout =
            timeout + MIB_TIMEOUT * u32::try_from(payload.len() >> 20).unwrap_or(u32::MAX);
        let answer = self.send(kind, payload, timeout).await.map_err(rpc_error)?;
        codec::decode(&answer).map_err(|text| RPCError::Network(NetworkError::from_string(text)))
    }

    pub(super) async fn send(
        &self,
        kind: Kind,
        payload: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, CallError> {
        let Some(link) = self.links.get(self.target) else {
            let reason = "it is no member".to_owned();
            return Err(CallError::Unreachable { node: self.target, reason });
        };
        link.call(kind, self.partition.0, payload, timeout).await
    }
}

/// The error for openraft: it repeats a lost call at once, and calls an unreachable node again
/// after a while.
pub(super) fn rpc_error(error: CallError) -> RPCError<TypeConfig> {
    match error {
        CallError::Lost { .. } => RPCError::Network(NetworkError::new(&error)),
        CallError::Unreachable { .. } | CallError::Refused { .. } => {
            RPCError::Unreachable(Unreachable::new(&error))
        }
    }
}

impl RaftNetworkV2<TypeConfig> for ToPeer {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Answer {
        self.append(&request, self.append_timeout(&option)).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<RaftStream<'s, Answer>, RPCError<TypeConfig>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        let timeout = self.append_timeout(&option);
        let appending =
            Appending { to: self, timeout, input, acked: None, ready: Vec::new(), ended: false };
        let answers: BoxStream<'s, _> = Box::pin(stream::unfold(appending, Appending::next));
        Box::pin(async move { Ok(answers) })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.call(Kind::Vote, &messages::VoteRequest::from(request), option.soft_ttl()).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.call(Kind::PreVote, &messages::VoteRequest::from(request), option.soft_ttl()).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let _sending = self.outgoing.begin();
        tokio::select! {
            closed = cancel => Err(StreamingError::Closed(closed)),
            sent = snapshot::send(self, vote, snapshot, self.snapshot_timeout) => sent,
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.call(Kind::TransferLeader, &request, option.soft_ttl()).await
    }
}

type Answer = Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>;

/// One session of replication to one follower. It has one request at a time.
struct Appending<'s, S> {
    to: &'s mut ToPeer,
    timeout: Duration,
    input: S,
    /// The last entry that the follower acknowledged in this session.
    acked: Option<LogId>,
    /// Answers that are ready, in reverse order.
    ready: Vec<Answer>,
    /// True if nothing more may be sent in this session.
    ended: bool,
}

impl<S> Appending<'_, S>
where
    S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin,
{
    async fn next(mut self) -> Option<(Answer, Self)> {
        if let Some(answer) = self.ready.pop() {
            return Some((answer, self));
        }
        if self.ended {
            return None;
        }
        let (request, replaced) = self.request().await?;
        let answer = self.to.append(&request, self.timeout).await;
        match &answer {
            Ok(Ok(acked)) => {
                self.ended = *acked != messages::last_entry(&request);
                self.acked = *acked;
                self.ready.push(answer);
                self.ready.extend(replaced.into_iter().rev().map(|acked| Ok(Ok(acked))));
            }
            Ok(Err(_)) | Err(_) => {
                self.ended = true;
                self.ready.push(answer);
            }
        }
        self.ready.pop().map(|answer| (answer, self))
    }

    /// The next request, and the answers for the requests that it replaces.
    async fn request(&mut self) -> Option<(AppendEntriesRequest<TypeConfig>, Vec<Option<LogId>>)> {
        let mut request = self.input.next().await?;
        let mut replaced = Vec::new();
        if !self.is_notice(&request) {
            return Some((request, replaced));
        }
        let until = Instant::now() + NOTICE_DELAY;
        while self.is_notice(&request) {
            match tokio::time::timeout_at(until, self.input.next()).await {
                Ok(Some(next)) => {
                    replaced.push(request.prev_log_id);
                    request = next;
                }
                Ok(None) | Err(_) => break,
            }
        }
        Some((request, replaced))
    }

    /// True for a request that only tells the follower how far the log is committed.
    fn is_notice(&self, request: &AppendEntriesRequest<TypeConfig>) -> bool {
        request.entries.is_empty() && self.acked.is_some() && request.prev_log_id == self.acked
    }
}
