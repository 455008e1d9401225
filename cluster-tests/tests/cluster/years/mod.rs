//! What a cluster needs to run for years: replicas that stay the same, upgrades, and a bound on its growth.

mod sameness;
pub(crate) mod damage;
mod upgrade;
mod frozen;
mod growth;

use std::time::Duration;

use cluster_tests::{Cluster, rest, within};
use proto::v1;

/// Longest wait for anything.
const PATIENCE: Duration = Duration::from_secs(120);
/// Exit code of a node whose data folder can't be used.
const EXIT_DATA: i32 = 73;

/// Waits until a node sees the cluster in a certain way.
async fn until(
    cluster: &Cluster,
    node: u64,
    what: &str,
    is_so: impl Fn(&v1::GetStatusReply) -> bool,
) -> v1::GetStatusReply {
    let client = cluster.client_of(node).await;
    within(PATIENCE, what, async || client.call(v1::GetStatusRequest {}).await.ok().filter(&is_so))
        .await
}

/// Waits until every node has compared all that it has applied with all others, and found it the same.
async fn until_all_agree(cluster: &Cluster) {
    for node in cluster.ids() {
        let agree = |it: &v1::PartitionStatus| {
            let mut others = it.replicas.iter().filter(|other| other.node_id != node);
            others.all(|other| !other.differs && other.compared_index == Some(it.applied_index))
        };
        until(cluster, node, "all replicas agree", |it| it.partitions.iter().all(agree)).await;
    }
}

/// A metric of partition 0.
fn metric(cluster: &Cluster, node: u64, name: &str) -> u64 {
    let text = rest::get(&format!("{}/metrics", cluster.admin(node))).unwrap().text;
    let name = format!("quorate_{name}{{partition=\"0\"}} ");
    text.lines().find_map(|line| line.strip_prefix(&name)).unwrap().parse().unwrap()
}

/// Waits until a node ends, and checks its exit code and its last words.
fn ends_with(cluster: &Cluster, node: u64, exit: i32, code: &str) {
    assert_eq!(cluster.wait_end(node, PATIENCE).code(), Some(exit));
    let printed = cluster.printed(node);
    let last = printed.lines().rfind(|it| it.starts_with("error: ")).unwrap_or_default();
    assert!(last.starts_with(&format!("error: {code}: ")), "{last}");
}
