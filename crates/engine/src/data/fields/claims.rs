//! Finds the choices that only the outside can confirm: options of endpoints, and other instances.
//!
//! It asks nobody. Whoever takes the request finds out, and refuses it or brings the true labels. A choice
//! that the instance has already is no claim, so an old value never blocks a person.

use std::sync::Arc;

use bpmn::{FormField, OptionSource};
use expr::Value;
use serde::{Deserialize, Serialize};

use super::FieldProblem;
use super::types::{OF_OPTION, is_option, items, member};
use crate::command::Variables;
use crate::model::Model;

/// Most new options of endpoints and links in one request.
pub const CLAIMS_MAX: usize = 100;

/// A value that somebody says is an option of a field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claimed {
    /// Name of the field.
    pub field: String,
    /// The row and the column, in a table.
    pub cell: Option<(usize, String)>,
    /// Who knows the options.
    pub source: OptionSource,
    /// The value.
    pub value: String,
}

/// False if these variables claim nothing, whatever the form is.
#[must_use]
pub fn may_claim(sent: &Variables) -> bool {
    let in_cells = |row: &Value| match row {
        Value::Context(cells) => cells.values().flat_map(items).any(is_option),
        _ => false,
    };
    sent.values().flat_map(items).any(|it| is_option(it) || in_cells(it))
}

/// What must be confirmed before `sent` is written over `held`. It ends with the first one that is
/// beyond [`CLAIMS_MAX`].
#[must_use]
pub fn claims(model: &Model, held: &Variables, sent: &Variables) -> Vec<Claimed> {
    let mut found = Vec::new();
    for field in &model.definition().form {
        let Some(new) = sent.get(field.name.as_str()) else { continue };
        let old = held.get(field.name.as_str()).unwrap_or(&Value::Null);
        let mut add = |of: &FormField, row: Option<usize>, new: &Value, old: &[&Value]| {
            let Some(source) = &of.source else { return };
            let fresh = items(new).iter().filter(|it| is_option(it) && !old.contains(it));
            let room = (CLAIMS_MAX + 1).saturating_sub(found.len());
            found.extend(fresh.take(room).map(|it| Claimed {
                field: field.name.clone(),
                cell: row.map(|row| (row, of.name.clone())),
                source: source.clone(),
                value: member(it, OF_OPTION[0]).to_text(),
            }));
        };
        add(field, None, new, &Vec::from_iter(items(old)));
        for column in field.columns.iter().filter(|it| it.source.is_some()) {
            let old =
                Vec::from_iter(items(old).iter().flat_map(|it| items(member(it, &column.name))));
            for (number, row) in items(new).iter().enumerate() {
                add(column, Some(number), member(row, &column.name), &old);
            }
        }
    }
    found
}

impl Claimed {
    /// The name of its field, or of its column as in `items.project`.
    #[must_use]
    pub fn path(&self) -> String {
        match &self.cell {
            Some((_, column)) => format!("{}.{column}", self.field),
            None => self.field.clone(),
        }
    }

    /// What a person reads if it is not true. It does not tell an instance that the person may not read
    /// from one that is not there.
    #[must_use]
    pub fn problem(&self) -> FieldProblem {
        let field = match &self.cell {
            Some((row, column)) => format!("{}.{row}.{column}", self.field),
            None => self.field.clone(),
        };
        let (rule, message) = match &self.source {
            OptionSource::Endpoint(_) => ("option", "Choose one of the options".to_owned()),
            OptionSource::Requests { process, approved } => {
                let what = if *approved { "an approved request" } else { "a request" };
                let of = process.as_ref().map_or_else(String::new, |it| format!(" of {it}"));
                ("request", format!("Choose {what}{of} that you may read"))
            }
        };
        FieldProblem { field, rule: rule.to_owned(), message }
    }

    /// Gives it its true label, in the variables that have brought it.
    pub fn confirm(&self, sent: &mut Variables, label: &str) {
        let place = match (sent.get_mut(self.field.as_str()), &self.cell) {
            (Some(Value::List(rows)), Some((row, column))) => {
                match Arc::make_mut(rows).get_mut(*row) {
                    Some(Value::Context(cells)) => Arc::make_mut(cells).get_mut(column.as_str()),
                    _ => None,
                }
            }
            (whole, _) => whole,
        };
        let chosen = match place {
            Some(Value::List(all)) => Arc::make_mut(all).as_mut_slice(),
            Some(one) => std::slice::from_mut(one),
            None => return,
        };
        let value = Value::from(self.value.as_str());
        for option in chosen.iter_mut().filter(|it| *member(it, OF_OPTION[0]) == value) {
            if let Value::Context(members) = option {
                Arc::make_mut(members).insert(OF_OPTION[1].into(), label.into());
            }
        }
    }
}
