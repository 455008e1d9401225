//! The state of the cluster: what this node knows, and what the others answer.

use actors::ports::Clock;
use openraft::async_runtime::WatchReceiver;
use proto::v1;
use raft_store::{NodeId, Part};

use super::Router;
use crate::node_reports::{Heard, Reached};
use crate::raft::Group;
use reads::convert;

impl Router {
    /// The nodes and partitions, as this node sees them.
    pub async fn status(&self) -> v1::GetStatusReply {
        self.accounts.exchange().await;
        let (mut roster, mut addresses) =
            (self.links.members.roster(), self.links.members.addresses());
        // A node may hear that it was removed, and never get the roster that says so.
        if roster.removed.contains(&self.config.node.id) {
            roster = roster.finished().into();
        }
        let nodes = roster.members.iter().map(|(node, it)| {
            self.node_status(*node, addresses.remove(node).unwrap_or_default(), it.part)
        });
        v1::GetStatusReply {
            node_id: self.config.node.id,
            version: env!("CARGO_PKG_VERSION").into(),
            nodes: nodes.collect(),
            partitions: self.groups.iter().map(|group| self.partition_status(group)).collect(),
        }
    }

    fn node_status(&self, node: NodeId, peer_addr: String, part: Part) -> v1::NodeStatus {
        let accounts = &self.accounts;
        let is_own = node == self.config.node.id;
        let own = || Heard { account: accounts.account(), at: accounts.clock.now() };
        let status = v1::NodeStatus {
            node_id: node,
            peer_addr,
            joining: part == Part::Joins,
            leaving: part == Part::Leaves,
            reachable: is_own || accounts.reaches(node),
            ..Default::default()
        };
        let Some(Heard { account, at }) = is_own.then(own).or_else(|| accounts.heard_from(node))
        else {
            return status;
        };
        v1::NodeStatus {
            heard_at_ms: Some(convert::millis(at)),
            clock_ahead_ms: Some(account.clock_ahead_ms),
            version: Some(account.version),
            started_at_ms: Some(account.started_at_ms),
            disk_free_bytes: account.disk.map(|it| it.free_bytes),
            disk_bytes: account.disk.map(|it| it.bytes),
            drained: account.is_drained,
            ready: account.is_ready,
            damaged: account.soundness.is_damaged,
            level_known: Some(account.level_known),
            level_allowed: Some(account.level_allowed),
            ..status
        }
    }

    fn partition_status(&self, group: &Group) -> v1::PartitionStatus {
        // This comes before the metrics are borrowed. A second borrow at that time could wait for
        // ever.
        let leader_at_work = group.leader_at_work();
        let found = group.findings.found().clone();
        let metrics = group.raft.metrics();
        let now = metrics.borrow_watched();
        let members = now.membership_config.membership();
        let voters: Vec<NodeId> = members.voter_ids().collect();
        let own = Reached {
            last_index: now.last_log_index.unwrap_or(0),
            applied_index: group.applied_index(),
        };
        let reached = |node: NodeId| match node == self.config.node.id {
            true => Some(own),
            false => self.accounts.heard_from(node).and_then(|heard| of_partition(&heard, group)),
        };
        let leader = now.current_leader.and_then(reached);
        let replicas = members.nodes().map(|(node, _)| {
            let applied_index = reached(*node).map(|reached| reached.applied_index);
            let lag = |leader: Reached| Some(leader.last_index.saturating_sub(applied_index?));
            v1::ReplicaStatus {
                node_id: *node,
                voter: voters.contains(node),
                applied_index,
                lag_entries: leader.and_then(lag),
                compared_index: found.compared.get(node).map(|it| it.0),
                differs: found.differing().any(|it| it == *node),
            }
        });
        v1::PartitionStatus {
            partition: group.partition.0.into(),
            leader: leader_at_work,
            term: now.current_term,
            last_index: own.last_index,
            applied_index: own.applied_index,
            replicas: replicas.collect(),
            level: group.reader.level().ok(),
            disputed: found.is_disputed,
            first_index: now.purged.map_or(0, |id| id.index + 1),
        }
    }
}

fn of_partition(heard: &Heard, group: &Group) -> Option<Reached> {
    heard.account.partitions.get(usize::from(group.partition.0)).copied()
}
