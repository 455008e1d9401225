//! The types openraft works with: what a node, a log entry and an answer are here.
//!
//! Must never hold anything but data; behaviour is in `log`, `state` and `snapshot`.

use std::collections::BTreeSet;
use std::fmt;

use bytes::Bytes;
use engine::{Applied, RECORD_BYTES_MAX, Record};
use serde::{Deserialize, Serialize};

use crate::codec::{self, CodecError};
use crate::level::Level;
use crate::snapshot::SnapshotData;

/// Number of a node in its cluster. Never given to another node later.
pub type NodeId = u64;

/// What the members of a group know of each other.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Peer {
    /// `host:port` of the peer port.
    pub addr: String,
    /// Whether it stays, joins or leaves.
    pub part: Part,
    /// Revision of the roster that this was copied from. A membership has no room for data of its
    /// own, so each member carries this field and the next.
    pub revision: u64,
    /// Numbers of the nodes that were removed from the cluster.
    pub removed: BTreeSet<NodeId>,
}

/// What the present change of the members does with one of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Part {
    /// Nothing: it votes, and goes on to.
    #[default]
    Stays,
    /// It gets the data as a learner, and then becomes a voter.
    Joins,
    /// It gives up its leaderships and votes, and is then removed.
    Leaves,
}

impl Peer {
    /// A founding member at this address.
    #[must_use]
    pub fn at(addr: impl Into<String>) -> Self {
        Self { addr: addr.into(), ..Self::default() }
    }
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.addr)
    }
}

/// First byte of a payload that raises the level. No record begins with it. Every release can read such an
/// entry, whatever becomes of the records.
const RAISES_LEVEL: u8 = 0;

/// Encoded [`Record`]s, one after the other, or a new level: what a log entry carries.
/// Cloning copies no bytes.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Payload(pub Bytes);

/// Why a record must not be proposed: no node could read it back.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unreadable {
    /// It is larger than what is read.
    #[error("the record has {bytes} bytes, the limit is {RECORD_BYTES_MAX}")]
    TooLarge {
        /// Its size.
        bytes: usize,
    },
    /// It can be written, but not read.
    #[error("the record can't be read back: {0}")]
    Damaged(CodecError),
}

impl Payload {
    /// Encodes a record. Every proposal comes through here, and what comes out of here can be read.
    ///
    /// # Errors
    /// If the record is too large, or if reading what was written fails.
    pub fn of(record: &Record) -> Result<Self, Unreadable> {
        let payload = Self(Bytes::from(codec::encode(record)));
        let bytes = payload.0.len();
        if bytes > RECORD_BYTES_MAX {
            return Err(Unreadable::TooLarge { bytes });
        }
        codec::decode::<Record>(&payload.0).map_err(Unreadable::Damaged)?;
        Ok(payload)
    }

    /// Raises the level of a partition. It needs an entry of its own.
    #[must_use]
    pub fn raising(level: Level) -> Self {
        Self([&[RAISES_LEVEL], level.to_be_bytes().as_slice()].concat().into())
    }

    /// The level to which it raises its partition, if it does.
    pub(crate) fn level(&self) -> Option<Level> {
        self.0.strip_prefix(&[RAISES_LEVEL])?.try_into().ok().map(Level::from_be_bytes)
    }

    /// Decodes the records. An entry that raises the level has none.
    ///
    /// # Errors
    /// If the bytes are not encoded records of a format this program knows.
    pub fn records(&self) -> Result<Vec<Record>, CodecError> {
        let (mut records, mut rest) = (Vec::new(), &self.0[..]);
        while !rest.is_empty() && self.level().is_none() {
            let (record, after) = codec::decode_first(rest)?;
            records.push(record);
            rest = after;
        }
        Ok(records)
    }
}

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Payload({} bytes)", self.0.len())
    }
}

impl fmt::Display for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

openraft::declare_raft_types!(
    /// The types of every group.
    pub TypeConfig:
        D = Payload,
        R = Vec<Applied>,
        NodeId = NodeId,
        Node = Peer,
);

/// Position of an entry in a group's log.
pub type LogId = openraft::alias::LogIdOf<TypeConfig>;
/// One leadership: a term and its leader.
pub type LeaderId = openraft::impls::leader_id_adv::LeaderId<u64, NodeId>;
/// A group's vote.
pub type Vote = openraft::alias::VoteOf<TypeConfig>;
/// One entry of a group's log.
pub type Entry = openraft::alias::EntryOf<TypeConfig>;
/// Members of a group, as a state machine stores them.
pub type StoredMembership = openraft::alias::StoredMembershipOf<TypeConfig>;
/// Members of a group.
pub type Membership = openraft::Membership<NodeId, Peer>;
/// What a snapshot says of itself.
pub type SnapshotMeta = openraft::alias::SnapshotMetaOf<TypeConfig>;
/// A snapshot with its data.
pub type Snapshot = openraft::alias::SnapshotOf<TypeConfig, SnapshotData>;
/// One group of the cluster, as this node takes part in it.
pub type Raft = openraft::Raft<TypeConfig, crate::state::StateMachine>;

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use engine::{Deploy, Millis};
    use uuid::Uuid;

    use super::*;

    fn of_bytes(bytes: usize) -> Record {
        let files = BTreeMap::from([(Uuid::nil(), vec![7; bytes])]);
        Record::Deploy(Deploy { now: Millis(1), files, definitions: Vec::new() })
    }

    #[test]
    fn the_largest_record_is_taken_and_a_larger_one_is_not() {
        let around = Payload::of(&of_bytes(100_000)).unwrap().0.len() - 100_000;
        let largest = of_bytes(RECORD_BYTES_MAX - around);
        let payload = Payload::of(&largest).unwrap();
        assert_eq!(payload.0.len(), RECORD_BYTES_MAX);
        assert_eq!(payload.records(), Ok(vec![largest]));
        let larger = Payload::of(&of_bytes(RECORD_BYTES_MAX - around + 1));
        assert_eq!(larger, Err(Unreadable::TooLarge { bytes: RECORD_BYTES_MAX + 1 }));
    }

    #[test]
    fn what_can_be_written_and_not_read_is_refused() {
        use engine::{Batch, Event, Key, LocalId, Partition, Variables, VariablesSet};
        let mut deep = expr::Value::Null;
        for _ in 0..=expr::VALUE_DEPTH_MAX {
            deep = expr::Value::List(vec![deep].into());
        }
        let variables = Variables::from([("deep".into(), deep)]);
        let set = Event::from(VariablesSet { region: LocalId(1), variables });
        let record = Record::Batch(Batch {
            instance: Key::instance_of(Partition(0), 1),
            base_revision: 1,
            now: Millis(1),
            events: vec![set],
            request: None,
            start_digest: None,
        });
        assert!(matches!(Payload::of(&record), Err(Unreadable::Damaged(_))));
    }
}
