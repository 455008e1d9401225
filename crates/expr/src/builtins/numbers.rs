//! Functions on numbers. Scales are counts of digits after the point.

use crate::decimal::{Decimal, Rounding};
use crate::error::Answer;
use crate::feel_temporal;
use crate::meter::Meter;
use crate::value::Value;

/// The allowed scales.
const SCALES: std::ops::RangeInclusive<i64> = -6_111..=6_176;

pub(super) fn abs(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    Ok(match arguments {
        [Value::Number(number)] => Value::Number(number.abs()),
        [duration @ Value::DayTimeDuration(length)] => match length.nanos() < 0 {
            true => feel_temporal::negate(duration),
            false => duration.clone(),
        },
        [duration @ Value::YearMonthDuration(length)] => match length.months() < 0 {
            true => feel_temporal::negate(duration),
            false => duration.clone(),
        },
        _ => Value::Null,
    })
}

pub(super) fn floor(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    rounded(arguments, Rounding::Floor)
}

pub(super) fn ceiling(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    rounded(arguments, Rounding::Ceiling)
}

pub(super) fn round_half_even(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    rounded(arguments, Rounding::HalfEven)
}

pub(super) fn round_half_up(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    rounded(arguments, Rounding::HalfUp)
}

pub(super) fn round_half_down(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    rounded(arguments, Rounding::HalfDown)
}

pub(super) fn round_up(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    rounded(arguments, Rounding::Up)
}

pub(super) fn round_down(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    rounded(arguments, Rounding::Down)
}

fn rounded(arguments: &[Value], rounding: Rounding) -> Answer<Value> {
    let (number, scale) = match arguments {
        [Value::Number(number)] => (number, Some(0)),
        [Value::Number(number), Value::Number(scale)] => (number, truncated(*scale)),
        _ => return Ok(Value::Null),
    };
    match scale.filter(|scale| SCALES.contains(scale)) {
        Some(scale) => Ok(Value::Number(number.rounded(scale as i32, rounding)?)),
        None => Ok(Value::Null),
    }
}

/// The whole part of a number. `None` if it is far too large to count anything.
pub(super) fn truncated(number: Decimal) -> Option<i64> {
    number.rounded(0, Rounding::Down).ok()?.to_i64()
}

pub(super) fn modulo(meter: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    let [Value::Number(left), Value::Number(right)] = arguments else { return Ok(Value::Null) };
    meter.charge(left.remainder_steps(*right))?;
    Ok(Value::Number(left.checked_modulo(*right)?))
}

pub(super) fn odd(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    parity(arguments, true)
}

pub(super) fn even(_: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    parity(arguments, false)
}

fn parity(arguments: &[Value], odd: bool) -> Answer<Value> {
    Ok(match arguments {
        [Value::Number(number)] if number.is_integer() => {
            let rest = number.checked_rem(Decimal::from(2_i64))?;
            Value::Bool(rest.is_zero() != odd)
        }
        _ => Value::Null,
    })
}

/// A root, logarithm or power of e costs this many steps.
const FUNCTION_STEPS: usize = 200;

/// The square root; null below zero.
pub(super) fn sqrt(meter: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    let [Value::Number(number)] = arguments else { return Ok(Value::Null) };
    meter.charge(FUNCTION_STEPS)?;
    Ok(Value::from(number.sqrt()))
}

/// The natural logarithm; null for zero and below.
pub(super) fn log(meter: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    let [Value::Number(number)] = arguments else { return Ok(Value::Null) };
    meter.charge(FUNCTION_STEPS)?;
    Ok(Value::from(number.ln()))
}

/// e to the power of the number.
pub(super) fn exp(meter: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    let [Value::Number(number)] = arguments else { return Ok(Value::Null) };
    meter.charge(FUNCTION_STEPS)?;
    Ok(Value::Number(number.exp()?))
}

/// `number(from)` or `number(from, grouping separator, decimal separator)`; null separators are
/// none. Text that is not a number gives null.
pub(super) fn number(meter: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    let (text, grouping, point) = match arguments {
        [Value::Number(number)] => return Ok(Value::Number(*number)),
        [Value::String(text)] => (text, "", ""),
        [Value::String(text), grouping, rest @ ..] => {
            let point = rest.first().unwrap_or(&Value::Null);
            let grouping = match grouping {
                Value::Null => "",
                Value::String(mark) if matches!(&**mark, " " | "," | ".") => mark,
                _ => return Ok(Value::Null),
            };
            let point = match point {
                Value::Null => "",
                Value::String(mark) if matches!(&**mark, "," | ".") => mark,
                _ => return Ok(Value::Null),
            };
            (text, grouping, point)
        }
        _ => return Ok(Value::Null),
    };
    if grouping == point && !point.is_empty() {
        return Ok(Value::Null);
    }
    meter.check_text(text.len())?;
    let plain = if grouping.is_empty() { text.to_string() } else { text.replace(grouping, "") };
    let plain = if point.is_empty() { plain } else { plain.replace(point, ".") };
    Ok(plain.parse().map_or(Value::Null, Value::Number))
}
