//! Finds everything that is wrong with what a form hands in.

use bpmn::{FieldRole, FieldType, NodeField};
use expr::Value;

use super::enter::default_of;
use super::paths::{put, root_of, value_at};
use super::sheet::{Place, Sheet};
use crate::command::Variables;
use crate::data::fields::examine::{PROBLEMS_BYTES_MAX, REQUIRED};
use crate::data::fields::types::{self, ROWS_MAX, is_empty, items};
use crate::data::fields::{FieldProblem, columns};
use crate::rights::reserved::is_same;

/// Which rules hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Demand {
    /// The types of what changes, as for a draft.
    Types,
    /// All rules for what changes, but nothing is required.
    Changes,
    /// The form is complete and keeps all its constraints, as for a start or an approval.
    Whole,
}

/// A rule that is broken, and what to do.
type Broken = (&'static str, String);

impl Sheet<'_> {
    /// What the holder sees once these variables are written, as an object.
    pub(super) fn values_with(&self, written: &Variables) -> Value {
        let (mut values, mut written) = (self.held.clone(), written.clone());
        columns::hide(self.rights, &mut written);
        for (name, value) in written {
            if self.reads_as_sent(&name) && !name.contains('.') {
                put(&mut values, &name, Some(value));
            }
        }
        values
    }

    /// What is wrong once these variables are written.
    pub(crate) fn problems(&self, written: &Variables, demand: Demand) -> Vec<FieldProblem> {
        let values = self.values_with(written);
        let (mut problems, mut bytes) = (Vec::<FieldProblem>::new(), 0);
        let places = self.places(&values);
        let is_asked = |path: &str| places.iter().any(|it| it.path == path && it.is_asked());
        for place in places
            .iter()
            .filter(|it| it.of.role == FieldRole::Entered && it.is_open && !it.is_absent)
        {
            let broken = match place.is_locked {
                true if self.is_kept(&values, place) || is_asked(&place.path) => None,
                true => Some(("read_only", "It is only read; leave it as it is".to_owned())),
                false => self.judge(&values, place, demand),
            };
            let Some((rule, message)) = broken else { continue };
            bytes += place.path.len() + rule.len() + message.len();
            problems.push(FieldProblem {
                field: place.path.clone(),
                rule: rule.to_owned(),
                message,
            });
            if bytes >= PROBLEMS_BYTES_MAX {
                break;
            }
        }
        if self.is_cut.get() {
            let mut names = self.fields.iter().map(|it| root_of(&it.field.name));
            let field = names.rfind(|it| written.contains_key(*it)).unwrap_or_default().to_owned();
            let message = "The form is too large to be checked".to_owned();
            return vec![FieldProblem { field, rule: "check".to_owned(), message }];
        }
        problems
    }

    /// The required fields and cells that have no value once these variables are written.
    pub(crate) fn missing(&self, written: &Variables) -> Vec<String> {
        let values = self.values_with(written);
        let places = self.places(&values).into_iter();
        let missing =
            places.filter(|it| it.is_asked() && self.lacks(it.of, value_at(&values, &it.path)));
        missing.map(|it| it.path).take(PROBLEMS_BYTES_MAX / 64).collect()
    }

    /// A box that is required must be ticked. Nothing is required under a condition that can't be read.
    fn lacks(&self, of: &NodeField, value: &Value) -> bool {
        of.field.required
            && (is_empty(value)
                || (of.field.kind == FieldType::YesNo && *value == Value::Bool(false)))
            && of.hidden_if.iter().chain(&of.locked_if).all(|it| self.knows(it))
    }

    /// True if a place that is only read has no new value.
    fn is_kept(&self, values: &Value, place: &Place<'_>) -> bool {
        let value = value_at(values, &place.path);
        let is_default = default_of(place.of).map(|it| it == *value);
        if self.is_start {
            // It shows what the caller brings, unless the form gives its value.
            return is_default.unwrap_or(true) || (!place.rows.is_empty() && is_empty(value));
        }
        if is_same(value_at(&self.held, &place.path), value) {
            return true;
        }
        // Rows have no keys. So a cell may move with its row, and a new row has no value of its own there.
        let Some((row, at)) = place.rows.last() else { return false };
        let list = row.rsplit_once('.').map_or("", |it| it.0);
        let (old, new) = (items(value_at(&self.held, list)), items(value_at(values, list)));
        let cells = |rows: &[Value]| {
            Vec::from_iter(rows.iter().map(|row| value_at(row, &place.of.field.name).clone()))
        };
        let (old, new) = (cells(old), cells(new));
        let is_blank = |it: &Value| is_empty(it) || default_of(place.of).as_ref() == Some(it);
        // Those that stay keep their order, and new rows follow them.
        let staying = new.iter().rposition(|it| !is_blank(it)).map_or(0, |last| last + 1);
        let mut left = old.iter();
        *at >= staying || new[..staying].iter().all(|cell| left.any(|it| is_same(it, cell)))
    }

    /// The first rule that a place breaks. An old value is not judged for its type or its options.
    fn judge(&self, values: &Value, place: &Place<'_>, demand: Demand) -> Option<Broken> {
        let (of, value) = (place.of, value_at(values, &place.path));
        let held = value_at(&self.held, &place.path);
        if let Some(broken) = self.no_object(values, place) {
            return Some(broken);
        }
        let judged = typed(of, value);
        if judged.is_none() && value != held {
            return Some(("type", format!("Enter {}", types::expected(&of.field))));
        }
        if demand == Demand::Whole && self.lacks(of, value) {
            return Some((REQUIRED, "Enter a value".to_owned()));
        }
        if of.has_fixed_rows
            && matches!(held, Value::List(_))
            && items(held).len() != items(value).len()
        {
            return Some(("read_only", "No row can be added or removed".to_owned()));
        }
        if demand == Demand::Types || is_empty(value) || (value == held && demand != Demand::Whole)
        {
            return None;
        }
        if of.field.kind == FieldType::Choice
            && value != held
            && of.options_from.iter().all(|it| self.knows(it))
        {
            let options = self.options(values, place);
            let chosen = if of.field.multiple { items(value) } else { std::slice::from_ref(value) };
            if !chosen.iter().all(|one| options.iter().any(|it| it.0 == *one)) {
                return Some(("option", "Choose one of the options".to_owned()));
            }
        }
        let judged = judged?;
        let fails = |test: &str| {
            self.value(test, values, place, &judged).is_some_and(|it| it != Value::Bool(true))
        };
        let failed = of.checks.iter().find(|it| fails(&it.test))?;
        Some((
            "check",
            self.words(&failed.words, values, place).unwrap_or_else(|| failed.test.clone()),
        ))
    }

    /// The problem of a dotted key if something else was sent for an object on its way.
    fn no_object(&self, values: &Value, place: &Place<'_>) -> Option<Broken> {
        let first = place.path.len() - place.of.field.name.len();
        let mut objects =
            place.of.field.name.match_indices('.').map(|(end, _)| &place.path[..first + end]);
        let wrong = objects.find(|path| {
            let value = value_at(values, path);
            !matches!(value, Value::Context(_) | Value::Null) && value != value_at(&self.held, path)
        })?;
        Some(("type", format!("Send {wrong} as an object")))
    }
}

/// A value as the checks of its field read it. None if it has another type.
fn typed(of: &NodeField, value: &Value) -> Option<Value> {
    let is_list = |fits: fn(&Value) -> bool| matches!(value, Value::List(all) if all.len() <= ROWS_MAX && all.iter().all(fits));
    let fits = match (of.field.kind, value) {
        (_, Value::Null) => true,
        // Camunda's forms hand in an empty text for a field that was left empty.
        (_, Value::String(text)) if text.is_empty() => true,
        (_, Value::String(text)) if of.is_number_in_text => {
            return Value::parse_json(&**text).ok().filter(|it| matches!(it, Value::Number(_)));
        }
        (FieldType::Date, Value::Date(_)) => return Some(Value::from(value.to_text().as_str())),
        (FieldType::Table, _) => is_list(|it| matches!(it, Value::Context(_))),
        (FieldType::Choice, _) if of.field.multiple => is_list(|_| true),
        (FieldType::Choice, _) => true,
        _ => types::fits(&of.field, value),
    };
    fits.then(|| value.clone())
}
