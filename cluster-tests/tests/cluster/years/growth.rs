//! What takes room is told, and what is not needed any more gives it back.

use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use cluster_tests::models::{self, Draft};
use cluster_tests::{Cluster, Load, Settings, server_binary, take_turn, within};
use futures::future::join_all;
use proto::v1;
use quorate_client::Client;

use crate::support::{completion, deploy, instance, set, staff, start, start_of};
use crate::years::{PATIENCE, metric, until};

async fn storage(client: &Client) -> v1::GetStorageReply {
    client.call(v1::GetStorageRequest {}).await.unwrap()
}

fn removing() -> Settings {
    Settings::quick(1).partitions(1).with("retention", "keep_finished", r#""PT0S""#)
}

#[tokio::test]
async fn storage_names_the_large_definition_and_the_log_goes_by_bytes() {
    let settings = removing().with("raft", "snapshot_bytes", 300_000);
    let cluster = Cluster::start_with(settings.with("raft", "keep_bytes", 150_000));
    let client = cluster.client().await;
    deploy(&client, &models::two_steps("small")).await;
    deploy(&client, &models::two_steps("large")).await;
    for _ in 0..30 {
        start(&client, "small").await;
    }
    let status = until(&cluster, 1, "the status", |_| true).await;
    assert_eq!(status.partitions[0].first_index, 0, "many small entries are no reason for a purge");
    let large = instance(&start(&client, "large").await);
    for number in 0..10 {
        client
            .call(set(large, format!(r#"{{"text":"{number}{}"}}"#, "x".repeat(100_000))))
            .await
            .unwrap();
    }
    let is_purged = |it: &v1::GetStorageReply| it.partitions[0].log_bytes < 450_000;
    let found =
        within(PATIENCE, "the purge", async || Some(storage(&client).await).filter(is_purged))
            .await;
    assert!(found.partitions[0].log_bytes > 100_000, "an entry is kept for followers: {found:?}");
    assert_eq!(found.definitions, found.partitions[0].definitions);
    let [first, second] = &found.definitions[..] else { panic!("{found:?}") };
    assert_eq!((&*first.definition_key, first.instances), ("large", 1));
    assert_eq!((&*second.definition_key, second.instances), ("small", 30));
    assert!((1_000_000..1_100_000).contains(&first.history_bytes), "{first:?}");
    assert!(found.state_bytes > 0 && found.log_bytes > 0 && found.snapshot_bytes > 0);
    assert!(found.partitions[0].rows.iter().any(|it| it.purpose == "history" && it.bytes > 0));

    let mut command = Command::new(server_binary());
    let printed = command.args(["storage", "--endpoint", &cluster.endpoint(1)]).output().unwrap();
    let printed = String::from_utf8(printed.stdout).unwrap();
    assert!(printed.lines().any(|it| it.contains("large") && it.contains("KiB")), "{printed}");
    assert!(printed.contains("HISTORY") && printed.contains("snapshots"), "{printed}");

    for node in ["first", "second"] {
        client.call(completion(v1::TaskName::at(large, node), staff("ann"))).await.unwrap();
    }
    let is_gone = async || (storage(&client).await.definitions == [second.clone()]).then_some(());
    within(PATIENCE, "the removal gives every byte back", is_gone).await;
}

/// Each start finishes an instance, and many clients start at once. No load is harder for the removal.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_removal_keeps_up_while_the_load_goes_on() {
    const CLIENTS: usize = 200;
    const REMOVED_MIN: u64 = 1_500;
    take_turn(Load::Heavy);
    let cluster = Cluster::start_with(removing());
    let client = cluster.client().await;
    deploy(&client, &Draft::new("short").end("done").path("start -> done")).await;
    let (next, stop) = (AtomicU64::new(0), AtomicBool::new(false));
    let load = join_all((0..CLIENTS).map(async |_| {
        while !stop.load(Ordering::Relaxed) {
            let key = next.fetch_add(1, Ordering::Relaxed).to_string();
            let _unknown = client.call(start_of("short", &key)).await;
        }
    }));
    let watch = async {
        let figure = |name| tokio::task::block_in_place(|| metric(&cluster, 1, name));
        within(PATIENCE, "there is a backlog", async || {
            (figure("removal_backlog") > 0).then_some(())
        })
        .await;
        let keeps_up = async || {
            let removed = figure("instances_removed_total");
            (removed >= REMOVED_MIN && figure("instances_finished") < removed / 2).then_some(())
        };
        within(PATIENCE, "most instances are gone", keeps_up).await;
        stop.store(true, Ordering::Relaxed);
    };
    tokio::join!(load, watch);
    let left = || ["instances_finished", "removal_backlog"].map(|name| metric(&cluster, 1, name));
    within(PATIENCE, "nothing is left", async || (left() == [0, 0]).then_some(())).await;
}
