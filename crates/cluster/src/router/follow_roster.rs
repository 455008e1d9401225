//! Brings the groups of a tenant in line with the roster and the layout, and ends a change of the members
//! when those of all tenants are.
//!
//! Each leader looks at its own group, and takes the next step. Nothing is remembered between two
//! steps, so the next leader goes on where the last one died. A step is written only if the
//! membership is still the one that it was chosen for, and never from an older roster.

use std::sync::{Arc, Weak};
use std::time::Duration;

use engine::Partition;
use futures::future::join_all;
use openraft::{ChangeMembers, Precondition};
use raft_store::{NodeId, Part, Peer, StoredMembership};

use super::Router;
use crate::members::{Layout, Nodes, Roster, Seats, next_step, revision_of, with_voters};
use crate::raft::{self, Group};

/// Pause between two looks at the groups.
const PAUSE: Duration = Duration::from_millis(100);
/// Longest wait until a step is committed. After that the group is looked at again.
const STEP_TIMEOUT: Duration = Duration::from_secs(5);

/// Says whether all tenants that were created by a command are in line with a roster, and at rest.
pub type CreatedAreDone = Box<dyn Fn(&Roster) -> bool + Send + Sync>;

type Step = ChangeMembers<NodeId, Peer>;

/// Follows for ever.
pub async fn follow_roster(router: Arc<Router>) {
    let (members, first) = (&router.links.members, &router.groups.first);
    loop {
        tokio::time::sleep(PAUSE).await;
        let committed = first.committed_members();
        if router.config.source.tenant.is_empty() {
            members.committed(committed.membership());
        }
        let (roster, mut led) = (members.roster(), router.groups.replicas());
        led.retain(|it| it.leader() == Some(members.node));
        join_all(led.iter().map(|group| router.step(group, &roster))).await;
        // If a step above has changed the members, the next look ends the change.
        let may_end = roster.is_changing()
            && first.leader() == Some(members.node)
            && first.committed_members() == committed;
        let tenants = || router.tenants.get().into_iter().flatten().filter_map(Weak::upgrade);
        // This node does not see the groups of a tenant that it lacks.
        if may_end
            && router.created_are_done.get().is_some_and(|are_done| are_done(&roster))
            && members.check_tenants().is_ok()
            && router.follows(&roster)
            && tenants().all(|it| it.follows(&roster))
        {
            // The next look tries again if this fails.
            let _ = copy_roster(first, &committed, &roster.finished()).await;
        }
    }
}

impl Router {
    /// True if no partition depends on a node that leaves, and a node that joins votes in those that all hold.
    pub fn follows(&self, roster: &Roster) -> bool {
        let (layout, goal) = (self.groups.layout(), roster.goal());
        let has_all = |group: Arc<Group>| {
            let committed = group.committed_members();
            revision_of(committed.membership()) == roster.revision
                && matches!(&committed.membership().get_joint_config()[..], [only] if *only == goal)
                && group.leader().is_some_and(|it| goal.contains(&it))
        };
        let is_done = |(partition, seats): (Partition, &Seats)| match seats.wanted().is_empty() {
            true => self.groups.replica(partition).is_some_and(has_all),
            false => seats.all_sets().all(|it| !it.is_empty() && it.is_subset(&goal)),
        };
        !layout.is_adding() && (0..).map(Partition).zip(&layout.seats).all(is_done)
    }

    /// Takes the next step of a group that this node leads, if there is one.
    async fn step(&self, group: &Group, roster: &Roster) {
        let (node, now, layout) =
            (self.config.node.id, group.committed_members(), self.groups.layout());
        let is_known = group.partition.0 < layout.planned();
        if now.log_id().is_none() || revision_of(now.membership()) > roster.revision || !is_known {
            return;
        }
        let wanted = wanted(group, roster, &layout);
        let step = self.choose(group, &now, roster, &layout);
        if step.is_none() && wanted.contains(&node) {
            return;
        }
        // An older layout would take a move back.
        let may_move =
            group.partition.0 > 0 && (layout.revision > 0 || group.nodes().0 != roster.ids());
        if may_move && !self.newest_layout().await.is_ok_and(|it| it.revision == layout.revision) {
            return;
        }
        if !wanted.contains(&node) {
            for to in wanted.iter().cycle().skip(group.partition.0.into()).take(wanted.len()) {
                if self.accounts.votes(*to) && raft::give(node, group, *to).await {
                    return;
                }
            }
        }
        if let Some(step) = step
            && let Err(error) = write(group, &now, step).await
        {
            tracing::debug!(event = "members_step_failed", partition = group.partition.0, error);
        }
    }

    fn choose(
        &self,
        group: &Group,
        now: &StoredMembership,
        roster: &Roster,
        layout: &Layout,
    ) -> Option<Step> {
        let (wanted, mut peers) = (wanted(group, roster, layout), roster.peers());
        let is_placed = !layout.of(group.partition).wanted().is_empty();
        // A new node must not copy what the next layout will not give it.
        if !is_placed && group.partition.0 > 0 && self.is_spread(roster) {
            return None;
        }
        peers.retain(|node, _| !is_placed || wanted.contains(node));
        let works = |it| {
            it == self.config.node.id || self.accounts.votes(it) && raft::is_close_behind(group, it)
        };
        // A node that stays may be dead: it gets its vote back when its replacement is called off.
        let may_lack = |it| match is_placed {
            true => now.membership().voter_ids().any(|voter| voter == it),
            false => roster.part_of(it) == Some(Part::Stays),
        };
        next_step(now.membership(), (&peers, &wanted), works, may_lack)
    }
}

/// The nodes that shall vote in a group.
fn wanted(group: &Group, roster: &Roster, layout: &Layout) -> Nodes {
    Some(layout.of(group.partition).wanted().clone())
        .filter(|it| !it.is_empty())
        .unwrap_or_else(|| roster.goal())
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
    write(group, now, ChangeMembers::ReplaceAllNodes(with_voters(roster.peers(), now.membership())))
        .await
}

async fn write(group: &Group, now: &StoredMembership, change: Step) -> Result<(), String> {
    let unchanged = Precondition::LastMembershipLogId { last_membership_log_id: *now.log_id() };
    // A voter that leaves stays a learner until a later step, so it serves its clients.
    let written = group.raft.change_membership_if(change, true, [unchanged]);
    match tokio::time::timeout(STEP_TIMEOUT, written).await {
        Ok(written) => written.map(drop).map_err(|error| error.to_string()),
        Err(_) => Err("no majority has answered in time".into()),
    }
}
