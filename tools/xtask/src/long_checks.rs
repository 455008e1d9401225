//! Checks that take longer than `verify` may: an upgrade from the last release, the fuzzers of `fuzz/`, and many more random
//! processes.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::verify::cargo;

/// The fuzzers, by name.
const TARGETS: [&str; 4] = ["bpmn_import", "dmn_import", "feel", "uel"];
/// How long each fuzzer runs.
const FUZZ_SECONDS: u32 = 120;
/// Cases of the random process test. `verify` runs only some of them.
const RANDOM_CASES: &str = "20000";
/// Tests that compare random sequences of operations with a reference model.
const MODELS: [&str; 4] = ["active_path", "many_hands", "rules_of_people", "what_is_drawn"];
/// Number of sequences for each of these tests.
const SEQUENCES: &str = "100000";

/// Runs the upgrade, the fuzzers, then the random processes.
///
/// # Errors
/// The first run that failed. A fuzzer leaves the input that caused it in `fuzz/artifacts`.
pub(crate) fn run(root: &Path) -> Result<(), String> {
    crate::release::upgrade(root, None)?;
    install_cargo_fuzz(root)?;
    let limit = format!("-max_total_time={FUZZ_SECONDS}");
    for target in TARGETS {
        let run = ["fuzz", "run", target, "--", &limit, "-timeout=10", "-rss_limit_mb=2048"];
        // The instrumentation for libFuzzer needs a compiler option that only nightly compilers
        // accept without this variable.
        cargo(root, &run, &[("RUSTC_BOOTSTRAP", "1")])?;
    }
    let random = ["test", "--release", "--workspace", "--test", "random"];
    cargo(root, &random, &[("QUORATE_RANDOM_CASES", RANDOM_CASES)])?;
    let mut models = vec!["test", "--release", "--workspace"];
    models.extend(MODELS.iter().flat_map(|test| ["--test", test]));
    cargo(root, &models, &[("QUORATE_RANDOM_CASES", SEQUENCES)])
}

fn install_cargo_fuzz(root: &Path) -> Result<(), String> {
    let mut ask = Command::new("cargo");
    ask.args(["fuzz", "--version"]).stdout(Stdio::null()).stderr(Stdio::null());
    match ask.status() {
        Ok(status) if status.success() => Ok(()),
        _ => cargo(root, &["install", "cargo-fuzz", "--locked"], &[]),
    }
}
