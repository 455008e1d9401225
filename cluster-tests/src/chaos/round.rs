//! One round: a new cluster, clients, some faults, and the checks.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use proto::v1;
use quorate_client::{Client, ErrorKind, Options};
use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;

use super::faults::Fault;
use super::growth::{self, Growth};
use super::machine::{Need, shell};
use super::rig::{HEAL_MAX, Rig, Step};
use crate::checker::{self, Violation, violation};
use crate::history::{Kind, Line};
use crate::replicas::{self, Replica};
use crate::requests::{deployment, first, instances_of};
use crate::third_party::{Call, PASS, Reaction};
use crate::workload::Worker;
use crate::{ledger, models};

/// Definition key of the model that the clients use.
pub(super) const DEFINITION: &str = "chaos";
/// Commands that must be acknowledged before each fault.
const COMMANDS_MIN: usize = 10;
/// Clients for each node that know only this node. As many more know all nodes.
const CLIENTS_PER_NODE: usize = 2;
/// Longest time that a client tries one operation.
const CALL_MAX: Duration = Duration::from_secs(6);
/// Longest time that a check waits for one answer of a node at rest.
const READ_MAX: Duration = Duration::from_secs(2);
/// Most violations of one rule that a round tells.
const TOLD_MAX: usize = 3;

/// What a round does. The seed repeats its choices, but not the timing of real processes.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Plan {
    /// All random choices depend on it.
    pub seed: u64,
    /// Number of nodes.
    pub nodes: usize,
    /// Names of the faults, in their order.
    pub faults: Vec<String>,
    /// Name of the bug that the servers have.
    pub bug: Option<String>,
    /// True if nodes, replicas or partitions change during each fault. This needs five nodes.
    #[serde(default)]
    pub growing: bool,
}

impl Plan {
    pub(super) fn needs(&self, need: Need) -> bool {
        self.faults.iter().any(|name| Fault::named(name).needs == Some(need))
    }
}

/// What one round or many have done and found.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Tally {
    /// Number of rounds.
    pub rounds: usize,
    /// Faults that struck, by name.
    pub faults: BTreeMap<String, usize>,
    /// Faults that the machine did not allow, by name.
    pub skipped: BTreeMap<String, usize>,
    /// Operations that were acknowledged until the last fault had healed, by name.
    pub acknowledged: BTreeMap<String, usize>,
    /// Operations whose outcome their client never learned.
    pub unknown: usize,
    /// Instances that were replayed.
    pub instances: usize,
    /// Longest time from the end of a fault until all nodes were ready and commands went through.
    pub heal_ms_max: u64,
    /// Orders of growing rounds that were carried out, by name.
    #[serde(default)]
    pub orders: BTreeMap<String, usize>,
    /// Moves of partitions to other nodes that came to their ends.
    #[serde(default)]
    pub moves: usize,
    /// Partitions that were added.
    #[serde(default)]
    pub added_partitions: usize,
    /// What must never happen, each as `rule: what`.
    pub violations: Vec<String>,
}

impl Tally {
    /// Adds another one.
    pub fn add(&mut self, other: &Self) {
        for (sums, more) in [
            (&mut self.faults, &other.faults),
            (&mut self.skipped, &other.skipped),
            (&mut self.acknowledged, &other.acknowledged),
            (&mut self.orders, &other.orders),
        ] {
            more.iter().for_each(|(name, count)| *sums.entry(name.clone()).or_default() += count);
        }
        self.rounds += other.rounds;
        self.unknown += other.unknown;
        self.instances += other.instances;
        self.moves += other.moves;
        self.added_partitions += other.added_partitions;
        self.heal_ms_max = self.heal_ms_max.max(other.heal_ms_max);
        self.violations.extend_from_slice(&other.violations);
    }

    /// How many faults struck whose names begin like this.
    #[must_use]
    pub fn struck(&self, family: &str) -> usize {
        self.faults.iter().filter(|(name, _)| name.starts_with(family)).map(|it| it.1).sum()
    }

    /// The kinds of operations that were acknowledged too seldom to show anything: less than once
    /// in four faults.
    #[must_use]
    pub fn too_rare(&self) -> Vec<&'static str> {
        let count = |kind: &str| self.acknowledged.get(kind).copied().unwrap_or(0);
        KINDS.into_iter().filter(|kind| count(kind) * 4 <= self.struck("")).collect()
    }

    fn count(&mut self, history: &[Line]) {
        for line in history.iter().filter(|line| line.kind == Kind::Ok) {
            let op = line.of.map(|of| serde_json::json!(history[of as usize].op));
            let kind = op.as_ref().and_then(|op| op["f"].as_str()).unwrap_or_default();
            *self.acknowledged.entry(kind.to_owned()).or_default() += 1;
        }
        let lines = |kind: Kind| history.iter().filter(|line| line.kind == kind).count();
        self.unknown = lines(Kind::Invoke) - lines(Kind::Ok) - lines(Kind::Fail);
    }
}

/// The kinds of operations of the clients.
const KINDS: [&str; 11] = [
    "start",
    "claim_task",
    "complete_task",
    "vote",
    "return",
    "comment",
    "repeat",
    "activate_jobs",
    "complete_job",
    "list_inbox",
    "get_instance",
];

/// Carries out a plan in this process, which must have the namespaces that its faults need.
///
/// # Panics
/// If the machine fails the test itself.
pub async fn round(plan: &Plan) -> Tally {
    let file = models::voted(DEFINITION).node(&handlers()).file();
    let model = bpmn::import(&file.1, &bpmn::Limits::default());
    let model = model.expect("the model is valid").definitions.remove(0);
    let rig = Rig::new(plan).await;
    rig.erp.on(DEFINITION, fail_sometimes);
    let (tally, began) = (Tally { rounds: 1, ..Tally::default() }, jiff::Timestamp::now());
    let mut round = Round {
        growth: plan.growing.then(|| Growth::new(&rig)),
        rig,
        clients: JoinSet::new(),
        known: Vec::new(),
        people: 0,
        seed: plan.seed,
        model,
        began,
        losses: Vec::new(),
        tally,
    };
    let mut found = Vec::from_iter(round.strike(plan, file).await.err());
    round.stop_clients().await;
    round.tally.count(&round.rig.shop.recorder.lines());
    round.growth.iter().for_each(|it| it.count(&round.rig, &mut round.tally));
    // What is lost or differs is known now. It would only make the wait for the end long.
    found.extend(round.check(false).await);
    if found.is_empty() {
        found.extend(round.finish().await.err());
        found.extend(round.check(true).await);
    }
    if !found.is_empty() && plan.bug.is_none() {
        round.keep_evidence();
    }
    found.sort_by_key(|it| it.rule);
    let told = found.chunk_by(|a, b| a.rule == b.rule).flat_map(|same| same.iter().take(TOLD_MAX));
    round.tally.violations = told.map(|it| format!("{}: {}", it.rule, it.what)).collect();
    round.tally
}

/// A handler of all pre-events and their post-events. A start whose client has given up expires.
fn handlers() -> String {
    let events = ledger::EVENTS.map(|(pre, post)| format!("{pre}, {post}")).join(", ");
    let options = r#"confirm="true" cancel="true" expires="PT5S" timeout="PT1M" retries="3""#;
    format!(
        r#"<extensionElements><quorate:handler endpoint="erp" events="{events}" {options} pause="PT0.1S"/></extensionElements>"#
    )
}

/// One dispatch of 16 acts, and then answers its first attempt with an error.
fn fail_sometimes(call: &Call) -> Reaction {
    let fails = call.data["attempt"] == 1 && call.text("event_key").ends_with('0');
    if fails { Reaction::Status(500, String::new()) } else { PASS }
}

struct Round {
    rig: Rig,
    growth: Option<Growth>,
    clients: JoinSet<()>,
    /// The nodes that the clients know.
    known: Vec<u64>,
    /// The number of clients. It never falls, because each may have claimed a task that only it can complete.
    people: usize,
    seed: u64,
    model: bpmn::Definition,
    began: jiff::Timestamp,
    /// The times that restores have lost.
    losses: Vec<Range<jiff::Timestamp>>,
    tally: Tally,
}

impl Round {
    /// Starts the cluster and the clients, and lets the faults strike.
    async fn strike(&mut self, plan: &Plan, file: (String, Vec<u8>)) -> Step {
        self.rig.heal().await?;
        let files = [file].into_iter().chain(plan.growing.then(growth::names_model)).collect();
        let (client, deploy) = (self.client(&self.rig.members()).await, deployment(files));
        let deployed = async || client.call(deploy.clone()).await.ok();
        self.rig.until("the model is deployed", deployed).await?;
        self.start_clients().await;
        self.rig.serve(5 * COMMANDS_MIN).await?;
        self.settle().await?;
        for (name, left) in plan.faults.iter().zip((0..plan.faults.len()).rev()) {
            if let Some(growth) = &mut self.growth {
                growth.order(&mut self.rig, name).await?;
            }
            let nodes = self.rig.cast(growth::may_hit_leaver(name)).await?;
            self.rig.shop.recorder.fault(format!("{name} strikes; the nodes are {nodes:?}"));
            (Fault::named(name).strike)(&mut self.rig, &nodes).await?;
            self.rig.shop.recorder.fault(format!("{name} is lifted"));
            *self.tally.faults.entry(name.clone()).or_default() += 1;
            let lifted = Instant::now();
            self.renew_clients().await;
            self.rig.heal().await?;
            // After the last fault, the checks come first.
            if left > 0 {
                self.rig.serve(COMMANDS_MIN).await?;
                self.rig.heal().await?;
            }
            self.rig.excused = None;
            let took = lifted.elapsed();
            self.tally.heal_ms_max = self.tally.heal_ms_max.max(took.as_millis() as u64);
            if took > HEAL_MAX {
                return Err(violation("heals", format!("it took {took:?} after {name}")));
            }
            self.settle().await?;
        }
        Ok(())
    }

    /// Waits for the end of the order of a growing round.
    async fn settle(&mut self) -> Step {
        match &mut self.growth {
            Some(growth) => growth.settle(&mut self.rig).await,
            None => Ok(()),
        }
    }

    /// Starts other clients if the members have changed, or a restore has lost something.
    async fn renew_clients(&mut self) {
        let lost_since = self.rig.lost_since.take();
        if lost_since.is_none() && self.known == self.rig.members() {
            return;
        }
        self.stop_clients().await;
        if let Some(since) = lost_since {
            self.rig.shop.recorder.loss(since);
            self.growth.iter().for_each(|it| it.loss(since));
            self.losses.push(since..jiff::Timestamp::now());
        }
        self.start_clients().await;
    }

    async fn client(&self, nodes: &[u64]) -> Client {
        let options = Options {
            call_timeout: CALL_MAX,
            attempt_timeout: Duration::from_secs(2),
            connect_timeout: Duration::from_secs(1),
            ..Options::default()
        };
        self.rig.cluster.client_with(nodes, options).await
    }

    async fn start_clients(&mut self) {
        self.rig.shop.stop.store(false, Ordering::Relaxed);
        let all = self.rig.members();
        let known = all.iter().map(std::slice::from_ref).chain([&all[..]]);
        // A growing round has twice the nodes, and clients of its own.
        let each = if self.growth.is_some() { 1 } else { CLIENTS_PER_NODE };
        let clients = known.flat_map(|nodes| std::iter::repeat_n(nodes, each));
        self.people = self.people.max(clients.clone().count());
        for (nodes, number) in clients.cycle().zip(1..).take(self.people) {
            let name = nodes.iter().map(|node| format!("n{node}")).collect::<Vec<_>>().join(",");
            let (shop, client) = (Arc::clone(&self.rig.shop), self.client(nodes).await);
            self.clients.spawn(Worker::new(shop, number, name, client, self.seed).run());
        }
        if let Some(growth) = &self.growth {
            let backwards = Vec::from_iter(all.iter().copied().rev());
            let clients = [self.client(&all).await, self.client(&backwards).await];
            growth.start_clients(&mut self.rig, clients, &mut self.clients);
        }
        self.known = all;
    }

    /// What a client has not finished after a moment stays unknown.
    async fn stop_clients(&mut self) {
        self.rig.shop.stop.store(true, Ordering::Relaxed);
        let all = async {
            while let Some(ended) = self.clients.join_next().await {
                ended.expect("no client panics");
            }
        };
        let _late = tokio::time::timeout(Duration::from_secs(1), all).await;
        self.clients.shutdown().await;
    }

    /// Lets the clients bring every instance to its end. What is left must become less all the time.
    async fn finish(&mut self) -> Step {
        self.rig.shop.closing.store(true, Ordering::Relaxed);
        self.start_clients().await;
        let client = self.client(&self.rig.members()).await;
        let mut least = (usize::MAX, 0);
        while least != (0, 0) {
            let less = async || left(&client).await.filter(|now| *now < least);
            match self.rig.until("instances and dispatches come to their ends", less).await {
                Ok(now) => least = now,
                Err(stuck) => {
                    self.stop_clients().await;
                    return Err(stuck);
                }
            }
        }
        self.stop_clients().await;
        Ok(())
    }

    /// Checks the history against the nodes that run. `is_finished` says that all work is done.
    async fn check(&mut self, is_finished: bool) -> Vec<Violation> {
        let mut found = Vec::new();
        // A node may end during the wait. The others still show what was lost.
        let held = loop {
            match self.rig.until("the replicas come to rest", async || self.read().await).await {
                Ok(Ok(held)) => break held,
                Err(ended) if ended.rule == "stays-up" => found.push(ended),
                Ok(Err(last)) | Err(last) => return [found, vec![last]].concat(),
            }
        };
        let Some(replica) = held.first() else { return found };
        self.tally.instances = replica.instances.len();
        let history = self.rig.shop.recorder.lines();
        found.extend(checker::check(&history, &held, &self.model, is_finished));
        found.extend(checker::check_times(replica, self.began..jiff::Timestamp::now()));
        if is_finished {
            let (calls, replica) =
                checker::without_losses(self.rig.erp.calls(DEFINITION), replica, &self.losses);
            found.extend(checker::check_handlers(&calls, &replica));
        }
        if let Some(growth) = self.growth.as_ref().filter(|_| is_finished) {
            found.extend(growth.check(&self.rig, replica).await.unwrap_or_else(|late| vec![late]));
        }
        let text = serde_json::to_string(&held).expect("it is plain data");
        std::fs::write(self.rig.cluster.folder().join("replicas.json"), text).expect("it has room");
        found
    }

    /// What the running nodes hold. None unless all stand at the same entries before and after.
    async fn read(&self) -> Option<Step<Vec<Replica>>> {
        let cluster = &self.rig.cluster;
        let mut nodes = self.rig.members();
        nodes.retain(|node| cluster.slot(*node).is_some());
        let positions = async || replicas::positions(cluster, nodes.iter().copied()).await;
        let before = positions().await.filter(|all| all.iter().all(|it| *it == all[0]))?;
        tokio::time::sleep(Duration::from_millis(200)).await;
        positions().await.filter(|now| *now == before)?;
        let mut held = Vec::new();
        for node in nodes.iter().copied() {
            let once = Options { call_timeout: READ_MAX, ..Options::default() };
            let client = cluster.client_with(&[node], once).await.stale();
            let read = replicas::read(&client, DEFINITION).await;
            // It may be starting or ending. But if others have ended, it may never serve again.
            let is_silent = read.as_ref().is_err_and(|why| why.kind == ErrorKind::Unavailable);
            if is_silent && nodes == self.rig.members() {
                return None;
            }
            // A node that has lost the model has lost its instances too.
            let read = read
                .or_else(|why| (why.code == "DEFINITION_NOT_FOUND").then(BTreeMap::new).ok_or(why));
            let unreadable = |why| violation("replicas-equal", format!("node {node} says {why}"));
            held.push(read.map(|instances| Replica { node, instances }).map_err(unreadable));
        }
        positions().await.filter(|now| *now == before)?;
        Some(held.into_iter().collect())
    }

    /// Copies what explains a violation, because the folder of the cluster is removed.
    fn keep_evidence(&self) {
        let (from, seed) = (self.rig.cluster.folder(), self.seed);
        let to = std::env::temp_dir().join(format!("quorate-chaos-{seed}"));
        shell(&format!("mkdir -p {to:?}; cd {from:?}; cp *.log *.json* {to:?}"));
        eprintln!("the history, the replicas and the logs of seed {seed} are in {}", to.display());
    }
}

/// How many instances run, and how many dispatches are open.
async fn left(client: &Client) -> Option<(usize, usize)> {
    tokio::time::sleep(Duration::from_millis(100)).await;
    let mut running = v1::ListInstancesRequest { page: first(1_000), ..instances_of(DEFINITION) };
    running.filter.get_or_insert_default().state = Some("running".into());
    // An open dispatch may still start an instance, and an instance may still open a dispatch.
    let open = async || client.call(v1::ListDispatchesRequest::default()).await.ok();
    let before = open().await?.dispatches.len();
    let running = client.call(running).await.ok()?;
    let instances = running.instances.len() + usize::from(running.truncated);
    Some((instances, before + open().await?.dispatches.len()))
}
