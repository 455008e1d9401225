//! Finds the cut of a backup: a moment at which this node has applied all that any partition has committed.
//!
//! The node freezes its rows, and only then asks every leader what is committed. If no leader names more
//! than the frozen rows have, they are the committed state of the whole cluster at that moment. Nothing
//! leaves a partition before it is committed there, so no receiver has anything that its sender lacks.
//! Under load the answer would always be "more", so the leaders pause meanwhile. A leader that dies or
//! does not pause only costs another attempt.
//!
//! A cut of the logs needs no rows. If all leaders name the same indexes twice, these were the committed
//! state at any moment between the two rounds.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use actors::ports::Clock;
use actors::request::Failure;
use engine::{Millis, Partition, Upload};
use futures::future::try_join_all;
use raft_store::{Cutting, Frozen, Harm, Level, LogPoint, ReadError, Store};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout, timeout_at};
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
#[derive(Clone)]
pub struct Source {
    pub router: Arc<Router>,
    pub store: Arc<Store>,
    pub outside: Arc<NodeOutside>,
}

/// The frozen rows of one tenant. A thread holds them until this is dropped.
pub struct View {
    /// The newest applied entry of each partition.
    pub points: Vec<LogPoint>,
    /// A time at which the cluster had committed exactly this.
    pub at: Millis,
    /// The highest level of the partitions.
    pub level: Level,
    reader: oneshot::Sender<(Cutting, mpsc::Sender<io::Result<Content>>)>,
}

/// What all partitions had committed at one moment. This node has applied it.
pub struct LogCut {
    /// That moment.
    pub at: Millis,
    /// For each tenant, the index of each partition.
    pub indexes: Vec<Vec<u64>>,
    /// How long commands have paused for it.
    pub paused: Duration,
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
            return check_whole(tenants).map(|()| LogCut { at, indexes, paused });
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
        let mut views = try_join_all(tenants.iter().map(|it| View::of(it.store.clone()))).await?;
        let at = tenants[0].router.accounts.clock.now();
        let committed = catch_up(tenants, until).await?.concat();
        let frozen = views.iter().flat_map(|view| &view.points);
        if frozen.zip(committed).all(|(frozen, committed)| frozen.index >= committed) {
            views.iter_mut().for_each(|view| view.at = at);
            return Ok(views);
        }
    }
}

/// Asks what each partition of each tenant has committed, and waits until this node has applied that.
async fn catch_up(tenants: &[Source], until: Instant) -> Result<Vec<Vec<u64>>, Failure> {
    let indexes = committed(tenants, until).await?;
    wait_applied(tenants, &indexes, until).await.map(|()| indexes)
}

async fn committed(tenants: &[Source], until: Instant) -> Result<Vec<Vec<u64>>, Failure> {
    let mut all = Vec::new();
    for Source { router, .. } in tenants {
        let mut of_tenant = Vec::new();
        for group in router.groups.iter() {
            of_tenant.push(async move {
                router.committed(group, until).await.map_err(|_| {
                    let (partition, cluster) = (group.partition, &router.config.cluster.id);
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
        for (group, index) in source.router.groups.iter().zip(indexes) {
            if !group.wait_applied(*index, until).await {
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

impl View {
    async fn of(store: Arc<Store>) -> Result<Self, Failure> {
        let ((frozen, is_frozen), (reader, is_read)) = (oneshot::channel(), oneshot::channel());
        let hold = move || {
            let rows = store.freeze();
            let partitions = || (0..store.partitions()).map(Partition);
            let reached: Result<(Vec<LogPoint>, Vec<Level>), ReadError> =
                partitions().map(|it| Ok((rows.applied(it)?, rows.level(it)?))).collect();
            if frozen.send(reached).is_ok()
                && let Ok((cutting, to)) = is_read.blocking_recv()
            {
                read(&rows, partitions(), cutting, &to);
            }
        };
        std::thread::Builder::new().name("backup".into()).spawn(hold).map_err(unavailable)?;
        let (points, levels) = is_frozen.await.map_err(unavailable)?.map_err(unavailable)?;
        let level = levels.into_iter().max().unwrap_or_default();
        Ok(Self { points, at: Millis(0), level, reader })
    }

    /// The applied index of each partition.
    pub fn indexes(&self) -> Vec<u64> {
        self.points.iter().map(|it| it.index).collect()
    }

    /// Begins to read. The thread stays one piece ahead of the receiver.
    pub fn read(self, cutting: Cutting) -> mpsc::Receiver<io::Result<Content>> {
        let (sender, receiver) = mpsc::channel(1);
        // If the thread is gone, the receiver misses the last content.
        let _ = self.reader.send((cutting, sender));
        receiver
    }
}

fn read(
    rows: &Frozen<'_>,
    partitions: impl Iterator<Item = Partition>,
    cutting: Cutting,
    to: &mpsc::Sender<io::Result<Content>>,
) {
    // Commands get the processor first. On Linux this changes only this thread. It works without, too.
    #[cfg(target_os = "linux")]
    let _ = rustix::process::nice(10);
    let pieces = partitions.flat_map(|partition| {
        rows.cut_pieces(partition, cutting)
            .map(move |piece| piece.map(|it| Content::Rows(partition, it)))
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
