//! Compares the checksums of replicas, and stops this node if a majority has other rows.
//!
//! Every node compares its own replicas with all others, the leader too, and stops only itself. It must
//! never stop on a suspicion: a majority of the voters must agree with each other at one entry, none of
//! them may be a mere copy of another, and all of them must be there to go on.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use raft_store::NodeId;

use super::Router;
use crate::codec;
use crate::members::is_majority;
use crate::peer::Kind;
use crate::raft::{Checksums, Group};

/// Pause between two comparisons.
const PAUSE: Duration = Duration::from_secs(1);
/// Longest wait for the answer of a witness.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Compares for ever.
pub async fn run(router: Arc<Router>) {
    loop {
        tokio::time::sleep(PAUSE).await;
        for group in router.groups.replicas() {
            judge(&router, &group, router.accounts.checksums(group.partition)).await;
        }
    }
}

/// True if a majority had the rows of this replica, when they were last compared.
pub(super) fn is_agreed(router: &Router, group: &Group) -> bool {
    let (voters, found) = (group.nodes().1, group.findings.found());
    let agrees =
        |it: NodeId| it == router.config.node.id || found.compared.get(&it).is_some_and(|it| it.1);
    !found.is_disputed && is_majority(&voters, agrees)
}

async fn judge(router: &Router, group: &Group, mut others: BTreeMap<NodeId, Checksums>) {
    let (node, own, (members, voters)) = (router.config.node.id, group.checksums(), group.nodes());
    others.retain(|other, _| members.contains(other));
    let witnesses = others.iter().filter(|(it, shown)| voters.contains(it) && !shown.is_copy);
    let (witnesses, majority) = (Vec::from_iter(witnesses), voters.len() / 2 + 1);
    if let Some((index, against)) = outvoted(&own, &witnesses, majority) {
        let why = format!(
            "partition {} of node {node} has other rows than the nodes {against:?}, at index {index} or before",
            group.partition
        );
        if may_stop(router, group, &own, &against, majority).await {
            return group.store.stop_as_different(&why);
        }
        // The majority needs this node. But it must not decide, nor be the source of a copy.
        router.accounts.placement.set_drained(true);
    }
    let mut found = group.findings.found();
    others.iter().for_each(|(other, shown)| found.compare(&own, *other, shown));
    found.compared.retain(|other, _| members.contains(other));
    let agreed_at = |it: &NodeId| found.compared.get(it).filter(|it| it.1).map(|it| it.0);
    let all_agree_at = voters.iter().filter(|it| **it != node).map(agreed_at).min();
    let agreeing = witnesses.iter().filter_map(|it| agreed_at(it.0)).count()
        + usize::from(voters.contains(&node) && !own.is_copy);
    if let Some(index) = all_agree_at.flatten().filter(|_| own.is_copy) {
        // A failed write ends the node.
        let _ = group.store.confirm_copy(group.partition, index);
    }
    let differing = Vec::from_iter(found.differing());
    found.is_disputed = !differing.is_empty() && agreeing < majority;
    let now = (differing, found.is_disputed);
    if found.logged != now {
        log(group.partition.0, &now.0, now.1);
        found.logged = now;
    }
}

/// An index at which a majority has one checksum and this replica has another, and that majority.
fn outvoted(
    own: &Checksums,
    witnesses: &[(&NodeId, &Checksums)],
    majority: usize,
) -> Option<(u64, Vec<NodeId>)> {
    own.marks.iter().find_map(|mark| {
        let mut sides: BTreeMap<u64, Vec<NodeId>> = BTreeMap::new();
        for (node, shown) in witnesses {
            if let Some(checksum) = shown.at(mark).filter(|it| *it != mark.checksum) {
                sides.entry(checksum).or_default().push(**node);
            }
        }
        Some((mark.entry.index, sides.into_values().find(|side| side.len() >= majority)?))
    })
}

/// Tells the witnesses, and finds out whether they go on. Two nodes that differ in two partitions must not
/// both stop, or no majority would be left.
async fn may_stop(
    router: &Router,
    group: &Group,
    own: &Checksums,
    witnesses: &[NodeId],
    majority: usize,
) -> bool {
    group.findings.is_stopping.store(true, Ordering::SeqCst);
    let told = codec::encode(&(router.config.node.id, own));
    let calls = witnesses.iter().map(async |node| {
        let link = router.links.get(*node)?;
        link.call(Kind::Differs, group.partition.0, told.clone(), TIMEOUT).await.ok()
    });
    let may = join_all(calls).await.into_iter().flatten().count() >= majority;
    group.findings.is_stopping.store(may, Ordering::SeqCst);
    may
}

/// Answers [`Kind::Differs`]. The other node ends in a moment, so this one has to keep the alarm up.
pub(super) fn witness(router: &Router, group: &Group, told: &[u8]) -> Result<Bytes, String> {
    let (node, shown): (NodeId, Checksums) = codec::decode(told)?;
    group.findings.found().compare(&group.checksums(), node, &shown);
    if router.groups.replicas().iter().any(|it| it.findings.is_stopping.load(Ordering::SeqCst)) {
        return Err("this node is about to stop too".into());
    }
    Ok(Bytes::new())
}

fn log(partition: u16, differing: &[NodeId], is_disputed: bool) {
    let nodes = format!("{differing:?}");
    if is_disputed {
        tracing::error!(
            event = "replicas_disputed",
            code = "REPLICAS_DISPUTED",
            partition,
            nodes,
            "these nodes have other rows than this one, and no majority decides it; start the nodes that are down, or choose the right one yourself"
        );
    } else if differing.is_empty() {
        tracing::info!(event = "replicas_agree", partition);
    } else {
        tracing::error!(
            event = "replica_differs",
            code = "REPLICA_DIFFERS",
            partition,
            nodes,
            "these nodes have other rows than a majority; replace them, and keep their data folders"
        );
    }
}
