//! Checks that take longer than `verify` may: an upgrade from the last release, the tests whose names
//! begin with `long_` on the program as it is shipped, the random tests with new seeds, and the fuzzers of `tools/fuzz/`.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::verify::{self, cargo, test};

/// The fuzzers, by name.
const TARGETS: [&str; 4] = ["bpmn_import", "dmn_import", "feel", "uel"];
/// How long each fuzzer runs.
const FUZZ_SECONDS: u32 = 120;
/// Cases of each property test. `verify` runs fewer, and always the same.
const RANDOM_CASES: &str = "20000";
/// Tests of the engine that compare random sequences of operations with a reference model.
const MODELS: [&str; 4] = ["active_path::", "many_hands::", "rules_of_people::", "what_is_drawn::"];
/// Number of sequences for each of these tests.
const SEQUENCES: &str = "100000";

/// Runs the long checks.
///
/// # Errors
/// The first run that failed. A fuzzer leaves the input that caused it in `tools/fuzz/artifacts`.
pub(crate) fn run(root: &Path) -> Result<(), String> {
    crate::release::upgrade(root, None)?;
    verify::run(root, "make", &["build"], &[])?;
    let shipped = crate::release::target_folder(root)?.join("release/quorate");
    let search = [("QUORATE_RANDOM_CASES", RANDOM_CASES)];
    let long = [search[0], ("QUORATE_BIN", &shipped.to_string_lossy())];
    test(root, &["--tests", "--", "--ignored", "long_"], &long)?;
    // All tests, so that no list of the random ones has to be kept.
    let others = MODELS.iter().flat_map(|model| ["--skip", model]);
    test(root, &Vec::from_iter(["--tests", "--"].into_iter().chain(others)), &search)?;
    let models = [&["--test", "engine", "--"][..], &MODELS].concat();
    test(root, &models, &[("QUORATE_RANDOM_CASES", SEQUENCES)])?;
    // These fail if an import or a decision has become much slower.
    for example in ["import_speed", "decision_speed"] {
        cargo(root, &["run", "--locked", "--release", "--example", example], &[])?;
    }
    fuzz(root)
}

fn fuzz(root: &Path) -> Result<(), String> {
    install_cargo_fuzz(root)?;
    let limit = format!("-max_total_time={FUZZ_SECONDS}");
    for target in TARGETS {
        let run = ["fuzz", "run", "--fuzz-dir", "tools/fuzz", target];
        let limits = ["--", &limit, "-timeout=10", "-rss_limit_mb=2048"];
        // The instrumentation for libFuzzer needs a compiler option that only nightly compilers
        // accept without this variable.
        cargo(root, &[&run[..], &limits].concat(), &[("RUSTC_BOOTSTRAP", "1")])?;
    }
    Ok(())
}

fn install_cargo_fuzz(root: &Path) -> Result<(), String> {
    let mut ask = Command::new("cargo");
    ask.args(["fuzz", "--version"]).stdout(Stdio::null()).stderr(Stdio::null());
    match ask.status() {
        Ok(status) if status.success() => Ok(()),
        _ => cargo(root, &["install", "cargo-fuzz", "--locked"], &[]),
    }
}
