//! Answers queries from the rows of one partition, and turns what the engine says into messages of
//! the API. It knows no other node and no caller.

#![allow(missing_docs, reason = "only the other crates of the server use this one")]

pub mod request;
pub mod queries;
pub mod tagged;
pub mod convert;
pub mod trace;
pub mod words;
mod substitutes;
pub mod store;
pub mod clock;
