//! Approvals: start, read the inbox, claim, complete, complete. Each client has one request in
//! flight and sends the next one after the answer.

use std::time::{Duration, Instant};

use futures::{Stream, StreamExt as _, TryStreamExt as _, stream};
use quorate_client::{Client, Credentials, api as v1};
use uuid::Uuid;

use crate::server::Servers;
use crate::{Options, figure};

/// Definition key of [`MODEL`].
pub(crate) const DEFINITION: &str = "approval";
pub(crate) const MODEL: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="https://quorate.dev/bench">
  <process id="approval" isExecutable="true">
    <startEvent id="submitted"/>
    <sequenceFlow id="to-manager" sourceRef="submitted" targetRef="manager"/>
    <userTask id="manager" name="Manager approves" quorate:candidateGroups="managers"/>
    <sequenceFlow id="to-finance" sourceRef="manager" targetRef="finance"/>
    <userTask id="finance" name="Finance approves" quorate:candidateGroups="finance"/>
    <sequenceFlow id="to-end" sourceRef="finance" targetRef="approved"/>
    <endEvent id="approved" quorate:outcome="approved"/>
  </process>
</definitions>"#;
/// Tasks of the inbox page that a person looks at.
pub(crate) const INBOX_TASKS: u32 = 10;
/// Longest wait for an answer.
pub(crate) const ANSWER_MAX: Duration = Duration::from_secs(60);
/// Most approvals of an open loop in flight. Further ones wait, and that counts as latency.
const OPEN_APPROVALS_MAX: usize = 2_000;
/// Starts in flight.
const STARTS_MAX: usize = 256;

/// One measurement under load.
#[derive(Clone, Copy)]
pub(crate) struct Sample {
    pub(crate) count: f64,
    pub(crate) cpu_ms: f64,
    pub(crate) per_s: f64,
    pub(crate) p50_ms: f64,
    pub(crate) p99_ms: f64,
}

impl Sample {
    /// Prints two sides that were measured in turns.
    pub(crate) fn compare(name: &str, sides: [&str; 2], turns: &[[Self; 2]]) {
        figure::compare(&format!("{name}_cpu"), sides, "ms", turns, |it| it.cpu_ms);
        figure::compare(&format!("{name}_p50"), sides, "ms", turns, |it| it.p50_ms);
        figure::compare(&format!("{name}_rate"), sides, "1/s", turns, |it| it.per_s);
    }
}

/// Measures approvals in a cluster of `nodes` nodes: as many as possible, then at a fixed rate.
pub(crate) async fn measure(nodes: usize, options: &Options) -> Result<(), String> {
    let servers = Servers::start(nodes, options).await?;
    deploy(&servers).await?;
    closed_loop(&servers, options, options.warmup()).await?;
    let mut samples = Vec::new();
    for _ in 0..options.runs {
        samples.push(closed_loop(&servers, options, options.window()).await?);
    }
    let print = |name: &str, unit: &str, samples: &[Sample], value: fn(&Sample) -> f64| {
        let values: Vec<f64> = samples.iter().map(value).collect();
        figure::print(&format!("approval_{nodes}n_{name}"), &values, unit);
    };
    print("cpu_ms", "ms", &samples, |it| it.cpu_ms);
    print("per_s", "1/s", &samples, |it| it.per_s);
    print("p50_ms", "ms", &samples, |it| it.p50_ms);
    print("p99_ms", "ms", &samples, |it| it.p99_ms);
    let half = samples.iter().map(|it| it.per_s).sum::<f64>() / samples.len() as f64 / 2.0;
    let rate = options.rate.map_or(half, f64::from);
    samples.clear();
    for _ in (0..options.runs).filter(|_| rate > 0.0) {
        samples.push(open_loop(&servers, options, rate).await?);
    }
    print("open_per_s", "1/s", &samples, |it| it.per_s);
    print("open_p50_ms", "ms", &samples, |it| it.p50_ms);
    print("open_p99_ms", "ms", &samples, |it| it.p99_ms);
    Ok(())
}

/// For this time, each client begins an approval when its last one is done.
pub(crate) async fn closed_loop(
    servers: &Servers,
    options: &Options,
    time: Duration,
) -> Result<Sample, String> {
    load(servers, options, for_time(time), options.clients).await
}

/// The present moment, whenever it is asked for within this time.
pub(crate) fn for_time(time: Duration) -> impl Stream<Item = Instant> {
    let end = Instant::now() + time;
    stream::iter(std::iter::repeat_with(Instant::now).take_while(move |now| *now < end))
}

/// Approvals are due at a fixed rate, however slow the server is. Latency counts from that time.
async fn open_loop(servers: &Servers, options: &Options, per_s: f64) -> Result<Sample, String> {
    open_loop_while(servers, options, per_s, |time| time < options.window()).await
}

/// The same as long as `goes_on` says so. It gets the time since the beginning.
pub(crate) async fn open_loop_while(
    servers: &Servers,
    options: &Options,
    per_s: f64,
    goes_on: impl Fn(Duration) -> bool,
) -> Result<Sample, String> {
    let mut begin = None;
    let times = (0..).map(|number| Duration::from_secs_f64(f64::from(number) / per_s));
    let times = times.take_while(|time| goes_on(*time));
    let times = stream::iter(times.map(|time| *begin.get_or_insert_with(Instant::now) + time));
    let times = times.then(async |due| {
        if due > Instant::now() {
            tokio::time::sleep_until(due.into()).await;
        }
        due
    });
    load(servers, options, times, OPEN_APPROVALS_MAX).await
}

/// Does an approval for each time at which one is due. Any error ends the measurement.
pub(crate) async fn load(
    servers: &Servers,
    options: &Options,
    times: impl Stream<Item = Instant>,
    at_once: usize,
) -> Result<Sample, String> {
    let connections = connections(servers, options.connections).await?;
    let approval = |number: usize| {
        let client = connections[number % connections.len()].clone();
        let user = format!("user-{}", number % options.clients);
        async move { approve(&client, &user).await }
    };
    timed(servers, times, at_once, approval).await
}

/// The same for other work, which gets its number.
pub(crate) async fn timed<F: Future<Output = Result<(), String>> + Send + 'static>(
    servers: &Servers,
    times: impl Stream<Item = Instant>,
    at_once: usize,
    work: impl Fn(usize) -> F,
) -> Result<Sample, String> {
    let (cpu, since) = (servers.cpu(), Instant::now());
    let approvals = times.enumerate().map(|(number, due)| {
        let work = work(number);
        tokio::spawn(async move { work.await.map(|()| due.elapsed()) })
    });
    let done =
        approvals.buffer_unordered(at_once).map(|done| done.map_err(|error| error.to_string())?);
    let mut latencies: Vec<Duration> = done.try_collect().await?;
    let count = latencies.len() as f64;
    Ok(Sample {
        count,
        cpu_ms: servers.cpu_ms_since(cpu) / count,
        per_s: count / since.elapsed().as_secs_f64(),
        p50_ms: figure::quantile_ms(&mut latencies, 0.5),
        p99_ms: figure::quantile_ms(&mut latencies, 0.99),
    })
}

/// Creates clients that each have a connection of their own, distributed over the nodes.
pub(crate) async fn connections(servers: &Servers, per_node: usize) -> Result<Vec<Client>, String> {
    let mut clients = Vec::new();
    for _ in 0..per_node.max(1) {
        for endpoint in &servers.endpoints {
            clients.push(connect(endpoint, servers.token.as_deref()).await?);
        }
    }
    Ok(clients)
}

/// A client of one node. A slow answer is measured, so it does not repeat the request.
pub(crate) async fn connect(endpoint: &str, token: Option<&str>) -> Result<Client, String> {
    let patience = quorate_client::Options {
        call_timeout: ANSWER_MAX,
        attempt_timeout: ANSWER_MAX,
        credentials: Credentials { token: token.map(str::to_owned), ..Default::default() },
        ..Default::default()
    };
    Client::connect(vec![endpoint.to_owned()], patience).await.map_err(|error| error.to_string())
}

/// Deploys the model.
pub(crate) async fn deploy(servers: &Servers) -> Result<(), String> {
    deploy_model(&connections(servers, 1).await?[0], "approval.bpmn", MODEL).await
}

/// Deploys a file.
pub(crate) async fn deploy_model(client: &Client, name: &str, model: &str) -> Result<(), String> {
    let resource = v1::Resource { name: name.into(), content: model.as_bytes().to_vec() };
    let request = v1::DeployRequest { resources: vec![resource], dry_run: false };
    client.call(request).await.map(drop).map_err(|error| error.to_string())
}

/// The request that starts an approval.
pub(crate) fn start_request() -> v1::StartInstanceRequest {
    let id = Uuid::now_v7();
    v1::StartInstanceRequest {
        request_id: Some(id.to_string()),
        definition_key: DEFINITION.into(),
        business_key: Some(format!("order-{}", id.simple())),
        initiator: Some("requester".into()),
        variables_json:
            r#"{"amount":1250.50,"department":"sales","reason":"travel to a customer"}"#.into(),
        ..v1::StartInstanceRequest::default()
    }
}

/// Starts `count` instances, each with the request for its number.
pub(crate) async fn start_all(
    connections: &[Client],
    count: usize,
    request: impl Fn(usize) -> v1::StartInstanceRequest,
) -> Result<(), String> {
    let starts = (0..count).map(|at| connections[at % connections.len()].call(request(at)));
    let starts = stream::iter(starts).buffer_unordered(STARTS_MAX);
    let all = starts.try_for_each(|_| std::future::ready(Ok(())));
    all.await.map_err(|error| format!("start: {error}"))
}

fn failed(what: &'static str) -> impl Fn(quorate_client::Error) -> String {
    move |error| format!("{what}: {error}")
}

pub(crate) async fn approve(client: &Client, user: &str) -> Result<(), String> {
    let task_key = begin(client).await.map_err(failed("start"))?;
    let inbox = v1::ListInboxRequest {
        user: user.to_owned(),
        groups: vec!["managers".into()],
        page: Some(v1::Page { page_size: INBOX_TASKS, cursor: None }),
        ..v1::ListInboxRequest::default()
    };
    client.call(inbox).await.map_err(failed("inbox"))?;
    finish(client, user, task_key).await
}

/// Starts an approval. Returns the key of its task, or 0, which no claim accepts.
pub(crate) async fn begin(client: &Client) -> Result<i64, quorate_client::Error> {
    // A start that was repeated after a change of leader has opened nothing itself.
    let standing = client.call(start_request()).await?.standing.unwrap_or_default();
    Ok(standing.current_nodes.first().map_or(0, |node| node.key))
}

/// Claims the first task of an approval, and completes both.
pub(crate) async fn finish(client: &Client, user: &str, task_key: i64) -> Result<(), String> {
    let manager = || v1::Operator::new(user, &["managers"]);
    let claim = v1::ClaimTaskRequest {
        task: Some(task_key.into()),
        operator: Some(manager()),
        ..Default::default()
    };
    client.call(claim).await.map_err(failed("claim"))?;
    let done = client.call(complete(task_key, manager())).await.map_err(failed("complete"))?;
    let task_key = *done.opened_keys.first().ok_or("the first approval opened no task")?;
    let finance = v1::Operator::new(user, &["finance"]);
    let done = client.call(complete(task_key, finance)).await.map_err(failed("complete"))?;
    match done.standing.and_then(|standing| standing.outcome) {
        Some(_) => Ok(()),
        None => Err("the second approval did not end the instance".into()),
    }
}

fn complete(task_key: i64, operator: v1::Operator) -> v1::CompleteTaskRequest {
    v1::CompleteTaskRequest {
        task: Some(task_key.into()),
        act: Some(operator.into()),
        decision: Some("approve".into()),
        ..v1::CompleteTaskRequest::default()
    }
}
