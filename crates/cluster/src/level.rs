//! Raises the level of the partitions that this node leads, as soon as every member allows a higher one.
//!
//! A member that does not answer allows nothing, because nobody knows with which program it comes back.

use std::sync::Arc;
use std::time::Duration;

use actors::ports::Clock;
use engine::Millis;
use futures::future::join_all;
use raft_store::{Level, NodeId, Payload, Store};

use crate::config::Config;
use crate::exit_error::Coded;
use crate::raft::Group;
use crate::router::Router;

/// Pause between two looks.
const PAUSE: Duration = Duration::from_secs(1);
/// The same before the node takes its first request.
const SETTLE_PAUSE: Duration = Duration::from_millis(10);
/// Longest wait until a new level is committed.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Refuses to hold a level that the data folder has left behind.
pub fn check_hold(config: &Config, store: &Store) -> Result<(), Coded> {
    let level = store.level().map_err(|error| Coded::data(error.code(), error.to_string()))?;
    let allowed = config.upgrade.allowed();
    if level > allowed {
        let message = format!(
            "upgrade.level_max is {allowed}, but the cluster is at level {level}, and a level never falls; set it to {level}, or take it away"
        );
        return Err(Coded::config("CONFIG_LEVEL", message));
    }
    Ok(())
}

/// Looks for ever.
pub async fn run(router: Arc<Router>) {
    loop {
        tokio::time::sleep(PAUSE).await;
        raise(&router).await;
    }
}

/// Waits until the partitions have the level that the members allow, so that the first request is not
/// decided by the rules of an older release. A node that has started with data does not wait for a
/// member that is down, and no node waits longer than `TIMEOUT`.
pub async fn settle(router: &Router, began_empty: bool) {
    let settled = async {
        while may_rise(router, true) {
            router.accounts.exchange().await;
            if !may_rise(router, began_empty) {
                return;
            }
            raise(router).await;
            tokio::time::sleep(SETTLE_PAUSE).await;
        }
    };
    // The level can still rise later.
    let _late = tokio::time::timeout(TIMEOUT, settled).await;
}

/// True if a partition is below the level that its members allow. `silent_allows` says what counts for
/// a member that can't be reached.
fn may_rise(router: &Router, silent_allows: bool) -> bool {
    router.groups.steady_replicas().iter().any(|group| {
        let Ok(level) = group.reader.level() else { return false };
        let allows = |node| match router.accounts.heard_from(node) {
            Some(heard) if router.accounts.reaches(node) => heard.account.level_allowed > level,
            _ => silent_allows,
        };
        router.config.upgrade.allowed() > level && others(router, group).all(allows)
    })
}

/// Raises the partitions that this node leads, as far as their members allow it.
async fn raise(router: &Router) {
    let is_low = |group: &&Arc<Group>| next_level(router, group, Millis(0)).is_some();
    let replicas = router.groups.replicas();
    let low = Vec::from_iter(replicas.iter().filter(|it| it.actors().is_some()).filter(is_low));
    if low.is_empty() {
        return;
    }
    // A node may have been set back since it last answered.
    let since = router.accounts.clock.now();
    router.accounts.exchange().await;
    let raising = low.into_iter().map(|group| async move {
        let Some(level) = next_level(router, group, since) else { return };
        let written = group.raft.client_write(Payload::raising(level));
        // After a failure, the next look or the next leader tries again.
        if let Ok(Ok(_)) = tokio::time::timeout(TIMEOUT, written).await {
            tracing::info!(event = "level_raised", partition = group.partition.0, to = level);
        }
    });
    join_all(raising).await;
}

/// The nodes that have a replica of a group, or may get one, without this one.
fn others(router: &Router, group: &Group) -> impl Iterator<Item = NodeId> {
    let all = group.nodes().0.into_iter().chain(router.links.members.roster().ids());
    all.filter(|it| *it != router.config.node.id)
}

/// The highest level that all members allow in answers `since` a time, if it is above the present one.
fn next_level(router: &Router, group: &Group, since: Millis) -> Option<Level> {
    let (level, own) = (group.reader.level().ok()?, router.config.upgrade.allowed());
    // All members have allowed the level of partition 0 before a partition was added.
    if group.partition.0 >= router.config.cluster.partitions && level < engine::GrowthChange::LEVEL
    {
        return Some(engine::GrowthChange::LEVEL);
    }
    let mut allowed = others(router, group).map(|node| {
        let heard = router.accounts.heard_from(node);
        Some(
            heard
                .filter(|it| it.at >= since && router.accounts.reaches(node))?
                .account
                .level_allowed,
        )
    });
    let higher = |it: Level| (it > level).then_some(it);
    let own = higher(own)?;
    allowed.try_fold(own, |least, it| higher(least.min(it?)))
}
