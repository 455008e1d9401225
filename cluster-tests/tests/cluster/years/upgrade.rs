//! Two programs in one cluster: up, down and up again while clients work.
//!
//! `cargo xtask upgrade` names the program of the last release, and this one is the newer one. Otherwise this
//! program is the older one, and a test program stands for a later release.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use cluster_tests::checker::check;
use cluster_tests::history::Kind;
use cluster_tests::workload::{Shop, Worker};
use cluster_tests::{Cluster, Load, Settings, models, replicas, server_binary, take_turn, within};
use proto::v1;
use quorate_client::{Client, Error};
use tokio::task::JoinSet;

use crate::support::{code, deploy, instances_of};
use crate::years::{EXIT_DATA, PATIENCE, ends_with, until, until_all_agree};

/// The program of the last release.
const RELEASED: &str = "QUORATE_RELEASED_BIN";
/// Operations that are acknowledged with each mix of programs, at least.
const OPERATIONS_MIN: usize = 40;

/// A cluster with its two programs, and its clients.
struct Upgrade {
    cluster: Cluster,
    old: PathBuf,
    new: PathBuf,
    shop: Arc<Shop>,
}

impl Upgrade {
    /// `level_max` 0 holds no level.
    fn spawn(&self, node: u64, program: &Path, level_max: u32) {
        let (cluster, mut command) = (&self.cluster, Command::new(program));
        command.arg("server").arg("--config").arg(cluster.config(node));
        command.args(["--set", &format!("upgrade.level_max={level_max}")]);
        command.env("QUORATE_LATER_RELEASE", "");
        cluster.spawn_as(node, command);
    }

    /// Changes the program of a node, and lets it lead a partition while clients work.
    async fn change(&self, node: u64, program: &Path, level_max: u32) -> v1::GetStatusReply {
        assert!(self.cluster.stop(node).success());
        self.spawn(node, program, level_max);
        self.cluster.wait_ready();
        let client = self.cluster.client_of(node).await;
        let transfer = v1::TransferLeaderRequest { partition: 0, to: node };
        within(PATIENCE, "the node leads", async || client.call(transfer).await.ok()).await;
        let acknowledged =
            || self.shop.recorder.lines().iter().filter(|it| it.kind == Kind::Ok).count();
        let enough = acknowledged() + OPERATIONS_MIN;
        within(PATIENCE, "clients work", async || (acknowledged() >= enough).then_some(())).await;
        until(&self.cluster, node, "all nodes answer", |it| it.nodes.iter().all(|it| it.reachable))
            .await
    }

    /// Lets every instance end, and compares what the clients saw with what the nodes have.
    async fn check(&self, clients: JoinSet<()>) {
        self.shop.closing.store(true, Ordering::Relaxed);
        let (client, mut running) =
            (self.cluster.client().await, instances_of(&self.shop.definition));
        running.filter.get_or_insert_default().state = Some("running".into());
        let has_ended =
            async || client.call(running.clone()).await.ok().filter(|it| it.instances.is_empty());
        within(PATIENCE, "every instance ends", has_ended).await;
        self.shop.stop.store(true, Ordering::Relaxed);
        clients.join_all().await;
        replicas::rest(&self.cluster).await;
        until_all_agree(&self.cluster).await;
        let held = replicas::read_all(&self.cluster, &self.shop.definition).await;
        let file = models::chaos(&self.shop.definition).file().1;
        let definition =
            bpmn::import(&file, &bpmn::Limits::default()).unwrap().definitions.remove(0);
        // A start that was under way may have come after the end of all others.
        assert_eq!(check(&self.shop.recorder.lines(), &held, &definition, false), []);
        assert!(held[0].instances.values().filter(|it| it.outcome.is_some()).count() > 10);
    }
}

fn is_at(status: &v1::GetStatusReply, level: u32) -> bool {
    status.partitions.iter().all(|it| it.level == Some(level))
}

/// Writes what is new in the later release that the test program stands for.
async fn write_something_new(client: &Client) -> Result<v1::SetPreferenceReply, Error> {
    let (user, name) = ("ann".into(), "theme".into());
    client.call(v1::SetPreferenceRequest { user, name, value_json: Some("1".into()) }).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_programs_serve_together_and_the_way_back_is_open_until_the_level_rises() {
    take_turn(Load::Heavy);
    let released = std::env::var_os(RELEASED).map(PathBuf::from);
    let (old, new) = match &released {
        Some(old) => (old.clone(), server_binary().to_owned()),
        None => (server_binary().to_owned(), env!("CARGO_BIN_EXE_quorate-planted").into()),
    };
    let settings = Settings::quick(3).with("raft", "balance_ms", 0);
    let cluster = Cluster::prepare(settings.with("raft", "snapshot_bytes", 50_000).with(
        "raft",
        "keep_bytes",
        5_000,
    ));
    let shop = Shop::new("mixed", &cluster, Duration::from_millis(20));
    let it = Upgrade { cluster, old, new, shop };
    let (cluster, mut clients) = (&it.cluster, JoinSet::new());
    cluster.ids().for_each(|node| it.spawn(node, &it.old, 0));
    cluster.wait_ready();
    let client = cluster.client().await;
    let low = until(cluster, 1, "the status", |_| true).await.nodes[0].level_known.unwrap();
    until(cluster, 1, "the level of the old program", |it| is_at(it, low)).await;
    deploy(&client, &models::chaos("mixed")).await;
    for number in 0..4 {
        let client = cluster.client().await;
        clients.spawn(Worker::new(it.shop.clone(), number, "all".into(), client, 1).run());
    }

    for program in [&it.new, &it.old] {
        for node in cluster.ids() {
            assert!(is_at(&it.change(node, program, low).await, low), "the level is held");
        }
        if released.is_none() && *program == it.new {
            assert_eq!(code(write_something_new(&client).await), "LEVEL_TOO_LOW");
        }
    }
    // The new program takes a snapshot of the old one.
    cluster.kill(1);
    cluster.wipe(1);
    it.spawn(1, &it.new, 0);
    cluster.wait_ready();
    assert!(is_at(&it.change(2, &it.new, 0).await, low), "one node is old");
    let high = it.change(3, &it.new, 0).await.nodes[2].level_known.unwrap();
    for node in cluster.ids() {
        until(cluster, node, "the level rises", |it| is_at(it, high)).await;
    }
    write_something_new(&client).await.unwrap();
    assert!(high > low || released.is_some());
    if high > low {
        the_way_back_is_closed(&it, low);
    }
    it.check(clients).await;
}

fn the_way_back_is_closed(it: &Upgrade, low: u32) {
    assert!(it.cluster.stop(3).success());
    it.spawn(3, &it.new, low);
    ends_with(&it.cluster, 3, 78, "CONFIG_LEVEL");
    it.spawn(3, &it.old, 0);
    ends_with(&it.cluster, 3, EXIT_DATA, "PROGRAM_TOO_OLD");
    // With an empty folder, it hears the level from the others.
    it.cluster.wipe(3);
    std::fs::write(it.cluster.log(3), "").unwrap();
    it.spawn(3, &it.old, 0);
    ends_with(&it.cluster, 3, EXIT_DATA, "PROGRAM_TOO_OLD");
    it.spawn(3, &it.new, 0);
    it.cluster.wait_ready();
}
