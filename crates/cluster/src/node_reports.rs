//! What the nodes tell each other about themselves: their clocks, and the progress of their
//! partitions.
//!
//! Every node asks all others once a second, and also when somebody asks for the state of the
//! cluster. With the question it sends what it has on disk, and the others remember that. The last
//! answer is kept, so that a node that is gone is shown as it was.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::time::Duration;

use actors::ports::Clock;
use bytes::Bytes;
use engine::{Millis, Partition};
use futures::future::join_all;
use openraft::async_runtime::WatchReceiver;
use raft_store::{Damage, Harm, LeaderId, Level, NodeId, Part, Release};
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use crate::config::Config;
use crate::disk::{Disk, Space};
use crate::members::Roster;
use crate::peer::{Kind, Link, Links};
use crate::raft::{Checksums, Group, Groups, Memory, Placement};
use reads::clock::{ClusterClock, passed_ms};

/// Pause between two rounds.
const PAUSE: Duration = Duration::from_secs(1);
/// Pause before the next round, as long as this node does not know the time.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
/// Longest wait for an answer. The time in the answer can't be wrong by more than this.
const TIMEOUT: Duration = Duration::from_millis(400);

/// A node counts as unreachable after this silence, even if it is connected.
const SILENCE_MS_MAX: u64 = 3_000;

/// What a node tells about itself. A later release may send more behind it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Account {
    /// Its own clock, without jumps.
    own_ms: i64,
    /// How far its clock is ahead of the cluster's time.
    pub(crate) clock_ahead_ms: i64,
    /// Progress of its partitions, by number.
    pub partitions: Vec<Reached>,
    /// Version of its program.
    pub(crate) version: String,
    /// When it was started, by its own clock.
    pub started_at_ms: i64,
    /// The disk of its data folder, if the system tells.
    pub(crate) disk: Option<Space>,
    /// True while it gives its leaderships away.
    pub(crate) is_drained: bool,
    /// False while it catches up after it was empty, or had forgotten something.
    votes: bool,
    /// The newest leader or candidate that it has on disk, by partition.
    leaders: Vec<Option<LeaderId>>,
    /// The members as it knows them.
    roster: Roster,
    /// Highest level that its program knows.
    pub(crate) level_known: Level,
    /// Highest level that its operator allows too.
    pub(crate) level_allowed: Level,
    /// The checksums of its replicas, by partition.
    checksums: Vec<Checksums>,
    /// True if it is ready in all its tenants.
    pub is_ready: bool,
    /// It is sent behind the rest, whose format is frozen.
    #[serde(skip)]
    pub soundness: Soundness,
}

/// What a node knows of damage in its files. It is sent as JSON, so it can get more fields. A node of
/// release 0.1.0 sends none, and counts as sound.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Soundness {
    /// In the store of this tenant.
    pub(crate) harm: Harm,
    /// True if the store of any tenant is damaged.
    pub is_damaged: bool,
}

/// Progress of a partition on a node.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Reached {
    /// Last index in the log.
    pub last_index: u64,
    /// Last index that is applied.
    pub(crate) applied_index: u64,
}

/// The last answer of another node.
#[derive(Debug, Clone)]
pub struct Heard {
    pub account: Account,
    pub(crate) at: Millis,
}

/// The last answers of the other nodes, and the time that results from them.
pub struct Accounts {
    pub clock: Arc<ClusterClock>,
    pub placement: Arc<Placement>,
    /// Says whether this node is ready in all its tenants. It is set when all of them run.
    pub is_ready: OnceLock<Box<dyn Fn() -> bool + Send + Sync>>,
    /// The damage of all its tenants. It is set at the same time.
    pub damages: OnceLock<Vec<Arc<Damage>>>,
    started_at_ms: i64,
    level_allowed: Level,
    disk: Arc<Disk>,
    groups: Arc<Groups>,
    links: Arc<Links>,
    memory: Arc<Memory>,
    heard: Mutex<BTreeMap<NodeId, Heard>>,
}

impl Accounts {
    /// Starts without any answers.
    pub(crate) fn new(
        groups: Arc<Groups>,
        links: Arc<Links>,
        memory: Arc<Memory>,
        disk: Arc<Disk>,
        config: &Config,
    ) -> Self {
        // A read error is ignored here. Those who need the state get the same error and report it.
        let newest = groups.iter().filter_map(|group| group.reader.time().ok()).max();
        // Records of the future are no sign that this machine's clock has jumped, if tests move the time.
        let newest = newest.filter(|_| !config.has_test_clock);
        let nodes = links.members.roster().voters().len();
        let clock = Arc::new(ClusterClock::new(nodes, newest.unwrap_or_default()));
        Self {
            started_at_ms: clock.own_ms(),
            clock,
            placement: Arc::default(),
            is_ready: OnceLock::new(),
            damages: OnceLock::new(),
            level_allowed: config.upgrade.allowed(),
            disk,
            groups,
            links,
            memory,
            heard: Mutex::default(),
        }
    }

    /// Asks all nodes again and again until `stop`.
    pub async fn watch(self: Arc<Self>, stop: CancellationToken) {
        loop {
            self.exchange().await;
            let pause = if self.clock.is_set() { PAUSE } else { FIRST_PAUSE };
            if stop.run_until_cancelled(tokio::time::sleep(pause)).await.is_none() {
                return;
            }
        }
    }

    /// Tells every other node about this one, and asks for its account.
    pub async fn exchange(&self) {
        let (told, links, members) = (self.memory.told(), self.links.all(), &self.links.members);
        let mut answers = join_all(links.iter().map(|link| ask(link, &told))).await;
        for answer in &mut answers {
            answer.take_if(|(account, _)| members.hear(&account.roster).is_err());
        }
        let clocks: Vec<i64> = answers.iter().flatten().map(|(_, clock)| *clock).collect();
        // A node that joins or leaves may be gone, and the others must still be able to lead.
        self.clock.look(members.roster().voters().len(), &clocks);
        let at = self.clock.now();
        let mut heard = self.heard();
        for (link, answer) in links.iter().zip(answers) {
            if let Some((account, _)) = answer {
                heard.insert(link.node(), Heard { account, at });
            } else if let Some(last) = heard.get_mut(&link.node()) {
                // It may have started again since its last answer.
                last.account.is_ready = false;
            }
        }
    }

    /// The last answer of another node, if it has answered since this node started.
    pub fn heard_from(&self, node: NodeId) -> Option<Heard> {
        self.heard().get(&node).cloned()
    }

    /// The checksums in the last answer of each other node, by partition.
    pub(crate) fn checksums(&self) -> Vec<(NodeId, std::vec::IntoIter<Checksums>)> {
        let heard = self.heard();
        heard.iter().map(|(node, it)| (*node, it.account.checksums.clone().into_iter())).collect()
    }

    /// True if another node is connected and has answered lately.
    pub fn reaches(&self, node: NodeId) -> bool {
        let silence_ms = |heard: Heard| self.clock.now().0.saturating_sub(heard.at.0);
        self.links.get(node).is_some_and(|link| link.is_up())
            && self.heard_from(node).map(silence_ms).is_some_and(|ms| ms <= SILENCE_MS_MAX)
    }

    /// True if a node would give its vote now: this one, or one that it reaches.
    pub(crate) fn votes(&self, node: NodeId) -> bool {
        match node == self.links.members.node {
            true => self.memory.votes(),
            false => self.reaches(node) && self.heard_from(node).is_some_and(|it| it.account.votes),
        }
    }

    /// True if no newer leader of a partition can exist, as far as a node can tell that has forgotten
    /// its votes. It may have elected one together with the nodes that it has not heard since.
    pub(crate) fn is_newest(&self, partition: Partition, leader: LeaderId) -> bool {
        let (own, roster) = (self.links.members.node, self.links.members.roster());
        let heard = self.heard();
        let vote = |it: &Heard| *it.account.leaders.get(usize::from(partition.0))?;
        let knows_better = |node: &NodeId| heard.get(node).and_then(vote) > Some(leader);
        let may_hide_one = |voters: BTreeSet<NodeId>| {
            let others = voters.iter().filter(|it| **it != own).map(|it| heard.get(it));
            let silent = others.clone().filter(Option::is_none).count();
            let forgetful = 1 + others.flatten().filter(|it| !it.account.votes).count();
            voters.contains(&own) && silent > 0 && (silent + forgetful) * 2 > voters.len()
        };
        let before = roster.ids().into_iter().filter(|it| roster.part_of(*it) != Some(Part::Joins));
        roster.part_of(own).is_some()
            && !roster.ids().iter().any(knows_better)
            && ![before.collect(), roster.goal()].into_iter().any(may_hide_one)
    }

    /// The other nodes that this one reaches, without those that join or leave.
    pub(crate) fn reached(&self) -> impl Iterator<Item = NodeId> {
        self.links.members.roster().voters().into_iter().filter(|it| self.reaches(*it))
    }

    /// Those of them that are not drained.
    pub fn undrained(&self) -> Vec<NodeId> {
        let may_lead = |it: &NodeId| self.heard_from(*it).is_some_and(|it| !it.account.is_drained);
        self.reached().filter(may_lead).collect()
    }

    /// True while this node gives its leaderships away, because it is drained or damaged, or lacks a tenant.
    pub(crate) fn is_drained(&self) -> bool {
        self.placement.is_drained()
            || self.groups[0].harm() > Harm::Sound
            || !self.links.members.missing_tenants().is_empty()
    }

    /// How badly the store of this tenant is damaged on a node, as far as this one knows.
    pub(crate) fn harm(&self, node: NodeId) -> Harm {
        match node == self.links.members.node {
            true => self.groups[0].harm(),
            false => {
                self.heard().get(&node).map(|it| it.account.soundness.harm).unwrap_or_default()
            }
        }
    }

    /// Answers [`Kind::Account`].
    pub fn answer(&self, told: &[u8]) -> Result<Bytes, String> {
        self.memory.hear(told)?;
        let account = self.account();
        let mut answer = raft_store::encode(&account);
        serde_json::to_writer(&mut answer, &account.soundness).expect("a Vec takes every write");
        Ok(answer.into())
    }

    /// The account that this node sends when it is asked.
    pub fn account(&self) -> Account {
        let reached = |group: &Arc<Group>| Reached {
            last_index: group.raft.metrics().borrow_watched().last_log_index.unwrap_or(0),
            applied_index: group.applied_index(),
        };
        let mut damages = self.damages.get().into_iter().flatten();
        let is_damaged = damages.any(|it| it.harm() > Harm::Sound);
        Account {
            own_ms: self.clock.own_ms(),
            clock_ahead_ms: self.clock.ahead_ms(),
            partitions: self.groups.iter().map(reached).collect(),
            version: env!("CARGO_PKG_VERSION").into(),
            started_at_ms: self.started_at_ms,
            disk: self.disk.space(),
            is_ready: self.is_ready.get().is_some_and(|is_ready| is_ready()),
            soundness: Soundness { harm: self.groups[0].harm(), is_damaged },
            is_drained: self.is_drained(),
            votes: self.memory.votes(),
            leaders: self.memory.leaders(),
            roster: Roster::clone(&self.links.members.roster()),
            level_known: Release::this().level,
            level_allowed: self.level_allowed,
            checksums: self.groups.iter().map(|group| group.checksums()).collect(),
        }
    }

    fn heard(&self) -> MutexGuard<'_, BTreeMap<NodeId, Heard>> {
        self.heard.lock().expect("no code panics while it holds what was heard")
    }
}

/// Whether a node votes now. None if it does not answer. The question tells it nothing about this node.
pub(crate) async fn asks_whether_it_votes(link: &Link, own: NodeId) -> Option<bool> {
    let told = crate::codec::encode(&(own, Vec::<raft_store::Held>::new()));
    Some(ask(link, &told).await?.0.votes)
}

/// The account of a node, and its clock as the difference to the time that has passed here.
async fn ask(link: &Link, told: &Bytes) -> Option<(Account, i64)> {
    let asked = passed_ms();
    let answer = link.call(Kind::Account, 0, told.clone(), TIMEOUT).await.ok()?;
    let (mut account, rest): (Account, _) = raft_store::decode_first(&answer).ok()?;
    account.soundness = serde_json::from_slice(rest).unwrap_or_default();
    // The other node read its clock at some moment between the question and now.
    let clock = account.own_ms - (asked + passed_ms()) / 2;
    Some((account, clock))
}
