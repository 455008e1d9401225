//! The files that people bring: tables, archives and models. Their content says what they are, not
//! their names. Limits are counted while a file is read, so that no file takes much memory.

mod archive;
pub(crate) mod models;
pub(crate) mod table;
#[cfg(test)]
pub(crate) mod samples;

use engine::EntryProblem;

pub(crate) use self::archive::{Archive, Packed};

/// Why a file can't be read at all.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Unreadable {
    /// Line or row, from 1.
    pub(crate) line: u32,
    /// The cause, and what to do.
    pub(crate) problem: EntryProblem,
}

impl Unreadable {
    pub(crate) fn at(line: u32, case: &'static str, message: impl Into<String>) -> Self {
        Self { line, problem: EntryProblem::new(case, &[], message) }
    }

    /// A cause that concerns the whole file.
    pub(crate) fn whole(case: &'static str, message: impl Into<String>) -> Self {
        Self::at(1, case, message)
    }
}

/// Most characters of a cell or name that a message repeats.
const SHOWN_CHARS_MAX: usize = 80;

/// A text from a file, as a message repeats it.
pub(crate) fn shown(text: &str) -> String {
    format!("`{}`", shortened(text))
}

/// The same without its quotes.
pub(crate) fn shortened(text: &str) -> String {
    let head = text.chars().take(SHOWN_CHARS_MAX).map(|it| if it.is_control() { ' ' } else { it });
    let more = if text.chars().nth(SHOWN_CHARS_MAX).is_some() { "…" } else { "" };
    String::from_iter(head) + more
}

/// True for HTML, which a browser saves in place of a file, and old systems export as `.xls`.
fn is_web_page(text: &str) -> bool {
    let head = text.trim_start().chars().take(16).collect::<String>().to_ascii_lowercase();
    ["<!doctype html", "<html", "<table"].iter().any(|it| head.starts_with(it))
}
