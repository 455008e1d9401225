//! The operator, who gives order upon order during the faults, also while the last one is under way.

use std::sync::Arc;

use actors::request::{Ask, Failure};
use engine::Partition;
use raft_store::Part;

use super::follow_roster::copy_roster;
use super::layout::Layout;
use super::roster::{Change, Roster, refused};
use crate::clients::Client;
use crate::network::serve;
use crate::node::Node;
use crate::world::Inner;

/// The cluster stays between these numbers of nodes.
const NODES_MIN: usize = 4;
const NODES_MAX: usize = 7;
const PARTITIONS_MAX: u16 = 7;

#[derive(Debug, Clone)]
enum Order {
    Partitions(u16),
    Replicas(u8),
    /// A change of the roster with this revision. So a late copy of it does nothing.
    Members(u64, Change),
}

impl Client {
    pub(super) async fn operator(self) {
        let founded = self.world.lock().partitions;
        self.world.sleep(0..3_000).await;
        // Every seed gets more partitions.
        while !self.give(Order::Partitions(founded + 1)).await {}
        loop {
            self.world.sleep(100..2_500).await;
            let order = {
                let mut world = self.world.lock();
                if !world.has_faults() {
                    return;
                }
                world.any_order()
            };
            if let Some(order) = order {
                self.give(order).await;
            }
        }
    }

    /// False if the order was refused, or has no answer.
    async fn give(&self, order: Order) -> bool {
        let what = format!("order {order:?}");
        self.router.at_leader(Partition(0), &what, serve(order, Node::obey)).await.is_ok()
    }
}

impl Inner {
    fn any_order(&mut self) -> Option<Order> {
        let (roster, planned) = (self.growth.roster.clone(), self.growth.layout.planned());
        let change = |joins, leaves| Order::Members(roster.revision, Change { joins, leaves });
        let last = roster.ids().into_iter().chain(roster.removed.iter().copied()).max()?;
        let (new, old) = (Some((last + 1, String::new())), Some(self.any_node()));
        let joining = roster.ids().into_iter().find(|it| roster.part_of(*it) == Some(Part::Joins));
        match self.within(0..8) {
            0 | 1 => {
                let count = planned + self.within(1..3) as u16;
                (count <= PARTITIONS_MAX).then_some(Order::Partitions(count))
            }
            2..=4 => self.pick(&[0, 3, 3, 3, 5]).map(Order::Replicas),
            // This calls the change off.
            _ if joining.is_some() => self.chance(0.5).then(|| change(None, joining)),
            5 => (roster.goal().len() < NODES_MAX).then(|| change(new, None)),
            6 => (roster.goal().len() > NODES_MIN).then(|| change(None, old)),
            _ => Some(change(new, old)),
        }
    }
}

impl Node {
    async fn obey(self: Arc<Self>, order: Order) -> Result<(), Failure> {
        let not_now = || refused("OPERATION_NOT_POSSIBLE", "not now".into());
        let now = self.layout_here().await?;
        let next = match order {
            Order::Members(revision, change) => return self.change(revision, &change).await,
            Order::Replicas(count) => Layout { replicas: Some(count), ..Layout::clone(&now) },
            Order::Partitions(count) if count <= now.planned() => return Ok(()),
            Order::Partitions(_) if now.is_adding() || self.roster().is_changing() => {
                return Err(not_now());
            }
            Order::Partitions(count) => {
                now.with_partitions(count, &self.circumstances()).ok_or_else(not_now)?
            }
        };
        self.ask(Partition(0), Ask::Growth(next.record())).await.map(drop)
    }

    async fn change(&self, revision: u64, change: &Change) -> Result<(), Failure> {
        let first = self.first();
        let committed = first.committed_members();
        let roster = Roster::of(None, committed.membership());
        match roster.begin(change)?.filter(|_| roster.revision == revision) {
            Some(next) => copy_roster(&first, &committed, &next).await,
            None => Ok(()),
        }
    }
}
