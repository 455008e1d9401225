//! The members of the cluster, as this node knows them. All tenants have the same members.
//!
//! Partition 0 of the server itself decides the [`Roster`]: it is the membership of that group.
//! Every other group follows it (`router/follow_roster.rs`). Nodes also tell each other the newest roster, and
//! keep it in a file. So a node that missed a change finds the members before it has caught up.
//! Only a committed roster must ever get here.

mod file;
mod layout;
mod next_step;
mod plan;
mod roster;
mod tenants;

pub use layout::{Layout, Nodes, Seats, is_majority};
pub use next_step::{next_step, with_voters};
pub use plan::Circumstances;
pub use roster::{Change, Roster, refused, revision_of};

use std::collections::BTreeMap;

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use raft_store::{FatalHook, Membership, NodeId};
use tokio::sync::watch;
use uuid::Uuid;

use self::file::{Content, Outdated};
use self::tenants::Tenants;
use crate::config::Config;
use crate::exit_error::Coded;

/// The refusal of a node whose cluster has the same name, but another founding.
pub const OF_ANOTHER_FOUNDING: &str = "PEER_OF_ANOTHER_CLUSTER: the two nodes are of two \
     clusters with one name, and a restored cluster is a new one; find out which \
     data folder is the wrong one, move it aside and keep it, and start its node with an empty one";

/// The newest roster that this node knows.
pub struct Members {
    /// This node.
    pub node: NodeId,
    /// The addresses in `cluster.peers`.
    configured: BTreeMap<NodeId, String>,
    outdated: Mutex<Outdated>,
    path: PathBuf,
    fatal: FatalHook,
    /// Locked while the roster is changed.
    changing: Mutex<()>,
    roster: watch::Sender<Arc<Roster>>,
    tenants: Tenants,
}

impl Members {
    /// Reads the roster from the data folder. Without one, the configuration counts.
    ///
    /// # Errors
    /// `MEMBERS_DAMAGED`.
    pub fn open(config: &Config, fatal: FatalHook) -> Result<Self, Coded> {
        let (path, peers) = (config.node.data.join(file::NAME), &config.cluster.peers);
        let configured =
            || Content { roster: Roster::configured(peers), outdated: Outdated::new() };
        let Content { roster, outdated } = file::read(&path)?.unwrap_or_else(configured);
        Ok(Self {
            node: config.node.id,
            configured: peers.iter().map(|it| (it.id, it.address.clone())).collect(),
            outdated: Mutex::new(outdated),
            path,
            fatal,
            changing: Mutex::default(),
            roster: watch::Sender::new(Arc::new(roster)),
            tenants: Tenants::of(config),
        })
    }

    /// Refuses a folder that has a log, but does not say of which cluster.
    pub fn check_folder(&self, has_log: bool) -> Result<(), Coded> {
        match self.roster().founding {
            None if has_log => Err(file::damaged(&self.path, "is missing")),
            _ => Ok(()),
        }
    }

    pub fn roster(&self) -> Arc<Roster> {
        self.roster.borrow().clone()
    }

    pub(crate) fn changes(&self) -> watch::Receiver<Arc<Roster>> {
        self.roster.subscribe()
    }

    /// The members and the configured nodes, with the addresses at which this node reaches them.
    /// The configuration comes first, unless it is still as it was when a command moved the node.
    pub fn addresses(&self) -> BTreeMap<NodeId, String> {
        let roster = self.roster();
        let stored = roster.members.iter().map(|(node, it)| (node, &it.address));
        let outdated = self.outdated().clone();
        let configured = self.configured.iter().filter(|it| outdated.get(it.0) != Some(it.1));
        let all = stored.chain(configured).filter(|(node, _)| !roster.removed.contains(node));
        let mut addresses = BTreeMap::new();
        addresses.extend(all.map(|(node, address)| (*node, address.clone())));
        addresses
    }

    /// The address that `cluster.peers` has for a node, if that is not the present one.
    pub(crate) fn former_address(&self, node: NodeId, present: &str) -> Option<&String> {
        self.configured.get(&node).filter(|it| *it != present)
    }

    /// True if `cluster.peers` names this node. Otherwise it only joins a cluster that exists.
    pub(crate) fn may_found(&self) -> bool {
        self.configured.contains_key(&self.node)
    }

    /// Gives a restored cluster its founding id. Its version tells it from the ids of all other clusters, also of
    /// those that release 0.1.0 has restored.
    pub fn found_restored(&self, backup: Uuid, generation: u64) {
        self.found(self.restored_id(backup, generation));
    }

    /// The folder of S3 that [`Self::found_restored`] would give this cluster.
    pub fn restored_folder(&self, backup: Uuid, generation: u64) -> String {
        folder(self.restored_id(backup, generation), generation)
    }

    fn restored_id(&self, backup: Uuid, generation: u64) -> Uuid {
        // Nodes that were restored in another way get another id, so they refuse each other.
        let way = format!("{generation} {:?}", self.roster().ids());
        let digest = Uuid::new_v5(&backup, way.as_bytes());
        uuid::Builder::from_custom_bytes(digest.into_bytes()).into_uuid()
    }

    /// Where this cluster keeps an object of S3. A restored one has a folder of its own, so it never changes
    /// an object of the cluster that it was copied from.
    pub fn object(&self, generation: u64, name: &str) -> String {
        match self.roster().founding.filter(|it| it.get_version() == Some(uuid::Version::Custom)) {
            Some(id) => folder(id, generation) + name,
            None => name.to_owned(),
        }
    }

    /// Gives a new cluster its founding id, unless an earlier attempt has done that.
    pub fn found(&self, id: Uuid) {
        self.change(|now| {
            now.founding.is_none().then(|| Roster { founding: Some(id), ..now.clone() })
        });
    }

    /// Takes the roster of another node, if it is newer. It is on disk when this returns.
    ///
    /// # Errors
    /// [`OF_ANOTHER_FOUNDING`].
    pub(crate) fn hear(&self, told: &Roster) -> Result<(), String> {
        if told.founding.is_none() {
            return Ok(());
        }
        self.change(|now| {
            let is_newer = now.founding == told.founding && now.revision < told.revision;
            (is_newer || now.founding.is_none()).then(|| told.clone())
        });
        match self.roster().founding == told.founding {
            true => Ok(()),
            false => Err(OF_ANOTHER_FOUNDING.into()),
        }
    }

    /// Takes the roster that partition 0 of the server itself has committed, if it is newer.
    pub(crate) fn committed(&self, group: &Membership) {
        self.change(|now| {
            (now.revision < revision_of(group)).then(|| Roster::of(now.founding, group))
        });
    }

    /// Notes that a member has refused this node as a removed one.
    pub(crate) fn refused_as_removed(&self) {
        self.change(|now| {
            let mut next = now.clone();
            next.removed.insert(self.node).then_some(next)
        });
    }

    /// Waits until this node knows that `node` was removed.
    pub async fn removal_of(&self, node: NodeId) {
        // The sender exists as long as this value.
        let _ = self.changes().wait_for(|it| it.removed.contains(&node)).await;
    }

    /// Refuses to go on as a node that was removed.
    ///
    /// # Errors
    /// `NODE_REMOVED`.
    pub fn check_not_removed(&self) -> Result<(), Coded> {
        if !self.roster().removed.contains(&self.node) {
            return Ok(());
        }
        let message = format!(
            "node {} was removed from the cluster. Keep its data folder until the other nodes are \
             ready. To use this machine again, give it another folder and a new node.id, and \
             add it with `quorate cluster add`",
            self.node
        );
        Err(Coded::config("NODE_REMOVED", message))
    }

    fn change(&self, next: impl FnOnce(&Roster) -> Option<Roster>) {
        let _one_at_a_time = self.changing.lock().unwrap_or_else(PoisonError::into_inner);
        let now = self.roster();
        let Some(next) = next(&now) else { return };
        // Before the founding, the roster is only this node's own configuration.
        for (node, member) in next.members.iter().filter(|_| now.founding.is_some()) {
            let has_moved = now.members.get(node).is_some_and(|it| it.address != member.address);
            if let Some(configured) = self.configured.get(node).filter(|_| has_moved) {
                self.outdated().insert(*node, configured.clone());
            }
        }
        let content = Content { roster: next.clone(), outdated: self.outdated().clone() };
        if next.founding.is_some()
            && let Err(error) = file::write(&self.path, &content)
        {
            let why = format!("{} can't be written: {error}", self.path.display());
            return (self.fatal)(raft_store::Stop::Storage(why));
        }
        tracing::info!(
            event = "members_known",
            revision = next.revision,
            members = ?next.ids(),
            is_changing = next.is_changing()
        );
        self.roster.send_replace(Arc::new(next));
    }

    fn outdated(&self) -> MutexGuard<'_, Outdated> {
        self.outdated.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn folder(founding: Uuid, generation: u64) -> String {
    format!("generation-{generation}-{:08x}/", founding.as_fields().0)
}
