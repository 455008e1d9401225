//! Faults on real servers while clients work: see `docs/inside/reliability.md`.
//!
//! A run consists of rounds. A round is a new cluster, some faults one after the other, and a check.
//! Each round is a process of its own. Its mounts and networks are in namespaces of that process, so
//! they end with it, however it ends.

mod machine;
mod proxy;
mod network;
mod disk;
mod rig;
mod bits;
mod site;
mod faults;
mod growth;
mod round;
mod run;
pub mod report;

pub use faults::{FAULTS, Fault};
pub use round::{Plan, Tally, round};
pub use run::{Deck, Run};
