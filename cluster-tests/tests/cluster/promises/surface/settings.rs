//! The settings with their types, from `config dump`. The dump of a release must also stay valid.

use std::path::Path;

use tempfile::TempDir;

use super::Lines;
use crate::promises::node::{program, write_secret};
use crate::promises::{output, scenario};

/// The dump in a record.
const DUMP: &str = "config.toml";

pub(super) fn lines() -> Lines {
    let mut lines = Lines::new();
    add("", &toml::Value::Table(dump().parse().unwrap()), &mut lines);
    lines
}

pub(in crate::promises) fn write(record: &Path) {
    std::fs::write(record.join(DUMP), dump()).unwrap();
}

/// Why the program refuses the dump of a release, if it does.
pub(in crate::promises) fn check(record: &Path) -> Vec<String> {
    let home = home();
    let mut check = program();
    check.args(["config", "check", "--config"]).arg(record.join(DUMP)).current_dir(&home);
    let done = check.output().unwrap();
    let refusal = format!("{DUMP}: {}", String::from_utf8_lossy(&done.stderr));
    Vec::from_iter((!done.status.success()).then_some(refusal))
}

fn dump() -> String {
    let home = home();
    let config = scenario::file("settings.toml");
    output(program().args(["config", "dump", "--config"]).arg(config).current_dir(&home))
}

/// A folder with the files that the settings name.
fn home() -> TempDir {
    let home = tempfile::tempdir().unwrap();
    for name in ["root.token", "acme.token", "secret"] {
        write_secret(&home.path().join(name), &format!("{name}-is-long-enough-to-be-a-root-token"));
    }
    home
}

fn add(name: &str, value: &toml::Value, lines: &mut Lines) {
    match value {
        toml::Value::Table(table) => {
            for (key, value) in table {
                add(format!("{name}.{key}").trim_start_matches('.'), value, lines);
            }
        }
        toml::Value::Array(items) if items.iter().any(toml::Value::is_table) => {
            for item in items {
                add(&format!("{name}[]"), item, lines);
            }
        }
        _ => drop(lines.insert(format!("{name}: {}", value.type_str()))),
    }
}
