//! Checks which features cargo turns on for each way to build. It asks `cargo tree`, and builds nothing.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use super::Problems;

/// Crates, each with a feature that only tests may have.
const FOR_TESTS: [(&str, &str); 3] =
    [("planted", "bugs"), ("raft-store", "testing"), ("tokio", "test-util")];

/// What `make build` selects.
const SHIPPED: &str = "--package node";

/// A crate as one build compiles it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Compiled {
    name: String,
    features: Vec<String>,
}

/// Features of tests in the program of `make build`.
pub(super) fn shipped(root: &Path) -> Problems {
    let check = || {
        let shipped = tree(root, SHIPPED, "normal,build")?;
        let tested = tree(root, "--workspace", "normal,build,dev")?;
        let mut problems = Problems::new();
        for (name, feature) in FOR_TESTS {
            let has = |it: &Compiled| it.name == name && it.features.iter().any(|it| it == feature);
            if shipped.iter().any(has) {
                problems.push(format!(
                    "the program of `make build` has {name}/{feature}; \
                     `cargo tree {SHIPPED} --edges features,no-dev --invert {name}` shows who asks for it"
                ));
            } else if !tested.iter().any(has) {
                problems.push(format!("no test has {name}/{feature}, so nothing was checked"));
            }
        }
        let makefile = std::fs::read_to_string(root.join("Makefile")).unwrap_or_default();
        let recipe = makefile.split_once("\nbuild:").and_then(|it| it.1.lines().nth(1));
        if !recipe.is_some_and(|it| it.ends_with(&format!(") {SHIPPED} --bin quorate"))) {
            problems.push(format!("Makefile: `build` must select `{SHIPPED} --bin quorate`"));
        }
        Ok(problems)
    };
    check().unwrap_or_else(|error: String| vec![error])
}

/// Crates that `make test` would compile again after `make run`, because tests give them other features.
pub(super) fn same_in_tests(root: &Path) -> Problems {
    let check = || {
        let run = tree(root, "--workspace", "normal,build")?;
        let tested = tree(root, "--workspace", "normal,build,dev")?;
        let problem = |it: &Compiled| {
            format!(
                "{}: a dev-dependency gives it more features than {:?}, so it is compiled twice; \
                 ask for them in the [dependencies] of cluster-tests too",
                it.name, it.features
            )
        };
        Ok(run.difference(&tested).map(problem).collect())
    };
    check().unwrap_or_else(|error: String| vec![error])
}

fn tree(root: &Path, selection: &str, edges: &str) -> Result<BTreeSet<Compiled>, String> {
    let output = Command::new("cargo")
        .args(["tree", "--locked", "--prefix", "none", "--format", "{p}|{f}|", "--edges", edges])
        .args(selection.split(' '))
        .current_dir(root)
        .output()
        .map_err(|error| format!("start cargo tree: {error}"))?;
    if !output.status.success() {
        return Err(format!("cargo tree: {}", String::from_utf8_lossy(&output.stderr)));
    }
    let read = |line: &str| {
        let features = line.split('|').nth(1)?.split_terminator(',').map(str::to_owned).collect();
        Some(Compiled { name: line.split(' ').next()?.to_owned(), features })
    };
    Ok(String::from_utf8_lossy(&output.stdout).lines().filter_map(read).collect())
}
