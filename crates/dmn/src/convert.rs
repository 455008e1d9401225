//! Converts variables to their declared types. Processes and requests have JSON, in which dates are
//! text.
//!
//! Text becomes a date, a time or a duration if the type says so. Only the input of a table is
//! converted further, as the Java engines do: there the text "5" becomes a number.

use std::sync::Arc;

use expr::{Date, DateTime, DayTimeDuration, Time, Type, Value, YearMonthDuration};

use crate::model::Input;

/// The value as the cells of a column need it. What they test counts before the declared type, which
/// is often just the default of a modeler. A value that cannot be converted stays as it is.
pub(crate) fn for_column(input: &Input, value: Value) -> Value {
    let tested: &[Type] = if input.has_only_constants { &input.tested } else { &[] };
    let takes_item = !tested.is_empty() && !matches!(input.kind, Type::List(_));
    let value = match value {
        Value::Null => return input.missing.clone(),
        Value::List(items) if items.len() == 1 && takes_item => items[0].clone(),
        other => other,
    };
    let value = from_text(&input.kind, value);
    if input.tested.iter().any(|kind| kind.has(&value)) {
        return value;
    }
    let converted = match &value {
        Value::String(text) => {
            tested.iter().chain([&input.kind]).find_map(|kind| scalar(kind, text.trim()))
        }
        Value::Number(_) | Value::Bool(_) if tested == [Type::String] => {
            Some(Value::from(value.canonical().to_text().as_str()))
        }
        _ => None,
    };
    converted.unwrap_or(value)
}

/// Reads a text as a value of the type `kind`.
fn scalar(kind: &Type, text: &str) -> Option<Value> {
    match kind {
        Type::Number => text.parse().ok().map(Value::Number),
        Type::Boolean => text.to_ascii_lowercase().parse().ok().map(Value::Bool),
        Type::DateTime => temporal(&Type::Date, text),
        other => temporal(other, text),
    }
}

/// Converts a JSON value to the type. Text that does not fit stays as it is. Missing entries of a
/// context become null. The function calls itself once per level of the value.
pub(crate) fn from_json(kind: &Type, value: Value) -> Value {
    match (kind, &value) {
        (Type::List(inner), Value::List(items)) => {
            let items = items.iter().map(|item| from_json(inner, item.clone()));
            Value::List(Arc::new(items.collect()))
        }
        (Type::Context(wanted), Value::Context(entries)) => {
            let mut entries = entries.as_ref().clone();
            for (name, kind) in wanted.iter() {
                let entry = entries.remove(name).unwrap_or_default();
                entries.insert(name.clone(), from_json(kind, entry));
            }
            Value::Context(Arc::new(entries))
        }
        // FEEL treats an item and a list with this one item alike.
        (Type::List(inner), _) if value != Value::Null => {
            Value::List(Arc::new(vec![from_json(inner, value)]))
        }
        (_, Value::String(text)) => temporal(kind, text).unwrap_or(value),
        (Type::Any, _) => value,
        (_, Value::List(items)) if items.len() == 1 => from_json(kind, items[0].clone()),
        _ => value,
    }
}

/// Converts text to a date, time or duration if the type says so. Other values stay as they are.
pub(crate) fn from_text(kind: &Type, value: Value) -> Value {
    let Value::String(text) = &value else { return value };
    temporal(kind, text).unwrap_or(value)
}

/// Reads a text as a date, time or duration of the type `kind`.
fn temporal(kind: &Type, text: &str) -> Option<Value> {
    fn read<T: std::str::FromStr + Into<Value>>(text: &str) -> Option<Value> {
        text.parse::<T>().ok().map(Into::into)
    }
    match kind {
        // A `date` of the Java engine has a time of day.
        Type::Date if text.contains('T') => read::<DateTime>(text),
        Type::Date => read::<Date>(text),
        Type::Time => read::<Time>(text),
        Type::DateTime => read::<DateTime>(text),
        Type::DayTimeDuration => read::<DayTimeDuration>(text),
        Type::YearMonthDuration => read::<YearMonthDuration>(text),
        Type::Any
        | Type::Null
        | Type::Boolean
        | Type::Number
        | Type::String
        | Type::List(_)
        | Type::Context(_)
        | Type::Range(_)
        | Type::Function(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_type_takes_its_text_and_leaves_other_text_alone() {
        for (type_ref, text, kind) in [
            ("date", "2024-01-31", "date"),
            ("date", "2024-01-31T10:00:00", "date and time"),
            ("time", "10:00:00", "time"),
            ("dateTime", "2024-01-31T10:00:00Z", "date and time"),
            ("date and time", "2024-01-31T10:00:00Z", "date and time"),
            ("dayTimeDuration", "PT1H", "days and time duration"),
            ("days and time duration", "P1D", "days and time duration"),
            ("yearMonthDuration", "P1Y", "years and months duration"),
            ("years and months duration", "P2M", "years and months duration"),
        ] {
            let wanted = Type::built_in(type_ref).unwrap();
            let apply = |value| from_json(&wanted, value);
            assert_eq!(apply(Value::from(text)).type_name(), kind, "{type_ref}");
            assert_eq!(apply(Value::from("Tomorrow")), Value::from("Tomorrow"));
            assert_eq!(apply(Value::from(5)), Value::from(5));
        }
        assert_eq!(from_json(&Type::Number, Value::from("5")), Value::from("5"));
    }

    #[test]
    fn parts_are_converted_and_missing_entries_are_null() {
        let person = Type::Context(
            [(Arc::from("born"), Type::Date), (Arc::from("left"), Type::Date)].into(),
        );
        let people = Type::List(Arc::new(person));
        let json = Value::parse_json(r#"[{"born": "2000-01-31", "n": 1}]"#).unwrap();
        let made = from_json(&people, json);
        assert!(people.has(&made));
        assert_eq!(made.to_json().to_string(), r#"[{"born":"2000-01-31","left":null,"n":1}]"#);
    }
}
