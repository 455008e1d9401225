//! The largest allowed of everything is taken, survives a crash of every node, and is read back.

use std::time::Duration;

use cluster_tests::models::Draft;
use cluster_tests::{Cluster, Load, eventually, rest, take_turn};
use futures::future::join_all;
use proto::v1;
use quorate_client::{Client, Options};
use serde_json::json;

use crate::support::*;

/// Processes of the large file.
const PROCESSES: usize = 2_500;
/// Decisions of the large file, each with a long text: the file has 2 MB.
const DECISIONS: usize = 34;
/// People of the large directory: the file has 8 MB.
const PEOPLE: usize = 40_000;
/// Size of each of the eight variables that one instance may have of it.
const VARIABLE_BYTES: usize = 250_000;
/// Runs of the loops.
const RUNS: usize = 1_000;

async fn patient(cluster: &Cluster) -> Client {
    let timeout = Duration::from_secs(120);
    let options = Options { call_timeout: timeout, attempt_timeout: timeout, ..Options::default() };
    let nodes: Vec<u64> = cluster.ids().collect();
    cluster.client_with(&nodes, options).await
}

fn processes() -> (String, Vec<u8>) {
    let process = |n: usize| {
        format!(
            r#"<process id="many-{n}" isExecutable="true"><startEvent id="s{n}"/>
            <userTask id="t{n}" quorate:candidateGroups="staff"/><endEvent id="e{n}"/>
            <sequenceFlow id="a{n}" sourceRef="s{n}" targetRef="t{n}"/>
            <sequenceFlow id="b{n}" sourceRef="t{n}" targetRef="e{n}"/></process>"#
        )
    };
    let all: String = (0..PROCESSES).map(process).collect();
    let text = format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
        xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="test">{all}</definitions>"#
    );
    ("many.bpmn".into(), text.into_bytes())
}

fn decisions() -> (String, Vec<u8>) {
    let text = "x".repeat(60_000);
    let decision = |n: usize| {
        format!(
            r#"<decision id="d{n}" name="d{n}"><description>{text}</description><variable name="d{n}"/>
            <literalExpression><text>{n} + amount</text></literalExpression></decision>"#
        )
    };
    let all: String = (0..DECISIONS).map(decision).collect();
    let text = format!(
        r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="all" name="all"
        namespace="test">{all}</definitions>"#
    );
    ("all.dmn".into(), text.into_bytes())
}

fn people() -> Vec<u8> {
    let person = |n: usize| {
        let name = format!("Person {n} {}", "of a long name ".repeat(7));
        json!({ "id": format!("person-{n:06}"), "name": name, "groups": ["staff", "all"] })
    };
    let people: Vec<serde_json::Value> = (0..PEOPLE).map(person).collect();
    json!({ "people": people }).to_string().into_bytes()
}

/// `count` variables of the largest size that eight of one instance may have.
fn large(from: usize, count: usize) -> String {
    let variable = |n: usize| (format!("v{n}"), "x".repeat(VARIABLE_BYTES).into());
    let variables: quorate_client::Variables = (from..from + count).map(variable).collect();
    quorate_client::to_json(&variables)
}

/// Models of instances that come near a limit.
fn models() -> Vec<(String, Vec<u8>)> {
    let each = format!(
        "<multiInstanceLoopCharacteristics><loopCardinality>{RUNS}</loopCardinality>\
         </multiInstanceLoopCharacteristics>"
    );
    let crowd = format!(r#"<userTask id="t" quorate:candidateGroups="crowd">{each}</userTask>"#);
    let calls = format!(
        r#"<callActivity id="t" calledElement="many-0" quorate:inheritVariables="true">{each}</callActivity>"#
    );
    let one = |key: &str, node: &str| {
        Draft::new(key).node(node).end("done").path("start -> t -> done").file()
    };
    let circle = Draft::new("circle")
        .expression("t", "= 1", "x")
        .choice("again", "t")
        .end("done")
        .path("start -> t -> again")
        .line_if("again", "done", "x = 2")
        .file();
    let waits = Draft::new("waits").user("t", "staff").end("done").path("start -> t -> done");
    vec![one("crowd", &crowd), one("calls", &calls), circle, waits.file()]
}

/// What was written.
struct Written {
    full: i64,
    crowd: i64,
    circle: i64,
    calls: i64,
}

async fn start_with(client: &Client, definition: &str, variables_json: String) -> i64 {
    let definition_key = definition.into();
    let start = v1::StartInstanceRequest { definition_key, variables_json, ..Default::default() };
    instance(&client.call(start).await.expect("it starts"))
}

async fn write(client: &Client) -> Written {
    let deployed =
        client.call(deployment(vec![processes(), decisions()])).await.expect("they are valid");
    assert_eq!((deployed.definitions.len(), deployed.decisions.len()), (PROCESSES, DECISIONS));
    client.call(deployment(models())).await.expect("they are valid");
    let (resource, content) = ("all.json".into(), people());
    let import = v1::ImportDirectoryRequest { resource, content, ..Default::default() };
    let people = client.call(import).await;
    assert_eq!(people.expect("it is valid").people as usize, PEOPLE);

    let full = start_with(client, "waits", large(0, 4)).await;
    client.call(set(full, large(4, 4))).await.unwrap();
    let crowd = start_with(client, "crowd", String::new()).await;
    let circle = start_with(client, "circle", String::new()).await;
    // Each call takes all variables along: of a thousand, some are made and the rest waits.
    let calls = start_with(client, "calls", large(0, 3)).await;
    let messages = (0..12).map(|number| {
        client.call(v1::PublishMessageRequest {
            name: "large".into(),
            correlation_key: Some(format!("k{number}")),
            variables_json: large(0, 4),
            time_to_live_ms: 3_600_000,
            ..Default::default()
        })
    });
    assert!(join_all(messages).await.iter().all(Result::is_ok));
    Written { full, crowd, circle, calls }
}

/// Reads everything back, over this client.
async fn read(client: &Client, written: &Written) {
    for key in ["many-0", &format!("many-{}", PROCESSES - 1)] {
        assert_eq!(client.call(definition(key, None)).await.unwrap().xml, processes().1);
    }
    let last = format!("d{}", DECISIONS - 1);
    client.call(evaluation(&last, amount(1))).await.unwrap();
    let person_id = format!("person-{:06}", PEOPLE - 1);
    client.call(v1::GetPersonRequest { person_id, freshness: None }).await.unwrap();

    let full = look(client, written.full).await.unwrap();
    assert_eq!(full.variables.len(), 8);
    let crowd = eventually("all runs have a task", async || {
        let standing = look(client, written.crowd).await.ok()?.standing;
        (waiting(&standing).len() == RUNS).then_some(standing)
    })
    .await;
    assert_eq!(crowd.current_nodes.len(), RUNS);
    for stuck in [written.circle, written.calls] {
        let standing = look(client, stuck).await.unwrap().standing;
        assert!(!standing.incidents.is_empty(), "it says why it does not go on");
        let entries =
            client.call(trace_of(stuck, standing.version - 10, 100)).await.unwrap().entries;
        assert!(entries.len() >= 10, "what came meanwhile stands behind them");
    }
}

/// Follows a feed up to its end: no page is too large to be taken.
fn read_feed(cluster: &Cluster, partition: u16) {
    let mut after = 0;
    loop {
        let url =
            format!("{}/v1/feed?partition={partition}&after={after}&limit=1000", cluster.rest(1));
        let page = rest::get(&url).unwrap();
        assert_eq!(page.status, 200, "{}", page.text);
        assert!(page.text.len() < 32 * 1024 * 1024);
        after = page.json["next_after"].as_u64().expect("a page says how it goes on");
        if page.json["truncated"] == false {
            return;
        }
    }
}

async fn the_largest_of_everything(nodes: usize) {
    take_turn(Load::Heavy);
    let cluster = Cluster::start(nodes);
    let client = patient(&cluster).await;
    let written = write(&client).await;
    read(&client, &written).await;
    (0..cluster.partitions()).for_each(|partition| read_feed(&cluster, partition));
    for node in cluster.ids() {
        cluster.kill(node);
    }
    for node in cluster.ids() {
        cluster.spawn(node);
    }
    cluster.wait_ready();
    let client = patient(&cluster).await;
    read(&client, &written).await;

    // All of it goes on.
    let task = v1::TaskName::at(written.full, "t");
    let opinion = Some("x".repeat(64 * 1024));
    let done = v1::CompleteTaskRequest { opinion, ..completion(task, staff("ann")) };
    assert!(standing(&client.call(done).await.unwrap()).outcome.is_some());
    start(&client, &format!("many-{}", PROCESSES / 2)).await;
    let crowd = person("bob", &["crowd"]);
    assert_eq!(client.call(inbox_of(crowd, 1_000)).await.unwrap().tasks.len(), RUNS);
}

/// Quick, and about nothing else: what the log keeps of a file does not grow with what is in it.
#[tokio::test]
async fn a_file_with_many_decisions_is_read_back_after_a_crash() {
    let cluster = Cluster::start(1);
    let client = patient(&cluster).await;
    let deployed = client.call(deployment(vec![decisions()])).await.expect("it is valid");
    assert_eq!(deployed.decisions.len(), DECISIONS);
    cluster.kill(1);
    cluster.spawn(1);
    cluster.wait_ready();
    let client = patient(&cluster).await;
    let last = format!("d{}", DECISIONS - 1);
    let answer = client.call(evaluation(&last, amount(1))).await.unwrap();
    assert_eq!(answer.result_json, DECISIONS.to_string());
}

#[tokio::test]
async fn one_node_takes_the_largest_of_everything_and_starts_again() {
    the_largest_of_everything(1).await;
}

#[tokio::test]
async fn three_nodes_take_the_largest_of_everything_and_start_again() {
    the_largest_of_everything(3).await;
}
