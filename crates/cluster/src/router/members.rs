//! Begins a change of the members, and waits for its end. `follow_roster.rs` carries it out.
//!
//! Only the leader of partition 0 of the server itself begins a change. It must refuse a wrong one
//! before it writes anything.

use std::time::Duration;

use actors::ports::ProposeError;
use actors::request::Failure;
use engine::Partition;
use futures::future::{join_all, try_join_all};
use raft_store::{Harm, NodeId, Part, StoredMembership};
use tokio::net::{TcpStream, lookup_host};
use tokio::time::{Instant, sleep, timeout};

use super::Router;
use super::follow_roster::copy_roster;
use crate::members::{Change, Nodes, Roster, is_majority, refused, revision_of};
use crate::peer::{Kind, Link};

/// Pause between two looks at a change that is under way.
const PAUSE: Duration = Duration::from_millis(100);
/// How long a new node that was just started may take until it answers.
const NEW_NODE_TIMEOUT: Duration = Duration::from_secs(3);

impl Router {
    /// Begins a change, unless it has begun already. Then waits until it is over, or `wait` is.
    pub async fn change_members(&self, change: &Change, wait: Duration) -> Result<(), Failure> {
        self.check_is_server()?;
        let attempt = |leader, left| {
            self.at(Partition(0), leader, left, (Kind::Members, change), move || {
                self.change_members_here(change)
            })
        };
        let until = Instant::now() + self.config.request_timeout();
        let begun: Roster = self.at_leader(Partition(0), until, true, attempt).await?;
        let (members, until) = (&self.links.members, Instant::now() + wait);
        members.hear(&begun).map_err(|message| Failure::Unavailable { message })?;
        while !self.is_over(&begun) && Instant::now() < until && !self.draining.is_cancelled() {
            sleep(PAUSE).await;
        }
        match &change.joins {
            Some((node, _)) if !members.roster().goal().contains(node) => Err(refused(
                "NODE_ID_USED",
                format!("node {node} was removed meanwhile; begin again with another number"),
            )),
            _ => Ok(()),
        }
    }

    /// Gives a member another address. Each node uses it for its next connection to that member.
    pub async fn move_node(&self, node: NodeId, address: &str) -> Result<(), Failure> {
        self.check_is_server()?;
        if let Some(old) = self.links.all().iter().find(|it| it.is_of_first_release()) {
            let old = old.node();
            let message = format!("node {old} would keep the old address; upgrade it first");
            return Err(refused("OPERATION_NOT_POSSIBLE", message));
        }
        if matches!(self.links.members.roster().moved(node, address), Ok(Some(_))) {
            Box::pin(self.check_address(node, address)).await?;
        }
        let moved = &(node, address.to_owned());
        let attempt = |leader, left| {
            self.at(Partition(0), leader, left, (Kind::Move, moved), move || {
                self.move_node_here(moved)
            })
        };
        let until = Instant::now() + self.config.request_timeout();
        let roster: Roster = self.at_leader(Partition(0), until, true, attempt).await?;
        let members = &self.links.members;
        members.hear(&roster).map_err(|message| Failure::Unavailable { message })?;
        let Some(other) = members.addresses().remove(&node).filter(|it| it != address) else {
            return Ok(());
        };
        let message = format!(
            "the cluster has this address already, but node {} reaches node {node} at {other}; correct its cluster.peers",
            members.node
        );
        Err(refused("OPERATION_NOT_POSSIBLE", message))
    }

    /// A node may not have moved yet. But if something listens at its new address, that must be the node.
    async fn check_address(&self, node: NodeId, address: &str) -> Result<(), Failure> {
        let connected = timeout(NEW_NODE_TIMEOUT / 4, TcpStream::connect(address)).await;
        let Ok(Ok(there)) = connected.map(|it| it.and_then(|it| it.peer_addr())) else {
            return Ok(());
        };
        let greeted = if node == self.config.node.id {
            let mut own = lookup_host(&self.config.listen.peer).await.into_iter().flatten();
            let is_own = own
                .any(|it| it == there || (it.ip().is_unspecified() && it.port() == there.port()));
            is_own.then_some(()).ok_or_else(|| {
                "it listens elsewhere; ask another node if that is forwarded".to_owned()
            })
        } else {
            let starting = || Failure::Unavailable { message: "this node is starting".into() };
            Link::try_out(
                node,
                address,
                &self.greeters.get().ok_or_else(starting)?[0],
                NEW_NODE_TIMEOUT,
            )
            .await
        };
        greeted.map_err(|why| {
            refused(
                "OPERATION_NOT_POSSIBLE",
                format!("what listens at {address} is not the listen.peer of node {node}: {why}"),
            )
        })
    }

    /// Moves a member if this node leads. Returns the roster that has the address.
    pub(super) async fn move_node_here(&self, to: &(NodeId, String)) -> Result<Roster, Failure> {
        let committed = self.newest_members().await?;
        let now = self.links.members.roster();
        let Some(next) = now.moved(to.0, &to.1)? else { return Ok(Roster::clone(&now)) };
        let written = copy_roster(&self.groups.first, &committed, &next).await;
        written.map_err(|message| Failure::Unavailable { message })?;
        self.links.members.hear(&next).map_err(|message| Failure::Unavailable { message })?;
        tracing::info!(event = "node_moved", node = to.0, address = to.1);
        Ok(next)
    }

    pub(super) fn check_is_server(&self) -> Result<(), Failure> {
        if self.config.source.tenant.is_empty() {
            return Ok(());
        }
        let message = "all tenants have the same nodes; ask the operator of the server";
        Err(refused("OPERATION_NOT_POSSIBLE", message.into()))
    }

    /// The members of partition 0, if this node leads it. The roster is at least as new then.
    async fn newest_members(&self) -> Result<StoredMembership, Failure> {
        let group = &self.groups.first;
        group.barrier.pass().await.map_err(|error| match error {
            ProposeError::NotLeader { leader } => Failure::NotLeader { leader },
            error => Failure::Unavailable { message: error.to_string() },
        })?;
        let committed = group.reader.membership();
        let committed = committed.map_err(|it| Failure::Unavailable { message: it.to_string() })?;
        self.links.members.committed(committed.membership());
        Ok(committed)
    }

    /// True once the change of this roster has ended, and the groups here show that.
    fn is_over(&self, begun: &Roster) -> bool {
        let last = begun.revision + u64::from(begun.is_changing());
        let now = self.links.members.roster();
        let is_under_way = |node: NodeId| {
            begun.part_of(node) != Some(Part::Stays)
                && now.part_of(node).is_some_and(|it| it != Part::Stays)
        };
        now.removed.contains(&self.config.node.id)
            || !begun.ids().into_iter().any(is_under_way)
                && self
                    .groups
                    .steady_replicas()
                    .iter()
                    .all(|it| revision_of(it.committed_members().membership()) >= last)
                && !self.is_any_moving()
    }

    /// Begins a change if this node leads. Returns the roster that has it.
    pub(super) async fn change_members_here(&self, change: &Change) -> Result<Roster, Failure> {
        let (group, members) = (&self.groups.first, &self.links.members);
        let committed = self.newest_members().await?;
        let now = members.roster();
        let Some(next) = now.begin(change)? else { return Ok(Roster::clone(&now)) };
        let has_all = self.config.check_no_tenant_is_left_out().and(members.check_tenants());
        has_all.map_err(|why| refused("OPERATION_NOT_POSSIBLE", why))?;
        if let Some((node, address)) = &change.joins {
            self.check_new(*node, address).await?;
        }
        let at_risk = |why| refused("MAJORITY_AT_RISK", why);
        self.check_majority(&next).await.map_err(at_risk)?;
        let tenants = self.founded_tenants();
        let checks = tenants
            .iter()
            .map(async |it| it.check_majority(&next).await.map_err(|why| it.in_tenant(&why)));
        try_join_all(checks).await.map_err(at_risk)?;
        if let Some(node) = change.leaves {
            self.check_created(node, |it| self.accounts.votes(it)).map_err(at_risk)?;
        }
        // If another change came between, this fails. The next attempt then sees that change.
        let written = copy_roster(group, &committed, &next).await;
        written.map_err(|message| Failure::Unavailable { message })?;
        tracing::info!(event = "members_change", joins = ?change.joins, leaves = change.leaves);
        Ok(next)
    }

    /// Greets a new node in the name of every tenant, as its links will.
    async fn check_new(&self, node: NodeId, address: &str) -> Result<(), Failure> {
        let starting = || Failure::Unavailable { message: "the leader is starting".into() };
        let greeters = self.greeters.get().ok_or_else(starting)?;
        let tried = greeters.iter().map(|it| Link::try_out(node, address, it, NEW_NODE_TIMEOUT));
        join_all(tried).await.into_iter().collect::<Result<(), _>>().map_err(|reason| {
            let message = format!(
                "node {node} can't be reached at {address}: {reason}. Start it first, with an empty \
                 data folder and with the [cluster] section and the tenants of this cluster, \
                 and name the address of its listen.peer"
            );
            refused("NODE_UNREACHABLE", message)
        })
    }

    /// Refuses a roster whose voters would be no working majority in this tenant, or have no sound copy.
    async fn check_majority(&self, next: &Roster) -> Result<(), String> {
        self.accounts.exchange().await;
        let goal = next.goal();
        if goal.iter().all(|it| self.accounts.harm(*it) > Harm::Sound) {
            return Err(format!(
                "the voters would be {goal:?}, and all are damaged; repair them first"
            ));
        }
        let layout = self.groups.layout();
        let leaving = next.ids().into_iter().filter(|it| !goal.contains(it));
        let is_stuck = |set: &Nodes| !is_majority(set, |it| self.accounts.votes(it));
        if let Some(set) = leaving.flat_map(|it| layout.voter_sets_of(it)).find(is_stuck) {
            return Err(format!(
                "a partition lives on the nodes {set:?}, and too few of them work to move it; start them first"
            ));
        }
        let works = |it: NodeId| next.part_of(it) == Some(Part::Joins) || self.accounts.votes(it);
        let missing = Vec::from_iter(goal.iter().copied().filter(|it| !works(*it)));
        // A new node follows no leader while it and the silent ones would be a majority.
        let joins = goal.iter().any(|it| next.part_of(*it) == Some(Part::Joins));
        let would_wait = joins && !missing.is_empty() && 2 * (missing.len() + 1) > goal.len();
        if is_majority(&goal, works) && !would_wait {
            return Ok(());
        }
        Err(format!(
            "the voters would be {goal:?}, and {missing:?} of them can't be reached or do not vote, \
             so too few would be left; start, remove or replace those first"
        ))
    }
}
