//! Logs that nobody reads: nothing that a node writes holds it up, not even at its end.

use std::io::{BufRead as _, BufReader, PipeReader};
use std::path::PathBuf;
use std::time::Duration;

use cluster_tests::models::two_steps;
use cluster_tests::{Cluster, Server, Settings, eventually, rest};
use quorate_client::{Client, Options};
use serde_json::json;

use crate::support::*;

/// A node that logs everything into a pipe, so that the pipe is full within its first second.
fn talkative(blocks: Option<u64>) -> (Cluster, PipeReader) {
    let settings = Settings::quick(1).with("log", "level", "\"trace\"").with(
        "limits",
        "disk_free_bytes_min",
        0,
    );
    let cluster = Cluster::prepare(settings);
    let notes: PathBuf = cluster.folder().join("pids");
    let (server, log) = Server::spawn_piped(&cluster.config(1), blocks, &notes);
    *cluster.slot(1) = Some(server);
    cluster.wait_node_ready(1);
    (cluster, log)
}

/// Lines that the node says it has lost.
fn dropped(cluster: &Cluster) -> u64 {
    let metrics = rest::get(&format!("{}/metrics", cluster.admin(1))).expect("the node answers");
    let name = "quorate_logging_lines_dropped_total ";
    let line = metrics.text.lines().find_map(|line| line.strip_prefix(name));
    line.expect("the figure is there").parse().expect("it is a number")
}

async fn work(client: &Client, count: usize) {
    for _ in 0..count {
        let started = start(client, "logged").await;
        complete(client, at(standing(&started), "first"), staff("ann"), "approve").await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_serves_though_nobody_reads_its_log() {
    let (cluster, log) = talkative(None);
    let client = cluster.client().await;
    deploy(&client, &two_steps("logged")).await;
    eventually("lines are dropped", async || {
        work(&client, 20).await;
        (dropped(&cluster) > 0).then_some(())
    })
    .await;
    work(&client, 20).await;
    let lost = dropped(&cluster);

    // Somebody reads again: the log says what is missing, once, and goes on.
    let told = tokio::task::spawn_blocking(move || {
        let mut lines = BufReader::new(log).lines();
        let told = lines.find_map(|line| {
            let line: serde_json::Value = serde_json::from_str(&line.unwrap()).unwrap();
            (line["event"] == "logging_lines_dropped").then(|| line["since_start"].as_u64())
        });
        // Dropping the lines closes the pipe, which is worse than not to read it.
        told.flatten()
    });
    assert!(told.await.unwrap() >= Some(lost));
    work(&client, 20).await;
    assert_eq!(cluster.stop(1).code(), Some(0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_ends_though_nobody_reads_its_last_words() {
    let (cluster, log) = talkative(None);
    assert_eq!(cluster.stop(1).code(), Some(0), "it was asked to stop");
    drop((cluster, log));

    // 8 MiB: the log can't be written after some dozens of these.
    let (cluster, _log) = talkative(Some(16_384));
    let options = Options { call_timeout: Duration::from_secs(2), ..Options::default() };
    let client = cluster.client_with(&[1], options).await;
    deploy(&client, &two_steps("logged")).await;
    for number in 0..200 {
        let mut request = start_of("logged", &format!("n{number}"));
        request.variables_json = json!({ "text": "x".repeat(200_000) }).to_string();
        if client.call(request).await.is_err() {
            break;
        }
    }
    let ended = cluster.wait_end(1, Duration::from_secs(10));
    assert_eq!(ended.code(), Some(70), "a write has failed");
}
