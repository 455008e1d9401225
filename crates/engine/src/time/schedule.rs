//! Computes when a timer fires, from a date-time, a duration, a cycle or a cron expression.
//!
//! A time is in the zone that its text names, else in that of the calendar. The zone is fixed when
//! the timer is set, so a later calendar moves no timer.

use bpmn::{Cron, Timer};
use jiff::tz::TimeZone;

use super::cron;
use super::cycle::Beats;
use super::iso::{self, LocalTime};
use crate::directory::Calendar;
use crate::event::TimerArmed;
use crate::key::Millis;

/// A cycle whose start has passed by no more than this still fires for it. Such a start was
/// computed from the present time.
const START_LATE_MS_MAX: u64 = 60_000;

/// When a timer fires, and how often after that.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Schedule {
    /// First firing.
    pub(crate) due: Millis,
    /// Number of firings after the first. `None` means without end.
    pub(crate) repeats_left: Option<u32>,
    /// See [`TimerArmed::every`].
    pub(crate) every: Option<String>,
}

/// What the text of a time is read against.
#[derive(Clone, Copy)]
pub(crate) struct Present<'a> {
    pub(crate) now: Millis,
    pub(crate) calendar: &'a Calendar,
    /// The highest level of facts that may be written.
    pub(crate) level: u32,
}

impl Present<'_> {
    /// The first time at which a timer with this evaluated text fires. As in the Java engines, the
    /// text itself decides its kind: an expression in a `timeDate` may return a duration. If the
    /// text is no date, duration or cycle, the error uses the words of the file.
    pub(crate) fn first_firing(self, timer: &Timer, text: &str) -> Result<Schedule, String> {
        let text = text.trim();
        let (fields, zone) = bpmn::split_zone(text);
        if let (Timer::Cycle(_), Some(cron)) = (timer, Cron::parse(fields)) {
            return self.cron(&cron, fields, zone);
        }
        let is_date = text.starts_with(|c: char| c.is_ascii_digit()) && text.contains('T');
        match timer {
            Timer::BusinessTime(_) => self.once_in_business_time(text),
            _ if text.starts_with('R') => self.cycle(text),
            _ if is_date || is_duration(text) => self.once(text),
            Timer::Date(_) => self.once(text),
            Timer::Duration(_) => after_duration(text, self.now),
            Timer::Cycle(_) => self.cycle(text),
        }
    }

    /// A date-time, or a duration from now.
    pub(crate) fn once(self, text: &str) -> Result<Schedule, String> {
        let zone = self.calendar.zone()?;
        if is_duration(text) {
            return duration_in(zone, text, self.now);
        }
        let time = LocalTime::read(text, &zone)?;
        let due = iso::millis(time.instant).ok_or_else(|| format!("`{text}` is before 1970"))?;
        Ok(Schedule::once(due, Some(&time.zone)))
    }

    /// Does the same as [`Present::once`], but a duration counts only working days.
    pub(crate) fn once_in_business_time(self, text: &str) -> Result<Schedule, String> {
        if !is_duration(text) {
            return self.once(text);
        }
        let due = self.calendar.due(self.now, &iso::span(text)?)?;
        Ok(Schedule::once(due, Some(&self.calendar.zone()?)))
    }

    fn cron(self, cron: &Cron, fields: &str, zone: Option<&str>) -> Result<Schedule, String> {
        let zone = match zone {
            Some(name) => Some(iso::zone(name)?),
            None => self.keeps_zones().then(|| self.calendar.zone()).transpose()?,
        };
        let due = cron::next(cron, zone.as_ref().unwrap_or(&TimeZone::UTC), self.now);
        let due = due.ok_or_else(|| format!("`{fields}` never comes again"))?;
        let every = zone.map_or_else(|| fields.to_owned(), |zone| in_zone(fields, &zone));
        Ok(Schedule { due, repeats_left: None, every: Some(every) })
    }

    /// `R3/PT10M`, `R/PT10M` or `R3/<date-time>/PT10M`. Beats that have passed are left out, and count.
    /// If all have passed, it fires once, as a date in the past does.
    fn cycle(self, text: &str) -> Result<Schedule, String> {
        let wrong = || {
            format!("`{text}` is no cycle; write for example R3/PT10M, R/P1D or 0 0 9 * * MON-FRI")
        };
        let (count, start, period) = bpmn::parts_of_cycle(text).ok_or_else(wrong)?;
        let repeats_left = match count {
            "" => None,
            digits => {
                let times: u32 = digits.parse().map_err(|_| wrong())?;
                let none = || format!("`{text}` repeats 0 times; write at least R1");
                Some(times.checked_sub(1).ok_or_else(none)?)
            }
        };
        let (zone, period) = (self.calendar.zone()?, iso::span(period)?);
        if period.is_zero() {
            return Err(format!("`{text}` has no time between its firings"));
        }
        let (first, start) = match start {
            Some(start) => (0, LocalTime::read(start, &zone)?),
            None => (1, LocalTime::of(iso::instant(self.now).ok_or_else(wrong)?, zone)),
        };
        let beats = Beats { start, period };
        let is_recent = |at: Millis| self.now.0.saturating_sub(at.0) <= START_LATE_MS_MAX;
        let beat = match beats.first_after(Millis(self.now.0.saturating_sub(1))) {
            1 if beats.at(0).is_some_and(is_recent) => first,
            beat => beat.max(first),
        };
        let Some(repeats_left) = without(repeats_left, beat - first) else {
            return Ok(Schedule::once(self.now, Some(&beats.start.zone)));
        };
        let due = beats.at(beat).ok_or_else(|| format!("`{text}` ends too late"))?;
        let every = match self.keeps_zones() {
            true => in_zone(&beats.rule(), &beats.start.zone),
            false => period.to_string(),
        };
        Ok(Schedule { due, repeats_left, every: Some(every) })
    }

    fn keeps_zones(self) -> bool {
        self.level >= TimerArmed::ZONES_LEVEL
    }
}

impl Schedule {
    fn once(due: Millis, zone: Option<&TimeZone>) -> Self {
        Self { due, repeats_left: Some(0), every: zone.map(|zone| in_zone("", zone)) }
    }

    /// The name of the zone in which the time was read. None if no zone matters.
    pub(crate) fn zone(&self) -> Option<&str> {
        bpmn::split_zone(self.every.as_deref()?).1
    }

    /// The schedule from the first firing after `time` on, which is not before the due time. Firings
    /// in between are left out, and count. None if no firing is left, or the calendar ends before it.
    pub(crate) fn after(&self, time: Millis) -> Result<Option<Self>, String> {
        let Some(every) = self.every.as_deref().filter(|_| self.repeats_left != Some(0)) else {
            return Ok(None);
        };
        let (rule, zone) = bpmn::split_zone(every);
        let zone = zone.map_or(Ok(TimeZone::UTC), iso::zone)?;
        let next = |due, repeats_left| Self { due, repeats_left, every: self.every.clone() };
        if let Some(cron) = Cron::parse(rule) {
            return Ok(cron::next(&cron, &zone, time).map(|due| next(due, None)));
        }
        let Some(due) = iso::instant(self.due) else { return Ok(None) };
        let (start, period) = match rule.split_once('/') {
            Some((start, period)) => (LocalTime::read(start, &zone)?, period),
            None => (LocalTime::of(due, zone), rule),
        };
        let beats = Beats { start, period: iso::span(period)? };
        let beat = beats.first_after(time);
        let passed = beat.saturating_sub(beats.first_after(self.due)) + 1;
        let left = beats.at(beat).zip(without(self.repeats_left, passed));
        Ok(left.map(|(due, repeats_left)| next(due, repeats_left)))
    }
}

/// A duration from now, in UTC.
pub(crate) fn after_duration(text: &str, now: Millis) -> Result<Schedule, String> {
    duration_in(TimeZone::UTC, text, now)
}

fn duration_in(zone: TimeZone, text: &str, now: Millis) -> Result<Schedule, String> {
    let span = iso::span(text)?;
    let end = iso::instant(now).and_then(|now| LocalTime::of(now, zone.clone()).after(span));
    let due = end.and_then(iso::millis).ok_or_else(|| format!("`{text}` ends too late"))?;
    Ok(Schedule::once(due, iso::has_days(span).then_some(&zone)))
}

pub(super) fn is_duration(text: &str) -> bool {
    text.trim_start().starts_with('P')
}

fn in_zone(rule: &str, zone: &TimeZone) -> String {
    format!("{rule}[{}]", iso::name_of(zone))
}

/// The repeats that are left after some have passed. None if there were fewer.
fn without(repeats: Option<u32>, passed: u64) -> Option<Option<u32>> {
    match repeats {
        None => Some(None),
        Some(repeats) => repeats.checked_sub(u32::try_from(passed).ok()?).map(Some),
    }
}
