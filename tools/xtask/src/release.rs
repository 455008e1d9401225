//! The last release: freezes its formats, and runs its program in one cluster with the present one.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use cargo_metadata::{Metadata, MetadataCommand};

use crate::verify::cargo;

/// The file with the version and the commit of the last release.
const RELEASED: &str = "tools/xtask/released.txt";
/// The variable that names the compiler of RocksDB. With another value, RocksDB would be compiled again.
const COMPILER: &str = "CXX_x86_64_unknown_linux_gnu";

/// Writes the frozen files anew, from the present program.
///
/// # Errors
/// If the test that writes them fails.
pub(crate) fn freeze(root: &Path) -> Result<(), String> {
    test(root, "frozen::", ("QUORATE_FREEZE", "1"))?;
    println!("commit the files; then write the version and that commit into {RELEASED}");
    Ok(())
}

/// Upgrades a cluster from the last release, or from the program `old`, and sets it back.
///
/// # Errors
/// If a program can't be built, or the test fails.
pub(crate) fn upgrade(root: &Path, old: Option<&Path>) -> Result<(), String> {
    let old = match old {
        Some(old) => old.canonicalize().map_err(|error| format!("{}: {error}", old.display()))?,
        None => released(root)?,
    };
    cargo(root, &["build", "--release", "--workspace"], &[])?;
    test(root, "upgrade::", ("QUORATE_RELEASED_BIN", &old.to_string_lossy()))
}

fn test(root: &Path, module: &str, variable: (&str, &str)) -> Result<(), String> {
    cargo(root, &["test", "--release", "--workspace", "--test", "years", module], &[variable])
}

/// The program of the last release. It is built once, and kept in the target folder.
fn released(root: &Path) -> Result<PathBuf, String> {
    let text = fs::read_to_string(root.join(RELEASED)).map_err(|it| format!("{RELEASED}: {it}"))?;
    let commit = text.split_whitespace().nth(1).ok_or(format!("{RELEASED} names no commit"))?;
    let target = PathBuf::from(metadata(root)?.target_directory);
    let program = target.join(format!("quorate-{commit}"));
    if !program.exists() {
        let tree = target.join("released");
        let name = tree.to_string_lossy();
        // A run that was interrupted has left its files.
        let _was_there = fs::remove_dir_all(&tree);
        git(root, &["worktree", "add", "--force", "--detach", &name, commit])?;
        let built = build(root, &tree, &target);
        git(root, &["worktree", "remove", "--force", &name])?;
        built?;
        // The next build puts the present program back in its place.
        fs::rename(target.join("release/quorate"), &program)
            .map_err(|error| format!("keep {}: {error}", program.display()))?;
    }
    Ok(program)
}

/// Builds another tree with the dependencies in the target folder.
fn build(root: &Path, tree: &Path, target: &Path) -> Result<(), String> {
    // Cargo gives the crates of both trees the same files, and would later take the old ones for new. A
    // setting of their own keeps them apart.
    let apart = |name| format!("--config=profile.release.package.{name}.codegen-units=17");
    let apart =
        Vec::from_iter(metadata(tree)?.packages.iter().map(|it| apart(it.name.to_string())));
    let mut arguments = vec!["build", "--locked", "--release", "--workspace", "--bin", "quorate"];
    arguments.extend(apart.iter().map(String::as_str));
    let own = || root.join(".cargo/grouped-c++").display().to_string();
    let compiler = std::env::var(COMPILER).unwrap_or_else(|_| own());
    cargo(
        tree,
        &arguments,
        &[("CARGO_TARGET_DIR", &target.to_string_lossy()), (COMPILER, &compiler)],
    )
}

fn metadata(tree: &Path) -> Result<Metadata, String> {
    let found = MetadataCommand::new().current_dir(tree).no_deps().exec();
    found.map_err(|error| format!("read the workspace in {}: {error}", tree.display()))
}

fn git(root: &Path, arguments: &[&str]) -> Result<(), String> {
    let line = format!("git {}", arguments.join(" "));
    match Command::new("git").args(arguments).current_dir(root).status() {
        Ok(status) if status.success() => Ok(()),
        Ok(_) => {
            Err(format!("failed: {line}; a shallow clone needs `git fetch --unshallow` first"))
        }
        Err(error) => Err(format!("start {line}: {error}")),
    }
}
