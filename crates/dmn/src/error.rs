//! The [`DecisionError`] says why a decision has no value. Its codes are stable.

use std::fmt;

use expr::{EvalError, EvalErrorKind, Type, Value};
use xml::cut;

use crate::evaluate::kind_of;

/// The kind of a decision error, for callers that treat kinds differently.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum DecisionErrorCode {
    /// The model has no decision with that id.
    DecisionUnknown,
    /// Two rules of a UNIQUE table match.
    UniqueViolated,
    /// Rules of an ANY table match and give different outputs.
    AnyViolated,
    /// The outputs of a PRIORITY or OUTPUT ORDER table cannot be ranked: there are no output
    /// values, or an output is not one of them.
    PriorityUnknown,
    /// The outputs of a COLLECT table cannot be aggregated: one is no number.
    AggregationFailed,
    /// A FEEL text failed.
    ExpressionFailed,
    /// The decision, or a function that it calls, could not be compiled when its file was deployed.
    Faulty,
    /// A value is not of its declared type. It is null because of this.
    TypeMismatch,
    /// An input of a table is of a type that a cell cannot test.
    InputMismatch,
    /// The decision took more steps than allowed.
    TooMuchWork,
    /// A value became larger or deeper than allowed.
    TooLarge,
    /// The result does not fit its mapping.
    MappingFailed,
}

impl DecisionErrorCode {
    /// The stable code, upper case.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::DecisionUnknown => "DMN_DECISION_UNKNOWN",
            Self::UniqueViolated => "DMN_UNIQUE_VIOLATED",
            Self::AnyViolated => "DMN_ANY_VIOLATED",
            Self::PriorityUnknown => "DMN_PRIORITY_UNKNOWN",
            Self::AggregationFailed => "DMN_AGGREGATION_FAILED",
            Self::ExpressionFailed => "DMN_EXPRESSION_FAILED",
            Self::Faulty => "DMN_DECISION_FAULTY",
            Self::TypeMismatch => "DMN_TYPE_MISMATCH",
            Self::InputMismatch => "DMN_INPUT_MISMATCH",
            Self::TooMuchWork => "DMN_TOO_MUCH_WORK",
            Self::TooLarge => "DMN_TOO_LARGE",
            Self::MappingFailed => "DMN_MAPPING_FAILED",
        }
    }
}

impl fmt::Display for DecisionErrorCode {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.as_str())
    }
}

/// Why a decision has no value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("decision {decision}: {message}")]
pub struct DecisionError {
    /// The kind of the error.
    pub code: DecisionErrorCode,
    /// Id of the decision that failed. It may be a required decision, not the one that was asked
    /// for.
    pub decision: String,
    /// What went wrong, with the table, rule and column.
    pub message: String,
    /// The error of the FEEL text, if one failed.
    #[source]
    pub cause: Option<EvalError>,
}

/// An error whose decision is added later.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) code: DecisionErrorCode,
    pub(crate) message: String,
    pub(crate) cause: Option<EvalError>,
}

/// What evaluating something gives.
pub(crate) type Answer<T = Value> = Result<T, Failure>;

impl Failure {
    pub(crate) fn new(code: DecisionErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into(), cause: None }
    }

    /// The failure that `what` has the value `found`, which is not of its declared type.
    pub(crate) fn mismatch(
        code: DecisionErrorCode,
        what: impl fmt::Display,
        found: &Value,
        kind: &Type,
    ) -> Self {
        let (found, kind) = (kind_of(found), cut(&kind.to_string()));
        Self::new(code, format!("{what} is {found}, but its declared type is {kind}"))
    }

    /// The failure of a FEEL text.
    pub(crate) fn of(cause: EvalError) -> Self {
        let code = match cause.kind {
            EvalErrorKind::FuelExhausted => DecisionErrorCode::TooMuchWork,
            EvalErrorKind::DepthExceeded | EvalErrorKind::SizeExceeded => {
                DecisionErrorCode::TooLarge
            }
            EvalErrorKind::Type
            | EvalErrorKind::Misfit
            | EvalErrorKind::DivisionByZero
            | EvalErrorKind::Overflow
            | EvalErrorKind::UnknownVariable
            | EvalErrorKind::AssertionFailed
            | EvalErrorKind::NotTemporal => DecisionErrorCode::ExpressionFailed,
        };
        Self { code, message: cause.to_string(), cause: Some(cause) }
    }

    /// True if the whole evaluation must end, because a limit was reached.
    pub(crate) fn ends_all(&self) -> bool {
        matches!(self.code, DecisionErrorCode::TooMuchWork | DecisionErrorCode::TooLarge)
    }

    /// The failure as an error of the FEEL text that called the function.
    pub(crate) fn into_error(self) -> EvalError {
        let is_fuel = self.code == DecisionErrorCode::TooMuchWork;
        let kind = if is_fuel { EvalErrorKind::FuelExhausted } else { EvalErrorKind::SizeExceeded };
        self.cause.unwrap_or_else(|| EvalError::new(kind, self.message))
    }

    /// Adds where it happened. The outermost place comes first.
    pub(crate) fn at(mut self, place: impl fmt::Display) -> Self {
        self.message = format!("{place}: {}", self.message);
        self
    }

    pub(crate) fn in_decision(self, decision: &str) -> DecisionError {
        let Self { code, message, cause } = self;
        DecisionError { code, decision: decision.to_owned(), message, cause }
    }
}
