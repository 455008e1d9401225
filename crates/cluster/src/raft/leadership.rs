//! Starts and stops the actors of a partition when this node becomes or stops being its leader. It
//! also hands a leadership to a node that is in step.

use std::sync::Arc;
use std::time::Duration;

use actors::PartitionHandle;
use openraft::async_runtime::WatchReceiver;
use openraft::{Instant, ServerState};
use raft_store::{Harm, NodeId};
use tokio_util::sync::CancellationToken;

use super::group::Group;

/// A node may lack this many entries and still get the leadership.
pub const BEHIND_MAX: u64 = 100;
/// Longest wait at shutdown for other nodes to become leaders.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(2);

/// Pause before the actors are restarted after a fault.
const RESTART_PAUSE: Duration = Duration::from_millis(200);

/// Starts the actors of one leadership.
pub(crate) type SpawnActors =
    Arc<dyn Fn(&Arc<Group>) -> Result<PartitionHandle, actors::SpawnError> + Send + Sync>;

/// Follows the leadership of one group until `stop`.
pub async fn follow(node: NodeId, group: Arc<Group>, spawn: SpawnActors, stop: CancellationToken) {
    let mut metrics = group.raft.server_metrics();
    // The term in which this node leads and its actors run.
    let mut serving: Option<u64> = None;
    loop {
        let seen = metrics.borrow_and_update().clone();
        let (leader, term) = (seen.current_leader, seen.vote.leader_id.term);
        let leads = seen.state == ServerState::Leader && leader == Some(node);
        // A halted node leads only to pass its entries on.
        let wanted = (leads && group.harm() < Harm::Halted).then_some(term);
        let keeps = wanted == serving;
        let actors = match wanted {
            Some(_) if keeps => group.actors(),
            Some(_) => start(&group, &spawn),
            None => None,
        };
        serving = actors.as_ref().and(wanted);
        let before = group.led_by(leader, term, actors);
        if let Some(before) = before.filter(|_| !keeps) {
            before.stop().await;
        }
        let ended = actors_end(group.actors());
        // The metrics also change with each message of the leader, which must wake nobody.
        let changed = metrics.wait_until(|now| {
            (now.vote, now.state, now.current_leader, &now.membership_config)
                != (seen.vote, seen.state, seen.current_leader, &seen.membership_config)
        });
        tokio::select! {
            changed = changed => if changed.is_err() { break },
            () = ended => {
                tracing::error!(event = "actors_ended", partition = group.partition.0);
                serving = None;
            }
            () = stop.cancelled() => break,
        }
    }
    if let Some(before) = group.led_by(None, group.known.term(), None) {
        before.stop().await;
    }
}

/// Waits until the actors end after a fault. They are restarted then.
async fn actors_end(actors: Option<PartitionHandle>) {
    match actors {
        Some(actors) => {
            actors.closed().await;
            tokio::time::sleep(RESTART_PAUSE).await;
        }
        None => std::future::pending().await,
    }
}

fn start(group: &Arc<Group>, spawn: &SpawnActors) -> Option<PartitionHandle> {
    let partition = group.partition.0;
    match spawn(group) {
        Ok(actors) => {
            tracing::info!(event = "leadership_gained", partition);
            Some(actors)
        }
        Err(error) => {
            tracing::error!(event = "actors_not_started", partition, error = %error);
            None
        }
    }
}

/// Begins to hand a leadership over. False if this node does not have it, or the other one is not in step.
pub async fn give(node: NodeId, group: &Group, to: NodeId) -> bool {
    let is_possible = group.leader() == Some(node) && may_lead(group, to);
    if is_possible {
        tracing::info!(event = "leadership_moves", partition = group.partition.0, to);
        // A group that has stopped has no leadership to hand over.
        let _ = group.raft.trigger().transfer_leader(to).await;
    }
    is_possible
}

/// True for a follower that is in step, and is no learner.
fn may_lead(group: &Group, follower: NodeId) -> bool {
    let members = group.committed_members();
    members.membership().get_joint_config().iter().all(|voters| voters.contains(&follower))
        && is_close_behind(group, follower)
}

/// True if the leader has recently heard from a follower that lacks only few entries.
pub fn is_close_behind(group: &Group, follower: NodeId) -> bool {
    let metrics = group.raft.data_metrics();
    let now = metrics.borrow_watched();
    let last = now.last_log.map_or(0, |id| id.index);
    let matched = now.replication.as_ref().and_then(|all| all.get(&follower).copied().flatten());
    let heard = now.heartbeat.as_ref().and_then(|all| all.get(&follower).copied().flatten());
    heard.is_some_and(|at| at.elapsed() < HAND_OVER_TIMEOUT)
        && matched.is_some_and(|id| id.index + BEHIND_MAX >= last)
}

/// Gives every leadership of this node to another node, because this one stops or is drained.
pub async fn hand_over(node: NodeId, groups: &[Arc<Group>], others: &[NodeId]) {
    let mut left = Vec::new();
    for (at, group) in groups.iter().enumerate() {
        if group.leader() != Some(node) {
            continue;
        }
        let mut candidates = (0..others.len()).map(|step| others[(at + step) % others.len()]);
        if let Some(to) = candidates.find(|to| may_lead(group, *to)) {
            // A group that has stopped has no leadership to hand over.
            let _ = group.raft.trigger().transfer_leader(to).await;
            left.push(group.clone());
        }
    }
    let all_gone = async {
        for group in left {
            let mut changes = group.known.changes();
            while group.leader() == Some(node) && changes.changed().await.is_ok() {}
        }
    };
    if tokio::time::timeout(HAND_OVER_TIMEOUT, all_gone).await.is_err() {
        tracing::warn!(event = "leadership_kept", "no other node took over in time");
    }
}
