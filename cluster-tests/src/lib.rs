//! Real clusters for tests: processes that can be killed, a record of what clients saw, and a
//! checker that compares the record with the data of the replicas at the end.
//!
//! Modules stand in the order in which a test uses them. Tests must only use a server's ports, its
//! files and signals.

mod turn;
mod skip;
mod seed;
mod binary;
mod process;
mod clock;
pub mod ports;
mod settings;
mod cluster;
mod shared;
mod members;
mod wait;
pub mod requests;
pub mod models;
pub mod rest;
pub mod third_party;
pub mod ledger;
pub mod history;
pub mod replicas;
pub mod placement;
pub mod workload;
pub mod chaos;
pub mod checker;

pub use binary::server_binary;
pub use clock::Clock;
pub use cluster::Cluster;
pub use process::Server;
pub use seed::seed;
pub use settings::Settings;
pub use shared::Shared;
pub use skip::{CLIENTS_SCRIPT, Lack, has_client, is_installed, lacks_nothing};
pub use turn::{Load, take_turn};
pub use wait::{eventually, within};

/// Secrets of tests contain this. A [`Cluster`] fails at its end if a log does.
pub const CANARY: &str = "CANARY";
