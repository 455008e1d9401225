//! Approvals as a client sees them: every row of the first three parts of the requirements,
//! through REST of a running server.

mod agreeing;
mod books;
mod business;
mod case;
mod deciding;
mod drawn;
mod facts;
mod fields;
mod field_rules;
mod form;
mod going_back;
mod rerouting;
mod graph;
mod handlers;
mod people_once_more;
mod people_outside;
mod people_rules;
pub(crate) mod proofs;
mod recounted;
mod resolver;
mod returning;
mod shown;
mod told;
mod trials;
mod views;
mod work;
