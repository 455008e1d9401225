//! The time zone that a date-time or a cron expression names.
//!
//! Zones come from the tables that are compiled in. No file of the system is read.

use jiff::fmt::temporal::DateTimeParser;
use jiff::tz::TimeZone;

/// A text without its time zone, and the name of that. The name follows as `[Europe/Berlin]` or, as
/// FEEL writes it, `@Europe/Berlin`. A cron expression may also begin with `CRON_TZ=Europe/Berlin`.
#[must_use]
pub fn split_zone(text: &str) -> (&str, Option<&str>) {
    let text = text.trim();
    let before = || {
        let rest = text.strip_prefix("CRON_TZ=").or_else(|| text.strip_prefix("TZ="))?;
        rest.split_once(char::is_whitespace).map(|(name, rest)| (rest, name))
    };
    let in_brackets = || text.strip_suffix(']')?.split_once('[');
    // `@daily` is a cron expression.
    let behind = || text.rsplit_once('@').filter(|(rest, _)| !rest.is_empty());
    match before().or_else(in_brackets).or_else(behind) {
        Some((rest, name)) => (rest.trim(), Some(name.trim_start_matches('!'))),
        None => (text, None),
    }
}

/// The zone with a name of the IANA database, or with a fixed offset such as `+08:00` or Java's
/// `GMT+08:00`. `None` if there is no such zone.
#[must_use]
pub fn zone_named(name: &str) -> Option<TimeZone> {
    let offset = ["GMT", "UTC"].iter().find_map(|it| name.strip_prefix(it)).unwrap_or(name);
    if offset.starts_with(['+', '-']) {
        let is_short = offset.len() == 2;
        let offset =
            if is_short { offset.replace('+', "+0").replace('-', "-0") } else { offset.into() };
        return DateTimeParser::new().parse_time_zone(offset).ok();
    }
    TimeZone::get(name).ok().filter(|zone| !zone.is_unknown())
}
