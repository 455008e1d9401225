//! The next change of a group's members on its way to the nodes that shall vote. It asks no node.

use std::collections::BTreeMap;

use openraft::ChangeMembers;
use raft_store::{Membership, NodeId, Part, Peer};

use super::layout::Nodes;
use super::roster::revision_of;

/// The next change, if there is one now. `peers` are the nodes that shall have a replica, with the revision of
/// their roster, and `wanted` those that shall vote. `works` is true for a node that votes and is in step.
/// `may_lack` is true for one that may get its vote although it is not.
pub fn next_step(
    members: &Membership,
    (peers, wanted): (&BTreeMap<NodeId, Peer>, &Nodes),
    works: impl Fn(NodeId) -> bool,
    may_lack: impl Fn(NodeId) -> bool,
) -> Option<ChangeMembers<NodeId, Peer>> {
    let revision = peers.values().map(|it| it.revision).max()?;
    let lacks_one = peers.keys().any(|it| members.get_node(it).is_none());
    if revision_of(members) < revision
        || lacks_one
        || members.non_write_voter_ids().any(|it| !peers.contains_key(&it))
    {
        return Some(ChangeMembers::ReplaceAllNodes(with_voters(peers.clone(), members)));
    }
    if members.get_joint_config().len() > 1 {
        // A leader died between the two entries that change the voters.
        return Some(ChangeMembers::AddVoterIds(Nodes::new()));
    }
    let missing = Vec::from_iter(wanted.iter().copied().filter(|it| !works(*it)));
    let is_safe = 2 * missing.len() < wanted.len() && missing.into_iter().all(may_lack);
    let has_changes = Nodes::from_iter(members.voter_ids()) != *wanted;
    (has_changes && is_safe).then(|| ChangeMembers::ReplaceAllVoters(wanted.clone()))
}

/// These nodes and the present voters, which leave in a later step.
pub fn with_voters(
    mut peers: BTreeMap<NodeId, Peer>,
    members: &Membership,
) -> BTreeMap<NodeId, Peer> {
    for node in members.voter_ids() {
        peers.entry(node).or_insert_with(|| Peer { part: Part::Leaves, ..Peer::default() });
    }
    peers
}
