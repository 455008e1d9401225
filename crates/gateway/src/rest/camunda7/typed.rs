//! The typed variables of Camunda 7. Quorate keeps plain JSON, so a type follows from the value.

use serde_json::{Map, Number, Value, json};
use tonic::Status;

use super::date;
use crate::engine::{Answered, object, variables};
use crate::rest::members::Members;
use crate::rest::{millis, time};

/// A date is kept as a text with milliseconds and this offset. Only such a text goes out as a date.
const ZONE: &str = "+00:00";
const JSON: &str = "application/json";
/// A decimal with so many digits survives in a `double`.
const DOUBLE_DIGITS_MAX: usize = 15;

/// How a client wants objects and lists.
#[derive(Clone, Copy)]
pub(super) enum Shape {
    /// As the text of a variable of the type `Json`.
    Json,
    /// As a serialized `Map` or `List`.
    Java,
    /// As they are.
    Plain,
}

impl Shape {
    /// `deserializes` is what the request says in `deserializeValues`.
    pub(super) fn of(is_java: bool, deserializes: bool) -> Self {
        match (deserializes, is_java) {
            (true, _) => Self::Plain,
            (false, true) => Self::Java,
            (false, false) => Self::Json,
        }
    }
}

/// The typed variables in a member, as the operations take them.
pub(super) fn take(members: &mut Members, member: &str) -> Answered<String> {
    let plain = |(name, typed): (String, Value)| {
        let value = plain(&name, typed)?;
        Ok((name, value))
    };
    let all = members.object(member)?.into_iter().map(plain).collect::<Answered<Map<_, _>>>()?;
    Ok(variables(Value::Object(all).to_string()))
}

/// The value of one typed variable.
pub(super) fn plain(name: &str, mut typed: Value) -> Answered<Value> {
    let wrong = |why: &str| Status::invalid_argument(format!("the variable {name} {why}"));
    let is_known = |it: &String| ["value", "type", "valueInfo"].contains(&it.as_str());
    if !typed.as_object().is_some_and(|it| it.keys().all(is_known)) {
        return Err(wrong("must be an object with a value, and perhaps a type and a valueInfo"));
    }
    let (value, info) = (typed["value"].take(), &typed["valueInfo"]);
    if info["transient"] == true {
        return Err(wrong("is transient, but every variable is stored; leave that out"));
    }
    let kind = typed["type"].as_str().unwrap_or_default().to_lowercase();
    let parsed = |value: Value| match value {
        Value::String(text) => serde_json::from_str(&text).ok(),
        other => Some(other),
    };
    let is_json = info["serializationDataFormat"].as_str().is_none_or(|it| it == JSON);
    let found = match kind.as_str() {
        _ if value.is_null() => Some(value),
        "" => Some(value),
        "string" | "xml" => Some(if value.is_string() { value } else { value.to_string().into() }),
        "boolean" => parsed(value).filter(Value::is_boolean),
        "short" | "integer" | "long" => parsed(value).filter(Value::is_i64),
        "double" | "number" => parsed(value).filter(Value::is_number),
        "date" => value.as_str().and_then(millis).map(|it| time(it, ZONE).into()),
        "json" => parsed(value),
        "object" if is_json => parsed(value),
        "object" => return Err(wrong("is not serialized as application/json; choose that format")),
        "file" | "bytes" => {
            return Err(wrong("is binary; store it with POST /v1/files, and send its reference"));
        }
        _ => None,
    };
    found.ok_or_else(|| wrong(&format!("has no value of the type {kind}")))
}

/// The variables of a reply with their types.
pub(super) fn all(variables_json: &str, shape: Shape) -> Answered<Map<String, Value>> {
    Ok(object(variables_json)?.into_iter().map(|(name, value)| (name, one(value, shape))).collect())
}

pub(super) fn one(value: Value, shape: Shape) -> Value {
    let simple = |kind: &str, value: Value| json!({"type": kind, "value": value, "valueInfo": {}});
    let class = match &value {
        Value::Null => return simple("Null", value),
        Value::Bool(_) => return simple("Boolean", value),
        Value::String(text) => {
            return match millis(text).filter(|it| time(*it, ZONE) == *text) {
                Some(ms) => simple("Date", date(ms).into()),
                None => simple("String", value),
            };
        }
        Value::Number(number) => match number.as_i64() {
            Some(whole) if i32::try_from(whole).is_ok() => return simple("Integer", value),
            Some(_) => return simple("Long", value),
            None if fits_double(number) || !matches!(shape, Shape::Java) => {
                return simple("Double", value);
            }
            None => "java.math.BigDecimal",
        },
        Value::Array(_) => "java.util.ArrayList",
        Value::Object(_) => "java.util.LinkedHashMap",
    };
    let value = match shape {
        Shape::Json => return simple("Json", value.to_string().into()),
        Shape::Java => value.to_string().into(),
        Shape::Plain => value,
    };
    let info = json!({"objectTypeName": class, "serializationDataFormat": JSON});
    json!({"type": "Object", "value": value, "valueInfo": info})
}

fn fits_double(number: &Number) -> bool {
    let digits: String = number.to_string().chars().filter(char::is_ascii_digit).collect();
    digits.trim_matches('0').len() <= DOUBLE_DIGITS_MAX
}
