//! Reads ISO 8601 date-times and durations, and adds durations by the calendar: a month after
//! 31 January is the last day of February.
//!
//! A local time that a change of the clocks skips is later by that change. One that comes twice
//! means its first time.

use jiff::civil::{DateTime, Time};
use jiff::fmt::temporal::{Pieces, SpanParser};
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp};

use crate::key::Millis;

/// A date-time as it was meant.
#[derive(Debug, Clone)]
pub(super) struct LocalTime {
    pub(super) instant: Timestamp,
    /// What the clocks of its zone show. If they skip that time, it is the one that was written.
    pub(super) clock: DateTime,
    pub(super) zone: TimeZone,
}

impl LocalTime {
    /// Reads a date-time, or a date as its midnight. It is in the zone that it names, else at its
    /// offset, else in `usual`. Beside a name, the offset says which instant is meant.
    pub(super) fn read(text: &str, usual: &TimeZone) -> Result<Self, String> {
        let wrong = |error: jiff::Error| {
            format!("`{text}` is no date-time: {error}; write for example 2030-01-31T09:00:00")
        };
        let (rest, name) = bpmn::split_zone(text);
        let pieces = Pieces::parse(rest).map_err(wrong)?;
        let clock = pieces.date().to_datetime(pieces.time().unwrap_or(Time::midnight()));
        let Some(offset) = pieces.to_numeric_offset() else {
            let zone = name.map_or_else(|| Ok(usual.clone()), zone)?;
            return Ok(Self { instant: zone.to_timestamp(clock).map_err(wrong)?, clock, zone });
        };
        let zone = name.and_then(bpmn::zone_named).unwrap_or_else(|| TimeZone::fixed(offset));
        Ok(Self::of(offset.to_timestamp(clock).map_err(wrong)?, zone))
    }

    pub(super) fn of(instant: Timestamp, zone: TimeZone) -> Self {
        Self { instant, clock: zone.to_datetime(instant), zone }
    }

    /// The instant a duration later. Days and months keep the hour, and hours are hours. None beyond
    /// the range of the calendar.
    pub(super) fn after(&self, span: Span) -> Option<Timestamp> {
        let hours = span.years(0).months(0).weeks(0).days(0);
        if !has_days(span) {
            return self.instant.checked_add(hours).ok();
        }
        let days = span.hours(0).minutes(0).seconds(0);
        let days = days.milliseconds(0).microseconds(0).nanoseconds(0);
        let clock = self.clock.checked_add(days).ok()?;
        self.zone.to_timestamp(clock).ok()?.checked_add(hours).ok()
    }
}

/// True if the length of a duration depends on the calendar and the zone.
pub(super) fn has_days(span: Span) -> bool {
    (span.get_years(), span.get_months(), span.get_weeks(), span.get_days()) != (0, 0, 0, 0)
}

/// A duration that is not negative.
pub(super) fn span(text: &str) -> Result<Span, String> {
    let span = SpanParser::new().parse_span(text.trim()).map_err(|error| {
        format!("`{text}` is no duration: {error}; write for example PT30M or P1DT2H")
    })?;
    if span.is_negative() {
        return Err(format!("the duration `{text}` is negative"));
    }
    Ok(span)
}

pub(super) fn zone(name: &str) -> Result<TimeZone, String> {
    bpmn::zone_named(name).ok_or_else(|| {
        format!("the time zone {name} is not known; write a name such as UTC or Asia/Shanghai")
    })
}

/// The name of a zone, or its offset if it has none. [`zone`] reads both.
pub(super) fn name_of(zone: &TimeZone) -> String {
    if let Some(name) = zone.iana_name() {
        return name.to_owned();
    }
    let seconds = zone.to_offset(Timestamp::UNIX_EPOCH).seconds();
    let (sign, minutes) = (if seconds < 0 { '-' } else { '+' }, seconds.abs() / 60);
    format!("{sign}{:02}:{:02}", minutes / 60, minutes % 60)
}

pub(super) fn instant(at: Millis) -> Option<Timestamp> {
    Timestamp::from_millisecond(i64::try_from(at.0).ok()?).ok()
}

/// None before 1970.
pub(super) fn millis(instant: Timestamp) -> Option<Millis> {
    u64::try_from(instant.as_millisecond()).ok().map(Millis)
}
