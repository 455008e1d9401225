//! The requests of an import, and their answers.

use std::collections::BTreeSet;
use std::sync::Arc;

use engine::mailbox::{Address, ScheduleRow};
use engine::{Current, Digest, Key, Millis, OutcomeClass, Partition, Variables, Warning};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::Finding;

/// A part of an import. Each may be repeated.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ImportAsk {
    /// Deploy old versions (partition 0 only).
    Files(FilesAsk),
    /// Write families.
    Families(FamiliesAsk),
    /// Raise the counters of request numbers (partition 0 only).
    Counters(Vec<(String, u64)>),
}

impl ImportAsk {
    /// The partition that carries it out.
    #[must_use]
    pub fn partition(&self) -> Partition {
        match self {
            Self::Files(_) | Self::Counters(_) => Partition(0),
            Self::Families(asked) => asked.partition,
        }
    }
}

/// The version here on which the instances of an old version run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OldVersion {
    /// Definition key.
    pub key: String,
    /// The old version. None stands for all.
    pub version: Option<u32>,
    /// The version here, or why its file was refused.
    pub here: Result<u32, String>,
    /// [`ArrivingFile::digest`]. None if the caller has chosen the version.
    pub digest: Option<Digest>,
}

impl OldVersion {
    /// The first entry that is about an old version.
    #[must_use]
    pub fn find<'a>(all: &'a [Self], key: &str, version: u32) -> Option<&'a Self> {
        all.iter().find(|it| it.key == key && it.version.is_none_or(|it| it == version))
    }
}

/// Files to deploy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FilesAsk {
    /// The files, oldest first.
    pub files: Vec<ArrivingFile>,
    /// What earlier files of the import have become.
    pub versions: Vec<OldVersion>,
    /// Only say what would happen.
    pub dry_run: bool,
}

/// A file of an import.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArrivingFile {
    /// Its name.
    pub name: String,
    /// Its bytes.
    #[serde(with = "serde_bytes")]
    pub content: Vec<u8>,
    /// The definitions to deploy. If there are none, all of the file are, each as its next old version.
    pub definitions: Vec<ArrivingDefinition>,
    /// When it was deployed in the source.
    pub deployed_at: Option<Millis>,
    /// True if its processes take any word as a decision, as in release 0.1.0.
    pub has_free_words: bool,
    /// True if it is as Quorate stores it, with the forms that it links.
    pub is_as_stored: bool,
}

/// An old version in a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ArrivingDefinition {
    /// Definition key, or the id of a decision or form.
    pub key: String,
    /// The old version.
    pub version: u32,
    /// The state of its switch, if the source says it.
    #[serde(default)]
    pub switched_off: Option<bool>,
}

/// What became of a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileArrival {
    /// Its definitions.
    pub versions: Vec<OldVersion>,
    /// True if one of them is new here.
    pub is_new: bool,
    /// Why it was not deployed.
    pub refusal: Option<Warning>,
    /// What the deployment check has found.
    pub findings: Vec<Finding>,
    /// What it does to processes that are in use.
    pub notices: Vec<Warning>,
}

/// Families for one partition.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FamiliesAsk {
    /// The partition.
    pub partition: Partition,
    /// The system that they come from.
    pub source: String,
    /// Who imports them.
    pub by: String,
    /// What the files of the import have become.
    pub versions: Vec<OldVersion>,
    /// The highest sequence number of the source in this partition, if it has keys like ours; else 0.
    pub last_sequence: u64,
    /// The families.
    pub families: Vec<ArrivingFamily>,
}

/// An instance of an import, with those that it has called.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArrivingFamily {
    /// Its old id.
    pub id: String,
    /// Digest of its line.
    pub digest: Digest,
    /// What becomes its facts.
    pub content: FamilyContent,
}

/// What the facts of a family are made of.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum FamilyContent {
    /// An [`engine::transfer::InstanceLine`] as JSON, which is replayed.
    Readable(String),
    /// An encoded [`engine::StoredFamily`].
    Stored(#[serde(with = "serde_bytes")] Vec<u8>),
}

/// What became of a family.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum FamilyArrival {
    /// It was written.
    Arrived {
        /// Its instances, the root first.
        members: Vec<ArrivedInstance>,
        /// What goes differently from now on.
        notices: Vec<Warning>,
    },
    /// One of its old ids was imported before.
    Before {
        /// The instance that it became.
        instance: Key,
        /// Digest of that line.
        digest: Digest,
    },
    /// It can't be imported.
    Refused(Warning),
}

/// An instance after its import.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ArrivedInstance {
    /// Its old id.
    pub id: String,
    /// Its key.
    pub key: Key,
    /// How it has finished, if it has.
    pub outcome: Option<OutcomeClass>,
    /// Where it waits.
    pub current: Vec<Current>,
}

/// Something that the mailbox of another cluster has kept. Under its id it is taken only once.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum MailArrival {
    /// A kept message.
    Message(Uuid, ArrivingMessage),
    /// The next times of the timer starts of a version here.
    Timers(Uuid, ScheduleRow),
    /// Requests that were carried out.
    Requests {
        /// The source of their instances.
        source: String,
        /// Id, digest and first reply of each.
        requests: Vec<(Uuid, Digest, Vec<u8>)>,
    },
}

/// A kept message.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ArrivingMessage {
    /// Its address.
    pub at: Address,
    /// The publisher's id.
    pub message_id: Option<String>,
    /// Its variables.
    pub variables: Variables,
    /// The end of its time to live. None if it is only for those who wait already.
    pub until: Option<Millis>,
    /// Definitions that have had it.
    pub taken: BTreeSet<Arc<str>>,
}

/// A notice, or the reason for a refusal.
pub(crate) fn told(code: &str, message: String) -> Warning {
    Warning { code: code.to_owned(), message, node: None }
}
