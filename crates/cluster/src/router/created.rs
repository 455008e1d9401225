//! The list of the tenants that were created by a command. It is a document in partition 0 of the server
//! itself. Each node follows it by itself.

use std::collections::BTreeMap;
use std::sync::Arc;

use access::secret::Fingerprint;
use actors::ports::Clock;
use actors::request::{Ask, Failure};
use engine::{GrowthChange, Partition};
use raft_store::{NodeId, ReadError, StateReader};
use reads::queries::unreadable;
use tokio::time::Instant;

use super::grow::came_late;
use super::{Router, unavailable};
use crate::config::CreatedTenant;
use crate::members::{Layout, is_majority, refused};

/// The name of the document.
const NAME: &str = "tenants";
/// Most tenants in it.
const TENANTS_MAX: usize = 1_000;

/// The created tenants at one time.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CreatedTenants {
    /// It rises with each change. The id of a tenant is the revision that brought it.
    pub revision: u64,
    pub by_name: BTreeMap<String, CreatedTenant>,
}

impl CreatedTenants {
    /// Reads them from partition 0 of a server. None unless they have changed since the revision `known`.
    pub fn read(reader: &StateReader, known: u64) -> Result<Option<Self>, ReadError> {
        let Some((revision, json)) = reader.document(NAME, known)? else { return Ok(None) };
        let all: Vec<CreatedTenant> =
            serde_json::from_str(&json).map_err(|it| ReadError::Damaged(it.to_string()))?;
        Ok(Some(Self {
            revision,
            by_name: all.into_iter().map(|it| (it.name.clone(), it)).collect(),
        }))
    }
}

/// Gives the name of each created tenant with the layout that it had when it was last awake, if it has been
/// since this node started. It wakes none.
pub type CreatedLayouts = Box<dyn Fn() -> Vec<(String, Option<Arc<Layout>>)> + Send + Sync>;

fn not_possible(why: String) -> Failure {
    refused("OPERATION_NOT_POSSIBLE", why)
}

/// Names a partition that lives on a node, and has no majority of nodes that work. Without a layout, a partition may
/// live on any of the voters, so all others must work.
fn check_without(
    node: NodeId,
    layout: Option<&Layout>,
    voters: &[NodeId],
    works: impl Fn(NodeId) -> bool,
) -> Result<(), String> {
    let why = match layout {
        Some(layout) => layout.voter_sets_of(node).iter().find(|it| !is_majority(*it, &works)).map(|set| {
            format!("a partition lives on the nodes {set:?}, and would have no majority; start the others first")
        }),
        None => voters.iter().find(|it| **it != node && !works(**it)).map(|other| {
            format!("a partition may need node {other}, which does not work; start it, or ask again when the tenant has woken")
        }),
    };
    why.map_or(Ok(()), Err)
}

impl Router {
    /// The created tenants, with every change that was answered before this call.
    pub async fn created_tenants(&self) -> Result<CreatedTenants, Failure> {
        let (first, until) = (&self.groups.first, Instant::now() + self.config.request_timeout());
        if !first.wait_applied(self.committed(first.partition, until).await?, until).await {
            return Err(unavailable("this node is behind; ask another one"));
        }
        Ok(CreatedTenants::read(&first.reader, 0).map_err(unreadable)?.unwrap_or_default())
    }

    /// Says why a created tenant can't do without a node.
    pub(super) fn check_created(
        &self,
        node: NodeId,
        works: impl Fn(NodeId) -> bool,
    ) -> Result<(), String> {
        let voters = self.links.members.roster().voters();
        let mut all = self.created_layouts.get().into_iter().flat_map(|all| all());
        all.try_for_each(|(name, layout)| {
            check_without(node, layout.as_deref(), &voters, &works)
                .map_err(|why| format!("in the tenant `{name}`, {why}"))
        })
    }

    /// Adds a tenant to the list. Its groups are founded only by all nodes together, so all must answer.
    pub async fn create_tenant(
        &self,
        name: &str,
        partitions: u16,
        root: Fingerprint,
    ) -> Result<(), Failure> {
        if !self.config.has_sign_in() {
            return Err(not_possible(
                "tenants are told apart by their credentials; set access.root_token_file".into(),
            ));
        }
        self.check_level()?;
        self.accounts.exchange().await;
        let voters = self.links.members.roster().voters();
        if let Some(node) = voters.into_iter().find(|it| !self.accounts.votes(*it)) {
            return Err(not_possible(format!(
                "node {node} does not work; start or remove it first"
            )));
        }
        let is_configured = self.config.tenants.iter().any(|it| it.source.tenant == name);
        let created = self.change_tenants(|all| match all.by_name.get(name) {
            // An attempt whose answer was lost.
            Some(it) if it.root == root => Ok(()),
            _ if is_configured => Err(not_possible(format!(
                "the tenant `{name}` stands in the configuration; take another name"
            ))),
            Some(_) => Err(not_possible(format!(
                "the tenant `{name}` exists; take another name. If its root token is lost, `quorate tenant renew` makes another"
            ))),
            _ if all.by_name.len() >= TENANTS_MAX => {
                Err(refused("LIMIT_REACHED", format!("a server has at most {TENANTS_MAX} created tenants; remove one first")))
            }
            _ => {
                let (id, created_at_ms) = (all.revision + 1, self.accounts.clock.now().0);
                all.by_name.insert(name.into(), CreatedTenant { name: name.into(), id, partitions, root, created_at_ms });
                Ok(())
            }
        });
        created.await
    }

    /// Gives a created tenant another root token.
    pub async fn renew_tenant(&self, name: &str, root: Fingerprint) -> Result<(), Failure> {
        let unknown =
            || not_possible(format!("no tenant `{name}` was created; see `quorate tenant list`"));
        self.change_tenants(|all| {
            all.by_name.get_mut(name).map(|it| it.root = root).ok_or_else(unknown)
        })
        .await
    }

    /// Takes a tenant off the list, if it is there.
    pub async fn remove_tenant(&self, name: &str) -> Result<(), Failure> {
        if self.config.tenants.iter().any(|it| it.source.tenant == name) {
            return Err(not_possible(format!(
                "the tenant `{name}` stands in the configuration; remove it there"
            )));
        }
        self.change_tenants(|all| {
            all.by_name.remove(name);
            Ok(())
        })
        .await
    }

    async fn change_tenants(
        &self,
        change: impl Fn(&mut CreatedTenants) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        loop {
            let now = self.created_tenants().await?;
            let mut next = now.clone();
            change(&mut next)?;
            if next == now {
                return Ok(());
            }
            let json = serde_json::to_string(&Vec::from_iter(next.by_name.values()))
                .expect("these are plain data");
            let record =
                GrowthChange::Document { name: NAME.into(), revision: now.revision + 1, json };
            match self.ask_partition(Partition(0), Ask::Growth(record)).await {
                Err(failure) if !came_late(&failure) => return Err(failure),
                _ => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::members::Seats;

    #[test]
    fn a_tenant_that_has_not_woken_may_need_any_node() {
        let seats = vec![Seats { now: [1, 2, 3].into(), ..Seats::default() }];
        let layout = Layout { seats, ..Layout::default() };
        let allows = |layout, stopped: &[NodeId]| {
            check_without(1, layout, &[1, 2, 3, 4, 5], |it| !stopped.contains(&it)).is_ok()
        };
        assert!(allows(Some(&layout), &[1, 4]));
        assert!(!allows(Some(&layout), &[1, 2]));
        assert!(allows(None, &[1]));
        assert!(!allows(None, &[1, 4]));
    }
}
