//! Connects the actors to the log and to the other partitions, for one leadership.

use std::sync::Arc;

use actors::PartitionHandle;
use actors::ports::{Committed, Log, Outside, Peers, Ports, ProposeError, StoreError};
use actors::request::{Answer, Ask, Failure, Install};
use engine::{Command, Digest, Key, Partition, RECORD_BYTES_MAX, Record};
use futures::future::BoxFuture;
use openraft::async_runtime::WatchReceiver;
use opentelemetry::trace::SpanKind;
use raft_store::{
    FIRST_LEVEL, LeaderId, Level, LogId, NotCommitted, Payload, Proposer, Release, Unreadable,
};
use tokio::time::Instant;

use crate::metrics::Metrics;
use api::access::apps::AppsHere;
use cluster::config::Config;
use cluster::raft::Group;
use cluster::router::{Pause, Router};
use cluster::spans::Span;
use reads::store::GroupStore;

/// Starts the actors of one leadership of a group.
///
/// # Errors
/// If the supervisor can't be started.
pub(crate) fn spawn_actors(
    group: &Arc<Group>,
    router: &Arc<Router>,
    metrics: &Arc<Metrics>,
    config: &Config,
    outside: Arc<dyn Outside>,
    apps: Arc<AppsHere>,
) -> Result<PartitionHandle, actors::SpawnError> {
    let leader = group.raft.server_metrics().borrow_watched().vote.leader_id;
    let ports = Ports {
        log: Arc::new(GroupLog {
            group: group.clone(),
            metrics: metrics.clone(),
            pause: router.pause.clone(),
            apps,
            leader,
            proposer: Proposer::spawn(group.raft.clone(), leader),
        }),
        store: Arc::new(GroupStore(group.reader.clone())),
        clock: router.accounts.clock.clone(),
        peers: Arc::new(Cluster(router.clone())),
        outside,
        models: router.reads.models.clone(),
    };
    let options = actors::Options {
        inflight_requests_max: usize::try_from(config.limits.in_flight_max).unwrap_or(usize::MAX),
        request_kept_ms: config.limits.requests_kept_hours * 60 * 60 * 1_000,
        ..actors::Options::default()
    };
    PartitionHandle::spawn(group.partition, ports, options)
}

/// The log of one group during one leadership.
struct GroupLog {
    group: Arc<Group>,
    metrics: Arc<Metrics>,
    pause: Arc<Pause>,
    apps: Arc<AppsHere>,
    leader: LeaderId,
    proposer: Proposer,
}

impl GroupLog {
    /// Every record comes through here. The level never falls, so it still holds when the record is applied.
    fn allows(&self, needed: Level) -> Result<(), ProposeError> {
        if needed == FIRST_LEVEL {
            return Ok(());
        }
        match self.group.reader.level() {
            Ok(level) if level >= needed => Ok(()),
            Ok(level) => Err(ProposeError::LevelTooLow { needed, level }),
            Err(error) => Err(ProposeError::Unknown(error.to_string())),
        }
    }
}

impl Log for GroupLog {
    fn earlier_digest(&self, instance: Key, command: &Command) -> Option<Digest> {
        earlier::format4::digest_of_command(instance, command)
    }

    fn propose(&self, record: Record) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        let (payload, span) = (Payload::of(&record), span_of(self.group.partition, &record));
        let needed = (Release::this().level_of)(&record);
        Box::pin(async move {
            self.allows(needed)?;
            let payload = payload.map_err(unwritten)?;
            self.pause.passed().await;
            let started = Instant::now();
            let proposed = self.proposer.propose(payload).await;
            match (span, &proposed) {
                (Some(mut span), Ok((at, _))) => span.set("quorate.position", at.cast_signed()),
                (Some(mut span), Err(_)) => span.fail(),
                (None, _) => {}
            }
            let (position, applied) = proposed.map_err(|error| match error {
                NotCommitted::NotLeader(leader) => ProposeError::NotLeader { leader },
                NotCommitted::Unknown(why) => ProposeError::Unknown(why),
            })?;
            self.metrics.commit_seconds.observe(started.elapsed().as_secs_f64());
            Ok(Committed { applied, position })
        })
    }

    fn barrier(&self) -> BoxFuture<'_, Result<u64, ProposeError>> {
        Box::pin(async move {
            self.apps.known().await;
            let reached: LogId = self.group.barrier.pass().await?;
            if reached.leader_id != self.leader {
                return Err(ProposeError::NotLeader { leader: Some(reached.leader_id.node_id) });
            }
            Ok(reached.index)
        })
    }
}

/// The span of a commit. It says where the facts stand in the trace of their instance.
fn span_of(partition: Partition, record: &Record) -> Option<Span> {
    let mut span = Span::child("commit", SpanKind::Internal)?;
    span.set("quorate.partition", i64::from(partition.0));
    if let Record::Batch(batch) = record {
        span.set("quorate.instance", batch.instance.to_string());
        span.set("quorate.base_revision", batch.base_revision.cast_signed());
        span.set("quorate.facts", batch.events.len() as i64);
    }
    Some(span)
}

/// The error for a record that was not written because it could not be read back.
fn unwritten(error: Unreadable) -> ProposeError {
    match error {
        Unreadable::TooLarge { bytes } => {
            ProposeError::TooLarge { bytes, bytes_max: RECORD_BYTES_MAX }
        }
        Unreadable::Damaged(why) => ProposeError::NotStorable(why.to_string()),
    }
}

struct Cluster(Arc<Router>);

impl Peers for Cluster {
    fn partitions(&self) -> u16 {
        self.0.config.cluster.partitions
    }

    fn planned_partitions(&self) -> Result<u16, StoreError> {
        self.0.groups.refresh().map(|it| it.planned()).map_err(|it| StoreError(it.to_string()))
    }

    fn open_partitions(&self) -> BoxFuture<'_, Result<u16, Failure>> {
        Box::pin(async { Ok(self.0.newest_layout().await?.partitions()) })
    }

    fn install(&self, partition: Partition, install: Install) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async move {
            match self.0.ask_partition(partition, Ask::Install(install)).await {
                Ok(_) => Ok(()),
                Err(failure) => Err(format!("{failure:?}")),
            }
        })
    }

    fn ask(&self, partition: Partition, ask: Ask) -> BoxFuture<'_, Result<Answer, Failure>> {
        Box::pin(self.0.ask_partition(partition, ask))
    }
}
