//! The folder into which one cluster writes its backups and its log. No file in it ever changes.
//!
//! ```text
//! claims/ID                       a node has begun this backup
//! pieces/ID-CONTENT               rows or an upload, which that backup was the first to need
//! backups/ID                      the manifest, which is written last
//! log/CHAIN/HOUR/GOAL-SUM-TIME    a segment: entries that lead to a cut
//! log/CHAIN/HOUR/GOAL-upload-ID   an upload that these entries name
//! ```
//!
//! Ids rise without a clock. The newest manifest alone says which backups are kept. A chain is a run of
//! segments without a gap. Cuts are ordered by the sum of their indexes; a segment that has reached
//! the sum of its goal ends at that cut.

use std::collections::BTreeMap;

use bytes::Bytes;
use raft_store::{Level, LogPoint};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::manifest::{File, Manifest, check_formats};
use super::place::{Place, blocking};
use super::seal::Seal;
use cluster::exit_error::Coded;

pub(super) const CLAIMS: &str = "claims/";
pub(super) const PIECES: &str = "pieces/";
pub(super) const BACKUPS: &str = "backups/";
pub(super) const LOG: &str = "log/";
/// The name of an archive begins with this and its generation.
pub(super) const GENERATION: &str = "generation-";

const NUMBER_DIGITS: usize = 10;
const ID_BYTES: usize = NUMBER_DIGITS + 9;
/// Each hour has a folder, so that a new leader finds the end of the log at once.
const HOUR_MS: u64 = 60 * 60 * 1_000;

/// The last entry of each partition, by tenant.
pub(super) type Position = BTreeMap<String, Vec<LogPoint>>;

/// The folder of one cluster.
pub(super) struct Archive(pub(super) Place);

/// The manifest of a backup in an archive.
#[derive(Serialize, Deserialize)]
pub(super) struct Base {
    pub(super) own: Kept,
    /// The backups that are kept beside it, from the oldest.
    pub(super) earlier: Vec<Kept>,
    pub(super) position: Position,
    pub(super) manifest: Manifest,
}

/// Where a backup stands among the others, and in the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Kept {
    pub(super) id: String,
    pub(super) at_ms: u64,
    pub(super) chain: String,
    pub(super) sum: u64,
}

/// What the name of a segment says. They sort in the order in which they are applied.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Label {
    pub(super) chain: String,
    pub(super) goal: u64,
    pub(super) sum: u64,
    /// The time of its goal.
    pub(super) at_ms: u64,
}

/// The first line of a segment. The entries of its slices follow.
#[derive(Serialize, Deserialize)]
pub(super) struct Segment {
    pub(super) store_format: u32,
    pub(super) level: Level,
    pub(super) to: Position,
    pub(super) slices: Vec<Slice>,
    pub(super) uploads: Vec<File>,
}

/// Entries of one partition.
#[derive(Serialize, Deserialize)]
pub(super) struct Slice {
    pub(super) tenant: String,
    pub(super) partition: u16,
    pub(super) after: LogPoint,
    pub(super) bytes: usize,
}

impl Archive {
    pub(super) fn new(place: Place, key: Option<&str>) -> Self {
        Self(place.sealed(Seal::new(key)))
    }

    /// The ids in a folder, from the oldest.
    pub(super) async fn ids(&self, folder: &str) -> Result<Vec<String>, Coded> {
        let names = self.0.list(folder).await?;
        let names = names.iter().map(|it| it.trim_end_matches('/'));
        Ok(names.filter(|it| id_of(it) == Some(it)).map(str::to_owned).collect())
    }

    pub(super) async fn newest(&self) -> Result<Option<Base>, Coded> {
        let ids = self.ids(BACKUPS).await?;
        let Some(id) = ids.last() else { return Ok(None) };
        let mut base = self.base(id).await?;
        base.earlier.retain(|it| ids.contains(&it.id));
        Ok(Some(base))
    }

    /// Its rows may be too new for this program. An older one must still find the backups before it.
    pub(super) async fn base(&self, id: &str) -> Result<Base, Coded> {
        let name = format!("{BACKUPS}{id}");
        let text = self.0.need(&name).await?;
        let base = blocking(move || serde_json::from_slice::<Base>(&text)).await;
        base.map_err(|_| self.0.damaged(&name, "is no manifest"))
    }

    /// The folders of a chain, from the oldest.
    pub(super) async fn hours(&self, chain: &str) -> Result<Vec<String>, Coded> {
        let folder = format!("{LOG}{chain}/");
        let names = self.0.list(&folder).await?.into_iter().filter(|it| it.ends_with('/'));
        Ok(names.map(|it| format!("{folder}{it}")).collect())
    }

    /// The segments in one of those folders.
    pub(super) async fn labels(&self, chain: &str, hour: &str) -> Result<Vec<Label>, Coded> {
        Ok(self.0.list(hour).await?.iter().filter_map(|it| Label::of(chain, it)).collect())
    }

    /// A segment, and the entries of each of its slices.
    pub(super) async fn segment(&self, label: &Label) -> Result<(Segment, Vec<Bytes>), Coded> {
        let name = label.name();
        let (mut rest, damaged) =
            (self.0.need(&name).await?, || self.0.damaged(&name, "is no segment"));
        let line = rest.iter().position(|it| *it == b'\n').ok_or_else(damaged)?;
        let segment: Segment =
            serde_json::from_slice(&rest.split_to(line + 1)).map_err(|_| damaged())?;
        check_formats(segment.store_format, segment.level)?;
        let mut next = |it: &Slice| (it.bytes <= rest.len()).then(|| rest.split_to(it.bytes));
        let entries: Option<_> = segment.slices.iter().map(&mut next).collect();
        Ok((segment, entries.ok_or_else(damaged)?))
    }
}

impl Label {
    fn of(chain: &str, file: &str) -> Option<Self> {
        let numbers: Option<Vec<u64>> = file.split('-').map(|it| it.parse().ok()).collect();
        let [goal, sum, at_ms] = numbers?.try_into().ok()?;
        Some(Self { chain: chain.to_owned(), goal, sum, at_ms })
    }

    /// True if its segment ends at a cut.
    pub(super) fn is_cut(&self) -> bool {
        self.sum == self.goal
    }

    /// The beginning of the names of all files that lead to its goal.
    pub(super) fn prefix(&self) -> String {
        format!("{LOG}{}/{:07}/{:020}-", self.chain, self.at_ms / HOUR_MS, self.goal)
    }

    pub(super) fn name(&self) -> String {
        format!("{}{:020}-{}", self.prefix(), self.sum, self.at_ms)
    }
}

pub(super) fn sum(position: &Position) -> u64 {
    position.values().flatten().map(|it| it.index).sum()
}

/// The id with which a name begins.
pub(super) fn id_of(name: &str) -> Option<&str> {
    let id = name.get(..ID_BYTES)?;
    let (number, random) = id.split_once('-')?;
    let is_number = number.len() == NUMBER_DIGITS && number.bytes().all(|it| it.is_ascii_digit());
    (is_number && random.bytes().all(|it| it.is_ascii_hexdigit())).then_some(id)
}

/// An id behind this one. Two nodes that make one at the same time get different ones.
pub(super) fn id_after(highest: Option<&String>) -> String {
    let number = highest.and_then(|it| it.get(..NUMBER_DIGITS)?.parse::<u64>().ok());
    format!("{:0NUMBER_DIGITS$}-{:08x}", number.unwrap_or(0) + 1, Uuid::new_v4().as_fields().0)
}

/// A time as `--until` takes it.
pub(super) fn time(at_ms: u64) -> String {
    jiff::Timestamp::from_millisecond(at_ms.cast_signed()).unwrap_or_default().to_string()
}
