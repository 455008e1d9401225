//! Opens the replicas that the layout gives this node, founds new partitions, and drops what has moved away.
//!
//! The layout only suggests a drop. A replica goes when its leader has proved that this node is no member.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use engine::Partition;
use futures::future::{BoxFuture, join_all};
use raft_store::{FatalHook, Harm, LogId, Peer, ReadError, Stop};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::founding::Founding;
use super::group::Group;
use super::standing::GroupStanding;
use crate::members::Layout;

/// Pause between two looks at the layout.
const PAUSE: Duration = Duration::from_millis(100);
/// Each founder of a partition leaves so much time to the one before it.
const FOUNDER_WAIT: Duration = Duration::from_secs(1);
/// Longest wait until the state machine of a closed group has ended.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// Does all that belongs to one replica, until the token is cancelled.
pub type Attend =
    Box<dyn Fn(Arc<Group>, CancellationToken) -> BoxFuture<'static, ()> + Send + Sync>;

struct Attended {
    stop: CancellationToken,
    task: JoinHandle<()>,
    since: Instant,
}

struct Replicas {
    node: Arc<Founding>,
    attend: Attend,
    stop: CancellationToken,
    attended: BTreeMap<Partition, Attended>,
}

/// Works until `stop`, and then waits until all that attends the replicas has ended.
pub async fn keep_replicas(
    node: Arc<Founding>,
    attend: Attend,
    fatal: FatalHook,
    stop: CancellationToken,
) {
    let mut replicas = Replicas { node, attend, stop: stop.clone(), attended: BTreeMap::new() };
    for group in replicas.node.groups.replicas() {
        replicas.attend(group);
    }
    while stop.run_until_cancelled(sleep(PAUSE)).await.is_some() {
        if let Err(why) = replicas.look().await {
            fatal(Stop::Fault(why));
        }
    }
    join_all(replicas.attended.into_values().map(|it| it.task)).await;
}

impl Replicas {
    fn attend(&mut self, group: Arc<Group>) {
        let (partition, stop) = (group.partition, self.stop.child_token());
        let task = tokio::spawn((self.attend)(group, stop.clone()));
        self.attended.insert(partition, Attended { stop, task, since: Instant::now() });
    }

    async fn look(&mut self) -> Result<(), String> {
        let node = self.node.clone();
        let groups = &node.groups;
        let layout = match groups.refresh() {
            Ok(layout) if layout.revision > 0 => layout,
            Err(ReadError::Damaged(why)) => return Err(why),
            // A snapshot or the healing brings the layout back.
            Ok(_) | Err(ReadError::Installing | ReadError::Corrupt(_)) => return Ok(()),
        };
        for partition in groups.unopened() {
            match groups.open_replica(partition).await {
                Ok(group) => self.attend(group),
                // The healing restarts the node.
                Err(_) if groups.first.harm() > Harm::Sound => return Ok(()),
                Err(error) => return Err(error.message),
            }
            tracing::info!(event = "replica_opened", partition = partition.0);
        }
        node.stand_for_election();
        for partition in (layout.partitions()..layout.planned()).map(Partition) {
            self.found(partition, &layout).await;
        }
        let mut leaving = groups.replicas();
        leaving.retain(|it| !layout.of(it.partition).names(node.config.node.id));
        let asked = leaving.iter().map(|it| GroupStanding::ask(groups, &node.links, it.partition));
        let answers = self.stop.run_until_cancelled(join_all(asked)).await.unwrap_or_default();
        for (group, standing) in leaving.into_iter().zip(answers) {
            if let Some(it) = standing.ok().filter(|it| !it.members.contains(&node.config.node.id))
            {
                self.drop_replica(group, it.committed).await;
            }
        }
        Ok(())
    }

    /// Every founder may write the first entry, because all name the same voters.
    async fn found(&self, partition: Partition, layout: &Layout) {
        let (node, founders) = (&self.node, &layout.of(partition).now);
        let Some(rank) = founders.iter().position(|it| *it == node.config.node.id) else { return };
        let has_waited = |it: &Attended| it.since.elapsed() >= FOUNDER_WAIT * rank as u32;
        if let Some(group) = node.groups.replica(partition)
            && self.attended.get(&partition).is_some_and(has_waited)
            && node.voter.votes()
            && group.store.floor(partition).is_none()
            && !group.is_initialized().await
            && let Err(error) =
                group.initialize(founders.iter().map(|it| (*it, Peer::default())).collect()).await
        {
            let tenant = &node.config.source.tenant;
            tracing::warn!(event = "founding_waits", tenant, partition = partition.0, error);
        }
    }

    /// If the replica stays, the next look opens it again.
    async fn drop_replica(&mut self, group: Arc<Group>, floor: LogId) {
        let (partition, store) = (group.partition, group.store.clone());
        self.node.groups.put(partition, None);
        if let Some(attended) = self.attended.remove(&partition) {
            attended.stop.cancel();
            // A panic there was reported.
            let _ = attended.task.await;
        }
        group.close().await;
        drop(group);
        let until = Instant::now() + CLOSE_TIMEOUT;
        while store.is_in_use(partition) && Instant::now() < until {
            sleep(PAUSE / 20).await;
        }
        match store.drop_replica(partition, floor).await {
            Ok(true) => tracing::info!(event = "replica_dropped", partition = partition.0),
            Ok(false) => {}
            Err(error) => tracing::warn!(event = "replica_kept", partition = partition.0, %error),
        }
    }
}
