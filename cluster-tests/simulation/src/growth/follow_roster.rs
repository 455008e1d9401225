//! Brings the groups that a node leads in line with the roster and the layout, as
//! `router/follow_roster.rs` does.

use std::sync::Arc;
use std::time::Duration;

use actors::request::Failure;
use engine::Partition;
use futures::future::join_all;
use openraft::async_runtime::WatchReceiver;
use openraft::{ChangeMembers, Instant, Precondition};
use raft_store::{NodeId, Part, Peer, StoredMembership};

use super::PAUSE;
use super::layout::{Layout, Nodes, Seats};
use super::next_step::{next_step, with_voters};
use super::roster::{Roster, revision_of};
use crate::node::{Group, Node};

/// Longest wait until a step is committed.
const STEP_TIMEOUT: Duration = Duration::from_secs(5);
/// A follower that is in step lacks so many entries at most, and has been heard within this time.
const BEHIND_MAX: u64 = 100;
const SILENCE_MAX: Duration = Duration::from_secs(2);

type Step = ChangeMembers<NodeId, Peer>;

impl Node {
    pub(super) async fn follow_roster(self: Arc<Self>) {
        let first = self.first();
        loop {
            tokio::time::sleep(PAUSE).await;
            let committed = first.committed_members();
            self.hear_roster(Roster::of(None, committed.membership()));
            let (roster, mut led) = (self.roster(), self.replicas());
            led.retain(|it| it.leader() == Some(self.id));
            join_all(Vec::from_iter(led.iter().map(|group| self.step(group, &roster)))).await;
            if roster.is_changing()
                && first.leader() == Some(self.id)
                && first.committed_members() == committed
                && self.follows(&roster)
            {
                // The next look tries again if this fails.
                let _again = copy_roster(&first, &committed, &roster.finished()).await;
            }
        }
    }

    /// True if no partition depends on a node that leaves, and a node that joins votes in those that all hold.
    fn follows(&self, roster: &Roster) -> bool {
        let (layout, goal) = (self.layout(), roster.goal());
        let has_all = |group: Arc<Group>| {
            let committed = group.committed_members();
            revision_of(committed.membership()) == roster.revision
                && matches!(&committed.membership().get_joint_config()[..], [only] if *only == goal)
                && group.leader().is_some_and(|it| goal.contains(&it))
        };
        let is_done = |(partition, seats): (Partition, &Seats)| match seats.wanted().is_empty() {
            true => self.replica(partition).is_some_and(has_all),
            false => seats.all_sets().all(|it| !it.is_empty() && it.is_subset(&goal)),
        };
        !layout.is_adding() && (0..).map(Partition).zip(&layout.seats).all(is_done)
    }

    /// Takes the next step of a group that this node leads, if there is one.
    async fn step(&self, group: &Group, roster: &Roster) {
        let (partition, now, layout) = (group.partition, group.committed_members(), self.layout());
        let is_known = partition.0 < layout.planned();
        if now.log_id().is_none() || revision_of(now.membership()) > roster.revision || !is_known {
            return;
        }
        let wanted = wanted(partition, roster, &layout);
        let step = self.choose(group, &now, roster, &layout);
        if step.is_none() && wanted.contains(&self.id) {
            return;
        }
        // An older layout would take a move back.
        let nodes = Vec::from_iter(group.newest_members().membership().nodes().map(|it| *it.0));
        let may_move = partition.0 > 0 && (layout.revision > 0 || nodes != roster.ids());
        if may_move && !self.newest_layout().await.is_ok_and(|it| it.revision == layout.revision) {
            return;
        }
        let mut others = wanted.iter().cycle().skip(partition.0.into()).take(wanted.len());
        if !wanted.contains(&self.id)
            && group.leader() == Some(self.id)
            && let Some(to) = others.find(|it| self.votes(**it) && may_lead(group, **it))
        {
            // A group that has stopped has no leadership to hand over.
            let _stopped = group.raft.trigger().transfer_leader(*to).await;
        } else if let Some(step) = step {
            self.world.lock().note(&format!("node {}, partition {partition}: {step:?}", self.id));
            // The next look tries again if this fails.
            let _again = write(group, &now, step).await;
        }
    }

    fn choose(
        &self,
        group: &Group,
        now: &StoredMembership,
        roster: &Roster,
        layout: &Layout,
    ) -> Option<Step> {
        let (wanted, mut peers) = (wanted(group.partition, roster, layout), roster.peers());
        let is_placed = !layout.of(group.partition).wanted().is_empty();
        // A new node must not copy what the next layout will not give it.
        if !is_placed && group.partition.0 > 0 && self.circumstances().is_spread() {
            return None;
        }
        peers.retain(|node, _| !is_placed || wanted.contains(node));
        let works = |it| it == self.id || self.votes(it) && is_close_behind(group, it);
        let may_lack = |it| match is_placed {
            true => now.membership().voter_ids().any(|voter| voter == it),
            false => roster.part_of(it) == Some(Part::Stays),
        };
        next_step(now.membership(), (&peers, &wanted), works, may_lack)
    }
}

/// The nodes that shall vote in a group.
pub(super) fn wanted(partition: Partition, roster: &Roster, layout: &Layout) -> Nodes {
    let placed = layout.of(partition).wanted();
    if placed.is_empty() { roster.goal() } else { placed.clone() }
}

/// Writes a roster into a group whose members are `now`. New nodes become learners.
pub(super) async fn copy_roster(
    group: &Group,
    now: &StoredMembership,
    roster: &Roster,
) -> Result<(), Failure> {
    let nodes = with_voters(roster.peers(), now.membership());
    write(group, now, ChangeMembers::ReplaceAllNodes(nodes)).await
}

async fn write(group: &Group, now: &StoredMembership, change: Step) -> Result<(), Failure> {
    let unchanged = Precondition::LastMembershipLogId { last_membership_log_id: *now.log_id() };
    let written = group.raft.change_membership_if(change, true, [unchanged]);
    match tokio::time::timeout(STEP_TIMEOUT, written).await {
        Ok(Ok(_)) => Ok(()),
        _ => Err(Failure::Unavailable { message: "the step may not be committed".into() }),
    }
}

/// True for a follower that is in step, and is no learner.
fn may_lead(group: &Group, follower: NodeId) -> bool {
    let members = group.committed_members();
    members.membership().get_joint_config().iter().all(|voters| voters.contains(&follower))
        && is_close_behind(group, follower)
}

fn is_close_behind(group: &Group, follower: NodeId) -> bool {
    let metrics = group.raft.data_metrics();
    let now = metrics.borrow_watched();
    let last = now.last_log.map_or(0, |id| id.index);
    let matched = now.replication.as_ref().and_then(|all| all.get(&follower).copied().flatten());
    let heard = now.heartbeat.as_ref().and_then(|all| all.get(&follower).copied().flatten());
    heard.is_some_and(|at| at.elapsed() < SILENCE_MAX)
        && matched.is_some_and(|id| id.index + BEHIND_MAX >= last)
}
