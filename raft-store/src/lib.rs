//! Stores what a leader decided on the disks of a majority, with openraft and RocksDB.
//!
//! A node has one data folder with two databases. The *log* holds the entries and votes of all
//! groups; one writer syncs it. The *state* holds the rows that the entries led to, and is rebuilt
//! from the log after a crash. Modules stand in the order in which an entry passes them: types,
//! log, state, snapshot.

mod backup;
mod codec;
mod config;
mod damage;
mod dropping;
mod error;
mod fatal;
mod file_check;
mod formats;
mod healing;
mod peer_memory;
mod identity;
mod keys;
mod level;
mod log;
mod options;
mod proposer;
mod room;
mod rows;
mod sameness;
mod slots;
mod snapshot;
mod sound_copy;
mod state;
mod store;
mod tables;
#[cfg(feature = "testing")]
pub mod testing;
mod types;

pub use backup::{
    Cutting, Frozen, GENERATION_MAX, LogPoint, SKIPPED_ENTRIES, SKIPPED_INSTANCES, Stretch,
    is_piece_of,
};
pub use codec::{CodecError, VALUE_BYTES_MAX, decode, decode_first, encode};
pub use config::{RaftOptions, raft_config};
pub use damage::{Damage, Harm};
pub use error::{KEEP_FOLDER, OpenError, ReadError};
pub use fatal::{FatalHook, Stop};
pub use file_check::FileCheck;
pub use formats::{Formats, formats};
pub use healing::{VOTER_FILE, set_aside_at_next_start};
pub use identity::{FORMAT_VERSION, Identity};
pub use level::{FIRST_LEVEL, Level, Release};
pub use log::{LogReader, LogStore};
#[cfg(feature = "testing")]
pub use options::FaultHook;
pub use options::{FaultPoint, Options};
pub use peer_memory::Held;
pub use proposer::{NotCommitted, Proposer};
pub use room::FolderBytes;
pub use snapshot::{
    CHUNK_BYTES_MAX, SnapshotBuilder, SnapshotChunk, SnapshotChunks, SnapshotData, SnapshotReceiver,
};
pub use sound_copy::SoundCopy;
pub use state::{Mark, StateMachine, StateReader};
pub use store::{Figures, Store};
pub use tables::business_key::BusinessKeyRow;
pub use tables::card::{About, Card, CardKind, Drawer, InstanceCard, Scale, Thing};
pub use tables::catalogue::{CardIndex, CardPlace, Catalogue, Term};
pub use tables::counts::Counts;
pub use tables::done::DoneRow;
pub use tables::due::{Due, DueKind};
pub use tables::feed::{FeedFacts, FeedRow};
pub use tables::finished::of as finished_of;
pub use tables::history::HistoryRow;
pub use tables::kept::KeptRows;
pub use tables::mailbox::MailboxRow;
pub use tables::newest::ListPlace;
pub use tables::order::{OPEN_ORDERS_MAX, OrderRow};
pub use tables::request::PAUSE_MS_MAX;
pub use tables::usage::Usage;
pub use tables::work_item::{ItemRow, ListedItem, TasksOf};
pub use tables::{PAGE_ROWS_MAX, Page};
pub use types::{
    Entry, LeaderId, LogId, Membership, NodeId, Part, Payload, Peer, Raft, Snapshot, SnapshotMeta,
    StoredMembership, TypeConfig, Unreadable, Vote,
};
