//! The program `quorate` with the bug that the environment names, or as a later release. It must never be
//! shipped.

use engine::{KeptChange, Record};
use raft_store::{Level, Release};

/// A level that no release has.
const LATER: Level = 1_000;

fn main() -> std::process::ExitCode {
    planted::plant_from_environment();
    if std::env::var_os("QUORATE_LATER_RELEASE").is_some() {
        Release { level: LATER, level_of }.pretend();
    }
    node::program::main()
}

/// The later release has one new kind of record: preferences.
fn level_of(record: &Record) -> Level {
    match record {
        Record::Kept(KeptChange::Prefer { .. }) => LATER,
        _ => (Release::BUILT.level_of)(record),
    }
}
