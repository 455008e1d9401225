//! Finds the cut of a backup: a moment at which some replica of each partition has applied all that is committed.
//!
//! The node freezes its rows, has others freeze those that it lacks, and only then asks every leader what is committed. If no leader names more
//! than the frozen rows have, they are the committed state of the whole cluster at that moment. Nothing
//! leaves a partition before it is committed there, so no receiver has anything that its sender lacks.
//! Under load the answer would always be "more", so the leaders pause meanwhile. A leader that dies or
//! does not pause only costs another attempt. Markers in every log would avoid the pause, but every path between
//! partitions would have to carry them.
//!
//! A cut of the logs needs no rows. If all leaders name the same indexes twice, these were the committed
//! state at any moment between the two rounds.

use std::sync::Arc;
use std::time::Duration;

use actors::ports::Clock;
use actors::request::Failure;
use engine::{Millis, Partition};
use futures::future::try_join_all;
use raft_store::{Harm, Store};

use tokio::time::{Instant, sleep, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

use super::lend::View;
use super::{Router, sameness};
use crate::outside::NodeOutside;

/// Longest pause of the first attempt. It doubles with each further one.
const PAUSE_FIRST: Duration = Duration::from_millis(250);
/// Longest pause of any attempt.
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// Longest time for all attempts. A client waits a little longer, so it hears the reason.
const CUT_TIMEOUT: Duration = Duration::from_secs(8);
/// Pause between two looks at what the replicas have compared.
const AGREEMENT_PAUSE: Duration = Duration::from_millis(100);

/// What a backup needs of one tenant on this node.
#[derive(Clone)]
pub struct Source {
    pub router: Arc<Router>,
    pub store: Arc<Store>,
    pub outside: Arc<NodeOutside>,
}

/// What all partitions had committed at one moment.  The replicas here have applied it.
pub struct LogCut {
    /// That moment.
    pub at: Millis,
    /// For each tenant, the index of each partition.
    pub indexes: Vec<Vec<u64>>,
    /// How long commands have paused for it.
    pub paused: Duration,
}

/// The rows of all tenants at one moment.
pub async fn cut(tenants: &[Source]) -> Result<Vec<View>, Failure> {
    let (mut length, until) = (PAUSE_FIRST, Instant::now() + CUT_TIMEOUT);
    while Instant::now() < until {
        check_whole(tenants)?;
        // Nobody pauses for a partition without a leader, or for a node that is far behind.
        let indexes = catch_up(tenants, until).await?;
        wait_until_agreed(tenants, until).await?;
        let (resume, since) = (CancellationToken::new(), Instant::now());
        let paused = resume.clone().drop_guard();
        tenants.iter().for_each(|it| it.router.pause_everywhere(length, &resume));
        let settled = timeout(length, settle(tenants, indexes, until)).await;
        if let Some(found) = settled.ok().and_then(Result::transpose) {
            let paused_ms = since.elapsed().as_millis() as u64;
            return found.inspect(|_| tracing::info!(event = "backup_cut", paused_ms));
        }
        drop(paused);
        sleep(length).await;
        length = PAUSE_MAX.min(length * 2);
    }
    Err(unavailable("the partitions did not come to rest for a backup; try again"))
}

/// A cut of the logs of all tenants. The leaders pause only if they are busy, and never wait for this node
/// to catch up.
pub async fn cut_of_logs(tenants: &[Source]) -> Result<LogCut, Failure> {
    let (mut length, until) = (PAUSE_FIRST, Instant::now() + CUT_TIMEOUT);
    let mut paused = Duration::ZERO;
    while Instant::now() < until {
        check_whole(tenants)?;
        let mut indexes = committed(tenants, until).await?;
        let mut found = confirm(tenants, &mut indexes, until).await?;
        if found.is_none() {
            let (resume, since) = (CancellationToken::new(), Instant::now());
            let _resumes = resume.clone().drop_guard();
            tenants.iter().for_each(|it| it.router.pause_everywhere(length, &resume));
            while found.is_none()
                && let Ok(confirmed) =
                    timeout_at(since + length, confirm(tenants, &mut indexes, until)).await
            {
                found = confirmed?;
            }
            paused += since.elapsed();
        }
        if let Some(at) = found {
            wait_applied(tenants, &indexes, until).await?;
            if has_all(tenants, &indexes) {
                return check_whole(tenants).map(|()| LogCut { at, indexes, paused });
            }
        }
        sleep(length).await;
        length = PAUSE_MAX.min(length * 2);
    }
    Err(unavailable("the partitions did not come to rest for a cut of the log"))
}

/// Asks the leaders again. If they name the same indexes, it returns a time at which these held.
async fn confirm(
    tenants: &[Source],
    indexes: &mut Vec<Vec<u64>>,
    until: Instant,
) -> Result<Option<Millis>, Failure> {
    let at = tenants[0].router.accounts.clock.now();
    let before = std::mem::replace(indexes, committed(tenants, until).await?);
    Ok((before == *indexes).then_some(at))
}

/// Refuses if this node can't give everything. A client then asks its next endpoint.
fn check_whole(tenants: &[Source]) -> Result<(), Failure> {
    let members = &tenants[0].router.links.members;
    members.check_tenants().map_err(unavailable)?;
    if tenants.iter().any(|it| it.store.damage().harm() > Harm::Sound) {
        let node = members.node;
        return Err(unavailable(format!(
            "the data folder of node {node} is damaged; ask another one"
        )));
    }
    Ok(())
}

/// A restore would make the rows of this node those of all nodes, so a majority must agree with them.
async fn wait_until_agreed(tenants: &[Source], until: Instant) -> Result<(), Failure> {
    let is_agreed = |Source { router, .. }: &Source| {
        router.groups.steady_replicas().iter().all(|it| sameness::is_agreed(router, it))
    };
    while !tenants.iter().all(is_agreed) {
        if Instant::now() >= until {
            return Err(unavailable(
                "no majority has agreed with the rows of this node; ask another one",
            ));
        }
        sleep(AGREEMENT_PAUSE).await;
    }
    Ok(())
}

/// Freezes the rows until no leader has committed more. None if another node can't freeze them now.
async fn settle(
    tenants: &[Source],
    mut indexes: Vec<Vec<u64>>,
    until: Instant,
) -> Result<Option<Vec<View>>, Failure> {
    loop {
        let views = tenants.iter().zip(&indexes).map(|(it, indexes)| View::of(&it.router, indexes));
        let mut views = match try_join_all(Vec::from_iter(views)).await {
            // A holder may be behind, or its replica so new that nobody has compared it yet.
            Err(_) if tenants.iter().any(|it| it.router.groups.layout().revision > 0) => {
                return Ok(None);
            }
            views => views?,
        };
        let at = tenants[0].router.accounts.clock.now();
        indexes = catch_up(tenants, until).await?;
        let frozen = Vec::from_iter(views.iter().map(View::indexes));
        let mut pairs = frozen.iter().flatten().zip(indexes.iter().flatten());
        if has_all(tenants, &frozen) && pairs.all(|(frozen, committed)| frozen >= committed) {
            views.iter_mut().for_each(|view| view.at = at);
            return Ok(Some(views));
        }
    }
}

/// False if partitions were added that have no index here, or if that can't be told.
fn has_all(tenants: &[Source], indexes: &[Vec<u64>]) -> bool {
    let count =
        |it: &Source| it.router.groups.refresh().ok().map(|it| usize::from(it.partitions()));
    tenants.iter().map(count).eq(indexes.iter().map(|it| Some(it.len())))
}

/// Asks what each partition of each tenant has committed, and waits until the replicas here have applied that.
async fn catch_up(tenants: &[Source], until: Instant) -> Result<Vec<Vec<u64>>, Failure> {
    let indexes = committed(tenants, until).await?;
    wait_applied(tenants, &indexes, until).await.map(|()| indexes)
}

async fn committed(tenants: &[Source], until: Instant) -> Result<Vec<Vec<u64>>, Failure> {
    let mut all = Vec::new();
    for Source { router, .. } in tenants {
        let mut of_tenant = Vec::new();
        for partition in router.groups.partitions() {
            of_tenant.push(async move {
                router.committed(partition, until).await.map_err(|_| {
                    let cluster = &router.config.cluster.id;
                    unavailable(format!(
                        "partition {partition} of `{cluster}` has no leader that answers"
                    ))
                })
            });
        }
        all.push(try_join_all(of_tenant));
    }
    try_join_all(all).await
}

async fn wait_applied(
    tenants: &[Source],
    indexes: &[Vec<u64>],
    until: Instant,
) -> Result<(), Failure> {
    for (source, indexes) in tenants.iter().zip(indexes) {
        for (partition, index) in (0..).map(Partition).zip(indexes) {
            if let Some(group) = source.router.groups.steady(partition)
                && !group.wait_applied(*index, until).await
            {
                return Err(unavailable(
                    "this node is too far behind for a backup; ask another one",
                ));
            }
        }
    }
    Ok(())
}

impl Source {
    /// The server itself, which comes first, and the tenants that have anything to back up.
    pub fn founded(all: &[Self]) -> Arc<[Self]> {
        all[..1]
            .iter()
            .chain(all[1..].iter().filter(|it| it.router.is_founded()))
            .cloned()
            .collect()
    }
}

pub fn unavailable(why: impl ToString) -> Failure {
    Failure::Unavailable { message: why.to_string() }
}
