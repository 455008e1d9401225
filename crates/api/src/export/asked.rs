//! Checks the request for an export.

use std::ops::Range;
use std::sync::Arc;

use engine::Directory;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use proto::v1;

use reads::queries::{GetDefinition, GetDirectory};
use reads::request::{DefinitionName, Search};
use reads::words::Locale;

use crate::error::{Answered, ApiError};
use crate::{Api, check};

/// What is exported, and how.
#[derive(Clone)]
pub(crate) struct Asked {
    /// The newest version of the definition.
    pub(super) newest: v1::Definition,
    pub(super) search: Search,
    /// The milliseconds in which an instance must have finished.
    ends: Option<Range<i64>>,
    /// The first and the last day.
    days: [Option<Date>; 2],
    pub(super) zone: TimeZone,
    pub(super) language: Locale,
    pub(super) format: v1::ExportFormat,
    /// The table whose rows a CSV file has.
    pub(super) table: Option<String>,
    pub(super) directory: Arc<Directory>,
}

impl Asked {
    /// Checks the request, and the caller's right for its definition. `search` checks a filter.
    pub(crate) async fn of(
        api: &Api,
        request: v1::ExportInstancesRequest,
        search: fn(v1::Filter) -> Answered<Search>,
    ) -> Answered<Self> {
        let key = check::id("definition_key", request.definition_key)?;
        let which = DefinitionName::Key { key: key.clone(), version: None };
        let newest = api.find(GetDefinition { which, with_file: false }).await?.definition;
        let stale =
            v1::Freshness { consistency: v1::Consistency::Stale.into(), ..Default::default() };
        let (_, directory) = api.unchecked().read(GetDirectory {}, Some(stale)).await?;
        let zone = zone(request.time_zone.as_ref().unwrap_or(&directory.calendar.time_zone))?;
        let days = days(request.first_day.as_deref(), request.last_day.as_deref())?;
        let [since_ms, before_ms] = period(days, &zone)?;
        let format = check::word("format", request.format)?;
        if request.table.is_some() && format != v1::ExportFormat::Csv {
            let message = "table is only for CSV; a workbook has a sheet for every table";
            return Err(ApiError::invalid(message));
        }
        let filter = v1::Filter {
            definition_key: Some(key),
            state: request.state,
            since_ms: since_ms.filter(|_| !request.by_end),
            before_ms,
            ..Default::default()
        };
        let search = search(filter)?;
        Ok(Self {
            newest,
            search: Search { items_max: check::PAGE_ITEMS_MAX, ..search },
            ends: request.by_end.then(|| since_ms.unwrap_or(0)..before_ms.unwrap_or(i64::MAX)),
            days,
            zone,
            language: language(request.language.as_deref())?,
            format,
            table: request.table,
            directory,
        })
    }

    /// True if an instance that finished at this time, or has not, is wanted.
    pub(super) fn has_end(&self, at_ms: Option<i64>) -> bool {
        self.ends.as_ref().is_none_or(|ends| at_ms.is_some_and(|it| ends.contains(&it)))
    }

    /// The name of the process.
    pub(super) fn process(&self) -> &str {
        self.newest.name.as_ref().unwrap_or(&self.newest.key)
    }

    /// A name that every file system takes, such as `Expenses_2027-03-01_2027-03-31.xlsx`.
    pub(super) fn file_name(&self, table: Option<&str>, ending: &str) -> String {
        let safe = |name: &str| {
            let letters =
                name.chars().take(30).map(|it| if it.is_alphanumeric() { it } else { '-' });
            String::from_iter(letters).trim_matches('-').to_owned()
        };
        let names = [self.process()].into_iter().chain(table).map(safe).filter(|it| !it.is_empty());
        let parts = Vec::from_iter(names.chain(self.days.iter().flatten().map(Date::to_string)));
        format!("{}.{ending}", if parts.is_empty() { "export".to_owned() } else { parts.join("_") })
    }
}

fn zone(name: &str) -> Answered<TimeZone> {
    TimeZone::get(name).ok().filter(|it| !it.is_unknown()).ok_or_else(|| {
        ApiError::invalid(format!("time_zone is `{name}`; send a name such as Asia/Shanghai"))
    })
}

fn language(tag: Option<&str>) -> Answered<Locale> {
    let tag = tag.unwrap_or("en");
    match tag.split(['-', '_']).next().unwrap_or(tag).to_lowercase().as_str() {
        "en" => Ok(Locale::English),
        "zh" => Ok(Locale::Chinese),
        _ => Err(ApiError::invalid(format!("language is `{tag}`; send en or zh"))),
    }
}

fn days(first: Option<&str>, last: Option<&str>) -> Answered<[Option<Date>; 2]> {
    let day = |field: &str, text: &str, of_month: fn(Date) -> Date| {
        let read = match text.len() {
            7 => format!("{text}-01").parse().ok().map(of_month),
            10 => text.parse().ok(),
            _ => None,
        };
        read.ok_or_else(|| {
            let hint = "send a day such as 2027-03-31, or a month such as 2027-03";
            ApiError::invalid(format!("{field} is `{text}`; {hint}"))
        })
    };
    let first = first.map(|it| day("first_day", it, Date::first_of_month)).transpose()?;
    let last = last.map(|it| day("last_day", it, Date::last_of_month)).transpose()?;
    if first.zip(last).is_some_and(|(first, last)| last < first) {
        return Err(ApiError::invalid("last_day is before first_day; swap them"));
    }
    Ok([first, last])
}

/// The first millisecond of the days, and the first one after them.
fn period([first, last]: [Option<Date>; 2], zone: &TimeZone) -> Answered<[Option<i64>; 2]> {
    let begin = |day: Result<Date, jiff::Error>| {
        let at = day.and_then(|it| it.to_zoned_datetime(zone.clone()));
        let at =
            at.map_err(|_| ApiError::invalid("the period ends too late; leave last_day out"))?;
        Answered::Ok(at.timestamp().as_millisecond())
    };
    Ok([first.map(Ok).map(begin).transpose()?, last.map(Date::tomorrow).map(begin).transpose()?])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_month_runs_from_midnight_to_midnight_of_its_zone() {
        let utc = |first, last, name| {
            let both =
                period(days(Some(first), Some(last)).unwrap(), &zone(name).unwrap()).unwrap();
            both.map(|it| jiff::Timestamp::from_millisecond(it.unwrap()).unwrap().to_string())
        };
        let shanghai = ["2028-01-31T16:00:00Z", "2028-02-29T16:00:00Z"];
        assert_eq!(utc("2028-02", "2028-02", "Asia/Shanghai"), shanghai);
        let short_day = ["2027-03-27T23:00:00Z", "2027-03-28T22:00:00Z"];
        assert_eq!(utc("2027-03-28", "2027-03-28", "Europe/Berlin"), short_day);
        for wrong in ["2027-02-30", "2027-13", "3/1/2027", "2027-03-01T10:00", "", "2027-04"] {
            assert!(days(Some(wrong), Some("2027-03")).is_err(), "{wrong}");
        }
    }
}
