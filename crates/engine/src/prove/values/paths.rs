//! What a path such as `items.price` means in the forms of a process.

use bpmn::{FieldType, FormField};
use expr::Formula;

use super::{COUNT, OPTIONS_MAX};
use crate::data::fields::range::DURATION;
use crate::data::fields::types::OF_OPTION;
use crate::model::Model;

/// The variable of a path.
pub(in crate::prove) fn root_of(path: &str) -> &str {
    path.split(['.', COUNT]).next().unwrap_or(path)
}

/// The paths that a term reads.
pub(super) fn subjects(term: &Formula) -> Vec<&str> {
    match term {
        Formula::Closed(_) => Vec::new(),
        Formula::Subject(path) => vec![path],
        Formula::Made(_, parts) => parts.iter().flat_map(subjects).collect(),
    }
}

/// The field or column with this path, if a form gives it a type.
pub(super) fn field_at<'m>(model: &'m Model, path: &str) -> Option<&'m FormField> {
    let column = || {
        let (table, name) = path.split_once('.')?;
        model.table(table)?.columns.iter().find(|it| it.name == name)
    };
    let of_node = || model.node_fields().map(|it| &it.field).find(|it| it.name == path);
    model.table(path).or_else(column).or_else(of_node).filter(|it| it.kind != FieldType::Any)
}

pub(super) fn is_counted(field: &FormField) -> bool {
    matches!(field.kind, FieldType::Number | FieldType::Money | FieldType::Date)
}

pub(super) fn is_money(model: &Model, path: &str) -> bool {
    field_at(model, path).is_some_and(|it| it.kind == FieldType::Money)
}

pub(super) fn is_list(field: &FormField) -> bool {
    field.multiple || matches!(field.kind, FieldType::Files | FieldType::Table)
}

/// True for a field of which every value is tried. The rows of a table are not.
pub(super) fn has_few_values(model: &Model, path: &str) -> bool {
    let is_cell = model.table(root_of(path)).is_some_and(|it| it.kind == FieldType::Table);
    field_at(model, path).filter(|_| !is_cell).is_some_and(|it| match it.kind {
        FieldType::Choice => !it.multiple || it.options.len() <= OPTIONS_MAX,
        kind => kind == FieldType::YesNo,
    })
}

/// False for a part of a field that the search can't set by itself, such as the start of a range.
pub(super) fn is_understood(model: &Model, path: &str) -> bool {
    let mut ends = path.rmatch_indices('.').map(|it| it.0);
    let around = ends.find_map(|end| Some((field_at(model, &path[..end])?.kind, &path[end + 1..])));
    field_at(model, path).is_some()
        || around.is_none_or(|(kind, part)| match kind {
            FieldType::Range => part == DURATION,
            FieldType::Lookup | FieldType::Request => OF_OPTION.contains(&part),
            _ => false,
        })
}
