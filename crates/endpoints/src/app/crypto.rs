//! What the callbacks of the platforms share: digests, AES-256 in CBC mode, and the check of their age.

use aes::Aes256;
use cbc::cipher::block_padding::NoPadding;
use cbc::cipher::{BlockModeDecrypt, BlockModeEncrypt, KeyIvInit};
use ring::{digest, hmac};

use super::link::Done;
use super::{AppCallback, AppCause, AppFailed};

/// Most seconds between the time of a callback and ours.
const AGE_SECONDS_MAX: u64 = 600;
/// WeCom pads to so many bytes, and Feishu to half of them.
const PADDING_BYTES_MAX: usize = 32;

/// One failure for every wrong signature, key or padding, so that it teaches a forger nothing.
pub(super) fn forged() -> AppFailed {
    AppFailed::new(AppCause::Unverified, "the callback does not fit the keys of the app")
}

/// Compares in a time that does not depend on where the texts differ.
pub(super) fn check_same(given: &str, wanted: &str) -> Done<()> {
    let key = hmac::Key::new(hmac::HMAC_SHA256, &[]);
    let wanted = hmac::sign(&key, wanted.as_bytes());
    hmac::verify(&key, given.as_bytes(), wanted.as_ref()).map_err(|_| forged())
}

/// Checks a time since 1970. Its first ten digits are the seconds, whatever its unit is.
pub(super) fn check_age(time: &str, now_s: i64) -> Done<()> {
    let then_s = time.get(..10).and_then(|it| it.parse::<i64>().ok());
    let is_fresh = then_s.is_some_and(|it| it.abs_diff(now_s) <= AGE_SECONDS_MAX);
    AppFailed::unless(
        is_fresh,
        AppCause::Unverified,
        "the callback is too old, or a clock is wrong",
    )
}

pub(super) fn hex_digest(algorithm: &'static digest::Algorithm, parts: &[&[u8]]) -> String {
    let sum = digest::digest(algorithm, &parts.concat());
    Vec::from_iter(sum.as_ref().iter().map(|it| format!("{it:02x}"))).concat()
}

pub(super) fn decrypted(key: &[u8], start: &[u8], mut bytes: Vec<u8>) -> Option<Vec<u8>> {
    let cipher = cbc::Decryptor::<Aes256>::new_from_slices(key, start).ok()?;
    cipher.decrypt_padded::<NoPadding>(&mut bytes).ok()?;
    let count = *bytes.last().filter(|it| (1..=PADDING_BYTES_MAX).contains(&usize::from(**it)))?;
    let padding = bytes.split_off(bytes.len().checked_sub(count.into())?);
    padding.iter().all(|it| *it == count).then_some(bytes)
}

pub(super) fn encrypted(key: &[u8], start: &[u8], mut bytes: Vec<u8>) -> Option<Vec<u8>> {
    let count = PADDING_BYTES_MAX - bytes.len() % PADDING_BYTES_MAX;
    let length = bytes.len() + count;
    bytes.resize(length, count as u8);
    let cipher = cbc::Encryptor::<Aes256>::new_from_slices(key, start).ok()?;
    cipher.encrypt_padded::<NoPadding>(&mut bytes, length).ok()?;
    Some(bytes)
}

impl AppCallback<'_> {
    /// Empty if there is none.
    pub(super) fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|it| it.to_str().ok()).unwrap_or_default()
    }

    /// Empty if there is none. A plus sign stays, because Base64 has them.
    pub(super) fn parameter(&self, name: &str) -> String {
        let value = self.query.split('&').find_map(|it| it.strip_prefix(name)?.strip_prefix('='));
        percent_encoding::percent_decode_str(value.unwrap_or_default())
            .decode_utf8_lossy()
            .into_owned()
    }
}
