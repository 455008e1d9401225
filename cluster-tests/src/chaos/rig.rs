//! A cluster with everything that faults take hold of: proxies, disks, networks and clocks.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use rand::{RngExt as _, SeedableRng as _};

use super::disk::Disk;
use super::growth;
use super::machine::Need;
use super::network::{self, Namespace};
use super::proxy::Proxies;
use super::round::{DEFINITION, Plan};
use super::site;
use crate::binary::{planted_binary, server_binary};
use crate::checker::{Violation, violation};
use crate::third_party::ThirdParty;
use crate::workload::Shop;
use crate::{Clock, Cluster, Server, Settings};

/// When the faults stop, the cluster must heal within this time.
pub(super) const HEAL_MAX: Duration = Duration::from_secs(30);
/// Bytes of entries after which a partition makes a snapshot. They are few, so that faults hit
/// snapshots too.
const SNAPSHOT_BYTES: u64 = 64 * 1024;
/// Exit code of a node whose write or sync has failed.
pub(super) const STORAGE_FAILED: i32 = 70;
/// Exit code of a node that was removed.
const REMOVED: i32 = 78;
/// Pause between two looks at a condition.
const LOOK_PAUSE: Duration = Duration::from_millis(30);
/// Wait of a client between two operations.
const CLIENT_PAUSE: Duration = Duration::from_millis(40);

/// The round ends at the first step that finds a violation.
pub(super) type Step<T = ()> = Result<T, Violation>;

/// What one node runs on.
pub(super) struct Seat {
    /// Where its peers reach it.
    pub(super) proxy: SocketAddr,
    pub(super) clock: Clock,
    disk: Option<Disk>,
    namespace: Option<Namespace>,
}

/// The cluster of a round.
pub(super) struct Rig {
    /// The members, with one that leaves. Their disks are unmounted before the cluster removes its folder.
    pub(super) seats: BTreeMap<u64, Seat>,
    pub(super) cluster: Cluster,
    pub(super) proxies: Proxies,
    pub(super) erp: ThirdParty,
    pub(super) shop: Arc<Shop>,
    pub(super) random: StdRng,
    /// The node that may end with [`STORAGE_FAILED`], because a fault has hit its disk.
    pub(super) excused: Option<u64>,
    /// The node that an order of a growing round removes. It may end with [`REMOVED`].
    pub(super) leaving: Option<u64>,
    /// True once it has.
    pub(super) has_left: Cell<bool>,
    /// Where the backups go, if a fault needs them.
    pub(super) place: tempfile::TempDir,
    pub(super) generation: u64,
    /// The nodes with which this generation began.
    pub(super) founders: Vec<u64>,
    /// Set by a restore: all that has happened since this time is lost.
    pub(super) lost_since: Option<jiff::Timestamp>,
    id: String,
    plan: Plan,
}

impl Rig {
    /// Prepares the cluster with what the faults of the plan need. It starts no node.
    pub(super) async fn new(plan: &Plan) -> Self {
        let mut settings = Settings::quick(plan.nodes)
            .spare(plan.faults.len())
            .with("raft", "balance_ms", 1_000)
            .with("raft", "snapshot_bytes", SNAPSHOT_BYTES)
            .with("raft", "keep_bytes", SNAPSHOT_BYTES / 4);
        settings = match plan.growing {
            true => settings.partitions(growth::FOUNDING_PARTITIONS),
            false => settings.everything_everywhere(),
        };
        let mut hub = Ipv4Addr::LOCALHOST;
        if plan.needs(Need::Networks) {
            network::make_hub();
            (hub, settings.host) = (network::HUB, network::host);
        }
        let place = tempfile::tempdir().expect("a folder can be made");
        if plan.faults.iter().any(|it| it.starts_with("site-")) {
            settings = site::with_backups(settings, place.path());
        }
        let erp = ThirdParty::start_at(hub);
        let settings = settings.endpoint("endpoints.erp", &erp.url());
        let cluster =
            Cluster::prepare(settings.with("outbound", "allow_networks", format!("[\"{hub}\"]")));
        let shop = Shop::new(DEFINITION, &cluster, CLIENT_PAUSE);
        let id = format!("chaos-{}", uuid::Uuid::now_v7());
        let (proxies, random) = (Proxies::new(hub, &id), StdRng::seed_from_u64(plan.seed));
        let mut rig = Self {
            seats: BTreeMap::new(),
            founders: cluster.ids().collect(),
            cluster,
            proxies,
            erp,
            shop,
            random,
            excused: None,
            leaving: None,
            has_left: Cell::new(false),
            place,
            generation: 1,
            lost_since: None,
            id,
            plan: plan.clone(),
        };
        for node in rig.cluster.ids() {
            rig.seat(node).await;
        }
        rig
    }

    /// Gives a node what it runs on.
    pub(super) async fn seat(&mut self, node: u64) {
        let seat = Seat {
            proxy: self.proxies.open(node, self.cluster.peer_address(node)).await,
            clock: Clock::new(&self.cluster.folder().join(format!("clock-{node}"))),
            disk: self.plan.needs(Need::Mounts).then(|| Disk::new(self.cluster.data(node))),
            namespace: self.plan.needs(Need::Networks).then(|| Namespace::new(node)),
        };
        self.seats.insert(node, seat);
    }

    /// Starts an empty node. Returns its number and the address for its peers.
    pub(super) async fn new_node(&mut self) -> (u64, String) {
        let node = self.cluster.prepare_node();
        self.seat(node).await;
        self.start(node);
        (node, self.seats[&node].proxy.to_string())
    }

    /// Numbers of the members that stay.
    pub(super) fn members(&self) -> Vec<u64> {
        self.seats.keys().copied().filter(|it| self.leaving != Some(*it)).collect()
    }

    pub(super) fn disk(&self, node: u64) -> &Disk {
        self.seats[&node].disk.as_ref().expect("the fault says that it needs mounts")
    }

    /// Starts a node with its own data folder.
    pub(super) fn start(&self, node: u64) {
        self.start_in(node, &self.cluster.data(node));
    }

    /// Starts a node with this data folder.
    pub(super) fn start_in(&self, node: u64, data: &Path) {
        self.cluster.spawn_as(node, self.command(node, data, &["server", "--insecure"]));
    }

    /// The program with these words, and with the settings and the seat of a node.
    pub(super) fn command(&self, node: u64, data: &Path, words: &[&str]) -> Command {
        let (seat, program) = (&self.seats[&node], self.program());
        let in_namespace = seat.namespace.as_ref().map(|it| it.command(&program));
        let mut command = in_namespace.unwrap_or_else(|| Command::new(program));
        command.args(words).arg("--config").arg(self.cluster.config(node));
        // A node that was added must never found a cluster.
        let is_listed = |id: u64| id != node || self.founders.contains(&node);
        let peers = self
            .seats
            .iter()
            .filter(|it| is_listed(*it.0))
            .map(|(id, seat)| format!("{id}={}", seat.proxy));
        command
            .env("QUORATE_NODE__DATA", data)
            .env("QUORATE_CLUSTER__ID", &self.id)
            .env("QUORATE_CLUSTER__GENERATION", self.generation.to_string())
            .env("QUORATE_CLUSTER__PEERS", peers.collect::<Vec<_>>().join(","))
            .env("QUORATE_LISTEN__CLIENT", self.cluster.endpoint(node))
            .env("QUORATE_LISTEN__PEER", self.cluster.peer_address(node))
            .env("QUORATE_LISTEN__ADMIN", self.cluster.admin(node).trim_start_matches("http://"))
            .envs(self.plan.bug.iter().map(|bug| (planted::VARIABLE, bug)));
        if self.plan.growing && self.plan.seed.is_multiple_of(3) {
            command.env("QUORATE_NODE__ZONE", format!("zone-{}", node % 3));
        }
        seat.clock.give_to(&mut command);
        command
    }

    fn program(&self) -> PathBuf {
        match self.plan.bug {
            Some(_) => planted_binary(),
            None => server_binary().to_owned(),
        }
    }

    /// The leader of a random partition, then its other nodes, and then the rest, each in a random order.
    /// A partition that moves is preferred. A node that leaves is among them only if `with_leaver`.
    pub(super) async fn cast(&mut self, with_leaver: bool) -> Step<Vec<u64>> {
        let mut seated = Vec::from_iter(self.seats.keys().copied());
        let status = async || self.cluster.status(self.members()[0]).await;
        let all = self.until("a node tells the status", status).await?.partitions;
        let weight = |it: &proto::v1::PartitionStatus| if it.moves_to.is_empty() { 1 } else { 10 };
        let chosen = all.choose_weighted(&mut self.random, weight).expect("there are partitions");
        seated.shuffle(&mut self.random);
        let led = async || {
            for node in &seated {
                let Some(status) = self.cluster.status(*node).await else { continue };
                let mut all = status.partitions.into_iter();
                let led =
                    all.find(|it| it.partition == chosen.partition && it.leader == Some(*node));
                if led.is_some() {
                    return led;
                }
            }
            None
        };
        let led = self.until("a partition has a leader", led).await?;
        let holds = |node: u64| led.replicas.iter().any(|it| it.node_id == node);
        seated.sort_by_key(|it| (led.leader != Some(*it), !holds(*it)));
        seated.retain(|it| with_leaver || self.leaving != Some(*it));
        Ok(seated)
    }

    /// Lets a fault last for a random time.
    pub(super) async fn hold(&mut self, ms: std::ops::Range<u64>) {
        tokio::time::sleep(Duration::from_millis(self.random.random_range(ms))).await;
    }

    /// Waits until so many commands are acknowledged that are sent from now on.
    pub(super) async fn serve(&self, commands: usize) -> Step {
        let (recorder, first) = (&self.shop.recorder, self.shop.recorder.next());
        // A slow machine may take long for all of them, but none may take long.
        for count in 1..=commands {
            let has_come = async || (recorder.commands_since(first) >= count).then_some(());
            self.until("a command is acknowledged", has_come).await?;
        }
        Ok(())
    }

    /// Starts the members that are down, and waits until all that stay are ready.
    pub(super) async fn heal(&self) -> Step {
        self.until("all nodes are ready", async || {
            for node in self.seats.keys().copied() {
                let has_left = self.leaving == Some(node) && self.has_left.get();
                if !has_left && self.cluster.slot(node).is_none() {
                    self.start(node);
                }
            }
            self.members().into_iter().all(|node| self.cluster.is_ready(node)).then_some(())
        })
        .await
    }

    /// Waits until `probe` finds something. Meanwhile no node may end by itself.
    pub(super) async fn until<T>(
        &self,
        what: &str,
        mut probe: impl AsyncFnMut() -> Option<T>,
    ) -> Step<T> {
        let deadline = Instant::now() + HEAL_MAX;
        loop {
            for node in self.seats.keys().copied() {
                let Some(status) = self.ended(node) else { continue };
                if self.leaving == Some(node) && status.code() == Some(REMOVED) {
                    self.has_left.set(true);
                } else if self.excused != Some(node) || status.code() != Some(STORAGE_FAILED) {
                    return Err(violation("stays-up", self.last_words(node, status)));
                }
            }
            if let Some(found) = probe().await {
                return Ok(found);
            }
            if Instant::now() > deadline {
                return Err(violation("heals", format!("not within {HEAL_MAX:?}: {what}")));
            }
            tokio::time::sleep(LOOK_PAUSE).await;
        }
    }

    /// Waits until a node ends by itself with this exit code.
    pub(super) async fn must_end(&self, node: u64, code: i32) -> Step {
        let deadline = Instant::now() + HEAL_MAX;
        while Instant::now() < deadline {
            match self.ended(node) {
                Some(status) if status.code() == Some(code) => return Ok(()),
                Some(status) => return Err(violation("refuses", self.last_words(node, status))),
                None => tokio::time::sleep(LOOK_PAUSE).await,
            }
        }
        Err(violation("refuses", format!("node {node} goes on, and must end with {code}")))
    }

    /// The exit status of a node that has ended by itself. From then on it counts as down.
    fn ended(&self, node: u64) -> Option<ExitStatus> {
        let status = self.cluster.slot(node).as_mut().and_then(Server::ended)?;
        self.cluster.kill(node);
        Some(status)
    }

    fn last_words(&self, node: u64, status: ExitStatus) -> String {
        let printed = self.cluster.printed(node);
        format!("node {node} ended with {status}: {}", printed.lines().last().unwrap_or_default())
    }
}

impl Drop for Rig {
    fn drop(&mut self) {
        self.seats.keys().for_each(|node| self.cluster.kill(*node));
    }
}
