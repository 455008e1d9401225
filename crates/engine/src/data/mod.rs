//! Variables in use: expressions, forms, declared types, and values that would be different now.

pub(crate) mod evaluate;
pub(crate) mod clock;
pub(crate) mod dice;
pub(crate) mod data_object;
pub(crate) mod run_copies;
pub(crate) mod form;
pub(crate) mod fields;
pub(crate) mod node_form;
pub(crate) mod computed;
pub(crate) mod description;
pub(crate) mod divergence;
