//! Queries about uploads and preferences, and the text that names an upload.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// The reference of an upload is this and its digest.
pub(crate) const REFERENCE: &str = "file:";
const DIGEST_BYTES: usize = 64;

/// A query about what partition 0 keeps for people.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum KeptQuery {
    /// The upload of an owner with a digest, whole or not.
    UploadOf(String, String),
    /// A page of the uploads of an owner, behind a digest.
    UploadsOf(String, String),
    /// Any whole upload with a digest.
    WholeUpload(String),
    /// Those of these digests of which an owner has no whole upload.
    Foreign(String, BTreeSet<String>),
    /// A piece of an upload.
    Piece(Uuid, u8),
    /// The preferences of a person.
    Preferences(String),
}

/// True for 64 lower-case hexadecimal digits.
pub(crate) fn is_digest(text: &[u8]) -> bool {
    text.len() == DIGEST_BYTES && text.iter().all(|it| matches!(it, b'0'..=b'9' | b'a'..=b'f'))
}

/// The digests of all references that stand anywhere in these bytes.
pub(crate) fn digests_in(bytes: &[u8]) -> impl Iterator<Item = String> {
    let behind_mark = bytes
        .windows(REFERENCE.len() + DIGEST_BYTES)
        .filter_map(|it| it.strip_prefix(REFERENCE.as_bytes()));
    behind_mark.filter(|it| is_digest(it)).map(|it| String::from_utf8_lossy(it).into_owned())
}
