//! Nodes that come late: after a restart, with an empty disk, with an old folder, and whole models on
//! three nodes.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use cluster_tests::checker::Violation;
use cluster_tests::models::two_steps;
use cluster_tests::{Cluster, Lack, Load, Server, Settings, eventually, replicas, take_turn};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use proto::v1;
use proto::v1::current_node::WaitsFor;
use quorate_client::{Client, Options};
use serde_json::json;

use crate::support::*;

/// Starts `count` instances and completes the first step of each second one.
async fn work(client: &Client, definition: &str, from: usize, count: usize) {
    let work = stream::iter(from..from + count).map(|number| async move {
        let mut request = start_of(definition, &format!("n{number}"));
        request.variables_json = json!({ "text": "x".repeat(2_000), "number": number }).to_string();
        let started = client.call(request).await?;
        if number % 2 == 0 {
            complete(client, at(standing(&started), "first"), staff("ann"), "approve").await?;
        }
        Ok::<_, quorate_client::Error>(())
    });
    work.buffer_unordered(32)
        .try_collect::<Vec<()>>()
        .await
        .expect("two of three nodes are enough");
}

async fn patient(cluster: &Cluster, nodes: &[u64]) -> Client {
    let options = Options { call_timeout: Duration::from_secs(30), ..Options::default() };
    cluster.client_with(nodes, options).await
}

/// Waits until the nodes are at rest and hold the same.
async fn all_equal(cluster: &Cluster, definition: &str, count: usize) {
    cluster.wait_ready();
    replicas::rest(cluster).await;
    let held = replicas::read_all(cluster, definition).await;
    assert!(
        held.iter().all(|replica| replica.instances.len() == count),
        "every node has all {count}"
    );
    let (_, content) = two_steps(definition).file();
    let model = bpmn::import(&content, &bpmn::Limits::default()).unwrap().definitions.remove(0);
    let violations: Vec<Violation> = cluster_tests::checker::check(&[], &held, &model, false);
    let violations: Vec<_> = violations.iter().filter(|found| found.rule != "no-phantom").collect();
    assert!(violations.is_empty(), "{violations:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_an_empty_disk_gets_a_snapshot_and_ends_equal() {
    take_turn(Load::Heavy);
    let settings = Settings::quick(3).with("raft", "snapshot_bytes", 200_000).with(
        "raft",
        "keep_bytes",
        10_000,
    );
    let cluster = Cluster::start_with(settings);
    let client = patient(&cluster, &[1, 2]).await;
    deploy(&client, &two_steps("wiped")).await;
    work(&client, "wiped", 0, 200).await;
    cluster.kill(3);
    work(&client, "wiped", 200, 2_500).await;
    cluster.wipe(3);
    cluster.spawn(3);
    // Work goes on while the snapshot is on its way.
    work(&client, "wiped", 2_700, 300).await;
    all_equal(&cluster, "wiped", 3_000).await;
    // What came by snapshot is not only shown but can be worked with: the wiped node leads alone
    // with one other.
    cluster.kill(1);
    let client = patient(&cluster, &[3, 2]).await;
    work(&client, "wiped", 3_000, 50).await;
    cluster.spawn(1);
    all_equal(&cluster, "wiped", 3_050).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restarted_node_catches_up() {
    let cluster = Cluster::start(3);
    let client = patient(&cluster, &[1, 3]).await;
    deploy(&client, &two_steps("restarted")).await;
    work(&client, "restarted", 0, 100).await;
    cluster.kill(2);
    work(&client, "restarted", 100, 400).await;
    cluster.spawn(2);
    all_equal(&cluster, "restarted", 500).await;
    let status = cluster.stop(3);
    assert_eq!(status.code(), Some(0), "a node that is asked to stop says that all is well");
    cluster.spawn(3);
    all_equal(&cluster, "restarted", 500).await;
}

/// Starts a node that is to vote whatever it lacks.
fn spawn_accepting_loss(cluster: &Cluster, node: u64) {
    let config = cluster.config(node);
    let arguments = ["server", "--accept-loss", "--config", config.to_str().unwrap()];
    let server = Server::spawn(&arguments, &cluster.log(node), &cluster.folder().join("pids"));
    *cluster.slot(node) = Some(server);
}

/// What a node logs when its peers remember that it had more.
const OLD_FOLDER: &str = "DATA_FOLDER_OLD";
/// What a node logs while it waits for others that have more.
const ABSTAINS: &str = "has no leader yet. This node does not vote";
/// How long nothing may happen in a cluster that must not elect a leader: several elections.
const QUIET: Duration = Duration::from_secs(4);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_old_copy_of_a_folder_does_not_vote_acknowledged_work_away() {
    let cluster = Cluster::start(3);
    let client = patient(&cluster, &[2, 1]).await;
    deploy(&client, &two_steps("old")).await;
    work(&client, "old", 0, 50).await;
    cluster.stop(1);
    let old = cluster.copy_data(1);
    cluster.spawn(1);
    cluster.wait_ready();
    work(&client, "old", 50, 100).await;
    // A node that is asked to stop tells the others how far it is.
    cluster.stop(1);
    cluster.spawn(1);
    cluster.wait_ready();
    cluster.kill(3);
    work(&client, "old", 150, 400).await;
    cluster.kill(1);
    cluster.kill(2);
    cluster.put_back(1, &old);
    // Nodes 1 and 3 are a majority, and neither has the last 400.
    cluster.spawn(1);
    cluster.spawn(3);
    let since = Instant::now();
    while since.elapsed() < QUIET {
        assert!(!cluster.is_ready(1) && !cluster.is_ready(3), "a leader without what was answered");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    assert!(cluster.printed(1).contains(OLD_FOLDER));
    cluster.spawn(2);
    all_equal(&cluster, "old", 550).await;
    work(&client, "old", 550, 50).await;
    all_equal(&cluster, "old", 600).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_old_and_an_emptied_folder_say_what_they_wait_for() {
    let cluster = Cluster::start(3);
    let client = patient(&cluster, &[2, 3]).await;
    deploy(&client, &two_steps("waits")).await;
    cluster.stop(1);
    let old = cluster.copy_data(1);
    cluster.spawn(1);
    cluster.wait_ready();
    work(&client, "waits", 0, 50).await;
    replicas::rest(&cluster).await;
    for node in cluster.ids() {
        cluster.stop(node);
    }
    cluster.put_back(1, &old);
    cluster.wipe(2);
    for node in cluster.ids() {
        cluster.spawn(node);
    }
    for node in [1, 2] {
        eventually("the node says what it waits for and what helps", async || {
            let log = cluster.printed(node);
            let mut waits = log.lines().filter(|line| line.contains(ABSTAINS));
            waits.any(|line| line.contains("--accept-loss")).then_some(())
        })
        .await;
    }
    // Node 3 has everything, so a vote for it loses nothing.
    cluster.kill(1);
    spawn_accepting_loss(&cluster, 1);
    all_equal(&cluster, "waits", 50).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_old_copy_of_a_folder_catches_up_while_the_others_work() {
    let cluster = Cluster::start(3);
    let client = patient(&cluster, &[2, 3]).await;
    deploy(&client, &two_steps("late")).await;
    work(&client, "late", 0, 50).await;
    cluster.stop(1);
    let old = cluster.copy_data(1);
    cluster.spawn(1);
    cluster.wait_ready();
    // A leader that the balancer puts in place while the node is down does not know what it had.
    eventually("node 2 leads its partition", async || {
        cluster.leader(1).await.filter(|it| *it == 2)
    })
    .await;
    work(&client, "late", 50, 200).await;
    // It is killed, so that only the leaders know to the entry what it had.
    cluster.kill(1);
    cluster.put_back(1, &old);
    cluster.spawn(1);
    work(&client, "late", 250, 100).await;
    all_equal(&cluster, "late", 350).await;
    assert!(cluster.printed(1).contains(OLD_FOLDER));
    // It votes again: with one other it is a majority.
    cluster.kill(2);
    let client = patient(&cluster, &[1, 3]).await;
    work(&client, "late", 350, 20).await;
    cluster.spawn(2);
    all_equal(&cluster, "late", 370).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn true_folders_come_up_by_themselves_after_a_crash_of_all_nodes() {
    take_turn(Load::Heavy);
    let cluster = Cluster::start(3);
    deploy(&cluster.client().await, &two_steps("all")).await;
    let abstentions = || {
        Vec::from_iter(cluster.ids().map(|node| cluster.printed(node).matches(ABSTAINS).count()))
    };
    let at_first = abstentions();
    for round in 0..4 {
        let client = patient(&cluster, &[1, 2, 3]).await;
        // What is under way when the nodes die is neither acknowledged nor lost for sure.
        let (ended, starts) = (AtomicBool::new(false), AtomicUsize::new(0));
        let load = stream::iter(0..16).for_each_concurrent(None, |lane| {
            let (client, ended, starts) = (&client, &ended, &starts);
            async move {
                for number in 0.. {
                    let key = format!("r{round}-{lane}-{number}");
                    let started = tokio::select! {
                        started = client.call(start_of("all", &key)) => started,
                        () = until(ended) => return,
                    };
                    starts.fetch_add(usize::from(started.is_ok()), Ordering::Relaxed);
                }
            }
        });
        let crash = async {
            eventually("there is some load", async || {
                (starts.load(Ordering::Relaxed) > 500).then_some(())
            })
            .await;
            for node in cluster.ids() {
                cluster.kill(node);
            }
            ended.store(true, Ordering::Relaxed);
        };
        tokio::join!(load, crash);
        for node in cluster.ids() {
            cluster.spawn(node);
        }
        cluster.wait_ready();
    }
    for node in cluster.ids() {
        assert!(!cluster.printed(node).contains(OLD_FOLDER), "node {node} forgot nothing");
    }
    assert_eq!(abstentions(), at_first, "no node waited for another one before it voted");
}

async fn until(flag: &AtomicBool) {
    while !flag.load(Ordering::Relaxed) {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_whose_folders_are_lost_goes_on_from_a_copy_of_one() {
    let cluster = Cluster::start(3);
    let client = patient(&cluster, &[2, 3]).await;
    deploy(&client, &two_steps("copy")).await;
    work(&client, "copy", 0, 50).await;
    replicas::rest(&cluster).await;
    cluster.stop(1);
    let copy = cluster.copy_data(1);
    work(&client, "copy", 50, 50).await;
    cluster.kill(2);
    cluster.kill(3);
    cluster.put_back(1, &copy);
    cluster.wipe(2);
    cluster.wipe(3);
    for node in cluster.ids() {
        spawn_accepting_loss(&cluster, node);
    }
    all_equal(&cluster, "copy", 50).await;
    work(&client, "copy", 100, 20).await;
    all_equal(&cluster, "copy", 70).await;
    // From now on the nodes are started as always.
    for node in cluster.ids() {
        cluster.kill(node);
    }
    for node in cluster.ids() {
        cluster.spawn(node);
    }
    all_equal(&cluster, "copy", 70).await;
}

/// Files that other tools have made. They are not ours to ship, so `QUORATE_MODELS` names their folder.
fn real_models(paths: &[&str]) -> Option<Vec<(String, Vec<u8>)>> {
    let Some(folder) = std::env::var_os("QUORATE_MODELS").map(PathBuf::from) else {
        let what = "the models of other tools are missing".to_owned();
        Lack::Other { what, how: "name their folder in QUORATE_MODELS" }.skip();
        return None;
    };
    let read =
        |path: &&str| (path.replace('/', "-"), std::fs::read(folder.join(path)).expect(path));
    Some(paths.iter().map(read).collect())
}

/// What a form of these models answers at a node: the first time the invoice is sent to review.
fn answers(current: &v1::CurrentNode) -> serde_json::Value {
    match current.node.as_str() {
        "approveInvoice" => json!({ "approved": current.visit > 1 }),
        "assignReviewer" => json!({ "reviewer": "ines" }),
        "reviewInvoice" => json!({ "clarified": true }),
        _ => json!({}),
    }
}

/// Does what waits at one place; gives the child, where that is what is waited for.
async fn serve(client: &Client, current: v1::CurrentNode) -> Option<i64> {
    let form = answers(&current);
    match current.waits_for {
        Some(WaitsFor::Task(task)) => {
            let user = task.assignee.clone().or(task.candidate_users.first().cloned());
            let groups: Vec<&str> = task.candidate_groups.iter().map(String::as_str).collect();
            let operator = person(user.as_deref().unwrap_or("ann"), &groups);
            let mut done = completion(current.key, operator);
            done.decision = Some("approve".into());
            done.variables_json = form.to_string();
            client.call(done).await.expect("the task completes");
        }
        Some(WaitsFor::Job(job)) => {
            for job in lease(client, &job.job_type, 5).await {
                let done = job_done(&job, json!({ "ok": true }).to_string());
                client.call(done).await.expect("the job completes");
            }
        }
        Some(WaitsFor::Child(child)) => return child.instance_key,
        _ => {}
    }
    None
}

/// Does whatever the instance and its children wait for until it ends.
async fn to_the_end(client: &Client, started: v1::CommandReply) -> v1::Outcome {
    let key = instance(&started);
    eventually("the instance ends", async || {
        let mut open = vec![key];
        while let Some(instance) = open.pop() {
            let found = look(client, instance).await.expect("the instance is there");
            let now = found.standing;
            if now.outcome.is_some() && instance == key {
                return now.outcome;
            }
            assert!(now.incidents.is_empty(), "{:?}", now.incidents);
            for current in now.current_nodes {
                open.extend(serve(client, current).await);
            }
        }
        None
    })
    .await
}

/// The decision that the invoice process calls.
const APPROVERS: &str = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/"
    name="approvers" namespace="test">
  <decision id="invoice-assign-approver" name="Groups that approve an invoice">
    <decisionTable hitPolicy="COLLECT">
      <input><inputExpression><text>amount</text></inputExpression></input>
      <output name="group"/>
      <rule><inputEntry><text>-</text></inputEntry><outputEntry><text>"accounting"</text></outputEntry></rule>
      <rule><inputEntry><text>&gt; 500</text></inputEntry><outputEntry><text>"management"</text></outputEntry></rule>
    </decisionTable>
  </decision>
</definitions>"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_invoice_of_camunda_7_runs_on_three_nodes() {
    let paths = ["camunda7/invoice.v2.bpmn", "camunda7/reviewInvoice.bpmn"];
    let Some(mut files) = real_models(&paths) else { return };
    files.push(("approvers.dmn".into(), APPROVERS.into()));
    let cluster = Cluster::start(3);
    let client = cluster.client().await;
    client.call(deployment(files)).await.expect("the files are valid");
    let mut request = start_of("invoice", "I-1");
    request.variables_json = json!({
        "amount": 900, "creditor": "acme", "invoiceCategory": "Misc",
        "invoiceNumber": "I-1", "invoiceDocument": "scan"
    })
    .to_string();
    let started = client.call(request).await.expect("the invoice starts");
    let key = instance(&started);
    let outcome = to_the_end(&client, started).await;
    assert_eq!(outcome.end_node.as_deref(), Some("invoiceProcessed"));
    let entries = trace(&client, key).await;
    let done = nodes_of(&entries, "task.completed");
    assert_eq!(done, ["approveInvoice", "approveInvoice", "prepareBankTransfer"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn models_of_other_tools_run_to_their_end_on_three_nodes() {
    let files = ["flowable/FinancialReportProcess.bpmn20.xml", "zeebe/demo-process.bpmn"];
    let Some(files) = real_models(&files) else { return };
    let cluster = Cluster::start(3);
    let client = cluster.client().await;
    for file in files {
        let name = file.0.clone();
        let deployed = client
            .call(deployment(vec![file]))
            .await
            .unwrap_or_else(|error| panic!("{name}: {error:?}"));
        for definition in deployed.definitions {
            let mut request = start_of(&definition.key, "run");
            request.initiator = Some("ann".into());
            let started = client.call(request).await.unwrap();
            let outcome = to_the_end(&client, started).await;
            assert!(!outcome.code.is_empty(), "{name}");
        }
    }
}
