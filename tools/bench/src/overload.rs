//! Measures three nodes under ten times the load that they can do, and a modest client beside that load.
//!
//! The load is approvals without the look at the inbox, so that no refused read makes them cheaper. An approval
//! whose start is turned away is dropped. One that has begun is done to its end.
//!
//! The servers leave one core to the generator, which could not offer that load beside them.

use std::cell::Cell;
use std::time::{Duration, Instant};

use futures::future::try_join_all;
use quorate_client::Client;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::approval::{self, ANSWER_MAX};
use crate::server::Servers;
use crate::{Options, failover, figure};

/// The load, as a multiple of the capacity.
const TIMES: f64 = 10.0;
/// Clients of the closed loop that finds the capacity.
const CLIENTS: usize = 256;
/// Longest time of that loop.
const CAPACITY_TIME_MAX: Duration = Duration::from_secs(30);
/// Most approvals under way. Further ones are not sent, and `overload_offered` shows that.
const APPROVALS_MAX: usize = 20_000;
/// The approvals that are due are sent so often.
const TICK: Duration = Duration::from_millis(5);
/// Pause of the modest client between two approvals.
const MODEST_PAUSE: Duration = Duration::from_millis(100);

/// The name, the value and the unit of each figure.
type Figures = [(&'static str, f64, &'static str); 10];

pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let all_but_one = cores.checked_sub(2).map(|last| format!("0-{last}"));
    let server_cores = options.server_cores.clone().or(all_but_one);
    let options = Options { server_cores, ..options.clone() };
    let mut turns = Vec::new();
    for _ in 0..options.runs {
        turns.push(turn(&options).await?);
    }
    for (at, (name, _, unit)) in turns.first().into_iter().flatten().enumerate() {
        let values = Vec::from_iter(turns.iter().map(|it| it[at].1));
        figure::print(&format!("overload_{name}"), &values, unit);
    }
    Ok(())
}

/// Measures the capacity, and then the overload for `--seconds`.
async fn turn(options: &Options) -> Result<Figures, String> {
    let servers = Servers::start(3, options).await?;
    approval::deploy(&servers).await?;
    let operator = failover::client(&servers, 0).await?;
    let terms = failover::settled_terms(&operator).await?;
    let patient = approval::connections(&servers, options.connections).await?;
    closed_loop(&patient, options.warmup()).await?;
    let (cpu, since) = (servers.cpu(), Instant::now());
    let done = closed_loop(&patient, options.window().min(CAPACITY_TIME_MAX)).await?;
    let (capacity, cpu_ms) =
        (done / since.elapsed().as_secs_f64(), servers.cpu_ms_since(cpu) / done);
    let memory_before = servers.resident_mib();

    let (cpu, time) = (servers.cpu(), options.window());
    let ((sent, done), (mut latencies, refused), memory) = futures::try_join!(
        flood(&servers, &patient, TIMES * capacity, time),
        modest_apart(servers.endpoints[0].clone(), time),
        async { Ok(memory(&servers, time).await) },
    )?;
    let possible = capacity * time.as_secs_f64();
    let served = latencies.len() as f64;
    Ok([
        ("capacity_per_s", capacity, "1/s"),
        ("offered", sent / possible, "times"),
        ("throughput", done / possible, "times"),
        ("cpu", servers.cpu_ms_since(cpu) / done / cpu_ms, "times"),
        ("rss_before_mib", memory_before, "MiB"),
        ("rss_first_half_mib", memory[0], "MiB"),
        ("rss_second_half_mib", memory[1], "MiB"),
        ("modest_served", served / (served + refused), "share"),
        ("modest_p99_ms", figure::quantile_ms(&mut latencies, 0.99), "ms"),
        ("elections", (failover::terms(&operator).await? - terms) as f64, "elections"),
    ])
}

/// The approvals that are begun within this time. It waits for their end, so that a short time lowers no capacity.
async fn closed_loop(connections: &[Client], time: Duration) -> Result<f64, String> {
    let (end, done) = (Instant::now() + time, Cell::new(0.0));
    let work = async |client: &Client| loop {
        let task = approval::begin(client).await.map_err(|error| format!("start: {error}"))?;
        approval::finish(client, "greedy", task).await?;
        done.set(done.get() + 1.0);
        if Instant::now() > end {
            return Ok::<_, String>(());
        }
    };
    try_join_all(connections.iter().cycle().take(CLIENTS).map(work)).await?;
    Ok(done.get())
}

/// Begins approvals at a fixed rate. Returns how many were sent, and how many were done in time.
async fn flood(
    servers: &Servers,
    patient: &[Client],
    per_s: f64,
    time: Duration,
) -> Result<(f64, f64), String> {
    let mut hasty = Vec::new();
    for endpoint in servers.endpoints.iter().cycle().take(patient.len()) {
        hasty.push(hasty_client(endpoint).await?);
    }
    let (since, mut running) = (Instant::now(), JoinSet::<Result<bool, String>>::new());
    let (mut due, mut sent, mut done) = (0, 0.0, 0.0);
    while since.elapsed() < time {
        while let Some(ended) = running.try_join_next() {
            done += f64::from(ended.map_err(|error| error.to_string())??);
        }
        let due_now = (since.elapsed().as_secs_f64() * per_s) as usize;
        for at in (due..due_now).take(APPROVALS_MAX - running.len()).map(|it| it % hasty.len()) {
            let (hasty, patient) = (hasty[at].clone(), patient[at].clone());
            running.spawn(async move {
                match approval::begin(&hasty).await {
                    Ok(task) => approval::finish(&patient, "greedy", task).await.map(|()| true),
                    Err(error) if error.code == "OVERLOADED" => Ok(false),
                    Err(error) => Err(format!("start: {error}")),
                }
            });
            sent += 1.0;
        }
        due = due_now;
        sleep(TICK).await;
    }
    Ok((sent, done))
}

/// [`modest`] on a thread of its own. On that of the flood, it would measure the queue of the generator.
async fn modest_apart(endpoint: String, time: Duration) -> Result<(Vec<Duration>, f64), String> {
    let apart = move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.map_err(|error| error.to_string())?.block_on(modest(&endpoint, time))
    };
    tokio::task::spawn_blocking(apart).await.map_err(|error| error.to_string())?
}

/// Does one whole approval at a time, and repeats nothing. Returns their times, and how many were turned away.
async fn modest(endpoint: &str, time: Duration) -> Result<(Vec<Duration>, f64), String> {
    let client = hasty_client(endpoint).await?;
    let (end, mut latencies, mut refused) = (Instant::now() + time, Vec::new(), 0.0);
    while Instant::now() < end {
        let since = Instant::now();
        match approval::approve(&client, "modest").await {
            Ok(()) => latencies.push(since.elapsed()),
            Err(error) if error.contains("OVERLOADED") => refused += 1.0,
            Err(error) => return Err(error),
        }
        sleep(MODEST_PAUSE).await;
    }
    Ok((latencies, refused))
}

/// The most memory of the servers in each half of this time, in MiB.
async fn memory(servers: &Servers, time: Duration) -> [f64; 2] {
    let (since, mut most) = (Instant::now(), [0.0_f64; 2]);
    while since.elapsed() < time {
        let half = &mut most[usize::from(since.elapsed() > time / 2)];
        *half = half.max(servers.resident_mib());
        sleep(MODEST_PAUSE).await;
    }
    most
}

/// A client that takes `OVERLOADED` as its answer.
async fn hasty_client(endpoint: &str) -> Result<Client, String> {
    let options = quorate_client::Options {
        call_timeout: ANSWER_MAX,
        attempt_timeout: ANSWER_MAX,
        waits_when_overloaded: false,
        ..Default::default()
    };
    Client::connect(vec![endpoint.to_owned()], options).await.map_err(|error| error.to_string())
}
