//! Measures calls over HTTP: post-events a second, what a receiver that hangs takes from nine others, and
//! the time that a pre-event adds to a submit. The receiver is in this program and answers at once.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use axum::body::Bytes;
use axum::extract::Path;
use futures::future::try_join_all;
use quorate_client::{Client, Error, api as v1};

use crate::approval::{connections, deploy_model};
use crate::server::Servers;
use crate::{Options, figure};

/// Endpoints. Each has a process of its own. Number 0 is the one that hangs.
const ENDPOINTS: u64 = 10;

/// An instance has `process.started` and `process.finished`.
const EVENTS_EACH: u64 = 2;

/// Clients pause while more events than this are on their way to the nine.
const BACKLOG_MAX: u64 = 1_000;

/// Submits of each kind in one measurement.
const SUBMITS: usize = 500;

static HANGS: AtomicBool = AtomicBool::new(false);

/// Events that the tenth endpoint has got, and those of the nine.
static RECEIVED: [AtomicU64; 2] = [AtomicU64::new(0), AtomicU64::new(0)];

async fn receive(Path(endpoint): Path<u64>, _event: Bytes) {
    if endpoint == 0 && HANGS.load(Relaxed) {
        std::future::pending::<()>().await;
    }
    RECEIVED[usize::from(endpoint > 0)].fetch_add(1, Relaxed);
}

async fn deploy(client: &Client, key: &str, handler: &str, task: &str) -> Result<(), String> {
    let model = format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="https://quorate.dev/bpmn">
  <process id="{key}" isExecutable="true"><extensionElements>{handler}</extensionElements>
    <startEvent id="s"/><{task} id="t"/><endEvent id="e"/>
    <sequenceFlow id="a" sourceRef="s" targetRef="t"/><sequenceFlow id="b" sourceRef="t" targetRef="e"/>
  </process></definitions>"#
    );
    deploy_model(client, "dispatch.bpmn", &model).await
}

async fn start(client: &Client, definition_key: String) -> Result<i64, Error> {
    let variables_json = r#"{"amount":1200,"purpose":"a trip to the customer"}"#.into();
    let start = v1::StartInstanceRequest { definition_key, variables_json, ..Default::default() };
    Ok(client.call(start).await?.instance_key)
}

pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let listener =
        tokio::net::TcpListener::bind("127.0.0.1:0").await.map_err(|it| it.to_string())?;
    let address = listener.local_addr().map_err(|it| it.to_string())?;
    tokio::spawn(
        axum::serve(
            listener,
            axum::Router::new().route("/{endpoint}", axum::routing::post(receive)),
        )
        .into_future(),
    );
    let mut config = "[outbound]\nallow_networks = [\"127.0.0.1\"]\n".to_owned();
    config.extend(
        (0..ENDPOINTS).map(|at| format!("[endpoints.e{at}]\nurl = \"http://{address}/{at}\"\n")),
    );
    let mut runs = Vec::new();
    // Each run has a new server, so that none has the backlog of the receiver that hung.
    for _ in 0..options.runs {
        let servers = Servers::start_with(1, options, &config).await?;
        let client = &connections(&servers, 1).await?[0];
        deploy(client, "plain", "", "userTask").await?;
        deploy(
            client,
            "asks",
            r#"<q:handler endpoint="e1" events="task.before_submit"/>"#,
            "userTask",
        )
        .await?;
        for at in 0..ENDPOINTS {
            let handler = format!(
                r#"<q:handler endpoint="e{at}" events="process.started, process.finished"/>"#
            );
            deploy(client, &format!("p{at}"), &handler, "task").await?;
        }
        runs.push(run(&servers, client, options).await.map_err(|error| error.to_string())?);
    }
    let figures = [
        ("dispatch_1n_per_s", "1/s"),
        ("dispatch_1n_cpu_ms", "ms"),
        ("dispatch_beside_hang", "ratio"),
        ("pre_event_added_ms", "ms"),
    ];
    for (at, (name, unit)) in figures.into_iter().enumerate() {
        figure::print(name, &runs.iter().map(|run| run[at]).collect::<Vec<_>>(), unit);
    }
    Ok(())
}

async fn run(servers: &Servers, client: &Client, options: &Options) -> Result<[f64; 4], Error> {
    let added_ms = added_ms(client).await?;
    let (turn, sent) = (Cell::new(0), Cell::new(RECEIVED[1].load(Relaxed)));
    // Returns the events that the tenth and the nine got in this time.
    let load = async |time: Duration, hangs: bool| {
        HANGS.store(hangs, Relaxed);
        let (until, before) =
            (Instant::now() + time, RECEIVED.each_ref().map(|it| it.load(Relaxed)));
        let work = async || {
            while Instant::now() < until {
                if sent.get() > RECEIVED[1].load(Relaxed) + BACKLOG_MAX {
                    tokio::time::sleep(Duration::from_millis(5)).await;
                    continue;
                }
                let endpoint = turn.replace(turn.get() + 1) % ENDPOINTS;
                sent.set(sent.get() + EVENTS_EACH * endpoint.min(1));
                start(client, format!("p{endpoint}")).await?;
            }
            Ok::<_, Error>(())
        };
        try_join_all((0..options.clients).map(|_| work())).await?;
        Ok::<_, Error>([0, 1].map(|at| (RECEIVED[at].load(Relaxed) - before[at]) as f64))
    };
    load(options.warmup(), false).await?;
    let cpu = servers.cpu();
    let [tenth, nine] = load(options.window(), false).await?;
    let cpu_ms = servers.cpu_ms_since(cpu) / (tenth + nine);
    let [_, beside_hang] = load(options.window(), true).await?;
    Ok([(tenth + nine) / options.window().as_secs_f64(), cpu_ms, beside_hang / nine, added_ms])
}

/// The median time of a submit with a pre-event, less that of one without. They take turns.
async fn added_ms(client: &Client) -> Result<f64, Error> {
    let mut times = [Vec::new(), Vec::new()];
    for turn in 0..2 * SUBMITS {
        let task =
            Some(v1::TaskName::at(start(client, ["plain", "asks"][turn % 2].into()).await?, "t"));
        let (act, since) = (Some(v1::Operator::new("ann", &[]).into()), Instant::now());
        client.call(v1::CompleteTaskRequest { task, act, ..Default::default() }).await?;
        times[turn % 2].push(since.elapsed());
    }
    Ok(figure::quantile_ms(&mut times[1], 0.5) - figure::quantile_ms(&mut times[0], 0.5))
}
