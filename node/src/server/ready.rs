//! Whether the node is ready. Then every group has a leader and has applied its log again, there
//! is space on the disk, no file is damaged, and no tenant is missing.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use engine::Partition;
use openraft::async_runtime::WatchReceiver;
use raft_store::{Damage, Harm, Part};
use serde::Serialize;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use cluster::disk::Disk;
use cluster::peer::Links;
use cluster::raft::{Group, Groups, Voter};
use cluster::router::Router;

/// Pause between two checks before the node is ready for the first time.
const PAUSE: Duration = Duration::from_millis(5);
/// Longest wait for a group before it is checked again.
const LOOK_AGAIN: Duration = Duration::from_secs(1);

/// What the readiness depends on.
pub(super) struct Readiness {
    tenant: String,
    groups: Arc<Groups>,
    links: Arc<Links>,
    /// The partitions whose replicas have not applied their logs again since the start.
    recovering: Mutex<BTreeSet<Partition>>,
    /// Says whether a created tenant has yet to copy its data to this node. Only the server itself has it.
    pub(super) lacks_created: OnceLock<Box<dyn Fn() -> bool + Send + Sync>>,
    disk: Arc<Disk>,
    voter: Arc<Voter>,
    damage: Arc<Damage>,
    stopping: AtomicBool,
    /// True from the moment when everything is ready for the first time until the node stops.
    /// Requests are accepted during this time.
    serves: watch::Sender<bool>,
}

/// The body of `/health/ready`.
#[derive(Debug, Serialize)]
pub(super) struct Report {
    pub(super) ready: bool,
    /// Texts that say what is missing.
    pub(super) missing: Vec<String>,
}

impl Readiness {
    pub(super) fn new(router: &Router, voter: Arc<Voter>, damage: Arc<Damage>) -> Self {
        Self {
            tenant: router.config.source.tenant.clone(),
            groups: router.groups.clone(),
            links: router.links.clone(),
            recovering: Mutex::new(
                router.groups.replicas().iter().map(|it| it.partition).collect(),
            ),
            lacks_created: OnceLock::new(),
            disk: router.disk.clone(),
            voter,
            damage,
            stopping: AtomicBool::new(false),
            serves: watch::Sender::new(false),
        }
    }

    /// Follows the groups until all have applied their logs again, and then waits for `level`.
    pub(super) async fn follow(
        self: Arc<Self>,
        level: impl Future<Output = ()>,
        stop: CancellationToken,
    ) {
        let partitions = self.recovering().clone();
        let all = futures::future::join_all(partitions.into_iter().map(|it| self.recover(it)));
        let first_time = async {
            all.await;
            while !self.groups_missing().is_empty() {
                tokio::time::sleep(PAUSE).await;
            }
            level.await;
        };
        if stop.run_until_cancelled(first_time).await.is_some() {
            tracing::info!(event = "node_ready");
            self.serves.send_if_modified(|serves| {
                *serves = !self.stopping.load(Ordering::Acquire);
                *serves
            });
        }
    }

    /// A replica that comes or goes serves no request, so nothing waits for it.
    async fn recover(&self, partition: Partition) {
        let has_moved = async {
            while self.groups.steady(partition).is_some()
                && partition.0 < self.groups.layout().partitions()
            {
                tokio::time::sleep(LOOK_AGAIN / 10).await;
            }
        };
        if let Some(group) = self.groups.replica(partition) {
            tokio::select! {
                true = recover(&group) => {}
                () = has_moved => {}
            }
        }
        self.recovering().remove(&partition);
    }

    fn recovering(&self) -> MutexGuard<'_, BTreeSet<Partition>> {
        self.recovering.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn votes(&self) -> bool {
        self.voter.votes()
    }

    /// True while requests are accepted.
    pub(super) fn serves(&self) -> watch::Receiver<bool> {
        self.serves.subscribe()
    }

    /// False for a new tenant, until all nodes have it.
    fn is_founded(&self) -> bool {
        self.voter.votes()
            || self.links.members.others_have(&self.tenant)
            || self
                .groups
                .replicas()
                .iter()
                .any(|it| it.leader().is_some() || it.applied_index() > 0)
    }

    /// Marks the node as not ready, because it stops.
    pub(super) fn stop(&self) {
        self.stopping.store(true, Ordering::Release);
        self.serves.send_replace(false);
    }

    /// What is missing now.
    pub(super) fn report(&self) -> Report {
        let mut missing = Vec::new();
        if self.stopping.load(Ordering::Acquire) {
            missing.push("the node is stopping".to_owned());
        }
        if self.disk.is_full() {
            missing.push(format!(
                "less than {} bytes are free on the data disk",
                self.disk.free_bytes_min()
            ));
        }
        if self.damage.harm() > Harm::Sound {
            missing.push("a file in the data folder is damaged; see the log".to_owned());
        }
        let members = &self.links.members;
        // Everybody may read this, so it names no tenant.
        if !members.missing_tenants().is_empty() {
            missing.push("the configuration lacks a tenant of the cluster; see the log".to_owned());
        }
        match members.roster().part_of(members.node) {
            Some(Part::Stays) => {}
            Some(Part::Joins) => missing.push("the node is joining the cluster".to_owned()),
            Some(Part::Leaves) => missing.push("the node is leaving the cluster".to_owned()),
            None => missing.push("the node is no member of the cluster".to_owned()),
        }
        missing.extend(self.groups_missing());
        if missing.is_empty() && !*self.serves.borrow() {
            missing.push("the node is about to take requests".to_owned());
        }
        Report { ready: missing.is_empty(), missing }
    }

    /// What the groups lack. A full disk does not count here, because reads still work.
    fn groups_missing(&self) -> Vec<String> {
        let mut missing = Vec::new();
        if !self.voter.votes() {
            missing
                .push("the node is not a voter yet: it waits for the others or catches up".into());
        }
        // If a leader is cut off, neither the leader nor its followers notice it at once.
        let nodes = self.links.members.roster().voters().len();
        let reached = self.links.all().iter().filter(|link| link.is_up()).count() + 1;
        if reached * 2 <= nodes {
            missing.push(format!("only {reached} of {nodes} nodes can be reached"));
        }
        for partition in self.groups.partitions() {
            if self.groups.leader_at_work(partition).is_none() {
                missing.push(format!("partition {partition} has no leader"));
            } else if self.recovering().contains(&partition) {
                missing.push(format!("partition {partition} has not caught up yet"));
            }
        }
        missing
    }
}

/// What is missing in the whole node. The tenant of the server itself comes first.
pub(super) fn report(tenants: &[Arc<Readiness>]) -> Report {
    let mut report = tenants[0].report();
    // A new tenant waits for the other nodes, and their restarts wait for this one.
    let lacks_created = tenants[0].lacks_created.get().is_some_and(|lacks| lacks());
    if lacks_created || tenants[1..].iter().any(|it| it.is_founded() && !it.report().ready) {
        report.ready = false;
        report.missing.push("a tenant is not ready".to_owned());
    }
    report
}

/// Waits until a group has applied all entries that it had when the node started, if the cluster
/// still has them. False if the group stopped first.
async fn recover(group: &Group) -> bool {
    let mut metrics = group.raft.metrics();
    let held = metrics.borrow_watched().last_log_index;
    let committed = loop {
        {
            let now = metrics.borrow_and_update();
            // A new leader removes entries that no majority had, so the log may end earlier now.
            let wanted = held.min(now.last_log_index);
            let committed = now.cluster_committed.map(|id| id.index);
            if committed.is_some() && committed >= wanted {
                break committed.unwrap_or(0);
            }
        }
        if metrics.changed().await.is_err() {
            return false;
        }
    };
    loop {
        if group.wait_applied(committed, Instant::now() + LOOK_AGAIN).await {
            return true;
        }
    }
}
