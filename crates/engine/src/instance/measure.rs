//! What can be counted and found in an instance without looking at each of its parts.

use super::{Activity, ActivityState, Branch, Place, Region};
use crate::command::Variables;

/// A number that each activity, branch or region visit has. It is 0 where it does not apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Measure {
    /// Open tasks.
    Tasks,
    /// Open jobs.
    Jobs,
    /// Exclusive jobs that a worker has.
    ExclusiveLeased,
    /// Exclusive jobs that no worker has.
    ExclusiveWaiting,
    /// Continuations that have attempts left and no due time.
    Unscheduled,
    /// Armed timers.
    Timers,
    /// Open subscriptions.
    Subscriptions,
    /// Timers and subscriptions that watch an activity or a scope.
    Watchers,
    /// Open call activities.
    Calls,
    /// Open sub-processes.
    SubProcesses,
    /// Activities of parked branches.
    Parked,
    /// Places in a standing: open work items, activities that wait themselves, and branches at a
    /// join. Sub-processes do not count, because only the model knows if one waits.
    Waiting,
    /// Bytes of variables with their names.
    VariableBytes,
}

/// Number of measures.
pub(super) const MEASURES: usize = Measure::VariableBytes as usize + 1;

/// A part of an instance that has measures.
pub trait Measured {
    /// One measure of this part.
    fn measure(&self, measure: Measure) -> usize;
}

impl Measured for Activity {
    fn measure(&self, measure: Measure) -> usize {
        use ActivityState as State;
        usize::from(match (measure, &self.state) {
            (Measure::Waiting, State::Task(task)) => return task.open_items().count(),
            (Measure::Waiting, State::SubProcess { .. } | State::Compensation { .. }) => false,
            (Measure::ExclusiveLeased, State::Job(job)) => job.exclusive && job.lease.is_some(),
            (Measure::ExclusiveWaiting, State::Job(job)) => job.exclusive && job.lease.is_none(),
            (Measure::Unscheduled, State::Job(job)) => {
                job.continues.is_some() && job.retry_at.is_none() && job.attempts_left > 0
            }
            (Measure::Watchers, state) => state.host().is_some(),
            (Measure::Waiting, _)
            | (Measure::Tasks, State::Task(_))
            | (Measure::Jobs, State::Job(_))
            | (Measure::Timers, State::Timer(_))
            | (Measure::Subscriptions, State::Subscription(_))
            | (Measure::Calls, State::Call(_))
            | (Measure::SubProcesses, State::SubProcess { .. })
            | (Measure::Parked, State::Parked { .. }) => true,
            _ => false,
        })
    }
}

impl Measured for Branch {
    fn measure(&self, measure: Measure) -> usize {
        match (measure, self.at) {
            (Measure::Waiting, Place::Arrived(..)) => 1,
            (Measure::VariableBytes, _) => bytes_of(&self.locals),
            _ => 0,
        }
    }
}

impl Measured for Region {
    fn measure(&self, measure: Measure) -> usize {
        if measure == Measure::VariableBytes { bytes_of(&self.variables) } else { 0 }
    }
}

fn bytes_of(variables: &Variables) -> usize {
    variables.iter().map(|(name, value)| name.len() + value.size_bytes()).sum()
}
