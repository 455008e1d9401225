//! Measures how long clients wait when a leader is killed or hands over, and counts elections under load.
//!
//! The gap of one fault is the longest time that any command took around it, with all its repeats.

use std::cell::Cell;
use std::time::{Duration, Instant};

use futures::future::try_join_all;
use quorate_client::{Client, api as v1};
use rustix::process::Signal;
use tokio::time::sleep;

use crate::server::Servers;
use crate::{Options, approval, figure};

const NODES: u64 = 3;
/// Clients that start instances during a fault. Each knows all nodes, and they begin at different ones.
const CLIENTS: usize = 12;
/// Pause of such a client between two commands.
const PAUSE: Duration = Duration::from_millis(5);
/// How long they work before a fault, and after it.
const AROUND: (Duration, Duration) = (Duration::from_millis(300), Duration::from_millis(700));

/// What happens to a leader.
#[derive(Clone, Copy)]
enum Fault {
    Signal(Signal),
    Drain,
    Transfer,
}

/// Measures a cluster of three nodes.
pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let mut servers = Servers::start(NODES as usize, options).await?;
    approval::deploy(&servers).await?;
    let operator = client(&servers, 0).await?;
    let before = settled_terms(&operator).await?;
    approval::closed_loop(&servers, options, options.window() * options.runs as u32).await?;
    let elections = terms(&operator).await? - before;
    figure::print("elections_under_load", &[elections as f64], "elections");
    for (name, fault) in [
        ("kill", Fault::Signal(Signal::KILL)),
        ("stop", Fault::Signal(Signal::TERM)),
        ("drain", Fault::Drain),
        ("transfer", Fault::Transfer),
    ] {
        let mut gaps = Vec::new();
        for number in 0..options.faults {
            let (partition, leader) = leader(&operator, number).await?;
            gaps.push(gap(&servers, cause(fault, &servers, &operator, partition, leader)).await?);
            match fault {
                Fault::Signal(_) => servers.start_again(leader as usize - 1, options).await?,
                Fault::Drain => drain(&operator, leader, true).await?,
                Fault::Transfer => {}
            }
        }
        for (quantile, share) in [("p50", 0.5), ("p99", 0.99)] {
            let gap_ms = figure::quantile_ms(&mut gaps, share);
            figure::print(&format!("gap_{name}_{quantile}_ms"), &[gap_ms], "ms");
        }
    }
    Ok(())
}

async fn cause(
    fault: Fault,
    servers: &Servers,
    operator: &Client,
    partition: u32,
    leader: u64,
) -> Result<(), String> {
    match fault {
        Fault::Signal(signal) => servers.signal(leader as usize - 1, signal),
        Fault::Drain => drain(operator, leader, false).await,
        Fault::Transfer => {
            let request = v1::TransferLeaderRequest { partition, to: leader % NODES + 1 };
            operator.call(request).await.map(drop).map_err(|error| format!("transfer: {error}"))
        }
    }
}

async fn drain(operator: &Client, node_id: u64, undo: bool) -> Result<(), String> {
    let drained = operator.call(v1::DrainNodeRequest { node_id, undo }).await;
    drained.map(drop).map_err(|error| format!("drain: {error}"))
}

/// The longest time of a command around a fault.
async fn gap(
    servers: &Servers,
    fault: impl Future<Output = Result<(), String>>,
) -> Result<Duration, String> {
    let (is_over, longest) = (Cell::new(false), Cell::new(Duration::ZERO));
    let work = async |number| {
        let client = client(servers, number).await?;
        while !is_over.get() {
            let since = Instant::now();
            client.call(approval::start_request()).await.map_err(|it| format!("start: {it}"))?;
            longest.set(longest.get().max(since.elapsed()));
            sleep(PAUSE).await;
        }
        Ok::<_, String>(())
    };
    let disturb = async {
        sleep(AROUND.0).await;
        longest.take();
        fault.await?;
        sleep(AROUND.1).await;
        is_over.set(true);
        Ok(())
    };
    futures::try_join!(try_join_all((0..CLIENTS).map(work)), disturb)?;
    Ok(longest.get())
}

/// An ordinary client. `number` chooses the node at which it begins.
pub(crate) async fn client(servers: &Servers, number: usize) -> Result<Client, String> {
    let mut endpoints = servers.endpoints.clone();
    endpoints.rotate_left(number % servers.endpoints.len());
    Client::connect(endpoints, Default::default()).await.map_err(|error| error.to_string())
}

/// The partition for the fault with this number, and its leader.
async fn leader(client: &Client, number: usize) -> Result<(u32, u64), String> {
    let all = partitions_once(client, |it| it.leader.is_some()).await?;
    let chosen = &all[number % all.len()];
    Ok((chosen.partition, chosen.leader()))
}

/// The sum of all terms. Each election raises it.
pub(crate) async fn terms(client: &Client) -> Result<u64, String> {
    Ok(partitions_once(client, |_| true).await?.iter().map(|it| it.term).sum())
}

/// The same, once the balancer has nothing left to move.
pub(crate) async fn settled_terms(client: &Client) -> Result<u64, String> {
    partitions_once(client, |it| it.leader() == u64::from(it.partition) % NODES + 1).await?;
    terms(client).await
}

/// The partitions, once all are as wanted.
async fn partitions_once(
    client: &Client,
    is_wanted: fn(&v1::PartitionStatus) -> bool,
) -> Result<Vec<v1::PartitionStatus>, String> {
    let deadline = Instant::now() + approval::ANSWER_MAX;
    while Instant::now() < deadline {
        let status = client.call(v1::GetStatusRequest {}).await;
        let partitions = status.map_err(|error| format!("status: {error}"))?.partitions;
        if partitions.iter().all(is_wanted) {
            return Ok(partitions);
        }
        sleep(10 * PAUSE).await;
    }
    Err("the partitions did not get their leaders in time".into())
}
