//! The client against servers that answer from a script.

mod approvals;
mod calls;
mod command_line;
#[path = "../../src/encoded_message.rs"]
mod encoded_message;
mod first_release;
mod support;
