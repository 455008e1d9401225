//! Proofs on a real server: the three answers of `quorate prove`, the bounds, and the end of a search.

mod replay;

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

use cluster_tests::models::Draft;
use cluster_tests::{Cluster, Settings, eventually, server_binary};
use proto::v1;
use quorate_client::{Error, Options};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::case::*;

const RULE: &str = r#"<extensionElements>
  <quorate:rule id="cfo" kind="approval" when="= amount &gt; 500" people="cleo"/>
  <fields xmlns="https://quorate.dev/form"><field name="amount" type="number" required="true"/></fields>
</extensionElements>"#;

/// Cleo must approve above 500, and is asked if the condition is true.
fn order(condition: &str) -> Draft {
    let own = r#"<quorate:approval transferable="false" guarded="*"/>"#;
    let draft = Draft::new("order").node(RULE).node(&person("head", "ann", own));
    let draft = draft.choice("x", "done").node(&person("cfo", "cleo", own)).end("done");
    draft.path("start -> head -> x").line_if("x", "cfo", condition).path("cfo -> done")
}

/// With three detours, its search outlasts every test.
pub(crate) fn endless(id: &str) -> Draft {
    let back = r#"<quorate:return outOfParallel="true" siblings="cancel"/>"#;
    let mut draft = Draft::new(id).parallel("fork").parallel("join").end("done");
    for branch in 0..12 {
        let steps = ["a", "b", "c"].map(|it| format!("{it}{branch}"));
        for step in &steps {
            draft = draft.node(&people(step, "ann, bob, carl", r#"mode="vote" passAt="2""#, back));
        }
        draft = draft.path(&format!("fork -> {} -> join", steps.join(" -> ")));
    }
    draft.path("start -> fork").path("join -> done")
}

fn written(cluster: &Cluster, (name, content): (String, Vec<u8>)) -> PathBuf {
    let file = cluster.folder().join(name);
    std::fs::write(&file, content).unwrap();
    file
}

fn program(cluster: &Cluster, endpoint: &str, verb: &str) -> Command {
    let mut command = Command::new(server_binary());
    command.args([verb, "--timeout", "1m", "--endpoint", endpoint]);
    command.current_dir(cluster.folder());
    command
}

/// The exit code of a command for a file, and all that it prints.
fn said(verb: &str, draft: &Draft, flags: &str) -> (i32, String) {
    let (file, flags) = (written(cluster(), draft.file()), flags.split_whitespace());
    let output = program(cluster(), &base(), verb).arg(file).args(flags).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().unwrap(), text)
}

#[track_caller]
fn assert_says((code, text): (i32, String), wanted: i32, parts: &[&str]) {
    assert!(code == wanted && parts.iter().all(|it| text.contains(it)), "{code}\n{text}");
}

#[test]
fn the_command_tells_three_answers_apart_and_its_case_fails_until_the_file_is_mended() {
    let _own = own_cluster(Settings::quick(1));
    let (sound, moved) = (order("amount > 500"), order("amount > 900"));
    let case = ["BROKEN        rule cfo", "2. ann approves \"head\"", "3. the last check stops it"];
    assert_says(said("prove", &moved, "--save cases.json"), 1, &case);
    assert_says(said("try", &moved, "--case cases.json"), 1, &["FAILS"]);
    let holds = ["holds         rule cfo", "Covered:\n  amount: ", "nobody of the directory"];
    assert_says(said("prove", &sound, "--save cases.json"), 0, &holds);
    assert_says(said("try", &sound, "--case cases.json"), 0, &["holds"]);

    let odd = "amount > 500 or modulo(amount * amount, 7) = 3";
    assert_says(said("prove", &order(odd), ""), 6, &[odd, "not finished"]);
    assert_says(
        said("prove", &endless("endless"), "--detours 3 --wait 200ms"),
        6,
        &["time of 0.2 s"],
    );
    let bound = "--detours 3 --memory 1 --get gaps.*.kind";
    assert_says(said("prove", &endless("endless"), bound), 6, &["memory"]);
    assert_says(said("prove", &sound, "--detours 4"), 1, &["detours is 4; send at most 3"]);

    good(deploy(&moved));
    let over_http = good(post("/v1/proofs", &json!({ "definition_key": "order" })));
    assert_eq!(each(&over_http["findings"], "rule"), ["cfo"]);
    let missing = post("/v1/proofs", &json!({ "definition_key": "none" }));
    assert_eq!(refused(&missing), "DEFINITION_NOT_FOUND");
}

/// A search that does not end, and what it has last said.
struct Running(JoinHandle<Result<v1::Proof, Error>>, watch::Receiver<v1::Proof>);

impl Running {
    /// Returns when the node has taken it.
    async fn start(cluster: &Cluster, wait_ms: u64) -> Self {
        let options = Options { call_timeout: Duration::from_secs(60), ..Options::default() };
        let client = cluster.client_with(&[1], options).await;
        let (name, content) = endless("endless").file();
        let resources = vec![v1::Resource { name, content }];
        let request =
            v1::ProveRequest { resources, detours: Some(3), wait_ms, ..Default::default() };
        let (told, mut latest) = watch::channel(v1::Proof::default());
        let search = async move { client.prove(request, |it| drop(told.send(it))).await };
        let task = tokio::spawn(search);
        let _ended = latest.wait_for(|it| it.is_searching).await.is_err();
        Self(task, latest)
    }

    async fn explores(&mut self) {
        self.1.changed().await.unwrap();
        let is_exploring = |it: &v1::Proof| it.progress.is_some_and(|it| it.states > 0);
        let so_far = self.1.wait_for(is_exploring).await.unwrap();
        assert_ne!(so_far.verdict, "holds");
    }
}

/// The nice values of the node's threads that search.
fn searchers(cluster: &Cluster) -> Vec<i32> {
    let pid = cluster.slot(1).as_ref().unwrap().pid().as_raw_nonzero();
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).unwrap();
    let nice = |thread: std::io::Result<std::fs::DirEntry>| {
        let stat = std::fs::read_to_string(thread.ok()?.path().join("stat")).ok()?;
        stat.split_once("(proof) ")?.1.split(' ').nth(16)?.parse().ok()
    };
    threads.filter_map(nice).collect()
}

async fn until_searching(cluster: &Cluster, count: usize) {
    let is_so = async || (searchers(cluster).len() == count).then_some(());
    eventually(&format!("{count} threads search"), is_so).await;
}

#[tokio::test]
async fn searches_take_turns_end_with_their_callers_and_begin_anew_after_their_node() {
    const LONG_MS: u64 = 600_000;
    let cluster = Cluster::start(1);
    let mut first = Running::start(&cluster, LONG_MS).await;
    let mut second = Running::start(&cluster, LONG_MS).await;
    first.explores().await;
    second.explores().await;
    let usual = rustix::process::getpriority_process(None).unwrap();
    assert_eq!(searchers(&cluster), [(usual + 10).min(19); 2]);

    let mut third = Running::start(&cluster, LONG_MS).await;
    let hurried = Running::start(&cluster, 1).await;
    assert_eq!(hurried.0.await.unwrap().unwrap_err().code, "OVERLOADED");
    assert_eq!(third.1.borrow().progress, None);
    first.0.abort();
    second.0.abort();
    third.explores().await;
    until_searching(&cluster, 1).await;

    cluster.kill(1);
    cluster.spawn(1);
    until_searching(&cluster, 1).await;
    third.0.abort();
    until_searching(&cluster, 0).await;

    let mut command = program(&cluster, &cluster.rest(1), "prove");
    command.arg(written(&cluster, endless("endless").file())).args(["--detours", "3"]);
    let mut command = command.stdout(Stdio::null()).spawn().unwrap();
    until_searching(&cluster, 1).await;
    kill_process(Pid::from_child(&command), Signal::INT).unwrap();
    assert_eq!(command.wait().unwrap().code(), Some(130));
    until_searching(&cluster, 0).await;
}
