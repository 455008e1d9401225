//! A growing round. Just before each fault, an order changes the nodes, the replicas or the partitions. The
//! cluster must finish it by itself, before the next one comes.
//!
//! An order must never add to what a fault destroys. So a node that leaves keeps its disk and is started again
//! until it has left, and a fault that removes nodes itself meets no order that does.

mod clients;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use proto::v1;
use quorate_client::{ApiRequest, Client, Options};
use rand::RngExt as _;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use tokio::task::JoinSet;

pub(super) use self::clients::names_model;
use self::clients::{Feeds, NAMES, Names};
use super::rig::{Rig, Step};
use super::round::{DEFINITION, Tally};
use crate::checker::{self, Violation, violation};
use crate::placement::{self, partition_of};
use crate::replicas::{self, Replica};

/// The numbers of members between two orders. A round begins with the lowest.
pub(super) const NODES: RangeInclusive<usize> = 5..=7;
/// The partitions with which a round begins.
pub(super) const FOUNDING_PARTITIONS: u16 = 4;
/// The fault strikes so long after the order: at any stage of the first moves.
const STRIKE_AFTER_MS: std::ops::Range<u64> = 0..600;
/// Longest time that the round waits for one answer.
const CALL_MAX: Duration = Duration::from_secs(5);
/// An order may take so many times as long as healing, while further partitions arrive.
const SETTLE_WAITS_MAX: usize = 4;

#[derive(Debug, Clone, Copy)]
enum Order {
    AddNode,
    RemoveNode,
    ReplaceNode,
    AddPartitions,
    SwitchReplicas,
}

impl Order {
    const ALL: [Self; 5] = [
        Self::AddNode,
        Self::RemoveNode,
        Self::ReplaceNode,
        Self::AddPartitions,
        Self::SwitchReplicas,
    ];

    fn name(self) -> &'static str {
        match self {
            Self::AddNode => "add-node",
            Self::RemoveNode => "remove-node",
            Self::ReplaceNode => "replace-node",
            Self::AddPartitions => "add-partitions",
            Self::SwitchReplicas => "switch-replicas",
        }
    }

    /// True if it may be under way in a cluster of so many nodes when this fault strikes.
    fn fits(self, fault: &str, nodes: usize) -> bool {
        let is_free = !["members-", "site-"].iter().any(|it| fault.starts_with(it));
        match self {
            Self::AddNode => is_free && nodes < *NODES.end(),
            Self::RemoveNode => is_free && nodes > *NODES.start(),
            Self::ReplaceNode => is_free,
            Self::AddPartitions | Self::SwitchReplicas => true,
        }
    }
}

/// True if a fault may hit a node that leaves. The others wait for something that an ended node never does.
pub(super) fn may_hit_leaver(fault: &str) -> bool {
    ["kill-", "pause-", "link-", "power-cut-", "clock-"].iter().any(|it| fault.starts_with(it))
}

/// What was ordered, and what the clients of the growth have seen.
pub(super) struct Growth {
    /// The orders that come before any comes again.
    left: Vec<Order>,
    under_way: Option<Order>,
    carried_out: BTreeMap<String, usize>,
    replicas: u32,
    partitions: u32,
    /// The generation that has got the orders.
    generation: u64,
    names: Arc<Names>,
    feeds: Arc<Feeds>,
}

impl Growth {
    pub(super) fn new(rig: &Rig) -> Self {
        Self {
            left: Vec::new(),
            under_way: None,
            carried_out: BTreeMap::new(),
            replicas: 3,
            partitions: FOUNDING_PARTITIONS.into(),
            generation: rig.generation,
            names: Names::new(rig.cluster.folder()).into(),
            feeds: Arc::default(),
        }
    }

    /// Starts the clients that repeat names and follow the feeds. They stop with the others.
    pub(super) fn start_clients(
        &self,
        rig: &mut Rig,
        clients: [Client; 2],
        tasks: &mut JoinSet<()>,
    ) {
        tasks.spawn(self.feeds.clone().follow(rig.shop.clone(), clients[1].clone()));
        for client in clients {
            tasks.spawn(self.names.clone().start(rig.shop.clone(), client, rig.random.random()));
        }
    }

    /// Notes that a restore has lost all since this time. No client may be at work.
    pub(super) fn loss(&self, since: jiff::Timestamp) {
        self.names.recorder.loss(since);
        self.feeds.forget();
    }

    /// Gives the order during which this fault strikes.
    pub(super) async fn order(&mut self, rig: &mut Rig, fault: &str) -> Step {
        let members = rig.members();
        let order = self.draw(rig, fault);
        let (client, wait_ms) = (client(rig, &members).await, 0);
        let node_id = *members.choose(&mut rig.random).expect("a cluster has nodes");
        match order {
            Order::AddNode => {
                let (node_id, address) = rig.new_node().await;
                give(rig, &client, v1::AddNodeRequest { node_id, address, wait_ms }).await?;
            }
            Order::RemoveNode => {
                rig.leaving = Some(node_id);
                give(rig, &client, v1::RemoveNodeRequest { node_id, wait_ms }).await?;
            }
            Order::ReplaceNode => {
                let (new_node_id, address) = rig.new_node().await;
                rig.leaving = Some(node_id);
                let replace = v1::ReplaceNodeRequest { node_id, new_node_id, address, wait_ms };
                give(rig, &client, replace).await?;
            }
            Order::AddPartitions => {
                self.partitions += rig.random.random_range(1..=2);
                give(rig, &client, self.add_partitions()).await?;
            }
            Order::SwitchReplicas => {
                self.replicas = if self.replicas == 3 { 5 } else { 3 };
                give(rig, &client, self.set_replicas()).await?;
            }
        }
        self.under_way = Some(order);
        rig.hold(STRIKE_AFTER_MS).await;
        Ok(())
    }

    fn draw(&mut self, rig: &mut Rig, fault: &str) -> Order {
        let nodes = rig.members().len();
        loop {
            if let Some(at) = self.left.iter().position(|it| it.fits(fault, nodes)) {
                return self.left.remove(at);
            }
            let mut more = Order::ALL;
            more.shuffle(&mut rig.random);
            self.left.extend(more);
        }
    }

    fn add_partitions(&self) -> v1::AddPartitionsRequest {
        v1::AddPartitionsRequest { count: self.partitions, wait_ms: 0 }
    }

    fn set_replicas(&self) -> v1::SetReplicasRequest {
        v1::SetReplicasRequest { count: Some(self.replicas), wait_ms: 0 }
    }

    /// Waits until the cluster is what all orders so far have asked for.
    pub(super) async fn settle(&mut self, rig: &mut Rig) -> Step {
        // Only a restore may lose an order.
        if std::mem::replace(&mut self.generation, rig.generation) != rig.generation {
            let client = client(rig, &rig.members()).await;
            give(rig, &client, self.set_replicas()).await?;
            give(rig, &client, self.add_partitions()).await?;
        }
        let holders = self.until_placed(rig).await?;
        rig.shop.recorder.fault(format!("the partitions live on {holders:?}"));
        if let Some(node) = rig.leaving {
            let has_left = async || rig.has_left.get().then_some(());
            rig.until("the removed node ends", has_left).await?;
            rig.cluster.kill(node);
            rig.seats.remove(&node);
            rig.leaving = None;
            rig.has_left.set(false);
        }
        if let Some(order) = self.under_way.take() {
            *self.carried_out.entry(order.name().to_owned()).or_default() += 1;
        }
        Ok(())
    }

    async fn until_placed(&self, rig: &Rig) -> Step<placement::Holders> {
        let (members, mut why) = (each_alone(rig).await, String::new());
        for _ in 0..SETTLE_WAITS_MAX {
            let before = moves(rig);
            let is_placed = async || {
                tokio::time::sleep(Duration::from_millis(100)).await;
                match placement::at_rest(&members, self.replicas as usize).await {
                    Ok(holders) if holders.len() == self.partitions as usize => {
                        return Some(holders);
                    }
                    Ok(holders) => why = format!("the partitions are {holders:?}"),
                    Err(other) => why = other,
                }
                None
            };
            match rig.until("the order is carried out", is_placed).await {
                Err(late) if late.rule == "heals" && moves(rig) > before => {}
                Err(late) if late.rule == "heals" => break,
                ended => return ended,
            }
        }
        Err(violation("grows", format!("{:?} does not come to its end: {why}", self.under_way)))
    }

    pub(super) fn count(&self, rig: &Rig, tally: &mut Tally) {
        tally.orders.clone_from(&self.carried_out);
        tally.moves = moves(rig);
        tally.added_partitions = (self.partitions - u32::from(FOUNDING_PARTITIONS)) as usize;
    }

    /// Checks the names, the feeds and each node's own rows, once all work is done. All nodes show `replica`.
    pub(super) async fn check(&self, rig: &Rig, replica: &Replica) -> Step<Vec<Violation>> {
        let client = client(rig, &rig.members()).await;
        rig.until("the feeds are read", async || self.feeds.catch_up(&client).await.ok()).await?;
        let mut found = checker::check_feeds(&self.feeds.told(), &replica.instances);
        let named = async || replicas::read(&client, NAMES).await.ok();
        let named = rig.until("the named instances are read", named).await?;
        found.extend(checker::check_names(&self.names.recorder.lines(), named));
        for (node, client) in each_alone(rig).await {
            let storage = async || client.call(v1::GetStorageRequest {}).await.ok();
            // A read would hide an empty replica if it went to another node.
            for held in rig.until("a node tells its storage", storage).await?.partitions {
                let own = held.definitions.iter().find(|it| it.definition_key == DEFINITION);
                let (partition, own) = (held.partition, own.map_or(0, |it| it.instances));
                let all = replica.instances.keys().filter(|it| partition_of(**it) == partition);
                let all = all.count() as u64;
                let what =
                    format!("node {node} has {own} of {all} instances of partition {partition}");
                found.extend((own != all).then(|| violation("replicas-equal", what)));
            }
        }
        Ok(found)
    }
}

/// Repeats an order until it is taken.
async fn give<R: ApiRequest + Clone + std::fmt::Debug>(
    rig: &Rig,
    client: &Client,
    order: R,
) -> Step {
    rig.shop.recorder.fault(format!("the order is {order:?}"));
    let mut why = String::new();
    let is_taken =
        async || client.call(order.clone()).await.map_err(|it| why = it.to_string()).ok();
    let taken = rig.until("the order is taken", is_taken).await;
    taken.map(drop).map_err(|it| violation(it.rule, format!("{}; {order:?} got {why}", it.what)))
}

async fn client(rig: &Rig, nodes: &[u64]) -> Client {
    rig.cluster.client_with(nodes, Options { call_timeout: CALL_MAX, ..Options::default() }).await
}

/// Each member with a client that knows no other.
async fn each_alone(rig: &Rig) -> Vec<(u64, Client)> {
    let mut all = Vec::new();
    for node in rig.members() {
        all.push((node, client(rig, &[node]).await));
    }
    all
}

/// The moves whose ends a leader has logged, also one that has left since.
fn moves(rig: &Rig) -> usize {
    rig.cluster.ids().map(|it| rig.cluster.printed(it).matches("partition_moved").count()).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chaos::FAULTS;

    #[test]
    fn each_fault_has_an_order_and_none_that_could_cost_a_second_node() {
        for (fault, nodes) in FAULTS.iter().flat_map(|it| NODES.map(|nodes| (it.name, nodes))) {
            assert!(Order::ALL.iter().any(|it| it.fits(fault, nodes)), "{fault}");
        }
        for order in [Order::RemoveNode, Order::ReplaceNode] {
            assert!(!order.fits("members-replace-dead", 6));
        }
        assert!(!may_hit_leaver("folder-wiped"));
    }
}
