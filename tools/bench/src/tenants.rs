//! Measures what idle tenants cost each of three nodes. Each was created by a command, and has a waiting approval.

use std::error::Error;
use std::time::{Duration, Instant};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use quorate_client::api as v1;
use tokio::time::sleep;

use crate::approval::{self, ANSWER_MAX, MODEL, connect};
use crate::server::Servers;
use crate::{Options, figure};

const NODES: usize = 3;
/// Tenants that are being set up at once.
const SET_UPS_MAX: usize = 4;
/// Tenants that are woken at the end.
const WOKEN_MAX: usize = 10;

type Done<T> = Result<T, Box<dyn Error>>;

pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    run(options).await.map_err(|error| error.to_string())
}

async fn run(options: &Options) -> Done<()> {
    let servers = Servers::start_with_sign_in(NODES, options).await?;
    let roots = approval::connections(&servers, 1).await?;
    sleep(options.warmup()).await;
    idle("tenants_none", &servers, options.window(), 1).await;
    let set_up = async |number: usize| -> Done<String> {
        let create = v1::CreateTenantRequest { name: format!("t{number}"), partitions: None };
        let token = roots[number % NODES].call(create).await?.root_token;
        let client = connect(&servers.endpoints[number % NODES], Some(&token)).await?;
        approval::deploy_model(&client, "approval.bpmn", MODEL).await?;
        approval::begin(&client).await?;
        Ok(token)
    };
    let since = Instant::now();
    let tokens = stream::iter(0..options.tenants).map(set_up).buffered(SET_UPS_MAX);
    let tokens: Vec<String> = tokens.try_collect().await?;
    eprintln!("tenants: {} set up in {:.0?}", tokens.len(), since.elapsed());
    let since = Instant::now();
    for root in &roots {
        while root.call(v1::ListTenantsRequest {}).await?.tenants.iter().any(|it| it.awake) {
            if since.elapsed() > 5 * ANSWER_MAX {
                return Err("not all tenants fall asleep".into());
            }
            sleep(Duration::from_secs(1)).await;
        }
    }
    idle("tenants", &servers, options.window(), options.runs).await;
    figure::print("tenants_peak_mib", &[servers.peak_mib() / NODES as f64], "MiB");
    let mut wake_ms = Vec::new();
    for token in tokens.iter().take(WOKEN_MAX) {
        let since = Instant::now();
        approval::begin(&connect(&servers.endpoints[0], Some(token)).await?).await?;
        wake_ms.push(since.elapsed().as_secs_f64() * 1_000.0);
    }
    figure::print("tenants_wake_ms", &wake_ms, "ms");
    Ok(())
}

/// Prints the share of a core and the memory that a node takes, as the mean of all nodes.
async fn idle(name: &str, servers: &Servers, time: Duration, runs: usize) {
    let mut percent = Vec::new();
    for _ in 0..runs {
        let cpu = servers.cpu();
        sleep(time).await;
        percent.push(servers.cpu_ms_since(cpu) / 10.0 / time.as_secs_f64() / NODES as f64);
    }
    figure::print(&format!("{name}_cpu"), &percent, "%");
    figure::print(&format!("{name}_rss_mib"), &[servers.resident_mib() / NODES as f64], "MiB");
}
