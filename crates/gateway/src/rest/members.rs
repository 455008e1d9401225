//! The members of a request. Each is taken once, and one that nobody takes is refused by its name.

use axum::extract::Query;
use axum::http::Uri;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use tonic::Status;

use crate::engine::Answered;

#[derive(Default)]
pub(super) struct Members {
    /// The path of a nested object, for messages.
    place: String,
    left: Map<String, Value>,
}

impl Members {
    pub(super) fn of_query(uri: &Uri) -> Answered<Self> {
        let pairs: Query<Vec<(String, String)>> = Query::try_from_uri(uri)
            .map_err(|error| Status::invalid_argument(format!("the query string: {error}")))?;
        let mut members = Self::default();
        pairs.0.into_iter().try_for_each(|(name, text)| members.add(name, text.into()))?;
        Ok(members)
    }

    pub(super) fn add_json(&mut self, body: &[u8]) -> Answered<()> {
        let members: Option<Map<String, Value>> =
            serde_json::from_slice(proto::text::unmarked(body)).map_err(|error| {
                Status::invalid_argument(format!("the body is no JSON object: {error}"))
            })?;
        members.into_iter().flatten().try_for_each(|(name, value)| self.add(name, value))
    }

    pub(super) fn add(&mut self, name: String, value: Value) -> Answered<()> {
        if self.left.contains_key(&name) {
            return Err(self.wrong(&name, "stands there twice; send it once"));
        }
        self.left.insert(name, value);
        Ok(())
    }

    /// A member that may be missing or null. A number or a flag may come as a text, and a text as a number.
    pub(super) fn optional<T: DeserializeOwned>(&mut self, name: &str) -> Answered<Option<T>> {
        let Some(value) = self.left.remove(name).filter(|it| !it.is_null()) else {
            return Ok(None);
        };
        let other = match &value {
            Value::String(text) => serde_json::from_str(text).ok(),
            Value::Number(number) => Some(Value::String(number.to_string())),
            _ => None,
        };
        let read = serde_json::from_value(value)
            .or_else(|error| other.and_then(|it| serde_json::from_value(it).ok()).ok_or(error));
        read.map(Some).map_err(|error| self.wrong(name, &format!("can't be read: {error}")))
    }

    pub(super) fn or_default<T: DeserializeOwned + Default>(&mut self, name: &str) -> Answered<T> {
        Ok(self.optional(name)?.unwrap_or_default())
    }

    pub(super) fn required<T: DeserializeOwned>(&mut self, name: &str) -> Answered<T> {
        self.optional(name)?.ok_or_else(|| self.wrong(name, "is missing"))
    }

    /// A member that stays to be taken.
    pub(super) fn peek(&self, name: &str) -> Option<&Value> {
        self.left.get(name)
    }

    /// An object as it was sent, with all the digits of its numbers.
    pub(super) fn object(&mut self, name: &str) -> Answered<Map<String, Value>> {
        match self.left.remove(name) {
            None | Some(Value::Null) => Ok(Map::new()),
            Some(Value::Object(members)) => Ok(members),
            Some(_) => Err(self.wrong(name, "must be a JSON object")),
        }
    }

    /// The member `variables`, as the operations take it.
    pub(super) fn variables(&mut self) -> Answered<String> {
        Ok(Value::Object(self.object("variables")?).to_string())
    }

    pub(super) fn nested(&mut self, name: &str) -> Answered<Self> {
        Ok(Self { left: self.object(name)?, place: format!("{}{name}.", self.place) })
    }

    /// A list of objects.
    pub(super) fn list(&mut self, name: &str) -> Answered<Vec<Self>> {
        let all: Vec<Map<String, Value>> = self.or_default(name)?;
        let place = format!("{}{name}[].", self.place);
        Ok(all.into_iter().map(|left| Self { place: place.clone(), left }).collect())
    }

    /// Takes members that ask for nothing that Quorate does differently.
    pub(super) fn pass(&mut self, names: &[&str]) {
        self.left.retain(|name, _| !names.contains(&name.as_str()));
    }

    /// Refuses these members, unless they say nothing.
    pub(super) fn refuse(&self, names: &[&str], instead: &str) -> Answered<()> {
        match names.iter().find(|it| self.left.get(**it).is_some_and(says_something)) {
            Some(name) => Err(self.wrong(name, &format!("is not supported; {instead}"))),
            None => Ok(()),
        }
    }

    /// Refuses what is left. Clients send many members that are null, empty or false.
    pub(super) fn end(self) -> Answered<()> {
        self.refuse(&Vec::from_iter(self.left.keys().map(String::as_str)), "leave it out")
    }

    /// Refuses what is left of a completion. Here `false` or an empty text may be a variable that
    /// was put beside `variables`, and to drop it could turn a no into a yes.
    pub(super) fn end_completion(self) -> Answered<()> {
        let is_plain = |it: &Value| it.is_boolean() || it.is_string();
        match self.left.iter().find(|it| is_plain(it.1)) {
            Some((name, _)) => {
                Err(self.wrong(name, "is not supported; a variable belongs into `variables`"))
            }
            None => self.end(),
        }
    }

    /// All that is left, for a caller that checks it.
    pub(super) fn into_value(self) -> Value {
        Value::Object(self.left)
    }

    pub(super) fn wrong(&self, name: &str, why: &str) -> Status {
        Status::invalid_argument(format!("{}{name} {why}", self.place))
    }
}

fn says_something(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Bool(flag) => *flag,
        Value::Number(_) => true,
        Value::String(text) => !matches!(text.as_str(), "" | "false"),
        Value::Array(items) => !items.is_empty(),
        Value::Object(members) => members.values().any(|it| !it.is_null()),
    }
}
