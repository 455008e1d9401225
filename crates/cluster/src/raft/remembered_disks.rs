//! Nodes remember what the others had on their disks. So they notice if a node comes back with
//! less: with an old copy of its folder, or after its disk reported a write that did not happen.
//!
//! About once a second each node tells its peers what it has on disk, together with its other
//! [`accounts`](crate::node_reports). The peers keep the highest values. When two nodes connect, each
//! first tells the other what it remembers of it. A node that once had more gets its votes back,
//! but loses the right to vote; see [`Voter`].

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use engine::Partition;
use openraft::async_runtime::WatchReceiver;
use openraft::storage::RaftLogStorage;
use raft_store::{Held, LeaderId, NodeId, Store};
use tokio::sync::watch;

use super::groups::Groups;
use super::voter::Voter;
use crate::codec;
use crate::config::Config;
use crate::peer::Hello;

/// How long a starting node waits for peers that may be starting too, before it votes.
const GREETINGS_TIMEOUT: Duration = Duration::from_secs(1);

/// What this node remembers of others, and what they remember of this one.
pub struct Memory {
    node: NodeId,
    store: Arc<Store>,
    voter: Arc<Voter>,
    /// True if this node shall vote although it has less than before.
    accepts_loss: bool,
    groups: OnceLock<Arc<Groups>>,
    /// Nodes that have greeted since this one started.
    greeted: watch::Sender<BTreeSet<NodeId>>,
    /// The highest values that any of them remembers of this node.
    had: Mutex<Vec<Held>>,
}

impl Memory {
    pub fn new(config: &Config, store: Arc<Store>, voter: Arc<Voter>) -> Self {
        Self {
            node: config.node.id,
            store,
            voter,
            accepts_loss: config.accepts_loss,
            groups: OnceLock::new(),
            greeted: watch::Sender::new(BTreeSet::new()),
            had: Mutex::default(),
        }
    }

    /// What this node remembers of another one. A leader knows exactly what its followers had.
    pub fn of(&self, node: NodeId) -> Bytes {
        let mut all = self.store.remembered(node).unwrap_or_else(|error| {
            tracing::error!(event = "memory_unreadable", node, error = %error);
            Vec::new()
        });
        let mut acknowledged = vec![Held::default(); Partition::COUNT_MAX.into()];
        for group in self.groups.get().map(|it| it.replicas()).unwrap_or_default() {
            let metrics = group.raft.data_metrics();
            let now = metrics.borrow_watched();
            let newest = now.replication.as_ref().and_then(|all| all.get(&node).copied().flatten());
            acknowledged[usize::from(group.partition.0)].newest = newest;
        }
        acknowledged.truncate(self.store.partitions().into());
        Held::raise_all(&mut all, &acknowledged);
        codec::encode(&all)
    }

    /// Handles the greeting of another node. It returns before the two exchange any call.
    pub fn greeted(&self, hello: &Hello) {
        match codec::decode::<Vec<Held>>(&hello.remembered) {
            Ok(had) => self.reminded(hello.node, &had),
            Err(error) => tracing::error!(event = "greeting_unreadable", node = hello.node, error),
        }
        self.greeted.send_modify(|nodes| {
            nodes.insert(hello.node);
        });
    }

    fn reminded(&self, by: NodeId, had: &[Held]) {
        Held::raise_all(&mut self.had.lock().expect("no code panics while it holds this"), had);
        if self.accepts_loss {
            return;
        }
        let forgotten = self.store.forgotten(had);
        let Some(Partition(partition)) = forgotten.first() else { return };
        if self.voter.forbid() {
            let had = had[usize::from(*partition)].newest.map_or(0, |id| id.index);
            let has = self.store.held().get(usize::from(*partition)).and_then(|it| it.newest);
            let has = has.map_or(0, |id| id.index);
            tracing::warn!(
                event = "folder_is_old",
                code = "DATA_FOLDER_OLD",
                by,
                partition,
                had,
                has,
                "the data folder is an old copy, or the disk lost what it had synced: the node does not vote until it has caught up"
            );
        }
    }

    /// Restores the votes that the peers remember, because this node must not vote twice in a term.
    /// Call this only before the groups are open.
    pub async fn restore_votes(&self) -> std::io::Result<()> {
        let had = self.had.lock().expect("no code panics while it holds this").clone();
        self.store.grow(had.len() as u16)?;
        for (number, (had, held)) in (0..).zip(had.iter().zip(self.store.held())) {
            if let Some(vote) = had.vote.filter(|_| held.vote < had.vote) {
                let (mut log, _) = self.store.group(Partition(number));
                log.save_vote(&vote).await?;
            }
        }
        Ok(())
    }

    /// Tells the memory that the groups are open.
    pub fn groups_opened(&self, groups: Arc<Groups>) {
        // The start of the node calls this only once.
        let _ = self.groups.set(groups);
    }

    /// Waits until every peer has greeted, but only for a moment. Peers that can't be reached are
    /// not waited for any longer.
    pub(crate) async fn greetings(&self, peers: usize) {
        let mut greeted = self.greeted.subscribe();
        let all = greeted.wait_for(|nodes| nodes.len() >= peers);
        // A greeting that comes later still counts, if nothing has happened by then.
        let _ = tokio::time::timeout(GREETINGS_TIMEOUT, all).await;
    }

    /// True while this node votes.
    pub(crate) fn votes(&self) -> bool {
        self.voter.votes()
    }

    /// The newest leader or candidate that this node has on disk, by partition.
    pub(crate) fn leaders(&self) -> Vec<Option<LeaderId>> {
        self.store.held().iter().map(|held| held.vote.map(|vote| vote.leader_id)).collect()
    }

    /// What this node tells its peers: what it has on disk.
    pub(crate) fn told(&self) -> Bytes {
        codec::encode(&(self.node, self.store.held()))
    }

    /// Stores what another node has told. Nobody waits for this.
    pub(crate) fn hear(&self, told: &[u8]) -> Result<(), String> {
        let (node, held): (NodeId, Vec<Held>) = codec::decode(told)?;
        let store = self.store.clone();
        // A failed write ends the node.
        tokio::task::spawn_blocking(move || store.remember(node, &held));
        Ok(())
    }
}
