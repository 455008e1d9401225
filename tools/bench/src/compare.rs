//! Compares two kinds of cluster in turns: this program with a release, and nine nodes with three.
//!
//! Each turn has fresh servers, so that those of one side never take processors from the other.

use std::time::Instant;

use quorate_client::api as v1;

use crate::approval::{self, ANSWER_MAX, Sample, closed_loop, connections, for_time, timed};
use crate::disk::{FLUSHED, bytes_in};
use crate::server::{Servers, program_beside};
use crate::{Options, figure, fill};

/// Where `make bench` puts the program of release 0.1.0, beside this one.
const RELEASE: &str = "quorate-28a5fdd";
/// Partitions of three and of nine nodes.
const PARTITIONS: u16 = 16;
const SIZES: [&str; 2] = ["3n", "9n"];

/// Measures approvals of the release and of this program.
pub(crate) async fn release(
    name: &str,
    nodes: usize,
    clients: usize,
    options: &Options,
) -> Result<(), String> {
    let new = Options { clients, ..options.clone() };
    let old = of_release(&new)?;
    let turn =
        async |options| closed_loop(&warm(nodes, options).await?, options, new.window()).await;
    let mut turns = Vec::new();
    for _ in 0..options.runs {
        turns.push([turn(&old).await?, turn(&new).await?]);
    }
    Sample::compare(name, ["old", "new"], &turns);
    Ok(())
}

/// The same options with the release as the server.
pub(crate) fn of_release(options: &Options) -> Result<Options, String> {
    let old = options.release_program.clone().map_or_else(|| program_beside(RELEASE), Ok);
    let old = old.map_err(|why| format!("{why}; run `make bench`, or give --release-program"))?;
    Ok(Options { server: Some(old), ..options.clone() })
}

/// Measures the CPU time of all nodes for a command, and for an approval, whose list asks every partition.
pub(crate) async fn spread_cpu(options: &Options) -> Result<(), String> {
    let options = &with_partitions(options);
    let turn = async |nodes| {
        let servers = warm(nodes, options).await?;
        let clients = connections(&servers, options.connections).await?;
        let commands = |number: usize| {
            let client = clients[number % clients.len()].clone();
            async move {
                let task = approval::begin(&client).await.map_err(|it| format!("start: {it}"))?;
                approval::finish(&client, "user", task).await
            }
        };
        let four = timed(&servers, for_time(options.window()), options.clients, commands).await?;
        let whole = closed_loop(&servers, options, options.window()).await?;
        Ok::<_, String>([four.cpu_ms / 4.0, whole.cpu_ms])
    };
    let mut turns = Vec::new();
    for _ in 0..options.runs {
        turns.push([turn(3).await?, turn(9).await?]);
    }
    figure::compare("spread_command_cpu", SIZES, "ms", &turns, |it| it[0]);
    figure::compare("spread_approval_cpu", SIZES, "ms", &turns, |it| it[1]);
    Ok(())
}

/// Measures the room of the same data on a node. That does not depend on the speed, so there is one turn.
pub(crate) async fn spread_data(options: &Options) -> Result<(), String> {
    let options = &with_partitions(options);
    let turn = async |nodes| {
        let servers = settled(nodes, options).await?;
        fill::fill(&connections(&servers, 1).await?[0], options.megabytes).await?;
        tokio::time::sleep(FLUSHED).await;
        let each = (0..nodes).map(|at| bytes_in(vec![servers.data_of(at)]));
        let each: Vec<u64> = each.collect::<Result<_, _>>().map_err(|it| it.to_string())?;
        let largest = each.iter().max().copied().unwrap_or(0);
        let mean = each.iter().sum::<u64>() / nodes as u64;
        Ok::<_, String>([mean, largest].map(|bytes| bytes as f64 / 1024.0 / 1024.0))
    };
    let turns = [[turn(3).await?, turn(9).await?]];
    figure::compare("spread_data_mean", SIZES, "MiB", &turns, |it| it[0]);
    figure::compare("spread_data_largest", SIZES, "MiB", &turns, |it| it[1]);
    Ok(())
}

fn with_partitions(options: &Options) -> Options {
    Options { partitions: options.partitions.or(Some(PARTITIONS)), ..options.clone() }
}

/// A cluster that has done approvals for the time of the warm-up.
pub(crate) async fn warm(nodes: usize, options: &Options) -> Result<Servers, String> {
    let servers = settled(nodes, options).await?;
    approval::deploy(&servers).await?;
    closed_loop(&servers, options, options.warmup()).await?;
    Ok(servers)
}

/// A cluster in which no replica moves.
async fn settled(nodes: usize, options: &Options) -> Result<Servers, String> {
    let servers = Servers::start(nodes, options).await?;
    let since = Instant::now();
    for client in connections(&servers, 1).await? {
        while client.call(v1::GetStatusRequest {}).await.map_err(|it| it.to_string())?.moving {
            if since.elapsed() > 5 * ANSWER_MAX {
                return Err("the replicas of a new cluster do not stop moving".into());
            }
            tokio::time::sleep(std::time::Duration::from_millis(200)).await;
        }
    }
    Ok(servers)
}
