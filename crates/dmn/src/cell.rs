//! The condition in a cell of a decision table. It is a list of FEEL unary tests.
//!
//! Only this file knows how `expr` evaluates them.

use expr::{EvalError, Fuel, KnownNames, Limits, ParseError, Program, Scope, Value};

/// A condition on the value of an input.
#[derive(Debug, Clone)]
pub(crate) enum Cell {
    /// Empty or `-`. It is true for every value, also for null.
    Any,
    Tests(Program),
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
            Self::Tests(program) => Some(program),
        }
    }

    /// True if `input` passes. Fails if the evaluation fails.
    pub(crate) fn holds(
        &self,
        input: &Value,
        scope: &dyn Scope,
        limits: &Limits,
        fuel: &Fuel,
    ) -> Result<bool, EvalError> {
        match self {
            Self::Any => Ok(true),
            Self::Tests(program) => {
                let holds = expr::evaluate_unary_tests_with(program, input, scope, limits, fuel)?;
                fuel.take_failure().map_or(Ok(holds), Err)
            }
        }
    }
}
