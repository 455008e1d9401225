//! The program: its commands, and the start and stop of a server. It contains no rule of processes.
//!
//! `server` joins the crates `api`, `cluster` and `reads`, and `actor_ports` joins the actors to
//! the log. The command line and the files of the console enter here and nowhere below.

pub mod program;
pub mod logging;
pub mod dev;
mod standalone;
pub mod cert;
pub mod server;
mod console;
mod reference;
mod data_folder;
mod backup;
pub mod handler_check;
mod actor_ports;
pub mod formats;
mod metrics;
