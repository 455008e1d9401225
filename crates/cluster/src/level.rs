//! Raises the level of the partitions that this node leads, as soon as every member allows a higher one.
//!
//! A member that does not answer allows nothing, because nobody knows with which program it comes back.

use std::sync::Arc;
use std::time::Duration;

use actors::ports::Clock;
use engine::Millis;
use raft_store::{Level, Payload, Store};

use crate::config::Config;
use crate::exit_error::Coded;
use crate::raft::Group;
use crate::router::Router;

/// Pause between two looks.
const PAUSE: Duration = Duration::from_secs(1);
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
        for group in router.groups.iter().filter(|it| it.actors().is_some()) {
            if next_level(&router, group, Millis(0)).is_none() {
                continue;
            }
            // A node may have been set back since it last answered.
            let since = router.accounts.clock.now();
            router.accounts.exchange().await;
            let Some(level) = next_level(&router, group, since) else { continue };
            let written = group.raft.client_write(Payload::raising(level));
            // After a failure, the next look or the next leader tries again.
            if let Ok(Ok(_)) = tokio::time::timeout(TIMEOUT, written).await {
                tracing::info!(event = "level_raised", partition = group.partition.0, to = level);
            }
        }
    }
}

/// The highest level that all members allow in answers `since` a time, if it is above the present one.
fn next_level(router: &Router, group: &Group, since: Millis) -> Option<Level> {
    let (level, own) = (group.reader.level().ok()?, router.config.upgrade.allowed());
    let others = group.nodes().0.into_iter().filter(|it| *it != router.config.node.id);
    let mut allowed = others.map(|node| {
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
