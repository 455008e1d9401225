//! Every test against running servers, as one program.
//!
//! The tests run side by side, so none may change the process: its environment, folder, signals or limits.
//! One that keeps a core busy says so first, with [`cluster_tests::take_turn`].

mod support;

mod api;
mod bad_input;
mod reads;
mod waits;
mod events;
mod families;
mod sizes;
mod approvals;
mod access;
mod documents;
mod nodes;
mod logging;
#[cfg(target_os = "linux")]
mod clocks;
mod failover;
mod bring_up;
mod members;
mod growth;
mod load;
mod chaos;
mod retention;
mod backup;
mod transfer;
mod operating;
mod years;
#[cfg(target_os = "linux")]
mod promises;
