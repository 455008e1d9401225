//! How a node gets the right to vote. If its disk still has everything that it had, it votes at
//! once. A node with an empty disk either founds the cluster together with all others, or first
//! catches up with the nodes that have data. A node that forgot something also has to catch up.
//! [`Voter`] says why this matters.
//!
//! A cluster is founded only when every configured node has confirmed that it is empty. The node
//! with the lowest id asks them. Each node that agrees may vote from then on. After that the groups
//! are created. Every step can be repeated, so a crash in the middle does no harm. The groups of a
//! new tenant are founded in the same way, by the members that neither join nor leave.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::Partition;
use futures::future::join_all;
use raft_store::{NodeId, Part};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::group::Group;
use super::groups::Groups;
use super::remembered_disks::Memory;
use super::standing::GroupStanding;
use super::voter::Voter;
use crate::codec;
use crate::config::Config;
use crate::members::Roster;
use crate::peer::{CALLERS_WAIT, Kind, Link, Links};

/// Pause between two looks at the other nodes.
const PAUSE: Duration = Duration::from_millis(50);
/// Longest wait for one answer.
const TIMEOUT: Duration = Duration::from_secs(2);

/// What a node needs to get the right to vote.
pub struct Founding {
    pub config: Arc<Config>,
    pub groups: Arc<Groups>,
    pub links: Arc<Links>,
    pub voter: Arc<Voter>,
    pub memory: Arc<Memory>,
}

impl Founding {
    /// Makes the node a voter of existing groups. Does so again if the node turns out to have
    /// forgotten something.
    pub async fn run(self: Arc<Self>, stop: CancellationToken) {
        let voting = async {
            let callers = tokio::time::sleep(CALLERS_WAIT);
            self.memory.greetings(self.links.called().len()).await;
            if self.may_be_called_by_strangers() {
                callers.await;
            }
            self.voter.begin();
            loop {
                self.rounds().await;
                self.voter.forbidden().await;
            }
        };
        stop.run_until_cancelled(voting).await;
    }

    /// True if the cluster may have grown beyond the nodes that this one knows, and those would
    /// be enough to found a second one or to elect a leader. Nobody can call port 0.
    fn may_be_called_by_strangers(&self) -> bool {
        let members = &self.links.members;
        (members.roster().founding.is_none() || self.links.called().is_empty())
            && !members.addresses().get(&members.node).is_some_and(|it| it.ends_with(":0"))
    }

    /// Tries until the node is a voter of existing groups.
    async fn rounds(&self) {
        let mut rounds = 0_u64;
        loop {
            match self.round(rounds > 0).await {
                Ok(true) => return,
                Ok(false) => {}
                Err(error) => {
                    if rounds.is_multiple_of(100) {
                        let tenant = &self.config.source.tenant;
                        tracing::warn!(event = "founding_waits", tenant, error);
                    }
                }
            }
            rounds += 1;
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// One attempt. `repeated` is true after the first. Returns true if nothing is left to do.
    async fn round(&self, repeated: bool) -> Result<bool, String> {
        self.stand_for_election();
        let (node, roster) = (self.config.node.id, self.links.members.roster());
        if roster.part_of(node).is_none() {
            return Err(format!(
                "node {node} is no member yet; add it with `quorate cluster add {node} --address HOST:PORT`"
            ));
        }
        let here = self.initialized().await;
        if self.voter.votes() && here.iter().all(|initialized| *initialized) {
            // The only node of a cluster need not wait for the silence of a leader.
            for group in self.groups.steady_replicas().iter().filter(|_| roster.members.len() == 1)
            {
                group.raft.trigger().elect(false).await.map_err(|error| error.to_string())?;
            }
            return Ok(true);
        }
        let new = self.new_everywhere(&here, &roster).await?;
        if !new.is_empty() {
            if roster.voters().first() != Some(&node) {
                return Ok(false);
            }
            self.found(&new, &roster).await?;
            return Ok(true);
        }
        if self.voter.votes() {
            return Ok(true);
        }
        self.catch_up(repeated).await?;
        self.let_vote()?;
        tracing::info!(event = "node_caught_up", "the node holds what was acknowledged and votes");
        Ok(true)
    }

    /// For each partition of the founding, whether this node knows that it exists.
    async fn initialized(&self) -> Vec<bool> {
        let exists = async |number| match self.groups.replica(Partition(number)) {
            Some(group) if self.groups.layout().revision == 0 => {
                group.store.floor(group.partition).is_some() || group.is_initialized().await
            }
            _ => true,
        };
        join_all((0..self.config.cluster.partitions).map(exists)).await
    }

    /// Groups that are empty here and on every other node. Fails if a node does not answer and its
    /// answer is needed.
    async fn new_everywhere(&self, here: &[bool], roster: &Roster) -> Result<Vec<usize>, String> {
        let is_server = self.config.source.tenant.is_empty();
        if is_server && (roster.revision > 0 || !self.links.members.may_found()) {
            return Ok(Vec::new());
        }
        let mut new: Vec<usize> = (0..here.len()).filter(|at| !here[*at]).collect();
        let links = self.links_to(roster.ids())?;
        let calls = links.iter().map(|link| link.call(Kind::State, 0, Bytes::new(), TIMEOUT));
        let mut silent = None;
        for (link, answer) in links.iter().zip(join_all(calls).await) {
            match answer {
                Ok(answer) => {
                    let there: Vec<bool> = codec::decode(&answer)?;
                    new.retain(|at| !there.get(*at).copied().unwrap_or(true));
                }
                // A dead node must not keep a new tenant, and with it its own removal, waiting.
                Err(_) if roster.part_of(link.node()) != Some(Part::Stays) => {}
                Err(error) => silent = Some(error.to_string()),
            }
        }
        match silent {
            // Every group has data somewhere, so nothing will be founded, whatever the missing node
            // would answer.
            Some(_) if new.is_empty() => Ok(new),
            Some(error) => {
                Err(format!("a new cluster is founded only when all nodes answer: {error}"))
            }
            None => Ok(new),
        }
    }

    /// The links to the others of these nodes. They follow a new roster a moment later.
    fn links_to(&self, nodes: Vec<NodeId>) -> Result<Vec<Arc<Link>>, String> {
        let others = nodes.into_iter().filter(|it| *it != self.config.node.id);
        others.map(|it| self.links.get(it).ok_or(format!("node {it} has no link yet"))).collect()
    }

    /// Founds groups that are empty on all nodes of the `asked` roster.
    async fn found(&self, new: &[usize], asked: &Roster) -> Result<(), String> {
        self.links.members.found(Uuid::now_v7());
        let roster = self.links.members.roster();
        if (roster.revision, roster.ids()) != (asked.revision, asked.ids()) {
            return Err("the members have changed".into());
        }
        let (links, told) = (self.links_to(roster.voters())?, codec::encode(&*roster));
        let calls = links.iter().map(|link| link.call(Kind::Found, 0, told.clone(), TIMEOUT));
        for answer in join_all(calls).await {
            answer.map_err(|error| error.to_string())?;
        }
        self.let_vote()?;
        let mut voters = roster.peers();
        // With revision 0, the leaders copy a newer roster as a whole afterwards.
        voters.retain(|_, it| {
            it.revision = 0;
            it.part == Part::Stays
        });
        for group in new.iter().filter_map(|it| self.groups.replica(Partition(*it as u16))) {
            group.initialize(voters.clone()).await?;
        }
        let cluster = &self.config.cluster.id;
        tracing::info!(event = "cluster_founded", cluster, partitions = new.len());
        Ok(())
    }

    /// Waits until this node has applied what the leaders of its groups have committed. In the other
    /// groups it gets a floor, because it may have been a member before it lost its disk.
    async fn catch_up(&self, repeated: bool) -> Result<(), String> {
        let (mut partition, store) = (Partition(0), self.groups.store());
        // Partition 0 comes first, and brings the layout.
        while partition.0 < self.groups.refresh().map_err(|it| it.to_string())?.planned() {
            let layout = self.groups.layout();
            let no_leader = || {
                // A node that has just started has not heard from its leader yet.
                let advice = if repeated { self.advice() } else { String::new() };
                format!("partition {partition} has no leader yet{advice}")
            };
            let mut position = None;
            if let Some(group) = self.groups.replica(partition).filter(|_| layout.revision == 0) {
                // The leader that this node knows may no longer lead.
                let leader = group.leader().ok_or_else(no_leader)?;
                position = Some(self.position(&group, leader).await.map_err(|_| no_leader())?);
            } else if partition.0 < layout.partitions()
                || layout.of(partition).names(self.config.node.id)
            {
                let standing = GroupStanding::ask(&self.groups, &self.links, partition).await;
                let GroupStanding { committed, members, .. } = standing.map_err(|_| no_leader())?;
                if partition.0 == 0 || members.contains(&self.config.node.id) {
                    position = Some(committed.index);
                } else {
                    let raised = store
                        .grow(layout.planned())
                        .and_then(|()| store.raise_floor(partition, committed));
                    raised.map_err(|error| format!("the data folder can't be written: {error}"))?;
                }
            }
            if let Some(position) = position {
                let group = self.groups.replica(partition).ok_or_else(no_leader)?;
                if !group.wait_applied(position, Instant::now() + TIMEOUT).await {
                    return Err(format!("partition {partition} has not come to {position} yet"));
                }
            }
            partition.0 += 1;
        }
        Ok(())
    }

    /// What a node that lacks data waits for, and what to do if that never comes.
    fn advice(&self) -> String {
        let silent = self.links.all().into_iter().filter(|link| !link.is_up());
        let silent: Vec<String> = silent.map(|link| link.node().to_string()).collect();
        let others = match silent.is_empty() {
            true => "All other nodes can be reached, but too few of them vote.".to_owned(),
            false => format!("These nodes can't be reached: {}.", silent.join(", ")),
        };
        let members = &self.links.members;
        if members.roster().part_of(members.node) == Some(raft_store::Part::Joins) {
            return format!(
                ". This node joins. {others} Start them, or correct their addresses in cluster.peers"
            );
        }
        format!(
            ". This node does not vote until it has caught up, because its data folder is empty or an old \
             copy. {others} Start the nodes that hold more. If they are lost for good, start this one once \
             with --accept-loss: it then votes with what it holds, and what was acknowledged beyond that \
             is gone"
        )
    }

    /// The last index that the leader of a group has committed. This node may itself lead, if the
    /// leadership was handed to it.
    async fn position(&self, group: &Group, leader: NodeId) -> Result<u64, String> {
        let Some(link) = self.links.get(leader) else {
            return group.barrier.pass().await.map(|id| id.index).map_err(|e| e.to_string());
        };
        let answer = link.call(Kind::Barrier, group.partition.0, Bytes::new(), TIMEOUT).await;
        codec::decode(&answer.map_err(|error| error.to_string())?)
    }

    fn let_vote(&self) -> Result<(), String> {
        self.voter.allow().map_err(|error| format!("the data folder can't be written: {error}"))?;
        self.stand_for_election();
        Ok(())
    }

    /// Allows the groups to start elections exactly while the node votes.
    pub(super) fn stand_for_election(&self) {
        for group in self.groups.replicas() {
            group.raft.runtime_config().elect(self.voter.votes() && group.may_stand());
        }
    }

    /// Answers [`Kind::State`]: which groups have any data.
    pub(crate) async fn state(&self) -> Bytes {
        codec::encode(&self.initialized().await)
    }

    /// Answers [`Kind::Found`]: agrees if this node is empty or already votes.
    pub(crate) async fn agree(&self, roster: &[u8]) -> Result<Bytes, String> {
        if !self.voter.votes() && self.initialized().await.contains(&true) {
            return Err("FOUNDING_REFUSED: this node holds groups of an existing cluster".into());
        }
        self.links.members.hear(&codec::decode(roster)?)?;
        self.let_vote()?;
        Ok(Bytes::new())
    }
}
