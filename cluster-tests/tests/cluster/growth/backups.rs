//! Backups of a cluster in which no node has everything, and the placement in a restored or upgraded one.

use super::*;
use crate::backup::scheduled::{passes_now, reached};
use crate::backup::{check_relay, deploy_relay, under_traffic};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "long run"]
async fn long_backups_and_the_shipped_log_have_the_partitions_of_all_nodes() {
    take_turn(Load::Heavy);
    let folder = tempfile::tempdir().unwrap();
    let [place, single] = ["place", "single"].map(|it| folder.path().join(it));
    let scheduled = settings(5, 3).with("backup", "place", format!("{place:?}"));
    let old = Cluster::start_with(scheduled.with("backup", "log_every_ms", 300));
    let client = client_of_all(&old, OPEN).await;
    deploy_relay(&client).await;
    deploy(&client, &two_steps("steps")).await;
    let mut names = start_names(&client, "steps", 0..20).await;
    placed(&old, OPEN, 3).await;
    // The log that is shipped begins before the growth.
    passes_now(&old, "shipped").await;
    let (saved, shipped) = under_traffic(&client, async |acknowledged| {
        quorate(&old, OPEN, "cluster partitions 6").await;
        names.extend(start_names(&client, "steps", 20..80).await);
        let holders = placed(&old, OPEN, 3).await;
        assert!(old.ids().all(|node| held_by(&holders, node).len() < 6), "{holders:?}");
        let saved = acknowledged.borrow().clone();
        quorate(&old, OPEN, &format!("backup create {} --timeout 90s", single.display())).await;
        // Another node goes on with the shipping, and has other partitions.
        let shipper = within(PATIENCE, "a node leads", async || old.leader(0).await).await;
        old.kill(shipper);
        let shipped = acknowledged.borrow().clone();
        passes_now(&old, "shipped").await;
        (saved, shipped)
    })
    .await;
    assert_eq!(partitions_of(&names).len(), 6);
    old.ids().for_each(|node| old.kill(node));

    let probe = Cluster::prepare(settings(1, 3).with("cluster", "generation", 2));
    let (from, config) = (place.display(), probe.config(1));
    let latest = format!("backup restore {from} --config {} --until latest", config.display());
    let until = format!("--until {}", reached(&quorate(&probe, OPEN, &latest).await));
    for (backup, nodes, more, acknowledged) in
        [(&single, 1, "", saved), (&place, 3, &*until, shipped)]
    {
        quorate(&old, OPEN, &format!("backup verify {}", backup.display())).await;
        let new = restored(backup, settings(nodes, 3), more).await;
        let client = client_of_all(&new, OPEN).await;
        assert_eq!(placed(&new, OPEN, 0).await.len(), 6);
        check_relay(&client, &acknowledged).await;
        assert_eq!(start_names(&client, "steps", 0..80).await, names);
        quorate(&new, OPEN, "cluster partitions 7").await;
        assert_eq!(partitions_of(&start_names(&client, "steps", 80..160).await).len(), 7);
        assert_eq!(start_names(&client, "steps", 0..80).await, names);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_cluster_keeps_all_replicas_until_the_command() {
    take_turn(Load::Nodes);
    let old = Cluster::start_with(settings(1, 3));
    let (client, backup) = (client_of_all(&old, OPEN).await, old.folder().join("backup"));
    deploy(&client, &two_steps("steps")).await;
    let names = start_names(&client, "steps", 0..20).await;
    quorate(&old, OPEN, &format!("backup create {}", backup.display())).await;
    old.kill(1);

    let cluster = restored(&backup, settings(3, 3).spare(1), "").await;
    keeps_all_until_the_command(&cluster, 3, &names).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_of_the_first_release_keeps_all_replicas_until_the_command() {
    take_turn(Load::Nodes);
    let cluster = Cluster::prepare(Settings { id: Some("promises"), ..settings(1, 2).spare(3) });
    let archive = concat!(env!("CARGO_MANIFEST_DIR"), "/releases/0.1.0/stored.tar.gz");
    let mut tar = std::process::Command::new("tar");
    assert!(
        tar.args(["-xzf", archive, "data"])
            .current_dir(cluster.folder())
            .status()
            .unwrap()
            .success()
    );
    cluster.put_back(1, &cluster.folder().join("data"));
    cluster.spawn(1);
    cluster.wait_ready();
    let list = v1::ListInstancesRequest { page: first(1_000), ..Default::default() };
    let old = client_of_all(&cluster, OPEN).await.call(list).await.unwrap().instances;
    let old = Vec::from_iter(old.iter().map(|it| it.key));
    assert_eq!(partitions_of(&old).len(), 2);
    keeps_all_until_the_command(&cluster, 2, &old).await;
}

/// Adds nodes until there are four. Each must serve these instances, wherever the partitions live.
async fn keeps_all_until_the_command(cluster: &Cluster, partitions: usize, instances: &[i64]) {
    while cluster.ids().count() < 4 {
        // The answer comes only when nothing moves and no move is about to begin.
        let status = cluster.add(new_node(cluster).await).await.unwrap();
        assert_eq!((status.replicas, status.moving), (None, false));
    }
    assert_eq!(placed(cluster, OPEN, 0).await, vec![vec![1, 2, 3, 4]; partitions]);
    assert!(cluster.ids().all(|node| !cluster.printed(node).contains("partition_moves")));
    for replicas in [3, 0] {
        quorate(cluster, OPEN, &format!("cluster replicas {replicas}")).await;
        placed(cluster, OPEN, replicas).await;
        for node in cluster.ids() {
            let client = client_as(cluster, &[node], OPEN).await.stale();
            let has_all = async || {
                futures::future::try_join_all(instances.iter().map(|it| look(&client, *it)))
                    .await
                    .ok()
            };
            within(PATIENCE, "each node serves each instance", has_all).await;
        }
    }
}
