//! What a file keeps from the initiator: the variables that a start does not ask for.
//!
//! It only holds for a process with a form of its own. The forms of other engines reserve nothing, because those
//! engines take any variable at a start.

use bpmn::{ElementIndex, ElementKind, FieldAccess, FormField, ServiceTask};
use expr::Value;

use crate::command::Variables;
use crate::data::data_object::default_of;
use crate::data::evaluate::INITIATOR;
use crate::data::fields::FieldProblem;
use crate::data::fields::types::{is_empty, items, member};
use crate::directory::Directory;
use crate::model::Model;

/// The rule of a problem with a variable that the start does not ask for.
pub(crate) const RESERVED: &str = "reserved";

/// Why the initiator does not write a variable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reserved {
    /// It is a field with `later`.
    Later,
    /// It is a data object to which the file gives a value.
    DataObject,
    /// A node has a right to write it, hides it, or gives it as its result.
    OfNode,
    /// It is no field, and the form is closed.
    NoField,
    /// It is no field, and it decides the way or the people.
    Deciding,
}

impl Reserved {
    /// The reason, and what to do.
    pub(crate) fn hint(self) -> &'static str {
        match self {
            Self::Later => "a later step fills it in; leave it out",
            Self::DataObject => "the file gives it its value; leave it out, or add it to the form",
            Self::OfNode => "it belongs to another node; leave it out, or add it to the form",
            Self::NoField => "the form is closed and lacks it; leave it out, or add it to the form",
            Self::Deciding => "it decides the way; leave it out, or add it to the form",
        }
    }

    /// The problem of a start that brings such a field, cell or variable.
    pub(crate) fn problem(self, field: String) -> FieldProblem {
        let message = format!("The start does not ask for it: {}", self.hint());
        FieldProblem { field, rule: RESERVED.to_owned(), message }
    }
}

/// True if the file describes a form in Quorate's own way.
pub(crate) fn has_own_form(model: &Model) -> bool {
    let file = model.definition();
    file.is_form_closed || file.form.iter().any(|it| !it.is_foreign)
}

/// True for a field that the start asks for. The form itself compares a calculated one with its result.
pub(super) fn is_asked(model: &Model, name: &str) -> bool {
    model.field(name).is_some_and(|it| !it.later || it.calculate.is_some())
        || (model.field(name).is_none() && model.is_in_start_form(name))
}

/// Why the start does not take a variable. None if it does.
pub(crate) fn reserved(model: &Model, name: &str) -> Option<Reserved> {
    let file = model.definition();
    if is_asked(model, name) || file.initiator_variable.as_deref() == Some(name) {
        None
    } else if model.field(name).is_some_and(|it| !it.is_foreign) {
        Some(Reserved::Later)
    } else if given_by_file(model, name).is_some() {
        Some(Reserved::DataObject)
    } else if is_of_node(model, name) {
        Some(Reserved::OfNode)
    } else {
        file.is_form_closed.then_some(Reserved::NoField)
    }
}

/// The value that a variable has after a start that does not bring it.
pub(crate) fn first_value(model: &Model, name: &str) -> Value {
    let default = model.form().defaults.get(name).cloned();
    default.or_else(|| given_by_file(model, name)).unwrap_or_default()
}

fn given_by_file(model: &Model, name: &str) -> Option<Value> {
    let mut objects = model.definition().data_objects.iter();
    objects.find(|it| it.scope.is_none() && it.name == name && it.default.is_some()).map(default_of)
}

/// True if a node names a variable as one that it writes or hides, or as its result. A script that reads its own result
/// needs a first value from the start.
pub(super) fn is_of_node(model: &Model, name: &str) -> bool {
    model.definition().elements.iter().any(|element| {
        let result = match &element.kind {
            ElementKind::UserTask(task) => {
                return task.fields().named.get(name).is_some_and(|it| *it != FieldAccess::Read)
                    || task.verdict.as_ref().is_some_and(|it| it.variable == name);
            }
            ElementKind::ServiceTask(service) => match service.as_ref() {
                ServiceTask::Job(job) => job.result.as_deref(),
                ServiceTask::Expression { expression, result } => {
                    result.as_deref().filter(|_| model.read_by(expression).all(|it| **it != *name))
                }
            },
            ElementKind::BusinessRuleTask(rule) => rule.results().find(|it| *it == name),
            _ => None,
        };
        result == Some(name)
    })
}

/// True if a node names a right to write this variable or column.
pub(crate) fn is_named_at(model: &Model, element: ElementIndex, name: &str) -> bool {
    crate::fields_of(model, element).named.get(name).is_some_and(|it| it.may_write())
}

/// True for a variable that is no field, and that may decide the way or the people.
pub(super) fn is_deciding(model: &Model, name: &str) -> bool {
    let is_initiator =
        name == INITIATOR || model.definition().initiator_variable.as_deref() == Some(name);
    !is_initiator
        && model.field(name).is_none()
        && !model.is_in_start_form(name)
        && model.deciding_names().contains(name)
}

/// True if a value changes nothing. A form may send an empty text for null.
pub(crate) fn is_same(held: &Value, sent: &Value) -> bool {
    held == sent || (*held == Value::Null && is_empty(sent))
}

/// The row and column of the first cell that the sender has filled in, though its column is closed. Rows have
/// no keys. So the closed cells of a row must be empty, or those of a row that is held; each of these counts once.
pub(crate) fn first_closed_cell(
    table: &FormField,
    is_closed: impl Fn(&FormField) -> bool,
    held: &Value,
    sent: &Value,
) -> Option<(usize, usize)> {
    let columns = table.columns.iter().enumerate();
    let closed = Vec::from_iter(columns.filter(|(_, it)| it.calculate.is_none() && is_closed(it)));
    let mut unused = Vec::from_iter(items(held));
    items(sent).iter().enumerate().find_map(|(number, row)| {
        let (filled, _) = closed.iter().find(|(_, it)| !is_empty(member(row, &it.name)))?;
        let is_origin = |old: &&Value| {
            closed.iter().all(|(_, it)| is_same(member(old, &it.name), member(row, &it.name)))
        };
        let Some(origin) = unused.iter().position(is_origin) else {
            return Some((number, *filled));
        };
        unused.swap_remove(origin);
        None
    })
}

/// What a person of the directory may not bring to a start in their own name, beyond what no start with an
/// initiator takes: variables that are no fields and decide the way or the people. A system may bring those.
#[must_use]
pub fn problems_of_own_start(
    model: &Model,
    directory: &Directory,
    user: &str,
    variables: &Variables,
) -> Vec<FieldProblem> {
    /// The list travels in a header of gRPC.
    const PROBLEMS_MAX: usize = 10;
    if !has_own_form(model) || !directory.people.contains_key(user) {
        return Vec::new();
    }
    let deciding = model.deciding_names();
    let brought =
        variables.iter().filter(|(name, it)| deciding.contains(&***name) && !is_empty(it));
    let closed = brought.filter(|(it, _)| reserved(model, it).is_none() && is_deciding(model, it));
    closed.take(PROBLEMS_MAX).map(|(it, _)| Reserved::Deciding.problem(it.to_string())).collect()
}
