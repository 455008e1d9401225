//! Makes of what somebody sends what the form hands in: objects for dotted keys, the results of its
//! expression fields, and nothing for the fields that do not appear.

use std::sync::Arc;

use bpmn::{FieldRole, FieldType};
use expr::Value;

use super::paths::{put, root_of, value_at};
use super::sheet::{Place, Sheet, text_of};
use crate::command::Variables;
use crate::data::fields::types::member;
use crate::model::Model;

/// Results and conditions may read each other. They are worked out so often at most.
const PASSES_MAX: usize = 16;

impl Sheet<'_> {
    /// The variables that are written if these are sent.
    pub(crate) fn handed_in(&self, sent: &Variables) -> Variables {
        let (mut typed, mut set, mut own) = (self.held.clone(), Variables::new(), Vec::new());
        for (name, value) in sent {
            let is_key = self
                .fields
                .iter()
                .any(|it| it.role != FieldRole::Shown && *it.field.name == **name);
            if is_key || (self.reads_as_sent(name) && !name.contains('.')) {
                self.overlay(&mut typed, name, value);
                own.push(root_of(name));
            } else {
                set.insert(name.clone(), value.clone());
            }
        }
        if let Value::Context(values) = &self.settled(&typed) {
            let is_set =
                |name: &str, value| own.contains(&name) || member(&self.held, name) != value;
            let values = values.iter().filter(|(name, value)| is_set(name, *value));
            set.extend(values.map(|(name, value)| (name.clone(), value.clone())));
        }
        set
    }

    /// An object that the form has keys into keeps the members that are not sent.
    fn overlay(&self, values: &mut Value, path: &str, sent: &Value) {
        let is_beneath = |name: &str| name.strip_prefix(path).is_some_and(|it| it.starts_with('.'));
        match sent {
            Value::Context(members)
                if self.fields.iter().any(|it| is_beneath(&it.field.name))
                    && members.keys().all(|it| !it.contains('.')) =>
            {
                for (name, value) in members.iter() {
                    self.overlay(values, &format!("{path}.{name}"), value);
                }
            }
            _ => put(values, path, Some(sent.clone())),
        }
    }

    fn settled(&self, typed: &Value) -> Value {
        let mut values = typed.clone();
        for _ in 0..PASSES_MAX {
            let (places, mut next) = (self.places(&values), typed.clone());
            let places = Vec::from_iter(places.iter().filter(|it| it.of.role != FieldRole::Shown));
            // A form may have a key twice, under conditions that exclude each other.
            let appearing = places.iter().filter(|it| !it.is_absent).map(|it| &it.path);
            let appearing = std::collections::BTreeSet::from_iter(appearing);
            for place in places {
                let (path, sent) = (&place.path, value_at(typed, &place.path));
                let held = value_at(&self.held, path);
                if !appearing.contains(path) && sent != held {
                    // The held cell of that place may be of another row.
                    let kept =
                        (place.rows.is_empty() && *held != Value::Null).then(|| held.clone());
                    put(&mut next, path, kept);
                } else if let Some(value) =
                    self.result(&values, place, sent).filter(|it| it != sent)
                {
                    put(&mut next, path, Some(value));
                }
            }
            if next == values {
                break;
            }
            values = next;
        }
        values
    }

    /// What the form itself makes of a place.
    fn result(&self, values: &Value, place: &Place<'_>, sent: &Value) -> Option<Value> {
        let of = place.of;
        if let FieldRole::Calculated(source) = &of.role {
            let is_free =
                place.is_open && !place.is_absent && (place.rows.is_empty() || !place.is_locked);
            return is_free.then(|| self.value(source, values, place, &Value::Null))?;
        }
        if !place.is_asked() || sent == value_at(&self.held, &place.path) {
            return None;
        }
        if of.is_number_in_text && matches!(sent, Value::Number(_)) {
            return Some(Value::from(sent.to_text().as_str()));
        }
        of.options_from.as_ref()?;
        // An option may be a number or an object, and a client knows it by its text.
        let options = self.options(values, place);
        let meant = |one: &Value| {
            let mut all = options.iter().map(|it| &it.0);
            let by_text = all.clone().find(|it| Value::from(text_of(it).as_str()) == *one);
            all.find(|it| *it == one).or(by_text).unwrap_or(one).clone()
        };
        Some(match sent {
            Value::List(chosen) if of.field.multiple => {
                Value::List(Arc::new(chosen.iter().map(meant).collect()))
            }
            one => meant(one),
        })
    }
}

/// The default of a field, as a value.
pub(super) fn default_of(field: &bpmn::NodeField) -> Option<Value> {
    let value = Value::parse_json(field.field.default.as_ref()?).ok()?;
    Some(match (&value, field.field.kind) {
        (Value::Number(_), _) if field.is_number_in_text => Value::from(value.to_text().as_str()),
        (Value::String(text), FieldType::Number) if !field.is_number_in_text => {
            Value::parse_json(&**text).ok()?
        }
        _ => value,
    })
}

/// Adds the defaults of the form of the start event for what a start leaves out.
pub(crate) fn add_defaults(model: &Model, variables: &mut Variables) {
    for (field, default) in model.start_form().iter().filter_map(|it| Some((it, default_of(it)?))) {
        let path = field.field.name.as_str();
        match path.split_once('.').filter(|_| !variables.contains_key(path)) {
            Some((name, rest)) => {
                let object = variables.entry(name.into()).or_default();
                if lacks(object, rest) {
                    put(object, rest, Some(default));
                }
            }
            None => drop(variables.entry(path.into()).or_insert(default)),
        }
    }
}

/// True if nothing is at a path, not even null, and nothing else is in its way.
fn lacks(object: &Value, path: &str) -> bool {
    let Value::Context(members) = object else { return *object == Value::Null };
    match path.split_once('.') {
        Some((name, rest)) => members.get(name).is_none_or(|it| lacks(it, rest)),
        None => !members.contains_key(path),
    }
}
