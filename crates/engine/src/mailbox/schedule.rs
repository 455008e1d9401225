//! Finds the times at which the timer start events of a definition fire.

use bpmn::{ElementKind, Trigger};

use super::facts::StartTimer;
use super::starts::problem;
use crate::data::clock::{OnlyTime, as_time};
use crate::data::evaluate;
use crate::directory::Calendar;
use crate::key::Millis;
use crate::limits::Limits;
use crate::model::{Model, ModelProblem};
use crate::time::schedule::{Present, Schedule};
use crate::time::timer;

/// The timer start events of a definition, from `now` on. Expressions are evaluated without
/// variables, because there is no instance yet. `level` is that of the partition that keeps them.
///
/// # Errors
/// If a text can't be evaluated or is no date, duration or cycle.
pub fn timers_of(
    model: &Model,
    limits: &Limits,
    now: Millis,
    calendar: &Calendar,
    level: u32,
) -> Result<Vec<StartTimer>, Vec<ModelProblem>> {
    let present = Present { now, calendar, level };
    let time = OnlyTime { now, time_zone: &calendar.time_zone };
    let (mut timers, mut problems) = (Vec::new(), Vec::new());
    for element in model.definition().elements.iter().filter(|element| element.parent.is_none()) {
        let ElementKind::StartEvent(start) = &element.kind else { continue };
        for trigger in &start.triggers {
            let Trigger::Timer(timer) = trigger else { continue };
            let source = timer::source_of(timer);
            let text = evaluate::text_over_nothing(model, limits, source, &time, as_time);
            match text.and_then(|text| present.first_firing(timer, &text)) {
                Ok(schedule) => timers.push(StartTimer::of(element.id.clone(), schedule)),
                Err(why) => problems.push(problem(element, why)),
            }
        }
    }
    if problems.is_empty() { Ok(timers) } else { Err(problems) }
}

/// The next firing of a timer after one that was done at `now`. None if that was the last. Firings
/// that were missed because no node was running are skipped.
#[must_use]
pub fn next_firing(fired: &StartTimer, now: Millis) -> Option<StartTimer> {
    let StartTimer { element, due, repeats_left, every } = fired.clone();
    let next = Schedule { due, repeats_left, every }.after(now.max(due)).ok()??;
    Some(StartTimer::of(element, next))
}

impl StartTimer {
    fn of(element: String, schedule: Schedule) -> Self {
        let Schedule { due, repeats_left, every } = schedule;
        Self { element, due, repeats_left, every }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn timer(repeats_left: Option<u32>) -> StartTimer {
        let every = Some("PT1S".to_owned());
        StartTimer { element: "s".to_owned(), due: Millis(10_000), repeats_left, every }
    }

    #[test]
    fn a_cycle_goes_on_until_its_last_firing() {
        let next = next_firing(&timer(Some(1)), Millis(10_005)).expect("one is left");
        assert_eq!((next.due, next.repeats_left), (Millis(11_000), Some(0)));
        assert_eq!(next_firing(&next, Millis(11_001)), None);
        let once = StartTimer { every: None, ..timer(Some(0)) };
        assert_eq!(next_firing(&once, Millis(10_005)), None);
    }

    #[test]
    fn firings_that_nobody_was_there_for_are_passed_over() {
        let next = next_firing(&timer(None), Millis(14_500)).expect("it is without end");
        assert_eq!(next.due, Millis(15_000));
        assert_eq!(next_firing(&timer(Some(3)), Millis(14_500)), None, "they count all the same");
        let late = next_firing(&timer(None), Millis(10_000 + 200_000_000)).expect("as above");
        assert_eq!(late.due, Millis(10_000 + 200_001_000));
    }
}
