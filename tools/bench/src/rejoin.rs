//! Measures how long a node that has lost its disk takes until it votes again, while clients work.

use std::cell::Cell;
use std::time::{Duration, Instant};

use futures::stream;

use crate::approval::{connections, load};
use crate::fill::fill;
use crate::server::Servers;
use crate::{Options, figure};

/// The measurement fails if the node does not vote after this time.
const REJOIN_MAX: Duration = Duration::from_secs(20 * 60);
/// Pause between two looks at the node.
const PAUSE: Duration = Duration::from_millis(100);

/// Wipes the first of three nodes. It reports ready only when it votes.
pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let mut servers = Servers::start(3, options).await?;
    // The clients work with the two other nodes.
    servers.endpoints.remove(0);
    fill(&connections(&servers, 1).await?[0], options.megabytes).await?;
    let (mut seconds, mut per_s) = (Vec::new(), Vec::new());
    for _ in 0..options.runs {
        servers.wipe_first(options)?;
        let (since, is_over) = (Instant::now(), Cell::new(false));
        let times = std::iter::repeat_with(Instant::now).take_while(|_| !is_over.get());
        let votes = async {
            while !servers.is_first_ready() && since.elapsed() < REJOIN_MAX {
                tokio::time::sleep(PAUSE).await;
            }
            is_over.set(true);
            Some(since.elapsed()).filter(|it| *it < REJOIN_MAX)
        };
        let clients = load(&servers, options, stream::iter(times), options.clients);
        let (sample, took) = tokio::join!(clients, votes);
        let took = took.ok_or(format!("the node does not vote after {REJOIN_MAX:?}"))?;
        seconds.push(took.as_secs_f64());
        per_s.push(sample?.count / since.elapsed().as_secs_f64());
    }
    figure::print("rejoin_s", &seconds, "s");
    figure::print("rejoin_approvals_per_s", &per_s, "1/s");
    Ok(())
}
