//! The lines of `quorate export` and `quorate import`. A node remembers nothing between two requests, so
//! any node can take the next one.

mod line;
mod import;
mod files;
mod people;
mod families;
mod export;

use access::Right;

pub(crate) use self::export::export;
pub(crate) use self::import::import;
use crate::Api;
use crate::access::lacks;
use crate::error::Answered;

/// The number of the form that this program writes and reads.
const FORM: u32 = 1;

/// Refuses a caller who lacks a right for all definitions. With `administer`, no form hides a field.
fn need(api: &Api, right: Right) -> Answered<()> {
    match &api.call {
        Some(call) if !call.has(right, None) => {
            Err(lacks(&call.pass.caller.user, &format!("{} for all definitions", right.name())))
        }
        _ => Ok(()),
    }
}
