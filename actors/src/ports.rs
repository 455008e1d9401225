//! The world as the actors see it. `node` implements these traits; tests have fakes.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::Receiver;
use engine::mailbox::{Address, ScheduleRow, Shelf, SignalRow};
use engine::{
    Applied, Attempted, Batch, DefinitionRow, Digest, Directory, DirectoryChange, Dispatch,
    DispatchLane, FirstReply, Instance, Key, Millis, Partition, Record, Request, Variables,
};
use futures::future::BoxFuture;

use crate::models::Models;
use crate::request::{Answer, Ask, Failure, Install};

/// The replicated log of one partition, as the leader of one term uses it.
///
/// An implementation belongs to one leadership. Once that has ended, it answers
/// [`ProposeError::NotLeader`], even if this node leads again in a later term.
pub trait Log: Send + Sync + 'static {
    /// Makes a record durable on a majority and applies it here.
    ///
    /// # Errors
    /// With [`ProposeError::Unknown`] the record may still be applied.
    fn propose(&self, record: Record) -> BoxFuture<'_, Result<Committed, ProposeError>>;

    /// Waits until reads of [`Store`] see every record that was acknowledged before the call.
    /// Returns the position reached.
    ///
    /// # Errors
    /// If this node can't prove that it leads.
    fn barrier(&self) -> BoxFuture<'_, Result<u64, ProposeError>>;

    /// The digest with which release 65b7468 would have written this command, if it knew the command.
    fn earlier_digest(&self, _instance: Key, _command: &engine::Command) -> Option<engine::Digest> {
        None
    }
}

/// A record that a majority has and that is applied here.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Committed {
    /// What applying it answered.
    pub applied: Applied,
    /// Its index in the partition's log.
    pub position: u64,
}

/// Why a proposal was not acknowledged.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// Nothing was written; another node leads.
    #[error("this node does not lead the partition")]
    NotLeader {
        /// The leader, if one is known.
        leader: Option<u64>,
    },
    /// Nothing was written, because no node could read a record of this size.
    #[error("the record has {bytes} bytes, the limit is {bytes_max}")]
    TooLarge {
        /// Its size.
        bytes: usize,
        /// The largest allowed size.
        bytes_max: usize,
    },
    /// Nothing was written, because the record could not be read back.
    #[error("the record can't be read back: {0}")]
    NotStorable(String),
    /// Nothing was written, because some node may be too old to read the record.
    #[error("the record needs level {needed}, the partition is at level {level}")]
    LevelTooLow {
        /// Level of the record.
        needed: u32,
        /// Level of the partition.
        level: u32,
    },
    /// The record may still be applied later, or not.
    #[error("the outcome is unknown: {0}")]
    Unknown(String),
}

/// The committed state of one partition. Reads are synchronous and short, because they come from
/// memory or the page cache.
pub trait Store: Send + Sync + 'static {
    /// The level, which says what may be written.
    fn level(&self) -> Result<u32, StoreError>;
    /// The numbers of partitions that the cluster has had, oldest first. Empty until it grows.
    fn partition_counts(&self) -> Result<Vec<u16>, StoreError> {
        Ok(Vec::new())
    }
    /// An instance.
    fn instance(&self, key: Key) -> Result<Option<Instance>, StoreError>;
    /// A version of a definition.
    fn definition(&self, key: &str, version: u32) -> Result<Option<DefinitionRow>, StoreError>;
    /// The file that contains definitions, by the digest of its bytes.
    fn file(&self, digest: Digest) -> Result<Option<Vec<u8>>, StoreError>;
    /// The newest version of a definition.
    fn latest(&self, key: &str) -> Result<Option<u32>, StoreError>;
    /// The directory. This is cheap while it does not change.
    fn directory(&self) -> Result<Arc<Directory>, StoreError>;
    /// Definitions and changes of the directory that some partitions may not have yet. Partition 0
    /// only.
    fn undistributed(&self) -> Result<Vec<Shared>, StoreError>;
    /// A change of the directory that some partitions may not have yet.
    fn directory_change(&self, revision: u64) -> Result<Option<DirectoryChange>, StoreError>;
    /// The newest instance that was started with a business key.
    fn business_key(&self, definition: &str, key: &str) -> Result<Option<KeyHolder>, StoreError>;

    /// The instance that had this id in a source, if it was imported.
    fn imported(&self, source: &str, id: &str) -> Result<Option<engine::OldName>, StoreError>;
    /// True if a sequence number was set aside for the instances of a source.
    fn is_reserved(&self, source: &str, sequence: u64) -> Result<bool, StoreError>;

    /// The instance of a start that waits for its pre-events.
    fn proposed(&self, proposal: uuid::Uuid) -> Result<Option<Key>, StoreError>;

    /// A dispatch, and its request. The request is not older than the dispatch.
    fn dispatch(&self, key: Key) -> Result<Option<(Dispatch, String)>, StoreError>;

    /// The first dispatches of every lane that can be called.
    fn calling(&self, count_max: usize) -> Result<Vec<(DispatchLane, Vec<Key>)>, StoreError>;

    /// A request that was carried out.
    fn request(&self, id: uuid::Uuid) -> Result<Option<FirstReply>, StoreError>;
    /// Highest instance sequence number in use; 0 if none.
    fn last_sequence(&self) -> Result<u64, StoreError>;
    /// Everything that is due at or before `until`, oldest first.
    fn due(&self, until: Millis, count_max: usize) -> Result<Vec<Due>, StoreError>;
    /// The next due time.
    fn next_due(&self) -> Result<Option<Millis>, StoreError>;
    /// Jobs of a type that can be leased, after `after`: by priority, then in order of creation.
    fn offered(
        &self,
        job_type: &str,
        after: Option<JobOffer>,
        count_max: usize,
    ) -> Result<Vec<JobOffer>, StoreError>;
    /// Newest versions of definitions in the order of keys, after `after`.
    fn newest(
        &self,
        after: Option<&str>,
        count_max: usize,
    ) -> Result<Vec<DefinitionRow>, StoreError>;
    /// Versions of a definition, newest first.
    fn versions(&self, key: &str, count_max: usize) -> Result<Vec<DefinitionRow>, StoreError>;
    /// Parcels that are not delivered, after `after`. Each comes after the key of its sender's
    /// family, sorted by both.
    fn parcels(&self, after: (Key, Key), count_max: usize) -> Result<Vec<(Key, Key)>, StoreError>;
    /// How many called instances run in the family of `root`.
    fn family(&self, root: Key) -> Result<u32, StoreError>;
    /// Subscriptions to a signal in the order of keys, after `after`, with the time since when each
    /// waits.
    fn signal_subscriptions(
        &self,
        name: &str,
        after: Option<Key>,
        count_max: usize,
    ) -> Result<Vec<(Key, Millis)>, StoreError>;
    /// Revision of the mailbox and the last number it gave out.
    fn mailbox(&self) -> Result<(u64, u64), StoreError>;
    /// What is at an address: subscriptions that wait and messages that are kept.
    fn shelf(&self, at: &Address) -> Result<Shelf, StoreError>;
    /// The variables of a kept message.
    fn mail_variables(&self, number: u64) -> Result<Option<Variables>, StoreError>;
    /// Messages that are being delivered, by number, after `after`.
    fn open_mails(&self, after: u64, count_max: usize) -> Result<Vec<(u64, Address)>, StoreError>;
    /// The times at which messages expire, soonest first, each with its address.
    fn mail_deadlines(&self, count_max: usize) -> Result<Vec<(Millis, Address)>, StoreError>;
    /// Signals that are being delivered to the partition's instances, oldest first.
    fn signals(&self, count_max: usize) -> Result<Vec<SignalRow>, StoreError>;
    /// When timer start events fire, in the order of definition keys, after `after`.
    fn schedules(
        &self,
        after: Option<&str>,
        count_max: usize,
    ) -> Result<Vec<ScheduleRow>, StoreError>;
}

/// Priority and key of a job that can be leased.
pub type JobOffer = (i64, Key);

/// The newest instance of a business key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyHolder {
    /// The instance.
    pub instance: Key,
    /// Digest of its start.
    pub digest: Digest,
    /// Its last generation, if it has given the key back.
    pub freed: Option<u32>,
    /// Instances of the key that were withdrawn, with the digests of their starts.
    pub withdrawn: Vec<(Key, Digest)>,
}

/// The endpoints of this node.
pub trait Outside: Send + Sync + 'static {
    /// The names of all endpoints, each with whether it can answer. A broker can't.
    fn endpoints(&self) -> BTreeMap<String, bool>;

    /// True if HTTP tasks with this job type are left to workers.
    fn leaves_to_workers(&self, _job_type: &str) -> bool {
        false
    }

    /// The name of the tenant. That of the server itself has none.
    fn tenant(&self) -> Option<&str> {
        None
    }

    /// The endpoints that bring notices to people, each with the name of its channel.
    fn channels(&self) -> Vec<(String, &'static str)> {
        Vec::new()
    }
    /// Most calls that may be under way to a receiver.
    fn calls_max(&self, receiver: &Receiver) -> usize;

    /// Waits until a receiver wants the next call: it may have a rate, or have asked for a rest.
    fn turn<'a>(&'a self, _receiver: &'a Receiver) -> BoxFuture<'a, ()> {
        Box::pin(async {})
    }

    /// Makes one attempt at the dispatch with this key. It always ends.
    fn call<'a>(
        &'a self,
        key: Key,
        dispatch: &'a Dispatch,
        request: String,
    ) -> BoxFuture<'a, Attempted>;
}

/// Something that every partition has a copy of. The order is the order in which a partition gets
/// them.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Shared {
    /// A version of a definition.
    Definition {
        /// Definition key.
        key: String,
        /// Version.
        version: u32,
    },
    /// A change of the directory.
    Directory {
        /// The revision that it leads to.
        revision: u64,
    },
}

/// Something with a due time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Due {
    /// When it is due.
    pub at: Millis,
    /// The timer, job or loop.
    pub key: Key,
    /// What it is.
    pub kind: DueKind,
}

/// What can be due.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DueKind {
    /// A timer fires.
    Timer,
    /// A job's lease or retry wait ends.
    Job,
    /// A paused loop goes on.
    Loop,
}

/// The store could not be read; the node is about to stop.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("read state: {0}")]
pub struct StoreError(pub String);

/// The time for all decisions of partitions. Decisions can't be undone: messages expire and timers
/// fire. So this time must not run ahead of the real time when a clock is wrong.
pub trait Clock: Send + Sync + 'static {
    /// The present time. It is never earlier than before, unless an earlier time was wrong by much.
    fn now(&self) -> Millis;
}

/// The other partitions of the cluster.
pub trait Peers: Send + Sync + 'static {
    /// Number of the partitions that the cluster was founded with. Messages have their homes in these.
    fn partitions(&self) -> u16;
    /// Number of all partitions, with those that are being added. On partition 0 it is never out of date.
    ///
    /// # Errors
    /// If this node can't read its copy of partition 0.
    fn planned_partitions(&self) -> Result<u16, StoreError> {
        Ok(self.partitions())
    }
    /// Number of the partitions that may have had an instance when this was called.
    ///
    /// # Errors
    /// If partition 0 has no leader that can be reached.
    fn open_partitions(&self) -> BoxFuture<'_, Result<u16, Failure>> {
        Box::pin(async { Ok(self.partitions()) })
    }
    /// Sends a decision of partition 0 to the leader of another partition. Returns once that
    /// partition has it.
    ///
    /// # Errors
    /// A text for the log. The caller tries again.
    fn install(&self, partition: Partition, install: Install) -> BoxFuture<'_, Result<(), String>>;
    /// Sends a request to the leader of any partition, including this one.
    ///
    /// # Errors
    /// As for [`crate::PartitionHandle::ask`]. If the outcome is unknown, the caller repeats the
    /// request.
    fn ask(&self, partition: Partition, ask: Ask) -> BoxFuture<'_, Result<Answer, Failure>>;
}

/// Everything outside that the actors of one partition use.
#[derive(Clone)]
pub struct Ports {
    /// Log.
    pub log: Arc<dyn Log>,
    /// State.
    pub store: Arc<dyn Store>,
    /// Time.
    pub clock: Arc<dyn Clock>,
    /// Other partitions.
    pub peers: Arc<dyn Peers>,
    /// Endpoints.
    pub outside: Arc<dyn Outside>,
    /// Compiled files. All partitions of a node share them, because they have the same files.
    pub models: Arc<Models>,
}

/// Moves the facts of a step into a log record.
#[must_use]
pub fn record_of(
    step: &mut engine::Step,
    now: Millis,
    request: Option<Request>,
    start_digest: Option<Digest>,
) -> Record {
    Record::Batch(Batch {
        instance: step.after.key(),
        base_revision: step.base_revision,
        now,
        events: std::mem::take(&mut step.events),
        request,
        start_digest,
    })
}
