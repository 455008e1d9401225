//! The time that expressions read, and the times that they give. A day is that of the calendar's zone.
//!
//! The directory is read only if an expression asks for the day.

use bpmn::{Expression, Text};
use expr::{DayTimeDuration, Value};

use super::evaluate;
use crate::ctx::Ctx;
use crate::key::{LocalId, Millis};
use crate::library::Library;

/// A time, and where to find the zone in which it is read.
#[derive(Clone, Copy)]
pub(crate) struct Clock<'a> {
    pub(crate) now: Millis,
    pub(crate) library: &'a dyn Library,
}

impl<'a> Clock<'a> {
    /// The time of a step.
    pub(crate) fn of(ctx: &Ctx<'a>) -> Self {
        Self { now: ctx.now, library: ctx.library }
    }

    pub(crate) fn millis(self) -> Option<i64> {
        i64::try_from(self.now.0).ok()
    }

    pub(crate) fn time_zone(self) -> String {
        self.library.directory().calendar.time_zone.clone()
    }
}

/// No variables, but a time in a zone. Expressions see this before an instance exists.
pub(crate) struct OnlyTime<'a> {
    pub(crate) now: Millis,
    pub(crate) time_zone: &'a str,
}

impl expr::Scope for OnlyTime<'_> {
    fn get(&self, _name: &str) -> Option<Value> {
        None
    }

    fn now_millis(&self) -> Option<i64> {
        i64::try_from(self.now.0).ok()
    }

    fn time_zone(&self) -> Option<String> {
        Some(self.time_zone.to_owned())
    }
}

/// Evaluates a date-time, a duration or a cycle that is required.
pub(crate) fn time(ctx: &Ctx<'_>, branch: LocalId, text: &Text) -> Result<String, String> {
    match text {
        Text::Literal(literal) => Ok(literal.clone()),
        Text::Expression(source) => as_time(source, evaluate::value(ctx, branch, source)?),
    }
}

/// Evaluates a time that may be missing, or be null.
pub(crate) fn time_unless_null(
    ctx: &Ctx<'_>,
    branch: LocalId,
    text: Option<&Text>,
) -> Result<Option<String>, String> {
    let Some(Text::Expression(source)) = text else {
        return evaluate::text_unless_null(ctx, branch, text);
    };
    match evaluate::value(ctx, branch, source)? {
        Value::Null => Ok(None),
        found => as_time(source, found).map(Some),
    }
}

/// The text of a time that an expression gave.
///
/// A duration of FEEL is an exact length, and its text writes 24 hours as a day. But the day of a timer
/// may have 23 or 25 hours. So a duration has days only if the expression itself writes it with days.
pub(crate) fn as_time(source: &Expression, value: Value) -> Result<String, String> {
    let Value::DayTimeDuration(length) = value else { return evaluate::as_text(source, value) };
    let is_written =
        |it: &&str| it.contains('D') && it.parse::<DayTimeDuration>().is_ok_and(|it| it == length);
    Ok(source.source.split('"').find(is_written).map_or_else(|| length.in_hours(), str::to_owned))
}
