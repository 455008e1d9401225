//! Makes secrets, and the digests that are kept in their place.

use std::path::Path;

use argon2::password_hash::{PasswordHash, SaltString};
use argon2::{Argon2, PasswordHasher, PasswordVerifier};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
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
    match text.trim() {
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
