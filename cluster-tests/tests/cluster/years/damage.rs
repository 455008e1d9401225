//! Bits turn in the files of nodes.

use std::os::unix::fs::FileExt as _;
use std::path::Path;

use cluster_tests::{Cluster, Settings, models, rest, within};
use proto::v1;
use quorate_client::Client;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::support::{amount, deploy, instance, look, set, start, start_of};
use crate::years::{EXIT_DATA, PATIENCE, ends_with, until, until_all_agree};

/// Starts instances whose variables are most of the state.
async fn fill(client: &Client) -> Vec<i64> {
    deploy(client, &models::two_steps("wide")).await;
    let (mut random, mut keys) = (StdRng::seed_from_u64(1), Vec::new());
    for number in 0..30 {
        let text: String = (0..10_000).map(|_| random.random_range('a'..='z')).collect();
        let mut request = start_of("wide", &format!("k{number}"));
        request.variables_json = format!(r#"{{"text":"{text}"}}"#);
        keys.push(instance(&client.call(request).await.unwrap()));
    }
    keys
}

/// Turns a bit in the largest file of rows. At a quarter of it stands the history of a few instances.
fn flip(folder: &Path) {
    flip_at(folder, "sst", 25);
}

pub(crate) fn flip_at(folder: &Path, extension: &str, percent: u64) {
    let files = std::fs::read_dir(folder).unwrap().map(|it| it.unwrap().path());
    let tables = files.filter(|it| it.extension().is_some_and(|it| it == extension));
    let path = tables.max_by_key(|it| it.metadata().unwrap().len()).unwrap();
    let file = std::fs::File::options().read(true).write(true).open(path).unwrap();
    let (at, mut byte) = (file.metadata().unwrap().len() * percent / 100, [0]);
    file.read_exact_at(&mut byte, at).unwrap();
    file.write_all_at(&[byte[0] ^ 4], at).unwrap();
}

fn spoil(cluster: &Cluster, node: u64) {
    assert!(cluster.stop(node).success());
    flip(&cluster.data(node).join("state"));
    cluster.spawn(node);
}

/// Lets a node believe that it has healed very often today.
fn wear_out(cluster: &Cluster, node: u64) {
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    std::fs::write(cluster.data(node).join("healings"), format!("{now}\n").repeat(9)).unwrap();
}

/// Waits until the nodes have found all their files sound after the damage, and checks their rows.
async fn until_healed(cluster: &Cluster, nodes: &[u64], keys: &[i64]) {
    for node in nodes.iter().copied() {
        let is_checked =
            || Some(cluster.printed(node).rsplit_once("damage_found")?.1.contains("files_checked"));
        within(PATIENCE, "it heals", async || is_checked().filter(|it| *it)).await;
    }
    cluster.wait_ready();
    until_all_agree(cluster).await;
    for node in nodes {
        let own = cluster.client_of(*node).await.stale();
        for key in keys {
            look(&own, *key).await.unwrap();
        }
    }
}

fn damaged(status: &v1::GetStatusReply) -> Vec<u64> {
    status.nodes.iter().filter(|it| it.damaged && it.reachable).map(|it| it.node_id).collect()
}

async fn until_logged(cluster: &Cluster, node: u64, event: &str, times: usize) {
    let count = || cluster.printed(node).matches(event).count();
    within(PATIENCE, event, async || (count() >= times).then_some(())).await;
}

fn replace(cluster: &Cluster, node: u64) {
    cluster.kill(node);
    cluster.wipe(node);
    cluster.spawn(node);
    cluster.wait_node_ready(node);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_node_restarts_with_its_copy_only_when_the_others_can_spare_its_vote() {
    let cluster = Cluster::start_with(Settings::quick(3).partitions(1));
    let client = cluster.client_of(2).await;
    let mut keys = fill(&client).await;
    until_all_agree(&cluster).await;
    cluster.kill(3);
    spoil(&cluster, 1);
    until_logged(&cluster, 1, "need the vote of this one", 1).await;
    keys.push(instance(&client.call(start_of("wide", "meanwhile")).await.unwrap()));
    let metrics = rest::get(&format!("{}/metrics", cluster.admin(1))).unwrap().text;
    assert!(metrics.contains("quorate_node_healing 1"));
    assert!(!cluster.printed(1).contains("node_restarts"));
    cluster.spawn(3);
    until_healed(&cluster, &[1], &keys).await;
    assert!(!cluster.data(1).join("kept-1").exists(), "the copy and the log have everything");
    let metrics = rest::get(&format!("{}/metrics", cluster.admin(1))).unwrap().text;
    assert!(metrics.contains("quorate_node_healings 1"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_must_not_heal_stays_damaged_while_the_others_serve() {
    let cluster = Cluster::start_with(Settings::quick(3).partitions(1).with("node", "heal", false));
    let client = cluster.client_of(2).await;
    let keys = fill(&client).await;
    until_all_agree(&cluster).await;
    spoil(&cluster, 1);
    until(&cluster, 2, "it knows", |it| damaged(it) == [1]).await;
    for key in &keys {
        client.call(set(*key, amount(7))).await.unwrap();
    }
    until_logged(&cluster, 1, "state_halted", 1).await;
    assert!(!cluster.is_ready(1) && !cluster.printed(1).contains("healing_begins"));

    cluster.kill(1);
    std::fs::write(cluster.data(1).join("state/CURRENT"), "MANIFEST-999999\n").unwrap();
    cluster.spawn(1);
    ends_with(&cluster, 1, EXIT_DATA, "STATE_DAMAGED");
    replace(&cluster, 1);
    until_all_agree(&cluster).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_nodes_that_are_damaged_in_different_partitions_heal_each_other() {
    let cluster = Cluster::start_with(Settings::quick(3).partitions(3));
    let keys = fill(&cluster.client().await).await;
    until_all_agree(&cluster).await;
    for (node, percent) in [(1, 10), (2, 45), (3, 80)] {
        assert!(cluster.stop(node).success());
        flip_at(&cluster.data(node).join("state"), "sst", percent);
    }
    cluster.ids().for_each(|node| cluster.spawn(node));
    until_healed(&cluster, &[1, 2, 3], &keys).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_state_and_a_log_that_do_not_open_heal_from_the_third_node() {
    let settings = Settings::quick(3).partitions(1).with("raft", "snapshot_bytes", 200_000);
    let cluster = Cluster::start_with(settings.with("raft", "keep_bytes", 0));
    let keys = fill(&cluster.client().await).await;
    until(&cluster, 1, "the purge", |it| it.partitions[0].first_index > 0).await;
    until_all_agree(&cluster).await;
    [1, 2].into_iter().for_each(|node| cluster.kill(node));
    std::fs::write(cluster.data(1).join("state/CURRENT"), "MANIFEST-999999\n").unwrap();
    flip_at(&cluster.data(2).join("log"), "log", 50);
    cluster.spawn(2);
    until_logged(&cluster, 2, "are no majority", 1).await;
    assert_eq!(rest::get(&format!("{}/health/live", cluster.admin(2))).unwrap().status, 200);
    assert!(cluster.data(2).join("voter").exists() && !cluster.is_ready(2));
    cluster.spawn(1);
    until_healed(&cluster, &[1, 2], &keys).await;
    assert!(cluster.data(2).join("kept-1/log").exists());
    assert!(cluster.printed(2).rsplit_once("node_restarts").unwrap().1.contains("node_caught_up"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_worn_out_nodes_keep_voting_for_the_sound_one_and_are_replaced_without_a_loss() {
    let cluster = Cluster::start_with(Settings::quick(3).partitions(1));
    let client = cluster.client_of(3).await;
    let keys = fill(&client).await;
    until_all_agree(&cluster).await;
    for node in [1, 2] {
        wear_out(&cluster, node);
        spoil(&cluster, node);
        until_logged(&cluster, node, "healing_pauses", 1).await;
    }
    let has_moved = |it: &_| damaged(it) == [1, 2] && it.partitions[0].leader == Some(3);
    until(&cluster, 3, "the sound node leads", has_moved).await;
    assert!(!cluster.is_ready(1));
    let metrics = rest::get(&format!("{}/metrics", cluster.admin(1))).unwrap().text;
    assert!(metrics.contains("quorate_node_damaged 1"));
    let back = client.call(v1::TransferLeaderRequest { partition: 0, to: 1 }).await;
    assert!(back.unwrap_err().message.contains("is damaged"));
    let remove = client.call(v1::RemoveNodeRequest { node_id: 3, ..Default::default() }).await;
    assert!(remove.unwrap_err().message.contains("all are damaged"));

    let mut backup = tokio::process::Command::new(cluster_tests::server_binary());
    let endpoints = [1, 2, 3].map(|it| cluster.endpoint(it)).join(",");
    backup.args(["backup", "create", "--endpoint", &endpoints]);
    let said = backup.arg(cluster.folder().join("backup")).output().await.unwrap();
    assert!(said.status.success(), "{said:?}");

    for key in &keys {
        client.call(set(*key, amount(7))).await.unwrap();
    }
    until_logged(&cluster, 1, "state_halted", 1).await;
    until_logged(&cluster, 2, "state_halted", 1).await;
    assert_eq!(cluster.printed(1).matches("damage_found").count(), 1);

    // Node 2 starts again, and its vote is needed while node 1 catches up.
    cluster.kill(2);
    cluster.spawn(2);
    cluster.kill(1);
    start(&client, "wide").await;
    replace(&cluster, 1);
    replace(&cluster, 2);
    until(&cluster, 3, "all are sound", |it| damaged(it).is_empty()).await;
    until_all_agree(&cluster).await;
    let own = cluster.client_of(1).await.stale();
    for key in keys {
        assert!(look(&own, key).await.unwrap().variables.contains_key("amount"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_can_not_read_its_snapshot_lets_another_node_send_one() {
    let settings = Settings::quick(3).partitions(1).with("raft", "snapshot_bytes", 200_000);
    let cluster = Cluster::start_with(settings.with("raft", "keep_bytes", 0));
    let client = cluster.client_of(2).await;
    until_logged(&cluster, 1, "files_checked", 1).await;
    fill(&client).await;
    for node in [1, 2] {
        until(&cluster, node, "the purge", |it| it.partitions[0].first_index > 0).await;
    }
    until(&cluster, 2, "node 1 leads", |it| it.partitions[0].leader == Some(1)).await;
    for snapshot in std::fs::read_dir(cluster.data(1).join("snapshots")).unwrap() {
        flip(&snapshot.unwrap().path());
    }
    replace(&cluster, 3);
    start(&client, "wide").await;
    assert!(cluster.slot(1).as_mut().unwrap().ended().is_none());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_only_node_serves_its_sound_rows_and_ends_when_it_can_apply_no_more() {
    let cluster = Cluster::start_with(Settings::quick(1).partitions(1));
    let client = cluster.client().await;
    let keys = fill(&client).await;
    spoil(&cluster, 1);
    until(&cluster, 1, "it knows", |it| damaged(it) == [1]).await;
    client.call(set(keys[0], amount(7))).await.unwrap();
    // A compaction of the damaged file begins when there are enough new ones.
    assert!(cluster.stop(1).success());
    let state = cluster.data(1).join("state");
    let mut options = rocksdb::Options::default();
    options.set_disable_auto_compactions(true);
    let state = rocksdb::DB::open(&options, state).unwrap();
    for number in 0..8_u8 {
        let mut filler = vec![0; 100_000];
        StdRng::seed_from_u64(number.into()).fill(&mut filler[..]);
        state.put([0xff, number], filler).and_then(|()| state.flush()).unwrap();
    }
    drop(state);
    cluster.spawn(1);
    let work = async {
        loop {
            let _unknown = client.call(set(keys[0], amount(8))).await;
        }
    };
    tokio::select! {
        () = work => {}
        _ = within(PATIENCE, "it ends", async || cluster.slot(1).as_mut()?.ended()) => {}
    }
    ends_with(&cluster, 1, EXIT_DATA, "STATE_DAMAGED");
    assert!(cluster.printed(1).lines().last().unwrap().contains("Keep this data folder"));
}
