//! Writes the pages of `docs/reference/`, or finds those that are stale. Three are read from the
//! sources; the program prints or serves the others. Nobody edits these pages.

mod bpmn;
mod instance_form;
mod limits;
mod metrics;

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::tree::{self, File};
use crate::verify;

/// The pages that `quorate reference` prints.
const PRINTED: [&str; 4] = ["api", "errors", "command-line", "settings"];

const NOTE: &str = "<!-- Written by `cargo xtask reference`. Do not edit. -->\n\n";

/// The name of a page, and its text.
type Page = (&'static str, String);

/// Writes every page, or only compares them. Without a `program`, it builds one.
///
/// # Errors
/// If a page can't be made or written, or if one is stale in a check.
pub(crate) fn run(root: &Path, program: Option<PathBuf>, is_check: bool) -> Result<(), String> {
    let files = tree::files(root);
    let mut pages = of_sources(&files)?;
    let program = program.map_or_else(|| build(root), Ok)?;
    for name in PRINTED {
        pages.push((name, printed(&program, name)?));
    }
    pages.push(("metrics", metrics::page(&program)?));
    if is_check {
        let stale = differing(&pages, &files);
        return if stale.is_empty() { Ok(()) } else { Err(stale.join("\n")) };
    }
    pages.iter().try_for_each(|(name, text)| {
        std::fs::write(root.join(path(name)), format!("{NOTE}{text}"))
            .map_err(|error| format!("write {}: {error}", path(name)))
    })
}

/// The stale pages among those that need no program.
pub(crate) fn stale(files: &[File]) -> Vec<String> {
    of_sources(files).map_or_else(|problem| vec![problem], |pages| differing(&pages, files))
}

fn of_sources(files: &[File]) -> Result<Vec<Page>, String> {
    Ok(vec![
        ("limits", limits::page(files)?),
        ("bpmn", bpmn::page(files)?),
        ("instance-form", instance_form::page(files)?),
    ])
}

fn differing(pages: &[Page], files: &[File]) -> Vec<String> {
    let is_stored = |(name, text): &&Page| {
        let stored = files.iter().find(|file| file.path == path(name));
        stored.and_then(|file| file.text.strip_prefix(NOTE)) == Some(text)
    };
    let stale = pages.iter().filter(|page| !is_stored(page));
    stale.map(|(name, _)| format!("{} is stale; run cargo xtask reference", path(name))).collect()
}

fn path(name: &str) -> String {
    format!("docs/reference/{name}.md")
}

/// Builds the program as `make run` does. Cargo puts it beside this one.
fn build(root: &Path) -> Result<PathBuf, String> {
    verify::cargo(root, &["build", "--locked", "--workspace", "--bin", "quorate"], &[])?;
    let own = std::env::current_exe().map_err(|error| format!("find this program: {error}"))?;
    Ok(own.with_file_name("quorate"))
}

fn printed(program: &Path, name: &str) -> Result<String, String> {
    let line = format!("{} reference {name}", program.display());
    let output = Command::new(program).args(["reference", name]).output();
    let output = output.map_err(|error| format!("start {line}: {error}"))?;
    if !output.status.success() {
        return Err(format!("failed: {line}\n{}", String::from_utf8_lossy(&output.stderr)));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pages_are_what_the_sources_give() {
        let problems = stale(&tree::files(&tree::root()));
        assert!(problems.is_empty(), "{}", problems.join("\n"));
    }

    #[test]
    fn a_changed_page_and_a_missing_one_are_stale() {
        let files = ["a", "b"].map(|name| File { path: path(name), text: format!("{NOTE}old") });
        let pages = [("a", "old"), ("b", "new"), ("c", "old")].map(|(it, text)| (it, text.into()));
        let found = differing(&pages, &files);
        assert!(matches!(&found[..], [b, c] if b.contains("/b.md") && c.contains("/c.md")));
    }
}
