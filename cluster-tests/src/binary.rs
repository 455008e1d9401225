//! Finds the program under test: the one built into the same target folder as this test.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

/// Environment variable that names another program to test.
const OVERRIDE: &str = "QUORATE_BIN";

/// The `quorate` program. If it does not exist, it is built first: `cargo test --workspace` builds
/// it for the tests of `node`, but `cargo test --workspace --test cluster` does not.
///
/// # Panics
/// If it can't be built.
pub fn server_binary() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(find)
}

/// The server with the planted bugs. It is always the one of this build.
pub(crate) fn planted_binary() -> PathBuf {
    profile_folder().join("quorate-planted")
}

fn profile_folder() -> PathBuf {
    let test = std::env::current_exe().expect("a running test knows its file");
    // A test lies in `build/PACKAGE/HASH/out`, and a program in the folder itself.
    let levels = if test.parent().is_some_and(|it| it.ends_with("out")) { 5 } else { 1 };
    test.ancestors().nth(levels).expect("it stands in the folder of a profile").to_owned()
}

fn find() -> PathBuf {
    if let Some(path) = std::env::var_os(OVERRIDE) {
        return PathBuf::from(path);
    }
    let profile = profile_folder();
    let binary = profile.join("quorate");
    if !binary.exists() {
        build(&profile);
    }
    assert!(
        binary.exists(),
        "{} is not there; run `cargo build --workspace --bin quorate`, or name a program with {OVERRIDE}",
        binary.display()
    );
    binary
}

fn build(profile: &Path) {
    eprintln!("building the server, which no other package needed so far");
    let target = profile.parent().expect("a profile's folder stands in the target folder");
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["build", "--locked", "--workspace", "--bin", "quorate", "--target-dir"]);
    cargo.arg(target).current_dir(env!("CARGO_MANIFEST_DIR"));
    // Cargo sets these for a test. Build scripts watch them, so they would compile their crates again.
    let is_of_test =
        |name: &str| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_");
    for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_of_test)) {
        cargo.env_remove(name);
    }
    if profile.ends_with("release") {
        cargo.arg("--release");
    }
    let status = cargo.status().expect("cargo can be run from a test");
    assert!(status.success(), "the server can't be built; see the messages of cargo above");
}
