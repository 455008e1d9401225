//! Scripts, applications and settings that were written for 65b7468 work with today's program.

mod grpc;
mod offers;

use std::path::{Path, PathBuf};
use std::process::Command;

use cluster_tests::third_party::{Reaction, ThirdParty};
use cluster_tests::{Cluster, Load, Settings, server_binary, take_turn};
use serde_json::{Value, json};

use super::node::{program, until};
use super::{folder_of, output, read, surface};

pub(super) const RELEASE: &str = "65b7468";
const VARIABLE: &str = "QUORATE_EARLIER__RELEASE";

/// The places of the page `approvals` that do not run as they are, each with what stands for it.
const CHANGED: [(&str, &str); 4] = [
    // The result was wrong: a correction to the board passed over the temporary step behind it.
    (
        r#"ask "tasks/$(task dora)/complete""#,
        r#"quorate task complete "$(task cfo)" --user cfo --decision approve
        ask "tasks/$(task dora)/complete""#,
    ),
    // So did a reopening.
    ("inbox/count?user=dora", "inbox/count?user=cfo"),
    // The result was wrong: the return to the initiator had begun no generation.
    (r#""generation":2"#, r#""generation":3"#),
    // This command prints a list today, so the line needs the setting.
    (
        r#"quorate task get "$board""#,
        r#"QUORATE_EARLIER__RELEASE=65b7468 quorate task get "$board""#,
    ),
];

/// Members whose values are wording, or depend on the cluster or on the run.
const FREE: [&str; 9] = [
    "message",
    "detail",
    "hint",
    "reason",
    "notices",
    "positions",
    "next_cursor",
    "request_id",
    "idempotency_key",
];
/// Numbers that depend on how many facts a step has.
const COUNTED: [&str; 3] = ["version", "instance_version", "index"];

fn record() -> PathBuf {
    folder_of(RELEASE)
}

fn node(is_chosen: bool) -> Cluster {
    let release = format!("{:?}", if is_chosen { RELEASE } else { "" });
    Cluster::start_with(Settings::quick(1).partitions(1).with("earlier", "release", release))
}

/// What a script prints. It runs in the record, finds the program under test, and must succeed.
fn bash(cluster: &Cluster, script: &str, release: &str) -> String {
    let folder = server_binary().parent().unwrap().to_owned();
    let path = std::env::var_os("PATH").unwrap_or_default();
    let path = std::env::join_paths([folder].into_iter().chain(std::env::split_paths(&path)));
    let mut bash = Command::new("bash");
    bash.args(["-c", script]).current_dir(record()).env("PATH", path.unwrap());
    bash.env("TMPDIR", cluster.folder()).env("no_proxy", "*").env(VARIABLE, release);
    output(bash.env("QUORATE_ENDPOINT", cluster.rest(1)))
}

#[test]
fn its_demo_runs_unchanged() {
    take_turn(Load::Nodes);
    let mut demo = Command::new("bash");
    demo.arg(record().join("demo/run.sh")).env("QUORATE", server_binary()).env_remove(VARIABLE);
    // The demo gives up after two minutes by this clock of bash, which a busy machine can exceed.
    demo.env("SECONDS", "-3600");
    assert!(output(&mut demo).ends_with("demo: ok\n"));
}

#[test]
fn the_examples_of_its_pages_run() {
    for page in ["approvals", "directory", "integrators"] {
        let mut script = read(&record().join(format!("pages/{page}.sh")));
        for (wrong, right) in CHANGED.iter().filter(|_| page == "approvals") {
            assert_eq!(script.matches(wrong).count(), 1, "{wrong}");
            script = script.replace(wrong, right);
        }
        // `grep -q` leaves at the first match, which would fail whatever still writes to it.
        let head = "set -euxo pipefail\ngrep() { command grep \"$@\" && cat >/dev/null; }\n";
        bash(&node(false), &format!("{head}{script}"), "");
    }
}

#[test]
fn the_command_line_and_rest_have_its_answers_beside_todays() {
    check_talk(&node(false), "");
}

#[test]
fn the_setting_gives_its_answers_where_todays_differ() {
    let cluster = node(true);
    check_talk(&cluster, RELEASE);
    let metrics = bash(&cluster, &format!("curl -fsS {}/metrics", cluster.admin(1)), "");
    for operation in ["start", "read", "change_directory", "complete_task"] {
        let series = format!("quorate_requests_total{{operation=\"{operation}\",code=\"OK\"}}");
        assert!(metrics.contains(&series), "{series}");
    }
}

fn check_talk(cluster: &Cluster, release: &str) {
    let steps = |text: &str| Vec::from_iter(text.lines().map(|it| it.parse::<Value>().expect(it)));
    let old = steps(&read(&record().join("talk/answers.jsonl")));
    let new = steps(&bash(cluster, "bash talk/script.sh", release));
    assert_eq!(old.len(), new.len());
    let mut problems = Vec::new();
    for (old, new) in old.iter().zip(&new) {
        let mut found = Vec::new();
        for name in ["status", "answer"] {
            compare(&format!("{} {name}", old["step"]), &old[name], &new[name], &mut found);
        }
        if old["mark"] == "chosen" && release.is_empty() {
            assert!(!found.is_empty(), "{} has lost today's meaning", old["step"]);
        } else {
            problems.extend(found);
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

/// Notes where `new` lacks something of `old`, or has another value. New members are fine.
fn compare(place: &str, old: &Value, new: &Value, problems: &mut Vec<String>) {
    // The absences of the script lie behind this year.
    let is_now = |it: &Value| {
        it.as_str().is_some_and(|it| it.parse::<jiff::Timestamp>().is_ok() && it < "2090")
    };
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for (name, old) in old {
                match new.get(name) {
                    None => problems.push(format!("{place}.{name} is gone")),
                    Some(_) if FREE.contains(&name.as_str()) => {}
                    Some(new) if COUNTED.contains(&name.as_str()) && new.is_u64() => {}
                    Some(new) => compare(&format!("{place}.{name}"), old, new, problems),
                }
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (at, (old, new)) in old.iter().zip(new).enumerate() {
                compare(&format!("{place}.{at}"), old, new, problems);
            }
        }
        _ if old == new || (is_now(old) && is_now(new)) => {}
        _ => problems.push(format!("{place} was {old}, is {new}")),
    }
}

#[test]
fn its_settings_are_taken_from_every_source() {
    assert_eq!(surface::settings::check(&record()), [""; 0]);
    let dump = |file: &Path, flags: &[&str]| {
        let mut dump = program();
        dump.args(["config", "dump", "--config"]).arg(file).args(flags);
        output(dump.env("QUORATE_RAFT__KEEP_ENTRIES", "10")).parse::<toml::Table>().unwrap()
    };
    let old_file = record().join("config.toml");
    let (old, new) = (read(&old_file).parse::<toml::Table>().unwrap(), dump(&old_file, &[]));
    let mut problems = Vec::new();
    compare("", &json!(old), &json!(new), &mut problems);
    assert_eq!(problems, [".raft.keep_entries is gone", ".raft.snapshot_entries is gone"]);
    let bytes = |it: &toml::Table| json!([it["raft"]["snapshot_bytes"], it["raft"]["keep_bytes"]]);
    assert_eq!(bytes(&new), json!([16_750_000, 3_350]));
    let flags = ["--set", "raft.snapshot_entries=2", "--set", "earlier.release=65b7468"];
    let set = dump(&old_file, &flags);
    assert_eq!(
        (bytes(&set), set["earlier"]["release"].as_str()),
        (json!([670, 3_350]), Some(RELEASE))
    );
}

#[test]
fn a_wrong_old_setting_is_refused_with_its_code() {
    let file = tempfile::NamedTempFile::new().unwrap();
    for (text, code) in [
        ("[resolvers.hr]\nurl = 'https://hr/who'", "CONFIG_RESOLVER"),
        ("[resolvers.hr]\nurl = 'http://hr'\ntimeout_ms = 1", "CONFIG_RESOLVER"),
        ("[resolvers.hr]\nuri = 'http://hr'", "CONFIG_INVALID"),
        ("[raft]\nkeep_entries = 'many'", "CONFIG_INVALID"),
        ("[earlier]\nrelease = '0.0.1'", "CONFIG_INVALID"),
    ] {
        std::fs::write(&file, text).unwrap();
        let done =
            program().args(["config", "check", "--config"]).arg(file.path()).output().unwrap();
        assert!(String::from_utf8_lossy(&done.stderr).contains(code), "{text}: {done:?}");
        assert_eq!(done.status.code(), Some(78));
    }
}

#[test]
fn a_resolver_gets_its_flat_question() {
    let service = ThirdParty::start();
    service.on("asked", |_| Reaction::Answer(json!({ "participants": ["rita"] })));
    let url = format!("\"http://{}/who?v=1\"", service.address());
    let cluster = Cluster::start_with(Settings::quick(1).with("resolvers.hr", "url", url));
    let start =
        "quorate deploy talk/models.bpmn >&2; quorate start asked --initiator ann -v days=2.50";
    let key = bash(&cluster, &format!("{start} --get instance.key"), "");
    until("rita has the task", || {
        let count = bash(&cluster, "quorate task inbox --user rita --get tasks.#", "");
        if count == "1\n" { Ok(()) } else { Err(count) }
    });
    let call = service.calls("asked").remove(0);
    let question = json!({
        "instance_key": key.trim(), "definition_key": "asked", "definition_version": 1,
        "business_key": null, "node": "review", "initiator": "ann",
        "variables": call.data["variables"], "idempotency_key": call.key(),
    });
    assert_eq!(
        (call.target.as_str(), call.body.parse::<Value>().unwrap()),
        ("POST /who?v=1", question)
    );
    assert_eq!(call.data["variables"]["days"].as_f64(), Some(2.5));
}

/// The script of the talk shows that a worker which has asked before gets such a job.
#[test]
fn an_http_task_waits_for_a_first_worker_only_with_the_setting() {
    let start = "quorate deploy talk/models.bpmn >&2; quorate start fetching >&2";
    let job = format!("{start}; quorate job activate type:http --wait 60s --get jobs.0.node");
    assert_eq!(bash(&node(true), &job, ""), "fetch\n");
    let cluster = node(false);
    bash(&cluster, start, "");
    until("the task has an incident", || {
        let said = bash(&cluster, "quorate incident list --get 'incidents.*.message'", "");
        if said.contains("outbound.") { Ok(()) } else { Err(said) }
    });
}
