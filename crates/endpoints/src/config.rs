//! The sections `[endpoints.NAME]` and `[outbound]` of a configuration.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use url::Url;

use crate::broker_config::{self, Sasl, has_tls};
use crate::network::Network;
use crate::notice::{Channel, NoticesConfig};
use crate::secret::{Secret, SecretSource};

/// `[endpoints.NAME]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct EndpointConfig {
    /// Where it is. The scheme chooses the protocol.
    pub url: String,
    /// How long one attempt may take, unless its handler says otherwise: 10 to 600000. Without it, mail has
    /// ten minutes, because a server may scan a mail before it confirms it, and all else has five seconds.
    pub timeout_ms: Option<u64>,
    /// Most calls that this node has under way to it.
    pub calls_max: u64,
    /// Largest answer.
    pub answer_bytes_max: u64,
    /// True if the attributes of an event go into headers, and the body is its data alone.
    pub binary: bool,
    /// True if a repeat must have the same body as the first attempt, for receivers that compare the
    /// bodies of one `Idempotency-Key`. The data then lack `attempt` and `cluster_generation`. The headers
    /// `quorate-attempt` and `quorate-cluster-generation` always have them.
    pub same_body: bool,
    /// The key of the signature.
    pub secret: Option<SecretSource>,
    /// The bearer token.
    pub token: Option<SecretSource>,
    /// The password of the user in the URL.
    pub password: Option<SecretSource>,
    /// How the password is shown to Kafka.
    pub sasl: Option<Sasl>,
    /// Certificates to trust instead of those of the system.
    pub ca_file: Option<PathBuf>,
    /// The exchange of RabbitMQ.
    pub exchange: Option<String>,
    /// The routing key, if it is not the type of the event.
    pub routing_key: Option<String>,
    /// Set if it brings notices to people.
    pub notices: Option<NoticesConfig>,
}

impl Default for EndpointConfig {
    fn default() -> Self {
        Self {
            url: String::new(),
            timeout_ms: None,
            calls_max: 64,
            answer_bytes_max: 1024 * 1024,
            binary: false,
            same_body: false,
            secret: None,
            token: None,
            password: None,
            sasl: None,
            ca_file: None,
            exchange: None,
            routing_key: None,
            notices: None,
        }
    }
}

/// `[outbound]`
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct OutboundConfig {
    /// Networks that may be called though they are not public.
    pub allow_networks: Vec<String>,
    /// Hosts that HTTP tasks may call.
    pub http_task_hosts: Vec<String>,
    /// Folder with one file for each secret of HTTP tasks.
    pub http_task_secrets: PathBuf,
}

/// How long an attempt may take, unless its endpoint or handler says otherwise.
const TIMEOUT_MS: u64 = 5_000;

/// The same for mail. A sender that gives up earlier sends copies (RFC 5321, 4.5.3.2.6).
const MAIL_TIMEOUT_MS: u64 = 600_000;

/// Longest name of an exchange, routing key or topic.
const BROKER_NAME_BYTES_MAX: usize = 249;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Http,
    Grpc,
    Amqp,
    Kafka,
    Mail,
}

/// A checked endpoint, with the content of its files.
#[derive(Clone, PartialEq)]
pub(crate) struct Checked {
    pub(crate) config: EndpointConfig,
    pub(crate) kind: Kind,
    /// For gRPC, the scheme is that of HTTP here.
    pub(crate) url: Url,
    pub(crate) network: Network,
    pub(crate) secret: Option<Secret>,
    pub(crate) token: Option<Secret>,
    pub(crate) password: Option<Secret>,
    pub(crate) certificates: Option<Vec<u8>>,
}

impl Checked {
    /// The user in the URL.
    pub(crate) fn user(&self) -> String {
        percent_encoding::percent_decode_str(self.url.username()).decode_utf8_lossy().into_owned()
    }
}

impl EndpointConfig {
    /// How long one attempt may take, in milliseconds.
    #[must_use]
    pub fn attempt_ms(&self) -> u64 {
        let is_mail = self.notices.as_ref().is_some_and(|it| it.channel == Channel::Mail);
        self.timeout_ms.unwrap_or(if is_mail { MAIL_TIMEOUT_MS } else { TIMEOUT_MS })
    }

    /// Checks the settings and reads the secrets. An error begins with the name of the setting.
    pub(crate) fn checked(&self, network: &Network) -> Result<Checked, String> {
        let (kind, url) = parse(&self.url).map_err(|why| format!("url {why}"))?;
        network.check_literal(&url).map_err(|why| format!("url: {why}"))?;
        for (key, found, min, max) in [
            ("timeout_ms", self.attempt_ms(), 10, MAIL_TIMEOUT_MS),
            ("calls_max", self.calls_max, 1, 512),
            ("answer_bytes_max", self.answer_bytes_max, 1, 4 * 1024 * 1024),
        ] {
            if !(min..=max).contains(&found) {
                return Err(format!("{key} is {found}; it must be {min} to {max}"));
            }
        }
        self.check_fit(kind, &url)?;
        check_notices(self, kind)?;
        let read = |key, source: &Option<SecretSource>| {
            source
                .as_ref()
                .map(SecretSource::read)
                .transpose()
                .map_err(|why| format!("{key}: {why}"))
        };
        let certificates = self.ca_file.as_ref().map(std::fs::read).transpose();
        if let (true, Ok(Some(pem))) = (has_tls(&url), &certificates) {
            broker_config::roots(pem)?;
        }
        Ok(Checked {
            config: self.clone(),
            kind,
            url,
            network: network.clone(),
            secret: read("secret", &self.secret)?,
            token: read("token", &self.token)?,
            password: read("password", &self.password)?,
            certificates: certificates
                .map_err(|error| format!("ca_file can't be read: {error}"))?,
        })
    }

    /// Refuses settings that mean nothing for this URL.
    fn check_fit(&self, kind: Kind, url: &Url) -> Result<(), String> {
        let is_name = |name: &Option<String>| {
            kind == Kind::Amqp && name.iter().all(|it| it.len() <= BROKER_NAME_BYTES_MAX)
        };
        let signs_in = kind == Kind::Kafka && self.password.is_some();
        for (key, is_set, fits, rule) in [
            ("binary", self.binary, kind == Kind::Http, "is only for HTTP"),
            (
                "token",
                self.token.is_some(),
                matches!(kind, Kind::Http | Kind::Grpc),
                "is only for HTTP and gRPC",
            ),
            (
                "token",
                self.token.is_some(),
                self.password.is_none(),
                "and password are both set; keep one",
            ),
            (
                "password",
                self.password.is_some(),
                !url.username().is_empty(),
                "needs a user in the url, as in amqp://user@host",
            ),
            (
                "password",
                !url.username().is_empty(),
                self.password.is_some(),
                "is missing for the user in the url",
            ),
            (
                "ca_file",
                self.ca_file.is_some(),
                url.scheme() == "https" || kind == Kind::Mail || has_tls(url),
                "is only for https://, grpcs://, amqps://, kafkas:// and mail",
            ),
            ("sasl", self.sasl.is_some(), signs_in, "is only for Kafka with a password"),
            (
                "exchange",
                self.exchange.is_some(),
                is_name(&self.exchange),
                "is a short name, and only for amqp://",
            ),
            (
                "routing_key",
                self.routing_key.is_some(),
                is_name(&self.routing_key),
                "is a short name, and only for amqp://",
            ),
        ] {
            if is_set && !fits {
                return Err(format!("{key} {rule}"));
            }
        }
        Ok(())
    }

    /// True if the URL has a password, which no configuration may.
    #[must_use]
    pub fn has_password_in_url(&self) -> bool {
        Url::parse(&self.url).is_ok_and(|url| url.password().is_some())
    }
}

/// Reads the URL of an endpoint. An error does not repeat it, because it may have a secret.
fn parse(text: &str) -> Result<(Kind, Url), String> {
    let (kind, text) = match text.split_once("://") {
        Some(("http" | "https", _)) => (Kind::Http, text.to_owned()),
        Some(("grpc" | "grpcs", _)) => (Kind::Grpc, text.replacen("grpc", "http", 1)),
        Some(("amqp" | "amqps", _)) => (Kind::Amqp, text.to_owned()),
        Some(("smtp" | "smtps", _)) => (Kind::Mail, text.to_owned()),
        Some(("kafka" | "kafkas", _)) => (Kind::Kafka, text.to_owned()),
        _ => {
            return Err(
                "must begin with http://, https://, grpc://, grpcs://, amqp://, amqps://, kafka://, kafkas://, smtp:// or smtps://".into(),
            );
        }
    };
    let url = Url::parse(&text).map_err(|error| format!("is not valid: {error}"))?;
    let path = url.path().trim_start_matches('/');
    let is_topic = (1..=BROKER_NAME_BYTES_MAX).contains(&path.len())
        && path.chars().all(|it| it.is_ascii_alphanumeric() || "._-".contains(it));
    match kind {
        _ if url.host_str().is_none_or(str::is_empty) => Err("has no host".into()),
        Kind::Grpc if !path.is_empty() || url.query().is_some() => {
            Err("must be like grpc://host:port".into())
        }
        Kind::Kafka if !is_topic || url.query().is_some() => {
            Err("must be like kafka://host:port/topic".into())
        }
        _ => Ok((kind, url)),
    }
}

/// Refuses settings that don't fit a channel. An error begins with the name of the setting.
fn check_notices(endpoint: &EndpointConfig, kind: Kind) -> Result<(), String> {
    let Some(notices) = &endpoint.notices else {
        let missing =
            r#"notices is missing; write notices = { channel = "mail", from = "ADDRESS" }"#;
        return if kind == Kind::Mail { Err(missing.to_owned()) } else { Ok(()) };
    };
    let (is_mail, signs) = (
        notices.channel == Channel::Mail,
        matches!(notices.channel, Channel::DingTalk | Channel::Feishu),
    );
    for (is_wrong, rule) in [
        (
            kind != if is_mail { Kind::Mail } else { Kind::Http },
            "url must be SMTP for mail, and HTTP for a bot",
        ),
        (is_mail != notices.from.is_some(), "notices.from is needed for mail, and only there"),
        (
            !is_mail && endpoint.token.is_none(),
            "token is missing; take the key of the bot out of its url",
        ),
        (
            !signs && endpoint.secret.is_some(),
            "secret is not used: mail and WeCom have no signature",
        ),
        (endpoint.binary, "binary is not for notices"),
        (
            notices.per_minute.is_some_and(|it| !(1..=100_000).contains(&it)),
            "notices.per_minute must be 1 to 100000",
        ),
    ] {
        if is_wrong {
            return Err(rule.to_owned());
        }
    }
    crate::notice::check_templates(notices)
}
