//! Writes lines in short, imports them, and plays on.

use std::sync::Arc;

use engine::transfer::{ImportNote, ImportedFamily, InstanceLine};
use engine::{Millis, Model};
use serde_json::{Value, json};

use super::Files;
use crate::support::{self, Driver, EPOCH, script};

/// The time of the import.
pub(super) const NOW: Millis = Millis(EPOCH.0 + 3_600_000);

pub(super) fn minute(number: u64) -> String {
    format!("2026-01-31T10:{number:02}:00Z")
}

/// A step from one minute to another, with further members.
pub(super) fn step(
    node: &str,
    began: u64,
    ended: impl Into<Option<u64>>,
    mut more: Value,
) -> Value {
    if more["id"].is_null() {
        more["id"] = json!(format!(
            "{node}{began}{}",
            more["run"].as_u64().map(|it| format!("-{it}")).unwrap_or_default()
        ));
    }
    (more["node"], more["began_at"]) = (json!(node), json!(minute(began)));
    if let Some(ended) = ended.into() {
        more["ended_at"] = json!(minute(ended));
    }
    more
}

pub(super) fn passed(node: &str, at: u64) -> Value {
    step(node, at, at, json!({}))
}

pub(super) fn decided(node: &str, (began, ended): (u64, u64), by: &str, decision: &str) -> Value {
    step(
        node,
        began,
        ended,
        json!({"task": {"assignee": by, "decision": decision, "opinion": "seen"}}),
    )
}

pub(super) fn waits_for(node: &str, began: u64, user: &str) -> Value {
    step(node, began, None, json!({"task": {"assignee": user}}))
}

/// A line of the process `test` with these members.
pub(super) fn line(members: Value) -> Value {
    let mut line = json!({
        "id": "1",
        "definition": {"key": "test", "version": 1},
        "initiator": "ines",
        "started_at": minute(0),
    });
    line.as_object_mut().expect("an object").extend(members.as_object().expect("members").clone());
    line
}

pub(super) fn import(files: &Files, members: Value) -> Result<ImportedFamily, ImportNote> {
    files.import(
        &serde_json::from_str::<InstanceLine>(&line(members).to_string()).expect("a line"),
        NOW,
    )
}

pub(super) fn driver(model: &Arc<Model>, family: &ImportedFamily, member: usize) -> Driver {
    let mut driver = Driver::new(model.clone());
    (driver.instance, driver.now) = (family.members[member].instance.clone(), NOW);
    driver.events = family.members[member].steps.iter().flat_map(|it| it.1.clone()).collect();
    driver
}

/// Imports a line, and checks the codes of its notices.
pub(super) fn imported(model: &str, members: Value, notices: &[&str]) -> Driver {
    let model = support::model(model);
    let family = import(&Files::default().with("test", &model), members).expect("it is imported");
    assert_eq!(
        family.notices.iter().map(|it| it.code).collect::<Vec<_>>(),
        notices,
        "{:?}",
        family.notices
    );
    driver(&model, &family, 0)
}

pub(super) fn refused(model: &str, members: Value) -> (&'static str, String) {
    let refusal = import(&Files::default().with("test", &support::model(model)), members)
        .expect_err("it is refused");
    (refusal.code, refusal.node.unwrap_or_default())
}

/// Carries out commands of a script, and checks where the instance is after each.
pub(super) fn play(driver: &mut Driver, commands: &[(&str, &str)]) {
    for (command, expected) in commands {
        let words: Vec<&str> = command.split_whitespace().collect();
        let printed = script::carry_out(driver, &words).expect("a command");
        let mut nodes = driver.nodes();
        nodes.sort();
        let place = driver.outcome().map_or(nodes.join(" "), |it| format!("ended {it}"));
        assert_eq!(place, *expected, "after `{command}`: {printed}");
    }
}
