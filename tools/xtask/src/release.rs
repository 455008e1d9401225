//! The last release: freezes its formats, and runs its program in one cluster with the present one.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use cargo_metadata::{Metadata, MetadataCommand};

use crate::verify::{cargo, test};

/// The file with the version and the commit of each release, the last one last.
const RELEASED: &str = "tools/xtask/released.txt";
/// The variable that names the compiler of RocksDB. With another value, RocksDB would be compiled again.
const COMPILER: &str = "CXX_x86_64_unknown_linux_gnu";

/// Writes the formats of the present version into a new folder.
///
/// # Errors
/// If a released format has changed, or this version has its folder already.
pub(crate) fn freeze(root: &Path) -> Result<(), String> {
    let frozen = ["--test", "cluster", "years::frozen::"];
    test(root, &frozen, &[])?;
    test(root, &frozen, &[("QUORATE_FREEZE", "1")])?;
    println!("commit the files; then add a line with the version and that commit to {RELEASED}");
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
    let upgrade = ["--test", "cluster", "years::upgrade::"];
    test(root, &upgrade, &[("QUORATE_RELEASED_BIN", &old.to_string_lossy())])
}

/// The program of the last release. It is built once, and kept in the target folder.
fn released(root: &Path) -> Result<PathBuf, String> {
    let text = fs::read_to_string(root.join(RELEASED)).map_err(|it| format!("{RELEASED}: {it}"))?;
    let commit = last_commit(&text).ok_or(format!("{RELEASED} names no commit"))?;
    let target = target_folder(root)?;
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
        // The next `make build` puts the present program back in its place.
        fs::rename(target.join("release/quorate"), &program)
            .map_err(|error| format!("keep {}: {error}", program.display()))?;
    }
    Ok(program)
}

fn last_commit(releases: &str) -> Option<&str> {
    let lines = releases.lines().filter(|line| !line.starts_with('#'));
    lines.filter_map(|line| line.split_whitespace().nth(1)).next_back()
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

pub(crate) fn target_folder(root: &Path) -> Result<PathBuf, String> {
    Ok(metadata(root)?.target_directory.into_std_path_buf())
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_line_names_the_last_release() {
        assert_eq!(last_commit("# version commit\n0.1.0 abc\n0.2.0 def\n\n"), Some("def"));
    }
}
