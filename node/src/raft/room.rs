//! Gives back the room on disk that old log entries and old snapshots take.
//!
//! openraft counts entries, but an entry may hold one record or hundreds. So the bytes count too.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use raft_store::Store;
use tokio_util::sync::CancellationToken;

use super::group::Groups;

/// After this many bytes of entries a group makes a snapshot. The log keeps as many behind it for
/// followers that lag.
const SNAPSHOT_BYTES: u64 = 16 * 1024 * 1024;
/// Pause between two looks.
const PAUSE: Duration = Duration::from_secs(1);

/// Works until `stop`.
pub(crate) async fn make_room(groups: Arc<Groups>, store: Arc<Store>, stop: CancellationToken) {
    // The applied bytes and the applied index of each group at its last snapshot.
    let mut marks = vec![(0, None); groups.len()];
    while stop.run_until_cancelled(tokio::time::sleep(PAUSE)).await.is_some() {
        for (group, (bytes, index)) in groups.iter().zip(&mut marks) {
            if group.reader.applied_bytes() - *bytes < SNAPSHOT_BYTES {
                continue;
            }
            let found =
                group.raft.data_metrics().borrow_watched().snapshot.map_or(0, |id| id.index);
            // A group that has stopped needs no room.
            let _ = group.raft.trigger().purge_log(index.unwrap_or(found)).await;
            (*bytes, *index) = (group.reader.applied_bytes(), Some(group.applied_index()));
            let _ = group.raft.trigger().snapshot().await;
        }
        let store = store.clone();
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || store.renew_snapshots()).await {
            tracing::warn!(event = "snapshot_not_renewed", error = %error);
        }
    }
}
