//! Gives back the room on disk that old log entries and old snapshots take.
//!
//! An entry may hold one record or hundreds, so only bytes count. Nothing is remembered here: each look asks
//! the log what it has. A damaged node removes nothing, because an old snapshot and the log may be its
//! only sound copy of some rows.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use raft_store::{Harm, Store};
use tokio_util::sync::CancellationToken;

use super::group::Group;
use super::groups::Groups;
use crate::config::RaftConfig;

/// Pause between two looks at the logs.
const PAUSE: Duration = Duration::from_millis(100);
/// Looks at the logs for each look at the files of the snapshots.
const LOOKS_PER_RENEWAL: u32 = 10;
/// So much more of a log is kept while a snapshot is on its way. Otherwise a busy leader would purge
/// what the follower needs next, and would send one snapshot after the other.
const KEPT_FOR_SNAPSHOT_BYTES_MAX: u64 = 1 << 30;

/// Works until `stop`.
pub async fn make_room(
    groups: Arc<Groups>,
    store: Arc<Store>,
    config: RaftConfig,
    stop: CancellationToken,
) {
    let is_sound = || store.damage().harm() == Harm::Sound;
    loop {
        for _ in 0..LOOKS_PER_RENEWAL {
            if stop.run_until_cancelled(tokio::time::sleep(PAUSE)).await.is_none() {
                return;
            }
            for group in groups.replicas().iter().filter(|_| is_sound()) {
                shorten_log(group, &config).await;
            }
        }
        if !is_sound() {
            continue;
        }
        let store = store.clone();
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || store.renew_snapshots()).await {
            tracing::warn!(event = "snapshot_not_renewed", error = %error);
        }
    }
}

/// Asks for a snapshot and for a purge, if they are due. openraft ignores a wish that it is working on.
async fn shorten_log(group: &Group, config: &RaftConfig) {
    let Group { store, partition, raft, .. } = group;
    let after_snapshot = raft.data_metrics().borrow_watched().snapshot.map_or(0, |id| id.index + 1);
    let applied_since = after_snapshot..group.applied_index() + 1;
    // A group that has stopped needs no room.
    if store.log_bytes(*partition, applied_since) >= config.snapshot_bytes {
        let _ = raft.trigger().snapshot().await;
    }
    let more = if group.outgoing.is_sending() { KEPT_FOR_SNAPSHOT_BYTES_MAX } else { 0 };
    let keep_bytes = config.keep_bytes.saturating_add(more);
    if let Some(index) = store.log_excess(*partition, after_snapshot, keep_bytes) {
        let _ = raft.trigger().purge_log(index).await;
    }
}
