//! Counts and measurements of the node, as text for Prometheus. Ids are never labels.

mod vitals;

pub(crate) use vitals::Vitals;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use endpoints::EndpointFigures;
use openraft::ServerState;
use openraft::async_runtime::WatchReceiver;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeLabelSet, EncodeMetric};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::{ConstCounter, Counter};
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;
use raft_store::Store;

use crate::logging::lines_dropped;
use api::overload::Class;
use cluster::outside::NodeOutside;
use cluster::raft::{Group, Groups, Voter};
use reads::clock::ClusterClock;

/// Labels of a request.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct Operation {
    operation: &'static str,
    code: String,
}

/// Label of the duration of a request.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Timed {
    operation: &'static str,
}

/// Values that the node counts while it works. Values that can be read elsewhere are read at each
/// scrape.
pub(crate) struct Metrics {
    requests: Family<Operation, Counter>,
    request_seconds: Family<Timed, Histogram, fn() -> Histogram>,
    turned_away: Family<[(&'static str, &'static str); 1], Counter>,
    pub(crate) commit_seconds: Histogram,
}

/// Buckets from 100 µs to 13 s.
fn seconds() -> Histogram {
    Histogram::new(exponential_buckets(0.000_1, 2.0, 18))
}

impl Metrics {
    /// Starts with all counts at zero.
    pub(crate) fn new() -> Self {
        let turned_away = Family::<_, Counter>::default();
        for class in [Class::Completion, Class::Start, Class::Read] {
            turned_away.get_or_create(&[("class", class.name())]).inc_by(0);
        }
        Self {
            turned_away,
            requests: Family::default(),
            request_seconds: Family::new_with_constructor(seconds),
            commit_seconds: seconds(),
        }
    }

    /// Counts one request of a client.
    pub(crate) fn request(
        &self,
        operation: &'static str,
        class: Class,
        code: &str,
        took: Duration,
    ) {
        if code == "OVERLOADED" {
            self.turned_away.get_or_create(&[("class", class.name())]).inc();
        }
        let labels = Operation { operation, code: code.to_owned() };
        self.requests.get_or_create(&labels).inc();
        self.request_seconds.get_or_create(&Timed { operation }).observe(took.as_secs_f64());
    }

    /// The registry of one node.
    pub(crate) fn registry(
        &self,
        groups: Arc<Groups>,
        store: Arc<Store>,
        clock: Arc<ClusterClock>,
        voter: Arc<Voter>,
        outside: Arc<NodeOutside>,
    ) -> Registry {
        let mut registry = Registry::with_prefix("quorate");
        registry.register(
            "requests",
            "Requests of clients, by operation and code",
            self.requests.clone(),
        );
        registry.register(
            "request_seconds",
            "Time to answer a request",
            self.request_seconds.clone(),
        );
        let turned_away = self.turned_away.clone();
        let help = "Requests that got OVERLOADED, by their class: completion, start or read";
        registry.register("requests_turned_away", help, turned_away);
        let commits = self.commit_seconds.clone();
        registry.register("commit_seconds", "Time to commit and apply one record", commits);
        registry.register_collector(Box::new(NodeState { groups, store, clock, voter, outside }));
        registry
    }
}

/// Reads the state of the node at each scrape.
struct NodeState {
    groups: Arc<Groups>,
    store: Arc<Store>,
    clock: Arc<ClusterClock>,
    voter: Arc<Voter>,
    outside: Arc<NodeOutside>,
}

impl std::fmt::Debug for NodeState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("NodeState")
    }
}

type Value = fn(&Sample) -> u64;

/// The state of one group at one moment.
struct Sample {
    partition: String,
    term: u64,
    leads: bool,
    has_leader: bool,
    last_index: u64,
    applied_index: u64,
    counts: raft_store::Counts,
    actors: actors::Figures,
    found: cluster::raft::Comparison,
    level: u64,
    log_bytes: u64,
    removal_backlog: u64,
    removed: u64,
}

impl Sample {
    fn of(group: &Group) -> Self {
        // This comes before the metrics are borrowed. A second borrow at that time could wait for
        // ever.
        let has_leader = group.leader_at_work().is_some();
        let found = group.findings.found().clone();
        let raft = group.raft.metrics();
        let now = raft.borrow_watched();
        Self {
            partition: group.partition.0.to_string(),
            term: now.current_term,
            leads: now.state == ServerState::Leader,
            has_leader,
            last_index: now.last_log_index.unwrap_or(0),
            applied_index: group.applied_index(),
            counts: group.reader.counts().unwrap_or_default(),
            actors: group.actors().map(|actors| actors.figures()).unwrap_or_default(),
            found,
            level: group.reader.level().unwrap_or_default().into(),
            log_bytes: group.log_bytes(),
            removal_backlog: group.removal.backlog.load(Ordering::Relaxed),
            removed: group.removal.removed.load(Ordering::Relaxed),
        }
    }
}

const GAUGES: [(&str, &str, Value); 28] = [
    ("partition_term", "Raft term; if it grows, there were elections", |s| s.term),
    ("partition_is_leader", "1 if this node leads the partition", |s| s.leads.into()),
    ("partition_has_leader", "1 if a leader is at work", |s| s.has_leader.into()),
    ("partition_last_index", "Last index in the log", |s| s.last_index),
    (
        "partition_applied_index",
        "Last index applied; the rest of the log is work not yet applied",
        |s| s.applied_index,
    ),
    ("partition_level", "Upgrade level, which says what may be written", |s| s.level),
    ("partition_log_bytes", "Bytes of the entries in the log", |s| s.log_bytes),
    ("partition_compared_index", "Newest index at which another replica was compared", |s| {
        s.found.compared.values().map(|it| it.0).max().unwrap_or(0)
    }),
    ("partition_replicas_differing", "Other replicas whose rows differ from these", |s| {
        s.found.differing().count() as u64
    }),
    ("partition_disputed", "1 if replicas differ and no majority decides it", |s| {
        s.found.is_disputed.into()
    }),
    (
        "removal_backlog",
        "Finished instances whose time is over, counted by the leader up to about 10,000",
        |s| s.removal_backlog,
    ),
    ("instances_running", "Instances without an outcome", |s| s.counts.running),
    ("instances_finished", "Instances with an outcome", |s| s.counts.finished),
    ("tasks_open", "Open tasks", |s| s.counts.tasks),
    ("jobs_open", "Open jobs", |s| s.counts.jobs),
    ("timers_armed", "Armed timers", |s| s.counts.timers),
    ("incidents_open", "Open incidents", |s| s.counts.incidents),
    ("subscriptions_open", "Open subscriptions", |s| s.counts.subscriptions),
    ("calls_open", "Open call activities", |s| s.counts.calls),
    (
        "parcels_open",
        "Messages between calling and called instances that are not delivered yet",
        |s| s.counts.parcels,
    ),
    ("dispatches_open", "Dispatches that are not closed", |s| s.counts.dispatches),
    (
        "dispatches_dead",
        "Dead letters: open dispatches without attempts left. Each needs a person",
        |s| s.counts.dead_letters,
    ),
    ("instances_live", "Instances that the leader holds in memory", |s| s.actors.live_instances),
    ("instances_quarantined", "Instances in quarantine", |s| s.actors.quarantined),
    ("requests_in_flight", "Requests in flight", |s| s.actors.inflight_requests),
    ("requests_in_flight_bytes", "Bytes of requests in flight", |s| s.actors.inflight_bytes),
    ("polls_parked", "Long polls that wait for jobs", |s| s.actors.parked_polls),
    ("leadership_overloads", "Requests turned away in this leadership", |s| s.actors.overloads),
];

const COUNTERS: [(&str, &str, Value); 7] = [
    ("instances_removed", "Finished instances that this node has removed since its start", |s| {
        s.removed
    }),
    ("steps", "Steps decided, from the start of the leadership", |s| s.actors.steps),
    ("rejections", "Commands refused by the engine", |s| s.actors.rejections),
    ("instance_loads", "Instances loaded from the store", |s| s.actors.loads),
    ("instance_panics", "Panics of instance actors", |s| s.actors.panics),
    ("wakeups", "Due timers and leases carried out", |s| s.actors.fired),
    ("jobs_leased", "Jobs leased", |s| s.actors.leases),
];

type OfEndpoint = fn(&EndpointFigures) -> f64;

const ENDPOINTS: [(&str, &str, MetricType, OfEndpoint); 6] = [
    ("endpoint_answers", "Calls of this node that were answered", MetricType::Counter, |it| {
        it.answered as f64
    }),
    ("endpoint_failures", "Calls of this node that failed", MetricType::Counter, |it| {
        it.failed as f64
    }),
    (
        "endpoint_turned_away",
        "Calls that were not made because of the circuit breaker or the limit",
        MetricType::Counter,
        |it| it.turned_away as f64,
    ),
    ("endpoint_seconds", "Time of all calls", MetricType::Counter, |it| it.seconds),
    ("endpoint_calls_under_way", "Calls under way", MetricType::Gauge, |it| it.under_way as f64),
    ("endpoint_breaker_open", "1 while the circuit breaker is open", MetricType::Gauge, |it| {
        it.open_breakers as f64
    }),
];

fn encode_endpoints(
    encoder: &mut DescriptorEncoder,
    all: &[(String, EndpointFigures)],
) -> std::fmt::Result {
    for (name, help, kind, value) in ENDPOINTS {
        let mut family = encoder.encode_descriptor(name, help, None, kind)?;
        for (endpoint, figures) in all {
            let labels = [("endpoint", endpoint.as_str())];
            match kind {
                MetricType::Counter => {
                    ConstCounter::new(value(figures)).encode(family.encode_family(&labels)?)?
                }
                _ => ConstGauge::new(value(figures)).encode(family.encode_family(&labels)?)?,
            }
        }
    }
    Ok(())
}

impl Collector for NodeState {
    fn encode(&self, mut encoder: DescriptorEncoder) -> Result<(), std::fmt::Error> {
        let samples: Vec<Sample> =
            self.groups.replicas().iter().map(|group| Sample::of(group)).collect();
        for (name, help, value) in GAUGES {
            let mut family = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
            for sample in &samples {
                let labels = [("partition", sample.partition.as_str())];
                ConstGauge::new(value(sample)).encode(family.encode_family(&labels)?)?;
            }
        }
        for (name, help, value) in COUNTERS {
            let mut family = encoder.encode_descriptor(name, help, None, MetricType::Counter)?;
            for sample in &samples {
                let labels = [("partition", sample.partition.as_str())];
                ConstCounter::new(value(sample)).encode(family.encode_family(&labels)?)?;
            }
        }
        encode_endpoints(&mut encoder, &self.outside.connections.figures())?;
        let store = self.store.figures();
        let (queued, dropped) = (store.log_queue_depth as u64, lines_dropped());
        let totals = [
            ("log_fsyncs", "Synced writes of the Raft log", store.log_syncs),
            ("log_entries", "Entries written to the log", store.log_entries),
            ("log_bytes", "Bytes written to the log", store.log_bytes),
            ("state_entries", "Entries applied", store.state_entries),
            ("state_flushes", "Flushes of the state", store.state_flushes),
            (
                "logging_lines_dropped",
                "Log lines that were lost because they could not be written fast enough",
                dropped,
            ),
        ];
        for (name, help, value) in totals {
            let metric = encoder.encode_descriptor(name, help, None, MetricType::Counter)?;
            ConstCounter::new(value).encode(metric)?;
        }
        let now = [
            ("log_queue_depth", "Log writes that wait for the writer", queued),
            (
                "node_votes",
                "1 if this node votes; 0 while it starts, or catches up after a loss of data",
                self.voter.votes().into(),
            ),
        ];
        for (name, help, value) in now {
            let metric = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
            ConstGauge::new(value).encode(metric)?;
        }
        let clock = encoder.encode_descriptor(
            "clock_ahead_seconds",
            "How far this machine's clock is ahead of the cluster's time",
            None,
            MetricType::Gauge,
        )?;
        ConstGauge::new(self.clock.ahead_ms() as f64 / 1_000.0).encode(clock)
    }
}
