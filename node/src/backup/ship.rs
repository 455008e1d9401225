//! Ships the committed entries of all partitions into an archive, from one cut to the next.
//!
//! Every replica has the same committed entries, so the segments of two nodes may overlap and still fit
//! together. If no replica has the entries behind the last segment, it begins a new chain, and that
//! calls for a new backup. It must never go on in a chain after a gap.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use actors::request::Failure;
use engine::{Partition, Upload};
use futures::{StreamExt, TryStreamExt, stream};
use tokio::time::{Instant, sleep_until};

use super::archive::{Base, LOG, Label, Position, Segment, Slice, id_after, sum};
use super::manifest::File;
use super::place::TRANSFERS_MAX;
use super::schedule::{Fetched, Shift, fetch, listed, refused};
use cluster::exit_error::Coded;
use cluster::router::{LogCut, Source, cut_of_logs};

/// Bytes of entries after which a segment is closed.
const SEGMENT_BYTES_MAX: usize = 8 * 1024 * 1024;
/// If a cut has paused the commands for long, the next one waits so many times as long.
const REST_PER_PAUSE: u32 = 10;
/// The longest such wait.
const REST_MAX: Duration = Duration::from_secs(5);

/// Keeps the entries that are not shipped yet from being purged, until it is dropped.
pub(super) struct Hold(Arc<[Source]>);

/// Ships the log during one shift.
pub(super) struct Shipper<'a> {
    shift: &'a Shift,
    /// The chain, and how far it goes. None if there is nothing to go on with.
    end: Option<(String, Position)>,
    /// True once this node has found that end in its own log.
    is_checked: bool,
}

/// Why a cut was not shipped.
enum Hitch {
    /// The chain can't go on.
    Gap(String),
    Failed(Coded),
}

/// A segment, its entries, and the uploads that they complete, each with its tenant.
type Gathered<'a> = (Segment, Vec<u8>, Vec<(&'a Source, Upload)>);

impl From<Failure> for Hitch {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Invalid { message } => Self::Gap(message),
            other => Self::Failed(refused(other)),
        }
    }
}

impl Hold {
    pub(super) fn new(tenants: Arc<[Source]>) -> Self {
        tenants.iter().for_each(|it| it.router.accounts.set_shipped(Some(Vec::new())));
        Self(tenants)
    }
}

impl Drop for Hold {
    fn drop(&mut self) {
        self.0.iter().for_each(|it| it.router.accounts.set_shipped(None));
    }
}

impl<'a> Shipper<'a> {
    /// Finds the end of the chain that the newest backup is in.
    pub(super) async fn resume(shift: &'a Shift, newest: Option<Base>) -> Result<Self, Coded> {
        let mut end = newest.map(|it| (it.own.chain, it.position));
        if let Some((chain, position)) = &mut end {
            let (mut hours, mut last) = (shift.archive.hours(chain).await?, None);
            while last.is_none()
                && let Some(hour) = hours.pop()
            {
                last = shift.archive.labels(chain, &hour).await?.into_iter().max();
            }
            if let Some(last) = last {
                match shift.archive.segment(&last).await {
                    Ok((segment, _)) => *position = segment.to,
                    Err(error) if error.code == "BACKUP_DAMAGED" => {
                        note_gap(shift, &error.message);
                        end = None;
                    }
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(Self { shift, end, is_checked: false })
    }

    /// Never returns.
    pub(super) async fn run<T>(mut self) -> T {
        let (every, mut said) = (Duration::from_millis(self.shift.config().log_every_ms), None);
        loop {
            let (since, mut rest) = (Instant::now(), Duration::ZERO);
            let shipped = async {
                self.shift.check_tenants()?;
                let cut = cut_of_logs(&self.shift.tenants).await.map_err(refused)?;
                rest = REST_MAX.min(cut.paused * REST_PER_PAUSE);
                Box::pin(self.reach(&cut)).await
            };
            let error = shipped.await.err();
            self.shift.figures.report(&mut said, error);
            sleep_until(since + every.max(rest)).await;
        }
    }

    async fn reach(&mut self, cut: &LogCut) -> Result<(), Coded> {
        let shift = self.shift;
        match self.ship(cut).await {
            Ok(()) => {}
            Err(Hitch::Failed(error)) => return Err(error),
            Err(Hitch::Gap(why)) => {
                note_gap(shift, &why);
                self.end = None;
                shift.chain.send_replace(None);
            }
        }
        let Some((chain, _)) = &self.end else { return self.begin_chain(cut).await };
        if shift.newest.borrow().as_ref().is_some_and(|it| it.chain == *chain) {
            shift.figures.shipped_ms.store(cut.at.0, Ordering::Relaxed);
        }
        Ok(())
    }

    /// The log goes on from here at once, so that it can't be purged while a long backup is taken.
    async fn begin_chain(&mut self, cut: &LogCut) -> Result<(), Coded> {
        let mut position = Position::new();
        for (source, indexes) in self.shift.tenants.iter().zip(&cut.indexes) {
            let mut points = Vec::new();
            for (partition, index) in (0..).map(Partition).zip(indexes) {
                points.push(source.router.log_point(partition, *index).await.map_err(refused)?);
            }
            position.insert(name(source).clone(), points);
        }
        let of_backup = self.shift.newest.borrow().as_ref().map(|it| it.chain.clone());
        let highest = self.shift.archive.ids(LOG).await?.pop().max(of_backup);
        self.go_on(id_after(highest.as_ref()), position);
        Ok(())
    }

    fn go_on(&mut self, chain: String, position: Position) {
        for source in self.shift.tenants.iter() {
            let points = &position[name(source)];
            source.router.accounts.set_shipped(Some(points.iter().map(|it| it.index).collect()));
        }
        self.shift.chain.send_replace(Some(chain.clone()));
        (self.end, self.is_checked) = (Some((chain, position)), true);
    }

    /// Writes segments until the chain has reached the cut. An idle cluster writes none.
    async fn ship(&mut self, cut: &LogCut) -> Result<(), Hitch> {
        let (shift, goal) = (self.shift, cut.indexes.iter().flatten().sum());
        if let Some((chain, position)) = self.end.clone().filter(|_| !self.is_checked) {
            check(&shift.tenants, &position, cut).await?;
            self.go_on(chain, position);
        }
        let counts =
            |all: &Position| Vec::from_iter(shift.tenants.iter().map(|it| all[name(it)].len()));
        if self
            .end
            .as_ref()
            .is_some_and(|it| !counts(&it.1).into_iter().eq(cut.indexes.iter().map(Vec::len)))
        {
            return Err(Hitch::Gap("partitions were added".into()));
        }
        while let Some((chain, from)) = self.end.clone().filter(|it| sum(&it.1) < goal) {
            let gathered = gather(&shift.tenants, from, cut).await;
            let (mut segment, entries, uploads) = gathered?;
            let label = Label { chain, goal, sum: sum(&segment.to), at_ms: cut.at.0 };
            let copies = Vec::from_iter(
                uploads.into_iter().map(|(of, upload)| copy(shift, of, upload, label.prefix())),
            );
            let copied = stream::iter(copies).buffered(TRANSFERS_MAX).try_collect::<Vec<_>>().await;
            segment.uploads.extend(copied.map_err(Hitch::Failed)?.into_iter().flatten());
            let line = serde_json::to_vec(&segment).expect("a segment is plain data");
            let content = [line, entries].join(&b'\n');
            shift.archive.0.write(&label.name(), content.into()).await.map_err(Hitch::Failed)?;
            self.go_on(label.chain, segment.to);
        }
        Ok(())
    }
}

/// Checks that this node's logs go on from a position. After `--accept-loss` they may have other entries there.
async fn check(tenants: &[Source], position: &Position, cut: &LogCut) -> Result<(), Hitch> {
    let changed = || Hitch::Gap("the tenants or their partitions have changed".to_owned());
    if tenants.len() != position.len() {
        return Err(changed());
    }
    for (source, indexes) in tenants.iter().zip(&cut.indexes) {
        let points = position.get(name(source)).filter(|it| it.len() == indexes.len());
        for (at, point) in points.ok_or_else(changed)?.iter().enumerate() {
            let partition = Partition(at as u16);
            if point.index > indexes[at]
                || source.router.log_point(partition, point.index).await? != *point
            {
                return Err(Hitch::Gap(format!(
                    "partition {partition} no longer has what was shipped"
                )));
            }
        }
    }
    Ok(())
}

/// Reads the entries of the next segment.
async fn gather<'a>(
    tenants: &'a [Source],
    mut to: Position,
    cut: &LogCut,
) -> Result<Gathered<'a>, Hitch> {
    let (mut slices, mut entries, mut uploads, mut level) = (Vec::new(), Vec::new(), Vec::new(), 0);
    for (source, indexes) in tenants.iter().zip(&cut.indexes) {
        level = source.store.level().map_err(|it| Hitch::Gap(it.to_string()))?.max(level);
        let points = to.get_mut(name(source)).expect("the tenants were checked");
        for (partition, point) in (0..).zip(points) {
            let last = indexes[usize::from(partition)];
            while point.index < last && entries.len() < SEGMENT_BYTES_MAX {
                let stretch =
                    source.router.entries(Partition(partition), point.index, last).await?;
                uploads.extend(stretch.uploads.into_iter().map(|it| (source, it)));
                entries.extend_from_slice(&stretch.written);
                let bytes = stretch.written.len();
                slices.push(Slice {
                    tenant: name(source).clone(),
                    partition,
                    after: *point,
                    bytes,
                });
                *point = stretch.end;
            }
        }
    }
    let store_format = raft_store::FORMAT_VERSION;
    Ok((Segment { store_format, level, to, slices, uploads: Vec::new() }, entries, uploads))
}

/// Stores an upload beside its segment. It may have been erased since; a restore names those that it misses.
async fn copy(
    shift: &Shift,
    source: &Source,
    upload: Upload,
    prefix: String,
) -> Result<Option<File>, Coded> {
    let content = match fetch(source, &upload).await? {
        Fetched::Content(content) => content,
        Fetched::Lost => return Ok(None),
        Fetched::Denied(why) => {
            tracing::warn!(event = "upload_not_shipped", why = why.message);
            return Ok(None);
        }
    };
    let name = format!("{prefix}upload-{}", upload.id.simple());
    let file = listed(source, &Upload { bytes: content.len() as u64, ..upload }, name);
    shift.archive.0.write(&file.name, content).await.map(|()| Some(file))
}

fn note_gap(shift: &Shift, why: &str) {
    shift.figures.gaps.fetch_add(1, Ordering::Relaxed);
    let advice = "a new backup begins; no restore leads to the time between the last cut and it";
    tracing::warn!(event = "backup_gap", code = "BACKUP_GAP", why, "{advice}");
}

fn name(source: &Source) -> &String {
    &source.router.config.source.tenant
}
