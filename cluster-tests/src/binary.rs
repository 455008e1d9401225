//! Finds the program under test: the one built into the same target folder as this test.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

/// Environment variable that names another program to test.
const OVERRIDE: &str = "QUORATE_BIN";

/// The `quorate` program. If it does not exist, it is built first: `cargo test --workspace` builds
/// it for the tests of `node`, but `cargo test --package cluster-tests` does not.
///
/// # Panics
/// If it can't be built.
pub fn server_binary() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(find)
}

/// True if a shell command succeeds that shows that `what` is installed. If not, the test has to end, and
/// this says "skipped".
///
/// # Panics
/// If it is missing though `QUORATE_SKIP_NOTHING` is set.
#[must_use]
pub fn is_installed(what: &str, command: &str) -> bool {
    let is_there =
        Command::new("sh").args(["-c", command]).output().is_ok_and(|it| it.status.success());
    if !is_there {
        let why = format!("{what} is not installed; `.ci/setup --all` installs it");
        assert!(std::env::var_os("QUORATE_SKIP_NOTHING").is_none(), "{why}");
        // The test harness would hide what `eprintln` prints.
        let _gone = writeln!(std::io::stderr(), "skipped: {why}");
    }
    is_there
}

fn find() -> PathBuf {
    if let Some(path) = std::env::var_os(OVERRIDE) {
        return PathBuf::from(path);
    }
    let test = std::env::current_exe().expect("a running test knows its file");
    let deps = test.parent().expect("a file stands in a folder");
    let profile = if deps.ends_with("deps") { deps.parent().unwrap_or(deps) } else { deps };
    let binary = profile.join("quorate");
    if !binary.exists() {
        build(profile);
    }
    assert!(
        binary.exists(),
        "{} is not there; run `cargo build --release --package node --bin quorate`, or name a program with {OVERRIDE}",
        binary.display()
    );
    binary
}

fn build(profile: &Path) {
    eprintln!("building the server, which no other package needed so far");
    let target = profile.parent().expect("a profile's folder stands in the target folder");
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["build", "--locked", "--package", "node", "--bin", "quorate", "--target-dir"]);
    cargo.arg(target).current_dir(env!("CARGO_MANIFEST_DIR"));
    if profile.ends_with("release") {
        cargo.arg("--release");
    }
    let status = cargo.status().expect("cargo can be run from a test");
    assert!(status.success(), "cargo build --package node failed; see its messages above");
}
