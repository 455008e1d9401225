//! The server: configuration, other nodes, routing and the APIs. It contains no rule of processes.
//!
//! A request arrives in `api`. The `router` finds the leader of its partition, and the actors there
//! carry it out. They reach the log through `actor_ports`. `raft` has the groups, `peer` the messages
//! between nodes, and `reads` the queries. `server` starts and stops everything. Modules stand in
//! the order in which a request passes them.

pub mod program;
pub mod exit_error;
pub mod config;
pub mod logging;
pub mod dev;
pub mod cert;
pub mod server;
pub mod api;
pub mod request;
mod convert;
pub mod trace;
mod router;
mod reads;
mod retention;
mod orders;
mod backup;
mod outside;
pub mod handler_check;
mod store;
mod actor_ports;
mod clock;
mod node_reports;
mod members;
mod level;
mod raft;
mod peer;
mod codec;
pub mod formats;
mod disk;
mod metrics;
mod spans;
