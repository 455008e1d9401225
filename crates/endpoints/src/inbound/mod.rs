//! Events from outside become messages: signed webhooks, RabbitMQ queues and Kafka topics.
//!
//! The id of an event gives the request id of its message, so a repeat changes nothing. An event is
//! acknowledged only after its message is committed.

mod broker;
mod topic;

use std::path::PathBuf;
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine};
use futures::future::BoxFuture;
use hyper::HeaderMap;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use uuid::Uuid;

use crate::config::{Checked, Kind};
use crate::event::webhook_keys;
use crate::network::Network;
use crate::secret::Secret;
use crate::{CallFailed, EndpointConfig, OutboundConfig, Sasl, SecretSource};

/// How far the time of a signature may be from ours.
const TOLERANCE_SECONDS: u64 = 300;
/// How long a message waits for its receiver, unless its source says otherwise: an hour.
const TIME_TO_LIVE_MS: u64 = 3_600_000;
/// The longest such time: 30 days.
const TIME_TO_LIVE_MS_MAX: u64 = 720 * TIME_TO_LIVE_MS;

/// `[inbound.NAME]`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct InboundConfig {
    /// The broker. Without one, the source is a webhook.
    url: Option<String>,
    password: Option<SecretSource>,
    /// How the password is shown to Kafka.
    sasl: Option<Sasl>,
    /// Certificates to trust instead of those of the system.
    ca_file: Option<PathBuf>,
    /// The queue of RabbitMQ.
    queue: Option<String>,
    /// The consumer group of Kafka.
    group: Option<String>,
    /// The key of a webhook's signature.
    secret: Option<SecretSource>,
    /// The name of the message, or a JSON pointer to it.
    message: String,
    /// JSON pointers into the event.
    correlation_key: Option<String>,
    variables: Option<String>,
    event_id: Option<String>,
    time_to_live_ms: Option<u64>,
}

impl InboundConfig {
    /// The broker, as an endpoint.
    #[must_use]
    pub fn endpoint(&self) -> Option<EndpointConfig> {
        Some(EndpointConfig {
            url: self.url.clone()?,
            password: self.password.clone(),
            sasl: self.sasl,
            ca_file: self.ca_file.clone(),
            ..Default::default()
        })
    }
}

/// The message that an event becomes.
pub type InboundMessage = proto::v1::PublishMessageRequest;

/// What became of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Received {
    /// It is committed, now or as a repeat.
    Published,
    /// A message with other content had its id, so nothing was done.
    Conflict,
}

/// Publishes a message. A failure is final if a repeat would fail too.
pub type Receive =
    dyn Fn(InboundMessage) -> BoxFuture<'static, Result<Received, CallFailed>> + Send + Sync;

/// The sources of events by name.
pub type Sources = std::collections::BTreeMap<String, Inbound>;

/// A source of events.
pub struct Inbound {
    name: String,
    config: InboundConfig,
    secret: Option<Secret>,
    broker: Option<Arc<Checked>>,
}

impl Inbound {
    /// Checks the settings of a source, and reads its secrets.
    ///
    /// # Errors
    /// What is wrong. It begins with the name of the setting.
    pub fn new(
        name: &str,
        config: &InboundConfig,
        outbound: &OutboundConfig,
    ) -> Result<Self, String> {
        let network = Network::with(&outbound.allow_networks)?;
        let broker = config.endpoint().map(|it| it.checked(&network).map(Arc::new)).transpose()?;
        let kind = broker.as_ref().map(|it| it.kind);
        let is_name = |it: &String| (1..250).contains(&it.len());
        let mut pointers =
            config.correlation_key.iter().chain(&config.variables).chain(&config.event_id);
        for (is_right, rule) in [
            (
                matches!(kind, None | Some(Kind::Amqp | Kind::Kafka)),
                "url must begin with amqp://, amqps://, kafka:// or kafkas://; a webhook has none",
            ),
            (
                kind.is_none() == config.secret.is_some(),
                "secret is needed for a webhook, and only there",
            ),
            (kind.is_some() || config.password.is_none(), "password is only for a broker"),
            (kind.is_some() || config.ca_file.is_none(), "ca_file is only for a broker"),
            (kind.is_some() || config.sasl.is_none(), "sasl is only for Kafka"),
            (
                (kind == Some(Kind::Amqp)) == config.queue.iter().any(is_name),
                "queue is needed for amqp://, and only there",
            ),
            (
                (kind == Some(Kind::Kafka)) == config.group.iter().any(is_name),
                "group is needed for kafka://, and only there",
            ),
            (
                is_name(&config.message),
                "message must be the name of a message, or a JSON pointer such as /type",
            ),
            (
                pointers.all(|it| it.starts_with('/')),
                "correlation_key, variables and event_id are JSON pointers such as /order/id",
            ),
            (
                config.time_to_live_ms <= Some(TIME_TO_LIVE_MS_MAX),
                "time_to_live_ms is more than 30 days",
            ),
        ] {
            if !is_right {
                return Err(rule.to_owned());
            }
        }
        let secret = config
            .secret
            .as_ref()
            .map(SecretSource::read)
            .transpose()
            .map_err(|why| format!("secret: {why}"))?;
        Ok(Self { name: name.to_owned(), config: config.clone(), secret, broker })
    }

    /// Logs that an event was dropped as a repeat, though its content differs.
    pub fn log_conflict(&self, id: Option<&str>) {
        let error = "an earlier event had this id and other content, so this one is dropped";
        tracing::warn!(event = "inbound_conflict", source = self.name, id, error);
    }

    /// The id of a webhook, if it is signed as Standard Webhooks defines it, and is not old.
    #[must_use]
    pub fn verify<'a>(&self, headers: &'a HeaderMap, body: &[u8]) -> Option<&'a str> {
        let header = |name| headers.get(name)?.to_str().ok();
        let (id, time, keys) = (
            header("webhook-id")?,
            header("webhook-timestamp")?,
            webhook_keys(self.secret.as_ref()?),
        );
        let signed = [format!("{id}.{time}.").as_bytes(), body].concat();
        // A sender that changes its key signs with a few.
        let mut signatures = header("webhook-signature")?
            .split(' ')
            .take(8)
            .filter_map(|it| BASE64_STANDARD.decode(it.strip_prefix("v1,")?).ok());
        let is_new =
            jiff::Timestamp::now().as_second().abs_diff(time.parse().ok()?) <= TOLERANCE_SECONDS;
        let is_right =
            |it: Vec<u8>| keys.iter().any(|key| ring::hmac::verify(key, &signed, &it).is_ok());
        (is_new && signatures.any(is_right)).then_some(id)
    }

    /// The message for an event. `id` is the one that its transport gives it.
    ///
    /// # Errors
    /// What the event lacks.
    pub fn message(&self, id: Option<&str>, body: &[u8]) -> Result<InboundMessage, String> {
        let config = &self.config;
        let event: Value = serde_json::from_slice(proto::text::unmarked(body))
            .map_err(|error| format!("the event is no JSON: {error}"))?;
        let text = |pointer: &String| match event.pointer(pointer) {
            Some(Value::String(text)) if !text.is_empty() => Ok(text.clone()),
            Some(Value::Number(number)) => Ok(number.to_string()),
            _ => Err(format!("the event has no text or number at {pointer}")),
        };
        let key = |pointer: &String| match event.pointer(pointer) {
            Some(Value::Number(number)) => Ok(key_of(&number.to_string()).to_owned()),
            _ => text(pointer),
        };
        let own = config.event_id.as_ref().map(text).transpose()?;
        let id = own
            .as_deref()
            .or(id)
            .filter(|it| !it.is_empty())
            .ok_or("the event has no id; send one, or set event_id")?;
        let at = config.variables.as_deref().unwrap_or_default();
        let variables = event
            .pointer(at)
            .filter(|it| it.is_object())
            .ok_or_else(|| format!("the event has no object of variables at `{at}`"))?;
        Ok(InboundMessage {
            request_id: Some(
                Uuid::new_v5(
                    &Uuid::NAMESPACE_URL,
                    format!("inbound/{}/{id}", self.name).as_bytes(),
                )
                .to_string(),
            ),
            name: if config.message.starts_with('/') {
                text(&config.message)?
            } else {
                config.message.clone()
            },
            correlation_key: config.correlation_key.as_ref().map(key).transpose()?,
            variables_json: variables.to_string(),
            time_to_live_ms: config.time_to_live_ms.unwrap_or(TIME_TO_LIVE_MS),
            message_id: None,
        })
    }
}

/// The correlation key of a number. An instance waits for 1000, also if its variable is 1000.0.
fn key_of(number: &str) -> &str {
    let has_fraction = number.contains('.') && !number.contains(['e', 'E']);
    if has_fraction { number.trim_end_matches('0').trim_end_matches('.') } else { number }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_webhook_may_be_signed_with_either_reading_of_its_secret() {
        let secret = Some(Secret("a2V5cw".into()));
        let source =
            Inbound { name: "erp".into(), config: InboundConfig::default(), secret, broker: None };
        let now = jiff::Timestamp::now().as_second().to_string();
        for (key, id) in [("a2V5cw", Some("e1")), ("keys", Some("e1")), ("other", None)] {
            let key = ring::hmac::Key::new(ring::hmac::HMAC_SHA256, key.as_bytes());
            let signature = ring::hmac::sign(&key, format!("e1.{now}.body").as_bytes());
            let signature = format!("v1,{}", BASE64_STANDARD.encode(signature));
            let mut headers = HeaderMap::new();
            headers.insert("webhook-id", "e1".parse().unwrap());
            headers.insert("webhook-timestamp", now.parse().unwrap());
            headers.insert("webhook-signature", signature.parse().unwrap());
            assert_eq!(source.verify(&headers, b"body"), id);
        }
    }

    #[test]
    fn a_number_is_a_key_without_the_zeros_of_its_fraction() {
        let keys = ["1000", "1000.0", "10.50", "1.0e10"].map(key_of);
        assert_eq!(keys, ["1000", "1000", "10.5", "1.0e10"]);
    }
}
