//! A whole cluster in one thread, with a seed, virtual time and faults.
//! docs/inside/reliability.md says what is real and what is modelled.
//!
//! Everything that a seed does must follow from the seed: no real time, no other thread, and no
//! random number but those of [`world::World`] and of `system.c`. Modules stand in reading order.

mod seeds;
mod report;
mod run;
mod faults;
mod level;
mod world;
mod network;
mod machine;
mod node;
mod replication;
mod router;
mod clients;
mod ledger;
mod check;
mod payments;
mod growth;

// These files of the server need nothing else of it, so the simulation runs them as they are.
#[path = "../../../crates/cluster/src/raft/append.rs"]
mod append;
#[path = "../../../crates/cluster/src/raft/barrier.rs"]
#[expect(unreachable_pub, reason = "it is public in its own crate")]
mod barrier;
#[path = "../../../crates/reads/src/store.rs"]
#[expect(unreachable_pub, reason = "it is public in its own crate")]
mod store;

// The server's `roster.rs` names these two modules.
extern crate self as reads;
use growth::stand_ins::{config, request};

use std::process::ExitCode;

use clap::Parser;

fn main() -> ExitCode {
    planted::plant_from_environment();
    seeds::main(&seeds::Wish::parse())
}
