//! Checks the structure of the crates: a type name has one meaning, imports between the modules of
//! a crate form no new cycles, and neither the engine nor the top level grows further.

use std::collections::{BTreeMap, BTreeSet};

use super::Problems;
use crate::rust;
use crate::tree::File;

/// The folders at the top of the repository, beside those that begin with a dot.
const TOP_LEVEL: [&str; 11] = [
    "node",
    "raft-store",
    "actors",
    "cluster-tests",
    "docker",
    "crates",
    "console",
    "docs",
    "tools",
    "packaging",
    "sdk",
];

/// Folders of the crates of the program.
const CRATES: [&str; 16] = [
    "crates/xml",
    "crates/bpmn",
    "crates/expr",
    "crates/dmn",
    "crates/engine",
    "raft-store",
    "actors",
    "crates/proto",
    "crates/client",
    "crates/endpoints",
    "crates/access",
    "crates/gateway",
    "crates/reads",
    "crates/cluster",
    "crates/api",
    "node",
];

/// Names of public types that may be in several crates, because they mean the same there: the
/// limits and options of each crate, and the types that `actors` and `raft-store` both need without
/// knowing each other.
const SHARED_NAMES: [&str; 10] = [
    "Command",
    "Due",
    "DueKind",
    "Figures",
    "Job",
    "Limits",
    "Options",
    "Page",
    "Store",
    "Variables",
];

/// Names that mean several things, and are public only because `reads`, `cluster` and `api` are crates
/// of their own. The list may only get shorter.
const DOUBLED_NAMES: [&str; 9] =
    ["Call", "Findings", "Heard", "Kind", "Link", "Links", "Member", "Part", "View"];

/// Number of top-level modules (files or folders of `src`) in the largest cycle of imports of each
/// crate, when this check was written. The numbers may only get smaller.
const CIRCLE_ROOMS_MAX: [(&str, usize); 7] = [
    ("crates/bpmn", 7),
    ("crates/expr", 16),
    ("crates/dmn", 4),
    ("crates/engine", 18),
    ("raft-store", 4),
    ("actors", 5),
    ("crates/api", 3),
];

/// Most files directly in `crates/engine/src`, next to its folders.
const ENGINE_FILES_MAX: usize = 10;

/// The source of a file without comments, texts and tests.
fn code(file: &File) -> String {
    rust::without_tests(&rust::blank(&file.text))
}

/// Files in the `src` folder of a crate, each with its path in that folder.
fn sources<'a>(files: &'a [File], of: &str) -> impl Iterator<Item = (&'a str, &'a File)> {
    let folder = format!("{of}/src/");
    let is_test = |path: &str| path.ends_with("tests.rs") || path.ends_with("fixtures.rs");
    files.iter().filter_map(move |file| {
        let path = file.path.strip_prefix(&folder)?;
        (file.is("rs") && !is_test(path)).then_some((path, file))
    })
}

/// Finds names of public types that are in two crates.
pub(super) fn names(files: &[File]) -> Problems {
    let mut found: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    for of in CRATES {
        for (_, file) in sources(files, of) {
            for line in code(file).lines() {
                let mut words = line.split_whitespace();
                let kinds = ["struct", "enum", "trait", "type"];
                let is_type = words.next() == Some("pub")
                    && words.next().is_some_and(|word| kinds.contains(&word));
                let name = words.next().unwrap_or_default();
                let name: String = name.chars().take_while(|it| it.is_alphanumeric()).collect();
                let is_known = SHARED_NAMES.iter().chain(&DOUBLED_NAMES).any(|it| *it == name);
                if is_type && !is_known {
                    found.entry(name).or_default().insert(of);
                }
            }
        }
    }
    let doubled = found.into_iter().filter(|(_, crates)| crates.len() > 1);
    let problem = |(name, crates): (String, BTreeSet<&str>)| {
        let crates = crates.into_iter().collect::<Vec<_>>().join(" and ");
        format!("{name} is a public type of {crates}; call one of them something else")
    };
    doubled.map(problem).collect()
}

/// Finds crates whose largest cycle of imports has grown.
pub(super) fn circles(files: &[File]) -> Problems {
    let mut problems = Problems::new();
    for of in CRATES {
        let rooms = imports(files, of);
        let largest = rooms.keys().map(|room| circle(&rooms, room)).max_by_key(BTreeSet::len);
        let largest = largest.unwrap_or_default();
        let known = CIRCLE_ROOMS_MAX.iter().find(|(name, _)| *name == of);
        let rooms_max = known.map_or(1, |(_, rooms)| *rooms);
        if largest.len() > rooms_max {
            let names = largest.into_iter().collect::<Vec<_>>().join(", ");
            problems.push(format!(
                "{of}/src: these import each other in a circle: {names}; at most {rooms_max} may"
            ));
        } else if largest.len() < rooms_max {
            let count = largest.len();
            problems.push(format!(
                "tools/xtask/src/tidy/shape.rs: the largest circle of {of} has {count} rooms now; lower it"
            ));
        }
    }
    problems
}

/// For each top-level module of a crate, the others that it imports from.
fn imports(files: &[File], of: &str) -> BTreeMap<String, BTreeSet<String>> {
    let room = |path: &str| path.split('/').next().unwrap_or_default().replace(".rs", "");
    let all: BTreeSet<String> = sources(files, of).map(|(path, _)| room(path)).collect();
    let mut found: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (path, file) in sources(files, of) {
        let own = room(path);
        if ["lib", "main"].contains(&own.as_str()) {
            continue;
        }
        let code = code(file);
        for part in code.split("crate::").skip(1) {
            let part = part.split(';').next().unwrap_or_default();
            let is_list = part.starts_with('{');
            // A list names several modules. Anything else is one path.
            let names = part.split(|it: char| !(it.is_alphanumeric() || it == '_'));
            let names = names.filter(|name| !name.is_empty()).take(if is_list { 99 } else { 1 });
            let rooms = names.filter(|name| **name != *own && all.contains(*name));
            found.entry(own.clone()).or_default().extend(rooms.map(str::to_owned));
        }
    }
    found
}

/// The modules that a module imports from, directly or not, if they also import from it.
fn circle(rooms: &BTreeMap<String, BTreeSet<String>>, of: &str) -> BTreeSet<String> {
    let reached = reach(rooms, of);
    reached.iter().filter(|room| reach(rooms, room).contains(of)).cloned().collect()
}

fn reach(rooms: &BTreeMap<String, BTreeSet<String>>, from: &str) -> BTreeSet<String> {
    let mut seen = BTreeSet::from([from.to_owned()]);
    let mut next = vec![from.to_owned()];
    while let Some(room) = next.pop() {
        let more = rooms.get(&room).into_iter().flatten();
        next.extend(more.filter(|room| seen.insert((*room).clone())).cloned());
    }
    seen
}

/// Finds too many loose files in `crates/engine/src`.
pub(super) fn loose(files: &[File]) -> Problems {
    let count = sources(files, "crates/engine").filter(|(path, _)| !path.contains('/')).count();
    let problem = || {
        format!(
            "crates/engine/src has {count} files beside its folders, at most {ENGINE_FILES_MAX}"
        )
    };
    (count > ENGINE_FILES_MAX).then(problem).into_iter().collect()
}

/// Finds further folders at the top of the repository.
pub(super) fn top_level(files: &[File]) -> Problems {
    let folders = files.iter().filter_map(|file| Some(file.path.split_once('/')?.0));
    let further = folders.filter(|it| !it.starts_with('.') && !TOP_LEVEL.contains(it));
    let problem =
        |folder| format!("{folder}/: the top level has only {TOP_LEVEL:?}; move it into one");
    BTreeSet::from_iter(further).into_iter().map(problem).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(path: &str, text: &str) -> File {
        File { path: path.to_owned(), text: text.to_owned() }
    }

    #[test]
    fn a_name_in_two_crates_is_found() {
        let files = [
            file("crates/bpmn/src/a.rs", "pub struct Route {\n}\npub struct Limits;"),
            file("crates/engine/src/flow/a.rs", "pub enum Route<T> {}\npub struct Limits;"),
        ];
        assert_eq!(names(&files).len(), 1);
        assert!(names(&files[..1]).is_empty());
    }

    #[test]
    fn a_further_folder_at_the_top_is_found() {
        let files = ["README.md", ".ci/run", "crates/a/b", "demo/a", "demo/b"];
        assert_eq!(top_level(&files.map(|path| file(path, ""))).len(), 1);
    }

    #[test]
    fn a_circle_is_found_through_others() {
        let files = [
            file("crates/proto/src/a.rs", "use crate::b::X;"),
            file("crates/proto/src/b/mod.rs", "use crate::{c::Y, Z};"),
            file("crates/proto/src/c.rs", "// crate::d\nfn f() { crate::a::g(); }"),
            file("crates/proto/src/d.rs", "use crate::a::X;"),
        ];
        let found = circles(&files);
        assert!(
            found.iter().any(|it| it.starts_with("crates/proto/src") && it.contains("a, b, c;"))
        );
    }
}
