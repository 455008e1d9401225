//! Metrics that say whether this node is well: its process, its disk, whom it reaches, and how far
//! it is behind. All of them are read at each scrape, and none waits for another node.

use std::fmt;
use std::sync::Arc;

use access::Tls;
use actors::ports::Clock;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::MetricType::{Counter, Gauge};
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use raft_store::{NodeId, Store};
use rustix::time::{ClockId, clock_gettime};

use cluster::disk::Disk;
use cluster::healing::Healing;
use cluster::node_reports::Accounts;
use cluster::peer::Links;
use cluster::raft::{Group, Groups};
use cluster::spans;

pub(crate) struct Vitals {
    pub(crate) node: NodeId,
    pub(crate) groups: Arc<Groups>,
    pub(crate) links: Arc<Links>,
    pub(crate) accounts: Arc<Accounts>,
    pub(crate) store: Arc<Store>,
    pub(crate) disk: Arc<Disk>,
    pub(crate) healing: Arc<Healing>,
    pub(crate) tls: Option<Arc<Tls>>,
}

impl fmt::Debug for Vitals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Vitals")
    }
}

type OfGroup = fn(&Vitals, &Group) -> f64;

const PARTITIONS: [(&str, &str, OfGroup); 2] = [
    (
        "partition_lag_entries",
        "Entries that the leader had a moment ago, and that are not applied here",
        Vitals::lag,
    ),
    (
        "timers_late_seconds",
        "How long the oldest due timer, lease or retry has waited",
        Vitals::late,
    ),
];

impl Vitals {
    /// What the leader has told is up to a second old, so a replica that keeps up has no lag.
    fn lag(&self, group: &Group) -> f64 {
        let heard = group.leader().and_then(|leader| self.accounts.heard_from(leader));
        let at = usize::from(group.partition.0);
        let last_index = heard.and_then(|it| Some(it.account.partitions.get(at)?.last_index));
        last_index.unwrap_or(0).saturating_sub(group.applied_index()) as f64
    }

    fn late(&self, group: &Group) -> f64 {
        let due = group.reader.next_due().ok().flatten();
        due.map_or(0, |due| self.accounts.clock.now().0.saturating_sub(due.0)) as f64 / 1e3
    }

    /// A value that this node does not know is left out.
    fn gauges(&self) -> [(&'static str, &'static str, Option<u64>); 12] {
        let (space, own) = (self.disk.space(), self.accounts.account());
        let others = self.links.all();
        let reached = others.iter().filter(|it| self.accounts.reaches(it.node())).count() + 1;
        let members = others.len() + 1;
        let certificate = self.tls.as_ref().map(|tls| tls.hours_left() * 3_600);
        let started = u64::try_from(own.started_at_ms / 1_000).ok();
        [
            ("nodes", "Nodes of the cluster, with this one", Some(members as u64)),
            ("nodes_reached", "Nodes that answer this one, and itself", Some(reached as u64)),
            (
                "node_damaged",
                "1 if a file of any tenant does not match its checksums",
                Some(own.more.is_damaged.into()),
            ),
            (
                "node_healing",
                "1 while the node fetches a sound copy, or waits for its restart",
                Some(self.healing.is_at_work().into()),
            ),
            (
                "node_healings",
                "Attempts of the node to heal in the last 24 hours, for all tenants",
                Some(self.healing.attempts.recent() as u64),
            ),
            (
                "tenants_missing",
                "Tenants that other nodes have and this one lacks",
                Some(self.links.members.missing_tenants().len() as u64),
            ),
            ("node_started_seconds", "When the node started, since 1970", started),
            ("disk_bytes", "Size of the data disk", space.map(|it| it.bytes)),
            ("disk_free_bytes", "Free space of the data disk", space.map(|it| it.free_bytes)),
            ("disk_full", "1 while writes are refused", Some(self.disk.is_full().into())),
            ("memory_bytes", "Resident memory of the process, for all tenants", resident_bytes()),
            (
                "certificate_left_seconds",
                "Time until a certificate of this node expires; only with TLS",
                certificate,
            ),
        ]
    }
}

fn resident_bytes() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let resident = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    Some(resident.split_whitespace().next()?.parse::<u64>().ok()? * 1_024)
}

impl Collector for Vitals {
    fn encode(&self, mut encoder: DescriptorEncoder) -> fmt::Result {
        let about =
            [("node", self.node.to_string()), ("version", env!("CARGO_PKG_VERSION").into())];
        let help = "Always 1; the labels have the number of this node and its version";
        let mut family = encoder.encode_descriptor("node_build", help, None, Gauge)?;
        ConstGauge::new(1_u64).encode(family.encode_family(&about)?)?;
        for (name, help, value) in PARTITIONS {
            let mut family = encoder.encode_descriptor(name, help, None, Gauge)?;
            for group in &self.groups.steady_replicas() {
                let labels = [("partition", group.partition.0)];
                ConstGauge::new(value(self, group)).encode(family.encode_family(&labels)?)?;
            }
        }
        for (name, help, value) in self.gauges() {
            let metric = encoder.encode_descriptor(name, help, None, Gauge)?;
            if let Some(value) = value {
                ConstGauge::new(value).encode(metric)?;
            }
        }
        let cpu = clock_gettime(ClockId::ProcessCPUTime);
        let synced = self.store.figures().log_sync_us as f64 / 1e6;
        for (name, help, value) in [
            (
                "cpu_seconds",
                "CPU time of the process, for all tenants",
                cpu.tv_sec as f64 + cpu.tv_nsec as f64 / 1e9,
            ),
            (
                "log_fsync_seconds",
                "Time of all synced writes of the Raft log; divide it by their number",
                synced,
            ),
            ("spans_sent", "Spans that the collector has taken", spans::sent() as f64),
            ("spans_dropped", "Spans that were lost", spans::dropped() as f64),
        ] {
            let metric = encoder.encode_descriptor(name, help, None, Counter)?;
            ConstCounter::new(value).encode(metric)?;
        }
        Ok(())
    }
}
