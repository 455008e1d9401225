//! Measures whether the removal of finished instances keeps up with as many approvals as a node can do.

use quorate_client::api as v1;

use crate::approval::{closed_loop, connections, deploy};
use crate::server::Servers;
use crate::{Options, figure};

/// Prints for how many seconds of work finished instances are left. If the removal falls behind, this grows
/// with each run.
pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let servers =
        Servers::start_with(1, options, "[retention]\nkeep_finished = \"PT0S\"\n").await?;
    deploy(&servers).await?;
    let client = connections(&servers, 1).await?.remove(0);
    let (mut left_s, mut per_s) = (Vec::new(), Vec::new());
    for _ in 0..options.runs {
        let sample = closed_loop(&servers, options, options.window()).await?;
        let storage = client.call(v1::GetStorageRequest {}).await.map_err(|it| it.to_string())?;
        let left: u64 = storage.definitions.iter().map(|it| it.instances).sum();
        let rate = sample.count / options.window().as_secs_f64();
        left_s.push(left as f64 / rate);
        per_s.push(rate);
    }
    figure::print("removal_lag_s", &left_s, "s");
    figure::print("removal_approvals_per_s", &per_s, "1/s");
    Ok(())
}
