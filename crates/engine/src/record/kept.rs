//! Changes of what partition 0 keeps for people: their uploads, their preferences and their drafts of processes.
//!
//! No instance reads these. A change carries its limits, so that every replica compares with the same numbers.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// Bytes of a piece of an upload. It is so small that commands share an entry of the log with it.
pub const PIECE_BYTES: usize = 128 * 1024;
/// Most bytes of an upload. [`Upload::missing`] has a bit for each piece.
pub const UPLOAD_BYTES_MAX: usize = 120 * PIECE_BYTES;
/// Most bytes of an upload in release 0.1.0.
const FIRST_UPLOAD_BYTES_MAX: u64 = 10 * 1024 * 1024;

/// A file that one person has stored. Two people who store the same content have an upload each.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Upload {
    /// SHA-256 of its content, in hexadecimal digits.
    pub digest: String,
    /// Tells it from other uploads of the same content.
    pub id: Uuid,
    /// Its size.
    pub bytes: u64,
    /// True if S3 has the content. Then it has one piece, which is empty.
    pub in_bucket: bool,
    /// The pieces that are not stored yet, a bit for each.
    pub missing: u128,
}

/// How much may be uploaded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct UploadRoom {
    /// The present day, counted from 1970.
    pub day: u64,
    /// Most bytes of one owner in a day.
    pub day_bytes_max: u64,
    /// Most bytes of all uploads that are not in S3.
    pub bytes_max: u64,
}

/// A change of uploads, preferences or drafts. A repeat changes nothing more.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum KeptChange {
    /// Begins an upload of this owner, unless they have one with its digest.
    Begin(String, Upload, UploadRoom),
    /// Adds a piece to an upload.
    Piece {
        /// The digest and the id of the upload.
        of: (String, Uuid),
        /// Its number, from 0.
        number: u8,
        /// Its bytes.
        #[serde(with = "serde_bytes")]
        content: Vec<u8>,
    },
    /// Removes the upload of this owner with this digest.
    Remove(String, String),
    /// Removes the preferences of a person, and their part in drafts. Their uploads stay, and belong to nobody.
    Forget(String),
    /// Sets a preference, or removes it.
    Prefer {
        /// The person.
        user: String,
        /// Its name.
        name: String,
        /// Its value as JSON.
        value: Option<String>,
        /// Most preferences of the person.
        count_max: u64,
    },
    /// Changes the draft, the rights or the publication of the process with this key.
    Draft(String, Box<crate::DraftChange>),
}

impl KeptChange {
    /// The level that it needs. Release 0.1.0 could not back up a larger upload than its own.
    #[must_use]
    pub fn level(&self) -> u32 {
        let is_large = matches!(self, Self::Begin(_, it, _) if it.bytes > FIRST_UPLOAD_BYTES_MAX);
        if is_large { 2 } else { 1 }
    }
}
