//! The second promise: a data folder and a backup of a release open, whole, and their instances go on.
//!
//! The node's clock is set from the time of the record, so today's date must never matter.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::node::{Node, Request, until};
use super::scenario::{Played, Step};
use super::{output, read};

/// It holds the folders `data` and `backup`, and the file [`ANSWERS`].
const ARCHIVE: &str = "stored.tar.gz";
const ANSWERS: &str = "answers.json";
/// The node opens the data this long after they were stored. No lease, session or timer ends in that time.
const OPENED_AFTER_S: i64 = 10 * 60;
/// After this time, every timer of the scenario is due.
const TIMERS_DUE_AFTER_S: i64 = 2 * 365 * 24 * 60 * 60;
/// Members that are data of users. Nothing may be added to them.
const EXACT: [&str; 2] = ["variables", "value"];
/// Members that only have to be there: places in the log, and words of the program for people.
const FREE: [&str; 5] = ["position", "positions", "next_after", "detail", "explanation"];
/// Ends that a release got wrong, as the changelog says: the release, the instance, the work that it
/// had done, and the right work.
const CORRECTED: [[&str; 4]; 1] = [
    // The vote passed without zoe, who was added to it. Now her vote is the last one.
    [
        "0.1.0",
        "contract/voting",
        r#"["task.completed","board","moe"]"#,
        r#"["task.completed","board","zoe"]"#,
    ],
];

/// Answers that a release got wrong for the same reason: the release, the path, the member, and its
/// wrong and its right value.
const CORRECTED_ANSWERS: [(&str, &str, &str, u64, u64); 3] = [
    ("0.1.0", "/v1/instances/36028797023158272/graph", "/body/nodes/6/votings/0/needed", 2, 3),
    ("0.1.0", "/v1/tasks/36028797023158287?user=hal", "/body/voting/needed", 2, 3),
    ("0.1.0", "/v1/tasks/36028797023158288?user=zoe", "/body/voting/needed", 2, 3),
];

/// How the data reach the node.
#[derive(Clone, Copy)]
pub(super) enum Way {
    Folder,
    Backup,
}

/// What the program of a release said about its data.
#[derive(Serialize, Deserialize)]
struct Answers {
    /// When it stored them, in seconds since 1970.
    stored_at_s: i64,
    /// What it answered before it was stopped.
    questions: Vec<(Request, Value)>,
    /// Work with the old data, which comes after the questions.
    later: Vec<Step>,
    /// How each instance ended after that, by definition and business key.
    ends: BTreeMap<String, Value>,
}

/// What the program under test makes differently of the data in a record.
pub(super) fn check(record: &Path, way: Way) -> Vec<String> {
    let (unpacked, mut answers) = unpack(record);
    for [_, instance, wrong, right] in CORRECTED.into_iter().filter(|it| record.ends_with(it[0])) {
        let done = answers.ends.get_mut(instance).and_then(|it| it["done"].as_array_mut()).unwrap();
        *done.iter_mut().find(|it| **it == wrong).expect("the record has it") = right.into();
    }
    let corrected = CORRECTED_ANSWERS.into_iter().filter(|it| record.ends_with(it.0));
    for (_, path, member, wrong, right) in corrected {
        let asked = answers.questions.iter_mut().filter(|(request, _)| request.path == path);
        for value in asked.filter_map(|(_, answer)| answer.pointer_mut(member)) {
            assert_eq!(*value, wrong, "the record has it");
            *value = right.into();
        }
    }
    let node = open(unpacked.path(), way, &answers);
    let mut problems = ask_again(&node, &answers);
    if problems.is_empty() {
        let ends = go_on(&node, &answers);
        compare("the end of", &json!(answers.ends), &json!(ends), &mut problems);
    }
    problems
}

/// Stops a node that has played the scenario, and writes its data into a record.
pub(super) fn write(node: &Node, played: Played, record: &Path) {
    let questions = played.questions.into_iter().chain(questions_about_instances(node));
    let questions = questions.map(|it| (it.clone(), node.ask(&it))).collect();
    let stored_at_s = jiff::Timestamp::now().as_second();
    let mut answers =
        Answers { stored_at_s, questions, later: played.later, ends: BTreeMap::new() };
    let unpacked = tempfile::tempdir().unwrap();
    node.backup(&unpacked.path().join("backup"));
    node.stop();
    fs::rename(node.cluster.data(1), unpacked.path().join("data")).unwrap();

    // The release itself must pass what it will ask of later ones.
    let [ends, restored_ends] = [Way::Folder, Way::Backup].map(|way| {
        let node = open(unpacked.path(), way, &answers);
        let problems = ask_again(&node, &answers);
        assert!(problems.is_empty(), "answers change by themselves:\n{}", problems.join("\n"));
        go_on(&node, &answers)
    });
    assert_eq!(ends, restored_ends, "the instances of the scenario must always end in one way");
    answers.ends = ends;

    fs::write(unpacked.path().join(ANSWERS), serde_json::to_vec(&answers).unwrap()).unwrap();
    let mut tar = Command::new("tar");
    tar.args(["--owner=0", "--group=0", "--numeric-owner", "-czf"]).arg(record.join(ARCHIVE));
    // These are the diagnostics of RocksDB. They name folders of this machine.
    tar.args(["--exclude=LOG", "--exclude=LOG.old.*"]);
    output(tar.args(["data", "backup", ANSWERS]).current_dir(&unpacked));
}

fn unpack(record: &Path) -> (tempfile::TempDir, Answers) {
    let unpacked = tempfile::tempdir().unwrap();
    output(Command::new("tar").arg("-xzf").arg(record.join(ARCHIVE)).current_dir(&unpacked));
    let answers = serde_json::from_str(&read(&unpacked.path().join(ANSWERS))).unwrap();
    (unpacked, answers)
}

fn open(unpacked: &Path, way: Way, answers: &Answers) -> Node {
    let node = match way {
        Way::Folder => {
            let node = Node::prepare(1);
            node.cluster.put_back(1, &unpacked.join("data"));
            node
        }
        Way::Backup => {
            let node = Node::prepare(2);
            node.restore(&unpacked.join("backup"));
            node
        }
    };
    node.start_at(answers.stored_at_s + OPENED_AFTER_S);
    node
}

fn questions_about_instances(node: &Node) -> Vec<Request> {
    let mut paths = Vec::new();
    for instance in instances(node) {
        let path = format!("/v1/instances/{}", text(&instance["standing"]["instance_key"]));
        paths.extend(["", "/trace?page_size=1000", "/graph"].map(|it| format!("{path}{it}")));
        for current in list(&instance["standing"]["current_nodes"]) {
            if let Some(user) = current["waits_for"]["assignee"].as_str() {
                let task = format!("/v1/tasks/{}", text(&current["key"]));
                paths.extend([format!("{task}?user={user}"), format!("{task}/returnable")]);
            }
        }
    }
    paths.into_iter().map(Request::get).collect()
}

fn ask_again(node: &Node, answers: &Answers) -> Vec<String> {
    let mut problems = Vec::new();
    for (request, answer) in &answers.questions {
        let place = format!("{} {}:", request.verb, request.path);
        compare(&place, answer, &node.ask(request), &mut problems);
    }
    problems
}

/// Works with the old data until every instance has ended, and says how they ended.
fn go_on(node: &Node, answers: &Answers) -> BTreeMap<String, Value> {
    for step in &answers.later {
        step.take(node);
    }
    drive(node, |current| current["waits_for"]["kind"] == "timer");
    node.stop();
    node.start_at(answers.stored_at_s + TIMERS_DUE_AFTER_S);
    drive(node, |_| false);
    let before = ends(node);
    node.stop();
    node.start();
    assert_eq!(before, ends(node), "a restart has changed finished instances");
    before
}

/// Does what the instances wait for, until nothing is left but what `may_stay`. They need no business key.
pub(super) fn drive(node: &Node, may_stay: fn(&Value) -> bool) {
    until("the instances have ended", || {
        let mut left = Vec::new();
        let running = node.get("/v1/instances?page_size=1000&state=running");
        for row in list(&running["instances"]) {
            let instance = node.get(&format!("/v1/instances/{}", text(&row["key"])));
            let standing = &instance["standing"];
            let nodes = list(&standing["current_nodes"]);
            if nodes.is_empty() || !nodes.iter().all(may_stay) {
                let refusal = advance(node, standing).err().unwrap_or_default();
                left.push(format!("{standing} still waits {refusal}"));
            }
        }
        if left.is_empty() { Ok(()) } else { Err(left.join("\n")) }
    });
}

/// Does one thing that an instance waits for. The choice must not depend on keys, which may differ.
fn advance(node: &Node, standing: &Value) -> Result<Value, String> {
    let mut nodes = Vec::from_iter(list(&standing["current_nodes"]));
    nodes.sort_by_key(|it| (text(&it["node"]), it["waits_for"]["assignee"].as_str()));
    for current in nodes {
        let wait = &current["waits_for"];
        match text(&wait["kind"]) {
            "task" => {
                let user = wait["assignee"].as_str().unwrap_or("wim");
                let operator = json!({ "user": user, "groups": wait["candidate_groups"] });
                let body = json!({ "operator": operator, "decision": "approve" });
                return node.post(&format!("/v1/tasks/{}/complete", text(&current["key"])), &body);
            }
            "job" => return work(node, &wait["job_type"]),
            "message" => {
                let key = &wait["correlation_key"];
                let body = json!({ "name": wait["name"], "correlation_key": key });
                return node.post("/v1/messages/correlate", &body);
            }
            "signal" => {
                return node.post("/v1/signals/broadcast", &json!({ "name": wait["name"] }));
            }
            _ => {}
        }
    }
    Ok(Value::Null)
}

fn work(node: &Node, job_type: &Value) -> Result<Value, String> {
    let lease =
        json!({ "job_type": job_type, "worker": "later", "lease_ms": 60_000, "jobs_max": 9 });
    for job in list(&node.post("/v1/jobs/activate", &lease)?["jobs"]) {
        let result = json!({ "attempt": job["attempt"], "variables": { "packed": true } });
        node.post(&format!("/v1/jobs/{}/complete", text(&job["key"])), &result)?;
    }
    Ok(Value::Null)
}

/// The outcome, the variables and the finished work of each instance, without keys and times.
fn ends(node: &Node) -> BTreeMap<String, Value> {
    let mut ends = BTreeMap::new();
    for instance in instances(node) {
        let standing = &instance["standing"];
        let path =
            format!("/v1/instances/{}/trace?page_size=1000", text(&standing["instance_key"]));
        let trace = node.get(&path);
        let kinds = ["task.completed", "job.completed", "timer.fired"];
        let done = list(&trace["entries"]).iter().filter(|it| kinds.contains(&text(&it["kind"])));
        let words = |it: &Value| json!([it["kind"], it["node"], it["operator"]]).to_string();
        let mut done = Vec::from_iter(done.map(words));
        done.sort();
        let outcome = ["class", "code", "end_node"].map(|it| &standing["outcome"][it]);
        let end = json!({ "outcome": outcome, "variables": instance["variables"], "done": done });
        let twin = ends.insert(name(standing), end);
        assert!(twin.is_none(), "there are two instances {}", name(standing));
    }
    ends
}

pub(super) fn instances(node: &Node) -> Vec<Value> {
    let rows = node.get("/v1/instances?page_size=1000");
    let get = |row: &Value| node.get(&format!("/v1/instances/{}", text(&row["key"])));
    list(&rows["instances"]).iter().map(get).collect()
}

fn name(standing: &Value) -> String {
    format!("{}/{}", text(&standing["definition_key"]), text(&standing["business_key"]))
}

/// Notes where `new` lacks something of `old`, or has another value. New members are fine.
pub(super) fn compare(place: &str, old: &Value, new: &Value, problems: &mut Vec<String>) {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for (name, old) in old {
                let place = format!("{place} {name}");
                match new.get(name) {
                    None => problems.push(format!("{place} is gone")),
                    Some(_) if FREE.contains(&name.as_str()) => {}
                    Some(new) if EXACT.contains(&name.as_str()) && old != new => {
                        problems.push(format!("{place} was {old}, is {new}"));
                    }
                    Some(new) => compare(&place, old, new, problems),
                }
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (at, (old, new)) in old.iter().zip(new).enumerate() {
                compare(&format!("{place} {at}"), old, new, problems);
            }
        }
        (Value::Array(old), Value::Array(new)) => {
            problems.push(format!("{place} had {} items, has {}", old.len(), new.len()));
        }
        _ if old != new => problems.push(format!("{place} was {old}, is {new}")),
        _ => {}
    }
}

pub(super) fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap_or_else(|| panic!("{value} is no list"))
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text"))
}

#[test]
fn an_answer_may_grow_but_the_data_of_users_may_not() {
    let old = json!({ "position": 1, "rows": [{ "key": "7", "variables": { "position": 1 } }] });
    let problems = |new: Value| {
        let mut problems = Vec::new();
        compare("in", &old, &new, &mut problems);
        problems
    };
    let with = |row: Value| problems(json!({ "position": 2, "rows": [row] }));
    assert!(with(json!({ "key": "7", "variables": { "position": 1 }, "new": 1 })).is_empty());
    assert_eq!(with(json!({ "variables": { "position": 1 } })), ["in rows 0 key is gone"]);
    assert_eq!(with(json!({ "key": 7, "variables": { "position": 1 } })).len(), 1);
    assert_eq!(with(json!({ "key": "7", "variables": { "position": 2 } })).len(), 1);
    assert_eq!(with(json!({ "key": "7", "variables": { "position": 1, "new": 1 } })).len(), 1);
    assert_eq!(problems(json!({ "position": 1, "rows": [] })), ["in rows had 1 items, has 0"]);
}

#[test]
fn a_definition_of_0_1_0_takes_free_words_and_a_later_one_does_not() {
    let (unpacked, answers) = unpack(&super::folder_of("0.1.0"));
    for way in [Way::Folder, Way::Backup] {
        let node = open(unpacked.path(), way, &answers);
        let deploy = |file: &str| {
            let body = json!({ "resources": [{ "name": "leave.bpmn", "content": file }] });
            node.post("/v1/definitions", &body).unwrap()["definitions"][0]["version"].take()
        };
        assert_eq!(deploy(include_str!("scenario/leave-2.bpmn")), 2);
        let takes = |version: u32, word: &str, business_key: String| {
            let start = json!({ "definition_key": "leave", "version": version, "initiator": "ann", "business_key": business_key });
            let task =
                node.post("/v1/instances", &start).unwrap()["standing"]["current_nodes"][0].take();
            let body =
                json!({ "operator": { "user": task["waits_for"]["assignee"] }, "decision": word });
            node.post(&format!("/v1/tasks/{}/complete", text(&task["key"])), &body).is_ok()
        };
        // Several business keys, so that both partitions are asked, also after a restart.
        for number in 0..6 {
            if number == 3 {
                node.stop();
                node.start_at(answers.stored_at_s + 2 * OPENED_AFTER_S);
            }
            assert!(takes(1, "noted", format!("old-{number}")));
            assert!(!takes(1, "不批准", format!("no-{number}")));
            assert!(!takes(2, "noted", format!("new-{number}")));
            assert!(takes(2, "approve", format!("yes-{number}")));
        }
    }
}
