//! The links of one tenant to the other nodes. They follow the members.

use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

use raft_store::NodeId;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::{Greeter, Link};
use crate::members::Members;

/// A link to every other member, and to the nodes that the configuration names to ask.
pub struct Links {
    pub members: Arc<Members>,
    links: RwLock<BTreeMap<NodeId, Arc<Link>>>,
}

impl Links {
    /// Links that are not connected yet.
    pub fn new(members: Arc<Members>) -> Self {
        let links = Self { members, links: RwLock::default() };
        links.renew();
        links
    }

    /// The link to another node.
    pub(crate) fn get(&self, node: NodeId) -> Option<Arc<Link>> {
        self.read().get(&node).cloned()
    }

    /// The links to the other members, also to those that join or leave.
    pub fn all(&self) -> Vec<Arc<Link>> {
        self.members.roster().members.keys().filter_map(|node| self.get(*node)).collect()
    }

    /// True while a node ran release 0.1.0 when it last greeted. The cluster can't have grown then.
    pub(crate) fn has_first_release(&self) -> bool {
        self.read().values().any(|it| it.is_of_first_release())
    }

    /// Those links, and the ones to nodes that only the configuration names.
    pub fn called(&self) -> Vec<Arc<Link>> {
        self.read().values().cloned().collect()
    }

    /// Keeps the links connected until `stop`, and makes and ends links as the members change.
    pub async fn run(self: Arc<Self>, greeter: Greeter, stop: CancellationToken) {
        let (mut changes, mut tasks) = (self.members.changes(), JoinSet::new());
        let mut running: Vec<(Arc<Link>, CancellationToken)> = Vec::new();
        loop {
            self.renew();
            let links = self.called();
            let is_gone = |link: &Arc<Link>| !links.iter().any(|it| Arc::ptr_eq(it, link));
            for (_, end) in running.extract_if(.., |(link, _)| is_gone(link)) {
                end.cancel();
            }
            for link in links {
                if !running.iter().any(|(it, _)| Arc::ptr_eq(it, &link)) {
                    let end = stop.child_token();
                    tasks.spawn(link.clone().run(greeter.clone(), end.clone()));
                    running.push((link, end));
                }
            }
            if stop.run_until_cancelled(changes.changed()).await.is_none() {
                break;
            }
        }
        while tasks.join_next().await.is_some() {}
    }

    fn renew(&self) {
        let mut wanted = self.members.addresses();
        wanted.remove(&self.members.node);
        let mut links = self.links.write().unwrap_or_else(PoisonError::into_inner);
        links.retain(|node, _| wanted.contains_key(node));
        for (node, address) in wanted {
            let link =
                links.entry(node).or_insert_with(|| Arc::new(Link::new(node, String::new())));
            link.move_to(address);
        }
    }

    fn read(&self) -> RwLockReadGuard<'_, BTreeMap<NodeId, Arc<Link>>> {
        self.links.read().unwrap_or_else(PoisonError::into_inner)
    }
}
