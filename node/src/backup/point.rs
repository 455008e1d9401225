//! What a place has, and the way from one of its backups to a point in time. It writes nothing.
//!
//! A restore goes only to a cut, and only if every entry on the way is there.

use std::pin::pin;
use std::str::FromStr;

use bytes::Bytes;
use endpoints::Bucket;
use futures::{Stream, StreamExt, stream};
use uuid::Uuid;

use super::archive::{Archive, BACKUPS, Base, GENERATION, Kept, LOG, Label, Segment, time};
use super::manifest::{Manifest, check_formats};
use super::place::Place;
use cluster::config::{BackupConfig, CREATED};
use cluster::exit_error::Coded;

/// Segments that are read at a time. Most of them are small.
const READS_MAX: usize = 16;
/// The clock of this machine may lag so far behind that of the cluster.
const CLOCKS_APART_MS: u64 = 60_000;

/// The latest time that a restore may go to, in milliseconds since 1970.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Until(u64);

/// What a place has.
pub(super) enum Found {
    /// A backup of `quorate backup create`.
    Single(Place, Box<Manifest>),
    /// The archives of clusters, each with its generation if its name says it.
    Archives(Vec<(Option<u64>, Archive)>),
}

/// Refuses a backup that can't be restored here.
type Fits<'a> = &'a dyn Fn(&Manifest) -> Result<(), Coded>;

/// The backups and the log of an archive.
struct Contents {
    archive: Archive,
    /// From the oldest.
    kept: Vec<Kept>,
    log: Vec<Label>,
}

/// A state that a restore can reach.
pub(super) struct Point {
    pub(super) archive: Archive,
    /// It describes that state, and lists the rows of the backup and all uploads up to that state.
    pub(super) manifest: Manifest,
    /// The segments that follow the rows.
    pub(super) log: Vec<Label>,
    /// What the operator must know of this choice.
    pub(super) notes: Vec<String>,
}

impl Until {
    pub(super) const LATEST: Self = Self(u64::MAX);
}

impl FromStr for Until {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text == "latest" {
            return Ok(Self::LATEST);
        }
        let time = text.parse::<jiff::Timestamp>().ok();
        let ms = time.and_then(|it| u64::try_from(it.as_millisecond()).ok());
        ms.map(Self).ok_or("write `latest`, or a time with its zone, as in 2027-07-01T09:00:00Z")
    }
}

/// Says which backups a place has, and how far the log leads from each.
///
/// # Errors
/// If it has none, or can't be read.
pub(crate) async fn list(address: &str, config: &BackupConfig) -> Result<String, Coded> {
    let mut lines = Vec::new();
    match Found::at(address, config).await? {
        Found::Single(place, manifest) => lines.push(format!("{place}: {}", manifest.summary())),
        Found::Archives(all) => {
            for (_, archive) in all {
                let contents = Contents::of(archive).await?;
                lines.push(format!("{}: {} backup(s)", contents.archive.0, contents.kept.len()));
                lines.extend(contents.kept.iter().map(|it| contents.line(it)));
            }
        }
    }
    Ok(lines.join("\n"))
}

/// Checks every file that a restore from a place may need, and says what it has.
///
/// # Errors
/// If there is no backup, or one that is not whole, or that this program can't restore.
pub(crate) async fn verify(address: &str, config: &BackupConfig) -> Result<String, Coded> {
    let found = Found::at(address, config).await?;
    let (created, mut text) = (found.created(config).await?, verify_one(found).await?);
    for (_, found) in created {
        text = text + "\n" + &verify_one(found).await?;
    }
    Ok(text)
}

async fn verify_one(found: Found) -> Result<String, Coded> {
    let all = match found {
        Found::Archives(all) => all,
        Found::Single(place, manifest) => {
            manifest.check(&place).await?;
            return Ok(format!("{place} is whole: {}", manifest.summary()));
        }
    };
    let (mut lines, mut checked) = (Vec::new(), std::collections::BTreeSet::new());
    for (_, archive) in all {
        let contents = Contents::of(archive).await?;
        let (archive, mut details) = (&contents.archive, Vec::new());
        for (at, kept) in contents.kept.iter().enumerate() {
            let next = contents.kept[at + 1..].iter().find(|it| it.chain == kept.chain);
            let (log, mut base) = (contents.behind(kept), archive.base(&kept.id).await?);
            // The segment that spans the next backup must lead on from this one too.
            let end =
                next.map_or(log.len(), |next| log.partition_point(|it| it.goal < next.sum) + 1);
            follow(archive, &mut base, &log[..end.min(log.len())]).await?;
            base.manifest.files.retain(|it| checked.insert(it.name.clone()));
            base.manifest.check(&archive.0).await?;
            details.push(contents.line(kept));
            let lost = base.manifest.lost_objects.iter();
            details.extend(lost.map(|it| format!("warning: it lacks the upload {it}")));
        }
        lines.push(format!("{} is whole: {} backup(s)", archive.0, contents.kept.len()));
        lines.append(&mut details);
    }
    Ok(lines.join("\n"))
}

impl Found {
    /// Looks at a backup, an archive, or a place with archives. Each of these has a finished backup.
    pub(super) async fn at(address: &str, config: &BackupConfig) -> Result<Self, Coded> {
        let place = Place::of(address, config)?;
        let none = match Manifest::read(&place).await {
            Ok(manifest) => return Ok(Self::Single(place, Box::new(manifest))),
            Err(error) if error.code == "BACKUP_NOT_FOUND" => error,
            Err(error) => return Err(error),
        };
        let names = match place.list("").await {
            Err(error) if error.message.contains(Bucket::UNLISTED) => {
                let message = format!("{}; {}", none.message, Bucket::UNLISTED);
                return Err(Coded { message, ..none });
            }
            names => names?,
        };
        let below = names.iter().filter_map(|name| {
            let generation = name.strip_prefix(GENERATION)?.split_once('-')?.0.parse().ok()?;
            name.ends_with('/').then(|| (Some(generation), place.within(name)))
        });
        let own = names.iter().any(|it| it == BACKUPS).then(|| (None, place.clone()));
        let (key, mut all) = (config.key()?, Vec::new());
        for (generation, place) in below.chain(own) {
            let archive = Archive::new(place, key.as_deref());
            if !archive.ids(BACKUPS).await?.is_empty() {
                all.push((generation, archive));
            }
        }
        if all.is_empty() { Err(none) } else { Ok(Self::Archives(all)) }
    }

    /// The backups of the created tenants below these, each with the name of its folder.
    async fn created(&self, config: &BackupConfig) -> Result<Vec<(String, Self)>, Coded> {
        let mut all = Vec::new();
        match self {
            Self::Single(place, manifest) => {
                all.extend(Self::below(place, &manifest.created, config).await?)
            }
            Self::Archives(archives) => {
                for (_, archive) in archives {
                    all.extend(Self::in_archive(archive, config).await?);
                }
            }
        }
        Ok(all)
    }

    /// Those of a backup that names them. None may be missing.
    pub(super) async fn below(
        place: &Place,
        folders: &[String],
        config: &BackupConfig,
    ) -> Result<Vec<(String, Self)>, Coded> {
        let mut all = Vec::new();
        for folder in folders {
            all.push((
                folder.clone(),
                Self::at(&format!("{place}/{CREATED}/{folder}"), config).await?,
            ));
        }
        Ok(all)
    }

    /// Those of an archive. A new tenant may not have finished its first one.
    pub(super) async fn in_archive(
        archive: &Archive,
        config: &BackupConfig,
    ) -> Result<Vec<(String, Self)>, Coded> {
        let mut all = Vec::new();
        for folder in archive.0.list(&format!("{CREATED}/")).await? {
            match Self::below(&archive.0, &[folder.trim_end_matches('/').into()], config).await {
                Err(error) if error.code == "BACKUP_NOT_FOUND" => {}
                found => all.extend(found?),
            }
        }
        Ok(all)
    }

    /// The last state at or before a time, for a cluster of this generation. Its log is checked, but
    /// only after `fits` has taken its backup, because that may take long.
    pub(super) async fn point(
        self,
        until: Until,
        generation: u64,
        fits: Fits<'_>,
    ) -> Result<Point, Coded> {
        let mut all = match self {
            Self::Archives(all) => all,
            Self::Single(place, manifest) => {
                if manifest.taken_at.parse().is_ok_and(|Until(at)| at > until.0) {
                    return Err(too_early(&place, &manifest.taken_at));
                }
                fits(&manifest)?;
                let (archive, log, notes) = (Archive(place), Vec::new(), Vec::new());
                return Ok(Point { archive, manifest: *manifest, log, notes });
            }
        };
        // The nodes that were restored first may have begun an archive of their own.
        let is_earlier = |it: &(Option<u64>, Archive)| it.0.is_none_or(|it| it < generation);
        if all.iter().any(is_earlier) {
            all.retain(is_earlier);
        }
        if all.len() > 1 {
            let names = Vec::from_iter(all.iter().map(|it| it.1.0.to_string())).join(", ");
            let message = format!("several clusters have written here; name one of {names}");
            return Err(Coded::config("BACKUP_AMBIGUOUS", message));
        }
        Contents::of(all.remove(0).1).await?.point(until, fits).await
    }
}

impl Contents {
    async fn of(archive: Archive) -> Result<Self, Coded> {
        let newest = archive.newest().await?;
        let newest = newest.ok_or_else(|| archive.0.damaged(BACKUPS, "is empty"))?;
        let (kept, mut log) = ([newest.earlier, vec![newest.own]].concat(), Vec::new());
        for chain in archive.ids(LOG).await? {
            for hour in archive.hours(&chain).await? {
                log.extend(archive.labels(&chain, &hour).await?);
            }
        }
        log.sort();
        Ok(Self { archive, kept, log })
    }

    /// The segments that go beyond a backup.
    fn behind(&self, kept: &Kept) -> &[Label] {
        let first = self.log.partition_point(|it| (&it.chain, it.goal) <= (&kept.chain, kept.sum));
        &self.log[first..self.log.partition_point(|it| it.chain <= kept.chain)]
    }

    /// The segments from a backup to the last cut at or before a time, and the time that they reach.
    fn way(&self, kept: &Kept, until: Until) -> (&[Label], u64) {
        let log = self.behind(kept);
        let last = log.iter().rposition(|it| it.is_cut() && it.at_ms <= until.0);
        last.map_or((&[], kept.at_ms), |last| (&log[..=last], log[last].at_ms))
    }

    fn line(&self, kept: &Kept) -> String {
        let mut line = format!("  backup {} at {}", kept.id, time(kept.at_ms));
        if let ([_, ..], end) = self.way(kept, Until::LATEST) {
            line += &format!(", with the log up to {}", time(end));
        }
        line
    }

    async fn point(self, until: Until, fits: Fits<'_>) -> Result<Point, Coded> {
        let early = Vec::from_iter(self.kept.iter().filter(|it| it.at_ms <= until.0));
        let is_nearest = |it: &Kept| !early.iter().any(|by| by.chain == it.chain && by.id > it.id);
        let nearest = early.iter().copied().filter(|it| is_nearest(it));
        let kept = nearest.max_by_key(|it| self.way(it, until).1);
        let kept = kept.ok_or_else(|| too_early(&self.archive.0, &time(self.kept[0].at_ms)))?;
        let ((log, at_ms), mut base) = (self.way(kept, until), self.archive.base(&kept.id).await?);
        fits(&base.manifest)?;
        follow(&self.archive, &mut base, log).await?;
        let Base { mut manifest, position, .. } = base;
        // Nodes that were restored to different cuts refuse each other.
        let name = serde_json::to_vec(&(&kept.chain, &position)).expect("these are plain data");
        (manifest.id, manifest.taken_at) = (Uuid::new_v5(&Uuid::nil(), &name), time(at_ms));
        let (id, at) = (&kept.id, &manifest.taken_at);
        let mut notes = vec![format!("it is backup {id} and {} segment(s) of the log", log.len())];
        for tenant in &mut manifest.tenants {
            tenant.indexes = position[&tenant.name].iter().map(|it| it.index).collect();
            let name = format!("the last indexes {}", tenant.name);
            notes.push(format!("{}: {:?}", name.trim_end(), tenant.indexes));
        }
        if let Some(next) = self.after_gap(kept, at_ms).filter(|_| until.0 > at_ms) {
            let next = time(next);
            notes.push(format!(
                "warning: the log has a gap from {at} on, and the cluster still ran at {next}"
            ));
        }
        if (jiff::Timestamp::now().as_millisecond().unsigned_abs() + CLOCKS_APART_MS..u64::MAX)
            .contains(&until.0)
        {
            notes.push(format!("warning: --until is in the future; the log ends at {at}"));
        }
        let log = log.to_vec();
        Ok(Point { archive: self.archive, manifest, log, notes })
    }

    /// If the chain of a backup ends at this time, the next time of which another chain has anything.
    fn after_gap(&self, kept: &Kept, at_ms: u64) -> Option<u64> {
        let cuts = self.log.iter().filter(|it| it.is_cut()).map(|it| (it.at_ms, &it.chain));
        let all = cuts.chain(self.kept.iter().map(|it| (it.at_ms, &it.chain)));
        let later = Vec::from_iter(all.filter(|it| it.0 > at_ms));
        let has_ended = later.iter().all(|it| *it.1 != kept.chain);
        later.iter().map(|it| it.0).min().filter(|_| has_ended)
    }
}

/// Each of these segments with the entries of its slices, in order.
pub(super) fn segments<'a>(
    archive: &'a Archive,
    log: &'a [Label],
) -> impl Stream<Item = Result<(&'a Label, Segment, Vec<Bytes>), Coded>> {
    let read =
        move |label| async move { archive.segment(label).await.map(|it| (label, it.0, it.1)) };
    stream::iter(log).map(read).buffered(READS_MAX)
}

/// Checks that the segments lead on from a backup, and moves its position, level and uploads along.
async fn follow(archive: &Archive, base: &mut Base, log: &[Label]) -> Result<(), Coded> {
    check_formats(base.manifest.store_format, base.manifest.level)?;
    let (mut all, mut reached_ms) = (pin!(segments(archive, log)), base.own.at_ms);
    // Moving a segment away would only make the gap larger.
    let broken = |what: &str, reached_ms| {
        let at = time(reached_ms);
        let message = format!(
            "{what}. The log is whole up to {at}: restore with --until {at}, or from a later backup. Keep all its files. If the cluster runs, `quorate backup create` into another folder saves what came later"
        );
        Coded::data("BACKUP_DAMAGED", message)
    };
    while let Some(next) = all.next().await {
        let (label, segment, entries) = next.map_err(|it| match it.code {
            "BACKUP_DAMAGED" => broken(&it.message, reached_ms),
            _ => it,
        })?;
        let gap = || {
            broken(&format!("{} lacks a segment before {}", archive.0, label.name()), reached_ms)
        };
        for (slice, entries) in segment.slices.iter().zip(&entries) {
            let points = base.position.get_mut(&slice.tenant);
            let point = points.and_then(|it| it.get_mut(usize::from(slice.partition)));
            let point = point.ok_or_else(gap)?;
            *point = point.followed_by(slice.after, entries).ok_or_else(gap)?;
        }
        if label.is_cut() {
            if base.position != segment.to {
                return Err(gap());
            }
            reached_ms = label.at_ms;
        }
        base.manifest.level = base.manifest.level.max(segment.level);
        base.manifest.files.extend(segment.uploads);
    }
    Ok(())
}

fn too_early(place: &Place, oldest: &str) -> Coded {
    let message = format!("the oldest backup in {place} is of {oldest}; name a later time");
    Coded::data("BACKUP_NOT_FOUND", message)
}
