//! What a search remembers: sets of requests that have gone the same way, and which of them were explored.

use std::rc::Rc;

use super::acts::Act;
use super::bits::Bits;
use super::findings::Cost;
use super::stage::Outlook;

/// Some requests that have gone the same way.
#[derive(Clone)]
pub(super) struct Attempt {
    /// The state before the last act. None for a start.
    pub(super) from: Option<(usize, Act)>,
    /// The options of each axis.
    pub(super) sets: Vec<Bits>,
    pub(super) course: Course,
    /// True if they were divided from others in this act.
    pub(super) is_rest: bool,
}

/// Where requests stand with their detours.
#[derive(Clone, Copy, Default)]
pub(super) struct Course {
    /// A change that is still to come is counted already.
    pub(super) detours: u8,
    /// The axis whose values are still to change.
    pub(super) focus: Option<usize>,
    /// True if the request was returned for that change.
    pub(super) is_due: bool,
    /// True if a deadline has escalated. Further ones are no detour.
    pub(super) has_escalated: bool,
    /// The axis whose values have changed, and its option at the start.
    pub(super) changed: Option<(usize, usize)>,
}

pub(super) struct State {
    pub(super) attempt: Attempt,
    pub(super) moves: usize,
    pub(super) print: u128,
    pub(super) outlook: Rc<Outlook>,
    pub(super) is_watched: bool,
    /// The tasks that its requests could go back to. Once it is known that an earlier state covers all
    /// else, only those that no such state had.
    pub(super) passed: Bits,
    pub(super) is_covered: bool,
}

/// The states with one fingerprint that were explored.
#[derive(Default)]
pub(super) struct Seen {
    /// The sets of each, with all options that look the same ahead.
    pub(super) covers: Vec<Vec<Bits>>,
    pub(super) passed: Bits,
}

impl Attempt {
    /// The options with which the one request that is played has started.
    pub(super) fn witness(&self) -> Vec<usize> {
        let mut options = Vec::from_iter(self.sets.iter().map(Bits::first));
        self.course.changed.into_iter().for_each(|(axis, option)| options[axis] = option);
        options
    }

    pub(super) fn cost(&self, moves: usize) -> Cost {
        (self.course.detours - u8::from(self.course.focus.is_some() && !self.course.is_due), moves)
    }
}

impl State {
    /// Some of its requests, and all that look the same ahead.
    pub(super) fn widened(&self, sets: &[Bits]) -> Vec<Bits> {
        let alike = &self.outlook.alike[usize::from(self.is_watched)];
        sets.iter().zip(alike).map(|(set, it)| it.widened(set)).collect()
    }
}

impl Seen {
    pub(super) fn covers(&self, sets: &[Bits]) -> bool {
        self.covers.iter().any(|cover| sets.iter().zip(cover).all(|(set, it)| set.is_within(it)))
    }
}
