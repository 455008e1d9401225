//! Values, the two expression languages, and their limits.

mod common;

mod values;
mod decimal;
mod feel;
mod feel_names;
mod feel_functions;
mod feel_ranges;
mod feel_temporal;
mod functions_as_values;
mod mentions;
mod misfits;
mod unary_tests;
mod uel;
mod limits;
