//! Functions as values: functions of expressions, built-in ones, and those of the caller. A
//! function keeps its program and captured values, so other expressions can call it.

use std::cmp::Ordering;
use std::sync::Arc;

use crate::ast::{Node, NodeId};
use crate::builtins::Builtin;
use crate::infer::result_type;
use crate::program::Program;
use crate::types::{FunctionType, Type};
use crate::value::{Value, first_difference};

/// A function.
#[derive(Debug, Clone)]
pub struct Function {
    pub(crate) kind: FunctionKind,
}

#[derive(Debug, Clone)]
pub(crate) enum FunctionKind {
    Closure {
        program: Program,
        definition: NodeId,
        /// The name of the context entry with this function. The function can call itself by this
        /// name.
        own_name: Option<Arc<str>>,
        /// The captured values: what the body reads from outside, as it was when the function was
        /// defined.
        captured: Box<[(Arc<str>, Value)]>,
    },
    Builtin(&'static Builtin),
    Foreign(Foreign),
}

/// A function that expressions can call, and that the caller of the evaluation runs in
/// [`Scope::call`](crate::Scope::call).
#[derive(Debug, Clone)]
pub struct Foreign {
    /// The caller's number for the function.
    pub number: u32,
    /// The names and types of the parameters. Arguments are converted to these types.
    pub parameters: Arc<[(Arc<str>, Type)]>,
    /// The type of the result, if it is known.
    pub result: Option<Type>,
    /// Names and values that the function captured when it was made.
    pub captured: Box<[(Arc<str>, Value)]>,
}

impl From<Foreign> for Value {
    fn from(foreign: Foreign) -> Self {
        Value::Function(Arc::new(Function { kind: FunctionKind::Foreign(foreign) }))
    }
}

impl Function {
    /// The captured values.
    pub(crate) fn captured(&self) -> &[(Arc<str>, Value)] {
        match &self.kind {
            FunctionKind::Closure { captured, .. }
            | FunctionKind::Foreign(Foreign { captured, .. }) => captured,
            FunctionKind::Builtin(_) => &[],
        }
    }

    /// The function with a name by which it can call itself. `None` if no expression defined it.
    pub(crate) fn with_own_name(&self, name: &Arc<str>) -> Option<Function> {
        let FunctionKind::Closure { program, definition, captured, .. } = &self.kind else {
            return None;
        };
        let kind = FunctionKind::Closure {
            program: program.clone(),
            definition: *definition,
            own_name: Some(name.clone()),
            captured: captured.clone(),
        };
        Some(Function { kind })
    }

    /// The types of the parameters and of the result, as far as they are known without a call.
    pub(crate) fn signature(&self) -> FunctionType {
        match &self.kind {
            FunctionKind::Closure { program, definition, .. } => match program.node(*definition) {
                Node::Function { parameters, body, .. } => {
                    let kind = |kind: &Option<Arc<Type>>| kind.as_deref().cloned();
                    let kinds = parameters.iter().map(|(_, own)| kind(own).unwrap_or(Type::Any));
                    let result = result_type(program, parameters, *body);
                    FunctionType { parameters: Some(kinds.collect()), result }
                }
                _ => FunctionType { parameters: None, result: None },
            },
            FunctionKind::Builtin(_) => FunctionType { parameters: None, result: None },
            FunctionKind::Foreign(foreign) => {
                let kinds = foreign.parameters.iter().map(|(_, kind)| kind.clone());
                FunctionType { parameters: Some(kinds.collect()), result: foreign.result.clone() }
            }
        }
    }

    /// Orders functions by their parts.
    pub(crate) fn total_cmp(&self, other: &Function) -> Ordering {
        let key = |function: &Function| match &function.kind {
            FunctionKind::Builtin(builtin) => (0, builtin.name().into(), 0),
            FunctionKind::Closure { program, definition, .. } => {
                (1, program.source.clone(), *definition)
            }
            FunctionKind::Foreign(foreign) => (2, "".into(), foreign.number),
        };
        let pairs = self.captured().iter().zip(other.captured());
        key(self).cmp(&key(other)).then_with(|| {
            first_difference(pairs.map(|((_, left), (_, right))| left.total_cmp(right)))
        })
    }
}

impl PartialEq for Function {
    fn eq(&self, other: &Self) -> bool {
        self.total_cmp(other).is_eq()
    }
}
