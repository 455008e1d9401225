//! The one place that encodes and decodes stored values.
//!
//! A value is one byte of format version and then bincode. No other module may name the encoding,
//! so that it can be replaced behind a new version byte.

use bincode::enc::write::Writer;
use bincode::error::EncodeError;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Version of the encoding, the first byte of every value.
const VERSION: u8 = 1;

/// Most bytes that a value is read from: a record, a row, or a call between nodes. The code that
/// writes values keeps below this.
pub const VALUE_BYTES_MAX: usize = 40 * 1024 * 1024;

/// Most bytes that a decoded value may claim, so that a damaged length can't take all memory. A
/// number takes at least one byte and claims at most 16, so every value of [`VALUE_BYTES_MAX`]
/// fits.
const CLAIMED_BYTES_MAX: usize = 16 * VALUE_BYTES_MAX;

/// Why bytes could not be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CodecError {
    /// There are no bytes at all.
    #[error("the value is empty")]
    Empty,
    /// The value was written by a program that knows a newer format.
    #[error("the value has format version {0}, this program reads version {VERSION}")]
    Version(u8),
    /// No value is as large as this.
    #[error("the value has {0} bytes, the limit is {VALUE_BYTES_MAX}")]
    TooLarge(usize),
    /// The bytes are not what was expected.
    #[error("the value is damaged or of another type: {0}")]
    Damaged(String),
    /// The value is followed by bytes that don't belong to it.
    #[error("{0} bytes follow the value")]
    Trailing(usize),
}

/// Encodes `value` after the version byte.
///
/// # Panics
/// If a type can't be encoded at all, which its first test shows.
#[must_use]
pub fn encode<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(512);
    bytes.push(VERSION);
    bincode::serde::encode_into_writer(value, Appending(&mut bytes), bincode::config::standard())
        .expect("our own types are plain data and a Vec takes every write");
    bytes
}

/// Most writes are one byte: a small number, a length or a variant. They need no call of `memcpy`.
struct Appending<'a>(&'a mut Vec<u8>);

impl Writer for Appending<'_> {
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> Result<(), EncodeError> {
        match bytes {
            [byte] => self.0.push(*byte),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }
}

/// Decodes what [`encode`] made.
///
/// # Errors
/// If the bytes are empty, of a newer version, too many, damaged, or longer than the value.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    match decode_first(bytes)? {
        (value, []) => Ok(value),
        (_, rest) => Err(CodecError::Trailing(rest.len())),
    }
}

/// Decodes the value with which the bytes begin. Returns the bytes after it too.
///
/// # Errors
/// As [`decode`], but for bytes that follow.
pub fn decode_first<T: DeserializeOwned>(bytes: &[u8]) -> Result<(T, &[u8]), CodecError> {
    let (version, body) = bytes.split_first().ok_or(CodecError::Empty)?;
    if *version != VERSION {
        return Err(CodecError::Version(*version));
    }
    if body.len() >= VALUE_BYTES_MAX {
        return Err(CodecError::TooLarge(bytes.len()));
    }
    let config = bincode::config::standard().with_limit::<CLAIMED_BYTES_MAX>();
    let (value, used) = bincode::serde::decode_from_slice(body, config)
        .map_err(|error| CodecError::Damaged(error.to_string()))?;
    Ok((value, &body[used..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_comes_back_as_it_was() {
        let value = (7_u64, String::from("seven"), vec![1_u8, 2, 3]);
        assert_eq!(decode(&encode(&value)), Ok(value));
    }

    #[test]
    fn whatever_is_within_the_limit_can_be_read_back() {
        // Each number takes one byte and claims two.
        let numbers = vec![1_u16; VALUE_BYTES_MAX - 10];
        let bytes = encode(&numbers);
        assert!(bytes.len() <= VALUE_BYTES_MAX);
        assert!(decode::<Vec<u16>>(&bytes) == Ok(numbers));
        let larger = encode(&vec![1_u8; VALUE_BYTES_MAX]);
        assert_eq!(decode::<Vec<u8>>(&larger), Err(CodecError::TooLarge(larger.len())));
    }

    #[test]
    fn what_is_not_a_value_is_refused() {
        let good = encode(&(7_u64, String::from("seven")));
        assert_eq!(decode::<u64>(&[]), Err(CodecError::Empty));
        assert_eq!(decode::<u64>(&[9, 1]), Err(CodecError::Version(9)));
        let mut long = good.clone();
        long.push(0);
        assert_eq!(decode::<(u64, String)>(&long), Err(CodecError::Trailing(1)));
        let short = &good[..good.len() - 1];
        assert!(matches!(decode::<(u64, String)>(short), Err(CodecError::Damaged(_))));
    }

    #[test]
    fn a_damaged_length_is_refused_before_memory_is_taken() {
        // 253 announces a length of eight bytes.
        let bytes = [VERSION, 253, 255, 255, 255, 255, 255, 255, 255, 255];
        assert!(matches!(decode::<Vec<u8>>(&bytes), Err(CodecError::Damaged(_))));
    }
}
