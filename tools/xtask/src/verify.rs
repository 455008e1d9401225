//! Starts the gate, whose checks stand in `.ci/run` and nowhere else, and starts cargo for the other
//! commands.

use std::path::Path;
use std::process::Command;

/// Runs the gate with the tools that this machine has. It writes nothing but build output.
///
/// # Errors
/// If a check fails.
pub(crate) fn verify(root: &Path) -> Result<(), String> {
    run(root, &root.join(".ci/run").to_string_lossy(), &["--as-installed"], &[])
}

/// Repairs what a machine can repair.
///
/// # Errors
/// If the formatter can't read a source.
pub(crate) fn fix(root: &Path) -> Result<(), String> {
    cargo(root, &["fmt", "--all"], &[])
}

/// Prints a cargo command and runs it in a folder.
///
/// # Errors
/// If it can't be started or fails.
pub(crate) fn cargo(
    root: &Path,
    arguments: &[&str],
    environment: &[(&str, &str)],
) -> Result<(), String> {
    run(root, "cargo", arguments, environment)
}

/// Builds the program, and runs the tests that `selection` names, as `make test` builds them.
///
/// # Errors
/// If the build or a test fails.
pub(crate) fn test(
    root: &Path,
    selection: &[&str],
    environment: &[(&str, &str)],
) -> Result<(), String> {
    cargo(root, &["build", "--locked", "--workspace", "--bin", "quorate"], &[])?;
    cargo(root, &[&["test", "--locked", "--workspace"], selection].concat(), environment)
}

/// The same as [`cargo`] for any program.
pub(crate) fn run(
    root: &Path,
    program: &str,
    arguments: &[&str],
    environment: &[(&str, &str)],
) -> Result<(), String> {
    let line = format!("{program} {}", arguments.join(" "));
    println!("> {line}");
    let mut command = Command::new(program);
    // `cargo run` has set these for this program. Some build scripts watch them, and would run again.
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            command.env_remove(&name);
        }
    }
    let status = command
        .args(arguments)
        .envs(environment.iter().copied())
        .current_dir(root)
        .status()
        .map_err(|error| format!("start {line}: {error}"))?;
    if status.success() { Ok(()) } else { Err(format!("failed: {line}")) }
}
