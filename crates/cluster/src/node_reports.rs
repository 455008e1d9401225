//! What the nodes tell each other about themselves: their clocks, and the progress of their
//! partitions.
//!
//! Every node asks all others once a second, and also when somebody asks for the state of the
//! cluster. With the question it sends what it has on disk, and the others remember that. The last
//! answer is kept, so that a node that is gone is shown as it was.
//!
//! Peers remember how far a node was because a folder that was set back looks complete, and could help elect a leader
//! without acknowledged entries. Storing each vote on two nodes would catch every case, but costs a round trip per write.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use actors::ports::Clock;
use bytes::Bytes;
use engine::{Millis, Partition};
use futures::future::join_all;
use openraft::async_runtime::WatchReceiver;
use raft_store::{Damage, Harm, LeaderId, Level, NodeId, Release};
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use crate::config::Config;
use crate::disk::{Disk, Space};
use crate::members::{Layout, Roster};
use crate::peer::{Kind, Link, Links};
use crate::raft::{Checksums, Groups, Leadership, Memory, Placement};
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
    pub more: Addendum,
}

/// The rest of an account. It is sent as JSON, so it can get more fields. A node of release 0.1.0 sends
/// none, and counts as sound.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Addendum {
    /// The damage in the store of this tenant.
    pub(crate) harm: Harm,
    /// True if the store of any tenant is damaged.
    pub is_damaged: bool,
    pub(crate) zone: String,
    /// The layout as it knows it, and the partitions that it leads, if there is a layout.
    layout: Option<Arc<Layout>>,
    leaderships: Vec<Leadership>,
    /// While it ships the log, how far that has come in each partition.
    shipped: Option<Vec<u64>>,
    /// True if the tenant may sleep, as far as this node goes.
    pub is_quiet: bool,
}

/// Progress of a partition on a node.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Reached {
    /// Last index in the log.
    pub last_index: u64,
    /// Last index that is applied.
    pub(crate) applied_index: u64,
}

/// The last answer of another node.
#[derive(Debug, Clone)]
pub struct Heard {
    pub account: Arc<Account>,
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
    /// See [`Addendum::is_quiet`].
    pub is_quiet: OnceLock<Arc<AtomicBool>>,
    shipped: Mutex<Option<Vec<u64>>>,
    zone: String,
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
        let newest = groups.replicas().iter().filter_map(|group| group.reader.time().ok()).max();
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
            is_quiet: OnceLock::new(),
            shipped: Mutex::default(),
            zone: config.node.zone.clone(),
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
        let shipped = answers.iter().flatten().find_map(|it| it.0.more.shipped.clone());
        self.keep_log(shipped);
        let mut heard = self.heard();
        for (link, answer) in links.iter().zip(answers) {
            if let Some((account, _)) = answer {
                account.more.layout.iter().for_each(|it| self.groups.hear(it));
                account
                    .more
                    .leaderships
                    .iter()
                    .for_each(|it| self.groups.hear_leader(link.node(), *it));
                heard.insert(link.node(), Heard { account: account.into(), at });
            } else if let Some(last) = heard.get_mut(&link.node()) {
                // It may have started again since its last answer.
                Arc::make_mut(&mut last.account).is_ready = false;
            }
        }
    }

    /// Says how far this node has shipped the log of each partition, or that it does not ship it.
    pub fn set_shipped(&self, indexes: Option<Vec<u64>>) {
        *self.shipped() = indexes;
        self.keep_log(None);
    }

    /// Spares the entries that this node has not shipped, or else those that another one needs.
    fn keep_log(&self, by_other: Option<Vec<u64>>) {
        let own = self.shipped();
        let shipped = own.as_ref().or(by_other.as_ref());
        let of = |it: Partition| Some(shipped?.get(usize::from(it.0)).copied().unwrap_or(0));
        self.groups.store().keep_log_after(of);
    }

    fn shipped(&self) -> MutexGuard<'_, Option<Vec<u64>>> {
        self.shipped.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The last answer of another node, if it has answered since this node started.
    pub fn heard_from(&self, node: NodeId) -> Option<Heard> {
        self.heard().get(&node).cloned()
    }

    /// The checksums of a partition in the last answer of each other node.
    pub(crate) fn checksums(&self, partition: Partition) -> BTreeMap<NodeId, Checksums> {
        let of = |it: &Heard| it.account.checksums.get(usize::from(partition.0)).cloned();
        self.heard().iter().filter_map(|(node, it)| Some((*node, of(it)?))).collect()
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
        let layout = self.groups.layout();
        let (sets, all) = (layout.of(partition).all_sets(), [roster.present(), roster.goal()]);
        let mut sets =
            sets.flat_map(|it| if it.is_empty() { all.to_vec() } else { vec![it.clone()] });
        roster.part_of(own).is_some()
            && !roster.ids().iter().any(knows_better)
            && !sets.any(may_hide_one)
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
            || self.groups.first.harm() > Harm::Sound
            || !self.links.members.missing_tenants().is_empty()
    }

    /// How badly the store of this tenant is damaged on a node, as far as this one knows.
    pub(crate) fn harm(&self, node: NodeId) -> Harm {
        match node == self.links.members.node {
            true => self.groups.first.harm(),
            false => self.heard().get(&node).map(|it| it.account.more.harm).unwrap_or_default(),
        }
    }

    /// Answers [`Kind::Account`].
    pub fn answer(&self, told: &[u8]) -> Result<Bytes, String> {
        self.memory.hear(told)?;
        let account = self.account();
        let mut answer = raft_store::encode(&account);
        serde_json::to_writer(&mut answer, &account.more).expect("a Vec takes every write");
        Ok(answer.into())
    }

    /// The account that this node sends when it is asked.
    pub fn account(&self) -> Account {
        let reached = |partition| {
            self.groups.replica(partition).map_or_else(Reached::default, |group| Reached {
                last_index: group.raft.metrics().borrow_watched().last_log_index.unwrap_or(0),
                applied_index: group.applied_index(),
            })
        };
        let (store, layout) =
            (self.groups.store(), Some(self.groups.layout()).filter(|it| it.revision > 0));
        let partitions = (0..store.partitions()).map(Partition);
        let mut damages = self.damages.get().into_iter().flatten();
        let is_damaged = damages.any(|it| it.harm() > Harm::Sound);
        Account {
            own_ms: self.clock.own_ms(),
            clock_ahead_ms: self.clock.ahead_ms(),
            partitions: partitions.clone().map(reached).collect(),
            version: env!("CARGO_PKG_VERSION").into(),
            started_at_ms: self.started_at_ms,
            disk: self.disk.space(),
            is_ready: self.is_ready.get().is_some_and(|is_ready| is_ready()),
            more: Addendum {
                harm: self.groups.first.harm(),
                is_damaged,
                zone: self.zone.clone(),
                leaderships: layout.iter().flat_map(|_| self.groups.leaderships()).collect(),
                shipped: layout.as_ref().and_then(|_| self.shipped().clone()),
                layout,
                is_quiet: self.is_quiet.get().is_some_and(|it| it.load(Ordering::Acquire)),
            },
            is_drained: self.is_drained(),
            votes: self.memory.votes(),
            leaders: self.memory.leaders(),
            roster: Roster::clone(&self.links.members.roster()),
            level_known: Release::this().level,
            level_allowed: self.level_allowed,
            checksums: partitions.map(|it| Checksums::of(store, it)).collect(),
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
    account.more = serde_json::from_slice(rest).unwrap_or_default();
    // The other node read its clock at some moment between the question and now.
    let clock = account.own_ms - (asked + passed_ms()) / 2;
    Some((account, clock))
}
