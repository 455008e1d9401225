//! The state of the cluster: what this node knows, and what the others answer.

use actors::ports::Clock;
use engine::Partition;
use openraft::async_runtime::WatchReceiver;
use proto::v1;
use raft_store::{NodeId, Part};

use super::Router;
use crate::members::{Layout, Nodes};
use crate::node_reports::{Heard, Reached};
use crate::raft::Group;
use reads::convert;

impl Router {
    /// The nodes and partitions, as this node sees them.
    pub async fn status(&self) -> v1::GetStatusReply {
        self.accounts.exchange().await;
        let (mut roster, mut addresses) =
            (self.links.members.roster(), self.links.members.addresses());
        // A node may hear that it was removed, and never get the roster or the last move that says so.
        let is_removed = roster.removed.contains(&self.config.node.id);
        if is_removed {
            roster = roster.finished().into();
        }
        let nodes = roster.members.iter().map(|(node, it)| {
            self.node_status(*node, addresses.remove(node).unwrap_or_default(), it.part)
        });
        // An operator needs the status of a damaged node too.
        let layout = self.groups.refresh().unwrap_or_else(|_| self.groups.layout());
        v1::GetStatusReply {
            node_id: self.config.node.id,
            version: env!("CARGO_PKG_VERSION").into(),
            nodes: nodes.collect(),
            partitions: self
                .groups
                .partitions()
                .map(|it| self.partition_status(it, &layout))
                .collect(),
            replicas: Some(self.replicas().into()).filter(|it| *it > 0),
            moving: !is_removed && self.is_any_moving(),
            adding_up_to: layout.is_adding().then(|| layout.planned().into()),
        }
    }

    fn partition_status(&self, partition: Partition, layout: &Layout) -> v1::PartitionStatus {
        let (seats, roster) = (layout.of(partition), self.links.members.roster());
        let all_if_none = |it: &Nodes| if it.is_empty() { roster.goal() } else { it.clone() };
        let moves_to = seats.next.iter().flat_map(all_if_none).collect();
        if let Some(group) = self.groups.led(partition).or_else(|| self.groups.steady(partition)) {
            return v1::PartitionStatus { moves_to, ..self.replica_status(&group) };
        }
        let reached = |node| match node == self.config.node.id {
            true => self.accounts.account().partitions.get(usize::from(partition.0)).copied(),
            false => of_partition(&self.accounts.heard_from(node)?, partition),
        };
        let told = self.groups.told(partition);
        let at_leader = told.and_then(|it| reached(it.0));
        let replicas = roster.ids().into_iter().filter(|it| seats.names(*it)).map(|node_id| {
            let applied_index = reached(node_id).map(|it| it.applied_index);
            v1::ReplicaStatus {
                node_id,
                voter: all_if_none(&seats.now).contains(&node_id),
                applied_index,
                lag_entries: at_leader
                    .zip(applied_index)
                    .map(|it| it.0.last_index.saturating_sub(it.1)),
                ..Default::default()
            }
        });
        v1::PartitionStatus {
            partition: partition.0.into(),
            leader: told.map(|it| it.0),
            term: self.groups.known(partition).term(),
            last_index: at_leader.map_or(0, |it| it.last_index),
            applied_index: at_leader.map_or(0, |it| it.applied_index),
            replicas: replicas.collect(),
            level: told.and_then(|it| it.1.level),
            moves_to,
            ..Default::default()
        }
    }

    fn node_status(&self, node: NodeId, peer_addr: String, part: Part) -> v1::NodeStatus {
        let accounts = &self.accounts;
        let is_own = node == self.config.node.id;
        let own = || Heard { account: accounts.account().into(), at: accounts.clock.now() };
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
            version: Some(account.version.clone()),
            started_at_ms: Some(account.started_at_ms),
            disk_free_bytes: account.disk.map(|it| it.free_bytes),
            disk_bytes: account.disk.map(|it| it.bytes),
            drained: account.is_drained,
            ready: account.is_ready,
            damaged: account.more.is_damaged,
            zone: Some(account.more.zone.clone()).filter(|it| !it.is_empty()),
            level_known: Some(account.level_known),
            level_allowed: Some(account.level_allowed),
            ..status
        }
    }

    fn replica_status(&self, group: &Group) -> v1::PartitionStatus {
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
            false => self
                .accounts
                .heard_from(node)
                .and_then(|heard| of_partition(&heard, group.partition)),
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
            moves_to: Vec::new(),
        }
    }
}

fn of_partition(heard: &Heard, partition: Partition) -> Option<Reached> {
    heard.account.partitions.get(usize::from(partition.0)).copied()
}
