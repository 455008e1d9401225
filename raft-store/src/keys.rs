//! Every key of both databases. These bytes never change: the kind byte of a released kind is never
//! reused.
//!
//! Numbers are big-endian, so that keys sort in the order of the numbers. A text follows its length
//! in four bytes, so that no text is a prefix of the rows of another text.
//!
//! Log database:
//!
//! | key | value |
//! |---|---|
//! | `00 "format"` | format version of the data folder, `u32` |
//! | `00 "identity"` | cluster, node, number of partitions |
//! | `00 "grown"` | number of partitions, if some were added |
//! | `10 partition` | vote |
//! | `11 partition` | committed log id, a hint |
//! | `12 partition` | purged log id and the checksum the chain goes on from |
//! | `13 partition` | newest log id that was on disk when the end of the log was cut last |
//! | `14 node` | what another node had on its disk, see `held.rs` |
//! | `15 partition` | index up to which the rows are a copy that is not confirmed, see `sameness.rs` |
//! | `16 partition` | committed log id at which this node gave its replica up, see `dropping.rs` |
//! | `20 partition index` | entry, see `log/entry.rs` |
//!
//! State database: `partition table …`, see [`table`].

use engine::{Key, Partition};
use uuid::Uuid;

use crate::error::{ReadError, Result};

/// Format version of the data folder.
pub(crate) const FORMAT_VERSION: &[u8] = b"\x00format";
/// Cluster, node and number of partitions that the folder belongs to.
pub(crate) const IDENTITY: &[u8] = b"\x00identity";

/// The number of partitions, if it is more than the identity says.
pub(crate) const GROWN: &[u8] = b"\x00grown";

const VOTE: u8 = 0x10;
const COMMITTED: u8 = 0x11;
const PURGED: u8 = 0x12;
const CUT: u8 = 0x13;
const PEER_HELD: u8 = 0x14;
const COPY: u8 = 0x15;
const FLOOR: u8 = 0x16;
const ENTRY: u8 = 0x20;

/// Bytes of partition and table, with which every key of the state begins.
pub(crate) const PREFIX_BYTES: usize = 3;

/// Tables of the state database: the byte after the partition. Each comment names the rest of the
/// key and, after the colon, the value.
pub(crate) mod table {
    /// No further key: the newest applied log id.
    pub(crate) const APPLIED: u8 = 0x01;
    /// No further key: the members of the group.
    pub(crate) const MEMBERSHIP: u8 = 0x02;
    /// No further key: the next sequence number of an instance.
    pub(crate) const NEXT_SEQUENCE: u8 = 0x03;
    /// No further key: the snapshot that is being installed.
    pub(crate) const INSTALLING: u8 = 0x04;
    /// No further key: how many things of each kind are open.
    pub(crate) const COUNTS: u8 = 0x05;
    /// No further key: how long the partition has worked.
    pub(crate) const WORKED: u8 = 0x06;
    /// No further key: the newest log index whose facts the feed has lost to a removal.
    pub(crate) const FEED_REMOVED: u8 = 0x07;
    /// No further key: the checksum after the newest applied entry.
    pub(crate) const CHECKSUM: u8 = 0x08;
    /// No further key: the level, if it has risen.
    pub(crate) const LEVEL: u8 = 0x09;
    /// Definition key: the room that its instances take.
    pub(crate) const USAGE: u8 = 0x0a;
    /// Name: revision and content of a document that the nodes read.
    pub(crate) const DOCUMENT: u8 = 0x0b;
    /// No further key: the numbers of partitions that the cluster has had, if it has grown.
    pub(crate) const PARTITION_COUNTS: u8 = 0x0c;
    /// Revision, number: a piece of the directory that a new partition is getting.
    pub(crate) const DIRECTORY_PIECE: u8 = 0x0d;
    /// Definition key, version: the definition and the digest of its file.
    pub(crate) const DEFINITION: u8 = 0x10;
    /// Definition key: newest version.
    pub(crate) const LATEST: u8 = 0x11;
    /// Digest: a file, stored once for all definitions in it.
    pub(crate) const FILE: u8 = 0x12;
    /// Definition key, version: a version that was deployed here and that other partitions may not
    /// have yet.
    pub(crate) const UNDISTRIBUTED: u8 = 0x13;
    /// No further key: the revision of the directory.
    pub(crate) const DIRECTORY: u8 = 0x14;
    /// Id of a person: the person.
    pub(crate) const PERSON: u8 = 0x15;
    /// Id of a department: the department.
    pub(crate) const DEPARTMENT: u8 = 0x16;
    /// Revision: a change of the directory that other partitions may not have yet.
    pub(crate) const DIRECTORY_CHANGE: u8 = 0x17;
    /// No further key: the calendar of the directory.
    pub(crate) const CALENDAR: u8 = 0x18;
    /// Id of a person who was removed: the revision of the directory that removed the person.
    pub(crate) const PERSON_REMOVED: u8 = 0x19;
    /// Instance key: whether the instance runs.
    pub(crate) const INSTANCE: u8 = 0x20;
    /// Definition key, business key: instance and digest of its start.
    pub(crate) const BUSINESS_KEY: u8 = 0x22;
    /// Instance key, revision: the facts of the step that led to this revision.
    pub(crate) const HISTORY: u8 = 0x23;
    /// Request id: digest and first reply.
    pub(crate) const REQUEST: u8 = 0x24;
    /// End, log index: ids of requests. The end is when their rows may be removed, in worked time.
    pub(crate) const REQUEST_BY_END: u8 = 0x25;
    /// Log index: the facts that this entry's steps made.
    pub(crate) const FEED: u8 = 0x26;
    /// Key of the root instance: how many called instances run in its family.
    pub(crate) const FAMILY: u8 = 0x27;
    /// Instance key: the instance at some revision, if its history is long.
    pub(crate) const CHECKPOINT: u8 = 0x28;
    /// Name: a token, a role, a password or a hold.
    pub(crate) const ACCESS: u8 = 0x72;
    /// The revision of those rows, and the length of the audit. With an id: a change that was applied.
    pub(crate) const ACCESS_HEAD: u8 = 0x73;
    /// Number: an entry of the audit. Nothing changes or removes it.
    pub(crate) const AUDIT: u8 = 0x74;
    /// Digest, id: an upload.
    pub(crate) const UPLOAD: u8 = 0x90;
    /// Id of an upload, number: the bytes of a piece.
    pub(crate) const UPLOAD_PIECE: u8 = 0x91;
    /// Owner, digest: the id of an upload.
    pub(crate) const UPLOAD_BY_OWNER: u8 = 0x92;
    /// The bytes of all uploads here. With an owner: their last day, and what they uploaded in it.
    pub(crate) const UPLOADED_BYTES: u8 = 0x93;
    /// Person, name: the value of a preference.
    pub(crate) const PREFERENCE: u8 = 0x94;
    /// Definition key: the state of its draft, its rights and its last publication.
    pub(crate) const PROCESS_DRAFT: u8 = 0x95;
    /// Definition key: the last number of a version of its draft, and the versions that are kept.
    pub(crate) const DRAFT_HISTORY: u8 = 0x96;
    /// Definition key, version of the draft: its files and cases.
    pub(crate) const DRAFT_CONTENT: u8 = 0x97;
    /// Definition key, version, version of the draft (both newest first): a publication.
    pub(crate) const PUBLICATION: u8 = 0x98;
    /// Assignee, task key: what a list shows. The next three tables have the same value.
    pub(crate) const TASK_BY_ASSIGNEE: u8 = 0x30;
    /// Candidate user, task key.
    pub(crate) const TASK_BY_USER: u8 = 0x31;
    /// Candidate group, task key.
    pub(crate) const TASK_BY_GROUP: u8 = 0x32;
    /// Task key: tasks that everybody may claim.
    pub(crate) const TASK_FOR_ALL: u8 = 0x3d;
    /// Job type, priority (highest first), job key: a job that may be leased now.
    pub(crate) const JOB_OFFER: u8 = 0x33;
    /// Time, key: something that must be woken at this time.
    pub(crate) const DUE: u8 = 0x34;
    /// Family, parcel key: a parcel that is not delivered yet.
    pub(crate) const PARCEL: u8 = 0x36;
    /// Signal name, subscription key: since when the subscription waits.
    pub(crate) const SIGNAL_SUBSCRIPTION: u8 = 0x37;
    /// Person, time (newest first), instance key, number: a copy that the person got.
    pub(crate) const COPY: u8 = 0x38;
    /// The same key: a copy that the person has not read.
    pub(crate) const COPY_UNREAD: u8 = 0x39;
    /// Instance key: an instance whose start is not acknowledged.
    pub(crate) const UNACKNOWLEDGED: u8 = 0x3b;
    /// Person, time (newest first), work item key, 0: a work item that the person decided or
    /// returned.
    pub(crate) const DONE: u8 = 0x3c;
    /// The instances in which a person did more than decide.
    pub(crate) const REMARKS: u8 = 0x29;
    /// Instance key, work item, time: what has become of a row of the table of decisions.
    pub(crate) const DONE_SINCE: u8 = 0x2a;
    /// Beginning of request numbers: the count of the last one.
    pub(crate) const NUMBER_COUNTER: u8 = 0x2b;
    /// A request number that was given: no value.
    pub(crate) const NUMBER_GIVEN: u8 = 0x2c;
    /// Old id, source: an instance that was imported, and the digest of its line. It is kept for ever.
    pub(crate) const IMPORTED: u8 = 0x2d;
    /// Instance key: when it was imported from another engine.
    pub(crate) const IMPORTED_AT: u8 = 0x2f;
    /// Source, last sequence number: the number before those that were set aside for its instances.
    pub(crate) const RESERVED: u8 = 0x2e;
    /// Definition key, version, time, instance key: revision and root of a finished instance.
    pub(crate) const FINISHED: u8 = 0x3e;
    /// No further key: the revision of the mailbox and the last number given out.
    pub(crate) const MAILBOX: u8 = 0x40;
    /// Message name, correlation key, number: a subscription that waits.
    pub(crate) const WAITING: u8 = 0x41;
    /// Message name, correlation key, number: a message that is kept, without its variables.
    pub(crate) const MAIL: u8 = 0x42;
    /// Number: the variables of a kept message.
    pub(crate) const MAIL_VARIABLES: u8 = 0x43;
    /// Deadline, number: the address of the message whose time to live ends then.
    pub(crate) const MAIL_DEADLINE: u8 = 0x44;
    /// Number: the address of a message that is being delivered.
    pub(crate) const MAIL_OPEN: u8 = 0x45;
    /// Number: a signal that is being delivered to the partition's instances.
    pub(crate) const SIGNAL: u8 = 0x46;
    /// Definition key: when its timer start events fire.
    pub(crate) const SCHEDULE: u8 = 0x47;

    /// Dispatch key: the dispatch, as long as its instance is kept.
    pub(crate) const DISPATCH: u8 = 0x50;
    /// Dispatch key: its request.
    pub(crate) const DISPATCH_REQUEST: u8 = 0x51;
    /// Lane, dispatch key: the lane of a dispatch that can be called now.
    pub(crate) const DISPATCH_CALLING: u8 = 0x53;
    /// Id of a proposed start: its instance.
    pub(crate) const PROPOSAL: u8 = 0x54;
    /// Definition key: the handlers that the API has set.
    pub(crate) const HANDLERS: u8 = 0x55;
    /// Kind, time, key: what lists show of a thing.
    pub(crate) const CARD: u8 = 0x60;
    /// Drawer, time, key: no value.
    pub(crate) const CARD_BY_DRAWER: u8 = 0x61;
    /// Kind, scale, place on the scale, time, key: no value.
    pub(crate) const CARD_BY_SCALE: u8 = 0x62;
    /// Term, time, instance key: no value.
    pub(crate) const CARD_BY_TERM: u8 = 0x63;
    /// Id of an order: the order and its progress.
    pub(crate) const ORDER: u8 = 0x70;
    /// Id of an order, number: a portion of its items.
    pub(crate) const ORDER_PORTION: u8 = 0x71;
}

fn of_group(kind: u8, partition: Partition) -> [u8; 3] {
    let [high, low] = partition.0.to_be_bytes();
    [kind, high, low]
}

/// A group's vote.
pub(crate) fn vote(partition: Partition) -> [u8; 3] {
    of_group(VOTE, partition)
}

/// A group's committed log id.
pub(crate) fn committed(partition: Partition) -> [u8; 3] {
    of_group(COMMITTED, partition)
}

/// A group's purged log id.
pub(crate) fn purged(partition: Partition) -> [u8; 3] {
    of_group(PURGED, partition)
}

/// The newest log id that a group had on disk when its end was cut.
pub(crate) fn cut(partition: Partition) -> [u8; 3] {
    of_group(CUT, partition)
}

/// The note that the rows of a group are a copy.
pub(crate) fn copy(partition: Partition) -> [u8; 3] {
    of_group(COPY, partition)
}

/// The committed log id at which the replica of a group was given up.
pub(crate) fn floor(partition: Partition) -> [u8; 3] {
    of_group(FLOOR, partition)
}

/// What another node had on its disk.
pub(crate) fn peer_held(node: u64) -> [u8; 9] {
    let mut key = [PEER_HELD; 9];
    key[1..].copy_from_slice(&node.to_be_bytes());
    key
}

/// An entry of a group's log.
pub(crate) fn entry(partition: Partition, index: u64) -> [u8; 11] {
    let mut key = [0; 11];
    key[..3].copy_from_slice(&of_group(ENTRY, partition));
    key[3..].copy_from_slice(&index.to_be_bytes());
    key
}

/// The index in an entry's key; `None` if it is not an entry of this group.
pub(crate) fn entry_index(partition: Partition, key: &[u8]) -> Option<u64> {
    let index = key.strip_prefix(&of_group(ENTRY, partition))?;
    Some(u64::from_be_bytes(index.try_into().ok()?))
}

/// First bytes of every row of a group in the state database.
pub(crate) fn group_prefix(partition: Partition) -> [u8; 2] {
    partition.0.to_be_bytes()
}

/// Builds one key of the state database.
#[derive(Clone)]
pub(crate) struct RowKey(Vec<u8>);

impl RowKey {
    /// Starts with the table's prefix in a group.
    pub(crate) fn new(partition: Partition, table: u8) -> Self {
        let mut key = Vec::with_capacity(64);
        key.extend_from_slice(&group_prefix(partition));
        key.push(table);
        Self(key)
    }

    /// Adds a text after its length.
    pub(crate) fn text(mut self, text: &str) -> Self {
        let length = u32::try_from(text.len()).expect("texts are far below 4 GiB");
        self.0.extend_from_slice(&length.to_be_bytes());
        self.0.extend_from_slice(text.as_bytes());
        self
    }

    /// Adds bytes as they are.
    pub(crate) fn raw(mut self, bytes: &[u8]) -> Self {
        self.0.extend_from_slice(bytes);
        self
    }

    /// Adds a number.
    pub(crate) fn number(mut self, number: u64) -> Self {
        self.0.extend_from_slice(&number.to_be_bytes());
        self
    }

    /// Adds a key of an instance or of something inside it.
    pub(crate) fn key(self, key: Key) -> Self {
        self.number(key.0)
    }

    /// Adds a version number.
    pub(crate) fn version(mut self, version: u32) -> Self {
        self.0.extend_from_slice(&version.to_be_bytes());
        self
    }

    /// Adds a request id or a digest.
    pub(crate) fn uuid(mut self, id: Uuid) -> Self {
        self.0.extend_from_slice(id.as_bytes());
        self
    }

    /// The smallest key after this one.
    pub(crate) fn next(mut self) -> Self {
        self.0.push(0);
        self
    }

    /// The bytes.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.0
    }
}

impl From<RowKey> for Vec<u8> {
    fn from(key: RowKey) -> Self {
        key.0
    }
}

impl AsRef<[u8]> for RowKey {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

/// The first key after all keys that start with `prefix`.
pub(crate) fn after_prefix(prefix: &[u8]) -> Vec<u8> {
    let mut end = prefix.to_vec();
    while let Some(last) = end.pop() {
        if last < u8::MAX {
            end.push(last + 1);
            return end;
        }
    }
    // Only a prefix of 0xff bytes has no successor. There is none: partitions end at 255.
    vec![u8::MAX; prefix.len() + 1]
}

/// The number in the last eight bytes of a key. `what` names the row in an error.
pub(crate) fn last_number(key: &[u8], what: &str) -> Result<u64> {
    let number = key.last_chunk().map(|bytes| u64::from_be_bytes(*bytes));
    number.ok_or_else(|| ReadError::Damaged(format!("{what} has a short key")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_sort_by_group_and_index() {
        let low = entry(Partition(1), 255);
        let high = entry(Partition(1), 256);
        let other = entry(Partition(2), 0);
        assert!(low < high && high < other);
        assert_eq!(entry_index(Partition(1), &high), Some(256));
        assert_eq!(entry_index(Partition(2), &high), None);
    }

    #[test]
    fn one_text_is_never_a_prefix_of_another() {
        let table = table::TASK_BY_ASSIGNEE;
        let short = RowKey::new(Partition(0), table).text("al");
        let long = RowKey::new(Partition(0), table).text("alice");
        assert!(!long.bytes().starts_with(short.bytes()));
    }

    #[test]
    fn the_end_of_a_prefix_is_behind_all_its_keys() {
        assert_eq!(after_prefix(&[1, 2]), vec![1, 3]);
        assert_eq!(after_prefix(&[1, 255]), vec![2]);
        let key = RowKey::new(Partition(255), table::HISTORY).number(u64::MAX);
        assert!(after_prefix(&group_prefix(Partition(255))).as_slice() > key.bytes());
    }
}
