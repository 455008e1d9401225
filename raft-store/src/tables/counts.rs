//! Counts of what a partition holds. Each applied step updates them.

use engine::{DispatchState, Instance, Measure, Partition};
use serde::{Deserialize, Serialize};

use super::get;
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// What a partition holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Counts {
    /// Instances without an outcome.
    pub running: u64,
    /// Instances with an outcome.
    pub finished: u64,
    /// Open tasks.
    pub tasks: u64,
    /// Open jobs.
    pub jobs: u64,
    /// Armed timers.
    pub timers: u64,
    /// Open incidents.
    pub incidents: u64,
    /// Open subscriptions to messages, signals and conditions.
    pub subscriptions: u64,
    /// Open call activities.
    pub calls: u64,
    /// Parcels that are not delivered.
    pub parcels: u64,
    /// Dispatches that are not closed.
    pub dispatches: u64,
    /// Those of them that have no attempts left.
    pub dead_letters: u64,
}

impl Counts {
    /// The counts of one instance.
    pub(crate) fn of(instance: &Instance) -> Self {
        let finished = u64::from(instance.outcome().is_some());
        let incidents = instance.incidents().len() as u64;
        let parcels = instance.parcels().len() as u64;
        let dead =
            instance.dispatches().values().filter(|it| it.progress.state == DispatchState::Dead);
        let open = |measure| instance.activities().sum(measure) as u64;
        Self {
            running: u64::from(instance.has_started()) - finished,
            finished,
            tasks: open(Measure::Tasks),
            jobs: open(Measure::Jobs),
            timers: open(Measure::Timers),
            incidents,
            subscriptions: open(Measure::Subscriptions),
            calls: open(Measure::Calls),
            parcels,
            dispatches: instance.dispatches().len() as u64,
            dead_letters: dead.count() as u64,
        }
    }

    /// These counts after the counts of one instance changed from `before` to `after`.
    pub(crate) fn changed(&self, before: &Self, after: &Self) -> Self {
        let change = |all: u64, before: u64, after: u64| (all + after).saturating_sub(before);
        Self {
            running: change(self.running, before.running, after.running),
            finished: change(self.finished, before.finished, after.finished),
            tasks: change(self.tasks, before.tasks, after.tasks),
            jobs: change(self.jobs, before.jobs, after.jobs),
            timers: change(self.timers, before.timers, after.timers),
            incidents: change(self.incidents, before.incidents, after.incidents),
            subscriptions: change(self.subscriptions, before.subscriptions, after.subscriptions),
            calls: change(self.calls, before.calls, after.calls),
            parcels: change(self.parcels, before.parcels, after.parcels),
            dispatches: change(self.dispatches, before.dispatches, after.dispatches),
            dead_letters: change(self.dead_letters, before.dead_letters, after.dead_letters),
        }
    }
}

fn key(partition: Partition) -> RowKey {
    RowKey::new(partition, table::COUNTS)
}

/// A partition's counts.
pub(crate) fn counts(db: &Rows<'_>, partition: Partition) -> Result<Counts> {
    Ok(get(db, &key(partition))?.unwrap_or_default())
}

/// Stores a partition's counts.
pub(crate) fn put(db: &mut Rows<'_>, partition: Partition, counts: &Counts) {
    db.put(key(partition), codec::encode(counts));
}
