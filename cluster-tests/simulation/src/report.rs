//! What one seed found, and the table for many.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Most violations of one kind that a seed tells.
const TOLD_MAX: usize = 3;

/// A promise that was broken.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Violation {
    /// Something was acknowledged or read, and the history does not have it.
    Lost,
    /// One request took effect twice, or its repeat got another answer.
    Doubled,
    /// A command stands before something that was known when it was sent.
    Reordered,
    /// The history has something that was refused, or that nobody asked for.
    Unasked,
    /// A read shows less than was known when it was sent.
    StaleRead,
    /// Two replicas have different rows after the same entry.
    Diverged,
    /// An instance or the cluster does not come to its end after the faults.
    Stuck,
    /// A timer fired before its time.
    EarlyTimer,
    /// A join went on twice, or without one of its branches.
    WrongJoin,
    /// A vote passed without enough approvals.
    WrongVote,
    /// A handler was called under another key than that of its dispatch, or one key had two contents.
    WrongKey,
    /// The payments, refunds and reservations of an order are not what its outcome says.
    WrongLedger,
    /// A copy that is made from the events differs from its instance.
    WrongCopy,
    /// A record was proposed that the level of its partition does not allow.
    AboveLevel,
    /// A removed node still votes, a replica lacks what all must have, or a dropped one has left rows.
    Misplaced,
    /// A node ended itself, or refused to start.
    NodeStopped,
    /// Some code panicked.
    Panic,
}

/// The result of one seed.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Report {
    /// Digest of the diary: every packet, fault and answer, and the rows.
    pub(crate) digest: u64,
    pub(crate) counts: BTreeMap<String, u64>,
    pub(crate) violations: Vec<(Violation, String)>,
}

impl Report {
    pub(crate) fn violate(&mut self, violation: Violation, text: String) {
        if self.violations.iter().filter(|(found, _)| *found == violation).count() < TOLD_MAX {
            self.violations.push((violation, text));
        }
    }
}

/// The results of seeds that follow each other.
#[derive(Default)]
pub(crate) struct Totals {
    first: u64,
    seeds: u64,
    digest: DefaultHasher,
    counts: BTreeMap<String, u64>,
    violations: Vec<String>,
}

impl Totals {
    pub(crate) fn new(first: u64) -> Self {
        Self { first, ..Self::default() }
    }

    pub(crate) fn add(&mut self, arguments: &str, report: Report) {
        self.seeds += 1;
        report.digest.hash(&mut self.digest);
        for (name, count) in report.counts {
            *self.counts.entry(name).or_default() += count;
        }
        let told = |(violation, text)| format!("`simulation {arguments}`: {violation:?}: {text}");
        self.violations.extend(report.violations.into_iter().map(told));
    }

    pub(crate) fn has_failed_seed(&self) -> bool {
        !self.violations.is_empty()
    }

    /// The violations. Without any, the kinds of operations that were too rare to prove anything.
    pub(crate) fn problems(&self, needed: Vec<String>) -> Vec<String> {
        if self.has_failed_seed() {
            return self.violations.clone();
        }
        let too_few = |name: String| {
            let count = self.counts.get(&name).copied().unwrap_or(0);
            (count < self.seeds).then(|| format!("{name}: {count}, less than one for each seed"))
        };
        needed.into_iter().filter_map(too_few).collect()
    }

    /// The counts, in Markdown.
    pub(crate) fn table(&self, took: Duration) -> String {
        let Self { first, seeds, .. } = self;
        let per_hour = u128::from(*seeds) * 3_600_000 / took.as_millis().max(1);
        let mut table = format!(
            "| simulation | |\n|---|---|\n| seeds | {seeds}, from {first} |\n\
             | seeds per hour, one at a time | {per_hour} |\n| digest | {:016x} |\n\
             | violations | {} |\n",
            self.digest.finish(),
            self.violations.len(),
        );
        table.extend(self.counts.iter().map(|(name, count)| format!("| {name} | {count} |\n")));
        table
    }
}
