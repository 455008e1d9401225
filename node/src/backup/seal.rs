//! Compresses and encrypts the files that a cluster writes by itself.
//!
//! ```text
//! version, 1 | is encrypted, 0 or 1 | body | SHA-256 of the file's name and of all before
//! body: a frame of zstd, or 32 random bytes and that frame under ChaCha20-Poly1305
//! ```
//!
//! Each file has a key of its own, so no nonce repeats. A file opens only under its own name. The
//! checksum needs no key, so damage is never taken for a wrong key.

use access::secret::hex;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use ring::rand::{SecureRandom, SystemRandom};
use ring::{digest, hmac};

const VERSION: u8 = 1;
const SALT_BYTES: usize = 32;
const CHECKSUM_BYTES: usize = 32;
const ZSTD_LEVEL: i32 = 3;
/// Most bytes of a file. The manifest of the largest backups needs so many.
pub(super) const FILE_BYTES_MAX: usize = 1024 * 1024 * 1024;

/// Packs files, with or without a key.
#[derive(Clone)]
pub(super) struct Seal(Option<hmac::Key>);

/// Why a file does not open.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Unopened {
    Damaged,
    TooNew,
    KeyMissing,
    KeyWrong,
    /// There is a key, and the file is not encrypted. Anybody could have written it.
    NotEncrypted,
}

impl Seal {
    pub(super) fn new(key: Option<&str>) -> Self {
        Self(key.map(|it| hmac::Key::new(hmac::HMAC_SHA256, it.as_bytes())))
    }

    /// A name for the content with this checksum. With a key, it tells nothing of the content.
    pub(super) fn name_of(&self, sha256: &str) -> String {
        let keyed = |key| hex(hmac::sign(key, format!("name {sha256}").as_bytes()).as_ref());
        self.0.as_ref().map_or_else(|| sha256.to_owned(), keyed)
    }

    pub(super) fn pack(&self, name: &str, content: &[u8]) -> Vec<u8> {
        let mut body = vec![0; zstd_safe::compress_bound(content.len())];
        let length = zstd_safe::compress(&mut body[..], content, ZSTD_LEVEL);
        body.truncate(length.expect("there is room for the worst case"));
        let mut file = vec![VERSION, self.0.is_some().into()];
        if let Some(key) = &self.0 {
            let mut salt = [0; SALT_BYTES];
            SystemRandom::new().fill(&mut salt).expect("the system has random numbers");
            let (key, nonce) = key_of_file(key, &salt);
            let sealed = key.seal_in_place_append_tag(nonce, Aad::from(name), &mut body);
            sealed.expect("a file is short enough");
            file.extend(salt);
        }
        file.append(&mut body);
        let checksum = checksum(name, &file);
        file.extend(checksum.as_ref());
        file
    }

    pub(super) fn unpack(&self, name: &str, file: &[u8]) -> Result<Vec<u8>, Unopened> {
        let (before, stored) =
            file.split_last_chunk::<CHECKSUM_BYTES>().ok_or(Unopened::Damaged)?;
        if checksum(name, before).as_ref() != stored {
            return Err(Unopened::Damaged);
        }
        match (before, &self.0) {
            ([VERSION, 0, body @ ..], None) => decompress(body),
            ([VERSION, 0, ..], Some(_)) => Err(Unopened::NotEncrypted),
            ([VERSION, 1, ..], None) => Err(Unopened::KeyMissing),
            ([VERSION, 1, body @ ..], Some(key)) => {
                let (salt, body) = body.split_at_checked(SALT_BYTES).ok_or(Unopened::Damaged)?;
                let ((key, nonce), mut body) = (key_of_file(key, salt), body.to_vec());
                let opened = key.open_in_place(nonce, Aad::from(name), &mut body);
                decompress(opened.map_err(|_| Unopened::KeyWrong)?)
            }
            _ => Err(Unopened::TooNew),
        }
    }
}

fn key_of_file(key: &hmac::Key, salt: &[u8]) -> (LessSafeKey, Nonce) {
    let own = hmac::sign(key, &[b"file ", salt].concat());
    let own = UnboundKey::new(&CHACHA20_POLY1305, own.as_ref()).expect("the key has 32 bytes");
    (LessSafeKey::new(own), Nonce::assume_unique_for_key([0; 12]))
}

fn checksum(name: &str, bytes: &[u8]) -> digest::Digest {
    let mut sum = digest::Context::new(&digest::SHA256);
    [name.as_bytes(), b"\n", bytes].into_iter().for_each(|it| sum.update(it));
    sum.finish()
}

fn decompress(frame: &[u8]) -> Result<Vec<u8>, Unopened> {
    let length = zstd_safe::get_frame_content_size(frame).ok().flatten();
    let length = length.filter(|it| *it <= FILE_BYTES_MAX as u64).ok_or(Unopened::Damaged)?;
    let mut content = vec![0; length as usize];
    let length = zstd_safe::decompress(&mut content[..], frame).map_err(|_| Unopened::Damaged)?;
    content.truncate(length);
    Ok(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_opens_only_whole_and_with_its_key_and_its_name() {
        let [plain, right, wrong] = [None, Some("right"), Some("wrong")].map(Seal::new);
        for content in [Vec::new(), b"salary ".repeat(1_000)] {
            for seal in [&plain, &right] {
                let mut file = seal.pack("a", &content);
                assert!(file.len() < 200);
                assert_eq!(seal.unpack("a", &file).as_ref(), Ok(&content));
                assert_eq!(seal.unpack("b", &file), Err(Unopened::Damaged));
                for at in 0..file.len() {
                    file[at] ^= 1;
                    assert_eq!(seal.unpack("a", &file), Err(Unopened::Damaged));
                    file[at] ^= 1;
                }
            }
        }
        let file = right.pack("a", b"salary");
        assert!(!file.windows(6).any(|it| it == b"salary"));
        assert_ne!(file, right.pack("a", b"salary"));
        assert_eq!(wrong.unpack("a", &file), Err(Unopened::KeyWrong));
        assert_eq!(plain.unpack("a", &file), Err(Unopened::KeyMissing));
        assert_eq!(right.unpack("a", &plain.pack("a", b"")), Err(Unopened::NotEncrypted));
        assert_ne!(right.name_of("00"), wrong.name_of("00"));
    }
}
