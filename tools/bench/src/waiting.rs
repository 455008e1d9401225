//! Measures what very many waiting instances cost: for each approval beside them, and for a restart.

use std::time::Instant;

use crate::approval::{closed_loop, connections, deploy, start_all, start_request};
use crate::server::Servers;
use crate::{Options, figure};

/// Instances that wait, unless `--waiting` says otherwise.
const WAITING: usize = 10_000_000;
/// Starts between two lines about the progress.
const STEP: usize = 500_000;

/// Measures a full and an empty server in turns. The instances wait in the inbox that approvals read.
pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let mut full = Servers::start(1, options).await?;
    deploy(&full).await?;
    let clients = connections(&full, options.connections).await?;
    let (count, since) = (options.waiting.unwrap_or(WAITING), Instant::now());
    for done in (0..count).step_by(STEP) {
        let step = STEP.min(count - done);
        start_all(&clients, step, |_| start_request()).await?;
        eprintln!("waiting: {} of {count} started in {:.0?}", done + step, since.elapsed());
    }
    full.rest().await;
    let empty = Servers::start(1, options).await?;
    deploy(&empty).await?;
    let cost = async |servers: &Servers, time| {
        let cpu = servers.cpu();
        let sample = closed_loop(servers, options, time).await?;
        // Compactions that the approvals have caused count too.
        servers.rest().await;
        Ok::<_, String>(servers.cpu_ms_since(cpu) / sample.count)
    };
    cost(&full, options.warmup()).await?;
    cost(&empty, options.warmup()).await?;
    let (mut ratios, mut ready_ms) = (Vec::new(), Vec::new());
    for _ in 0..options.runs {
        ratios.push(cost(&full, options.window()).await? / cost(&empty, options.window()).await?);
    }
    figure::print("waiting_cost", &ratios, "times");
    figure::print("waiting_rss_mib", &[full.resident_mib()], "MiB");
    for _ in 0..options.runs {
        // The kill comes right after work, so the server has to apply entries again.
        closed_loop(&full, options, options.warmup()).await?;
        let since = full.restart(options).await?;
        start_all(&connections(&full, 1).await?, 1, |_| start_request()).await?;
        ready_ms.push(since.elapsed().as_secs_f64() * 1_000.0);
    }
    figure::print("ready_after_kill_ms", &ready_ms, "ms");
    Ok(())
}
