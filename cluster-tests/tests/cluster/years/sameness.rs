//! A row is removed from the folder of a stopped node, so that its next steps write other rows.

use std::sync::atomic::{AtomicBool, Ordering};

use cluster_tests::{Cluster, Load, Settings, models, take_turn, within};
use proto::v1;

use crate::support::{deploy, start};
use crate::years::{EXIT_DATA, PATIENCE, ends_with, metric, until, until_all_agree};

/// The row of partition 0 that counts its instances.
const COUNTS: [u8; 3] = [0, 0, 0x05];
/// The row of partition 0 that says how long it has worked.
const WORKED: [u8; 3] = [0, 0, 0x06];

/// A cluster with one partition, whose log is purged at once.
async fn cluster() -> Cluster {
    let settings = Settings::quick(3).partitions(1).with("raft", "balance_ms", 0);
    let cluster = Cluster::start_with(settings.with("raft", "snapshot_bytes", 1_000).with(
        "raft",
        "keep_bytes",
        0,
    ));
    let client = cluster.client().await;
    deploy(&client, &models::two_steps("same")).await;
    for _ in 0..5 {
        start(&client, "same").await;
    }
    until_all_agree(&cluster).await;
    cluster
}

async fn spoil(cluster: &Cluster, node: u64, row: [u8; 3]) {
    assert!(cluster.stop(node).success());
    let mut options = rocksdb::Options::default();
    options.set_disable_auto_compactions(true);
    let state = rocksdb::DB::open(&options, cluster.data(node).join("state")).unwrap();
    assert!(state.get(row).unwrap().is_some());
    state.delete(row).and_then(|()| state.flush()).unwrap();
    drop(state);
    cluster.spawn(node);
    cluster.wait_ready();
}

async fn lead(cluster: &Cluster, to: u64) {
    let client = cluster.client_of(to).await;
    let transfer = async || client.call(v1::TransferLeaderRequest { partition: 0, to }).await.ok();
    within(PATIENCE, "the node leads", transfer).await;
}

fn differing(status: &v1::GetStatusReply) -> Vec<u64> {
    status.partitions[0].replicas.iter().filter(|it| it.differs).map(|it| it.node_id).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_differs_stops_under_load_and_stays_stopped_until_it_is_replaced() {
    take_turn(Load::Heavy);
    let cluster = cluster().await;
    spoil(&cluster, 2, COUNTS).await;
    lead(&cluster, 2).await;
    let (client, has_ended) = (cluster.client().await, AtomicBool::new(false));
    let work = async {
        while !has_ended.load(Ordering::Relaxed) {
            let _unknown = client
                .call(crate::support::start_of("same", &uuid::Uuid::now_v7().to_string()))
                .await;
        }
    };
    let end = async {
        within(PATIENCE, "node 2 ends", async || cluster.slot(2).as_mut()?.ended()).await;
        has_ended.store(true, Ordering::Relaxed);
    };
    tokio::join!(work, end);
    ends_with(&cluster, 2, EXIT_DATA, "REPLICA_DIFFERS");
    for node in [1, 3] {
        until(&cluster, node, "the others know it", |it| differing(it) == [2]).await;
        assert_eq!(metric(&cluster, node, "partition_replicas_differing"), 1);
        within(PATIENCE, "the alarm", async || cluster.printed(node).find("replica_differs")).await;
    }
    start(&client, "same").await;

    std::fs::write(cluster.log(2), "").unwrap();
    cluster.spawn(2);
    ends_with(&cluster, 2, EXIT_DATA, "REPLICA_DIFFERS");
    assert!(!cluster.printed(2).contains("node_started"));

    // The new replica comes from a snapshot, and goes on with the checksum in it.
    cluster.wipe(2);
    cluster.spawn(2);
    cluster.wait_ready();
    start(&client, "same").await;
    until_all_agree(&cluster).await;
    assert_eq!(metric(&cluster, 1, "partition_replicas_differing"), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_a_majority_nobody_stops_or_gives_a_backup_and_a_copy_makes_none() {
    let cluster = cluster().await;
    spoil(&cluster, 2, COUNTS).await;
    spoil(&cluster, 3, WORKED).await;
    lead(&cluster, 2).await;
    let client = cluster.client_of(2).await;
    start(&client, "same").await;
    for node in cluster.ids() {
        let is_disputed = |it: &_| differing(it).len() == 2 && it.partitions[0].disputed;
        until(&cluster, node, "it is disputed", is_disputed).await;
        assert_eq!(metric(&cluster, node, "partition_disputed"), 1);
        within(PATIENCE, "the alarm", async || cluster.printed(node).find("REPLICAS_DISPUTED"))
            .await;
    }

    let mut backup = tokio::process::Command::new(cluster_tests::server_binary());
    backup.args(["backup", "create", "--timeout", "20s", "--endpoint", &cluster.endpoint(2)]);
    let said = backup.arg(cluster.folder().join("backup")).output().await.unwrap().stderr;
    let said = String::from_utf8(said).unwrap();
    assert!(said.contains("no majority has agreed"), "{said}");

    // Node 3 gets the wrong rows of node 2. Only node 1 is right now, and it must not give way.
    cluster.kill(3);
    cluster.wipe(3);
    for _ in 0..5 {
        start(&client, "same").await;
    }
    let spoiled = until(&cluster, 2, "the status", |_| true).await.partitions[0].applied_index;
    for node in [1, 2] {
        until(&cluster, node, "the purge", |it| it.partitions[0].first_index + 4 > spoiled).await;
    }
    lead(&cluster, 2).await;
    cluster.spawn(3);
    cluster.wait_ready();
    for _ in 0..2 {
        let index = start(&client, "same").await.position.unwrap().index;
        let has_judged = |it: &v1::GetStatusReply| {
            it.partitions[0].replicas[1..].iter().all(|it| it.compared_index >= Some(index))
        };
        let status = until(&cluster, 1, "node 1 has compared again", has_judged).await;
        assert_eq!((differing(&status), status.partitions[0].disputed), (vec![2, 3], true));
    }
    until(&cluster, 2, "node 3 is a copy of node 2", |it| differing(it) == [1]).await;
    assert!(cluster.ids().all(|node| cluster.slot(node).as_mut().unwrap().ended().is_none()));
}
