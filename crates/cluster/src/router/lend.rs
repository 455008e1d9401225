//! The frozen rows of a backup: those of this node, and those that other nodes lend it.
//!
//! A loan holds old rows on the disk of the lender, so it ends unless the borrower keeps asking for it.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use actors::request::Failure;
use bytes::Bytes;
use engine::{Millis, Partition, Upload};
use futures::future::try_join_all;
use raft_store::{Cutting, Frozen, Harm, Level, LogPoint, NodeId, ReadError, Store};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep};
use tokio_util::sync::{CancellationToken, DropGuard};
use uuid::Uuid;

use super::holders::{HOLDER_TIMEOUT, ReplicaAsk};
use super::{Attempt, Router, sameness, unavailable};

/// Pause between two signs of life of a borrower.
const KEEP_PAUSE: Duration = Duration::from_secs(5);
/// A loan ends after this silence. It is also the longest wait for a piece.
const SILENCE_MAX: Duration = Duration::from_secs(30);

type Contents = mpsc::Receiver<io::Result<Content>>;
/// The newest applied entry and the level of a partition.
type Reached = (LogPoint, Level);

/// The frozen rows of one tenant. They are held until this is dropped.
pub struct View {
    /// The newest applied entry of each partition.
    pub points: Vec<LogPoint>,
    /// A time at which the cluster had committed exactly this.
    pub at: Millis,
    /// The highest level of the partitions.
    pub level: Level,
    own: OwnRows,
    borrowed: Vec<Borrowed>,
}

/// What a view consists of.
pub enum Content {
    /// A piece of the rows of a partition.
    Rows(Partition, Vec<u8>),
    /// The uploads that S3 keeps. This comes last.
    Uploads(Vec<Upload>),
}

/// Frozen rows of this node, which a thread holds.
struct OwnRows(oneshot::Sender<(Cutting, mpsc::Sender<io::Result<Content>>)>);

/// The frozen rows of one partition on another node.
struct Borrowed {
    router: Arc<Router>,
    from: (NodeId, Partition),
    id: Uuid,
    _returns: DropGuard,
}

/// What this node has lent, each with the time of the last question.
#[derive(Default)]
pub(super) struct Loans(Mutex<BTreeMap<Uuid, (Instant, Option<Loan>)>>);

enum Loan {
    Frozen(OwnRows),
    Read(Contents),
}

impl View {
    /// Freezes so many partitions as there are indexes. Other nodes first apply these.
    pub(super) async fn of(router: &Arc<Router>, indexes: &[u64]) -> Result<Self, Failure> {
        let all = (0..indexes.len() as u16).map(Partition);
        let (here, there): (Vec<_>, Vec<_>) =
            all.partition(|it| router.groups.steady(*it).is_some());
        let borrowed =
            there.iter().map(|it| Borrowed::ask(router, *it, indexes[usize::from(it.0)]));
        let (borrowed, of_others): (Vec<_>, Vec<_>) =
            try_join_all(borrowed).await?.into_iter().unzip();
        let (own, of_own) = OwnRows::freeze(router.groups.store().clone(), here.clone()).await?;
        let reached = BTreeMap::from_iter(
            here.into_iter().zip(of_own).chain(there.into_iter().zip(of_others)),
        );
        let level = reached.values().map(|it| it.1).max().unwrap_or_default();
        Ok(Self {
            points: reached.values().map(|it| it.0).collect(),
            at: Millis(0),
            level,
            own,
            borrowed,
        })
    }

    /// The applied index of each partition.
    pub fn indexes(&self) -> Vec<u64> {
        self.points.iter().map(|it| it.index).collect()
    }

    /// Begins to read, one piece ahead of the receiver. If the reading ends early, the last content is missing.
    pub fn read(self, cutting: Cutting) -> mpsc::Receiver<io::Result<Content>> {
        let ((sender, receiver), Self { own, borrowed, .. }) = (mpsc::channel(1), self);
        tokio::spawn(async move {
            for loan in borrowed {
                while let Some(piece) = loan.piece(cutting).await.transpose() {
                    let has_failed = piece.is_err();
                    if sender.send(piece).await.is_err() || has_failed {
                        return;
                    }
                }
            }
            let _gone = own.0.send((cutting, sender));
        });
        receiver
    }
}

impl OwnRows {
    async fn freeze(
        store: Arc<Store>,
        partitions: Vec<Partition>,
    ) -> Result<(Self, Vec<Reached>), Failure> {
        let ((frozen, is_frozen), (reader, is_read)) = (oneshot::channel(), oneshot::channel());
        let hold = move || {
            let rows = store.freeze();
            let reached: Result<Vec<Reached>, ReadError> =
                partitions.iter().map(|it| Ok((rows.applied(*it)?, rows.level(*it)?))).collect();
            if frozen.send(reached).is_ok()
                && let Ok((cutting, to)) = is_read.blocking_recv()
            {
                read(&rows, &partitions, cutting, &to);
            }
        };
        std::thread::Builder::new().name("backup".into()).spawn(hold).map_err(unavailable)?;
        Ok((Self(reader), is_frozen.await.map_err(unavailable)?.map_err(unavailable)?))
    }
}

fn read(
    rows: &Frozen<'_>,
    partitions: &[Partition],
    cutting: Cutting,
    to: &mpsc::Sender<io::Result<Content>>,
) {
    // Commands get the processor first. On Linux this changes only this thread. It works without, too.
    #[cfg(target_os = "linux")]
    let _ = rustix::process::nice(10);
    let pieces = partitions.iter().flat_map(|partition| {
        rows.cut_pieces(*partition, cutting)
            .map(|piece| piece.map(|it| Content::Rows(*partition, it)))
    });
    let uploads = || rows.uploads_in_bucket().map(Content::Uploads).map_err(io::Error::from);
    for content in pieces.chain(std::iter::once_with(uploads)) {
        if to.blocking_send(content).is_err() {
            return;
        }
    }
}

impl Borrowed {
    async fn ask(
        router: &Arc<Router>,
        partition: Partition,
        index: u64,
    ) -> Result<(Self, Reached), Failure> {
        let (id, returned) = (Uuid::new_v4(), CancellationToken::new());
        let (node, reached) = router.ask_holder(partition, &ReplicaAsk::Lend(id, index)).await?;
        let (own, from, _returns) =
            (router.clone(), (node, partition), returned.clone().drop_guard());
        tokio::spawn(async move {
            loop {
                let goes_on = returned.run_until_cancelled(sleep(KEEP_PAUSE)).await.is_some();
                own.ask_replica::<bool>(from, &ReplicaAsk::Keep(id, goes_on), HOLDER_TIMEOUT).await;
                if !goes_on {
                    return;
                }
            }
        });
        Ok((Self { router: router.clone(), from, id, _returns }, reached))
    }

    /// None after the last one.
    async fn piece(&self, cutting: Cutting) -> io::Result<Option<Content>> {
        let ((node, partition), ask) =
            (self.from, ReplicaAsk::Piece(self.id, cutting == Cutting::ByKeys));
        match self.router.ask_replica::<Option<Bytes>>(self.from, &ask, SILENCE_MAX).await {
            Attempt::Done(Ok(piece)) => Ok(piece.map(|it| Content::Rows(partition, it.into()))),
            _ => Err(io::Error::other(format!(
                "node {node} has stopped sending partition {partition}"
            ))),
        }
    }
}

impl Router {
    /// Freezes a replica for another node, if it would do for a backup of this one.
    pub(super) async fn lend(
        &self,
        id: Uuid,
        partition: Partition,
        index: u64,
    ) -> Result<Reached, Failure> {
        let group = self.reached(partition, index).await?;
        if group.harm() > Harm::Sound || !sameness::is_agreed(self, &group) {
            return Err(unavailable("its replica is damaged, or no majority has agreed with it"));
        }
        let (rows, reached) = OwnRows::freeze(group.store.clone(), vec![partition]).await?;
        self.loans.all().insert(id, (Instant::now(), Some(Loan::Frozen(rows))));
        let (loans, stops) = (self.loans.clone(), self.draining.clone());
        tokio::spawn(async move {
            let is_wanted = || loans.all().get(&id).is_some_and(|it| it.0.elapsed() < SILENCE_MAX);
            while stops.run_until_cancelled(sleep(KEEP_PAUSE)).await.is_some() && is_wanted() {}
            loans.keep(id, false);
        });
        Ok(reached[0])
    }
}

impl Loans {
    fn all(&self) -> MutexGuard<'_, BTreeMap<Uuid, (Instant, Option<Loan>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// False if there is no such loan.
    pub(super) fn keep(&self, id: Uuid, goes_on: bool) -> bool {
        match goes_on {
            true => self.all().get_mut(&id).map(|it| it.0 = Instant::now()).is_some(),
            false => self.all().remove(&id).is_some(),
        }
    }

    pub(super) async fn piece(&self, id: Uuid, cutting: Cutting) -> Result<Option<Bytes>, Failure> {
        let loan = self.all().get_mut(&id).and_then(|it| it.1.take());
        let mut contents = match loan.ok_or_else(|| unavailable("the loan has ended"))? {
            Loan::Read(contents) => contents,
            Loan::Frozen(rows) => {
                let (sender, contents) = mpsc::channel(1);
                let _gone = rows.0.send((cutting, sender));
                contents
            }
        };
        let content = contents.recv().await.ok_or_else(|| unavailable("its thread has ended"))?;
        let Content::Rows(_, rows) = content.map_err(unavailable)? else { return Ok(None) };
        self.all().entry(id).and_modify(|it| *it = (Instant::now(), Some(Loan::Read(contents))));
        Ok(Some(rows.into()))
    }
}
