//! Makes secrets, and the digests that are kept in their place.

use std::path::Path;

use argon2::password_hash::{PasswordHash, SaltString};
use argon2::{Argon2, PasswordHasher, PasswordVerifier};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use ring::rand::{SecureRandom, SystemRandom};
use tokio::sync::Semaphore;

/// The SHA-256 of a secret. The time of a comparison of two tells nothing about the secrets.
pub type Fingerprint = [u8; 32];

/// Passwords that are hashed at a time. Each takes 19 MiB.
static HASHERS: Semaphore = Semaphore::const_new(2);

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

/// 256 random bits, in letters that are safe in a URL.
#[must_use]
pub fn random() -> String {
    let mut bytes = [0; 32];
    SystemRandom::new().fill(&mut bytes).expect("the system has random numbers");
    BASE64_URL_SAFE_NO_PAD.encode(bytes)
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

/// The argon2id hash of a password, with its salt and costs.
pub async fn hash_password(password: String) -> String {
    hashing(move || {
        let salt =
            SaltString::encode_b64(&fingerprint(random())[..16]).expect("16 bytes are a salt");
        Argon2::default()
            .hash_password(password.as_bytes(), &salt)
            .expect("the default costs are valid")
            .to_string()
    })
    .await
}

/// True if a password has this hash. It takes as long without a hash, so nobody learns who exists.
pub async fn is_password(password: String, hash: Option<String>) -> bool {
    let Some(hash) = hash else {
        hash_password(password).await;
        return false;
    };
    hashing(move || {
        PasswordHash::new(&hash)
            .is_ok_and(|hash| Argon2::default().verify_password(password.as_bytes(), &hash).is_ok())
    })
    .await
}
