//! The last release: freezes its formats, and runs its program in one cluster with the present one.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use cargo_metadata::{Metadata, MetadataCommand};

use crate::tree::{self, File};
use crate::verify::{cargo, test};

/// The file with the version and the commit of each release, the last one last.
const RELEASED: &str = "tools/xtask/released.txt";
/// The variable that names the compiler of RocksDB. With another value, RocksDB would be compiled again.
const COMPILER: &str = "CXX_x86_64_unknown_linux_gnu";
/// The frozen file that holds one number, the level of the last release.
const LEVEL: &str = "frozen/level.txt";

/// Adds the formats of the present program to the frozen files.
///
/// # Errors
/// If a released format has changed, or would be taken out. The files then stay as they were.
pub(crate) fn freeze(root: &Path) -> Result<(), String> {
    let frozen = ["--test", "cluster", "years::frozen::"];
    test(root, &frozen, &[])?;
    let before = tree::files(root);
    let written = test(root, &frozen, &[("QUORATE_FREEZE", "1")]);
    let after = tree::files(root);
    let changed =
        Vec::from_iter(before.iter().filter(|it| it.path.contains("/frozen/")).filter_map(|old| {
            let new = after.iter().find(|it| it.path == old.path).map_or("", |it| &it.text);
            (new != old.text).then_some((old, new))
        }));
    let outcome = written.and_then(|()| changed.iter().try_for_each(|it| only_adds(it.0, it.1)));
    if let Err(why) = outcome {
        for (old, _) in changed {
            fs::write(root.join(&old.path), &old.text)
                .map_err(|error| format!("{why}\nput back {}: {error}", old.path))?;
        }
        return Err(format!("{why}\nthe frozen files stay as they were"));
    }
    println!("commit the files; then add a line with the version and that commit to {RELEASED}");
    Ok(())
}

/// Checks that the new text of a frozen file says all that the old one says.
fn only_adds(old: &File, new: &str) -> Result<(), String> {
    let lost = if old.path.ends_with(LEVEL) {
        let level = |text: &str| text.trim().parse::<u32>().ok();
        (level(new) < level(&old.text)).then_some(old.text.trim())
    } else {
        let kept = BTreeSet::from_iter(new.lines());
        old.text.lines().find(|line| !kept.contains(line))
    };
    lost.map_or(Ok(()), |line| Err(format!("{} would lose what a release says: {line}", old.path)))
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
    fn a_freeze_may_only_add() {
        let file = |path: &str, text: &str| File { path: path.into(), text: text.into() };
        let shapes = file("frozen/shapes.txt", "a\nb\n");
        assert!(only_adds(&shapes, "a\nc\nb\n").is_ok());
        assert!(only_adds(&shapes, "a\nb2\n").is_err());
        assert!(only_adds(&file(LEVEL, "9\n"), "10\n").is_ok());
        assert!(only_adds(&file(LEVEL, "9\n"), "8\n").is_err());
    }

    #[test]
    fn the_last_line_names_the_last_release() {
        assert_eq!(last_commit("# version commit\n0.1.0 abc\n0.2.0 def\n\n"), Some("def"));
    }
}
