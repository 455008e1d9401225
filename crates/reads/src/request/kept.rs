//! The text that names an upload.

/// The reference of an upload is this and its digest.
pub const REFERENCE: &str = "file:";
const DIGEST_BYTES: usize = 64;

/// True for 64 lower-case hexadecimal digits.
pub fn is_digest(text: &[u8]) -> bool {
    text.len() == DIGEST_BYTES && text.iter().all(|it| matches!(it, b'0'..=b'9' | b'a'..=b'f'))
}

/// The digests of all references that stand anywhere in these bytes.
pub fn digests_in(bytes: &[u8]) -> impl Iterator<Item = String> {
    let behind_mark = bytes
        .windows(REFERENCE.len() + DIGEST_BYTES)
        .filter_map(|it| it.strip_prefix(REFERENCE.as_bytes()));
    behind_mark.filter(|it| is_digest(it)).map(|it| String::from_utf8_lossy(it).into_owned())
}
