//! Serves calls from the groups of other nodes.

use bytes::Bytes;
use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest};
use raft_store::{LeaderId, TypeConfig};

use super::group::Group;
use super::messages::{AppendEntriesResponse, VoteRequest};
use super::standing::GroupStanding;
use super::voter::Voter;
use super::{append, vacancy};
use crate::codec;
use crate::peer::{Call, Kind};

const TOO_OLD: &str =
    "the candidate lacks entries that this node had when it gave the partition up";

/// Serves one call to a group. The error is a text for the other node. `is_newest` says whether the
/// other nodes show that no newer leader can exist.
pub async fn serve(
    group: &Group,
    voter: &Voter,
    is_newest: impl FnOnce(LeaderId) -> bool,
    call: &Call,
) -> Result<Bytes, String> {
    let (raft, own) = (&group.raft, *group.raft.node_id());
    match call.kind {
        Kind::Append => {
            let mut request: AppendEntriesRequest<TypeConfig> = codec::decode(&call.payload)?;
            // With this node, a deposed leader would have a majority again.
            if !voter.has_right() && !is_newest(request.vote.leader_id) {
                return Err(
                    "NODE_REJOINING: the node follows nobody until it has heard the others".into(),
                );
            }
            append::admit(&mut request)?;
            let answer = raft.append_entries(request).await.map_err(text)?.into();
            if !matches!(answer, AppendEntriesResponse::HigherVote(_)) {
                group.hears_leader();
            }
            Ok(codec::encode(&answer))
        }
        Kind::Vote | Kind::PreVote if !voter.votes() => {
            Err("NODE_REJOINING: the node does not vote until it holds what it had".into())
        }
        Kind::Vote => {
            let request = supported(group, call)?.for_group(group.vote());
            Ok(codec::encode(&raft.vote(request).await.map_err(text)?))
        }
        Kind::PreVote => {
            let request = supported(group, call)?;
            if request.leadership_transfer {
                return Ok(codec::encode(&vacancy::answer(group, &request)));
            }
            Ok(codec::encode(&raft.pre_vote(request.for_group(group.vote())).await.map_err(text)?))
        }
        Kind::TransferLeader => {
            let request: TransferLeaderRequest<TypeConfig> = codec::decode(&call.payload)?;
            if request.to_node_id() == &own && !group.may_stand() {
                return Err(TOO_OLD.into());
            }
            Ok(codec::encode(&raft.handle_transfer_leader(request).await.map_err(text)?))
        }
        Kind::Snapshot => group.incoming.take(raft, &call.payload).await,
        Kind::Barrier => {
            let reached = group.barrier.pass().await.map_err(text)?;
            Ok(codec::encode(&reached.index))
        }
        Kind::Standing => Ok(reads::tagged::encode(&GroupStanding::of(group).await?).into()),
        _ => Err("PEER_PROTOCOL: unknown call".into()),
    }
}

/// The request of a candidate, unless its log is older than the floor of this node.
fn supported(group: &Group, call: &Call) -> Result<VoteRequest, String> {
    let request: VoteRequest = codec::decode(&call.payload)?;
    let may = group.store.may_support(group.partition, request.last_log_id);
    may.then_some(request).ok_or_else(|| TOO_OLD.into())
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}
