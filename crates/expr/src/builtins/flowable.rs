//! The functions that Flowable's decision tables call in `${}`. Unlike those of FEEL, they end the
//! evaluation if they cannot use an argument.

use super::Work::{Plain, Today};
use super::table::f;
use super::{Builtin, temporal_literal};
use crate::ast::CompareOp;
use crate::error::{Answer, EvalError};
use crate::meter::Meter;
use crate::temporal::Date;
use crate::uel_operators as uel;
use crate::value::Value;

const SETS: &str = "collection, value";
const SHIFT: &str = "date, years, months, days";

static FUNCTIONS: &[Builtin] = &[
    f("collection:allOf", SETS, Plain(has::<true, true>)),
    f("collection:contains", SETS, Plain(has::<true, true>)),
    f("collection:notAllOf", SETS, Plain(has::<true, false>)),
    f("collection:notContains", SETS, Plain(has::<true, false>)),
    f("collection:anyOf", SETS, Plain(has::<false, true>)),
    f("collection:containsAny", SETS, Plain(has::<false, true>)),
    f("collection:noneOf", SETS, Plain(has::<false, false>)),
    f("collection:notContainsAny", SETS, Plain(has::<false, false>)),
    f("date:toDate", "date", Plain(to_date)),
    f("date:addDate", SHIFT, Plain(shifted::<1>)),
    f("date:subtractDate", SHIFT, Plain(shifted::<{ -1 }>)),
    f("date:now", "", Today),
];

/// The function with this prefix and name. Older files write `fn_` for the prefix of dates.
pub(crate) fn find(name: &str) -> Option<&'static Builtin> {
    let name = match name {
        "fn_date" => "date:toDate",
        "fn_addDate" => "date:addDate",
        "fn_subtractDate" => "date:subtractDate",
        "fn_now" => "date:now",
        other => other,
    };
    FUNCTIONS.iter().find(|function| function.name == name)
}

/// Whether the first argument has all items of the second, or any of them. True if that is `WANTED`.
fn has<const ALL: bool, const WANTED: bool>(
    meter: &mut Meter<'_>,
    arguments: &[Value],
) -> Answer<Value> {
    let [collection, values] = arguments else { return Ok(Value::Null) };
    let (collection, values) = (items(meter, collection)?, items(meter, values)?);
    let mut found = 0;
    for value in &values {
        meter.charge(collection.len())?;
        let mut is_it = |item| uel::compare(meter, CompareOp::Equal, item, value);
        found += usize::from(collection.iter().any(|item| is_it(item) == Ok(Value::Bool(true))));
    }
    let holds = if ALL { found == values.len() } else { found > 0 };
    Ok(Value::Bool(holds == WANTED))
}

/// The items of a list, or of a text such as `"a", "b"` or `1, 2`.
fn items(meter: &mut Meter<'_>, value: &Value) -> Answer<Vec<Value>> {
    let items = match value {
        Value::Null => return Err(EvalError::type_error("null is no collection and no item")),
        Value::List(items) => items.to_vec(),
        Value::String(text) => {
            meter.charge_bytes(text.len())?;
            let mut is_quoted = false;
            let parts = text.split(|sign| {
                is_quoted ^= sign == '"';
                sign == ',' && !is_quoted
            });
            parts.map(|part| Value::from(part.trim().trim_matches('"'))).collect()
        }
        single => vec![single.clone()],
    };
    meter.charge(items.len())?;
    Ok(items)
}

fn to_date(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    day(arguments.first().unwrap_or(&Value::Null)).map(Value::from)
}

fn day(value: &Value) -> Answer<Date> {
    let read = match value {
        Value::String(text) => temporal_literal(text),
        other => Some(other.clone()),
    };
    match read {
        Some(Value::Date(date)) => Ok(date),
        Some(Value::DateTime(moment)) => Ok(moment.date()),
        _ => Err(EvalError::type_error(format!("this {} is no date", value.type_name()))),
    }
}

/// The day some years, months and days later, or with the sign -1 earlier.
fn shifted<const SIGN: i64>(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    let [date, years, months, days] = arguments else { return Ok(Value::Null) };
    let date = day(date)?;
    let count = |value: &Value| Some(SIGN * i64::from(value.to_text().parse::<i32>().ok()?));
    let shift = || {
        let date = date.plus_months(count(years)? * 12)?.plus_months(count(months)?)?;
        Date::from_days(date.days_from_epoch() + count(days)?)
    };
    let message = "a date is moved by whole years, months and days";
    shift().map(Value::from).ok_or_else(|| EvalError::type_error(message))
}
