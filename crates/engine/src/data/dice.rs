//! The numbers of which `uuid()` and `random number()` make their values.
//!
//! A step is decided again after a handler was asked about it, and must then give the same values. So
//! nothing here depends on the revision, or on ids that the step gives out.

use std::cell::Cell;

use crate::element::repetition;
use crate::instance::Instance;
use crate::key::{LocalId, Millis};

/// Counts the draws of one step.
pub(crate) struct Dice {
    /// The revision before the step, and the first id that it could give out.
    before: (u64, LocalId),
    drawn: Cell<u64>,
}

impl Dice {
    pub(crate) fn new(before: &Instance) -> Self {
        Self { before: (before.revision(), before.next_id()), drawn: Cell::new(0) }
    }

    /// The numbers for one call. The instance, the time and the count tell nearly all calls apart. The
    /// others do so for steps within one millisecond.
    pub(crate) fn draw(&self, state: &Instance, branch: Option<LocalId>, now: Millis) -> Vec<u64> {
        let (revision, first_id) = self.before;
        let run = branch.and_then(|branch| {
            let (activity, _) = repetition::loop_of(state, branch)?;
            Some(repetition::state_of(state, activity)?.done)
        });
        vec![
            state.key().0,
            now.0,
            self.drawn.replace(self.drawn.get() + 1),
            branch.filter(|it| *it < first_id).map_or(0, |it| it.0.into()),
            run.map_or(0, u64::from),
            state.visits_on_paths() as u64,
            state.last_change_until(revision),
        ]
    }
}
