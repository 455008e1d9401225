//! Parses and evaluates expressions of two languages: FEEL of DMN 1.5, and the `${}` language of
//! the Java engines (UEL).
//!
//! An expression is parsed once, when it is deployed. Its evaluation has limits on fuel, depth and
//! size. Whatever the source and the data, it ends with a value or an error, never with a panic or
//! a stack overflow.
//!
//! This crate must never read a clock, a file or anything else outside. Variables and the time come
//! in through [`Scope`].
//!
//! FEEL differs from DMN 1.5 here: a division by zero, a number that is too large, and a value that
//! an operator or function cannot use give null with a reason, which [`evaluate`] returns as an
//! error. A pattern cannot refer to a group inside this group. Functions cannot be `external`.
//!
//! `a-b` is a name if the caller says so ([`KnownNames`]), or if there is such a variable when the
//! expression is evaluated ([`Program::among`]). Otherwise it is a subtraction.
//!
//! ```
//! use std::collections::BTreeMap;
//! let limits = expr::Limits::default();
//! let program = expr::parse(expr::Language::Feel, "amount > 1000", &limits)?;
//! let scope = BTreeMap::from([("amount".to_string(), expr::Value::from(1500))]);
//! assert_eq!(expr::evaluate(&program, &scope, &limits)?, expr::Value::Bool(true));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod ast;
mod builtins;
mod cells;
mod decimal;
mod diagnose;
mod error;
mod eval;
mod feel_operators;
mod feel_temporal;
mod function;
mod infer;
mod known_names;
mod limits;
mod mentions;
mod meter;
mod outline;
mod parse;
mod program;
mod range;
mod scope;
mod temporal;
mod types;
mod uel_methods;
mod uel_operators;
mod value;
mod value_decode;
mod value_json;
mod value_text;

pub use cells::Slip;
pub use decimal::{Decimal, DecimalError, Rounding};
pub use error::{EvalError, EvalErrorKind, ParseError, ParseErrorKind};
pub use eval::pieces::{Piece, pieces};
pub use eval::{
    evaluate, evaluate_strictly, evaluate_unary_tests, evaluate_unary_tests_with, evaluate_with,
};
pub use function::{Foreign, Function};
pub use known_names::KnownNames;
pub use limits::Limits;
pub use meter::Fuel;
pub use outline::Outline;
pub use outline::term::{Formula, Making};
pub use program::{
    Language, Program, parse, parse_unary_tests, parse_unary_tests_with, parse_with,
};
pub use range::Range;
pub use scope::Scope;
pub use temporal::{Date, DateTime, DayTimeDuration, TemporalError, Time, YearMonthDuration};
pub use types::{FunctionType, Type};
pub use value::{VALUE_DEPTH_MAX, Value, canonical_entries};
pub use value_json::ValueError;
