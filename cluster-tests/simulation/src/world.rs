//! What all parts of one seed share: its time, its random numbers, its network and its notes.
//!
//! Only one thread uses it. The lock is there because tasks must be `Send`.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use raft_store::NodeId;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::growth::Growth;
use crate::ledger::Ledger;
use crate::network::Network;
use crate::report::{Report, Violation};

/// Cloning it gives the same world.
#[derive(Clone)]
pub(crate) struct World(Arc<Mutex<Inner>>);

pub(crate) struct Inner {
    /// Virtual time since the seed began.
    pub(crate) now_ms: u64,
    /// Faults happen until this time. It is 0 before they begin.
    pub(crate) faults_end_ms: u64,
    /// The endpoint fails until this time.
    pub(crate) endpoint_down_until_ms: u64,
    /// The number that the cluster was founded with.
    pub(crate) partitions: u16,
    pub(crate) growth: Growth,
    /// The nodes that callers try.
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) network: Network,
    pub(crate) ledger: Ledger,
    random: StdRng,
    report: Report,
    diary: DefaultHasher,
    is_verbose: bool,
}

impl World {
    pub(crate) fn new(seed: u64, is_verbose: bool, grows: bool) -> Self {
        let mut random = StdRng::seed_from_u64(seed);
        let (fewer, more) = if grows { (5, 6) } else { (3, 5) };
        let nodes = Vec::from_iter(1..=if random.random_bool(0.6) { fewer } else { more });
        let partitions = random.random_range(2..=3);
        let has_zones = grows && random.random_bool(0.3);
        Self(Arc::new(Mutex::new(Inner {
            now_ms: 0,
            faults_end_ms: 0,
            endpoint_down_until_ms: 0,
            partitions,
            growth: Growth::new(&nodes, partitions, grows, has_zones),
            nodes,
            network: Network::default(),
            ledger: Ledger::default(),
            random,
            report: Report::default(),
            diary: DefaultHasher::new(),
            is_verbose,
        })))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sleeps for some of these milliseconds.
    pub(crate) async fn sleep(&self, span_ms: Range<u64>) {
        let span = Duration::from_millis(self.lock().within(span_ms));
        tokio::time::sleep(span).await;
    }
}

impl Inner {
    pub(crate) fn has_faults(&self) -> bool {
        self.now_ms < self.faults_end_ms
    }

    pub(crate) fn within(&mut self, range: Range<u64>) -> u64 {
        self.random.random_range(range)
    }

    pub(crate) fn chance(&mut self, probability: f64) -> bool {
        self.random.random_bool(probability)
    }

    /// One of these, if there is any.
    pub(crate) fn pick<T: Clone>(&mut self, all: &[T]) -> Option<T> {
        (!all.is_empty()).then(|| all[self.random.random_range(0..all.len())].clone())
    }

    pub(crate) fn any_node(&mut self) -> NodeId {
        self.nodes[self.random.random_range(0..self.nodes.len())]
    }

    pub(crate) fn any_partition(&mut self) -> engine::Partition {
        engine::Partition(self.random.random_range(0..self.growth.layout.partitions()))
    }

    /// Adds a line to the diary.
    pub(crate) fn note(&mut self, line: &str) {
        (self.now_ms, line).hash(&mut self.diary);
        if self.is_verbose {
            eprintln!("{:>6} {line}", self.now_ms);
        }
    }

    pub(crate) fn count(&mut self, name: &str, more: u64) {
        *self.report.counts.entry(name.to_owned()).or_default() += more;
    }

    pub(crate) fn violate(&mut self, violation: Violation, text: String) {
        self.note(&format!("{violation:?}: {text}"));
        self.report.violate(violation, text);
    }

    pub(crate) fn has_violations(&self) -> bool {
        !self.report.violations.is_empty()
    }

    pub(crate) fn report(&self) -> Report {
        Report { digest: self.diary.finish(), ..self.report.clone() }
    }
}
