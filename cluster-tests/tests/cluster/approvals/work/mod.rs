//! Jobs and workers, lists, orders, migrations and notices, against running servers.

mod continuations;
mod jobs;
mod starters;
mod lists;
mod orders;
mod migration;
mod combined;
mod rejects;
mod notices;
mod zeebe;
mod console;

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};

use cluster_tests::models::Draft;
use cluster_tests::{Settings, has_client, rest};
use serde_json::{Value, json};

use super::case::*;
use super::handlers::{arrived, cli, hold};

const CLIENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/clients");

/// `n1` of ann, then `middle`, which has the node `m`, then `n3` of carl.
fn around(id: &str, middle: &str) -> Draft {
    Draft::new(id)
        .node(&person("n1", "ann", ""))
        .node(middle)
        .node(&person("n3", "carl", ""))
        .end("done")
        .path("start -> n1 -> m -> n3 -> done")
}

/// All lines of a list, page after page.
#[track_caller]
fn list(kind: &str, query: &str) -> Vec<Value> {
    let (mut lines, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = good(get(&format!("/v1/{kind}?{query}{cursor}")));
        lines.extend(page[kind].as_array().unwrap().iter().cloned());
        let Some(next) = page["next_cursor"].as_str() else { return lines };
        let before = std::mem::replace(&mut cursor, format!("&cursor={next}"));
        assert!(before != cursor && lines.len() < 100_000, "{kind}?{query} has no end");
    }
}

/// An administrator places an order, and waits for it.
#[track_caller]
fn order(what: &str, mut body: Value) -> Value {
    body["operator"] = operator("root");
    body.as_object_mut().unwrap().entry("wait_ms").or_insert(json!(20_000));
    good(post(&format!("/v1/orders/{what}"), &body))
}

/// The time in a member, in milliseconds.
fn ms(time: &Value) -> i64 {
    text(time).parse::<jiff::Timestamp>().unwrap().as_millisecond()
}

/// Three nodes, of which node 1 leads nothing. So it stays when a leader is killed.
fn three_nodes(settings: Settings) -> Own {
    let own = own_cluster(Settings { nodes: 3, ..settings }.with("raft", "balance_ms", 0));
    cluster().stop(1);
    wait_for("others lead", || {
        rest::get(&format!("{}/v1/instances", cluster().rest(2))).ok().filter(|it| it.status == 200)
    });
    cluster().spawn(1);
    cluster().wait_ready();
    own
}

/// Kills the leader of partition 0. If a stall has made node 1 the leader, that starts again.
fn kill_leader() {
    let leader = wait_for("a leader", || {
        good(get("/v1/cluster/status"))["partitions"][0]["leader"].as_u64()
    });
    cluster().kill(leader);
    if leader == 1 {
        cluster().spawn(1);
        cluster().wait_ready();
    }
}

/// A program of `clients/` that answers each line with one that begins with `= `.
struct Program(Child, mpsc::Receiver<String>);

impl Program {
    fn start(language: &str, arguments: &[&str]) -> Self {
        let mut child = Command::new(format!("{CLIENTS}/run.sh"))
            .args(["run", language])
            .args(arguments)
            .current_dir(CLIENTS)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let (out, log, (answer, answers)) =
            (child.stdout.take().unwrap(), child.stderr.take().unwrap(), mpsc::channel());
        std::thread::spawn(|| {
            BufReader::new(log).lines().map_while(Result::ok).for_each(|it| eprintln!("{it}"))
        });
        std::thread::spawn(move || {
            BufReader::new(out)
                .lines()
                .map_while(Result::ok)
                .filter_map(|it| Some(it.strip_prefix("= ")?.to_owned()))
                .try_for_each(|it| answer.send(it))
        });
        Self(child, answers)
    }

    #[track_caller]
    fn ask(&mut self, line: &str) -> String {
        writeln!(self.0.stdin.as_ref().unwrap(), "{line}").unwrap();
        self.1.recv_timeout(Duration::from_secs(120)).expect(line)
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        self.0.kill().and_then(|()| self.0.wait()).unwrap();
    }
}

impl Case {
    #[track_caller]
    fn own(&self, kind: &str) -> Vec<Value> {
        list(kind, &format!("instance_key={}", self.instance))
    }

    #[track_caller]
    fn ends(&self) -> String {
        wait_for("it ends", || self.outcome()["code"].as_str().map(str::to_owned))
    }
}
