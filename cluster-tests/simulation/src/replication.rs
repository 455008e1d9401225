//! Sends the messages of openraft over the simulated network.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use engine::Partition;
use openraft::OptionalSend;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use raft_store::{
    NodeId, Peer, Raft, Snapshot, SnapshotChunk, SnapshotData, SnapshotMeta, TypeConfig, Vote,
};

use crate::append;
use crate::barrier::VoteOf;
use crate::network::{self, Serve, Unanswered, serve};
use crate::node::{NOT_HERE, Node};
use crate::report::Violation;
use crate::world::World;

/// How long another node may take to answer.
const TIMEOUT: Duration = Duration::from_millis(500);
const TOO_OLD: &str = "the candidate lacks entries that this node once had";

type Called<T> = Result<T, RPCError<TypeConfig>>;

/// The link of one group to another node. It also makes the links to further nodes.
#[derive(Clone)]
pub(crate) struct Links {
    pub(crate) world: World,
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) partition: Partition,
}

impl RaftNetworkFactory<TypeConfig> for Links {
    type Network = Self;

    async fn new_client(&mut self, to: NodeId, _: &Peer) -> Self {
        Self { to, ..self.clone() }
    }
}

impl Links {
    /// How the barrier of this group asks the other nodes.
    pub(crate) fn vote_of(&self) -> VoteOf {
        let links = self.clone();
        Arc::new(move |to| {
            let link = Self { to, ..links.clone() };
            let work = serve(link.partition, |node, partition| async move {
                node.replica(partition).ok_or(NOT_HERE)?;
                node.store.held()[usize::from(partition.0)].vote.ok_or(NOT_HERE)
            });
            Box::pin(async move { link.call("which vote", work).await.ok() })
        })
    }

    async fn call<T, E>(&self, what: &str, serve: Serve<Result<T, E>>) -> Called<T>
    where
        T: Send + 'static,
        E: ToString + Send + 'static,
    {
        let what = format!("partition {}: {what}", self.partition);
        match network::call(&self.world, (self.from, self.to), &what, TIMEOUT, &serve).await {
            Ok(answer) => answer.map_err(|error| Unreachable::from_string(error).into()),
            Err(Unanswered::Down) => Err(Unreachable::from_string("it is down").into()),
            Err(Unanswered::Silent) => Err(NetworkError::from_string("no answer").into()),
        }
    }
}

impl RaftNetworkV2<TypeConfig> for Links {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        _: RPCOption,
    ) -> Called<AppendResult<TypeConfig>> {
        let after = request.prev_log_id.map(|id| id.index);
        let what = format!("{} appends {} after {after:?}", request.vote, request.entries.len());
        let work = serve((self.partition, request), |node, (partition, mut request)| async move {
            append::admit(&mut request)?;
            node.raft(partition)?.append_entries(request).await.map_err(text)
        });
        self.call(&what, work).await
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        _: RPCOption,
    ) -> Called<VoteResponse<TypeConfig>> {
        let what = format!("vote for {}", request.vote);
        let work = serve((self.partition, request), |node, (partition, request)| async move {
            supporting(&node, partition, &request)?.vote(request).await.map_err(text)
        });
        self.call(&what, work).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        _: RPCOption,
    ) -> Called<VoteResponse<TypeConfig>> {
        let what = format!("pre-vote for {}", request.vote);
        let work = serve((self.partition, request), |node, (partition, request)| async move {
            supporting(&node, partition, &request)?.pre_vote(request).await.map_err(text)
        });
        self.call(&what, work).await
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        _: RPCOption,
    ) -> Called<TransferLeaderResponse<TypeConfig>> {
        let work = serve((self.partition, request), |node, (partition, request)| async move {
            let group = node.replica(partition).ok_or(NOT_HERE)?;
            if *request.to_node_id() == node.id && !node.may_stand(&group) {
                return Err(TOO_OLD.to_owned());
            }
            group.raft.handle_transfer_leader(request).await.map_err(text)
        });
        self.call("transfer", work).await
    }

    /// All chunks travel in one packet.
    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let chunks: Vec<_> =
            snapshot.snapshot.chunks().and_then(Iterator::collect).map_err(|why| {
                let text = format!("node {} can't read its snapshot: {why}", self.from);
                self.world.lock().violate(Violation::NodeStopped, text);
                Unreachable::new(&why)
            })?;
        let what = format!("snapshot at {:?}", snapshot.meta.last_log_id.map(|id| id.index));
        let work = serve((self.partition, vote, snapshot.meta, chunks), install);
        Ok(self.call(&what, work).await?)
    }
}

/// The group of a node that may answer this candidate, as `raft/serve.rs` decides.
fn supporting(
    node: &Node,
    partition: Partition,
    request: &VoteRequest<TypeConfig>,
) -> Result<Raft, &'static str> {
    let raft = node.raft(partition)?;
    if !node.votes(node.id) {
        return Err("the node does not vote yet");
    }
    node.store.may_support(partition, request.last_log_id).then_some(raft).ok_or(TOO_OLD)
}

fn text(error: impl ToString) -> String {
    error.to_string()
}

async fn install(
    node: Arc<Node>,
    (partition, vote, meta, chunks): (Partition, Vote, SnapshotMeta, Vec<SnapshotChunk>),
) -> Result<SnapshotResponse<TypeConfig>, Box<dyn Error + Send + Sync>> {
    let raft = node.raft(partition)?;
    let mut receiver = node.store.receive_snapshot(partition)?;
    chunks.iter().try_for_each(|chunk| receiver.push(chunk))?;
    let snapshot = Snapshot { meta, snapshot: receiver.finish()? };
    node.world.lock().count("snapshots received", 1);
    Ok(raft.install_full_snapshot(vote, snapshot).await?)
}
