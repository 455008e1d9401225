//! Barriers of a leader that is cut off, so that only the votes on the other disks can prove it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use engine::Partition;
use futures::FutureExt;
use raft_store::testing::Cluster;
use raft_store::{NodeId, Options, RaftOptions};
use tempfile::TempDir;

use super::barrier::Barrier;
use super::group::settings;

const PARTITION: Partition = Partition(0);

/// A group in which node 1 has led, and then lost all links. Nobody stands for election unasked.
async fn with_cut_off_leader(folder: &TempDir, size: u64) -> Cluster {
    let settings = Arc::new(settings(&RaftOptions::default()).unwrap());
    let cluster = Cluster::start(folder.path(), size, 1, settings, Options::default()).await;
    for member in cluster.members.values() {
        let waiting = member.groups[0].wait(Some(Duration::from_secs(30)));
        waiting.applied_index_at_least(Some(1), "it follows node 1").await.unwrap();
    }
    cluster.network.cut(1, true);
    cluster
}

/// The barrier of node 1, to which only these nodes tell their votes. The calls to others time out.
fn barrier(cluster: &Cluster, answering: &[NodeId]) -> Barrier {
    let stores = answering.iter().map(|it| (*it, Arc::downgrade(&cluster.members[it].store)));
    let stores = BTreeMap::from_iter(stores);
    let vote_of = move |node| {
        let vote = stores.get(&node).and_then(|it| it.upgrade()?.held()[0].vote);
        let after = if vote.is_some() { Duration::ZERO } else { Duration::from_secs(1) };
        tokio::time::sleep(after).map(move |()| vote).boxed()
    };
    Barrier::new(cluster.raft(1, PARTITION), Arc::new(vote_of))
}

#[tokio::test]
async fn the_votes_of_a_majority_prove_a_leader_and_fewer_do_not() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = with_cut_off_leader(&folder, 4).await;
    assert_eq!(barrier(&cluster, &[2, 4]).pass().await.unwrap().index, 1);
    assert!(barrier(&cluster, &[1, 3]).pass().await.is_err(), "two of four are no majority");
    cluster.stop().await;
}

#[tokio::test]
async fn a_leader_that_has_not_heard_of_its_successor_passes_no_barrier() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = with_cut_off_leader(&folder, 3).await;
    assert!(barrier(&cluster, &[2, 3]).pass().await.is_ok());

    // Node 3 refuses its vote for as long as it still expects node 1.
    let next = cluster.raft(2, PARTITION);
    while next.wait(Some(Duration::from_secs(1))).current_leader(2, "it leads").await.is_err() {
        next.trigger().elect(false).await.unwrap();
    }
    assert_eq!(cluster.raft(1, PARTITION).current_leader().await, Some(1));
    assert!(barrier(&cluster, &[2, 3]).pass().await.is_err());
    cluster.stop().await;
}
