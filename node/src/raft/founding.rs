//! How a node gets the right to vote. If its disk still has everything that it had, it votes at
//! once. A node with an empty disk either founds the cluster together with all others, or first
//! catches up with the nodes that have data. A node that forgot something also has to catch up.
//! [`Voter`] says why this matters.
//!
//! A cluster is founded only when every configured node has confirmed that it is empty. The node
//! with the lowest id asks them. Each node that agrees may vote from then on. After that the groups
//! are created. Every step can be repeated, so a crash in the middle does no harm.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use raft_store::NodeId;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::group::{Group, Groups};
use super::remembered_disks::Memory;
use super::voter::Voter;
use crate::codec;
use crate::config::Config;
use crate::peer::{Kind, Links};

/// Pause between two looks at the other nodes.
const PAUSE: Duration = Duration::from_millis(50);
/// Longest wait for one answer.
const TIMEOUT: Duration = Duration::from_secs(2);

/// What a node needs to get the right to vote.
pub(crate) struct Founding {
    pub(crate) config: Arc<Config>,
    pub(crate) groups: Arc<Groups>,
    pub(crate) links: Arc<Links>,
    pub(crate) voter: Arc<Voter>,
    pub(crate) memory: Arc<Memory>,
}

impl Founding {
    /// Makes the node a voter of existing groups. Does so again if the node turns out to have
    /// forgotten something.
    pub(crate) async fn run(self: Arc<Self>, stop: CancellationToken) {
        let voting = async {
            self.memory.greetings(self.links.len()).await;
            self.voter.begin();
            loop {
                self.rounds().await;
                self.voter.forbidden().await;
            }
        };
        stop.run_until_cancelled(voting).await;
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
                        tracing::warn!(event = "founding_waits", error);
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
        let here = self.initialized().await;
        if self.voter.votes() && here.iter().all(|initialized| *initialized) {
            // The only node of a cluster need not wait for the silence of a leader.
            for group in self.groups.iter().filter(|_| self.links.is_empty()) {
                group.raft.trigger().elect(false).await.map_err(|error| error.to_string())?;
            }
            return Ok(true);
        }
        let new = self.new_everywhere(&here).await?;
        if !new.is_empty() {
            if self.links.keys().any(|peer| *peer < self.config.node.id) {
                return Ok(false);
            }
            self.found(&new).await?;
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

    /// For each partition, whether its group has any data here.
    async fn initialized(&self) -> Vec<bool> {
        join_all(self.groups.iter().map(|group| group.is_initialized())).await
    }

    /// Groups that are empty here and on every other node. Fails if a node does not answer and its
    /// answer is needed.
    async fn new_everywhere(&self, here: &[bool]) -> Result<Vec<usize>, String> {
        let mut new: Vec<usize> = (0..here.len()).filter(|at| !here[*at]).collect();
        let calls =
            self.links.values().map(|link| link.call(Kind::State, 0, Bytes::new(), TIMEOUT));
        let mut silent = None;
        for answer in join_all(calls).await {
            match answer {
                Ok(answer) => {
                    let there: Vec<bool> = codec::decode(&answer)?;
                    new.retain(|at| !there.get(*at).copied().unwrap_or(true));
                }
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

    async fn found(&self, new: &[usize]) -> Result<(), String> {
        let calls =
            self.links.values().map(|link| link.call(Kind::Found, 0, Bytes::new(), TIMEOUT));
        for answer in join_all(calls).await {
            answer.map_err(|error| error.to_string())?;
        }
        self.let_vote()?;
        for at in new {
            self.groups[*at].initialize(&self.config).await?;
        }
        let cluster = &self.config.cluster.id;
        tracing::info!(event = "cluster_founded", cluster, partitions = new.len());
        Ok(())
    }

    /// Waits until this node has applied what every leader has committed.
    async fn catch_up(&self, repeated: bool) -> Result<(), String> {
        for group in self.groups.iter() {
            let partition = group.partition;
            // The leader that this node knows may no longer lead.
            let position = match group.leader() {
                Some(leader) => self.position(group, leader).await.ok(),
                None => None,
            };
            let Some(position) = position else {
                // A node that has just started has not heard from its leader yet.
                let advice = if repeated { self.advice() } else { String::new() };
                return Err(format!("partition {partition} has no leader yet{advice}"));
            };
            if !group.wait_applied(position, Instant::now() + TIMEOUT).await {
                return Err(format!("partition {partition} has not come to {position} yet"));
            }
        }
        Ok(())
    }

    /// What a node that lacks data waits for, and what to do if that never comes.
    fn advice(&self) -> String {
        let silent = self.links.values().filter(|link| !link.is_up());
        let silent: Vec<String> = silent.map(|link| link.node().to_string()).collect();
        let others = match silent.is_empty() {
            true => "All other nodes can be reached, but too few of them vote.".to_owned(),
            false => format!("These nodes can't be reached: {}.", silent.join(", ")),
        };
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
        let Some(link) = self.links.get(&leader) else {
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
    fn stand_for_election(&self) {
        for group in self.groups.iter() {
            group.raft.runtime_config().elect(self.voter.votes());
        }
    }

    /// Answers [`Kind::State`]: which groups have any data.
    pub(crate) async fn state(&self) -> Bytes {
        codec::encode(&self.initialized().await)
    }

    /// Answers [`Kind::Found`]: agrees if this node is empty or already votes.
    pub(crate) async fn agree(&self) -> Result<Bytes, String> {
        if !self.voter.votes() && self.initialized().await.contains(&true) {
            return Err("FOUNDING_REFUSED: this node holds groups of an existing cluster".into());
        }
        self.let_vote()?;
        Ok(Bytes::new())
    }
}
