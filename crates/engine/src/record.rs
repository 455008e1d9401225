//! The entries of the replicated log, and the answers to applying them.

pub(crate) mod kept;
pub(crate) mod process_draft;
pub(crate) mod draft_book;
pub(crate) mod agreement;
pub(crate) mod switch;
pub(crate) mod import;
pub(crate) mod stored_family;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::command::DefinitionRef;
use crate::directory::DirectoryChange;
use crate::event::Event;
use crate::key::{Key, Millis};
use crate::mailbox::{MailboxBatch, StartRow};

/// Most bytes of a record. A larger one is refused before it is proposed, because every node must
/// be able to read the log for ever. The other limits are chosen so that everything they allow fits
/// into a record.
pub const RECORD_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Most bytes of a stored instance. A command that would make it larger is refused.
pub const INSTANCE_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Number of bytes that a value has when it is stored, without encoding it.
///
/// # Panics
/// If a type can't be encoded at all, which its first test shows.
#[must_use]
pub fn stored_bytes(value: &impl Serialize) -> usize {
    let mut counted = bincode::enc::write::SizeWriter::default();
    bincode::serde::encode_into_writer(value, &mut counted, bincode::config::standard())
        .expect("plain data has an encoding");
    counted.bytes_written
}

/// One decision on a partition's log. Records that are proposed together share an entry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Record {
    /// A step of one instance.
    Batch(Batch),
    /// Versions of definitions, decided by partition 0 and copied to every partition.
    Deploy(Deploy),
    /// Partition 0 only: every partition has these versions.
    Distributed {
        /// Definition keys and versions.
        definitions: Vec<(String, u32)>,
    },
    /// Messages, signals and schedules of the partition.
    Mailbox(MailboxBatch),
    /// A change of the directory, decided by partition 0 and copied to every partition in the order
    /// of revisions.
    Directory(DirectoryChange),
    /// Partition 0 only: every partition has the directory's changes up to a revision.
    DirectoryDistributed {
        /// The revision.
        revision: u64,
    },
    /// The complete reply to a request whose effects in its family were not known before.
    Replied(Replied),
    /// Removes a finished instance whose time is over, or the next part of a long history.
    Remove(Finished),
    /// Partition 0 only: a change of the order with this id.
    Order(Uuid, crate::OrderChange),
    /// A change of tokens, roles, passwords, holds or the audit. Only partition 0 has them.
    Access(AccessChange),
    /// Partition 0 only: a change of uploads, preferences or the drafts of processes.
    Kept(crate::KeptChange),
    /// Partition 0 only: draws the next number of a series. The revision in the answer is its count.
    Number(NumberSeries),
    /// A part of an import.
    Import(crate::ImportChange),
    /// The rules of the company. They are decided and copied like a change of the directory.
    Rules(crate::RulesChange),
    /// Partition 0 only: a change of the directory with the rows about access that belong to it. Both are made,
    /// or neither.
    DirectoryWithRows(DirectoryChange, AccessChange),
    /// A step in the growth of a cluster.
    Growth(GrowthChange),
}

/// What is written when a cluster spreads its partitions, or gets more partitions or tenants.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum GrowthChange {
    /// Partition 0 only: replaces a document that the nodes read, unless another change came first.
    Document {
        /// Which one.
        name: String,
        /// One more than before.
        revision: u64,
        /// Its content.
        json: String,
    },
    /// The numbers of partitions that the cluster has had, oldest first. The list only gets longer.
    Counts(Vec<u16>),
    /// A piece of the whole directory, for a partition that has none yet. The last piece puts all in place.
    Directory {
        /// The revision of the directory.
        revision: u64,
        /// The number of this piece, from 0.
        number: u64,
        /// The number of all pieces.
        count: u64,
        /// Its rows, in the form of the store.
        #[serde(with = "serde_bytes")]
        rows: Vec<u8>,
    },
}

impl GrowthChange {
    /// The level of these records.
    pub const LEVEL: u32 = 2;
}

/// The request numbers with one beginning. They share a counter, whichever process they are for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NumberSeries {
    /// What stands before the counter, with the date filled in.
    pub beginning: String,
    /// The counter is filled with zeros up to so many digits.
    pub digits: u8,
}

impl NumberSeries {
    /// The level of the record that draws a number.
    pub const LEVEL: u32 = 2;

    /// The number with this count. A count with more digits makes it longer.
    #[must_use]
    pub fn number(&self, count: u64) -> String {
        format!("{}{count:0digits$}", self.beginning, digits = usize::from(self.digits))
    }
}

/// A finished instance that has nothing left to deliver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finished {
    /// Its definition.
    pub definition: DefinitionRef,
    /// When it got its outcome.
    pub at: Millis,
    /// The instance.
    pub instance: Key,
    /// Its revision. It is removed only if it still has this one.
    pub revision: u64,
    /// The root of its family, if another instance called it.
    pub root: Option<Key>,
}

/// A step of one instance. Its facts are only written if the instance has not changed since.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Batch {
    /// The instance.
    pub instance: Key,
    /// Revision the step was decided on; 0 for a start.
    pub base_revision: u64,
    /// Time of the decision, from the leader.
    pub now: Millis,
    /// The facts, in order. If there are none, only the request is stored.
    pub events: Vec<Event>,
    /// The caller's request, so that a repeat gets the first reply.
    pub request: Option<Request>,
    /// Digest of the start's payload. Set if the batch starts an instance with a business key.
    pub start_digest: Option<Digest>,
}

/// Digest of a payload: a UUIDv5 over its canonical encoding.
pub type Digest = Uuid;

/// The request id of a caller, with its command and reply.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Request {
    /// Id that the caller chose.
    pub id: Uuid,
    /// Digest of the command. It shows if another command comes under the same id.
    pub digest: Digest,
    /// The encoded reply.
    #[serde(with = "serde_bytes")]
    pub reply: Vec<u8>,
    /// How long a repeat is noticed. The leader decides this, so that all replicas remove the same
    /// rows.
    pub kept_ms: u64,
}

/// A request that was carried out, as it is stored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FirstReply {
    /// Digest of the command that was carried out.
    pub digest: Digest,
    /// The encoded reply.
    #[serde(with = "serde_bytes")]
    pub reply: Vec<u8>,
    /// Index of the record with the reply. The reply is true at this position.
    pub index: u64,
}

/// A reply that replaces an earlier one to the same request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replied {
    /// The request.
    pub id: Uuid,
    /// Index of the reply that it replaces. If that was replaced before, this one comes too late.
    pub follows: u64,
    /// The encoded reply.
    #[serde(with = "serde_bytes")]
    pub reply: Vec<u8>,
}

/// New versions of definitions.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Deploy {
    /// When they were deployed.
    pub now: Millis,
    /// Their files, each once, by the digest of its bytes.
    #[serde(with = "whole_files")]
    pub files: BTreeMap<Digest, Vec<u8>>,
    /// The versions. All or none are stored. Versions that exist already are not changed.
    pub definitions: Vec<DefinitionRow>,
}

/// Encodes each file in one piece. Serde would go through it byte by byte.
mod whole_files {
    use serde::{Deserialize as _, Deserializer, Serializer};
    use serde_bytes::{ByteBuf, Bytes};

    use super::{BTreeMap, Digest};

    type Files<T = Vec<u8>> = BTreeMap<Digest, T>;

    pub(super) fn serialize<S: Serializer>(files: &Files, to: S) -> Result<S::Ok, S::Error> {
        to.collect_map(files.iter().map(|(digest, file)| (digest, Bytes::new(file))))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Files, D::Error> {
        let files = Files::<ByteBuf>::deserialize(from)?;
        Ok(files.into_iter().map(|(digest, file)| (digest, file.into_vec())).collect())
    }
}

/// A stored version of a definition. A file may have many definitions, and is stored once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DefinitionRow {
    /// Definition key.
    pub key: String,
    /// Version, from 1.
    pub version: u32,
    /// Name for display.
    pub name: Option<String>,
    /// Name of the file that it was deployed in.
    pub resource: String,
    /// Digest of the file, under which the file is stored.
    pub digest: Digest,
    /// When it was deployed.
    pub deployed_at: Millis,
    /// Tag that call activities and business rule tasks may bind to.
    pub version_tag: Option<String>,
    /// Events that start instances of it.
    pub starts: Vec<StartRow>,
}

/// The answer to applying a record. It is the same on every replica.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Applied {
    /// It was written. The instance has this revision; 0 for records that are not a batch.
    Done {
        /// The revision after.
        revision: u64,
    },
    /// Nothing was written, because the instance has another revision.
    Stale {
        /// The revision found.
        revision: u64,
    },
    /// Nothing was written, because the business key belongs to this instance.
    KeyTaken {
        /// The instance that has it.
        instance: Key,
        /// Digest of the payload it was started with.
        digest: Digest,
    },
    /// Nothing was written, because the request was carried out before.
    Repeated(FirstReply),
}

/// What a node has decided about access. The store does not look into it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessChange {
    /// A repeat under this id changes nothing.
    pub id: Uuid,
    /// Rows by name. None removes a row.
    pub rows: Vec<(String, Option<Vec<u8>>)>,
    /// An entry for the end of the audit.
    pub audit: Option<Vec<u8>>,
}

impl AccessChange {
    /// The level of the record that has it together with a change of the directory.
    pub const WITH_DIRECTORY_LEVEL: u32 = 2;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_size_is_that_of_the_bytes() {
        let value = (7_u64, "four", vec![1_u32, 70_000]);
        let bytes = bincode::serde::encode_to_vec(value.clone(), bincode::config::standard());
        assert_eq!(stored_bytes(&value), bytes.unwrap().len());
    }
}
