//! Finds the type of a function's result from its body. It knows only simple cases: literals, lists
//! and contexts of them, comparisons, and parameters with a type.

use std::sync::Arc;

use crate::ast::{Node, NodeId, Parameter};
use crate::program::Program;
use crate::types::Type;
use crate::value::Value;

/// The type of a function's body. `None` if it depends on the arguments. Calls itself once per
/// level of the expression.
pub(crate) fn result_type(
    program: &Program,
    parameters: &[Parameter],
    body: NodeId,
) -> Option<Type> {
    let inner = |id: &NodeId| result_type(program, parameters, *id);
    match program.node(body) {
        Node::Literal(value) => Some(type_of(value)),
        Node::Name(name) => {
            let found = parameters.iter().find(|(parameter, _)| parameter == name);
            found.and_then(|(_, kind)| kind.as_deref().cloned())
        }
        Node::Context(entries) => {
            let entry = |(name, value): &(Arc<str>, NodeId)| {
                (name.clone(), inner(value).unwrap_or(Type::Any))
            };
            Some(Type::Context(entries.iter().map(entry).collect()))
        }
        Node::List(items) => {
            let kinds: Vec<Option<Type>> = items.iter().map(inner).collect();
            let first = kinds.first().cloned().flatten().unwrap_or(Type::Any);
            let is_same = kinds.iter().all(|kind| kind.as_ref() == Some(&first));
            Some(Type::List(Arc::new(if is_same { first } else { Type::Any })))
        }
        Node::If { then, otherwise, .. } => {
            let then = inner(then)?;
            (inner(otherwise)? == then).then_some(then)
        }
        Node::Arithmetic { first, rest } => {
            let is_number = |id: &NodeId| inner(id) == Some(Type::Number);
            let numbers = is_number(first) && rest.iter().all(|(_, operand)| is_number(operand));
            numbers.then_some(Type::Number)
        }
        Node::Compare { .. }
        | Node::All(_)
        | Node::Any(_)
        | Node::Between { .. }
        | Node::In { .. }
        | Node::Quantified { .. }
        | Node::InstanceOf { .. } => Some(Type::Boolean),
        _ => None,
    }
}

/// The type of a literal.
pub(crate) fn type_of(value: &Value) -> Type {
    match value {
        Value::Null => Type::Null,
        Value::Bool(_) => Type::Boolean,
        Value::Number(_) => Type::Number,
        Value::String(_) => Type::String,
        Value::Date(_) => Type::Date,
        Value::Time(_) => Type::Time,
        Value::DateTime(_) => Type::DateTime,
        Value::DayTimeDuration(_) => Type::DayTimeDuration,
        Value::YearMonthDuration(_) => Type::YearMonthDuration,
        // These are never literals.
        Value::List(_) | Value::Context(_) | Value::Range(_) | Value::Function(_) => Type::Any,
    }
}
