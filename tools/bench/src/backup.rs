//! Measures how long a backup takes, and what it does to the approvals that go on meanwhile.

use std::cell::Cell;
use std::time::Instant;

use tokio::process::Command;

use crate::approval::{closed_loop, connections, open_loop_while};
use crate::fill::fill;
use crate::server::{Servers, new_folder, program};
use crate::{Options, figure};

/// Takes backups of three nodes into a folder. Approvals come at a fixed rate, before and during each.
pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let servers = Servers::start(3, options).await?;
    fill(&connections(&servers, 1).await?[0], options.megabytes).await?;
    servers.rest().await;
    let half = closed_loop(&servers, options, options.warmup()).await?.per_s / 2.0;
    let per_s = options.rate.filter(|it| *it > 0).map_or(half, f64::from);
    let mut runs = Vec::new();
    for _ in 0..options.runs {
        let before = open_loop_while(&servers, options, per_s, |time| time < options.window());
        let (before, is_over) = (before.await?, Cell::new(false));
        let during = open_loop_while(&servers, options, per_s, |_| !is_over.get());
        let (during, taken) = tokio::join!(during, async {
            let taken = take(&servers, options).await;
            is_over.set(true);
            taken
        });
        let ((seconds, megabytes), during) = (taken?, during?.p99_ms);
        runs.push([seconds, megabytes, per_s, before.p99_ms, during, during / before.p99_ms]);
    }
    let figures = [
        ("s", "s"),
        ("size_mb", "MB"),
        ("approvals_per_s", "1/s"),
        ("p99_before_ms", "ms"),
        ("p99_during_ms", "ms"),
        ("p99_factor", "x"),
    ];
    for (at, (name, unit)) in figures.into_iter().enumerate() {
        let values: Vec<f64> = runs.iter().map(|run| run[at]).collect();
        figure::print(&format!("backup_{name}"), &values, unit);
    }
    Ok(())
}

/// Seconds and megabytes of one backup, with its verification.
async fn take(servers: &Servers, options: &Options) -> Result<(f64, f64), String> {
    let (folder, since) = (new_folder(options)?, Instant::now());
    let mut command = Command::new(program(options)?);
    command.args(["backup", "create", "--get", "bytes", "--endpoint", &servers.endpoints[0]]);
    let output = command.arg(folder.path()).output().await.map_err(|error| error.to_string())?;
    let seconds = since.elapsed().as_secs_f64();
    // Removing the files on this thread would count as latency.
    tokio::task::spawn_blocking(move || drop(folder));
    let bytes = String::from_utf8_lossy(&output.stdout).trim().parse::<f64>();
    let bytes = bytes.map_err(|_| String::from_utf8_lossy(&output.stderr).into_owned())?;
    Ok((seconds, bytes / 1e6))
}
