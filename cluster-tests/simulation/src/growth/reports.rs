//! What a node knows of the layout, the roster and the other nodes, and how it hears of them. In the
//! server this is `node_reports.rs`, `raft/groups.rs` and `raft/standing.rs`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use actors::request::Failure;
use engine::Partition;
use futures::future::join_all;
use raft_store::{LogId, NodeId, ReadError};
use tokio::time::{Instant, sleep};

use super::GENERATION;
use super::layout::{Layout, Nodes};
use super::roster::Roster;
use crate::network::{self, serve};
use crate::node::{Group, Node};

/// Pause between two rounds.
const PAUSE: Duration = Duration::from_secs(1);
/// Longest wait for a report.
const TIMEOUT: Duration = Duration::from_millis(400);
/// Longest wait for the standing of a group.
const STANDING_TIMEOUT: Duration = Duration::from_secs(2);
/// A report counts for so long.
const SILENCE_MAX: Duration = Duration::from_secs(3);

/// What a node knows during one life.
pub(crate) struct Knowledge {
    layout: Arc<Layout>,
    /// When each other node last said that it votes.
    voting: BTreeMap<NodeId, Instant>,
    /// The node that has said that it leads, with the term and the time.
    leaders: BTreeMap<Partition, (NodeId, u64, Instant)>,
}

impl Knowledge {
    pub(crate) fn new(partitions: u16) -> Self {
        let layout = Layout::founded(partitions, GENERATION).into();
        Self { layout, voting: BTreeMap::new(), leaders: BTreeMap::new() }
    }
}

struct Account {
    roster: Roster,
    layout: Arc<Layout>,
    votes: bool,
    /// The partitions that it leads, with their terms.
    leads: Vec<(Partition, u64)>,
}

/// What a leader proves about the members of its group.
pub(super) struct Standing {
    /// An entry that covers all that was committed when the question came.
    pub(super) committed: LogId,
    /// Every node that was a member just before that was proved, or just after it.
    pub(super) members: Nodes,
    /// The voters, unless they are being changed.
    pub(super) voters: Option<Nodes>,
}

impl Node {
    pub(super) async fn exchange_reports(self: Arc<Self>) {
        let work = serve((), |node, ()| async move { node.account() });
        loop {
            let others = self.roster().ids().into_iter().filter(|it| *it != self.id);
            let ask = async |to| {
                (to, network::call(&self.world, (self.id, to), "report", TIMEOUT, &work).await)
            };
            for (node, account) in join_all(Vec::from_iter(others.map(ask))).await {
                account.into_iter().for_each(|it| self.hear(node, it));
            }
            sleep(PAUSE).await;
        }
    }

    fn account(&self) -> Account {
        let led = self.replicas().into_iter().filter(|it| it.leader() == Some(self.id));
        let leads = led.map(|it| (it.partition, it.term())).collect();
        Account { roster: self.roster(), layout: self.layout(), votes: self.votes(self.id), leads }
    }

    fn hear(&self, node: NodeId, account: Account) {
        self.hear_roster(account.roster);
        self.hear_layout(account.layout);
        let mut known = self.knowledge();
        known.voting.extend(account.votes.then(|| (node, Instant::now())));
        for (partition, term) in account.leads {
            let before = known.leaders.get(&partition);
            if before.is_none_or(|it| it.1 <= term || it.2.elapsed() > SILENCE_MAX) {
                known.leaders.insert(partition, (node, term, Instant::now()));
            }
        }
    }

    /// True if a node would give its vote now: this one, or one that it reaches.
    pub(crate) fn votes(&self, node: NodeId) -> bool {
        match node == self.id {
            true => !self.world.lock().growth.newcomers.contains(&node),
            false => {
                self.knowledge().voting.get(&node).is_some_and(|it| it.elapsed() < SILENCE_MAX)
            }
        }
    }

    /// Who leads a partition: what the own replica knows, or else what the others say.
    pub(crate) fn leader_of(&self, partition: Partition) -> Option<NodeId> {
        let is_steady = || {
            self.layout().of(partition).is_steady(self.id)
                && self.store.may_support(partition, self.store.reader(partition).applied())
        };
        match self.replica(partition).filter(|it| it.leader() == Some(self.id) || is_steady()) {
            Some(group) => group.leader(),
            None => self.knowledge().leaders.get(&partition).map(|it| it.0),
        }
    }

    pub(super) fn roster(&self) -> Roster {
        self.world.lock().growth.rosters[&self.id].clone()
    }

    /// Takes a committed roster, if it is newer.
    pub(super) fn hear_roster(&self, told: Roster) {
        if told.revision > self.roster().revision {
            let mut world = self.world.lock();
            world.see_roster(&told);
            world.growth.rosters.insert(self.id, told);
        }
    }

    /// The newest layout that this node has heard of.
    pub(super) fn layout(&self) -> Arc<Layout> {
        self.knowledge().layout.clone()
    }

    /// The same, after a look at what this node has applied.
    pub(crate) fn refresh(&self) -> Result<Arc<Layout>, ReadError> {
        let first = self.store.reader(Partition(0));
        if let Some(layout) = Layout::stored(&first, self.layout().revision, GENERATION)? {
            self.hear_layout(layout.into());
        }
        Ok(self.layout())
    }

    fn hear_layout(&self, told: Arc<Layout>) {
        if told.revision > self.layout().revision {
            self.world.lock().see_layout(&told);
            self.knowledge().layout = told;
        }
    }

    /// A layout that is at least as new as every one that was committed when this was called.
    pub(crate) async fn newest_layout(&self) -> Result<Arc<Layout>, Failure> {
        let work = serve((), |node, ()| async move { node.layout_here().await });
        self.hear_layout(self.router.at_leader(Partition(0), "layout", work).await?);
        Ok(self.layout())
    }

    pub(super) async fn layout_here(&self) -> Result<Arc<Layout>, Failure> {
        self.first().barrier.pass().await.map_err(|_| self.elsewhere(Partition(0)))?;
        self.refresh().map_err(|it| Failure::Unavailable { message: it.to_string() })
    }

    /// Asks the node that seems to lead, once.
    pub(super) async fn standing(&self, partition: Partition) -> Option<Standing> {
        let work = serve(partition, |node, partition| async move {
            Standing::of(&*node.replica(partition)?).await
        });
        let what = format!("partition {partition}: standing");
        let between = (self.id, self.leader_of(partition)?);
        network::call(&self.world, between, &what, STANDING_TIMEOUT, &work).await.ok()?
    }
}

impl Standing {
    /// Only the leader can answer this.
    async fn of(group: &Group) -> Option<Self> {
        let before = group.committed_members();
        let committed = group.barrier.pass().await.ok()?;
        let (after, newest) = (group.committed_members(), group.newest_members());
        let all = [&before, &after, &newest].into_iter().flat_map(|it| it.membership().nodes());
        let (members, voters) = (all.map(|it| *it.0).collect(), newest.voter_ids().collect());
        let is_settled =
            matches!(&after.membership().get_joint_config()[..], [only] if *only == voters);
        Some(Self { committed, members, voters: is_settled.then_some(voters) })
    }
}
