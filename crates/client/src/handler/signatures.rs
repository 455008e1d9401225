//! Checks signatures as Standard Webhooks defines them, in constant time.

use std::time::{Duration, UNIX_EPOCH};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use ring::hmac;
use tonic::codegen::http::HeaderMap;

/// Most signatures of one call that are tried. The engine sends one or two.
const TAGS_MAX: usize = 8;

/// Checks that a call comes from the engine, and is recent.
#[derive(Debug, Clone)]
pub struct Signatures {
    keys: Vec<hmac::Key>,
    tolerance: Duration,
}

impl Signatures {
    /// With the secret of the endpoint, as the node's configuration has it. An empty secret
    /// accepts nothing.
    #[must_use]
    pub fn new(secret: &str) -> Self {
        Self { keys: Vec::new(), tolerance: Duration::from_secs(300) }.or(secret)
    }

    /// Accepts a further secret, for the time in which it is changed.
    #[must_use]
    pub fn or(mut self, secret: &str) -> Self {
        let secret = secret.trim_end_matches(['\r', '\n']);
        let decoded = secret.strip_prefix("whsec_").and_then(|it| BASE64_STANDARD.decode(it).ok());
        let key = decoded.as_deref().unwrap_or(secret.as_bytes());
        self.keys.extend((!key.is_empty()).then(|| hmac::Key::new(hmac::HMAC_SHA256, key)));
        self
    }

    /// How far the time of a signature may be from this machine's; five minutes by default.
    #[must_use]
    pub fn tolerance(self, tolerance: Duration) -> Self {
        Self { tolerance, ..self }
    }

    /// True if the headers have a signature of exactly these bytes.
    #[must_use]
    pub fn accept(&self, headers: &HeaderMap, body: &[u8]) -> bool {
        let [id, sent, found] = ["webhook-id", "webhook-timestamp", "webhook-signature"]
            .map(|name| headers.get(name).and_then(|it| it.to_str().ok()).unwrap_or_default());
        let now = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        if !sent.parse::<u64>().is_ok_and(|it| it.abs_diff(now) <= self.tolerance.as_secs()) {
            return false;
        }
        let signed = [id.as_bytes(), b".", sent.as_bytes(), b".", body].concat();
        let tags = found.split(' ').filter_map(|it| it.strip_prefix("v1,"));
        tags.take(TAGS_MAX)
            .filter_map(|it| BASE64_STANDARD.decode(it).ok())
            .any(|tag| self.keys.iter().any(|key| hmac::verify(key, &signed, &tag).is_ok()))
    }
}
