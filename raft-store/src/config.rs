//! The openraft settings of every group.

use std::sync::Arc;

use openraft::{Config, ConfigError, SnapshotPolicy};

/// The settings that a node may choose.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RaftOptions {
    /// Name of the cluster, for logs.
    pub cluster: String,
    /// Time between two heartbeats of a leader.
    pub heartbeat_ms: u64,
    /// Shortest silence of the leader after which a follower starts an election.
    pub election_min_ms: u64,
    /// Longest silence of the leader after which a follower starts an election.
    pub election_max_ms: u64,
}

impl Default for RaftOptions {
    fn default() -> Self {
        Self {
            cluster: "quorate".into(),
            heartbeat_ms: 100,
            election_min_ms: 400,
            election_max_ms: 800,
        }
    }
}

/// Most entries of one message to a follower. The reads of the log limit its bytes.
const PAYLOAD_ENTRIES_MAX: u64 = 2_048;
/// Time for a follower to take and install a snapshot.
const INSTALL_SNAPSHOT_TIMEOUT_MS: u64 = 120_000;

/// The configuration of a group.
///
/// Pre-vote is on, so that a node that was cut off does not disturb the others when it comes back.
/// A restarted leader must be elected again before it leads, because its state may be behind its
/// log. Linearizable reads must use `ReadPolicy::ReadIndex` only: a paused process would break a
/// lease.
///
/// A leader believes a follower that has lost entries, each time. To allow that once for each
/// connection is not enough: a late answer would count as a second loss, and leave the follower
/// behind for ever. Whether such a node may vote is not decided here.
///
/// # Errors
/// If the times contradict each other.
pub fn raft_config(options: &RaftOptions) -> Result<Arc<Config>, ConfigError> {
    let config = Config {
        cluster_name: options.cluster.clone(),
        heartbeat_interval: options.heartbeat_ms,
        election_timeout_min: options.election_min_ms,
        election_timeout_max: options.election_max_ms,
        install_snapshot_timeout: INSTALL_SNAPSHOT_TIMEOUT_MS,
        max_payload_entries: PAYLOAD_ENTRIES_MAX,
        // openraft counts entries. The node counts bytes, and asks for snapshots and purges itself.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        enable_pre_vote: Some(true),
        enable_leader_restore: Some(false),
        allow_log_reversion: Some(true),
        ..Config::default()
    };
    config.validate().map(Arc::new)
}
