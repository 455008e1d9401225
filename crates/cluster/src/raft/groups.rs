//! The partitions of a tenant as this node sees them: the replicas that it has, and who leads the others.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};
use std::time::Duration;

use engine::Partition;
use raft_store::{Harm, Level, NodeId, Raft, RaftOptions, ReadError, Store};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::group::{self, Group, SILENCE_MAX};
use super::known_leader::KnownLeader;
use super::network::Network;
use super::snapshot::Outgoing;
use super::votes::VoteCalls;
use crate::config::Config;
use crate::exit_error::Coded;
use crate::members::Layout;
use crate::peer::Links;

/// All partitions of one tenant.
pub struct Groups {
    /// Partition 0, which every node has for ever.
    pub first: Arc<Group>,
    opener: Opener,
    /// One for each partition that there can be.
    slots: Vec<Slot>,
    layout: RwLock<Arc<Layout>>,
}

/// What it takes to open a group.
struct Opener {
    config: Arc<Config>,
    store: Arc<Store>,
    links: Arc<Links>,
    votes: Arc<VoteCalls>,
    settings: Arc<openraft::Config>,
}

#[derive(Default)]
struct Slot {
    replica: RwLock<Option<Arc<Group>>>,
    /// What other nodes say. It counts while this node has no steady replica.
    afar: Arc<KnownLeader>,
    /// When a node last said that it leads, and what it said.
    told: Mutex<Option<(Instant, NodeId, Leadership)>>,
}

/// What a leader that is at work tells the nodes without a replica.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Leadership {
    pub(crate) partition: Partition,
    pub(crate) term: u64,
    pub(crate) level: Option<Level>,
}

impl Opener {
    async fn open(&self, partition: Partition) -> Result<Arc<Group>, Coded> {
        let (Self { config, store, .. }, outgoing) = (self, Outgoing::default());
        let network = Network {
            partition,
            links: self.links.clone(),
            snapshot_timeout: Duration::from_millis(config.raft.snapshot_chunk_timeout_ms),
            outgoing: outgoing.clone(),
            damage: store.damage().clone(),
        };
        let (log, machine) = store.group(partition);
        let raft = Raft::new(config.node.id, self.settings.clone(), network, log, machine).await;
        let raft = raft.map_err(|error| {
            let message = format!("partition {partition} can't be opened: {error}");
            Coded::data("GROUP_UNREADABLE", message)
        })?;
        Ok(Arc::new(Group::new(partition, raft, store, outgoing, self.votes.of(partition))))
    }
}

impl Slot {
    fn told(&self) -> MutexGuard<'_, Option<(Instant, NodeId, Leadership)>> {
        self.told.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Groups {
    /// Opens the replicas of the node. No group starts an election before it is allowed to.
    ///
    /// # Errors
    /// If openraft refuses the configuration or the content of the store.
    pub async fn open(
        config: &Arc<Config>,
        store: &Arc<Store>,
        links: &Arc<Links>,
    ) -> Result<Self, Coded> {
        let (raft, cluster) = (&config.raft, &config.cluster);
        let options = RaftOptions {
            cluster: cluster.id.clone(),
            heartbeat_ms: raft.heartbeat_ms,
            election_min_ms: raft.election_min_ms,
            election_max_ms: raft.election_max_ms,
        };
        let settings = group::settings(&options).map_err(|error| {
            Coded::config("CONFIG_RAFT", format!("[raft] is not valid: {error}"))
        })?;
        let (config, store, links) = (config.clone(), store.clone(), links.clone());
        let layout = RwLock::new(Layout::founded(cluster.partitions, cluster.generation).into());
        let votes = VoteCalls::new(links.clone());
        let opener = Opener { config, store, links, votes, settings: settings.into() };
        let slots = (0..Partition::COUNT_MAX).map(|_| Slot::default()).collect();
        let groups = Self { first: opener.open(Partition(0)).await?, opener, slots, layout };
        groups.put(Partition(0), Some(groups.first.clone()));
        // A halted state serves nothing, but its node must come up to be healed.
        if let Err(error) = groups.refresh()
            && groups.first.harm() != Harm::Halted
        {
            groups.first.close().await;
            return Err(Coded::data(
                "GROUP_UNREADABLE",
                format!("partition 0 can't be opened: {error}"),
            ));
        }
        for partition in groups.unopened() {
            groups.open_replica(partition).await?;
        }
        Ok(groups)
    }

    /// The partitions whose replica is not open, although the layout names this node or the disk has one.
    pub(super) fn unopened(&self) -> Vec<Partition> {
        let (layout, store) = (self.layout(), self.store());
        // A failed write ends the node.
        let _ = store.grow(layout.planned());
        let is_named = |it: Partition| it.0 < layout.planned() && layout.of(it).names(self.node());
        let closed =
            (0..store.partitions()).map(Partition).filter(|it| self.replica(*it).is_none());
        closed
            .filter(|it| !store.is_in_use(*it) && (is_named(*it) || store.has_replica(*it)))
            .collect()
    }

    pub(super) async fn open_replica(&self, partition: Partition) -> Result<Arc<Group>, Coded> {
        let group = self.opener.open(partition).await?;
        self.put(partition, Some(group.clone()));
        Ok(group)
    }

    pub(super) fn put(&self, partition: Partition, group: Option<Arc<Group>>) {
        *self.slot(partition).replica.write().unwrap_or_else(PoisonError::into_inner) = group;
    }

    pub(crate) fn store(&self) -> &Arc<Store> {
        &self.opener.store
    }

    fn node(&self) -> NodeId {
        self.opener.config.node.id
    }

    fn slot(&self, partition: Partition) -> &Slot {
        &self.slots[usize::from(partition.0)]
    }

    /// The newest layout that this node has heard of.
    pub fn layout(&self) -> Arc<Layout> {
        self.layout.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The same, after a look at what this node has applied.
    pub fn refresh(&self) -> Result<Arc<Layout>, ReadError> {
        let generation = self.opener.config.cluster.generation;
        if let Some(layout) =
            Layout::stored(&self.first.reader, self.layout().revision, generation)?
        {
            self.hear(&layout.into());
        }
        Ok(self.layout())
    }

    /// Takes a committed layout, if it is newer.
    pub(crate) fn hear(&self, told: &Arc<Layout>) {
        let mut layout = self.layout.write().unwrap_or_else(PoisonError::into_inner);
        if told.revision > layout.revision {
            *layout = told.clone();
        }
    }

    /// The partitions that take instances.
    pub fn partitions(&self) -> impl Iterator<Item = Partition> + Clone + use<> {
        (0..self.layout().partitions()).map(Partition)
    }

    /// The replica of a partition on this node, also one that comes or goes.
    pub fn replica(&self, partition: Partition) -> Option<Arc<Group>> {
        let slot = self.slots.get(usize::from(partition.0))?;
        slot.replica.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// All those.
    pub fn replicas(&self) -> Vec<Arc<Group>> {
        (0..self.store().partitions()).filter_map(|it| self.replica(Partition(it))).collect()
    }

    /// The replica of a partition, if it can serve reads: it stays here, and is not being filled again.
    pub fn steady(&self, partition: Partition) -> Option<Arc<Group>> {
        let (group, layout) = (self.replica(partition)?, self.layout());
        let is_filled = || self.store().may_support(partition, group.reader.applied());
        (layout.of(partition).is_steady(self.node()) && is_filled()).then_some(group)
    }

    /// All those of the partitions that take instances.
    pub fn steady_replicas(&self) -> Vec<Arc<Group>> {
        self.partitions().filter_map(|it| self.steady(it)).collect()
    }

    /// The replica of a partition, if this node leads it.
    pub fn led(&self, partition: Partition) -> Option<Arc<Group>> {
        self.replica(partition).filter(|it| it.leader() == Some(self.node()))
    }

    /// Who leads a partition: what the own replica knows, or else what the others say.
    pub fn known(&self, partition: Partition) -> Arc<KnownLeader> {
        let own = self.led(partition).or_else(|| self.steady(partition));
        own.map_or_else(|| self.slot(partition).afar.clone(), |it| it.known.clone())
    }

    /// The leader of a partition, if it is working.
    pub fn leader_at_work(&self, partition: Partition) -> Option<NodeId> {
        match self.led(partition).or_else(|| self.steady(partition)) {
            Some(group) => group.leader_at_work(),
            None => self.told(partition).map(|it| it.0),
        }
    }

    /// The node that has lately said that it leads a partition.
    pub(crate) fn told(&self, partition: Partition) -> Option<(NodeId, Leadership)> {
        let (at, node, leadership) = (*self.slot(partition).told())?;
        (at.elapsed() < SILENCE_MAX).then_some((node, leadership))
    }

    /// What this node tells of the partitions that it leads.
    pub(crate) fn leaderships(&self) -> Vec<Leadership> {
        let led = self.replicas().into_iter().filter(|it| it.leader_at_work() == Some(self.node()));
        let told = |it: Arc<Group>| Leadership {
            partition: it.partition,
            term: it.known.term(),
            level: it.reader.level().ok(),
        };
        led.map(told).collect()
    }

    pub(crate) fn hear_leader(&self, node: NodeId, leadership: Leadership) {
        let Some(slot) = self.slots.get(usize::from(leadership.partition.0)) else { return };
        let mut told = slot.told();
        // A term falls only after a loss that an operator has accepted.
        if told.is_none_or(|it| it.2.term <= leadership.term || it.0.elapsed() > SILENCE_MAX) {
            *told = Some((Instant::now(), node, leadership));
            slot.afar.set(Some(node), leadership.term);
        }
    }

    /// Notes whom an answer has shown to be the leader of a partition, or that it is unknown.
    pub(crate) fn suppose(&self, partition: Partition, leader: Option<NodeId>) {
        self.slot(partition).afar.suppose(leader);
    }

    /// The other nodes with a steady replica of a partition that are connected.
    pub(crate) fn holders(&self, partition: Partition) -> Vec<NodeId> {
        let (layout, links) = (self.layout(), self.opener.links.all().into_iter());
        let connected = links.filter(|it| it.is_up()).map(|it| it.node());
        connected.filter(|it| layout.of(partition).is_steady(*it)).collect()
    }
}
