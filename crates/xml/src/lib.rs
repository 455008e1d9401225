//! Reads the XML of model files: bytes become a checked tree with source positions.
//!
//! Pure: no I/O, no clock, no randomness. [`read`] never panics, whatever the bytes are. It refuses a
//! file that breaks one of the [`Limits`], so that no reader of the tree has to fear hostile XML.
//! [`Findings`] collects the problems of a file.
//!
//! This crate does not know BPMN or DMN. Each format brings its own rules, which [`rules!`] declares.

mod limits;
mod read;
mod scan;
mod position;
mod tree;
mod findings;
mod problem;
mod rules;
mod slip;

pub use findings::{At, Findings, Spot};
pub use limits::Limits;
pub use position::{Lines, SourcePosition};
pub use problem::{Particulars, Problem, cut, shown};
pub use read::{Tree, decode, read};
pub use rules::{RuleId, Severity, XmlRules};
pub use slip::{is_one_slip, is_same_name};
pub use tree::{attribute, elements, text_of};
