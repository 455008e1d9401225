//! The manifest of a backup: what it is of, and the checksum of each file. Nothing is used before it is checked here.

use access::secret::{fingerprint, hex};
use bytes::Bytes;
use engine::Partition;
use futures::{Stream, StreamExt, TryStreamExt, stream};
use raft_store::{Level, Release};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::place::{Place, TRANSFERS_MAX};
use cluster::exit_error::Coded;

/// The file that is written first.
pub(super) const BEGUN: &str = "begun";
/// The file that is written last.
pub(super) const MANIFEST: &str = "backup.json";
/// Version of the layout of a backup. Newer ones are refused.
const FORMAT: u64 = 1;

/// What a backup consists of.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Manifest {
    pub(super) id: Uuid,
    pub(super) cluster: String,
    pub(super) generation: u64,
    pub(super) taken_at: String,
    /// Version of the program that took it.
    pub(super) version: String,
    pub(super) store_format: u32,
    /// The highest level of any partition.
    pub(super) level: Level,
    pub(super) tenants: Vec<Tenant>,
    /// Uploads that S3 had lost.
    pub(super) lost_objects: Vec<String>,
    pub(super) files: Vec<File>,
    /// Set if it was read from the folder of a stopped node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) stopped: Option<Stopped>,
    /// The folders below `created` that have the backups of created tenants.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) created: Vec<String>,
}

/// The stopped node that a backup was read from.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Stopped {
    pub(super) node: u64,
    /// Entries of its logs that it did not know to be committed.
    pub(super) entries_left_out: u64,
}

/// A tenant. That of the server itself has no name.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Tenant {
    pub(super) name: String,
    /// For each partition, the last index that the backup contains.
    pub(super) indexes: Vec<u64>,
    /// The number of partitions at its founding, if some were added since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) founded_with: Option<u16>,
}

/// A file with rows of a partition, or with an upload that S3 keeps.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct File {
    pub(super) name: String,
    pub(super) tenant: String,
    pub(super) partition: u32,
    /// The name of the upload in its bucket.
    pub(super) object: Option<String>,
    pub(super) bytes: u64,
    pub(super) sha256: String,
}

/// Refuses rows and entries that this program can't read.
pub(super) fn check_formats(store_format: u32, level: Level) -> Result<(), Coded> {
    is_known("store format", store_format.into(), raft_store::FORMAT_VERSION.into())?;
    is_known("level", level.into(), Release::this().level.into())
}

pub(super) fn sha256(content: impl AsRef<[u8]>) -> String {
    hex(&fingerprint(content))
}

impl Tenant {
    pub(super) fn of(config: &cluster::config::Config, indexes: Vec<u64>) -> Self {
        Self {
            name: config.source.tenant.clone(),
            founded_with: config.cluster.founded_with(indexes.len()),
            indexes,
        }
    }

    /// What `cluster.partitions` has to be.
    pub(super) fn partitions(&self) -> u16 {
        self.founded_with.unwrap_or(self.indexes.len() as u16)
    }
}

impl Manifest {
    /// Writes it, with a checksum of its own. From then on the backup counts as whole.
    pub(super) async fn write(&self, place: &Place) -> Result<(), Coded> {
        let content = json!(self);
        let sha256 = sha256(content.to_string());
        let all = json!({"quorate_backup": FORMAT, "sha256": sha256, "content": content});
        place.write(MANIFEST, format!("{all:#}\n").into()).await
    }

    /// Reads every file back, and only then writes it.
    pub(super) async fn finish(&self, place: &Place) -> Result<(), Coded> {
        self.check(place).await?;
        self.write(place).await
    }

    /// Reads it, if it is whole and this program knows its formats.
    pub(super) async fn read(place: &Place) -> Result<Self, Coded> {
        let Some(text) = place.read(MANIFEST).await? else {
            return Err(if place.read(BEGUN).await?.is_some() {
                let what = "was begun and is not finished; use another one";
                Coded::data("BACKUP_INCOMPLETE", format!("the backup in {place} {what}"))
            } else {
                let what = "name the folder that `quorate backup create` has written, or a backup.place with a finished backup";
                Coded::data("BACKUP_NOT_FOUND", format!("{place} has no {MANIFEST}; {what}"))
            });
        };
        let mut all: Value =
            serde_json::from_slice(&text).map_err(|_| place.damaged(MANIFEST, "is no JSON"))?;
        let Some(format) = all["quorate_backup"].as_u64() else {
            let message = format!("{place} is no backup of Quorate; name another folder");
            return Err(Coded::data("BACKUP_FOREIGN", message));
        };
        is_known("format", format, FORMAT)?;
        let content = all["content"].take();
        let is_whole = all["sha256"] == sha256(content.to_string());
        let manifest = serde_json::from_value::<Self>(content).ok().filter(|_| is_whole);
        let manifest = manifest.ok_or_else(|| place.damaged(MANIFEST, "has changed"))?;
        check_formats(manifest.store_format, manifest.level).map(|()| manifest)
    }

    /// Reads and checks every file.
    pub(super) async fn check(&self, place: &Place) -> Result<(), Coded> {
        self.contents(place, |_| true).try_for_each(|_| std::future::ready(Ok(()))).await
    }

    /// Each wanted file with its checked content, in order.
    pub(super) fn contents<'a>(
        &'a self,
        place: &'a Place,
        is_wanted: impl Fn(&File) -> bool,
    ) -> impl Stream<Item = Result<(&'a File, Bytes), Coded>> {
        let read = move |file: &'a File| async move { file.read(place).await.map(|it| (file, it)) };
        stream::iter(self.files.iter().filter(move |it| is_wanted(it)))
            .map(read)
            .buffered(TRANSFERS_MAX)
    }

    /// Bytes of all files.
    pub(super) fn bytes(&self) -> u64 {
        self.files.iter().map(|file| file.bytes).sum()
    }

    /// What it is of, for people.
    pub(super) fn summary(&self) -> String {
        let Self { cluster, generation, taken_at, .. } = self;
        let partitions: usize = self.tenants.iter().map(|it| it.indexes.len()).sum();
        let mut text = format!(
            "cluster {cluster}, generation {generation}, at {taken_at}; {} tenant(s), {partitions} partition(s), {} bytes in {} file(s)",
            self.tenants.len(),
            self.bytes(),
            self.files.len()
        );
        for tenant in self.tenants.iter().filter(|it| !it.name.is_empty()) {
            text += &format!("\nit has the tenant {}", tenant.name);
        }
        if !self.created.is_empty() {
            text += &format!("\nit has {} created tenant(s)", self.created.len());
        }
        if let Some(Stopped { node, entries_left_out }) = self.stopped {
            text += &format!(
                "\nwarning: it has only the tenants of the stopped node {node}, and what that knew to be committed, without {entries_left_out} later entries of its logs; these may have been acknowledged, so keep all data folders; if that node lagged, its partitions may not fit together"
            );
        }
        for name in &self.lost_objects {
            text += &format!("\nwarning: it lacks the upload {name}, which the bucket had lost");
        }
        text
    }
}

impl File {
    async fn read(&self, place: &Place) -> Result<Bytes, Coded> {
        let damaged = |what| place.damaged(&self.name, what);
        let content = place.need(&self.name).await?;
        if sha256(&content) != self.sha256 {
            return Err(damaged("does not match its checksum"));
        }
        let has_rows = |number| raft_store::is_piece_of(Partition(number), &content);
        if self.object.is_none() && !u16::try_from(self.partition).is_ok_and(has_rows) {
            return Err(damaged("does not hold rows of its partition"));
        }
        Ok(content)
    }
}

fn is_known(what: &str, found: u64, known: u64) -> Result<(), Coded> {
    let message = format!(
        "the backup has {what} {found}, this program reads up to {known}; use the newer program"
    );
    if found <= known { Ok(()) } else { Err(Coded::data("BACKUP_TOO_NEW", message)) }
}
