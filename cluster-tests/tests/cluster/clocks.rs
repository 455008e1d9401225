//! Nodes whose clock is wrong.

use cluster_tests::models::{Draft, two_steps};
use cluster_tests::{Clock, Cluster, Settings, eventually, rest};
use proto::v1;
use quorate_client::Client;

use crate::support::*;
use uuid::Uuid;

const DAY_S: i64 = 24 * 60 * 60;

/// Start, a timer, end.
fn pause(id: &str, duration: &str) -> Draft {
    Draft::new(id).timer("pause", duration).end("over").path("start -> pause -> over")
}

/// How far a node's clock is ahead, in seconds, as node `asked` tells.
async fn ahead_s(cluster: &Cluster, asked: u64, node: u64) -> Option<i64> {
    let status = cluster.status(asked).await?;
    let node = status.nodes.into_iter().find(|one| one.node_id == node)?;
    Some((node.clock_ahead_ms? as f64 / 1_000.0).round() as i64)
}

async fn until_ahead(cluster: &Cluster, node: u64, seconds: i64) {
    eventually(&format!("the clock is known to be {seconds} s ahead"), async || {
        (ahead_s(cluster, node, node).await? == seconds).then_some(())
    })
    .await;
}

async fn start_by_request(client: &Client, definition: &str, id: Uuid) -> i64 {
    let (definition_key, request_id) = (definition.into(), Some(id.to_string()));
    let start = v1::StartInstanceRequest { definition_key, request_id, ..Default::default() };
    instance(&client.call(start).await.expect("it starts"))
}

async fn until_over(client: &Client, instance: i64) {
    eventually("the instance is over", async || {
        look(client, instance).await.ok()?.standing.outcome
    })
    .await;
}

/// Works long enough that whatever is due by now has been carried out, and old rows are removed.
async fn work(client: &Client) {
    for _ in 0..20 {
        start_by_request(client, "steps", Uuid::now_v7()).await;
    }
    until_over(client, start_by_request(client, "second", Uuid::now_v7()).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_clock_that_is_ahead_for_a_moment_ends_nothing() {
    let cluster = Cluster::prepare(Settings::quick(1).partitions(1));
    let clock = Clock::new(&cluster.folder().join("clock"));
    cluster.spawn_with_clock(1, &clock);
    cluster.wait_ready();
    let client = cluster.client().await;
    for draft in [two_steps("steps"), pause("hour", "PT1H"), pause("second", "PT1S")] {
        deploy(&client, &draft).await;
    }
    let id = Uuid::now_v7();
    let first = start_by_request(&client, "steps", id).await;
    let hour = start_by_request(&client, "hour", Uuid::now_v7()).await;
    let message = || v1::PublishMessageRequest {
        name: "paid".into(),
        correlation_key: Some("o-1".into()),
        time_to_live_ms: 3_600_000,
        message_id: Some("m-1".into()),
        ..Default::default()
    };
    client.call(message()).await.expect("the message is kept");

    clock.set_ahead(2 * DAY_S);
    until_ahead(&cluster, 1, 2 * DAY_S).await;
    work(&client).await;
    assert!(cluster.printed(1).contains("CLOCK_DIFFERS"));
    let metrics = rest::get(&format!("{}/metrics", cluster.admin(1))).unwrap().text;
    assert!(metrics.contains("quorate_clock_ahead_seconds 172"), "{metrics}");
    clock.set_ahead(0);
    until_ahead(&cluster, 1, 0).await;

    assert_eq!(start_by_request(&client, "steps", id).await, first, "a repeat acts once");
    let standing = look(&client, hour).await.unwrap().standing;
    assert_eq!(waiting(&standing), ["pause"], "the hour has not passed");
    let again = client.call(message()).await;
    assert_eq!(code(again), "MESSAGE_ALREADY_PUBLISHED", "the message is still kept");
}

/// Nobody can tell a node that starts alone with a wrong clock from one that was off for days.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_repeat_acts_once_though_the_node_was_off_for_days() {
    let cluster = Cluster::prepare(Settings::quick(1).partitions(1));
    let clock = Clock::new(&cluster.folder().join("clock"));
    cluster.spawn_with_clock(1, &clock);
    cluster.wait_ready();
    let client = cluster.client().await;
    for draft in [two_steps("steps"), pause("day", "P1D"), pause("second", "PT1S")] {
        deploy(&client, &draft).await;
    }
    let id = Uuid::now_v7();
    let first = start_by_request(&client, "steps", id).await;
    let day = start_by_request(&client, "day", Uuid::now_v7()).await;
    cluster.stop(1);
    clock.set_ahead(7 * DAY_S);
    cluster.spawn_with_clock(1, &clock);
    cluster.wait_ready();
    until_over(&client, day).await;
    work(&client).await;
    assert_eq!(start_by_request(&client, "steps", id).await, first);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_wrong_clock_of_three_counts_nowhere() {
    let cluster = Cluster::prepare(Settings::quick(3).partitions(3));
    let clock = Clock::new(&cluster.folder().join("clock"));
    clock.set_ahead(-DAY_S);
    cluster.spawn_with_clock(2, &clock);
    cluster.spawn(1);
    cluster.spawn(3);
    cluster.wait_ready();
    until_ahead(&cluster, 2, -DAY_S).await;
    assert_eq!(ahead_s(&cluster, 1, 2).await, Some(-DAY_S), "every node tells it");
    assert_eq!(ahead_s(&cluster, 1, 3).await, Some(0));
    assert!(cluster.printed(2).contains("CLOCK_DIFFERS"));
    assert!(!cluster.printed(1).contains("CLOCK_DIFFERS"));
    // Node 2 prefers to lead partition 1, and does so by the time of the others.
    eventually("node 2 leads", async || (cluster.leader(1).await? == 2).then_some(())).await;
    let client = cluster.client().await;
    deploy(&client, &two_steps("steps")).await;
    let before = std::time::SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    let mut led = [false; 3];
    while led.contains(&false) {
        let started = start(&client, "steps").await;
        let partition = started.position.as_ref().expect("a command has a position").partition;
        led[partition as usize] = true;
        let late_ms = standing(&started).started_at_ms - before;
        assert!((-5_000..60_000).contains(&late_ms), "partition {partition}: {late_ms} ms");
    }
}
