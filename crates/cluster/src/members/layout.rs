//! The layout of a tenant: how many partitions it has, and which nodes hold them. It is plain data.
//!
//! It is a document in partition 0 of its tenant, which is always on all nodes. A cluster that has never
//! needed one has none: all its nodes hold everything.

use std::collections::{BTreeMap, BTreeSet};

use engine::Partition;
use raft_store::{NodeId, ReadError, StateReader};
use serde::{Deserialize, Serialize};

/// Some nodes. None at all stands for all members, whoever they are at the time.
pub type Nodes = BTreeSet<NodeId>;

/// True if more than half of these nodes count.
pub fn is_majority<'a>(
    nodes: impl IntoIterator<Item = &'a NodeId>,
    counts: impl Fn(NodeId) -> bool,
) -> bool {
    nodes.into_iter().map(|it| if counts(*it) { 1 } else { -1 }).sum::<i32>() > 0
}

/// The partitions of a tenant and their nodes, at one time. It is stored and sent as JSON.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Layout {
    /// It rises with each change, and is 0 while there is no document.
    pub revision: u64,
    /// The generation of the cluster whose nodes it names.
    pub generation: u64,
    /// On how many nodes a partition lives, once that is decided; 0 for all. Only that of the server itself counts.
    pub replicas: Option<u8>,
    /// The numbers of partitions that the tenant has had. The last one is that of those which are open.
    pub counts: Vec<u16>,
    /// How many of these numbers every partition has been told.
    pub told: usize,
    /// The nodes of each partition, also of those that are being added.
    pub seats: Vec<Seats>,
    /// The zones of the nodes, so that those of stopped nodes are known too.
    pub zones: BTreeMap<NodeId, String>,
}

/// Where one partition lives.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seats {
    pub now: Nodes,
    /// Where it is moving.
    pub next: Option<Nodes>,
    /// Where it was moving before. It may have got there, so these count until it has arrived at `next`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub called_off: BTreeSet<Nodes>,
}

/// The seats of a partition that no layout knows.
static EVERYWHERE: Seats = Seats { now: Nodes::new(), next: None, called_off: BTreeSet::new() };

fn has(nodes: &Nodes, node: NodeId) -> bool {
    nodes.is_empty() || nodes.contains(&node)
}

impl Seats {
    /// The nodes that vote once the move is over.
    pub fn wanted(&self) -> &Nodes {
        self.next.as_ref().unwrap_or(&self.now)
    }

    /// True if the node must have a replica.
    pub fn names(&self, node: NodeId) -> bool {
        self.all_sets().any(|it| has(it, node))
    }

    /// True if its replica neither comes nor goes, so that it can serve reads.
    pub fn is_steady(&self, node: NodeId) -> bool {
        self.all_sets().all(|it| has(it, node))
    }

    /// The sets of voters that need a majority, apart from that of all members.
    pub fn voter_sets(&self) -> impl Iterator<Item = &Nodes> {
        self.all_sets().filter(|it| !it.is_empty())
    }

    /// Every set of nodes that may be its voters.
    pub fn all_sets(&self) -> impl Iterator<Item = &Nodes> {
        std::iter::once(&self.now).chain(&self.next).chain(&self.called_off)
    }

    /// Gives it another goal.
    pub(super) fn turn_to(&mut self, nodes: Nodes) {
        if self.next.as_ref() != Some(&nodes) {
            self.called_off.extend(self.next.replace(nodes));
        }
    }
}

impl Layout {
    /// The name of its document.
    const NAME: &str = "layout";

    /// The layout of a tenant that has no document.
    pub fn founded(partitions: u16, generation: u64) -> Self {
        let seats = vec![Seats::default(); partitions.into()];
        Self { generation, counts: vec![partitions], told: 1, seats, ..Self::default() }
    }

    /// The layout in a replica of partition 0. None unless it is newer than the revision `known`.
    pub fn stored(
        first: &StateReader,
        known: u64,
        generation: u64,
    ) -> Result<Option<Self>, ReadError> {
        first.document(Self::NAME, known)?.map(|it| Self::read(&it.1, generation)).transpose()
    }

    /// Reads a document. A restore has put all open partitions on all nodes, and the others nowhere.
    pub(super) fn read(json: &str, generation: u64) -> Result<Self, ReadError> {
        let wrong = |why: String| ReadError::Damaged(format!("the layout is not valid: {why}"));
        let stored: Self = serde_json::from_str(json).map_err(|it| wrong(it.to_string()))?;
        let open = stored.counts.last().ok_or_else(|| wrong("it has no partitions".into()))?;
        let seats = vec![Seats::default(); (*open).into()];
        Ok(match stored.generation == generation {
            true => stored,
            false => Self { generation, seats, zones: BTreeMap::new(), ..stored },
        })
    }

    /// The record that makes it the successor of the layout with its revision.
    pub fn record(&self) -> engine::GrowthChange {
        let next = Self { revision: self.revision + 1, ..self.clone() };
        let json = serde_json::to_string(&next).expect("a layout is plain data");
        engine::GrowthChange::Document { name: Self::NAME.into(), revision: next.revision, json }
    }

    /// The number of partitions that take instances.
    pub fn partitions(&self) -> u16 {
        self.counts.last().copied().unwrap_or(1)
    }

    /// The same with those that are being added.
    pub fn planned(&self) -> u16 {
        self.seats.len() as u16
    }

    pub fn of(&self, partition: Partition) -> &Seats {
        self.seats.get(usize::from(partition.0)).unwrap_or(&EVERYWHERE)
    }

    /// True from the order to add partitions until all partitions know of them.
    pub fn is_adding(&self) -> bool {
        self.planned() > self.partitions() || self.told < self.counts.len()
    }

    /// The sets of voters that a node is in, apart from that of all members.
    pub fn voter_sets_of(&self, node: NodeId) -> BTreeSet<Nodes> {
        let all = self.seats.iter().flat_map(Seats::voter_sets);
        all.filter(|it| it.contains(&node)).cloned().collect()
    }

    /// The node that normally leads each open partition. Tenants begin at different nodes, by `offset`.
    pub fn preferred_leaders(&self, voters: &[NodeId], offset: usize) -> Vec<Option<NodeId>> {
        let (mut leads, count) = (vec![0; voters.len()], voters.len());
        let of_partition = |(number, seats): (usize, &Seats)| {
            let turn = (0..count).map(|step| (offset + number + step) % count);
            let chosen =
                turn.filter(|it| has(seats.wanted(), voters[*it])).min_by_key(|it| leads[*it])?;
            leads[chosen] += 1;
            Some(voters[chosen])
        };
        self.seats.iter().take(self.partitions().into()).enumerate().map(of_partition).collect()
    }
}
