//! The messages between nodes. Field numbers never change.

use actors::SpanCause;
use bytes::Bytes;
use uuid::Uuid;

/// Version of this protocol.
pub const PROTOCOL: u32 = 11;
/// Oldest version that this program still speaks: that of release 0.1.0. Every newer one is accepted,
/// because only the newer node can know whether the two understand each other.
pub(super) const PROTOCOL_MIN: u32 = super::protocol_10::PROTOCOL;

/// Largest payload of one frame. Everything that is sent can also be read.
pub(crate) const FRAME_BYTES_MAX: usize = raft_store::VALUE_BYTES_MAX;

/// Payload bytes after which waiting frames are sent as one message.
pub(super) const MESSAGE_BYTES_MAX: usize = 1024 * 1024;

/// Longest text in a greeting.
pub(super) const HELLO_TEXT_BYTES_MAX: usize = 512;

/// The greeting of a node: the first message in both directions.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct Hello {
    /// Id of the cluster.
    #[prost(string, tag = "1")]
    pub cluster: String,
    /// Number of the node.
    #[prost(uint64, tag = "2")]
    pub node: u64,
    /// Version of the protocol.
    #[prost(uint32, tag = "3")]
    pub protocol: u32,
    /// Random id of this start of the node, 16 bytes.
    #[prost(bytes = "bytes", tag = "4")]
    pub boot: Bytes,
    /// `host:port` of the peer port, for messages to people.
    #[prost(string, tag = "5")]
    pub address: String,
    /// What the sender remembers that the other node had on its disk, encoded.
    #[prost(bytes = "bytes", tag = "7")]
    pub remembered: Bytes,
    /// The beginning of the hash of its root token. None if it asks nobody to sign in.
    #[prost(uint32, optional, tag = "8")]
    pub root: Option<u32>,
    /// The members as the sender knows them, encoded.
    #[prost(bytes = "bytes", tag = "9")]
    pub roster: Bytes,
    /// The highest level of its partitions. A node whose program does not know it ends.
    #[prost(uint32, tag = "10")]
    pub level: u32,
    /// Number of partitions that its tenant was founded with. With another number, it would look for keys in the wrong ones.
    #[prost(uint32, tag = "11")]
    pub partitions: u32,
    /// The tenants that it has data of. Only the greeting of the server itself has them, and none of
    /// release 0.1.0.
    #[prost(string, repeated, tag = "12")]
    pub tenants: Vec<String>,
    /// True if a tenant that sleeps need not wake for this node.
    #[prost(bool, tag = "13")]
    pub is_quiet: bool,
}

impl Hello {
    /// Refuses a node that has another number of partitions than this one.
    pub(super) fn check_partitions(&self, own: u32) -> Result<(), String> {
        if self.partitions == own {
            return Ok(());
        }
        Err(format!(
            "PEER_OF_ANOTHER_CLUSTER: node {} has {} partitions, the other node has {own}; give the new one \
             the cluster.partitions of the cluster and another data folder, and keep the one that it has",
            self.node, self.partitions
        ))
    }

    /// The id of this start of the node.
    pub(super) fn boot_id(&self) -> Option<Uuid> {
        Uuid::from_slice(&self.boot).ok()
    }
}

/// One call or answer.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub(crate) struct Frame {
    /// Number of the call on this stream; its answer has the same.
    #[prost(uint64, tag = "1")]
    pub id: u64,
    /// A [`Kind`].
    #[prost(uint32, tag = "2")]
    pub kind: u32,
    /// The partition concerned, if there is one.
    #[prost(uint32, tag = "3")]
    pub partition: u32,
    /// How long the caller waits.
    #[prost(uint32, tag = "4")]
    pub timeout_ms: u32,
    /// The encoded call or answer.
    #[prost(bytes = "bytes", tag = "5")]
    pub payload: Bytes,
    /// The two ids of the span that has caused the call. Empty if it is not recorded.
    #[prost(bytes = "bytes", tag = "15")]
    pub cause: Bytes,
}

pub(super) fn cause_bytes(cause: SpanCause) -> Bytes {
    [&cause.trace_id[..], &cause.span_id].concat().into()
}

pub(super) fn cause_of(bytes: &[u8]) -> Option<SpanCause> {
    let (trace_id, span_id) = bytes.split_first_chunk()?;
    Some(SpanCause { trace_id: *trace_id, span_id: span_id.try_into().ok()? })
}

/// Frames that are sent together.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub(crate) struct Frames {
    /// Only in the first message of a stream.
    #[prost(message, optional, tag = "1")]
    pub hello: Option<Hello>,
    /// The frames, in the order in which they were added.
    #[prost(message, repeated, tag = "2")]
    pub frames: Vec<Frame>,
}

/// What a frame is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum Kind {
    /// Entries or a heartbeat of a leader.
    Append = 1,
    /// A candidate asks for a vote.
    Vote = 2,
    /// A follower asks whether it would get one.
    PreVote = 3,
    /// A leader hands its leadership over.
    TransferLeader = 4,
    /// A piece of a snapshot.
    Snapshot = 5,
    /// Whether the groups of the node have any data.
    State = 6,
    /// A new cluster is founded.
    Found = 7,
    /// The log position that a linearizable read must reach.
    Barrier = 8,
    /// A forwarded request.
    Ask = 9,
    /// A forwarded read.
    Read = 10,
    /// Waits until a job of a type can be leased.
    AwaitJob = 11,
    /// The two nodes tell each other about themselves.
    Account = 13,
    /// An operator drains a node, or moves a leadership.
    Lead = 14,
    /// An operator adds, removes or replaces a node.
    Members = 15,
    /// A node has found that its replica differs, and wants to stop.
    Differs = 16,
    /// A node looks for the cut of a backup.
    Backup = 17,
    /// A damaged node asks for rows, or whether it may restart. Release 0.1.0 lacks this call.
    Heal = 30,
    /// An operator gives a node another address. Release 0.1.0 lacks this call.
    Move = 31,
    /// A leader proves who is in its group. Release 0.1.0 lacks this call.
    Standing = 32,
    /// A node asks for something of a replica that it does not have. Release 0.1.0 lacks this call.
    Replica = 33,
    /// The votes on the disk of the node, for the barriers of reads. Release 0.1.0 lacks this call.
    Votes = 34,
    /// The answer to a call.
    Answer = 100,
    /// The call was not served. The payload is a text that says why.
    Refused = 101,
}

/// Frames of the first lane go before those of the second. Each lane keeps its order, and has its own room.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lane {
    /// What keeps the groups alive. If it waited behind requests, load would cause elections.
    Raft,
    /// Everything else.
    Requests,
}

impl Kind {
    /// The lane of such a call, and of its answer.
    pub(super) fn lane(self) -> Lane {
        let is_raft = matches!(
            self,
            Self::Append | Self::Vote | Self::PreVote | Self::TransferLeader | Self::Votes
        );
        if is_raft { Lane::Raft } else { Lane::Requests }
    }
}
