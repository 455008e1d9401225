//! One group, in the form that the rest of the node uses.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, RwLock};
use std::time::Duration;

use actors::PartitionHandle;
use engine::Partition;
use openraft::async_runtime::WatchReceiver;
use openraft::{ConfigError, Instant as _, ServerState};
use raft_store::{
    Harm, NodeId, Peer, Raft, RaftOptions, StateReader, Store, StoredMembership, raft_config,
};

use tokio::time::Instant;

use super::barrier::{Barrier, VoteOf};
use super::findings::{Checksums, Findings};
use super::known_leader::KnownLeader;
use super::snapshot::{Incoming, Outgoing};

/// After this silence between a leader and its followers, the group counts as having no leader.
pub(super) const SILENCE_MAX: Duration = Duration::from_secs(3);
/// One group of this node.
pub struct Group {
    pub partition: Partition,
    pub raft: Raft,
    pub reader: StateReader,
    pub barrier: Barrier,
    pub incoming: Incoming,
    pub(super) outgoing: Outgoing,
    pub(crate) store: Arc<Store>,
    pub findings: Findings,
    pub removal: Removal,
    pub(crate) known: Arc<KnownLeader>,
    /// When this node last heard from the leader.
    heard: Mutex<Option<Instant>>,
    /// True while the process of the leader seems to be gone.
    pub(super) is_vacant: AtomicBool,
    actors: RwLock<Option<PartitionHandle>>,
}

/// Figures of the removal in one partition.
#[derive(Default)]
pub struct Removal {
    /// Instances whose time is over, as far as the walk has come.
    pub backlog: AtomicU64,
    /// Instances that this node has removed since its start.
    pub removed: AtomicU64,
}

/// The settings of openraft in a server.
pub(super) fn settings(options: &RaftOptions) -> Result<openraft::Config, ConfigError> {
    let mut settings = openraft::Config::clone(&*raft_config(options)?);
    settings.enable_elect = false;
    settings.backoff = Some("50ms, 100ms, 200ms, ...1s".into());
    Ok(settings)
}

impl Group {
    /// The vote of this node.
    pub(super) fn vote(&self) -> raft_store::Vote {
        self.raft.server_metrics().borrow_watched().vote
    }

    pub(super) fn new(
        partition: Partition,
        raft: Raft,
        store: &Arc<Store>,
        outgoing: Outgoing,
        vote_of: VoteOf,
    ) -> Self {
        Self {
            partition,
            barrier: Barrier::new(raft.clone(), vote_of),
            raft,
            reader: store.reader(partition),
            incoming: Incoming::new(store.clone(), partition),
            outgoing,
            store: store.clone(),
            findings: Findings::default(),
            removal: Removal::default(),
            known: Arc::default(),
            heard: Mutex::default(),
            is_vacant: AtomicBool::new(false),
            actors: RwLock::new(None),
        }
    }

    /// The leader, as far as this node knows.
    pub fn leader(&self) -> Option<NodeId> {
        self.known.get()
    }

    /// The leader, if it is working: it hears a majority, or this node hears it. If a group can't
    /// elect a new leader, [`Self::leader`] names the last one for ever.
    pub fn leader_at_work(&self) -> Option<NodeId> {
        let metrics = self.raft.metrics();
        let now = metrics.borrow_watched();
        let silence = match now.state {
            // The only node of a cluster needs to hear nobody.
            ServerState::Leader if now.membership_config.membership().voter_ids().count() == 1 => {
                return self.leader();
            }
            ServerState::Leader => now.last_quorum_acked.map(|at| at.elapsed()),
            _ => self.silence(),
        };
        self.leader().filter(|_| silence.is_some_and(|silence| silence < SILENCE_MAX))
    }

    /// Time since this node last heard from a leader.
    pub(super) fn silence(&self) -> Option<Duration> {
        self.heard.lock().expect("no code panics while it holds the time").map(|at| at.elapsed())
    }

    /// Notes that the leader was heard now.
    pub(super) fn hears_leader(&self) {
        let mut heard = self.heard.lock().expect("no code panics while it holds the time");
        *heard = Some(Instant::now());
    }

    /// The partition's actors, if this node leads it.
    pub fn actors(&self) -> Option<PartitionHandle> {
        self.actors.read().expect("no code panics while it holds the handle").clone()
    }

    /// Notes who leads, and the actors that serve from now on. Returns the previous actors.
    pub(super) fn led_by(
        &self,
        leader: Option<NodeId>,
        term: u64,
        actors: Option<PartitionHandle>,
    ) -> Option<PartitionHandle> {
        let before = {
            let mut slot = self.actors.write().expect("no code panics while it holds the handle");
            std::mem::replace(&mut *slot, actors)
        };
        self.known.set(leader, term);
        before
    }

    /// The newest members of the group that this node knows to be committed.
    pub(crate) fn committed_members(&self) -> Arc<StoredMembership> {
        self.raft.server_metrics().borrow_watched().committed_membership_config.clone()
    }

    /// Ends the node if openraft stops this group after a panic or an error. It never starts it
    /// again, so the node would stay up and be of no use.
    pub async fn end_node_if_stopped(self: Arc<Self>, fatal: raft_store::FatalHook) {
        let mut metrics = self.raft.server_metrics();
        while metrics.changed().await.is_ok() {}
        // A store that has failed ends the node itself, and knows the better reason.
        if self.harm() > Harm::Sound {
            self.store.stop_as_damaged();
        } else if !self.store.has_failed() {
            let why = self.raft.is_initialized().await.err().map(|error| format!(": {error}"));
            let (partition, why) = (self.partition, why.unwrap_or_default());
            let message = format!("the replication of partition {partition} has stopped{why}");
            fatal(raft_store::Stop::Fault(message));
        }
    }

    /// How badly the store of its tenant is damaged.
    pub(crate) fn harm(&self) -> Harm {
        self.store.damage().harm()
    }

    /// Index of the newest applied entry.
    pub fn applied_index(&self) -> u64 {
        self.reader.applied().map_or(0, |id| id.index)
    }

    /// What its replica shows to the others.
    pub(crate) fn checksums(&self) -> Checksums {
        Checksums::of(&self.store, self.partition)
    }

    /// Bytes of the entries in its log.
    pub fn log_bytes(&self) -> u64 {
        self.store.log_bytes(self.partition, 0..u64::MAX)
    }

    /// All nodes that have a replica, and the voters among them.
    pub(crate) fn nodes(&self) -> (Vec<NodeId>, Vec<NodeId>) {
        let stored = self.raft.server_metrics().borrow_watched().membership_config.clone();
        let members = stored.membership();
        (members.nodes().map(|it| *it.0).collect(), members.voter_ids().collect())
    }

    /// Waits until an entry is applied. False if the time is over first.
    pub async fn wait_applied(&self, index: u64, until: Instant) -> bool {
        if self.applied_index() >= index {
            return true;
        }
        let mut metrics = self.raft.data_metrics();
        loop {
            if self.applied_index() >= index {
                return true;
            }
            match tokio::time::timeout_at(until, metrics.changed()).await {
                Ok(Ok(())) => {}
                Ok(Err(_)) | Err(_) => return self.applied_index() >= index,
            }
        }
    }

    /// The newest entry of its log.
    pub(super) fn last_entry(&self) -> Option<raft_store::LogId> {
        self.raft.data_metrics().borrow_watched().last_log
    }

    /// False while it lacks entries that this node had before it gave the partition up.
    pub(super) fn may_stand(&self) -> bool {
        self.store.may_support(self.partition, self.last_entry())
    }

    /// Stops its replication for good.
    pub async fn close(&self) {
        // If the group has stopped already, that is fine.
        let _ = self.raft.shutdown().await;
        self.incoming.clear();
    }

    /// True if the group has a vote or an entry.
    pub(crate) async fn is_initialized(&self) -> bool {
        // A group that has stopped had data before.
        self.raft.is_initialized().await.unwrap_or(true)
    }

    /// Writes the first entry of a new group, which names its members.
    pub(crate) async fn initialize(&self, members: BTreeMap<NodeId, Peer>) -> Result<(), String> {
        match self.raft.initialize(members).await {
            Ok(()) => Ok(()),
            Err(_) if self.is_initialized().await => Ok(()),
            Err(error) => Err(error.to_string()),
        }
    }
}
