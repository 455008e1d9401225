//! Moves leaderships: when an operator asks for it, away from a drained or damaged node, and back to
//! the preferred nodes.
//!
//! A leadership only ever goes to a node that is in step. So no wish leaves a partition without a leader.

use std::sync::Arc;
use std::time::Duration;

use actors::request::Failure;
use engine::Partition;
use futures::future::{BoxFuture, join, try_join_all};
use raft_store::{Harm, NodeId};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::{Attempt, Router};
use crate::members::{Nodes, is_majority};
use crate::node_reports::Accounts;
use crate::peer::Kind;
use crate::raft::{self, BEHIND_MAX, Group};
use reads::request::rejected;

/// Longest time that a node tries to get or to lose its leaderships for a request.
const MOVE_TIMEOUT: Duration = Duration::from_secs(5);
/// Longest wait until a node hears of a new leader.
const NEWS_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause between two attempts, and between two looks of a drained node.
const PAUSE: Duration = Duration::from_millis(100);

/// What one node is asked to do.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub enum LeadAsk {
    /// Give all leaderships away, and keep them away.
    Drain,
    /// End that.
    Undrain,
    /// Become the leader of a partition.
    Take(Partition),
    /// Give the leadership of a partition to this node.
    Give(Partition, NodeId),
}

fn not_possible(why: String) -> Failure {
    rejected("OPERATION_NOT_POSSIBLE", format!("{why}; see `quorate cluster status`"), false)
}

/// Waits until something is true, but not for long.
async fn wait_for(is_true: impl Fn() -> bool) {
    let until = Instant::now() + NEWS_TIMEOUT;
    while !is_true() && Instant::now() < until {
        sleep(PAUSE / 10).await;
    }
}

impl Router {
    /// Carries out the request of an operator at its node. After that, this node knows the new leaders.
    pub async fn lead(&self, node: NodeId, ask: LeadAsk) -> Result<(), Failure> {
        self.lead_at(node, ask).await?;
        // Of partitions that it does not hold, a node knows only what the others say.
        self.accounts.exchange().await;
        let is_known = |partition| match ask {
            LeadAsk::Drain => self.groups.leader_at_work(partition).is_some_and(|it| it != node),
            LeadAsk::Take(it) => it != partition || self.groups.leader_at_work(it) == Some(node),
            LeadAsk::Undrain | LeadAsk::Give(..) => true,
        };
        wait_for(|| self.groups.partitions().all(is_known)).await;
        Ok(())
    }

    async fn lead_at(&self, node: NodeId, ask: LeadAsk) -> Result<(), Failure> {
        let here = move || self.lead_here(ask);
        match self.at(Partition(0), node, 2 * MOVE_TIMEOUT, (Kind::Lead, &ask), here).await {
            Attempt::Done(outcome) => outcome,
            Attempt::ElseWhere(_) => Err(not_possible(format!("node {node} can't be reached"))),
            Attempt::Unknown(message) => Err(Failure::Unavailable { message }),
        }
    }

    /// It is boxed, because a node that takes a partition asks its leader in the same way.
    pub(super) fn lead_here(&self, ask: LeadAsk) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(async move {
            let (node, placement) = (self.config.node.id, &self.accounts.placement);
            match ask {
                LeadAsk::Drain => self.drain().await,
                LeadAsk::Undrain if placement.is_drained_by_server() => Err(not_possible(format!(
                    "the operator of the server has drained node {node} for all tenants"
                ))),
                LeadAsk::Undrain => {
                    placement.set_drained(false);
                    Ok(())
                }
                LeadAsk::Take(partition) => {
                    let group = self.held(partition)?;
                    placement.pin(partition);
                    let taken = self.take(&group).await;
                    taken.inspect_err(|_| placement.unpin(partition))
                }
                LeadAsk::Give(partition, to) => {
                    if !raft::give(node, &*self.held(partition)?, to).await {
                        let why = format!("node {to} is not in step in partition {partition}");
                        return Err(not_possible(why));
                    }
                    placement.unpin(partition);
                    Ok(())
                }
            }
        })
    }

    fn held(&self, partition: Partition) -> Result<Arc<Group>, Failure> {
        let lacks = || {
            not_possible(format!(
                "node {} does not hold partition {partition}",
                self.config.node.id
            ))
        };
        self.groups.replica(partition).ok_or_else(lacks)
    }

    async fn drain(&self) -> Result<(), Failure> {
        let (node, until) = (self.config.node.id, Instant::now() + MOVE_TIMEOUT);
        let tenants = self.founded_tenants();
        // What a tenant has drained for itself must not hold up the operator of the server.
        let others = tenants.iter().map(async |it| {
            it.check_drain(|it| it.reached().collect()).await.map_err(|why| it.in_tenant(&why))
        });
        let (own, others) = join(self.check_drain(Accounts::undrained), try_join_all(others)).await;
        let created = self.check_created(node, |it| self.accounts.reaches(it));
        own.and(others).and(created).map_err(not_possible)?;
        self.accounts.placement.set_drained(true);
        tracing::info!(event = "node_drained");
        let still_leads = |it: &Arc<Self>| it.leads_any() && !it.accounts.undrained().is_empty();
        while self.leads_any() || tenants.iter().any(still_leads) {
            if Instant::now() > until {
                let message = format!("node {node} is drained but still leads; ask again");
                return Err(Failure::Unavailable { message });
            }
            sleep(PAUSE / 10).await;
        }
        Ok(())
    }

    /// Says why this tenant can't do without this node. `heirs` names the nodes that may lead instead.
    async fn check_drain(&self, heirs: fn(&Accounts) -> Vec<NodeId>) -> Result<(), String> {
        let applied = Vec::from_iter(
            self.groups.steady_replicas().iter().map(|it| (it.partition, it.applied_index())),
        );
        self.accounts.exchange().await;
        let (node, layout) = (self.config.node.id, self.groups.layout());
        let goes_on = |set: &Nodes| is_majority(set, |it| self.accounts.reaches(it));
        if !self.is_majority(self.accounts.reached().count())
            || !layout.voter_sets_of(node).iter().all(goes_on)
        {
            return Err(format!("without node {node}, the nodes that answer are no majority"));
        }
        let others = heirs(&self.accounts);
        let sound = others.into_iter().filter(|it| self.accounts.harm(*it) == Harm::Sound);
        let heard =
            Vec::from_iter(sound.filter_map(|it| Some((it, self.accounts.heard_from(it)?))));
        for (number, own) in applied {
            let holders = heard.iter().filter(|it| layout.of(number).is_steady(it.0));
            let mut reached =
                holders.filter_map(|it| it.1.account.partitions.get(usize::from(number.0)));
            if !reached.any(|it| it.last_index + BEHIND_MAX >= own) {
                return Err(format!(
                    "in partition {number}, every other node is drained, damaged or not in step"
                ));
            }
        }
        Ok(())
    }

    async fn take(&self, group: &Group) -> Result<(), Failure> {
        let (node, until) = (self.config.node.id, Instant::now() + MOVE_TIMEOUT);
        if group.harm() > Harm::Sound {
            return Err(not_possible(format!("the data folder of node {node} is damaged")));
        }
        if self.accounts.placement.is_drained() {
            return Err(not_possible(format!("node {node} is drained; undo that first")));
        }
        self.accounts.exchange().await;
        if !self.is_majority(self.accounts.reached().count() + 1) {
            return Err(not_possible(format!("node {node} reaches no majority")));
        }
        let late = || Failure::Unavailable {
            message: format!("node {node} does not lead partition {} yet", group.partition),
        };
        // A node that has just handed over may not have heard of the new leader yet.
        if group.leader() == Some(node) && group.barrier.pass().await.is_err() {
            wait_for(|| group.leader() != Some(node)).await;
        }
        let mut last = late();
        while group.leader() != Some(node) {
            if Instant::now() > until {
                return Err(last);
            }
            let Some(leader) = group.leader() else {
                sleep(PAUSE).await;
                continue;
            };
            match self.lead_at(leader, LeadAsk::Give(group.partition, node)).await {
                Ok(()) => {
                    last = late();
                    wait_for(|| group.leader() == Some(node)).await;
                }
                Err(failure) => {
                    last = failure;
                    sleep(PAUSE).await;
                }
            }
        }
        Ok(())
    }

    /// Gives away whatever this node comes to lead while it is drained or damaged. It never ends.
    pub async fn stay_drained(self: Arc<Self>) {
        let node = self.config.node.id;
        loop {
            sleep(PAUSE).await;
            if self.accounts.is_drained() && self.leads_any() {
                self.accounts.exchange().await;
                raft::hand_over(node, &self.groups.replicas(), &self.accounts.undrained()).await;
            }
            if self.accounts.harm(node) == Harm::Halted {
                self.give_way_when_halted().await;
            }
        }
    }

    /// A halted node serves nothing, so a drained or damaged leader is better. If it is the only voter,
    /// nobody needs its vote, and it ends.
    async fn give_way_when_halted(&self) {
        let node = self.config.node.id;
        if self.links.members.roster().voters() == [node] {
            return self.groups.store().stop_as_damaged();
        }
        let differs = |node: NodeId| {
            self.groups
                .replicas()
                .iter()
                .any(|it| it.findings.found().differing().any(|it| it == node))
        };
        let serves = |it: &NodeId| self.accounts.harm(*it) < Harm::Halted && !differs(*it);
        let others = Vec::from_iter(self.accounts.reached().filter(serves));
        raft::hand_over(node, &self.groups.replicas(), &others).await;
    }

    /// Hands leaderships to the preferred nodes, one at a time. It never ends.
    pub async fn balance(self: Arc<Self>) {
        let node = self.config.node.id;
        loop {
            sleep(Duration::from_millis(self.config.raft.balance_ms)).await;
            let (voters, replicas) = (self.links.members.roster().voters(), self.groups.replicas());
            let preferred = self.groups.layout().preferred_leaders(&voters, self.offset());
            let wanted = |group: &Group| {
                preferred.get(usize::from(group.partition.0))?.filter(|to| {
                    group.leader() == Some(node)
                        && !self.accounts.placement.is_pinned(group.partition)
                        && self.accounts.undrained().contains(to)
                })
            };
            if replicas.iter().any(|it| wanted(it).is_some()) {
                // The preferred node may have been drained since it last answered.
                self.accounts.exchange().await;
            }
            for group in &replicas {
                if let Some(to) = wanted(group)
                    && raft::give(node, group, to).await
                {
                    break;
                }
            }
        }
    }

    fn leads_any(&self) -> bool {
        self.groups.replicas().iter().any(|it| it.leader() == Some(self.config.node.id))
    }

    fn is_majority(&self, nodes: usize) -> bool {
        2 * nodes > self.links.members.roster().voters().len()
    }
}
