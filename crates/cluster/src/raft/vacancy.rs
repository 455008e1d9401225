//! Elects a new leader early, when the process of the old one is gone.
//!
//! Silence must last long before it counts, because a leader may only be slow. But a process that has ended
//! closes its connections and accepts no new ones. A follower that sees this asks the others, and begins an
//! election if a majority sees the same. So neither one broken link nor a reset deposes a leader.
//!
//! This only chooses the time of an election. The votes follow the rules of Raft, and no read rests on a lease.
//! It does not help if a machine falls silent.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::join_all;
use openraft::async_runtime::WatchReceiver;
use openraft::raft::{TransferLeaderRequest, VoteResponse};
use raft_store::{Harm, NodeId, TypeConfig, Vote};

use super::founding::Founding;
use super::group::Group;
use super::messages::VoteRequest;
use crate::codec;
use crate::members::is_majority;
use crate::peer::{Guests, Kind};

/// A leader that has missed fewer heartbeats is not gone. It may be connecting again.
const MISSED_HEARTBEATS_MIN: u32 = 2;
/// Looks at the leaders between two heartbeats.
const LOOKS_PER_HEARTBEAT: u32 = 4;

/// Watches the leaders of all groups. It never ends.
pub async fn fill_vacancies(node: Arc<Founding>, guests: Arc<Guests>) {
    let heartbeat = Duration::from_millis(node.config.raft.heartbeat_ms);
    let patience = heartbeat * MISSED_HEARTBEATS_MIN;
    let is_gone = |leader: NodeId| {
        node.links.get(leader).is_some_and(|link| link.fails_to_connect()) && !guests.has(leader)
    };
    loop {
        tokio::time::sleep(heartbeat / LOOKS_PER_HEARTBEAT).await;

        let replicas = node.groups.replicas();
        let mut elections = Vec::new();
        for group in &replicas {
            let vote = group.vote();
            let is_vacant = vote.is_committed()
                && is_gone(vote.leader_id.node_id)
                && group.silence().is_none_or(|silence| silence > patience);
            group.is_vacant.store(is_vacant, Ordering::Relaxed);
            // A damaged node leads only if no other has been elected by the usual time.
            if is_vacant && node.voter.votes() && group.may_stand() && group.harm() == Harm::Sound {
                elections.push(stand(&node, group, vote, patience));
            }
        }
        join_all(elections).await;
    }
}

/// Begins an election if a majority would vote for this node. `old` is the vote of the leader that is gone.
async fn stand(node: &Founding, group: &Group, old: Vote, timeout: Duration) {
    let own = node.config.node.id;
    let members = group.raft.server_metrics().borrow_watched().membership_config.clone();
    let voters: BTreeSet<NodeId> = members.voter_ids().collect();
    if !voters.contains(&own) {
        return;
    }
    let request = codec::encode(&VoteRequest {
        vote: Vote::new(old.leader_id.term + 1, own),
        last_log_id: group.last_entry(),
        leadership_transfer: true,
    });
    let asked = voters.into_iter().map(|voter| {
        let request = request.clone();
        async move {
            let link = node.links.get(voter)?;
            let answer =
                link.call(Kind::PreVote, group.partition.0, request, timeout).await.ok()?;
            codec::decode::<VoteResponse<TypeConfig>>(&answer).ok()?.vote_granted.then_some(voter)
        }
    });
    let mut agreed: BTreeSet<NodeId> = join_all(asked).await.into_iter().flatten().collect();
    agreed.insert(own);
    // While the members change, there are two sets of voters.
    if members.get_joint_config().iter().all(|set| is_majority(set, |it| agreed.contains(&it))) {
        let leader = old.leader_id.node_id;
        tracing::info!(event = "leader_gone", partition = group.partition.0, leader);
        // Only the election of a handover need not wait for the old lease. Nothing happens if the vote has
        // changed meanwhile, or if the group has stopped.
        let _ = group.raft.handle_transfer_leader(TransferLeaderRequest::new(old, own, None)).await;
    }
}

/// Answers a node that wants to stand. This changes nothing.
pub(super) fn answer(group: &Group, request: &VoteRequest) -> VoteResponse<TypeConfig> {
    let (vote, last) = (group.vote(), group.last_entry());
    let agrees = group.is_vacant.load(Ordering::Relaxed)
        && request.vote.leader_id.term > vote.leader_id.term
        && request.last_log_id >= last;
    VoteResponse::new(vote, last, agrees)
}
