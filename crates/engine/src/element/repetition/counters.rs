//! The numbers of a loop's runs, as its expressions read them.

use expr::Value;

use super::{runs_made, state_of};
use crate::command::Variables;
use crate::instance::Instance;
use crate::key::LocalId;

/// The numbers if `done` runs have ended, under the names that files of Camunda 7, Flowable and Activiti use, and of
/// Camunda 8.
pub(crate) fn counters(state: &Instance, activity: LocalId, done: u32) -> Variables {
    let made = runs_made(state, activity);
    let total = state_of(state, activity).and_then(|found| found.plan.total).unwrap_or(made);
    of_runs(total, made, done)
}

pub(crate) fn of_runs(total: u32, made: u32, done: u32) -> Variables {
    let active = made.saturating_sub(done);
    let pairs = [
        ("nrOfInstances", total),
        ("nrOfActiveInstances", active),
        ("nrOfCompletedInstances", done),
        ("numberOfInstances", total),
        ("numberOfActiveInstances", active),
        ("numberOfCompletedInstances", done),
        ("numberOfTerminatedInstances", 0),
    ];
    pairs.map(|(name, count)| (name.into(), Value::from(i64::from(count)))).into()
}
