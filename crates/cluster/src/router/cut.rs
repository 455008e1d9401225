//! Finds the cut of a backup: a moment at which this node has applied all that any partition has committed.
//!
//! The node freezes its rows, and only then asks every leader what is committed. If no leader names more
//! than the frozen rows have, they are the committed state of the whole cluster at that moment. Nothing
//! leaves a partition before it is committed there, so no receiver has anything that its sender lacks.
//! Under load the answer would always be "more", so the leaders pause meanwhile. A leader that dies or
//! does not pause only costs another attempt.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use actors::request::Failure;
use engine::{Partition, Upload};
use futures::future::try_join_all;
use raft_store::{Frozen, Harm, Level, ReadError, Store};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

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
pub struct Source {
    pub router: Arc<Router>,
    pub store: Arc<Store>,
    pub outside: Arc<NodeOutside>,
}

/// The frozen rows of one tenant. A thread holds them until this is dropped.
pub struct View {
    /// The applied index of each partition.
    pub indexes: Vec<u64>,
    /// The highest level of the partitions.
    pub level: Level,
    reader: oneshot::Sender<mpsc::Sender<io::Result<Content>>>,
}

/// What a view consists of.
pub enum Content {
    /// A piece of the rows of a partition.
    Rows(Partition, Vec<u8>),
    /// The uploads that S3 keeps. This comes last.
    Uploads(Vec<Upload>),
}

/// The rows of all tenants at one moment.
pub async fn cut(tenants: &[Source]) -> Result<Vec<View>, Failure> {
    let (mut length, until) = (PAUSE_FIRST, Instant::now() + CUT_TIMEOUT);
    while Instant::now() < until {
        check_whole(tenants)?;
        // Nobody pauses for a partition without a leader, or for a node that is far behind.
        catch_up(tenants, until).await?;
        wait_until_agreed(tenants, until).await?;
        let (resume, since) = (CancellationToken::new(), Instant::now());
        let paused = resume.clone().drop_guard();
        tenants.iter().for_each(|it| it.router.pause_everywhere(length, &resume));
        if let Ok(found) = timeout(length, settle(tenants, until)).await {
            let paused_ms = since.elapsed().as_millis() as u64;
            return found.inspect(|_| tracing::info!(event = "backup_cut", paused_ms));
        }
        drop(paused);
        sleep(length).await;
        length = PAUSE_MAX.min(length * 2);
    }
    Err(unavailable("the partitions did not come to rest for a backup; try again"))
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
    while !tenants.iter().all(|it| sameness::is_agreed(&it.router)) {
        if Instant::now() >= until {
            return Err(unavailable(
                "no majority has agreed with the rows of this node; ask another one",
            ));
        }
        sleep(AGREEMENT_PAUSE).await;
    }
    Ok(())
}

/// Freezes the rows until no leader has committed more.
async fn settle(tenants: &[Source], until: Instant) -> Result<Vec<View>, Failure> {
    loop {
        let views = try_join_all(tenants.iter().map(|it| View::of(it.store.clone()))).await?;
        let committed = catch_up(tenants, until).await?;
        let frozen = views.iter().flat_map(|view| &view.indexes);
        if frozen.zip(committed).all(|(frozen, committed)| *frozen >= committed) {
            return Ok(views);
        }
    }
}

/// Asks what each partition of each tenant has committed, and waits until this node has applied that.
async fn catch_up(tenants: &[Source], until: Instant) -> Result<Vec<u64>, Failure> {
    let mut all = Vec::new();
    for Source { router, .. } in tenants {
        for group in router.groups.iter() {
            all.push(async move {
                let index = router.committed(group, until).await.map_err(|_| {
                    let (partition, cluster) = (group.partition, &router.config.cluster.id);
                    unavailable(format!(
                        "partition {partition} of `{cluster}` has no leader that answers"
                    ))
                })?;
                let is_here = group.wait_applied(index, until).await;
                is_here.then_some(index).ok_or_else(|| {
                    unavailable("this node is too far behind for a backup; ask another one")
                })
            });
        }
    }
    try_join_all(all).await
}

impl View {
    async fn of(store: Arc<Store>) -> Result<Self, Failure> {
        let ((frozen, is_frozen), (reader, is_read)) = (oneshot::channel(), oneshot::channel());
        let hold = move || {
            let rows = store.freeze();
            let partitions = || (0..store.partitions()).map(Partition);
            let reached: Result<(Vec<u64>, Vec<Level>), ReadError> =
                partitions().map(|it| Ok((rows.applied_index(it)?, rows.level(it)?))).collect();
            if frozen.send(reached).is_ok()
                && let Ok(to) = is_read.blocking_recv()
            {
                read(&rows, partitions(), &to);
            }
        };
        std::thread::Builder::new().name("backup".into()).spawn(hold).map_err(unavailable)?;
        let (indexes, levels) = is_frozen.await.map_err(unavailable)?.map_err(unavailable)?;
        Ok(Self { indexes, level: levels.into_iter().max().unwrap_or_default(), reader })
    }

    /// Begins to read. The thread stays one piece ahead of the receiver.
    pub fn read(self) -> mpsc::Receiver<io::Result<Content>> {
        let (sender, receiver) = mpsc::channel(1);
        // If the thread is gone, the receiver misses the last content.
        let _ = self.reader.send(sender);
        receiver
    }
}

fn read(
    rows: &Frozen<'_>,
    partitions: impl Iterator<Item = Partition>,
    to: &mpsc::Sender<io::Result<Content>>,
) {
    // Commands get the processor first. On Linux this changes only this thread. It works without, too.
    #[cfg(target_os = "linux")]
    let _ = rustix::process::nice(10);
    let pieces = partitions.flat_map(|partition| {
        rows.pieces(partition).map(move |piece| piece.map(|it| Content::Rows(partition, it)))
    });
    let uploads = || rows.uploads_in_bucket().map(Content::Uploads).map_err(io::Error::from);
    for content in pieces.chain(std::iter::once_with(uploads)) {
        if to.blocking_send(content).is_err() {
            return;
        }
    }
}

pub fn unavailable(why: impl ToString) -> Failure {
    Failure::Unavailable { message: why.to_string() }
}
