//! Lays a form over values: a place for each field, and for each cell of its lists.

use std::cell::Cell;
use std::sync::Arc;

use bpmn::{FieldAccess, FieldRole, Fields, NodeField};
use expr::{Fuel, Program, Value};

use super::paths::{root_of, value_at};
use crate::command::Variables;
use crate::data::clock::Clock;
use crate::data::fields::types::{ROWS_MAX, items, member};
use crate::limits::Limits;
use crate::model::Model;

/// The name by which a check reads the value that it judges.
pub(crate) const VALUE: &str = "_value_";
/// Most fields and cells of a form with its values.
const PLACES_MAX: usize = 50_000;

/// The form of a node, for one request.
pub(crate) struct Sheet<'m> {
    model: &'m Model,
    pub(super) fields: &'m [NodeField],
    pub(super) rights: &'m Fields,
    /// What the holder sees before the request, as an object.
    pub(super) held: Value,
    pub(super) is_start: bool,
    now: Option<Clock<'m>>,
    limits: Limits,
    fuel: Fuel,
    /// Set once something was not worked out, because of a limit.
    pub(super) is_cut: Cell<bool>,
}

/// A field, or its cell in one row.
pub(super) struct Place<'m> {
    pub(super) of: &'m NodeField,
    /// Such as `items.0.price`.
    pub(super) path: String,
    /// The path and the index of each row that it is in, outermost first.
    pub(super) rows: Vec<(String, usize)>,
    pub(super) is_absent: bool,
    /// True if the form only shows it.
    pub(super) is_locked: bool,
    /// True if the rights of the node let the holder write it.
    pub(super) is_open: bool,
}

impl Place<'_> {
    /// True if the holder fills it in now.
    pub(super) fn is_asked(&self) -> bool {
        self.of.role == FieldRole::Entered && self.is_open && !self.is_absent && !self.is_locked
    }
}

/// What an expression sees: the variables, then the row as `this`, the one around it as `parent`, and the
/// numbers of the rows as `i`.
struct Seen<'a> {
    values: &'a Value,
    place: &'a Place<'a>,
    judged: &'a Value,
    now: Option<Clock<'a>>,
}

impl expr::Scope for Seen<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        let rows = &self.place.rows;
        let row = |up: usize| match rows.iter().rev().nth(up) {
            Some((path, _)) => value_at(self.values, path).clone(),
            None => self.values.clone(),
        };
        let number = |(_, at): &(String, usize)| Value::parse_json((at + 1).to_string()).ok();
        match (name, member(self.values, name)) {
            (VALUE, _) => Some(self.judged.clone()),
            ("_this_", _) | ("this", Value::Null) => Some(row(0)),
            ("_parent_", _) | ("parent", Value::Null) => Some(row(1)),
            ("_i_", _) | ("i", Value::Null) => {
                Some(Value::List(Arc::new(rows.iter().filter_map(number).collect())))
            }
            (_, Value::Null) => None,
            (_, value) => Some(value.clone()),
        }
    }

    fn now_millis(&self) -> Option<i64> {
        self.now?.millis()
    }

    fn time_zone(&self) -> Option<String> {
        self.now.map(Clock::time_zone)
    }
}

impl<'m> Sheet<'m> {
    /// A start has seen nothing.
    pub(super) fn new(
        model: &'m Model,
        (fields, rights): (&'m [NodeField], &'m Fields),
        seen: Option<Variables>,
        now: Option<Clock<'m>>,
    ) -> Self {
        let (limits, is_start) = (Limits::default(), seen.is_none());
        let (held, fuel) =
            (Value::Context(Arc::new(seen.unwrap_or_default())), Fuel::new(&limits.decision));
        Self { model, fields, rights, held, is_start, now, limits, fuel, is_cut: Cell::new(false) }
    }

    /// True for a variable that the form's expressions read as it is sent. At a task, no other variable
    /// can lift a condition or a limit of the form.
    pub(super) fn reads_as_sent(&self, name: &str) -> bool {
        let is_own =
            |it: &NodeField| it.role != FieldRole::Shown && root_of(&it.field.name) == name;
        self.is_start || self.fields.iter().any(is_own)
    }

    /// The value of an expression at a place. None if it can't be used.
    pub(super) fn value(
        &self,
        source: &str,
        values: &Value,
        place: &Place<'_>,
        judged: &Value,
    ) -> Option<Value> {
        let program = self.model.node_program(source)?;
        if first_hidden(self.rights, program).is_some() {
            return None;
        }
        let seen = Seen { values, place, judged, now: self.now };
        let found = expr::evaluate_with(program, &seen, &self.limits.expr, &self.fuel);
        self.is_cut.set(self.is_cut.get() || found.is_err());
        found.ok().map(Value::without_functions)
    }

    /// True if an expression can be used.
    pub(super) fn knows(&self, source: &str) -> bool {
        self.model.node_program(source).is_some_and(|it| first_hidden(self.rights, it).is_none())
    }

    /// The words that an expression gives. The items of a list are pieces of them.
    pub(super) fn words(&self, source: &str, values: &Value, place: &Place<'_>) -> Option<String> {
        fn joined(value: &Value) -> String {
            match value {
                Value::Null => String::new(),
                Value::List(pieces) => pieces.iter().map(joined).collect(),
                other => other.to_text(),
            }
        }
        self.value(source, values, place, &Value::Null).map(|it| joined(&it))
    }

    /// The value and the label of each option of a choice.
    pub(super) fn options(&self, values: &Value, place: &Place<'_>) -> Vec<(Value, String)> {
        let Some(source) = &place.of.options_from else {
            let listed = place.of.field.options.iter();
            return listed.map(|it| (Value::from(it.value.as_str()), it.label.clone())).collect();
        };
        let found = self.value(source, values, place, &Value::Null).unwrap_or_default();
        let options = items(&found).iter().take(ROWS_MAX).filter_map(|it| {
            let value = if matches!(it, Value::Context(_)) { member(it, "value") } else { it };
            let label = Some(member(it, "label")).filter(|it| **it != Value::Null).unwrap_or(value);
            (*value != Value::Null).then(|| (value.clone(), label.to_text()))
        });
        options.collect()
    }

    /// All places that the rights do not hide. A list stands before its cells.
    pub(super) fn places(&self, values: &Value) -> Vec<Place<'m>> {
        let mut places = Vec::new();
        self.add_places(self.fields, values, (&[], "", false), &mut places);
        places
    }

    /// `list` is the name by which a right names the list around the fields, with a dot.
    fn add_places(
        &self,
        fields: &'m [NodeField],
        values: &Value,
        (rows, list, is_locked): (&[(String, usize)], &str, bool),
        places: &mut Vec<Place<'m>>,
    ) {
        for of in fields {
            let name = format!("{list}{}", of.field.name);
            let access = self.rights.access(&name);
            if access == FieldAccess::Hidden && !of.field.name.is_empty() {
                continue;
            }
            if places.len() >= PLACES_MAX {
                return self.is_cut.set(true);
            }
            let path =
                rows.last().map_or(name.clone(), |(row, _)| format!("{row}.{}", of.field.name));
            let (rows, is_open) = (rows.to_vec(), access.may_write());
            let mut place = Place { of, path, rows, is_absent: false, is_locked, is_open };
            let holds = |it: &String| {
                self.value(it, values, &place, &Value::Null) == Some(Value::Bool(true))
            };
            (place.is_absent, place.is_locked) = (
                of.hidden_if.iter().any(holds),
                is_locked || of.is_locked || of.locked_if.iter().any(holds),
            );
            let (path, rows, is_locked) = (place.path.clone(), place.rows.clone(), place.is_locked);
            let has_cells =
                !place.is_absent && of.role == FieldRole::Entered && !of.columns.is_empty();
            places.push(place);
            let Value::List(all) = value_at(values, &path) else { continue };
            for (at, row) in all.iter().enumerate().take(ROWS_MAX) {
                if has_cells && matches!(row, Value::Context(_)) {
                    let rows = [&rows[..], &[(format!("{path}.{at}"), at)]].concat();
                    self.add_places(
                        &of.columns,
                        values,
                        (&rows, &format!("{name}."), is_locked),
                        places,
                    );
                }
            }
        }
    }
}

/// The first variable that an expression reads, and of which the holder sees nothing.
pub(crate) fn first_hidden<'p>(rights: &Fields, program: &'p Program) -> Option<&'p str> {
    let is_own =
        |name: &str| name == VALUE || ["this", "parent", "i"].contains(&name.trim_matches('_'));
    let is_seen = |name: &str| {
        let mut members = rights.named.iter().filter(|it| root_of(it.0) == name).map(|it| *it.1);
        rights.access(name) != FieldAccess::Hidden || members.any(|it| it != FieldAccess::Hidden)
    };
    program.names().iter().map(|it| &**it).find(|it| !is_own(it) && !is_seen(it))
}

/// The text by which a client knows the value of an option.
pub(super) fn text_of(value: &Value) -> String {
    if matches!(value, Value::Context(_) | Value::List(_)) {
        value.to_json().to_string()
    } else {
        value.to_text()
    }
}
