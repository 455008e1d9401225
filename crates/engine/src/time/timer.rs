//! Sets the timers of an instance, and sets those of cycles again.

use bpmn::{ElementIndex, ElementKind, Text, Timer};

use super::schedule::{Present, Schedule};
use crate::ctx::Ctx;
use crate::data::clock;
use crate::event::{IncidentCode, Purpose, TimerArmed};
use crate::instance::TimerState;
use crate::key::LocalId;

/// Evaluates the text of a timer and finds its due time. An event that fires only once uses the
/// first time of a cycle.
pub(crate) fn schedule_of(
    ctx: &Ctx<'_>,
    branch: LocalId,
    timer: &Timer,
) -> Result<Schedule, (IncidentCode, String)> {
    let found = clock::time(ctx, branch, source_of(timer))
        .map_err(|message| (IncidentCode::ExpressionFailed, message))?;
    read(ctx, |present| present.first_firing(timer, &found))
}

/// Reads a time against the time and the calendar of a step.
pub(crate) fn read(
    ctx: &Ctx<'_>,
    reading: impl FnOnce(Present<'_>) -> Result<Schedule, String>,
) -> Result<Schedule, (IncidentCode, String)> {
    let directory = ctx.library.directory();
    let present =
        Present { now: ctx.now, calendar: &directory.calendar, level: ctx.library.level() };
    reading(present).map_err(|message| (IncidentCode::TimerInvalid, message))
}

/// The text with the time.
pub(crate) fn source_of(timer: &Timer) -> &Text {
    let (Timer::Date(source)
    | Timer::Duration(source)
    | Timer::BusinessTime(source)
    | Timer::Cycle(source)) = timer;
    source
}

/// Sets a timer. If a migration sets it anew, it keeps its time, or stays spent.
pub(crate) fn arm(ctx: &mut Ctx<'_>, armed: TimerArmed) {
    let at = (armed.branch, armed.element, armed.purpose);
    let Some(kept) = ctx.kept_timers.iter().position(|it| it.at == at) else {
        return ctx.emit(armed);
    };
    if let Some(TimerState { due, repeats_left, every, .. }) = ctx.kept_timers.remove(kept).state {
        ctx.emit(TimerArmed { due, repeats_left, every, ..armed });
    }
}

/// Sets the next firing of a cycle. Only timers that watch something without ending it fire again.
pub(crate) fn rearm(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, state: &TimerState) {
    let Some(host) = state.host else { return };
    let repeats = match &ctx.element(element).kind {
        ElementKind::BoundaryEvent { interrupting, catch, .. } => !interrupting && !catch.all,
        ElementKind::StartEvent(start) => !start.interrupting,
        _ => false,
    };
    if !repeats {
        return;
    }
    let TimerState { due, repeats_left, every, .. } = state.clone();
    match (Schedule { due, repeats_left, every }).after(due) {
        Ok(Some(Schedule { due, repeats_left, every })) => {
            let timer = ctx.next_id();
            let (host, at) = (Some(host), ctx.now);
            ctx.emit(TimerArmed {
                timer,
                branch,
                element,
                host,
                due,
                repeats_left,
                every,
                purpose: Purpose::Event,
                at,
            });
        }
        Ok(None) => {}
        Err(message) => {
            ctx.raise(Some(host), branch, element, IncidentCode::TimerInvalid, message);
        }
    }
}
