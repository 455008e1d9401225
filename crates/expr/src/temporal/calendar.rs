//! The Gregorian calendar for the years -999999999 to 999999999. It is also used for days before it
//! was introduced.

use jiff::civil;

/// The last year. The first one is its negative.
const YEAR_MAX: i32 = 999_999_999;

/// The calendar repeats after this many years, with the same days of the week.
const CYCLE_YEARS: i32 = 400;
const CYCLE_DAYS: i64 = 146_097;

/// Days from 1 March of the first year of a cycle to 1970-01-01.
const EPOCH_DAYS: i64 = 719_468;

/// Up to this year, zones have their own rules. Later years use those of an earlier year with the
/// same days.
const ZONE_YEAR_MAX: i32 = 9_000;

/// A day of the calendar, without a zone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Date {
    year: i32,
    month: u8,
    day: u8,
}

impl Date {
    /// Makes a date. `None` if there is no such day.
    pub fn new(year: i64, month: i64, day: i64) -> Option<Date> {
        let year = i32::try_from(year).ok().filter(|year| year.abs() <= YEAR_MAX)?;
        let (month, day) = (u8::try_from(month).ok()?, u8::try_from(day).ok()?);
        let exists = (1..=12).contains(&month) && (1..=days_of_month(year, month)).contains(&day);
        exists.then_some(Date { year, month, day })
    }

    /// The year, from -999999999 to 999999999.
    pub fn year(self) -> i64 {
        self.year.into()
    }

    /// The month, from 1.
    pub fn month(self) -> i64 {
        self.month.into()
    }

    /// The day of the month, from 1.
    pub fn day(self) -> i64 {
        self.day.into()
    }

    /// The day of the week: 1 is Monday, 7 is Sunday.
    pub fn weekday(self) -> i64 {
        // 1970-01-01 was a Thursday.
        (self.days_from_epoch() + 3).rem_euclid(7) + 1
    }

    /// The day of the year, from 1.
    pub fn day_of_year(self) -> i64 {
        let first = Date { month: 1, day: 1, ..self };
        self.days_from_epoch() - first.days_from_epoch() + 1
    }

    /// The week of the year as ISO 8601 counts it, from 1.
    pub fn week_of_year(self) -> i64 {
        // A week belongs to the year that its Thursday is in.
        let thursday = self.days_from_epoch() + 4 - self.weekday();
        let (year, _, _) = civil_of(thursday);
        (thursday - days_of(year, 1, 1)) / 7 + 1
    }

    /// The last day of the month.
    pub fn last_of_month(self) -> Date {
        Date { day: days_of_month(self.year, self.month), ..self }
    }

    /// Days from 1970-01-01.
    pub(crate) fn days_from_epoch(self) -> i64 {
        days_of(self.year.into(), self.month.into(), self.day.into())
    }

    pub(crate) fn from_days(days: i64) -> Option<Date> {
        let limit = CYCLE_DAYS * i64::from(YEAR_MAX / CYCLE_YEARS + 6);
        if days.unsigned_abs() > limit as u64 {
            return None;
        }
        let (year, month, day) = civil_of(days);
        Date::new(year, month, day)
    }

    /// The same day of another month, or that month's last day.
    pub(crate) fn plus_months(self, months: i64) -> Option<Date> {
        let total = (self.year() * 12 + self.month() - 1).checked_add(months)?;
        let first = Date::new(total.div_euclid(12), total.rem_euclid(12) + 1, 1)?;
        Some(Date { day: self.day.min(first.last_of_month().day), ..first })
    }

    /// The day whose zone rules are used for this one: the day itself, or the same day of a year
    /// with the same days of the week.
    pub(super) fn for_zones(self) -> civil::Date {
        let year = match self.year {
            year if year > ZONE_YEAR_MAX => ZONE_YEAR_MAX - 1_000 + year.rem_euclid(CYCLE_YEARS),
            year if year < -ZONE_YEAR_MAX => 1_000 - ZONE_YEAR_MAX + year.rem_euclid(CYCLE_YEARS),
            year => year,
        };
        // Four digits, and a month and day that every calendar has in such a year.
        civil::date(year as i16, self.month as i8, self.day as i8)
    }
}

/// Days from 1970-01-01 to a day. Years start in March here, so that leap days come last.
fn days_of(year: i64, month: i64, day: i64) -> i64 {
    let year = if month <= 2 { year - 1 } else { year };
    let (cycle, year_of_cycle) = (year.div_euclid(400), year.rem_euclid(400));
    let day_of_year = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;
    let day_of_cycle = year_of_cycle * 365 + year_of_cycle / 4 - year_of_cycle / 100 + day_of_year;
    cycle * CYCLE_DAYS + day_of_cycle - EPOCH_DAYS
}

/// The year, month and day that are so many days from 1970-01-01.
fn civil_of(days: i64) -> (i64, i64, i64) {
    let days = days + EPOCH_DAYS;
    let (cycle, day_of_cycle) = (days.div_euclid(CYCLE_DAYS), days.rem_euclid(CYCLE_DAYS));
    // Without its leap days the cycle has years of 365 days.
    let leap_days = day_of_cycle / 1_460 - day_of_cycle / 36_524 + day_of_cycle / 146_096;
    let year_of_cycle = (day_of_cycle - leap_days) / 365;
    let day_of_year =
        day_of_cycle - (365 * year_of_cycle + year_of_cycle / 4 - year_of_cycle / 100);
    let month_from_march = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * month_from_march + 2) / 5 + 1;
    let month = (month_from_march + 2) % 12 + 1;
    let year = cycle * 400 + year_of_cycle + i64::from(month <= 2);
    (year, month, day)
}

fn days_of_month(year: i32, month: u8) -> u8 {
    match month {
        4 | 6 | 9 | 11 => 30,
        2 if year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) => 29,
        2 => 28,
        _ => 31,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_and_dates_lead_to_each_other_as_another_calendar_says() {
        let mut other = civil::date(-400, 1, 1);
        let mut days = Date::new(-400, 1, 1).expect("a day").days_from_epoch();
        while other.year() < 2_500 {
            let date = Date::from_days(days).expect("a day");
            let parts = (date.year(), date.month(), date.day());
            assert_eq!(parts, (other.year().into(), other.month().into(), other.day().into()));
            assert_eq!(date.days_from_epoch(), days);
            assert_eq!(date.weekday(), i64::from(other.weekday().to_monday_one_offset()));
            assert_eq!(date.week_of_year(), i64::from(other.iso_week_date().week()));
            assert_eq!(date.day_of_year(), i64::from(other.day_of_year()));
            assert_eq!(date.last_of_month().day(), i64::from(other.last_of_month().day()));
            (days, other) = (days + 13, other.saturating_add(jiff::Span::new().days(13)));
        }
    }

    #[test]
    fn the_calendar_ends_with_the_greatest_years() {
        let last = Date::new(999_999_999, 12, 31).expect("the last day");
        let first = Date::new(-999_999_999, 1, 1).expect("the first day");
        for (day, beyond) in [(last, 1), (first, -1)] {
            assert_eq!(Date::from_days(day.days_from_epoch()), Some(day));
            assert_eq!(Date::from_days(day.days_from_epoch() + beyond), None);
        }
        assert_eq!(Date::from_days(i64::MIN + 1), None);
        assert_eq!(Date::new(1_000_000_000, 1, 1), None);
        assert_eq!(last.for_zones().weekday().to_monday_one_offset() as i64, last.weekday());
        assert_eq!(first.for_zones().weekday().to_monday_one_offset() as i64, first.weekday());
    }
}
