//! Counts the beats of a repeated duration. Each beat is computed from the start, and never from the
//! beat before it, so neither a short month nor a skipped hour shifts those that follow.

use jiff::Span;

use super::iso::{self, LocalTime};
use crate::key::Millis;

/// A start, which is beat 0, and the time between two beats.
pub(super) struct Beats {
    pub(super) start: LocalTime,
    pub(super) period: Span,
}

impl Beats {
    /// The time of a beat. None before 1970, and beyond the range of the calendar.
    pub(super) fn at(&self, beat: u64) -> Option<Millis> {
        u64::try_from(self.since_1970_ms(beat)?).ok().map(Millis)
    }

    /// The number of the first beat after a time.
    pub(super) fn first_after(&self, time: Millis) -> u64 {
        let time = i64::try_from(time.0).unwrap_or(i64::MAX);
        let has_passed = |beat: u64| self.since_1970_ms(beat).is_some_and(|at| at <= time);
        // All beats before `from` have passed, and `to` has not.
        let (mut from, mut to) = (0, 0);
        while has_passed(to) {
            (from, to) = (to + 1, to * 2 + 1);
        }
        while from < to {
            let middle = from + (to - from) / 2;
            if has_passed(middle) { from = middle + 1 } else { to = middle }
        }
        from
    }

    /// The start and the period as a timer keeps them. Hours need no start, because they don't shift.
    pub(super) fn rule(&self) -> String {
        match iso::has_days(self.period) {
            true => format!("{}/{}", self.start.clock, self.period),
            false => self.period.to_string(),
        }
    }

    fn since_1970_ms(&self, beat: u64) -> Option<i64> {
        let span = self.period.checked_mul(i64::try_from(beat).ok()?).ok()?;
        Some(self.start.after(span)?.as_millisecond())
    }
}
