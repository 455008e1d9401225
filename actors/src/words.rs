//! Tells the definitions of release 0.1.0 from later ones. That release took any word as a decision,
//! and its definitions still do.
//!
//! The mark is in the digest under which a definition names its file: release 0.1.0 made UUIDs of
//! version 5, and a later definition has the same bits with version 8. So the mark goes wherever the
//! row goes, and no stored format changes.

use engine::Digest;
use uuid::{Builder, Version};

/// From this level on, no node takes any word for every definition.
const MARKED_FROM_LEVEL: u32 = 2;

/// The digest that a new definition gets for its file at a level.
pub(crate) fn digest_at(level: u32, of_bytes: Digest) -> Digest {
    if level < MARKED_FROM_LEVEL { of_bytes } else { marked(of_bytes) }
}

/// True if two digests name the same bytes.
pub(crate) fn is_same_file(one: Digest, other: Digest) -> bool {
    marked(one) == marked(other)
}

/// True if the definitions with this digest count as saying `words="*"`.
#[must_use]
pub fn are_free(digest: Digest) -> bool {
    digest != marked(digest)
}

fn marked(digest: Digest) -> Digest {
    Builder::from_bytes(digest.into_bytes()).with_version(Version::Custom).into_uuid()
}
