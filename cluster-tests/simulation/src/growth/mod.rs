//! Seeds in which replicas move and partitions are added, while an operator lets nodes come and go.
//!
//! What is pure in the server runs as it is. `reports.rs`, `replicas.rs`, `follow_roster.rs` and
//! `grow.rs` repeat the steps of the server's files, and must change with them.

mod operator;
mod clients;
mod reports;
mod replicas;
mod follow_roster;
mod grow;
mod check;
pub(crate) mod stand_ins;

#[path = "../../../../crates/cluster/src/members/roster.rs"]
#[expect(unreachable_pub, dead_code, reason = "it is public in its own crate")]
mod roster;
#[path = "../../../../crates/cluster/src/members/layout.rs"]
#[expect(unreachable_pub, dead_code, reason = "it is public in its own crate")]
mod layout;
#[path = "../../../../crates/cluster/src/members/plan.rs"]
#[expect(unreachable_pub, reason = "it is public in its own crate")]
mod plan;
#[path = "../../../../crates/cluster/src/members/next_step.rs"]
#[expect(unreachable_pub, reason = "it is public in its own crate")]
mod next_step;

use std::collections::BTreeMap;
use std::sync::Arc;

use engine::Partition;
use raft_store::{NodeId, StoredMembership};
use tokio::task::JoinHandle;

pub(crate) use self::layout::Layout;
use self::layout::Nodes;
use self::plan::Circumstances;
pub(crate) use self::reports::Knowledge;
use self::roster::Roster;
use self::stand_ins::config::PeerConfig;
use crate::clients::Client;
use crate::node::Node;
use crate::run::Cluster;

/// The generation of a cluster that was never restored.
const GENERATION: u64 = 1;
/// On how many nodes a partition lives until the operator says otherwise.
const REPLICAS: u8 = 3;
/// Number of zones, in the seeds that have any.
const ZONES: u64 = 3;
/// Pause between two looks of a node at its groups.
const PAUSE: std::time::Duration = std::time::Duration::from_millis(100);
/// Names under which the report counts.
const MOVES: &str = "growth: partitions moved";
const DROPS: &str = "growth: replicas dropped";
const ADDITIONS: &str = "growth: partitions added";
const SENT_ON: &str = "growth: starts sent to a later home";

/// What must happen in every seed that grows, on average.
pub(crate) fn needed() -> [String; 4] {
    [MOVES, DROPS, ADDITIONS, SENT_ON].map(str::to_owned)
}

/// The truth about the growth of one seed. Nodes read only their own files in it.
pub(crate) struct Growth {
    /// False if all nodes hold all partitions for ever.
    pub(crate) is_on: bool,
    has_zones: bool,
    /// The newest layout, roster and members that any node has seen to be committed.
    pub(crate) layout: Arc<Layout>,
    roster: Roster,
    members: BTreeMap<Partition, Arc<StoredMembership>>,
    /// The roster in the folder of each node.
    rosters: BTreeMap<NodeId, Roster>,
    /// The nodes whose folders lack the right to vote.
    newcomers: Nodes,
}

impl Growth {
    pub(crate) fn new(nodes: &[NodeId], partitions: u16, is_on: bool, has_zones: bool) -> Self {
        let peers = nodes.iter().map(|id| PeerConfig { id: *id, address: String::new() });
        let roster = Roster::configured(&Vec::from_iter(peers));
        Self {
            is_on,
            has_zones,
            layout: Layout::founded(partitions, GENERATION).into(),
            rosters: nodes.iter().map(|id| (*id, roster.clone())).collect(),
            roster,
            members: BTreeMap::new(),
            newcomers: Nodes::new(),
        }
    }

    /// Takes members that are committed, if they are newer.
    pub(crate) fn see_members(&mut self, partition: Partition, members: &Arc<StoredMembership>) {
        if self.members.get(&partition).is_none_or(|it| it.log_id() < members.log_id()) {
            self.members.insert(partition, members.clone());
        }
    }

    /// What a plan rests on, for a node that knows this roster and layout.
    fn circumstances(&self, roster: &Roster, layout: &Layout, working: Nodes) -> Circumstances {
        let zones = working.iter().filter(|_| self.has_zones);
        Circumstances {
            replicas: layout.replicas.unwrap_or(REPLICAS),
            present: roster.present(),
            goal: roster.goal(),
            zones: zones.map(|it| (*it, (it % ZONES).to_string())).collect(),
            working,
            offset: 0,
        }
    }
}

impl Node {
    /// Begins all that a node does for the growth of its cluster.
    pub(crate) fn tend(self: &Arc<Self>) {
        tokio::spawn(self.clone().exchange_reports());
        tokio::spawn(self.clone().keep_replicas());
        tokio::spawn(self.clone().earn_vote());
        tokio::spawn(self.clone().follow_roster());
        tokio::spawn(self.clone().raise_levels());
        tokio::spawn(self.clone().lay_out());
    }
}

impl Cluster {
    /// Lets the operator and the clients of `clients.rs` work. Their tasks end after the faults.
    pub(crate) fn grow(&mut self) -> Vec<JoinHandle<()>> {
        let (runtime, client) = (&self.outside.runtime, || Client::new(&self.world));
        self.change = Some(runtime.spawn(client().operator()));
        vec![
            runtime.spawn(client().twins()),
            runtime.spawn(client().twins()),
            runtime.spawn(client().administrator()),
            runtime.spawn(client().herald()),
        ]
    }

    pub(crate) fn deploy_for_growth(&mut self) {
        self.deploy(clients::FILE.as_bytes());
    }
}
