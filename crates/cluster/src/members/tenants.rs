//! The tenants of the cluster, as this node knows them.
//!
//! Each node names in its greeting the tenants that it has data of. A tenant is founded only when all
//! nodes have it, so one that is being added node by node is not missed anywhere. A node is ready only
//! after a majority has greeted it, so nothing here needs a file.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use raft_store::NodeId;

use super::Members;
use crate::config::Config;

pub(super) struct Tenants {
    /// Those that the configuration has, or names as removed.
    expected: BTreeSet<String>,
    /// What each node has named in its last greeting.
    told: Mutex<BTreeMap<NodeId, Vec<String>>>,
}

impl Tenants {
    pub(super) fn of(config: &Config) -> Self {
        let configured = config.tenants.iter().map(|it| &it.source.tenant);
        let expected = configured.chain(&config.cluster.removed_tenants).cloned().collect();
        Self { expected, told: Mutex::default() }
    }

    fn told(&self) -> MutexGuard<'_, BTreeMap<NodeId, Vec<String>>> {
        self.told.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Members {
    /// Takes the tenants from the greeting of a node.
    pub fn hear_tenants(&self, node: NodeId, tenants: Vec<String>) {
        let _one_at_a_time = self.changing.lock().unwrap_or_else(PoisonError::into_inner);
        let was_whole = self.check_tenants().is_ok();
        self.tenants.told().insert(node, tenants);
        if let (true, Err(why)) = (was_whole, self.check_tenants()) {
            tracing::error!(event = "tenant_missing", code = "TENANT_MISSING", why);
        }
    }

    /// True if another member has data of this tenant.
    pub fn others_have(&self, tenant: &str) -> bool {
        self.tenants_of_others().contains(tenant)
    }

    /// The tenants that other members have, and this node lacks.
    pub fn missing_tenants(&self) -> Vec<String> {
        self.tenants_of_others().difference(&self.tenants.expected).cloned().collect()
    }

    /// Fails if this node lacks a tenant. The text names it, so it is only for the operator of the server.
    pub(crate) fn check_tenants(&self) -> Result<(), String> {
        let Some(name) = self.missing_tenants().into_iter().next() else { return Ok(()) };
        Err(format!(
            "other nodes have the tenant `{name}`, but the configuration of node {} lacks it; add \
             [tenants.{name}], or name it in cluster.removed_tenants if it is to go",
            self.node
        ))
    }

    fn tenants_of_others(&self) -> BTreeSet<String> {
        let (roster, told) = (self.roster(), self.tenants.told());
        let of_members = told.iter().filter(|(node, _)| roster.part_of(**node).is_some());
        of_members.flat_map(|(_, names)| names.iter().cloned()).collect()
    }
}
