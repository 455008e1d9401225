//! Clusters that grow: partitions on some of the nodes, added partitions, and tenants that a command creates.
//!
//! These clusters are large, so each test asks much of one. `chaos.rs` has growth under faults.

mod spread;
mod partitions;
mod backups;
mod tenants;

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use cluster_tests::models::{Draft, two_steps};
use cluster_tests::placement::{self, Holders, held_by, partition_of};
use cluster_tests::{Cluster, Load, Settings, server_binary, take_turn, within};
use futures::future::join_all;
use proto::v1;
use quorate_client::{Client, Credentials, Options};
use serde_json::json;

use crate::members::new_node;
use crate::support::*;

const PATIENCE: Duration = Duration::from_secs(90);
/// Stands for a token where a cluster has none.
const OPEN: &str = "";

/// A cluster into which the backups of its like can be restored. Many nodes share few cores here, so leaders
/// get more time.
fn settings(nodes: usize, partitions: u16) -> Settings {
    Settings { id: Some("grown"), ..Settings::quick(nodes) }
        .partitions(partitions)
        .with("raft", "heartbeat_ms", 200)
        .with("raft", "election_min_ms", 750)
        .with("raft", "election_max_ms", 1_200)
}

/// A patient client of these nodes.
async fn client_as(cluster: &Cluster, nodes: &[u64], token: &str) -> Client {
    let token = Some(token.to_owned()).filter(|it| it != OPEN);
    let credentials = Credentials { token, ..Credentials::default() };
    cluster
        .client_with(nodes, Options { call_timeout: PATIENCE, credentials, ..Options::default() })
        .await
}

async fn client_of_all(cluster: &Cluster, token: &str) -> Client {
    client_as(cluster, &Vec::from_iter(cluster.ids()), token).await
}

/// Runs the command line, whose arguments are separated by blanks. Returns what it prints, as an error if it fails.
async fn try_quorate(cluster: &Cluster, token: &str, arguments: &str) -> Result<String, String> {
    let endpoints = Vec::from_iter(cluster.ids().map(|it| cluster.endpoint(it))).join(",");
    let mut command = tokio::process::Command::new(server_binary());
    command.args(arguments.split_whitespace()).env("QUORATE_ENDPOINT", endpoints);
    command.envs((token != OPEN).then_some(("QUORATE_TOKEN", token)));
    let output = command.kill_on_drop(true).output().await.unwrap();
    let [out, err] = [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap());
    if output.status.success() { Ok(out) } else { Err(out + &err) }
}

async fn quorate(cluster: &Cluster, token: &str, arguments: &str) -> String {
    let said = try_quorate(cluster, token, arguments).await;
    said.unwrap_or_else(|why| panic!("quorate {arguments}: {why}"))
}

/// Waits until each partition of a tenant rests on so many nodes, or on all for 0. Returns which they are.
async fn placed(cluster: &Cluster, token: &str, replicas: usize) -> Holders {
    let (mut members, since) = (Vec::new(), Instant::now());
    for node in cluster.ids() {
        members.push((node, client_as(cluster, &[node], token).await));
    }
    loop {
        match placement::at_rest(&members, replicas).await {
            Ok(holders) => return holders,
            Err(why) => assert!(since.elapsed() < PATIENCE, "the partitions do not rest: {why}"),
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Restores a backup into a new cluster of generation 2, and starts that. `more` goes to each restore.
async fn restored(place: &Path, settings: Settings, more: &str) -> Cluster {
    let cluster = Cluster::prepare(settings.with("cluster", "generation", 2));
    for node in cluster.ids() {
        let (place, config) = (place.display(), cluster.config(node));
        let restore = format!("backup restore {place} --config {} {more}", config.display());
        quorate(&cluster, OPEN, &restore).await;
    }
    cluster.ids().for_each(|node| cluster.spawn(node));
    cluster.wait_ready();
    cluster
}

/// Starts an instance for each number: under a business key for an even one, else under a request id alone.
async fn start_names(client: &Client, definition: &str, numbers: std::ops::Range<u32>) -> Vec<i64> {
    let start = async |number: u32| {
        let name = format!("{definition}-{number}");
        let start = v1::StartInstanceRequest {
            definition_key: definition.into(),
            business_key: (number.is_multiple_of(2)).then(|| name.clone()),
            request_id: (number % 2 == 1).then(|| request_id(&name)),
            ..Default::default()
        };
        client.call(start).await.expect("it starts").instance_key
    };
    join_all(numbers.map(start)).await
}

fn partitions_of<'a>(keys: impl IntoIterator<Item = &'a i64>) -> BTreeSet<u32> {
    keys.into_iter().map(|it| partition_of(*it)).collect()
}

/// The keys of all instances of a definition.
async fn keys(client: &Client, definition: &str) -> BTreeSet<i64> {
    crate::backup::listed(client, definition).await.0
}

/// Completes the task at a node of an instance, as a member of `staff`.
async fn approve(client: &Client, key: i64, node: &str, user: &str) -> v1::CommandReply {
    let task = at(&look(client, key).await.expect("it is there").standing, node);
    complete(client, task, staff(user), "approve").await.expect("it is completed")
}
