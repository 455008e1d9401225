//! The old functions once more, on today's `Client`, with today's `Error`, `JobFailure` and messages.
//! The root of the crate exports this module with `*`, so its own names always win.

#[path = "calls.rs"]
#[allow(clippy::duplicate_mod, reason = "the names below give the same text another meaning")]
mod calls;

use super::recast;
use crate::{Client, Error, JobFailure, api};

pub use super::types::*;
pub use calls::TaskDetail;
