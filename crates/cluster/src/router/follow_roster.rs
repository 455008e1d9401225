//! Brings the groups of all tenants in line with the roster, and ends a change when all are.
//!
//! Each leader looks at its own group, and takes the next step. Nothing is remembered between two
//! steps, so the next leader goes on where the last one died. A step is written only if the
//! membership is still the one that it was chosen for, and never from an older roster.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use openraft::{ChangeMembers, Precondition};
use raft_store::{Membership, NodeId, Part, Peer, StoredMembership};

use super::Router;
use crate::members::{Roster, revision_of};
use crate::raft::{self, Group};

/// Pause between two looks at the groups.
const PAUSE: Duration = Duration::from_millis(100);
/// Longest wait until a step is committed. After that the group is looked at again.
const STEP_TIMEOUT: Duration = Duration::from_secs(5);

/// Follows the roster for ever. The tenant of the server itself comes first.
pub async fn follow_roster(tenants: Vec<Arc<Router>>) {
    let (members, first) = (&tenants[0].links.members, &tenants[0].groups[0]);
    let groups = || tenants.iter().flat_map(|it| it.groups.iter().map(move |group| (it, group)));
    loop {
        tokio::time::sleep(PAUSE).await;
        let committed = first.committed_members();
        members.committed(committed.membership());
        let roster = members.roster();
        let leads = |group: &Group| group.leader() == Some(members.node);
        let led = groups().filter(|(_, group)| leads(group));
        join_all(led.map(|(router, group)| step(router, group, &roster))).await;
        // If a step above has changed the members, the next look ends the change.
        let may_end =
            roster.is_changing() && leads(first) && first.committed_members() == committed;
        // This node does not see the groups of a tenant that it lacks.
        if may_end
            && members.check_tenants().is_ok()
            && groups().all(|(_, it)| is_done(it, &roster))
        {
            // The next look tries again if this fails.
            let _ = copy_roster(first, &committed, &roster.finished()).await;
        }
    }
}

/// True if the group no longer depends on a node that leaves, and a node that joins votes in it.
fn is_done(group: &Group, roster: &Roster) -> bool {
    let (committed, goal) = (group.committed_members(), roster.goal());
    revision_of(committed.membership()) == roster.revision
        && has_voters(committed.membership(), &goal)
        && group.leader().is_some_and(|it| goal.contains(&it))
}

fn has_voters(group: &Membership, voters: &BTreeSet<NodeId>) -> bool {
    matches!(&group.get_joint_config()[..], [only] if only == voters)
}

/// Takes the next step of a group that this node leads, if there is one.
async fn step(router: &Router, group: &Group, roster: &Roster) {
    let (node, now, goal) = (router.config.node.id, group.committed_members(), roster.goal());
    let members = now.membership();
    if now.log_id().is_none() || revision_of(members) > roster.revision {
        return;
    }
    if !goal.contains(&node) {
        for to in goal.iter().cycle().skip(group.partition.0.into()).take(goal.len()) {
            if router.accounts.votes(*to) && raft::give(node, group, *to).await {
                return;
            }
        }
    }
    let voters = BTreeSet::from_iter(members.voter_ids());
    let is_stale = |it: NodeId| roster.part_of(it).is_none();
    let taken = if revision_of(members) < roster.revision || members.learner_ids().any(is_stale) {
        copy_roster(group, &now, roster).await
    } else if members.get_joint_config().len() > 1 {
        // A leader died between the two entries that change the voters.
        write(group, &now, ChangeMembers::AddVoterIds(BTreeSet::new())).await
    } else if voters != goal && may_vote(router, group, roster) {
        write(group, &now, ChangeMembers::ReplaceAllVoters(goal)).await
    } else {
        return;
    };
    if let Err(error) = taken {
        tracing::debug!(event = "members_step_failed", partition = group.partition.0, error);
    }
}

/// True if a majority of the future voters is at work, and so is a node that joins. A node that
/// stays may be dead: it gets its vote back when its replacement is called off.
fn may_vote(router: &Router, group: &Group, roster: &Roster) -> bool {
    let works = |it: &NodeId| {
        *it == router.config.node.id
            || router.accounts.votes(*it) && raft::is_close_behind(group, *it)
    };
    let goal = roster.goal();
    let missing = Vec::from_iter(goal.iter().copied().filter(|it| !works(it)));
    2 * missing.len() < goal.len()
        && missing.iter().all(|it| roster.part_of(*it) == Some(Part::Stays))
}

/// Writes a roster into a group whose members are `now`. New nodes become learners.
///
/// # Errors
/// A text that says why the roster may not be committed.
pub(super) async fn copy_roster(
    group: &Group,
    now: &StoredMembership,
    roster: &Roster,
) -> Result<(), String> {
    let mut peers = roster.peers();
    // A tenant that some node lacked may have missed a removal. The voter leaves in a later step.
    for node in now.membership().voter_ids() {
        peers.entry(node).or_insert_with(|| Peer { part: Part::Leaves, ..Peer::default() });
    }
    write(group, now, ChangeMembers::ReplaceAllNodes(peers)).await
}

async fn write(
    group: &Group,
    now: &StoredMembership,
    change: ChangeMembers<NodeId, Peer>,
) -> Result<(), String> {
    let unchanged = Precondition::LastMembershipLogId { last_membership_log_id: *now.log_id() };
    // A voter that leaves stays a learner until the change is over, so it serves its clients.
    let written = group.raft.change_membership_if(change, true, [unchanged]);
    match tokio::time::timeout(STEP_TIMEOUT, written).await {
        Ok(written) => written.map(drop).map_err(|error| error.to_string()),
        Err(_) => Err("no majority has answered in time".into()),
    }
}
