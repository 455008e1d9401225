//! The condition in a cell of a decision table. It is a list of FEEL unary tests, or a condition
//! in JUEL.
//!
//! Only this file knows how `expr` evaluates them.

use expr::{
    EvalError, EvalErrorKind, Fuel, KnownNames, Limits, ParseError, Program, Scope, Type, Value,
};

/// A condition on the value of an input.
#[derive(Debug, Clone)]
pub(crate) enum Cell {
    /// Empty or `-`. It is true for every value, also for null.
    Any,
    Tests(Program),
    /// JUEL. It reads the input by a name.
    Condition(Program),
}

impl Cell {
    /// Reads the text of a cell. Fails if it is no list of unary tests.
    pub(crate) fn parse(
        text: &str,
        known: &KnownNames,
        limits: &Limits,
    ) -> Result<Self, ParseError> {
        if text.is_empty() || text == "-" {
            return Ok(Self::Any);
        }
        expr::parse_unary_tests_with(text, known, limits).map(Self::Tests)
    }

    /// The parsed tests. `None` if every value passes.
    pub(crate) fn program(&self) -> Option<&Program> {
        match self {
            Self::Any => None,
            Self::Tests(program) | Self::Condition(program) => Some(program),
        }
    }

    /// The types of the constants that it compares the input with. `None` if it tests anything else.
    pub(crate) fn tested_types(&self) -> Option<Vec<Type>> {
        match self {
            Self::Any => Some(Vec::new()),
            Self::Tests(program) => program.tested_types(),
            Self::Condition(_) => None,
        }
    }

    /// False if it means the same for every input.
    pub(crate) fn needs_input(&self) -> bool {
        match self {
            Self::Any => false,
            Self::Tests(program) => program.needs_input(),
            Self::Condition(program) => program.names().contains(crate::juel::INPUT),
        }
    }

    /// Whether `input` passes, and the misfit that this rests on, if there is one. Fails if the
    /// evaluation fails in another way.
    pub(crate) fn holds(
        &self,
        input: &Value,
        scope: &dyn Scope,
        limits: &Limits,
        fuel: &Fuel,
    ) -> Result<(bool, Option<EvalError>), EvalError> {
        let holds = match self {
            Self::Any => return Ok((true, None)),
            Self::Tests(program) => {
                expr::evaluate_unary_tests_with(program, input, scope, limits, fuel)?
            }
            Self::Condition(program) => match expr::evaluate_with(program, scope, limits, fuel)? {
                Value::Bool(holds) => holds,
                other => {
                    let message = format!("it gave {}, expected true or false", other.type_name());
                    return Err(EvalError { kind: EvalErrorKind::Type, message, column: 1 });
                }
            },
        };
        match fuel.take_failure() {
            Some(failure) if failure.kind != EvalErrorKind::Misfit => Err(failure),
            misfit => Ok((holds, misfit)),
        }
    }
}
