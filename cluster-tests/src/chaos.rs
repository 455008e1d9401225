//! A run that kills leaders while clients work, and then checks that everything is correct.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use quorate_client::{Client, Options};
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};
use tokio::task::JoinSet;

use crate::checker::{Violation, check};
use crate::cluster::Cluster;
use crate::history::{Kind, Line, Recorder};
use crate::replicas;
use crate::requests::{deployment, first, instances_of};
use crate::third_party::ThirdParty;
use crate::wait::within;
use crate::workload::{Shop, Worker};
use crate::{ledger, models};

/// Definition key of the model that the clients use.
const DEFINITION: &str = "chaos";

/// Settings of a run.
#[derive(Debug, Clone)]
pub struct Plan {
    /// All random choices depend on this seed.
    pub seed: u64,
    /// Number of times that a leader is killed.
    pub kills: usize,
    /// Longest time for these kills.
    pub faults_max: Duration,
    /// Clients that know only one node, for each node.
    pub pinned_per_node: u64,
    /// Clients that know every node.
    pub roaming: u64,
    /// Wait of a client between two operations.
    pub pause: Duration,
    /// After all nodes are up again, every instance must end within this time.
    pub heal_max: Duration,
}

/// The result of a run.
#[derive(Debug)]
pub struct Report {
    /// How often the killed node really led the partition.
    pub leader_kills: usize,
    /// How long the faults lasted.
    pub under_faults: Duration,
    /// Acknowledged operations during the faults, by name.
    pub acknowledged: BTreeMap<String, usize>,
    /// Number of instances at the end.
    pub instances: usize,
    /// Violations that were found.
    pub violations: Vec<Violation>,
    /// File of the history.
    pub history: PathBuf,
}

impl Report {
    /// Acknowledged operations per second during the faults.
    #[must_use]
    pub fn rate_per_s(&self) -> f64 {
        let count = u32::try_from(self.acknowledged.values().sum::<usize>()).unwrap_or(u32::MAX);
        f64::from(count) / self.under_faults.as_secs_f64()
    }
}

/// Runs the plan on a cluster that is up and has the endpoint `erp`.
///
/// # Panics
/// If the cluster does not come back when all nodes are up again.
pub async fn run(cluster: &Cluster, erp: &ThirdParty, plan: &Plan) -> Report {
    let file = models::chaos(DEFINITION).node(&handlers()).file();
    let deploy = deployment(vec![file.clone()]);
    cluster.client().await.call(deploy).await.expect("the model is valid");
    let history = cluster.folder().join("history.jsonl");
    let shop = Arc::new(Shop {
        definition: DEFINITION.to_owned(),
        recorder: Recorder::new(&history),
        stop: AtomicBool::new(false),
        closing: AtomicBool::new(false),
        next_key: AtomicU64::new(0),
        pause: plan.pause,
    });
    let clients = open(cluster, plan, &shop).await;
    let since = Instant::now();
    let leader_kills = kill_leaders(cluster, plan, &shop.recorder).await;
    let under_faults = since.elapsed();
    let acknowledged = acknowledged(&shop.recorder.lines());
    shop.closing.store(true, Ordering::Relaxed);
    settle(cluster, plan, &shop, clients).await;
    let held = replicas::read_all(cluster, DEFINITION).await;
    let definition = bpmn::import(&file.1, &bpmn::Limits::default());
    let definition = definition.expect("the model is valid").definitions.remove(0);
    let mut violations = check(&shop.recorder.lines(), &held, &definition, true);
    let calls = erp.calls(DEFINITION);
    let mut wrong = ledger::violations(&calls, |_| true);
    for (fact, event) in [
        ("process.started", "process.started"),
        ("task.completed", "task.submitted"),
        ("process.finished", "process.finished"),
    ] {
        let happened = held[0]
            .instances
            .values()
            .flat_map(|it| &it.facts)
            .filter(|it| it.kind == fact)
            .count();
        let told = ledger::effects(&calls).iter().filter(|it| it.text("event") == event).count();
        wrong.extend(
            (told != happened)
                .then(|| format!("{event} happened {happened} times and was told {told} times")),
        );
    }
    violations.extend(wrong.into_iter().map(|what| Violation { rule: "acts-once", what }));
    let history = if violations.is_empty() { history } else { kept(&history, plan.seed) };
    let instances = held.first().map_or(0, |replica| replica.instances.len());
    Report { leader_kills, under_faults, acknowledged, instances, violations, history }
}

/// A handler of all pre-events and their post-events. A start whose client has given up expires.
fn handlers() -> String {
    let events = ledger::EVENTS.map(|(pre, post)| format!("{pre}, {post}")).join(", ");
    let options = r#"confirm="true" cancel="true" expires="PT20S" timeout="PT1M" retries="3""#;
    format!(
        r#"<extensionElements><quorate:handler endpoint="erp" events="{events}" {options}/></extensionElements>"#
    )
}

/// Starts the clients.
async fn open(cluster: &Cluster, plan: &Plan, shop: &Arc<Shop>) -> JoinSet<()> {
    let mut clients = JoinSet::new();
    let mut number = 0;
    let all: Vec<u64> = cluster.ids().collect();
    let pinned = all.iter().flat_map(|node| (0..plan.pinned_per_node).map(move |_| vec![*node]));
    let roaming = (0..plan.roaming).map(|_| all.clone());
    for nodes in pinned.chain(roaming) {
        number += 1;
        let options = Options {
            call_timeout: Duration::from_secs(6),
            attempt_timeout: Duration::from_secs(2),
            connect_timeout: Duration::from_secs(1),
            ..Options::default()
        };
        let client = cluster.client_with(&nodes, options).await;
        let name = nodes.iter().map(|node| format!("n{node}")).collect::<Vec<_>>().join(",");
        clients.spawn(Worker::new(Arc::clone(shop), number, name, client, plan.seed).run());
    }
    clients
}

/// Kills leaders of random partitions at random times. Counts how often the killed node was really
/// the leader.
async fn kill_leaders(cluster: &Cluster, plan: &Plan, recorder: &Recorder) -> usize {
    let mut random = StdRng::seed_from_u64(plan.seed);
    let deadline = Instant::now() + plan.faults_max;
    let mut kills = 0;
    while kills < plan.kills && Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(random.random_range(50..600))).await;
        let partition = random.random_range(0..cluster.partitions());
        let Some(node) = cluster.leader(partition).await else {
            recorder.fault(format!("skipped: partition {partition} has no leader"));
            continue;
        };
        cluster.kill(node);
        recorder.fault(format!("installed: killed node {node}, leader of partition {partition}"));
        kills += 1;
        tokio::time::sleep(Duration::from_millis(random.random_range(20..900))).await;
        cluster.spawn(node);
        // All nodes must be up first. Killing a second node of three would only show that no
        // majority is left.
        let up = Instant::now() + Duration::from_secs(20);
        while !cluster.is_ready(node) && Instant::now() < up {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        recorder.fault(format!("lifted: node {node} is back"));
    }
    kills
}

/// Completes everything that was started. A start that was sent earlier may be carried out late,
/// even if its client has given up. So this ends only when no instance runs, all clients have
/// stopped and the cluster is at rest.
async fn settle(cluster: &Cluster, plan: &Plan, shop: &Arc<Shop>, mut clients: JoinSet<()>) {
    cluster.wait_ready();
    let client = cluster.client().await;
    let deadline = Instant::now() + plan.heal_max;
    loop {
        within(plan.heal_max, "everything comes to its end after the faults", async || {
            tokio::time::sleep(Duration::from_millis(300)).await;
            nothing_runs(&client).await
        })
        .await;
        shop.stop.store(true, Ordering::Relaxed);
        clients.join_all().await;
        replicas::rest(cluster).await;
        if nothing_runs(&client).await.is_some() {
            return;
        }
        assert!(Instant::now() < deadline, "there is always one more instance that runs");
        shop.stop.store(false, Ordering::Relaxed);
        clients = open(cluster, plan, shop).await;
    }
}

async fn nothing_runs(client: &Client) -> Option<()> {
    let mut running = instances_of(DEFINITION);
    running.filter.get_or_insert_default().state = Some("running".into());
    running.page = first(1);
    let list = client.call(running).await.ok()?;
    let open = client.call(proto::v1::ListDispatchesRequest::default()).await.ok()?;
    (list.instances.is_empty() && !list.truncated && open.dispatches.is_empty()).then_some(())
}

/// A copy of the history that stays when the folder of the cluster is removed.
fn kept(history: &Path, seed: u64) -> PathBuf {
    let copy = std::env::temp_dir().join(format!("quorate-chaos-{seed}.jsonl"));
    std::fs::copy(history, &copy).map_or_else(|_| history.to_owned(), |_| copy)
}

/// Acknowledged operations by name.
fn acknowledged(history: &[Line]) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for line in history.iter().filter(|line| line.kind == Kind::Ok) {
        let invoked = line.of.and_then(|of| history.get(usize::try_from(of).ok()?));
        if let Some(op) = invoked.and_then(|line| line.op.as_ref()) {
            let name =
                serde_json::to_value(op).ok().and_then(|op| op["f"].as_str().map(str::to_owned));
            *counts.entry(name.unwrap_or_default()).or_default() += 1;
        }
    }
    counts
}
