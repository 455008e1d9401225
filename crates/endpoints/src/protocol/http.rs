//! HTTP and HTTPS: one POST for each event. Connections are kept, and no redirect is followed.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use futures::future::BoxFuture;
use http_body_util::BodyExt;
use hyper::http::response::Parts;
use hyper::{Request, Uri};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::{self, connect::HttpConnector};
use hyper_util::rt::{TokioExecutor, TokioTimer};
use ring::hmac;
use rustls::pki_types::{CertificateDer, pem::PemObject};
use rustls::{ClientConfig, RootCertStore};
use tonic::body::Body;

use super::Protocol;
use crate::config::{Checked, Kind};
use crate::event::{CloudEvent, Headers, STRUCTURED, webhook_keys};
use crate::gate::CallFailed;
use crate::network::Network;
use crate::secret::{Secret, hidden};

/// An idle connection is closed before most servers would close it, so that no call meets that moment.
const IDLE: Duration = Duration::from_millis(1_900);

/// Silence after which a connection of HTTP/2 is checked, and then given up.
const SILENCE: Duration = Duration::from_secs(30);

/// Most characters of the body of an error that its message repeats.
const QUOTED_CHARS_MAX: usize = 200;

pub(crate) static SYSTEM_ROOTS: LazyLock<Arc<RootCertStore>> = LazyLock::new(|| {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    Arc::new(roots)
});

pub(crate) type Client = legacy::Client<HttpsConnector<HttpConnector<Network>>, Body>;

/// A client that resolves names only to addresses of `network`.
pub(crate) fn client(network: &Network, roots: Arc<RootCertStore>, kind: Kind) -> Client {
    let mut tcp = HttpConnector::new_with_resolver(network.clone());
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    #[expect(deprecated, reason = "ring has no post-quantum key exchange; aws-lc-rs builds slowly")]
    let tls =
        ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
    let tls = tls
        .with_safe_default_protocol_versions()
        .expect("ring has them")
        .with_root_certificates(roots)
        .with_no_client_auth();
    let connector = HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http();
    let mut client = legacy::Client::builder(TokioExecutor::new());
    client.timer(TokioTimer::new()).pool_timer(TokioTimer::new());
    match kind {
        Kind::Grpc => client
            .http2_only(true)
            .http2_keep_alive_interval(SILENCE)
            .build(connector.enable_http2().wrap_connector(tcp)),
        _ => client.pool_idle_timeout(IDLE).build(connector.enable_http1().wrap_connector(tcp)),
    }
}

/// Sends a request and reads its answer. The body is none if it has more than `bytes_max`.
pub(crate) async fn exchange(
    client: &Client,
    request: hyper::http::Result<Request<String>>,
    bytes_max: u64,
) -> Result<(Parts, Option<String>), CallFailed> {
    let request = request
        .map_err(|error| CallFailed::for_good(format!("the request is not valid: {error}")))?;
    let answer = client
        .request(request.map(Body::new))
        .await
        .map_err(|error| CallFailed::unreachable(&error))?;
    let ((head, mut body), mut bytes) = (answer.into_parts(), Vec::new());
    while let Some(frame) = body.frame().await {
        bytes.extend_from_slice(
            &frame
                .map_err(|error| CallFailed::unreachable(&error))?
                .into_data()
                .unwrap_or_default(),
        );
        if bytes.len() as u64 > bytes_max {
            return Ok((head, None));
        }
    }
    Ok((head, Some(String::from_utf8_lossy(&bytes).into_owned())))
}

pub(crate) fn too_large(bytes_max: u64) -> CallFailed {
    CallFailed::once(format!("the answer is too large; the limit is {bytes_max} bytes"))
}

/// The credentials of basic authentication.
pub(crate) fn basic(user: &str, password: &str) -> Secret {
    Secret(BASE64_STANDARD.encode(format!("{user}:{password}")))
}

pub(super) struct Http {
    pub(super) to: Arc<Checked>,
    pub(super) client: Client,
    pub(super) uri: Uri,
    /// Scheme and credentials.
    authorization: Option<(&'static str, Secret)>,
    /// The keys that the secret may mean.
    keys: Vec<hmac::Key>,
    /// True if the receiver can't read a list of signatures, as the example handlers can't.
    takes_one_signature: AtomicBool,
}

impl Http {
    pub(super) fn new(to: Arc<Checked>) -> Result<Self, String> {
        let roots = match &to.certificates {
            Some(pem) => {
                let mut roots = RootCertStore::empty();
                roots.add_parsable_certificates(CertificateDer::pem_slice_iter(pem).flatten());
                Arc::new(
                    Some(roots)
                        .filter(|it| !it.is_empty())
                        .ok_or("ca_file has no certificate in PEM")?,
                )
            }
            None if to.url.scheme() == "https" => SYSTEM_ROOTS.clone(),
            None => Arc::new(RootCertStore::empty()),
        };
        let password =
            to.password.as_ref().map(|password| ("Basic", basic(&to.user(), &password.0)));
        let authorization = to.token.clone().map(|token| ("Bearer", token)).or(password);
        let uri = format!("{}://{}", to.url.scheme(), &to.url[url::Position::BeforeHost..]);
        let uri = uri.parse().map_err(|error| format!("url is not valid: {error}"))?;
        let keys = to.secret.as_ref().map(webhook_keys).unwrap_or_default();
        let (client, takes_one_signature) = (client(&to.network, roots, to.kind), false.into());
        Ok(Self { client, to, uri, authorization, keys, takes_one_signature })
    }

    /// The headers of a call, with the signature of the first key or those of all.
    pub(super) fn headers(&self, event: &CloudEvent, body: &str, signs_once: bool) -> Headers {
        let count = if signs_once { self.keys.len().min(1) } else { self.keys.len() };
        let mut headers = event.headers_signed_by(body, &self.keys[..count]);
        headers.extend(
            self.authorization
                .iter()
                .map(|(scheme, it)| ("authorization", format!("{scheme} {}", it.0))),
        );
        headers
    }

    /// A text of the receiver without our secrets.
    pub(super) fn hidden(&self, text: String) -> String {
        let sent = self.authorization.iter().map(|(_, secret)| secret);
        hidden(text, sent.chain(&self.to.secret).chain(&self.to.password))
    }

    /// Posts an event. A receiver that refuses one form of the signatures has not acted, and gets the other.
    async fn signed_post(&self, event: &CloudEvent) -> Result<(Parts, Option<String>), CallFailed> {
        let signs_once = self.takes_one_signature.load(Ordering::Relaxed);
        let is_refusal = |head: &Parts| matches!(head.status.as_u16(), 400 | 401 | 403);
        let first = self.post_once(event, signs_once).await?;
        if self.keys.len() < 2 || !is_refusal(&first.0) {
            return Ok(first);
        }
        let second = self.post_once(event, !signs_once).await?;
        if is_refusal(&second.0) {
            return Ok(first);
        }
        self.takes_one_signature.store(!signs_once, Ordering::Relaxed);
        Ok(second)
    }

    async fn post_once(
        &self,
        event: &CloudEvent,
        signs_once: bool,
    ) -> Result<(Parts, Option<String>), CallFailed> {
        let (media_type, body, attributes) = match self.to.config.binary {
            true => ("application/json", event.data.clone(), event.attributes()),
            false => (STRUCTURED, event.structured(), Headers::new()),
        };
        let mut request = Request::post(self.uri.clone())
            .header("content-type", media_type)
            .header("accept", "application/json");
        for (name, value) in self.headers(event, &body, signs_once).into_iter().chain(attributes) {
            request = request.header(name, value);
        }
        exchange(&self.client, request.body(body), self.to.config.answer_bytes_max).await
    }

    async fn post(&self, event: &CloudEvent) -> Result<String, CallFailed> {
        let bytes_max = self.to.config.answer_bytes_max;
        let (Parts { status, headers, .. }, body) = self.signed_post(event).await?;
        let body = body.map(|body| self.hidden(body));
        if status.is_success() {
            return body.ok_or_else(|| too_large(bytes_max));
        }
        let quoted: String = body.unwrap_or_default().chars().take(QUOTED_CHARS_MAX).collect();
        let quoted = quoted.split_whitespace().collect::<Vec<_>>().join(" ");
        let message = format!("the answer has status {status}: {quoted}")
            .trim_end_matches([':', ' '])
            .to_owned();
        let failed = match status.as_u16() {
            300..=399 => CallFailed::for_good(format!(
                "the answer has status {status}, and no redirect is followed"
            )),
            502..=504 => CallFailed::down(message).with_wait_of(&headers),
            408 | 409 | 425 | 429 | 500.. => CallFailed::once(message).with_wait_of(&headers),
            // With a wait, the lack of room is a passing one (RFC 9110, 15.5.14).
            413 if headers.contains_key("retry-after") => {
                CallFailed::once(message).with_wait_of(&headers)
            }
            _ => CallFailed::for_good(message).with_wait_of(&headers),
        };
        Err(failed.with_status(status.as_u16()))
    }
}

impl Protocol for Http {
    fn send<'a>(&'a self, event: &'a CloudEvent) -> BoxFuture<'a, Result<String, CallFailed>> {
        Box::pin(self.post(event))
    }
}
