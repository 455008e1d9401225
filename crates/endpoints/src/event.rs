//! An event in the form of CloudEvents 1.0, and the headers that every protocol sends with it.

use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use ring::hmac;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::secret::Secret;

/// Media type of an event with its attributes.
pub(crate) const STRUCTURED: &str = "application/cloudevents+json";

/// Names and values.
pub(crate) type Headers = Vec<(&'static str, String)>;

/// What tells the repeats of one call apart.
#[derive(Debug, Clone, Copy)]
pub struct Attempt {
    /// Its number, from 1.
    pub number: u32,
    /// The generation of the cluster that makes it. Each restore begins a new one.
    pub cluster_generation: u64,
}

impl Attempt {
    pub(crate) fn headers(self) -> [(&'static str, String); 2] {
        [
            ("quorate-attempt", self.number.to_string()),
            ("quorate-cluster-generation", self.cluster_generation.to_string()),
        ]
    }
}

/// What is sent to an endpoint.
#[derive(Debug, Clone)]
pub struct CloudEvent {
    /// The idempotency key.
    pub id: Uuid,
    /// Its type, such as `quorate.task.submitted`.
    pub kind: String,
    /// Name of the cluster.
    pub cluster: String,
    /// Key of the instance.
    pub subject: String,
    /// When it happened.
    pub time: jiff::Timestamp,
    /// A JSON object with members. It is the same in each attempt.
    pub data: String,
    /// The attempt that sends it.
    pub attempt: Attempt,
    /// The span of this call, if it is recorded.
    pub traceparent: Option<String>,
}

impl CloudEvent {
    /// The type of the event with which an administrator tries an endpoint. It is about no instance.
    pub const TEST: &'static str = "quorate.test";

    /// The type of an event in one of its phases.
    #[must_use]
    pub fn kind_of(event: &str, phase: &str) -> String {
        match phase {
            "confirm" | "cancel" => format!("quorate.{event}.{phase}"),
            _ => format!("quorate.{event}"),
        }
    }

    /// Names the attempt in the data too. They may be large, so they are not parsed for this.
    pub(crate) fn add_attempt_to_data(&mut self) {
        let Attempt { number, cluster_generation } = self.attempt;
        let members = format!("\"attempt\":{number},\"cluster_generation\":{cluster_generation},");
        self.data.insert_str(1, &members);
    }

    pub(crate) fn source(&self) -> String {
        std::iter::once("/quorate/")
            .chain(url::form_urlencoded::byte_serialize(self.cluster.as_bytes()))
            .collect()
    }

    /// The attributes, under their names as headers of HTTP.
    pub(crate) fn attributes(&self) -> Headers {
        vec![
            ("ce-specversion", "1.0".to_owned()),
            ("ce-id", self.id.to_string()),
            ("ce-source", self.source()),
            ("ce-type", self.kind.clone()),
            ("ce-subject", self.subject.clone()),
            ("ce-time", self.time.to_string()),
        ]
    }

    /// Attributes and data in one JSON object.
    pub(crate) fn structured(&self) -> String {
        let mut all: Value = self
            .attributes()
            .into_iter()
            .map(|(name, value)| (&name["ce-".len()..], value))
            .collect();
        all["datacontenttype"] = json!("application/json");
        format!("{},\"data\":{}}}", all.to_string().trim_end_matches('}'), self.data)
    }

    /// The key, the attempt, the trace, and the signature of `body` as Standard Webhooks defines it. The calls of an
    /// instance that are not recorded share one trace.
    pub(crate) fn headers(&self, body: &str, secret: Option<&Secret>) -> Headers {
        self.headers_signed_by(body, secret.map(webhook_key).as_slice())
    }

    /// The same with one signature for each key.
    pub(crate) fn headers_signed_by(&self, body: &str, keys: &[hmac::Key]) -> Headers {
        let trace = Uuid::new_v5(
            &Uuid::NAMESPACE_URL,
            format!("{}/{}", self.cluster, self.subject).as_bytes(),
        );
        let traceparent = format!("00-{}-{:016x}-00", trace.simple(), self.id.as_u64_pair().1);
        let traceparent = self.traceparent.clone().unwrap_or(traceparent);
        let mut headers =
            vec![("idempotency-key", self.id.to_string()), ("traceparent", traceparent)];
        headers.extend(self.attempt.headers());
        if !keys.is_empty() {
            let now = jiff::Timestamp::now().as_second();
            let signed = format!("{}.{now}.{body}", self.id);
            let sign =
                |key| format!("v1,{}", BASE64_STANDARD.encode(hmac::sign(key, signed.as_bytes())));
            headers.extend([
                ("webhook-id", self.id.to_string()),
                ("webhook-timestamp", now.to_string()),
                ("webhook-signature", keys.iter().map(sign).collect::<Vec<_>>().join(" ")),
            ]);
        }
        headers
    }
}

/// The key of a secret: the Base64 behind `whsec_`, or else the text as it is written.
pub(crate) fn webhook_key(Secret(secret): &Secret) -> hmac::Key {
    let decoded = secret.strip_prefix("whsec_").and_then(|key| BASE64_STANDARD.decode(key).ok());
    hmac::Key::new(hmac::HMAC_SHA256, decoded.as_deref().unwrap_or(secret.as_bytes()))
}

/// The keys that a secret may mean. The first is [`webhook_key`]. The libraries of Standard Webhooks also
/// decode Base64 that lacks the prefix or the padding, so such a secret has a second one.
pub(crate) fn webhook_keys(secret: &Secret) -> Vec<hmac::Key> {
    let lenient = GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true);
    let rest = secret.0.strip_prefix("whsec_");
    let is_plain = rest.is_some_and(|it| BASE64_STANDARD.decode(it).is_ok());
    let decoded =
        GeneralPurpose::new(&base64::alphabet::STANDARD, lenient).decode(rest.unwrap_or(&secret.0));
    let second = decoded.ok().filter(|it| !is_plain && !it.is_empty());
    let second = second.map(|it| hmac::Key::new(hmac::HMAC_SHA256, &it));
    std::iter::once(webhook_key(secret)).chain(second).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spelling_of_a_secret_has_its_key() {
        let sign = |key: &hmac::Key| hmac::sign(key, b"text").as_ref().to_vec();
        for (secret, keys) in [
            ("whsec_a2V5cw==", &["keys"][..]),
            ("whsec_a2V5cw", &["whsec_a2V5cw", "keys"]),
            ("a2V5cw==", &["a2V5cw==", "keys"]),
            ("a2V5cw", &["a2V5cw", "keys"]),
            ("some words", &["some words"]),
        ] {
            let wanted =
                keys.iter().map(|it| sign(&hmac::Key::new(hmac::HMAC_SHA256, it.as_bytes())));
            assert!(webhook_keys(&Secret(secret.into())).iter().map(sign).eq(wanted), "{secret}");
        }
    }
}
