//! The outgoing lines of a node, and which of them the flow would take. This only reads.

use bpmn::{ElementIndex, ElementKind, FlowIndex};

use crate::command::Variables;
use crate::data::evaluate;
use crate::limits::Limits;
use crate::model::Model;

/// One outgoing line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Line {
    /// The flow.
    pub flow: FlowIndex,
    /// Whether it would be taken. None if no variables were given, or if a condition failed.
    pub taken: Option<bool>,
    /// The error of the condition, if it failed.
    pub error: Option<String>,
}

/// The lines that leave `element`, in their order. With variables, it also says which of them would
/// be taken now: the first open one of an exclusive gateway, every open one elsewhere, or the
/// default if no condition is true. Past decisions stay as they are.
#[must_use]
pub fn lines(
    model: &Model,
    element: ElementIndex,
    variables: Option<&Variables>,
    limits: &Limits,
) -> Vec<Line> {
    let source = model.definition().element(element);
    let raw = source.outgoing.iter().map(|flow| Line { flow: *flow, taken: None, error: None });
    let mut lines: Vec<Line> = raw.collect();
    let Some(variables) = variables else { return lines };
    let ignores_conditions = matches!(source.kind, ElementKind::ParallelGateway);
    let first_only = matches!(source.kind, ElementKind::ExclusiveGateway);
    let mut any_condition_true = false;
    let mut failed = false;
    for line in &mut lines {
        let condition = &model.definition().flow(line.flow).condition;
        // If a condition fails, the engine stops with an incident, so nothing can be said about
        // later lines.
        if Some(line.flow) == source.default_flow || failed {
            continue;
        }
        let open = match condition {
            Some(condition) if !ignores_conditions => {
                let program = model.program(condition);
                let value = expr::evaluate(program, variables, &limits.expr);
                let value = value.map_err(|error| error.to_string());
                value.and_then(|value| evaluate::as_truth(program, &value, variables, limits))
            }
            _ => Ok(true),
        };
        match open {
            Ok(open) => {
                line.taken = Some(open && !(first_only && any_condition_true));
                any_condition_true |= open && (condition.is_some() || first_only);
            }
            Err(error) => {
                line.error = Some(error);
                failed = !(first_only && any_condition_true);
            }
        }
    }
    for line in &mut lines {
        if Some(line.flow) == source.default_flow && !failed {
            line.taken = Some(ignores_conditions || !any_condition_true);
        }
    }
    lines
}
