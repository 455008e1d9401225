//! Heals a damaged node: it fetches a sound copy of the state, and starts again with it.
//!
//! The node keeps its log and its votes, and works on while it copies. The state follows from committed
//! entries, so any sound replica will do. A node with a damaged log may have forgotten what it has
//! acknowledged. It goes the way of a node that has lost its disk, if the others can do without it.
//!
//! A restart must never take the majority from a cluster that serves.

mod attempts;
mod fetch;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt as _;
use futures::future::{join_all, select_all};
use raft_store::{Harm, NodeId, Part, Store};
use reads::tagged;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

pub use self::attempts::HealingAttempts;
use self::fetch::{Giving, RowsAsk};
use crate::config::Config;
use crate::members::{Layout, is_majority};
use crate::peer::{Call, Kind, Link, Links};
use crate::raft::{Groups, Voter, on_disk};

/// Pause between two looks at the damage, and at the other nodes.
const PAUSE: Duration = Duration::from_millis(200);
/// Longest wait for the answer of a node about itself.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Heals the store of one tenant, and helps other nodes to heal theirs.
pub struct Healing {
    data: PathBuf,
    disk_free_bytes_min: u64,
    store: Arc<Store>,
    links: Arc<Links>,
    voter: Arc<Voter>,
    groups: OnceLock<Arc<Groups>>,
    giving: Giving,
    is_at_work: AtomicBool,
    pub attempts: Arc<HealingAttempts>,
}

/// The payload of [`Kind::Heal`].
#[derive(Serialize, Deserialize)]
enum HealAsk {
    /// The answer is a [`Health`].
    Health,
    /// The answer is the next piece of the rows of the partition.
    Rows(RowsAsk),
}

/// What a node says of itself. Unlike its account, this is never older than the question.
#[derive(Clone, Serialize, Deserialize)]
struct Health {
    /// True if it votes, and knows of no damage in its log.
    votes: bool,
    /// True if it has forgotten nothing. It may wait for another tenant before it votes.
    has_log: bool,
    is_restarting: bool,
    harm: Harm,
    /// A node whose groups can't be opened knows no layout itself.
    #[serde(default)]
    layout: Option<Arc<Layout>>,
}

/// Heals whichever tenant gets damaged. When this returns, the node must stop and start again.
pub async fn heal(tenants: &[Arc<Healing>]) {
    select_all(tenants.iter().map(|it| it.run(tenants).boxed())).await;
}

impl Healing {
    pub fn new(
        config: &Config,
        store: Arc<Store>,
        links: Arc<Links>,
        voter: Arc<Voter>,
        attempts: Arc<HealingAttempts>,
    ) -> Self {
        Self {
            data: config.node.data.clone(),
            disk_free_bytes_min: config.limits.disk_free_bytes_min,
            store,
            links,
            voter,
            groups: OnceLock::new(),
            giving: Giving::default(),
            is_at_work: AtomicBool::new(false),
            attempts,
        }
    }

    /// Tells it that the groups are open.
    pub fn groups_opened(&self, groups: Arc<Groups>) {
        // The start of the node calls this only once.
        let _ = self.groups.set(groups);
    }

    /// True from the beginning of a healing until the restart.
    pub fn is_at_work(&self) -> bool {
        self.is_at_work.load(Ordering::Relaxed)
    }

    /// True if its store knows of damage.
    pub fn is_needed(&self) -> bool {
        self.store.damage().harm() > Harm::Sound
    }

    /// Answers [`Kind::Heal`], also before the groups are open. The error is a text for the other node.
    pub async fn serve(&self, call: &Call) -> Result<Bytes, String> {
        Ok(Bytes::from(match tagged::decode(&call.payload)? {
            HealAsk::Health => tagged::encode(&self.health()),
            HealAsk::Rows(ask) => tagged::encode(&self.give(call.partition, ask).await?),
        }))
    }

    /// Prepares the next start of a store whose groups can't be opened. Nobody has its vote meanwhile,
    /// so it may restart at once.
    ///
    /// # Errors
    /// Why it has given up, after `patience` without any progress.
    pub async fn before_groups(&self, patience: Duration) -> Result<(), String> {
        self.begin();
        if !self.store.damage().is_in_log() {
            return self.fetch(Some(patience)).await;
        }
        let (until, mut waits) = (Instant::now() + patience, Waits::default());
        while let Err(why) = self.check_log_is_spare(&self.others().await) {
            if Instant::now() > until {
                return Err(why);
            }
            waits.say(why);
            sleep(PAUSE).await;
        }
        self.give_log_up()
    }

    async fn run(&self, tenants: &[Arc<Self>]) {
        loop {
            sleep(PAUSE).await;
            if !self.is_needed() || !self.attempts.may_heal() || self.attempts.must_pause() {
                continue;
            }
            self.check_again().await;
            if !self.is_needed() {
                continue;
            }
            self.begin();
            match (self.until_restart(tenants).await, self.attempts.count()) {
                (Ok(()), true) => return,
                // A restart that is not counted could be repeated for ever.
                (Ok(()), false) => self.attempts.is_restarting.store(false, Ordering::SeqCst),
                (Err(why), _) => tracing::error!(event = "healing_failed", why),
            }
            self.is_at_work.store(false, Ordering::Relaxed);
        }
    }

    /// The damage may be only in a snapshot, which a check replaces. It also shows a damaged log.
    async fn check_again(&self) {
        let mut next =
            (self.store.damage().harm() == Harm::Damaged).then(|| self.store.begin_check());
        while let Some(check) = next {
            let store = self.store.clone();
            // The store notes what it finds.
            next = on_disk(move || store.check_more(check)).await.ok().flatten();
        }
    }

    fn begin(&self) {
        self.is_at_work.store(true, Ordering::Relaxed);
        let part = if self.store.damage().is_in_log() { "log" } else { "state" };
        tracing::warn!(event = "healing_begins", folder = %self.data.display(), part);
    }

    /// Prepares the next start, and waits until the others can do without this node for a moment.
    async fn until_restart(&self, tenants: &[Arc<Self>]) -> Result<(), String> {
        let gives_log_up = self.store.damage().is_in_log();
        if !gives_log_up {
            self.fetch(None).await?;
        }
        let (mut waits, is_restarting) = (Waits::default(), &self.attempts.is_restarting);
        loop {
            // Each node first raises its flag and then asks, so two never both go on.
            if !is_restarting.swap(true, Ordering::SeqCst) {
                let mut checked = self.check_restart(tenants, gives_log_up).await;
                if checked.is_ok() && gives_log_up {
                    checked = self.give_log_up();
                }
                let Err(why) = checked else { return Ok(()) };
                waits.say(why);
                is_restarting.store(false, Ordering::SeqCst);
            }
            // Two nodes that wait for each other must not keep step.
            sleep(PAUSE + PAUSE * u32::from(uuid::Uuid::new_v4().as_bytes()[0]) / 256).await;
        }
    }

    async fn check_restart(&self, tenants: &[Arc<Self>], gives_log_up: bool) -> Result<(), String> {
        if gives_log_up {
            self.check_log_is_spare(&self.others().await)?;
        }
        let checks = tenants.iter().map(async |it| it.check_vote_is_spare(&it.others().await));
        join_all(checks).await.into_iter().collect()
    }

    /// Refuses a restart that would stop this tenant. Two nodes can never spare one, so they pause.
    fn check_vote_is_spare(&self, others: &BTreeMap<NodeId, Health>) -> Result<(), String> {
        let own = self.links.members.node;
        let stays = |node| others.get(&node).is_some_and(|it| it.votes && !it.is_restarting);
        if self.is_majority(stays) && self.is_majority_of_own_groups(others, stays) {
            return Ok(());
        }
        let mut all = others.values().cloned().chain([self.health()]);
        let serves = self.is_majority(|node| node == own && self.voter.has_right() || stays(node))
            && all.any(|it| it.votes && it.harm < Harm::Halted);
        let is_needed = serves && self.is_majority(|node| node != own);
        if is_needed || others.values().any(|it| it.is_restarting) {
            return Err("the other nodes need the vote of this one, so it does not restart".into());
        }
        Ok(())
    }

    /// A majority with sound logs has every acknowledged entry, and one sound state has the rest.
    fn check_log_is_spare(&self, others: &BTreeMap<NodeId, Health>) -> Result<(), String> {
        let (stays, roster) =
            (|it: &Health| it.has_log && !it.is_restarting, self.links.members.roster());
        // A new node waits for the word of this one before it takes any entry.
        let is_new =
            |node, it: &Health| roster.part_of(node) == Some(Part::Joins) && it.harm == Harm::Sound;
        let counts = |node| others.get(&node).is_some_and(|it| stays(it) || is_new(node, it));
        if self.is_majority(counts)
            && self.is_majority_of_own_groups(others, counts)
            && others.values().any(|it| stays(it) && it.harm == Harm::Sound)
        {
            return Ok(());
        }
        Err("the other nodes that vote are no majority, or none of them is sound".into())
    }

    fn give_log_up(&self) -> Result<(), String> {
        raft_store::set_aside_at_next_start(&self.data)
            .map_err(|error| format!("the data folder can't be written: {error}"))
    }

    /// True if the nodes are a majority before a change of the members, and after it.
    fn is_majority(&self, is_among: impl Fn(NodeId) -> bool) -> bool {
        let roster = self.links.members.roster();
        [Part::Joins, Part::Leaves].into_iter().all(|left_out| {
            let mut voters = roster.ids();
            voters.retain(|it| roster.part_of(*it) != Some(left_out));
            is_majority(&voters, &is_among)
        })
    }

    /// The same for each partition that lives on this node and some others.
    fn is_majority_of_own_groups(
        &self,
        others: &BTreeMap<NodeId, Health>,
        is_among: impl Fn(NodeId) -> bool,
    ) -> bool {
        let layouts =
            others.values().filter_map(|it| it.layout.clone()).chain(self.health().layout);
        let sets = layouts
            .max_by_key(|it| it.revision)
            .map(|it| it.voter_sets_of(self.links.members.node));
        sets.iter().flatten().all(|set| is_majority(set, &is_among))
    }

    fn health(&self) -> Health {
        Health {
            layout: self.groups.get().map(|it| it.layout()),
            votes: self.voter.votes() && !self.store.damage().is_in_log(),
            has_log: self.voter.has_right() && !self.store.damage().is_in_log(),
            is_restarting: self.attempts.is_restarting.load(Ordering::SeqCst),
            harm: self.store.damage().harm(),
        }
    }

    /// What the other members say now. Those that do not answer are missing.
    async fn others(&self) -> BTreeMap<NodeId, Health> {
        let links = self.links.all();
        let asked = links.iter().map(async |link| {
            let health = match link.is_of_first_release() {
                true => self.health_of_first_release(link).await,
                false => ask(link, 0, &HealAsk::Health, TIMEOUT).await.ok(),
            };
            Some((link.node(), health?))
        });
        join_all(asked).await.into_iter().flatten().collect()
    }

    /// Such a node never restarts by itself, and ends when it meets damage.
    async fn health_of_first_release(&self, link: &Link) -> Option<Health> {
        let votes =
            crate::node_reports::asks_whether_it_votes(link, self.links.members.node).await?;
        Some(Health {
            votes,
            has_log: votes,
            is_restarting: false,
            harm: Harm::Sound,
            layout: None,
        })
    }
}

async fn ask<T: DeserializeOwned>(
    link: &Link,
    partition: u16,
    ask: &HealAsk,
    timeout: Duration,
) -> Result<T, String> {
    let answer = link.call(Kind::Heal, partition, tagged::encode(ask).into(), timeout).await;
    tagged::decode(&answer.map_err(|error| error.to_string())?)
}

/// Logs what a healing waits for, once for each reason.
#[derive(Default)]
struct Waits(String);

impl Waits {
    fn say(&mut self, why: String) {
        if self.0 != why {
            tracing::warn!(event = "healing_waits", why);
            self.0 = why;
        }
    }
}
