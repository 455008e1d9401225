//! Dates, times and durations of FEEL. Years go from -999999999 to 999999999. A result outside of
//! this range has no value.
//!
//! Zones are offsets, or names from built-in tables. Nothing here reads the clock or the zone of
//! the machine.

mod calendar;
mod duration;
mod text;

use std::cmp::Ordering;
use std::fmt;

use jiff::civil;
use jiff::tz::{TimeZone, TimeZoneDatabase};

pub use calendar::Date;
pub use duration::{DayTimeDuration, YearMonthDuration};
pub use text::TemporalError;

const NANOS_PER_SECOND: i128 = 1_000_000_000;
const SECONDS_PER_DAY: i64 = 86_400;
const NANOS_PER_DAY: i128 = SECONDS_PER_DAY as i128 * NANOS_PER_SECOND;

/// The largest offset from UTC, in seconds: 14 hours, as in XML Schema.
const OFFSET_SECONDS_MAX: i32 = 14 * 3_600;

/// A time of day, with or without a zone.
#[derive(Debug, Clone)]
pub struct Time {
    local: civil::Time,
    zone: Option<Zone>,
}

/// A date and a time, with or without a zone.
#[derive(Debug, Clone)]
pub struct DateTime {
    date: Date,
    time: civil::Time,
    zone: Option<Zone>,
    /// How far the local time is ahead of UTC. 0 without a zone.
    offset_seconds: i32,
}

/// A zone: a fixed offset from UTC, or a name such as `Europe/Paris`.
#[derive(Debug, Clone)]
pub(crate) enum Zone {
    Offset { seconds: i32 },
    Named(TimeZone),
}

impl Zone {
    pub(crate) const UTC: Zone = Zone::Offset { seconds: 0 };

    /// An offset of at most 14 hours.
    pub(crate) fn offset(seconds: i64) -> Option<Zone> {
        let seconds = i32::try_from(seconds).ok()?;
        (seconds.abs() <= OFFSET_SECONDS_MAX).then_some(Zone::Offset { seconds })
    }

    /// A zone from the built-in tables, such as `Europe/Paris`.
    pub(crate) fn named(name: &str) -> Option<Zone> {
        // The table ignores upper and lower case. FEEL does not.
        Zone::named_in_any_case(name).filter(|zone| zone.name() == Some(name))
    }

    /// The same for a name that does not stand in an expression.
    pub(crate) fn named_in_any_case(name: &str) -> Option<Zone> {
        TimeZoneDatabase::bundled().get(name).ok().map(Zone::Named)
    }

    /// How far the zone is ahead of UTC, without daylight saving time. This is used if no date is
    /// known.
    fn standard_offset_seconds(&self) -> i32 {
        match self {
            Zone::Offset { seconds } => *seconds,
            Zone::Named(zone) => {
                let of_month = |month| {
                    let day =
                        TimeZone::UTC.to_timestamp(civil::date(2024, month, 1).at(0, 0, 0, 0));
                    day.ok().map(|day| zone.to_offset_info(day))
                };
                let mut found = [1, 7].into_iter().filter_map(of_month);
                let standard = found.find(|found| !found.dst().is_dst());
                standard.map_or(0, |standard| standard.offset().seconds())
            }
        }
    }

    /// The name of a zone that has one.
    pub(crate) fn name(&self) -> Option<&str> {
        match self {
            Zone::Offset { .. } => None,
            Zone::Named(zone) => zone.iana_name(),
        }
    }
}

impl Date {
    /// The start of the day.
    pub(crate) fn midnight(self, zone: Option<Zone>) -> Option<DateTime> {
        DateTime::new(self, civil::Time::midnight(), zone)
    }
}

impl Time {
    pub(crate) fn new(local: civil::Time, zone: Option<Zone>) -> Time {
        Time { local, zone }
    }

    /// The time of that many nanoseconds after midnight, whole days left out.
    pub(crate) fn from_nanos(nanos: i128, zone: Option<Zone>) -> Option<Time> {
        let nanos = nanos.rem_euclid(NANOS_PER_DAY);
        let seconds = i64::try_from(nanos / NANOS_PER_SECOND).ok()?;
        let rest = i32::try_from(nanos % NANOS_PER_SECOND).ok()?;
        let local = civil_time(seconds / 3_600, seconds / 60 % 60, seconds % 60, rest)?;
        Some(Time { local, zone })
    }

    /// The hour, minute and second.
    pub fn clock(&self) -> (i64, i64, i64) {
        (self.local.hour().into(), self.local.minute().into(), self.local.second().into())
    }

    pub(crate) fn zone(&self) -> Option<&Zone> {
        self.zone.as_ref()
    }

    /// The offset from UTC, if there is a zone. A named zone has its standard time, because there
    /// is no date.
    pub(crate) fn offset_seconds(&self) -> Option<i64> {
        self.zone.as_ref().map(|zone| zone.standard_offset_seconds().into())
    }

    /// Nanoseconds after midnight, local.
    pub(crate) fn nanos_of_day(&self) -> i128 {
        nanos_of_day(self.local)
    }

    /// First whether there is a zone, then the time at UTC.
    fn key(&self) -> (bool, i128) {
        let offset = self.offset_seconds();
        let utc = nanos_of_day(self.local) - i128::from(offset.unwrap_or(0)) * NANOS_PER_SECOND;
        (offset.is_some(), utc)
    }

    /// The time from `other` to this, in nanoseconds. `None` if only one of them has a zone.
    pub(crate) fn nanos_since(&self, other: &Time) -> Option<i128> {
        let (left, right) = (self.key(), other.key());
        (left.0 == right.0).then(|| left.1 - right.1)
    }

    pub(crate) fn civil(&self) -> civil::Time {
        self.local
    }
}

impl DateTime {
    /// The local date and time in a zone. A time that the zone skips is moved forward.
    pub(crate) fn new(date: Date, time: civil::Time, zone: Option<Zone>) -> Option<DateTime> {
        let Some(Zone::Named(named)) = &zone else {
            let offset_seconds = match zone {
                Some(Zone::Offset { seconds }) => seconds,
                _ => 0,
            };
            return Some(DateTime { date, time, zone, offset_seconds });
        };
        let wanted = date.for_zones().to_datetime(time);
        let found = named.to_ambiguous_zoned_datetime(wanted).compatible().ok()?;
        let moved = found.datetime().duration_since(wanted).as_nanos();
        let (date, time) = civil_at(local_nanos(date, time) + moved)?;
        Some(DateTime { date, time, offset_seconds: found.offset().seconds(), zone })
    }

    /// The date and time at UTC of that many milliseconds after the epoch.
    pub fn from_epoch_millis(millis: i64) -> Option<DateTime> {
        let (date, time) = civil_at(i128::from(millis) * 1_000_000)?;
        Some(DateTime { date, time, zone: Some(Zone::UTC), offset_seconds: 0 })
    }

    /// Milliseconds after the epoch, rounded down. A time without a zone counts as UTC. A result
    /// that does not fit, some 292 million years away, becomes the largest or smallest `i64`.
    pub fn to_epoch_millis(&self) -> i64 {
        let millis = self.nanos().div_euclid(1_000_000);
        let end = if millis < 0 { i64::MIN } else { i64::MAX };
        i64::try_from(millis).unwrap_or(end)
    }

    /// Its date, local.
    pub fn date(&self) -> Date {
        self.date
    }

    /// Its time, with the same zone.
    pub fn time(&self) -> Time {
        Time { local: self.time, zone: self.zone.clone() }
    }

    /// How far the local time is ahead of UTC, in seconds. `None` without a zone.
    pub fn offset_seconds(&self) -> Option<i64> {
        self.zone.as_ref().map(|_| self.offset_seconds.into())
    }

    /// Nanoseconds after the epoch at UTC; a time without a zone counts as UTC.
    pub(crate) fn nanos(&self) -> i128 {
        let offset = i128::from(self.offset_seconds) * NANOS_PER_SECOND;
        local_nanos(self.date, self.time) - offset
    }

    /// The time from `other` to this, in nanoseconds. `None` if only one of them has a zone.
    pub(crate) fn nanos_since(&self, other: &DateTime) -> Option<i128> {
        (self.zone.is_some() == other.zone.is_some()).then(|| self.nanos() - other.nanos())
    }

    /// The time that many nanoseconds later, in the same zone.
    pub(crate) fn plus_nanos(&self, nanos: i128) -> Option<DateTime> {
        self.at_nanos(self.nanos().checked_add(nanos)?)
    }

    /// The time that many nanoseconds after the epoch, in the same zone.
    fn at_nanos(&self, nanos: i128) -> Option<DateTime> {
        let offset_seconds = match &self.zone {
            None => 0,
            Some(Zone::Offset { seconds }) => *seconds,
            Some(Zone::Named(zone)) => {
                let (date, time) = civil_at(nanos)?;
                let utc = date.for_zones().to_datetime(time);
                zone.to_offset(TimeZone::UTC.to_timestamp(utc).ok()?).seconds()
            }
        };
        let (date, time) = civil_at(nanos + i128::from(offset_seconds) * NANOS_PER_SECOND)?;
        Some(DateTime { date, time, zone: self.zone.clone(), offset_seconds })
    }

    /// The same local time that many months later.
    pub(crate) fn plus_months(&self, months: i64) -> Option<DateTime> {
        DateTime::new(self.date.plus_months(months)?, self.time, self.zone.clone())
    }

    /// True if a named zone has this local time twice, and this is the second one. Only then the
    /// name of the zone does not say enough.
    fn is_second_of_two(&self) -> bool {
        let Some(Zone::Named(zone)) = &self.zone else { return false };
        let first = zone
            .to_ambiguous_zoned_datetime(self.date.for_zones().to_datetime(self.time))
            .compatible();
        first.is_ok_and(|first| first.offset().seconds() != self.offset_seconds)
    }

    /// A local time that a zone has twice, at one of its two offsets. `None` if the zone has this
    /// time only once: then no offset may be given.
    fn with_offset(date: Date, time: civil::Time, zone: Zone, offset: Zone) -> Option<DateTime> {
        let (Zone::Named(named), Zone::Offset { seconds }) = (&zone, offset) else { return None };
        let local = date.for_zones().to_datetime(time);
        let ambiguous = named.to_ambiguous_zoned_datetime(local);
        if !ambiguous.is_ambiguous() {
            return None;
        }
        let fits = [ambiguous.clone().earlier(), ambiguous.later()].into_iter().flatten();
        let mut fits = fits.filter(|zoned| zoned.datetime() == local);
        fits.any(|zoned| zoned.offset().seconds() == seconds).then_some(DateTime {
            date,
            time,
            zone: Some(zone),
            offset_seconds: seconds,
        })
    }

    /// The same time in another zone.
    pub(crate) fn seen_from(&self, zone: Zone) -> Option<DateTime> {
        DateTime { zone: Some(zone), ..self.clone() }.at_nanos(self.nanos())
    }

    fn key(&self) -> (bool, i128) {
        (self.zone.is_some(), self.nanos())
    }
}

/// Nanoseconds from the epoch to a local date and time.
fn local_nanos(date: Date, time: civil::Time) -> i128 {
    i128::from(date.days_from_epoch()) * NANOS_PER_DAY + nanos_of_day(time)
}

/// The local date and time that many nanoseconds after the epoch.
fn civil_at(nanos: i128) -> Option<(Date, civil::Time)> {
    let date = Date::from_days(i64::try_from(nanos.div_euclid(NANOS_PER_DAY)).ok()?)?;
    Some((date, Time::from_nanos(nanos, None)?.local))
}

pub(crate) fn civil_time(hour: i64, minute: i64, second: i64, nanos: i32) -> Option<civil::Time> {
    let (hour, minute) = (i8::try_from(hour).ok()?, i8::try_from(minute).ok()?);
    // jiff sometimes accepts second 60. FEEL does not.
    let second = i8::try_from(second).ok().filter(|second| *second < 60)?;
    civil::Time::new(hour, minute, second, nanos).ok()
}

fn nanos_of_day(time: civil::Time) -> i128 {
    let seconds =
        i64::from(time.hour()) * 3_600 + i64::from(time.minute()) * 60 + i64::from(time.second());
    i128::from(seconds) * NANOS_PER_SECOND + i128::from(time.subsec_nanosecond())
}

/// Times are equal if they are the same in UTC. All times have an order here. Expressions may use
/// it only for times that `nanos_since` can compare.
impl Ord for Time {
    fn cmp(&self, other: &Self) -> Ordering {
        self.key().cmp(&other.key())
    }
}

impl PartialOrd for Time {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Time {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Time {}

/// Two values are equal if they are the same in UTC. All values have an order here. Expressions may
/// use it only for values that `nanos_since` can compare.
impl Ord for DateTime {
    fn cmp(&self, other: &Self) -> Ordering {
        self.key().cmp(&other.key())
    }
}

impl PartialOrd for DateTime {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for DateTime {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for DateTime {}

impl fmt::Display for Zone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Zone::Offset { seconds: 0 } => f.write_str("Z"),
            Zone::Offset { seconds } => text::write_offset(f, *seconds),
            Zone::Named(zone) => write!(f, "@{}", zone.iana_name().unwrap_or("UTC")),
        }
    }
}
