//! The rights to the columns of a table at a node: what its holder sees of the rows, and how the rows
//! that the holder sends meet the cells that the holder may not change.
//!
//! Rows have no keys. So a row is known by its place, and a row that is removed is sent as null.

use std::sync::Arc;

use bpmn::{FieldAccess, Fields, FormField};
use expr::Value;

use super::examine::{Examined, Examiner};
use super::members;
use super::types::{is_empty, items, member};
use crate::command::Variables;
use crate::model::Model;
use crate::rights::Shown;

/// What may not be set, and why.
pub(crate) type Refused = (String, &'static str);

/// The name by which a right names a column.
pub(crate) fn path(table: &FormField, column: &FormField) -> String {
    format!("{}.{}", table.name, column.name)
}

/// The table and the column that a name such as `items.price` means.
pub(crate) fn meant<'m>(model: &'m Model, name: &str) -> Option<(&'m FormField, &'m FormField)> {
    let (table, column) = name.split_once('.')?;
    let table = model.table(table)?;
    Some((table, table.columns.iter().find(|it| it.name == column)?))
}

/// Takes out of the variables what a node hides: fields, members, and the cells of columns.
pub(crate) fn hide(rules: &Fields, variables: &mut Variables) {
    let shown = Shown::by(rules);
    variables.retain(|name, value| {
        shown.has_whole(name) || shown.part_of(name, value).map(|part| *value = part).is_some()
    });
}

/// The first empty cell of a column, as `items.0.price`.
pub(crate) fn first_empty(table: &FormField, column: &FormField, rows: &Value) -> Option<String> {
    let row = items(rows).iter().position(|row| is_empty(member(row, &column.name)))?;
    Some(format!("{}.{row}.{}", table.name, column.name))
}

/// True for a column whose cells the holder of a node has entered with these variables.
pub(crate) fn is_sent(model: &Model, rules: &Fields, sent: &Variables, name: &str) -> bool {
    meant(model, name).is_some_and(|(table, column)| {
        sent.contains_key(table.name.as_str())
            && column.calculate.is_none()
            && rules.access(name).may_write()
    })
}

/// The table as it is once the holder of a node has sent these rows. None unless the node has rights
/// for columns of this variable, and lets its holder write something in it. The same goes for an object
/// and its members.
pub(crate) fn merged(
    model: &Model,
    rules: &Fields,
    held: &Variables,
    (name, sent): (&str, &Value),
) -> Option<Result<Value, Refused>> {
    let held = held.get(name).unwrap_or(&Value::Null);
    if model.table(name).is_none_or(|it| it.columns.is_empty()) {
        return members::merged(rules, name, held, sent);
    }
    Some(Table::of(model, rules, name)?.merged(items(held), sent))
}

/// True for a table whose rows a node knows by their places.
pub(crate) fn goes_by_place(model: &Model, rules: &Fields, name: &str) -> bool {
    Table::of(model, rules, name).is_some_and(|it| it.goes_by_place())
}

/// A table at a node.
struct Table<'a> {
    table: &'a FormField,
    columns: Vec<(&'a FormField, FieldAccess)>,
    /// True if no row may be added or removed.
    is_fixed: bool,
}

impl<'a> Table<'a> {
    fn of(model: &'a Model, rules: &Fields, name: &str) -> Option<Self> {
        let table = model.table(name)?;
        if !table.columns.iter().any(|it| rules.named.contains_key(&path(table, it))) {
            return None;
        }
        let columns =
            Vec::from_iter(table.columns.iter().map(|it| (it, rules.access(&path(table, it)))));
        let is_fixed = !rules.access(name).may_write();
        let is_written = !is_fixed || columns.iter().any(|(_, access)| access.may_write());
        is_written.then_some(Self { table, columns, is_fixed })
    }

    fn goes_by_place(&self) -> bool {
        self.is_fixed || self.kept().next().is_some()
    }

    fn merged(&self, held: &[Value], sent: &Value) -> Result<Value, Refused> {
        let refuse = |why| Err((self.table.name.clone(), why));
        let rows = items(sent);
        let is_row = |row: &Value| matches!(row, Value::Context(_) | Value::Null);
        if !matches!(sent, Value::List(_) | Value::Null) || !rows.iter().all(is_row) {
            return refuse("no list of rows");
        }
        let hidden = self.columns.iter().filter(|(_, access)| *access == FieldAccess::Hidden);
        for (column, _) in hidden {
            if rows.iter().any(|row| *member(row, &column.name) != Value::Null) {
                return Err((path(self.table, column), "hidden"));
            }
        }
        if !self.goes_by_place() {
            return Ok(sent.clone());
        }
        if self.is_fixed && (rows.len() != held.len() || rows.contains(&Value::Null)) {
            return refuse("no row can be added or removed");
        }
        if rows.len() < held.len() {
            return refuse("a row is missing; send null in the place of a row to remove it");
        }
        let staying = rows.iter().enumerate().filter_map(|(at, row)| match row {
            Value::Context(cells) => Some(self.row(held.get(at), cells)),
            _ => None,
        });
        Ok(Value::List(Arc::new(staying.collect::<Result<_, _>>()?)))
    }

    /// The entered columns that the holder can't change.
    fn kept(&self) -> impl Iterator<Item = &(&FormField, FieldAccess)> {
        self.columns
            .iter()
            .filter(|(column, access)| column.calculate.is_none() && !access.may_write())
    }

    /// A row with the cells that were sent. A cell that was left out stays as it is.
    fn row(&self, held: Option<&Value>, sent: &Variables) -> Result<Value, Refused> {
        let held = held.unwrap_or(&Value::Null);
        let mut cells = sent.clone();
        for (column, access) in self.kept() {
            let cell = cells.remove(column.name.as_str());
            if *access == FieldAccess::Read
                && cell.is_some_and(|it| it != *member(held, &column.name))
            {
                return Err((path(self.table, column), "read only"));
            }
        }
        if let Value::Context(held) = held {
            let entered = self.table.columns.iter().filter(|it| it.calculate.is_none());
            for (name, cell) in entered.filter_map(|it| held.get_key_value(it.name.as_str())) {
                cells.entry(name.clone()).or_insert_with(|| cell.clone());
            }
        }
        Ok(Value::Context(Arc::new(cells)))
    }
}

impl Examiner<'_> {
    /// Examines what the holder of a node sends. Its tables stay as they were sent, or are left out.
    pub(crate) fn examine_at(
        &self,
        rules: &Fields,
        held: &Variables,
        sent: &Variables,
    ) -> Examined {
        let tables = sent.iter().filter_map(|(name, value)| {
            Some((name.clone(), merged(self.model, rules, held, (name, value))?.ok()?))
        });
        let (tables, mut whole): (Variables, _) = (tables.collect(), sent.clone());
        whole.extend(tables.clone());
        let mut examined = self.examine(held, &whole);
        for (name, table) in tables {
            if examined.sound.remove(&name) == Some(table) {
                examined.sound.insert(name.clone(), sent[&name].clone());
            }
        }
        examined
    }
}
