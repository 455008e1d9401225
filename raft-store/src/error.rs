//! Errors of opening and reading a data folder.

use std::io;

/// What every message says of a data folder that its node can't use.
pub const KEEP_FOLDER: &str = "Keep this data folder, because it may have the only copy of some commands. If \
     the other nodes are a majority and one of them is sound, move it aside and start this node with an \
     empty one; otherwise see docs/operate/repair.md";

/// Why a data folder could not be opened. The folder was not changed.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The folder belongs to another cluster.
    #[error(
        "the data folder belongs to cluster `{found}`, this node is of cluster `{wanted}`; correct cluster.id and cluster.generation, or give the node its own folder"
    )]
    AnotherCluster {
        /// Cluster id in the folder.
        found: String,
        /// Cluster id configured.
        wanted: String,
    },
    /// The folder belongs to another node.
    #[error(
        "the data folder belongs to node {found}, this is node {wanted}; give the node its own folder"
    )]
    AnotherNode {
        /// Node id in the folder.
        found: u64,
        /// Node id configured.
        wanted: u64,
    },
    /// The cluster was created with another number of partitions.
    #[error(
        "the cluster was created with {found} partitions, {wanted} are configured; keep that setting, and add more with `quorate cluster partitions`"
    )]
    OtherPartitions {
        /// Partitions in the folder.
        found: u16,
        /// Partitions configured.
        wanted: u16,
    },
    /// Another process has the folder open.
    #[error("the data folder is in use by another process: {0}")]
    InUse(String),
    /// The folder was written by a newer program.
    #[error(
        "the data folder has format {found}, this program reads up to {known}; use the newer program"
    )]
    TooNew {
        /// Format in the folder.
        found: u32,
        /// Newest format known.
        known: u32,
    },
    /// The folder was written by a program from before the first release.
    #[error(
        "the data folder has format {found}, this program reads formats from {oldest} on; {}",
        advice_for_format(*found)
    )]
    TooOld {
        /// Format in the folder.
        found: u32,
        /// Oldest format that is read.
        oldest: u32,
    },
    /// The cluster may write what this program can't read.
    #[error(
        "the cluster is at level {level}, this program knows levels up to {known}; a level never falls, so start this node with the release that the other nodes run"
    )]
    ProgramTooOld {
        /// Level of the cluster.
        level: u32,
        /// Highest level known.
        known: u32,
    },
    /// A replica has other rows than a majority.
    #[error("{0}. {KEEP_FOLDER}")]
    Differs(String),
    /// The leader lacks entries that this node has applied. They were acknowledged.
    #[error(
        "{0}. Keep this data folder: it may have the only copy of acknowledged commands, and the other nodes have gone on without them. See docs/operate/repair.md before you start this node with another one"
    )]
    Ahead(String),
    /// Entries that were on disk are missing or changed. The node must not take part with this
    /// folder: it may have voted for or acknowledged what it no longer knows.
    #[error("the log is damaged: {0}. {KEEP_FOLDER}")]
    LogDamaged(String),
    /// Rows of the state can't be read.
    #[error("the state is damaged: {0}. {KEEP_FOLDER}")]
    StateDamaged(String),
    /// The configuration of the store makes no sense.
    #[error("the store can't be opened: {0}")]
    Invalid(String),
    /// The disk or the file system failed.
    #[error("the data folder can't be opened: {0}")]
    Io(#[from] io::Error),
}

impl OpenError {
    /// The stable upper-case code.
    #[must_use]
    pub fn code(&self) -> &'static str {
        match self {
            Self::AnotherCluster { .. } => "DATA_FOLDER_OF_ANOTHER_CLUSTER",
            Self::AnotherNode { .. } => "DATA_FOLDER_OF_ANOTHER_NODE",
            Self::OtherPartitions { .. } => "DATA_FOLDER_OF_OTHER_PARTITIONS",
            Self::InUse(_) => "DATA_FOLDER_IN_USE",
            Self::TooNew { .. } => "DATA_FOLDER_TOO_NEW",
            Self::TooOld { .. } => "DATA_FOLDER_TOO_OLD",
            Self::ProgramTooOld { .. } => "PROGRAM_TOO_OLD",
            Self::Differs(_) => "REPLICA_DIFFERS",
            Self::Ahead(_) => "DATA_FOLDER_AHEAD",
            Self::LogDamaged(_) => "LOG_DAMAGED",
            Self::StateDamaged(_) => "STATE_DAMAGED",
            Self::Invalid(_) => "STORE_INVALID",
            Self::Io(_) => "DATA_FOLDER_UNREADABLE",
        }
    }

    /// An error that RocksDB reported when the log was opened or read.
    pub(crate) fn log(error: rocksdb::Error) -> Self {
        Self::rocksdb(error, Self::LogDamaged)
    }

    /// An error that RocksDB reported when the state was opened or read.
    pub(crate) fn state(error: rocksdb::Error) -> Self {
        Self::rocksdb(error, Self::StateDamaged)
    }

    fn rocksdb(error: rocksdb::Error, damaged: fn(String) -> Self) -> Self {
        let text = error.clone().into_string();
        // RocksDB has no error kind of its own for a lock that is held.
        if text.contains("lock file") || text.contains("lock hold") {
            return Self::InUse(text);
        }
        match error.kind() {
            rocksdb::ErrorKind::Corruption => damaged(text),
            // The file that names the manifest has no checksum.
            _ if text.contains("No such file") && text.contains("MANIFEST") => damaged(text),
            _ => Self::Io(io::Error::other(text)),
        }
    }
}

/// Why the state could not be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// A snapshot is replacing the group's rows right now; ask again.
    #[error("the partition is being restored from a snapshot; try again")]
    Installing,
    /// The disk failed, or rows can't be decoded.
    #[error("the state can't be read: {0}")]
    Damaged(String),
    /// A file does not match its checksums.
    #[error("the state is damaged on this node: {0}")]
    Corrupt(String),
}

/// What most functions of this crate return.
pub(crate) type Result<T, E = ReadError> = std::result::Result<T, E>;

impl From<rocksdb::Error> for ReadError {
    fn from(error: rocksdb::Error) -> Self {
        match error.kind() {
            rocksdb::ErrorKind::Corruption => Self::Corrupt(error.into_string()),
            _ => Self::Damaged(error.into_string()),
        }
    }
}

impl From<crate::codec::CodecError> for ReadError {
    fn from(error: crate::codec::CodecError) -> Self {
        Self::Damaged(error.to_string())
    }
}

impl From<ReadError> for io::Error {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Corrupt(_) => Self::new(io::ErrorKind::InvalidData, error.to_string()),
            ReadError::Installing | ReadError::Damaged(_) => Self::other(error.to_string()),
        }
    }
}

/// What to do with a data folder that is too old to be opened.
fn advice_for_format(format: u32) -> &'static str {
    match format {
        4 => "make a new folder of it with `quorate upgrade-data OLD NEW`",
        _ => {
            "that format was never released: use the program that wrote it, or give the node another folder"
        }
    }
}
