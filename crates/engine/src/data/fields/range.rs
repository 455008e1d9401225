//! Works out how long a range is, by the calendar of the company.
//!
//! Nobody's duration is believed: it is replaced whenever a range is written. A range whose bounds stay
//! keeps its duration, so a change of the calendar never changes what somebody has approved.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{Counting, FieldType, FormField, RangeUnit};
use expr::{Decimal, Value};
use jiff::ToSpan;
use jiff::civil::{Date, DateTime, Time};

use crate::command::Variables;
use crate::directory::Calendar;
use crate::library::Library;
use crate::model::Model;

/// Most days from the start of a range to its end.
pub(crate) const RANGE_DAYS_MAX: i64 = 732;
/// The member that the engine gives a range.
pub(crate) const DURATION: &str = "duration";
/// All members of a range. Only one in half days has the last two.
const OF_RANGE: [&str; 5] = ["start", "end", DURATION, "start_half", "end_half"];
const DAY_MINUTES: u16 = 24 * 60;

/// The local times at which a range begins and is over.
type Bounds = (DateTime, DateTime);
type Members = BTreeMap<Arc<str>, Value>;

/// The bounds of a value. None if it is no range of this field.
pub(super) fn bounds(field: &FormField, value: &Value) -> Option<Bounds> {
    let (Value::Context(members), unit) = (value, field.counting.unit) else { return None };
    let known = if unit == RangeUnit::HalfDays { &OF_RANGE[..] } else { &OF_RANGE[..3] };
    if !members.keys().all(|name| known.contains(&&**name)) {
        return None;
    }
    let text = |name: &str| members.get(name).filter(|it| **it != Value::Null).map(Value::to_text);
    let at = |name: &str, half: &str, is_end: bool| {
        let written = text(name)?;
        if unit == RangeUnit::Hours {
            let time: DateTime = written.parse().ok()?;
            return (time.strftime("%FT%R").to_string() == written).then_some(time);
        }
        let day = written.parse::<Date>().ok().filter(|it| it.to_string() == written)?;
        let is_afternoon = match text(half).as_deref() {
            None => is_end,
            Some("am") => false,
            Some("pm") => true,
            Some(_) => return None,
        };
        let hours = 12 * (i64::from(is_afternoon) + i64::from(is_end));
        day.to_datetime(Time::midnight()).checked_add(hours.hours()).ok()
    };
    let (start, end) = (at("start", "start_half", false)?, at("end", "end_half", true)?);
    let minutes = start.duration_until(end).as_mins();
    (1..=RANGE_DAYS_MAX * i64::from(DAY_MINUTES)).contains(&minutes).then_some((start, end))
}

/// The days or hours between the bounds that count, with at most two decimals. None if the calendar
/// can't tell.
fn duration(counting: &Counting, calendar: &Calendar, (start, end): Bounds) -> Option<Decimal> {
    let zone = if counting.unit == RangeUnit::Hours { Some(calendar.zone().ok()?) } else { None };
    let whole = [(0, DAY_MINUTES)];
    let parts = if counting.hours.is_empty() { &whole[..] } else { &counting.hours[..] };
    let days = start.date().series(1.day()).take_while(|day| *day <= end.date());
    let mut minutes = 0;
    for day in days.filter(|day| counting.every_day || calendar.is_working(*day)) {
        let midnight = day.to_datetime(Time::midnight());
        let at = |minute: u16| midnight.checked_add(i64::from(minute).minutes()).ok();
        for (from, to) in parts {
            let (from, to) = (at(*from)?.max(start), at(*to)?.min(end));
            // An hour that is skipped when the clocks change does not count.
            let length = match &zone {
                _ if from >= to => continue,
                Some(it) => it.to_timestamp(from).ok()?.duration_until(it.to_timestamp(to).ok()?),
                None => from.duration_until(to),
            };
            minutes += length.as_mins().max(0);
        }
    }
    let unit = if zone.is_some() { 60 } else { i64::from(DAY_MINUTES) };
    let hundredths = (minutes * 100 + unit / 2) / unit;
    let digits = format!("{}.{:02}", hundredths / 100, hundredths % 100);
    digits.trim_end_matches('0').trim_end_matches('.').parse().ok()
}

/// How long a value of a field is. None if it is no range of this field.
pub(crate) fn length(field: &FormField, calendar: &Calendar, value: &Value) -> Option<Decimal> {
    duration(&field.counting, calendar, bounds(field, value)?)
}

pub(super) fn is_range(field: &FormField) -> bool {
    field.kind == FieldType::Range
}

/// The fields that are ranges, or that have such columns.
pub(super) fn fields(model: &Model) -> impl Iterator<Item = &FormField> {
    let all = model.definition().form.iter();
    all.filter(|it| is_range(it) || it.columns.iter().any(is_range))
}

/// Gives each range in `set` its duration, before it is written over `held`.
pub(crate) fn measure(model: &Model, library: &dyn Library, held: &Variables, set: &mut Variables) {
    for field in fields(model) {
        let Some(value) = set.get_mut(field.name.as_str()) else { continue };
        let old = held.get(field.name.as_str()).unwrap_or(&Value::Null);
        if value == old {
            continue;
        }
        let directory = library.directory();
        let calendar = &directory.calendar;
        match value {
            Value::Context(range) if is_range(field) => {
                measure_one(field, calendar, &durations(field, [old]), range);
            }
            Value::List(rows) => {
                measure_rows(field, calendar, old, Arc::make_mut(rows).as_mut_slice())
            }
            _ => {}
        }
    }
}

fn measure_rows(table: &FormField, calendar: &Calendar, old: &Value, rows: &mut [Value]) {
    let old_rows: &[Value] = if let Value::List(all) = old { all } else { &[] };
    for column in table.columns.iter().filter(|it| is_range(it)) {
        let name = column.name.as_str();
        let known = durations(column, old_rows.iter().filter_map(|row| member(row, name)));
        for row in &mut *rows {
            if let Value::Context(cells) = row
                && let Some(Value::Context(range)) = Arc::make_mut(cells).get_mut(name)
            {
                measure_one(column, calendar, &known, range);
            }
        }
    }
}

fn member<'v>(of: &'v Value, name: &str) -> Option<&'v Value> {
    if let Value::Context(members) = of { members.get(name) } else { None }
}

/// The durations that these ranges have, by their bounds.
fn durations<'v>(
    field: &FormField,
    ranges: impl IntoIterator<Item = &'v Value>,
) -> BTreeMap<Bounds, Value> {
    let entry = |it| Some((bounds(field, it)?, member(it, DURATION)?.clone()));
    ranges.into_iter().filter_map(entry).collect()
}

fn measure_one(
    field: &FormField,
    calendar: &Calendar,
    known: &BTreeMap<Bounds, Value>,
    range: &mut Arc<Members>,
) {
    let found = bounds(field, &Value::Context(range.clone())).map(|it| match known.get(&it) {
        Some(duration) => duration.clone(),
        None => duration(&field.counting, calendar, it).into(),
    });
    let members = Arc::make_mut(range);
    members.insert(DURATION.into(), found.unwrap_or_default());
    if field.counting.unit == RangeUnit::HalfDays {
        for (name, usual) in [("start_half", "am"), ("end_half", "pm")] {
            let half = members.entry(name.into()).or_default();
            if *half == Value::Null {
                *half = usual.into();
            }
        }
    }
}

/// The ranges in `held` that are different once they are measured anew.
pub(super) fn anew(model: &Model, library: &dyn Library, held: &Variables) -> Variables {
    let ranges = fields(model).filter_map(|it| held.get_key_value(it.name.as_str()));
    let mut set: Variables = ranges.map(|(name, value)| (name.clone(), value.clone())).collect();
    measure(model, library, &Variables::new(), &mut set);
    set.retain(|name, value| held[name] != *value);
    set
}
