//! Heals a node that is too damaged to open its groups. It does not vote meanwhile, and serves no client.

use std::os::fd::AsFd as _;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{join_all, try_join_all};
use raft_store::{FatalHook, Stop};
use tokio::net::TcpListener;

use super::port::Listening;
use super::tenant::Greeting;
use cluster::exit_error::Coded;
use cluster::raft::Groups;

/// After this time without any progress, the node ends and leaves the rest to its operator.
const PATIENCE: Duration = Duration::from_secs(60);

/// Opens the groups of all tenants. If damage is in the way, it heals that and restarts the node, and
/// `health` answers on the admin port meanwhile.
///
/// # Errors
/// Why the groups can't be opened.
pub(super) async fn open_groups(
    tenants: &[Greeting],
    health: Arc<Listening>,
    admin: &TcpListener,
    fatal: &FatalHook,
) -> Result<Vec<Groups>, Coded> {
    let opened = join_all(tenants.iter().map(Greeting::open_groups)).await;
    let failed =
        tenants.iter().zip(&opened).filter_map(|(it, all)| Some((it, all.as_ref().err()?)));
    let failed = Vec::from_iter(failed.map(|(it, error)| (&it.healing, error.clone())));
    let Some((first, error)) = failed.first() else { return opened.into_iter().collect() };
    for (healing, error) in &failed {
        let is_damage = matches!(error.code, "STATE_DAMAGED" | "LOG_DAMAGED" | "GROUP_UNREADABLE");
        if !is_damage || !healing.is_needed() || !healing.attempts.may_heal() {
            return Err(error.clone());
        }
    }
    let given_up = |error: &Coded, why: &str| Coded {
        message: format!("the node can't heal, because {why}. {}", error.message),
        ..error.clone()
    };
    if first.attempts.must_pause() {
        return Err(given_up(error, "it has tried that too often today"));
    }
    let healed = try_join_all(failed.iter().map(async |(healing, error)| {
        healing.before_groups(PATIENCE).await.map_err(|why| given_up(error, &why))
    }));
    let answers = async {
        let second = admin.as_fd().try_clone_to_owned();
        if let Ok(port) = second.and_then(|it| TcpListener::from_std(it.into())) {
            health.serve(port).await;
        }
        std::future::pending().await
    };
    tokio::select! {
        healed = healed => healed?,
        never = answers => never,
    };
    if first.attempts.count() {
        fatal(Stop::Restart(error.code.to_owned()));
    }
    Err(given_up(error, "it can't restart itself; start it again"))
}
