//! Checks the manual: its size, its translations, the paths that it names, and the list of codes.

use std::collections::BTreeSet;

use super::{Problems, file};
use crate::tree::{self, File};

/// Most bytes of all English pages that people write, so that a newcomer can read them.
const MANUAL_BYTES_MAX: usize = 300_000;

/// `make chaos` writes the rest of a page from here.
const REPORT_MARK: &str = "<!-- report: written by make chaos -->";

/// Most bytes of ARCHITECTURE.md, so that people read it again.
const MAP_BYTES_MAX: usize = 12_000;

/// Files and folders with stable codes.
const CODE_SOURCES: [&str; 9] = [
    "crates/dmn/src/error.rs",
    "crates/engine/src/",
    "raft-store/src/error.rs",
    "actors/src/",
    "crates/reads/src/",
    "crates/cluster/src/",
    "crates/api/src/",
    "node/src/",
    "crates/client/src/cli/report.rs",
];

/// The list that explains every code. The reference of errors is generated from it.
const CODE_LIST: &str = "node/src/reference/codes.toml";

/// Texts in those files that only look like codes: environment variables, names of arguments and
/// protocols, and what the audit says of a success.
const NOT_CODES: [&str; 10] = [
    "ASKED",
    "POST",
    "CARGO_PKG_VERSION",
    "OUT_DIR",
    "NO_COLOR",
    "FILE",
    "JSON",
    "HTTP",
    "AGREED",
    "MANIFEST",
];

/// Files and folders that documents name but that do not exist. The specification is left out,
/// because it names files of other projects.
pub(super) fn paths(files: &[File]) -> Problems {
    let mut problems = Problems::new();
    let documents = files.iter().filter(|file| file.is("md"));
    for document in documents.filter(|file| !file.path.starts_with("docs/spec/")) {
        for (at, line) in document.text.lines().enumerate() {
            for name in line.split('`').skip(1).step_by(2).filter(|name| is_own_path(files, name)) {
                if !tree::has(files, name) {
                    problems.push(format!("{}:{}: {name} is not there", document.path, at + 1));
                }
            }
        }
    }
    problems
}

/// True for a path from the root into a folder of the repository. Patterns are not paths.
fn is_own_path(files: &[File], name: &str) -> bool {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/._-".contains(&byte));
    let folder = name.split_once('/').map(|(folder, _)| folder);
    is_plain
        && folder.is_some_and(|folder| !["", "."].contains(&folder) && tree::has(files, folder))
}

/// The written English pages must stay short. Generated text and translations do not count, nor do
/// the tables that `cargo xtask requirements` reads.
pub(super) fn manual_length(files: &[File]) -> Problems {
    let is_written = |file: &&File| match file.path.strip_prefix("docs/") {
        Some(page) => {
            file.is("md") && !["reference/", "zh/", "spec/"].iter().any(|it| page.starts_with(it))
        }
        None => ["README.md", "ARCHITECTURE.md"].contains(&file.path.as_str()),
    };
    let bytes: usize = files
        .iter()
        .filter(is_written)
        .map(|file| file.text.find(REPORT_MARK).unwrap_or(file.text.len()))
        .sum();
    if bytes <= MANUAL_BYTES_MAX {
        return Problems::new();
    }
    vec![format!("the written English pages have {bytes} bytes, at most {MANUAL_BYTES_MAX}")]
}

/// Chinese pages without an English original.
pub(super) fn translations(files: &[File]) -> Problems {
    let mut problems = Problems::new();
    for page in files.iter().filter(|file| file.is("md")) {
        let original = page.path.replacen("docs/zh/", "docs/", 1).replacen(".zh.md", ".md", 1);
        if file(files, &original).is_none() {
            problems.push(format!("{}: its English page {original} is not there", page.path));
        }
    }
    problems
}

/// ARCHITECTURE.md must stay short.
pub(super) fn map_length(files: &[File]) -> Problems {
    let Some(map) = file(files, "ARCHITECTURE.md") else {
        return vec!["ARCHITECTURE.md is missing".to_owned()];
    };
    let bytes = map.text.len();
    if bytes <= MAP_BYTES_MAX {
        return Problems::new();
    }
    vec![format!("ARCHITECTURE.md: {bytes} bytes, at most {MAP_BYTES_MAX}; shorten it")]
}

/// Stable codes that the list does not explain, and entries of the list that no source has.
pub(super) fn error_codes(files: &[File]) -> Problems {
    let Some(list) = file(files, CODE_LIST) else { return vec![format!("{CODE_LIST} is missing")] };
    let names = list.text.lines().filter_map(|line| Some(line.split_once(" = ")?.0));
    let listed: BTreeSet<&str> = names.filter(|name| is_code(name)).collect();
    let is_product = |file: &&File| file.is("rs") && !file.path.contains("tests");
    let product: Vec<&File> = files.iter().filter(is_product).collect();
    let mut problems = Problems::new();
    for source in CODE_SOURCES {
        let mut count = 0;
        for file in product.iter().filter(|file| file.path.starts_with(source)) {
            let codes = codes(&file.text);
            count += codes.len();
            for code in codes.difference(&listed) {
                problems.push(format!("{}: explain {code} in {CODE_LIST}", file.path));
            }
        }
        if count == 0 {
            problems.push(format!("{source}: no code was found, so nothing was checked"));
        }
    }
    // Some codes are put together from parts. Only the methods that refuse with them name them.
    let sources = product.into_iter().chain(files.iter().filter(|file| file.is("proto")));
    let words = sources.flat_map(|file| file.text.split(['"', ' ', ':']));
    let used: BTreeSet<&str> = words.filter(|word| is_code(word)).collect();
    problems.extend(listed.difference(&used).map(|it| format!("{CODE_LIST}: no source has {it}")));
    problems
}

/// Codes in the part of a source before its tests: texts that are codes, or messages that begin
/// with one (`CODE: …`).
fn codes(source: &str) -> BTreeSet<&str> {
    let product = source.split("#[cfg(test)]").next().unwrap_or(source);
    let texts = product.split('"').skip(1).step_by(2);
    let heads = texts.map(|text| text.split_once(": ").map_or(text, |(head, _)| head));
    heads.filter(|head| is_code(head) && !NOT_CODES.contains(head)).collect()
}

fn is_code(text: &str) -> bool {
    text.len() > 3
        && !text.starts_with(['_', 'Q'])
        && !text.ends_with('_')
        && text.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(path: &str, text: &str) -> File {
        File { path: path.into(), text: text.into() }
    }

    #[test]
    fn only_written_english_pages_count_for_the_length() {
        let half = "x".repeat(MANUAL_BYTES_MAX / 2);
        let paths = ["README.md", "docs/a/b.md", "README.zh.md", "docs/zh/a/b.md", "docs/a/b.py"];
        let mut files = Vec::from(paths.map(|path| file(path, &half)));
        files.push(file("docs/reference/api.md", &half));
        files.push(file("docs/spec/requirements.md", &half));
        assert_eq!(manual_length(&files), Problems::new());
        files.push(file("ARCHITECTURE.md", "x"));
        assert_eq!(manual_length(&files).len(), 1);
    }

    #[test]
    fn a_translation_without_its_original_is_found() {
        let paths = ["README.zh.md", "docs/zh/a.md", "docs/a.md", "docs/zh/b.md", "docs/c.md"];
        let found = translations(&paths.map(|path| file(path, "")));
        let wanted = [
            "README.zh.md: its English page README.md is not there",
            "docs/zh/b.md: its English page docs/b.md is not there",
        ];
        assert_eq!(found, wanted);
    }

    #[test]
    fn the_list_of_codes_has_neither_fewer_nor_more_than_the_sources() {
        let list = file(CODE_LIST, "[refusals]\nKNOWN = []\nGONE = []\n");
        let found = error_codes(&[list, file("node/src/a.rs", r#"f("KNOWN", "FRESH")"#)]);
        let found: Vec<_> = found.iter().filter(|it| it.contains(CODE_LIST)).cloned().collect();
        let fresh = format!("node/src/a.rs: explain FRESH in {CODE_LIST}");
        assert_eq!(found, [fresh, format!("{CODE_LIST}: no source has GONE")]);
    }

    #[test]
    fn a_path_that_is_not_there_is_found() {
        let text = "`a/b/c.rs` `a/b/` `a/b/c` `target/package` `a/<name>` `a`";
        let found = paths(&[file("README.md", text), file("a/b/c.rs", "")]);
        assert_eq!(found, ["README.md:1: a/b/c is not there"]);
    }

    #[test]
    fn codes_are_read_from_the_product_only() {
        let source = "A => \"NOT_DUE\", \"Low\", \"A_CODE: why\"\n#[cfg(test)]\nx(\"IN_TESTS\")";
        assert_eq!(codes(source), BTreeSet::from(["NOT_DUE", "A_CODE"]));
    }
}
