//! The first promise: everything that a program can be written against, as sorted lines of text.
//!
//! A line `SUBJECT requires SOMETHING` is a demand on callers. It may go, but a subject that a release
//! had must get no new one. Every other line is an offer: it must stay, and new ones are fine.

mod rest;
mod protobuf;
mod commands;
pub(super) mod settings;
mod metrics;
mod client;

use std::collections::BTreeSet;
use std::path::Path;

use super::node::Node;
use super::{crate_in, read};

type Lines = BTreeSet<String>;

const REQUIRES: &str = " requires ";

/// Lines, with the names of their files in a record.
pub(super) struct Surface(Vec<(&'static str, Lines)>);

impl Surface {
    /// The part that is read from a source tree.
    pub(super) fn of_sources(tree: &Path) -> Self {
        let [api, handler, zeebe] = protobuf::of_tree(tree);
        let client = client::lines(&crate_in(tree, "client"), &crate_in(tree, "proto"));
        let files = ["grpc.txt", "handler.txt", "zeebe.txt", "client.txt"];
        Self(files.into_iter().zip([api, handler, zeebe, client]).collect())
    }

    /// The part that the program tells. `tree` has its sources.
    pub(super) fn of_program(node: &Node, tree: &Path) -> Self {
        Self(vec![
            ("metrics.txt", metrics::lines(&node.metrics())),
            ("rest.txt", rest::lines(&node.get("/v1/openapi.json"))),
            ("served.txt", protobuf::served(node, tree)),
            ("commands.txt", commands::lines()),
            ("settings.txt", settings::lines()),
        ])
    }

    pub(super) fn write(&self, record: &Path) {
        for (file, lines) in &self.0 {
            let text = String::from_iter(lines.iter().flat_map(|line| [line.as_str(), "\n"]));
            std::fs::write(record.join(file), text).unwrap();
        }
    }

    /// What would break a program that was written against the release of a record.
    pub(super) fn check(&self, record: &Path) -> Vec<String> {
        self.check_files(record, &Vec::from_iter(self.0.iter().map(|it| it.0)))
    }

    /// The same for some files of a record.
    pub(super) fn check_files(&self, record: &Path, files: &[&str]) -> Vec<String> {
        let mut problems = Vec::new();
        for (file, new) in self.0.iter().filter(|it| files.contains(&it.0)) {
            let old = Lines::from_iter(read(&record.join(file)).lines().map(str::to_owned));
            assert!(!old.is_empty(), "{file} in {} is empty", record.display());
            problems.extend(broken(&old, new).iter().map(|it| format!("{file}: {it}")));
        }
        problems
    }
}

fn broken(old: &Lines, new: &Lines) -> Vec<String> {
    let gone = old.difference(new).filter(|line| !line.contains(REQUIRES));
    let is_about_old =
        |line: &&String| line.split_once(REQUIRES).is_some_and(|it| old.contains(it.0));
    let demanded = new.difference(old).filter(is_about_old);
    let gone = gone.map(|line| format!("gone or changed: {line}"));
    gone.chain(demanded.map(|line| format!("new demand: {line}"))).collect()
}

#[test]
fn offers_may_only_come_and_demands_may_only_go() {
    let lines = |text: &str| Lines::from_iter(text.split(", ").map(str::to_owned));
    let old = lines("start, start --key, start requires --key");
    let after = |new| broken(&old, &lines(new));
    assert!(after("start, start --key, start --at, stop, stop requires --key").is_empty());
    assert_eq!(after("start"), ["gone or changed: start --key"]);
    assert_eq!(
        after("start, start --key, start requires --at"),
        ["new demand: start requires --at"]
    );
}
