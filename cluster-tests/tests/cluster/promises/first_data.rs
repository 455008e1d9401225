//! The second promise for release 65b7468: `quorate upgrade-data` takes a folder that it has really written.
//!
//! `record.py` in its record says what is in the folder.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use cluster_tests::{Load, take_turn};
use rustix::fs::{FlockOperation, fcntl_lock};
use serde::Deserialize;
use serde_json::{Value, json};

use super::node::{Node, Request, program, until};
use super::stored::{compare, drive, instances, list, text};
use super::{folder_of, output, read};

/// The node opens the data this long after they were stored.
const OPENED_AFTER_S: i64 = 10 * 60;
/// The timer start is due by then. If it had been set anew, it would not be.
const TIMERS_DUE_AFTER_S: i64 = 30 * 24 * 60 * 60 + 1;

/// Facts that the old program did not record. They raise versions and the numbers of later facts.
const ADDED_FACTS: [&str; 8] = [
    "process.root_caller",
    "variables.kept",
    "task.seen",
    "task.went_straight_back",
    "decisions.undone",
    "decisions.restored",
    "effect.key_kept",
    "instance.past_accepted",
];
/// Members that say something else today, whatever the data are.
const OTHER_TODAY: [&str; 6] =
    ["sequence", "instance_version", "refused", "from_ms", "until_ms", "next_after"];
/// Answers that were wrong: a reject in one branch was hidden, and a decision that was undone was the last.
const CORRECTED: [&str; 2] = ["\"decision\":\"reject\"", "last_transition was {"];

/// What the old program said.
#[derive(Deserialize)]
struct Answers {
    stored_at_s: i64,
    /// First its commands once more, then reads.
    questions: Vec<(Request, Value)>,
    /// The jobs that workers have had, by the business key of their callers.
    jobs: BTreeMap<String, Value>,
}

struct Unpacked {
    folder: tempfile::TempDir,
    old: PathBuf,
    answers: Answers,
}

fn unpack() -> Unpacked {
    let (folder, archive) = (tempfile::tempdir().unwrap(), folder_of("65b7468/data/folder.tar.gz"));
    output(Command::new("tar").arg("-xzf").arg(archive).current_dir(&folder));
    let answers = serde_json::from_str(&read(&folder.path().join("answers.json"))).unwrap();
    Unpacked { old: folder.path().join("data"), folder, answers }
}

/// Every file and folder below a folder, with its content.
fn contents(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut all = BTreeMap::new();
    for path in fs::read_dir(folder).unwrap().map(|it| it.unwrap().path()) {
        if path.is_dir() {
            all.extend(contents(&path));
        }
        all.insert(path.clone(), fs::read(path).unwrap_or_default());
    }
    all
}

/// What a command that refuses a folder says.
fn refusal(command: &mut Command) -> String {
    let done = command.output().unwrap();
    let said = String::from_utf8(done.stderr).unwrap();
    assert_eq!(done.status.code(), Some(73), "{said}");
    said
}

fn upgraded(unpacked: &Unpacked) -> (Node, String) {
    let node = Node::prepare(1);
    let said = output(program().arg("upgrade-data").arg(&unpacked.old).arg(node.cluster.data(1)));
    node.start_at(unpacked.answers.stored_at_s + OPENED_AFTER_S);
    (node, said)
}

/// Removes from an answer what may differ.
fn plain(answer: &mut Value) {
    match answer {
        Value::Array(items) => {
            let kind = |it: &Value| it.get("fact").unwrap_or(it)["kind"].clone();
            items.retain(|it| ADDED_FACTS.iter().all(|added| kind(it) != *added));
            items.iter_mut().for_each(plain);
        }
        Value::Object(members) => {
            let is_of_file = members.contains_key("resource");
            members
                .retain(|it, _| !OTHER_TODAY.contains(&&**it) && (it != "version" || is_of_file));
            members.values_mut().for_each(plain);
        }
        // The recorder has lost the zeros at the end.
        Value::Number(number) if number.is_f64() => *answer = json!(number.as_f64()),
        _ => {}
    }
}

fn ask_again(node: &Node, answers: &Answers, is_asked: fn(&Request) -> bool) {
    let mut problems = Vec::new();
    for (request, old) in answers.questions.iter().filter(|it| is_asked(&it.0)) {
        let mut both = [old.clone(), node.ask(request)];
        both.iter_mut().for_each(plain);
        compare(&format!("{} {}:", request.verb, request.path), &both[0], &both[1], &mut problems);
    }
    let are_same_but_the_word = |it: &str| {
        let values = it.split_once(" was ").and_then(|it| it.1.split_once(", is "));
        values
            .is_some_and(|(old, new)| old.replace("\"decision\":\"approve\"", CORRECTED[0]) == new)
    };
    problems.retain(|it| !are_same_but_the_word(it) && !it.contains(CORRECTED[1]));
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

/// Drives every instance to its end.
fn go_on(node: &Node, answers: &Answers) {
    let (leased, failed) = (&answers.jobs["leased"], &answers.jobs["incident"]);
    let result = json!({ "attempt": leased["attempt"] });
    node.post(&format!("/v1/jobs/{}/complete", text(&leased["key"])), &result).unwrap();
    let admin = json!({ "operator": { "user": "root", "groups": ["admin"] } });
    for standing in instances(node).iter().map(|it| &it["standing"]) {
        for incident in list(&standing["incidents"]) {
            node.post(&format!("/v1/incidents/{}/resolve", text(&incident["key"])), &json!({}))
                .unwrap();
        }
        let key = text(&standing["instance_key"]);
        if standing["business_key"] == "returned" {
            node.post(&format!("/v1/instances/{key}/resume"), &admin).unwrap();
        }
        for task in list(&standing["current_nodes"]).iter().filter(|it| it["node"] == "legal") {
            if task["waits_for"]["assignee"] == "dora" {
                let helper = json!({ "operator": { "user": "dora" } });
                node.post(&format!("/v1/tasks/{}/resolve", text(&task["key"])), &helper).unwrap();
            } else {
                let own = node.get(&format!("/v1/tasks/{}?user=carl", text(&task["key"])));
                let has_draft = own["draft"]["opinion"] == "not yet";
                assert_eq!(has_draft, task["waits_for"]["assignee"] == "carl", "{own}");
            }
        }
    }
    let wish = json!({ "job_type": "pay", "worker": "w", "lease_ms": 600_000, "jobs_max": 1, "wait_ms": 30_000 });
    let again = node.post("/v1/jobs/activate", &wish).unwrap()["jobs"][0].take();
    assert_eq!(again["idempotency_key"], failed["idempotency_key"], "it would be paid twice");
    let result = json!({ "attempt": again["attempt"] });
    node.post(&format!("/v1/jobs/{}/complete", text(&again["key"])), &result).unwrap();

    // Nobody else sends these messages: an order without one stays at its gateway.
    for key in ["early", "late"] {
        let variables = json!({ "amount": 5, "pay_within": "P9D", "lines": [] });
        let start =
            json!({ "definition_key": "order", "business_key": key, "variables": variables });
        let started = node.post("/v1/instances", &start).unwrap();
        let path = format!("/v1/instances/{}", text(&started["standing"]["instance_key"]));
        until("a kept message has come", || {
            node.wanting(&Request::get(&path), Some("\"delivered\""))
        });
    }
    drive(node, |current| current["waits_for"]["kind"] == "timer");
    node.stop();
    node.start_at(answers.stored_at_s + TIMERS_DUE_AFTER_S);
    let reviews = Request::get("/v1/instances?definition_key=review");
    until("the timer start has fired", || node.wanting(&reviews, Some("reviewed")));
    drive(node, |_| false);
    check_ends(node);
}

fn check_ends(node: &Node) {
    let mut ends = BTreeMap::<String, u32>::new();
    for standing in instances(node).iter().map(|it| &it["standing"]) {
        *ends.entry(text(&standing["outcome"]["code"]).to_owned()).or_default() += 1;
        let people = list(&standing["decisions"]).iter().map(|it| text(&it["operator"]));
        let people = Vec::from_iter(people).join(" ");
        // No vote is asked for again, the temporary step is taken, and a return goes straight back.
        match (text(&standing["definition_key"]), standing["business_key"].as_str()) {
            ("contract", Some("voting")) => assert_eq!(people, "ann fin bob carl eve bob dora"),
            ("contract", Some("back" | "returned")) => {
                assert_eq!(people, "ann fin bob carl eve ann dora");
            }
            _ => {}
        }
    }
    let wanted =
        json!({ "signed": 8, "withdrawn": 1, "paid": 8, "delivered": 4, "over": 1, "reviewed": 1 });
    assert_eq!(json!(ends), wanted);
}

#[test]
fn the_data_folder_of_65b7468_is_upgraded_and_goes_on() {
    take_turn(Load::Light);
    let unpacked = unpack();
    let before = contents(&unpacked.old);
    let (node, said) = upgraded(&unpacked);
    assert!(before == contents(&unpacked.old), "the old folder has changed");
    assert!(said.contains("instances: 16 (11 running, 9 compared"), "{said}");
    assert!(said.contains("notice: pause version 1: left something out in line 18"), "{said}");
    assert!(said.contains("it went on although the refusal of fin at finance stands"), "{said}");
    ask_again(&node, &unpacked.answers, |_| true);
    let absence = &node.get("/v1/directory/people/fin")["person"]["absences"][0];
    assert!(text(&absence["from"]).starts_with("2096-10-02T07:06:40"), "{absence}");
    go_on(&node, &unpacked.answers);
}

#[test]
fn a_vote_that_was_open_for_too_few_asks_all_its_voters() {
    take_turn(Load::Light);
    let (folder, archive) = (tempfile::tempdir().unwrap(), folder_of("65b7468/data/vote.tar.gz"));
    output(Command::new("tar").arg("-xzf").arg(archive).current_dir(&folder));
    let (old, node) = (folder.path().join("data"), Node::prepare(1));
    let said = output(program().arg("upgrade-data").arg(old).arg(node.cluster.data(1)));
    assert!(said.contains("board asks all its voters again"), "{said}");
    node.start();
    let outcomes = ["carl", "bob", "eve"].map(|user| {
        let task = node.get(&format!("/v1/inbox?user={user}"))["tasks"][0]["key"].clone();
        let vote = json!({ "operator": { "user": user }, "decision": "approve" });
        let done = node.post(&format!("/v1/tasks/{}/complete", text(&task)), &vote).unwrap();
        done["standing"]["outcome"]["code"].clone()
    });
    assert_eq!(outcomes, [Value::Null, Value::Null, json!("passed")]);
}

#[test]
fn an_export_carries_kept_messages_request_ids_and_timer_starts() {
    take_turn(Load::Light);
    let unpacked = unpack();
    let (old, new) = (upgraded(&unpacked).0, Node::prepare(1));
    new.start_at(unpacked.answers.stored_at_s + 2 * OPENED_AFTER_S);
    let file = unpacked.folder.path().join("all.jsonl");
    output(old.client().arg("export").arg(&file));
    // Neither the cluster that they are of nor a second import takes these lines again.
    for (node, state) in [(&old, "unchanged"), (&new, "imported"), (&new, "unchanged")] {
        let said = output(node.client().arg("import").arg(&file).args(["--output", "json"]));
        let results = said.lines().map(|it| it.parse::<Value>().unwrap());
        let kinds = ["message", "requests", "timer_start"];
        let own = results.filter(|it| kinds.contains(&text(&it["type"])));
        assert_eq!(Vec::from_iter(own.map(|it| it["state"].clone())), [state; 5], "{said}");
    }
    ask_again(&new, &unpacked.answers, |it| it.verb == "POST");
    go_on(&new, &unpacked.answers);
}

#[test]
fn what_can_not_be_upgraded_is_refused_and_leaves_nothing() {
    let Unpacked { folder, old, .. } = unpack();
    let new = folder.path().join("new");
    let upgrade = |to: &Path| refusal(program().arg("upgrade-data").arg(&old).arg(to));
    assert!(upgrade(folder.path()).contains("it is not empty"));
    assert!(upgrade(&old.join("new")).contains("outside of the old one"));

    let lock = fs::File::options().write(true).open(old.join("log/LOCK")).unwrap();
    fcntl_lock(&lock, FlockOperation::NonBlockingLockExclusive).unwrap();
    assert!(upgrade(&new).contains("DATA_FOLDER_IN_USE"));
    drop(lock);

    // The end of the log is lost, with acknowledged work.
    let logs = contents(&old.join("log"));
    let (log, bytes) =
        logs.iter().rfind(|it| it.0.extension().is_some_and(|it| it == "log")).unwrap();
    fs::write(log, &bytes[..bytes.len() - 100]).unwrap();
    assert!(upgrade(&new).contains("is lost or damaged"));
    assert!(!new.exists());

    let said = refusal(program().args(["dev", "--port", "0", "--data"]).arg(&old));
    assert!(said.contains("`quorate upgrade-data OLD NEW`"), "{said}");
}
