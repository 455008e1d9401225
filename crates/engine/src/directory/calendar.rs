//! The working days, which deadlines in business time count.

use std::collections::BTreeMap;

use jiff::civil::{Date, Time};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Span, Timestamp, ToSpan};
use serde::{Deserialize, Serialize};

use super::EntryProblem;
use crate::key::Millis;

/// Most dates of a calendar.
pub const CALENDAR_DATES_MAX: usize = 5_000;
/// Most days that a duration in business time may cover: ten years.
const DAYS_MAX: usize = 3_653;
/// Longest name of a time zone, in bytes.
const TIME_ZONE_BYTES_MAX: usize = 64;

/// The working days of the organisation. Each begins and ends at midnight in local time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Calendar {
    /// Name in the IANA time zone database, such as `Asia/Shanghai`.
    pub time_zone: String,
    /// Whether a day of the week is a working day, Monday first.
    pub week: [bool; 7],
    /// Dates (`YYYY-MM-DD`) that differ from their day of the week. True means a working day.
    pub dates: BTreeMap<String, bool>,
}

impl Default for Calendar {
    /// Monday to Friday, in UTC.
    fn default() -> Self {
        let week = [true, true, true, true, true, false, false];
        Self { time_zone: "UTC".to_owned(), week, dates: BTreeMap::new() }
    }
}

impl Calendar {
    /// When a duration has passed, counting only working days. Each day of the duration is a
    /// working day, and ends at the same hour at which it began. A week, a month or a year counts
    /// as the working days that it has from that day on. Hours also pass on working days only.
    ///
    /// # Errors
    /// If the time zone is unknown, or the duration does not end within ten years.
    pub(crate) fn due(&self, from: Millis, span: &Span) -> Result<Millis, String> {
        let zone = self.zone()?;
        let hours = SignedDuration::try_from(span.years(0).months(0).weeks(0).days(0));
        let hours = hours.map_err(too_far)?;
        let start = i64::try_from(from.0).map_err(too_far)?;
        let start = zone.to_datetime(Timestamp::from_millisecond(start).map_err(too_far)?);
        let first = self.working_day(start.date())?;
        let time = if first == start.date() { start.time() } else { Time::midnight() };
        let days = self.days_of(first, span)?;
        let mut at = zone.to_timestamp(first.to_datetime(time)).map_err(too_far)?;
        if days > 0 {
            let last = self.after_days(first, days, time == Time::midnight())?;
            at = zone.to_timestamp(last.to_datetime(time)).map_err(too_far)?;
        }
        if days == 0 || !hours.is_zero() {
            at = self.after_hours(&zone, at, hours)?;
        }
        u64::try_from(at.as_millisecond()).map(Millis).map_err(too_far)
    }

    /// Number of working days for the days, weeks, months and years of a duration.
    fn days_of(&self, first: Date, span: &Span) -> Result<usize, String> {
        let whole = Span::new().years(span.get_years()).months(span.get_months());
        let end = first.checked_add(whole.weeks(span.get_weeks())).map_err(too_far)?;
        let reach = first.until(end).map_err(too_far)?.get_days();
        if usize::try_from(reach).map_err(too_far)? > DAYS_MAX {
            return Err(too_far(()));
        }
        let dates = first.series(1.day()).take_while(|date| *date < end);
        let days = usize::try_from(span.get_days()).map_err(too_far)?;
        Ok(dates.filter(|date| self.is_working(*date)).count() + days)
    }

    /// The date after this number of working days. If they begin at midnight, they end with the
    /// last working day, and not when the next one begins.
    fn after_days(&self, first: Date, days: usize, at_midnight: bool) -> Result<Date, String> {
        if days > DAYS_MAX {
            return Err(too_far(()));
        }
        let mut date = first;
        for left in (0..days).rev() {
            date = date.tomorrow().map_err(too_far)?;
            if left > 0 || !at_midnight {
                date = self.working_day(date)?;
            }
        }
        Ok(date)
    }

    /// When this amount of time has passed on working days. An hour that is skipped when the clocks
    /// change does not count.
    fn after_hours(
        &self,
        zone: &TimeZone,
        from: Timestamp,
        hours: SignedDuration,
    ) -> Result<Timestamp, String> {
        let (mut at, mut left) = (from, hours);
        for _ in 0..DAYS_MAX {
            let date = zone.to_datetime(at).date();
            let next = date.tomorrow().map_err(too_far)?;
            let midnight = zone.to_timestamp(next.to_datetime(Time::midnight()));
            let midnight = midnight.map_err(too_far)?;
            if self.is_working(date) {
                let rest = at.duration_until(midnight);
                if left <= rest {
                    return at.checked_add(left).map_err(too_far);
                }
                left -= rest;
            }
            at = midnight;
        }
        Err(too_far(()))
    }

    /// This date, or the next working day.
    fn working_day(&self, date: Date) -> Result<Date, String> {
        let mut dates = date.series(1.day()).take(DAYS_MAX);
        dates.find(|date| self.is_working(*date)).ok_or_else(|| too_far(()))
    }

    /// The time zone of the days.
    ///
    /// # Errors
    /// If the time zone is unknown.
    pub(crate) fn zone(&self) -> Result<TimeZone, String> {
        zone(&self.time_zone)
    }

    /// True for a working day.
    pub(crate) fn is_working(&self, date: Date) -> bool {
        let weekday = date.weekday().to_monday_zero_offset().unsigned_abs();
        let usual = self.week[usize::from(weekday)];
        if self.dates.is_empty() {
            return usual;
        }
        self.dates.get(&date.to_string()).copied().unwrap_or(usual)
    }
}

fn too_far<E>(_: E) -> String {
    "business time reaches over ten years at most".to_owned()
}

fn zone(name: &str) -> Result<TimeZone, String> {
    TimeZone::get(name).map_err(|_| {
        format!("the time zone {name} is not known; write a name such as UTC or Asia/Shanghai")
    })
}

/// What is wrong with a calendar. Empty if it is correct.
#[must_use]
pub fn problems_of_calendar(calendar: &Calendar) -> Vec<EntryProblem> {
    let mut found = Vec::new();
    if calendar.time_zone.len() > TIME_ZONE_BYTES_MAX {
        let count = calendar.time_zone.len();
        let message = format!("time_zone has {count} bytes, the limit is {TIME_ZONE_BYTES_MAX}");
        let problem = EntryProblem::new("text-too-long", &["time_zone"], message);
        found.push(problem.with(TIME_ZONE_BYTES_MAX));
    } else if let Err(message) = zone(&calendar.time_zone) {
        found.push(EntryProblem::new("time-zone-unknown", &[&calendar.time_zone], message));
    }
    if !calendar.week.contains(&true) {
        let message = "weekdays names no day, so that no deadline would ever pass";
        found.push(EntryProblem::new("week-empty", &[], message));
    }
    let count = calendar.dates.len();
    if count > CALENDAR_DATES_MAX {
        let message = format!("there are {count} dates, the limit is {CALENDAR_DATES_MAX}");
        found.push(
            EntryProblem::new("list-too-long", &["holidays"], message).with(CALENDAR_DATES_MAX),
        );
    }
    for date in calendar.dates.keys() {
        if !date.parse::<Date>().is_ok_and(|parsed| parsed.to_string() == *date) {
            let message = format!("{date:?} is no date; write one such as 2026-10-01");
            found.push(EntryProblem::new("date-invalid", &[date], message));
        }
    }
    found
}

/// The index in [`Calendar::week`] for a short name such as `mon`.
#[must_use]
pub fn weekday(name: &str) -> Option<usize> {
    WEEKDAYS.iter().position(|known| *known == name)
}

/// Short names of the days of the week, Monday first.
pub const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> Millis {
        let at: Timestamp = text.parse().expect("a date-time");
        Millis(u64::try_from(at.as_millisecond()).expect("after 1970"))
    }

    /// When a duration of business time has passed since a moment.
    fn due(calendar: &Calendar, from: &str, span: &str) -> String {
        let due = calendar.due(at(from), &span.parse().expect("a duration")).expect("in time");
        let due = i64::try_from(due.0).expect("in range");
        Timestamp::from_millisecond(due).expect("in range").to_string()
    }

    #[test]
    fn f_55_weekends_do_not_count() {
        let plain = Calendar::default();
        // 2026-11-26 is a Thursday.
        assert_eq!(due(&plain, "2026-11-26T10:00:00Z", "PT8H"), "2026-11-26T18:00:00Z");
        assert_eq!(due(&plain, "2026-11-26T10:00:00Z", "P2D"), "2026-11-30T10:00:00Z");
        assert_eq!(due(&plain, "2026-11-26T10:00:00Z", "PT48H"), "2026-11-30T10:00:00Z");
        assert_eq!(due(&plain, "2026-11-28T10:00:00Z", "P1D"), "2026-12-01T00:00:00Z");
        assert_eq!(due(&plain, "2026-11-27T10:00:00Z", "PT14H"), "2026-11-28T00:00:00Z");
        assert_eq!(due(&plain, "2026-11-26T10:00:00Z", "P10D"), "2026-12-10T10:00:00Z");
        assert_eq!(due(&plain, "2026-11-28T10:00:00Z", "PT0S"), "2026-11-30T00:00:00Z");
    }

    #[test]
    fn f_55_days_are_those_of_the_time_zone_and_its_holidays() {
        let mut china = Calendar { time_zone: "Asia/Shanghai".into(), ..Calendar::default() };
        // Friday 20:00 in Shanghai. The weekend begins at 16:00 UTC.
        assert_eq!(due(&china, "2026-09-25T12:00:00Z", "PT8H"), "2026-09-27T20:00:00Z");
        for day in 1..=7 {
            china.dates.insert(format!("2026-10-0{day}"), false);
        }
        china.dates.insert("2026-10-10".into(), true);
        // Wednesday noon, then a week of holidays. The three days are Thursday, Friday and an
        // additional working Saturday.
        assert_eq!(due(&china, "2026-09-30T04:00:00Z", "P3D"), "2026-10-10T04:00:00Z");
        assert_eq!(due(&china, "2026-09-30T04:00:00Z", "P4D"), "2026-10-12T04:00:00Z");
    }

    #[test]
    fn f_55_a_day_on_which_clocks_are_set_has_other_hours() {
        let berlin =
            Calendar { week: [true; 7], time_zone: "Europe/Berlin".into(), ..Calendar::default() };
        assert_eq!(due(&berlin, "2026-03-28T23:00:00Z", "PT23H"), "2026-03-29T22:00:00Z");
    }

    #[test]
    fn p_52_a_month_has_its_working_days() {
        let plain = Calendar::default();
        // 2026-01-15 is a Thursday, and a month later it is a Sunday.
        assert_eq!(due(&plain, "2026-01-15T10:00:00Z", "P1M"), "2026-02-16T10:00:00Z");
        assert_eq!(due(&plain, "2026-01-13T10:00:00Z", "P1M"), "2026-02-13T10:00:00Z");
        assert_eq!(due(&plain, "2026-01-13T10:00:00Z", "P1W"), "2026-01-20T10:00:00Z");
        assert_eq!(due(&plain, "2026-01-13T10:00:00Z", "P1Y"), "2027-01-13T10:00:00Z");
        assert_eq!(due(&plain, "2026-01-13T10:00:00Z", "P1M1DT15H"), "2026-02-17T01:00:00Z");
    }

    #[test]
    fn p_52_days_keep_their_hour_as_the_clocks_are_set() {
        let berlin =
            Calendar { week: [true; 7], time_zone: "Europe/Berlin".into(), ..Calendar::default() };
        // Noon, before and after the change to summer time.
        assert_eq!(due(&berlin, "2026-03-28T11:00:00Z", "P1D"), "2026-03-29T10:00:00Z");
        assert_eq!(due(&berlin, "2026-03-28T11:00:00Z", "PT24H"), "2026-03-29T11:00:00Z");
        assert_eq!(due(&berlin, "2026-10-24T10:00:00Z", "P1M"), "2026-11-24T11:00:00Z");
    }

    #[test]
    fn what_is_wrong_with_a_calendar_is_told() {
        assert!(problems_of_calendar(&Calendar::default()).is_empty());
        let dates = BTreeMap::from([("2026-02-30".into(), true), ("1.10.2026".into(), true)]);
        let wrong = Calendar { time_zone: "Shanghai".into(), week: [false; 7], dates };
        assert_eq!(problems_of_calendar(&wrong).len(), 4);
    }

    #[test]
    fn a_deadline_that_no_day_can_hold_is_told() {
        let none = Calendar { week: [false; 7], ..Calendar::default() };
        assert!(none.due(Millis(0), &1.hour()).is_err());
        assert!(Calendar::default().due(Millis(0), &11.years()).is_err());
    }
}
