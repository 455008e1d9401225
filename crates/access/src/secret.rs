//! Makes secrets, and the digests that are kept in their place.

use std::path::Path;

use argon2::{
    Argon2, AssociatedData, Params, ParamsBuilder, PasswordHash, PasswordHasher, PasswordVerifier,
};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use ring::rand::{SecureRandom, SystemRandom};
use tokio::sync::Semaphore;

/// The SHA-256 of a secret. The time of a comparison of two tells nothing about the secrets.
pub type Fingerprint = [u8; 32];

/// Passwords that are hashed at a time. Each takes 19 MiB.
static HASHERS: Semaphore = Semaphore::const_new(2);

/// The letters of a first password: none is easily taken for another.
const LETTERS: &[u8; 32] = b"abcdefghijkmnpqrstuvwxyz23456789";

/// The fingerprint of a secret, or of a file.
#[must_use]
pub fn fingerprint(secret: impl AsRef<[u8]>) -> Fingerprint {
    ring::digest::digest(&ring::digest::SHA256, secret.as_ref())
        .as_ref()
        .try_into()
        .expect("SHA-256 has 32 bytes")
}

/// Bytes as hexadecimal digits.
#[must_use]
pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|it| format!("{it:02x}")).collect()
}

/// The HMAC-SHA256 of a text, in letters that are safe in a URL.
#[must_use]
pub fn mac(secret: &str, text: &str) -> String {
    let key = ring::hmac::Key::new(ring::hmac::HMAC_SHA256, secret.as_bytes());
    BASE64_URL_SAFE_NO_PAD.encode(ring::hmac::sign(&key, text.as_bytes()))
}

/// 256 random bits, in letters that are safe in a URL.
#[must_use]
pub fn random() -> String {
    let mut bytes = [0; 32];
    SystemRandom::new().fill(&mut bytes).expect("the system has random numbers");
    BASE64_URL_SAFE_NO_PAD.encode(bytes)
}

/// The key with which the first administrator is made. It follows from the root token, and tells nothing about it.
#[must_use]
pub fn setup_key(root: &Fingerprint) -> String {
    BASE64_URL_SAFE_NO_PAD.encode(fingerprint(format!("first administrator {}", hex(root))))
}

/// Encrypts a text so that only the holder of a random secret can read it. A secret must seal only one text.
#[must_use]
pub fn seal(secret: &str, text: &str) -> Vec<u8> {
    let ((key, nonce), mut bytes) = (key_of(secret), text.as_bytes().to_vec());
    key.seal_in_place_append_tag(nonce, Aad::empty(), &mut bytes).expect("a text is short enough");
    bytes
}

/// The text that [`seal`] was given. None with another secret.
#[must_use]
pub fn unseal(secret: &str, mut bytes: Vec<u8>) -> Option<String> {
    let (key, nonce) = key_of(secret);
    String::from_utf8(key.open_in_place(nonce, Aad::empty(), &mut bytes).ok()?.to_vec()).ok()
}

/// The key is not the fingerprint of the secret, because that is stored.
fn key_of(secret: &str) -> (LessSafeKey, Nonce) {
    let key = UnboundKey::new(&CHACHA20_POLY1305, &fingerprint(format!("seal {secret}")));
    (LessSafeKey::new(key.expect("the key has 32 bytes")), Nonce::assume_unique_for_key([0; 12]))
}

/// The secret in the file of a setting. None if the setting is empty.
///
/// # Errors
/// If the file can't be read, or is empty. The text never has its content, nor what the setting says.
pub fn read(setting: &str, file: &Path) -> Result<Option<String>, String> {
    if file.as_os_str().is_empty() {
        return Ok(None);
    }
    let text = std::fs::read_to_string(file)
        .map_err(|error| format!("the file of {setting} can't be read: {error}"))?;
    match text.trim_start_matches('\u{feff}').trim() {
        "" => Err(format!("the file of {setting} is empty")),
        text => Ok(Some(text.to_owned())),
    }
}

async fn hashing<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let seat = HASHERS.acquire().await;
    tokio::task::spawn_blocking(move || (work(), seat).0).await.expect("hashing does not panic")
}

fn hashed(hasher: &Argon2<'_>, password: &str) -> String {
    let hash = hasher.hash_password_with_salt(password.as_bytes(), &fingerprint(random())[..16]);
    hash.expect("the costs and the salt are valid").to_string()
}

/// The argon2id hash of a password, with its salt and costs.
pub async fn hash_password(password: String) -> String {
    hashing(move || hashed(&Argon2::default(), &password)).await
}

/// A first password and its hash, which has the time at which it ends as associated data. Nobody can guess its
/// 80 random bits, so the hash has the lowest costs, and a whole company gets its passwords at once.
#[must_use]
pub fn first_password(until_ms: u64) -> (String, String) {
    let letter = |byte: &u8| char::from(LETTERS[usize::from(*byte) % LETTERS.len()]);
    let bits = fingerprint(random());
    let words = bits[..16].chunks(4).map(|it| String::from_iter(it.iter().map(letter)));
    let password = Vec::from_iter(words).join("-");
    let until = AssociatedData::new(&until_ms.to_be_bytes()).expect("8 bytes fit");
    let costs = ParamsBuilder::new().m_cost(Params::MIN_M_COST).t_cost(1).data(until).build();
    let hash = hashed(&costs.expect("the lowest costs are valid").into(), &password);
    (password, hash)
}

/// When the first password with this hash ends. None for a password that somebody has chosen.
#[must_use]
pub fn first_until_ms(hash: &str) -> Option<u64> {
    let costs = Params::try_from(&PasswordHash::new(hash).ok()?).ok()?;
    Some(u64::from_be_bytes(costs.data().try_into().ok()?))
}

/// True if a password has this hash. It takes as long without a hash, or with that of a first password, so
/// nobody learns who exists.
pub async fn is_password(password: String, hash: Option<String>) -> bool {
    if hash.as_deref().is_none_or(|it| first_until_ms(it).is_some()) {
        hash_password(password.clone()).await;
    }
    let Some(hash) = hash else { return false };
    hashing(move || {
        PasswordHash::new(&hash)
            .is_ok_and(|hash| Argon2::default().verify_password(password.as_bytes(), &hash).is_ok())
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_the_hash_of_a_first_password_says_when_it_ends() {
        let (password, hash) = first_password(77);
        assert_eq!(first_until_ms(&hash), Some(77));
        assert!(is_password(password.clone(), Some(hash.clone())).await);
        assert!(!is_password(first_password(77).0, Some(hash)).await);
        assert_eq!(first_until_ms(&hash_password(password).await), None);
    }
}
