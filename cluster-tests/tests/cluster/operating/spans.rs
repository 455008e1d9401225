//! Spans arrive at a collector that is written with the Python packages of OpenTelemetry.

use std::net::{TcpListener, TcpStream};

use cluster_tests::models::Draft;
use cluster_tests::requests::{deployment, start_of};
use cluster_tests::third_party::{PASS, Reaction, ThirdParty};
use cluster_tests::{
    CANARY, CLIENTS_SCRIPT, Cluster, Settings, eventually, has_client, ports, server_binary,
};
use proto::reflect::prost::Message;
use proto::{ApiRequest, v1};
use serde_json::{Value, json};
use tempfile::NamedTempFile;

use crate::operating::{Helper, command, metric, outcome, run};

const CALLER: &str = "00f067aa0ba902b7";

struct Collector {
    port: u16,
    file: NamedTempFile,
    _process: Helper,
}

impl Collector {
    async fn start() -> Option<Self> {
        if !has_client("otlp") {
            return None;
        }
        let (port, file) = (ports::free(1)[0], NamedTempFile::new().unwrap());
        let mut python = command(CLIENTS_SCRIPT);
        python.args(["run", "otlp", "cluster-tests/clients/collector.py", &port.to_string()]);
        let _process = Helper(python.arg(file.path()).spawn().unwrap());
        eventually("it listens", async || TcpStream::connect(("127.0.0.1", port)).ok()).await;
        Some(Self { port, file, _process })
    }

    /// The last line may not be whole yet.
    fn spans(&self) -> Vec<Value> {
        let text = std::fs::read_to_string(&self.file).unwrap();
        text.lines().filter_map(|line| line.parse().ok()).collect()
    }

    /// Waits for the spans with this name in a trace.
    async fn named(&self, trace: &str, name: &str, count: usize) -> Vec<Value> {
        eventually(&format!("{count} of {name} in {trace}"), async || {
            let mut spans = self.spans();
            spans.retain(|it| it["trace"] == trace && it["name"] == name);
            (spans.len() >= count).then_some(spans)
        })
        .await
    }
}

fn sending_to(port: u16, nodes: usize, sample_one_in: u64) -> Settings {
    let settings = Settings::quick(nodes).partitions(1);
    let settings = settings.with("telemetry", "collector", format!("'http://127.0.0.1:{port}'"));
    settings.with("telemetry", "sample_one_in", sample_one_in)
}

fn post(url: &str, traceparent: &str, media: &str, body: &[u8]) {
    let file = NamedTempFile::new().unwrap();
    std::fs::write(&file, body).unwrap();
    let mut curl = command("curl");
    curl.args(["--silent", "--fail", "--http2-prior-knowledge", "--output", "/dev/null", url]);
    curl.args(["-H", &format!("traceparent: {traceparent}")]);
    curl.args(["-H", &format!("content-type: {media}")]);
    run(curl.args(["--data-binary", &format!("@{}", file.path().display())]));
}

/// Starts `pay` over REST at node 1, over gRPC at node 2, or over the gateway at node 3.
fn start(cluster: &Cluster, node: u64, traceparent: &str) {
    let (base, variables) = (cluster.rest(node), json!({ "iban": CANARY }));
    let grpc = |path: &str, message: &[u8]| {
        let frame = [&[0], &(message.len() as u32).to_be_bytes()[..], message].concat();
        post(&format!("{base}{path}"), traceparent, "application/grpc", &frame);
    };
    let key = format!("{CANARY}-{traceparent}");
    match node {
        1 => {
            let body =
                json!({ "definition_key": "pay", "business_key": key, "variables": variables });
            let url = format!("{base}/v1/instances");
            post(&url, traceparent, "application/json", body.to_string().as_bytes());
        }
        2 => {
            let variables_json = variables.to_string();
            let start = v1::StartInstanceRequest { variables_json, ..start_of("pay", &key) };
            grpc(v1::StartInstanceRequest::PATH, &start.encode_to_vec());
        }
        // Field 2 is the id of the process.
        _ => grpc("/gateway_protocol.Gateway/CreateProcessInstance", b"\x12\x03pay"),
    }
}

/// Three nodes with a process that calls the third party twice. The second call fails once.
async fn cluster_that_calls(collector: &Collector, erp: &ThirdParty) -> Cluster {
    // A new leader would not know the causes of the calls.
    let settings = sending_to(collector.port, 3, 0).with("raft", "balance_ms", 0);
    let settings = settings.with("raft", "election_min_ms", 2_000);
    let settings = settings.with("raft", "election_max_ms", 3_000);
    let cluster = Cluster::start_with(settings.endpoint("endpoints.erp", &erp.url()));
    erp.on("pay", |call| match (call.text("node_id"), call.data["attempt"].as_u64()) {
        ("book", Some(1)) => Reaction::Status(500, "no account of Mr Secret".into()),
        _ => PASS,
    });
    let task = |id| format!(r#"<serviceTask id="{id}" quorate:endpoint="erp"/>"#);
    let model = Draft::new("pay").node(&task("send")).node(&task("book")).end("done");
    let model = model.path("start -> send -> book -> done");
    cluster.client().await.call(deployment(vec![model.file()])).await.unwrap();
    cluster
}

#[tokio::test]
async fn a_request_is_followed_to_the_leader_to_its_facts_and_to_the_handler() {
    let Some(collector) = Collector::start().await else { return };
    let erp = ThirdParty::start();
    let cluster = cluster_that_calls(&collector, &erp).await;
    let leader = eventually("a leader", async || cluster.leader(0).await).await;
    let other = "f".repeat(32);
    for ignored in [format!("00-{other}-{CALLER}-00"), format!("00-{other}-{CALLER}-01-more")] {
        start(&cluster, 1, &ignored);
    }
    let traces = [1, 2, 3].map(|node| (node, format!("{node:032x}")));
    for (node, trace) in &traces {
        start(&cluster, *node, &format!("00-{trace}-{CALLER}-01"));
    }
    for (node, trace) in &traces {
        let request = &collector.named(trace, "start_instance", 1).await[0];
        assert_eq!([&request["parent"], &request["quorate.code"]], [CALLER, "OK"]);
        assert_eq!(request["service.instance.id"], node.to_string());
        let mut at_leader = request.clone();
        if *node != leader {
            at_leader = collector.named(trace, "forward", 1).await.remove(0);
            assert_eq!(at_leader["parent"], request["id"]);
            assert_eq!(at_leader["quorate.leader"], leader);
        }
        // The start, and the answer to each call.
        let commits = collector.named(trace, "commit", 4).await;
        assert_eq!(commits[0]["service.instance.id"], leader.to_string());
        assert_eq!(commits[0]["quorate.base_revision"], 0);
        assert!(commits[0]["quorate.position"].as_u64() > Some(0));
        let calls = collector.named(trace, "call", 3).await;
        assert!(commits.iter().chain(&calls).all(|it| it["parent"] == at_leader["id"]));
        let failed: Vec<_> = calls.iter().map(|it| it["failed"] == true).collect();
        assert_eq!(failed, [false, true, false]);
        for call in &calls {
            let header = format!("00-{trace}-{}-01", call["id"].as_str().unwrap());
            assert!(erp.calls("pay").iter().any(|it| it.headers["traceparent"] == header));
        }
    }
    for node in cluster.ids() {
        assert!(cluster.stop(node).success());
    }
    for span in collector.spans() {
        assert!(traces.iter().any(|it| span["trace"] == it.1), "nobody asked for {span}");
        let text = span.to_string();
        assert!(!text.contains(CANARY) && !text.contains("Mr Secret"), "{text}");
    }
}

#[tokio::test]
async fn requests_without_a_parent_are_sampled_and_a_stop_sends_the_last_spans() {
    let Some(collector) = Collector::start().await else { return };
    let cluster = Cluster::start_with(sending_to(collector.port, 1, 4));
    let client = cluster.client().await;
    for _ in 0..400 {
        client.call(v1::GetStatusRequest {}).await.unwrap();
    }
    let last = format!("{:032x}", 7);
    let url = format!("{}/v1/instances", cluster.rest(1));
    let parent = format!("traceparent: 00-{last}-{CALLER}-01");
    run(command("curl").args(["--silent", "-H", &parent, "--json", "{}", &url]));
    assert!(cluster.stop(1).success());
    let refused = &collector.named(&last, "start_instance", 1).await[0];
    assert!(refused["failed"] == true && refused["quorate.code"] == "INVALID_ARGUMENT");
    let roots = collector.spans().into_iter().filter(|it| it["parent"] == "").count();
    // 100 are expected, and these bounds are nearly seven standard deviations away.
    assert!((40..=160).contains(&roots), "{roots} of 400 are recorded");
}

#[tokio::test]
async fn a_collector_that_hangs_costs_only_spans() {
    let hangs = TcpListener::bind("127.0.0.1:0").unwrap();
    let cluster = Cluster::start_with(sending_to(hangs.local_addr().unwrap().port(), 1, 1));
    let client = cluster.client().await;
    let model = cluster_tests::models::two_steps("steps");
    client.call(deployment(vec![model.file()])).await.unwrap();
    let mut count = 0;
    eventually("spans are given up", async || {
        count += 1;
        client.call(start_of("steps", &count.to_string())).await.expect("it starts all the same");
        (metric(&cluster, 1, "spans_dropped_total") > 0.0).then_some(())
    })
    .await;
    assert_eq!(metric(&cluster, 1, "spans_sent_total"), 0.0);
    assert!(cluster.stop(1).success());
    assert_eq!(cluster.printed(1).matches("collector_failed").count(), 1);
}

#[test]
fn an_address_that_can_not_be_a_collector_is_refused() {
    for wrong in ["collector:4317", "https://c:4317", "http://c", "http://c:4318/v1/traces"] {
        let mut check = command(server_binary());
        check.args(["config", "check", "--config", "packaging/quorate.toml", "--set"]);
        let said = outcome(check.arg(format!("telemetry.collector={wrong}"))).unwrap_err();
        assert!(said.contains("CONFIG_TELEMETRY"), "{wrong}: {said}");
    }
}
