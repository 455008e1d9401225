//! A node among its peers. It contains no rule of processes and knows no API.
//!
//! The `router` finds the leader of a partition. `raft` has the groups, `peer` the messages between
//! nodes, and `members` says who belongs to the cluster.

#![allow(missing_docs, reason = "only the other crates of the server use this one")]

pub mod exit_error;
pub mod config;
pub mod router;
pub mod raft;
pub mod peer;
pub mod codec;
pub mod members;
pub mod node_reports;
pub mod healing;
pub mod level;
pub mod retention;
pub mod outside;
pub mod disk;
pub mod spans;
