//! Reads the files of the repository: those that git tracks, and new ones that it does not ignore.
//! No check may look at anything else, because that differs from one checkout to the next.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A file of the repository.
pub(crate) struct File {
    /// Path from the root, with `/`.
    pub(crate) path: String,
    /// Content. It is empty for a file that is not UTF-8.
    pub(crate) text: String,
}

impl File {
    /// The number of the line, from 1, that contains byte `at`.
    pub(crate) fn line(&self, at: usize) -> usize {
        1 + self.text.as_bytes()[..at].iter().filter(|byte| **byte == b'\n').count()
    }

    /// True if the path has this extension, given without its dot.
    pub(crate) fn is(&self, extension: &str) -> bool {
        Path::new(&self.path).extension().is_some_and(|found| found == extension)
    }
}

/// The root of the repository: two folders above this crate.
pub(crate) fn root() -> PathBuf {
    let own = Path::new(env!("CARGO_MANIFEST_DIR"));
    own.ancestors().nth(2).expect("this crate stands in tools/").to_owned()
}

/// Every file of the repository, sorted by path.
pub(crate) fn files(root: &Path) -> Vec<File> {
    let mut paths = known_to_git(root).unwrap_or_else(|| walk(root, "", &[]));
    paths.sort();
    paths.dedup();
    // git also lists a file that was deleted a moment ago.
    let read = |path: String| {
        let text = String::from_utf8(fs::read(root.join(&path)).ok()?).unwrap_or_default();
        Some(File { path, text })
    };
    paths.into_iter().filter_map(read).collect()
}

/// True if `path` is one of the files, or a folder with one of them.
pub(crate) fn has(files: &[File], path: &str) -> bool {
    files.iter().any(|file| Path::new(&file.path).starts_with(path))
}

/// None in a source archive, also if it is unpacked inside another repository.
fn known_to_git(root: &Path) -> Option<Vec<String>> {
    if !root.join(".git").exists() {
        return None;
    }
    let list = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
    let output = Command::new("git").args(list).current_dir(root).output().ok()?;
    let paths = String::from_utf8_lossy(&output.stdout);
    output.status.success().then(|| paths.split_terminator('\0').map(str::to_owned).collect())
}

/// The files below a folder that no `.gitignore` excludes. `folder` is empty or ends with `/`, and
/// `above` has each folder above it with the text of its `.gitignore`.
fn walk(root: &Path, folder: &str, above: &[(&str, &str)]) -> Vec<String> {
    let own = fs::read_to_string(root.join(folder).join(".gitignore")).unwrap_or_default();
    let rules = [above, &[(folder, own.as_str())]].concat();
    let mut found = Vec::new();
    for entry in fs::read_dir(root.join(folder)).into_iter().flatten().flatten() {
        let path = format!("{folder}{}", entry.file_name().to_string_lossy());
        if path == ".git" || is_ignored(&path, &rules) {
            continue;
        }
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            found.extend(walk(root, &format!("{path}/"), &rules));
        } else {
            found.push(path);
        }
    }
    found
}

/// Knows the patterns that this repository uses: names and paths, with one `*` and with `!`.
fn is_ignored(path: &str, rules: &[(&str, &str)]) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    let mut is_ignored = false;
    for (folder, text) in rules {
        for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let pattern = line.trim_start_matches('!').trim_end_matches('/');
            let subject = if pattern.contains('/') { &path[folder.len()..] } else { name };
            let pattern = pattern.trim_start_matches('/');
            let fits = pattern.split_once('*').map_or(subject == pattern, |(start, end)| {
                subject.strip_prefix(start).is_some_and(|rest| rest.ends_with(end))
            });
            if fits {
                is_ignored = !line.starts_with('!');
            }
        }
    }
    is_ignored
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_source_archive_ignores_what_git_would() {
        let rules = [("", "/target\n*.log\n"), ("a/", "modules\nsrc/b.ts\n*.js\n!kept.js\n")];
        for path in ["target", "a/x.log", "a/c/modules", "a/src/b.ts", "a/b.js"] {
            assert!(
                is_ignored(path, if path == "target" { &rules[..1] } else { &rules }),
                "{path}"
            );
        }
        for path in ["a/target", "a/log", "a/c/src/b.ts", "a/kept.js"] {
            assert!(!is_ignored(path, &rules), "{path}");
        }
    }

    #[test]
    fn a_source_archive_has_every_file_of_the_repository() {
        let found = walk(&root(), "", &[]);
        for file in files(&root()) {
            assert!(found.contains(&file.path), "{}", file.path);
        }
    }
}
